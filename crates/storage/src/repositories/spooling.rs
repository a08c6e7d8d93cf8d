//! Lets restores and rescues read each pack of a store once.

use super::Repositories;
use super::manifests::is_not_kept;
use super::replica::Content;
use crate::snapshots::Snapshots;
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use wizefs_api::error::{Error, Result};
use wizefs_fs::manifest::{self, Manifest, Part};
use wizefs_fs::packs::{Spool, Wanted};
use wizefs_ledger::BucketId;
use wizefs_stores::Slot;

/// The packs that are fetched at once.
const AT_ONCE: usize = 3;

/// Do `work`, and fetch the packs that it is going to read meanwhile.
pub fn fetching_ahead<T>(spools: &[Spool], work: impl FnOnce() -> T) -> T {
    let is_done = AtomicBool::new(false);
    std::thread::scope(|scope| {
        for spool in spools.iter().flat_map(|spool| [spool; AT_ONCE]) {
            let has_fetched = || !is_done.load(Ordering::Relaxed) && spool.fetch_ahead();
            let fetch = move || while has_fetched() {};
            // Without the thread, the readers fetch the packs.
            drop(std::thread::Builder::new().name("fetching".to_owned()).spawn_scoped(scope, fetch));
        }
        let result = work();
        is_done.store(true, Ordering::Relaxed);
        result
    })
}

impl Repositories {
    /// What each store must give of these contents, and the bytes that those take without their holes.
    fn wanted(&self, id: &BucketId, contents: impl IntoIterator<Item = Content>) -> Result<(Vec<Wanted>, u64)> {
        let Some(local) = self.packs(id).filter(|_| self.has_store()) else { return Ok((Vec::new(), 0)) };
        let mut lists: BTreeMap<Slot, Wanted> = BTreeMap::new();
        let mut bytes = 0;
        for (size, blake3) in contents {
            if !local.is_kept(size, &blake3)?
                && let Some(replica) = self.stores_with(id, (size, blake3))?.first()
            {
                let wanted = lists.entry(replica.slot).or_insert_with(|| replica.packs.wanted());
                bytes += wanted.add(size, &blake3)?;
            }
        }
        Ok((lists.into_values().collect(), bytes))
    }

    /// A spool for each store that these contents are going to be read from, in this order. `new_files` has the bytes of those that
    /// replace no file.
    pub(crate) fn spools(
        &self,
        id: &BucketId,
        contents: impl IntoIterator<Item = Content>,
        new_files: u64,
    ) -> Result<Vec<Spool>> {
        let (lists, _) = self.wanted(id, contents)?;
        lists.into_iter().map(|wanted| wanted.spool(new_files).map_err(Error::from)).collect()
    }

    /// The least room for those of these contents that come from a store.
    pub(crate) fn room_from_stores(&self, id: &BucketId, contents: Vec<Content>) -> Result<u64> {
        Ok(self.wanted(id, contents)?.1)
    }

    /// Put the manifest of the last snapshot into a spool, and visit its entries. Lost parts are skipped.
    ///
    /// Its pages are spread over the packs of the whole history. A page is written after those below it, so the newest pack comes
    /// first, and none is needed twice.
    pub fn spool_manifest(&self, id: &BucketId, spool: &Spool, visit: &mut dyn FnMut(&manifest::Entry)) -> Result<()> {
        let latest = Snapshots::of(&self.ledger, id).latest()?;
        let Some(head) = latest.and_then(|snapshot| snapshot.record.head()) else { return Ok(()) };
        let load = |part: Part| match self.read_part(id, part) {
            Err(error) if is_not_kept(&error) => Ok(None),
            read => read.map(Some),
        };
        let read = Manifest::read_all(head, &|part| spool.hold(part.size, &part.blake3), &load, visit);
        super::manifests::if_kept(read).map(drop)
    }
}
