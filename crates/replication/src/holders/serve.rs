//! Answers the copies on other nodes: with contents, and with metadata.

use super::Holders;
use rustix::io::Errno;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_datadir::root::rows::RESUMED;
use wizefs_fs::sealed::recorded_metadata;
use wizefs_fs::{AnyBucket, BucketPath, FsError, Metadata, Verified};
use wizefs_ledger::{BucketId, BucketKind, TreePath};
use wizefs_peer::Wanted;
use wizefs_peer::copying::{Answer, Answers, MOST_LISTED};
use wizefs_storage::buckets::follower::{Follower, HasMetadata};
use wizefs_storage::buckets::rights::distrust::own_user;
use wizefs_storage::buckets::stored::StoredFiles;
use wizefs_storage::ledger_paths::{bucket_path, tree_path};

/// An answer ends when it has this many bytes of extended attributes.
const XATTR_BYTES: usize = 4 << 20;

impl Holders {
    /// Call `read` with the wanted content of a path, for another node. It comes from the file, which may have grown since, or from
    /// the packs.
    ///
    /// # Errors
    /// [`Kind::BucketUnknown`] and [`Kind::FileMissing`] if it is not here; [`Kind::Busy`] if it has changed again;
    /// [`Kind::Damaged`] if it differs for another reason.
    pub fn with_content<T>(
        &self,
        reader: u64,
        id: &BucketId,
        path: &BucketPath,
        wanted: Wanted,
        read: impl Fn(&Verified) -> Result<T, FsError>,
    ) -> Result<T> {
        let (name, bucket) = self.catalog.bucket_by_id(id)?;
        if bucket.record.kind != BucketKind::Sealed {
            self.catalog.refuse_private(&name)?;
        }
        self.expect_to_serve(&bucket)?;
        if !self.readers.may_have(id, reader, &tree_path(path)?, wanted)? {
            return Err(Error::new(Kind::FileMissing, "it had left the bucket before this machine became a reader")
                .without_hint());
        }
        let from_packs = || read(&self.repositories.open(id, wanted.size, &wanted.blake3)?).map_err(Error::from);
        let from_file = || {
            let files = StoredFiles::of(&self.buckets, &bucket)?;
            match files.open(path, wanted).and_then(|content| read(&content)) {
                Err(FsError::Damaged(_)) if self.downloads.is_awaited(id, path)? => {
                    Err(Error::new(Kind::FileMissing, "this copy does not have it yet").without_hint())
                }
                Err(FsError::Damaged(_)) if files.is_changing(path) || !self.downloads.is_at(id, path, wanted)? => {
                    Err(Error::new(Kind::Busy, "it has changed again since it was recorded").without_hint())
                }
                answer => answer.map_err(|error| Error::cannot("send", &name, path, error)),
            }
        };
        match self.downloads.is_at(id, path, wanted)? {
            true => from_file().or_else(|error| from_packs().map_err(|_| error)),
            false => from_packs().or_else(|_| from_file()),
        }
    }

    /// Refuse while the chain may name other readers than this machine has chosen.
    fn expect_to_serve(&self, bucket: &wizefs_ledger::Bucket) -> Result<()> {
        let ledger = &self.ledger;
        let resumed = ledger.local(RESUMED)?;
        if resumed
            .and_then(|row| row.try_into().ok())
            .is_some_and(|end| ledger.pending().first < u64::from_be_bytes(end))
        {
            return Err(Error::new(Kind::Busy, "this machine has just joined again").without_hint());
        }
        if self.readers.has_abandoned_admission(&bucket.id)? {
            return Err(Error::new(Kind::Busy, "an interrupted hand is being undone").without_hint());
        }
        if bucket.record.owner != *self.ledger.own().public()
            && self.catalog.was_home(&bucket.id)?
            && self.readers.is_frozen(&ledger.nodes().unwrap_or_default(), &bucket.id)?
        {
            return Err(Error::new(Kind::FileMissing, "this former home has not given the bucket away").without_hint());
        }
        Ok(())
    }

    /// Get the metadata of the first of these paths, for another node. A copy answers only for paths that are up to date.
    ///
    /// # Errors
    /// [`Kind::BucketUnknown`] if the bucket is not here.
    pub fn metadata(&self, id: &BucketId, paths: &[TreePath]) -> Result<Answers> {
        let (name, bucket) = self.catalog.bucket_by_id(id)?;
        let is_home = bucket.record.owner == *self.ledger.own().public() && !self.catalog.is_behind(id)?;
        let has_some = HasMetadata::of(&self.ledger, id)? != HasMetadata::None;
        let backing = self.catalog.conf(&name)?.originpath;
        let table = Follower::new(std::sync::Arc::clone(&self.ledger), *id, None, None);
        let open = match bucket.record.kind {
            BucketKind::Sealed => None,
            _ => Some(self.catalog.refuse_private(&name).and_then(|()| self.buckets.bucket(&name))?),
        };
        let fs = open.as_ref().map(|open| open.fs()).transpose()?;
        let read = |path: &BucketPath| match fs.as_deref() {
            None => recorded_metadata(&backing, path, &table).map(Some),
            Some(AnyBucket::Loopback(files)) => files.metadata(path).map(Some),
            Some(_) => Ok(None),
        };
        let (mut answers, mut bytes) = (Answers { user: own_user(), paths: Vec::new() }, 0);
        for path in paths.iter().take(MOST_LISTED) {
            let at = bucket_path(path)?;
            let is_known = is_home || has_some && !self.downloads.is_awaited(id, &at)?;
            let is_outdated = || {
                let is_on_its_way = fs.as_ref().is_some_and(|fs| fs.is_undelivered(&at));
                is_on_its_way || self.ledger.entry(id, path).is_ok_and(|entry| entry.is_none())
            };
            let answer = if is_known { answer_of(read(&at), is_outdated)? } else { Answer::Unknown };
            if let Answer::Known(metadata) = &answer {
                bytes += metadata.xattrs.values().map(Vec::len).sum::<usize>();
            }
            answers.paths.push(answer);
            if bytes > XATTR_BYTES {
                break;
            }
        }
        Ok(answers)
    }
}

fn answer_of(read: Result<Option<Metadata>, FsError>, is_outdated: impl Fn() -> bool) -> Result<Answer> {
    match read {
        Ok(metadata) => Ok(metadata.map_or(Answer::Nothing, Answer::Known)),
        Err(error) if matches!(error.errno(), Errno::MFILE | Errno::NFILE | Errno::NOMEM) => Err(Error::from(error)),
        Err(error) if matches!(error.errno(), Errno::NOENT | Errno::NOTDIR | Errno::LOOP) => {
            Ok(if is_outdated() { Answer::Outdated } else { Answer::Nothing })
        }
        Err(_) => Ok(Answer::Unreadable),
    }
}
