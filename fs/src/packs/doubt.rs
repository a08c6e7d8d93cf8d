//! Packs that their store has lost or damaged. Such a pack is *doubted*: it keeps its rows, because it may come back, but its
//! records do not count as kept, so they are stored again.

use super::check::record_in;
use super::copying::{Pace, paced};
use super::index::{Location, PackKey};
use super::record::{Entry, HEADER_BYTES, Kind};
use super::remote::key_of;
use super::{Packs, State};
use crate::error::FsResult;
use std::collections::HashSet;
use std::ops::ControlFlow;

/// Where the records of a content are.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Whereabouts {
    Here,
    /// All have rows, and one is in this doubted pack.
    Doubted(PackKey),
    Unknown,
}

impl State {
    pub(super) fn is_doubted(&self, key: PackKey) -> bool {
        self.packs.get(&key).is_some_and(|pack| pack.is_doubted)
    }
}

impl Packs {
    /// As [`Packs::find`], unless its pack is doubted.
    pub(super) fn find_trusted(&self, state: &State, entry: Entry) -> FsResult<Option<Location>> {
        Ok(self.find(state, &entry.id)?.filter(|found| found.size == entry.size && !state.is_doubted(found.pack)))
    }

    pub(super) fn whereabouts(&self, content: Entry) -> FsResult<Whereabouts> {
        let mut doubted: Option<PackKey> = None;
        let is_indexed = self.walk(content, &mut |_, location| {
            if self.state.lock().is_doubted(location.pack) {
                doubted = Some(location.pack);
            }
            Ok(ControlFlow::Continue(location.kind == Kind::List))
        })?;
        Ok(if is_indexed { doubted.map_or(Whereabouts::Here, Whereabouts::Doubted) } else { Whereabouts::Unknown })
    }

    /// The doubted pack that keeps a content from being whole.
    ///
    /// # Errors
    /// The index cannot be read.
    pub fn doubted_pack_of(&self, size: u64, blake3: &[u8; 32]) -> FsResult<Option<String>> {
        let Whereabouts::Doubted(key) = self.whereabouts(Entry { id: *blake3, size })? else { return Ok(None) };
        Ok(self.state.lock().packs.get(&key).map(|pack| pack.name.clone()))
    }

    /// Whether a content has a record in one of these packs.
    ///
    /// # Errors
    /// The index cannot be read.
    pub fn uses_any(&self, size: u64, blake3: &[u8; 32], names: &HashSet<String>) -> FsResult<bool> {
        let mut uses_one = false;
        self.walk(Entry { id: *blake3, size }, &mut |_, location| {
            uses_one |= self.state.lock().packs.get(&location.pack).is_some_and(|pack| names.contains(&pack.name));
            Ok(ControlFlow::Continue(location.kind == Kind::List))
        })?;
        Ok(uses_one)
    }

    /// Begin or end the doubt about a pack. It lasts only until the packs are closed.
    pub fn set_doubted(&self, name: &str, is_doubted: bool) {
        let mut state = self.state.lock();
        if let Some(pack) = key_of(name).ok().and_then(|key| state.packs.get_mut(&key)) {
            pack.is_doubted = is_doubted;
        }
    }

    fn doubted_keys(&self) -> Vec<PackKey> {
        self.state.lock().packs.iter().filter(|(_, pack)| pack.is_doubted).map(|(key, _)| *key).collect()
    }

    /// Move the records of the doubted packs into new ones, as far as `others` has them, or what `salvage` gets of such a pack.
    ///
    /// # Errors
    /// [`crate::FsError::Interrupted`] if `pace` breaks; the packs or the index cannot be read or written.
    pub fn replace_doubted(
        &self,
        salvage: &dyn Fn(&str) -> FsResult<Vec<u8>>,
        others: &Packs,
        pace: Pace<'_>,
    ) -> FsResult<()> {
        let _sweeping = self.sweeping.lock();
        let mut open = None;
        self.each_pack(&self.doubted_keys(), &mut |key, records| {
            let name = self.state.lock().packs.get(&key).map(|pack| pack.name.clone());
            let salvaged = name.map_or(Ok(Vec::new()), |name| salvage(&name))?;

            for (id, location) in records {
                let record = match record_in(&salvaged, &id, &location) {
                    Some((record, _)) => Some(record),
                    // What they cannot give stays where it is.
                    None => others.read_piece(Entry { id, size: location.size }, &mut open).ok(),
                };
                if let Some(record) = record {
                    paced(pace, HEADER_BYTES + record.body.len())?;
                    self.move_record(&record, &location)?;
                }
            }
            Ok(())
        })?;
        self.sync()
    }

    /// Give up the doubted packs whose records are all in others. Returns their names.
    ///
    /// # Errors
    /// The packs or the index cannot be read or written.
    pub fn remove_replaced(&self) -> FsResult<Vec<String>> {
        let _sweeping = self.sweeping.lock();
        let failures = self.state.lock().failed_syncs;
        self.sync()?;

        let mut removed: Vec<String> = Vec::new();
        self.each_pack(&self.doubted_keys(), &mut |key, records| {
            if !records.is_empty() {
                return Ok(());
            }
            removed.extend(self.state.lock().packs.get(&key).map(|pack| pack.name.clone()));
            self.remove_moved(key, failures)
        })?;
        Ok(removed)
    }
}
