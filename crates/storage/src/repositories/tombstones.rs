//! Tombstones: the records on the chain of the versions that a home has erased.
//!
//! No machine fetches such a version, whichever is the home later. A copy that has it keeps it, because copies must survive a
//! compromised home.

use super::Repositories;
use crate::snapshots::Record;
use crate::version_rows;
use parking_lot::Mutex;
use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::ops::ControlFlow;
use std::sync::Arc;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::now_us;
use wizefs_ledger::stake::records::ERASED;
use wizefs_ledger::store::Direction;
use wizefs_ledger::{BucketId, Draft, Hash, Logged, Pair, Row, Statement, TxId};
use wizefs_stores::notes::Erased;

/// The number of puts in one record.
const PUTS_PER_RECORD: usize = 512;
/// The value of the row of a version that was erased on a copy. That gets no tombstone, because a copy may just have needed space.
pub(crate) const ON_COPY: &[u8] = b"copy";

#[derive(Default)]
pub(crate) struct Cache {
    /// With the height at which they were read.
    read: Mutex<BTreeMap<BucketId, (u64, Arc<Tombstones>)>>,
    /// The buckets whose erasures all have tombstones.
    pub(crate) complete: Mutex<BTreeSet<BucketId>>,
}

/// The tombstones of one bucket.
#[derive(Default)]
pub struct Tombstones {
    pub puts: HashSet<TxId>,
    /// The index of the newest record.
    pub newest: Option<u64>,
}

fn puts_in(value: &[u8]) -> impl Iterator<Item = TxId> {
    value.as_chunks().0.iter().copied().map(Hash)
}

impl Repositories {
    fn each_tombstone_record(&self, id: &BucketId, mut visit: impl FnMut(Logged, &[u8]) -> Result<()>) -> Result<()> {
        let prefix = [ERASED, &id.0].concat();
        let mut from = prefix.clone();
        while let Some((key, stored)) = self.ledger.nearest_value(&from, Direction::Forward)?
            && key.starts_with(&prefix)
        {
            from = [&key[..], &[0]].concat();
            if let Some(logged) = self.chain.logged(&stored.txid)? {
                visit(logged, &stored.value)?;
            }
        }
        Ok(())
    }

    pub fn tombstones(&self, id: &BucketId) -> Result<Arc<Tombstones>> {
        let cache = &self.tombstones.read;
        let height = self.ledger.tip().header.height;
        if let Some((_, known)) = cache.lock().get(id).filter(|(then, _)| *then == height) {
            return Ok(Arc::clone(known));
        }

        let mut tombstones = Tombstones::default();
        self.each_tombstone_record(id, |logged, value| {
            tombstones.puts.extend(puts_in(value));
            tombstones.newest = tombstones.newest.max(logged.index);
            Ok(())
        })?;

        let tombstones = Arc::new(tombstones);
        cache.lock().insert(*id, (height, Arc::clone(&tombstones)));
        Ok(tombstones)
    }

    /// Record the erasures in a bucket of this machine that have no tombstone yet, as after a crash or an update.
    pub fn complete_tombstones(&self, id: &BucketId) -> Result<()> {
        let ledger = &self.ledger;
        let mut complete = self.tombstones.complete.lock();
        if complete.contains(id) || ledger.nodes().is_none() || !Record::are_allowed(ledger) {
            return Ok(());
        }

        let known = self.tombstones(id)?;
        let mut new: Vec<[u8; 32]> = Vec::new();
        let scanned = ledger.local_scan(&version_rows::forgotten_rows(id), &mut |key, value| {
            new.extend(key.last_chunk::<32>().filter(|put| value != ON_COPY && !known.puts.contains(&Hash(**put))));
            ControlFlow::Continue(())
        });
        scanned?;

        for puts in new.chunks(PUTS_PER_RECORD) {
            let value = puts.as_flattened();
            let key = [ERASED, &id.0, blake3::hash(value).as_bytes()].concat();
            let pairs = Pair::setting(&key, Some(value)).map_err(|why| Error::new(Kind::Internal, why))?;
            let drafts =
                pairs.into_iter().map(|pair| Draft { time_us: now_us(), statement: Statement::KeyValue(pair) });
            self.chain.state_all(drafts.collect())?;
        }
        complete.insert(*id);
        drop(complete);

        if new.is_empty() { Ok(()) } else { self.chain.seal_or_keep() }
    }

    /// Erase again what this machine itself has erased, because its root was restored from a backup.
    pub fn repeat_erasures(&self, id: &BucketId) -> Result<()> {
        let ledger = &self.ledger;
        let mut notes: Vec<Row> = Vec::new();
        self.each_tombstone_record(id, |logged, value| {
            let Some(author) = logged.transaction.as_ref().and_then(|it| it.author()) else { return Ok(()) };
            if ledger.first_key(author)? != *self.ledger.own().public() {
                return Ok(());
            }

            for put in puts_in(value) {
                if !self.is_forgotten(id, &put)? {
                    notes.push((version_rows::forgotten(id, &put), Some(Vec::new())));
                }
            }
            Ok(())
        })?;

        if notes.is_empty() {
            return Ok(());
        }
        notes.extend(Erased::default().row(&self.root, id));
        self.erase_soon(id, notes)
    }

    /// Write `notes`, and let the keeper erase the contents of forgotten versions.
    pub fn erase_soon(&self, id: &BucketId, mut notes: Vec<Row>) -> Result<()> {
        notes.push(version_rows::erasure_row(id)?);
        self.ledger.write_local(&notes)?;
        self.changed(id);
        Ok(())
    }
}
