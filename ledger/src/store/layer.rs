//! A store whose writes stay in memory, on top of another store that it only reads.

use std::collections::BTreeMap;
use std::ops::{Bound, ControlFlow};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use parking_lot::RwLock;

use super::{Batch, Column, Direction, Read, Store, StoreError, SyncMode, Visitor};

type Key = (Column, Vec<u8>);

pub(crate) struct Layer {
    base: Arc<dyn Store>,
    /// `None` hides a row of the base.
    rows: RwLock<BTreeMap<Key, Option<Vec<u8>>>>,
    /// Set before the base changes in a way that contradicts the rows. No read succeeds afterwards.
    is_outdated: Arc<AtomicBool>,
}

/// Visits the rows of the layer between those of the base.
struct Merge<'a, 'v> {
    layer: &'a Layer,
    direction: Direction,
    /// The first row of the layer that was not visited yet.
    next: Option<(Key, Option<Vec<u8>>)>,
    visit: &'a mut Visitor<'v>,
}

impl Layer {
    pub(crate) fn new(base: Arc<dyn Store>, is_outdated: Arc<AtomicBool>) -> Layer {
        Layer { base, rows: RwLock::default(), is_outdated }
    }

    fn expect_current(&self) -> Result<(), StoreError> {
        if self.is_outdated.load(Ordering::SeqCst) {
            return Err(StoreError::Io("the store has changed below its layer".into()));
        }
        Ok(())
    }

    /// The first row of a column from a bound on. The lock is released, because a visitor may read again.
    fn row_from(&self, column: Column, edge: Bound<Key>, direction: Direction) -> Option<(Key, Option<Vec<u8>>)> {
        let rows = self.rows.read();
        let (key, value) = match direction {
            Direction::Forward => rows.range((edge, Bound::Unbounded)).next()?,
            Direction::Backward => rows.range((Bound::Unbounded, edge)).next_back()?,
        };
        (key.0 == column).then(|| (key.clone(), value.clone()))
    }
}

impl Merge<'_, '_> {
    /// Visit the rows of the layer up to and with `last`, or all of them. Continues with whether it had a row for `last`.
    fn visit_until(&mut self, last: Option<&[u8]>) -> ControlFlow<(), bool> {
        let direction = self.direction;
        let is_due = |key: &[u8]| match direction {
            Direction::Forward => last.is_none_or(|last| key <= last),
            Direction::Backward => last.is_none_or(|last| key >= last),
        };

        let mut has_last = false;
        while let Some(((column, key), value)) = self.next.take_if(|((_, key), _)| is_due(key)) {
            if let Some(value) = value {
                (self.visit)(&key, &value)?;
            }
            has_last = last == Some(&key);
            self.next = self.layer.row_from(column, Bound::Excluded((column, key)), direction);
        }
        ControlFlow::Continue(has_last)
    }

    fn visit_base_row(&mut self, key: &[u8], value: &[u8]) -> ControlFlow<()> {
        let is_covered = self.visit_until(Some(key))?;
        if is_covered { ControlFlow::Continue(()) } else { (self.visit)(key, value) }
    }
}

impl Read for Layer {
    fn get(&self, column: Column, key: &[u8]) -> Result<Option<Vec<u8>>, StoreError> {
        let own = self.rows.read().get(&(column, key.to_vec())).cloned();
        let value = own.map_or_else(|| self.base.get(column, key), Ok)?;
        self.expect_current().map(|()| value)
    }

    fn scan(
        &self,
        column: Column,
        from: &[u8],
        direction: Direction,
        visit: &mut Visitor<'_>,
    ) -> Result<(), StoreError> {
        let next = self.row_from(column, Bound::Included((column, from.to_vec())), direction);
        let mut merge = Merge { layer: self, direction, next, visit };
        let mut flow = ControlFlow::Continue(());
        self.base.scan(column, from, direction, &mut |key, value| {
            flow = merge.visit_base_row(key, value);
            flow
        })?;

        if flow.is_continue() {
            // Nothing follows, whether the visitor breaks or not.
            let _ = merge.visit_until(None);
        }
        self.expect_current()
    }
}

impl Store for Layer {
    fn write(&self, batch: Batch, _: SyncMode) -> Result<(), StoreError> {
        self.rows.write().extend(batch.rows.into_iter().map(|(column, key, value)| ((column, key), value)));
        Ok(())
    }

    fn sync(&self) -> Result<(), StoreError> {
        Ok(())
    }

    /// The chain does not change in a layer that is current.
    fn snapshot(&self, work: &mut dyn FnMut(&dyn Read)) -> Result<(), StoreError> {
        work(self);
        Ok(())
    }

    fn recover(&self) -> Result<(), StoreError> {
        self.expect_current()
    }

    fn clear(&self, _: Column) -> Result<(), StoreError> {
        Err(StoreError::Io("a layer cannot clear a column".into()))
    }

    fn purge(&self, _: &[(Column, Vec<u8>)]) -> Result<(), StoreError> {
        Ok(())
    }

    fn free_space(&self) -> Option<u64> {
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::store::memory::MemoryStore;

    fn scanned(store: &dyn Read, from: u8, direction: Direction, most: usize) -> Vec<(Vec<u8>, Vec<u8>)> {
        let mut rows = Vec::new();
        let mut visit = |key: &[u8], value: &[u8]| {
            rows.push((key.to_vec(), value.to_vec()));
            if rows.len() == most { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        };
        store.scan(Column::State, &[from], direction, &mut visit).unwrap();
        rows
    }

    #[test]
    fn a_layer_reads_like_a_store_with_its_writes_and_leaves_its_base_alone() {
        // Each of four keys is in the base or not, and is put, removed or left in the layer.
        for case in 0..6u32.pow(4) {
            let (mut below, mut above) = (Batch::default(), Batch::default());
            above.put(Column::Nodes, [2], *b"before");
            above.put(Column::Index, [2], *b"after");
            for key in 0..4u8 {
                let digit = case / 6u32.pow(key.into()) % 6;
                if digit % 2 == 1 {
                    below.put(Column::State, [key], *b"base");
                }
                match digit / 2 {
                    1 => above.put(Column::State, [key], *b"layer"),
                    2 => above.delete(Column::State, [key]),
                    _ => {}
                }
            }
            let base = Arc::new(MemoryStore::default());
            base.write(below, SyncMode::Buffered).unwrap();
            let (before, plain) = (base.rows(), MemoryStore::new(base.rows()));
            let layer = Layer::new(base.clone(), Arc::default());
            layer.write(above.clone(), SyncMode::Buffered).unwrap();
            plain.write(above, SyncMode::Buffered).unwrap();

            for key in 0..4 {
                assert_eq!(layer.get(Column::State, &[key]), plain.get(Column::State, &[key]));
                for (direction, most) in [(Direction::Forward, 2), (Direction::Forward, 9), (Direction::Backward, 9)] {
                    assert_eq!(scanned(&layer, key, direction, most), scanned(&plain, key, direction, most), "{case}");
                }
            }
            assert_eq!(base.rows().0, before.0);
        }
    }
}
