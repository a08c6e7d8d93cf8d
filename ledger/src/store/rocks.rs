//! The store on disk: the only place that names RocksDB.

use std::fs::File;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use parking_lot::{MappedRwLockReadGuard, Mutex, RwLock, RwLockReadGuard};
use rocksdb::properties::BACKGROUND_ERRORS;
use rocksdb::{
    BottommostLevelCompaction, ColumnFamily, CompactOptions, DB, DBPinnableSlice, DBRawIterator, DBRecoveryMode,
    ErrorKind, FlushOptions, Options, ReadOptions, Snapshot, WriteBatch, WriteOptions,
};

use super::unsynced::Unsynced;
use super::{Batch, Column, Direction, Read, Store, StoreError, SyncMode, Visitor};

mod gather;
mod options;
#[cfg(test)]
mod tests;

use options::{LEDGER, Opening, SCRATCH, Tables, options};

/// The file that is written to test the disk after a failure.
const TRIAL: &str = "trial";
/// How long the reopening of a store waits for its readers.
const PATIENCE: Duration = Duration::from_secs(2);

/// The store.
pub struct RocksStore {
    dir: PathBuf,
    /// How to open it again.
    opening: Opening,
    tables: Tables,
    /// None only if the store could not be reopened after a failed write, not even for reading.
    db: RwLock<Option<DB>>,
    /// Set when the store is about to be reopened. Long reads then end with an error, because they keep it open.
    is_closing: AtomicBool,
    /// Writes that a failing disk may still lose; none for a store that can be rebuilt.
    unsynced: Option<Mutex<Unsynced>>,
}

impl RocksStore {
    /// Open the store in `dir`, or create one.
    ///
    /// # Errors
    /// See [`StoreError`].
    pub fn open(dir: &Path) -> Result<RocksStore, StoreError> {
        RocksStore::open_with(dir, Opening::Create, false)
    }

    /// Open the existing store in `dir`. Nothing missing is created, because that would make a loss permanent.
    ///
    /// # Errors
    /// See [`StoreError`].
    pub fn open_existing(dir: &Path) -> Result<RocksStore, StoreError> {
        RocksStore::open_with(dir, Opening::Existing, false)
    }

    /// Open the existing store in `dir` to rebuild derived columns, which may be damaged or missing.
    ///
    /// # Errors
    /// See [`StoreError`].
    pub(crate) fn open_damaged(dir: &Path) -> Result<RocksStore, StoreError> {
        RocksStore::open_with(dir, Opening::Damaged, false)
    }

    /// Create a store in `dir` that uses little memory, for temporary data.
    ///
    /// # Errors
    /// See [`StoreError`].
    pub(crate) fn open_scratch(dir: &Path) -> Result<RocksStore, StoreError> {
        RocksStore::open_with(dir, Opening::Create, true)
    }

    fn open_with(dir: &Path, opening: Opening, is_scratch: bool) -> Result<RocksStore, StoreError> {
        let tables = Tables::new(if is_scratch { SCRATCH } else { LEDGER });
        let db = open_db(dir, opening, &tables)?;
        // It exists now, so it will be opened as an existing one.
        let opening = if opening == Opening::Create { Opening::Existing } else { opening };
        let unsynced = (opening == Opening::Existing && !is_scratch).then(Mutex::default);
        let (db, is_closing) = (RwLock::new(Some(db)), AtomicBool::new(false));
        Ok(RocksStore { dir: dir.to_path_buf(), opening, tables, db, is_closing, unsynced })
    }

    /// Open the store in `dir` read-only, as far as its damage allows.
    ///
    /// # Errors
    /// See [`StoreError`].
    pub fn open_read_only(dir: &Path) -> Result<impl Read + use<>, StoreError> {
        read_only(dir, &options(Opening::Damaged, LEDGER), &Column::ALL)
    }

    /// Open these columns in `dir` read-only. They show the same as with [`RocksStore::open_existing`], but nothing is changed.
    ///
    /// # Errors
    /// See [`StoreError`].
    pub(crate) fn open_existing_read_only(dir: &Path, columns: &[Column]) -> Result<impl Read + use<>, StoreError> {
        read_only(dir, &options(Opening::Existing, LEDGER), columns)
    }

    /// Whether every byte of the write-ahead log in `dir` can be read. If one cannot, opening takes it and everything after it
    /// for the torn end that a power cut leaves.
    ///
    /// # Errors
    /// The disk cannot be read.
    pub(crate) fn is_log_whole(dir: &Path) -> Result<bool, StoreError> {
        let mut options = options(Opening::Existing, LEDGER);
        options.set_wal_recovery_mode(DBRecoveryMode::AbsoluteConsistency);
        match read_only(dir, &options, &Column::ALL) {
            Ok(_) => Ok(true),
            Err(StoreError::Corrupt(_)) => Ok(false),
            Err(error) => Err(error),
        }
    }

    /// Rewrite all tables as small as possible. Returns the new size of each column in bytes.
    ///
    /// # Errors
    /// See [`StoreError`].
    pub fn compact(&self) -> Result<Vec<(Column, u64)>, StoreError> {
        let db = self.db()?;
        let mut compact = CompactOptions::default();
        compact.set_bottommost_level_compaction(BottommostLevelCompaction::Force);
        let mut sizes = Vec::new();
        for column in Column::ALL {
            let rows = handle(&db, column)?;
            db.flush_cf(rows).map_err(classify)?;
            db.compact_range_cf_opt(rows, None::<&[u8]>, None::<&[u8]>, &compact);
            let size = db.property_int_value_cf(rows, "rocksdb.total-sst-files-size").map_err(classify)?;
            sizes.push((column, size.unwrap_or_default()));
        }
        Ok(sizes)
    }

    /// Whether there is a store in `dir`, complete or not.
    pub(crate) fn exists(dir: &Path) -> bool {
        dir.join("CURRENT").exists() || RocksStore::holds_rows(dir)
    }

    /// Whether files in `dir` hold rows of a store, even if the rest of it is missing. Creating a store there would delete them.
    pub(crate) fn holds_rows(dir: &Path) -> bool {
        let Ok(entries) = std::fs::read_dir(dir) else { return false };
        entries.flatten().any(|entry| match entry.path().extension().and_then(|ending| ending.to_str()) {
            Some("sst") => true,
            Some("log") => entry.metadata().is_ok_and(|log| log.len() > 0),
            _ => false,
        })
    }

    /// Check that the disk accepts a small file and syncs it.
    fn try_disk(&self) -> Result<(), StoreError> {
        let path = self.dir.join(TRIAL);
        let written = File::create(&path).and_then(|mut file| {
            file.write_all(&[0; 4096])?;
            file.sync_all()
        });
        let removed = std::fs::remove_file(&path);
        Ok(written.and(removed)?)
    }

    fn db(&self) -> Result<MappedRwLockReadGuard<'_, DB>, StoreError> {
        RwLockReadGuard::try_map(self.db.read(), Option::as_ref).map_err(|_| closed())
    }

    /// Remove a column with all its files.
    ///
    /// # Errors
    /// See [`StoreError`].
    pub(crate) fn drop_column(&self, column: Column) -> Result<(), StoreError> {
        self.db.write().as_mut().ok_or_else(closed)?.drop_cf(column.name()).map_err(classify)
    }
}

fn closed() -> StoreError {
    StoreError::Io("the ledger could not be reopened after a failure of its disk".into())
}

/// The columns that the store in `dir` lacks.
fn missing_columns(dir: &Path, options: &Options) -> Result<Vec<Column>, StoreError> {
    let known = DB::list_cf(options, dir).map_err(classify)?;
    Ok(Column::ALL.into_iter().filter(|column| !known.iter().any(|name| name == column.name())).collect())
}

fn read_only(dir: &Path, options: &Options, wanted: &[Column]) -> Result<ReadOnly, StoreError> {
    let mut missing = missing_columns(dir, options)?;
    missing.extend(Column::ALL.into_iter().filter(|column| !wanted.contains(column)));
    // Reading a missing column fails, with an error that names it.
    let tables = Tables::new(LEDGER);
    let columns = tables.columns().filter(|column| missing.iter().all(|missing| missing.name() != column.name()));
    DB::open_cf_descriptors_read_only(options, dir, columns, false).map(ReadOnly).map_err(classify)
}

fn open_db(dir: &Path, opening: Opening, tables: &Tables) -> Result<DB, StoreError> {
    let options = options(opening, tables.budget);
    if opening != Opening::Create {
        // RocksDB looks for missing columns only after it has replayed and dropped its write-ahead log.
        let missing = missing_columns(dir, &options)?;
        let is_lost = |column: &&Column| opening == Opening::Existing || !column.is_derived();
        if let Some(missing) = missing.iter().find(is_lost) {
            return Err(StoreError::Corrupt(format!("the column {} is missing", missing.name())));
        }
    }
    DB::open_cf_descriptors(&options, dir, tables.columns()).map_err(classify)
}

fn classify(error: rocksdb::Error) -> StoreError {
    let message = error.as_ref().to_owned();
    let full = ["No space left", "Disk quota exceeded"].iter().any(|text| message.contains(text));
    match error.kind() {
        _ if full => StoreError::Full,
        ErrorKind::Corruption => StoreError::Corrupt(message),
        _ if ["lock hold by", "While lock file"].iter().any(|text| message.contains(text)) => {
            StoreError::Locked(message)
        }
        // A missing or unparsable file of the store itself.
        ErrorKind::InvalidArgument | ErrorKind::NotFound => StoreError::Corrupt(message),
        // A file contains something that RocksDB does not know, unless this is a write to a read-only store.
        ErrorKind::NotSupported if !message.contains("read only") => StoreError::Corrupt(message),
        // This message always means a missing file, or a directory in its place. A failing disk gives another one.
        ErrorKind::IOError if ["No such file", "Is a directory"].iter().any(|text| message.contains(text)) => {
            StoreError::Corrupt(message)
        }
        _ => StoreError::Io(message),
    }
}

fn flush_all(db: &DB) -> Result<(), StoreError> {
    let handles = Column::ALL.into_iter().map(|column| handle(db, column)).collect::<Result<Vec<_>, _>>()?;
    let mut flush = FlushOptions::default();
    flush.set_wait(true);
    db.flush_cfs_opt(&handles, &flush).map_err(classify)
}

fn handle(db: &DB, column: Column) -> Result<&ColumnFamily, StoreError> {
    db.cf_handle(column.name()).ok_or_else(|| StoreError::Corrupt(format!("no column {}", column.name())))
}

fn get(value: Result<Option<DBPinnableSlice<'_>>, rocksdb::Error>) -> Result<Option<Vec<u8>>, StoreError> {
    Ok(value.map_err(classify)?.map(|slice| slice.to_vec()))
}

/// Visit rows in order until the visitor breaks, or the store `is_closing`.
fn walk(
    mut rows: DBRawIterator<'_>,
    from: &[u8],
    direction: Direction,
    is_closing: &AtomicBool,
    visit: &mut Visitor<'_>,
) -> Result<(), StoreError> {
    match direction {
        Direction::Forward => rows.seek(from),
        Direction::Backward => rows.seek_for_prev(from),
    }
    while let Some((key, value)) = rows.item() {
        if visit(key, value).is_break() {
            return Ok(());
        }
        check_open(is_closing)?;
        match direction {
            Direction::Forward => rows.next(),
            Direction::Backward => rows.prev(),
        }
    }
    rows.status().map_err(classify)
}

fn check_open(is_closing: &AtomicBool) -> Result<(), StoreError> {
    match is_closing.load(Ordering::Relaxed) {
        true => Err(StoreError::Io("interrupted: the ledger is opened again after a failure of its disk".into())),
        false => Ok(()),
    }
}

/// The first key after all keys with this prefix; none if there is none.
fn end_of(beginning: &[u8]) -> Option<Vec<u8>> {
    let last = beginning.iter().rposition(|byte| *byte != u8::MAX)?;
    let mut end = beginning[..=last].to_vec();
    end[last] += 1;
    Some(end)
}

impl Read for RocksStore {
    fn get(&self, column: Column, key: &[u8]) -> Result<Option<Vec<u8>>, StoreError> {
        let db = self.db()?;
        get(db.get_pinned_cf(handle(&db, column)?, key))
    }

    fn scan(
        &self,
        column: Column,
        from: &[u8],
        direction: Direction,
        visit: &mut Visitor<'_>,
    ) -> Result<(), StoreError> {
        let db = self.db()?;
        walk(db.raw_iterator_cf(handle(&db, column)?), from, direction, &self.is_closing, visit)
    }

    /// Without the upper bound, RocksDB would step over all deleted rows behind the prefix to find the next key.
    fn scan_within(
        &self,
        column: Column,
        prefix: &[u8],
        from: &[u8],
        visit: &mut Visitor<'_>,
    ) -> Result<(), StoreError> {
        let db = self.db()?;
        let mut options = ReadOptions::default();
        if let Some(end) = end_of(prefix) {
            options.set_iterate_upper_bound(end);
        }
        walk(db.raw_iterator_cf_opt(handle(&db, column)?, options), from, Direction::Forward, &self.is_closing, visit)
    }
}

/// A snapshot of an open store.
struct View<'a> {
    db: &'a DB,
    snapshot: Snapshot<'a>,
    is_closing: &'a AtomicBool,
}

impl Read for View<'_> {
    fn get(&self, column: Column, key: &[u8]) -> Result<Option<Vec<u8>>, StoreError> {
        check_open(self.is_closing)?;
        let mut options = ReadOptions::default();
        options.set_snapshot(&self.snapshot);
        get(self.db.get_pinned_cf_opt(handle(self.db, column)?, key, &options))
    }

    fn scan(
        &self,
        column: Column,
        from: &[u8],
        direction: Direction,
        visit: &mut Visitor<'_>,
    ) -> Result<(), StoreError> {
        walk(self.snapshot.raw_iterator_cf(handle(self.db, column)?), from, direction, self.is_closing, visit)
    }
}

/// A store that has no other users yet.
struct Own<'a>(&'a DB);

impl Read for Own<'_> {
    fn get(&self, column: Column, key: &[u8]) -> Result<Option<Vec<u8>>, StoreError> {
        get(self.0.get_pinned_cf(handle(self.0, column)?, key))
    }

    fn scan(
        &self,
        column: Column,
        from: &[u8],
        direction: Direction,
        visit: &mut Visitor<'_>,
    ) -> Result<(), StoreError> {
        walk(self.0.raw_iterator_cf(handle(self.0, column)?), from, direction, &AtomicBool::new(false), visit)
    }
}

/// A read-only store.
struct ReadOnly(DB);

impl Read for ReadOnly {
    fn get(&self, column: Column, key: &[u8]) -> Result<Option<Vec<u8>>, StoreError> {
        Own(&self.0).get(column, key)
    }

    fn scan(
        &self,
        column: Column,
        from: &[u8],
        direction: Direction,
        visit: &mut Visitor<'_>,
    ) -> Result<(), StoreError> {
        Own(&self.0).scan(column, from, direction, visit)
    }
}

fn write(db: &DB, batch: &Batch, durability: SyncMode) -> Result<(), StoreError> {
    let mut rows = WriteBatch::default();
    for (column, key, value) in &batch.rows {
        match value {
            Some(value) => rows.put_cf(handle(db, *column)?, key, value),
            None => rows.delete_cf(handle(db, *column)?, key),
        }
    }
    let mut options = WriteOptions::default();
    options.set_sync(durability == SyncMode::Synced);
    db.write_opt(rows, &options).map_err(classify)
}

impl Store for RocksStore {
    fn write(&self, batch: Batch, durability: SyncMode) -> Result<(), StoreError> {
        let db = self.db()?;
        let Some(unsynced) = &self.unsynced else { return write(&db, &batch, durability) };
        // RocksDB also writes one batch after the other, so this lock does not make anybody wait longer.
        let mut unsynced = unsynced.lock();
        let written = write(&db, &batch, durability);
        match (&written, durability) {
            (Err(_), _) => unsynced.failed(batch),
            (Ok(()), SyncMode::Buffered) => unsynced.written(batch),
            (Ok(()), SyncMode::Synced) => unsynced.synced(u64::MAX),
        }
        if unsynced.is_large() {
            db.flush_wal(true).map_err(classify)?;
            unsynced.synced(u64::MAX);
        }
        written
    }

    fn sync(&self) -> Result<(), StoreError> {
        let db = self.db()?;
        let until = self.unsynced.as_ref().map(|unsynced| unsynced.lock().next());
        db.flush_wal(true).map_err(classify)?;
        if let (Some(unsynced), Some(until)) = (&self.unsynced, until) {
            unsynced.lock().synced(until);
        }
        Ok(())
    }

    fn snapshot(&self, work: &mut dyn FnMut(&dyn Read)) -> Result<(), StoreError> {
        let db = self.db()?;
        work(&View { db: &db, snapshot: db.snapshot(), is_closing: &self.is_closing });
        Ok(())
    }

    fn check_files(&self, can_write: bool) -> Result<(), StoreError> {
        // A quiet node may have months of history only in the write-ahead log, which nothing reads.
        let db = self.db()?;
        if can_write {
            flush_all(&db)?;
        }
        DB::list_cf(&Options::default(), &self.dir).map_err(classify)?;

        // An open table can still be read after its deletion. One that a compaction has just deleted is not in the second list.
        let mut missing = db.live_files().map_err(classify)?;
        missing.retain(|table| matches!(self.dir.join(table.name.trim_start_matches('/')).try_exists(), Ok(false)));
        let live = db.live_files().map_err(classify)?;
        match missing.iter().find(|table| live.iter().any(|other| other.name == table.name)) {
            Some(table) => Err(StoreError::Corrupt(format!("its table {} is missing", table.name))),
            None => Ok(()),
        }
    }

    fn merge_small_files(&self) -> Result<(), StoreError> {
        self.gather_runs(2)
    }

    fn drop_cache(&self) {
        self.tables.drop_cache();

        let drop_pages = |entry: std::io::Result<std::fs::DirEntry>| -> std::io::Result<()> {
            let path = entry?.path();
            // Closing the file LOCK would release its lock.
            if path.extension().is_some_and(|extension| extension == "sst") {
                rustix::fs::fadvise(std::fs::File::open(path)?, 0, None, rustix::fs::Advice::DontNeed)?;
            }
            Ok(())
        };
        // A compaction may delete a table meanwhile. The reads that follow report any other error.
        for entry in std::fs::read_dir(&self.dir).into_iter().flatten() {
            drop(drop_pages(entry));
        }
    }

    /// After a failed write, RocksDB refuses every write until it is reopened. That replays the complete records of its
    /// write-ahead log, drops a torn one, and writes everything to new files.
    fn recover(&self) -> Result<(), StoreError> {
        // As long as the disk fails, the store stays open for reading.
        self.try_disk()?;
        self.is_closing.store(true, Ordering::Relaxed);
        let slot = self.db.try_write_for(PATIENCE);
        self.is_closing.store(false, Ordering::Relaxed);
        let mut slot = slot.ok_or_else(|| StoreError::Io("the ledger is still being read".into()))?;
        drop(slot.take());
        let db = open_db(&self.dir, self.opening, &self.tables).inspect_err(|_| {
            *slot = read_only(&self.dir, &options(self.opening, self.tables.budget), &Column::ALL)
                .ok()
                .map(|ReadOnly(db)| db);
        })?;
        let db = slot.insert(db);
        let Some(unsynced) = &self.unsynced else { return Ok(()) };
        let mut unsynced = unsynced.lock();
        if let Some(lost) = unsynced.lost(&Own(db))? {
            tracing::warn!(rows = lost.rows.len(), "the disk lost writes to the ledger: they are written again");
            write(db, &lost, SyncMode::Synced)?;
        }
        unsynced.synced(u64::MAX);
        Ok(())
    }

    fn clear(&self, column: Column) -> Result<(), StoreError> {
        self.drop_column(column)?;
        let mut slot = self.db.write();
        let db = slot.as_mut().ok_or_else(closed)?;
        db.create_cf(column.name(), &self.tables.options(Some(column))).map_err(classify)
    }

    /// The old bytes may be in table files and in the write-ahead log. RocksDB deletes the log when all columns are written to
    /// table files.
    fn purge(&self, beginnings: &[(Column, Vec<u8>)]) -> Result<(), StoreError> {
        let db = self.db()?;
        let failures = || db.property_int_value(BACKGROUND_ERRORS).map(Option::unwrap_or_default).map_err(classify);
        let before = failures()?;
        flush_all(&db)?;
        let mut compact = CompactOptions::default();
        compact.set_bottommost_level_compaction(BottommostLevelCompaction::Force);
        for (column, beginning) in beginnings {
            db.compact_range_cf_opt(handle(&db, *column)?, Some(beginning), end_of(beginning), &compact);
        }
        // RocksDB does not report whether this succeeded.
        if failures()? != before {
            return Err(match self.free_space() {
                Some(..crate::reserve::LOW) => StoreError::Full,
                _ => StoreError::Io("the files with erased content could not be rewritten".into()),
            });
        }
        Ok(())
    }

    fn free_space(&self) -> Option<u64> {
        crate::reserve::free_space(&self.dir)
    }
}
