//! Answers to `open` and `create`: whether the kernel reads and writes the file itself.

use super::convert::{code, file_attr, open_flags, through_flags};
use super::passthrough::IoPath;
use super::replies::Adapter;
use crate::error::FsResult;
use crate::vfs::{Attr, Caller, Ino, Opened};
use fuser::{BackingId, Errno, FileHandle, FopenFlags, Generation, ReplyCreate, ReplyOpen};
use std::io;
use std::os::fd::OwnedFd;
use std::sync::Arc;
use std::time::Instant;

impl Adapter {
    pub(super) fn open_file(&self, ino: Ino, flags: i32, who: Caller, reply: ReplyOpen) {
        if self.handles.has_other_mounts() {
            if self.handles.conflicts(ino, flags) {
                return reply.error(Errno::EBUSY);
            }
            // The other mount may have changed the size. An error means that nothing is cached.
            let _not_cached = self.notifier.get().map(|kernel| kernel.inval_inode(fuser::INodeNo(ino.0), -1, 0));
        }

        let claim = match self.running.claim(ino, flags) {
            Ok(claim) => claim,
            Err(error) => return reply.error(error),
        };
        let opened = match self.vfs.open(ino, flags, who) {
            Ok(opened) => opened,
            Err(error) => return reply.error(code(&error)),
        };
        // Another program can change a shared folder through a mapping, which need not change any time.
        let is_cached = opened.backing.is_none() && self.trust.exclusive && !self.trust.immutable;
        let is_as_seen =
            || self.vfs.getattr(ino).is_ok_and(|attr| self.contents.opened(ino, &attr.stat, Instant::now()));
        let kept = if opened.is_unchanged || (is_cached && is_as_seen()) {
            FopenFlags::FOPEN_KEEP_CACHE
        } else {
            FopenFlags::empty()
        };
        let (fh, answer) = (FileHandle(opened.fh.0), open_flags(&self.trust, flags) | kept);
        self.handles.opened(opened.fh, ino, flags);
        let way = self.way(ino, &opened, |fd| reply.open_backing(fd));
        if way.is_ok() {
            claim.opened();
        }
        match way.as_ref().map(Option::as_deref) {
            Ok(Some(IoPath::Through(id))) => reply.opened_passthrough(fh, self.through_flags(flags), id),
            Ok(Some(IoPath::Asking) | None) => reply.opened(fh, answer),
            Err(error) => reply.error(*error),
        }
    }

    /// Answer a request that created a file and opened it with `flags`.
    pub(super) fn created(&self, made: FsResult<(Attr, Opened)>, flags: i32, reply: ReplyCreate) {
        let (attr, opened) = match made {
            Ok(made) => made,
            Err(error) => return reply.error(code(&error)),
        };
        if opened.backing.is_none() {
            self.contents.opened(attr.ino, &attr.stat, Instant::now());
        }
        let (fh, answer) = (FileHandle(opened.fh.0), open_flags(&self.trust, flags));
        // The name and the attributes are cached for the same time. The first write invalidates the attributes anyway.
        let (ttl, file, generation) = (&self.trust.ttl, file_attr(&attr), Generation(attr.generation));
        self.handles.opened(opened.fh, attr.ino, flags);
        let way = self.way(attr.ino, &opened, |fd| reply.open_backing(fd));
        match way.as_ref().map(Option::as_deref) {
            Ok(Some(IoPath::Through(id))) => {
                let answer = self.through_flags(flags);
                reply.created_passthrough(ttl, &file, generation, fh, answer, id);
            }
            Ok(Some(IoPath::Asking) | None) => reply.created(ttl, &file, generation, fh, answer),
            Err(error) => {
                // After an error, the kernel does not hold a lookup.
                self.vfs.forget(attr.ino, 1);
                reply.error(*error);
            }
        }
    }

    /// With snapshots, a writer that joins passthrough readers still sends its writes.
    fn through_flags(&self, flags: i32) -> FopenFlags {
        let has_snapshots = self.recorder.as_ref().is_some_and(|recorder| recorder.snapshots.are_on());
        let must_be_seen = has_snapshots && flags & libc::O_ACCMODE != libc::O_RDONLY;
        through_flags(&self.trust, if must_be_seen { flags | libc::O_DIRECT } else { flags })
    }

    /// How the reads and writes of a new handle are served. `None` if the `Vfs` offers no backing file.
    fn way(
        &self,
        ino: Ino,
        opened: &Opened,
        register: impl Fn(&OwnedFd) -> io::Result<BackingId>,
    ) -> Result<Option<Arc<IoPath>>, Errno> {
        let Some(backing) = &opened.backing else { return Ok(None) };
        match self.backings.opened(ino, opened.fh, backing, register) {
            Ok(way) => Ok(Some(way)),
            Err(error) => {
                self.handles.closed(opened.fh);
                self.vfs.release(opened.fh);
                Err(Errno::from(error))
            }
        }
    }
}
