//! The edits of a commit.

use super::MemberId;
use crate::path::BucketPath;
use std::ops::Range;
use std::path::PathBuf;

/// Where the content of a new member comes from. It is read during [`Archive::commit`](super::Archive::commit), and must not
/// change before that returns. The commit fails if the size of a file changes.
#[derive(Debug, Clone)]
pub enum Source {
    /// A file. Holes are read as zeros.
    File(PathBuf),
    /// The bytes themselves.
    Bytes(Vec<u8>),
    /// The content of a member of the archive, with some ranges replaced. If this program compressed the member, only the pieces
    /// that `dirty` touches are compressed again.
    Patched {
        /// The old member.
        base: MemberId,
        /// A file with the new bytes at their positions. If `blake3` is given, it must contain the whole new content.
        file: PathBuf,
        /// Ranges of the new content that are read from `file`, in ascending order and not touching. After the end of the old
        /// content, everything else is zeros.
        dirty: Vec<Range<u64>>,
        /// Size of the new content.
        size: u64,
    },
}

/// A file to be put into the archive.
#[derive(Debug, Clone)]
pub struct NewMember {
    /// Its path. An existing member there is replaced.
    pub path: BucketPath,
    /// Its content.
    pub source: Source,
    /// Permission bits.
    pub mode: u32,
    /// Last modification, in nanoseconds since 1970.
    pub mtime_ns: i64,
    /// BLAKE3 hash of the content, if it is known. The commit fails if it is wrong. For [`Source::Patched`], it must be the hash
    /// of `file`, and the new content must have the same checksum as `file`, so that unchanged pieces need not be unpacked. If
    /// this is `None`, the hash is computed. It is stored in any case.
    pub blake3: Option<[u8; 32]>,
}

/// One change. Each edit of a list is applied to the result of the ones before it.
#[derive(Debug, Clone)]
pub enum Edit {
    /// Add or replace a file. The directories above it need no members of their own.
    Put(NewMember),
    /// Add a directory with a member of its own, or give it another mode and time.
    Directory {
        /// Its path.
        path: BucketPath,
        /// Permission bits.
        mode: u32,
        /// Last modification, in nanoseconds since 1970.
        mtime_ns: i64,
    },
    /// Add or replace a symbolic link.
    Symlink {
        /// Its path.
        path: BucketPath,
        /// Its target.
        target: Vec<u8>,
        /// Last modification, in nanoseconds since 1970.
        mtime_ns: i64,
    },
    /// Remove the member with this path, if there is one, but nothing below it. A directory without a member of its own
    /// disappears with the last member below it.
    Remove(BucketPath),
    /// Move everything at and below `from` to `to`. A member at `to` is replaced, but members below `to` are not.
    Rename {
        /// A member, a directory with or without a member of its own, or both.
        from: BucketPath,
        /// Its new path, not below `from`.
        to: BucketPath,
    },
    /// Set the mode and time of the member with this path.
    Attributes {
        /// Its path.
        path: BucketPath,
        /// Permission bits.
        mode: u32,
        /// Last modification, in nanoseconds since 1970.
        mtime_ns: i64,
    },
}

/// Edits in order, which take effect together.
#[derive(Debug, Clone, Default)]
pub struct Edits(pub Vec<Edit>);
