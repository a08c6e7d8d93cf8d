//! Marks say where a content came from. They stay with it until a program replaces it, or its owner accepts it.

use crate::change::{Cause, Evidence, Hashes, Mark, Op, Put, Row};
use crate::path::BucketPath;

impl Mark {
    /// Whether nobody vouches for the content.
    pub fn is_foreign(self) -> bool {
        self >= Mark::Foreign
    }

    /// The cause of a put with this mark, if an unmarked one would have `cause`.
    pub(crate) fn cause(self, cause: Cause) -> Cause {
        match self {
            Mark::None | Mark::Accepted => cause,
            Mark::Recovered => Cause::Recovered,
            Mark::Foreign | Mark::Damaged => Cause::Foreign,
        }
    }

    pub(crate) fn op(self, put: Put) -> Op {
        if self == Mark::Accepted { Op::Accept(put) } else { Op::Put(put) }
    }
}

/// What this machine knows about a foreign content, beyond the cause in the ledger. It is a row of the bucket's table.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Provenance {
    /// It differs from the last good content by damage, and not by an edit.
    pub is_damaged: bool,
    /// Programs in the mount have written it since the last good content.
    pub has_writes: bool,
}

impl Provenance {
    /// The keys of all these rows begin with this.
    pub const PREFIX: &[u8] = b"Provenance";

    pub(crate) const FOUND: Provenance = Provenance { is_damaged: false, has_writes: false };

    /// The key for the content with this BLAKE3.
    pub fn key(blake3: &[u8; 32]) -> Vec<u8> {
        [Provenance::PREFIX, &blake3::derive_key("wizefs provenance", blake3)[..16]].concat()
    }

    /// An empty folder that wizefs has found has a row too. This takes the place of its BLAKE3.
    pub fn of_folder(change: u64) -> [u8; 32] {
        blake3::derive_key("wizefs found folder", &change.to_be_bytes())
    }

    /// So has a path at which a found file has replaced a recorded folder, or the reverse.
    pub fn of_swap(path: &[u8]) -> [u8; 32] {
        blake3::derive_key("wizefs found swap", path)
    }

    /// Decode a row. Without one, a content may have anybody's work.
    pub fn decode(row: Option<Vec<u8>>) -> Provenance {
        match row.as_deref() {
            Some([is_damaged, has_writes]) => Provenance { is_damaged: *is_damaged != 0, has_writes: *has_writes != 0 },
            _ => Provenance { is_damaged: false, has_writes: true },
        }
    }

    pub(crate) fn row(self, blake3: &[u8; 32]) -> Row {
        Row { key: Provenance::key(blake3), value: Some(vec![self.is_damaged.into(), self.has_writes.into()]) }
    }

    /// The key of a row with the id of a put. A damaged content at this path comes from that put, although the ledger does not say so:
    /// the file was linked, moved behind the mount, or restored after its removal.
    pub fn origin_key(blake3: &[u8; 32], path: &[u8]) -> Vec<u8> {
        [&b"Origin"[..], &blake3::keyed_hash(blake3, path).as_bytes()[..16]].concat()
    }
}

/// What the hash of a frozen file adds to its puts.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Completion {
    pub(crate) hashes: Hashes,
    pub(crate) evidence: Evidence,
    /// Set if the content is foreign. That may be new.
    pub(crate) foreign: Option<Provenance>,
}

/// Something that the owner must learn about a path. It is a row of the bucket's table, until the node has listed it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Notice {
    /// It has bytes from outside wizefs.
    Foreign = 0,
    /// It is damaged.
    Damaged = 1,
    /// Unrecorded bytes were replaced there, and have no version.
    Lost = 2,
}

impl Notice {
    /// The keys of all notices begin with this.
    pub const PREFIX: &[u8] = b"Notice";

    pub(crate) fn of(mark: Mark) -> Notice {
        if mark == Mark::Damaged { Notice::Damaged } else { Notice::Foreign }
    }

    pub(crate) fn row(self, path: &BucketPath) -> Row {
        Row { key: [Notice::PREFIX, &[self as u8], path.as_bytes()].concat(), value: Some(Vec::new()) }
    }

    /// Decode what follows the prefix in a key. The path is the stored one.
    pub fn decode(rest: &[u8]) -> Option<(Notice, BucketPath)> {
        let (kind, path) = rest.split_first()?;
        let notice = [Notice::Foreign, Notice::Damaged, Notice::Lost].get(usize::from(*kind))?;
        Some((*notice, BucketPath::new(path).ok()?))
    }
}
