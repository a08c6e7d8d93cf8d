//! The folder below a mount. It stays open, because no path leads to it while it is covered.

use rustix::fs::{AtFlags, Dir, FileType, IFlags, Mode, chmodat, ioctl_getflags, ioctl_setflags, renameat, statat};
use std::ffi::{OsStr, OsString};
use std::fs::{DirBuilder, File, Permissions};
use std::io;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::{DirBuilderExt, MetadataExt, OpenOptionsExt, PermissionsExt};
use std::path::Path;

const OWNER_WRITES: u32 = 0o200;

#[derive(Debug)]
pub(crate) struct BareFolder(File);

impl BareFolder {
    pub(crate) fn open(path: &Path) -> io::Result<BareFolder> {
        File::options().read(true).custom_flags(libc::O_DIRECTORY | libc::O_NOFOLLOW).open(path).map(BareFolder)
    }

    pub(crate) fn inode(&self) -> io::Result<u64> {
        Ok(self.0.metadata()?.ino())
    }

    pub(crate) fn is_at(&self, path: &Path) -> io::Result<bool> {
        let own = self.0.metadata()?;
        let found = path.metadata()?;
        Ok(own.dev() == found.dev() && own.ino() == found.ino())
    }

    pub(crate) fn mode(&self) -> io::Result<u32> {
        Ok(self.0.metadata()?.mode() & 0o7777)
    }

    pub(crate) fn set_mode(&self, mode: u32) -> io::Result<()> {
        if self.mode()? == mode { Ok(()) } else { self.0.set_permissions(Permissions::from_mode(mode)) }
    }

    /// The sorted names in it.
    pub(crate) fn entries(&self) -> io::Result<Vec<OsString>> {
        let mut names = Vec::new();
        for entry in Dir::read_from(&self.0)? {
            let name = OsStr::from_bytes(entry?.file_name().to_bytes()).to_owned();
            if name != "." && name != ".." {
                names.push(name);
            }
        }
        names.sort();
        Ok(names)
    }

    /// Move all entries into a new, private folder. A rename also keeps what a program still writes into an open file.
    pub(crate) fn move_entries(&self, to: &Path) -> io::Result<()> {
        DirBuilder::new().mode(0o700).create(to)?;
        let to = BareFolder::open(to)?;
        for name in self.entries()? {
            let mode = statat(&self.0, &name, AtFlags::SYMLINK_NOFOLLOW)?.st_mode;
            if FileType::from_raw_mode(mode).is_dir()
                && mode & OWNER_WRITES == 0
                && !rustix::process::geteuid().is_root()
            {
                // Moving a folder changes its entry `..`.
                chmodat(&self.0, &name, Mode::from_raw_mode(mode | OWNER_WRITES), AtFlags::empty())?;
            }
            renameat(&self.0, &name, &to.0, &name)?;
        }
        to.0.sync_all()
    }

    /// Run `work` while this process may write to the folder, as fusermount3 demands.
    pub(crate) fn while_writable<T>(&self, work: impl FnOnce() -> T) -> T {
        let mode = match self.mode() {
            Ok(mode) if !rustix::process::geteuid().is_root() && self.set_mode(mode | OWNER_WRITES).is_ok() => mode,
            // If a permission is missing, the work reports it.
            _ => return work(),
        };

        let result = work();
        if let Err(error) = self.set_mode(mode) {
            tracing::warn!(%error, "a mountpoint stays writable");
        }
        result
    }

    /// Run short `work` while even root cannot write to the folder, if this process and the file system can arrange that.
    pub(crate) fn while_immutable<T>(&self, work: impl FnOnce() -> T) -> T {
        let flags = match ioctl_getflags(&self.0) {
            Ok(flags) if ioctl_setflags(&self.0, flags | IFlags::IMMUTABLE).is_ok() => flags,
            _ => return work(),
        };

        let result = work();
        if let Err(error) = ioctl_setflags(&self.0, flags) {
            tracing::warn!(%error, "a mountpoint stays immutable");
        }
        result
    }
}
