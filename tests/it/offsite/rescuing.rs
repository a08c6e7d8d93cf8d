//! What a rescue finds on its machine: a root in use, a small disk, and other accounts.

use super::with_store;
use crate::disk_full::disk;
use crate::integrity::damage_state;
use crate::root::TestRoot;

fn is_root() -> bool {
    rustix::process::geteuid().is_root()
}

#[test]
fn a_root_without_buckets_is_set_aside_once_the_store_is_found() {
    with_store().shell(
        "rm -r root; mkdir root; echo mine > root/notes; wizefs node; wizefs notify true; cp root/wallets/log.key first.key
        never 8 wizefs offsite rescue rescue --trial
        mv store away; never 60 wizefs offsite rescue rescue; mv away store; cmp root/wallets/log.key first.key

        wizefs offsite rescue rescue 2>&1 | grep before-rescue-1; wizefs get a docs - | cmp - a
        cmp root/before-rescue-1/wallets/log.key first.key; grep mine root/notes; wizefs notify | grep true
        never 8 wizefs offsite rescue rescue; test ! -e root/before-rescue-2",
    );
}

#[test]
fn a_damaged_ledger_is_replaced_and_the_files_stay() {
    let root = with_store();
    root.shell(
        "noise 3M > big; wizefs put big docs; wizefs sync --offsite; stat -c %i root/buckets/docs/data/big > inode
        mv store away; echo newer > a; wizefs put a docs; wizefs create later; wizefs put a later; mv away store",
    );
    damage_state(&root);

    let rescued = root.run_long("offsite rescue rescue --json").expect(0).json();
    assert_eq!(rescued["newer"], 1, "{rescued}");
    root.shell(
        "stat -c %i root/buckets/docs/data/big | cmp - inode; grep newer root/before-rescue-1/buckets/later/data/a
        wizefs integrity; wizefs accept docs --all; wizefs get a docs - | grep newer; wizefs verify; wizefs verify --versions
        wizefs sync --offsite; wizefs offsite check --read",
    );
}

#[test]
fn the_newer_saves_in_an_encrypted_bucket_with_a_damaged_ledger_are_named_and_can_be_accepted() {
    let root = or_skip!(TestRoot::with_fuse());
    root.shell(
        "echo 'four words are enough' > pass; wizefs create safe --encrypt --passfile pass --mount
        for name in a b same; do echo monday > root/mnt/safe/$name; done
        wizefs offsite add store --recovery rescue; wizefs sync --offsite; mv store away
        echo tuesday >> root/mnt/safe/a; echo friday > root/mnt/safe/b; echo new > root/mnt/safe/c; wizefs sync; wizefs stop; mv away store",
    );
    damage_state(&root);

    let rescued = root.run_long("offsite rescue rescue --json").expect(0).json();
    assert_eq!(rescued["newer"], 3, "{rescued}");
    root.shell(
        "wizefs mount safe --passfile pass; cat root/mnt/safe/a || true; wizefs accept safe --all; wizefs verify; wizefs problems
        test \"$(cat root/mnt/safe/{a,b,c,same} | xargs)\" = 'monday tuesday friday new monday'",
    );
}

#[test]
fn a_bucket_that_does_not_fit_is_refused_before_its_first_file_and_the_others_come_back_as_root() {
    let root = with_store();
    or_skip!(disk(&root.outside().join("small"), 400));
    root.shell(
        "mkdir scans; noise 1M > scan; for n in $(seq 90); do cp scan scans/$n; touch -d @$n scans/$n; done
        mkdir thin; noise 20M > thin/a; for n in $(seq 9); do ln thin/a thin/$n; done; truncate -s 200M thin/holes
        for name in scans thin; do wizefs create $name --from $name; done; wizefs sync --offsite

        leave() { rm -f small/other; fallocate -l $(($(df -m --output=avail small | tail -n 1) - $1))M small/other; }
        leave 10; never 1 wizefs offsite rescue rescue thin --to small/back 2> said; grep 'need 20' said; test ! -e small/back
        leave 30; never 1 wizefs offsite rescue rescue scans --to small/back 2> said; grep 'need 90' said
        wizefs offsite rescue rescue thin --to small/back; rm -r small/back small/other

        never 1 wizefs --root small/trial offsite rescue rescue --trial 2> said; grep 'scans .* need 90' said
        never 1 grep thin said; test -z \"$(ls small/trial/buckets/scans/data)\"; diff -r thin small/trial/buckets/thin/data
        wizefs --root small/trial offsite rescue rescue --trial --force; diff -r scans small/trial/buckets/scans/data",
    );
}

#[test]
fn no_file_goes_to_another_account_as_root() {
    let root = TestRoot::new();
    if !is_root() {
        return skipped!("this test gives files away, as root");
    }
    root.shell(
        r#"export -f wizefs never; unshare --mount bash -euxc 'touch passwd; mount --bind passwd /etc/passwd
        accounts() { printf "root:x:0:0::/:\nann:x:$1:9::/:\nbob:x:$2:9::/:\ncat:x:$3:9::/:\n" > passwd; }
        accounts 41001 41002 41003; mkdir -p work/private; echo pay > work/a; chown 41001 work/a; setfacl -m u:41003:rx work/private
        wizefs create work --from work; wizefs offsite add store --recovery rescue; wizefs sync --offsite; wizefs stop; rm -r root work

        accounts 41001 41003 41002; never 1 wizefs offsite rescue rescue 2> said
        grep "user 41003 was cat, and is bob here" said; never 1 grep 41002 said; test ! -e work/a
        never 1 wizefs offsite rescue rescue work --to back 2> said; grep "user 41003 was cat" said; test ! -e back
        wizefs offsite rescue rescue work/a --to back; wizefs offsite rescue rescue work --to all --keep-ids
        accounts 41009 41003 41002; wizefs offsite rescue rescue --keep-ids 2> said; wizefs stop
        grep "user ann (41001)" said; test $(stat -c %u work/a) = 41001' "$0""#,
    );
}
