//! A zip archive that can be changed and is complete at every moment.
//!
//! A change is a list of edits ([`Edits`]) that becomes visible in one step: [`Archive::commit`]. Until then, every program that
//! opens the archive sees the previous state. Reading continues during a commit.
//!
//! A commit begins in `commit`. `plan` turns the edits into members that leave, move or are new, `writer` puts content into the
//! file, and `assemble` builds the new directory. `table` is the parsed directory, and `format` its bytes. Only `disk` writes.
//!
//! New members are deflated on all cores, large ones in pieces of 128 KiB. We write the headers ourselves, because the crate
//! `zip` overwrites the directory in place, never syncs, and supports neither holes nor moving packed members. docs/FORMAT.md
//! section 20 describes the bytes.

mod assemble;
mod check;
mod commit;
mod commit_note;
mod compress;
mod disk;
mod edits;
mod extra_field;
mod field;
mod filler;
mod fingerprint;
mod finish;
mod format;
mod in_place;
pub mod lock;
mod member_info;
mod member_order;
mod partial_update;
mod pin;
mod plan;
pub mod side_folder;
mod source;
mod table;
mod writer;

pub use disk::{Observer, Step};
pub use edits::{Edit, Edits, NewMember, Source};
pub use fingerprint::{Keeper, Stamp};
pub use member_info::{MemberId, MemberInfo};
pub use pin::Pin;
pub use plan::DEPTH_MAX;

use crate::error::{ZipError, ZipResult};
use crate::path::BucketPath;
use crate::reader::Convention;
use crate::reader::contents::Contents;
use crate::reader::extent::claims_too_much;
use crate::reader::member::{self, DirectoryRecord, Member};
use disk::{Disk, Output};
use finish::Rest;
use lru::LruCache;
use parking_lot::{Mutex, RwLock};
use pin::Pins;
use rustix::fs::{Mode, OFlags, RenameFlags};
use rustix::io::Errno;
use std::collections::HashMap;
use std::fs::File;
use std::num::NonZeroUsize;
use std::ops::ControlFlow;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use table::{Entry, Table};

/// Smaller archives are written as a whole at each commit, and so have no holes.
const REWRITE_BELOW: u64 = 8 * 1024 * 1024;
/// Number of members whose local header has been compared with the directory.
const LOCATED_MAX: NonZeroUsize = NonZeroUsize::new(256).expect("invariant: 256 is not 0");
/// Number of bytes that are read at once.
const CHUNK_BYTES: usize = 1024 * 1024;

/// How a commit was written.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Strategy {
    /// There was nothing to do.
    Nothing,
    /// A new file replaced the old one.
    Rewrite,
    /// A copy that shares its blocks with the old file was changed, and replaced it.
    Reflink,
    /// The new directory was appended to the file.
    Extend,
    /// The new directory was written before the old one, which was then cut off.
    Shrink,
}

/// The result of a commit.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Committed {
    /// Number of bytes written: content, headers, directory and commit record. Zeros written into holes are not counted.
    pub bytes_written: u64,
    /// How it was written.
    pub strategy: Strategy,
    /// Size of the file now.
    pub length: u64,
    /// Number of bytes in the file that are unused.
    pub dead: u64,
    /// The id for each [`Edit::Put`], [`Edit::Symlink`] and [`Edit::Directory`], in their order. `None` if a later edit of the
    /// list removed it again. An existing directory keeps its id.
    pub ids: Vec<Option<MemberId>>,
}

/// A problem that [`Archive::check`] found.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Problem {
    /// The member, if it concerns one.
    pub path: Option<BucketPath>,
    /// A description.
    pub what: String,
}

/// Decides how archives are written.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Policy {
    /// Smaller archives are written as a whole.
    pub rewrite_below: u64,
    /// Use copies that share blocks, if the file system supports them.
    pub reflink: bool,
}

impl Default for Policy {
    fn default() -> Self {
        Self { rewrite_below: REWRITE_BELOW, reflink: true }
    }
}

/// How an archive is opened.
#[derive(Default)]
pub struct Options {
    /// How commits are written.
    pub policy: Policy,
    /// Gets every write.
    pub observer: Option<Observer>,
    /// Notes the state whenever it is complete. With a keeper, the file is locked.
    pub keeper: Option<Keeper>,
    /// The rules for the names of the members.
    pub convention: Convention,
}

/// An archive, open for reading and for changes. Only one process may have it open at a time: the one that holds the lock of its
/// bucket. Notes on an unfinished commit are stored in the folder `NAME.lzfs` beside it (`commit`, `rewrite`), which is created
/// when needed.
pub struct Archive {
    path: PathBuf,
    disk: Disk,
    keeper: Option<Keeper>,
    policy: Policy,
    /// The convention for the names of its members.
    convention: Convention,
    state: RwLock<State>,
    /// Held for a whole commit.
    writing: Mutex<()>,
    /// What the last commit still has to do.
    rest: Mutex<Option<Rest>>,
    contents: Contents,
    located: Mutex<LruCache<u64, Arc<Member>>>,
    pins: Arc<Pins>,
}

impl std::fmt::Debug for Archive {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Archive").field("path", &self.path).finish_non_exhaustive()
    }
}

/// The state that readers see.
#[derive(Debug)]
struct State {
    output: Output,
    table: Arc<Table>,
    /// Pinned contents of members that were removed.
    kept: HashMap<MemberId, Kept>,
}

/// A content that was removed from the directory.
#[derive(Debug)]
struct Kept {
    entry: Entry,
    path: Vec<u8>,
    output: Output,
    /// Start and end in the file.
    extent: (u64, u64),
}

impl Archive {
    /// Create an archive without members, durably. It belongs to the calling user, and has mode 0644 minus the umask.
    ///
    /// # Errors
    /// `EEXIST` if the path exists.
    pub fn create(path: &Path) -> ZipResult<()> {
        let disk = Disk::new(None);
        let folder = side_folder::beside(path);
        side_folder::make(&folder)?;
        let fresh = folder.join("create");
        let output = disk.create(&fresh, 0o644, true)?;
        disk.write(&output, 0, &format::end(0, 0, 0, b""))?;
        disk.sync(&output)?;
        let here = rustix::fs::CWD;
        let named = rustix::fs::renameat_with(here, &fresh, here, path, RenameFlags::NOREPLACE);
        if named.is_err() {
            disk.remove(&fresh)?;
        }
        // This fails if the folder is in use.
        let _in_use = std::fs::remove_dir(&folder);
        named.map_err(|e| ZipError::os(path.display().to_string(), e))?;
        disk.sync_folder(path.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new(".")))
    }

    /// Open an archive. If a commit was interrupted, finish it: the archive is then completely in the old or in the new state.
    ///
    /// # Errors
    /// [`ZipError::Archive`] if it is not an archive, or cannot be changed without loss; the error of the keeper;
    /// [`ZipError::Busy`] if another process has locked the file.
    pub fn open(path: &Path, options: Options) -> ZipResult<Self> {
        let Options { policy, observer, keeper, convention } = options;
        let flags = OFlags::RDWR | OFlags::CLOEXEC;
        let opened = rustix::fs::open(path, flags, Mode::empty());
        let file = File::from(opened.map_err(|e| ZipError::os(path.display().to_string(), e))?);
        if keeper.is_some() {
            lock::take(&file, path)?;
        }
        let output = Output { file: Arc::new(file), path: path.to_owned() };
        let disk = Disk::new(observer);
        let folder = side_folder::beside(path);
        if side_folder::open(&folder)?.is_some() {
            disk.remove(&folder.join("rewrite"))?;
            if commit_note::recover(&disk, &output, &folder, &[])? {
                finish::after_recovery(&disk, &output, keeper.as_ref(), convention)?;
            }
        }
        let table = Arc::new(Table::load(&output.file, convention)?.writable()?);
        Ok(Self {
            path: path.to_owned(),
            disk,
            keeper,
            policy,
            convention,
            state: RwLock::new(State { output, table, kept: HashMap::new() }),
            writing: Mutex::new(()),
            rest: Mutex::default(),
            contents: Contents::new(None, path.parent().map(Path::to_owned)),
            located: Mutex::new(LruCache::new(LOCATED_MAX)),
            pins: Arc::default(),
        })
    }

    /// Path of the archive.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// The current state of the file.
    ///
    /// # Errors
    /// The error of the system call.
    pub fn stamp(&self) -> ZipResult<Stamp> {
        let state = self.state.read();
        Stamp::made(&state.output.file, state.table.length)
    }

    /// Number of members.
    pub fn len(&self) -> usize {
        self.state.read().table.order.len()
    }

    /// Whether it has no members.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Visit every member, in the order of the central directory, until `visit` breaks.
    ///
    /// # Errors
    /// None at present.
    pub fn members(&self, visit: &mut dyn FnMut(MemberInfo) -> ControlFlow<()>) -> ZipResult<()> {
        let table = Arc::clone(&self.state.read().table);
        for number in 0..table.entries.len() as u32 {
            if let Some(info) = table.info(number)
                && visit(info).is_break()
            {
                break;
            }
        }
        Ok(())
    }

    /// Information about one member, even if it is only [pinned](Self::pin).
    pub fn member(&self, id: MemberId) -> Option<MemberInfo> {
        let state = self.state.read();
        match state.table.find_id(id) {
            Some(number) => state.table.info(number),
            None => state.kept.get(&id).and_then(|kept| kept.entry.info(&kept.path)),
        }
    }

    /// The member at `path`.
    pub fn find(&self, path: &BucketPath) -> Option<MemberInfo> {
        let table = Arc::clone(&self.state.read().table);
        table.find(path.as_bytes()).and_then(|number| table.info(number))
    }

    /// Read content from `offset` on. Returns the number of bytes, which is 0 at the end. Big members are not unpacked from their
    /// beginning each time, and memory is bounded. Several threads may call this, also during a commit.
    ///
    /// # Errors
    /// `ENOENT` for an unknown member; `EIO` for damaged content.
    pub fn read(&self, id: MemberId, offset: u64, out: &mut [u8]) -> ZipResult<usize> {
        // Hold this while reading, because a commit overwrites moved and removed content with zeros once nobody reads it.
        let state = self.state.read();
        let gone = || ZipError::os(format!("member {}", id.0), Errno::NOENT);
        let (entry, path, file, end) = match state.table.find_id(id) {
            Some(number) => {
                let entry = &state.table.entries[number as usize];
                (entry, state.table.path(number), &state.output.file, state.table.dir.0)
            }
            None => {
                let kept = state.kept.get(&id).ok_or_else(gone)?;
                (&kept.entry, &kept.path[..], &kept.output.file, u64::MAX)
            }
        };
        let left = entry.size.saturating_sub(offset);
        let count = out.len().min(usize::try_from(left).unwrap_or(usize::MAX));
        if count == 0 {
            return Ok(0);
        }
        let member = self.locate(entry, path, file, end)?;
        let read = self.contents.read(&member, offset, &mut out[..count]);
        read.map_err(|problem| ZipError::os(format!("{}: {problem}", String::from_utf8_lossy(path)), Errno::IO))?;
        Ok(count)
    }

    fn locate(&self, entry: &Entry, path: &[u8], file: &Arc<File>, end_of_content: u64) -> ZipResult<Arc<Member>> {
        if let Some(member) = self.located.lock().get(&entry.id.0) {
            return Ok(Arc::clone(member));
        }
        let claim = DirectoryRecord {
            place: entry.place,
            packed: entry.packed,
            size: entry.size,
            crc: entry.crc,
            method: entry.method,
            encrypted: entry.is_encrypted(),
            end_of_content,
        };
        let impossible = claims_too_much(claim.method, claim.encrypted, claim.packed, claim.size);
        let found =
            if impossible { Err(member::impossible()) } else { member::find(file, &claim, entry.id.0).map(|(m, _)| m) };
        let mut member = found.map_err(|flaw| flaw.of(path))?;
        member.steps.clone_from(&entry.steps);
        let member = Arc::new(member);
        self.located.lock().put(entry.id.0, Arc::clone(&member));
        Ok(member)
    }

    /// Find the content of a member in the file.
    fn member_of(&self, id: MemberId) -> ZipResult<Arc<Member>> {
        let state = self.state.read();
        let gone = || ZipError::os(format!("member {}", id.0), Errno::NOENT);
        match state.table.find_id(id) {
            Some(number) => {
                let (entry, path) = (&state.table.entries[number as usize], state.table.path(number));
                self.locate(entry, path, &state.output.file, state.table.dir.0)
            }
            None => {
                let kept = state.kept.get(&id).ok_or_else(gone)?;
                self.locate(&kept.entry, &kept.path, &kept.output.file, u64::MAX)
            }
        }
    }

    /// Forget the old position of a content.
    fn forget(&self, id: MemberId) {
        self.located.lock().pop(&id.0);
        self.contents.forget(id.0);
    }

    /// Pass the whole content to `take`, in order, and check its CRC.
    ///
    /// # Errors
    /// As [`Archive::read`], or the error of `take`.
    pub fn read_whole(&self, id: MemberId, take: &mut dyn FnMut(&[u8]) -> std::io::Result<()>) -> ZipResult<()> {
        let _pin = self.pin(id)?;
        let info = self.member(id).ok_or(Errno::NOENT)?;
        let mut crc = crc32fast::Hasher::new();
        let mut buffer = vec![0; CHUNK_BYTES.min(usize::try_from(info.size).unwrap_or(CHUNK_BYTES))];
        let mut at = 0;
        while at < info.size {
            let read = self.read(id, at, &mut buffer)?;
            crc.update(&buffer[..read]);
            take(&buffer[..read])?;
            at += read as u64;
        }
        if crc.finalize() != info.crc {
            return Err(ZipError::os(format!("{}: its checksum is wrong", info.path), Errno::IO));
        }
        Ok(())
    }

    /// Keep a content readable while the [`Pin`] exists, for open files that are removed or replaced. The next commit after that
    /// overwrites the content with zeros.
    ///
    /// # Errors
    /// `ENOENT` for an unknown member.
    pub fn pin(&self, id: MemberId) -> ZipResult<Pin> {
        // Hold this, so that there is no commit in between.
        let state = self.state.read();
        if state.table.find_id(id).is_none() && !state.kept.contains_key(&id) {
            return Err(ZipError::os(format!("member {}", id.0), Errno::NOENT));
        }
        Ok(self.pins.hold(id))
    }

    /// Apply `edits` in one step. They are in the archive when this returns. They are durable after [`Archive::settle`], which is
    /// also tried here. After an error, the archive is unchanged.
    ///
    /// Other commits wait until this one is finished. Members that are not removed stay readable.
    ///
    /// # Errors
    /// `ENOSPC` and other errors of writing; `EINVAL` for an impossible edit, such as a rename into the directory itself; errors
    /// of reading the sources, and `ESTALE` if a source does not match its description; [`ZipError::Archive`] if another program
    /// has changed the file.
    pub fn commit(&self, edits: &Edits) -> ZipResult<Committed> {
        self.commit_edits(edits)
    }

    /// Rewrite the archive without holes, with the members in the order of the directory.
    ///
    /// # Errors
    /// As [`Archive::commit`].
    pub fn compact(&self) -> ZipResult<Committed> {
        self.rewrite_all()
    }

    /// Find all problems of the archive: in its structure, and in contents that do not match their checksum or hash.
    ///
    /// # Errors
    /// The file cannot be read.
    pub fn check(&self) -> ZipResult<Vec<Problem>> {
        self.find_problems()
    }
}

impl Drop for Archive {
    fn drop(&mut self) {
        // This fails if the folder contains a note or files of another program.
        let _in_use = std::fs::remove_dir(side_folder::beside(&self.path));
    }
}
