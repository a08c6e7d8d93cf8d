//! Decides which file contents go into the archive, and where they are read from.

use super::{Dir, Number, Plan};
use crate::error::FsResult;
use crate::path::BucketPath;
use crate::stat::{Id, Kind, Stat};
use crate::table::Settled;
use rustix::fs::{Mode, OFlags};
use rustix::io::Errno;
use std::ffi::OsStr;
use std::fs::File;
use std::os::fd::AsRawFd;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use wizefs_zip::archive::{Edit, NewMember, Source};

/// Largest number of bytes in one commit, if it has more than one file.
const BYTES_MAX: u64 = 1024 * 1024 * 1024;
/// Prefix of temporary files of `put`, which are not files of the user.
const TEMPORARY: &[u8] = b".wizefs-put-";

/// Which contents are put into the archive.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::lz) enum Puts {
    /// None, because the archive must become smaller.
    Nothing,
    /// Those that have been reported to the ledger.
    Recorded,
    /// All, even if they were not reported, because no program uses the stage any more.
    Everything,
}

impl Plan<'_> {
    pub(super) fn file(&mut self, dir: &Dir, name: &OsStr, stat: &Stat) -> FsResult<()> {
        let id = self.recorder.inodes.id_of(stat);
        if !self.seen.insert(id) {
            return Ok(());
        }
        let is_hollow = self.stage.inodes.lock().hollow.contains_key(&id);
        let tied = self.tied(id);
        let path = dir.path.join(name)?;
        if is_hollow {
            return match tied {
                Some(mine) => self.keep(mine, dir, name, stat),
                // Another program has removed it from the archive.
                None => Ok(()),
            };
        }
        let recorded = self.settled(id, stat)?;
        if recorded.is_none() && tied.is_none() && is_temporary(name) {
            return Ok(());
        }
        let Some((blake3, size)) = recorded else {
            if self.puts == Puts::Everything {
                return self.put(dir, name, stat, None);
            }
            return self.wait(dir, name, path, tied);
        };
        let has_it = |plan: &Self, number: Number| {
            plan.info(number)
                .is_some_and(|info| info.kind == Kind::File && info.size == size && info.blake3 == Some(blake3))
        };
        if let Some(mine) = tied.filter(|&mine| has_it(self, mine)) {
            return self.keep(mine, dir, name, stat);
        }
        let there = self.view.child(dir.number, name.as_bytes());
        let ours = |plan: &Self, number: Number| plan.view.inode(number).is_none_or(|inode| inode == id);
        if let Some(there) = there.filter(|&there| ours(self, there) && has_it(self, there)) {
            self.tie(there, id);
            return self.keep(there, dir, name, stat);
        }
        if self.puts == Puts::Nothing {
            return self.wait(dir, name, path, tied);
        }
        self.put(dir, name, stat, Some(blake3))
    }

    /// Keep the old content in the archive until the new content can be put there. A moved file is renamed.
    fn wait(&mut self, dir: &Dir, name: &OsStr, path: BucketPath, tied: Option<Number>) -> FsResult<()> {
        self.draft.waiting.insert(path, false);
        self.stay(dir, name, tied)
    }

    /// Keep the old content of a file in the archive, at the current place of the file.
    fn stay(&mut self, dir: &Dir, name: &OsStr, tied: Option<Number>) -> FsResult<()> {
        let before = tied.filter(|&mine| self.view.member(mine).is_some());
        match before {
            Some(mine) if self.view.child(dir.number, name.as_bytes()) != Some(mine) => self.rename(mine, dir, name),
            _ => Ok(()),
        }
    }

    fn put(&mut self, dir: &Dir, name: &OsStr, stat: &Stat, blake3: Option<[u8; 32]>) -> FsResult<()> {
        let id = self.recorder.inodes.id_of(stat);
        let path = dir.path.join(name)?;
        let is_much = self.draft.bytes > 0 && self.draft.bytes + stat.size > BYTES_MAX;
        if is_much || self.draft.files.len() >= self.files_max {
            self.draft.left.insert(path, false);
            return self.stay(dir, name, self.tied(id));
        }
        let flags = OFlags::RDONLY | OFlags::NOFOLLOW | OFlags::NONBLOCK | OFlags::CLOEXEC;
        let file = match rustix::fs::openat(&dir.fd, name, flags, Mode::empty()) {
            Ok(fd) => File::from(fd),
            // Without root, a file that its owner may not read stays only in the stage.
            Err(Errno::ACCESS) => return self.wait(dir, name, path, self.tied(id)),
            Err(errno) => return Err(errno.into()),
        };
        let at = PathBuf::from(format!("/proc/self/fd/{}", file.as_raw_fd()));
        let there = self.view.child(dir.number, name.as_bytes());
        let replaced = there.filter(|&there| {
            self.view.kind(there) == Kind::File && self.view.inode(there).is_none_or(|inode| inode == id)
        });
        let number = match replaced {
            Some(number) => number,
            None => {
                self.free(dir, name)?;
                self.insert(dir.number, name, Kind::File)
            }
        };
        // The old content of the same file, under another name, is replaced by this.
        if let Some(old) = self.tied(id).filter(|&old| old != number) {
            self.is_missing(old);
        }
        self.tie(number, id);
        let source = self.patched(id, number, stat.size, &at).unwrap_or(Source::File(at));
        let (mode, mtime_ns) = (stat.mode, stat.mtime_ns);
        self.add(number, Edit::Put(NewMember { path, source, mode, mtime_ns, blake3 }));
        self.draft.files.push(file);
        self.draft.bytes += stat.size;
        Ok(())
    }

    /// If the file is a big member with only a few changed ranges, use those as the source.
    fn patched(&self, id: Id, number: Number, size: u64, file: &Path) -> Option<Source> {
        let filling = self.stage.inodes.lock().patched.get(&id).cloned()?;
        let base = filling.member();
        let dirty = filling.written();
        let bytes: u64 = dirty.iter().map(|range| range.end - range.start).sum();
        let is_it = self.view.member(number) == Some(base) && bytes <= size / 2;
        is_it.then(|| Source::Patched { base, file: file.to_owned(), dirty, size })
    }

    /// BLAKE3 hash and size of a file at its last report, if it is unchanged since.
    fn settled(&self, id: Id, stat: &Stat) -> FsResult<Option<([u8; 32], u64)>> {
        let Some(row) = self.recorder.inode_row(id)? else { return Ok(None) };
        let in_use = self.recorder.inodes.find(self.recorder.inodes.ino_of(stat));
        let is_dirty = in_use.is_some_and(|inode| inode.id == id && inode.writing.lock().dirty.is_some());
        match row.content {
            Settled::Hashed { hashes, .. } if row.describes(stat) && !is_dirty => Ok(Some((hashes.blake3, row.size))),
            _ => Ok(None),
        }
    }
}

/// Whether a name looks like the temporary name of a file that `put` is receiving, which is never reported.
fn is_temporary(name: &OsStr) -> bool {
    let random = name.as_bytes().strip_prefix(TEMPORARY);
    random.is_some_and(|random| random.len() == 16 && random.iter().all(|b| matches!(b, b'0'..=b'9' | b'a'..=b'f')))
}
