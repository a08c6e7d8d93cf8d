//! `ROOT/format.json`: the format number of a data directory, and the refusal of one that is newer than this program.

use super::Root;
use crate::state_file;
use serde::{Deserialize, Serialize};
use std::fmt::Display;
use wizefs_api::error::{Error, Kind, Result};

/// The format that this program reads and writes. Data without a number has format 0.
pub const CURRENT: u32 = 1;
/// The name of the file in the data directory, and in a backup.
pub const FILE: &str = "format.json";

/// The two differ while a migration is unfinished.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Numbers {
    /// A program must know this format to open the directory.
    pub format: u32,
    /// The files of the directory have reached this one.
    pub migrated: u32,
}

impl Numbers {
    /// Fails for a format that this program does not know.
    pub fn load(root: &Root) -> Result<Numbers> {
        let numbers: Numbers = state_file::load(&root.path().join(FILE))?;
        expect_known(root.path().display(), numbers.format)?;
        Ok(numbers)
    }

    pub fn save(self, root: &Root) -> Result<()> {
        state_file::save(&root.path().join(FILE), &self)
    }
}

/// Refuse the data `what` if its format is newer than this program.
pub fn expect_known(what: impl Display, format: u32) -> Result<()> {
    if format <= CURRENT {
        return Ok(());
    }
    let message = format!("{what} has format {format}, which is newer than format {CURRENT} of this program");
    Err(Error::new(Kind::ConfigParse, message).hint("install the version of wizefs that wrote it, or a later one"))
}

/// Refuse a newer data directory before anything in it changes. This needs no lock.
pub fn expect_known_directory(root: &Root) -> Result<()> {
    match Numbers::load(root) {
        // The directory may be another account's, or no folder at all. The caller's next step says that more clearly.
        Err(error) if error.kind == Kind::ConfigOpen => Ok(()),
        loaded => loaded.map(drop),
    }
}

/// Refuse the backup that has this file, if it is newer. A damaged file is reported when the restored directory is opened.
pub fn expect_known_backup(file: &[u8]) -> Result<()> {
    let numbers: Numbers = serde_json::from_slice(file).unwrap_or_default();
    expect_known("the backup", numbers.format)
}
