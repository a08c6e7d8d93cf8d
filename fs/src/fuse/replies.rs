//! Turns results of the [`Vfs`] into replies of fuser.

use super::acl;
use super::contents::Contents;
use super::convert::{code, file_attr};
use super::drop_behind::DropBehind;
use super::inotify::Replay;
use super::listings::Listings;
use super::passthrough::Backings;
use super::running_programs::Running;
use crate::error::FsResult;
use crate::open_handles::OpenHandles;
use crate::recorder::Recorder;
use crate::vfs::{Attr, AttrCaching, CachePolicy, Dirent, Fh, Ino, Vfs};
use fuser::{Errno, Generation, INodeNo, Mode, ReplyAttr, ReplyEmpty, ReplyEntry, ReplyXattr};
use std::ops::ControlFlow;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

/// How long the kernel may cache attributes that are not final.
const BRIEFLY: Duration = Duration::from_secs(1);

/// Serves a [`Vfs`] through fuser.
pub(super) struct Adapter {
    pub(super) vfs: Arc<dyn Vfs>,
    pub(super) trust: CachePolicy,
    /// The kernel checks permissions.
    pub(super) checked: bool,
    pub(super) backings: Backings,
    /// Of a bucket that can be changed.
    pub(super) recorder: Option<Arc<Recorder>>,
    pub(super) contents: Arc<Contents>,
    pub(super) listings: Listings,
    pub(super) handles: OpenHandles,
    /// Set when the mount has begun, if it can have another one beside it.
    pub(super) notifier: Arc<OnceLock<fuser::Notifier>>,
    pub(super) drop_behind: DropBehind,
    pub(super) running: Running,
    pub(super) plain: Arc<acl::Plain>,
    pub(super) replay: Arc<Replay>,
}

impl Adapter {
    pub(super) fn entry(&self, result: FsResult<Attr>, reply: ReplyEntry) {
        match result {
            Ok(attr) => {
                let generation = Generation(attr.generation);
                reply.entry_with_ttls(&self.kept(attr.caching), &self.trust.ttl, &file_attr(&attr), generation);
            }
            Err(error) => reply.error(code(&error)),
        }
    }

    /// Visit the entries of a directory after `offset`. `fh` is the open directory, unless the kernel opened it without asking.
    pub(super) fn entries(
        &self,
        ino: Ino,
        fh: Fh,
        offset: u64,
        visit: &mut dyn FnMut(Dirent<'_>) -> ControlFlow<()>,
    ) -> FsResult<()> {
        if !self.trust.exclusive {
            return self.vfs.readdir(fh, offset, visit);
        }
        let (listing, start) = self.listings.behind(&*self.vfs, ino, offset)?;
        for entry in &listing[start..] {
            if visit(Dirent { ino: entry.ino, next: entry.position, kind: entry.kind, name: &entry.name }).is_break() {
                break;
            }
        }
        Ok(())
    }

    /// Permission bits for a new file or folder in `parent`.
    pub(super) fn masked(&self, parent: INodeNo, mode: Mode, umask: Mode) -> u32 {
        let (mode, umask) = (u32::from(mode.bits()), u32::from(umask.bits()));
        acl::masked(&*self.vfs, self.trust.exclusive.then_some(&*self.plain), Ino(parent.0), mode, umask)
    }

    pub(super) fn attr(&self, result: FsResult<Attr>, reply: ReplyAttr) {
        match result {
            Ok(attr) => reply.attr(&self.kept(attr.caching), &file_attr(&attr)),
            Err(error) => reply.error(code(&error)),
        }
    }

    /// How long the kernel may cache attributes.
    pub(super) fn kept(&self, caching: AttrCaching) -> Duration {
        match caching {
            AttrCaching::Normal => self.trust.ttl,
            AttrCaching::Brief => self.trust.ttl.min(BRIEFLY),
            AttrCaching::Off => Duration::ZERO,
        }
    }
}

/// Attributes for a request that names an open file. The kernel sends it when a program seeks to the end of the file, and needs
/// only the size, which a mapping cannot change. Databases do that for every query, so the answer must last.
pub(super) fn for_its_size(attr: Attr) -> Attr {
    // The times may then be a second old. The number of blocks must be current, because backup programs use it to find holes.
    let has_holes = attr.stat.blocks < attr.stat.size.div_ceil(512);
    let caching = if attr.caching == AttrCaching::Off && !has_holes { AttrCaching::Brief } else { attr.caching };
    Attr { caching, ..attr }
}

/// Continue a listing, unless the last entry did not fit.
pub(super) fn shown(full: bool) -> ControlFlow<()> {
    if full { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
}

pub(super) fn empty(result: FsResult<()>, reply: ReplyEmpty) {
    match result {
        Ok(()) => reply.ok(),
        Err(error) => reply.error(code(&error)),
    }
}

pub(super) fn xattr(result: FsResult<Vec<u8>>, size: u32, reply: ReplyXattr) {
    match result {
        Ok(value) if size == 0 => reply.size(value.len() as u32),
        Ok(value) if value.len() > size as usize => reply.error(Errno::ERANGE),
        Ok(value) => reply.data(&value),
        Err(error) => reply.error(code(&error)),
    }
}
