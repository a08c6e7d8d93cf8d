//! A sink that can be replaced while its bucket is open.

use crate::actor::Actors;
use crate::change::{Change, ChangeSink, ContentWriter, LedgerEntry, Row, RowVisitor, SinkError, Snapshot};
use crate::path::BucketPath;
use parking_lot::RwLock;
use std::sync::Arc;

pub(crate) struct ReplaceableSink(RwLock<Arc<dyn ChangeSink>>);

impl ReplaceableSink {
    pub(crate) fn new(sink: Arc<dyn ChangeSink>) -> ReplaceableSink {
        ReplaceableSink(RwLock::new(sink))
    }

    pub(crate) fn replace(&self, sink: Arc<dyn ChangeSink>) {
        *self.0.write() = sink;
    }

    /// The lock is not held during a call, because visitors call the sink again.
    fn current(&self) -> Arc<dyn ChangeSink> {
        Arc::clone(&self.0.read())
    }
}

#[deny(clippy::missing_trait_methods)]
impl ChangeSink for ReplaceableSink {
    fn last_number(&self) -> Result<u64, SinkError> {
        self.current().last_number()
    }

    fn admits(&self) -> Result<(), SinkError> {
        self.current().admits()
    }

    fn records_actors(&self) -> bool {
        self.current().records_actors()
    }

    fn submit(&self, changes: &[Change], by: &[Actors], rows: &[Row]) -> Result<(), SinkError> {
        self.current().submit(changes, by, rows)
    }

    fn row(&self, key: &[u8]) -> Result<Option<Vec<u8>>, SinkError> {
        self.current().row(key)
    }

    fn rows(&self, prefix: &[u8], visit: RowVisitor<'_>) -> Result<(), SinkError> {
        self.current().rows(prefix, visit)
    }

    fn unsealed(&self, visit: &mut dyn FnMut(&BucketPath)) -> Result<(), SinkError> {
        self.current().unsealed(visit)
    }

    fn has_link(&self, path: &BucketPath, target: &[u8]) -> Result<bool, SinkError> {
        self.current().has_link(path, target)
    }

    fn entry(&self, path: &BucketPath) -> Result<Option<LedgerEntry>, SinkError> {
        self.current().entry(path)
    }

    fn last_vouched(&self, path: &BucketPath) -> Result<Option<LedgerEntry>, SinkError> {
        self.current().last_vouched(path)
    }

    fn had_content(&self, path: &BucketPath, blake3: &[u8; 32]) -> Result<bool, SinkError> {
        self.current().had_content(path, blake3)
    }

    fn keeps_replaced(&self) -> bool {
        self.current().keeps_replaced()
    }

    fn has_room_for_found(&self, file: &std::fs::File) -> bool {
        self.current().has_room_for_found(file)
    }

    fn has_copies(&self) -> bool {
        self.current().has_copies()
    }

    fn content_writer(&self) -> Option<Arc<dyn ContentWriter>> {
        self.current().content_writer()
    }

    fn keeps(&self, size: u64, blake3: &[u8; 32]) -> bool {
        self.current().keeps(size, blake3)
    }

    fn version_writer(&self) -> Option<Arc<dyn ContentWriter>> {
        self.current().version_writer()
    }

    fn manifest_writer(&self) -> Option<Arc<dyn ContentWriter>> {
        self.current().manifest_writer()
    }

    fn takes_snapshots(&self) -> bool {
        self.current().takes_snapshots()
    }

    fn drops_snapshots(&self) -> bool {
        self.current().drops_snapshots()
    }

    fn submit_snapshot(&self, snapshot: &Snapshot) -> Result<(), SinkError> {
        self.current().submit_snapshot(snapshot)
    }
}
