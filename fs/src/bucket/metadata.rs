//! What a file has beside its content and is not in the ledger, so that a copy must get it from the bucket's home.

use super::LoopbackBucket;
use crate::error::FsResult;
use crate::loopback::grow;
use crate::path::BucketPath;
use crate::procfs::through_procfs;
use crate::stat::{Id, Kind, OWN_XATTRS, Stat};
use crate::vfs::{NODE, SetAttr, SetTime, Vfs};
use borsh::{BorshDeserialize, BorshSerialize};
use rustix::fs::XattrFlags;
use rustix::io::Errno;
use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::os::fd::AsFd;
use std::os::unix::ffi::OsStrExt;

/// The metadata of a file, folder or symbolic link.
#[derive(Debug, Clone, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
#[non_exhaustive]
pub struct Metadata {
    /// The identity of the inode, which hard links share.
    pub inode: u64,
    /// Permission bits, `0o7777`.
    pub mode: u32,
    /// Owner.
    pub uid: u32,
    /// Group.
    pub gid: u32,
    /// Modification time, nanoseconds since 1970.
    pub mtime_ns: i64,
    /// Extended attributes by name, among them the access control lists.
    pub xattrs: BTreeMap<Vec<u8>, Vec<u8>>,
}

impl Metadata {
    /// Read the metadata of `fd`, which may be an `O_PATH` descriptor. `id_of` gives the identity of its inode.
    pub(crate) fn of(fd: impl AsFd, id_of: impl FnOnce(&Stat) -> Id) -> FsResult<Self> {
        let stat = Stat::of_fd(&fd)?;
        let mut xattrs = BTreeMap::new();
        for name in if stat.kind == Kind::Symlink { Vec::new() } else { names_of(&fd)? } {
            let name_text = OsStr::from_bytes(&name);
            match through_procfs(&fd, |path| grow(|buffer| rustix::fs::getxattr(path, name_text, buffer))) {
                // It was removed at this moment.
                Err(error) if error.errno() == Errno::NODATA => {}
                value => drop(xattrs.insert(name, value?)),
            }
        }
        let Stat { mode, uid, gid, mtime_ns, .. } = stat;
        Ok(Self { inode: id_of(&stat).0, mode, uid, gid, mtime_ns, xattrs })
    }
}

/// Whether an extended attribute belongs to its file. The labels of security modules, and our own, belong to the machine.
fn is_of_file(name: &[u8]) -> bool {
    let is_label = name.starts_with(b"security.") && name != b"security.capability";
    !name.is_empty() && !is_label && !name.starts_with(OWN_XATTRS.as_bytes())
}

/// The names of the extended attributes that belong to a file.
fn names_of(fd: impl AsFd) -> FsResult<Vec<Vec<u8>>> {
    let names = match through_procfs(fd, |path| grow(|buffer| rustix::fs::listxattr(path, buffer))) {
        Err(error) if error.errno() == Errno::OPNOTSUPP => Vec::new(),
        names => names?,
    };
    Ok(names.split(|byte| *byte == 0).filter(|name| is_of_file(name)).map(<[u8]>::to_vec).collect())
}

/// Ignore that the node's user may not do something, or that the file system cannot.
pub(super) fn if_possible<T>(done: FsResult<T>) -> FsResult<()> {
    match done {
        Err(error) if !matches!(error.errno(), Errno::PERM | Errno::OPNOTSUPP | Errno::INVAL | Errno::TOOBIG) => {
            Err(error)
        }
        _ => Ok(()),
    }
}

impl LoopbackBucket {
    /// Get the metadata of what is at `path`.
    ///
    /// # Errors
    /// `ENOENT`; `EACCES` for extended attributes of something that the node may not read.
    pub fn metadata(&self, path: &BucketPath) -> FsResult<Metadata> {
        let (inode, _) = self.find(path)?;
        Metadata::of(inode.fd()?, |_| inode.id)
    }

    /// Give what is at `path` this metadata, as far as the node's user and the file system can. Returns what it has then.
    ///
    /// # Errors
    /// `ENOENT`; what the kernel answers otherwise.
    pub fn set_metadata(&self, path: &BucketPath, wanted: &Metadata) -> FsResult<Metadata> {
        let (inode, _) = self.find(path)?;
        let set = |attributes| self.fs.setattr(inode.ino, None, attributes, NODE).map(drop);
        let read = || Metadata::of(inode.fd()?, |_| inode.id);
        let found = read().ok();
        if let Some(found) = found.clone().filter(|it| Metadata { inode: wanted.inode, ..it.clone() } == *wanted) {
            return Ok(found);
        }
        let stat = inode.stat()?;
        // An ordinary user may be able to set the group, but not the owner. Both come first, because they clear privileges.
        if stat.gid != wanted.gid {
            if_possible(set(SetAttr { gid: Some(wanted.gid), ..SetAttr::default() }))?;
        }
        if stat.uid != wanted.uid {
            if_possible(set(SetAttr { uid: Some(wanted.uid), ..SetAttr::default() }))?;
        }
        let has_xattrs = found.is_none_or(|found| !found.xattrs.is_empty() || !wanted.xattrs.is_empty());
        if has_xattrs && stat.mode & 0o600 != 0o600 {
            // Extended attributes need permission to read and write.
            set(SetAttr { mode: Some(stat.mode | 0o600), ..SetAttr::default() })?;
        }
        let found = read()?;
        for name in found.xattrs.keys().filter(|name| !wanted.xattrs.contains_key(*name)) {
            if_possible(self.fs.removexattr(inode.ino, OsStr::from_bytes(name)))?;
        }
        let is_new = |(name, value): &(&Vec<u8>, &Vec<u8>)| is_of_file(name) && found.xattrs.get(*name) != Some(value);
        for (name, value) in wanted.xattrs.iter().filter(is_new) {
            if_possible(self.fs.setxattr(inode.ino, OsStr::from_bytes(name), value, XattrFlags::empty()))?;
        }
        let found = if has_xattrs { read()? } else { found };
        // The permission bits come last, because an access control list changes them.
        let mode = Some(wanted.mode).filter(|mode| *mode != found.mode && inode.kind != Kind::Symlink);
        let mtime = Some(SetTime::At(wanted.mtime_ns)).filter(|_| found.mtime_ns != wanted.mtime_ns);
        if_possible(set(SetAttr { mode, mtime, ..SetAttr::default() }))?;
        self.recorder.attributes_changed(&inode);
        let Stat { mode, mtime_ns, .. } = inode.stat()?;
        Ok(Metadata { mode, mtime_ns, ..found })
    }
}
