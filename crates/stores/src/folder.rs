//! A store in a folder, such as one on a second disk or on NFS.
//!
//! A disk that is not mounted looks like an empty folder. So nothing is read or written unless the folder of the steps is there.

use crate::disk_thread;
use crate::format::{SPARE, STEPS};
use crate::store::{Backend, Deleted, Listed, Listing, MAX_OBJECT, Stop};
use bytes::Bytes;
use std::fs::{self, DirBuilder, File};
use std::io::{self, ErrorKind};
use std::os::unix::fs::{DirBuilderExt, FileExt};
use std::path::{Path, PathBuf};
use std::sync::{Arc, LazyLock, Once};
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_datadir::atomic_file::Replacement;

/// Objects are written here first, and what a crash leaves here is deleted. A backup may share its disk with other files, so no
/// folder of the user may have this name.
const UNFINISHED: &str = ".wizefs-unfinished";

/// Begins the names of the unfinished objects of this process, which may have the same backup open several times.
static OWN_PREFIX: LazyLock<String> = LazyLock::new(|| format!("{}-{}-", std::process::id(), api::now_us()));

#[derive(Clone)]
pub(super) struct Folder {
    path: PathBuf,
    swept: Arc<Once>,
    stop: Stop,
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

/// Read a file. Pages that the disk cannot read become zeros, so that a bad sector is damage of one object.
fn read(file: &File) -> io::Result<Vec<u8>> {
    const PAGE_BYTES: usize = 4096;

    // The page cache could hide damage from a check. Not every file system takes this advice.
    _ = rustix::fs::fadvise(file, 0, None, rustix::fs::Advice::DontNeed);
    let is_bad_sector = |error: &io::Error| error.raw_os_error() == Some(libc::EIO);
    let mut bytes = vec![0; MAX_OBJECT.min(file.metadata()?.len() as usize)];
    match file.read_exact_at(&mut bytes, 0) {
        Err(error) if is_bad_sector(&error) => {}
        read => return read.map(|()| bytes),
    }

    for (at, page) in (0..).step_by(PAGE_BYTES).zip(bytes.chunks_mut(PAGE_BYTES)) {
        match file.read_exact_at(page, at) {
            Err(error) if is_bad_sector(&error) => page.fill(0),
            read => read?,
        }
    }
    Ok(bytes)
}

impl Folder {
    pub(super) fn new(path: PathBuf, stop: Stop) -> Folder {
        Folder { path, swept: Arc::new(Once::new()), stop }
    }

    pub(super) fn create(path: &Path) -> Result<()> {
        let folder = Folder::new(path.to_owned(), Arc::new(|| false));
        make(&path.join(STEPS)).map_err(|e| folder.failed("make", STEPS, &e))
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

    fn expect_store(&self) -> Result<()> {
        for name in [STEPS.to_owned(), format!("{SPARE}{STEPS}")] {
            if self.path.join(&name).try_exists().map_err(|e| self.failed("read", &name, &e))? {
                return Ok(());
            }
        }
        Err(Error::new(Kind::Unreachable, format!("there is no store in {}", self.path.display())).hint(
            "check that its disk is mounted. If it has moved: wizefs offsite add DIR. If it is lost, run wizefs offsite remove, and add it again",
        ))
    }

    /// Do some work. Its result counts only if the store is there before and after it.
    fn with<T: Send + 'static>(
        &self,
        verb: &'static str,
        name: &str,
        work: impl FnOnce(&Folder, &Path) -> io::Result<T> + Send + 'static,
    ) -> Result<T> {
        let folder = self.clone();
        let name = name.to_owned();
        disk_thread::run(&self.path, &self.stop, move || {
            folder.expect_store()?;
            let result = work(&folder, &folder.path.join(&name));
            folder.expect_store()?;
            result.map_err(|e| folder.failed(verb, &name, &e))
        })
    }

    /// The folder of the store is not made again, because its disk may just have been unmounted.
    fn make_inside(&self, folder: &Path) -> io::Result<()> {
        let Some(above) = folder.parent().filter(|_| folder != self.path && !folder.is_dir()) else { return Ok(()) };
        self.make_inside(above)?;
        match DirBuilder::new().mode(0o700).create(folder) {
            Err(e) if e.kind() != ErrorKind::AlreadyExists => Err(e),
            _ => File::open(above)?.sync_all(),
        }
    }

    fn write(&self, path: &Path, bytes: &[u8]) -> io::Result<bool> {
        let (unfinished, folder) = (self.path.join(UNFINISHED), path.parent().unwrap_or(path));
        // What a crash has left may have bytes that are erased later.
        self.swept.call_once(|| {
            let is_left_over = |file: &fs::DirEntry| !file.file_name().to_string_lossy().starts_with(&*OWN_PREFIX);
            let files = fs::read_dir(&unfinished).into_iter().flatten().flatten();
            files.filter(is_left_over).for_each(|file| drop(fs::remove_file(file.path())));
        });
        // A retry must not need room for a second copy.
        if path.try_exists()? {
            return File::open(folder)?.sync_all().map(|()| false);
        }
        self.make_inside(&unfinished).and_then(|()| self.make_inside(folder))?;
        let temporary = unfinished.join(format!("{}{}", *OWN_PREFIX, wizefs_api::random::text()?));
        let folder = File::open(folder)?;
        let is_new = match Replacement::write(&temporary, bytes, 0o600)?.rename_new(path) {
            Err(e) if e.kind() == ErrorKind::AlreadyExists => false,
            named => named.map(|()| true)?,
        };
        folder.sync_all().map(|()| is_new)
    }

    fn walk(&self, folder: &str, found: &mut Listing) -> io::Result<()> {
        for entry in if_there(fs::read_dir(self.path.join(folder)))?.into_iter().flatten() {
            let entry = entry?;
            let name = format!("{folder}{}", entry.file_name().to_string_lossy());
            match if_there(entry.metadata())? {
                Some(metadata) if metadata.is_dir() => self.walk(&format!("{name}/"), found)?,
                metadata => {
                    found.extend(metadata.map(|metadata| (name, Listed { size: metadata.len(), cold_class: None })))
                }
            }
        }
        Ok(())
    }
}

impl Backend for Folder {
    fn put_new(&self, name: &str, bytes: &Bytes) -> Result<bool> {
        let bytes = bytes.clone();
        self.with("write", name, move |folder, path| folder.write(path, &bytes))
    }

    fn get(&self, name: &str) -> Result<Option<Vec<u8>>> {
        self.with("read", name, |_, path| if_there(File::open(path).and_then(|file| read(&file))))
    }

    fn has(&self, name: &str) -> Result<bool> {
        self.with("read", name, |_, path| path.try_exists())
    }

    fn list(&self, folder: &str) -> Result<Listing> {
        let top = folder.to_owned();
        self.with("read", folder, move |store, _| {
            let mut found = Listing::new();
            store.walk(&top, &mut found).map(|()| found)
        })
    }

    fn delete(&self, name: &str) -> Result<Deleted> {
        let is_part = name.contains(crate::format::BASES);
        self.with("delete", name, move |_, path| {
            let folder = path.parent().unwrap_or(path);
            if if_there(fs::remove_file(path))?.is_some() {
                // Another thread may have removed the folder with its last object.
                if_there(File::open(folder).and_then(|folder| folder.sync_all()))?;
            }
            // The folder of a base goes with its last part.
            if is_part {
                drop(fs::remove_dir(folder));
            }
            Ok(Deleted::Gone)
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_write_deletes_unfinished_objects_and_neither_running_uploads_nor_files_of_the_user() {
        let disk = tempfile::tempdir().unwrap();
        let unfinished = disk.path().join(UNFINISHED).join(wizefs_api::random::text().unwrap());
        let of_the_user = ["tmp/thesis.odt", "tmp/d41d8cd98f00b204e9800998ecf8427e"].map(|name| disk.path().join(name));
        let running = disk.path().join(UNFINISHED).join(&*OWN_PREFIX);
        for path in of_the_user.iter().chain([&unfinished, &running]) {
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, "bytes").unwrap();
        }

        Folder::create(disk.path()).unwrap();
        let folder = Folder::new(disk.path().to_owned(), Arc::new(|| false));
        assert!(folder.put_new("packs/first", &Bytes::from("object")).unwrap());

        assert!(!unfinished.exists());
        assert!(running.exists());
        for path in of_the_user {
            assert_eq!(fs::read(path).unwrap(), b"bytes");
        }
    }
}
