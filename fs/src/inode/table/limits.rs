//! Limits the number of descriptors and the memory of the inodes in use.

use super::{InodeTable, Slots};
use crate::descriptors::{grow_table, raise_limit, with_reserve};
use crate::error::FsResult;
use crate::inode::Inode;
use std::sync::Arc;
use std::sync::atomic::Ordering;

/// Number of open descriptors at which idle ones are closed, if the limit of the process allows so many.
const DESCRIPTORS_MAX: usize = 16_384;

/// Lower limits are not used, because searching for idle descriptors all the time would cost more.
const DESCRIPTORS_MIN: usize = 16;

/// Number of forgotten inodes at which memory is released.
const GIVEN_BACK_MIN: usize = 65_536;

/// Half of the limit of the process. The rest is for the files of programs.
pub(super) fn descriptors_max() -> usize {
    raise_limit()
        .map_or(DESCRIPTORS_MAX, |limit| DESCRIPTORS_MAX.min(usize::try_from(limit / 2).unwrap_or(DESCRIPTORS_MAX)))
}

impl InodeTable {
    /// Prepare for as many open descriptors as a mount may keep.
    pub(crate) fn expect_many(&self) {
        if let Ok(root) = self.root.fd() {
            grow_table(root, self.most.load(Ordering::Relaxed));
        }
    }

    /// Number of descriptors that may be kept open besides those of inodes. There are none if descriptors are scarce.
    pub(crate) fn spare_descriptors(&self) -> usize {
        let most = self.most.load(Ordering::Relaxed);
        if most < DESCRIPTORS_MAX / 2 { 0 } else { most / 2 }
    }

    pub(super) fn keep_room(&self) {
        if self.descriptors.load(Ordering::Relaxed) >= self.close_at.load(Ordering::Relaxed) {
            self.close_idle();
        }
    }

    /// Close the descriptors of idle inodes. They are opened again by name when they are needed.
    pub(super) fn close_idle(&self) {
        let inodes = self.live_inodes();
        for inode in inodes.iter().filter(|inode| inode.is_idle()) {
            inode.close_if_unused();
        }
        drop(inodes);
        self.rest();
        // Descriptors in use stay open, so search again only when there are many more.
        let open = self.descriptors.load(Ordering::Relaxed);
        let most = self.most.load(Ordering::Relaxed);
        self.close_at.store(most.max(open + most / 2), Ordering::Relaxed);
    }

    /// Call `open`. If the process cannot open more files, close descriptors and try again.
    ///
    /// # Errors
    /// The error of `open`.
    pub fn relieved<T>(&self, mut open: impl FnMut() -> FsResult<T>) -> FsResult<T> {
        match open() {
            Err(error) if error.is_exhausted() => {
                self.relieve();
                with_reserve(open)
            }
            opened => opened,
        }
    }

    /// Close every descriptor that can be opened again by name. This includes files that wait to be hashed, because hashing needs
    /// descriptors too.
    pub fn relieve(&self) {
        // The limit is closer than expected, because other parts of the process have files open too.
        let most = (self.descriptors.load(Ordering::Relaxed) / 2).max(DESCRIPTORS_MIN);
        self.most.fetch_min(most, Ordering::Relaxed);
        self.close_at.fetch_min(most, Ordering::Relaxed);
        let inodes = self.live_inodes();
        for inode in inodes.iter().filter(|inode| inode.can_be_opened_again()) {
            inode.close_if_unused();
        }
        drop(inodes);
        self.rest();
    }

    pub(super) fn live_inodes(&self) -> Vec<Arc<Inode>> {
        self.slots.read().live.values().filter_map(|slot| slot.inode.upgrade()).collect()
    }

    /// Store files that only the kernel refers to in a compact form.
    fn rest(&self) {
        let mut slots = self.slots.write();
        let devices = self.devices.read();
        let Slots { live, resting } = &mut *slots;
        live.retain(|_, slot| {
            let alone = slot.held.as_ref().filter(|inode| Arc::strong_count(inode) == 1);
            !alone.is_some_and(|inode| resting.take_over(inode, slot.lookups, devices.numbers()))
        });
        live.shrink_to(DESCRIPTORS_MAX);
    }

    /// Release memory after many inodes were forgotten, because the map does not shrink by itself.
    pub fn give_back(&self) {
        if self.forgotten.load(Ordering::Relaxed) < GIVEN_BACK_MIN {
            return;
        }
        self.forgotten.store(0, Ordering::Relaxed);
        let mut slots = self.slots.write();
        let live = slots.live.len();
        slots.live.shrink_to(live * 2);
    }
}
