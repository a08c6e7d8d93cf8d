//! Reads and changes the small files that steps migrate.

use serde_json::Value;
use std::io::ErrorKind;
use std::path::Path;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_datadir::{config, text_file};

/// `None` if there is no such file.
pub(super) fn read(path: &Path) -> Result<Option<Vec<u8>>> {
    match std::fs::read(path) {
        Ok(bytes) => Ok(Some(bytes)),
        Err(e) if matches!(e.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) => Ok(None),
        Err(e) => Err(Error::io(Kind::ConfigOpen, format!("cannot read {}", path.display()), &e)),
    }
}

/// Replace a file durably if `edit` changes its JSON. A damaged or unreadable file stays as it is, and its reader reports it.
pub(super) fn edit_json(path: &Path, edit: impl FnOnce(&mut Value)) -> Result<()> {
    let Ok(bytes) = std::fs::read(path) else { return Ok(()) };
    let Ok(old) = text_file::json::<Value>(&bytes) else { return Ok(()) };

    let mut new = old.clone();
    edit(&mut new);
    if new == old {
        return Ok(());
    }
    config::save(path, format!("{new:#}\n").as_bytes(), 0o600)
}
