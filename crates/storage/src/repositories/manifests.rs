//! Reads the parts of snapshots' manifests from the packs.

use super::Repositories;
use rustix::io::Errno;
use std::collections::HashSet;
use wizefs_api::error::{Error, Result};
use wizefs_fs::FsError;
use wizefs_fs::error::FsResult;
use wizefs_fs::manifest::Part;
use wizefs_fs::packs::STORE_DAMAGED;
use wizefs_ledger::BucketId;

/// Whether a part is not kept, or is damaged.
pub(crate) fn is_not_kept(error: &FsError) -> bool {
    matches!(error, FsError::Damaged(_)) || matches!(error.errno(), Errno::NODATA | STORE_DAMAGED)
}

/// `None` for a part that is not kept.
pub(crate) fn if_kept<T>(read: FsResult<T>) -> Result<Option<T>> {
    match read {
        Ok(value) => Ok(Some(value)),
        Err(error) if is_not_kept(&error) => Ok(None),
        Err(error) => Err(Error::from(error)),
    }
}

impl Repositories {
    /// The verified bytes of a part. `ENODATA` if it is not kept.
    pub(crate) fn read_part(&self, id: &BucketId, part: Part) -> FsResult<Vec<u8>> {
        let opened = self.open_anywhere(id, part.size, &part.blake3);
        let mut pieces = opened.map_err(|error| FsError::os(error.message, Errno::NODATA))??.all();

        let mut bytes = Vec::new();
        while let Some(piece) = pieces.next_piece()? {
            bytes.extend_from_slice(&piece);
        }
        Ok(bytes)
    }
}

/// The parts that have a mark.
#[derive(Default)]
pub(crate) struct Marked {
    pub(crate) parts: HashSet<Part>,
    /// The files that have extended attributes in them.
    pub(crate) inodes: HashSet<u64>,
}
