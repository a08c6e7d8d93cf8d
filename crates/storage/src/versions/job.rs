//! Work on the versions of one bucket. One job runs at a time for each bucket, and its passes and readers do not wait for it.

use super::Versions;
use crate::exclusions::Exclusions;
use crate::repositories::repository::{Effort, Repository};
use crate::repositories::settings::Source;
use parking_lot::MutexGuard;
use std::cell::{Cell, OnceCell};
use std::ops::{ControlFlow, Range};
use std::sync::atomic::Ordering;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::lines::Watch;
use wizefs_api::name::BucketName;
use wizefs_api::{self as api, VersionsMode};
use wizefs_fs::sealed::KEY_FILE;
use wizefs_ledger::{Bucket, BucketKind, Entry, FileOp, Ledger, LedgerError, Past, Replaced, TreePath};

/// The number of rows that are read or written at once.
pub(super) const PAGE: usize = 1024;

/// A content in the tree.
#[derive(Clone, Copy)]
pub(super) struct Present<'a> {
    pub(super) path: &'a TreePath,
    pub(super) entry: &'a Entry,
    pub(super) size: u64,
    pub(super) blake3: [u8; 32],
}

pub struct Job<'a> {
    pub versions: &'a Versions,
    pub ledger: &'a Ledger,
    pub repository: &'a Repository,
    pub bucket: Bucket,
    pub name: BucketName,
    pub exclusions: Exclusions,
    pub watch: Watch<'a>,
    progress: Cell<(u64, u64)>,
    /// Whether `watch` has stopped the job.
    stopped: OnceCell<()>,
    /// Whether the end of the node stops it too.
    pub ends_with_node: bool,
    _turn: Option<MutexGuard<'a, ()>>,
}

/// Run a visit of the ledger whose steps can fail. `visit` passes the result of each step to its argument.
pub(super) fn visiting(
    visit: impl FnOnce(&mut dyn FnMut(Result<()>) -> ControlFlow<()>) -> Result<(), LedgerError>,
) -> Result<()> {
    let mut result = Ok(());
    let visited = visit(&mut |step| {
        result = step;
        if result.is_ok() { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
    });
    visited.map_err(Error::from).and(result)
}

/// Whether the transaction at this place has removed a file, and not replaced it.
pub(super) fn is_removal(ledger: &Ledger, index: u64) -> Result<bool> {
    let transaction = ledger.transaction_at(index)?.and_then(|logged| logged.transaction);
    let op = transaction.as_ref().and_then(|it| it.file()).map(|change| &change.op);
    Ok(matches!(op, Some(FileOp::Remove { .. } | FileOp::Rmdir { .. })))
}

pub(super) fn stopped() -> Error {
    Error::new(Kind::Stopping, "the work on the versions was stopped")
}

impl<'a> Job<'a> {
    pub fn begin(versions: &'a Versions, repository: &'a Repository, watch: Watch<'a>) -> Result<Job<'a>> {
        Job::with_turn(versions, repository, watch, Some(repository.turn()))
    }

    /// As [`Job::begin`]. `None` if a long job runs.
    pub(super) fn begin_if_free(
        versions: &'a Versions,
        repository: &'a Repository,
        watch: Watch<'a>,
    ) -> Result<Option<Job<'a>>> {
        repository.turn_if_free().map(|turn| Job::with_turn(versions, repository, watch, Some(turn))).transpose()
    }

    /// A job for an offsite store. It has no turn, so it must change nothing that the others count. Only `watch` stops it.
    pub(super) fn beside_others(
        versions: &'a Versions,
        repository: &'a Repository,
        watch: Watch<'a>,
    ) -> Result<Job<'a>> {
        Ok(Job { ends_with_node: false, ..Job::with_turn(versions, repository, watch, None)? })
    }

    fn with_turn(
        versions: &'a Versions,
        repository: &'a Repository,
        watch: Watch<'a>,
        turn: Option<MutexGuard<'a, ()>>,
    ) -> Result<Job<'a>> {
        let bucket = versions.ledger.bucket(&repository.id)?;
        let bucket = bucket.ok_or_else(|| Error::new(Kind::BucketUnknown, "the ledger does not know this bucket"))?;
        let name = BucketName::new(bucket.record.name.as_str())?;
        let (progress, stopped) = Default::default();
        Ok(Job {
            versions,
            ledger: &versions.ledger,
            exclusions: Exclusions::of(&versions.buckets, &repository.id)?,
            repository,
            bucket,
            name,
            watch,
            progress,
            stopped,
            ends_with_node: true,
            _turn: turn,
        })
    }

    /// Do what is due: erase, count, make room, and store what is missing.
    pub fn tend(&self, effort: Effort) -> Result<()> {
        let result = self.tend_in_order(effort);
        self.repository.apply_limits();
        if !self.is_stopped() {
            *self.repository.failure.lock() = result.as_ref().err().map(|error| error.message.clone());
        }
        result
    }

    fn tend_in_order(&self, effort: Effort) -> Result<()> {
        self.keep_for_backup()?;
        if self.repository.settings().mode != VersionsMode::Off {
            // The next job notes it again, and an erasure must also work on a full disk.
            drop(self.repository.note_date());
        }
        self.expire()?;
        self.follow_exclusions()?;
        let settings = self.repository.settings();
        if settings.mode == VersionsMode::Off {
            let is_left = settings.source == Source::File && self.repository.packs.bytes() > 0;
            return if is_left || self.is_erasing()? { self.erase_all() } else { Ok(()) };
        }
        self.count()?;
        self.finish_erasure()?;
        self.recount_if_asked()?;
        if settings.mode == VersionsMode::Present && effort != Effort::Background && self.has_droppable()? {
            self.erase_replaced()?;
        }
        self.repository.is_closed.store(self.bucket.record.closed, Ordering::Release);
        if self.bucket.record.closed {
            return Ok(());
        }
        self.make_room(effort)?;
        self.update_replaced_bytes(effort)?;
        self.repository.apply_limits();
        let unkept = self.repository.tally().unkept;
        self.fill(effort)?;

        // A piece that was stored again for a present file may also complete earlier versions.
        let tally = self.repository.tally();
        if tally.missed > 0 && tally.unkept < unkept {
            self.recount()?;
        }
        Ok(())
    }

    /// Report more progress.
    ///
    /// # Errors
    /// [`Kind::Stopping`] if the job must end.
    pub(super) fn advance(&self, files: u64, bytes: u64) -> Result<()> {
        let (files, bytes) = (self.progress.get().0 + files, self.progress.get().1 + bytes);
        self.progress.set((files, bytes));
        if (self.watch)(api::Progress { files, bytes }).is_break()
            || self.ends_with_node && self.versions.runner.is_stopping()
        {
            self.stopped.get_or_init(|| ());
        }
        if self.is_stopped() { Err(stopped()) } else { Ok(()) }
    }

    pub(super) fn is_stopped(&self) -> bool {
        self.stopped.get().is_some()
    }

    /// The history of the bucket up to the last block.
    pub fn past(&self) -> Result<Past> {
        let go_on =
            &mut |_| if self.advance(0, 0).is_ok() { ControlFlow::Continue(()) } else { ControlFlow::Break(()) };
        self.ledger.past(&self.bucket.id, go_on)?.ok_or_else(stopped)
    }

    /// Whether the local packs have a content.
    pub(super) fn is_here(&self, size: u64, blake3: &[u8; 32]) -> Result<bool> {
        Ok(self.repository.packs.is_kept(size, blake3)?)
    }

    /// Whether they or a store have it.
    pub(super) fn is_kept(&self, size: u64, blake3: &[u8; 32]) -> Result<bool> {
        Ok(self.is_here(size, blake3)? || self.versions.repositories.is_backed_up(&self.bucket.id, (size, *blake3))?)
    }

    /// A replaced key file is not kept, because the old passphrase would still open it. But under stake a copy keeps it, or its home
    /// could make all versions unreadable.
    pub(super) fn is_key_file(&self, path: &TreePath) -> bool {
        let is_home_trusted =
            || !self.ledger.has_strangers() || self.bucket.record.owner == *self.versions.ledger.own().public();
        self.bucket.record.kind == BucketKind::Sealed && path.as_bytes() == KEY_FILE.as_bytes() && is_home_trusted()
    }

    /// Visit the contents that the tree has at a position of the log.
    pub(super) fn each_present(
        &self,
        past: &Past,
        end: u64,
        visit: &mut dyn FnMut(Present<'_>) -> Result<()>,
    ) -> Result<()> {
        visiting(|step| {
            past.walk(self.ledger, end, &TreePath::root(), &mut |path, entry| {
                let Some((size, blake3)) = entry.hashed() else {
                    return ControlFlow::Continue(());
                };
                let present = Present { path, entry, size, blake3 };
                let counts = self.advance(0, 0).and_then(|()| self.counts_present(&present));
                step(counts.and_then(|counts| if counts { visit(present) } else { Ok(()) }))
            })
        })
    }

    /// Whether a replaced content is a version. Key files and excluded contents are not.
    pub(super) fn counts_version(&self, row: &Replaced) -> Result<bool> {
        Ok(!self.is_key_file(&row.path) && self.counts_replaced(row)?)
    }

    /// Visit the versions that these transactions took out of the tree, oldest first.
    pub(super) fn each_replaced(
        &self,
        past: &Past,
        indexes: Range<u64>,
        visit: &mut dyn FnMut(Replaced) -> Result<()>,
    ) -> Result<()> {
        self.each_replaced_or_left_out(past, indexes, &mut |row| {
            if self.counts_version(&row)? { visit(row) } else { Ok(()) }
        })
    }

    /// As [`Job::each_replaced`], with the contents that are no versions.
    pub(super) fn each_replaced_or_left_out(
        &self,
        past: &Past,
        indexes: Range<u64>,
        visit: &mut dyn FnMut(Replaced) -> Result<()>,
    ) -> Result<()> {
        let mut from = indexes.start;
        loop {
            // `visit` may write rows, so it runs outside the scan.
            let mut page: Vec<Replaced> = Vec::new();
            let scanned = past.replaced(self.ledger, from, &mut |row| {
                let is_full = page.len() >= PAGE && page.last().is_some_and(|last| last.index != row.index);
                if is_full || row.index >= indexes.end {
                    return ControlFlow::Break(());
                }
                page.push(row.clone());
                ControlFlow::Continue(())
            });
            scanned?;
            let Some(last) = page.last() else { return Ok(()) };
            from = last.index + 1;
            self.advance(0, 0)?;
            page.into_iter().try_for_each(&mut *visit)?;
        }
    }
}
