//! Translates errors of buckets and the ledger to those of the error table.

use super::{Error, Kind, plain};
use rustix::io::Errno;
use std::fmt::Display;
use wizefs_fs::{BucketPath, FsError, SinkError, packs};
use wizefs_ledger::LedgerError;
use wizefs_ledger::store::StoreError;

/// What to do about a disk that fails.
const FAILING: &str =
    "check the disk (dmesg): the ledger seems undamaged, and accepts changes again when the disk works";
/// What to do about a missing permission.
const DENIED: &str = "check the owner: you cannot change files that root has created";

impl From<FsError> for Error {
    fn from(error: FsError) -> Error {
        if let FsError::Os { what, errno } = &error
            && let Some(kind) = of_store(*errno)
        {
            return Error::new(kind, what).hint("wizefs offsite check looks at the store");
        }
        let kind = match &error {
            FsError::Os { errno, .. } => of_errno(*errno),
            FsError::Path(_) => Kind::BadPath,
            FsError::Sink(SinkError::NoSpace(_)) => Kind::NoSpace,
            FsError::Sink(SinkError::Broken(_)) => Kind::LedgerDamaged,
            FsError::Sink(SinkError::Elsewhere(_)) => Kind::Refused,
            FsError::Sink(SinkError::Failing(_)) => Kind::Failed,
            FsError::State { .. } => Kind::Failed,
            FsError::Archive(_) => Kind::Archive,
            FsError::Damaged(_) => Kind::Damaged,
            FsError::Passphrase(_) => Kind::Passphrase,
            FsError::Busy(_) => Kind::Busy,
            FsError::Interrupted => Kind::Failed,
        };
        let is_denied = matches!(error, FsError::Os { errno: Errno::ACCESS | Errno::PERM, .. });
        let is_failing = matches!(error, FsError::Sink(SinkError::Failing(_)));
        let message = match error {
            FsError::Os { what, errno } => format!("{what}: {}", plain(&errno.into())),
            other => other.to_string(),
        };
        let error = Error::new(kind, message);
        if is_failing {
            return error.hint(FAILING);
        }
        if is_denied { Error { is_denied, ..error.hint(DENIED) } } else { error }
    }
}

impl From<LedgerError> for Error {
    fn from(error: LedgerError) -> Error {
        let kind = match &error {
            LedgerError::Refused(_) => Kind::Refused,
            LedgerError::Spent(_) => Kind::Spent,
            LedgerError::Store(StoreError::Corrupt(_)) => Kind::LedgerDamaged,
            LedgerError::Store(_) => Kind::Failed,
            LedgerError::Full => Kind::NoSpace,
            LedgerError::Poisoned(_) => Kind::LedgerDamaged,
        };
        let failed = Error::new(kind, error.to_string());
        match error {
            LedgerError::Store(StoreError::Io(_)) => failed.hint(FAILING),
            _ => failed,
        }
    }
}

impl Error {
    /// Convert an error of a bucket, and say what could not be done.
    pub fn cannot(what: &str, bucket: &impl Display, path: &BucketPath, error: FsError) -> Error {
        let failed = Error::from(error);
        Error { message: format!("cannot {what} {bucket}/{path}: {}", failed.message), ..failed }
    }
}

/// The kind of a failure to get a pack from the offsite store.
fn of_store(errno: Errno) -> Option<Kind> {
    match errno {
        packs::STORE_AWAY => Some(Kind::Unreachable),
        packs::STORE_REFUSES => Some(Kind::Unauthorised),
        packs::STORE_DAMAGED => Some(Kind::Damaged),
        _ => None,
    }
}

fn of_errno(errno: Errno) -> Kind {
    match errno {
        Errno::NOENT => Kind::FileMissing,
        Errno::EXIST | Errno::NOTEMPTY => Kind::FileExists,
        Errno::ISDIR | Errno::NOTDIR | Errno::LOOP => Kind::NotAFile,
        Errno::INVAL | Errno::NAMETOOLONG => Kind::BadPath,
        Errno::OPNOTSUPP => Kind::Unsupported,
        Errno::NOSPC | Errno::DQUOT => Kind::NoSpace,
        Errno::ROFS => Kind::Refused,
        Errno::BUSY | Errno::TXTBSY | Errno::AGAIN => Kind::Busy,
        _ => Kind::Failed,
    }
}
