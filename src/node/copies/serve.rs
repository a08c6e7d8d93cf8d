//! Answers the copies on other nodes: with contents, and with metadata.

use super::Copies;
use super::mirror::bucket_path;
use crate::error::Result;
use crate::node::errors;
use crate::peer::copying::{Answer, Answers};
use rustix::io::Errno;
use wizefs_fs::sealed::{open_stored, stored_metadata};
use wizefs_fs::{AnyBucket, BucketPath, FsError, Metadata, Verified};
use wizefs_ledger::{BucketId, BucketKind, TreePath};

/// An answer ends when it has this many bytes of extended attributes.
const XATTR_BYTES: usize = 4 << 20;

impl Copies<'_> {
    /// Open the content with this size and BLAKE3 at a path, for another node.
    ///
    /// # Errors
    /// [`BucketUnknown`](crate::error::Kind::BucketUnknown) and [`FileMissing`](crate::error::Kind::FileMissing) if it is not here; [`Damaged`](crate::error::Kind::Damaged) if the content differs.
    pub(crate) fn content(&self, id: &BucketId, path: &BucketPath, size: u64, blake3: &[u8; 32]) -> Result<Verified> {
        let (name, bucket) = self.bucket_by_id(id)?;
        if bucket.record.kind == BucketKind::Sealed {
            let backing = self.node.conf(&name)?.originpath;
            let state = self.node.registry.lock().state_dir(&name);
            return open_stored(&backing, &state, path, size, blake3).map_err(errors::fs);
        }
        self.node.refuse_private(&name)?;
        let bucket = self.node.bucket(&name)?;
        let content = bucket.fs()?.open_for_parts(path, size, blake3).map_err(errors::fs)?;
        Ok(content)
    }

    /// Get the metadata of the first of these paths, for another node. A copy answers only for paths that are up to date.
    ///
    /// # Errors
    /// [`BucketUnknown`](crate::error::Kind::BucketUnknown) if the bucket is not here.
    pub(crate) fn metadata(&self, id: &BucketId, paths: &[TreePath]) -> Result<Answers> {
        let (name, bucket) = self.bucket_by_id(id)?;
        let is_home = bucket.record.owner == *self.node.wallet.public() && !self.is_behind(id)?;
        let has_all = self.node.ledger.local(&super::sink::metadata_row(id)).map_err(errors::ledger)?.is_some();
        let backing = self.node.conf(&name)?.originpath;
        let open = match bucket.record.kind {
            BucketKind::Sealed => None,
            _ => Some(self.node.refuse_private(&name).and_then(|()| self.node.bucket(&name))?),
        };
        let fs = open.as_ref().map(|open| open.fs()).transpose()?;
        let read = |path: &BucketPath| match fs.as_deref() {
            None => stored_metadata(&backing, path).map(Some),
            Some(AnyBucket::Loopback(files)) => files.metadata(path).map(Some),
            Some(_) => Ok(None),
        };
        let user = (rustix::process::geteuid().as_raw(), rustix::process::getegid().as_raw());
        let (mut answers, mut bytes) = (Answers { user, paths: Vec::new() }, 0);
        for path in paths {
            let at = bucket_path(path)?;
            let is_known = is_home || has_all && !self.is_awaited(id, &at)?;
            let answer = if is_known { answer_of(read(&at))? } else { Answer::Unknown };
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

fn answer_of(read: Result<Option<Metadata>, FsError>) -> Result<Answer> {
    match read {
        Ok(metadata) => Ok(metadata.map_or(Answer::Nothing, Answer::Known)),
        Err(error) if matches!(error.errno(), Errno::MFILE | Errno::NFILE | Errno::NOMEM) => Err(errors::fs(error)),
        Err(error) if matches!(error.errno(), Errno::NOENT | Errno::NOTDIR | Errno::LOOP) => Ok(Answer::Nothing),
        Err(_) => Ok(Answer::Unreadable),
    }
}
