//! Small JSON files in which the node keeps its own state. They are outside the ledger, so they also work while that is damaged.

use crate::atomic_file::replace_file;
use crate::error::{Error, Kind, Result};
use crate::name::pasted;
use crate::text_file;
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::io::{self, ErrorKind};
use std::path::Path;

/// Read a file. A missing one gives the default value; a damaged one is an error.
pub(crate) fn load<T: DeserializeOwned + Default>(path: &Path) -> Result<T> {
    let bytes = match std::fs::read(path) {
        Ok(bytes) => bytes,
        Err(e) if e.kind() == ErrorKind::NotFound => return Ok(T::default()),
        Err(e) => return Err(Error::io(Kind::ConfigOpen, format!("cannot read {}", path.display()), &e)),
    };

    text_file::json(&bytes).map_err(|why| {
        let error = Error::new(Kind::ConfigParse, format!("{} is damaged: {why}", path.display()));
        error.hint(format!("remove it: rm {}", pasted(path)))
    })
}

/// Replace a file durably. Only its owner can read it. The caller is the only writer.
pub(crate) fn save(path: &Path, value: &impl Serialize) -> Result<()> {
    let write = || -> io::Result<()> { replace_file(path, &serde_json::to_vec(value)?, 0o600) };
    write().map_err(|e| Error::io(Kind::ConfigSave, format!("cannot write {}", path.display()), &e))
}
