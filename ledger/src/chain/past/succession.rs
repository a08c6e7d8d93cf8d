//! Recognises a folder that was moved back file by file, as by a restore. The new directory then inherits the deleted files of the old one.
//!
//! That needs three signs: the new directory is at a former place of the old one, it has received a file from there, and the old one
//! is removed soon afterwards, before any other file is deleted. A removed directory also has a successor if one of its files is
//! restored there. A directory that was moved into its place with files of its own is only a *namesake*.

use std::ops::ControlFlow;

use super::lineage::SAVE_US;
use super::replay::{Name, Replay, Step};
use super::rows::{Rows, Tag, split_index};
use super::{Past, StoreResult};
use crate::chain::{Ledger, Result};
use crate::codec::TreePath;
use crate::state::{DirectoryId, stored};

/// The directory that has received a file, and the log index and time of that move.
type Handover = (DirectoryId, u64, u64);

impl Rows<'_> {
    /// The directory that has taken over from a removed one before `end`.
    pub(super) fn successor(&self, directory: &DirectoryId, end: u64) -> StoreResult<Option<DirectoryId>> {
        let row = self.get::<(DirectoryId, u64)>(&self.key(Tag::Successor, &[&directory.0]))?;
        Ok(row.filter(|(_, index)| *index < end).map(|(successor, _)| successor))
    }

    /// The removed directory from which this one has taken over.
    pub(super) fn inherited(&self, directory: &DirectoryId) -> StoreResult<Option<DirectoryId>> {
        let Some(earlier) = self.get::<DirectoryId>(&self.key(Tag::Predecessor, &[&directory.0]))? else {
            return Ok(None);
        };
        Ok((self.successor(&earlier, u64::MAX)? == Some(*directory)).then_some(earlier))
    }

    /// Whether a directory had entries when it came to its present place. A file manager renames a new folder while that is empty.
    fn has_moved_with_files(&self, directory: &DirectoryId) -> StoreResult<bool> {
        let mut present: Option<Name> = None;
        let mut arrival = 0;
        self.scan(&self.key(Tag::Place, &[&directory.0]), b"", |key, value| {
            let place: Name = stored(value)?;
            if *present.get_or_insert_with(|| place.clone()) != place {
                return Ok(ControlFlow::Break(()));
            }
            arrival = split_index(key)?.1;
            Ok(ControlFlow::Continue(()))
        })?;
        Ok(!self.children(arrival, directory, b"", 1)?.is_empty())
    }

    /// All places that a directory has had, newest first.
    fn places(&self, directory: &DirectoryId) -> StoreResult<Vec<Name>> {
        let mut places: Vec<Name> = Vec::new();
        self.scan(&self.key(Tag::Place, &[&directory.0]), b"", |_, value| {
            places.push(stored(value)?);
            Ok(ControlFlow::Continue(()))
        })?;
        Ok(places)
    }
}

impl Past {
    /// If a directory, or one above it, is removed, and a namesake has its path today: that path.
    pub fn namesake(&self, ledger: &Ledger, directory: &DirectoryId) -> Result<Option<TreePath>> {
        self.read(ledger, |rows| {
            let mut present = self.bucket;
            let mut path = TreePath::root();

            for (own, name) in rows.ancestry(self.end, directory)?.unwrap_or_default() {
                let next = rows.child(self.end, &present, &name)?.and_then(|found| found.entry.directory_id());
                let Some((next, below)) = next.zip(path.join(&name)) else { return Ok(None) };
                if next != own && rows.has_moved_with_files(&next)? {
                    return Ok(Some(below));
                }
                present = next;
                path = below;
            }
            Ok(None)
        })
    }
}

impl Replay<'_> {
    /// A deleted file has come back into the directory `new`, which was made in the place of `old`.
    pub(super) fn note_restored(&mut self, index: u64, mut old: DirectoryId, mut new: DirectoryId) -> StoreResult<()> {
        while self.rows.get(&self.rows.key(Tag::Predecessor, &[&new.0]))? == Some(old)
            && self.rows.successor(&old, u64::MAX)?.is_none()
        {
            self.rows.set(self.rows.key(Tag::Successor, &[&old.0]), &(new, index));
            let Some((old_place, new_place)) = self.place(&old)?.zip(self.place(&new)?) else { break };
            old = old_place.0;
            new = new_place.0;
        }
        Ok(())
    }

    /// A file has moved from one directory to another.
    pub(super) fn note_handover(&mut self, step: &Step, mut old: DirectoryId, mut new: DirectoryId) -> StoreResult<()> {
        let mut pairs: Vec<(DirectoryId, DirectoryId)> = Vec::new();
        let mut is_back = false;

        // The file may be deep below the folder that is moved back.
        while old != new && !is_back {
            let old_places = self.rows.places(&old)?;
            let Some(new_place) = self.rows.places(&new)?.into_iter().next() else { return Ok(()) };
            if old_places.iter().all(|(_, name)| *name != new_place.1) {
                return Ok(());
            }

            pairs.push((old, new));
            is_back = old_places.contains(&new_place);
            old = old_places[0].0;
            new = new_place.0;
        }

        for (old, new) in pairs.into_iter().filter(|_| is_back) {
            let handover: Handover = (new, step.index, step.own_time_us);
            self.rows.set(self.rows.key(Tag::Handover, &[&old.0]), &handover);
        }
        Ok(())
    }

    /// A directory is removed.
    pub(super) fn end_handover(&mut self, step: &Step, old: &DirectoryId) -> StoreResult<()> {
        let key = self.rows.key(Tag::Handover, &[&old.0]);
        let Some((new, index, time_us)) = self.rows.get::<Handover>(&key)? else { return Ok(()) };
        self.rows.write(key, None);

        let mut last_removal = 0;
        self.rows.scan(&self.rows.key(Tag::Removal, &[]), b"", |key, _| {
            let (without_document, _) = split_index(key)?;
            last_removal = split_index(without_document)?.1;
            Ok(ControlFlow::Break(()))
        })?;

        if last_removal < index && step.own_time_us.abs_diff(time_us) <= SAVE_US {
            self.rows.set(self.rows.key(Tag::Successor, &[&old.0]), &(new, step.index));
            self.rows.set(self.rows.key(Tag::Predecessor, &[&new.0]), old);
        }
        Ok(())
    }
}
