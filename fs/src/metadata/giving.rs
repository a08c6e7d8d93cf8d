//! Gives an entry its recorded metadata. Every restore, repair, rescue and copy does that here.

use super::{ACCESS_LIST, Metadata, is_acl, is_of_file};
use crate::error::FsResult;
use crate::owner_access::outside_grants;
use crate::procfs::through_procfs;
use crate::stat::{Id, Kind, Stat};
use rustix::fs::{AtFlags, CWD, Gid, Mode, Timespec, Timestamps, Uid, XattrFlags};
use rustix::io::Errno;
use std::ffi::OsStr;
use std::os::fd::{AsFd, BorrowedFd};
use std::os::unix::ffi::OsStrExt;

/// What an entry did not get, because of the user or the file system.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Applied {
    /// It has another owner.
    pub lacks_owner: bool,
    /// It has another group.
    pub lacks_group: bool,
    /// An ACL or another extended attribute is missing, or cannot be removed.
    pub lacks_xattrs: bool,
    /// It has another modification time.
    pub lacks_time: bool,
    /// It has fewer permissions than recorded, because they would have gone to the wrong accounts.
    pub is_closed: bool,
}

/// Whether permissions are withheld if the group or the ACL cannot be set.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Closing {
    IfNeeded,
    Never,
}

impl Closing {
    /// A copy always asks for what is recorded. A restore may only repeat what it has found on the disk.
    pub(crate) fn is_of_copy(self) -> bool {
        self == Closing::Never
    }
}

/// Returns `Ok(false)` if the call is not permitted or not supported.
fn if_possible(done: Result<(), Errno>) -> FsResult<bool> {
    match done {
        Ok(()) => Ok(true),
        Err(Errno::PERM | Errno::ACCESS | Errno::OPNOTSUPP | Errno::INVAL | Errno::TOOBIG | Errno::RANGE) => Ok(false),
        Err(errno) => Err(errno.into()),
    }
}

fn set_mode(fd: BorrowedFd<'_>, mode: u32) -> Result<(), Errno> {
    outside_grants(|| through_procfs(fd, |path| rustix::fs::chmod(path, Mode::from_raw_mode(mode))))
}

impl Metadata {
    /// The mode for an entry whose group may be the wrong one: the group and all others get only what both had.
    pub fn closed_mode(&self) -> u32 {
        let shared = self.mode >> 3 & self.mode & 0o7;
        self.mode & !0o077 | shared << 3 | shared
    }

    /// Whether `other` has the same owner, mode and extended attributes.
    pub fn has_rights_of(&self, other: &Metadata) -> bool {
        (self.uid, self.gid, self.mode, &self.xattrs) == (other.uid, other.gid, other.mode, &other.xattrs)
    }

    /// Give this metadata to a complete entry, and remove the ACLs that it has inherited. `fd` may be an `O_PATH` descriptor.
    ///
    /// # Errors
    /// The error of a system call.
    pub fn give_to(&self, fd: impl AsFd) -> FsResult<Applied> {
        self.give(fd.as_fd(), Closing::IfNeeded)
    }

    pub(crate) fn give(&self, fd: BorrowedFd<'_>, closing: Closing) -> FsResult<Applied> {
        let stat = Stat::of_fd(fd)?;
        let found = Metadata::readable(fd, &stat, Id(0))?;
        let is_link = stat.kind == Kind::Symlink;
        let has_other_access = (found.uid, found.gid, &found.xattrs) != (self.uid, self.gid, &self.xattrs);

        let mut applied = Applied::default();
        let mut lacks_acl = false;
        if has_other_access {
            if !is_link {
                // Nobody gets a mixture of old and new permissions. Extended attributes need permission to write.
                if_possible(set_mode(fd, stat.mode & 0o700 | 0o600))?;
            }
            // An ordinary user may be able to set the group, but not the owner. Both clear capabilities, so they come first.
            let chown = |uid, gid| if_possible(rustix::fs::chownat(fd, "", uid, gid, AtFlags::EMPTY_PATH));
            applied.lacks_group = found.gid != self.gid && !chown(None, Some(Gid::from_raw_unchecked(self.gid)))?;
            applied.lacks_owner = found.uid != self.uid && !chown(Some(Uid::from_raw_unchecked(self.uid)), None)?;

            let lacking = if is_link { Vec::new() } else { self.give_xattrs(fd, &found)? };
            applied.lacks_xattrs = !lacking.is_empty();
            lacks_acl = lacking.contains(&ACCESS_LIST.as_bytes());
        }

        if !is_link {
            let mut mode = match closing {
                // The ACL may have kept single accounts out.
                Closing::IfNeeded if lacks_acl => self.mode & !0o077,
                Closing::IfNeeded if applied.lacks_group => self.closed_mode(),
                _ => self.mode,
            };
            applied.is_closed = mode != self.mode;

            // A set-id bit would give the rights of somebody else.
            let is_program = stat.kind == Kind::File && closing != Closing::Never;
            if is_program && applied.lacks_owner {
                mode &= !libc::S_ISUID;
            }
            if is_program && applied.lacks_group {
                mode &= !libc::S_ISGID;
            }
            match set_mode(fd, mode & 0o7777) {
                // Only the owner may make this call, even if it changes nothing.
                Err(_) if Stat::of_fd(fd)?.mode == mode => {}
                set => set?,
            }
        }

        if found.mtime_ns != self.mtime_ns {
            applied.lacks_time = !self.give_time(fd, stat.atime_ns)?;
        }
        Ok(applied)
    }

    /// Returns the names of those that cannot be set or removed.
    fn give_xattrs<'a>(&'a self, fd: BorrowedFd<'_>, found: &'a Metadata) -> FsResult<Vec<&'a [u8]>> {
        let mut lacking: Vec<&[u8]> = Vec::new();
        for name in found.xattrs.keys().filter(|name| !self.xattrs.contains_key(*name)) {
            match through_procfs(fd, |path| rustix::fs::removexattr(path, OsStr::from_bytes(name))) {
                // The new owner has cleared it.
                Err(Errno::NODATA) => {}
                removed if if_possible(removed)? => {}
                _ => lacking.push(name),
            }
        }

        // An ACL may take away the permission to write.
        let mut wanted = Vec::from_iter(self.xattrs.iter().filter(|(name, _)| is_of_file(name)));
        wanted.sort_by_key(|(name, _)| is_acl(name));

        for (name, value) in wanted {
            let text = OsStr::from_bytes(name);
            let set = through_procfs(fd, |path| rustix::fs::setxattr(path, text, value, XattrFlags::empty()));
            // ext4 says this for attributes that do not fit into one block.
            if set == Err(Errno::NOSPC) || !if_possible(set)? {
                lacking.push(name.as_slice());
            }
        }
        Ok(lacking)
    }

    /// Some FUSE file systems ignore a call that sets only one of the two times.
    fn give_time(&self, fd: BorrowedFd<'_>, atime_ns: i64) -> FsResult<bool> {
        const SECOND_NS: i64 = 1_000_000_000;
        let time = |ns: i64| Timespec { tv_sec: ns.div_euclid(SECOND_NS), tv_nsec: ns.rem_euclid(SECOND_NS) };
        let times = Timestamps { last_access: time(atime_ns), last_modification: time(self.mtime_ns) };
        // For a symbolic link, this path leads to the link itself.
        if_possible(through_procfs(fd, |path| rustix::fs::utimensat(CWD, path, &times, AtFlags::empty())))
    }
}
