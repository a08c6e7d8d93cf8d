//! What one store has of one bucket. It has its own packs and its own index, and its folder on this machine is only an outbox.
//!
//! The `sender` adds contents, `store_sweep` removes them, and readers come here for what the local packs lack.
//!
//! No store depends on another one, or on the local packs.

use super::Repositories;
use super::fetcher::Fetcher;
use crate::version_rows::{self, Index};
use borsh::{BorshDeserialize, BorshSerialize};
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use wizefs_api::error::Result;
use wizefs_api::now_us;
use wizefs_fs::packs::Packs;
use wizefs_ledger::{BucketId, Ledger, Row, TxId};
use wizefs_stores::format::{PackName, StoredPack};
use wizefs_stores::{Slot, Table};

/// The packs that readers have fetched stay in the outbox up to these bytes, and until the next round.
const CACHE_BYTES: u64 = 64 << 20;

/// The size and the BLAKE3 of a content.
pub(crate) type Content = (u64, [u8; 32]);

/// How far a store has got with a bucket.
#[derive(Debug, Clone, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct Sent {
    /// The contents of the log up to this size are in its packs, as far as they could be read.
    pub(crate) until: u64,
    /// Whether that holds. Otherwise the whole bucket must be compared with the index.
    pub(crate) is_surveyed: bool,
    /// The last change of the exclusions that the survey has seen.
    pub(crate) exclusions: Option<u64>,
    /// The number of present contents that could not be read, and the puts of the first ones.
    pub(crate) lacking: u64,
    pub(crate) lacking_puts: Vec<TxId>,
    /// The bytes of the versions that it lacks, because the stores which have them were away.
    pub(crate) elsewhere: u64,
    /// A person has erased all that was replaced before this position.
    pub(crate) erased_before: u64,
    /// A sweep has removed what was replaced before this one.
    pub(crate) swept_before: u64,
    /// When the daily work was last done.
    pub(crate) tended_us: u64,
    /// The erased contents whose removal has been announced.
    pub(crate) notice: Option<Leaving>,
}

/// Contents that will leave a store.
#[derive(Debug, Clone, Copy, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Leaving {
    pub bytes: u64,
    /// When the first of them does.
    pub until_us: u64,
}

impl Sent {
    pub(crate) fn new() -> Sent {
        Sent { tended_us: now_us(), ..Sent::default() }
    }

    pub(crate) fn row(&self, slot: Slot, id: &BucketId) -> Result<Row> {
        version_rows::set(slot.key(Table::Sent, &id.0), self)
    }
}

pub(crate) struct Replica {
    pub(crate) slot: Slot,
    pub(crate) id: BucketId,
    pub(crate) packs: Arc<Packs>,
    pub(crate) fetcher: Arc<Fetcher>,
    ledger: Arc<Ledger>,
    /// As it is stored. Only who holds the lock of the store changes it.
    sent: Mutex<Sent>,
    /// Why the last round could not add its contents.
    pub(crate) failure: Mutex<Option<String>>,
}

#[derive(Default)]
pub(crate) struct Stores {
    /// The slots that have settings or packs, once they are known.
    slots: Mutex<Option<Vec<Slot>>>,
    pub(crate) fetchers: [Arc<Fetcher>; Slot::COUNT],
    replicas: Mutex<BTreeMap<(Slot, BucketId), Arc<Replica>>>,
}

/// The packs that the steps of a store name, of one bucket or of all.
pub(crate) fn stored(ledger: &Ledger, slot: Slot, id: Option<&BucketId>) -> Result<BTreeMap<PackName, StoredPack>> {
    let rows = slot.scan(ledger, Table::Pack, id.map_or(&[], |id| &id.0))?;
    Ok(rows.iter().filter_map(|(key, row)| Some((PackName::from_key(key)?, borsh::from_slice(row).ok()?))).collect())
}

/// The packs that have a row in a table, of one bucket or of all.
pub(crate) fn noted(ledger: &Ledger, slot: Slot, table: Table, id: Option<&BucketId>) -> Result<Vec<PackName>> {
    let rows = slot.scan(ledger, table, id.map_or(&[], |id| &id.0))?;
    Ok(rows.iter().filter_map(|(key, _)| PackName::from_key(key)).collect())
}

/// Open the packs that a store has of a bucket.
pub(crate) fn open_packs(ledger: &Arc<Ledger>, slot: Slot, id: &BucketId, outbox: PathBuf) -> Result<Arc<Packs>> {
    let sizes = sizes(&stored(ledger, slot, Some(id))?);
    Ok(Packs::open(outbox, Box::new(Index::of_store(ledger, slot, id)), &sizes)?)
}

pub(crate) fn sizes<'p>(packs: impl IntoIterator<Item = (&'p PackName, &'p StoredPack)>) -> Vec<(String, u64)> {
    packs.into_iter().map(|(pack, stored)| (pack.name.clone(), stored.size)).collect()
}

impl Replica {
    pub(crate) fn has(&self, (size, blake3): Content) -> Result<bool> {
        Ok(self.packs.is_kept(size, &blake3)?)
    }

    pub(crate) fn sent(&self) -> Sent {
        self.sent.lock().clone()
    }

    /// The packs are synced first, because the row vouches for them.
    pub(crate) fn save(&self, sent: &Sent) -> Result<()> {
        self.packs.sync()?;
        if *sent != self.sent() {
            self.ledger.write_local(&[sent.row(self.slot, &self.id)?])?;
            self.sent.lock().clone_from(sent);
        }
        Ok(())
    }

    /// Write the row before any pack, because the outbox of an archive is found only by it.
    pub(crate) fn mark_as_begun(&self) -> Result<()> {
        if self.slot.has_rows(&self.ledger, Table::Sent, &self.id.0)? {
            return Ok(());
        }
        Ok(self.ledger.write_local(&[self.sent().row(self.slot, &self.id)?])?)
    }

    pub(crate) fn request_survey(&self) -> Result<()> {
        self.save(&Sent { is_surveyed: false, ..self.sent() })
    }
}

impl Repositories {
    /// A store whose settings are gone still counts, so that its versions are not called lost.
    pub(super) fn slots(&self) -> Vec<Slot> {
        // Rows that cannot be read fail the next round.
        let has_packs = |slot: &Slot| slot.has_rows(&self.ledger, Table::Pack, &[]).unwrap_or(false);
        let find = || Slot::all().filter(|slot| slot.is_used(&self.root) || has_packs(slot)).collect();
        self.stores.slots.lock().get_or_insert_with(find).clone()
    }

    pub(super) fn has_store(&self) -> bool {
        !self.slots().is_empty()
    }

    /// Forget what is in memory about a store, because its settings or its rows have changed.
    pub(crate) fn reload_store(&self, slot: Slot) {
        let stores = &self.stores;
        stores.replicas.lock().retain(|(own, _), _| *own != slot);
        stores.fetchers[slot.number()].reset();
        *stores.slots.lock() = None;

        for repository in self.open_repositories() {
            repository.set_has_store(self.has_store());
            repository.close_contents();
        }
    }

    pub(crate) fn reload_replica(&self, slot: Slot, id: &BucketId) {
        self.stores.replicas.lock().remove(&(slot, *id));
    }

    pub(crate) fn replica(&self, slot: Slot, id: &BucketId) -> Result<Arc<Replica>> {
        let stores = &self.stores;
        if let Some(replica) = stores.replicas.lock().get(&(slot, *id)) {
            return Ok(Arc::clone(replica));
        }
        // That migrates the bucket.
        self.repository(id)?;

        let mut replicas = stores.replicas.lock();
        if let Some(replica) = replicas.get(&(slot, *id)) {
            return Ok(Arc::clone(replica));
        }
        let replica = Arc::new(self.open_replica(slot, id)?);
        replicas.insert((slot, *id), Arc::clone(&replica));
        Ok(replica)
    }

    fn open_replica(&self, slot: Slot, id: &BucketId) -> Result<Replica> {
        let ledger = &self.ledger;
        let packs = open_packs(ledger, slot, id, self.catalog.outbox(slot, id))?;
        let fetcher = Arc::clone(&self.stores.fetchers[slot.number()]);
        self.attach_store(&fetcher, (slot, *id), &packs);
        packs.set_limit(Some(CACHE_BYTES));
        for pack in noted(ledger, slot, Table::Doubt, Some(id))? {
            packs.set_doubted(&pack.name, true);
        }

        let sent = version_rows::get(ledger, &slot.key(Table::Sent, &id.0))?.unwrap_or_else(Sent::new);
        Ok(Replica {
            slot,
            id: *id,
            packs,
            fetcher,
            ledger: Arc::clone(ledger),
            sent: Mutex::new(sent),
            failure: Mutex::default(),
        })
    }

    /// One for each store.
    pub(crate) fn replicas(&self, id: &BucketId) -> Result<Vec<Arc<Replica>>> {
        self.slots().into_iter().map(|slot| self.replica(slot, id)).collect()
    }

    /// Whether any store has a content. None is asked.
    pub(crate) fn is_backed_up(&self, id: &BucketId, content: Content) -> Result<bool> {
        for replica in self.replicas(id)? {
            if replica.has(content)? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// The stores that have a content, the nearest first.
    pub(crate) fn stores_with(&self, id: &BucketId, content: Content) -> Result<Vec<Arc<Replica>>> {
        let mut found: Vec<Arc<Replica>> = Vec::new();
        for replica in self.replicas(id)? {
            if replica.has(content)? {
                found.push(replica);
            }
        }
        if found.len() > 1 {
            found.sort_by_cached_key(|replica| self.distance(replica));
        }
        Ok(found)
    }

    /// About the bytes that the stores have of a bucket beyond those that this machine has.
    pub(crate) fn bytes_offsite(&self, id: &BucketId) -> Result<u64> {
        let most = self.replicas(id)?.iter().map(|replica| replica.packs.bytes()).max().unwrap_or(0);
        Ok(most.saturating_sub(self.repository(id)?.packs.bytes()))
    }

    /// Remove the packs that readers have fetched.
    pub(crate) fn clear_caches(&self, id: &BucketId) -> Result<()> {
        Ok(self.replicas(id)?.iter().try_for_each(|replica| replica.packs.evict_all())?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::migrations::backup_progress::without_replaced;

    #[test]
    fn a_migrated_row_keeps_its_erasures_and_is_not_migrated_again() {
        let start = (9u64, true, None::<u64>, 1u64, vec![[7u8; 32]], [2u64, 3, 4, 5]);
        let new = without_replaced(&borsh::to_vec(&(start, Some([6u64, 7]), Some([8u64, 9]))).unwrap()).unwrap();

        let sent: Sent = borsh::from_slice(&new).unwrap();
        assert_eq!((sent.erased_before, sent.notice), (3, Some(Leaving { bytes: 8, until_us: 9 })));
        assert_eq!(without_replaced(&new), None);
    }
}
