//! Objects that wait in a file without a name, because they are too many for the memory. A crash leaves nothing of them.

use std::fs::File;
use std::io::{self, Write};
use std::os::unix::fs::FileExt;
use std::path::Path;
use wizefs_api::error::{Error, Kind, Result};

pub struct Spool {
    file: File,
    lengths: Vec<usize>,
}

fn failed(error: &io::Error) -> Error {
    Error::io(Kind::Failed, "cannot use a temporary file in the root folder", error)
}

impl Spool {
    pub fn new(folder: &Path) -> Result<Spool> {
        Ok(Spool {
            file: wizefs_datadir::atomic_file::nameless_file(folder).map_err(|e| failed(&e))?,
            lengths: Vec::new(),
        })
    }

    pub fn push(&mut self, object: &[u8]) -> Result<()> {
        self.lengths.push(object.len());
        self.file.write_all(object).map_err(|e| failed(&e))
    }

    /// All objects, in their order.
    pub fn objects(&self) -> impl Iterator<Item = Result<Vec<u8>>> {
        self.lengths.iter().scan(0, |at, length| {
            let mut object = vec![0; *length];
            let read = self.file.read_exact_at(&mut object, *at);
            *at += *length as u64;
            Some(read.map(|()| object).map_err(|e| failed(&e)))
        })
    }
}
