//! Files by path, whether or not the bucket is mounted: remove, stat, compare.

use super::waiting::{RELEASE_WAIT, is_held};
use super::{LoopbackBucket, Stored};
use crate::change::{Cause, Hashes};
use crate::error::{FsError, FsResult};
use crate::inode::Inode;
use crate::lease::reopen;
use crate::listing::{self, Part};
use crate::owner_access::granted;
use crate::path::BucketPath;
use crate::recorder::Expected;
use crate::settle::Outcome;
use crate::stat::{Kind, Stat};
use crate::stream::now_us;
use crate::table::{self, InodeRow, Settled};
use crate::verified::Verified;
use rustix::fs::{Mode, OFlags};
use rustix::io::Errno;
use std::ffi::OsStr;
use std::fs::File;
use std::os::fd::OwnedFd;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// How a file is opened for reading. A link is not followed, and a pipe is not waited for.
const READ_FLAGS: OFlags = OFlags::RDONLY.union(OFlags::NOFOLLOW).union(OFlags::NONBLOCK).union(OFlags::CLOEXEC);

fn now_ns() -> i64 {
    i64::try_from(now_us()).unwrap_or(i64::MAX).saturating_mul(1000)
}

/// What is at a path.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Found {
    /// The path.
    pub path: BucketPath,
    /// Its file type.
    pub kind: FoundKind,
    /// Size in bytes.
    pub size: u64,
    /// Permission bits, `0o7777`.
    pub mode: u32,
    /// Last modification, in nanoseconds since 1970.
    pub mtime_ns: i64,
    /// Target of a symbolic link.
    pub target: Option<Vec<u8>>,
}

/// File types, as far as recording distinguishes them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FoundKind {
    /// Regular file.
    File,
    /// Symbolic link.
    Symlink,
    /// Directory.
    Directory,
    /// A pipe, socket or device. It works, but is not recorded.
    Special,
    /// Something that exists but cannot be read, such as a mount whose daemon has died.
    Unreadable,
}

impl Found {
    fn unreadable(path: BucketPath) -> Self {
        Self { path, kind: FoundKind::Unreadable, size: 0, mode: 0, mtime_ns: 0, target: None }
    }
}

/// Result of comparing a file with its expected content.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ContentCheck {
    /// Size of the file in bytes.
    pub size: u64,
    /// Hashes of the file.
    pub hashes: Hashes,
    /// Byte ranges that differ, first and last inclusive. Empty if the content is as expected.
    pub ranges: Vec<(u64, u64)>,
}

/// Two changes within this time may get the same change time.
const TICK_NS: i64 = 20_000_000;

impl LoopbackBucket {
    pub(crate) fn admit_change(&self, frees: bool) -> FsResult<()> {
        if self.is_read_only() {
            return Err(FsError::os("mounted read-only", Errno::ROFS));
        }
        self.recorder.stream.admit(frees)
    }

    pub(crate) fn notify_kernel(&self, dir: &Inode, name: &OsStr) {
        if let Some(kernel) = self.recorder.kernel() {
            kernel.name_changed(dir.ino, name);
        }
    }

    /// Settle `inode` now, and wait until the ledger has the change.
    pub(crate) fn settled(&self, inode: &Arc<Inode>) -> FsResult<Stored> {
        let busy = || FsError::Busy("the file is open for writing by another program".into());
        let release_by = Instant::now() + RELEASE_WAIT;
        let gone_by = Instant::now() + inode.brief_writer_left();
        let number = loop {
            let seen = self.recorder.queue.jobs_ended();
            match self.recorder.settle(inode, false)? {
                Outcome::Done(Some(number)) => break number,
                // A worker was faster. Its number is not above the last one.
                Outcome::Done(None) => break self.recorder.stream.last(),
                Outcome::Writers | Outcome::Changed => {
                    if is_held(&inode.writing.lock(), || self.is_kernel_busy(), release_by) {
                        return Err(busy());
                    }
                    self.recorder.queue.wait_for_job(seen, Duration::from_millis(5));
                }
                Outcome::Refused if Instant::now() < gone_by => {
                    self.recorder.queue.wait_for_job(seen, Duration::from_millis(5));
                }
                Outcome::Refused => return Err(busy()),
            }
        };
        self.recorder.stream.wait(number)?;
        let row = self.recorder.inode_row(inode.id)?;
        match row.map(|row| (row.size, row.content)) {
            Some((size, Settled::Hashed { hashes, .. })) => Ok(Stored { number, size, hashes }),
            _ => Err(FsError::Busy("the file has changed in the meantime".into())),
        }
    }

    /// Record the content of the file at `path` now, if it is not recorded yet and no program is writing it.
    ///
    /// # Errors
    /// `ENOENT`; busy if a program is writing it; the problem that keeps changes from the ledger.
    pub fn settle(&self, path: &BucketPath) -> FsResult<Stored> {
        let (inode, _) = self.find(path)?;
        self.settled(&inode)
    }

    /// Remove the file or symbolic link at `path`. Returns the number of the change when it is pending in the ledger.
    ///
    /// # Errors
    /// `ENOENT`, `EISDIR`.
    pub fn remove(&self, path: &BucketPath) -> FsResult<u64> {
        self.admit_change(true)?;
        let (dir, name) = path.split_last().ok_or(Errno::ISDIR)?;
        let (dir, _) = self.find(&dir)?;
        let number = self.fs.remove_in(&dir, name, Cause::Put, Expected::Anything)?;
        self.notify_kernel(&dir, name);
        self.recorder.stream.wait(number)?;
        Ok(number)
    }

    pub(crate) fn find(&self, path: &BucketPath) -> FsResult<(Arc<Inode>, Stat)> {
        let mut inode = self.recorder.inodes.root().clone();
        let mut stat = inode.stat()?;
        for name in path.components() {
            let found = self.recorder.inodes.open_name(&inode, name);
            (inode, stat) = found.map_err(|e| FsError::os(path.to_string(), e.errno()))?;
        }
        Ok((inode, stat))
    }

    /// Open the directory at `path`, to look up names in it. The descriptor cannot be used to list names.
    fn dir_at(&self, path: &BucketPath) -> FsResult<Arc<OwnedFd>> {
        self.dirs_to(path, &mut |_| Ok(()))
    }

    /// As [`LoopbackBucket::dir_at`]. `visit` is called with each directory on the way from the root, including the last one.
    fn dirs_to(&self, path: &BucketPath, visit: &mut dyn FnMut(&OwnedFd) -> FsResult<()>) -> FsResult<Arc<OwnedFd>> {
        let flags = OFlags::PATH | OFlags::DIRECTORY | OFlags::NOFOLLOW | OFlags::CLOEXEC;
        let mut at = self.recorder.inodes.root().fd()?;
        visit(&at)?;
        for name in path.components() {
            let found = granted(&at, || Ok(rustix::fs::openat(&*at, name, flags, Mode::empty())?));
            at = Arc::new(found.map_err(|error| FsError::os(path.to_string(), error.errno()))?);
            visit(&at)?;
        }
        Ok(at)
    }

    /// The entries of the directory at `path`, sorted by name bytes.
    ///
    /// # Errors
    /// `ENOENT`, `ENOTDIR`.
    pub fn list(&self, path: &BucketPath) -> FsResult<Vec<Found>> {
        Ok(self.list_part(path, &Part::ALL)?.0)
    }

    /// As [`LoopbackBucket::list`], only a part. The other entries are not looked at. Also returns how many there are without
    /// the limits.
    ///
    /// # Errors
    /// The same errors.
    pub fn list_part(&self, path: &BucketPath, part: &Part<'_>) -> FsResult<(Vec<Found>, usize)> {
        let mut above = Vec::new();
        let dir = self.dirs_to(path, &mut |dir| {
            let stat = Stat::of_fd(dir)?;
            above.push((stat.dev, stat.ino));
            Ok(())
        })?;
        let dir = reopen(&*dir, OFlags::RDONLY | OFlags::DIRECTORY)?.into();
        let mut names = listing::unsorted_names(&dir)?;
        names.retain(|name| !self.recorder.staged.has(name));
        let (names, total) = part.of_names(names);
        let mut found = Vec::with_capacity(names.len());
        for name in names {
            let stat = match Stat::of_name_opt(&dir, &name) {
                Err(error) if error.is_of_one() => {
                    found.push(Found::unreadable(path.join(&name)?));
                    continue;
                }
                stat => stat?,
            };
            let Some(stat) = stat else { continue };
            let mut one = found_at(&dir, path.join(&name)?, &name, &stat)?;
            // Do not enter a parent directory that is mounted here.
            if one.kind == FoundKind::Directory && above.contains(&(stat.dev, stat.ino)) {
                one.kind = FoundKind::Special;
            }
            found.push(one);
        }
        Ok((found, total))
    }

    /// What is at `path`; `None` if nothing is there.
    ///
    /// # Errors
    /// Any other error of the system call.
    pub fn inspect(&self, path: &BucketPath) -> FsResult<Option<Found>> {
        let Some((parent, name)) = path.split_last() else {
            let root = self.dir_at(path)?;
            let stat = Stat::of_fd(&*root)?;
            return Ok(Some(found_at(&root, path.clone(), OsStr::new("."), &stat)?));
        };
        let dir = match self.dir_at(&parent) {
            Err(error) if matches!(error.errno(), Errno::NOENT | Errno::NOTDIR | Errno::LOOP) => return Ok(None),
            dir => dir?,
        };
        match Stat::of_name_opt(&*dir, name) {
            Err(error) if error.is_of_one() => Ok(Some(Found::unreadable(path.clone()))),
            stat => stat?.map(|stat| found_at(&dir, path.clone(), name, &stat)).transpose(),
        }
    }

    /// The names in the directory at `path` in no order, each with whether it is a directory. Most disks say that without a look at
    /// each of them.
    ///
    /// # Errors
    /// As [`LoopbackBucket::list`].
    pub fn names(&self, path: &BucketPath) -> FsResult<Vec<(std::ffi::OsString, bool)>> {
        let dir = reopen(&*self.dir_at(path)?, OFlags::RDONLY | OFlags::DIRECTORY)?;
        let is_shown = |name: &OsStr| name != "." && name != ".." && !self.recorder.staged.has(name);
        let named = |listed: listing::Listed| {
            let kind = listed.kind.or_else(|| Some(Stat::of_name(&dir, &listed.name).ok()?.kind));
            (listed.name, kind == Some(Kind::Directory))
        };
        Ok(listing::entries(&dir)?.into_iter().filter(|listed| is_shown(&listed.name)).map(named).collect())
    }

    /// The backing file at `path`, for reading.
    ///
    /// # Errors
    /// `ENOENT`; `ELOOP` for a symbolic link.
    pub fn open_file(&self, path: &BucketPath) -> FsResult<File> {
        match self.open_readable(path) {
            Err(error) if error.errno() == Errno::ACCESS => {
                let (inode, _) = self.find(path)?;
                let file = self.recorder.open_granted(&inode, || inode.open(OFlags::RDONLY | OFlags::NONBLOCK));
                file.map_err(|error| FsError::os(path.to_string(), error.errno()))
            }
            file => file,
        }
    }

    /// As [`LoopbackBucket::open_file`], if the permission bits allow it.
    fn open_readable(&self, path: &BucketPath) -> FsResult<File> {
        let (parent, name) = path.split_last().ok_or(Errno::ISDIR)?;
        let file = rustix::fs::openat(&*self.dir_at(&parent)?, name, READ_FLAGS, Mode::empty());
        Ok(file.map_err(|errno| FsError::os(path.to_string(), errno))?.into())
    }

    /// Open the file at `path` for reading, if it is a regular file of at most `most` bytes whose content and path are completely
    /// recorded. Never waits: a file that is locked counts as not recorded.
    ///
    /// # Errors
    /// As [`LoopbackBucket::open_file`].
    pub fn open_settled(&self, path: &BucketPath, most: u64) -> FsResult<Option<File>> {
        let file = self.open_readable(path)?;
        Ok((self.is_at_rest(&Stat::of_fd(&file)?, most) && !self.is_undelivered(path)).then_some(file))
    }

    /// Whether this is a regular file of at most `most` bytes that is hashed. The ledger may not have its last change yet.
    fn is_at_rest(&self, stat: &Stat, most: u64) -> bool {
        let inodes = &self.recorder.inodes;
        let is_hashed = |inode: Arc<Inode>| inode.writing.try_lock().is_some_and(|writing| writing.dirty.is_none());
        stat.kind == Kind::File && stat.size <= most && inodes.find(inodes.ino_of(stat)).is_none_or(is_hashed)
    }

    /// Open the file at `path`, whose content must have this size and BLAKE3 hash. It is checked while it is read.
    ///
    /// # Errors
    /// `ENOENT`; `ELOOP` for a symbolic link; damage that is found at once; the error of reading.
    pub fn open_verified(&self, path: &BucketPath, size: u64, expected: &[u8; 32]) -> FsResult<Verified> {
        Verified::open(self.open_file(path)?, size, *expected, |file| {
            let id = self.recorder.inodes.id_of(&Stat::of_fd(file)?);
            self.recorder.outboards.inner_hashes(id.0, file, size, expected)
        })
    }

    /// Read the whole file at `path`, and compare it with this BLAKE3 hash.
    ///
    /// # Errors
    /// The error of opening or reading; busy if the file kept changing.
    pub fn check_content(&self, path: &BucketPath, expected: &[u8; 32]) -> FsResult<ContentCheck> {
        /// How often a file is read if a program keeps writing it.
        const TRIES: usize = 3;
        let file = self.open_file(path)?;
        self.wait_for_tick(&Stat::of_fd(&file)?);
        for _ in 0..TRIES {
            let began_ns = now_ns();
            if let Some(checked) = self.check_once(path, &file, &Stat::of_fd(&file)?, began_ns, expected)? {
                return Ok(checked);
            }
        }
        Err(FsError::Busy(format!("{path} changed while it was read")))
    }

    /// Open a folder, and get a quick [`LoopbackBucket::check_content`] for the regular files in it that are at rest and have at
    /// most `most` bytes. That returns `None` for any other path, and after an error.
    ///
    /// # Errors
    /// The folder cannot be opened.
    pub fn checker_in(
        &self,
        folder: &BucketPath,
        most: u64,
    ) -> FsResult<impl Fn(&BucketPath, &[u8; 32]) -> Option<ContentCheck> + Sync> {
        let dir = self.dir_at(folder)?;
        Ok(move |path: &BucketPath, expected: &[u8; 32]| {
            let (_, name) = path.split_last().filter(|(parent, _)| parent == folder)?;
            let file = File::from(rustix::fs::openat(&*dir, name, READ_FLAGS, Mode::empty()).ok()?);
            let began_ns = now_ns();
            let stat = Stat::of_fd(&file).ok()?;
            if !self.is_at_rest(&stat, most) || began_ns.saturating_sub(stat.ctime_ns) <= TICK_NS {
                return None;
            }
            self.check_once(path, &file, &stat, began_ns, expected).ok()?
        })
    }

    /// Hash a file that had these attributes just after `began_ns`. Returns `None` if it has become shorter.
    fn check_once(
        &self,
        path: &BucketPath,
        file: &File,
        stat: &Stat,
        began_ns: i64,
        expected: &[u8; 32],
    ) -> FsResult<Option<ContentCheck>> {
        let Some(hashed) = self.recorder.outboards.hash_again(file, stat.size)? else { return Ok(None) };
        let hashes = hashed.hashes;
        let ranges = if hashes.blake3 == *expected {
            // A second change within the same clock step would not be visible.
            if began_ns.saturating_sub(stat.ctime_ns) > TICK_NS {
                self.recognized(path, stat, &hashes);
            }
            Vec::new()
        } else {
            let id = self.recorder.inodes.id_of(stat);
            self.recorder.outboards.damaged_ranges(id.0, file, expected)?
        };
        Ok(Some(ContentCheck { size: stat.size, hashes, ranges }))
    }

    /// Wait for the next clock step if another program has just changed a file. Otherwise it could not be recognised.
    fn wait_for_tick(&self, stat: &Stat) {
        let age_ns = now_ns().saturating_sub(stat.ctime_ns);
        let row = || self.recorder.inode_row(self.recorder.inodes.id_of(stat)).ok().flatten();
        if (0..=TICK_NS).contains(&age_ns) && !row().is_some_and(|row| row.matches(stat)) {
            std::thread::sleep(Duration::from_nanos(TICK_NS.unsigned_abs()));
        }
    }

    /// Note that the file at `path` has the recorded content, even if it was restored from a copy. What programs write to it from
    /// now on is then not foreign.
    fn recognized(&self, path: &BucketPath, stat: &Stat, hashes: &Hashes) {
        let known = self.recorder.inode_row(self.recorder.inodes.id_of(stat));
        let is_new = matches!(known, Ok(None));
        let is_known = |row: InodeRow| row.describes(stat) && row.links.len() >= stat.nlink as usize;
        if self.is_read_only() || known.is_ok_and(|row| row.is_some_and(is_known)) {
            return;
        }
        let recognized = self.recorder.recognize(&self.recorder.lock_names(), path, Some((stat, hashes)));
        if let Err(error) = recognized.and_then(|()| if is_new { self.uncache(path) } else { Ok(()) }) {
            tracing::debug!(%path, %error, "not recognized");
        }
    }

    /// Note that the directory or symbolic link at `path` is the recorded one, even if it has another inode now.
    ///
    /// # Errors
    /// The error of the sink or the backing.
    pub fn recognize(&self, path: &BucketPath) -> FsResult<()> {
        if self.is_read_only() {
            return Ok(());
        }
        self.recorder.recognize(&self.recorder.lock_names(), path, None)
    }

    /// Whether the content at `path` is not reported yet.
    pub fn is_pending(&self, path: &BucketPath) -> bool {
        self.find(path).is_ok_and(|(inode, _)| self.recorder.is_changing(&inode))
    }

    /// Whether the content at `path` is not reported yet, and will be reported as foreign.
    pub fn is_pending_foreign(&self, path: &BucketPath) -> bool {
        let is_foreign =
            |inode: &Inode| inode.writing.lock().dirty.as_ref().is_some_and(|it| it.cause == Cause::Foreign);
        self.find(path).is_ok_and(|(inode, _)| is_foreign(&inode))
    }

    /// Whether the file at `path`, which is recorded by its size alone, is as wizefs left it.
    ///
    /// # Errors
    /// The error of opening or reading.
    pub fn check_unhashed(&self, path: &BucketPath) -> FsResult<bool> {
        let (inode, stat) = self.find(path)?;
        let outboards = &self.recorder.outboards;
        // An earlier version recorded damaged encrypted files by their size, without marking them.
        if outboards.are_sealed() && !self.recorder.is_hollow(&inode) {
            let hashed = outboards.hash_again(&self.open_file(path)?, stat.size)?;
            if hashed.is_some_and(|hashed| !hashed.is_opened) {
                return Ok(false);
            }
        }
        self.recorder.vouches_for(&inode)
    }

    /// Whether the ledger still has an older state of `path`, because a change of it is not delivered yet.
    pub fn is_undelivered(&self, path: &BucketPath) -> bool {
        if self.recorder.stream.is_drained() {
            return false;
        }
        let (mut at, mut keys) = (self.recorder.inodes.root().clone(), Vec::new());
        for name in path.components() {
            keys.push(table::name_key(at.id, name));
            match self.recorder.inodes.open_name(&at, name) {
                Ok((inode, _)) => at = inode,
                Err(_) => break,
            }
        }
        keys.push(table::inode_key(at.id));
        self.recorder.stream.is_unwritten(&keys)
    }
}

fn found_at(dir: &OwnedFd, path: BucketPath, name: &OsStr, stat: &Stat) -> FsResult<Found> {
    let kind = match stat.kind {
        Kind::File => FoundKind::File,
        Kind::Symlink => FoundKind::Symlink,
        Kind::Directory => FoundKind::Directory,
        _ => FoundKind::Special,
    };
    let target = match kind {
        FoundKind::Symlink => Some(granted(dir, || Ok(rustix::fs::readlinkat(dir, name, Vec::new())?))?.into_bytes()),
        _ => None,
    };
    Ok(Found { path, kind, size: stat.size, mode: stat.mode, mtime_ns: stat.mtime_ns, target })
}
