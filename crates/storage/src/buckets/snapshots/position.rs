//! Says whether the tree at a position in the log has existed, and which snapshot stands in for it otherwise.

use crate::chain::attribution::Records;
use crate::snapshots::{Snapshot, Snapshots};
use std::ops::ControlFlow;
use wizefs_api::error::Result;
use wizefs_ledger::{Cause, FileOp, Order, TreePath};

/// A snapshot stands in for at most this much later work. A bucket may have had no snapshots for months.
const MAX_LAG_US: u64 = 3600 * 1_000_000;
/// The most changes that are read to see whether commands have made all of them.
const MAX_COMMANDS: usize = 20_000;

/// A position in the log, between its snapshots.
#[derive(Debug, Clone)]
pub struct Position {
    end: u64,
    pub before: Option<Snapshot>,
    pub after: Option<Snapshot>,
    /// The index, the number and the time of the last change before it.
    last_index: u64,
    last_change: u64,
    last_time_us: u64,
}

/// Saves that were finished at a time, and that the log has only after it.
#[derive(Debug, Clone, Copy)]
pub(crate) struct LateSaves {
    /// The index of the last one.
    pub(crate) last: u64,
    /// Whether no later change comes before it in the log.
    pub(crate) are_next: bool,
}

impl Position {
    /// The snapshot that has this very tree.
    pub fn snapshot(&self) -> Option<&Snapshot> {
        let before = self.before.as_ref().filter(|snapshot| snapshot.index > self.last_index);
        before.or(self.after.as_ref().filter(|snapshot| snapshot.record.change == self.last_change))
    }

    /// The next snapshot, if it has seen everything from here on.
    pub(crate) fn witness(&self) -> Option<&Snapshot> {
        self.after.as_ref().filter(|snapshot| snapshot.record.since <= self.last_change)
    }
}

impl Snapshots<'_> {
    /// The position after all transactions with a lower index than `end`.
    pub fn position(&self, end: u64) -> Result<Position> {
        let before = self.before(end)?;
        let after = self.from(end)?;
        let mut position = Position { end, before, after, last_index: 0, last_change: 0, last_time_us: 0 };

        self.each_change(0..end, Order::NewestFirst, &mut |change, logged, index| {
            position.last_index = index;
            position.last_change = change.change;
            position.last_time_us = logged.time_us;
            Ok(ControlFlow::Break(()))
        })?;
        Ok(position)
    }

    /// Whether it is known that no written file was waiting to be recorded at a position.
    pub(crate) fn has_existed(&self, position: &Position) -> Result<bool> {
        if position.snapshot().is_some() {
            return Ok(true);
        }
        if let Some(next) = position.witness() {
            return Ok(next.record.awaited_after(position.last_change).is_empty());
        }
        self.has_only_commands(position.before.as_ref().map_or(0, |snapshot| snapshot.index)..position.end)
    }

    /// As [`Snapshots::has_existed`], for the files at or below a stored path.
    pub(crate) fn has_existed_below(&self, position: &Position, top: &TreePath) -> Result<bool> {
        let has_existed = self.has_existed(position)?;
        let Some(next) = position.witness().filter(|_| !has_existed && !top.is_root()) else { return Ok(has_existed) };

        let awaited = next.record.awaited_after(position.last_change);
        let mut is_concerned = false;
        self.each_change(position.end..next.index, Order::OldestFirst, &mut |change, _, _| {
            let (path, other) = change.op.paths();
            let is_below = |path: &TreePath| path.below(top).is_some();
            // A move may take the awaited file out of the folder.
            let moves_out = other.is_some_and(|to| (is_below(path) && !is_below(to)) || top.below(path).is_some());
            let is_awaited = awaited.iter().any(|numbers| numbers.contains(&change.change));

            is_concerned = moves_out || (is_awaited && other.into_iter().chain([path]).any(is_below));
            let has_more = awaited.iter().any(|numbers| change.change < *numbers.end());
            Ok(if has_more && !is_concerned { ControlFlow::Continue(()) } else { ControlFlow::Break(()) })
        })?;
        Ok(!is_concerned)
    }

    /// The saves after the position `end`, which the log had at a time. The very time of a transaction means only that position.
    pub(crate) fn late_saves(&self, end: u64, time_us: u64) -> Result<Option<LateSaves>> {
        if self.position(end)?.last_time_us == time_us {
            return Ok(None);
        }

        let mut late: Option<LateSaves> = None;
        let mut next: Option<Snapshot> = None;
        self.each_change(end..u64::MAX, Order::OldestFirst, &mut |change, _, index| {
            if next.is_none() {
                next = self.from(index)?;
            }
            if !next.as_ref().is_some_and(|next| next.record.is_late(change.change, time_us)) {
                return Ok(ControlFlow::Break(()));
            }

            let are_next = late.is_none_or(|late| late.are_next) && matches!(change.op, FileOp::Put(_));
            late = Some(LateSaves { last: index, are_next });
            Ok(ControlFlow::Continue(()))
        })?;
        Ok(late)
    }

    /// Whether no program has changed anything through the mount. A command records each change before the next.
    pub fn has_only_commands(&self, indexes: std::ops::Range<u64>) -> Result<bool> {
        let mut records = Records::default();
        let mut count = 0;
        let mut are_commands = true;

        self.each_change(indexes, Order::NewestFirst, &mut |change, logged, _| {
            are_commands = match change.cause {
                Cause::Put | Cause::Import => true,
                // Folders and renames always have this cause.
                Cause::Mount => {
                    let record = records.of(self.own_ledger, logged)?;
                    record.is_some_and(|record| record.by.iter().all(|actor| actor.via != "mount"))
                }
                _ => false,
            };
            count += 1;
            Ok(if are_commands && count < MAX_COMMANDS { ControlFlow::Continue(()) } else { ControlFlow::Break(()) })
        })?;
        Ok(are_commands)
    }

    /// Whether a snapshot lacks at most an hour of the work that was done until `time_us`.
    pub fn is_recent(&self, snapshot: &Snapshot, time_us: u64) -> Result<bool> {
        let mut next_change_us = time_us;
        self.each_change(snapshot.index..u64::MAX, Order::OldestFirst, &mut |_, logged, _| {
            next_change_us = logged.time_us;
            Ok(ControlFlow::Break(()))
        })?;
        Ok(time_us.saturating_sub(next_change_us) <= MAX_LAG_US)
    }

    /// The snapshot to use instead of a position whose tree may never have existed.
    pub(crate) fn stand_in(&self, position: &Position) -> Result<Option<Snapshot>> {
        match &position.before {
            Some(before) if !self.has_existed(position)? && self.is_recent(before, position.last_time_us)? => {
                Ok(Some(before.clone()))
            }
            _ => Ok(None),
        }
    }

    /// The snapshot to which a rescue would return, if the present tree is not good enough.
    pub fn last_resort(&self) -> Result<Option<Snapshot>> {
        let position = self.position(self.ledger.size())?;
        let mut earlier = position.before.clone();
        while let Some(snapshot) = earlier {
            if !self.is_recent(&snapshot, position.last_time_us)? {
                break;
            }
            if !snapshot.record.may_be_skipped() {
                let is_needed = !self.has_only_commands(snapshot.index..position.end)?;
                return Ok(is_needed.then_some(snapshot));
            }
            earlier = self.before(snapshot.index)?;
        }
        self.stand_in(&position)
    }
}
