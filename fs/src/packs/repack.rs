//! Moves the records of packs that a store has into new packs: to merge small ones, and to replace damaged ones.

use super::check::{MAX_PACK_BYTES, read_lossy, record_in};
use super::index::PackKey;
use super::remote::{Place, key_of, rows_of};
use super::{PACK_BYTES, Packs, STORE_DAMAGED};
use crate::error::FsResult;
use std::ops::Range;

/// Packs are merged when this many have a similar size.
const MERGED_AT_ONCE: usize = 32;
/// The sizes that count as similar. A merge leads out of its tier, so a byte is uploaded again only a few times.
const TIERS: [Range<u64>; 2] = [0..32 << 10, 32 << 10..1 << 20];

impl Packs {
    /// The bytes that the disk has of a pack.
    fn local_copy(&self, key: PackKey) -> FsResult<Vec<u8>> {
        match self.open_pack(key)? {
            Some(file) => read_lossy(&file, 0, file.metadata()?.len().min(MAX_PACK_BYTES) as usize),
            None => Ok(Vec::new()),
        }
    }

    /// The oldest packs of a tier that has enough of them in the store.
    fn due_for_merging(&self, room: u64) -> Vec<(String, PackKey)> {
        let state = self.state.lock();
        let tiers = if state.has_short_packs { &TIERS[..1] } else { &TIERS[..] };

        for tier in tiers {
            let mut packs: Vec<_> = state.packs.iter().collect();
            packs.retain(|(_, pack)| pack.place != Place::Local && !pack.is_doubted && tier.contains(&pack.length));
            if packs.len() < MERGED_AT_ONCE {
                continue;
            }

            packs.sort_by_key(|(_, pack)| &pack.name);
            let mut bytes = 0;
            packs.retain(|(_, pack)| {
                bytes += pack.length;
                bytes <= room.min(PACK_BYTES)
            });
            if packs.len() > 1 {
                return packs.into_iter().map(|(key, pack)| (pack.name.clone(), *key)).collect();
            }
        }
        Vec::new()
    }

    /// Merge small packs, if there are many. Returns the names of those that have gone.
    ///
    /// # Errors
    /// The packs or the index cannot be read or written. No record is lost then.
    pub fn merge_small(&self) -> FsResult<Vec<String>> {
        let Some(_sweeping) = self.sweeping.try_lock() else { return Ok(Vec::new()) };
        let failures = self.state.lock().failed_syncs;
        let mut merged: Vec<(String, PackKey)> = Vec::new();

        for (name, key) in self.due_for_merging(self.capacity(u64::MAX)? / 4) {
            let is_here = match self.bring_back(key, false) {
                Err(error) if error.errno() == STORE_DAMAGED => false,
                file => file?.is_some(),
            };
            if is_here && self.move_if_intact(key)? {
                merged.push((name, key));
            }
        }
        if merged.is_empty() {
            return Ok(Vec::new());
        }

        self.sync().and_then(|()| self.index.sync())?;
        for (_, key) in &merged {
            self.remove_moved(*key, failures)?;
        }
        self.end_rewriting(true)?;
        Ok(merged.into_iter().map(|(name, _)| name).collect())
    }

    /// Move the records of a pack, unless it is damaged on the disk. This needs no scan of the index.
    fn move_if_intact(&self, key: PackKey) -> FsResult<bool> {
        let bytes = self.local_copy(key)?;
        let rows = rows_of(key, &bytes);
        let intact: u64 = rows.iter().map(|(_, location)| u64::from(location.length)).sum();
        if self.state.lock().packs.get(&key).is_none_or(|pack| pack.length != intact) {
            return Ok(false);
        }

        for (id, _) in rows {
            let found = self.find_in_turn(&id)?;
            let Some(location) = found.filter(|location| location.pack == key) else { continue };
            let Some((record, _)) = record_in(&bytes, &id, &location) else { return Ok(false) };
            self.move_record(&record, &location)?;
        }
        Ok(true)
    }

    /// Give up a pack that is damaged in the store. Each record moves from the disk or from `salvaged` into a new pack. Returns the number
    /// of records that neither has.
    ///
    /// # Errors
    /// The packs or the index cannot be read or written.
    pub fn replace(&self, name: &str, salvaged: &[u8]) -> FsResult<u64> {
        let key = key_of(name)?;
        let _sweeping = self.sweeping.lock();
        let failures = self.state.lock().failed_syncs;
        let local = self.local_copy(key)?;

        let mut lost = 0;
        self.each_pack(&[key], &mut |_, records| {
            for (id, location) in records {
                match record_in(&local, &id, &location).or_else(|| record_in(salvaged, &id, &location)) {
                    Some((record, _)) => self.move_record(&record, &location)?,
                    None => {
                        self.drop_record(&id, &location)?;
                        lost += 1;
                    }
                }
            }
            Ok(())
        })?;

        self.sync().and_then(|()| self.index.sync())?;
        self.remove_moved(key, failures)?;
        self.end_rewriting(true)?;
        Ok(lost)
    }
}
