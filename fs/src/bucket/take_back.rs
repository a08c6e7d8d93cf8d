//! Moves a loose file back into its bucket. That needs no room, however large the file is.

use super::LoopbackBucket;
use crate::change::Mark;
use crate::content::hash_by;
use crate::error::FsResult;
use crate::inode::Inode;
use crate::intent::Intent;
use crate::loopback::Access;
use crate::owner_access::changing;
use crate::packs::Entry;
use crate::path::BucketPath;
use crate::recorder::{Expected, Shelf};
use crate::stat::Stat;
use crate::vfs::NODE;
use std::ffi::OsStr;
use std::fs::File;
use std::os::fd::{AsFd, OwnedFd};
use std::os::unix::ffi::OsStrExt;
use std::sync::Arc;

impl LoopbackBucket {
    /// Whether the file at `path` would be kept by a link if it were removed or replaced now.
    pub(crate) fn can_link(&self, path: &BucketPath) -> bool {
        let Some(packs) = self.recorder.packs_for_replaced() else { return false };
        // A file that cannot be found cannot be kept.
        self.find(path)
            .is_ok_and(|(_, stat)| self.recorder.can_link(&packs, &stat) && packs.has_room_for_loose(stat.size))
    }

    /// As [`LoopbackBucket::put_recorded`], with the loose file of a content. Returns false if that must be copied instead, which also
    /// reports any damage.
    pub(crate) fn take_back(
        &self,
        (dir, name): (&Arc<Inode>, &OsStr),
        (content, mark): (Entry, Mark),
        expected: Expected<'_>,
        finish: &dyn Fn(&File) -> FsResult<()>,
    ) -> FsResult<bool> {
        let recorder = &self.recorder;
        let Some(Shelf { packs, .. }) = recorder.shelf.get() else { return Ok(false) };
        let Some(file) = packs.open_loose(content)? else { return Ok(false) };
        let stat = Stat::of_fd(&file)?;
        // A program may still have the removed file open.
        let is_in_use = stat.nlink > 1 || recorder.inodes.find(recorder.inodes.ino_of(&stat)).is_some();
        if is_in_use || !recorder.is_beside(packs, &stat) {
            return Ok(false);
        }

        let hashed = hash_by(recorder.outboards.hashing_unkept(&file, stat.size)?, &file, stat.size, &mut || true);
        let Some(hashed) = hashed.ok().flatten().filter(|hashed| hashed.hashes.blake3 == content.id) else {
            return Ok(false);
        };
        if finish(&file).is_err() {
            return Ok(false);
        }

        let temporary = recorder.staged.new_name()?;
        let temporary = &temporary.name;
        let stage = recorder.intents.note(Intent::Stage { at: (dir.id.0, temporary.as_bytes().to_vec()) }, 0, 0)?;
        // The loose file keeps its name to the end, because a recovery removes the temporary one.
        let link = |fd: Arc<OwnedFd>| changing(&fd, || packs.link_back(content, (fd.as_fd(), temporary)));
        if recorder.linkable_dir(dir).and_then(link).is_err() {
            self.unstage(dir, temporary, stage);
            return Ok(false);
        }

        let replaced = self.fs.replace(dir, temporary, name, vec![stage], (hashed, mark), expected);
        let (inode, number) = replaced.inspect_err(|_| self.unstage(dir, temporary, stage))?;
        self.notify_kernel(dir, name);
        if number.is_none() {
            self.settled(&inode)?;
        }
        self.fs.change_attributes(&inode, NODE, Access::Same, || packs.release_loose(content, &stat).map(drop))?;
        recorder.attributes_changed(&inode);
        Ok(true)
    }
}
