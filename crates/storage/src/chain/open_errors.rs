//! The errors of opening a ledger.

use std::path::Path;
use wizefs_api::error::{Error, Kind};
use wizefs_ledger::OpenError;
use wizefs_ledger::store::StoreError;

/// The error if the files of the ledger in `folder` cannot be used.
pub(crate) fn store(folder: &Path, error: StoreError) -> Error {
    open_ledger(folder, OpenError::Store(error))
}

/// The error if the ledger in `folder` cannot be opened.
pub(super) fn open_ledger(folder: &Path, error: OpenError) -> Error {
    let kind = match &error {
        OpenError::Damaged(_) | OpenError::Store(StoreError::Corrupt(_)) => Kind::LedgerDamaged,
        OpenError::Store(StoreError::Full) => Kind::NoSpace,
        OpenError::Store(StoreError::Locked(_)) => Kind::RootLocked,
        OpenError::WrongKey(_) => Kind::ConfigChange,
        OpenError::Absent | OpenError::Stamp(_) | OpenError::Key(_) | OpenError::Store(_) => Kind::Failed,
    };
    Error::new(kind, format!("cannot open the ledger in {}: {error}", folder.display()))
}
