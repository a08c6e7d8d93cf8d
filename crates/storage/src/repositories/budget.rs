//! How much room the versions of a bucket get, and what fills it first. Nothing here reads a disk or a clock.

#[cfg(test)]
mod tests;

use super::order::{Rank, Tier};
use borsh::{BorshDeserialize, BorshSerialize};
use wizefs_api::error::Result;
use wizefs_fs::packs::Packs;

/// The sizes of a disk.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Disk {
    pub(crate) size: u64,
    pub(crate) free: u64,
    /// Whether the ledger has given up its reserve, and so admits only removals.
    pub(crate) is_full: bool,
}

impl Disk {
    pub(crate) fn margin(self) -> u64 {
        Packs::margin_of(self.size)
    }

    /// A file that was just deleted stays while this much is free. That is the margin, except on a very small disk that still works.
    fn margin_for_deleted(self) -> u64 {
        if self.is_full { self.margin() } else { self.margin().min(self.size / 10) }
    }
}

/// The bytes that the last sweep has kept.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Usage {
    pub established: u64,
    /// Of the files that were just deleted, as far as they are outside the share.
    pub deleted: u64,
    /// All but the repair copies that could give way.
    pub versions: u64,
}

impl Usage {
    /// The bytes outside the share.
    pub(crate) fn exempt(self) -> u64 {
        self.established + self.deleted
    }
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct Budget {
    /// The share, or with `is_capped` the limit for all.
    pub(crate) space: u64,
    pub(crate) is_capped: bool,
    pub(crate) disk: Disk,
    /// What the bucket keeps now.
    pub(crate) bytes: u64,
    /// What [`Budget::share_for_today`] said when the day began.
    pub(crate) todays_share: u64,
    /// The size of the largest content that had to be copied lately. The next one is copied before a sweep can make room for it.
    pub(crate) headroom: u64,
}

/// A sweep frees a tenth, so that the next one is not due at once.
fn nine_tenths(bytes: u64) -> u64 {
    bytes - bytes / 10
}

impl Budget {
    /// The bytes that the disk has for more than these.
    fn room_beside(&self, bytes: u64) -> u64 {
        self.disk.free.saturating_add(self.bytes).saturating_sub(self.disk.margin()).saturating_sub(bytes)
    }

    /// The part of that room which versions may fill.
    fn usable_beside(&self, bytes: u64) -> u64 {
        let room = self.room_beside(bytes);
        nine_tenths(room).min(room - self.headroom.min(room / 2))
    }

    /// The part of the disk that the versions keep until tomorrow, even if other programs fill it. So a brief shortage costs no
    /// history, and a lasting one takes it day by day.
    pub(super) fn share_for_today(&self, exempt: u64) -> u64 {
        let shared = self.bytes.saturating_sub(exempt);
        shared.saturating_add(shared.div_ceil(9)).min(self.usable_beside(exempt))
    }

    /// Above these bytes, a sweep is due.
    pub(crate) fn limit(&self, exempt: u64) -> u64 {
        self.total(exempt, |bytes| bytes)
    }

    /// It drops contents until these are left.
    pub(crate) fn target(&self, exempt: u64) -> u64 {
        self.total(exempt, nine_tenths)
    }

    fn total(&self, exempt: u64, part_of: fn(u64) -> u64) -> u64 {
        // Small saves need some room on any disk.
        let least = self.todays_share.max(self.disk.margin() / 4);
        let on_disk = exempt.saturating_add(part_of(self.usable_beside(exempt).max(least)));
        let in_space = part_of(self.space).saturating_add(if self.is_capped { 0 } else { exempt });
        on_disk.min(in_space)
    }

    /// The bytes that repair copies get beside these versions. They may then stay until they have half of the free room.
    pub(super) fn for_copies(&self, versions: u64) -> u64 {
        self.room_beside(versions) / 3
    }

    /// Whether something may have to go, by what the last sweep has found.
    pub(crate) fn is_exceeded(&self, usage: Usage) -> bool {
        let copies = self.bytes.saturating_sub(usage.versions);
        // A sweep reads the whole bucket, so it is not worth a few bytes.
        let copies_crowd_disk = copies > self.room_beside(usage.versions) / 2 && copies > self.bytes / 32;
        let deleted_crowd_disk = usage.deleted > 0 && self.disk.free < nine_tenths(self.disk.margin_for_deleted());

        self.bytes > self.limit(usage.exempt()) || copies_crowd_disk || deleted_crowd_disk
    }
}

/// Which repair copies are meant.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Copies {
    Small,
    All,
}

/// What a bucket keeps, during a sweep. Each `keep` chooses more, as far as all that is chosen has at most `limit` bytes.
pub(crate) trait Shelf {
    fn chosen_bytes(&self) -> u64;

    /// The bytes that these versions would add.
    fn weigh(&self, versions: &[usize]) -> Result<u64>;

    fn keep(&mut self, version: usize, limit: u64) -> Result<()>;

    /// Whole monthly snapshots, the newest first.
    fn keep_months(&mut self, limit: u64) -> Result<()>;

    /// The rest of the history that is older than its days.
    fn keep_expired(&mut self, limit: u64) -> Result<()>;

    /// The smallest first.
    fn keep_copies(&mut self, copies: Copies, limit: u64) -> Result<()>;
}

/// Choose what stays. `ranks` has one entry for each version of the shelf, oldest first.
pub(crate) fn choose(shelf: &mut impl Shelf, ranks: &[Rank], budget: &Budget) -> Result<Usage> {
    let in_order = |tiers: &[Tier]| {
        let mut versions: Vec<usize> = (0..ranks.len()).rev().filter(|at| tiers.contains(&ranks[*at].tier)).collect();
        versions.sort_by_key(|at| (ranks[*at].is_backed_up, ranks[*at].burden));
        versions
    };
    let mut usage = Usage::default();

    let limit = if budget.is_capped { budget.space } else { u64::MAX };
    usage.established = keep_all(shelf, &in_order(&[Tier::Established]), limit)?;

    let others = shelf.weigh(&in_order(&[Tier::Recent, Tier::Expired]))?.min(budget.space);
    if !budget.is_capped {
        let on_disk = budget.disk.free.saturating_add(budget.bytes).saturating_sub(budget.disk.margin_for_deleted());
        usage.deleted = keep_all(shelf, &in_order(&[Tier::JustDeleted]), on_disk.saturating_sub(others))?;
    }

    let target = budget.target(usage.exempt());
    let share = target.saturating_sub(usage.exempt());
    shelf.keep_months(target.min(shelf.chosen_bytes() + share / 4))?;

    // Without them, a full history would end the repair of documents.
    let before = shelf.chosen_bytes();
    shelf.keep_copies(Copies::Small, target.min(before + (share / 10).min(budget.for_copies(before + others))))?;
    let small_copies = shelf.chosen_bytes() - before;

    keep_all(shelf, &in_order(&[Tier::JustDeleted, Tier::Recent]), target)?;
    shelf.keep_expired(target)?;
    usage.versions = shelf.chosen_bytes() - small_copies;

    shelf.keep_copies(Copies::All, target.min(usage.versions + budget.for_copies(usage.versions)))?;
    Ok(usage)
}

/// Returns the bytes that they have added.
fn keep_all(shelf: &mut impl Shelf, versions: &[usize], limit: u64) -> Result<u64> {
    let before = shelf.chosen_bytes();
    versions.iter().try_for_each(|version| shelf.keep(*version, limit))?;
    Ok(shelf.chosen_bytes() - before)
}
