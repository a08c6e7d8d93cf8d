//! How RocksDB is opened, and how it keeps the tables: memory, caches, compression.

use rocksdb::{
    BlockBasedIndexType, BlockBasedOptions, Cache, ColumnFamilyDescriptor, DBCompressionType, LogLevel, Options,
};

use crate::store::Column;

/// Memory of a store, in bytes.
#[derive(Debug, Clone, Copy)]
pub(super) struct Budget {
    /// Cache for blocks read from disk, shared by all columns. It also contains indexes and filters.
    cache: usize,
    /// Buffers for rows that are not in table files yet: per column, and in total.
    column_buffer: usize,
    all_buffers: usize,
}

/// Memory of the ledger's store.
pub(super) const LEDGER: Budget = Budget { cache: 32 << 20, column_buffer: 16 << 20, all_buffers: 32 << 20 };
/// Memory of the temporary store of a check. It is open beside the ledger's, and only one of its columns is used.
pub(super) const SCRATCH: Budget = Budget { cache: 8 << 20, column_buffer: 8 << 20, all_buffers: 8 << 20 };
/// Maximum size of the write-ahead log, in bytes, which opening after a crash may have to replay.
const WAL: u64 = 32 << 20;
/// Maximum number of open table files.
const OPEN_FILES: i32 = 256;

/// What opening may create.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Opening {
    /// The whole store.
    Create,
    /// Nothing.
    Existing,
    /// Derived columns. A file that cannot be read causes an error only when it is read.
    Damaged,
}

/// How table files are written and read; one cache serves all columns.
#[derive(Clone)]
pub(super) struct Tables {
    pub(super) budget: Budget,
    cache: Cache,
}

pub(super) fn options(opening: Opening, budget: Budget) -> Options {
    let mut options = Options::default();
    options.create_if_missing(opening == Opening::Create);
    options.create_missing_column_families(opening != Opening::Existing);
    options.set_paranoid_checks(opening != Opening::Damaged);
    options.set_db_write_buffer_size(budget.all_buffers);
    options.set_max_total_wal_size(WAL);
    options.set_max_open_files(OPEN_FILES);
    // By default, each opening starts 15 threads for every column.
    options.set_max_file_opening_threads(1);
    options.set_max_background_jobs(2);
    options.set_keep_log_file_num(2);
    options.set_max_log_file_size(1 << 20);
    options.set_log_level(LogLevel::Warn);
    options.set_bytes_per_sync(1 << 20);
    options
}

impl Tables {
    pub(super) fn new(budget: Budget) -> Tables {
        Tables { budget, cache: Cache::new_lru_cache(budget.cache) }
    }

    pub(super) fn drop_cache(&self) {
        // The clone is a handle of the same cache.
        let mut cache = self.cache.clone();
        cache.set_capacity(0);
        cache.set_capacity(self.budget.cache);
    }

    /// The options of a column; none for RocksDB's default column, which is empty.
    pub(super) fn options(&self, column: Option<Column>) -> Options {
        let mut table = BlockBasedOptions::default();
        table.set_block_cache(&self.cache);
        table.set_cache_index_and_filter_blocks(true);
        // In small partitions, because whole filters of large files would push each other out of the cache at every lookup.
        table.set_index_type(BlockBasedIndexType::TwoLevelIndexSearch);
        table.set_partition_filters(true);
        table.set_metadata_block_size(4 << 10);
        table.set_pin_top_level_index_and_filter(true);
        table.set_bloom_filter(10.0, false);
        table.set_block_size(8 << 10);
        let mut options = Options::default();
        options.set_block_based_table_factory(&table);
        // Hashes cannot be compressed.
        options.set_compression_type(match column {
            Some(Column::Nodes | Column::Tiles) => DBCompressionType::None,
            _ => DBCompressionType::Lz4,
        });
        options.set_write_buffer_size(self.budget.column_buffer);
        // Most lookups for a new file find nothing, and would search the whole buffer for that.
        options.set_memtable_whole_key_filtering(true);
        options.set_memtable_prefix_bloom_ratio(0.02);
        options
    }

    pub(super) fn columns(&self) -> impl Iterator<Item = ColumnFamilyDescriptor> {
        let own = ColumnFamilyDescriptor::new("default", self.options(None));
        let describe = |column: Column| ColumnFamilyDescriptor::new(column.name(), self.options(Some(column)));
        std::iter::once(own).chain(Column::ALL.into_iter().map(describe))
    }
}
