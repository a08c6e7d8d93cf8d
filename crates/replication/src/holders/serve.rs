//! Answers the copies on other nodes: with contents, and with metadata.

use super::Copies;
use super::Readers;
use super::distrust::own_user;
use super::mirror::bucket_path;
use super::sink::HasMetadata;
use crate::error::{Error, Kind, Result};
use crate::node::files::ledger_paths::tree_path;
use crate::node::files::stored::StoredFiles;
use crate::node::versions::Versions;
use crate::peer::Wanted;
use crate::peer::copying::{Answer, Answers, MOST_LISTED};
use rustix::io::Errno;
use wizefs_fs::sealed::recorded_metadata;
use wizefs_fs::{AnyBucket, BucketPath, FsError, Metadata, Verified};
use wizefs_ledger::{BucketId, BucketKind, TreePath};

/// An answer ends when it has this many bytes of extended attributes.
const XATTR_BYTES: usize = 4 << 20;

impl Copies<'_> {
    /// Call `read` with the wanted content of a path, for another node. It comes from the file, which may have grown since, or from
    /// the packs.
    ///
    /// # Errors
    /// [`Kind::BucketUnknown`] and [`Kind::FileMissing`] if it is not here; [`Kind::Busy`] if it has changed again;
    /// [`Kind::Damaged`] if it differs for another reason.
    pub(crate) fn with_content<T>(
        &self,
        reader: u64,
        id: &BucketId,
        path: &BucketPath,
        wanted: Wanted,
        read: impl Fn(&Verified) -> Result<T, FsError>,
    ) -> Result<T> {
        let (name, bucket) = self.bucket_by_id(id)?;
        if bucket.record.kind != BucketKind::Sealed {
            self.node.refuse_private(&name)?;
        }
        self.expect_to_serve(&bucket)?;
        if !Readers::of(self.node).may_have(id, reader, &tree_path(path)?, wanted)? {
            return Err(Error::new(Kind::FileMissing, "it had left the bucket before this machine became a reader")
                .without_hint());
        }
        let from_packs = || read(&Versions::of(self.node).open(id, wanted.size, &wanted.blake3)?).map_err(Error::from);
        let from_file = || {
            let files = StoredFiles::of(self.node, &bucket)?;
            match files.open(path, wanted).and_then(|content| read(&content)) {
                Err(FsError::Damaged(_)) if self.is_awaited(id, path)? => {
                    Err(Error::new(Kind::FileMissing, "this copy does not have it yet").without_hint())
                }
                Err(FsError::Damaged(_)) if files.is_changing(path) || !self.is_at(id, path, wanted)? => {
                    Err(Error::new(Kind::Busy, "it has changed again since it was recorded").without_hint())
                }
                answer => answer.map_err(|error| Error::cannot("send", &name, path, error)),
            }
        };
        match self.is_at(id, path, wanted)? {
            true => from_file().or_else(|error| from_packs().map_err(|_| error)),
            false => from_packs().or_else(|_| from_file()),
        }
    }

    /// Refuse while the chain may name other readers than this machine has chosen.
    fn expect_to_serve(&self, bucket: &wizefs_ledger::Bucket) -> Result<()> {
        let ledger = &self.node.ledger;
        let resumed = ledger.local(crate::root::rows::RESUMED)?;
        if resumed
            .and_then(|row| row.try_into().ok())
            .is_some_and(|end| ledger.pending().first < u64::from_be_bytes(end))
        {
            return Err(Error::new(Kind::Busy, "this machine has just joined again").without_hint());
        }
        if Readers::of(self.node).has_abandoned_admission(&bucket.id)? {
            return Err(Error::new(Kind::Busy, "an interrupted hand is being undone").without_hint());
        }
        if bucket.record.owner != *self.node.wallet.public()
            && self.was_home(&bucket.id)?
            && self.is_frozen(&ledger.nodes().unwrap_or_default(), &bucket.id)?
        {
            return Err(Error::new(Kind::FileMissing, "this former home has not given the bucket away").without_hint());
        }
        Ok(())
    }

    /// Whether the ledger has the wanted content at a path.
    pub(super) fn is_at(&self, id: &BucketId, path: &BucketPath, wanted: Wanted) -> Result<bool> {
        let entry = self.node.ledger.entry(id, &tree_path(path)?)?;
        Ok(entry.and_then(|entry| entry.leaf()?.content.file()?.1) == Some(wanted.blake3))
    }

    /// Get the metadata of the first of these paths, for another node. A copy answers only for paths that are up to date.
    ///
    /// # Errors
    /// [`Kind::BucketUnknown`] if the bucket is not here.
    pub(crate) fn metadata(&self, id: &BucketId, paths: &[TreePath]) -> Result<Answers> {
        let (name, bucket) = self.bucket_by_id(id)?;
        let is_home = bucket.record.owner == *self.node.wallet.public() && !self.is_behind(id)?;
        let has_some = HasMetadata::of(&self.node.ledger, id)? != HasMetadata::None;
        let backing = self.node.conf(&name)?.originpath;
        let table = super::sink::Follower::new(std::sync::Arc::clone(&self.node.ledger), *id, None, None);
        let open = match bucket.record.kind {
            BucketKind::Sealed => None,
            _ => Some(self.node.refuse_private(&name).and_then(|()| self.node.bucket(&name))?),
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
            let is_known = is_home || has_some && !self.is_awaited(id, &at)?;
            let is_outdated = || {
                let is_on_its_way = fs.as_ref().is_some_and(|fs| fs.is_undelivered(&at));
                is_on_its_way || self.node.ledger.entry(id, path).is_ok_and(|entry| entry.is_none())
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
