//! Each finished save becomes a version, and names only those who have written it.

use super::{ENCRYPTED, LZ, PLAIN, run};

/// The pauses are longer than those that make a save.
const EDITORS: &str = r#"python3 - <<'END'
import itertools, os, threading, time
def build():
    for n in itertools.count():
        with open("m/build%d" % (n % 20), "w") as f: f.write(str(n))
        time.sleep(.002)
threading.Thread(target=build, daemon=True).start()

def text(n): return b"%d\n" % n * 1_500_000
kept = open("m/in-place", "wb", buffering=0)
for n in range(3):
    if n: os.rename("m/vim", "m/vim~")
    with open("m/vim", "wb") as f: f.write(text(n))
    if n: os.unlink("m/vim~")

    with open("m/tmp", "wb") as f: f.write(text(n))
    os.rename("m/tmp", "m/office"); lock = open("m/office", "r+")

    kept.seek(0); kept.write(text(n)); os.fsync(kept.fileno())
    time.sleep(1.1)
for name in "vim", "office", "in-place":
    with open("m/" + name, "w") as f: f.write("ruined\n")
END
    wizefs sync
    for name in vim office in-place; do
        for put in $(wizefs versions s/$name --json | grep -v '"partial"' | field txid); do wizefs get $name s - --at $put | uniq; done > saves
        [ $(uniq saves | paste -sd,) = ruined,2,1,0 ]
    done"#;

#[test]
#[ignore = "long"]
fn campaign_no_save_is_lost_beside_a_busy_program() {
    for kind in [PLAIN, ENCRYPTED, LZ] {
        run(kind, EDITORS);
    }
}

#[test]
#[ignore = "long"]
fn campaign_an_open_document_can_be_fetched_and_proven_until_it_is_written() {
    for kind in [PLAIN, ENCRYPTED, LZ, ("--versions off", "")] {
        run(
            kind,
            r#"echo signed > m/a; wizefs sync; exec 7<> m/a
            wizefs get a s - | grep signed; wizefs proof s/a -o proof; wizefs verify s --json | grep '"pending":0'
            echo half >&7; never 13 wizefs get a s -"#,
        );
    }
}

#[test]
fn a_file_goes_back_to_its_last_save_and_not_to_half_of_one() {
    run(
        PLAIN,
        r#"echo good > m/dump; take; exec 7> m/dump; echo first >&7; half=$(take); echo second >&7; exec 7>&-; take
        wizefs versions s/dump | grep -c 'being written' | grep -x 1
        wizefs restore s/dump; grep good m/dump
        wizefs restore s/dump --at $half > said 2>&1; grep 'being written' said; never 1 grep 'is as it was' said

        exec 7> m/dump; echo whole >&7; take; exec 7>&-; take; echo ruined > m/dump
        wizefs restore s/dump; grep whole m/dump"#,
    );
}

#[test]
fn a_removed_open_log_comes_back_with_its_last_lines() {
    run(
        PLAIN,
        r#"echo first > m/log; take; exec 7>> m/log; echo last >&7; take; rm m/log; exec 7>&-
        wizefs restore s/log; grep last m/log"#,
    );
}

#[test]
fn only_those_who_wrote_are_named() {
    run(
        PLAIN,
        r#"authors() { wizefs sync; [ $(wizefs log s/log -n 1 --json | grep -o '"program":"[a-z]*' | cut -d'"' -f4 | paste -sd,) = $1 ]; }
        exec 7> m/log; echo one >&7; authors bash
        echo two | tee -a m/log; authors tee
        echo three >&7; tee -a m/log < /dev/null; setfattr -n user.seen -v 1 m/log; authors bash"#,
    );
}

#[test]
fn beside_a_reader_only_the_writer_is_named() {
    run(
        PLAIN,
        r#"authors() { take >&2; wizefs log s/f -n 1 --json | grep -o '"program":"[a-z]*' | cut -d'"' -f4 | paste -sd,; }
        echo old > m/f; take; exec 7< m/f 8<> m/f; echo new | tee -a m/f; [ $(authors) = tee ]
        python3 -c 'import mmap, os; view = mmap.mmap(os.open("m/f", os.O_RDWR), 0); view[0] = 65; view.flush()'
        [ $(authors) != tee ]; authors | grep python"#,
    );
}

#[test]
fn a_restore_of_a_file_skips_what_was_never_a_save() {
    run(
        PLAIN,
        r#"echo one > m/f; : > m/temporary; take; echo two > m/temporary; take; mv m/temporary m/f; wizefs restore s/f; grep one m/f
        exec 7> m/f; echo half >&7; take; chmod 600 m/f; take; wizefs export s case; grep 'unfinished: f' case/evidence/stated.txt
        echo whole >&7; exec 7>&-; wizefs restore s/f; grep one m/f
        exec 7> m/f; echo dated >&7; take; touch -c -d 2020-01-01 m/f; exec 7>&-; take; echo last > m/f; wizefs restore s/f; grep dated m/f"#,
    );
}

#[test]
#[ignore = "long"]
fn campaign_a_sparse_save_survives_its_removal() {
    run(
        PLAIN,
        r#"python3 -c 'f = open("m/image", "w"); f.write("boot"); f.truncate(1100 << 20)'; sleep 0.3; rm m/image
        wizefs sync; wizefs versions s/image | says '1.1 GiB  yes'"#,
    );
}
