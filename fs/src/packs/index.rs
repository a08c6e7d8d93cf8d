//! The index of the packs: where each record is, and how far each pack is indexed. It can be rebuilt from the packs.

use super::record::{HEADER_BYTES, Id, Kind, Record};
use crate::change::{Row, RowVisitor, SinkError};
use crate::error::FsResult;
use crate::table;
use borsh::{BorshDeserialize, BorshSerialize};
use std::collections::{BTreeMap, HashMap};
use std::ops::ControlFlow;

/// Begins the row of a pack.
const PACK: u8 = b'p';

/// Begins the row of a record.
const RECORD: u8 = b'r';

/// Begins the row of a record that was found damaged, until it is stored again or its pack is gone.
const DAMAGED: u8 = b'd';

/// The row that exists while records have gone unnoticed.
const LOSSES: &[u8] = b"l";

/// The number of rows that are read at once.
const PAGE: usize = 2048;

/// Stores the rows of the index. Writes reach the disk in their order.
pub trait PackRows: Send + Sync {
    /// The row under `key`.
    ///
    /// # Errors
    /// The store cannot be read.
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, SinkError>;

    /// Visit the rows from `from` on in key order, until `visit` breaks.
    ///
    /// # Errors
    /// The store cannot be read.
    fn scan(&self, from: &[u8], visit: RowVisitor<'_>) -> Result<(), SinkError>;

    /// Write all of these rows, or none.
    ///
    /// # Errors
    /// The store cannot be written.
    fn write(&self, rows: Vec<Row>) -> Result<(), SinkError>;

    /// Bring all earlier writes to the disk.
    ///
    /// # Errors
    /// The store cannot be written.
    fn sync(&self) -> Result<(), SinkError>;
}

/// The random part of the name of a pack.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, BorshSerialize, BorshDeserialize)]
pub(super) struct PackKey(pub(super) u64);

impl PackKey {
    /// Stands for a file that is not a complete pack.
    pub(super) const NONE: PackKey = PackKey(0);
}

/// The beginning of a pack whose records have rows.
#[derive(Debug, Clone, Copy, Default, BorshSerialize, BorshDeserialize)]
pub(super) struct Indexed {
    pub(super) length: u64,
    pub(super) records: u32,
}

/// Where a record is, and what it has.
#[derive(Debug, Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(super) struct Location {
    pub(super) pack: PackKey,
    /// No other record of the pack has this number.
    pub(super) number: u32,
    pub(super) offset: u32,
    /// The bytes of header and body.
    pub(super) length: u32,
    pub(super) kind: Kind,
    /// The number of content bytes.
    pub(super) size: u64,
    /// The body of a list; empty for a piece.
    pub(super) list: Vec<u8>,
}

impl Location {
    pub(super) fn of(record: &Record<'_>, size: u64, (pack, number, offset): (PackKey, u32, u64)) -> Self {
        let list = if record.kind == Kind::List { record.body.to_vec() } else { Vec::new() };
        let length = (HEADER_BYTES + record.body.len()) as u32;
        Self { pack, number, offset: offset as u32, length, kind: record.kind, size, list }
    }

    pub(super) fn end(&self) -> u64 {
        u64::from(self.offset) + u64::from(self.length)
    }
}

pub(super) struct Index(Box<dyn PackRows>);

fn pack_key(key: PackKey) -> Vec<u8> {
    [&[PACK][..], &key.0.to_be_bytes()].concat()
}

fn record_key(id: &Id) -> Vec<u8> {
    [&[RECORD][..], id].concat()
}

impl Index {
    pub(super) fn new(rows: Box<dyn PackRows>) -> Self {
        Self(rows)
    }

    /// A row that cannot be decoded counts as missing.
    pub(super) fn location(&self, id: &Id) -> FsResult<Option<Location>> {
        Ok(self.0.get(&record_key(id))?.and_then(|value| table::decode(&value).ok()))
    }

    pub(super) fn packs(&self) -> FsResult<BTreeMap<PackKey, Indexed>> {
        let mut packs = BTreeMap::new();
        self.pages(&[PACK], &mut |rows| {
            let decode = |(key, value): (Vec<u8>, Vec<u8>)| {
                Some((PackKey(u64::from_be_bytes(*key.last_chunk()?)), table::decode::<Indexed>(&value).ok()?))
            };
            packs.extend(rows.into_iter().filter_map(decode));
            Ok(())
        })?;
        Ok(packs)
    }

    /// Visit the rows of all records, some at a time. `visit` may write rows.
    pub(super) fn records(&self, visit: impl FnMut(Locations) -> FsResult<()>) -> FsResult<()> {
        self.locations(RECORD, visit)
    }

    /// As [`Index::records`], for those that were found damaged.
    pub(super) fn damaged(&self, visit: impl FnMut(Locations) -> FsResult<()>) -> FsResult<()> {
        self.locations(DAMAGED, visit)
    }

    /// Remember where a damaged record is, or forget it.
    pub(super) fn set_damaged(&self, id: &Id, location: Option<&Location>) -> FsResult<()> {
        let key = [&[DAMAGED][..], id].concat();
        let row = match location {
            Some(location) => table::set(key, location)?,
            None => table::delete(key),
        };
        Ok(self.0.write(vec![row])?)
    }

    fn locations(&self, prefix: u8, mut visit: impl FnMut(Locations) -> FsResult<()>) -> FsResult<()> {
        let decode = |(key, value): (Vec<u8>, Vec<u8>)| Some((*key.last_chunk()?, table::decode(&value).ok()));
        self.pages(&[prefix], &mut |rows| visit(rows.into_iter().filter_map(decode).collect()))
    }

    fn pages(&self, prefix: &[u8], visit: &mut dyn FnMut(Page) -> FsResult<()>) -> FsResult<()> {
        let mut from = prefix.to_vec();
        loop {
            let mut page = Vec::new();
            self.0.scan(&from, &mut |key, value| {
                if !key.starts_with(prefix) || page.len() == PAGE {
                    return ControlFlow::Break(());
                }
                page.push((key.to_vec(), value.to_vec()));
                ControlFlow::Continue(())
            })?;
            let Some((last, _)) = page.last() else { return Ok(()) };
            from = [last, &[0][..]].concat();
            visit(page)?;
        }
    }

    pub(super) fn add(&self, packs: &[(PackKey, Indexed)], records: &HashMap<Id, Location>) -> FsResult<()> {
        let packs = packs.iter().map(|(key, indexed)| table::set(pack_key(*key), indexed));
        let records = records.iter().map(|(id, location)| table::set(record_key(id), location));
        Ok(self.0.write(packs.chain(records).collect::<Result<_, _>>()?)?)
    }

    /// Remove the rows of records, and note the loss with that.
    pub(super) fn remove(&self, ids: &[Id]) -> FsResult<()> {
        let losses = Row { key: LOSSES.to_vec(), value: Some(Vec::new()) };
        Ok(self.0.write(ids.iter().map(|id| table::delete(record_key(id))).chain([losses]).collect())?)
    }

    /// Remove the rows of records that the caller knows to be unwanted.
    pub(super) fn remove_expected(&self, ids: &[Id]) -> FsResult<()> {
        Ok(self.0.write(ids.iter().map(|id| table::delete(record_key(id))).collect())?)
    }

    pub(super) fn remove_pack(&self, key: PackKey) -> FsResult<()> {
        Ok(self.0.write(vec![table::delete(pack_key(key))])?)
    }

    pub(super) fn has_losses(&self) -> FsResult<bool> {
        Ok(self.0.get(LOSSES)?.is_some())
    }

    /// Remove the note of losses, and correct the rows of packs that are shorter now, or gone.
    pub(super) fn clear_losses(&self, shrunk: impl Iterator<Item = (PackKey, Option<Indexed>)>) -> FsResult<()> {
        let packs = shrunk.map(|(key, now)| match now {
            Some(now) => table::set(pack_key(key), &now),
            None => Ok(table::delete(pack_key(key))),
        });
        Ok(self.0.write(packs.chain([Ok(table::delete(LOSSES.to_vec()))]).collect::<Result<_, _>>()?)?)
    }

    pub(super) fn clear(&self) -> FsResult<()> {
        self.pages(&[], &mut |rows| Ok(self.0.write(rows.into_iter().map(|(key, _)| table::delete(key)).collect())?))
    }

    pub(super) fn sync(&self) -> FsResult<()> {
        Ok(self.0.sync()?)
    }
}

/// Keys and values.
type Page = Vec<(Vec<u8>, Vec<u8>)>;

/// A row that cannot be decoded has no location.
type Locations = Vec<(Id, Option<Location>)>;
