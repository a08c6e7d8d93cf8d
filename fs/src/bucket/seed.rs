//! Makes a lost table again from the ledger. Its rows name no inode, so each file is recognised by its content, as in a restored copy.

use super::LoopbackBucket;
use crate::change::{ChangeSink, Row};
use crate::error::FsResult;
use crate::path::BucketPath;
use crate::stat::{Id, Kind};
use crate::table::{self, InodeRow, NameRow, Settled};

fn placeholder(path: &BucketPath) -> Id {
    let mut number = [0; 8];
    blake3::Hasher::new().update(path.as_bytes()).finalize_xof().fill(&mut number);
    Id::of(u64::from_le_bytes(number), i64::MIN)
}

/// The id that the table has for a path.
fn id_at(sink: &dyn ChangeSink, path: &BucketPath) -> FsResult<Option<Id>> {
    let mut id = Id::ROOT;
    for name in path.components() {
        let Some(row) = sink.row(&table::name_key(id, name))? else { return Ok(None) };
        id = Id(table::decode::<NameRow>(&row)?.id);
    }
    Ok(Some(id))
}

impl LoopbackBucket {
    /// The rows for what the ledger has at a path, unless the table has that. It is a folder if it has a `folder_mode`.
    ///
    /// # Errors
    /// The sink cannot be read.
    pub fn seed_rows(sink: &dyn ChangeSink, path: &BucketPath, folder_mode: Option<u32>) -> FsResult<Vec<Row>> {
        let Some((folder, name)) = path.split_last() else { return Ok(Vec::new()) };
        let folder = match id_at(sink, &folder)? {
            Some(folder) if sink.row(&table::name_key(folder, name))?.is_none() => folder,
            _ => return Ok(Vec::new()),
        };
        let links = vec![(folder.0, name.as_encoded_bytes().to_vec())];
        let blank = InodeRow { ctime_ns: 0, size: 0, mode: 0, content: Settled::Open, links, intent: 0 };

        let (kind, row) = match (folder_mode, sink.entry(path)?) {
            (Some(mode), _) => (Kind::Directory, InodeRow { mode, content: Settled::Directory, ..blank }),
            (None, None) => (Kind::File, blank),
            (None, Some(entry)) => {
                let (kind, content) = match (entry.hashes, entry.target) {
                    (Some(hashes), _) => (Kind::File, Settled::Hashed { hashes, lease: false }),
                    (None, Some(_)) => (Kind::Symlink, Settled::Symlink),
                    (None, None) => (Kind::File, Settled::Open),
                };
                (kind, InodeRow { size: entry.size, mode: entry.mode, content, ..blank }.marked(entry.mark))
            }
        };

        let id = placeholder(path);
        let name_row = table::set(table::name_key(folder, name), &NameRow { id: id.0, kind })?;
        Ok(vec![name_row, table::set(table::inode_key(id), &row)?])
    }
}
