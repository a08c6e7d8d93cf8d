//! The changes that bring back a recorded tree, in a bucket of any kind.
//!
//! Paths, targets and contents are the stored ones, so nothing is encrypted again. A file is replaced or removed only if it is still
//! as the caller has observed it. Write protection is ignored. The changes do not wait for the ledger or for an archive, so the
//! caller syncs the bucket after the last one.

mod write;

pub use write::{Replacing, Source};

use crate::any_bucket::AnyBucket;
use crate::bucket::{Closing, Found, FoundKind, LoopbackBucket, Metadata};
use crate::change::{Cause, Mark};
use crate::error::{FsError, FsResult};
use crate::inode::Inode;
use crate::owner_access::ignoring_write_protection;
use crate::path::BucketPath;
use crate::recorder::{Expected, Observation, changed_meanwhile};
use crate::stat::Id;
use crate::vfs::{Ino, NODE, SetAttr, SetTime, Vfs};
use rustix::fs::RenameFlags;
use rustix::io::Errno;
use std::ffi::OsStr;
use std::sync::Arc;

/// What was at a path when the caller looked.
#[derive(Debug, Clone)]
pub struct Observed {
    found: Found,
    inode: Observation,
}

impl Observed {
    /// Its path, kind and attributes.
    pub fn found(&self) -> &Found {
        &self.found
    }

    /// The BLAKE3 of the file's last report, if its attributes show no change since.
    pub fn reported_blake3(&self) -> Option<[u8; 32]> {
        self.inode.hashes.map(|hashes| hashes.blake3)
    }

    /// Whether a program writes the file, or has written what is not reported yet.
    pub fn is_written(&self) -> bool {
        self.inode.is_written
    }

    /// Whether the file has hard links, which share its attributes.
    pub fn has_other_names(&self) -> bool {
        self.inode.stat.nlink > 1
    }
}

/// A bucket, for the changes of a restore.
#[derive(Debug)]
pub struct Restoring {
    stored: AnyBucket,
    inner: Arc<LoopbackBucket>,
    closing: Closing,
    mark: Mark,
}

/// Set attributes as the kernel would, because an archive has its own inode numbers and dates.
fn set_below(vfs: &dyn Vfs, path: &BucketPath, set: SetAttr) -> FsResult<()> {
    let mut looked_up: Vec<Ino> = Vec::new();
    let mut walk = || -> FsResult<()> {
        let mut ino = Ino::ROOT;
        for name in path.components() {
            ino = vfs.lookup(ino, name)?.ino;
            looked_up.push(ino);
        }
        vfs.setattr(ino, None, set, NODE).map(drop)
    };

    let result = walk();
    for ino in looked_up.into_iter().rev() {
        vfs.forget(ino, 1);
    }
    result
}

fn metadata_of(bucket: &LoopbackBucket, path: &BucketPath) -> FsResult<Metadata> {
    let (inode, stat) = bucket.find(path)?;
    Metadata::readable(inode.fd()?, &stat, inode.id)
}

impl Restoring {
    /// Begin to change `bucket`.
    ///
    /// # Errors
    /// `EOPNOTSUPP` for a zip bucket; the reason why the bucket accepts no changes now.
    pub fn of(bucket: &AnyBucket) -> FsResult<Self> {
        let inner = bucket.inner().ok_or_else(|| FsError::os("a zip bucket is read-only", Errno::OPNOTSUPP))?;
        inner.admit_change(true)?;
        Ok(Self { stored: bucket.stored(), inner: Arc::clone(inner), closing: Closing::IfNeeded, mark: Mark::None })
    }

    /// Begin to change a copy. It keeps the recorded modes in any case, because it is compared with the ledger.
    pub fn of_copy(copy: &Arc<LoopbackBucket>) -> Self {
        Self {
            stored: AnyBucket::Loopback(Arc::clone(copy)),
            inner: Arc::clone(copy),
            closing: Closing::Never,
            mark: Mark::None,
        }
    }

    /// Let the bucket admit changes on a full disk while the result lives. The caller must leave the ledger some room.
    #[must_use]
    pub fn use_reserve(&self) -> impl Send + Sync + use<> {
        Arc::clone(&self.inner.recorder().stream.reserve_users)
    }

    /// The same, for writing a content that has this mark.
    pub fn marked(&self, mark: Mark) -> Self {
        Self { stored: self.stored.clone(), inner: Arc::clone(&self.inner), closing: self.closing, mark }
    }

    /// The metadata of what is at a path, as far as the node may read it.
    ///
    /// # Errors
    /// `ENOENT`.
    pub fn metadata(&self, path: &BucketPath) -> FsResult<Metadata> {
        metadata_of(&self.inner, path)
    }

    /// The same for a bucket that need not accept changes. `None` for a zip bucket.
    ///
    /// # Errors
    /// `ENOENT`.
    pub fn metadata_in(bucket: &AnyBucket, path: &BucketPath) -> FsResult<Option<Metadata>> {
        bucket.inner().map(|inner| metadata_of(inner, path)).transpose()
    }

    /// As [`Restoring::metadata`], with the recorded owner and ACLs if this machine could not set them.
    ///
    /// # Errors
    /// `ENOENT`.
    pub fn recorded_metadata(&self, path: &BucketPath) -> FsResult<Metadata> {
        let found = self.metadata(path)?;
        self.inner.recorder().as_recorded(Id(found.inode), found)
    }

    /// The mode that the log gets for what is at a stored path. `None` for a zip bucket.
    ///
    /// # Errors
    /// `ENOENT`.
    pub fn stated_mode_in(bucket: &AnyBucket, path: &BucketPath) -> FsResult<Option<u32>> {
        let Some(inner) = bucket.inner() else { return Ok(None) };
        let (inode, stat) = inner.find(path)?;
        Ok(Some(inner.recorder().as_stated(inode.id, &stat)?.mode))
    }

    /// Let an entry stay as it is, and pass on this owner, mode and ACL until a program changes them.
    ///
    /// # Errors
    /// `ENOENT`.
    pub fn stand_in_for(&self, path: &BucketPath, recorded: &Metadata) -> FsResult<()> {
        let found = self.metadata(path)?;
        self.inner.recorder().stand_in_for(Id(found.inode), recorded, &found)
    }

    /// Look at what a listing of the [stored](AnyBucket::stored) files has found.
    ///
    /// # Errors
    /// `ENOENT` if it is gone; the error of the backing or the sink.
    pub fn observe(&self, found: Found) -> FsResult<Observed> {
        let (inode, _) = self.inner.find(&found.path)?;
        let inode = self.inner.recorder().observe(&inode, &inode.writing.lock())?;
        let (size, mode) = (inode.stat.size, inode.stat.mode);
        Ok(Observed { found: Found { size, mode, ..found }, inode })
    }

    /// Read a file to see whether it has this content. Its attributes alone would not show damage.
    ///
    /// # Errors
    /// The error of reading.
    pub fn has_content(&self, file: &mut Observed, size: u64, blake3: &[u8; 32]) -> FsResult<bool> {
        let path = &file.found.path;
        if file.found.kind != FoundKind::File || file.found.size != size {
            return Ok(false);
        }
        if file.reported_blake3() == Some(*blake3)
            && self.stored.open_for_parts(path, size, blake3).and_then(|content| content.check()).is_ok()
        {
            return Ok(true);
        }
        // This needs no inner hashes, which may be what is damaged.
        let is_same = self.stored.check_content(path, blake3)?.hashes.blake3 == *blake3;
        // Reading may have needed a grant, or may have shown that a copy is the recorded file.
        let after = self.observe(file.found.clone())?;
        if after.inode.looks_like(&file.inode) {
            *file = after;
        }
        Ok(is_same)
    }

    /// Call `act` with the folder of `path` and its last name.
    fn change<T>(&self, path: &BucketPath, act: impl FnOnce(&Arc<Inode>, &OsStr) -> FsResult<T>) -> FsResult<T> {
        ignoring_write_protection(|| {
            if let AnyBucket::Lz(archive) = &self.stored {
                archive.prepare_change(path)?;
            }
            let (dir, name) = path.split_last().ok_or(Errno::ISDIR)?;
            let (dir, _) = self.inner.find(&dir)?;
            let done = act(&dir, name)?;
            self.inner.notify_kernel(&dir, name);
            Ok(done)
        })
    }

    /// Set only the modification time of a file or folder.
    ///
    /// # Errors
    /// As utimensat(2); the ledger accepts nothing.
    pub fn set_modified(&self, path: &BucketPath, time_ns: i64) -> FsResult<()> {
        self.change(path, |_, _| {
            let set = SetAttr { mtime: Some(SetTime::At(time_ns)), ..SetAttr::default() };
            set_below(&*self.stored.vfs(), path, set)?;
            self.inner.recorder().attributes_changed(&self.inner.find(path)?.0);
            Ok(())
        })
    }

    fn unchanged(&self, file: &Observed) -> FsResult<Arc<Inode>> {
        let (inode, _) = self.inner.find(&file.found.path)?;
        self.inner.recorder().check_name(Expected::Unchanged(&file.inode), Some((&inode, &inode.writing.lock())))?;
        Ok(inode)
    }

    /// Move a file to a path at which nothing is.
    ///
    /// # Errors
    /// Busy if the file has changed, or something is there; as rename(2).
    pub fn rename(&self, file: &Observed, to: &BucketPath) -> FsResult<()> {
        self.inner.admit_change(false)?;
        let fs = self.inner.vfs();
        self.change(&file.found.path, |old_dir, old_name| {
            self.change(to, |dir, name| {
                self.unchanged(file)?;
                let rename = |flags| fs.rename((old_dir.ino, old_name), (dir.ino, name), flags, NODE);
                match rename(RenameFlags::NOREPLACE) {
                    Err(error) if error.errno() == Errno::EXIST => Err(changed_meanwhile()),
                    // Not every file system has this flag.
                    Err(error) if error.errno() == Errno::INVAL && self.inner.inspect(to)?.is_none() => {
                        rename(RenameFlags::empty())
                    }
                    moved => moved,
                }
            })
        })
    }

    /// Remove a file, a link or an empty folder.
    ///
    /// # Errors
    /// Busy if a file has changed; as unlink(2) and rmdir(2).
    pub fn remove(&self, old: &Observed) -> FsResult<()> {
        let path = &old.found.path;
        if old.found.kind == FoundKind::Directory {
            return ignoring_write_protection(|| self.stored.remove_dir(path));
        }
        self.inner.admit_change(true)?;
        let expected = Expected::Unchanged(&old.inode);
        self.change(path, |dir, name| self.inner.vfs().remove_in(dir, name, Cause::Put, expected)).map(drop)
    }

    /// Record the removal of something that the ledger has, and the backing lacks.
    ///
    /// # Errors
    /// Busy if something is there now; the ledger accepts nothing.
    pub fn record_removal(&self, path: &BucketPath) -> FsResult<()> {
        if self.stored.inspect(path)?.is_some() {
            return Err(changed_meanwhile());
        }
        match self.stored.accept(path) {
            // It has gone with its folder.
            Err(error) if error.errno() == Errno::NOENT => Ok(()),
            accepted => accepted.map(drop),
        }
    }
}
