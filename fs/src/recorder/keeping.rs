//! Keeps a recorded content that is about to be destroyed, unless the packs have it.
//!
//! A file that loses its last name is linked, which costs no room. Any other shares its blocks if the file system can, or is copied.
//! A content that cannot be kept needs no notice, because whoever follows the log finds that it is missing.
//!
//! A hard link changes with its file, so the mount refuses writes to a removed file that is kept as a loose file. A crash may
//! leave a link to a present file, and each claim removes such a link.

use super::Recorder;
use crate::error::{FsError, FsResult};
use crate::inode::{Inode, LARGE_BYTES, Writing};
use crate::packs::{Claim, Entry, Need, Packs};
use crate::stat::{Kind, Stat};
use crate::table::InodeRow;
use rustix::fs::{Mode, OFlags};
use rustix::io::Errno;
use std::ffi::OsStr;
use std::fs::File;
use std::io::Seek;
use std::os::fd::{AsFd, OwnedFd};
use std::sync::Arc;

/// Whether an operation fails if there is no room for the content that it destroys.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Refusal {
    Never,
    IfEstablished,
}

/// Says whether the present content with a BLAKE3 must be kept even if the disk fills up.
type IsEstablished = Box<dyn Fn(&[u8; 32]) -> bool + Send + Sync>;

/// Where a bucket keeps what it loses.
pub(crate) struct Shelf {
    pub(crate) packs: Arc<Packs>,
    pub(crate) is_established: IsEstablished,
}

impl std::fmt::Debug for Shelf {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Shelf").finish_non_exhaustive()
    }
}

/// The content that the table has for a file.
pub(super) struct Recorded {
    pub(super) content: Entry,
    row: InodeRow,
}

/// The content of a file whose name is being removed.
pub(super) struct Leaving {
    packs: Arc<Packs>,
    content: Entry,
    is_linked: bool,
    _claim: Option<Claim>,
}

impl Leaving {
    /// The file had these attributes before.
    pub(super) fn finish(self, inode: &Inode, before: &Stat, is_removed: bool) {
        if !self.is_linked {
            return;
        }
        if !is_removed {
            // The next claim tries again.
            drop(self.packs.release_loose(self.content, before));
        } else if before.nlink == 1 {
            inode.give_away();
        }
    }
}

/// An operation must work even if its content cannot be read or stored.
fn tolerating<T>(inode: &Inode, kept: FsResult<Option<T>>) -> Option<T> {
    kept.inspect_err(|error| tracing::warn!(ino = inode.ino.0, %error, "a replaced content is not kept")).ok()?
}

impl Recorder {
    /// `None` if the bucket keeps no replaced contents.
    pub(crate) fn packs_for_replaced(&self) -> Option<Arc<Packs>> {
        self.shelf.get().map(|shelf| Arc::clone(&shelf.packs)).filter(|packs| packs.keeps_replaced())
    }

    /// `None` if the file has none that must be kept.
    fn recorded_content(&self, inode: &Inode) -> FsResult<Option<Recorded>> {
        if self.is_excluded(inode) {
            return Ok(None);
        }
        let Some(row) = self.inode_row(inode.id)?.filter(|row| row.size > 0 && !row.differs()) else { return Ok(None) };
        let content = row.content.hashes().map(|hashes| Entry { id: hashes.blake3, size: row.size });
        Ok(content.map(|content| Recorded { content, row }))
    }

    /// The recorded content of a file with these attributes, unless the bucket has that file under another name too.
    pub(super) fn leaving_content(&self, inode: &Inode, stat: &Stat) -> FsResult<Option<Recorded>> {
        Ok(self.recorded_content(inode)?.filter(|recorded| stat.nlink == 1 || recorded.row.links.len() <= 1))
    }

    /// Whether a file certainly has its recorded content, and no program can write it.
    pub(super) fn is_at_rest_with(
        &self,
        (inode, stat, writing): (&Inode, &Stat, &Writing),
        recorded: &Recorded,
    ) -> FsResult<bool> {
        if writing.writers > 0 || writing.refused {
            return Ok(false);
        }
        if writing.dirty.is_none() {
            return Ok(recorded.row.matches(stat));
        }
        Ok(self.idle(inode, writing)?.is_some_and(|idle| recorded.row.matches(&idle.stat)))
    }

    /// Whether a file with these attributes can become a loose file. Where other programs use the backing, they could change it
    /// through another name.
    pub(crate) fn can_link(&self, packs: &Packs, stat: &Stat) -> bool {
        let user = rustix::process::geteuid();
        let may_link = user.is_root() || user.as_raw() == stat.uid;
        let is_private = stat.nlink == 1 || !self.shared;
        may_link && is_private && self.is_beside(packs, stat)
    }

    /// Whether a link can lead from a file with these attributes to the packs, and back.
    pub(crate) fn is_beside(&self, packs: &Packs, stat: &Stat) -> bool {
        let disk = self.linkable_disk.get_or_init(|| {
            let root = self.linkable_dir(self.inodes.root()).ok()?;
            packs.disk_if_mounted_with(root.as_fd())
        });
        self.behind.get().is_none() && *disk == Some(stat.dev)
    }

    /// A directory of the backing in the mount that everybody sees, because no link leads out of a private one.
    pub(crate) fn linkable_dir(&self, dir: &Arc<Inode>) -> FsResult<Arc<OwnedFd>> {
        let Some(root) = self.public_root.get() else { return dir.fd() };
        let path = [b"./", self.dir_path(dir)?.as_bytes()].concat();
        let found = rustix::fs::openat(root, path, OFlags::PATH | OFlags::DIRECTORY | OFlags::CLOEXEC, Mode::empty())?;
        if dir.is(&Stat::of_fd(&found)?) { Ok(Arc::new(found)) } else { Err(Errno::STALE.into()) }
    }

    /// Keep the content of a file that is about to lose the name `at`. The caller holds the namespace lock, and `writing`.
    pub(super) fn keep_leaving(
        &self,
        (inode, stat, writing): (&Arc<Inode>, &Stat, &Writing),
        (dir, name): (&Arc<Inode>, &OsStr),
    ) -> Option<Leaving> {
        let packs = self.packs_for_replaced().filter(|_| inode.kind == Kind::File)?;
        let keep = || -> FsResult<Option<Leaving>> {
            let Some(recorded) = self.leaving_content(inode, stat)? else { return Ok(None) };
            let content = recorded.content;
            let claim = packs.claim(content, stat)?;
            let leaving = |is_linked, claim| Leaving { packs: Arc::clone(&packs), content, is_linked, _claim: claim };
            if claim.is_kept {
                return Ok(Some(leaving(false, Some(claim))));
            }

            let may_link = self.can_link(&packs, stat) && self.may_be_loose(&packs, inode, content);
            if may_link && self.is_at_rest_with((inode, stat, writing), &recorded)? {
                match self.linkable_dir(dir).and_then(|dir| packs.link((dir.as_fd(), name), stat, content)) {
                    Ok(()) => return Ok(Some(leaving(true, Some(claim)))),
                    Err(error) => tracing::debug!(ino = inode.ino.0, %error, "a removed file is copied"),
                }
            }
            let copied = self.copy_content(&packs, inode, inode.reader()?, content, Refusal::Never)?;
            Ok(Some(leaving(false, copied)))
        };
        tolerating(inode, keep())
    }

    /// Keep the recorded content of a file. The caller holds no lock.
    ///
    /// # Errors
    /// `ENOSPC` as `refusal` says.
    pub(super) fn keep_recorded(&self, inode: &Arc<Inode>, refusal: Refusal) -> FsResult<Option<Claim>> {
        let Some(packs) = self.packs_for_replaced().filter(|_| inode.kind == Kind::File) else { return Ok(None) };
        // A second writer waits for the same copy.
        let _one_at_a_time = inode.edits().examining.lock();

        let unkept = || -> FsResult<Option<(Recorded, Claim)>> {
            let Some(recorded) = self.recorded_content(inode)? else { return Ok(None) };
            let claim = packs.claim(recorded.content, &inode.stat()?)?;
            Ok(Some((recorded, claim)))
        };
        let Some((Recorded { content, .. }, claim)) = tolerating(inode, unkept()) else { return Ok(None) };
        if claim.is_kept || inode.edits().state.lock().is_keeping(content) {
            return Ok(Some(claim));
        }

        let Some(file) = tolerating(inode, self.open_to_examine(inode).map(Some)) else { return Ok(None) };
        if self.share_blocks(&packs, inode, &file, content).is_ok() {
            return Ok(Some(claim));
        }
        match self.copy_content(&packs, inode, file, content, refusal) {
            Err(error) if error.errno() == Errno::NOSPC => Err(error),
            copied => Ok(tolerating(inode, copied)),
        }
    }

    /// Nothing is hashed, so the times must show that the file has its recorded content.
    fn share_blocks(&self, packs: &Packs, inode: &Inode, file: &File, content: Entry) -> FsResult<()> {
        let stat = Stat::of_fd(file)?;
        let is_unchanged = self.inode_row(inode.id)?.is_some_and(|row| row.matches(&stat));
        if !is_unchanged || self.behind.get().is_some() || !self.may_be_loose(packs, inode, content) {
            return Err(Errno::OPNOTSUPP.into());
        }
        packs.reflink(file, content)
    }

    /// Copy a content into the packs, or begin that. Returns `None` if it has no room.
    ///
    /// # Errors
    /// `ENOSPC` only as `refusal` says.
    fn copy_content(
        &self,
        packs: &Arc<Packs>,
        inode: &Arc<Inode>,
        mut file: File,
        content: Entry,
        refusal: Refusal,
    ) -> FsResult<Option<Claim>> {
        let is_large = content.size > LARGE_BYTES;
        // The stage of an archive changes its files without an edit, so a view cannot follow them.
        if is_large && self.behind.get().is_none() {
            self.keep_by_view(packs, inode, file, content);
            return Ok(None);
        }

        let mut copy = |need| {
            file.rewind()?;
            match packs.copy(&mut file, content, need) {
                Err(error) if matches!(error.errno(), Errno::NOSPC | Errno::DQUOT) => Ok(None),
                copied => copied.map(Some),
            }
        };
        if let Some(claim) = copy(Need::Version)? {
            return Ok(Some(claim));
        }
        if !self.may_fill_disk_for(packs, inode, content) {
            return Ok(None);
        }

        match copy(Need::Established)? {
            None if refusal == Refusal::IfEstablished && !is_large => {
                Err(FsError::os("no room to keep the content that would be overwritten", Errno::NOSPC))
            }
            claim => Ok(claim),
        }
    }

    /// On another disk, the user could make no room by deleting files, and would not expect a write to fail.
    pub(super) fn may_fill_disk_for(&self, packs: &Packs, inode: &Inode, content: Entry) -> bool {
        let is_established = || self.shelf.get().is_some_and(|shelf| (shelf.is_established)(&content.id));
        packs.may_fill_disk() && packs.disk() == Some(inode.backing.0) && is_established()
    }

    /// Whether the limits allow a loose file of this content.
    pub(super) fn may_be_loose(&self, packs: &Packs, inode: &Inode, content: Entry) -> bool {
        packs.has_room_for_loose(content.size) || self.may_fill_disk_for(packs, inode, content)
    }
}
