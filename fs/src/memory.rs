//! A [`ChangeSink`] in memory, for tests and examples without a ledger.

mod entries;

use crate::change::{Change, ChangeSink, ContentWriter, LedgerEntry, Row, RowVisitor, SinkError};
use crate::path::BucketPath;
use parking_lot::{Condvar, Mutex};
use std::collections::BTreeMap;
use std::sync::Arc;

/// Keeps all changes and rows that it receives.
#[derive(Debug, Default)]
pub struct MemorySink {
    kept: Arc<Mutex<Kept>>,
    released: Condvar,
}

#[derive(Debug, Default, Clone)]
struct Kept {
    changes: Vec<Change>,
    rows: BTreeMap<Vec<u8>, Vec<u8>>,
    has_versions: bool,
    /// With versions: each content that was hashed, by its BLAKE3.
    contents: BTreeMap<[u8; 32], Arc<[u8]>>,
    problem: Option<SinkError>,
    held_back: bool,
    /// Number of sealed changes.
    sealed: usize,
    /// The state after a power cut.
    lasting: Option<Box<Kept>>,
}

impl Kept {
    /// Note that everything is on the disk.
    fn last(&mut self) {
        self.lasting = None;
        self.lasting = Some(Box::new(self.clone()));
    }
}

/// A content on its way into [`Kept::contents`].
#[derive(Debug)]
struct Writer {
    bytes: Mutex<Vec<u8>>,
    kept: Arc<Mutex<Kept>>,
}

impl ContentWriter for Writer {
    fn write(&self, bytes: &[u8]) {
        self.bytes.lock().extend_from_slice(bytes);
    }

    fn finish(&self, blake3: &[u8; 32]) {
        let content = std::mem::take(&mut *self.bytes.lock());
        self.kept.lock().contents.insert(*blake3, content.into());
    }
}

impl MemorySink {
    /// A sink that asks for snapshots and a version of each save, and keeps all contents and the tree.
    pub fn with_versions() -> Self {
        let mut kept = Kept { has_versions: true, ..Kept::default() };
        kept.last();
        Self::with(kept)
    }

    /// The kept content with this BLAKE3.
    pub fn content(&self, blake3: &[u8; 32]) -> Option<Arc<[u8]>> {
        self.kept.lock().contents.get(blake3).cloned()
    }

    fn entries(&self, path: &BucketPath) -> Vec<Option<LedgerEntry>> {
        let kept = self.kept.lock();
        if kept.has_versions { entries::of_file(&kept.changes, path) } else { Vec::new() }
    }

    fn has_versions(&self) -> bool {
        self.kept.lock().has_versions
    }

    /// The accepted changes, oldest first.
    pub fn changes(&self) -> Vec<Change> {
        self.kept.lock().changes.clone()
    }

    /// From now on, refuse everything with `problem`, or accept it again (`None`).
    pub fn set_problem(&self, problem: Option<SinkError>) {
        self.kept.lock().problem = problem;
        self.released.notify_all();
    }

    /// Stop accepting changes, as a slow ledger does, or continue.
    pub fn hold_back(&self, hold: bool) {
        self.kept.lock().held_back = hold;
        self.released.notify_all();
    }

    /// Seal all changes, as a block on the disk does. Returns the number of the last one.
    pub fn seal(&self) -> u64 {
        let mut kept = self.kept.lock();
        kept.sealed = kept.changes.len();
        kept.last();
        kept.changes.last().map_or(0, |change| change.number)
    }

    /// A new sink with the contents of this one, as after a kill.
    pub fn after_kill(&self) -> Self {
        Self::with(self.kept.lock().clone())
    }

    /// A new sink, as after a power cut. If `lost`, everything that was not sealed is gone. What is left was on the disk.
    pub fn after_power_cut(&self, lost: bool) -> Self {
        let mut kept = self.kept.lock().clone();
        if lost {
            kept = kept.lasting.map_or_else(Kept::default, |lasting| *lasting);
        }
        kept.last();
        Self::with(kept)
    }

    fn with(mut kept: Kept) -> Self {
        (kept.problem, kept.held_back) = (None, false);
        Self { kept: Arc::new(Mutex::new(kept)), released: Condvar::new() }
    }
}

impl ChangeSink for MemorySink {
    fn last_number(&self) -> Result<u64, SinkError> {
        Ok(self.kept.lock().changes.last().map_or(0, |change| change.number))
    }

    fn admits(&self) -> Result<(), SinkError> {
        self.kept.lock().problem.clone().map_or(Ok(()), Err)
    }

    fn submit(&self, changes: &[Change], _by: &[crate::Actors], rows: &[Row]) -> Result<(), SinkError> {
        let mut kept = self.kept.lock();
        while kept.held_back && kept.problem.is_none() {
            self.released.wait(&mut kept);
        }
        if let Some(problem) = &kept.problem {
            return Err(problem.clone());
        }
        let mut next = kept.changes.last().map_or(0, |change| change.number);
        for change in changes {
            next += 1;
            if change.number != next {
                return Err(SinkError::Broken(format!("change {} after {}", change.number, next - 1)));
            }
        }
        kept.changes.extend_from_slice(changes);
        for row in rows {
            match &row.value {
                Some(value) => kept.rows.insert(row.key.clone(), value.clone()),
                None => kept.rows.remove(&row.key),
            };
        }
        Ok(())
    }

    fn row(&self, key: &[u8]) -> Result<Option<Vec<u8>>, SinkError> {
        Ok(self.kept.lock().rows.get(key).cloned())
    }

    fn rows(&self, prefix: &[u8], visit: RowVisitor<'_>) -> Result<(), SinkError> {
        let rows: Vec<_> = {
            let kept = self.kept.lock();
            let from = kept.rows.range(prefix.to_vec()..);
            from.take_while(|(key, _)| key.starts_with(prefix))
                .map(|(key, value)| (key.clone(), value.clone()))
                .collect()
        };
        for (key, value) in rows {
            if visit(&key, &value).is_break() {
                break;
            }
        }
        Ok(())
    }

    fn unsealed(&self, visit: &mut dyn FnMut(&BucketPath)) -> Result<(), SinkError> {
        let kept = self.kept.lock().clone();
        kept.changes[kept.sealed..].iter().flat_map(|change| change.op.paths()).for_each(visit);
        Ok(())
    }

    fn entry(&self, path: &BucketPath) -> Result<Option<LedgerEntry>, SinkError> {
        Ok(self.entries(path).into_iter().next().flatten())
    }

    fn last_vouched(&self, path: &BucketPath) -> Result<Option<LedgerEntry>, SinkError> {
        Ok(self.entries(path).into_iter().flatten().find(|entry| !entry.mark.is_foreign()))
    }

    fn has_room_for_found(&self, _file: &std::fs::File) -> bool {
        self.has_versions()
    }

    fn content_writer(&self) -> Option<Arc<dyn ContentWriter>> {
        if !self.has_versions() {
            return None;
        }
        Some(Arc::new(Writer { bytes: Mutex::default(), kept: Arc::clone(&self.kept) }))
    }

    fn keeps(&self, _size: u64, blake3: &[u8; 32]) -> bool {
        self.content(blake3).is_some()
    }

    fn keeps_replaced(&self) -> bool {
        self.has_versions()
    }

    fn takes_snapshots(&self) -> bool {
        self.has_versions()
    }
}
