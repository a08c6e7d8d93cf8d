//! Which inode of a copy has which content, and which inode of the home it stands for.
//!
//! The rows are hints. A content is compared with the chain before it is used.

use std::ops::ControlFlow;
use wizefs_api::error::{Error, Result};
use wizefs_datadir::root::rows::bucket_key;
use wizefs_ledger::{BucketId, Ledger, Row};

/// Rows from an [`Origin`] to an inode of the copy.
const BY_ORIGIN: u8 = b'c';
/// Rows from an inode of the copy to its [`Origin`].
const BY_INODE: u8 = b'o';
/// The most inodes that are tried for one content.
const TRIES: usize = 3;

/// A content in one inode of another node. Paths with the same origin are hard links. An inode about which no node has said anything
/// is its own origin.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Origin {
    pub(super) blake3: [u8; 32],
    pub(super) inode: u64,
}

impl Origin {
    fn to_bytes(self) -> Vec<u8> {
        [&self.blake3[..], &self.inode.to_be_bytes()].concat()
    }
}

/// The index of one copy.
pub(super) struct Index<'a> {
    ledger: &'a Ledger,
    bucket: BucketId,
}

fn number(bytes: &[u8]) -> Option<u64> {
    bytes.try_into().ok().map(u64::from_be_bytes)
}

impl<'a> Index<'a> {
    pub(super) fn new(ledger: &'a Ledger, bucket: BucketId) -> Index<'a> {
        Index { ledger, bucket }
    }

    fn origin_key(&self, origin: Origin) -> Vec<u8> {
        bucket_key(&self.bucket, BY_ORIGIN, &origin.to_bytes())
    }

    fn inode_key(&self, inode: u64) -> Vec<u8> {
        bucket_key(&self.bucket, BY_INODE, &inode.to_be_bytes())
    }

    pub(super) fn inode_of(&self, origin: Origin) -> Result<Option<u64>> {
        Ok(self.ledger.local(&self.origin_key(origin))?.and_then(|row| number(&row)))
    }

    pub(super) fn origin_of(&self, inode: u64) -> Result<Option<Origin>> {
        let row = self.ledger.local(&self.inode_key(inode))?;
        let parts = row.as_deref().and_then(<[u8]>::split_first_chunk);
        Ok(parts.and_then(|(blake3, inode)| Some(Origin { blake3: *blake3, inode: number(inode)? })))
    }

    /// Some inodes with this content.
    pub(super) fn inodes_with(&self, blake3: &[u8; 32]) -> Result<Vec<u64>> {
        let mut inodes = Vec::new();
        let scanned = self.ledger.local_scan(&bucket_key(&self.bucket, BY_ORIGIN, blake3), &mut |_, row| {
            inodes.extend(number(row));
            if inodes.len() < TRIES { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        });
        Ok(scanned.map(|()| inodes)?)
    }

    /// Note the origin of an inode, or that it has none any more.
    pub(super) fn set(&self, inode: u64, origin: Option<Origin>) -> Result<()> {
        let mut rows: Vec<Row> = Vec::new();
        if let Some(old) = self.origin_of(inode)?
            && self.inode_of(old)? == Some(inode)
        {
            if Some(old) == origin {
                return Ok(());
            }
            rows.push((self.origin_key(old), None));
        }
        rows.extend(origin.map(|origin| (self.origin_key(origin), Some(inode.to_be_bytes().to_vec()))));
        rows.push((self.inode_key(inode), origin.map(Origin::to_bytes)));
        Ok(self.ledger.write_local(&rows)?)
    }

    /// Let the content of an inode be found, unless the index has it.
    pub(super) fn add(&self, inode: u64, blake3: [u8; 32]) -> Result<()> {
        match self.origin_of(inode)? {
            Some(origin) if origin.blake3 == blake3 => Ok(()),
            _ => self.set(inode, Some(Origin { blake3, inode })),
        }
    }

    pub(super) fn clear(&self) -> Result<()> {
        let clear = |tag| self.ledger.clear_local(&bucket_key(&self.bucket, tag, &[])).map_err(Error::from);
        clear(BY_ORIGIN).and_then(|()| clear(BY_INODE))
    }
}
