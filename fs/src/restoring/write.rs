//! Writes one recorded entry into a bucket, for a restore, a repair, a rescue or a copy.

use super::{Observed, Restoring};
use crate::any_bucket::AnyBucket;
use crate::bucket::{Applied, Kept, Metadata};
use crate::change::Cause;
use crate::error::FsResult;
use crate::inode::Inode;
use crate::manifest::Special;
use crate::packs::{Entry, Packs};
use crate::path::BucketPath;
use crate::recorder::{Expected, changed_meanwhile};
use crate::stat::Kind;
use crate::vfs::{Attr, Caller, NODE, ReadFs, Vfs};
use rustix::io::Errno;
use std::cell::Cell;
use std::ffi::OsStr;
use std::io::Read;
use std::os::fd::AsFd;
use std::path::Path;
use std::sync::Arc;

/// What an entry is made of. Each hash is the BLAKE3 that the content must have.
pub enum Source<'a> {
    /// A verified content. Its zeros become holes.
    Bytes(&'a mut dyn Read),
    /// A content of this size in the packs. It is read only once. Its recorded SHA-256, if given, is not computed again.
    Packs(&'a Arc<Packs>, u64, [u8; 32], Option<[u8; 32]>),
    /// A file outside the bucket, which is moved in and replaces any file.
    Moved(&'a Path, [u8; 32]),
    /// A hard link to the file at this path, which keeps its metadata.
    Link(&'a BucketPath, [u8; 32]),
    /// A symbolic link with this target.
    Symlink(&'a [u8]),
    /// An empty folder.
    Folder,
    /// A pipe or a device.
    Special(&'a Special),
    /// What is at the path stays, and only gets the metadata.
    Present,
}

/// What may be at the path.
#[derive(Debug, Clone, Copy)]
pub enum Replacing<'a> {
    /// The path must be free.
    Nothing,
    /// Whatever is there, except a folder.
    Anything,
    /// Only this, and only if it has not changed.
    Unchanged(&'a Observed),
}

impl<'a> From<Option<&'a Observed>> for Replacing<'a> {
    fn from(observed: Option<&'a Observed>) -> Self {
        observed.map_or(Replacing::Nothing, Replacing::Unchanged)
    }
}

impl<'a> Replacing<'a> {
    fn expected(self) -> Expected<'a> {
        match self {
            Replacing::Nothing => Expected::Nothing,
            Replacing::Anything => Expected::Anything,
            Replacing::Unchanged(observed) => Expected::Unchanged(&observed.inode),
        }
    }
}

impl Restoring {
    /// Write an entry with its metadata, in a folder that exists. A file gets its name when it has both.
    ///
    /// # Errors
    /// Busy if the path does not have what `replacing` says; [`crate::FsError::Damaged`] for another content; the error of a system
    /// call; the ledger accepts nothing.
    pub fn write(
        &self,
        path: &BucketPath,
        source: Source<'_>,
        metadata: &Metadata,
        replacing: Replacing<'_>,
    ) -> FsResult<Applied> {
        self.inner.admit_change(false)?;
        let fs = self.inner.vfs();
        let is_root = rustix::process::geteuid().is_root();
        let owner = if is_root { Caller { uid: metadata.uid, gid: metadata.gid, ..NODE } } else { NODE };

        let inode = match source {
            Source::Bytes(data) => return self.write_file(path, (data, None), metadata, replacing),
            Source::Packs(packs, size, blake3, sha256) => {
                let data = &mut packs.read_unchecked(size, blake3)?;
                return self.write_file(path, (data, Some(Kept { blake3, sha256 })), metadata, replacing);
            }
            Source::Link(other, blake3) => {
                if self.inner.known_content(other)?.is_none_or(|hashes| hashes.blake3 != blake3) {
                    return Err(changed_meanwhile());
                }
                let (file, _) = self.inner.find(other)?;
                self.make(path, replacing, |dir, name| fs.link(file.ino, dir.ino, name, NODE))?;
                self.inner.recorder().attributes_changed(&file);
                return Ok(Applied::default());
            }
            Source::Moved(file, blake3) => {
                self.inner.move_in(file, path, &blake3)?;
                self.inner.find(path)?.0
            }
            Source::Symlink(target) => {
                self.make(path, replacing, |dir, name| fs.make_symlink(dir.ino, name, target, owner, self.mark))?
            }
            // It is still empty when it gets its group and its ACL.
            Source::Folder => self.make(path, replacing, |dir, name| fs.mkdir(dir.ino, name, metadata.mode, owner))?,
            Source::Special(Special { file_type, device, .. }) => self
                .make(path, replacing, |dir, name| fs.mknod(dir.ino, name, file_type & libc::S_IFMT, *device, NODE))?,
            Source::Present => self.present(path, replacing)?,
        };
        self.inner.give(&inode, metadata, self.closing)
    }

    /// As [`Restoring::write`], if a content is kept as the very file that the bucket has lost. That moves back, and so needs no room.
    /// Returns `None` if the content must be written.
    ///
    /// # Errors
    /// As there.
    pub fn move_back(
        &self,
        path: &BucketPath,
        (size, blake3): (u64, [u8; 32]),
        metadata: &Metadata,
        replacing: Replacing<'_>,
    ) -> FsResult<Option<Applied>> {
        self.inner.admit_change(false)?;
        let applied = Cell::new(Applied::default());
        let content = (Entry { id: blake3, size }, self.mark);

        let is_back = self.change(path, |dir, name| {
            self.inner.take_back((dir, name), content, replacing.expected(), &|file| {
                applied.set(self.inner.recorder().give(file.as_fd(), metadata, self.closing)?);
                Ok(())
            })
        })?;
        Ok(is_back.then(|| applied.get()))
    }

    fn write_file(
        &self,
        path: &BucketPath,
        content: (&mut dyn Read, Option<Kept>),
        metadata: &Metadata,
        replacing: Replacing<'_>,
    ) -> FsResult<Applied> {
        let applied = Cell::new(Applied::default());
        self.change(path, |dir, name| {
            self.inner.put_recorded((dir, name), content, self.mark, replacing.expected(), &|file| {
                applied.set(self.inner.recorder().give(file.as_fd(), metadata, self.closing)?);
                Ok(())
            })
        })?;
        Ok(applied.get())
    }

    /// Free a name, and let `create` make something there.
    fn make(
        &self,
        path: &BucketPath,
        replacing: Replacing<'_>,
        create: impl FnOnce(&Arc<Inode>, &OsStr) -> FsResult<Attr>,
    ) -> FsResult<Arc<Inode>> {
        let fs = self.inner.vfs();
        self.change(path, |dir, name| {
            if !matches!(replacing, Replacing::Nothing) {
                match fs.remove_in(dir, name, Cause::Put, replacing.expected()) {
                    Err(error) if error.errno() == Errno::NOENT => {}
                    removed => _ = removed?,
                }
            }

            let made = create(dir, name)?;
            let inode = self.inner.recorder().inodes.get(made.ino);
            // The kernel did not look this name up, so drop its reference.
            fs.forget(made.ino, 1);
            inode
        })
    }

    fn present(&self, path: &BucketPath, replacing: Replacing<'_>) -> FsResult<Arc<Inode>> {
        if let AnyBucket::Lz(archive) = &self.stored {
            archive.prepare_change(path)?;
        }
        let inode = match replacing {
            Replacing::Unchanged(file) => self.unchanged(file)?,
            Replacing::Nothing | Replacing::Anything => self.inner.find(path)?.0,
        };

        if inode.kind == Kind::Directory {
            self.inner.recognize(path)?;
        }
        Ok(inode)
    }
}
