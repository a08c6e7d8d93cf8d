//! Limits the descriptors that the inodes of all buckets keep open, because the whole process shares one limit.

use super::Slots;
use crate::descriptors::raise_limit;
use crate::inode::{Inode, OPEN_DESCRIPTORS};
use parking_lot::{Mutex, RwLock};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, LazyLock, Weak};

/// Number of open descriptors at which idle ones are closed, if the limit of the process allows so many.
pub(super) const DESCRIPTORS_MAX: usize = 16_384;

/// At least this many are opened between two searches for idle descriptors, because a search visits all inodes.
const STEP_MIN: usize = 16;

pub(super) static BUDGET: LazyLock<Budget> = LazyLock::new(Budget::new);

/// The descriptors of the inodes of all tables.
#[derive(Debug)]
pub(super) struct Budget {
    /// Their number at which idle ones are closed.
    close_at: AtomicUsize,
    /// How many more files the process could open after the last search.
    room: AtomicUsize,
    tables: Mutex<Vec<Weak<RwLock<Slots>>>>,
}

/// Call this before an inode opens its descriptor again.
pub(in crate::inode) fn make_room() {
    if BUDGET.is_used_up() {
        BUDGET.close_idle();
    }
}

fn limit() -> usize {
    raise_limit().and_then(|limit| usize::try_from(limit).ok()).unwrap_or(usize::MAX)
}

/// How many more files the process can open. Listing them needs a descriptor too.
fn room_below(limit: usize) -> usize {
    std::fs::read_dir("/proc/self/fd").map_or(0, |open| limit.saturating_sub(open.count()))
}

impl Budget {
    fn new() -> Budget {
        let room = room_below(limit());
        Budget {
            close_at: AtomicUsize::new(DESCRIPTORS_MAX.min(room / 2)),
            room: AtomicUsize::new(room),
            tables: Mutex::default(),
        }
    }

    pub(super) fn add(&self, table: &Arc<RwLock<Slots>>) {
        let mut tables = self.tables.lock();
        tables.retain(|table| table.strong_count() > 0);
        tables.push(Arc::downgrade(table));
    }

    pub(super) fn close_at(&self) -> usize {
        self.close_at.load(Ordering::Relaxed)
    }

    pub(super) fn is_used_up(&self) -> bool {
        OPEN_DESCRIPTORS.load(Ordering::Relaxed) >= self.close_at()
    }

    /// Number of descriptors that a bucket may keep open besides those of inodes. There are none if descriptors are scarce.
    pub(super) fn spare(&self) -> usize {
        let room = self.room.load(Ordering::Relaxed);
        if room < DESCRIPTORS_MAX { 0 } else { (room / 4).min(DESCRIPTORS_MAX / 2) }
    }

    /// Close the descriptors of idle inodes. If half of the limit is still used, also close those of files that wait to be hashed.
    pub(super) fn close_idle(&self) {
        let limit = limit();
        let mut room = self.close(Inode::is_idle, limit);
        if room < limit / 2 {
            room = self.close(Inode::can_be_opened_again, limit);
        }
        self.plan(room);
    }

    /// Close every descriptor that can be opened again by name.
    pub(super) fn close_all(&self) {
        self.plan(self.close(Inode::can_be_opened_again, limit()));
    }

    /// Returns the room that the process has then.
    fn close(&self, may_close: fn(&Inode) -> bool, limit: usize) -> usize {
        let tables: Vec<Arc<RwLock<Slots>>> = self.tables.lock().iter().filter_map(Weak::upgrade).collect();
        for table in tables {
            let inodes = table.read().live_inodes();
            inodes.iter().filter(|inode| may_close(inode)).for_each(|inode| inode.close_if_unused());
        }
        room_below(limit)
    }

    /// Inodes may take half of the room until the next search. The rest is for the files of programs, the ledger and the network.
    fn plan(&self, room: usize) {
        let open = OPEN_DESCRIPTORS.load(Ordering::Relaxed);
        let wanted = DESCRIPTORS_MAX.saturating_sub(open).max(DESCRIPTORS_MAX / 2);
        self.close_at.store(open + wanted.min(room / 2).max(STEP_MIN), Ordering::Relaxed);
        self.room.store(room, Ordering::Relaxed);
    }
}
