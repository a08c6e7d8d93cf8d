//! Errors of a bucket: an errno for the kernel and a sentence for people.

use crate::change::SinkError;
use crate::path::PathError;
use rustix::io::Errno;
use std::path::PathBuf;
use wizefs_zip::ZipError;

pub(crate) use wizefs_zip::error::ErrnoLike;

/// Why an operation on a bucket failed, grouped by what the caller can do.
#[derive(Debug, thiserror::Error)]
pub enum FsError {
    /// A system call on the backing failed.
    #[error("{what}: {errno}")]
    Os {
        /// The operation that failed, with the path if there is one.
        what: String,
        /// The error of the kernel.
        errno: Errno,
    },
    /// A path or name is not allowed.
    #[error(transparent)]
    Path(#[from] PathError),
    /// The ledger did not accept the change.
    #[error(transparent)]
    Sink(#[from] SinkError),
    /// A file of the bucket's own state is unusable.
    #[error("{path}: {problem}", path = path.display())]
    State {
        /// The file.
        path: PathBuf,
        /// The problem.
        problem: String,
    },
    /// The bucket is open elsewhere, or the file is in use.
    #[error("{0}")]
    Busy(String),
    /// An archive cannot be used as one.
    #[error("{0}")]
    Archive(String),
    /// A passphrase is missing or wrong.
    #[error("{0}")]
    Passphrase(String),
    /// The content differs from the recorded content.
    #[error("{0}")]
    Damaged(String),
    /// Stopped on request.
    #[error("interrupted")]
    Interrupted,
}

/// Result of bucket operations.
pub type FsResult<T> = Result<T, FsError>;

impl FsError {
    /// The errno that the kernel gets.
    pub fn errno(&self) -> Errno {
        match self {
            Self::Os { errno, .. } => *errno,
            Self::Path(error) => error.errno(),
            Self::Sink(SinkError::NoSpace(_)) => Errno::NOSPC,
            Self::Sink(SinkError::Broken(_) | SinkError::Elsewhere(_)) => Errno::ROFS,
            Self::Sink(SinkError::Failing(_)) => Errno::IO,
            Self::State { .. } | Self::Archive(_) | Self::Damaged(_) => Errno::IO,
            Self::Passphrase(_) => Errno::ACCESS,
            Self::Busy(_) => Errno::BUSY,
            Self::Interrupted => Errno::INTR,
        }
    }

    /// Whether the process or the system cannot open more files.
    pub(crate) fn is_exhausted(&self) -> bool {
        matches!(self.errno(), Errno::MFILE | Errno::NFILE)
    }

    /// Whether the disk is full, or the quota of its user.
    pub fn is_full(&self) -> bool {
        matches!(self.errno(), Errno::NOSPC | Errno::DQUOT)
    }

    /// Whether only one file or folder of the backing has a problem: a folder of another user, a mount whose daemon has died, a
    /// bad block. The node itself lacks nothing, so it can still read others.
    pub fn is_of_one(&self) -> bool {
        let lacking = [Errno::MFILE, Errno::NFILE, Errno::NOMEM, Errno::NOSPC, Errno::DQUOT];
        matches!(self, Self::Os { errno, .. } if !lacking.contains(errno))
    }

    /// A failed system call on something that has a name.
    pub fn os(what: impl Into<String>, errno: impl Into<ErrnoLike>) -> Self {
        ZipError::os(what, errno).into()
    }
}

impl From<ZipError> for FsError {
    fn from(error: ZipError) -> Self {
        match error {
            ZipError::Os { what, errno } => Self::Os { what, errno },
            ZipError::Path(error) => Self::Path(error),
            ZipError::State { path, problem } => Self::State { path, problem },
            ZipError::Busy(why) => Self::Busy(why),
            ZipError::Archive(why) => Self::Archive(why),
            ZipError::Passphrase(why) => Self::Passphrase(why),
        }
    }
}

impl From<Errno> for FsError {
    fn from(errno: Errno) -> Self {
        Self::os("file system call", errno)
    }
}

impl From<std::io::Error> for FsError {
    fn from(error: std::io::Error) -> Self {
        Self::os("input or output", error)
    }
}
