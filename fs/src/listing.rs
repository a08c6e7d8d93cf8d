//! Reads the names in a directory of the backing.

use crate::descriptors::reopen_noatime;
use crate::error::FsResult;
use crate::inode::Inode;
use crate::stat::Kind;
use parking_lot::Mutex;
use rustix::fs::{FileType, OFlags, RawDir};
use rustix::io::Errno;
use std::collections::HashSet;
use std::ffi::{OsStr, OsString};
use std::fs::File;
use std::mem::MaybeUninit;
use std::os::fd::AsFd;
use std::os::unix::ffi::{OsStrExt, OsStringExt};

/// A name in a directory.
#[derive(Debug)]
pub(crate) struct Listed {
    /// Inode number in the backing.
    pub ino: u64,
    /// File type, if the backing reports it.
    pub kind: Option<Kind>,
    /// Name.
    pub name: OsString,
}

/// Which entries of a directory are wanted.
#[derive(Clone, Copy)]
pub struct Part<'a> {
    /// Whether an entry with this name is.
    pub wants: &'a dyn Fn(&OsStr) -> bool,
    /// Leave out this many of them at the beginning.
    pub skip: usize,
    /// At most so many.
    pub most: usize,
}

impl Part<'_> {
    /// Every entry.
    pub const ALL: Part<'static> = Part { wants: &|_| true, skip: 0, most: usize::MAX };

    /// Take this part of `names`, sorted by their bytes. Also returns how many there are without the limits. Only the names
    /// of the part are sorted, because a folder may have very many.
    pub(crate) fn of_names(&self, mut names: Vec<OsString>) -> (Vec<OsString>, usize) {
        names.retain(|name| (self.wants)(name));
        let total = names.len();
        if self.skip >= total || self.most == 0 {
            return (Vec::new(), total);
        }
        if self.skip > 0 {
            names.select_nth_unstable(self.skip);
            names.drain(..self.skip);
        }
        if self.most < names.len() {
            names.select_nth_unstable(self.most);
            names.truncate(self.most);
        }
        names.sort_unstable();
        (names, total)
    }

    /// Take this part of entries that are sorted. Also returns how many there are without the limits.
    pub fn of<T>(&self, mut all: Vec<T>, name: impl Fn(&T) -> &OsStr) -> (Vec<T>, usize) {
        all.retain(|one| (self.wants)(name(one)));
        let total = all.len();
        (all.into_iter().skip(self.skip).take(self.most).collect(), total)
    }
}

impl std::fmt::Debug for Part<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Part").field("skip", &self.skip).field("most", &self.most).finish_non_exhaustive()
    }
}

/// Prefix of these names.
const STAGED: &[u8] = b".wizefs-put-";

/// Temporary names of files that are still being received. Listings do not show them.
#[derive(Debug, Default)]
pub(crate) struct Staged(Mutex<HashSet<OsString>>);

/// One of [`Staged`]. It ends when this is dropped.
#[derive(Debug)]
pub(crate) struct StagedName<'a> {
    all: &'a Staged,
    /// The name.
    pub name: OsString,
}

impl Staged {
    /// A new name, which no other file has.
    ///
    /// # Errors
    /// The kernel has no random numbers.
    pub(crate) fn new_name(&self) -> FsResult<StagedName<'_>> {
        let mut random = [0; 8];
        rustix::rand::getrandom(&mut random, rustix::rand::GetRandomFlags::empty())?;
        let number = format!("{:016x}", u64::from_le_bytes(random));
        let name = OsString::from_vec([STAGED, number.as_bytes()].concat());
        self.0.lock().insert(name.clone());
        Ok(StagedName { all: self, name })
    }

    /// Whether `name` is one of them.
    pub(crate) fn has(&self, name: &OsStr) -> bool {
        name.as_bytes().starts_with(STAGED) && self.0.lock().contains(name)
    }
}

impl Drop for StagedName<'_> {
    fn drop(&mut self) {
        self.all.0.lock().remove(&self.name);
    }
}

/// All entries of the open directory `dir`, with `.` and `..`, in the order of the backing.
///
/// # Errors
/// The error of the system call.
pub(crate) fn entries(dir: impl AsFd) -> FsResult<Vec<Listed>> {
    // Open it again, because a descriptor has only one position for all its users.
    read_entries(reopen_noatime(dir, OFlags::RDONLY | OFlags::DIRECTORY)?)
}

/// As [`entries`], for a directory that was just opened.
pub(crate) fn read_entries(dir: File) -> FsResult<Vec<Listed>> {
    let (mut listed, mut buffer) = (Vec::new(), [MaybeUninit::uninit(); 16 << 10]);
    let mut dir = RawDir::new(dir, &mut buffer);
    while let Some(entry) = dir.next() {
        let entry = match entry {
            // The directory was removed.
            Err(Errno::NOENT) => break,
            Err(Errno::INTR) => continue,
            entry => entry?,
        };
        listed.push(Listed {
            ino: entry.ino(),
            kind: kind_of(entry.file_type()),
            name: OsStr::from_bytes(entry.file_name().to_bytes()).to_owned(),
        });
    }
    Ok(listed)
}

/// The names in the open directory `dir`, sorted by their bytes, without `.` and `..`.
///
/// # Errors
/// The error of the system call.
pub(crate) fn names(dir: impl AsFd) -> FsResult<Vec<OsString>> {
    let mut names = unsorted_names(dir)?;
    names.sort_unstable();
    Ok(names)
}

/// As [`names`], in the order of the backing.
///
/// # Errors
/// The error of the system call.
pub(crate) fn unsorted_names(dir: impl AsFd) -> FsResult<Vec<OsString>> {
    let all = entries(dir)?.into_iter().map(|entry| entry.name);
    Ok(all.filter(|name| name != "." && name != "..").collect())
}

/// As [`names`], for a directory in use.
///
/// # Errors
/// The error of the system call.
pub(crate) fn names_in(dir: &Inode) -> FsResult<Vec<OsString>> {
    names(dir.open(OFlags::RDONLY | OFlags::DIRECTORY)?)
}

fn kind_of(file_type: FileType) -> Option<Kind> {
    Some(match file_type {
        FileType::RegularFile => Kind::File,
        FileType::Directory => Kind::Directory,
        FileType::Symlink => Kind::Symlink,
        FileType::Fifo => Kind::Fifo,
        FileType::Socket => Kind::Socket,
        FileType::CharacterDevice => Kind::CharDevice,
        FileType::BlockDevice => Kind::BlockDevice,
        FileType::Unknown => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_part_counts_what_it_leaves_out() {
        let all = || ["a1", "b1", "b2", "b3"].map(OsString::from).to_vec();
        let mixed = || ["b3", "a1", "b2", "b1"].map(OsString::from).to_vec();
        let is_b = |name: &OsStr| name.as_bytes().starts_with(b"b");
        let part = Part { wants: &is_b, skip: 1, most: 1 };
        assert_eq!(part.of_names(mixed()), (vec![OsString::from("b2")], 3));
        for part in [part, Part::ALL, Part { skip: 9, ..part }, Part { most: 0, ..part }, Part { most: 9, ..part }] {
            assert_eq!(part.of_names(mixed()), part.of(all(), |name| name), "{part:?}");
        }
    }
}
