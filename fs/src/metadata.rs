//! Reads what a file has beside its content. Snapshots keep that, and copies get it from the bucket's home.

mod access;

pub use access::Credentials;
mod giving;

pub use giving::Applied;
pub(crate) use giving::Closing;

use crate::error::FsResult;
use crate::procfs::through_procfs;
use crate::stat::{Id, Kind, OWN_XATTRS, Stat};
use borsh::{BorshDeserialize, BorshSerialize};
use rustix::io::Errno;
use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::os::fd::AsFd;
use std::os::unix::ffi::OsStrExt;

/// The extended attribute that holds a POSIX access control list.
pub(crate) const ACCESS_LIST: &str = "system.posix_acl_access";
const DEFAULT_ACL: &[u8] = b"system.posix_acl_default";
/// Samba keeps the Windows ACL here.
const WINDOWS_ACL: &[u8] = b"security.NTACL";

/// Attributes of a file as they were recorded.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Attributes {
    /// Permission bits, `0o7777`.
    pub mode: u32,
    /// Owner.
    pub uid: u32,
    /// Group.
    pub gid: u32,
    /// Modification time, nanoseconds since 1970.
    pub mtime_ns: i64,
}

/// A user or a group.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Account {
    /// Otherwise it is a user.
    pub is_group: bool,
    /// Its uid or gid.
    pub number: u32,
}

impl Account {
    /// The user with this uid.
    pub fn user(number: u32) -> Account {
        Account { is_group: false, number }
    }

    /// The group with this gid.
    pub fn group(number: u32) -> Account {
        Account { is_group: true, number }
    }
}

/// The metadata of a file, folder or symbolic link.
#[derive(Debug, Clone, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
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
        Self::read(fd, &stat, id_of(&stat), &[Errno::NODATA])
    }

    /// Read the metadata of a folder that is not open as a bucket.
    ///
    /// # Errors
    /// Those of the system calls; `ENOTDIR` for a file.
    pub fn of_folder(path: &std::path::Path) -> FsResult<Self> {
        use rustix::fs::{Mode, OFlags};
        Self::of(rustix::fs::open(path, OFlags::PATH | OFlags::DIRECTORY | OFlags::CLOEXEC, Mode::empty())?, |_| Id(0))
    }

    /// As [`Metadata::of`], without the extended attributes that the node may not read.
    pub(crate) fn readable(fd: impl AsFd, stat: &Stat, id: Id) -> FsResult<Self> {
        Self::read(fd, stat, id, &[Errno::NODATA, Errno::ACCESS])
    }

    /// Whether it has an access or a default ACL.
    pub fn has_acl(&self) -> bool {
        self.xattrs.keys().any(|name| is_acl(name))
    }

    /// The POSIX access ACL, as the kernel encodes it.
    pub fn access_acl(&self) -> Option<&[u8]> {
        self.xattrs.get(ACCESS_LIST.as_bytes()).map(Vec::as_slice)
    }

    /// The accounts that own it, or that its ACLs name.
    pub fn accounts(&self) -> Vec<Account> {
        /// The tags of an ACL's entries for a named user and a named group.
        const USER: u16 = 2;
        const GROUP: u16 = 8;

        let lists = self.xattrs.iter().filter(|(name, _)| is_acl(name));
        let entries = lists.flat_map(|(_, list)| list.get(4..).unwrap_or_default().as_chunks::<8>().0);
        let named = entries.filter_map(|[low, high, _, _, id @ ..]| match u16::from_le_bytes([*low, *high]) {
            USER => Some(Account::user(u32::from_le_bytes(*id))),
            GROUP => Some(Account::group(u32::from_le_bytes(*id))),
            _ => None,
        });
        named.chain([Account::user(self.uid), Account::group(self.gid)]).collect()
    }

    pub(crate) fn acls(&self) -> impl Iterator<Item = (&Vec<u8>, &Vec<u8>)> {
        self.xattrs.iter().filter(|(name, _)| is_of_access(name))
    }

    /// Whether `other` has the same owner, group and ACLs.
    pub fn has_accounts_of(&self, other: &Metadata) -> bool {
        (self.uid, self.gid) == (other.uid, other.gid) && self.acls().eq(other.acls())
    }

    /// Take the owner, the mode and the ACLs of `other`.
    #[must_use]
    pub fn with_access_of(mut self, other: &Metadata) -> Self {
        self.xattrs.retain(|name, _| !is_of_access(name));
        self.xattrs.extend(other.acls().map(|(name, value)| (name.clone(), value.clone())));
        Self { uid: other.uid, gid: other.gid, mode: other.mode, ..self }
    }

    /// Take these attributes, and keep the extended ones.
    #[must_use]
    pub fn with(self, Attributes { mode, uid, gid, mtime_ns }: Attributes) -> Self {
        Self { mode, uid, gid, mtime_ns, ..self }
    }

    fn read(fd: impl AsFd, stat: &Stat, id: Id, skipped: &[Errno]) -> FsResult<Self> {
        let mut xattrs = BTreeMap::new();
        for name in if stat.kind == Kind::Symlink { Vec::new() } else { names_of(&fd)? } {
            let name_text = OsStr::from_bytes(&name);
            match through_procfs(&fd, |path| grow(|buffer| rustix::fs::getxattr(path, name_text, buffer))) {
                // `ENODATA` means that it was removed at this moment.
                Err(error) if skipped.contains(&error.errno()) => {}
                value => drop(xattrs.insert(name, value?)),
            }
        }
        let Stat { mode, uid, gid, mtime_ns, .. } = *stat;
        Ok(Self { inode: id.0, mode, uid, gid, mtime_ns, xattrs })
    }
}

/// Whether an extended attribute belongs to its file. The labels of security modules, and our own, belong to the machine.
pub(crate) fn is_of_file(name: &[u8]) -> bool {
    let is_label = name.starts_with(b"security.") && name != b"security.capability" && name != WINDOWS_ACL;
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

pub(crate) fn is_acl(name: &[u8]) -> bool {
    name == ACCESS_LIST.as_bytes() || name == DEFAULT_ACL
}

/// Whether an extended attribute decides who has access.
pub(crate) fn is_of_access(name: &[u8]) -> bool {
    is_acl(name) || name == WINDOWS_ACL
}

/// Call `read` with larger and larger buffers until the result fits.
pub(crate) fn grow(mut read: impl FnMut(&mut [u8]) -> Result<usize, Errno>) -> FsResult<Vec<u8>> {
    let mut buffer = vec![0; 256];
    loop {
        match read(&mut buffer) {
            Ok(length) => {
                buffer.truncate(length);
                return Ok(buffer);
            }
            Err(Errno::RANGE) if buffer.len() < 1 << 20 => buffer = vec![0; buffer.len() * 4],
            Err(errno) => return Err(errno.into()),
        }
    }
}
