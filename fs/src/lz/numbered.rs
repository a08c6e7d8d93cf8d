//! The file system of an archive as the kernel sees it. Inode numbers and change times stay the same in every session.

use super::fs::StageFs;
use super::stage::Stage;
use crate::error::{FsError, FsResult};
use crate::stat::Stat;
use crate::vfs::{Attr, Caller, CopyRange, Dirent, Fh, Ino, Kernel, Opened, ReadFs, SetAttr, StatFs, Vfs};
use parking_lot::Mutex;
use rustix::fs::{FallocateFlags, RenameFlags, XattrFlags};
use rustix::io::Errno;
use std::collections::HashMap;
use std::ffi::OsStr;
use std::ops::ControlFlow;
use std::sync::{Arc, Weak};

/// An archive that programs read and write as a folder.
#[derive(Debug)]
pub struct LzFs {
    inner: StageFs,
    stage: Arc<Stage>,
    /// Open directories, by handle.
    dirs: Mutex<HashMap<u64, Ino>>,
}

impl LzFs {
    pub(super) fn new(inner: StageFs, stage: Arc<Stage>) -> Self {
        Self { inner, stage, dirs: Mutex::default() }
    }

    fn inward(&self, number: Ino) -> FsResult<Ino> {
        self.stage.numbers.inward(number).ok_or_else(|| FsError::os("unknown inode", Errno::STALE))
    }

    fn outward(&self, attr: FsResult<Attr>) -> FsResult<Attr> {
        let attr = attr?;
        let id = self.stage.recorder()?.inodes.id_of(&attr.stat);
        Ok(self.stage.numbers.outward(id, attr))
    }

    /// The number of the file at `name` in the directory `dir`, if it still exists.
    fn number_at(&self, dir: Ino, name: &OsStr) -> FsResult<Option<u64>> {
        let inodes = &self.stage.recorder()?.inodes;
        let stat = Stat::of_name_opt(&*inodes.get(dir)?.fd()?, name)?;
        Ok(stat.map(|stat| self.stage.numbers.number(inodes.id_of(&stat))))
    }
}

impl ReadFs for LzFs {
    fn lookup(&self, parent: Ino, name: &OsStr) -> FsResult<Attr> {
        self.outward(self.inner.lookup(self.inward(parent)?, name))
    }
    fn known(&self, ino: Ino, parent: bool) -> FsResult<Attr> {
        self.outward(self.inner.known(self.inward(ino)?, parent))
    }
    fn forget(&self, ino: Ino, lookups: u64) {
        let Ok(inner) = self.inward(ino) else { return };
        self.inner.forget(inner, lookups);
        if let Ok(recorder) = self.stage.recorder() {
            let is_recorded = |id| recorder.inode_row(id).is_ok_and(|row| row.is_some());
            self.stage.numbers.forgotten(ino, |inner, id| !recorder.inodes.is_known(inner) && !is_recorded(id));
        }
    }
    fn getattr(&self, ino: Ino) -> FsResult<Attr> {
        self.outward(self.inner.getattr(self.inward(ino)?))
    }
    fn readlink(&self, ino: Ino) -> FsResult<Vec<u8>> {
        self.inner.readlink(self.inward(ino)?)
    }
    fn open(&self, ino: Ino, flags: i32, who: Caller) -> FsResult<Opened> {
        self.inner.open(self.inward(ino)?, flags, who)
    }
    fn read(&self, fh: Fh, offset: u64, buf: &mut [u8]) -> FsResult<usize> {
        self.inner.read(fh, offset, buf)
    }
    fn flush(&self, fh: Fh) -> FsResult<()> {
        self.inner.flush(fh)
    }
    fn release(&self, fh: Fh) {
        self.inner.release(fh);
    }
    fn lseek(&self, fh: Fh, offset: i64, whence: i32) -> FsResult<i64> {
        self.inner.lseek(fh, offset, whence)
    }
    fn opendir(&self, ino: Ino) -> FsResult<Fh> {
        let dir = self.inward(ino)?;
        let fh = self.inner.opendir(dir)?;
        self.dirs.lock().insert(fh.0, dir);
        Ok(fh)
    }
    fn readdir(&self, fh: Fh, from: u64, visit: &mut dyn FnMut(Dirent<'_>) -> ControlFlow<()>) -> FsResult<()> {
        let dir = self.dirs.lock().get(&fh.0).copied().ok_or(Errno::BADF)?;
        self.inner.readdir(fh, from, &mut |entry| {
            // If the file is gone by now, use the number from the listing.
            let ino = self.number_at(dir, entry.name).ok().flatten().unwrap_or(entry.ino);
            visit(Dirent { ino, ..entry })
        })
    }
    fn releasedir(&self, fh: Fh) {
        self.dirs.lock().remove(&fh.0);
        self.inner.releasedir(fh);
    }
    fn statfs(&self, ino: Ino) -> FsResult<StatFs> {
        self.inner.statfs(self.inward(ino)?)
    }
    fn getxattr(&self, ino: Ino, name: &OsStr) -> FsResult<Vec<u8>> {
        self.inner.getxattr(self.inward(ino)?, name)
    }
    fn listxattr(&self, ino: Ino) -> FsResult<Vec<u8>> {
        self.inner.listxattr(self.inward(ino)?)
    }
}

impl Vfs for LzFs {
    fn create(&self, parent: Ino, name: &OsStr, mode: u32, flags: i32, who: Caller) -> FsResult<(Attr, Opened)> {
        let (attr, opened) = self.inner.create(self.inward(parent)?, name, mode, flags, who)?;
        Ok((self.outward(Ok(attr))?, opened))
    }
    fn tmpfile(&self, parent: Ino, mode: u32, flags: i32, who: Caller) -> FsResult<(Attr, Opened)> {
        let (attr, opened) = self.inner.tmpfile(self.inward(parent)?, mode, flags, who)?;
        Ok((self.outward(Ok(attr))?, opened))
    }
    fn mknod(&self, parent: Ino, name: &OsStr, mode: u32, rdev: u64, who: Caller) -> FsResult<Attr> {
        self.outward(self.inner.mknod(self.inward(parent)?, name, mode, rdev, who))
    }
    fn mkdir(&self, parent: Ino, name: &OsStr, mode: u32, who: Caller) -> FsResult<Attr> {
        self.outward(self.inner.mkdir(self.inward(parent)?, name, mode, who))
    }
    fn symlink(&self, parent: Ino, name: &OsStr, target: &[u8], who: Caller) -> FsResult<Attr> {
        self.outward(self.inner.symlink(self.inward(parent)?, name, target, who))
    }
    fn link(&self, ino: Ino, parent: Ino, name: &OsStr, who: Caller) -> FsResult<Attr> {
        self.outward(self.inner.link(self.inward(ino)?, self.inward(parent)?, name, who))
    }
    fn unlink(&self, parent: Ino, name: &OsStr, who: Caller) -> FsResult<()> {
        self.inner.unlink(self.inward(parent)?, name, who)
    }
    fn rmdir(&self, parent: Ino, name: &OsStr, who: Caller) -> FsResult<()> {
        self.inner.rmdir(self.inward(parent)?, name, who)
    }
    fn rename(&self, from: (Ino, &OsStr), to: (Ino, &OsStr), flags: RenameFlags, who: Caller) -> FsResult<()> {
        self.inner.rename((self.inward(from.0)?, from.1), (self.inward(to.0)?, to.1), flags, who)
    }
    fn setattr(&self, ino: Ino, fh: Option<Fh>, set: SetAttr, who: Caller) -> FsResult<Attr> {
        self.outward(self.inner.setattr(self.inward(ino)?, fh, set, who))
    }
    fn write(&self, fh: Fh, offset: u64, data: &[u8], drop_set_id: bool) -> FsResult<usize> {
        self.inner.write(fh, offset, data, drop_set_id)
    }
    fn append(&self, fh: Fh, expected: u64, data: &[u8], drop_set_id: bool) -> FsResult<usize> {
        self.inner.append(fh, expected, data, drop_set_id)
    }
    fn fsync(&self, fh: Fh, data_only: bool) -> FsResult<()> {
        self.inner.fsync(fh, data_only)
    }
    fn fsyncdir(&self, fh: Fh) -> FsResult<()> {
        self.inner.fsyncdir(fh)
    }
    fn fallocate(&self, fh: Fh, mode: FallocateFlags, offset: u64, len: u64) -> FsResult<()> {
        self.inner.fallocate(fh, mode, offset, len)
    }
    fn copy_file_range(&self, range: CopyRange) -> FsResult<usize> {
        self.inner.copy_file_range(range)
    }
    fn setxattr(&self, ino: Ino, name: &OsStr, value: &[u8], flags: XattrFlags) -> FsResult<()> {
        self.inner.setxattr(self.inward(ino)?, name, value, flags)
    }
    fn removexattr(&self, ino: Ino, name: &OsStr) -> FsResult<()> {
        self.inner.removexattr(self.inward(ino)?, name)
    }
}

/// Notifies the kernel with the numbers that it knows.
#[derive(Debug)]
pub(super) struct NumberedKernel {
    pub(super) kernel: Arc<dyn Kernel>,
    pub(super) stage: Weak<Stage>,
}

impl NumberedKernel {
    fn outward(&self, ino: Ino) -> Option<Ino> {
        let stage = self.stage.upgrade()?;
        let inode = stage.recorder().ok()?.inodes.find(ino)?;
        Some(Ino(stage.numbers.number(inode.id)))
    }
}

impl Kernel for NumberedKernel {
    fn name_changed(&self, dir: Ino, name: &OsStr) {
        if let Some(dir) = self.outward(dir) {
            self.kernel.name_changed(dir, name);
        }
    }
    fn attributes_changed(&self, ino: Ino) {
        if let Some(ino) = self.outward(ino) {
            self.kernel.attributes_changed(ino);
        }
    }
    fn content_changed(&self, ino: Ino) {
        if let Some(ino) = self.outward(ino) {
            self.kernel.content_changed(ino);
        }
    }
    fn is_busy(&self) -> bool {
        self.kernel.is_busy()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::lz::{Archive, LzBucket};
    use crate::{BucketOptions, BucketPath, Durability, MemorySink};
    use std::sync::OnceLock;

    /// A kernel that answers only after the archive has been updated, because it waits for a rename in the mount that waits for
    /// the update.
    #[derive(Debug, Default)]
    struct Waiting {
        bucket: OnceLock<Arc<LzBucket>>,
        names: Mutex<Vec<String>>,
    }

    impl Kernel for Waiting {
        fn name_changed(&self, _dir: Ino, name: &OsStr) {
            self.bucket.get().unwrap().sync().unwrap();
            self.names.lock().push(name.to_str().unwrap().to_owned());
        }
        fn attributes_changed(&self, _ino: Ino) {}
        fn is_busy(&self) -> bool {
            false
        }
    }

    #[test]
    fn the_kernel_is_notified_with_nothing_locked_that_an_update_needs() {
        let dir = tempfile::tempdir().unwrap();
        let backing = dir.path().join("a.zip");
        Archive::create(&backing).unwrap();
        let (state, durability) = (dir.path().join("state"), Durability::Relaxed);
        let options = BucketOptions { backing, state, adopted: true, exclusive: false, read_only: false, durability };
        let (bucket, _) = LzBucket::open(options, Arc::<MemorySink>::default()).unwrap();
        let kernel = Arc::new(Waiting::default());
        kernel.bucket.set(Arc::clone(&bucket)).unwrap();
        bucket.served_to(Some(kernel.clone()));
        let path = |text: &str| BucketPath::new(text).unwrap();
        bucket.make_dir(&path("a"), 0o755).unwrap();
        bucket.rename(&path("a"), &path("b")).unwrap();
        bucket.remove_dir(&path("b")).unwrap();
        assert_eq!(*kernel.names.lock(), ["a", "a", "b", "b"]);
        bucket.served_to(None);
        bucket.close().unwrap();
    }
}
