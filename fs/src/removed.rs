//! Keeps small removed files open while a program removes many, so that the disk frees them afterwards.
//!
//! Freeing a file takes as long as the rest of its removal. The files are closed when their changes are delivered, and before any
//! operation that needs space.

use parking_lot::Mutex;
use std::os::fd::OwnedFd;
use std::sync::Arc;

/// The most space that is kept from being freed.
const BYTES_MAX: u64 = 64 << 20;

/// Descriptors of removed files, and their bytes on the disk.
#[derive(Debug, Default)]
pub(crate) struct Removed(Mutex<(Vec<Arc<OwnedFd>>, u64)>);

impl Removed {
    /// Keep a file open, unless that takes too much space, or more than `most` descriptors.
    pub(crate) fn keep(&self, file: Arc<OwnedFd>, bytes: u64, most: usize) {
        let (files, total) = &mut *self.0.lock();
        if files.len() < most && bytes <= BYTES_MAX - *total {
            files.push(file);
            *total += bytes;
        }
    }

    /// Close all files. Several threads can share this work.
    pub(crate) fn free(&self) {
        while let Some(file) = self.take() {
            drop(file);
        }
    }

    fn take(&self) -> Option<Arc<OwnedFd>> {
        let (files, total) = &mut *self.0.lock();
        if files.is_empty() {
            *total = 0;
        }
        files.pop()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn descriptors_and_bytes_are_limited_until_the_files_are_freed() {
        let (removed, file) = (Removed::default(), Arc::new(OwnedFd::from(tempfile::tempfile().unwrap())));
        for (bytes, kept) in [(0, 5), (BYTES_MAX / 2, 2), (BYTES_MAX, 1), (u64::MAX, 0)] {
            (0..10).for_each(|_| removed.keep(file.clone(), bytes, 5));
            assert_eq!(Arc::strong_count(&file), 1 + kept);
            removed.free();
            assert_eq!(Arc::strong_count(&file), 1);
        }
    }
}
