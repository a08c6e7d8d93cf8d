//! Chooses where the changes of a bucket go: to the notary at its home, and to a follower in a copy.

use super::OpenBuckets;
use super::follower::Follower;
use crate::catalog::conf::bucket_id;
use crate::chain::consensus::{self, Consensus};
use crate::chain::marks::Marks;
use crate::chain::notary::Notary;
use crate::chain::sealer::{BLOCK_FULL, Shared};
use crate::ledger_paths::tree_path;
use crate::snapshots;
use std::sync::Arc;
use wizefs_api::error::Result;
use wizefs_datadir::registry::BucketConf;
use wizefs_fs::packs::Packs;
use wizefs_fs::{BucketPath, Change, ChangeSink, ContentWriter, LedgerEntry, Row, RowVisitor, SinkError};
use wizefs_ledger::{BucketId, TreePath};

/// A sink whose submits wake the sealer. It admits no changes while the machine is set back, because its files may be old.
struct WakingSink {
    bucket: BucketId,
    notary: Arc<dyn ChangeSink>,
    packs: Option<Arc<Packs>>,
    consensus: Arc<dyn Consensus>,
    ledger: Arc<wizefs_ledger::Ledger>,
    shared: Arc<Shared>,
}

impl WakingSink {
    fn ask<T>(&self, path: &BucketPath, ask: impl FnOnce(Marks<'_>, TreePath) -> Result<T>) -> Result<T, SinkError> {
        let answer = tree_path(path).and_then(|path| ask(Marks::of(&self.ledger, &self.bucket), path));
        answer.map_err(|error| SinkError::Failing(error.message))
    }
}

impl ChangeSink for WakingSink {
    fn last_number(&self) -> Result<u64, SinkError> {
        self.notary.last_number()
    }

    fn admits(&self) -> Result<(), SinkError> {
        if self.consensus.is_set_back() {
            return Err(SinkError::Elsewhere(consensus::TROUBLE.to_owned()));
        }
        self.notary.admits()
    }

    fn records_actors(&self) -> bool {
        self.notary.records_actors()
    }

    fn submit(&self, changes: &[Change], by: &[wizefs_fs::Actors], rows: &[Row]) -> Result<(), SinkError> {
        // Also wake the sealer before the submit, which may wait until the sealer has made room.
        self.shared.notice(self.ledger.pending().count() >= BLOCK_FULL);
        self.notary.submit(changes, by, rows)?;
        self.shared.notice(self.ledger.pending().count() >= BLOCK_FULL);
        Ok(())
    }

    fn row(&self, key: &[u8]) -> Result<Option<Vec<u8>>, SinkError> {
        self.notary.row(key)
    }

    fn rows(&self, prefix: &[u8], visit: RowVisitor<'_>) -> Result<(), SinkError> {
        self.notary.rows(prefix, visit)
    }

    fn unsealed(&self, visit: &mut dyn FnMut(&wizefs_fs::BucketPath)) -> Result<(), SinkError> {
        self.notary.unsealed(visit)
    }

    fn has_link(&self, path: &wizefs_fs::BucketPath, target: &[u8]) -> Result<bool, SinkError> {
        self.notary.has_link(path, target)
    }

    fn entry(&self, path: &BucketPath) -> Result<Option<LedgerEntry>, SinkError> {
        self.ask(path, |marks, path| marks.ledger_entry(&path, false))
    }

    fn last_vouched(&self, path: &BucketPath) -> Result<Option<LedgerEntry>, SinkError> {
        self.ask(path, |marks, path| marks.ledger_entry(&path, true))
    }

    fn had_content(&self, path: &BucketPath, blake3: &[u8; 32]) -> Result<bool, SinkError> {
        self.ask(path, |marks, path| marks.had_content(path, blake3))
    }

    fn has_room_for_found(&self, file: &std::fs::File) -> bool {
        // After an error the file is not kept, which its caller reports.
        self.packs.as_ref().is_some_and(|packs| packs.has_room_for_found(file).unwrap_or(false))
    }

    fn has_copies(&self) -> bool {
        self.ledger.nodes().is_some()
    }

    fn version_writer(&self) -> Option<Arc<dyn ContentWriter>> {
        self.packs.as_ref()?.version_writer()
    }

    fn manifest_writer(&self) -> Option<Arc<dyn ContentWriter>> {
        self.packs.as_ref()?.manifest_writer()
    }

    fn content_writer(&self) -> Option<Arc<dyn ContentWriter>> {
        self.packs.as_ref()?.content_writer()
    }

    fn keeps(&self, size: u64, blake3: &[u8; 32]) -> bool {
        // An index that cannot be read keeps nothing.
        self.packs.as_ref().is_some_and(|packs| packs.is_kept(size, blake3).unwrap_or(false))
    }

    fn keeps_replaced(&self) -> bool {
        self.packs.as_ref().is_some_and(|packs| packs.keeps_replaced())
    }

    fn takes_snapshots(&self) -> bool {
        self.packs.as_ref().is_some_and(|packs| packs.are_on())
    }

    fn drops_snapshots(&self) -> bool {
        !snapshots::Record::are_allowed(&self.ledger)
    }

    fn submit_snapshot(&self, snapshot: &wizefs_fs::change::Snapshot) -> Result<(), SinkError> {
        // The sealer syncs only the packs of buckets with pending changes.
        if let Some(Err(error)) = self.packs.as_ref().map(|packs| packs.sync()) {
            tracing::warn!(%error, "a manifest may not be kept");
        }
        snapshots::submit(&self.ledger, &self.bucket, snapshot).map_err(crate::version_rows::trouble)?;
        self.shared.notice(false);
        Ok(())
    }
}

impl OpenBuckets {
    /// Get the sink for the changes in a bucket: a notary, or a [`Follower`] if the bucket is a copy.
    pub fn sink_of(&self, conf: &BucketConf) -> Result<Arc<dyn ChangeSink>> {
        let id = bucket_id(conf)?;
        crate::migrations::migrate_bucket(&self.migrations, &id)?;
        let home = self.catalog.home_of(conf)?;
        let packs = self.repositories.packs(&id);
        if home.is_some() || self.catalog.is_behind(&id)? {
            return Ok(Arc::new(Follower::new(Arc::clone(&self.ledger), id, home, packs)));
        }
        let notary = Notary::own(Arc::clone(&self.ledger), id)?;
        let notary = notary.naming_actors(Arc::clone(&self.chain.attribution), !self.catalog.is_encrypted(&id)?);
        Ok(Arc::new(WakingSink {
            bucket: id,
            notary: Arc::new(notary),
            packs,
            consensus: Arc::clone(&self.consensus),
            ledger: Arc::clone(&self.ledger),
            shared: Arc::clone(&self.chain.sealer.shared),
        }))
    }
}
