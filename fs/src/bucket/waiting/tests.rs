//! Nobody works or waits for more than was asked for.

use crate::inode::{Inode, Occasion};
use crate::vfs::{Fh, Ino, NODE, ReadFs, Vfs};
use crate::{BucketOptions, BucketPath, Durability, LoopbackBucket, MemorySink};
use std::sync::Arc;
use tempfile::TempDir;

/// A bucket with an open file.
fn with_file(sink: MemorySink) -> (TempDir, Arc<LoopbackBucket>, Arc<Inode>, Fh) {
    let folder = tempfile::tempdir().unwrap();
    let (backing, state) = (folder.path().join("backing"), folder.path().join("state"));
    std::fs::create_dir(&backing).unwrap();
    let durability = Durability::Relaxed;
    let options = BucketOptions { backing, state, adopted: false, exclusive: false, read_only: false, durability };

    let (bucket, _) = LoopbackBucket::open(options, Arc::new(sink)).unwrap();
    let (_, made) = bucket.vfs().create(Ino::ROOT, "file".as_ref(), 0o644, libc::O_WRONLY, NODE).unwrap();
    let inode = bucket.find(&BucketPath::new("file").unwrap()).unwrap().0;
    (folder, bucket, inode, made.fh)
}

#[test]
fn a_sync_starts_no_jobs_for_a_file_that_is_being_hashed() {
    let (_folder, bucket, _, fh) = with_file(MemorySink::default());
    bucket.vfs().write(fh, 0, &vec![7; 32 << 20], false).unwrap();
    bucket.vfs().release(fh);

    bucket.sync().unwrap();
    let jobs = bucket.recorder.queue.jobs_ended();
    assert!(jobs < 10, "{jobs}");
    bucket.close().unwrap();
}

#[test]
fn a_view_is_hashed_without_the_later_ones() {
    let (_folder, bucket, inode, fh) = with_file(MemorySink::with_versions());
    let recorder = bucket.recorder();
    // Delivery stops here, and so hashes nothing.
    let slot = recorder.stream.reserve_snapshot();
    for text in ["one", "two", "three"] {
        bucket.vfs().write(fh, 0, text.as_bytes(), false).unwrap();
        let names = recorder.lock_names();
        let mut writing = inode.writing.lock();
        recorder.freeze(&names, &inode, (&mut writing, &mut inode.edits().state.lock()), Occasion::Save).unwrap();
    }

    let views = inode.edits().state.lock().frozen.clone();
    recorder.hash_views_up_to(&inode, &views[1]);
    let hashes = views.iter().map(|view| view.result.get().map(|(completion, _)| completion.hashes.blake3));
    let expected = [Some("one"), Some("two"), None].map(|text| Some(*blake3::hash(text?.as_bytes()).as_bytes()));
    assert_eq!(Vec::from_iter(hashes), expected);

    slot.get_or_init(|| None);
    bucket.vfs().release(fh);
    bucket.close().unwrap();
}
