//! The positions at which the tree of a bucket lacks a content, and the last snapshot before them.

use super::Versions;
use super::job::is_removal;
use crate::exclusions::Exclusions;
use crate::repositories::days::days_before;
use crate::snapshots::{Snapshot, Snapshots};
use std::ops::{ControlFlow, RangeInclusive};
use wizefs_api::error::Result;
use wizefs_ledger::{Past, Replaced, TreePath};

/// One state of each day outlasts the others, so a search for a complete snapshot ends after these days.
const SEARCHED_DAYS: u32 = 2;

/// The lives of contents that are not kept, in order and without overlaps.
#[derive(Default)]
pub(super) struct Gaps(Vec<RangeInclusive<u64>>);

impl Gaps {
    pub(super) fn of(mut lives: Vec<RangeInclusive<u64>>) -> Gaps {
        lives.sort_unstable_by_key(|life| *life.start());
        let mut gaps: Vec<RangeInclusive<u64>> = Vec::new();
        for life in lives {
            match gaps.last_mut() {
                Some(last) if life.start() <= last.end() => *last = *last.start()..=*life.end().max(last.end()),
                _ => gaps.push(life),
            }
        }
        Gaps(gaps)
    }

    pub(super) fn around(&self, position: u64) -> Option<&RangeInclusive<u64>> {
        self.0.get(self.0.partition_point(|gap| *gap.end() < position)).filter(|gap| gap.contains(&position))
    }

    /// If a position lacks a content: the last snapshot from a time on that lacks none.
    pub(super) fn complete_before(
        &self,
        snapshots: Snapshots<'_>,
        mut end: u64,
        since_us: u64,
    ) -> Result<Option<Snapshot>> {
        let mut found: Option<Snapshot> = None;
        while let Some(gap) = self.around(end) {
            let before = snapshots.before(gap.start().saturating_sub(1))?;
            let Some(snapshot) = before.filter(|snapshot| snapshot.time_us >= since_us) else { return Ok(None) };
            end = snapshot.index + 1;
            found = Some(snapshot);
        }
        Ok(found)
    }
}

impl Versions {
    /// If a file below `top` has lost its version at a position before its days were over: the last snapshot that is complete for that
    /// folder. The files of a database fit together only there.
    pub(crate) fn complete_snapshot(&self, past: &Past, end: u64, top: &TreePath) -> Result<Option<Snapshot>> {
        let (ledger, id) = (&self.ledger, past.bucket());
        // Reading a content reports packs that cannot be opened.
        let Ok(retention) = self.repositories.repository(&id).map(|repository| repository.retention()) else {
            return Ok(None);
        };
        if !(retention.thinned_until..retention.dropped_early_until).contains(&end) {
            return Ok(None);
        }

        let snapshots = Snapshots::of(&self.ledger, &id);
        let Some(time_us) = snapshots.before(end)?.map(|snapshot| snapshot.time_us) else { return Ok(None) };
        let since_us = days_before(time_us, SEARCHED_DAYS);
        let from = past.end_at_time(ledger, since_us)?.unwrap_or(0).min(end);
        let next_us = ledger.transaction_at(end)?.map_or(time_us, |next| next.time_us);

        // A content that has stayed longer is not that of a busy file.
        let mut near: Vec<Replaced> = Vec::new();
        let scanned = past.replaced(ledger, from, &mut |row| {
            if row.index >= end && days_before(row.time_us, SEARCHED_DAYS) > next_us {
                return ControlFlow::Break(());
            }
            near.extend(row.path.below(top).map(|_| row.clone()));
            ControlFlow::Continue(())
        });
        scanned?;

        let mut lives: Vec<RangeInclusive<u64>> = Vec::new();
        let exclusions = Exclusions::of(&self.buckets, &id)?;
        for row in near.into_iter().filter(|row| !exclusions.covered_then_or_now(end, row.path.as_bytes(), false)) {
            let start = self.chain.logged(&row.put)?.and_then(|put| put.index).map_or(0, |put| put + 1);
            let is_lacking = start <= end && !self.repositories.is_kept(&id, row.size, &row.blake3)?;
            // A download that was deleted must not take all other files back in time.
            if is_lacking && !is_removal(ledger, row.index)? && !self.repositories.is_forgotten(&id, &row.put)? {
                lives.push(start..=row.index);
            }
        }
        Gaps::of(lives).complete_before(snapshots, end, since_us)
    }
}
