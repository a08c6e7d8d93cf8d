//! Encrypted buckets: everything that holds for a directory holds for them.

use crate::driver as any;

/// The same tests with encrypted files.
mod driver {
    pub(crate) use super::any::{Done, Lost, me};
    use super::any::{SEALED, SECRET};
    use std::path::Path;
    use std::sync::Arc;
    use wizefs_fs::sealed::SealedBucket;
    use wizefs_fs::{BucketOptions, BucketPath, Durability, MemorySink};

    pub(crate) type Driver = super::any::Driven<SEALED>;

    /// A stored file with this content.
    pub(crate) fn stored_file(content: &[u8]) -> Vec<u8> {
        let folder = tempfile::tempdir().unwrap();
        let options = BucketOptions {
            backing: folder.path().join("backing"),
            state: folder.path().join("state"),
            adopted: false,
            exclusive: false,
            read_only: false,
            durability: Durability::Relaxed,
        };
        std::fs::create_dir(&options.backing).unwrap();
        let (bucket, _) = SealedBucket::open(options, &SECRET, Arc::<MemorySink>::default()).unwrap();
        let path = BucketPath::new("file").unwrap();
        bucket.put(&path, None, None, &mut &content[..]).unwrap();
        let stored = bucket.stored_path(&path).unwrap();
        let bytes = std::fs::read(folder.path().join("backing").join(stored.to_string())).unwrap();
        bucket.inner().close().unwrap();
        bytes
    }

    /// The content of a file behind the mount, changed by somebody else who has the key.
    pub(crate) fn tamper(path: &Path, content: &[u8]) {
        std::fs::write(path, stored_file(content)).unwrap();
    }
}
mod attacks;
mod damage;
mod format;
mod own;
mod versions;

#[expect(clippy::duplicate_mod, reason = "the same tests of another kind")]
#[path = "crash.rs"]
mod crash;
#[expect(clippy::duplicate_mod, reason = "the same tests of another kind")]
#[path = "durability.rs"]
mod durability;
#[expect(clippy::duplicate_mod, reason = "the same tests of another kind")]
#[path = "operations.rs"]
mod operations;
#[expect(clippy::duplicate_mod, reason = "the same tests of another kind")]
#[path = "random_operations.rs"]
mod random_operations;
