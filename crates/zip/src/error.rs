//! Errors of an archive: an errno for the kernel and a sentence for people.

use crate::path::PathError;
use rustix::io::Errno;
use std::path::PathBuf;

/// The error of an operation on an archive, grouped by what the caller can do.
#[derive(Debug, thiserror::Error)]
pub enum ZipError {
    /// A system call failed, or one member cannot be read.
    #[error("{what}: {errno}")]
    Os {
        /// The operation that failed, with the path if there is one.
        what: String,
        /// The error of the kernel, or the one that fits best.
        errno: Errno,
    },
    /// A path or name is not allowed.
    #[error(transparent)]
    Path(#[from] PathError),
    /// A file beside the archive is unusable.
    #[error("{path}: {problem}", path = path.display())]
    State {
        /// The file.
        path: PathBuf,
        /// The problem.
        problem: String,
    },
    /// Another program is changing the archive.
    #[error("{0}")]
    Busy(String),
    /// The file cannot be used as an archive.
    #[error("{0}")]
    Archive(String),
    /// A passphrase is missing or wrong.
    #[error("{0}")]
    Passphrase(String),
}

/// Result of operations on archives.
pub type ZipResult<T> = Result<T, ZipError>;

impl ZipError {
    /// The errno that the kernel gets.
    pub fn errno(&self) -> Errno {
        match self {
            Self::Os { errno, .. } => *errno,
            Self::Path(error) => error.errno(),
            Self::State { .. } | Self::Archive(_) => Errno::IO,
            Self::Busy(_) => Errno::BUSY,
            Self::Passphrase(_) => Errno::ACCESS,
        }
    }

    /// Whether the disk is full, or the quota of its user.
    pub(crate) fn is_full(&self) -> bool {
        matches!(self.errno(), Errno::NOSPC | Errno::DQUOT)
    }

    /// A failed system call on something that has a name.
    pub fn os(what: impl Into<String>, errno: impl Into<ErrnoLike>) -> Self {
        Self::Os { what: what.into(), errno: errno.into().0 }
    }
}

/// An errno, converted from the error type of rustix or of the standard library.
#[derive(Debug, Clone, Copy)]
pub struct ErrnoLike(Errno);

impl From<Errno> for ErrnoLike {
    fn from(errno: Errno) -> Self {
        Self(errno)
    }
}

impl From<std::io::Error> for ErrnoLike {
    fn from(error: std::io::Error) -> Self {
        Self(Errno::from_io_error(&error).unwrap_or(Errno::IO))
    }
}

impl From<Errno> for ZipError {
    fn from(errno: Errno) -> Self {
        Self::os("file system call", errno)
    }
}

impl From<std::io::Error> for ZipError {
    fn from(error: std::io::Error) -> Self {
        Self::os("input or output", error)
    }
}
