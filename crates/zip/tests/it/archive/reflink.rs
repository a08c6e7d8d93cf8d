//! Archives on file systems that share blocks between files: a commit changes a copy that takes no space.

use super::{
    Archive, CommitStrategy, Edits, IN_PLACE, Model, assert_sound, dir, noise, open_archive, put, sequences, shown,
    tools_accept,
};
use crate::disk::Disk;
use proptest::strategy::{Strategy, ValueTree};
use proptest::test_runner::TestRunner;
use std::path::Path;
use wizefs_zip::archive::Policy;

const SHARING: Policy = Policy { rewrite_below: 0, reflink: true };

fn large_archive_costs_the_change(place: &Path) {
    Archive::create(place).unwrap();
    let archive = open_archive(place, SHARING).unwrap();
    archive.commit(&Edits(vec![dir("d"), put("large", &noise(1, 32 << 20)), put("d/small", b"1")])).unwrap();
    for number in 0..5 {
        let before = std::fs::metadata(place).map(|found| std::os::unix::fs::MetadataExt::ino(&found)).unwrap();
        let committed = archive.commit(&Edits(vec![put("d/small", &noise(number, 1024))])).unwrap();
        assert_eq!(committed.strategy, CommitStrategy::Reflink);
        assert!(committed.bytes_written < 8192, "{committed:?}");
        let after = std::fs::metadata(place).map(|found| std::os::unix::fs::MetadataExt::ino(&found)).unwrap();
        assert_ne!(before, after, "another file, put in its place at one instant");
        assert_sound(&archive);
    }
    tools_accept(place);
}

fn edits_do_what_a_model_says(folder: &Path, policy: Policy) {
    let mut runner = TestRunner::default();
    for case in 0..12 {
        let place = folder.join(format!("{case}-{}.zip", policy.reflink));
        Archive::create(&place).unwrap();
        let mut archive = open_archive(&place, policy).unwrap();
        let mut model = Model::default();
        for edits in sequences(1..10).new_tree(&mut runner).unwrap().current() {
            edits.0.iter().for_each(|edit| assert!(model.apply(edit)));
            archive.commit(&edits).unwrap();
            assert_eq!(shown(&archive), model.nodes);
            drop(archive);
            archive = open_archive(&place, policy).unwrap();
            assert_eq!(shown(&archive), model.nodes);
            assert_sound(&archive);
        }
        if !model.nodes.is_empty() {
            tools_accept(&place);
        }
    }
}

#[test]
fn on_disks_that_share_blocks_a_changed_copy_takes_the_place() {
    for kind in ["xfs", "btrfs"] {
        match Disk::new(kind, "loop") {
            Ok(disk) => {
                large_archive_costs_the_change(&disk.at().join("a.zip"));
                edits_do_what_a_model_says(&disk.at(), SHARING);
                edits_do_what_a_model_says(&disk.at(), IN_PLACE);
            }
            Err(why) => skipped!("no disk with {kind} (this mounts one, as root, with mkfs.{kind}): {why}"),
        }
    }
}
