//! No recovery file is written into a backup, and no backup is added around one.

use super::with_store;
use crate::root::TestRoot;

const REFUSED: &str = r#"
    refused() {
        never 2 wizefs "$@" 2> said
        grep 'would be inside the backup' said
    }
    echo correct horse battery staple > pass
"#;

#[test]
fn a_recovery_file_is_refused_inside_the_backup_that_is_added() {
    TestRoot::new().shell(&format!(
        "{REFUSED}
        wizefs create docs
        mkdir -p usb/keys
        ln -s usb link
        refused offsite add usb --recovery usb/rescue
        refused offsite add usb --recovery link/keys/rescue
        refused offsite add link --recovery usb/keys/../rescue
        test -z \"$(find usb -type f)\"
        wizefs offsite add usb --recovery usb.rescue"
    ));
}

#[test]
fn both_kinds_of_recovery_file_are_refused_inside_an_earlier_backup() {
    with_store().shell(&format!(
        "{REFUSED}
        ln -s store link
        refused offsite add second --as second --recovery link/rescue
        refused create safe --encrypt --passfile pass --recovery link/safe.recovery
        never 2 ls store/rescue store/safe.recovery
        wizefs create safe --encrypt --passfile pass --recovery safe.recovery"
    ));
}

#[test]
fn a_backup_is_refused_around_a_recovery_file_of_either_kind() {
    with_store().shell(&format!(
        "{REFUSED}
        mkdir -p usb/keys
        cp rescue usb/copy
        refused offsite add usb --as second
        mv usb/copy copy

        wizefs create safe --encrypt --passfile pass --recovery usb/keys/safe
        refused offsite add usb --as second
        mv usb/keys/safe safe
        echo notes > usb/notes
        wizefs offsite add usb --as second"
    ));
}
