//! Packs that a store has too. Such a pack may leave the disk when room is needed, and comes back when somebody reads it.

use super::allowance::Room;
use super::check::{intact_records, record_in};
use super::index::{Index, Indexed, Location, PackKey, PackRows};
use super::record::Id;
use super::{CAPACITY_CACHED, CAPACITY_MARGIN};
use super::{Pack, Packs, State, parse_name};
use crate::error::{FsError, FsResult};
use rustix::io::Errno;
use std::collections::{BTreeMap, HashMap};
use std::fs::{DirBuilder, File};
use std::io::{self, ErrorKind, Write};
use std::os::unix::fs::{DirBuilderExt, FileExt, OpenOptionsExt};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Instant;

/// The error of a [`Fetch`] whose store does not answer.
pub const STORE_AWAY: Errno = Errno::NOLINK;
/// The error of a [`Fetch`] whose store refuses the key.
pub const STORE_REFUSES: Errno = Errno::KEYREJECTED;
/// The error of a [`Fetch`] whose store has lost the pack.
pub const STORE_DAMAGED: Errno = Errno::REMOTEIO;

/// Ends the name of a pack that is being written back.
const PART: &str = ".part";

/// Gets the pack with this name from the store, and checks it.
pub type Fetch = Arc<dyn Fn(&str) -> FsResult<Vec<u8>> + Send + Sync>;

/// After a [`Fetch`] has found damage: the bytes of that pack, with zeros where they are lost.
pub type Salvage = Arc<dyn Fn(&str) -> Option<Arc<Vec<u8>>> + Send + Sync>;

/// Where the bytes of a pack are.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Place {
    Local,
    Both,
    Remote,
}

/// What the packs of a bucket know of their store.
#[derive(Default)]
pub(super) struct Remote {
    fetch: Option<Fetch>,
    salvage: Option<Salvage>,
    /// The bytes of the packs in [`Place::Both`].
    cached_bytes: u64,
    /// The bytes of the packs in [`Place::Remote`].
    only_bytes: u64,
    fetching: Vec<PackKey>,
    /// Counts the uses of packs.
    clock: u64,
}

impl Remote {
    pub(super) fn has_store(&self) -> bool {
        self.fetch.is_some()
    }
}

/// How the bytes of the packs are spread.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Spread {
    /// In packs that no store has.
    pub unsent: u64,
    /// In packs that only the store has.
    pub remote: u64,
    /// The number of packs that have gone since they were opened.
    pub removals: u64,
    /// How often the disk has lost new records since then.
    pub failed_syncs: u64,
}

/// A pack on its way to the store.
#[derive(Debug)]
pub struct Outgoing {
    /// The whole file.
    pub bytes: Vec<u8>,
    /// The rows of its records, for [`Import::add`].
    pub rows: Vec<u8>,
}

fn encode(rows: &[(Id, Location)]) -> FsResult<Vec<u8>> {
    Ok(borsh::to_vec(rows)?)
}

/// The rows of the intact records in the bytes of a pack.
pub(super) fn rows_of(key: PackKey, bytes: &[u8]) -> Vec<(Id, Location)> {
    let records = (0..).zip(intact_records(bytes));
    records
        .map(|(number, (at, record, size))| (record.id, Location::of(&record, size, (key, number, at as u64))))
        .collect()
}

pub(super) fn key_of(name: &str) -> FsResult<PackKey> {
    parse_name(name).map(|(_, key)| key).ok_or_else(|| FsError::os(format!("the pack {name}"), Errno::INVAL))
}

impl State {
    pub(super) fn local_bytes(&self) -> u64 {
        self.bytes - self.remote.only_bytes
    }

    pub(super) fn set_place(&mut self, key: PackKey, place: Place) {
        let Some(pack) = self.packs.get_mut(&key) else { return };
        let (old, length) = (std::mem::replace(&mut pack.place, place), pack.length);
        let remote = &mut self.remote;
        for (counted, bytes) in [(Place::Both, &mut remote.cached_bytes), (Place::Remote, &mut remote.only_bytes)] {
            *bytes = *bytes + u64::from(place == counted) * length - u64::from(old == counted) * length;
        }
    }

    /// Note that a pack is read. Returns its name, unless only the store has it.
    pub(super) fn use_pack(&mut self, key: PackKey) -> Option<&str> {
        self.remote.clock += 1;
        let pack = self.packs.get_mut(&key)?;
        pack.used = self.remote.clock;
        (pack.place != Place::Remote).then_some(&pack.name)
    }
}

impl Packs {
    /// Add the packs with these names and sizes, which the store has. One without a row was erased.
    pub(super) fn add_stored(&self, stored: &[(String, u64)]) -> FsResult<()> {
        let (indexed, mut state) = (self.index.packs()?, self.state.lock());
        for (name, length) in stored {
            let key = key_of(name)?;
            let Some(known) = indexed.get(&key) else { continue };
            // A pack that has come back is not synced, so a power cut may have taken its end.
            let is_here = std::fs::metadata(self.folder.join(name)).is_ok_and(|file| file.len() >= *length);
            state.packs.insert(key, Pack::new(name.clone(), Indexed { length: *length, ..*known }));
            state.bytes += length;
            state.set_place(key, if is_here { Place::Both } else { Place::Remote });
        }
        for entry in std::fs::read_dir(&self.folder).into_iter().flatten().flatten() {
            if entry.file_name().as_encoded_bytes().ends_with(PART.as_bytes()) {
                std::fs::remove_file(entry.path())?;
            }
        }
        Ok(())
    }

    /// Use a store from now on. The last pack gets no more records, because it may have been sent before a crash.
    pub fn attach(&self, fetch: Fetch) {
        let mut state = self.state.lock();
        (state.remote.fetch, state.active) = (Some(fetch), None);
        self.has_store.store(true, Ordering::Release);
    }

    /// Let readers use the intact records of a pack that is damaged in the store.
    pub fn set_salvage(&self, salvage: Salvage) {
        self.state.lock().remote.salvage = Some(salvage);
    }

    /// A file that has one record of a damaged pack at its place, if that record is intact. Nothing of that pack is saved, and no row
    /// is removed, because the next download may succeed.
    pub(super) fn salvage_record(&self, id: &Id, location: &Location) -> FsResult<Option<File>> {
        let state = self.state.lock();
        let name = state.packs.get(&location.pack).map(|pack| pack.name.clone());
        let Some((name, salvage)) = name.zip(state.remote.salvage.clone()) else { return Ok(None) };
        drop(state);

        let bytes = salvage(&name).unwrap_or_default();
        let Some((record, _)) = record_in(&bytes, id, location) else { return Ok(None) };
        let file = File::from(rustix::fs::memfd_create("record", rustix::fs::MemfdFlags::CLOEXEC)?);
        file.write_all_at(&record.to_bytes(), location.offset.into())?;
        Ok(Some(file))
    }

    /// Use no store any more. What only it has is not kept then.
    pub fn detach(&self) {
        let mut state = self.state.lock();
        state.remote.fetch = None;
        self.has_store.store(false, Ordering::Release);
        let keys: Vec<PackKey> = state.packs.keys().copied().collect();
        keys.into_iter().for_each(|key| state.unstore(key));
    }

    /// Whether a store takes these packs.
    pub fn has_store(&self) -> bool {
        self.has_store.load(Ordering::Acquire)
    }

    /// Where the bytes are.
    pub fn spread(&self) -> Spread {
        let state = self.state.lock();
        let unsent = state.local_bytes() - state.remote.cached_bytes;
        Spread { unsent, remote: state.remote.only_bytes, removals: state.removals, failed_syncs: state.failed_syncs }
    }

    /// Let no present pack grow any more, and return the names of all, oldest first.
    ///
    /// # Errors
    /// As [`Packs::sync`].
    pub fn close(&self) -> FsResult<Vec<String>> {
        self.has_losses()?;
        let mut state = self.state.lock();
        state.active = state.active.filter(|key| state.packs.get(key).is_some_and(|pack| pack.length == 0));
        let mut closed: Vec<&Pack> = state.packs.values().filter(|pack| pack.length > 0).collect();
        closed.sort_by_cached_key(|pack| pack.number());
        let names = closed.into_iter().map(|pack| pack.name.clone()).collect();
        drop(state);
        self.sync().map(|()| names)
    }

    /// Read a closed pack. `None` if it has gone, or had damage that nobody knew of.
    ///
    /// # Errors
    /// The pack or the index cannot be read.
    pub fn outgoing(&self, name: &str) -> FsResult<Option<Outgoing>> {
        let key = key_of(name)?;
        let length = self.state.lock().packs.get(&key).map_or(0, |pack| pack.length);
        let Some(file) = self.open_pack(key)? else { return Ok(None) };
        let bytes = super::check::read_lossy(&file, 0, length.min(super::check::MAX_PACK_BYTES) as usize)?;
        // The rows follow from the bytes alone, so a sweep cannot change them meanwhile.
        let rows = rows_of(key, &bytes);
        let covered: usize = rows.iter().map(|(_, location)| location.length as usize).sum();
        if covered < bytes.len() && self.check_packs(&[key], &mut |_| std::ops::ControlFlow::Continue(()))?.damaged > 0
        {
            return Ok(None);
        }
        Ok(Some(Outgoing { rows: encode(&rows)?, bytes }))
    }

    /// Visit the rows of all records, some at a time, for [`Import::add`].
    ///
    /// # Errors
    /// The index cannot be read; the error of `visit`.
    pub fn export_rows(&self, visit: &mut dyn FnMut(Vec<u8>) -> FsResult<()>) -> FsResult<()> {
        self.index.records(|rows| {
            let state = self.state.lock();
            let is_stored = |at: &Location| state.packs.get(&at.pack).is_some_and(|pack| pack.place != Place::Local);
            let rows: Vec<_> = rows.into_iter().filter_map(|(id, at)| Some((id, at.filter(is_stored)?))).collect();
            drop(state);
            visit(encode(&rows)?)
        })
    }

    /// The store has this pack from now on.
    pub fn mark_stored(&self, name: &str) {
        let mut state = self.state.lock();
        let key = key_of(name).ok().filter(|key| state.packs.get(key).is_some_and(|pack| pack.place == Place::Local));
        key.into_iter().for_each(|key| state.set_place(key, Place::Both));
    }

    /// The store has lost this pack. Returns whether it is on the disk.
    pub fn mark_lost(&self, name: &str) -> bool {
        let mut state = self.state.lock();
        key_of(name).is_ok_and(|key| {
            state.unstore(key);
            state.packs.contains_key(&key)
        })
    }

    /// Put a pack on the disk, if only the store has it.
    ///
    /// # Errors
    /// That of the [`Fetch`], or of writing.
    pub fn fetch(&self, name: &str) -> FsResult<()> {
        self.bring_back(key_of(name)?, false).map(drop)
    }

    /// Let packs leave the disk until the others are within the limit, and `more` bytes fit.
    ///
    /// # Errors
    /// A pack cannot be removed.
    pub(crate) fn evict(&self, more: u64) -> FsResult<()> {
        let mut state = self.state.lock();
        let limit = state.limit.unwrap_or(u64::MAX);
        self.evict_for(&mut state, more, Room::above_margin(limit)).map(drop)
    }

    /// Let all packs leave the disk that the store has.
    ///
    /// # Errors
    /// A pack cannot be removed.
    pub fn evict_all(&self) -> FsResult<()> {
        let mut state = self.state.lock();
        if state.remote.cached_bytes == 0 {
            return Ok(());
        }
        let cached = state.packs.iter().filter(|(_, pack)| pack.place == Place::Both);
        for key in Vec::from_iter(cached.map(|(key, _)| *key)) {
            self.remove_file(&state.packs[&key].name)?;
            state.set_place(key, Place::Remote);
        }
        Ok(())
    }

    /// Remove the rows of the records whose packs are not here, because another index has them now.
    ///
    /// # Errors
    /// The index cannot be read or written.
    pub fn forget_absent(&self) -> FsResult<()> {
        self.index.records(|rows| {
            let state = self.state.lock();
            let absent = rows.into_iter().filter(|(_, at)| !at.as_ref().is_some_and(|at| state.holds(at)));
            let absent: Vec<Id> = absent.map(|(id, _)| id).collect();
            if absent.is_empty() { Ok(()) } else { self.index.remove(&absent) }
        })
    }

    /// Returns whether `more` bytes fit then. The packs that were used longest ago go first.
    pub(super) fn evict_for(&self, state: &mut State, more: u64, room: Room) -> FsResult<bool> {
        let limit = room.limit;
        let needed = state.local_bytes().saturating_add(more);
        if let Some((at, capacity)) = state.disk_capacity
            && at.elapsed() < CAPACITY_CACHED
            && needed <= limit.min(capacity.saturating_sub(CAPACITY_MARGIN))
        {
            return Ok(true);
        }

        let capacity = self.capacity_with(state.local_bytes(), u64::MAX)?;
        state.disk_capacity = Some((Instant::now(), capacity));
        let most = match room.uses_margin {
            true => self.capacity_for(state.local_bytes(), Room { limit, ..room })?,
            false => capacity.min(limit),
        };
        let fits = |state: &State| state.local_bytes().saturating_add(more) <= most;
        if fits(state) || state.remote.cached_bytes == 0 || state.remote.fetch.is_none() {
            return Ok(fits(state));
        }
        let cached = state.packs.iter().filter(|(_, pack)| pack.place == Place::Both);
        let mut cached: Vec<_> = cached.map(|(key, pack)| (pack.used, pack.number(), *key)).collect();
        cached.sort();
        for (_, _, key) in cached {
            if fits(state) {
                break;
            }
            self.remove_file(&state.packs[&key].name)?;
            state.set_place(key, Place::Remote);
        }
        Ok(fits(state))
    }

    pub(super) fn remove_file(&self, name: &str) -> io::Result<()> {
        match std::fs::remove_file(self.folder.join(name)) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
            removed => removed,
        }
    }

    /// Open a pack, wherever it is. If it `is_damaged`, the one of the store takes its place. `None` if it has gone, or no store has it.
    pub(super) fn bring_back(&self, key: PackKey, is_damaged: bool) -> FsResult<Option<File>> {
        let mut state = self.state.lock();
        self.fetched.wait_while(&mut state, |state| state.remote.fetching.contains(&key));
        if let Some(name) = state.use_pack(key).filter(|_| !is_damaged) {
            match File::open(self.folder.join(name)) {
                Err(error) if error.kind() == ErrorKind::NotFound => {}
                file => return file.map(Some).map_err(|error| FsError::os(format!("open the pack {name}"), error)),
            }
        }
        let stored = state.packs.get(&key).filter(|pack| pack.place != Place::Local);
        let Some(name) = stored.map(|pack| pack.name.clone()) else { return Ok(None) };
        let unset = || FsError::os("this content is in an offsite store whose settings are gone", STORE_AWAY);
        let fetch = state.remote.fetch.clone().ok_or_else(unset)?;
        state.remote.fetching.push(key);
        drop(state);
        let file = fetch(&name).and_then(|bytes| self.write_back(key, &name, &bytes));
        self.state.lock().remote.fetching.retain(|other| *other != key);
        self.fetched.notify_all();
        file
    }

    /// The bytes of a pack in the store, which do not stay here. `None` after any failure.
    pub(super) fn download(&self, key: PackKey) -> Option<Vec<u8>> {
        let state = self.state.lock();
        let (name, fetch) = (state.packs.get(&key)?.name.clone(), state.remote.fetch.clone()?);
        drop(state);
        fetch(&name).ok()
    }

    fn write_back(&self, key: PackKey, name: &str, bytes: &[u8]) -> FsResult<Option<File>> {
        let part = self.folder.join(format!("{name}{PART}"));
        self.evict(bytes.len() as u64)?;
        let write = || {
            DirBuilder::new().recursive(true).mode(0o700).create(&self.folder)?;
            let mut file =
                File::options().read(true).write(true).create(true).truncate(true).mode(0o600).open(&part)?;
            file.write_all(bytes)?;
            crate::sparse::start_writing_back(&file, 0, bytes.len() as u64);
            let mut state = self.state.lock();
            if state.packs.contains_key(&key) {
                std::fs::rename(&part, self.folder.join(name))?;
                state.set_place(key, Place::Both);
                return Ok(Some(file));
            }
            std::fs::remove_file(&part).map(|()| None)
        };
        write().map_err(|error: io::Error| {
            drop(std::fs::remove_file(&part));
            FsError::os(format!("write the pack {name}"), error)
        })
    }
}

impl State {
    fn unstore(&mut self, key: PackKey) {
        match self.packs.get(&key).map(|pack| pack.place) {
            Some(Place::Remote) => self.remove_pack(key),
            _ => self.set_place(key, Place::Local),
        }
    }
}

/// Makes the index of packs that only a store has.
pub struct Import {
    index: Index,
    packs: BTreeMap<PackKey, Indexed>,
}

impl Import {
    /// Begin with the names and sizes of all packs.
    ///
    /// # Errors
    /// One of them is no name of a pack.
    pub fn new(rows: Box<dyn PackRows>, packs: &[(String, u64)]) -> FsResult<Import> {
        let indexed = |(name, length): &(String, u64)| Ok((key_of(name)?, Indexed { length: *length, records: 0 }));
        Ok(Import { index: Index::new(rows), packs: packs.iter().map(indexed).collect::<FsResult<_>>()? })
    }

    /// Add rows, in the order in which they were made. Those of other packs are left out.
    ///
    /// # Errors
    /// They are malformed, or cannot be written.
    pub fn add(&mut self, rows: &[u8]) -> FsResult<()> {
        let mut wanted = HashMap::new();
        for (id, location) in borsh::from_slice::<Vec<(Id, Location)>>(rows)? {
            if let Some(pack) = self.packs.get_mut(&location.pack) {
                pack.records = pack.records.max(location.number.saturating_add(1));
                wanted.insert(id, location);
            }
        }
        self.index.add(&[], &wanted)
    }

    /// The rows for [`Import::add`] that follow from the bytes of a pack.
    ///
    /// # Errors
    /// The pack name is invalid.
    pub fn rows_of(name: &str, bytes: &[u8]) -> FsResult<Vec<u8>> {
        encode(&rows_of(key_of(name)?, bytes))
    }

    /// Write the rows of the packs.
    ///
    /// # Errors
    /// They cannot be written.
    pub fn finish(self) -> FsResult<()> {
        self.index.add(&Vec::from_iter(self.packs), &HashMap::new())
    }
}
