//! Small JSON files in which the node keeps its own state. They are outside the ledger, so they also work while that is damaged.

use crate::atomic_file::replace_file;
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::fmt::Display;
use std::io::{self, ErrorKind};
use std::path::Path;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::pasted;

/// Read a file. A missing one gives the default value; a damaged one is an error.
pub fn load<T: DeserializeOwned + Default>(path: &Path) -> Result<T> {
    load_with(path, |bytes| serde_json::from_slice(bytes))
}

/// As [`load`], with another parser, for a file that people may edit.
pub fn load_with<T: Default, E: Display>(path: &Path, parse: impl Fn(&[u8]) -> std::result::Result<T, E>) -> Result<T> {
    let bytes = match std::fs::read(path) {
        Ok(bytes) => bytes,
        Err(e) if e.kind() == ErrorKind::NotFound => return Ok(T::default()),
        Err(e) => return Err(Error::io(Kind::ConfigOpen, format!("cannot read {}", path.display()), &e)),
    };

    parse(&bytes).map_err(|why| {
        let error = Error::new(Kind::ConfigParse, format!("{} is damaged: {why}", path.display()));
        error.hint(format!("remove it: rm {}", pasted(path)))
    })
}

/// Replace a file durably. Only its owner can read it. The caller is the only writer.
pub fn save(path: &Path, value: &impl Serialize) -> Result<()> {
    let write = || -> io::Result<()> { replace_file(path, &serde_json::to_vec(value)?, 0o600) };
    write().map_err(|e| Error::io(Kind::ConfigSave, format!("cannot write {}", path.display()), &e))
}
