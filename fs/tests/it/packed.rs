//! A sink with real packs that have no room for repair copies. So only the hook before a loss keeps a content.

use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::io::Read;
use std::path::Path;
use std::sync::Arc;
use wizefs_fs::change::{ContentWriter, LedgerEntry, RowVisitor};
use wizefs_fs::packs::{Allowance, PackRows, Packs};
use wizefs_fs::{BucketPath, Change, ChangeSink, MemorySink, Row, SinkError};

/// The index of the packs. It gets a row only after the bytes of its record are synced.
#[derive(Clone, Default)]
pub(crate) struct Rows(Arc<Mutex<BTreeMap<Vec<u8>, Vec<u8>>>>);

impl Rows {
    pub(crate) fn has_synced(&self, blake3: &[u8; 32]) -> bool {
        self.0.lock().keys().any(|key| key.ends_with(blake3))
    }
}

impl PackRows for Rows {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, SinkError> {
        Ok(self.0.lock().get(key).cloned())
    }

    fn scan(&self, from: &[u8], visit: RowVisitor<'_>) -> Result<(), SinkError> {
        _ = self.0.lock().range(from.to_vec()..).try_for_each(|(key, value)| visit(key, value));
        Ok(())
    }

    fn write(&self, rows: Vec<Row>) -> Result<(), SinkError> {
        let mut table = self.0.lock();
        for Row { key, value } in rows {
            match value {
                Some(value) => table.insert(key, value),
                None => table.remove(&key),
            };
        }
        Ok(())
    }

    fn sync(&self) -> Result<(), SinkError> {
        Ok(())
    }
}

pub(crate) fn open(folder: &Path, rows: &Rows) -> Arc<Packs> {
    let packs = Packs::open(folder.to_owned(), Box::new(rows.clone()), &[]).unwrap();
    packs.set_allowance(allowance(u64::MAX));
    packs.set_keeps_replaced(true);
    packs.set_limit(Some(0));
    packs
}

/// Replaced contents get this much room.
pub(crate) fn allowance(bytes: u64) -> Allowance {
    let mut allowance = Allowance::default();
    (allowance.replaced, allowance.loose) = (bytes, bytes);
    allowance
}

pub(crate) fn content(packs: &Arc<Packs>, size: u64, blake3: &[u8; 32]) -> Option<Vec<u8>> {
    let mut bytes = Vec::new();
    packs.open_content(size, blake3).ok()?.reader().read_to_end(&mut bytes).unwrap();
    Some(bytes)
}

pub(crate) struct PackedSink {
    pub(crate) log: Arc<MemorySink>,
    pub(crate) packs: Arc<Packs>,
}

impl ChangeSink for PackedSink {
    fn last_number(&self) -> Result<u64, SinkError> {
        self.log.last_number()
    }

    fn admits(&self) -> Result<(), SinkError> {
        self.log.admits()
    }

    fn submit(&self, changes: &[Change], by: &[wizefs_fs::Actors], rows: &[Row]) -> Result<(), SinkError> {
        self.log.submit(changes, by, rows)
    }

    fn row(&self, key: &[u8]) -> Result<Option<Vec<u8>>, SinkError> {
        self.log.row(key)
    }

    fn rows(&self, prefix: &[u8], visit: RowVisitor<'_>) -> Result<(), SinkError> {
        self.log.rows(prefix, visit)
    }

    fn unsealed(&self, visit: &mut dyn FnMut(&BucketPath)) -> Result<(), SinkError> {
        self.log.unsealed(visit)
    }

    fn entry(&self, path: &BucketPath) -> Result<Option<LedgerEntry>, SinkError> {
        self.log.entry(path)
    }

    fn last_vouched(&self, path: &BucketPath) -> Result<Option<LedgerEntry>, SinkError> {
        self.log.last_vouched(path)
    }

    fn version_writer(&self) -> Option<Arc<dyn ContentWriter>> {
        self.packs.version_writer()
    }

    fn content_writer(&self) -> Option<Arc<dyn ContentWriter>> {
        self.packs.content_writer()
    }

    fn keeps(&self, size: u64, blake3: &[u8; 32]) -> bool {
        self.packs.is_kept(size, blake3).unwrap()
    }

    fn keeps_replaced(&self) -> bool {
        true
    }

    fn takes_snapshots(&self) -> bool {
        true
    }
}
