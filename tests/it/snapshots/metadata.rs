//! Every way back writes the same entries with the same metadata.

use super::{ENCRYPTED, PLAIN, in_bucket, run};
use crate::cluster::machines;
use crate::root::TestRoot;

/// Makes one entry of each kind. The owners and attributes change after the puts.
const TREE: &str = r#"describe() (
        cd $1; find . -printf '%p %y %m %U:%G %T@ %l' \( -type f -printf ' %n %s\n' -o -printf '\n' \) | sort
        find . -print0 | sort -z | xargs -0 getfattr -hd -m '^user|^system' -e hex
        find . -type f -print0 | sort -z | xargs -0 md5sum; [ $(stat -c %b team/sparse) -lt 1000 ]
    )
    same() { describe $1 > found; diff wanted found; }
    # A decrypted copy is private.
    same_copy() { if [ -e root/buckets/s/wizefs.key ]; then [ $(stat -c %a $1) = 700 ]; chmod 751 $1; fi; same $1; }
    (
        cd m; mkdir -p team/partners team/archive; echo plain > team/plain; echo pay > team/partners/pay; echo old > team/archive/old
        ln team/plain team/partners/twin; cp team/plain team/alike; ln -s plain team/link; mkfifo -m 640 team/pipe
        truncate -s 20M team/sparse; echo end >> team/sparse; take
        chmod 751 .; chmod 600 team/partners/pay; setfacl -m u:1234:rw team/partners/pay; setfacl -dm u:4321:rwx team
        setfattr -n user.origin -v secret-origin team/plain team/archive/old team
        if is_root; then chown -hR 1234:1235 team/partners team/link; mknod team/null c 1 3; fi
        chmod 2770 team/partners; chmod -R a-w team/archive; touch -h -d 2020-02-02 team/link team/plain team
    )
    at=$(take); describe m > wanted"#;

#[test]
fn a_restore_brings_back_all_metadata() {
    let script = r#"wizefs restore s --at $at --to out; same_copy out; chmod o-x,g-rx out
        wizefs restore s --at $at --to out --force; chmod 751 out; same out
        setfacl -bR m/team; setfattr -x user.origin m/team/plain; ln -f m/team/plain m/team/alike; chmod 755 m
        rm m/team/partners/twin; cp m/team/plain m/team/partners/twin; ! is_root || chown -hR 7:7 m
        wizefs restore s --at $at 2>&1 | says 'is as it was'; same m

        chmod -R u+w m; rm -r m/team; wizefs restore s --at $at 2>&1 | says 'is as it was'; same m
        wizefs restore s --at $at 2>&1 | says 'nothing had to be changed'; wizefs verify s"#;
    for kind in [PLAIN, ENCRYPTED] {
        run(kind, &format!("{TREE}\n{script}"));
    }
}

#[test]
fn a_rescue_brings_back_all_metadata() {
    let script = r#"wizefs offsite add store --recovery key; wizefs sync --offsite; wizefs stop; chmod -R u+w root; rm -r root
        wizefs offsite rescue key --json | never 1 grep warnings; up n; same n; wizefs verify s
        wizefs restore s --at $(take) --to out; same_copy out"#;
    for kind in [PLAIN, ENCRYPTED] {
        run(kind, &format!("{TREE}\n{script}"));
    }
}

#[test]
#[ignore = "long"]
fn campaign_a_takeover_brings_back_all_metadata() {
    for kind in [PLAIN, ENCRYPTED] {
        or_skip!(TestRoot::with_fuse());
        let roots = machines(&["office", "lab", "vault"]);
        let script = format!(
            "{TREE}; wizefs sync --copies 3; kill_node; export WIZEFS_ROOT={}
            eventually wizefs hand s lab --force; up n; same n; wizefs verify s; wizefs unmount s",
            roots[1].path("").display()
        );
        roots[0].shell(&in_bucket(kind, &script));
    }
}

#[test]
fn a_repair_brings_back_owners_acls_links_and_holes() {
    let script = r#"data=root/buckets/s/data; wizefs unmount s; chmod -R u+w $data/team; rm -r $data/team; wizefs repair s; up m
        describe m | tail -n +2 | diff - <(tail -n +2 wanted); wizefs verify s

        rm $data/team/plain; echo bad > $data/team/plain; wizefs repair s/team/plain --from m/team/alike
        [ $data/team/plain -ef $data/team/partners/twin ]; wizefs verify s"#;
    run(PLAIN, &format!("{TREE}\n{script}"));
}

#[test]
fn a_replaced_disk_gets_the_permissions_of_the_top_folder() {
    let root = or_skip!(TestRoot::with_fuse());
    root.shell(
        r#"mkdir share m; echo a > share/a; wizefs create s --from share; wizefs mount s m
        chmod 2770 m; setfacl -dm g::rwx,o::- m; setfacl -m u:1234:rx m; wizefs sync; getfacl share > wanted
        for accept in 'wizefs mount s m --new-backing' true; do
            wizefs stop; mv share old; mkdir share; rm -r old; $accept; wizefs repair s; getfacl share | diff wanted -; grep a share/a
        done
        mv share old; mkdir share; cp -p old/a share; wizefs mount s m --new-backing; getfacl share | diff wanted -"#,
    );
}

#[test]
fn a_split_hard_link_is_named_and_a_moved_pipe_comes_back() {
    let script = r#"echo bad > m/team/plain; wizefs restore s/team/plain 2>&1 | says 'fewer hard links'
        mv m/team m/moved; wizefs restore s --at $at --delete; same m"#;
    run(PLAIN, &format!("{TREE}\n{script}"));
}

#[test]
fn an_erasure_leaves_present_and_later_attributes() {
    run(
        PLAIN,
        r#"echo 1 | tee m/f m/g; take; echo 2 | tee m/f m/g; setfattr -n user.a -v 1 m/f; at=$(take); setfattr -n user.a -v 2 m/f; take
        wizefs forget --content s/f --yes; wizefs restore s --at $at; getfattr -n user.a m/f
        setfattr -n user.b -v 3 m/f; at=$(take); rm m/f; take
        wizefs forget --content s/g --yes; wizefs restore s/f --at $at; getfattr -n user.b m/f"#,
    );
}

#[test]
fn a_change_of_metadata_alone_has_its_moment_and_its_undo() {
    run(
        PLAIN,
        r#"tag() { [ $(getfattr --only-values -n user.tag m/a) = $1 ]; }
        echo a > m/a; setfattr -n user.tag -v 1 m/a; first=$(take); setfattr -n user.tag -v 2 m/a; take; time=$(now)
        setfattr -n user.tag -v 3 m/a; undo=$(wizefs restore s --at $first --json | sed 's/.*"undo":\([0-9]*\).*/\1/'); tag 1
        wizefs restore s --at $time; tag 2; wizefs restore s --at $undo; tag 3"#,
    );
}

#[test]
fn an_entry_that_no_snapshot_has_comes_back_closed() {
    run(
        ("--versions off", ""),
        r#"mkdir -m 770 m/hr; touch m/hr/pay; chmod 600 m/hr/pay; setfacl -m u:1234:rw m/hr/pay; wizefs sync; time=$(now)
        rm -r m/hr; wizefs bucket versions s on
        for _ in 1 2; do
            wizefs restore s --at $time 2>&1 | says 'fewer permissions.*hr.*hr/pay'
            [ $(stat -c %a m/hr m/hr/pay | paste -sd,) = 700,600 ]
        done"#,
    );
}

#[test]
fn an_erasure_takes_the_attributes_of_its_file_and_leaves_the_manifest() {
    let script = r#"echo x > m/x; setfattr -n user.note -v $(noise 30 | base32) m/x; take; rm m/x; take
        grep -rl $(noise 30 | base32) root/versions; wizefs forget --content s/x --yes
        never 1 grep -rl $(noise 30 | base32) root/versions; wizefs restore s --at $at --to out; same out"#;
    run(PLAIN, &format!("{TREE}\n{script}"));
}

#[test]
fn a_folder_time_that_cannot_be_restored_is_named_as_root() {
    run(
        PLAIN,
        r#"is_root || skip 'this test needs root'
        mkdir m/d; at=$(take); touch -d 2001-01-01 m/d; chattr +i root/buckets/s/data/d || skip 'the disk has no immutable folders'
        trap 'chattr -i root/buckets/s/data/d' EXIT
        wizefs restore s --at $at > said 2>&1; says 'modification time.*: d' < said; never 1 grep 'is as it was' said"#,
    );
}

#[test]
fn a_hard_link_between_two_snapshots_comes_back() {
    run(
        PLAIN,
        r#"echo x > m/a; take; ln m/a m/b; time=$(now); mkdir m/later; take; rm m/a m/b
        wizefs restore s --at $time --to out; [ out/a -ef out/b ]
        wizefs restore s --at $time; [ m/a -ef m/b ]"#,
    );
}

#[test]
fn a_pipe_with_a_long_encrypted_name_comes_back() {
    run(
        ENCRYPTED,
        r#"name=$(printf %0240d 1); mkdir m/d; mkfifo m/d/$name; touch m/d/${name}f
        wizefs restore s --at $(take) --to out; [ -p out/d/$name ]; diff <(ls -A m/d) <(ls -A out/d)"#,
    );
}
