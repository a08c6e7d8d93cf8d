//! Moves contents into a bucket, out of it, and between its names, without copying their bytes. A copy of a bucket needs that.

use super::LoopbackBucket;
use crate::change::Mark;
use crate::error::{FsError, FsResult};
use crate::intent::Intent;
use crate::loopback::Access;
use crate::owner_access::changing;
use crate::path::BucketPath;
use crate::procfs::through_procfs;
use crate::recorder::Expected;
use crate::sparse;
use crate::stat::Id;
use crate::table;
use crate::vfs::NODE;
use rustix::fs::{AtFlags, CWD, Mode, OFlags};
use rustix::io::Errno;
use std::ffi::OsStr;
use std::fs::{File, Permissions};
use std::os::fd::{AsFd, BorrowedFd};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::Path;

/// Give `file` a name in `dir`. The name gets a copy where it can be no hard link, and if the file has other names already,
/// because those might be outside the bucket.
fn link_or_copy(file: &File, dir: BorrowedFd<'_>, name: &OsStr) -> FsResult<()> {
    let link = |from: &Path| rustix::fs::linkat(CWD, from, dir, name, AtFlags::SYMLINK_FOLLOW);
    match if file.metadata()?.nlink() > 1 { Err(Errno::MLINK) } else { through_procfs(file, link) } {
        Err(Errno::XDEV | Errno::PERM | Errno::MLINK | Errno::OPNOTSUPP) => {}
        linked => return Ok(linked?),
    }
    let flags = OFlags::WRONLY | OFlags::CREATE | OFlags::EXCL | OFlags::CLOEXEC;
    let copy = File::from(rustix::fs::openat(dir, name, flags, Mode::RUSR | Mode::WUSR)?);
    let copied = sparse::copy(file, &copy).and_then(|()| copy.sync_all());
    if copied.is_err() {
        rustix::fs::unlinkat(dir, name, AtFlags::empty())?;
    }
    Ok(copied?)
}

impl LoopbackBucket {
    /// Move the file `source` from outside the bucket to `path`, if it has this BLAKE3 hash. It replaces a file atomically. The
    /// folder must exist.
    ///
    /// # Errors
    /// [`FsError::Damaged`] for another content, or the error of a system call. `source` then stays.
    pub fn move_in(&self, source: &Path, path: &BucketPath, blake3: &[u8; 32]) -> FsResult<()> {
        let (dir, name) = self.place_for(path)?;
        let file = File::open(source).or_else(|_| {
            std::fs::set_permissions(source, Permissions::from_mode(0o600)).and_then(|()| File::open(source))
        })?;
        let hashed = self.recorder.outboards.hash_aside(&file, file.metadata()?.len(), &mut || true)?;
        let hashed = hashed.filter(|hashed| hashed.hashes.blake3 == *blake3);
        let hashed = hashed.ok_or_else(|| FsError::Damaged("the content differs from the recorded content".into()))?;
        let temporary = self.recorder.staged.new_name()?;
        let temporary = &temporary.name;
        let stage = Intent::Stage { at: (dir.id.0, temporary.as_bytes().to_vec()) };
        let (fd, stage) = (dir.fd()?, self.recorder.intents.note(stage, 0, 0)?);
        // The source keeps its name to the end, because a recovery removes the temporary one.
        let linked = changing(&fd, || link_or_copy(&file, fd.as_fd(), temporary));
        let replaced = linked.and_then(|()| {
            self.fs.replace(&dir, temporary, name, vec![stage], (hashed, Mark::None), Expected::Anything)
        });
        let (inode, number) = replaced.inspect_err(|_| self.unstage(&dir, temporary, stage))?;
        self.notify_kernel(&dir, name);
        if number.is_none() {
            self.settled(&inode)?;
        }
        self.fs.change_attributes(&inode, NODE, Access::Same, || Ok(std::fs::remove_file(source)?))?;
        self.recorder.stream.drain()
    }

    /// Give the file at `path` the further name `outside`, unless that exists. The caller is about to remove or replace the file,
    /// and then calls [`LoopbackBucket::forget_if_gone`].
    ///
    /// # Errors
    /// The error of a system call.
    pub fn link_out(&self, path: &BucketPath, outside: &Path) -> FsResult<()> {
        if outside.exists() {
            return Ok(());
        }
        // A copy that a crash has cut short must not have the final name.
        let temporary = outside.with_extension("new");
        if temporary.exists() {
            std::fs::remove_file(&temporary)?;
        }
        link_or_copy(&self.open_file(path)?, CWD, temporary.as_os_str())?;
        Ok(std::fs::rename(temporary, outside)?)
    }

    /// Drop the row and the inner hashes of an inode that has no name in the bucket any more.
    ///
    /// # Errors
    /// The error of the sink.
    pub fn forget_if_gone(&self, inode: u64) -> FsResult<()> {
        if let Some(row) = self.recorder.inode_row(Id(inode))?.filter(|row| row.links.is_empty()) {
            self.recorder.outboards.forget(inode, row.size);
            self.recorder.note(vec![table::delete(table::inode_key(Id(inode)))], Vec::new());
        }
        Ok(())
    }

    /// The identity of the inode at `path`, and the number of its names.
    ///
    /// # Errors
    /// `ENOENT`.
    pub fn inode_at(&self, path: &BucketPath) -> FsResult<(u64, u32)> {
        self.find(path).map(|(inode, stat)| (inode.id.0, stat.nlink))
    }

    /// At most `most` paths that the inode has now, as far as the table knows them.
    ///
    /// # Errors
    /// The error of the sink or the backing.
    pub fn paths_of(&self, inode: u64, most: usize) -> FsResult<Vec<BucketPath>> {
        let mut paths = Vec::new();
        for (dir, name) in self.recorder.inode_row(Id(inode))?.map_or_else(Vec::new, |row| row.links) {
            let Some(dir) = self.recorder.dir_by_rows(Id(dir))? else { continue };
            let path = self.recorder.recorded_path(&dir, OsStr::from_bytes(&name))?;
            paths.extend(path.filter(|path| self.inode_at(path).is_ok_and(|(found, _)| found == inode)));
            if paths.len() == most {
                break;
            }
        }
        Ok(paths)
    }
}
