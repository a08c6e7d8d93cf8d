//! The mount opens only what is recorded at that place. No cipher finds a file that was put back as it was earlier, two files that
//! changed their places, or a folder that was moved to where somebody else may read it. The bucket's table does.

use super::fs::SealedFs;
use crate::change::Hashes;
use crate::error::{FsError, FsResult};
use crate::inode::{Inode, Name};
use crate::path::BucketPath;
use crate::recorder::Recorder;
use crate::stat::{Id, Kind, Stat};
use crate::table::{InodeRow, Settled};
use crate::vfs::Ino;
use rustix::fs::OFlags;
use rustix::io::Errno;
use std::ffi::OsStr;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::Ordering;

/// The file with the identity of the folder that the bucket's table describes.
const TOP: &str = "top";

fn foreign(what: &str) -> FsError {
    FsError::os(format!("{what} is not the one that is recorded there"), Errno::IO)
}

impl SealedFs {
    /// Refuse a directory or symbolic link that is not the one recorded as `name` in `parent`.
    ///
    /// # Errors
    /// `EIO`.
    pub(super) fn expect_known_name(&self, parent: Ino, name: &OsStr, ino: Ino) -> FsResult<()> {
        let inodes = &self.recorder.inodes;
        let (parent, inode) = (inodes.get(parent)?, inodes.get(ino)?);
        match self.recorder.name_row(parent.id, name)? {
            Some(row) if row.id == inode.id.0 => Ok(()),
            // It was made for a file that is being stored, and is recorded together with that.
            None if inode.is_implied.load(Ordering::Acquire) => Ok(()),
            _ => Err(foreign("the folder or symbolic link")),
        }
    }

    /// Refuse a file that is not as it was left here. One that was touched or restored is compared with its recorded hash.
    ///
    /// # Errors
    /// `EIO`.
    pub(super) fn expect_known_content(&self, ino: Ino) -> FsResult<()> {
        let inode = self.recorder.inodes.get(ino)?;
        // A program writes it through the mount, or did so a moment ago.
        if inode.kind != Kind::File || inode.writing.lock().dirty.is_some() {
            return Ok(());
        }
        let (stat, row) = (inode.stat()?, self.recorder.inode_row(inode.id)?);
        if row.is_some_and(|row| row.matches(&stat)) || inode.writing.lock().dirty.is_some() {
            return Ok(());
        }
        let recorded = self.recorded_content(&inode, &stat)?;
        let file = inode.open(OFlags::RDONLY | OFlags::NONBLOCK)?;
        let found = self.recorder.outboards.hash_again(&file, stat.size)?.map(|found| found.hashes);
        // While the bucket was a locked copy, the second hash was another one.
        let is_same = |recorded: &Hashes| found.is_some_and(|found| found.blake3 == recorded.blake3);
        let Some((name, hashes)) = recorded.into_iter().find(|(_, hashes)| is_same(hashes)) else {
            return Err(foreign("the file"));
        };
        let path = self.recorder.path(&name.parent, &name.name)?;
        self.recorder.recognize(&self.recorder.lock_names(), &path, Some((&stat, &hashes)))
    }

    /// The names of a file, with the content that is recorded for each, of this size and with these permission bits.
    fn recorded_content(&self, inode: &Arc<Inode>, stat: &Stat) -> FsResult<Vec<(Name, Hashes)>> {
        let mut recorded = Vec::new();
        for name in inode.names() {
            // A name that it had earlier may be another file's now.
            if !name.holds(inode)? {
                continue;
            }
            let Some(row) = self.recorder.name_row(name.parent.id, &name.name)? else { continue };
            if let Some(InodeRow { size, mode, content: Settled::Hashed { hashes, .. }, .. }) =
                self.recorder.inode_row(Id(row.id))?
                && (size, mode) == (stat.size, stat.mode)
            {
                recorded.push((name, hashes));
            }
        }
        Ok(recorded)
    }
}

/// Recognize the folders and symbolic links of a backing that was restored from a copy, if it is one: they have the recorded names,
/// and are other ones now. Files are compared when they are opened.
///
/// # Errors
/// A folder cannot be read.
pub(super) fn recognize_copy(recorder: &Recorder, state: &Path) -> FsResult<()> {
    let top = recorder.inodes.root().stat()?;
    let top = Id::of(top.ino, top.btime_ns).0.to_le_bytes();
    let path = state.join(TOP);
    match std::fs::read(&path) {
        Ok(known) if known == top => return Ok(()),
        Ok(_) => {
            tracing::info!("the folder is a copy: recognizing what is in it");
            recognize_below(recorder)?;
        }
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => {}
        Err(error) => return Err(error.into()),
    }
    Ok(std::fs::write(path, top)?)
}

fn recognize_below(recorder: &Recorder) -> FsResult<()> {
    let mut folders = vec![(BucketPath::ROOT, recorder.inodes.root().clone())];
    while let Some((path, folder)) = folders.pop() {
        for name in crate::listing::names_in(&folder)? {
            let (inode, _) = recorder.inodes.open_name(&folder, &name)?;
            if !matches!(inode.kind, Kind::Directory | Kind::Symlink) {
                continue;
            }
            let Ok(path) = path.join(&name) else { continue };
            recorder.recognize(&recorder.lock_names(), &path, None)?;
            if inode.kind == Kind::Directory {
                folders.push((path, inode));
            }
        }
    }
    Ok(())
}
