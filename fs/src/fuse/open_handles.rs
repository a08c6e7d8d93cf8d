//! The handles that the kernel has open in one mount.
//!
//! The kernel drops its last releases when a mount ends. A bucket outlives its mounts, so such a file would stay open for ever.

use crate::vfs::{Fh, Vfs};
use parking_lot::Mutex;
use std::collections::HashSet;

#[derive(Debug, Default)]
pub(super) struct OpenHandles {
    pub(super) files: Mutex<HashSet<Fh>>,
    pub(super) directories: Mutex<HashSet<Fh>>,
}

impl OpenHandles {
    pub(super) fn release_all(&mut self, vfs: &dyn Vfs) {
        for file in self.files.get_mut().drain() {
            vfs.release(file);
        }
        for directory in self.directories.get_mut().drain() {
            vfs.releasedir(directory);
        }
    }
}
