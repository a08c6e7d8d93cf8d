//! Applies the budget of a bucket: tells its packs how far they may grow, and says when a sweep is due.

use super::budget::{Budget, Disk, Usage};
use super::repository::{Effort, Repository};
use super::settings::Source;
use std::sync::atomic::Ordering;
use wizefs_api::VersionsMode;
use wizefs_api::error::Result;
use wizefs_fs::packs::Allowance;
use wizefs_ledger::stake::records::hold_key;

/// Stands for a file system that does not say its size.
const UNKNOWN_DISK: Disk = Disk { size: 256 << 30, free: u64::MAX / 2, is_full: false };

/// What a sweep for room may drop.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Dropping {
    /// There is a hold, or the settings are unknown.
    Nothing,
    /// A command is reading the past.
    RepairCopies,
    Anything,
}

/// A sweep has not reached its target. It is not repeated until some of this has changed.
#[derive(Debug, Clone, Copy)]
pub struct Stuck {
    pub bytes: u64,
    pub free: u64,
    pub dropping: Dropping,
    /// The tree at this position had to stay.
    pub needed_from: u64,
}

impl Disk {
    /// The bytes for the versions of a bucket without a limit.
    pub(crate) fn share(self) -> u64 {
        self.size / 4
    }
}

impl Repository {
    pub(crate) fn disk(&self) -> Disk {
        let disk = self.folder.ancestors().find_map(|folder| rustix::fs::statvfs(folder).ok());
        disk.filter(|disk| disk.f_blocks > 0).map_or(UNKNOWN_DISK, |disk| Disk {
            size: disk.f_blocks.saturating_mul(disk.f_frsize),
            free: disk.f_bavail.saturating_mul(disk.f_frsize),
            is_full: self.ledger.space() != wizefs_ledger::Space::Ample,
        })
    }

    pub(crate) fn budget(&self) -> Budget {
        let (settings, disk) = (self.settings(), self.disk());
        Budget {
            space: settings.space.unwrap_or(disk.share()),
            is_capped: settings.is_capped(),
            disk,
            bytes: self.packs.bytes(),
            todays_share: self.retention().todays_share,
            headroom: self.tally().headroom(settings.protected_since_us()),
        }
    }

    /// The bytes that the settings allow now. Without a cap, they include what is outside the share.
    pub(crate) fn space(&self) -> u64 {
        let budget = self.budget();
        budget.space.saturating_add(if budget.is_capped { 0 } else { self.usage().exempt() })
    }

    /// What the last sweep has kept, and what has been replaced since.
    pub(crate) fn usage(&self) -> Usage {
        let retention = self.retention();
        let replaced = retention.replaced.map_or(0, |replaced| replaced.bytes);
        Usage { versions: retention.usage.versions.max(replaced).min(self.packs.bytes()), ..retention.usage }
    }

    pub(crate) fn dropping(&self) -> Result<Dropping> {
        // A hold counts from when it is stated, until its end is final.
        let key = hold_key(&self.id);
        let is_held = self.ledger.pending_value(&key)?.is_some() || self.ledger.value(&key)?.is_some();
        Ok(if is_held || self.settings().source != Source::File {
            Dropping::Nothing
        } else if self.protections.load(Ordering::Acquire) > 0 {
            Dropping::RepairCopies
        } else {
            Dropping::Anything
        })
    }

    /// The most bytes that the packs may have, and what each kind of content may take.
    pub(crate) fn limits(&self) -> (u64, Allowance) {
        let (budget, usage) = (self.budget(), self.usage());
        // A link needs no room, and a sweep follows.
        let mut allowance = Allowance { may_fill_disk: !budget.is_capped, loose: u64::MAX, ..Allowance::default() };

        let for_packs = |bytes: u64| bytes.saturating_sub(self.packs.loose_bytes());
        let with_copies = usage.versions + budget.for_copies(usage.versions);
        let with_large_copies = with_copies - budget.for_copies(usage.versions) / 10;
        allowance.small_copies = for_packs(with_copies);
        allowance.large_copies = for_packs(with_large_copies.min(budget.target(usage.exempt())));

        // A ledger that cannot be read may have a hold.
        let can_drop = self.dropping().is_ok_and(|dropping| dropping != Dropping::Nothing);
        // Under a limit, a missing repair copy is a problem.
        if can_drop && !budget.is_capped {
            allowance.versions = for_packs(usage.versions);
        }
        allowance.replaced = match (budget.is_capped, can_drop) {
            (false, _) => u64::MAX,
            // The next sweep decides what goes for it.
            (true, true) => budget.space.saturating_mul(2),
            (true, false) => for_packs(budget.space),
        };
        (for_packs(budget.limit(usage.exempt())), allowance)
    }

    pub(crate) fn apply_limits(&self) {
        let mode = self.settings().mode;
        let (limit, allowance) = self.limits();
        self.packs.set_keeps_replaced(mode == VersionsMode::On);
        self.packs.set_short_packs(mode == VersionsMode::Present);
        self.packs.set_allowance(allowance);
        self.packs.set_limit((mode != VersionsMode::Off).then_some(limit));
    }

    /// Whether a sweep for room is due. `needed_from` is as in [`Stuck`], and is asked only if that matters.
    pub(crate) fn is_sweep_due(&self, effort: Effort, needed_from: impl FnOnce() -> Result<u64>) -> Result<bool> {
        if self.packs.bytes() == 0 || self.is_closed.load(Ordering::Acquire) {
            return Ok(false);
        }
        let budget = self.budget();
        if !budget.is_exceeded(self.usage()) {
            return Ok(false);
        }

        let stuck = *self.stuck.lock();
        let Some(stuck) = stuck.filter(|_| effort != Effort::All) else { return Ok(true) };
        let disk_has_filled = budget.disk.free + budget.disk.margin() / 8 < stuck.free;
        if disk_has_filled || self.dropping()? != stuck.dropping {
            return Ok(true);
        }
        match effort {
            Effort::Background => Ok(budget.bytes > stuck.bytes + budget.space / 32),
            _ => Ok(budget.bytes > stuck.bytes || needed_from()? != stuck.needed_from),
        }
    }
}
