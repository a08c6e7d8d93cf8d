//! An undo reverts what one restore has written, and nothing else.

use super::*;

const UNDO: &str = r#"undo() { eval "$(sed -n 's/.*to undo this: //p' said)" 2>&1 | tee undone >&2; }
"#;

#[test]
fn what_has_changed_since_the_restore_stays() {
    let script = r#"mkdir m/d; for name in offer saved removed plain d/deep; do echo old > m/$name; done; first=$(take)
        for name in saved removed plain; do echo new > m/$name; done; rm -r m/d; echo new > m/added
        wizefs restore s --at $first --delete 2> said

        echo colleague | tee m/offer m/fresh m/d/fresh; libreoffice m/saved colleague; rm m/removed; undo
        has m/plain new; has m/added new; [ ! -e m/d/deep ]
        for name in offer fresh d/fresh saved; do has m/$name colleague; done; [ ! -e m/removed ]
        grep 'have changed since: removed; saved' undone

        undo; grep '0 files restored' undone
        never 1 wizefs restore s/offer --undo 1 2> undone; grep 'no restore has changed' undone"#;
    run_plain_and_encrypted(&format!("{UNDO}{script}"));
}

#[test]
fn each_of_two_restores_is_undone_alone_also_without_accounts() {
    let script = r#"wizefs user record off; echo a > m/a; echo b > m/b; wizefs sync; rm m/a m/b
        wizefs restore s/a --deleted 2> said; wizefs restore s --deleted; undo; [ "$(ls m)" = b ]
        wizefs log s --json | grep '"op":"put"' | never 1 grep '"by":[^]]*"uid"'"#;
    run(PLAIN, &format!("{UNDO}{script}"));
}

#[test]
fn the_top_folder_gets_its_permissions_back_only_if_the_restore_has_changed_them() {
    let script = r#"echo a > m/a; chmod 755 m; first=$(take); chmod 700 m
        wizefs restore s --at $first 2> said; [ $(stat -c %a m) = 755 ]; undo; [ $(stat -c %a m) = 700 ]

        rm m/a; chmod 750 m; wizefs restore s --deleted 2> said; [ $(stat -c %a m) = 750 ]
        wizefs sync; chmod 710 m; undo; [ $(stat -c %a m) = 710 ]; [ ! -e m/a ]"#;
    run(PLAIN, &format!("{UNDO}{script}"));
}

#[test]
fn an_undo_follows_a_renamed_folder_and_an_earlier_undo() {
    let script = r#"mkdir m/d; echo 1 > m/d/a; first=$(take); echo 2 > m/d/a; second=$(take); echo 3 > m/d/a
        wizefs restore s --at $second 2> earlier; wizefs restore s --at $first 2> said
        undo; has m/d/a 2; mv m/d m/e; mv earlier said; undo; has m/e/a 3"#;
    run_plain_and_encrypted(&format!("{UNDO}{script}"));
}

#[test]
fn a_database_stays_if_its_journal_has_changed_since() {
    let script = r#"echo old | tee m/db m/note; first=$(take); echo new | tee m/db m/note
        wizefs restore s --at $first 2> said; echo commits > m/db-wal; wizefs sync
        undo; has m/note new; has m/db old; has m/db-wal commits; grep 'have changed since: db' undone"#;
    run_plain_and_encrypted(&format!("{UNDO}{script}"));
}
