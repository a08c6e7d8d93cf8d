//! How much room a content may take. That depends on whether the bucket still has it.

use super::{Packs, State};
use crate::error::FsResult;

/// A content of at most this size is small.
pub const SMALL_BYTES: u64 = 1 << 20;

/// What may use the margin of the disk still leaves this much, which the ledger needs.
pub(super) const LAST_BYTES: u64 = 32 << 20;

/// Limits in bytes, beside that of [`Packs::set_limit`]. The default adds none, and lets nothing exceed that one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Allowance {
    /// The most to which the repair copy of a small file may bring the packs.
    pub small_copies: u64,
    /// The same for any other file.
    pub large_copies: u64,
    /// The same for a content that the bucket is about to lose. It may be above the limit, if a sweep follows.
    pub replaced: u64,
    /// The most to which a loose file may bring all that is kept only here.
    pub loose: u64,
    /// The part of the packs that would not give way to a file from outside wizefs.
    pub versions: u64,
    /// Whether small and established contents may use the margin of the disk when the bucket is about to lose them.
    pub may_fill_disk: bool,
}

impl Default for Allowance {
    fn default() -> Allowance {
        let all = u64::MAX;
        Allowance { small_copies: all, large_copies: all, replaced: 0, loose: 0, versions: all, may_fill_disk: false }
    }
}

/// Why a content is stored.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Need {
    /// Its caller has chosen this limit.
    Within(u64),
    /// The bucket has it too.
    Repair,
    /// The bucket is about to lose it, or never had it as a file.
    Version,
    /// As `Version`, and it must stay even if the disk fills up.
    Established,
    /// It is a part of a manifest. Without that, a rescue gives all files other permissions, so no limit applies.
    Manifest,
    /// It comes from other packs, and the caller watches the room.
    Copy,
}

/// How far the packs may grow for one content.
#[derive(Debug, Clone, Copy)]
pub(super) struct Room {
    pub(super) limit: u64,
    pub(super) uses_margin: bool,
}

impl Room {
    pub(super) fn above_margin(limit: u64) -> Room {
        Room { limit, uses_margin: false }
    }
}

impl State {
    /// `None` if no contents are wanted.
    pub(super) fn room(&self, need: Need, size: u64) -> Option<Room> {
        let (limit, is_small) = (self.limit?, size <= SMALL_BYTES);
        // Nothing is dropped while a store is away, so the last eighth is for documents of which it holds dozens.
        let is_document = is_small && size <= limit / 256;
        let limit = if self.remote.has_store() && !is_document { limit - limit / 8 } else { limit };
        let allowance = &self.allowance;
        let version = allowance.replaced.max(limit);

        Some(match need {
            Need::Within(most) => Room::above_margin(limit.min(most)),
            Need::Repair => {
                let copies = if is_small { allowance.small_copies } else { allowance.large_copies };
                Room::above_margin(limit.min(copies))
            }
            Need::Copy => Room::above_margin(u64::MAX),
            Need::Manifest => Room { limit: u64::MAX, uses_margin: allowance.may_fill_disk },
            Need::Established if allowance.may_fill_disk => Room { limit: u64::MAX, uses_margin: true },
            Need::Version | Need::Established => {
                Room { limit: version, uses_margin: is_small && allowance.may_fill_disk }
            }
        })
    }
}

impl Packs {
    /// Say how much room each kind of content may take.
    pub fn set_allowance(&self, allowance: Allowance) {
        self.state.lock().allowance = allowance;
    }

    pub(crate) fn may_fill_disk(&self) -> bool {
        self.state.lock().allowance.may_fill_disk
    }

    /// Whether a repair copy of this size exceeds all room for those, unless it compresses.
    pub(crate) fn is_too_large_to_copy(&self, size: u64) -> bool {
        size > SMALL_BYTES && size > self.state.lock().allowance.large_copies
    }

    /// Whether a content of this size fits, even if none of its pieces is here yet.
    pub(crate) fn has_room(&self, need: Need, size: u64) -> FsResult<bool> {
        let state = self.state.lock();
        let Some(room) = state.room(need, size) else { return Ok(false) };
        let bytes = state.local_bytes();
        drop(state);
        Ok(self.spread().unsent.saturating_add(size) <= self.capacity_for(bytes, room)?)
    }
}
