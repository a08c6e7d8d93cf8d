//! Packs: the kept contents of one bucket, in pieces of which each is stored once. docs/FORMAT.md section 12 describes every byte.
//!
//! A pass appends records while it hashes a file. Their places stay in memory until [`Packs::sync`] has brought them to the disk,
//! so no row of the index points to bytes that a power cut could take. A pack that is longer than its row says is read when it is
//! opened.
//!
//! Later versions build on old pieces, so they would share such a loss. The sealer syncs the packs before it writes a block.

mod allowance;
mod census;
mod check;
mod claim;
mod copying;
mod doubt;
mod earlier;
mod index;
mod loose;
mod reader;
mod record;
mod remote;
mod repack;
mod retry;
mod spool;
mod sweep;
#[cfg(test)]
mod tests;
mod writer;

pub use allowance::{Allowance, SMALL_BYTES};
pub use check::Checked;
pub use copying::Pace;
pub use index::PackRows;
pub use remote::{Fetch, Import, Outgoing, STORE_AWAY, STORE_DAMAGED, STORE_REFUSES, Salvage, Spread};
pub use spool::{Spool, Wanted};
pub use sweep::{Purpose, Scale, Sweep};

pub(crate) use allowance::Need;
pub(crate) use claim::{Claim, Receiving};
pub(crate) use record::Entry;

use crate::error::{FsError, FsResult};
use allowance::{LAST_BYTES, Room};
use index::{Index, Indexed, Location, PackKey};
use parking_lot::{Condvar, Mutex, MutexGuard, RecursiveRwLock, RwLock};
use record::{HEADER_BYTES, Id, Record};
use remote::{Place, Remote};
use rustix::fs::{AtFlags, CWD, StatxFlags, statx};
use rustix::io::Errno;
use std::collections::{BTreeMap, HashMap};
use std::fs::{DirBuilder, File};
use std::io::{self, ErrorKind};
use std::os::fd::BorrowedFd;
use std::os::unix::fs::{DirBuilderExt, FileExt, MetadataExt, OpenOptionsExt};
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::time::{Duration, Instant, SystemTime};

/// A pack is closed when it has this many bytes,
const PACK_BYTES: u64 = 16 << 20;

/// or this many records.
const PACK_RECORDS: u32 = 16_384;

/// Where each save rewrites a pack, it is closed at this size instead.
const SHORT_PACK_BYTES: u64 = 1 << 20;

/// Packs leave a tenth of their disk free, within these bounds.
const FLOOR_BYTES: (u64, u64) = (256 << 20, 8 << 30);

/// Below that floor, packs on their way to a store may still take a quarter of the free space, up to this many bytes.
const TRANSIT_BYTES: u64 = 64 << 20;

/// The most bytes whose hashing is postponed. With less room above the floor, nothing is.
const POSTPONED_BYTES: u64 = 512 << 20;

/// The disk is not asked for its free space again within this time,
const CAPACITY_CACHED: Duration = Duration::from_millis(10);

/// if the packs had this many bytes left.
const CAPACITY_MARGIN: u64 = 256 << 20;

/// The kept contents of one bucket.
pub struct Packs {
    /// Whether there is a limit. A writer's `open` asks, and must not wait for `state`.
    are_on: AtomicBool,
    keeps_replaced: AtomicBool,
    has_store: AtomicBool,
    may_have_loose: AtomicBool,
    lacks_reflinks: AtomicBool,
    /// The number of contents that are being copied from views.
    receiving: AtomicU32,
    folder: PathBuf,
    index: Index,
    /// Held while rows are written, before `state`.
    indexing: Mutex<()>,
    /// Held by a sweep, and while a check changes rows; before `indexing`.
    sweeping: Mutex<()>,
    /// Shared while a content is marked, and exclusive while a sweep removes rows; between `sweeping` and `indexing`.
    marking: RecursiveRwLock<()>,
    state: Mutex<State>,
    /// Signalled when a pack has come back from the store.
    fetched: Condvar,
    /// Those of the restores that run.
    spools: RwLock<Vec<Arc<spool::Shared>>>,
}

#[derive(Default)]
struct State {
    /// The most bytes that new contents may bring the packs to. `None` if none are wanted.
    limit: Option<u64>,
    allowance: Allowance,
    packs: BTreeMap<PackKey, Pack>,
    /// The sum of their lengths.
    bytes: u64,
    loose_bytes: u64,
    /// The pack that gets new records.
    active: Option<PackKey>,
    /// The records that have no row yet.
    unsynced: HashMap<Id, Location>,
    /// Rises with each content that is stored outside a pass. The second is its value when the last sync began.
    stores: u64,
    synced_stores: u64,
    pins: HashMap<u64, writer::Pinned>,
    next_pin: u64,
    /// What the sweep that runs has found in use.
    marks: Option<sweep::Marks>,
    census: Option<census::Census>,
    has_short_packs: bool,
    /// Whether records have gone since [`Packs::clear_losses`].
    has_losses: bool,
    failed_syncs: u64,
    /// When the folder was last changed, as far as that is known here.
    folder_time: Option<SystemTime>,
    /// The number of packs that have gone.
    removals: u64,
    /// When the disk was last asked, and the bytes that it allowed the packs then.
    disk_capacity: Option<(Instant, u64)>,
    remote: Remote,
}

struct Pack {
    name: String,
    length: u64,
    records: u32,
    /// Open while it has unsynced bytes.
    file: Option<Arc<File>>,
    /// Whether its name is on the disk.
    is_listed: bool,
    place: Place,
    /// Whether its store may not give it.
    is_doubted: bool,
    /// When it was last read, by the clock of [`Remote`].
    used: u64,
}

impl Pack {
    fn new(name: String, Indexed { length, records }: Indexed) -> Pack {
        Pack { name, length, records, file: None, is_listed: true, place: Place::Local, is_doubted: false, used: 0 }
    }

    fn is_full(&self) -> bool {
        self.length >= PACK_BYTES || self.records >= PACK_RECORDS
    }

    fn indexed(&self) -> Indexed {
        Indexed { length: self.length, records: self.records }
    }

    fn number(&self) -> u64 {
        parse_name(&self.name).map_or(0, |(number, _)| number)
    }
}

/// The number and the random part of `NUMBER-RANDOM`.
fn parse_name(name: &str) -> Option<(u64, PackKey)> {
    let (number, random) = name.split_once('-').filter(|(_, random)| random.len() == 16)?;
    Some((number.parse().ok()?, PackKey(u64::from_str_radix(random, 16).ok()?)))
}

fn no_room() -> FsError {
    FsError::os("no room for versions", Errno::NOSPC)
}

impl std::fmt::Debug for Packs {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Packs").field("folder", &self.folder).finish_non_exhaustive()
    }
}

impl Packs {
    /// Open the packs in `folder`, which need not exist yet. They take no new contents until [`Packs::set_limit`].
    ///
    /// `stored` has the names and sizes of the packs that a store has.
    ///
    /// # Errors
    /// The folder, a pack or the rows cannot be read.
    pub fn open(folder: PathBuf, rows: Box<dyn PackRows>, stored: &[(String, u64)]) -> FsResult<Arc<Self>> {
        let packs = Self {
            are_on: AtomicBool::new(false),
            keeps_replaced: AtomicBool::new(false),
            has_store: AtomicBool::new(false),
            may_have_loose: AtomicBool::new(false),
            lacks_reflinks: AtomicBool::new(false),
            receiving: AtomicU32::new(0),
            folder,
            index: Index::new(rows),
            indexing: Mutex::default(),
            sweeping: Mutex::default(),
            marking: RecursiveRwLock::default(),
            state: Mutex::default(),
            fetched: Condvar::new(),
            spools: RwLock::default(),
        };
        packs.state.lock().has_losses = packs.index.has_losses()?;
        packs.add_stored(stored)?;
        packs.find_packs()?;
        packs.count_loose()?;
        let mut state = packs.state.lock();
        let newest = state.packs.iter().max_by_key(|(_, pack)| pack.number());
        state.active = newest.filter(|(_, pack)| !pack.is_full() && pack.place == Place::Local).map(|(key, _)| *key);
        drop(state);
        Ok(Arc::new(packs))
    }

    /// Add the packs in the folder that are not known yet, and read what their rows lack. Somebody may have put one back from a backup.
    /// Returns the number of new records.
    fn find_packs(&self) -> FsResult<u64> {
        let mut tails = Vec::new();
        let mut state = self.state.lock();
        let mut indexed = self.index.packs()?;
        for (key, name) in self.names()? {
            let known = indexed.remove(&key).unwrap_or_default();
            if state.packs.contains_key(&key) {
                continue;
            }
            let length = std::fs::metadata(self.folder.join(&name))?.len();
            // Rows point behind the end of a pack that was cut short. It counts as full, so that nothing else comes there.
            let records = if length < known.length { known.records.max(PACK_RECORDS) } else { known.records };
            state.has_losses |= length < known.length;
            state.census = None;
            state.bytes += length;
            state
                .packs
                .insert(key, Pack { is_listed: known.length > 0, ..Pack::new(name, Indexed { length, records }) });
            tails.extend((length > known.length).then_some((key, known.length)));
        }
        state.has_losses |= indexed.keys().any(|key| !state.packs.contains_key(key));
        drop(state);
        tails.into_iter().map(|(key, start)| self.scan(key, start)).sum()
    }

    /// The packs in the folder, oldest first.
    fn names(&self) -> FsResult<Vec<(PackKey, String)>> {
        let entries = match std::fs::read_dir(&self.folder) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(Vec::new()),
            entries => entries.map_err(|error| FsError::os(self.folder.display().to_string(), error))?,
        };
        let mut names = Vec::new();
        for entry in entries {
            let name = entry?.file_name().to_string_lossy().into_owned();
            names.extend(parse_name(&name).map(|(number, key)| (number, key, name)));
        }
        names.sort();
        Ok(names.into_iter().map(|(_, key, name)| (key, name)).collect())
    }

    /// Keep the contents that are hashed from now on, while the packs have at most `limit` bytes. With `None`, keep no more.
    pub fn set_limit(&self, limit: Option<u64>) {
        self.are_on.store(limit.is_some(), Ordering::Release);
        self.state.lock().limit = limit;
    }

    /// Say whether the sweeps leave replaced contents.
    pub fn set_keeps_replaced(&self, keeps_replaced: bool) {
        self.keeps_replaced.store(keeps_replaced, Ordering::Release);
    }

    /// Close packs at 1 MiB, so that an erasure rewrites and uploads little.
    pub fn set_short_packs(&self, are_short: bool) {
        self.state.lock().has_short_packs = are_short;
    }

    /// What [`Packs::set_keeps_replaced`] has said.
    pub fn keeps_replaced(&self) -> bool {
        self.keeps_replaced.load(Ordering::Acquire)
    }

    /// Whether contents are kept.
    pub fn are_on(&self) -> bool {
        self.are_on.load(Ordering::Acquire)
    }

    /// The bytes of all packs, also of those that only a store has, and of the loose files.
    pub fn bytes(&self) -> u64 {
        let state = self.state.lock();
        state.bytes + state.loose_bytes
    }

    /// The device that has the packs.
    pub(crate) fn disk(&self) -> Option<u64> {
        self.folder.ancestors().find_map(|folder| folder.metadata().ok()).map(|folder| folder.dev())
    }

    /// As [`Packs::disk`], if `dir` is in the same mount.
    pub(crate) fn disk_if_mounted_with(&self, dir: BorrowedFd<'_>) -> Option<u64> {
        let other = statx(dir, "", AtFlags::EMPTY_PATH, StatxFlags::MNT_ID).ok()?;
        let own = self.folder.ancestors().find_map(|it| statx(CWD, it, AtFlags::empty(), StatxFlags::MNT_ID).ok())?;
        self.disk().filter(|_| own.stx_mnt_id == other.stx_mnt_id)
    }

    /// The bytes that packs leave free on a disk of this size.
    pub fn margin_of(disk_bytes: u64) -> u64 {
        (disk_bytes / 10).clamp(FLOOR_BYTES.0, FLOOR_BYTES.1)
    }

    /// The most bytes that the packs may have now: `space`, or less if their disk is too full for that.
    ///
    /// # Errors
    /// The kernel cannot say how much space is free.
    pub fn capacity(&self, space: u64) -> FsResult<u64> {
        let bytes = self.state.lock().local_bytes();
        self.capacity_with(bytes, space)
    }

    fn capacity_with(&self, bytes: u64, space: u64) -> FsResult<u64> {
        self.capacity_for(bytes, Room::above_margin(space))
    }

    /// The most bytes that the packs may have for one content, if they have `bytes` on the disk now.
    fn capacity_for(&self, bytes: u64, Room { limit: space, uses_margin }: Room) -> FsResult<u64> {
        let mut folders = self.folder.ancestors().map(rustix::fs::statvfs);
        let disk = folders.find(|disk| !matches!(disk, Err(Errno::NOENT))).ok_or(Errno::NOENT)??;
        // Some file systems do not count their blocks.
        if disk.f_blocks == 0 {
            return Ok(space);
        }
        let floor = Packs::margin_of(disk.f_blocks.saturating_mul(disk.f_frsize));
        let available = disk.f_bavail.saturating_mul(disk.f_frsize).saturating_add(bytes);
        if available - bytes < floor + POSTPONED_BYTES {
            crate::busy::note_shortage();
        }
        let transit = if self.has_store() { TRANSIT_BYTES.min(available / 4) } else { 0 };
        let floor = if uses_margin { LAST_BYTES } else { floor };
        Ok(available.saturating_sub(floor).max(transit).min(space))
    }

    /// Whether records may have gone since [`Packs::clear_losses`]: by a sweep, by damage, or with a pack that somebody removed.
    ///
    /// # Errors
    /// The folder cannot be read.
    pub fn has_losses(&self) -> FsResult<bool> {
        let mut state = self.state.lock();
        let time = std::fs::metadata(&self.folder).and_then(|folder| folder.modified()).ok();
        // A second change within one step of the clock would not show.
        let is_old = |time: &SystemTime| time.elapsed().is_ok_and(|age| age.as_millis() > 50);
        if !state.packs.is_empty() && (time.is_none() || time != state.folder_time) {
            let names: BTreeMap<PackKey, String> = self.names()?.into_iter().collect();
            let gone: Vec<PackKey> = state.packs.keys().filter(|key| !names.contains_key(key)).copied().collect();
            for key in gone {
                match state.packs[&key].place {
                    Place::Local => state.remove_pack(key),
                    Place::Both | Place::Remote => state.set_place(key, Place::Remote),
                }
            }
            state.folder_time = time.filter(is_old);
        }
        Ok(state.has_losses)
    }

    /// The caller has noted the losses so far.
    ///
    /// # Errors
    /// The rows cannot be written.
    pub fn clear_losses(&self) -> FsResult<()> {
        let _indexing = self.indexing.lock();
        let mut state = self.state.lock();
        let shrunk = self.index.packs()?.into_iter().filter_map(|(key, known)| {
            let now = state.packs.get(&key).map(Pack::indexed);
            now.is_none_or(|now| now.length < known.length).then_some((key, now))
        });
        let shrunk: Vec<(PackKey, Option<Indexed>)> = shrunk.collect();
        let had_losses = std::mem::take(&mut state.has_losses);
        // The status needs the state, also while the disk hangs.
        drop(state);
        self.index.clear_losses(shrunk.into_iter()).inspect_err(|_| self.state.lock().has_losses |= had_losses)
    }

    /// Where a record is, if it is kept.
    fn find(&self, state: &State, id: &Id) -> FsResult<Option<Location>> {
        let found = match state.unsynced.get(id) {
            Some(location) => Some(location.clone()),
            None => self.index.location(id)?,
        };
        Ok(found.filter(|location| state.holds(location)))
    }

    /// As [`Packs::find`], for a loop over many records. A thread that waits for the state gets it next.
    fn find_in_turn(&self, id: &Id) -> FsResult<Option<Location>> {
        let state = self.state.lock();
        let found = self.find(&state, id);
        MutexGuard::unlock_fair(state);
        found
    }

    /// Append a record, unless the packs would exceed `room` then.
    fn append(&self, state: &mut State, record: &Record<'_>, size: u64, room: Option<Room>) -> FsResult<()> {
        let length = (HEADER_BYTES + record.body.len()) as u64;
        if let Some(room) = room
            && !self.evict_for(state, length, room)?
        {
            return Err(no_room());
        }
        let key = match state.active {
            Some(key) => key,
            None => self.create(state)?,
        };
        let pack = state.packs.get_mut(&key).ok_or(Errno::NOENT)?;
        let written = self.writable(pack).and_then(|file| {
            let written = file.write_all_at(&record.to_bytes(), pack.length);
            // A part of a record would escape an erasure.
            written.inspect_err(|_| drop(file.set_len(pack.length)))
        });
        if let Err(error) = written {
            // The next record gets a new pack, unless that would only leave empty ones behind.
            state.active = state.active.filter(|_| pack.length == 0 && error.kind() != ErrorKind::NotFound);
            return Err(FsError::os(format!("write the pack {}", pack.name), error));
        }
        let location = Location::of(record, size, (key, pack.records, pack.length));
        pack.length += length;
        pack.records += 1;
        let is_full = pack.is_full() || state.has_short_packs && pack.length >= SHORT_PACK_BYTES;
        state.active = (!is_full).then_some(key);
        state.bytes += length;
        state.mark(&location);
        state.unsynced.insert(record.id, location);
        Ok(())
    }

    fn writable(&self, pack: &mut Pack) -> io::Result<Arc<File>> {
        let file = match &pack.file {
            Some(file) => Arc::clone(file),
            None => Arc::new(File::options().write(true).open(self.folder.join(&pack.name))?),
        };
        pack.file = Some(Arc::clone(&file));
        Ok(file)
    }

    /// Begin a new pack.
    fn create(&self, state: &mut State) -> FsResult<PackKey> {
        let mut random = [0; 8];
        rustix::rand::getrandom(&mut random, rustix::rand::GetRandomFlags::empty())?;
        let key = PackKey(u64::from_be_bytes(random));
        let number = state.packs.values().map(Pack::number).max().unwrap_or(0) + 1;
        let name = format!("{number:08}-{:016x}", key.0);
        DirBuilder::new().recursive(true).mode(0o700).create(&self.folder)?;
        let file = File::options().write(true).create_new(true).mode(0o600).open(self.folder.join(&name))?;
        let pack = Pack { file: Some(Arc::new(file)), is_listed: false, ..Pack::new(name, Indexed::default()) };
        state.packs.insert(key, pack);
        state.active = Some(key);
        Ok(key)
    }

    /// Bring all records so far to the disk, and then write their rows.
    ///
    /// # Errors
    /// The disk fails; then these records are given up. The rows cannot be written; then the next call tries again.
    pub fn sync(&self) -> FsResult<()> {
        let _indexing = self.indexing.lock();
        let state = self.state.lock();
        let open = state.packs.iter().filter_map(|(key, pack)| Some((*key, pack, pack.file.clone()?)));
        let is_listed = open.clone().all(|(_, pack, _)| pack.is_listed);
        let (files, packs): (Vec<Arc<File>>, Vec<(PackKey, Indexed)>) =
            open.map(|(key, pack, file)| (file, (key, pack.indexed()))).unzip();
        let records = state.unsynced.clone();
        let stores = state.stores;
        drop(state);
        if files.is_empty() {
            self.state.lock().synced_stores = stores;
            return Ok(());
        }
        let synced = files.iter().try_for_each(|file| file.sync_data());
        if let Err(error) = synced.and_then(|()| if is_listed { Ok(()) } else { self.sync_folder() }) {
            self.state.lock().give_up_unsynced();
            return Err(FsError::os("sync the packs", error));
        }
        self.index.add(&packs, &records)?;
        let mut state = self.state.lock();
        state.unsynced.retain(|id, location| records.get(id) != Some(location));
        state.unsynced.shrink_to_fit();
        state.synced_stores = stores;
        for (key, indexed) in packs {
            if let Some(pack) = state.packs.get_mut(&key) {
                pack.is_listed = true;
                pack.file.take_if(|_| pack.length == indexed.length);
            }
        }
        Ok(())
    }

    /// Bring the names of the packs to the disk, and that of their folder.
    fn sync_folder(&self) -> io::Result<()> {
        self.folder.ancestors().take(2).try_for_each(|folder| File::open(folder)?.sync_all())
    }

    /// Delete all packs, loose files and rows, and keep no more contents.
    ///
    /// # Errors
    /// A pack or the rows cannot be removed. The next call continues.
    pub fn erase(&self) -> FsResult<()> {
        let _sweeping = self.sweeping.lock();
        let _indexing = self.indexing.lock();
        let mut state = self.state.lock();
        state.limit = None;
        self.erase_loose(&mut state)?;
        let names = self.names()?;
        for (key, name) in &names {
            std::fs::remove_file(self.folder.join(name))?;
            state.remove_pack(*key);
        }
        let remote: Vec<PackKey> = state.packs.keys().copied().collect();
        remote.into_iter().for_each(|key| state.remove_pack(key));
        drop(state);
        if !names.is_empty() {
            self.sync_folder()?;
        }
        self.index.clear()
    }
}

impl State {
    /// Whether the pack of a record is there, and long enough.
    fn holds(&self, location: &Location) -> bool {
        self.packs.get(&location.pack).is_some_and(|pack| location.end() <= pack.length)
    }

    /// The file and the length of the pack that has a new record, if that pack is full.
    fn full_pack_of(&self, id: &Id) -> Option<(Arc<File>, u64)> {
        let pack = self.packs.get(&self.unsynced.get(id)?.pack).filter(|pack| pack.is_full())?;
        Some((pack.file.clone()?, pack.length))
    }

    /// Records have gone that may still be wanted.
    fn note_loss(&mut self) {
        self.has_losses = true;
        self.census = None;
    }

    fn remove_pack(&mut self, key: PackKey) {
        self.remove_empty_pack(key);
        self.note_loss();
    }

    /// As [`State::remove_pack`], for one to which no row leads.
    fn remove_empty_pack(&mut self, key: PackKey) {
        self.set_place(key, Place::Local);
        self.removals += 1;
        self.bytes -= self.packs.remove(&key).map_or(0, |pack| pack.length);
        self.active.take_if(|active| *active == key);
        self.unsynced.retain(|_, location| location.pack != key);
        if let Some(census) = &mut self.census {
            census.forget_pack(key);
        }
    }

    /// After a failed sync, the kernel may show bytes that are not on the disk. Later contents must not build on them.
    fn give_up_unsynced(&mut self) {
        self.packs.values_mut().for_each(|pack| pack.file = None);
        self.unsynced.clear();
        self.active = None;
        self.failed_syncs += 1;
        self.note_loss();
    }
}
