//! A store in a folder, such as one on a second disk or on NFS.
//!
//! A disk that is not mounted looks like an empty folder. So nothing is read or written unless the folder of the steps is there.

use super::format::STEPS;
use super::store::{Backend, MAX_OBJECT};
use crate::atomic_file::Replacement;
use crate::error::{Error, Kind, Result};
use bytes::Bytes;
use std::collections::BTreeMap;
use std::fs::{self, DirBuilder, File};
use std::io::{self, ErrorKind, Read};
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::sync::Once;

/// Objects are written here first.
const UNFINISHED: &str = "tmp";

pub(super) struct Folder {
    path: PathBuf,
    swept: Once,
}

fn make(folder: &Path) -> io::Result<()> {
    if folder.is_dir() {
        return Ok(());
    }
    DirBuilder::new().recursive(true).mode(0o700).create(folder)?;
    folder.ancestors().skip(1).take(2).try_for_each(|above| File::open(above)?.sync_all())
}

/// `None` for a file that is not there.
fn if_there<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Err(e) if e.kind() == ErrorKind::NotFound => Ok(None),
        result => result.map(Some),
    }
}

impl Folder {
    pub(super) fn new(path: PathBuf) -> Folder {
        Folder { path, swept: Once::new() }
    }

    pub(super) fn create(&self) -> Result<()> {
        make(&self.path.join(STEPS)).map_err(|e| self.failed("make", STEPS, &e))
    }

    fn failed(&self, verb: &str, name: &str, error: &io::Error) -> Error {
        let what = format!("cannot {verb} {}", self.path.join(name).display());
        match error.kind() {
            ErrorKind::PermissionDenied | ErrorKind::ReadOnlyFilesystem => Error::io(Kind::Unauthorised, what, error),
            ErrorKind::StorageFull | ErrorKind::QuotaExceeded => {
                Error::io(Kind::NoSpace, what, error).hint("free some space on the disk of the store")
            }
            _ => Error::io(Kind::Unreachable, what, error).hint("check the disk of the store"),
        }
    }

    /// Do some work. Its result counts only if the store is there before and after it.
    fn with<T>(&self, verb: &str, name: &str, work: impl FnOnce(&Path) -> io::Result<T>) -> Result<T> {
        let expect_store = || match if_there(fs::metadata(self.path.join(STEPS))) {
            Ok(Some(_)) => Ok(()),
            Ok(None) => Err(Error::new(Kind::Unreachable, format!("there is no store in {}", self.path.display()))
                .hint(
                    "check that its disk is mounted. If the store is lost, run wizefs offsite remove, and add it again",
                )),
            Err(e) => Err(self.failed("read", STEPS, &e)),
        };
        expect_store()?;
        let result = work(&self.path.join(name));
        expect_store().and_then(|()| result.map_err(|e| self.failed(verb, name, &e)))
    }

    fn write(&self, path: &Path, bytes: &[u8]) -> io::Result<bool> {
        let (unfinished, folder) = (self.path.join(UNFINISHED), path.parent().unwrap_or(path));
        // What a crash has left may have bytes that are erased later.
        self.swept.call_once(|| {
            fs::read_dir(&unfinished)
                .into_iter()
                .flatten()
                .flatten()
                .for_each(|file| drop(fs::remove_file(file.path())));
        });
        make(&unfinished).and_then(|()| make(folder))?;
        let (temporary, folder) = (unfinished.join(crate::random::text()?), File::open(folder)?);
        let is_new = match Replacement::write(&temporary, bytes, 0o600)?.rename_new(path) {
            Err(e) if e.kind() == ErrorKind::AlreadyExists => false,
            named => named.map(|()| true)?,
        };
        folder.sync_all().map(|()| is_new)
    }

    fn walk(&self, folder: &str, found: &mut BTreeMap<String, u64>) -> io::Result<()> {
        for entry in if_there(fs::read_dir(self.path.join(folder)))?.into_iter().flatten() {
            let entry = entry?;
            let name = format!("{folder}{}", entry.file_name().to_string_lossy());
            match if_there(entry.metadata())? {
                Some(metadata) if metadata.is_dir() => self.walk(&format!("{name}/"), found)?,
                metadata => found.extend(metadata.map(|metadata| (name, metadata.len()))),
            }
        }
        Ok(())
    }
}

impl Backend for Folder {
    fn put_new(&self, name: &str, bytes: &Bytes) -> Result<bool> {
        self.with("write", name, |path| self.write(path, bytes))
    }

    fn get(&self, name: &str) -> Result<Option<Vec<u8>>> {
        self.with("read", name, |path| {
            let Some(file) = if_there(File::open(path))? else { return Ok(None) };
            let mut bytes = Vec::with_capacity(MAX_OBJECT.min(file.metadata()?.len() as usize));
            file.take(MAX_OBJECT as u64).read_to_end(&mut bytes).map(|_| Some(bytes))
        })
    }

    fn has(&self, name: &str) -> Result<bool> {
        self.with("read", name, Path::try_exists)
    }

    fn list(&self, folder: &str) -> Result<BTreeMap<String, u64>> {
        let mut found = BTreeMap::new();
        self.with("read", folder, |_| self.walk(folder, &mut found)).map(|()| found)
    }

    fn delete(&self, name: &str) -> Result<()> {
        self.with("delete", name, |path| {
            let folder = path.parent().unwrap_or(path);
            if if_there(fs::remove_file(path))?.is_some() {
                // Another thread may have removed the folder with its last object.
                if_there(File::open(folder))?.map_or(Ok(()), |folder| folder.sync_all())?;
            }
            // The folder of a base goes with its last part.
            if name.matches('/').count() > 1 {
                drop(fs::remove_dir(folder));
            }
            Ok(())
        })
    }
}
