//! The stage: a directory beside the archive in which programs work, as in a loopback bucket.
//!
//! It contains only what programs have used. When a directory is first opened, it is filled with hollow files, which have the
//! right size but no content. They are read from the archive, and get their content when they are first written. While the stage
//! exists, it is the truth and the archive follows. It is removed when the archive contains everything.

use super::changed_paths::Touched;
use super::last_seen;
use super::numbers::Numbers;
use super::partial_fill::{self, Filling};
use super::reserved_space::Reserve;
use super::unstaged;
use super::view::{Number, View};
use super::xattrs;
use crate::case_sensitivity::expect_in;
use crate::error::{FsError, FsResult};
use crate::inode::Inode;
use crate::owner_access::remove_tree;
use crate::recorder::Recorder;
use crate::stat::{Id, Kind, Stat};
use crate::vfs::Ino;
use parking_lot::{Mutex, RwLock, RwLockWriteGuard};
use rustix::fs::{Mode, OFlags};
use rustix::io::Errno;
use std::collections::{HashMap, HashSet};
use std::fs::File;
use std::os::fd::OwnedFd;
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, OnceLock};
use wizefs_zip::archive::{Archive, Edits, Keeper, MemberId, Options, Pin, Stamp};
use wizefs_zip::archive::{lock, side_folder};
use wizefs_zip::reader::Convention;

/// Name of the tree in the folder of the stage.
const TREE: &str = "tree";

/// A file whose content is only in the archive.
#[derive(Debug)]
pub(super) struct HollowFile {
    /// Its inode number for the kernel.
    pub(super) ino: Ino,
    /// The member with the content.
    pub(super) member: MemberId,
    /// Set when the file has no name any more, and its content has left the archive.
    pub(super) pin: Mutex<Option<Pin>>,
    /// Whether the file has its content now, so that the member is out of date. Locked for writing while this changes.
    pub(super) is_full: RwLock<bool>,
    /// Set while the content is arriving in the stage.
    pub(super) filling: Mutex<Option<Arc<Filling>>>,
}

impl HollowFile {
    /// Lock the file when no content is arriving.
    ///
    /// # Errors
    /// The reason why the content did not arrive.
    pub(super) fn at_rest(&self) -> FsResult<RwLockWriteGuard<'_, bool>> {
        loop {
            let filling = self.filling.lock().clone();
            if let Some(filling) = filling {
                filling.wait()?;
            }
            let is_full = self.is_full.write();
            // Another thread may have begun to fill the file before this was locked.
            if self.filling.lock().is_none() {
                return Ok(is_full);
            }
        }
    }
}

/// What the inodes of the stage represent.
#[derive(Debug, Default)]
pub(super) struct Inodes {
    /// Files whose content is only in the archive.
    pub(super) hollow: HashMap<Id, Arc<HollowFile>>,
    /// Directories that are not filled, with their node and the inode that the table has for them.
    pub(super) unread: HashMap<Id, (Number, Id)>,
    /// Directories that are filled, but perhaps not yet on the disk.
    pub(super) fresh: HashSet<Id>,
    /// The nodes of the view that files and directories represent.
    pub(super) inodes: HashMap<Id, Number>,
    /// Files that are a member with some ranges replaced.
    pub(super) patched: HashMap<Id, Arc<Filling>>,
    /// Hollow files without a name that the kernel still knows.
    pub(super) unnamed: HashMap<Ino, Id>,
    /// Members of directories that no file in the stage represents.
    pub(super) apart: HashMap<Id, unstaged::Names>,
    /// For each file, the number of handles for which the kernel asks us. As long as there are any, it must ask about new handles
    /// too.
    pub(super) asking: HashMap<Id, usize>,
}

/// An archive and the stage beside it.
pub(super) struct Stage {
    /// Space for when the disk is full.
    pub(super) reserve: Reserve,
    /// The archive.
    pub(super) archive: Archive,
    /// Its contents.
    pub(super) view: Mutex<View>,
    /// The inode numbers and change times that programs see.
    pub(super) numbers: Numbers,
    /// The paths at which the archive may be out of date.
    pub(super) touched: Arc<Touched>,
    pub(super) inodes: Mutex<Inodes>,
    /// Number of directories that are not filled. It is checked first, because it is usually 0.
    unread: AtomicUsize,
    /// How many copies of a content into its hollow file have begun. Such a file has a wrong modification time until the end.
    pub(super) copies_begun: AtomicUsize,
    /// How many of them have ended.
    pub(super) copies_ended: AtomicUsize,
    /// Held while a directory is filled, one at a time.
    pub(super) filling: Mutex<()>,
    /// Held during a commit, one at a time.
    pub(super) committing: Mutex<()>,
    pub(super) recorder: OnceLock<Arc<Recorder>>,
    /// The reason why nothing can be changed any more, if there is one.
    trouble: RwLock<Option<String>>,
    /// Owner of the archive, and so of its members.
    pub(super) owner: (u32, u32),
    folder: PathBuf,
    /// The possible states of the archive after we last wrote it, even if the note could not be written.
    known: Arc<Mutex<Vec<Stamp>>>,
    /// Locked while the stage is in use.
    _lock: File,
    /// Whether the stage existed already, because its session did not end cleanly.
    pub(super) is_left: bool,
    /// Whether another program has changed the archive since that session.
    pub(super) is_theirs: bool,
    closed: AtomicBool,
}

impl std::fmt::Debug for Stage {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Stage").field("folder", &self.folder).finish_non_exhaustive()
    }
}

/// Whether there is a stage beside an archive. Then a session is still running, or did not end cleanly.
pub fn has_stage(archive: &Path) -> bool {
    side_folder::beside(archive).join(TREE).symlink_metadata().is_ok_and(|found| found.is_dir())
}

/// Check that the archive at `path` can be written and can have a stage, before a bucket is created from it. On a read-only disk,
/// it needs none.
///
/// # Errors
/// The archive cannot be opened, or the folder beside it cannot be created; `EOPNOTSUPP` if the disk does not support extended
/// attributes or is not case-sensitive; [`FsError::State`] if other users may have put something into the folder.
pub fn expect_stage(path: &Path) -> FsResult<()> {
    let folder = side_folder::beside(path);
    let is_there = folder.symlink_metadata().is_ok();
    let opened = File::options().read(true).write(true).open(path).map_err(|e| cannot("write", path, e));
    let tried = opened.and_then(|_| {
        let made = side_folder::make(&folder)?;
        xattrs::expect_kept(&made)?;
        expect_in(&made)
    });
    if !is_there {
        let _never_made = std::fs::remove_dir(&folder);
    }
    match tried {
        Err(error) if error.errno() == Errno::ROFS => Ok(()),
        tried => tried,
    }
}

fn cannot(what: &str, path: &Path, error: std::io::Error) -> FsError {
    FsError::os(format!("{what} {}", path.display()), error)
}

impl Stage {
    /// Open the archive at `path`, and the stage beside it, which is created if it is missing. `state` is the folder of the
    /// bucket.
    ///
    /// # Errors
    /// [`FsError::Busy`] if another process uses it; [`FsError::Archive`]; [`FsError::State`] if other users may have put
    /// something into its folder; `ENOSPC` on a full disk, if there is no older stage; the error of creating the folders.
    pub(super) fn open(path: &Path, state: &Path, convention: Convention, top_mode: u32) -> FsResult<Self> {
        let found = std::fs::metadata(path).map_err(|e| cannot("open", path, e))?;
        let owner = (found.uid(), found.gid());
        let folder = side_folder::beside(path);
        let lock = side_folder::make(&folder)?;
        lock::take(&lock, path)?;
        let known: Arc<Mutex<Vec<Stamp>>> = Arc::default();
        let keeper: Keeper = {
            let (folder, known) = (folder.clone(), Arc::clone(&known));
            Arc::new(move |stamps| {
                *known.lock() = stamps.to_vec();
                last_seen::note(&folder, stamps)
            })
        };
        let opened = Archive::open(path, Options { keeper: Some(keeper), convention, ..Options::default() });
        let opened = opened.map_err(FsError::from).and_then(|archive| Ok((View::of(&archive)?, archive)));
        let leave_nothing = || {
            if let Err(error) = std::fs::remove_dir(&folder) {
                tracing::debug!(%error, "cannot remove the folder beside the archive");
            }
        };
        // Remove our folder if this is not an archive that we can use, or if there is no space.
        let (view, archive) = opened.inspect_err(|_| leave_nothing())?;
        let tree = folder.join(TREE);
        let is_left = has_stage(path);
        let is_theirs = is_left && !last_seen::is_ours(&folder, archive.stamp()?)?;
        let reserve = Reserve::of(&folder, archive.len());
        match reserve.keep() {
            // An older stage must be opened, with or without reserved space.
            Err(errno) if !is_left => {
                leave_nothing();
                return Err(FsError::os(format!("space beside {}", path.display()), errno));
            }
            _ => {}
        }
        if !is_left {
            make_tree(&tree, owner, top_mode).inspect_err(|_| {
                reserve.give_up();
                leave_nothing();
            })?;
        }
        Ok(Self {
            reserve,
            archive,
            view: Mutex::new(view),
            numbers: Numbers::of(state.join("numbers")),
            touched: Arc::default(),
            inodes: Mutex::default(),
            unread: AtomicUsize::new(0),
            copies_begun: AtomicUsize::new(0),
            copies_ended: AtomicUsize::new(0),
            filling: Mutex::new(()),
            committing: Mutex::new(()),
            recorder: OnceLock::new(),
            trouble: RwLock::new(None),
            owner,
            folder,
            known,
            _lock: lock,
            is_theirs,
            is_left,
            closed: AtomicBool::new(false),
        })
    }

    /// Whether no other program has changed the archive.
    ///
    /// # Errors
    /// The note cannot be read.
    pub(super) fn is_as_left(&self) -> FsResult<bool> {
        let stamp = Stamp::at(self.archive.path())?;
        Ok(self.known.lock().contains(&stamp) || last_seen::is_ours(&self.folder, stamp)?)
    }

    /// Note the current state of the archive as ours.
    ///
    /// # Errors
    /// The note cannot be written.
    pub(super) fn note_left(&self) -> FsResult<()> {
        Ok(last_seen::note(&self.folder, &[self.archive.stamp()?])?)
    }

    /// The file in which the written ranges of this inode are noted.
    pub(super) fn note_of(&self, inode: u64) -> PathBuf {
        partial_fill::note_of(&self.folder, inode)
    }

    /// The tree, the backing of the bucket.
    pub(super) fn tree(&self) -> PathBuf {
        self.folder.join(TREE)
    }

    /// Remove the stage. Call this when the archive contains everything.
    ///
    /// # Errors
    /// The stage cannot be removed. The rest is compared when the bucket is opened again.
    pub(super) fn remove(&self) -> FsResult<()> {
        if self.closed.swap(true, Ordering::AcqRel) {
            return Ok(());
        }
        // Rename the tree first, because a partly removed one would look as if programs had deleted the files.
        let (tree, done) = (self.tree(), self.folder.join("done"));
        match remove_tree(&done) {
            Err(e) if e.kind() != std::io::ErrorKind::NotFound => return Err(cannot("remove", &done, e)),
            _ => {}
        }
        let unnamed = std::mem::take(&mut self.inodes.lock().unnamed);
        if !unnamed.is_empty() {
            self.inodes.lock().hollow.retain(|_, hollow| !unnamed.contains_key(&hollow.ino));
            // This commit removes their contents.
            self.archive.commit(&Edits::default())?;
        }
        last_seen::remove(&self.folder)?;
        self.reserve.give_up();
        for entry in std::fs::read_dir(&self.folder).map_err(|e| cannot("read", &self.folder, e))?.flatten() {
            if entry.file_name().as_encoded_bytes().starts_with(partial_fill::NOTES) {
                partial_fill::remove(&entry.path());
            }
        }
        std::fs::rename(&tree, &done).map_err(|e| cannot("remove", &tree, e))?;
        remove_tree(&done).map_err(|e| cannot("remove", &done, e))?;
        match std::fs::remove_dir(&self.folder) {
            Err(e) if e.kind() != std::io::ErrorKind::DirectoryNotEmpty => Err(cannot("remove", &self.folder, e)),
            _ => Ok(()),
        }
    }

    /// The recorder of the bucket on the stage.
    ///
    /// # Errors
    /// The bucket is not open yet.
    pub(super) fn recorder(&self) -> FsResult<&Arc<Recorder>> {
        self.recorder.get().ok_or_else(|| FsError::Busy("the bucket is being opened".into()))
    }

    /// The reason why nothing can be changed, if there is one.
    pub(super) fn trouble(&self) -> Option<String> {
        self.trouble.read().clone()
    }

    /// Refuse all changes from now on.
    pub(super) fn give_up(&self, why: String) {
        let mut trouble = self.trouble.write();
        if trouble.is_none() {
            tracing::error!(archive = %self.archive.path().display(), %why, "the archive accepts no more changes");
            *trouble = Some(why);
        }
    }

    /// Check that changes are possible.
    ///
    /// # Errors
    /// `EROFS` if they are not.
    pub(super) fn admit(&self) -> FsResult<()> {
        match &*self.trouble.read() {
            Some(why) => Err(FsError::os(why.clone(), Errno::ROFS)),
            None => Ok(()),
        }
    }

    /// The hollow file of an inode, if its content is only in the archive.
    pub(super) fn hollow(&self, inode: &Inode) -> Option<Arc<HollowFile>> {
        if inode.kind != Kind::File {
            return None;
        }
        self.inodes.lock().hollow.get(&inode.id).cloned()
    }

    /// Whether the directory `id` is not filled.
    pub(super) fn is_unread(&self, id: Id) -> bool {
        self.unread.load(Ordering::Acquire) > 0 && self.inodes.lock().unread.contains_key(&id)
    }

    /// Note that the directory `id` represents the node `number` and is not filled. The table has it as `was`.
    pub(super) fn set_unread(&self, id: Id, number: Number, was: Id) {
        let mut inodes = self.inodes.lock();
        inodes.unread.insert(id, (number, was));
        self.unread.store(inodes.unread.len(), Ordering::Release);
    }

    /// Note that the directory `id` is filled.
    pub(super) fn set_read(&self, id: Id) {
        let mut inodes = self.inodes.lock();
        inodes.unread.remove(&id);
        inodes.fresh.insert(id);
        self.unread.store(inodes.unread.len(), Ordering::Release);
    }

    /// Note that the content of the file `id` is only in the archive.
    pub(super) fn set_hollow(&self, (id, ino): (Id, Ino), member: MemberId) {
        let (pin, is_full, filling) = (Mutex::new(None), RwLock::new(false), Mutex::new(None));
        let hollow = HollowFile { ino, member, pin, is_full, filling };
        self.inodes.lock().hollow.insert(id, Arc::new(hollow));
    }

    /// Keep the content of the file `id`, whose name is removed, if it is only in the archive. This is needed only if the kernel
    /// knows the file, because a program may have it open.
    pub(super) fn pin_in_use(&self, id: Id) -> Option<Pin> {
        let hollow = self.inodes.lock().hollow.get(&id).cloned()?;
        let inode = self.recorder().ok()?.inodes.find(hollow.ino)?;
        if inode.id == id { self.archive.pin(hollow.member).ok() } else { None }
    }

    /// The kernel may have forgotten the file `ino`.
    pub(super) fn forgotten(&self, ino: Ino) {
        let mut inodes = self.inodes.lock();
        if let Some(&id) = inodes.unnamed.get(&ino)
            && self.recorder().is_ok_and(|recorder| recorder.inodes.find(ino).is_none_or(|inode| inode.id != id))
        {
            inodes.unnamed.remove(&ino);
            inodes.hollow.remove(&id);
        }
    }

    /// Forget which ranges of the file `id` were replaced. Call this before a write whose range is not noted.
    pub(super) fn is_rewritten(&self, id: Id) {
        self.inodes.lock().patched.remove(&id);
    }

    /// Open the root of the tree.
    ///
    /// # Errors
    /// The error of the system call.
    pub(super) fn open_tree(&self) -> FsResult<OwnedFd> {
        let flags = OFlags::RDONLY | OFlags::DIRECTORY | OFlags::NOFOLLOW | OFlags::CLOEXEC;
        let tree = self.tree();
        rustix::fs::open(&tree, flags, Mode::empty()).map_err(|e| FsError::os(tree.display().to_string(), e))
    }

    /// Compare `inode` with the archive, because its times have changed. No report says that.
    pub(super) fn touch(&self, inode: &Arc<Inode>) {
        let Ok(recorder) = self.recorder() else { return };
        for name in inode.names() {
            if let Ok(path) = recorder.path(&name.parent, &name.name) {
                self.touched.note(path, false, 0);
            }
        }
    }

    /// The attributes that programs see. A hollow file has the blocks that its content would need.
    pub(super) fn shown(&self, id: Id, mut stat: Stat) -> Stat {
        if stat.kind == Kind::File
            && stat.blocks < stat.size.div_ceil(512)
            && self.inodes.lock().hollow.contains_key(&id)
        {
            stat.blocks = stat.size.div_ceil(512);
        }
        stat
    }
}

/// Create an empty tree that belongs to `owner`.
fn make_tree(tree: &Path, owner: (u32, u32), mode: u32) -> FsResult<()> {
    std::fs::create_dir(tree).map_err(|e| cannot("make", tree, e))?;
    let mode = std::fs::Permissions::from_mode(mode);
    std::fs::set_permissions(tree, mode).map_err(|e| cannot("make", tree, e))?;
    if rustix::process::geteuid().is_root() {
        std::os::unix::fs::chown(tree, Some(owner.0), Some(owner.1)).map_err(|e| cannot("make", tree, e))?;
    }
    Ok(())
}
