//! Builds the new directory from the records that stay and those of new members.

use super::member_order::{Order, parents_first, path_of};
use super::plan::Plan;
use super::table::{Entry, Fit, Named, Table};
use super::writer::{Local, Placed, head_of};
use super::{MemberId, format};
use crate::error::{ZipError, ZipResult};
use std::collections::HashMap;
use std::fs::File;
use std::ops::Range;
use std::os::unix::fs::FileExt;

/// Names are packed together when more than this many of their bytes are unused, and more than half.
const DEAD_NAMES_MAX: usize = 1 << 20;

/// The bytes of a directory, and its parsed form. Positions of records count from its beginning until it is written.
pub(super) struct Directory {
    pub(super) bytes: Vec<u8>,
    pub(super) table: Table,
}

impl Directory {
    /// An empty directory.
    fn of((comment, names): (Vec<u8>, Vec<u8>), capacity: usize) -> Self {
        let table = Table {
            entries: Vec::with_capacity(capacity),
            names,
            order: Vec::new(),
            by_id: Vec::new(),
            comment,
            fit: Fit::InPlace,
            dir: (0, 0),
            length: 0,
        };
        Self { bytes: Vec::new(), table }
    }

    /// Add placed members. Returns their numbers.
    fn take(&mut self, placed: Vec<Placed>) -> ZipResult<Range<u32>> {
        let first = self.table.entries.len() as u32;
        for one in placed {
            let mut entry = one.entry;
            entry.path = self.table.name(&one.path)?;
            entry.record = self.bytes.len() as u64;
            self.bytes.extend_from_slice(&one.record);
            self.table.entries.push(entry);
        }
        match u32::try_from(self.table.entries.len()) {
            Ok(count) if count < GONE => Ok(first..count),
            _ => Err(ZipError::Archive("more than 4 G members".into())),
        }
    }

    /// The end record for `len` bytes of records that begin at `at`.
    pub(super) fn end_of(&self, at: u64, len: usize) -> Vec<u8> {
        format::end(self.table.entries.len() as u64, at, len as u64, &self.table.comment)
    }

    /// Largest possible size of the records and the end.
    pub(super) fn bound(&self) -> u64 {
        (self.bytes.len() + format::END_MAX + self.table.comment.len()) as u64
    }

    /// The table of the archive, when this directory of `len` bytes is at `at`.
    pub(super) fn lay(mut self, at: u64, len: usize, length: u64) -> Table {
        for entry in &mut self.table.entries {
            entry.record += at;
        }
        self.table.dir = (at, at + len as u64);
        self.table.length = length;
        self.table
    }

    /// Take out the records and the end, for the position `at`. Also returns the length of the records.
    pub(super) fn take_bytes(&mut self, at: u64) -> (Vec<u8>, usize) {
        let mut bytes = std::mem::take(&mut self.bytes);
        let len = bytes.len();
        bytes.extend_from_slice(&self.end_of(at, len));
        (bytes, len)
    }
}

/// Stands for the new number of an entry that was removed.
const GONE: u32 = u32::MAX;

/// Build the directory after `plan`. `placed` are the members that are new or have moved.
///
/// # Errors
/// The old directory cannot be read.
pub(super) fn in_place(table: &Table, file: &File, plan: &Plan<'_>, placed: Vec<Placed>) -> ZipResult<Directory> {
    let mut old = vec![0; usize::try_from(table.dir.1 - table.dir.0).unwrap_or(usize::MAX)];
    file.read_exact_at(&mut old, table.dir.0)?;
    let stays = plan.changed.iter().filter(|changed| !changed.moves);
    let changed: HashMap<u32, (u32, i64)> =
        stays.filter_map(|changed| Some((changed.old, changed.attributes?))).collect();
    let mut new = Directory::of((table.comment.clone(), table.names.clone()), table.entries.len() + placed.len());
    new.bytes.reserve(old.len() + placed.iter().map(|one| one.record.len()).sum::<usize>());
    let mut order = Order::of(table, plan, placed);
    let mut added: Vec<u32> = Vec::new();
    let mut numbers = vec![GONE; table.entries.len()];
    for (number, entry) in (0..).zip(&table.entries) {
        if let Some(parents) = order.before.remove(&number) {
            added.extend(new.take(parents)?);
        }
        if plan.leaving.contains(&number) {
            continue;
        }
        numbers[number as usize] = new.table.entries.len() as u32;
        let mut entry = entry.clone();
        let from = (entry.record - table.dir.0) as usize;
        let at = new.bytes.len() as u64;
        match changed.get(&number) {
            None if entry.named != Named::Guessed => {
                new.bytes.extend_from_slice(&old[from..from + entry.record_len as usize]);
            }
            attributes => {
                new.bytes.extend(changed_record(file, &mut entry, table.path(number), attributes.copied())?);
            }
        }
        entry.record = at;
        new.table.entries.push(entry);
    }
    added.extend(new.take(order.last)?);
    let renumbered =
        |old: &[u32]| -> Vec<u32> { old.iter().map(|&old| numbers[old as usize]).filter(|&new| new != GONE).collect() };
    let (mut order, mut by_id) = (renumbered(&table.order), renumbered(&table.by_id));
    merge(&mut order, &added, |a, b| new.table.path(a).cmp(new.table.path(b)));
    merge(&mut by_id, &added, |a, b| new.table.entries[a as usize].id.cmp(&new.table.entries[b as usize].id));
    (new.table.order, new.table.by_id) = (order, by_id);
    tidy_names(&mut new.table)?;
    Ok(new)
}

/// The new record of a member that does not move, but has new attributes, or a name whose encoding was guessed.
fn changed_record(file: &File, entry: &mut Entry, path: &[u8], attributes: Option<(u32, i64)>) -> ZipResult<Vec<u8>> {
    let mut head = head_of(file, entry, path, attributes, Local::Stays)?;
    let header = entry.header_len(file)?;
    let record = head.central(entry.place, usize::try_from(header).unwrap_or(usize::MAX));
    if let Some((mode, mtime_ns)) = attributes {
        (entry.mode, entry.mtime_ns) = (mode as u16, mtime_ns);
    }
    entry.named = entry.named.noted();
    entry.record_len = record.len() as u32;
    entry.header = header as u32;
    Ok(record)
}

/// Build the directory of an archive in which every member was placed. In the file, the first member may come before its parent
/// directory. In the directory, parents always come first.
///
/// # Errors
/// There are too many bytes of names.
pub(super) fn whole(comment: Vec<u8>, placed: Vec<Placed>) -> ZipResult<Directory> {
    let mut new = Directory::of((comment, Vec::new()), placed.len());
    new.take(parents_first(placed, path_of))?;
    new.table.sort();
    Ok(new)
}

/// Insert `added` into `into`, which is sorted.
fn merge(into: &mut Vec<u32>, added: &[u32], mut compare: impl FnMut(u32, u32) -> std::cmp::Ordering) {
    let mut added = added.to_vec();
    added.sort_by(|&a, &b| compare(a, b));
    let old = std::mem::take(into);
    into.reserve_exact(old.len() + added.len());
    let mut left = added.into_iter().peekable();
    for number in old {
        while let Some(next) = left.next_if(|&next| compare(next, number).is_lt()) {
            into.push(next);
        }
        into.push(number);
    }
    into.extend(left);
}

fn tidy_names(table: &mut Table) -> ZipResult<()> {
    let used: usize = table.entries.iter().map(|entry| usize::from(entry.path.1)).sum();
    let dead = table.names.len().saturating_sub(used);
    if dead <= DEAD_NAMES_MAX || dead <= used {
        return Ok(());
    }
    let old = std::mem::take(&mut table.names);
    for number in 0..table.entries.len() {
        let (at, len) = table.entries[number].path;
        table.entries[number].path = table.name(&old[at as usize..at as usize + usize::from(len)])?;
    }
    Ok(())
}

/// The ids of the contents that the edits created, in their order.
pub(super) fn ids(plan: &Plan<'_>, placed: &[Placed]) -> Vec<Option<MemberId>> {
    let mut ids = vec![None; plan.makers];
    for &(number, id) in &plan.stays {
        ids[number] = Some(id);
    }
    for one in placed {
        if let Some(id) = one.number.and_then(|number| ids.get_mut(number)) {
            *id = Some(one.entry.id);
        }
    }
    ids
}
