//! A read-only opening of only some columns.

use super::*;

/// The check before an opening reads only two columns. It must also notice damage in an older write-ahead log that these do not
/// need, because RocksDB drops everything after damage.
#[test]
fn damage_in_a_log_that_only_other_columns_need_is_noticed() {
    let dir = tempfile::tempdir().unwrap();
    let store = RocksStore::open(dir.path()).unwrap();
    let write = |value: &str| {
        let mut batch = Batch::default();
        batch.put(Column::Meta, "tip", value);
        batch.put(Column::State, value, vec![7; 1000]);
        store.write(batch, SyncMode::Synced).unwrap();
    };
    write("old");
    let db = store.db().unwrap();
    db.flush_cf(handle(&db, Column::Meta).unwrap()).unwrap();
    drop(db);
    write("new");
    drop(store);
    let paths = std::fs::read_dir(dir.path()).unwrap().map(|entry| entry.unwrap().path());
    let mut logs: Vec<_> = paths.filter(|path| path.extension().is_some_and(|ending| ending == "log")).collect();
    logs.sort();
    assert_eq!(logs.len(), 2);
    let mut older = std::fs::read(&logs[0]).unwrap();
    older[500] ^= 1;
    std::fs::write(&logs[0], older).unwrap();
    let part = RocksStore::open_existing_read_only(dir.path(), &[Column::Meta]);
    assert!(matches!(part, Err(StoreError::Corrupt(_))));
}

#[test]
fn small_files_that_do_not_overlap_are_merged_in_every_column() {
    let dir = tempfile::tempdir().unwrap();
    let store = RocksStore::open(dir.path()).unwrap();
    let files = || store.db().unwrap().live_files().unwrap().len();
    for key in 0..70_u8 {
        let db = store.db().unwrap();
        for column in Column::ALL {
            let column = handle(&db, column).unwrap();
            db.put_cf(column, [key], [key]).unwrap();
            db.flush_cf(column).unwrap();
        }
    }
    store.db().unwrap().wait_for_compact(&rocksdb::WaitForCompactOptions::default()).unwrap();
    assert_eq!(files(), 70 * Column::ALL.len());
    store.gather().unwrap();
    assert_eq!(files(), Column::ALL.len());
    for column in Column::ALL {
        assert!((0..70_u8).all(|key| store.get(column, &[key]).unwrap() == Some(vec![key])), "{column:?}");
    }
}

#[test]
fn damage_behind_the_cache_is_found_once_that_is_dropped() {
    let dir = tempfile::tempdir().unwrap();
    let store = RocksStore::open(dir.path()).unwrap();
    let mut batch = Batch::default();
    batch.put(Column::State, "key", "value");
    store.write(batch, SyncMode::Synced).unwrap();
    store.compact().unwrap();
    store.get(Column::State, b"key").unwrap();

    let files = store.db().unwrap().live_files().unwrap();
    let table = files.iter().find(|file| file.column_family_name == Column::State.name()).unwrap();
    let mut table = File::options().write(true).open(dir.path().join(&table.name[1..])).unwrap();
    table.write_all(b"rot").unwrap();
    store.get(Column::State, b"key").unwrap();

    store.drop_cache();
    assert!(matches!(store.get(Column::State, b"key"), Err(StoreError::Corrupt(_))));
}
