//! The last valid content of `node.conf`. The store gets it instead of a damaged one, which the list of problems reports.

use crate::config::file::{NAME, is_valid};
use crate::error::{Error, Kind, Result};
use crate::node::{Node, errors};
use crate::offsite::format::SmallFile;
use crate::offsite::small_files::SmallFiles;
use std::io::{self, ErrorKind};
use std::os::unix::fs::MetadataExt;
use std::path::Path;

/// Its private row. It outlasts `offsite remove`, because the store may be added again.
const ROW: &[u8] = b"last-valid/node.conf";

/// Read the file. A valid content is remembered, and a damaged one is replaced.
pub(super) fn settings(node: &Node) -> Result<SmallFiles> {
    let path = node.root().path().join(NAME);
    let mut file = match read(&path) {
        Ok(file) => Some(file),
        Err(e) if e.kind() == ErrorKind::NotFound => None,
        Err(e) => return Err(Error::io(Kind::ConfigOpen, format!("cannot read {}", path.display()), &e)),
    };

    let ledger = node.ledger();
    let last = ledger.local(ROW).map_err(errors::ledger)?;

    if let Some(damaged) = file.as_mut().filter(|file| !is_valid(&file.bytes)) {
        if let Some(last) = last {
            damaged.bytes = last;
        }
    } else {
        let valid = file.as_ref().map(|file| file.bytes.clone());
        if valid != last {
            ledger.write_local(&[(ROW.to_vec(), valid)]).map_err(errors::ledger)?;
            ledger.sync().map_err(errors::ledger)?;
        }
    }

    Ok(file.into_iter().map(|file| (NAME.to_owned(), file)).collect())
}

fn read(path: &Path) -> io::Result<SmallFile> {
    Ok(SmallFile { mode: path.metadata()?.mode() & 0o666, bytes: std::fs::read(path)? })
}
