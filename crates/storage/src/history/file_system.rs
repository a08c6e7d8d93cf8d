//! A bucket at one moment, or at each of its snapshots, as a read-only file system. Nothing is read from the ledger before the kernel asks for it.

use super::children::{Child, Children};
use super::dates::{self, Dates};
use super::{History, PastFound, PastTree, access, join, mode_of, moment};
use crate::buckets::OpenBuckets;
use crate::buckets::rights::RightsAt;
use crate::snapshots::Snapshot;
use parking_lot::Mutex;
use rustix::io::Errno;
use std::collections::HashMap;
use std::ffi::OsStr;
use std::ops::ControlFlow;
use std::os::unix::ffi::OsStrExt;
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicU64, Ordering};
use std::sync::{Arc, Weak};
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_fs::error::{FsError, FsResult};
use wizefs_fs::handle::HandleTable;
use wizefs_fs::stat::{self, Fixed, Stat};
use wizefs_fs::vfs::{Attr, AttrCaching, Caller, Dirent, Fh, Ino, Opened, ReadFs, StatFs};
use wizefs_fs::{BucketPath, Metadata, PIECE_BYTES, Verified};
use wizefs_ledger::state::DirectoryId;
use wizefs_ledger::{Content, Entry};

/// What the top folder of a mount has.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Top {
    /// The files of its tree.
    Files,
    /// A folder for each snapshot of that bucket.
    Snapshots { is_shared: bool },
}

/// The file system of a mount of the past.
pub(crate) struct PastFs {
    history: Weak<History>,
    tree: PastTree,
    top: Top,
    /// The user and group of the node.
    own_ids: (u32, u32),
    /// What the kernel knows, and how often it has looked each up.
    inodes: Mutex<HashMap<Ino, (Arc<Inode>, u64)>>,
    files: HandleTable<OpenFile>,
    folders: HandleTable<Vec<Listed>>,
    /// The snapshots of the last listing by name, because `ls -l` looks each up three times. The newest may still get a successor.
    dates: Mutex<HashMap<Vec<u8>, Snapshot>>,
    admitted: access::Admitted,
    has_ended: AtomicBool,
    /// The number of erasures that have begun, and of those that still run.
    erasures: AtomicU64,
    running_erasures: AtomicU32,
}

/// No snapshot of a mount can be entered while this lives.
pub struct Pause(Arc<PastFs>);

impl Drop for Pause {
    fn drop(&mut self) {
        self.0.running_erasures.fetch_sub(1, Ordering::SeqCst);
    }
}

/// One moment.
struct View {
    tree: PastTree,
    rights: RightsAt,
    /// The time of a folder that no snapshot has.
    time_ns: i64,
    /// [`PastFs::erasures`] when it was opened. The next one ends it.
    erasures: u64,
    /// Part of its inode numbers, if the mount has other moments too.
    salt: Vec<u8>,
}

struct Inode {
    view: Arc<View>,
    parent: Ino,
    found: PastFound,
    /// If a snapshot has it, or other accounts must not get more than is known.
    metadata: Option<Metadata>,
}

struct OpenFile {
    inode: Arc<Inode>,
    /// Replaced if its source fails, and another one has the bytes.
    content: Mutex<Verified>,
}

struct Listed {
    name: Vec<u8>,
    ino: Ino,
    kind: stat::Kind,
}

impl PastFs {
    pub(crate) fn new(history: &History, tree: PastTree, top: Top) -> Result<PastFs> {
        let fs = PastFs {
            history: Weak::clone(&history.weak),
            tree,
            top,
            own_ids: (rustix::process::geteuid().as_raw(), rustix::process::getegid().as_raw()),
            inodes: Mutex::default(),
            files: HandleTable::default(),
            folders: HandleTable::default(),
            dates: Mutex::default(),
            admitted: access::Admitted::default(),
            has_ended: AtomicBool::new(false),
            erasures: AtomicU64::new(0),
            running_erasures: AtomicU32::new(0),
        };
        let root = fs.top_of(history, fs.tree.clone(), (0, Vec::new()))?;
        fs.inodes.lock().insert(Ino::ROOT, (Arc::new(root), 1));
        Ok(fs)
    }

    pub(crate) fn tree(&self) -> &PastTree {
        &self.tree
    }

    /// Refuse all requests from now on. Returns the inodes of which the kernel may have cached something.
    pub(crate) fn end(&self) -> Vec<Ino> {
        self.has_ended.store(true, Ordering::SeqCst);
        self.inodes.lock().keys().copied().collect()
    }

    /// As [`PastFs::end`] for all that is open in the snapshots. After the pause, they can be entered again.
    pub(crate) fn pause(self: &Arc<Self>) -> (Pause, Vec<Ino>) {
        self.running_erasures.fetch_add(1, Ordering::SeqCst);
        self.erasures.fetch_add(1, Ordering::SeqCst);
        let ended = self.inodes.lock().extract_if(|ino, _| *ino != Ino::ROOT).map(|(ino, _)| ino).collect();
        (Pause(Arc::clone(self)), ended)
    }

    /// Whether it shows the history of an encrypted bucket that was locked since.
    pub(crate) fn is_locked(&self, buckets: &OpenBuckets) -> bool {
        self.top != Top::Files && self.tree.keys.is_some() && !buckets.unlocked.lock().contains_key(&self.tree.name)
    }

    fn is_shared(&self) -> bool {
        self.top == Top::Snapshots { is_shared: true }
    }

    /// Whether this is the folder with the snapshots.
    fn has_dates(&self, ino: Ino) -> bool {
        ino == Ino::ROOT && self.top != Top::Files
    }

    fn node(&self) -> FsResult<Arc<History>> {
        let is_served =
            |history: &Arc<History>| !self.has_ended.load(Ordering::SeqCst) && !self.is_locked(&history.buckets);
        self.history.upgrade().filter(is_served).ok_or_else(|| Errno::STALE.into())
    }

    fn expect_unerased(&self, inode: &Inode) -> FsResult<()> {
        if inode.view.erasures == self.erasures.load(Ordering::SeqCst) { Ok(()) } else { Err(Errno::STALE.into()) }
    }

    fn inode(&self, ino: Ino) -> FsResult<Arc<Inode>> {
        self.node()?;
        let inode = self.inodes.lock().get(&ino).map(|(inode, _)| Arc::clone(inode)).ok_or(Errno::STALE)?;
        if ino == Ino::ROOT { Ok(inode) } else { self.expect_unerased(&inode).map(|()| inode) }
    }

    fn new_inode(&self, buckets: &OpenBuckets, view: Arc<View>, parent: Ino, found: PastFound) -> Result<Inode> {
        let mut rights = view.rights.of(buckets, &found.stored_path, &found.entry, None)?.without_revoked();
        if let Some(keys) = &view.tree.keys {
            keys.open_xattrs(&mut rights.metadata);
        }
        let metadata = (rights.is_listed || self.is_shared()).then_some(rights.metadata);
        Ok(Inode { view, parent, found, metadata })
    }

    /// The top folder of a tree.
    fn top_of(&self, history: &History, tree: PastTree, (erasures, salt): (u64, Vec<u8>)) -> Result<Inode> {
        let time = tree.moment.time.parse::<jiff::Timestamp>().unwrap_or_default();
        let time_ns = time.as_microsecond().saturating_mul(1000);
        let (rights, found) = (tree.rights(&history.buckets)?, tree.existing(&history.ledger, &BucketPath::ROOT)?);
        self.new_inode(&history.buckets, Arc::new(View { tree, rights, time_ns, erasures, salt }), Ino::ROOT, found)
    }

    /// The inode with this number, which is made unless the kernel knows it.
    fn known_or(&self, ino: Ino, make: impl FnOnce() -> Result<Inode>) -> FsResult<Arc<Inode>> {
        self.inode(ino).or_else(|_unknown| make().map(Arc::new).map_err(|error| self.failed(error)))
    }

    fn look_up_snapshot(&self, history: &History, name: &OsStr) -> FsResult<Attr> {
        // This is read first, so that a view ends if an erasure begins meanwhile.
        let erasures = self.erasures.load(Ordering::SeqCst);
        if self.running_erasures.load(Ordering::SeqCst) > 0 {
            return Err(Errno::AGAIN.into());
        }
        let listed = self.dates.lock().get(name.as_bytes()).cloned();
        let named = match listed {
            Some(snapshot) => Ok(Some(snapshot)),
            None => Dates::of(history, &self.tree).and_then(|dates| dates.named(name.as_bytes())),
        };
        let snapshot = named.map_err(|error| self.failed(error))?.ok_or(Errno::NOENT)?;

        let salt = salt_of(&snapshot, erasures);
        let ino = ino_from(&[&salt]);
        let top = self.known_or(ino, || {
            let tree = moment::after_index(history, &self.tree, snapshot.index)?.with_keys(self.tree.keys.clone());
            let mut top = self.top_of(history, tree, (erasures, salt))?;
            // File managers then show its date in local time.
            top.metadata.iter_mut().for_each(|metadata| metadata.mtime_ns = top.view.time_ns);
            Ok(top)
        })?;
        self.remember(ino, top)
    }

    fn snapshot_folders(&self, history: &History) -> Result<Vec<Listed>> {
        let erasures = self.erasures.load(Ordering::SeqCst);
        let listed = |snapshot: &Snapshot| Listed {
            name: dates::name_of(snapshot).into(),
            ino: ino_from(&[&salt_of(snapshot, erasures)]),
            kind: stat::Kind::Directory,
        };
        let snapshots = Dates::of(history, &self.tree)?.listed()?;
        let folders = snapshots.iter().rev().map(listed).collect();
        *self.dates.lock() = snapshots.into_iter().skip(1).map(|it| (dates::name_of(&it).into(), it)).collect();
        Ok(folders)
    }

    /// Count a lookup of the kernel.
    fn remember(&self, ino: Ino, inode: Arc<Inode>) -> FsResult<Attr> {
        let mut inodes = self.inodes.lock();
        let (known, lookups) = inodes.entry(ino).or_insert_with(|| (Arc::clone(&inode), 0));
        if known.found.stored_path != inode.found.stored_path {
            return Err(FsError::os("two files have the same inode number", Errno::IO));
        }
        *lookups += 1;
        drop(inodes);
        Ok(self.attr(ino, &inode))
    }

    fn attr(&self, ino: Ino, inode: &Inode) -> Attr {
        let entry = &inode.found.entry;
        let size = self.tree.size_of(entry);
        let (mode, owner, mtime_ns) = match (&inode.metadata, entry.leaf()) {
            _ if self.has_dates(ino) => (0o555, self.own_ids, api::now_us().cast_signed() * 1000),
            (Some(listed), _) => (listed.mode, (listed.uid, listed.gid), listed.mtime_ns),
            (None, Some(leaf)) => (leaf.mode, (leaf.uid, leaf.gid), leaf.mtime_ns),
            (None, None) => (mode_of(entry), self.own_ids, inode.view.time_ns),
        };
        // An ordinary user could not read the files of another owner.
        let (uid, gid) = if self.own_ids.0 == 0 || self.is_shared() { owner } else { self.own_ids };
        let stat = Stat {
            dev: 0,
            ino: ino.0,
            kind: kind_of(entry),
            mode,
            // For a folder, 1 means that its subfolders are not counted.
            nlink: 1,
            uid,
            gid,
            rdev: 0,
            size,
            blocks: size.div_ceil(512),
            blksize: PIECE_BYTES as u32,
            atime_ns: mtime_ns,
            mtime_ns,
            ctime_ns: mtime_ns,
            btime_ns: 0,
            fixed: Fixed::No,
        };
        Attr { ino, stat, generation: 0, caching: AttrCaching::Normal }
    }

    /// The kernel gets only a number, so the reason is logged.
    fn failed(&self, error: Error) -> FsError {
        if error.kind == Kind::NotKept {
            return FsError::os(error.message, Errno::NODATA);
        }
        tracing::warn!(bucket = %self.tree.name, block = self.tree.moment.block, "{error}");
        FsError::os(error.message, Errno::IO)
    }
}

/// The same version in the same folder has the same number in every mount of one moment, so that backup programs recognise it.
fn ino_of(view: &View, folder: &DirectoryId, child: &Child) -> Ino {
    let identity = child.entry.directory_id().unwrap_or_else(|| child.entry.content_txid());
    ino_from(&[&view.salt, &folder.0, &identity.0, &child.stored_name])
}

fn ino_from(parts: &[&[u8]]) -> Ino {
    let mut number = [0; 8];
    blake3::Hasher::new().update(&parts.concat()).finalize_xof().fill(&mut number);
    Ino(u64::from_le_bytes(number).max(Ino::ROOT.0 + 1))
}

fn salt_of(snapshot: &Snapshot, erasures: u64) -> Vec<u8> {
    [&snapshot.txid.0[..], &erasures.to_le_bytes()].concat()
}

fn kind_of(entry: &Entry) -> stat::Kind {
    match entry.leaf().map(|leaf| &leaf.content) {
        Some(Content::File { .. }) => stat::Kind::File,
        Some(Content::Symlink { .. }) => stat::Kind::Symlink,
        None => stat::Kind::Directory,
    }
}

/// Fill `buffer` with the bytes from `offset` on, which the content has.
fn fill(content: &Verified, offset: u64, buffer: &mut [u8]) -> FsResult<()> {
    let mut pieces = content.pieces(offset, offset + buffer.len() as u64 - 1);
    let mut filled = 0;
    while filled < buffer.len() {
        let piece = pieces.next_piece()?.ok_or(Errno::IO)?;
        buffer.get_mut(filled..filled + piece.len()).ok_or(Errno::IO)?.copy_from_slice(&piece);
        filled += piece.len();
    }
    Ok(())
}

impl ReadFs for PastFs {
    fn lookup(&self, parent: Ino, name: &OsStr) -> FsResult<Attr> {
        let (history, above) = (self.node()?, self.inode(parent)?);
        if self.has_dates(parent) {
            return self.look_up_snapshot(&history, name);
        }

        let (view, folder) = (&above.view, above.found.entry.directory_id().ok_or(Errno::NOTDIR)?);
        let child = view.tree.child(&history.ledger, &folder, name.as_bytes()).map_err(|error| self.failed(error))?;
        let child = child.ok_or(Errno::NOENT)?;
        let ino = ino_of(view, &folder, &child);
        let stored_path = join(&above.found.stored_path, &child.stored_name).map_err(|_| Errno::NAMETOOLONG)?;
        if let Ok(known) = self.inode(ino)
            && known.found.stored_path == stored_path
        {
            return self.remember(ino, known);
        }
        let found = view.tree.found(&history.ledger, stored_path, child.entry).map_err(|error| self.failed(error))?;
        let inode =
            self.new_inode(&history.buckets, Arc::clone(view), parent, found).map_err(|error| self.failed(error))?;
        self.remember(ino, Arc::new(inode))
    }

    fn admit(&self, ino: Ino, who: Caller, wanted: u32) -> FsResult<()> {
        if !self.is_shared() || [0, self.own_ids.0].contains(&who.uid) {
            return Ok(());
        }
        let (history, inode) = (self.node()?, self.inode(ino)?);
        let ask = || inode.view.tree.is_admitted_now(&history, &inode.found, (who, wanted));
        // No change is recorded for the permissions of the top folder, and each path begins there.
        let is_logged_folder = inode.found.entry.is_directory() && ino != Ino::ROOT;
        let change = history.buckets.open_bucket(&self.tree.id).and_then(|bucket| bucket.fs_at_once()?.last_change());
        let is_admitted = match change.filter(|_| is_logged_folder) {
            Some(change) => self.admitted.ask((ino, who, wanted), change, ask),
            None => ask(),
        };
        if is_admitted.map_err(|error| self.failed(error))? { Ok(()) } else { Err(Errno::ACCESS.into()) }
    }

    fn known(&self, ino: Ino, parent: bool) -> FsResult<Attr> {
        let ino = if parent { self.inode(ino)?.parent } else { ino };
        self.remember(ino, self.inode(ino)?)
    }

    fn forget(&self, ino: Ino, lookups: u64) {
        let mut inodes = self.inodes.lock();
        if let Some((_, left)) = inodes.get_mut(&ino).filter(|_| ino != Ino::ROOT) {
            *left = left.saturating_sub(lookups);
            if *left == 0 {
                inodes.remove(&ino);
            }
        }
    }

    fn getattr(&self, ino: Ino) -> FsResult<Attr> {
        Ok(self.attr(ino, &*self.inode(ino)?))
    }

    fn readlink(&self, ino: Ino) -> FsResult<Vec<u8>> {
        Ok(self.tree.target_of(&self.inode(ino)?.found.entry).ok_or(Errno::INVAL)?)
    }

    fn open(&self, ino: Ino, flags: i32, _who: Caller) -> FsResult<Opened> {
        if flags & libc::O_ACCMODE != libc::O_RDONLY || flags & libc::O_TRUNC != 0 {
            return Err(Errno::ROFS.into());
        }
        let (history, inode) = (self.node()?, self.inode(ino)?);
        if self.tree.keys.is_some() && inode.found.is_foreign() {
            // The mount of the present does not open it either.
            return Err(FsError::Damaged("an encrypted file did not come through wizefs".into()));
        }
        let content = inode.view.tree.open(&history, &inode.found).map_err(|error| self.failed(error))?;
        let fh = self.files.insert(OpenFile { inode, content: Mutex::new(content) });
        // The kernel must not answer from its cache for a content that is gone.
        Ok(Opened { fh, backing: None, is_unchanged: self.top == Top::Files })
    }

    fn read(&self, fh: Fh, offset: u64, buf: &mut [u8]) -> FsResult<usize> {
        let (history, file) = (self.node()?, self.files.get(fh)?);
        self.expect_unerased(&file.inode)?;
        let content = file.content.lock().clone();
        let count = content.size().saturating_sub(offset).min(buf.len() as u64) as usize;
        let wanted = &mut buf[..count];
        if count > 0 && fill(&content, offset, wanted).is_err() {
            let other = file
                .inode
                .view
                .tree
                .open_checked(&history, &file.inode.found, &mut |other| fill(other, offset, wanted));
            *file.content.lock() = other.map_err(|error| self.failed(error))?;
        }
        Ok(count)
    }

    fn flush(&self, _fh: Fh) -> FsResult<()> {
        Ok(())
    }

    fn release(&self, fh: Fh) {
        self.files.remove(fh);
    }

    fn lseek(&self, fh: Fh, offset: i64, whence: i32) -> FsResult<i64> {
        let size = i64::try_from(self.files.get(fh)?.content.lock().size()).unwrap_or(i64::MAX);
        // Holes are not recorded, so a file is data up to its end.
        match whence {
            _ if !(0..size).contains(&offset) => Err(Errno::NXIO.into()),
            libc::SEEK_DATA => Ok(offset),
            libc::SEEK_HOLE => Ok(size),
            _ => Err(Errno::INVAL.into()),
        }
    }

    fn opendir(&self, ino: Ino) -> FsResult<Fh> {
        let (history, inode) = (self.node()?, self.inode(ino)?);
        let folder = inode.found.entry.directory_id().ok_or(Errno::NOTDIR)?;
        let dots = [(".", ino), ("..", inode.parent)];
        let mut listing =
            Vec::from(dots.map(|(name, ino)| Listed { name: name.into(), ino, kind: stat::Kind::Directory }));
        if self.has_dates(ino) {
            listing.extend(self.snapshot_folders(&history).map_err(|error| self.failed(error))?);
            return Ok(self.folders.insert(listing));
        }

        let mut children = Children::of(&history.ledger, &inode.view.tree, Some(folder));
        while let Some(child) = children.next().map_err(|error| self.failed(error))? {
            let ino = ino_of(&inode.view, &folder, &child);
            listing.push(Listed { ino, kind: kind_of(&child.entry), name: child.name });
        }
        Ok(self.folders.insert(listing))
    }

    fn readdir(&self, fh: Fh, from: u64, visit: &mut dyn FnMut(Dirent<'_>) -> ControlFlow<()>) -> FsResult<()> {
        self.node()?;
        let listing = self.folders.get(fh)?;
        let rest = listing.get(usize::try_from(from).unwrap_or(usize::MAX)..).unwrap_or_default();
        for (Listed { name, ino, kind }, position) in rest.iter().zip(from..) {
            if visit(Dirent { ino: ino.0, next: position + 1, kind: Some(*kind), name: OsStr::from_bytes(name) })
                .is_break()
            {
                break;
            }
        }
        Ok(())
    }

    fn releasedir(&self, fh: Fh) {
        self.folders.remove(fh);
    }

    fn statfs(&self, _ino: Ino) -> FsResult<StatFs> {
        let mut space = rustix::fs::statvfs(self.node()?.root.path())?;
        // It has no space of its own. With a size, monitors would report a full disk.
        space.f_blocks = 0;
        space.f_files = 0;
        space.f_bfree = 0;
        space.f_bavail = 0;
        space.f_ffree = 0;
        space.f_favail = 0;
        Ok(space)
    }

    fn getxattr(&self, ino: Ino, name: &OsStr) -> FsResult<Vec<u8>> {
        let inode = self.inode(ino)?;
        Ok(inode
            .metadata
            .as_ref()
            .filter(|_| !self.has_dates(ino))
            .and_then(|listed| listed.xattrs.get(name.as_bytes()))
            .ok_or(Errno::NODATA)?
            .clone())
    }

    fn listxattr(&self, ino: Ino) -> FsResult<Vec<u8>> {
        let inode = self.inode(ino)?;
        let names = inode.metadata.iter().filter(|_| !self.has_dates(ino)).flat_map(|listed| listed.xattrs.keys());
        Ok(names.flat_map(|name| name.iter().copied().chain([0])).collect())
    }
}
