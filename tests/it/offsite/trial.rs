//! Rescues that only read the store.

use super::with_store;
use crate::root::TestRoot;
use crate::shards::{main_chain, shard_of};

const LIST: &str = "list() { find store -printf '%p %s %T@\\n' | sort; }";

#[test]
fn a_trial_changes_nothing_outside_its_root_and_cannot_act_as_the_original() {
    let main = main_chain();
    let lab = shard_of(&main, "lab");
    lab.shell(&format!(
        "{LIST}; trial() {{ wizefs --root trial \"$@\"; }}
        mkdir papers; cp a papers; wizefs create more --from papers; wizefs offsite add store --recovery rescue
        wizefs sync --offsite; wizefs stop; list > before; mv papers away
        trial offsite rescue rescue --trial; trial get a more - | cmp - a; test ! -e papers
        trial node; trial put a docs/test; trial delete more
        for line in 'proof docs/a' 'export docs case.zip' witness 'sync --offsite' 'sync --main' 'offsite check' 'offsite remove' \\
            'offsite add store --take-over' 'offsite prune more --yes' 'invite --at 127.0.0.1:0'; do
            if trial $line 2> said; then exit 1; fi
            grep 'cannot act as the original' said
        done
        trial stop; never 1 trial node --site-listen 127.0.0.1:0; never 8 trial offsite rescue rescue
        list | cmp - before; mv away papers; wizefs put a docs/real; wizefs sync --offsite --main"
    ));
}

#[test]
#[ignore = "long"]
fn campaign_one_path_of_any_time_is_restored_into_a_folder_also_if_it_is_encrypted() {
    let root = or_skip!(TestRoot::with_fuse());
    root.shell(&format!(
        "{LIST}; echo 'four words are enough' > pass; echo wrong > wrong; mkdir tmp
        wizefs create safe --encrypt --passfile pass --mount; wizefs offsite add store --recovery rescue
        mkdir root/mnt/safe/sub; echo first > root/mnt/safe/sub/a; wizefs sync; then=$(date +%FT%T.%N)
        echo second > root/mnt/safe/sub/a; wizefs sync --offsite; wizefs stop; list > before
        restore() {{ TMPDIR=$PWD/tmp wizefs offsite rescue rescue \"$@\"; }}
        never 12 restore safe --to none --passfile wrong; test ! -e none
        restore safe/sub --to now --passfile pass; grep second now/a
        restore safe/sub/a --at $then --to old --passfile pass; grep first old/a
        never 11 restore safe/sub --to old --passfile pass; list | cmp - before
        wizefs bucket recovery safe --passfile pass > key; wizefs create other --encrypt --passfile pass --recovery other.key
        wizefs delete safe; restore safe --to deleted --passfile pass; grep second deleted/sub/a
        never 12 restore safe --to none --recovery-key other.key; test ! -e none
        restore safe --to recovered --recovery-key key; diff -r deleted recovered; rmdir tmp"
    ));
}

#[test]
fn a_protected_archive_comes_back_as_it_was() {
    with_store().shell(
        "echo plain-salary > pay; echo horse > pass; zip -qm -P horse pay.zip pay; cp pay.zip original
        wizefs create pay --kind zip --from pay.zip --passfile pass; wizefs sync --offsite; never 1 grep -ra plain-salary root
        wizefs offsite rescue rescue pay --to part; cmp part/pay.zip original
        rm -r root pay.zip; mv pass away; wizefs offsite rescue rescue; cmp pay.zip original; never 12 wizefs get pay pay -
        mv away pass; wizefs get pay pay - | grep plain-salary; wizefs verify; wizefs sync --offsite; wizefs offsite check --read
        wizefs stop; never 1 grep -ra plain-salary root",
    );
}
