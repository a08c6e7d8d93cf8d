//! Protects the work of colleagues from a deletion or a replacement that a user has decided on a moment ago.

use super::Files;
use crate::access::Caller;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_api::now_us;
use wizefs_fs::{BucketPath, Found, FsError};

/// Whether a client has locked a path, or anything below it.
pub(crate) type IsLocked<'a> = &'a dyn Fn(&BucketPath) -> bool;

pub struct InUse<'a> {
    files: &'a Files,
    name: &'a BucketName,
    is_locked: IsLocked<'a>,
    decided_us: u64,
    open_for_writing: Vec<BucketPath>,
}

impl Files {
    /// For a decision at `seen_ms`, by the clock of this node.
    pub fn in_use<'a>(&'a self, name: &'a BucketName, seen_ms: u64, is_locked: IsLocked<'a>) -> Result<InUse<'a>> {
        let decided_us = seen_ms.saturating_add(1).saturating_mul(1000);
        let bucket = self.buckets.bucket(name)?;
        let fs = bucket.fs()?;

        // The kernel reports a close a moment later.
        if !fs.written()?.is_empty() {
            fs.record()?;
        }
        let open_for_writing = fs.stored().written()?.iter().map(|path| bucket.opened_path(path)).collect();
        Ok(InUse { files: self, name, is_locked, decided_us, open_for_writing })
    }

    /// Refuse a path unless its first `depth` folders exist. A put would create them with other permissions.
    pub fn expect_folders(&self, name: &BucketName, path: &BucketPath, depth: usize) -> Result<()> {
        let mut folder = BucketPath::ROOT;
        for part in path.components().take(depth) {
            folder = folder.join(part).map_err(FsError::from)?;
        }
        if depth > 0 && self.kind_at(name, &folder)?.is_none() {
            return Err(Error::new(Kind::FileMissing, format!("the folder {name}/{folder} was moved or deleted")));
        }
        Ok(())
    }
}

impl InUse<'_> {
    pub(super) fn expect_unlocked(&self, path: &BucketPath) -> Result<()> {
        if (self.is_locked)(path) {
            return Err(Error::new(Kind::Busy, format!("a WebDAV client has locked {}/{path}", self.name)));
        }
        Ok(())
    }

    /// Refuse an entry that is being written, or was modified after the decision. A time in the future says nothing.
    pub(super) fn expect_untouched(&self, found: &Found) -> Result<()> {
        if self.open_for_writing.contains(&found.path) {
            return Err(super::being_written(self.name, &found.path));
        }
        if self.is_after_decision(found.mtime_ns / 1000) {
            return Err(self.changed(found));
        }
        Ok(())
    }

    /// An upload or a copy keeps its old date, so only the ledger knows when it has arrived. Other files are judged by their date,
    /// because they are recorded a few seconds late.
    fn expect_no_newcomer(&self, found: &Found) -> Result<()> {
        const RECORDING_DELAY_US: i64 = 10_000_000;

        let recorded = self.files.entry_at(Caller::node(), self.name, &found.path)?.recorded;
        let Some(Ok(time)) = recorded.map(|time| time.parse::<jiff::Timestamp>()) else { return Ok(()) };
        let is_backdated = found.mtime_ns / 1000 < time.as_microsecond() - RECORDING_DELAY_US;
        if is_backdated && self.is_after_decision(time.as_microsecond()) {
            return Err(self.changed(found));
        }
        Ok(())
    }

    fn is_after_decision(&self, time_us: i64) -> bool {
        u64::try_from(time_us).is_ok_and(|time_us| self.decided_us < time_us && time_us <= now_us())
    }

    fn changed(&self, found: &Found) -> Error {
        Error::new(Kind::Precondition, format!("{}/{} has just been changed", self.name, found.path))
    }

    /// Refuse to replace or delete what is at a path, if somebody else is working on it.
    pub fn expect_free(&self, path: &BucketPath) -> Result<()> {
        self.expect_unlocked(path)?;
        let Some(found) = self.files.buckets.bucket(self.name)?.fs()?.inspect(path)? else { return Ok(()) };
        self.expect_untouched(&found)?;
        self.expect_no_newcomer(&found)
    }
}
