//! The table of a bucket: what was last reported for each name and inode.
//!
//! It has two kinds of rows, which the [`ChangeSink`] stores in the same batch as the changes they follow from: `n` + directory +
//! name -> `NameRow`, and `i` + inode -> [`InodeRow`]. Names refer to the identity of their directory, so renaming a directory
//! moves one row. The table is local, and an import can rebuild it.

use crate::change::{Cause, ChangeSink, Content, Evidence, Hashes, Mark, Put, Row, SinkError};
use crate::path::BucketPath;
use crate::stat::{Id, Kind, Stat};
use borsh::{BorshDeserialize, BorshSerialize};
use std::ffi::OsStr;
use std::ops::ControlFlow;
use std::os::unix::ffi::OsStrExt;

/// The highest bits of [`InodeRow::intent`] have the mark of the reported content. No intent has so high a number.
const MARKS: [(Mark, u64); 4] = [
    (Mark::Foreign, 0b100 << 61),
    (Mark::Damaged, 0b110 << 61),
    (Mark::Accepted, 0b010 << 61),
    (Mark::Recovered, 0b001 << 61),
];

/// Set there while the file is known to be damaged, so that it lacks the reported content whatever its times say.
const DIFFERS: u64 = 1 << 60;

/// The keys of all names begin with this.
pub(crate) const NAMES: &[u8] = b"n";
const INODES: &[u8] = b"i";

/// What the key of a row stands for.
pub(crate) enum RowKey<'a> {
    Name(Id, &'a [u8]),
    Inode(Id),
}

impl RowKey<'_> {
    pub(crate) fn of(key: &[u8]) -> Option<RowKey<'_>> {
        let (tag, rest) = key.split_at_checked(1)?;
        let (id, name) = rest.split_first_chunk()?;
        let id = Id(u64::from_be_bytes(*id));
        match tag {
            NAMES => Some(RowKey::Name(id, name)),
            INODES => Some(RowKey::Inode(id)),
            _ => None,
        }
    }
}

/// A reported name.
#[derive(Debug, Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct NameRow {
    /// Identity of its inode.
    pub id: u64,
    /// Kind of that inode.
    pub kind: Kind,
}

/// A reported inode.
#[derive(Debug, Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct InodeRow {
    /// Change time at the last report. Every operation of wizefs that changes it also changes this.
    pub ctime_ns: i64,
    /// Size at the last report.
    pub size: u64,
    /// Permission bits at the last report.
    pub mode: u32,
    /// The reported content.
    pub content: Settled,
    /// Reported names: directory and name.
    pub links: Vec<(u64, Vec<u8>)>,
    /// The last intent that this report covers. Older ones have no further effect. The highest four bits are flags.
    pub intent: u64,
}

/// The content at the last report.
#[derive(Debug, Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Settled {
    /// A directory.
    Directory,
    /// A symbolic link.
    Symlink,
    /// A file whose content was hashed.
    Hashed {
        /// Its hashes.
        hashes: Hashes,
        /// Whether it was hashed under a lease.
        lease: bool,
    },
    /// A file reported while open for writing.
    Open,
}

impl Settled {
    /// The hashes of a file, if it has them.
    pub(crate) fn hashes(&self) -> Option<&Hashes> {
        match self {
            Self::Hashed { hashes, .. } => Some(hashes),
            Self::Open | Self::Directory | Self::Symlink => None,
        }
    }
}

impl InodeRow {
    /// Whether the inode is unchanged since the last report.
    pub fn matches(&self, stat: &Stat) -> bool {
        self.ctime_ns == stat.ctime_ns && self.size == stat.size && self.mode == stat.mode
    }

    /// Whether the content was reported as foreign, and has been neither accepted nor replaced since.
    pub(crate) fn is_foreign(&self) -> bool {
        self.mark().is_foreign()
    }

    /// The mark of the reported content.
    pub(crate) fn mark(&self) -> Mark {
        MARKS.iter().find(|(_, bits)| bits >> 61 == self.intent >> 61).map_or(Mark::None, |(mark, _)| *mark)
    }

    pub(crate) fn marked(self, mark: Mark) -> Self {
        let bits = MARKS.iter().find(|(other, _)| *other == mark).map_or(0, |(_, bits)| *bits);
        Self { intent: self.last_intent() | (self.intent & DIFFERS) | bits, ..self }
    }

    /// Whether the file was found damaged since the last report.
    pub(crate) fn differs(&self) -> bool {
        self.intent & DIFFERS != 0
    }

    pub(crate) fn is_damaged(&self) -> bool {
        self.differs() || self.mark() == Mark::Damaged
    }

    pub(crate) fn differing(self, differs: bool) -> Self {
        Self { intent: if differs { self.intent | DIFFERS } else { self.intent & !DIFFERS }, ..self }
    }

    /// The last intent that this report covers.
    pub(crate) fn last_intent(&self) -> u64 {
        self.intent & (DIFFERS - 1)
    }

    /// Whether the file has the reported content, as far as that is known without reading it.
    pub(crate) fn describes(&self, stat: &Stat) -> bool {
        self.matches(stat) && !self.differs()
    }

    /// The cause of a put that repeats the content because of an operation in the mount.
    pub(crate) fn cause_again(&self) -> Cause {
        self.mark().cause(Cause::Mount)
    }

    /// Size and change time at the last report.
    pub(crate) fn left(&self) -> (u64, i64) {
        (self.size, self.ctime_ns)
    }

    /// A put of `path` that repeats the reported content with the attributes of `stat`. `None` for directories, and for content
    /// without hashes.
    pub(crate) fn put_again(&self, path: BucketPath, stat: &Stat) -> Option<Put> {
        let Settled::Hashed { hashes, lease } = self.content else {
            return None;
        };
        let content = Content::File { size: self.size, hashes: Some(hashes) };
        let evidence = if lease { Evidence::Lease } else { Evidence::Stat };
        Some(put(path, content, stat, evidence))
    }
}

/// A put with the attributes of `stat`.
pub(crate) fn put(path: BucketPath, content: Content, stat: &Stat, evidence: Evidence) -> Put {
    Put { path, content, mode: stat.mode, uid: stat.uid, gid: stat.gid, mtime_ns: stat.mtime_ns, evidence }
}

/// Key of a name's row.
pub(crate) fn name_key(dir: Id, name: &OsStr) -> Vec<u8> {
    let mut key = name_prefix(dir);
    key.extend_from_slice(name.as_bytes());
    key
}

/// Key of an inode's row.
pub fn inode_key(id: Id) -> Vec<u8> {
    [INODES, &id.0.to_be_bytes()].concat()
}

/// Prefix of the keys of all names in a directory.
pub(crate) fn name_prefix(dir: Id) -> Vec<u8> {
    [NAMES, &dir.0.to_be_bytes()].concat()
}

/// A row that sets `value`.
///
/// # Errors
/// [`SinkError::Broken`] if the value cannot be encoded, which does not happen with the types used here.
pub fn set(key: Vec<u8>, value: &impl BorshSerialize) -> Result<Row, SinkError> {
    let value = borsh::to_vec(value).map_err(|e| SinkError::Broken(e.to_string()))?;
    Ok(Row { key, value: Some(value) })
}

/// A row that deletes.
pub(crate) fn delete(key: Vec<u8>) -> Row {
    Row { key, value: None }
}

/// Decode the value of a row.
///
/// # Errors
/// [`SinkError::Broken`] if the bytes are not such a value.
pub fn decode<T: BorshDeserialize>(bytes: &[u8]) -> Result<T, SinkError> {
    T::try_from_slice(bytes).map_err(|e| SinkError::Broken(format!("settled table: {e}")))
}

/// The reported names of a directory in byte order, as the sink has them.
///
/// # Errors
/// The error of the sink.
pub(crate) fn names_in(sink: &dyn ChangeSink, dir: Id) -> Result<Vec<(Vec<u8>, NameRow)>, SinkError> {
    let prefix = name_prefix(dir);
    let mut names = Vec::new();
    let mut bad = None;
    sink.rows(&prefix, &mut |key, value| match decode(value) {
        Ok(row) => {
            names.push((key[prefix.len()..].to_vec(), row));
            ControlFlow::Continue(())
        }
        Err(error) => {
            bad = Some(error);
            ControlFlow::Break(())
        }
    })?;
    bad.map_or(Ok(names), Err)
}
