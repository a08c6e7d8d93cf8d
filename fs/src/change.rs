//! The changes that a bucket reports: one [`Change`] for each put, remove, rename and so on, in one numbered stream.

mod snapshot;

pub use snapshot::{Part, Snapshot, Written};

use crate::actor::Actors;
use crate::path::BucketPath;
use std::ops::ControlFlow;
use std::sync::Arc;

/// One committed change. Numbers of a bucket start at 1 and have no gaps.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Change {
    /// Position in the bucket's stream.
    pub number: u64,
    /// When the change was established, in microseconds since 1970.
    pub time_us: u64,
    /// What led to it.
    pub cause: Cause,
    /// What changed.
    pub op: Op,
}

/// Why a change is reported. This shows who may be responsible for it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Cause {
    /// A program did it through the mount.
    Mount,
    /// `put` or `remove` of the command line or a service.
    Put,
    /// Found when an existing directory was adopted.
    Import,
    /// Done through the mount before a crash, established afterwards.
    Recovered,
    /// The content holds bytes that did not come through wizefs.
    Foreign,
}

/// Where a content came from, if not simply from a program or a command. A later one is trusted less.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Mark {
    /// It has no mark.
    #[default]
    None,
    /// It came from outside, and its owner has signed it.
    Accepted,
    /// It was found after a crash.
    Recovered,
    /// It has bytes from outside wizefs.
    Foreign,
    /// It is foreign, and does not look edited.
    Damaged,
}

/// What a sink has accepted for a file or a symbolic link.
#[derive(Debug, Clone, Copy, Default)]
pub struct LedgerEntry {
    /// Size in bytes.
    pub size: u64,
    /// `None` for a symbolic link.
    pub hashes: Option<Hashes>,
    /// BLAKE3 of the target of a symbolic link.
    pub target: Option<[u8; 32]>,
    /// The id of its put.
    pub put: [u8; 32],
    /// Permission bits.
    pub mode: u32,
    /// Modification time in nanoseconds since 1970.
    pub mtime_ns: i64,
    /// The mark of the content.
    pub mark: Mark,
}

/// How the content of a file was established.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Evidence {
    /// Under a kernel read lease: no program had the file open for writing or mapped writable.
    Lease,
    /// Two equal `statx` around the read. A writable mapping could have changed the file unnoticed.
    Stat,
    /// The file is still open for writing: size only, no hashes.
    OpenWriters,
}

/// Both content hashes of a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq, borsh::BorshSerialize, borsh::BorshDeserialize)]
pub struct Hashes {
    /// BLAKE3 of the content.
    pub blake3: [u8; 32],
    /// SHA-256 of the content; in an encrypted bucket, the commitment to that of the opened content.
    pub sha256: [u8; 32],
}

/// What a path holds.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Content {
    /// A regular file.
    File {
        /// Size in bytes.
        size: u64,
        /// `None` while writers are open.
        hashes: Option<Hashes>,
    },
    /// A symbolic link.
    Symlink {
        /// The target's bytes, as stored.
        target: Vec<u8>,
    },
}

/// The new state of a path.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Put {
    /// Its path.
    pub path: BucketPath,
    /// Its content.
    pub content: Content,
    /// Permission bits, `0o7777`.
    pub mode: u32,
    /// Owner. A new owner alone is not reported.
    pub uid: u32,
    /// Group. A new group alone is not reported.
    pub gid: u32,
    /// Modification time in nanoseconds since 1970. A new time alone is not reported.
    pub mtime_ns: i64,
    /// How the content was established.
    pub evidence: Evidence,
}

/// What changed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Op {
    /// A file or symbolic link now has this content. Missing parent directories are implied.
    Put(Put),
    /// The name was removed. Valid for a name that was never put.
    Remove {
        /// The removed name.
        path: BucketPath,
    },
    /// A file or directory, with everything below it, has a new name. Whatever had that name before is replaced.
    Rename {
        /// The old name.
        from: BucketPath,
        /// The new name.
        to: BucketPath,
    },
    /// Two names changed places.
    Exchange {
        /// One name.
        a: BucketPath,
        /// The other.
        b: BucketPath,
    },
    /// A directory exists with these permission bits. If it existed before, they are new.
    Mkdir {
        /// Its path.
        path: BucketPath,
        /// Permission bits, `0o7777`.
        mode: u32,
    },
    /// The directory was removed.
    Rmdir {
        /// Its path.
        path: BucketPath,
    },
    /// The owner accepts a foreign state and signs it.
    Accept(Put),
}

impl Op {
    /// The removal of a directory, or of something else, at `path`.
    pub(crate) fn gone(was_directory: bool, path: BucketPath) -> Self {
        if was_directory { Self::Rmdir { path } } else { Self::Remove { path } }
    }

    /// The paths that this changes.
    pub fn paths(&self) -> impl Iterator<Item = &BucketPath> {
        let (first, second) = match self {
            Op::Put(put) | Op::Accept(put) => (&put.path, None),
            Op::Remove { path } | Op::Mkdir { path, .. } | Op::Rmdir { path } => (path, None),
            Op::Rename { from, to } => (from, Some(to)),
            Op::Exchange { a, b } => (a, Some(b)),
        };
        std::iter::once(first).chain(second)
    }
}

/// A private row of the file system's table, which the sink stores together with the changes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Row {
    /// Key, unique within the bucket.
    pub key: Vec<u8>,
    /// New value; `None` deletes.
    pub value: Option<Vec<u8>>,
}

/// Why a sink did not accept changes.
#[derive(Debug, Clone, thiserror::Error)]
pub enum SinkError {
    /// No space. Nothing was accepted: submit the same changes again when there is space.
    #[error("no space left for the ledger: {0}")]
    NoSpace(String),
    /// The disk of the sink has an error. Nothing was accepted: submit the same changes again, because it may work soon.
    #[error("the disk of the ledger fails: {0}")]
    Failing(String),
    /// The bucket is changed somewhere else, and can only be read here.
    #[error("{0}")]
    Elsewhere(String),
    /// The sink cannot be written any more.
    #[error("cannot write to the ledger: {0}")]
    Broken(String),
}

/// Called with the key and value of each row. Break to stop.
pub type RowVisitor<'a> = &'a mut dyn FnMut(&[u8], &[u8]) -> ControlFlow<()>;

/// Gets the bytes of one content while it is hashed. It lives until that change is reported, or is given up. It returns no errors,
/// because a change is recorded in any case.
pub trait ContentWriter: std::fmt::Debug + Send + Sync {
    /// Take the next bytes.
    fn write(&self, bytes: &[u8]);

    /// Before the first bytes: the content is an edit of this one. That may only save work.
    fn resembles(&self, _size: u64, _blake3: &[u8; 32]) {}

    /// The content is complete, and has this hash.
    fn finish(&self, blake3: &[u8; 32]);
}

/// Receives the changes of a bucket. The notary is one; tests keep them in memory.
///
/// A sink also stores the bucket's private rows, and commits both in one batch. So the table always matches the accepted changes,
/// also after a crash.
pub trait ChangeSink: Send + Sync {
    /// The number of the last accepted change, or 0.
    ///
    /// # Errors
    /// [`SinkError::Broken`] if the store cannot be read.
    fn last_number(&self) -> Result<u64, SinkError>;

    /// Whether new work may begin. Changes that are already made are submitted in any case.
    ///
    /// # Errors
    /// The reason why not.
    fn admits(&self) -> Result<(), SinkError>;

    /// Accept `changes`, whose numbers follow [`ChangeSink::last_number`], and `rows`: all of them or none. Blocks while the sink
    /// is full. `by` has the actors of each change, or is empty.
    ///
    /// # Errors
    /// [`SinkError`]. Nothing was accepted.
    fn submit(&self, changes: &[Change], by: &[Actors], rows: &[Row]) -> Result<(), SinkError>;

    /// Whether [`ChangeSink::submit`] has a use for actors.
    fn records_actors(&self) -> bool {
        false
    }

    /// The row under `key`.
    ///
    /// # Errors
    /// [`SinkError::Broken`] if the store cannot be read.
    fn row(&self, key: &[u8]) -> Result<Option<Vec<u8>>, SinkError>;

    /// Visit the rows whose keys start with `prefix`, in key order, until `visit` breaks.
    ///
    /// # Errors
    /// [`SinkError::Broken`] if the store cannot be read.
    fn rows(&self, prefix: &[u8], visit: RowVisitor<'_>) -> Result<(), SinkError>;

    /// Visit the paths of changes that are accepted but not in a sealed block yet. After a power cut, their data may be lost.
    ///
    /// # Errors
    /// [`SinkError::Broken`] if the store cannot be read.
    fn unsealed(&self, visit: &mut dyn FnMut(&BucketPath)) -> Result<(), SinkError>;

    /// Whether the symbolic link at `path` was accepted with this target. A sink that does not keep targets agrees to each.
    ///
    /// # Errors
    /// [`SinkError::Broken`] if the store cannot be read.
    fn has_link(&self, _path: &BucketPath, _target: &[u8]) -> Result<bool, SinkError> {
        Ok(true)
    }

    /// The link or the hashed file at `path`, if the sink keeps a tree.
    ///
    /// # Errors
    /// [`SinkError::Broken`] if the store cannot be read.
    fn entry(&self, _path: &BucketPath) -> Result<Option<LedgerEntry>, SinkError> {
        Ok(None)
    }

    /// As [`ChangeSink::entry`], for the last content of that file which is not foreign.
    ///
    /// # Errors
    /// As there.
    fn last_vouched(&self, _path: &BucketPath) -> Result<Option<LedgerEntry>, SinkError> {
        Ok(None)
    }

    /// Whether a recent put at `path` had the content with this BLAKE3. A sink without a history must assume so.
    ///
    /// # Errors
    /// As there.
    fn had_content(&self, _path: &BucketPath, _blake3: &[u8; 32]) -> Result<bool, SinkError> {
        Ok(true)
    }

    /// Whether a file from outside wizefs can be kept without taking the room of recorded contents.
    fn has_room_for_found(&self, _file: &std::fs::File) -> bool {
        false
    }

    /// Whether other machines may keep copies of the bucket.
    fn has_copies(&self) -> bool {
        false
    }

    /// A writer for a content that is about to be hashed and reported, if the sink keeps contents.
    fn content_writer(&self) -> Option<Arc<dyn ContentWriter>> {
        None
    }

    /// Whether a content is kept, after its writer has finished.
    fn keeps(&self, _size: u64, _blake3: &[u8; 32]) -> bool {
        false
    }

    /// Whether a kept content stays when it is replaced or removed.
    fn keeps_replaced(&self) -> bool {
        false
    }

    /// As [`ChangeSink::content_writer`], for a content that no file will have. It gets more room than a repair copy.
    fn version_writer(&self) -> Option<Arc<dyn ContentWriter>> {
        self.content_writer()
    }

    /// As [`ChangeSink::version_writer`], for a part of a manifest. Only the disk limits its room.
    fn manifest_writer(&self) -> Option<Arc<dyn ContentWriter>> {
        self.version_writer()
    }

    /// Whether the bucket gets snapshots, and a version of each save.
    fn takes_snapshots(&self) -> bool {
        false
    }

    /// Whether [`ChangeSink::submit_snapshot`] drops snapshots for now, so that they must be repeated.
    fn drops_snapshots(&self) -> bool {
        false
    }

    /// Accept a snapshot that follows the accepted changes.
    ///
    /// # Errors
    /// As [`ChangeSink::submit`].
    fn submit_snapshot(&self, _snapshot: &Snapshot) -> Result<(), SinkError> {
        Ok(())
    }
}
