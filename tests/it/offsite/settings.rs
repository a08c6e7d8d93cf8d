//! The settings of this machine's versions take nothing out of a backup, and do not end it.

use super::{DECRYPTED, with_store};

const FUNCTIONS: &str = "
    save() {
        (echo $1; noise 2M $1) > $1
        wizefs put $1 docs/file
        wizefs sync --offsite
        date +%FT%T.%N > $1.time
    }
    days() {
        for _ in $(seq $1); do advance 1 days; done
        wizefs sync --offsite
    }
    is_backed_up() {
        rm -rf back
        wizefs offsite rescue rescue docs/file --at $(cat $1.time) --to back
        cmp $1 back/file
    }
";

fn keeps_everything_after(setting: &str) {
    with_store().with_clock().shell(&format!(
        "{DECRYPTED}; {FUNCTIONS}
        wizefs offsite add store --keep 365 --yes
        save first
        save second
        wizefs bucket versions docs {setting} --yes
        save third
        save fourth

        # An erasure sweeps the whole bucket.
        echo secret-text | wizefs put - docs/other
        wizefs sync --offsite
        wizefs remove docs/other
        wizefs forget --yes --content docs/other
        wizefs offsite prune docs --yes
        days 35

        for version in first second third fourth; do is_backed_up $version; done
        decrypted > all
        never 1 grep -a secret-text all"
    ));
}

#[test]
fn a_backup_keeps_everything_after_the_mode_present() {
    keeps_everything_after("present");
}

#[test]
fn a_backup_keeps_everything_after_the_mode_off() {
    keeps_everything_after("off");
}

#[test]
fn a_backup_keeps_everything_after_less_space_and_no_days() {
    keeps_everything_after("--days 0 --space 1M");
}

#[test]
fn a_version_in_a_backup_keeps_the_days_that_it_had_and_then_follows_keep() {
    with_store().with_clock().shell(&format!(
        "{DECRYPTED}; {FUNCTIONS}
        wizefs bucket versions docs --days 6 --yes
        wizefs offsite add store --keep 2 --yes
        save first
        save second
        wizefs bucket versions docs present --days 1 --yes
        days 5
        is_backed_up first

        days 3
        decrypted > all
        never 1 grep -a first all
        is_backed_up second"
    ));
}

#[test]
fn a_bucket_whose_versions_are_off_is_backed_up() {
    with_store().shell(
        r#"wizefs create new --versions off
        wizefs put a new
        wizefs bucket versions docs off --yes 2> said
        grep 'the backup needs them' said
        wizefs sync --offsite
        wizefs offsite rescue rescue new --to new
        cmp a new/a

        # Earlier releases have saved this mode.
        sed -i 's/"present"/"off"/' root/versions/*/settings
        echo later > b
        wizefs put b docs
        wizefs sync --offsite
        wizefs offsite rescue rescue docs --to docs
        cmp b docs/b"#,
    );
}

#[test]
fn in_a_cluster_a_mode_is_not_taken_for_an_erasure() {
    let roots = crate::cluster::machines(&["office", "lab"]);
    roots[0].shell(&format!(
        "{FUNCTIONS}
        wizefs create docs
        wizefs offsite add store --recovery rescue
        save first
        save second
        wizefs bucket versions docs present --yes
        echo one | wizefs put - docs/other
        echo two | wizefs put - docs/other
        wizefs forget --yes --content docs/other
        is_backed_up first"
    ));
}
