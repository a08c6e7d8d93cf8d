//! Downloads the packs of an offsite store, when somebody reads them.

use super::Repositories;
use super::replica::Replica;
use crate::version_rows;
use parking_lot::Mutex;
use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_datadir::root::Root;
use wizefs_fs::FsError;
use wizefs_fs::packs::{self, Packs};
use wizefs_ledger::{BucketId, Ledger};
use wizefs_stores::format::{PackName, StoredPack};
use wizefs_stores::settings::Settings;
use wizefs_stores::{PackRead, Slot, Stop, Store, Table, identity};

/// After a failure, the same pack is not asked for during this time. Nor is any other, if the whole store has failed.
const PAUSE: Duration = Duration::from_secs(3);
/// The damaged packs that stay in memory.
const MAX_DAMAGED: usize = 8;

struct Damage {
    pack: String,
    error: Error,
    salvaged: Arc<Vec<u8>>,
    /// When it is downloaded again.
    until: Instant,
}

/// How well a store can be read now.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Distance {
    Folder,
    Network,
    Away,
}

/// What a download needs of the node.
struct Place {
    root: Root,
    slot: Slot,
    ledger: Arc<Ledger>,
    stop: Stop,
}

#[derive(Default)]
pub(crate) struct Fetcher {
    /// As it was last found, and when.
    distance: Mutex<Option<(Distance, Instant)>>,
    store: Mutex<Option<Arc<Store>>>,
    /// The last failure that was no damage, with its time if it concerns the whole store.
    failure: Mutex<Option<(Error, Option<Instant>)>>,
    damaged: Mutex<VecDeque<Damage>>,
    pub(crate) bytes: AtomicU64,
}

impl Fetcher {
    /// Forget the store and its failures.
    pub(crate) fn reset(&self) {
        *self.distance.lock() = None;
        *self.store.lock() = None;
        *self.failure.lock() = None;
        self.damaged.lock().clear();
    }

    pub(crate) fn failure(&self) -> Option<Error> {
        self.failure.lock().clone().map(|(error, _)| error)
    }

    fn expect_no_pause(&self, pack: &PackName) -> Result<()> {
        if let Some((error, Some(time))) = &*self.failure.lock()
            && time.elapsed() < PAUSE
        {
            return Err(error.clone());
        }
        match self.damaged.lock().iter().find(|damage| damage.pack == pack.name) {
            Some(damage) if Instant::now() < damage.until => Err(damage.error.clone()),
            _ => Ok(()),
        }
    }

    fn store(&self, place: &Place) -> Result<Arc<Store>> {
        let known = self.store.lock().clone();
        let store =
            known.map_or_else(|| Store::of(&place.root, place.slot, Arc::clone(&place.stop)).map(Arc::new), Ok)?;
        Ok(Arc::clone(self.store.lock().insert(store)))
    }

    /// Only a folder is asked, because that costs nothing.
    fn distance(&self, place: &Place) -> Distance {
        if let Some((distance, time)) = *self.distance.lock()
            && time.elapsed() < PAUSE
        {
            return distance;
        }
        let is_there = |store: Arc<Store>| {
            store.steps().and_then(|_| identity::expect_no_other(&place.root, &place.ledger, place.slot, &store))
        };
        let distance = match Settings::expect(&place.root, place.slot) {
            Ok(settings) if !settings.is_folder() => Distance::Network,
            Ok(_) if self.store(place).and_then(is_there).is_ok() => Distance::Folder,
            _ => Distance::Away,
        };
        *self.distance.lock() = Some((distance, Instant::now()));
        distance
    }

    /// Another disk at the same place is no damage.
    fn read_pack(store: &Store, place: &Place, pack: &PackName, stored: &StoredPack) -> Result<PackRead> {
        let read = store.read_pack(pack, stored)?;
        if matches!(read, PackRead::Missing(_)) {
            identity::expect_no_other(&place.root, &place.ledger, place.slot, store)?;
        }
        Ok(read)
    }

    fn fetch(&self, place: &Place, pack: &PackName) -> Result<Vec<u8>> {
        self.expect_no_pause(pack)?;
        let stored = version_rows::get::<StoredPack>(&place.ledger, &place.slot.key(Table::Pack, &pack.to_key()))?;
        let stored = stored.ok_or_else(|| wizefs_stores::damaged(format!("the store has lost {}", pack.object())))?;
        let store = self.store(place)?;

        let begun = Instant::now();
        let (error, salvaged) = match Fetcher::read_pack(&store, place, pack, &stored) {
            Ok(PackRead::Intact(bytes)) => {
                self.bytes.fetch_add(bytes.len() as u64, Ordering::Relaxed);
                return Ok(bytes);
            }
            Ok(PackRead::Missing(error)) => (error, Vec::new()),
            Ok(PackRead::Damaged(error, salvaged)) => (error, salvaged),
            Err(error) => {
                // A store that still lists its steps has refused only this pack, as for an archive class.
                let is_of_store =
                    begun.elapsed() > PAUSE || store.steps().is_err() || self.distance(place) == Distance::Away;
                *self.failure.lock() = Some((error.clone(), is_of_store.then(Instant::now)));
                if is_of_store {
                    return Err(error);
                }
                (error, Vec::new())
            }
        };

        // On a slow line, the readers of its intact records must not spend their time on downloads.
        let until = Instant::now() + PAUSE.max(10 * begun.elapsed());
        let mut damaged = self.damaged.lock();
        damaged.retain(|damage| damage.pack != pack.name);
        damaged.push_front(Damage {
            pack: pack.name.clone(),
            error: error.clone(),
            salvaged: Arc::new(salvaged),
            until,
        });
        damaged.truncate(MAX_DAMAGED);
        drop(damaged);

        if error.kind == Kind::Damaged {
            let row = version_rows::mark_row(place.slot, Table::Suspect, pack, true);
            place.ledger.write_local(&[row])?;
        }
        Err(error)
    }

    fn salvaged(&self, name: &str) -> Option<Arc<Vec<u8>>> {
        self.damaged.lock().iter().find(|damage| damage.pack == name).map(|damage| Arc::clone(&damage.salvaged))
    }
}

impl Repositories {
    fn place(&self, slot: Slot) -> Place {
        let stopping = self.runner.stopping();
        let stop: Stop = Arc::new(move || *stopping.borrow());
        Place { root: self.root.clone(), slot, ledger: Arc::clone(&self.ledger), stop }
    }

    pub(super) fn distance(&self, replica: &Replica) -> Distance {
        replica.fetcher.distance(&self.place(replica.slot))
    }

    /// Let the packs that a store has of a bucket come from there.
    pub(super) fn attach_store(&self, fetcher: &Arc<Fetcher>, (slot, bucket): (Slot, BucketId), packs: &Packs) {
        let salvager = Arc::clone(fetcher);
        packs.set_salvage(Arc::new(move |name| salvager.salvaged(name)));

        let (fetcher, place) = (Arc::clone(fetcher), self.place(slot));
        packs.attach(Arc::new(move |name: &str| -> Result<Vec<u8>, FsError> {
            fetcher.fetch(&place, &PackName { bucket, name: name.to_owned() }).map_err(|error| {
                let errno = match error.kind {
                    Kind::Damaged => packs::STORE_DAMAGED,
                    Kind::Unauthorised => packs::STORE_REFUSES,
                    _ => packs::STORE_AWAY,
                };
                FsError::os(format!("cannot get a content from the offsite store: {error}"), errno)
            })
        }));
    }
}
