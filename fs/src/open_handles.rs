//! The handles that the kernel has open in each mount of a bucket.
//!
//! The kernel drops its last releases when a mount ends, so the mount releases these itself. And a detached mount can live beside a new
//! one. The kernel shares neither locks nor caches between them, so only one of them may write a file at a time.

use crate::vfs::{Fh, Ino, Vfs};
use parking_lot::Mutex;
use std::collections::{HashMap, HashSet};
use std::sync::{Arc, Weak};

/// The open files of one mount. Those that are open for writing have their inode.
type Files = Mutex<HashMap<Fh, Option<Ino>>>;

/// The mounts of one bucket.
#[derive(Debug, Clone, Default)]
pub(crate) struct Mounts(Arc<Mutex<Vec<Weak<Files>>>>);

#[derive(Debug)]
pub(crate) struct OpenHandles {
    files: Arc<Files>,
    pub(crate) directories: Mutex<HashSet<Fh>>,
    mounts: Mounts,
}

fn writes(flags: i32) -> bool {
    flags & libc::O_ACCMODE != libc::O_RDONLY
}

impl OpenHandles {
    pub(crate) fn new(mounts: Mounts) -> OpenHandles {
        let files: Arc<Files> = Arc::default();
        let mut all = mounts.0.lock();
        all.retain(|mount| mount.strong_count() > 0);
        all.push(Arc::downgrade(&files));
        drop(all);

        OpenHandles { files, directories: Mutex::default(), mounts }
    }

    fn others(&self) -> Vec<Arc<Files>> {
        self.mounts.0.lock().iter().filter_map(Weak::upgrade).filter(|files| !Arc::ptr_eq(files, &self.files)).collect()
    }

    pub(crate) fn has_other_mounts(&self) -> bool {
        !self.others().is_empty()
    }

    /// Whether opening a file with these flags would give it writers in two mounts.
    pub(crate) fn conflicts(&self, ino: Ino, flags: i32) -> bool {
        writes(flags) && self.others().iter().any(|files| files.lock().values().any(|written| *written == Some(ino)))
    }

    pub(crate) fn opened(&self, fh: Fh, ino: Ino, flags: i32) {
        self.files.lock().insert(fh, writes(flags).then_some(ino));
    }

    pub(crate) fn closed(&self, fh: Fh) {
        self.files.lock().remove(&fh);
    }

    /// The mount has ended.
    pub(crate) fn release_all(&self, vfs: &dyn Vfs) {
        for (file, _) in self.files.lock().drain() {
            vfs.release(file);
        }
        self.mounts.0.lock().retain(|mount| mount.as_ptr() != Arc::as_ptr(&self.files));
        for directory in self.directories.lock().drain() {
            vfs.releasedir(directory);
        }
    }
}
