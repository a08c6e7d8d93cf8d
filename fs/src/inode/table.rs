//! The table of the inodes in use.

mod budget;
mod limits;

use super::devices::Devices;
use super::resting::Resting;
use super::{Inode, Name};
use crate::error::{FsError, FsResult};
use crate::owner_access::granted;
use crate::path::BucketPath;
use crate::stat::{Id, Kind, Stat, know_births};
use crate::vfs::Ino;
use budget::BUDGET;
pub(super) use budget::make_room;
use parking_lot::{Mutex, RwLock};
use rustix::fs::{Mode, OFlags};
use rustix::io::Errno;
use std::collections::HashMap;
use std::ffi::OsStr;
use std::fs::File;
use std::os::fd::{AsFd, OwnedFd};
use std::os::unix::ffi::OsStrExt;
use std::path::PathBuf;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Weak};

/// Open `name` in `dir` with `O_PATH`.
pub(super) fn open_path(dir: &OwnedFd, name: &OsStr) -> FsResult<OwnedFd> {
    let flags = OFlags::PATH | OFlags::NOFOLLOW | OFlags::CLOEXEC;
    granted(dir, || Ok(rustix::fs::openat(dir, name, flags, Mode::empty())?))
}

/// The path of `name` in `dir`, as far as the names are known.
fn path_to(dir: &Arc<Inode>, name: &OsStr) -> Vec<u8> {
    let (mut path, mut at) = (name.as_bytes().to_vec(), dir.clone());
    while let Some(name) = at.names().into_iter().next() {
        path = [name.name.as_bytes(), b"/", &path].concat();
        at = name.parent;
    }
    path
}

#[derive(Debug)]
struct Slot {
    inode: Weak<Inode>,
    /// Keeps the inode alive while the kernel holds lookups.
    held: Option<Arc<Inode>>,
    lookups: u64,
}

/// Every known inode is in one of these.
#[derive(Debug, Default)]
struct Slots {
    live: HashMap<Ino, Slot>,
    resting: Resting,
}

/// Maps inode numbers to [`Inode`]s. Most files that only the kernel refers to are stored in a compact form.
#[derive(Debug)]
pub(crate) struct InodeTable {
    slots: Arc<RwLock<Slots>>,
    root: Arc<Inode>,
    devices: RwLock<Devices>,
    /// Number of slots at which those of dropped inodes are removed.
    sweep_at: AtomicUsize,
    /// Number of inodes forgotten since memory was last released.
    forgotten: AtomicUsize,
    /// Devices that could not be found at the last sync.
    lost: Mutex<Vec<u64>>,
    /// Descriptors that were used to sync the devices below the root. They stay open, because the kernel reports a failed write
    /// once to each descriptor that was open then.
    synced: Mutex<HashMap<u64, File>>,
}

impl Slots {
    /// Restore the inode of a resting file. `None` if the file or its directory is not known.
    fn wake(&mut self, ino: Ino, root: &Arc<Inode>, devices: &[u64]) -> Option<Arc<Inode>> {
        // Another thread may have restored it.
        if let Some(slot) = self.live.get(&ino) {
            return slot.inode.upgrade();
        }
        let rest = self.resting.get(ino, devices)?;
        let parent =
            if rest.parent == Ino::ROOT { Some(root.clone()) } else { self.live.get(&rest.parent)?.inode.upgrade() };
        let names = vec![Name { parent: parent?, name: rest.name }];
        let inode = Arc::new(Inode::with((ino, rest.kind), rest.backing, rest.btime_ns, (None, names)));
        self.resting.forget(ino, u64::MAX);
        let slot = Slot { inode: Arc::downgrade(&inode), held: Some(inode.clone()), lookups: rest.lookups };
        self.live.insert(ino, slot);
        Some(inode)
    }
}

impl InodeTable {
    /// A table whose root is the directory `root`.
    ///
    /// # Errors
    /// The attributes of `root` cannot be read.
    pub(crate) fn new(root: OwnedFd) -> FsResult<Self> {
        know_births(&root)?;
        let stat = Stat::of_fd(&root)?;
        let inode = Arc::new(Inode::new(Ino::ROOT, &stat, Some(root)));
        let slots = Arc::default();
        BUDGET.add(&slots);
        Ok(Self {
            slots,
            root: inode,
            devices: RwLock::new(Devices::new(stat.dev)),
            sweep_at: AtomicUsize::new(1024),
            forgotten: AtomicUsize::new(0),
            lost: Mutex::default(),
            synced: Mutex::default(),
        })
    }

    /// Load the devices below the root from `file`, and store new ones there.
    ///
    /// # Errors
    /// [`FsError::State`] if the file has another format, or the error of reading it.
    pub(crate) fn keep_devices(&self, file: PathBuf) -> FsResult<()> {
        self.devices.write().keep(file, &*self.root.fd()?)
    }

    /// Bring all data and names on all devices to the disk.
    ///
    /// # Errors
    /// The first error of `syncfs`. All other devices are synced in any case.
    pub(crate) fn sync(&self) -> FsResult<()> {
        let top = self.root.fd()?;
        let below = self.devices.read().descriptors(&top);
        let mut result = rustix::fs::syncfs(&*top);
        let (mut found, mut lost) = (Vec::new(), Vec::new());
        for device in below {
            match device.or_else(|dev| self.open_on(dev).ok_or(dev)) {
                Ok(file) => found.push(file),
                Err(dev) => lost.push(dev),
            }
        }
        let mut before = self.lost.lock();
        // These devices are mounted somewhere, but nothing here has a file open on them. Sync all disks once for each of them.
        if lost.iter().any(|dev| !before.contains(dev)) {
            rustix::fs::sync();
        }
        *before = lost;
        drop(before);
        let mut synced = self.synced.lock();
        let mut before = std::mem::take(&mut *synced);
        for device in found {
            let number = Stat::of_fd(&device)?.dev;
            let device = before.remove(&number).unwrap_or(device);
            result = result.and(rustix::fs::syncfs(&device));
            synced.insert(number, device);
        }
        drop(synced);
        result.map_err(|errno| FsError::os("sync of the backing", errno))
    }

    /// Open a file that is in use on this device, wherever the device is mounted now.
    fn open_on(&self, dev: u64) -> Option<File> {
        let opens = |inode: &&Arc<Inode>| inode.is_open() && matches!(inode.kind, Kind::File | Kind::Directory);
        let inodes = self.slots.read().live_inodes();
        let mut there = inodes.iter().filter(|inode| inode.backing.0 == dev).filter(opens);
        there.find_map(|inode| inode.open(OFlags::RDONLY | OFlags::NONBLOCK).ok())
    }

    /// Update the paths of mounted devices after a rename from `from` to `to`, or after an exchange.
    pub(crate) fn moved(&self, from: &BucketPath, to: &BucketPath, exchanged: bool) {
        if self.devices.read().numbers().len() > 1 {
            let (from, to) = (from.as_bytes(), to.as_bytes());
            self.devices.write().moved(&[(from, to), (to, from)][..1 + usize::from(exchanged)]);
        }
    }

    /// Note the path of a device that is not known yet.
    fn meet(&self, parent: &Arc<Inode>, name: &OsStr, stat: &Stat) {
        if self.devices.read().known(stat.dev).is_none() {
            let path = path_to(parent, name);
            self.devices.write().index(stat.dev, Some(&path));
        }
    }

    /// Attributes of the open file `fd`, which may be the first of its device.
    ///
    /// # Errors
    /// The error of the system call.
    pub(crate) fn stat_of(&self, fd: impl AsFd) -> FsResult<Stat> {
        let stat = Stat::of_fd(&fd)?;
        if self.devices.read().known(stat.dev).is_some() {
            return Ok(stat);
        }
        know_births(&fd)?;
        Stat::of_fd(fd)
    }

    /// The root directory.
    pub(crate) fn root(&self) -> &Arc<Inode> {
        &self.root
    }

    /// The inode number, for the kernel, of the file that `stat` describes.
    pub(crate) fn ino_of(&self, stat: &Stat) -> Ino {
        if (stat.dev, stat.ino) == self.root.backing {
            return Ino::ROOT;
        }
        let known = self.devices.read().numbers().iter().position(|&d| d == stat.dev);
        let device = known.unwrap_or_else(|| self.devices.write().index(stat.dev, None));
        // The index of the device is in the high bits, because an adopted directory can contain other mounts. 1 is the number of
        // the root.
        let number = stat.ino ^ ((device as u64) << 48);
        Ino(if number <= 1 { u64::MAX - number } else { number })
    }

    /// Attributes of the file with this number in the file system of the backing, even if it is outside the backing.
    ///
    /// # Errors
    /// `ESTALE` if there is no such file, or the file system cannot find files by number.
    pub(crate) fn stat_of_number(&self, ino: Ino) -> FsResult<Stat> {
        let top = self.root.fd()?;
        let found = self.devices.read().stat_by_number(&top, ino.0);
        found.filter(|stat| self.ino_of(stat) == ino).ok_or_else(|| FsError::os("unknown inode", Errno::STALE))
    }

    /// The identity of the file that `stat` describes.
    pub(crate) fn id_of(&self, stat: &Stat) -> Id {
        match self.ino_of(stat) {
            Ino::ROOT => Id::ROOT,
            ino => Id::of(ino.0, stat.btime_ns),
        }
    }

    /// The inode with this number of the kernel.
    ///
    /// # Errors
    /// `ESTALE` if the kernel never had the number, or has forgotten it.
    pub(crate) fn get(&self, ino: Ino) -> FsResult<Arc<Inode>> {
        self.keep_room();
        self.find(ino).ok_or_else(|| FsError::os("unknown inode", Errno::STALE))
    }

    /// The inode with this number, if it is in use.
    pub(crate) fn find(&self, ino: Ino) -> Option<Arc<Inode>> {
        if ino == Ino::ROOT {
            return Some(self.root.clone());
        }
        {
            let slots = self.slots.read();
            match slots.live.get(&ino) {
                Some(slot) => return slot.inode.upgrade(),
                None if !slots.resting.has(ino) => return None,
                None => {}
            }
        }
        self.slots.write().wake(ino, &self.root, self.devices.read().numbers())
    }

    /// Whether this number is in use.
    pub(crate) fn is_known(&self, ino: Ino) -> bool {
        let slots = self.slots.read();
        ino == Ino::ROOT
            || slots.resting.has(ino)
            || slots.live.get(&ino).is_some_and(|slot| slot.inode.strong_count() > 0)
    }

    /// Find `name` in `parent`, without counting a lookup of the kernel.
    ///
    /// # Errors
    /// The error of the system call, usually `ENOENT`.
    pub(crate) fn open_name(&self, parent: &Arc<Inode>, name: &OsStr) -> FsResult<(Arc<Inode>, Stat)> {
        self.keep_room();
        let dir = parent.fd()?;
        let fd = self.relieved(|| open_path(&dir, name))?;
        let stat = self.stat_of(&fd)?;
        self.meet(parent, name, &stat);
        self.refuse_loop(parent, name, &stat)?;
        Ok((self.adopt(parent, name, &stat, Some(fd)), stat))
    }

    /// As [`InodeTable::open_name`], for the kernel. A file that is open already costs one system call instead of three.
    pub(crate) fn look_up(&self, parent: &Arc<Inode>, name: &OsStr) -> FsResult<(Arc<Inode>, Stat)> {
        let stat = match Stat::of_name(&*parent.fd()?, name) {
            Err(error) if error.errno() == Errno::NOENT => return Err(error),
            stat => stat.ok().filter(|stat| stat.kind == Kind::File && stat.dev == parent.backing.0),
        };
        match stat.and_then(|stat| Some((self.find(self.ino_of(&stat))?, stat))) {
            Some((inode, stat)) if inode.is_open() && inode.is_still(&stat) => {
                inode.add_name(parent, name);
                Ok((inode, stat))
            }
            _ => self.open_name(parent, name),
        }
    }

    /// Refuse a directory that is mounted somewhere below itself, because it would have no end and no path.
    fn refuse_loop(&self, parent: &Arc<Inode>, name: &OsStr, stat: &Stat) -> FsResult<()> {
        let ino = self.ino_of(stat);
        let known = if stat.kind == Kind::Directory { self.find(ino) } else { None };
        // A directory with a known name has been checked before.
        match known {
            Some(inode) if !inode.has_name(parent.ino, name) && inode.is_or_holds(parent)? => {
                Err(FsError::os(format!("{} contains itself", name.display()), Errno::LOOP))
            }
            _ => Ok(()),
        }
    }

    /// As [`InodeTable::open_name`], for a name that is about to be moved or removed. An open inode is not opened again.
    pub(crate) fn leaving(&self, parent: &Arc<Inode>, name: &OsStr) -> FsResult<(Arc<Inode>, Stat)> {
        let stat = Stat::of_name(&*parent.fd()?, name)?;
        match self.find(self.ino_of(&stat)) {
            Some(inode) if inode.is_open() && inode.is_still(&stat) => {
                inode.add_name(parent, name);
                Ok((inode, stat))
            }
            _ => self.open_name(parent, name),
        }
    }

    /// The inode of the file that `stat` describes, at `name` in `parent`. `fd` is an `O_PATH` descriptor of it, if there is one.
    pub(crate) fn adopt(&self, parent: &Arc<Inode>, name: &OsStr, stat: &Stat, fd: Option<OwnedFd>) -> Arc<Inode> {
        let inode = self.adopt_nameless(stat, fd);
        if inode.ino != Ino::ROOT {
            inode.add_name(parent, name);
        }
        inode
    }

    /// As [`InodeTable::adopt`], for a file that has no name yet.
    pub(crate) fn adopt_nameless(&self, stat: &Stat, fd: Option<OwnedFd>) -> Arc<Inode> {
        let ino = self.ino_of(stat);
        if ino == Ino::ROOT {
            return self.root.clone();
        }
        let mut fd = fd;
        loop {
            let known = self.find(ino);
            // Check this outside the lock, because the backing may take long to answer.
            if let Some(inode) = known.as_ref().filter(|inode| inode.is_still(stat)) {
                if let Some(fd) = fd {
                    inode.keep(fd);
                }
                return inode.clone();
            }
            match self.insert(ino, stat, fd, known.as_ref()) {
                Ok(inode) => return inode,
                Err(unused) => fd = unused,
            }
        }
    }

    /// Insert a new inode, and replace `old`, which belongs to another file. Returns the descriptor if another thread was faster.
    fn insert(
        &self,
        ino: Ino,
        stat: &Stat,
        fd: Option<OwnedFd>,
        old: Option<&Arc<Inode>>,
    ) -> Result<Arc<Inode>, Option<OwnedFd>> {
        let mut slots = self.slots.write();
        let known = slots.live.get(&ino).and_then(|slot| slot.inode.upgrade());
        if known.is_some_and(|inode| old.is_none_or(|old| !Arc::ptr_eq(old, &inode))) {
            return Err(fd);
        }
        let inode = Arc::new(Inode::new(ino, stat, fd));
        let slot = Slot { inode: Arc::downgrade(&inode), held: None, lookups: 0 };
        slots.resting.forget(ino, u64::MAX);
        slots.live.insert(ino, slot);
        if slots.live.len() >= self.sweep_at.load(Ordering::Relaxed) {
            slots.live.retain(|_, slot| slot.inode.strong_count() > 0);
            self.sweep_at.store(slots.live.len() * 2 + 1024, Ordering::Relaxed);
        }
        Ok(inode)
    }

    /// The kernel holds one more lookup of `inode`.
    pub(crate) fn hold(&self, inode: &Arc<Inode>) {
        if inode.ino == Ino::ROOT {
            return;
        }
        let mut slots = self.slots.write();
        let new = || Slot { inode: Arc::downgrade(inode), held: None, lookups: 0 };
        let slot = slots.live.entry(inode.ino).or_insert_with(new);
        slot.lookups += 1;
        slot.held = Some(inode.clone());
    }

    /// The kernel releases lookups.
    pub(crate) fn forget(&self, ino: Ino, lookups: u64) {
        let mut released = None;
        {
            let mut slots = self.slots.write();
            let Some(slot) = slots.live.get_mut(&ino) else {
                let gone = slots.resting.forget(ino, lookups);
                self.forgotten.fetch_add(usize::from(gone), Ordering::Relaxed);
                return;
            };
            slot.lookups = slot.lookups.saturating_sub(lookups);
            if slot.lookups == 0 {
                released = slot.held.take();
                if released.as_ref().is_some_and(|inode| Arc::strong_count(inode) == 1) {
                    slots.live.remove(&ino);
                    self.forgotten.fetch_add(1, Ordering::Relaxed);
                }
            }
        }
        // Drop it outside the lock, because it may be the last reference to a chain of parents.
        drop(released);
    }

    /// Number of inodes in use.
    #[cfg(test)]
    fn len(&self) -> usize {
        let slots = self.slots.read();
        slots.live.len() + slots.resting.len()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Look files up as the kernel does in a walk, and return their numbers.
    fn look_up(table: &InodeTable, count: usize) -> Vec<Ino> {
        let name = |i: usize| format!("file-{i}");
        let looked_up = (0..count).map(|i| {
            let (inode, _) = table.open_name(table.root(), OsStr::new(&name(i))).unwrap();
            table.hold(&inode);
            inode.ino
        });
        looked_up.collect()
    }

    fn resting(table: &InodeTable) -> usize {
        table.slots.read().resting.len()
    }

    #[test]
    fn what_only_the_kernel_knows_rests_and_wakes_and_is_forgotten() {
        let dir = tempfile::tempdir().unwrap();
        for i in 0..100 {
            File::create(dir.path().join(format!("file-{i}"))).unwrap();
        }
        let table = InodeTable::new(File::open(dir.path()).unwrap().into()).unwrap();
        let inos = look_up(&table, 100);
        let in_use = table.get(inos[7]).unwrap();
        let written = table.get(inos[8]).unwrap();
        written.writing.lock().writers = 1;
        drop(written);
        table.close_idle();
        assert_eq!((resting(&table), table.len()), (98, 100));

        // They are found as before, by number and by name.
        let inode = table.get(inos[3]).unwrap();
        assert_eq!(table.ino_of(&inode.stat().unwrap()), inos[3]);
        assert_eq!(look_up(&table, 100), inos);
        assert_eq!((resting(&table), table.len()), (0, 100));
        table.relieve();
        drop((inode, in_use));

        // Each was looked up twice.
        for ino in &inos {
            table.forget(*ino, 1);
        }
        assert_eq!(table.len(), 100);
        for ino in &inos {
            table.forget(*ino, 1);
        }
        assert_eq!(table.len(), 0);
        assert!(table.get(inos[3]).is_err());
    }

    #[test]
    fn a_device_that_is_not_where_it_was_is_reached_by_what_is_in_use_on_it() {
        let dir = tempfile::tempdir().unwrap();
        File::create(dir.path().join("file-0")).unwrap();
        let table = InodeTable::new(File::open(dir.path()).unwrap().into()).unwrap();
        let dev = table.root().backing.0;
        let check = |dev: u64, expect: bool| assert_eq!(table.open_on(dev).is_some(), expect);
        check(dev, false);
        let (inode, _) = table.open_name(table.root(), OsStr::new("file-0")).unwrap();
        check(dev, true);
        check(dev + 1, false);
        drop(inode);
        check(dev, false);
    }

    #[test]
    fn a_resting_file_that_is_replaced_is_another_one() {
        let dir = tempfile::tempdir().unwrap();
        File::create(dir.path().join("file-0")).unwrap();
        let table = InodeTable::new(File::open(dir.path()).unwrap().into()).unwrap();
        let ino = look_up(&table, 1)[0];
        table.close_idle();
        assert_eq!(resting(&table), 1);
        std::fs::rename(dir.path().join("file-0"), dir.path().join("moved")).unwrap();
        File::create(dir.path().join("file-0")).unwrap();
        let old = table.get(ino).unwrap();
        assert_eq!(old.stat().unwrap_err().errno(), Errno::STALE);
        let (new, _) = table.open_name(table.root(), OsStr::new("file-0")).unwrap();
        assert_ne!(new.ino, ino);
    }
}
