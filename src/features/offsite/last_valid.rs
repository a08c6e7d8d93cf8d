//! The last valid contents of `node.conf` and `user-tokens`. The store gets these instead of damaged ones, which the list of problems reports.

use crate::config;
use crate::error::{Error, Kind, Result};
use crate::node::{Node, errors};
use crate::offsite::format::SmallFile;
use crate::offsite::small_files::SmallFiles;
use crate::who::Users;
use parking_lot::Mutex;
use std::io::{self, ErrorKind};
use std::os::unix::fs::MetadataExt;
use std::path::Path;

/// Begins the private row of a file, whose name follows. It outlasts `offsite remove`, because the store may be added again.
const ROW: &[u8] = b"last-valid/";

/// Keeps an older reading from replacing a newer one.
static READING: Mutex<()> = Mutex::new(());

/// Read both files. A valid content is remembered, and a damaged one is replaced.
pub(super) fn refresh(node: &Node) -> Result<SmallFiles> {
    let _reading = READING.lock();
    let mut files = SmallFiles::new();

    add(node, config::file::NAME, config::file::is_valid, &mut files)?;
    add(node, Users::FILE, Users::are_valid, &mut files)?;
    Ok(files)
}

fn add(node: &Node, name: &str, is_valid: fn(&[u8]) -> bool, files: &mut SmallFiles) -> Result<()> {
    let path = node.root().path().join(name);
    let mut file = match read(&path) {
        Ok(file) => Some(file),
        Err(e) if e.kind() == ErrorKind::NotFound => None,
        Err(e) => return Err(Error::io(Kind::ConfigOpen, format!("cannot read {}", path.display()), &e)),
    };

    let ledger = node.ledger();
    let key = [ROW, name.as_bytes()].concat();
    let last = ledger.local(&key).map_err(errors::ledger)?;

    if let Some(damaged) = file.as_mut().filter(|file| !is_valid(&file.bytes)) {
        if let Some(last) = last {
            damaged.bytes = last;
        }
    } else {
        let valid = file.as_ref().map(|file| file.bytes.clone());
        if valid != last {
            ledger.write_local(&[(key, valid)]).map_err(errors::ledger)?;
            ledger.sync().map_err(errors::ledger)?;
        }
    }

    files.extend(file.map(|file| (name.to_owned(), file)));
    Ok(())
}

fn read(path: &Path) -> io::Result<SmallFile> {
    Ok(SmallFile { mode: path.metadata()?.mode() & 0o666, bytes: std::fs::read(path)? })
}
