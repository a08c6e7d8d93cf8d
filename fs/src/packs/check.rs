//! Work on whole packs: finds their records without the index, checks them, and moves them into another pack.

use super::index::{Location, PackKey};
use super::record::{Entry, HEADER_BYTES, Id, Kind, Record, entries, list_id};
use super::{Packs, STORE_DAMAGED, State};
use crate::error::{FsError, FsResult};
use rustix::io::Errno;
use std::collections::HashMap;
use std::fs::File;
use std::io::ErrorKind;
use std::ops::ControlFlow;
use std::os::unix::fs::FileExt;
use std::sync::Arc;

/// The index is read once for packs with about this many records.
const GROUP_RECORDS: u32 = 100_000;

/// A failing disk loses at least this many bytes.
const PAGE_BYTES: usize = 4096;

/// No pack is longer, unless something else has written to it.
pub(super) const MAX_PACK_BYTES: u64 = 2 * super::PACK_BYTES;

/// The result of [`Packs::check`].
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Checked {
    /// Bytes read.
    pub bytes: u64,
    /// The number of records that were damaged or missing.
    pub damaged: u64,
    /// In a report of progress, the number from which [`Packs::check`] can continue after a crash.
    pub next_pack: u64,
}

/// Read from `start` on. What is missing, or what the disk cannot read, becomes zeros.
pub(super) fn read_lossy(file: &File, start: u64, length: usize) -> FsResult<Vec<u8>> {
    let mut bytes = vec![0; length];
    let mut at = 0;
    let mut step = length;
    while at < length {
        match file.read_at(&mut bytes[at..length.min(at + step)], start + at as u64) {
            Ok(0) => break,
            Ok(count) => at += count,
            Err(error) if error.raw_os_error() != Some(libc::EIO) => return Err(error.into()),
            Err(_) if step > PAGE_BYTES => step = PAGE_BYTES,
            Err(_) => at += PAGE_BYTES - (start as usize + at) % PAGE_BYTES,
        }
    }
    Ok(bytes)
}

/// The records that match their ids, each with its position and its number of content bytes.
pub(super) fn intact_records(bytes: &[u8]) -> Vec<(usize, Record<'_>, u64)> {
    let mut records = Vec::new();
    let mut at = 0;
    while at < bytes.len() {
        let found = Record::parse(&bytes[at..]).and_then(|record| Some((record.checked_size()?, record)));
        let step = found.as_ref().map_or(1, |(_, record)| HEADER_BYTES + record.body.len());
        records.extend(found.map(|(size, record)| (at, record, size)));
        at += step;
    }
    records
}

/// A record as it should be, and whether its pack has it so. `None` if its content is lost.
type Read = Option<(Record<'static>, bool)>;

pub(super) fn read_record(file: &File, id: &Id, location: &Location) -> FsResult<Read> {
    Ok(judge_record(&read_lossy(file, location.offset.into(), location.length as usize)?, id, location))
}

/// As [`read_record`], in the bytes of a pack.
pub(super) fn record_in(pack: &[u8], id: &Id, location: &Location) -> Read {
    judge_record(pack.get(location.offset as usize..location.end() as usize).unwrap_or_default(), id, location)
}

pub(super) fn judge_record(stored: &[u8], id: &Id, location: &Location) -> Read {
    let body =
        if location.kind == Kind::List { &location.list } else { stored.get(HEADER_BYTES..).unwrap_or_default() };
    let record = Record { kind: location.kind, id: *id, body: body.to_vec().into() };
    let is_same = |found: Record<'_>| (found.kind, found.id, &*found.body) == (record.kind, *id, body);
    let is_intact = Record::parse(stored).is_some_and(is_same);
    (record.checked_size() == Some(location.size)).then_some((record, is_intact))
}

impl Packs {
    /// `None` if the pack is not on the disk.
    pub(super) fn open_pack(&self, key: PackKey) -> FsResult<Option<File>> {
        let Some(name) = self.state.lock().use_pack(key).map(str::to_owned) else { return Ok(None) };
        match File::open(self.folder.join(&name)) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
            file => file.map(Some).map_err(|error| FsError::os(format!("open the pack {name}"), error)),
        }
    }

    /// As [`read_record`]. If the record is not intact, the pack of the store takes the place of `file` first. Also returns whether it did.
    fn read_healed(&self, file: &mut File, id: &Id, location: &Location) -> FsResult<(Read, bool)> {
        let read = read_record(file, id, location)?;
        if matches!(read, Some((_, true))) {
            return Ok((read, false));
        }
        match self.bring_back(location.pack, true) {
            Ok(Some(renewed)) => *file = renewed,
            Err(error) if error.errno() != STORE_DAMAGED => return Err(error),
            Ok(None) | Err(_) => return Ok((read, false)),
        }

        // The store has these bytes, so a read error must not count as their loss.
        let mut stored = vec![0; location.length as usize];
        file.read_exact_at(&mut stored, location.offset.into()).map_err(|error| FsError::os("read a pack", error))?;
        Ok((judge_record(&stored, id, location), true))
    }

    /// Index the records of a pack from `start` on that match their ids and are not known. Returns their number.
    pub(super) fn scan(&self, key: PackKey, start: u64) -> FsResult<u64> {
        let Some(file) = self.open_pack(key)?.map(Arc::new) else { return Ok(0) };
        let bytes =
            read_lossy(&file, start, file.metadata()?.len().min(MAX_PACK_BYTES).saturating_sub(start) as usize)?;
        let records = intact_records(&bytes);
        self.state.lock().census = None;
        // Rows may have outlasted that of their pack. Two records with one number would share their mark in a sweep.
        for (_, record, _) in &records {
            let known = self.index.location(&record.id)?.filter(|known| known.pack == key);
            if let Some((known, pack)) = known.zip(self.state.lock().packs.get_mut(&key)) {
                pack.records = pack.records.max(known.number + 1);
            }
        }
        let mut added = 0;
        for (at, record, size) in records {
            let mut state = self.state.lock();
            if self.is_better(&state, &record)?
                && let Some(pack) = state.packs.get_mut(&key)
            {
                let location = Location::of(&record, size, (key, pack.records, start + at as u64));
                pack.records += 1;
                pack.file = self.writable(pack).ok().or_else(|| Some(Arc::clone(&file)));
                state.unsynced.insert(record.id, location);
                added += 1;
            }
        }
        if let Some(pack) = self.state.lock().packs.get_mut(&key) {
            pack.file = self.writable(pack).ok().or(Some(file));
        }
        // The records can be used all the same, for example on a full disk.
        if let Err(error) = self.sync() {
            tracing::warn!(%error, "the index of the packs is not up to date");
        }
        Ok(added)
    }

    /// Whether a record that a scan has found should be used. A top list may be torn, so it replaces only one that leads nowhere.
    fn is_better(&self, state: &State, record: &Record<'_>) -> FsResult<bool> {
        let Some(known) = self.find(state, &record.id)? else { return Ok(true) };
        if known.kind != Kind::List || known.list == *record.body || list_id(&known.list) == record.id {
            return Ok(false);
        }
        let is_whole = |list: &[u8]| {
            let is_there =
                |entry: Entry| FsResult::Ok(self.find(state, &entry.id)?.is_some_and(|found| found.size == entry.size));
            entries(list).try_fold(true, |all, entry| FsResult::Ok(all && is_there(entry)?))
        };
        Ok(!is_whole(&known.list)? && (record.kind != Kind::List || is_whole(&record.body)?))
    }

    /// Read all packs, and add the records that the index lacks. Returns their number.
    ///
    /// # Errors
    /// The packs or the index cannot be read.
    pub fn reindex(&self) -> FsResult<u64> {
        let _sweeping = self.sweeping.lock();
        self.count_loose()?;
        let in_new_packs = Ok(self.find_packs()?);
        self.names()?.into_iter().map(|(key, _)| self.scan(key, 0)).chain([in_new_packs]).sum()
    }

    /// Call `visit` with each of these packs and its records, in their order.
    pub(super) fn each_pack(
        &self,
        keys: &[PackKey],
        visit: &mut dyn FnMut(PackKey, Vec<(Id, Location)>) -> FsResult<()>,
    ) -> FsResult<()> {
        let mut rest = keys;
        while !rest.is_empty() {
            let mut records = 0;
            let fits = |key: &&PackKey| {
                let has_room = records < GROUP_RECORDS;
                records += self.state.lock().packs.get(key).map_or(0, |pack| pack.records);
                has_room
            };
            let group;
            (group, rest) = rest.split_at(rest.iter().take_while(fits).count());
            let mut found: HashMap<PackKey, Vec<(Id, Location)>> = group.iter().map(|key| (*key, Vec::new())).collect();
            self.index.records(|rows| {
                for (id, location) in rows.into_iter().filter_map(|(id, location)| Some((id, location?))) {
                    found.get_mut(&location.pack).into_iter().for_each(|all| all.push((id, location.clone())));
                }
                Ok(())
            })?;
            for key in group {
                let mut records = found.remove(key).unwrap_or_default();
                records.sort_by_key(|(_, location)| location.offset);
                visit(*key, records)?;
            }
        }
        Ok(())
    }

    /// Append a record again, unless it has moved or gone since it was at `location`.
    pub(super) fn move_record(&self, record: &Record<'_>, location: &Location) -> FsResult<()> {
        let mut state = self.state.lock();
        if self.find(&state, &record.id)?.as_ref() != Some(location) {
            return Ok(());
        }
        self.append(&mut state, record, location.size, None)?;

        let State { census, unsynced, .. } = &mut *state;
        if let Some((census, moved)) = census.as_mut().zip(unsynced.get(&record.id)) {
            census.note_move(location, moved);
        }
        // The next record follows at once.
        parking_lot::MutexGuard::unlock_fair(state);
        Ok(())
    }

    /// Remove the row of a damaged record, so that the next pass with its content stores it again.
    pub(super) fn drop_record(&self, id: &Id, location: &Location) -> FsResult<()> {
        let _indexing = self.indexing.lock();
        let mut state = self.state.lock();
        if self.find(&state, id)?.is_some_and(|now| now != *location) {
            return Ok(());
        }
        // One warning stands for all records until they are counted, because a missing pack has hundreds.
        if !state.has_losses {
            tracing::warn!(folder = %self.folder.display(), offset = location.offset, "a record of a pack is damaged");
        }
        if location.kind != Kind::List && state.holds(location) {
            self.index.set_damaged(id, Some(location))?;
        }
        state.unsynced.remove(id);
        state.note_loss();
        self.index.remove(&[*id])
    }

    /// Move the records of these packs that have rows to the active one, and delete them.
    pub(super) fn rewrite(&self, keys: &[PackKey]) -> FsResult<()> {
        self.each_pack(keys, &mut |key, records| self.rewrite_pack(key, &records))
    }

    pub(super) fn rewrite_pack(&self, key: PackKey, records: &[(Id, Location)]) -> FsResult<()> {
        let failures = self.state.lock().failed_syncs;
        if !records.is_empty() {
            let Some(mut file) = self.bring_back(key, false)? else { return Ok(()) };
            for (id, location) in records {
                match self.read_healed(&mut file, id, location)?.0 {
                    Some((record, _)) => self.move_record(&record, location)?,
                    None => self.drop_record(id, location)?,
                }
            }
            self.sync().and_then(|()| self.index.sync())?;
        }
        self.remove_moved(key, failures)
    }

    /// Delete a pack whose records are moved and synced. `failures` is the number of failed syncs before they were moved.
    pub(super) fn remove_moved(&self, key: PackKey, failures: u64) -> FsResult<()> {
        let _indexing = self.indexing.lock();
        let mut state = self.state.lock();
        // Another thread may have met the failure.
        if state.failed_syncs != failures {
            return Err(FsError::os("sync the packs", Errno::IO));
        }
        if let Some(pack) = state.packs.get(&key) {
            self.remove_file(&pack.name)?;
        }
        state.remove_empty_pack(key);
        self.index.remove_pack(key)
    }

    /// Make the removal of rewritten packs durable.
    pub(super) fn end_rewriting(&self, has_rewritten: bool) -> FsResult<()> {
        /// The next save is often replaced soon, and that erasure would move all these records again.
        const MAX_BESIDE_NEW_BYTES: u64 = 64 << 10;

        if !has_rewritten || !self.folder.exists() {
            return Ok(());
        }
        let mut state = self.state.lock();
        let length = state.active.and_then(|key| state.packs.get(&key)).map_or(0, |pack| pack.length);
        if state.has_short_packs && length > MAX_BESIDE_NEW_BYTES {
            state.active = None;
        }
        drop(state);
        Ok(self.sync_folder()?)
    }

    /// Compare each record with its id. A damaged one is not kept from then on, unless the index has enough to write it again.
    /// `progress` is called after each pack. Sweeps do not wait for it, because this may take hours.
    ///
    /// The packs whose numbers are below `first` are not read.
    ///
    /// # Errors
    /// [`FsError::Interrupted`] if `progress` breaks; the packs or the index cannot be read.
    pub fn check(&self, first: u64, progress: &mut dyn FnMut(&Checked) -> ControlFlow<()>) -> FsResult<Checked> {
        let sweeping = self.sweeping.lock();
        self.has_losses().and_then(|_| self.sync())?;
        let mut missing = 0;
        self.index.records(|rows| {
            for (id, location) in rows.into_iter().filter_map(|(id, location)| Some((id, location?))) {
                if self.find_in_turn(&id)?.is_none() {
                    missing += 1;
                    self.drop_record(&id, &location)?;
                }
            }
            Ok(())
        })?;
        drop(sweeping);
        let packs = self.names()?.into_iter().filter_map(|(_, name)| super::parse_name(&name));
        let (numbers, keys): (Vec<u64>, Vec<PackKey>) = packs.filter(|(number, _)| *number >= first).unzip();
        let mut numbers = numbers.into_iter();
        let mut next_pack = first;
        let checked = self.check_packs(&keys, &mut |so_far| {
            // A repair is synced only at the end, so a crash must not skip its pack.
            if so_far.damaged == 0 {
                next_pack = numbers.next().unwrap_or(next_pack);
            }
            progress(&Checked { next_pack, damaged: so_far.damaged + missing, ..*so_far })
        })?;

        let mut checked = Checked { damaged: checked.damaged + missing, ..checked };
        self.check_loose(&mut checked, &mut |so_far| progress(&Checked { next_pack, ..*so_far }))?;
        Ok(checked)
    }

    pub(super) fn check_packs(
        &self,
        keys: &[PackKey],
        progress: &mut dyn FnMut(&Checked) -> ControlFlow<()>,
    ) -> FsResult<Checked> {
        let mut checked = Checked::default();
        self.each_pack(keys, &mut |key, records| {
            let Some(mut file) = self.open_pack(key)? else { return Ok(()) };
            // The page cache may hide damage of the disk for months.
            rustix::fs::fadvise(&file, 0, None, rustix::fs::Advice::DontNeed)?;

            for (id, location) in records {
                checked.bytes += u64::from(location.length);
                let (read, is_renewed) = self.read_healed(&mut file, &id, &location)?;
                if matches!(read, Some((_, true))) {
                    checked.damaged += u64::from(is_renewed);
                    continue;
                }
                // A sweep would keep a record that is moved, even if it is to be erased.
                let _sweeping = self.sweeping.lock();
                match read {
                    Some((record, _)) => {
                        // Only a full sweep finds the bytes that stay behind.
                        self.state.lock().census = None;
                        self.move_record(&record, &location)?;
                    }
                    None => self.drop_record(&id, &location)?,
                }
                checked.damaged += 1;
            }
            if progress(&checked).is_break() { Err(FsError::Interrupted) } else { Ok(()) }
        })?;
        self.sync().map(|()| checked)
    }

    /// Find out why a content differs from its hash, and remove those rows. If all pieces are right, its top list is wrong.
    /// Returns whether the store has healed it instead.
    pub(super) fn drop_damage(&self, top: Entry) -> FsResult<bool> {
        let mut open = None;
        let (mut is_found, mut is_healed) = (false, false);
        let is_whole = self.walk(top, &mut |entry, location| {
            if location.kind == Kind::List {
                return Ok(ControlFlow::Continue(true));
            }
            let read = self.locate(entry, &mut open).and_then(|location| {
                let (_, file) = open.as_mut().ok_or(Errno::NOENT)?;
                let (read, is_renewed) = self.read_healed(file, &entry.id, &location)?;
                is_healed |= is_renewed;
                Ok((read.is_some(), location))
            });
            let damaged = match read {
                Ok((is_right, location)) => (!is_right).then_some(location),
                Err(error) if matches!(error.errno(), Errno::NOENT | Errno::NODATA) => Some(location.clone()),
                Err(error) => return Err(error),
            };
            is_found |= damaged.is_some();
            damaged.map_or(Ok(()), |location| self.drop_record(&entry.id, &location))?;
            Ok(ControlFlow::Continue(false))
        })?;
        let list = self.find(&self.state.lock(), &top.id)?.filter(|found| found.kind == Kind::List);
        match list {
            Some(list) if is_whole && !is_found && !self.matches_hash(top)? => self.drop_record(&top.id, &list)?,
            _ => {}
        }
        Ok(is_healed && !is_found)
    }
}
