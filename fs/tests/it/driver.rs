//! A bucket in temporary folders. Tests use it by path, through its `Vfs`.

use crate::fold::Fold;
use crate::observer::Observer;
use crate::packed::{self, PackedSink, Rows};
use parking_lot::Mutex;
use rustix::fs::RenameFlags;
use rustix::io::Errno;
use std::cell::{Cell, RefCell};
use std::ffi::OsStr;
use std::ops::ControlFlow;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use wizefs_fs::cipher::BucketKeys;
use wizefs_fs::lz::Archive;
use wizefs_fs::packs::Packs;
use wizefs_fs::sealed::SealedBucket;
use wizefs_fs::stat::Kind;
use wizefs_fs::vfs::{Attr, Caller, Dirent, Fh, Ino, Opened, SetAttr, Vfs};
use wizefs_fs::{
    AnyBucket, BucketOptions, BucketPath, Change, ChangeSink, Durability, FoundKind, LoopbackBucket, LzBucket,
    MemorySink, Op, SyncReport,
};

/// The caller of every operation.
pub(crate) fn me() -> Caller {
    let (uid, gid) = (rustix::process::getuid().as_raw(), rustix::process::getgid().as_raw());
    Caller { uid, gid, pid: std::process::id() }
}

/// Result of an operation as the kernel would see it.
pub(crate) type Done = Result<(), Errno>;

/// Copy of the intents at the last sync, as they are after a power cut.
const ON_DISK: &str = "intents-on-disk";

/// What is lost in a crash.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Lost {
    /// Intents written since the file was last synced.
    pub(crate) intents: bool,
    /// Changes that the sink had accepted, but not sealed.
    pub(crate) unsealed: bool,
}

/// Kinds of buckets.
pub(crate) const LOOPBACK: u8 = 1;
pub(crate) const LZ: u8 = 2;
pub(crate) const SEALED: u8 = 3;
/// The secret of encrypted buckets.
pub(crate) const SECRET: [u8; 32] = [1; 32];

/// A bucket of kind loopback.
pub(crate) type Driver = Driven<LOOPBACK>;

/// What outlasts the sessions of a bucket.
struct Folder {
    dir: tempfile::TempDir,
    observer: Mutex<Observer>,
    pack_rows: Rows,
}

impl Folder {
    fn path(&self) -> &Path {
        self.dir.path()
    }
}

/// A bucket on a directory, on an archive, or on a directory with encrypted files. With `VERSIONS`, it gets snapshots and a version of
/// each save, and each sync checks the invariants of [`Observer`]. With `PACKS`, its sink is a [`PackedSink`].
pub(crate) struct Driven<const KIND: u8, const VERSIONS: bool = false, const PACKS: bool = false> {
    pub(crate) bucket: AnyBucket,
    pub(crate) sink: Arc<MemorySink>,
    pub(crate) vfs: Arc<dyn Vfs>,
    packs: Option<Arc<Packs>>,
    folder: Arc<Folder>,
    state: PathBuf,
    durability: Durability,
    boot: String,
    /// Files that stay open for several steps.
    pub(crate) held: RefCell<Vec<Fh>>,
    /// Their inodes in the backing.
    held_inodes: RefCell<Vec<u64>>,
    /// Whether no content has changed since their last `fsync`.
    are_held_synced: Cell<bool>,
}

impl<const KIND: u8, const VERSIONS: bool, const PACKS: bool> Driven<KIND, VERSIONS, PACKS> {
    /// Whether the kind has hard links.
    pub(crate) const LINKS: bool = KIND != LZ;
    /// Whether the mount opens what somebody else changed behind it.
    pub(crate) const OPENS_FOREIGN: bool = KIND != SEALED;
    /// Whether a stored file is its content.
    pub(crate) const IS_PLAIN: bool = KIND != SEALED;
    /// Where a stored file has bytes that hold no content, and can be changed behind the bucket: behind the first record of an encrypted
    /// one. In other files it is the first byte.
    pub(crate) const FREE_BYTE: u64 = if KIND == SEALED { 4096 } else { 0 };

    pub(crate) fn new() -> Self {
        Self::with(Durability::Relaxed)
    }

    pub(crate) fn with(durability: Durability) -> Self {
        Self::begin(durability, |backing| {
            if KIND == LZ {
                Archive::create(backing).unwrap();
            } else {
                std::fs::create_dir(backing).unwrap();
            }
        })
    }

    /// Open a bucket on a backing that `make` creates.
    pub(crate) fn on(make: impl FnOnce(&Path)) -> Self {
        Self::begin(Durability::Relaxed, make)
    }

    fn begin(durability: Durability, make: impl FnOnce(&Path)) -> Self {
        let folder = Arc::new(Folder {
            dir: tempfile::tempdir().unwrap(),
            observer: Mutex::default(),
            pack_rows: Rows::default(),
        });
        make(&folder.path().join("backing"));
        let state = folder.path().join("state");
        let sink = if VERSIONS { MemorySink::with_versions() } else { MemorySink::default() };
        Self::open(folder, state, Arc::new(sink), durability, "boot")
    }

    fn open(folder: Arc<Folder>, state: PathBuf, sink: Arc<MemorySink>, durability: Durability, boot: &str) -> Self {
        let options = BucketOptions {
            backing: folder.path().join("backing"),
            state: state.clone(),
            adopted: false,
            exclusive: false,
            read_only: false,
            durability,
        };
        let packs = PACKS.then(|| packed::open(&folder.path().join("packs"), &folder.pack_rows));
        let outer: Arc<dyn ChangeSink> = match packs.clone() {
            Some(packs) => Arc::new(PackedSink { log: sink.clone(), packs }),
            None => sink.clone(),
        };
        let (bucket, vfs): (AnyBucket, Arc<dyn Vfs>) = if KIND == LZ {
            let (bucket, _) = LzBucket::open_in_boot(options, outer, boot).unwrap();
            (AnyBucket::Lz(bucket.clone()), bucket.vfs())
        } else if KIND == SEALED {
            let (bucket, _) = SealedBucket::open_in_boot(options, &SECRET, outer, boot).unwrap();
            (AnyBucket::Sealed(bucket.clone()), bucket.vfs())
        } else {
            let (bucket, _) = LoopbackBucket::open_in_boot(options, outer, boot).unwrap();
            (AnyBucket::Loopback(bucket.clone()), bucket.vfs())
        };
        packs.iter().for_each(|packs| bucket.keep_in(packs.clone(), |_| false));
        let driver = Self {
            vfs,
            packs,
            bucket,
            sink,
            folder,
            state,
            durability,
            boot: boot.to_owned(),
            held: RefCell::default(),
            held_inodes: RefCell::default(),
            are_held_synced: Cell::new(false),
        };
        driver.intents_reach_the_disk();
        driver
    }

    /// Let the kernel read and write files itself, as far as the bucket knows. Then a lease does not detect open files.
    pub(crate) fn pass_through(&self) {
        if let AnyBucket::Loopback(bucket) = &self.bucket {
            bucket.vfs().pass_through(true);
        }
    }

    pub(crate) fn packs(&self) -> &Arc<Packs> {
        self.packs.as_ref().unwrap()
    }

    pub(crate) fn packs_folder(&self) -> PathBuf {
        self.folder.path().join("packs")
    }

    pub(crate) fn pack_rows(&self) -> &Rows {
        &self.folder.pack_rows
    }

    /// Number of files whose inner hashes are stored.
    pub(crate) fn inner_hashes(&self) -> usize {
        let kept = std::fs::read_dir(self.state.join("outboards")).unwrap();
        kept.filter(|entry| entry.as_ref().unwrap().file_type().unwrap().is_file()).count()
    }

    fn intents_reach_the_disk(&self) {
        std::fs::copy(self.state.join("intents"), self.state.join(ON_DISK)).unwrap();
    }

    /// Open the same backing after a kill of the node. Changes that were not delivered to the sink are lost, but the intents are
    /// not. In another boot (after a power cut), intents and unsealed changes may be lost too.
    pub(crate) fn crash(self, boot: &str, lost: Lost) -> Self {
        self.folder.observer.lock().note_crash();
        let power_cut = boot != self.boot;
        let sink = Arc::new(if power_cut { self.sink.after_power_cut(lost.unsealed) } else { self.sink.after_kill() });
        let number = std::fs::read_dir(self.folder.path()).unwrap().count();
        let state = self.folder.path().join(format!("state-{number}"));
        std::fs::create_dir(&state).unwrap();
        let intents = if lost.intents { ON_DISK } else { "intents" };
        for (from, to) in [(intents, "intents"), ("session", "session")] {
            std::fs::copy(self.state.join(from), state.join(to)).unwrap();
        }
        // The threads of the killed bucket must not report to the sink of the new one.
        self.sink.set_problem(Some(wizefs_fs::SinkError::Broken("killed".into())));
        if let AnyBucket::Lz(bucket) = &self.bucket {
            bucket.abandon();
        }
        let (folder, durability) = (self.folder.clone(), self.durability);
        drop(self);
        Self::open(folder, state, sink, durability, boot)
    }

    /// Open the same backing after a clean shutdown.
    pub(crate) fn reopen(self) -> Self {
        self.let_all_go();
        self.sync();
        self.seal();
        self.bucket.close().unwrap();
        self.sink.seal();
        let (folder, state, durability) = (self.folder.clone(), self.state.clone(), self.durability);
        let sink = Arc::new(self.sink.after_kill());
        let boot = self.boot.clone();
        drop(self);
        assert!(KIND != LZ || !folder.path().join("backing.lzfs").exists(), "the archive has everything");
        Self::open(folder, state, sink, durability, &boot)
    }

    pub(crate) fn backing(&self, path: &str) -> PathBuf {
        let tree = if KIND == LZ { "backing.lzfs/tree" } else { "backing" };
        let tree = self.folder.path().join(tree);
        if KIND != SEALED {
            return tree.join(path);
        }
        let stored = BucketKeys::new(&SECRET).stored_path(&BucketPath::new(path).unwrap()).unwrap();
        tree.join(OsStr::from_bytes(stored.as_bytes()))
    }

    /// The content of a file, as somebody finds it behind the mount who has its key.
    pub(crate) fn stored(&self, path: &str) -> Vec<u8> {
        if KIND != SEALED {
            return std::fs::read(self.backing(path)).unwrap();
        }
        let attr = self.lookup(path).unwrap();
        let fh = self.vfs.open(attr.ino, libc::O_RDONLY, me()).unwrap().fh;
        let mut content = vec![0; attr.stat.size as usize];
        assert_eq!(self.vfs.read(fh, 0, &mut content).unwrap(), content.len());
        self.vfs.release(fh);
        content
    }

    pub(crate) fn lookup(&self, path: &str) -> Result<Attr, Errno> {
        let mut attr = self.vfs.getattr(Ino::ROOT).map_err(|e| e.errno())?;
        for name in path.split('/').filter(|name| !name.is_empty()) {
            attr = self.vfs.lookup(attr.ino, OsStr::new(name)).map_err(|e| e.errno())?;
        }
        Ok(attr)
    }

    /// Path of the archive.
    pub(crate) fn archive(&self) -> PathBuf {
        self.folder.path().join("backing")
    }

    fn parent<'a>(&self, path: &'a str) -> Result<(Ino, &'a OsStr), Errno> {
        let (dir, name) = path.rsplit_once('/').unwrap_or(("", path));
        Ok((self.lookup(dir)?.ino, OsStr::new(name)))
    }

    pub(crate) fn open_file(&self, path: &str, flags: i32) -> Result<Fh, Errno> {
        let ino = self.lookup(path)?.ino;
        self.vfs.open(ino, flags, me()).map(|o| o.fh).map_err(|e| e.errno())
    }

    pub(crate) fn create(&self, path: &str) -> Result<Fh, Errno> {
        let (dir, name) = self.parent(path)?;
        let made = self.vfs.create(dir, name, 0o644, libc::O_RDWR, me());
        let (_, Opened { fh, .. }) = made.map_err(|e| e.errno())?;
        Ok(fh)
    }

    pub(crate) fn write_fh(&self, fh: Fh, offset: u64, data: &[u8]) {
        assert_eq!(self.vfs.write(fh, offset, data, false).unwrap(), data.len());
        self.note_new_content();
    }

    /// Call this after each change of a content.
    pub(crate) fn note_new_content(&self) {
        self.are_held_synced.set(false);
        if VERSIONS {
            self.folder.observer.lock().look(&self.backing(""));
        }
    }

    /// Let the moment pass after which a `close` or an `fsync` is a save.
    pub(crate) fn pause(&self) {
        self.bucket.end_pauses();
        if !VERSIONS {
            return;
        }
        self.folder.observer.lock().note_saves(&self.backing(""), |file| {
            let is_being_written = self.held_inodes.borrow().contains(&file.inode) && !self.are_held_synced.get();
            let may_be_unfilled = KIND == LZ && file.bytes.iter().all(|byte| *byte == 0);
            !is_being_written && !may_be_unfilled
        });
    }

    pub(crate) fn close(&self, fh: Fh) {
        self.vfs.flush(fh).unwrap();
        self.vfs.release(fh);
    }

    /// Close one of several descriptors.
    pub(crate) fn vfs_flush(&self, fh: Fh) {
        self.vfs.flush(fh).unwrap();
    }

    pub(crate) fn fsync(&self, fh: Fh) {
        self.vfs.fsync(fh, false).unwrap();
    }

    /// Create a file or replace its content, as `>` does in a shell.
    pub(crate) fn write(&self, path: &str, data: &[u8]) -> Done {
        let fh = match self.open_file(path, libc::O_WRONLY | libc::O_TRUNC) {
            Err(Errno::NOENT) => self.create(path)?,
            opened => opened?,
        };
        self.write_fh(fh, 0, data);
        self.close(fh);
        Ok(())
    }

    /// Append, as `>>` does in a shell. The kernel sends the end of the file.
    pub(crate) fn append(&self, path: &str, data: &[u8]) -> Done {
        let fh = self.open_file(path, libc::O_WRONLY | libc::O_APPEND)?;
        self.write_fh(fh, self.lookup(path)?.stat.size, data);
        self.close(fh);
        Ok(())
    }

    /// Open a file, write to it, and keep it open. At most three files are kept open.
    pub(crate) fn hold(&self, path: &str, byte: u8) -> Done {
        let fh = match self.open_file(path, libc::O_RDWR) {
            Err(Errno::NOENT) => self.create(path)?,
            opened => opened?,
        };
        self.write_fh(fh, 0, &[byte]);
        self.held.borrow_mut().push(fh);
        self.held_inodes.borrow_mut().push(std::fs::metadata(self.backing(path)).unwrap().ino());
        if self.held.borrow().len() > 3 {
            self.let_go(0);
        }
        Ok(())
    }

    /// Write a byte to each file that is kept open.
    pub(crate) fn write_held(&self, byte: u8) {
        for fh in &*self.held.borrow() {
            self.write_fh(*fh, u64::from(byte % 8), &[byte]);
        }
    }

    pub(crate) fn fsync_held(&self) {
        self.held.borrow().iter().for_each(|fh| self.fsync(*fh));
        self.are_held_synced.set(true);
    }

    /// Close one of the files that are kept open.
    pub(crate) fn let_go(&self, which: usize) {
        let mut held = self.held.borrow_mut();
        if !held.is_empty() {
            let which = which % held.len();
            self.close(held.remove(which));
            self.held_inodes.borrow_mut().remove(which);
        }
    }

    pub(crate) fn let_all_go(&self) {
        self.held.borrow_mut().drain(..).for_each(|fh| self.close(fh));
        self.held_inodes.borrow_mut().clear();
    }

    pub(crate) fn truncate(&self, path: &str, size: u64) -> Done {
        self.set(path, SetAttr { size: Some(size), ..SetAttr::default() })?;
        self.note_new_content();
        Ok(())
    }

    pub(crate) fn chmod(&self, path: &str, mode: u32) -> Done {
        self.set(path, SetAttr { mode: Some(mode), ..SetAttr::default() })
    }

    pub(crate) fn set(&self, path: &str, set: SetAttr) -> Done {
        let ino = self.lookup(path)?.ino;
        self.vfs.setattr(ino, None, set, me()).map(drop).map_err(|e| e.errno())
    }

    pub(crate) fn unlink(&self, path: &str) -> Done {
        let (dir, name) = self.parent(path)?;
        self.vfs.unlink(dir, name, me()).map_err(|e| e.errno())
    }

    pub(crate) fn mkdir(&self, path: &str) -> Done {
        let (dir, name) = self.parent(path)?;
        self.vfs.mkdir(dir, name, 0o755, me()).map(drop).map_err(|e| e.errno())
    }

    pub(crate) fn rmdir(&self, path: &str) -> Done {
        let (dir, name) = self.parent(path)?;
        self.vfs.rmdir(dir, name, me()).map_err(|e| e.errno())
    }

    pub(crate) fn symlink(&self, path: &str, target: &str) -> Done {
        let (dir, name) = self.parent(path)?;
        let made = self.vfs.symlink(dir, name, target.as_bytes(), me());
        made.map(drop).map_err(|e| e.errno())
    }

    pub(crate) fn link(&self, from: &str, to: &str) -> Done {
        let ino = self.lookup(from)?.ino;
        let (dir, name) = self.parent(to)?;
        self.vfs.link(ino, dir, name, me()).map(drop).map_err(|e| e.errno())
    }

    pub(crate) fn rename(&self, from: &str, to: &str, flags: RenameFlags) -> Done {
        let (from, to) = (self.parent(from)?, self.parent(to)?);
        self.vfs.rename(from, to, flags, me()).map_err(|e| e.errno())
    }

    pub(crate) fn mv(&self, from: &str, to: &str) -> Done {
        self.rename(from, to, RenameFlags::empty())
    }

    pub(crate) fn sync(&self) {
        let report = self.sync_while_open();
        assert!(report.open_writers.is_empty(), "open: {:?}", report.open_writers);
    }

    /// A sync during which files may be open.
    pub(crate) fn sync_while_open(&self) -> SyncReport {
        let report = self.bucket.sync().unwrap();
        if VERSIONS {
            let mut observer = self.folder.observer.lock();
            // A test may have changed a file behind the mount.
            observer.look(&self.backing(""));
            observer.check(&self.sink, self.packs.as_ref());
        }
        report
    }

    /// Settle one file. Others stay in the queue.
    pub(crate) fn settle(&self, path: &str) -> Done {
        let path = wizefs_fs::BucketPath::new(path).unwrap();
        match self.bucket.settle(&path) {
            Ok(_) | Err(wizefs_fs::FsError::Busy(_)) => Ok(()),
            Err(error) => Err(error.errno()),
        }
    }

    /// Store a file through the node itself. Waits for the sink.
    pub(crate) fn put(&self, path: &str, data: &[u8]) -> Done {
        self.sink.hold_back(false);
        let path = wizefs_fs::BucketPath::new(path).unwrap();
        self.bucket.put(&path, None, None, &mut &data[..]).map_err(|e| e.errno())?;
        self.note_new_content();
        Ok(())
    }

    /// Remove a file through the node itself. Waits for the sink.
    pub(crate) fn remove(&self, path: &str) -> Done {
        self.sink.hold_back(false);
        let path = wizefs_fs::BucketPath::new(path).unwrap();
        self.bucket.remove(&path).map(drop).map_err(|e| e.errno())
    }

    /// Seal all changes that the sink has.
    pub(crate) fn seal(&self) {
        let number = self.sink.seal();
        self.bucket.persist().unwrap();
        self.intents_reach_the_disk();
        self.bucket.retire(number);
    }

    /// All changes after a sync, in short form.
    pub(crate) fn reported(&self) -> Vec<String> {
        self.sync_while_open();
        let keys = (KIND == SEALED).then(|| BucketKeys::new(&SECRET));
        self.sink.changes().iter().map(|change| short(change, keys.as_ref())).collect()
    }

    /// The names that a program sees in the root, sorted.
    pub(crate) fn names(&self) -> Vec<String> {
        let (fh, mut names) = (self.vfs.opendir(Ino::ROOT).unwrap(), Vec::new());
        let mut visit = |entry: Dirent<'_>| {
            names.push(entry.name.to_str().unwrap().to_owned());
            ControlFlow::Continue(())
        };
        self.vfs.readdir(fh, 0, &mut visit).unwrap();
        self.vfs.releasedir(fh);
        names.retain(|name| name != "." && name != "..");
        names.sort();
        names
    }

    /// Let the sink accept nothing for now. Opening a directory of an archive for the first time waits for the sink, so this
    /// opens all of them before.
    pub(crate) fn hold_back(&self) {
        if KIND == LZ {
            self.look_into(&BucketPath::ROOT);
        }
        self.sink.hold_back(true);
    }

    fn look_into(&self, dir: &BucketPath) {
        for found in self.bucket.list(dir).unwrap() {
            if found.kind == FoundKind::Directory {
                self.look_into(&found.path);
            }
        }
    }

    /// Check that after a sync, the recorded state is the same as the actual one.
    pub(crate) fn assert_recorded_is_there(&self) {
        self.sync();
        let reported = Fold::of(&self.sink.changes());
        let there = if KIND == LZ {
            Fold::of_archive(&self.folder.path().join("backing"))
        } else {
            Fold::of_tree(&self.backing(""))
        };
        assert_eq!(reported, there, "changes: {:#?}", self.reported());
        if KIND == SEALED {
            self.assert_all_opens(Ino::ROOT);
        }
    }

    /// Check that a snapshot has the files as they are, also the open ones.
    pub(crate) fn assert_snapshot_is_exact(&self) {
        self.bucket.snapshot().unwrap();
        self.bucket.drain().unwrap();
        // An archive gets a file only when it is closed.
        if VERSIONS && KIND != LZ {
            let changes = self.sink.changes();
            assert_eq!(Fold::of(&changes), Fold::of_tree(&self.backing("")), "changes: {changes:#?}");
        }
    }

    /// Nothing that came through the bucket is taken for something foreign.
    fn assert_all_opens(&self, dir: Ino) {
        let (fh, mut names) = (self.vfs.opendir(dir).unwrap(), Vec::new());
        let mut visit = |entry: Dirent<'_>| {
            names.push(entry.name.to_owned());
            ControlFlow::Continue(())
        };
        self.vfs.readdir(fh, 0, &mut visit).unwrap();
        self.vfs.releasedir(fh);
        for name in names.iter().filter(|name| *name != "." && *name != "..") {
            let attr = self.vfs.lookup(dir, name).unwrap();
            match attr.stat.kind {
                Kind::Directory => self.assert_all_opens(attr.ino),
                Kind::File => self.vfs.release(self.vfs.open(attr.ino, libc::O_RDONLY, me()).unwrap().fh),
                _ => {}
            }
            self.vfs.forget(attr.ino, 1);
        }
    }
}

impl<const KIND: u8, const VERSIONS: bool, const PACKS: bool> Drop for Driven<KIND, VERSIONS, PACKS> {
    fn drop(&mut self) {
        // This ends its threads. Changes that it could not report do not matter here.
        let _ignored = self.bucket.close();
    }
}

/// A short form such as `put a` or `rename a b`.
fn short(change: &Change, keys: Option<&BucketKeys>) -> String {
    let shown = |path: &BucketPath| keys.map_or_else(|| path.clone(), |keys| keys.opened_path(path));
    let cause = match change.cause {
        wizefs_fs::Cause::Mount => String::new(),
        cause => format!("{cause:?} ").to_lowercase(),
    };
    let op = match &change.op {
        Op::Put(put) | Op::Accept(put) => match &put.content {
            wizefs_fs::Content::File { hashes: None, .. } => format!("open {}", shown(&put.path)),
            _ if matches!(change.op, Op::Accept(_)) => format!("accept {}", shown(&put.path)),
            _ => format!("put {}", shown(&put.path)),
        },
        Op::Remove { path } => format!("remove {}", shown(path)),
        Op::Rename { from, to } => format!("rename {} {}", shown(from), shown(to)),
        Op::Exchange { a, b } => format!("exchange {} {}", shown(a), shown(b)),
        Op::Mkdir { path, .. } => format!("mkdir {}", shown(path)),
        Op::Rmdir { path } => format!("rmdir {}", shown(path)),
    };
    cause + &op
}

/// Change the content of a file behind the mount.
pub(crate) fn tamper(path: &Path, content: &[u8]) {
    std::fs::write(path, content).unwrap();
}
