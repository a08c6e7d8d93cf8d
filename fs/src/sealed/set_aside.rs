//! The folder for bytes that must leave the stored files and that nobody has asked to delete: damaged records, and stray files.

use crate::bucket::BucketOptions;
use crate::descriptors::open_dir;
use crate::error::{FsError, FsResult};
use crate::inode::Inode;
use crate::owner_access::granted;
use crate::path::BucketPath;
use crate::stat::Stat;
use crate::stream::now_us;
use rustix::fs::{CWD, Mode, OFlags, RenameFlags, openat, renameat_with};
use rustix::io::Errno;
use std::ffi::OsString;
use std::os::unix::fs::DirBuilderExt;
use std::path::PathBuf;

/// The folder `set-aside` in the bucket's own folder.
#[derive(Debug)]
pub(super) struct SetAside {
    folder: PathBuf,
    backing: PathBuf,
}

impl SetAside {
    pub(super) fn of(options: &BucketOptions) -> Self {
        Self { folder: options.state.join("set-aside"), backing: options.backing.clone() }
    }

    /// Make a folder for one occasion, named by its time.
    pub(super) fn new_folder(&self) -> FsResult<PathBuf> {
        let folder = self.folder.join(now_us().to_string());
        let made = std::fs::DirBuilder::new().recursive(true).mode(0o700).create(&folder);
        made.map_err(|error| FsError::os(format!("cannot make {}", folder.display()), error))?;
        Ok(folder)
    }

    /// Move `names` here from the directory `inode`, which is at `path`.
    pub(super) fn take(&self, inode: &Inode, path: &BucketPath, names: &[OsString]) -> FsResult<()> {
        // Open it again, because the bucket may reach it through a private mount, which no rename can leave.
        let flags = OFlags::PATH | OFlags::DIRECTORY | OFlags::NOFOLLOW | OFlags::CLOEXEC;
        let mut dir = open_dir(&self.backing)?;
        for name in path.components() {
            dir = granted(&dir, || Ok(openat(&dir, name, flags, Mode::empty())?))?;
        }
        if !inode.is(&Stat::of_fd(&dir)?) {
            return Err(Errno::NOTEMPTY.into());
        }
        let folder = self.new_folder()?;
        for name in names {
            granted(&dir, || Ok(renameat_with(&dir, name, CWD, folder.join(name), RenameFlags::NOREPLACE)?))?;
        }
        tracing::warn!(to = %folder.display(), "stray files were moved out of a folder that is being removed");
        Ok(())
    }
}
