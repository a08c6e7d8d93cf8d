//! Limits the number of descriptors and the memory of the inodes in use.

use super::budget::{BUDGET, DESCRIPTORS_MAX};
use super::{InodeTable, Slots};
use crate::descriptors::{grow_table, with_reserve};
use crate::error::FsResult;
use crate::inode::Inode;
use std::sync::Arc;
use std::sync::atomic::Ordering;

/// Number of forgotten inodes at which memory is released.
const GIVEN_BACK_MIN: usize = 65_536;

impl Slots {
    pub(super) fn live_inodes(&self) -> Vec<Arc<Inode>> {
        self.live.values().filter_map(|slot| slot.inode.upgrade()).collect()
    }
}

impl InodeTable {
    /// Prepare for as many open descriptors as a mount may keep.
    pub(crate) fn expect_many(&self) {
        if let Ok(root) = self.root.fd() {
            grow_table(root, BUDGET.close_at());
        }
    }

    /// Number of descriptors that may be kept open besides those of inodes.
    pub(crate) fn spare_descriptors(&self) -> usize {
        BUDGET.spare()
    }

    pub(super) fn keep_room(&self) {
        if BUDGET.is_used_up() {
            self.close_idle();
        }
    }

    /// Close the descriptors of idle inodes, in all buckets. They are opened again by name when they are needed.
    pub(super) fn close_idle(&self) {
        BUDGET.close_idle();
        self.rest();
    }

    /// Call `open`. If the process cannot open more files, close descriptors and try again.
    ///
    /// # Errors
    /// The error of `open`.
    pub(crate) fn relieved<T>(&self, mut open: impl FnMut() -> FsResult<T>) -> FsResult<T> {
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
    pub(crate) fn relieve(&self) {
        BUDGET.close_all();
        self.rest();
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
    pub(crate) fn give_back(&self) {
        if self.forgotten.load(Ordering::Relaxed) < GIVEN_BACK_MIN {
            return;
        }
        self.forgotten.store(0, Ordering::Relaxed);
        let mut slots = self.slots.write();
        let live = slots.live.len();
        slots.live.shrink_to(live * 2);
    }
}
