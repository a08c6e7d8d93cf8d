//! Follows a document through saves that replace its file, also under names that it had before a rename.
//!
//! Programs save in two such ways. They rename a new file over the old one. Or they rename the old one to a backup, write a new one,
//! and remove the backup.

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use super::{Timeline, Trails, join};
use crate::chain::index::path_prefix;
use crate::chain::{Ledger, Logged, Order, Result};
use crate::transaction::{FileBody, FileOp, Transaction};
use crate::{BucketId, TreePath};

/// The most microseconds from the rename to a backup until the save has ended. A file that stays longer is another document.
const SAVE_MAX_US: u64 = 60_000_000;

/// What a history does where its file has replaced another one, under an earlier name.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Replaced {
    Ends,
    Continues,
}

/// When a new file came to a path.
#[derive(Clone, Copy)]
struct Arrival {
    at: u64,
    recorded_us: u64,
    /// A put is recorded only when its file has rested, so a removal that followed it may come first in the log.
    written_us: u64,
}

impl Ledger {
    /// As [`Ledger::visit_history`] of a path, newest first, and with the files that saves have replaced under its earlier names.
    ///
    /// # Errors
    /// See [`crate::LedgerError`].
    pub fn visit_saves(
        &self,
        bucket: &BucketId,
        path: &TreePath,
        from: Option<u64>,
        visit: &mut dyn FnMut(Option<Logged>) -> ControlFlow<()>,
    ) -> Result<()> {
        self.timeline().newest_of_path(bucket, path, Replaced::Continues, from, visit)
    }
}

fn op_of(logged: &Logged) -> Option<&FileOp> {
    Some(&logged.transaction.as_ref()?.file()?.op)
}

impl Timeline<'_> {
    /// If `file`, at this position and time, brings a new file to `path` in a save, add the trail of the old one.
    pub(super) fn follow_save(
        &mut self,
        (at, time_us): (u64, u64),
        file: &FileBody,
        path: &TreePath,
        trails: &mut BTreeMap<u64, Trails>,
    ) -> Result<()> {
        let arrival = Arrival { at, recorded_us: time_us, written_us: time_us };
        let earlier = match (&file.op, file.prior) {
            (FileOp::Rename { to, .. }, Some(_)) if to == path => {
                self.last_touching(&file.bucket, path, at)?.map(|at| (at, path.clone()))
            }
            (FileOp::Rename { to, .. }, None) if to == path => self.backup_of(&file.bucket, path, arrival)?,
            (FileOp::Put(put), None) if put.path == *path => {
                let written_us = u64::try_from(put.mtime_ns / 1000).unwrap_or(0).min(time_us);
                self.backup_of(&file.bucket, path, Arrival { written_us, ..arrival })?
            }
            _ => None,
        };
        if let Some((at, path)) = earlier {
            join(trails.entry(at).or_default(), path, false);
        }
        Ok(())
    }

    /// The position and the name of the backup, if the last file at `path` became one, and was removed when the new one was there.
    fn backup_of(&mut self, bucket: &BucketId, path: &TreePath, new: Arrival) -> Result<Option<(u64, TreePath)>> {
        let Some(at) = self.last_touching(bucket, path, new.at)? else { return Ok(None) };
        let Some(moved) = self.read(at)? else { return Ok(None) };
        let backup = match op_of(&moved) {
            Some(FileOp::Rename { from, to }) if from == path => to.clone(),
            _ => return Ok(None),
        };
        let Some(next) = self.next_naming(bucket, &backup, at)? else { return Ok(None) };
        let is_save = self.read(next)?.is_some_and(|removal| {
            matches!(op_of(&removal), Some(FileOp::Remove { .. }))
                && new.written_us <= removal.time_us
                && removal.time_us.max(new.recorded_us).saturating_sub(moved.time_us) <= SAVE_MAX_US
        });
        Ok(is_save.then_some((at, backup)))
    }

    /// The first position after `after` of a transaction that names `path`.
    fn next_naming(&self, bucket: &BucketId, path: &TreePath, after: u64) -> Result<Option<u64>> {
        let mut next = None;
        self.scan(&path_prefix(bucket, path), after + 1, Order::OldestFirst, &mut |index| {
            next = Some(index);
            ControlFlow::Break(())
        })?;
        let is_next = |at: u64, transaction: &Transaction| at > after && super::names(transaction, bucket, path);
        let mut pending = (self.size..).zip(&self.pending);
        Ok(next.or_else(|| pending.find(|(at, (_, transaction))| is_next(*at, transaction)).map(|(at, _)| at)))
    }
}
