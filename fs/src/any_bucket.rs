//! A bucket of any kind, for callers that treat all kinds alike.

mod files;

use crate::bucket::{ContentCheck, Level, LoopbackBucket, SyncReport, Waited};
use crate::change::ChangeSink;
use crate::error::{FsError, FsResult};
use crate::import::{ImportProgress, Unread, Watch};
use crate::lz::LzBucket;
use crate::packs::Packs;
use crate::path::BucketPath;
use crate::recorder::Purpose;
use crate::recorder::Shelf;
use crate::sealed::SealedBucket;
use crate::vfs::{CachePolicy, Kernel, Vfs};
use crate::zip::{ArchiveCheck, ZipBucket};
use rustix::io::Errno;
use std::sync::Arc;
use wizefs_zip::archive::{Committed, Problem};

/// An open bucket. Operations that its kind does not support fail with `EOPNOTSUPP`.
#[derive(Debug, Clone)]
pub enum AnyBucket {
    /// A directory.
    Loopback(Arc<LoopbackBucket>),
    /// A zip archive, read-only.
    Zip(Arc<ZipBucket>),
    /// A zip archive that can be changed.
    Lz(Arc<LzBucket>),
    /// A directory whose files are encrypted.
    Sealed(Arc<SealedBucket>),
}

impl AnyBucket {
    pub(crate) fn vfs(&self) -> Arc<dyn Vfs> {
        match self {
            Self::Loopback(bucket) => bucket.vfs(),
            Self::Zip(bucket) => bucket.vfs(),
            Self::Lz(bucket) => bucket.vfs(),
            Self::Sealed(bucket) => bucket.vfs(),
        }
    }

    pub(crate) fn trust(&self) -> CachePolicy {
        match self {
            Self::Loopback(bucket) => bucket.trust(),
            Self::Zip(bucket) => bucket.trust(),
            Self::Lz(bucket) => bucket.trust(),
            Self::Sealed(bucket) => bucket.trust(),
        }
    }

    pub(crate) fn served_to(&self, kernel: Option<Arc<dyn Kernel>>) {
        match self {
            Self::Loopback(bucket) => bucket.served_to(kernel),
            Self::Lz(bucket) => bucket.served_to(kernel),
            Self::Sealed(bucket) => bucket.served_to(kernel),
            // Nothing in it changes, so the kernel need not be notified.
            Self::Zip(_) => {}
        }
    }

    /// The bucket of the stored files, as the ledger has them: those of an encrypted bucket are encrypted, and so are their names.
    pub fn stored(&self) -> Self {
        match self {
            Self::Sealed(bucket) => Self::Loopback(Arc::clone(bucket.inner())),
            bucket => bucket.clone(),
        }
    }

    /// The directory bucket behind it, if there is one: for an `lz` bucket, that of its stage.
    pub(crate) fn inner(&self) -> Option<&Arc<LoopbackBucket>> {
        match self {
            Self::Loopback(bucket) => Some(bucket),
            Self::Lz(bucket) => Some(bucket.inner()),
            Self::Sealed(bucket) => Some(bucket.inner()),
            Self::Zip(_) => None,
        }
    }

    /// Whether it can never change.
    pub fn is_read_only(&self) -> bool {
        matches!(self, Self::Zip(_))
    }

    /// Record existing files. Returns those that cannot be read.
    ///
    /// # Errors
    /// As [`LoopbackBucket::import`] and [`ZipBucket::import`].
    pub fn import(&self, watch: Watch<'_>) -> FsResult<(ImportProgress, Vec<Unread>)> {
        match self {
            Self::Loopback(bucket) => bucket.import(watch),
            Self::Zip(bucket) => bucket.import(watch),
            Self::Lz(bucket) => bucket.import(watch),
            Self::Sealed(_) => Err(FsError::os("an encrypted bucket adopts nothing", Errno::OPNOTSUPP)),
        }
    }

    /// As [`ZipBucket::check_archive`]; `None` for the other kinds.
    ///
    /// # Errors
    /// The same errors.
    pub fn check_archive(&self) -> FsResult<Option<ArchiveCheck>> {
        match self {
            Self::Loopback(_) | Self::Lz(_) | Self::Sealed(_) => Ok(None),
            Self::Zip(bucket) => bucket.check_archive(),
        }
    }

    /// As [`LzBucket::problems`]; empty for the other kinds.
    ///
    /// # Errors
    /// The same errors.
    pub fn archive_problems(&self) -> FsResult<Vec<Problem>> {
        match self {
            Self::Lz(bucket) => bucket.problems(),
            Self::Loopback(_) | Self::Zip(_) | Self::Sealed(_) => Ok(Vec::new()),
        }
    }

    /// As [`LzBucket::trouble`] and [`ZipBucket::trouble`].
    pub fn trouble(&self) -> Option<String> {
        match self {
            Self::Lz(bucket) => bucket.trouble(),
            Self::Zip(bucket) => bucket.trouble(),
            Self::Loopback(_) | Self::Sealed(_) => None,
        }
    }

    /// Whether another program has changed its archive since it was opened. Open it again to see the changes.
    pub fn is_outdated(&self) -> bool {
        match self {
            Self::Lz(bucket) => bucket.is_outdated(),
            Self::Zip(bucket) => bucket.is_outdated(),
            Self::Loopback(_) | Self::Sealed(_) => false,
        }
    }

    /// As [`LzBucket::compact`].
    ///
    /// # Errors
    /// The same errors; `EOPNOTSUPP` for the other kinds.
    pub fn compact(&self) -> FsResult<Committed> {
        match self {
            Self::Lz(bucket) => bucket.compact(),
            Self::Loopback(_) | Self::Zip(_) | Self::Sealed(_) => {
                Err(FsError::os("only a writable archive can be compacted", Errno::OPNOTSUPP))
            }
        }
    }

    /// At most `most` stored paths that have changes, or new contents, which are in no sealed block.
    ///
    /// # Errors
    /// The error of the sink or the backing.
    pub fn unsealed(&self, most: usize) -> FsResult<Vec<BucketPath>> {
        self.inner().map_or(Ok(Vec::new()), |bucket| bucket.unsealed(most))
    }

    /// The stored paths of the files that programs have open for writing through the bucket, also after it was closed.
    ///
    /// # Errors
    /// The error of the backing.
    pub fn written(&self) -> FsResult<Vec<BucketPath>> {
        self.inner().map_or(Ok(Vec::new()), |bucket| bucket.written())
    }

    /// Send all further changes to the sink that `next` returns, and set [`read_only`](crate::BucketOptions::read_only) as it says.
    /// It is called when the present sink has all changes. Both sinks must have the same rows.
    ///
    /// # Errors
    /// The present sink does not accept its changes, or `next` fails. The sink is not replaced then.
    pub fn replace_sink(&self, next: &dyn Fn() -> FsResult<(Arc<dyn ChangeSink>, bool)>) -> FsResult<()> {
        match self.inner() {
            Some(bucket) => bucket.replace_sink(next),
            // A zip bucket has no changes.
            None => next().map(drop),
        }
    }

    /// Whether it has nothing to do, and could be closed and opened again unnoticed. An encrypted bucket would need its key for that.
    pub fn is_idle(&self) -> bool {
        match self {
            Self::Loopback(_) | Self::Zip(_) => self.unsettled() == 0,
            Self::Lz(bucket) => bucket.is_idle(),
            Self::Sealed(_) => false,
        }
    }

    /// As [`LoopbackBucket::recognize`]; does nothing for archives, because their members have no inodes.
    ///
    /// # Errors
    /// The same errors.
    pub fn recognize(&self, path: &BucketPath) -> FsResult<()> {
        match self {
            Self::Loopback(bucket) => bucket.recognize(path),
            Self::Sealed(bucket) => bucket.inner().recognize(&bucket.stored_path(path)?),
            Self::Zip(_) | Self::Lz(_) => Ok(()),
        }
    }

    /// As [`LoopbackBucket::check_content`].
    ///
    /// # Errors
    /// The same errors.
    pub fn check_content(&self, path: &BucketPath, expected: &[u8; 32]) -> FsResult<ContentCheck> {
        match self {
            Self::Loopback(bucket) => bucket.check_content(path, expected),
            Self::Zip(bucket) => bucket.check_content(path, expected),
            Self::Lz(bucket) => bucket.check_content(path, expected),
            Self::Sealed(bucket) => bucket.check_content(path, expected),
        }
    }

    /// Compare the file at a stored path with its record if it was touched, and keep its unrecorded bytes as a foreign version.
    ///
    /// # Errors
    /// `ENOENT`; the file cannot be read, or changes meanwhile.
    pub fn examine(&self, stored: &BucketPath, purpose: Purpose) -> FsResult<()> {
        self.inner().map_or(Ok(()), |bucket| bucket.examine(stored, purpose))
    }

    /// Record that what the ledger has at a stored path was removed outside wizefs. Nothing happens if something is there.
    ///
    /// # Errors
    /// The ledger accepts nothing.
    pub fn record_missing(&self, stored: &BucketPath) -> FsResult<()> {
        self.inner().map_or(Ok(()), |bucket| bucket.record_missing(stored))
    }

    /// Whether an [examined](AnyBucket::examine) file has bytes that are not recorded, and that no program in the mount has written.
    ///
    /// # Errors
    /// `ENOENT`; the error of the sink.
    pub fn has_unrecorded(&self, stored: &BucketPath) -> FsResult<bool> {
        self.inner().map_or(Ok(false), |bucket| bucket.has_unrecorded(stored))
    }

    /// Whether the file at a stored path is known to be damaged. One that cannot be found is not.
    pub fn is_damaged(&self, stored: &BucketPath) -> bool {
        self.inner().is_some_and(|bucket| bucket.is_damaged(stored).unwrap_or(false))
    }

    /// Whether a closed file has changes that cannot be recorded, because the disk fails to read it.
    pub fn is_unreadable(&self, stored: &BucketPath) -> bool {
        self.inner().is_some_and(|bucket| bucket.is_unreadable(stored).unwrap_or(false))
    }

    /// Whether a file that differs from its record looks edited. In doubt, it is damaged.
    pub fn is_edit(&self, stored: &BucketPath) -> bool {
        self.inner().is_some_and(|bucket| bucket.is_edit(stored).unwrap_or(false))
    }

    /// As [`LoopbackBucket::is_pending`].
    pub fn is_pending(&self, path: &BucketPath) -> bool {
        match self {
            Self::Loopback(bucket) => bucket.is_pending(path),
            Self::Zip(_) => false,
            Self::Lz(bucket) => bucket.is_pending(path),
            Self::Sealed(bucket) => bucket.stored_path(path).is_ok_and(|path| bucket.inner().is_pending(&path)),
        }
    }

    /// As [`LoopbackBucket::is_pending_foreign`].
    pub fn is_pending_foreign(&self, path: &BucketPath) -> bool {
        match self {
            Self::Loopback(bucket) => bucket.is_pending_foreign(path),
            Self::Zip(_) => false,
            Self::Lz(bucket) => bucket.inner().is_pending_foreign(path),
            Self::Sealed(bucket) => bucket.stored_path(path).is_ok_and(|path| bucket.inner().is_pending_foreign(&path)),
        }
    }

    /// As [`LoopbackBucket::is_undelivered`].
    pub fn is_undelivered(&self, path: &BucketPath) -> bool {
        match self {
            Self::Loopback(bucket) => bucket.is_undelivered(path),
            Self::Zip(_) => false,
            Self::Lz(bucket) => bucket.inner().is_undelivered(path),
            Self::Sealed(bucket) => bucket.stored_path(path).is_ok_and(|path| bucket.inner().is_undelivered(&path)),
        }
    }

    /// As [`LoopbackBucket::sync`].
    ///
    /// # Errors
    /// The same errors.
    pub fn sync(&self) -> FsResult<SyncReport> {
        match self {
            Self::Loopback(bucket) => bucket.sync(),
            Self::Zip(bucket) => bucket.sync(),
            Self::Lz(bucket) => bucket.sync(),
            Self::Sealed(bucket) => bucket.sync(),
        }
    }

    /// As [`LoopbackBucket::sync`], but does not wait until an archive contains everything.
    ///
    /// # Errors
    /// The same errors.
    pub fn record(&self) -> FsResult<SyncReport> {
        match self {
            Self::Lz(bucket) => bucket.inner().sync(),
            Self::Loopback(_) | Self::Zip(_) | Self::Sealed(_) => self.sync(),
        }
    }

    /// Wait until the ledger has the changes at or below `scope`.
    ///
    /// # Errors
    /// The ledger cannot accept them. [`Level::Queued`] reports that as a delay.
    pub fn wait_for(&self, scope: &BucketPath, level: Level) -> FsResult<Waited> {
        match self {
            Self::Loopback(bucket) => bucket.wait_for(scope, level),
            Self::Zip(_) if level == Level::Snapshot => self.sync().map(|_| Waited::Done),
            Self::Zip(_) => Ok(Waited::Done),
            Self::Lz(bucket) => bucket.inner().wait_for(scope, level),
            Self::Sealed(bucket) => bucket.inner().wait_for(&bucket.stored_path(scope)?, level),
        }
    }

    /// [`AnyBucket::wait_for`] with [`Level::Saves`].
    ///
    /// # Errors
    /// The same errors.
    pub fn record_file(&self, path: &BucketPath) -> FsResult<()> {
        self.wait_for(path, Level::Saves).map(drop)
    }

    /// From now on, keep each recorded content in these packs before it is destroyed. They must be those of the sink.
    /// `is_established` says whether the present content with a BLAKE3 must be kept even if the disk fills up.
    pub fn keep_in(&self, packs: Arc<Packs>, is_established: impl Fn(&[u8; 32]) -> bool + Send + Sync + 'static) {
        if let Some(bucket) = self.inner() {
            bucket.recorder().shelf.get_or_init(|| Shelf { packs, is_established: Box::new(is_established) });
        }
    }

    /// The number of the last change that was reported, even if the sink lacks it. A read-only archive has none.
    pub fn last_change(&self) -> Option<u64> {
        Some(self.inner()?.recorder().stream.last())
    }

    /// From now on, neither import nor keep these paths.
    pub fn exclude(&self, exclusion: Option<Arc<crate::Exclusion>>) {
        if let Some(bucket) = self.inner() {
            *bucket.recorder().exclusion.write() = exclusion;
        }
    }

    /// Return when the large contents that programs have overwritten are in the packs.
    pub fn finish_copies(&self) {
        if let Some(bucket) = self.inner() {
            bucket.recorder().finish_all_copies();
        }
    }

    /// Whether the file at a stored path would be kept without any room if it were removed or replaced now.
    pub fn can_keep_by_link(&self, stored: &BucketPath) -> bool {
        !self.is_excluded(stored) && self.inner().is_some_and(|bucket| bucket.can_link(stored))
    }

    /// Whether the recorder keeps nothing of the file at a stored path.
    pub fn is_excluded(&self, stored: &BucketPath) -> bool {
        let exclusion = self.inner().and_then(|bucket| bucket.recorder().exclusion());
        exclusion.is_some_and(|exclusion| exclusion.covers(stored.as_bytes(), false))
    }

    /// The stored paths of the large files whose hashes delay all later changes.
    ///
    /// # Errors
    /// The backing cannot be read.
    pub fn delaying_files(&self) -> FsResult<Vec<BucketPath>> {
        self.inner().map_or(Ok(Vec::new()), |bucket| bucket.recorder().large_frozen_paths())
    }

    /// Take a snapshot now, if the bucket gets them and anything has changed.
    ///
    /// # Errors
    /// The ledger cannot accept it.
    pub fn snapshot(&self) -> FsResult<()> {
        self.inner().map_or(Ok(()), |bucket| bucket.recorder().take_snapshot(crate::recorder::Occasion::Request))
    }

    /// Return when the automatic snapshot that is due has been taken. For tests that have moved the clock.
    pub fn take_due_snapshot(&self) {
        if let Some(bucket) = self.inner() {
            bucket.recorder().take_due_snapshot();
            bucket.recorder().snapshots.wait_for_present();
        }
    }

    /// End the pause after each `close` and `fsync` so far, which makes them saves. For tests.
    pub fn end_pauses(&self) {
        if let Some(bucket) = self.inner() {
            bucket.recorder().end_pauses();
        }
    }

    /// Let the next sync take a snapshot, even if only commands have made changes.
    pub fn request_snapshot(&self) {
        if let Some(bucket) = self.inner()
            && bucket.recorder().refresh_snapshots()
        {
            bucket.recorder().snapshots.note_change(true);
        }
    }

    /// Whether it is known that the puts since the last snapshot have all permissions of their files, because none has had an ACL.
    ///
    /// # Errors
    /// The error of the sink.
    pub fn is_free_of_acls(&self) -> FsResult<bool> {
        self.inner().map_or(Ok(false), |bucket| bucket.recorder().is_free_of_acls())
    }

    /// Whether an entry is known to have had an ACL, also since the last snapshot.
    ///
    /// # Errors
    /// The error of the sink.
    pub fn has_had_acls(&self) -> FsResult<bool> {
        self.inner().map_or(Ok(false), |bucket| bucket.recorder().has_had_acls())
    }

    /// As [`AnyBucket::request_snapshot`], even if nothing has changed. Its manifest reuses no part of the last one, which may be lost.
    pub fn request_full_snapshot(&self) {
        if let Some(bucket) = self.inner() {
            bucket.recorder().snapshots.discard_manifest();
        }
        self.request_snapshot();
    }

    /// Let the next sync look at the metadata of all entries, and take a snapshot if any has changed.
    pub fn request_rescan(&self) {
        if let AnyBucket::Loopback(bucket) = self {
            self.request_snapshot();
            bucket.recorder().stream.touched.add_all();
        }
    }

    /// As [`LoopbackBucket::drain`].
    ///
    /// # Errors
    /// The same errors.
    pub fn drain(&self) -> FsResult<()> {
        match self {
            Self::Loopback(bucket) => bucket.drain(),
            Self::Zip(bucket) => bucket.drain(),
            Self::Lz(bucket) => bucket.inner().drain(),
            Self::Sealed(bucket) => bucket.inner().drain(),
        }
    }

    /// As [`LoopbackBucket::persist`].
    ///
    /// # Errors
    /// The same errors.
    pub fn persist(&self) -> FsResult<()> {
        match self {
            Self::Loopback(bucket) => bucket.persist(),
            Self::Zip(bucket) => bucket.persist(),
            Self::Lz(bucket) => bucket.inner().persist(),
            Self::Sealed(bucket) => bucket.inner().persist(),
        }
    }

    /// As [`LoopbackBucket::retire`].
    pub fn retire(&self, number: u64) {
        match self {
            Self::Loopback(bucket) => bucket.retire(number),
            Self::Lz(bucket) => bucket.inner().retire(number),
            Self::Sealed(bucket) => bucket.inner().retire(number),
            Self::Zip(_) => {}
        }
    }

    /// As [`LoopbackBucket::erase_ended_intents`].
    ///
    /// # Errors
    /// The same errors.
    pub fn erase_ended_intents(&self) -> FsResult<()> {
        match self {
            Self::Loopback(bucket) => bucket.erase_ended_intents(),
            Self::Lz(bucket) => bucket.inner().erase_ended_intents(),
            Self::Sealed(bucket) => bucket.inner().erase_ended_intents(),
            Self::Zip(_) => Ok(()),
        }
    }

    /// Why a changed file cannot be hashed, if there is one.
    pub fn settle_failure(&self) -> Option<rustix::io::Errno> {
        self.inner()?.recorder().settle_failures.lock().values().next().copied()
    }

    /// As [`LoopbackBucket::unsettled`].
    pub fn unsettled(&self) -> u64 {
        match self {
            Self::Loopback(bucket) => bucket.unsettled(),
            Self::Zip(bucket) => bucket.unsettled(),
            Self::Lz(bucket) => bucket.inner().unsettled(),
            Self::Sealed(bucket) => bucket.inner().unsettled(),
        }
    }

    /// As [`LoopbackBucket::close`].
    ///
    /// # Errors
    /// The same errors.
    pub fn close(&self) -> FsResult<()> {
        match self {
            Self::Loopback(bucket) => bucket.close(),
            Self::Zip(bucket) => bucket.close(),
            Self::Lz(bucket) => bucket.close(),
            Self::Sealed(bucket) => bucket.inner().close(),
        }
    }
}
