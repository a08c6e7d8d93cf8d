//! Saves bytes that are about to be replaced and may get no version, because they may be the only copy of somebody's work.
//!
//! They go to `ROOT/replaced/BUCKET/TIME-ID/`, with the beginning of the bucket's id. Those of an encrypted bucket are saved as they are
//! stored. `versions/saved_files.rs` removes them when they have become versions, or are erased.

use super::OpenBuckets;
use std::ffi::OsStr;
use std::fs::{DirBuilder, File};
use std::io;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::{DirBuilderExt, FileExt, OpenOptionsExt, symlink};
use std::path::{Path, PathBuf};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_fs::{AnyBucket, BucketPath, FoundKind};
use wizefs_ledger::{BucketId, TreePath};

/// How many bytes are copied at once.
const CHUNK_BYTES: usize = 1 << 20;
/// A failing disk loses at least this many bytes.
const PAGE_BYTES: usize = 4096;
/// The folder in the root.
const TOP: &str = "replaced";
/// The time in the name of a folder, in UTC.
const TIME: &str = "%Y%m%dT%H%M%S%.6fZ";
/// The number of digits of a bucket's id in that name.
const ID_DIGITS: usize = 12;

/// The folder of one repair. It is created with its first file.
pub struct Replaced {
    bucket: BucketName,
    backing: PathBuf,
    root: PathBuf,
    folder: PathBuf,
}

impl Replaced {
    /// # Errors
    /// [`Kind::BucketUnknown`].
    pub fn new(buckets: &OpenBuckets, name: &BucketName) -> Result<Replaced> {
        let (conf, root) = (buckets.catalog.conf(name)?, buckets.root.path().to_owned());
        let own_name = format!("{}-{:.ID_DIGITS$}", jiff::Timestamp::now().strftime(TIME), conf.id);
        let folder = root.join(TOP).join(name.as_str()).join(own_name);
        Ok(Replaced { bucket: name.clone(), backing: conf.originpath, root, folder })
    }

    /// The folders of a bucket, each with its time in microseconds. Several buckets may have had its name, so a folder without an id
    /// belongs to the one that was created last before it.
    pub(crate) fn folders_of(buckets: &OpenBuckets, name: &BucketName, id: &BucketId) -> Result<Vec<(PathBuf, u64)>> {
        let mut creations: Vec<(BucketId, u64)> = Vec::new();
        for namesake in buckets.ledger.buckets_ever_named(name.as_str())? {
            creations.extend(buckets.chain.logged(&namesake.id)?.map(|created| (namesake.id, created.time_us)));
        }

        let mut folders: Vec<(PathBuf, u64)> = Vec::new();
        for parent in entries(&buckets.root.path().join(TOP))? {
            for folder in entries(&parent)?.into_iter().filter(|folder| folder.is_dir()) {
                let Some((time_us, digits)) = time_and_id(&folder) else { continue };
                let is_own = if let Some(digits) = digits {
                    id.to_string().get(..ID_DIGITS) == Some(digits)
                } else {
                    let owner = creations.iter().rfind(|(_, created_us)| *created_us <= time_us);
                    parent.ends_with(name.as_str()) && owner.is_some_and(|(owner, _)| owner == id)
                };
                folders.extend(is_own.then_some((folder, time_us)));
            }
        }
        Ok(folders)
    }

    /// The folder, if anything was saved.
    pub fn folder(&self) -> Option<String> {
        self.folder.exists().then(|| self.folder.display().to_string())
    }

    /// The files that were saved.
    pub(crate) fn files(&self) -> Result<Vec<SavedFile>> {
        SavedFile::all_in(&self.folder)
    }

    /// Remove what was saved, because the bucket has it.
    pub(crate) fn discard(&self) {
        let _may_be_absent = std::fs::remove_dir_all(&self.folder);
    }

    /// Move a folder of the root here.
    pub fn take(&self, folder: &Path) -> Result<()> {
        let moved = self.create(&self.folder, |to| std::fs::rename(folder, to));
        moved.map_err(|e| Error::io(Kind::Failed, format!("cannot save {}", folder.display()), &e))
    }

    /// Bring what is at a stored path to the disk, if it is a file or a link.
    ///
    /// # Errors
    /// It cannot be read or saved. Then it must not be replaced.
    pub fn save(&self, stored: &AnyBucket, path: &BucketPath) -> Result<()> {
        let Some(found) = stored.inspect(path)? else { return Ok(()) };
        let to = self.folder.join(OsStr::from_bytes(path.as_bytes()));
        // The end of a content may be read twice.
        if to.symlink_metadata().is_ok() {
            return Ok(());
        }
        let saved = match (found.kind, &found.target) {
            (_, Some(target)) => self.create(&to, |to| symlink(OsStr::from_bytes(target), to)),
            (FoundKind::File | FoundKind::Unreadable, _) => match (stored.open_file(path), stored) {
                (Ok(file), _) => self.create(&to, |to| copy(&file, to)),
                (Err(_), AnyBucket::Lz(_)) => self.save_archive(),
                (Err(error), _) => return Err(Error::cannot("save", &self.bucket, path, error)),
            },
            _ => Ok(()),
        };
        let what = || format!("cannot save {}/{path} in {}", self.bucket, self.folder.display());
        saved.map_err(|e| Error::io(Kind::Failed, what(), &e))
    }

    /// As [`Replaced::save`], but a folder loses the file. On the same disk that needs no space, and keeps its owner and attributes.
    pub fn move_out(&self, stored: &AnyBucket, found: &wizefs_fs::Found) -> Result<()> {
        let path = &found.path;
        let (AnyBucket::Loopback(files), FoundKind::File) = (stored, found.kind) else {
            return self.save(stored, path);
        };

        // `link_out` uses a second name beside its target, which must not be that of a saved file.
        let passing = PathBuf::from(format!("{}.moving", self.folder.display()));
        let linked = self.create(&self.folder.join(OsStr::from_bytes(path.as_bytes())), |to| {
            files.link_out(path, &passing).map_err(|error| io::Error::from(error.errno()))?;
            std::fs::rename(&passing, to)
        });
        linked.map_err(|e| {
            Error::io(Kind::Failed, format!("cannot save {}/{path} in {}", self.bucket, self.folder.display()), &e)
        })?;

        let (inode, _) = files.inode_at(path)?;
        if let Err(error) = files.remove(path) {
            self.unsave(path);
            return Err(Error::cannot("move away", &self.bucket, path, error));
        }
        Ok(files.forget_if_gone(inode)?)
    }

    /// Remove what was saved of a file that could not be replaced, because each retry saves it again.
    pub fn unsave(&self, path: &BucketPath) {
        let saved = self.folder.join(OsStr::from_bytes(path.as_bytes()));
        // A failure leaves a duplicate, or a folder with other files.
        if std::fs::remove_file(&saved).is_ok() {
            drop(
                saved
                    .ancestors()
                    .skip(1)
                    .take_while(|above| above.starts_with(&self.folder))
                    .try_for_each(std::fs::remove_dir),
            );
        }
    }

    /// Move another folder of the root into the one that [`Replaced::take`] has moved here.
    pub fn take_as(&self, folder: &Path, name: &str) -> Result<()> {
        let moved = self.create(&self.folder.join(name), |to| std::fs::rename(folder, to));
        moved.map_err(|e| Error::io(Kind::Failed, format!("cannot save {}", folder.display()), &e))
    }

    /// The folder with all that was ever saved of this bucket.
    pub fn parent(&self) -> &Path {
        self.folder.parent().unwrap_or(&self.folder)
    }

    /// A member that cannot be unpacked is saved with its whole archive.
    fn save_archive(&self) -> io::Result<()> {
        let to = self.folder.join(self.backing.file_name().unwrap_or_default());
        if to.exists() { Ok(()) } else { self.create(&to, |to| copy(&File::open(&self.backing)?, to)) }
    }

    /// Create something with the folders above it, and sync those.
    fn create(&self, path: &Path, make: impl FnOnce(&Path) -> io::Result<()>) -> io::Result<()> {
        let parent = path.parent().unwrap_or(&self.folder);
        // A saved link may lead anywhere.
        if parent.ancestors().take_while(|above| above.starts_with(&self.folder)).any(Path::is_symlink) {
            return Err(io::ErrorKind::NotADirectory.into());
        }
        DirBuilder::new().recursive(true).mode(0o700).create(parent)?;
        make(path).inspect_err(|_| drop(std::fs::remove_file(path)))?;
        parent
            .ancestors()
            .take_while(|above| above.starts_with(&self.root))
            .try_for_each(|above| File::open(above)?.sync_all())
    }
}

/// The time in the name of a folder, and the digits of an id that follow it.
fn time_and_id(folder: &Path) -> Option<(u64, Option<&str>)> {
    let mut parts = folder.file_name()?.to_str()?.splitn(2, '-');
    let time = jiff::civil::DateTime::strptime(TIME, parts.next()?).ok()?;
    let time_us = jiff::tz::Offset::UTC.to_timestamp(time).ok()?.as_microsecond();
    Some((time_us.try_into().ok()?, parts.next()))
}

/// What is in a folder. That is nothing if there is no folder.
fn entries(folder: &Path) -> Result<Vec<PathBuf>> {
    let listed: io::Result<Vec<PathBuf>> =
        std::fs::read_dir(folder).and_then(|entries| entries.map(|entry| entry.map(|it| it.path())).collect());
    match listed {
        Err(e) if matches!(e.kind(), io::ErrorKind::NotFound | io::ErrorKind::NotADirectory) => Ok(Vec::new()),
        listed => listed.map_err(|e| Error::io(Kind::Failed, format!("cannot read {}", folder.display()), &e)),
    }
}

/// A file or a link in one of these folders.
pub struct SavedFile {
    /// Its stored path in the bucket.
    pub path: TreePath,
    pub size: u64,
    place: PathBuf,
}

impl SavedFile {
    /// All in a folder. Links are not followed.
    pub(crate) fn all_in(folder: &Path) -> Result<Vec<SavedFile>> {
        let (mut files, mut unvisited) = (Vec::new(), entries(folder)?);
        while let Some(place) = unvisited.pop() {
            // Its owner may be tidying up.
            let Ok(metadata) = place.symlink_metadata() else { continue };
            if metadata.is_dir() {
                unvisited.extend(entries(&place)?);
            } else if let Some(path) =
                place.strip_prefix(folder).ok().and_then(|it| TreePath::new(it.as_os_str().as_bytes()).ok())
            {
                files.push(SavedFile { path, size: metadata.len(), place });
            }
        }
        Ok(files)
    }

    /// `None` for a link, and for a file that cannot be read.
    pub(crate) fn blake3(&self) -> Option<[u8; 32]> {
        let file =
            File::options().read(true).custom_flags(libc::O_NOFOLLOW | libc::O_NONBLOCK).open(&self.place).ok()?;
        Some(blake3::Hasher::new().update_reader(file).ok()?.finalize().into())
    }

    /// Remove it, and the folders above it that are empty then, up to that of the bucket's name.
    pub fn remove(&self) -> Result<()> {
        let failed = |e| Error::io(Kind::Failed, format!("cannot remove {}", self.place.display()), &e);
        std::fs::remove_file(&self.place).map_err(failed)?;
        let levels = Path::new(OsStr::from_bytes(self.path.as_bytes())).components().count() + 1;
        let _has_other_files = self.place.ancestors().skip(1).take(levels).try_for_each(std::fs::remove_dir);
        Ok(())
    }
}

/// Copy a file. Zeros, and pages that the disk cannot read, become holes.
fn copy(from: &File, to: &Path) -> io::Result<()> {
    let to = File::options().write(true).create_new(true).mode(0o600).open(to)?;
    let size = from.metadata()?.len();
    let mut chunk = vec![0; CHUNK_BYTES];
    let mut at = 0;
    while at < size {
        let is_lost = |error: &io::Error| error.raw_os_error() == Some(libc::EIO);
        let read = match from.read_at(&mut chunk, at) {
            Err(error) if is_lost(&error) => from.read_at(&mut chunk[..PAGE_BYTES], at),
            read => read,
        };
        at += match read {
            Ok(0) => break,
            Ok(count) if chunk[..count].iter().all(|byte| *byte == 0) => count,
            Ok(count) => to.write_all_at(&chunk[..count], at).map(|()| count)?,
            Err(error) if is_lost(&error) => PAGE_BYTES,
            Err(error) => return Err(error),
        } as u64;
    }
    to.set_len(size)?;
    to.sync_all()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nothing_is_saved_through_a_saved_link() {
        let [root, elsewhere] = [(); 2].map(|()| tempfile::tempdir().unwrap());
        let (root, folder) = (root.path().to_owned(), root.path().join("replaced"));
        let replaced = Replaced { bucket: BucketName::new("docs").unwrap(), backing: PathBuf::new(), root, folder };
        replaced.create(&replaced.folder.join("a"), |to| symlink(elsewhere.path(), to)).unwrap();
        assert!(replaced.create(&replaced.folder.join("a/b/c"), |to| std::fs::write(to, "c")).is_err());
        assert_eq!(std::fs::read_dir(elsewhere.path()).unwrap().count(), 0);
    }
}
