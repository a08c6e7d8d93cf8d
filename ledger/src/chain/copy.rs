//! Copies a whole chain to another node.

use super::*;
use crate::store::{Batch, Read, SyncMode};

/// A piece ends with the row that makes it at least this long, in bytes.
const PIECE: usize = 1 << 20;

/// One row of a piece: index of its column in [`Column::ALL`], key, value.
type Sent = (u8, Vec<u8>, Vec<u8>);

impl Ledger {
    /// Visit the whole chain as it is now, in pieces that [`Arrival::take`] puts together on the other node. Pending transactions
    /// and the private rows of this node are not included.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn export(&self, visit: &mut dyn FnMut(Vec<u8>) -> ControlFlow<()>) -> Result<()> {
        let _exporting = self.pasts.exporting.read();
        let mut failed = None;
        let seen = self.store.snapshot(&mut |read| {
            failed = export_columns(read, visit).err();
        });
        self.read(seen.and_then(|()| failed.take().map_or(Ok(()), Err)))
    }
}

fn export_columns(
    read: &dyn Read,
    visit: &mut dyn FnMut(Vec<u8>) -> ControlFlow<()>,
) -> std::result::Result<(), StoreError> {
    let (mut piece, mut size): (Vec<Sent>, usize) = (Vec::new(), 0);
    for (number, column) in (0u8..).zip(Column::ALL) {
        if matches!(column, Column::Mempool | Column::Local) {
            continue;
        }
        let mut is_wanted = true;
        read.scan(column, b"", Direction::Forward, &mut |key, value| {
            size += key.len() + value.len();
            piece.push((number, key.to_vec(), value.to_vec()));
            if size >= PIECE {
                size = 0;
                is_wanted = visit(encode(&std::mem::take(&mut piece))).is_continue();
            }
            if is_wanted { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        })?;
        if !is_wanted {
            return Ok(());
        }
    }
    // The visitor's answer does not matter after the last piece.
    let (ControlFlow::Continue(()) | ControlFlow::Break(())) = visit(encode(&piece));
    Ok(())
}

/// A chain that arrives from another node. Its directory is not a ledger until [`Arrival::finish`] has returned.
pub struct Arrival {
    dir: PathBuf,
    store: RocksStore,
}

impl Arrival {
    /// Start in an empty directory.
    ///
    /// # Errors
    /// The directory cannot be written.
    pub fn begin(dir: &Path) -> std::result::Result<Arrival, StoreError> {
        std::fs::create_dir_all(dir).map_err(|error| StoreError::Io(format!("{}: {error}", dir.display())))?;
        Ok(Arrival { dir: dir.to_path_buf(), store: RocksStore::open(dir)? })
    }

    /// Add the next piece.
    ///
    /// # Errors
    /// The piece is malformed; or see [`StoreError`].
    pub fn take(&self, piece: &[u8]) -> std::result::Result<(), StoreError> {
        let malformed = |what: String| StoreError::Corrupt(format!("a piece of the chain is malformed: {what}"));
        let rows: Vec<Sent> = crate::codec::decode(piece).map_err(|error| malformed(error.to_string()))?;
        let mut batch = Batch::default();
        for (column, key, value) in rows {
            match Column::ALL.get(usize::from(column)) {
                Some(Column::Mempool | Column::Local) | None => return Err(malformed(format!("column {column}"))),
                Some(column) => batch.put(*column, key, value),
            }
        }
        self.store.write(batch, SyncMode::Buffered)
    }

    /// Complete the ledger with these private rows, durably. Returns its last block.
    ///
    /// # Errors
    /// The chain that arrived has no last block; or see [`StoreError`].
    pub fn finish(self, rows: &[Row]) -> std::result::Result<Block, StoreError> {
        let mut batch = super::submit::local_batch(rows);
        batch.put(Column::Meta, FIRST_PENDING, 0u64.to_be_bytes());
        self.store.write(batch, SyncMode::Synced)?;
        let unfinished = || StoreError::Corrupt("the chain that arrived has no last block".into());
        let height = self.store.get(Column::Meta, TIP)?.ok_or_else(unfinished)?;
        let block = self.store.get(Column::Blocks, &height)?.ok_or_else(unfinished)?;
        let block = Block::from_bytes(&block).map_err(|error| StoreError::Corrupt(error.to_string()))?;
        // Last, because a store without the tip file is not accepted as a ledger.
        tip::make(&self.dir, &block).map_err(StoreError::from)?;
        Ok(block)
    }
}
