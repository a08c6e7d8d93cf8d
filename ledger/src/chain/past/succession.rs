//! Recognises a folder that was moved back file by file, as by a restore. The new directory then inherits the deleted files of the old one.
//!
//! That needs three signs: the new directory is at a former place of the old one, it has received a file from there, and the old one
//! is removed soon afterwards, before any other file is deleted.

use std::ops::ControlFlow;

use super::StoreResult;
use super::lineage::SAVE_US;
use super::replay::{Name, Replay, Step};
use super::rows::{Rows, Tag, split_index};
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

impl Replay<'_> {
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
