//! Collects who has taken part in a content until it is reported.
//!
//! A change of names needs no collection, because it takes the actors of its thread.

use super::Recorder;
use crate::actor::Actors;
use crate::change::Cause;
use crate::inode::Inode;
use crate::vfs::Ino;
use std::sync::Arc;
use std::sync::atomic::Ordering;

/// Who has taken part in the content of a file that is not at rest.
#[derive(Debug, Default)]
pub(super) struct Authors {
    actors: Actors,
    /// A put has named them, so the next author replaces them.
    are_named: bool,
    /// Those who can write through a mapping. They count only if somebody has.
    possible: Actors,
}

impl Authors {
    fn add(&mut self, by: &Actors) -> bool {
        if std::mem::take(&mut self.are_named) {
            self.actors = Actors::default();
        }

        let is_first = self.actors.is_empty() && !by.is_empty();
        self.actors.add(by) || is_first
    }
}

impl Recorder {
    /// Those for whom this thread makes a change. What wizefs only finds is not their work.
    pub(crate) fn acting(&self, cause: Cause) -> Actors {
        let is_theirs = matches!(cause, Cause::Mount | Cause::Put);
        match (is_theirs, self.stream.sink().records_actors()) {
            (true, true) => Actors::current(),
            // The sink must still know the steps of a restore.
            (true, false) => Actors::current_client(),
            (false, _) => Actors::default(),
        }
    }

    /// List `inode` as unreported, and add to its actors. Returns whether one of them is new. Call this while
    /// `writing` is locked.
    pub(crate) fn add_actors(&self, inode: &Arc<Inode>, by: &Actors) -> bool {
        let mut dirty = self.dirty.lock();
        let (_, authors) = dirty.entry(inode.id).or_insert_with(|| (inode.clone(), Authors::default()));
        authors.add(by)
    }

    pub(crate) fn add_possible_actors(&self, inode: &Inode, by: &Actors) {
        if let Some((_, authors)) = self.dirty.lock().get_mut(&inode.id) {
            authors.possible.add(by);
        }
    }

    /// The last writer has closed the file. Only a mapping with passthrough can outlive its handle.
    pub(super) fn end_possible_actors(&self, inode: &Inode) {
        if inode.edits().state.lock().has_unseen_writer {
            return;
        }

        if let Some((_, authors)) = self.dirty.lock().get_mut(&inode.id) {
            let possible = std::mem::take(&mut authors.possible);
            if inode.edits().has_unknown_writer.swap(false, Ordering::AcqRel) {
                authors.add(&possible);
            }
        }
    }

    /// The kernel has written pages of a mapping, through any one of the file's handles.
    pub(crate) fn note_mapped_write(&self, ino: Ino) {
        // The mount of an archive has other numbers.
        if let (None, Ok(inode)) = (self.behind.get(), self.inodes.get(ino)) {
            inode.edits().has_unknown_writer.store(true, Ordering::Release);
        }
    }

    /// A put has named the actors of a file that stays open.
    pub(super) fn end_round_of_actors(&self, inode: &Inode) {
        if let Some((_, authors)) = self.dirty.lock().get_mut(&inode.id) {
            authors.are_named = true;
        }
    }

    /// Replace the actors of an unreported content, and return them.
    pub(crate) fn replace_actors(&self, inode: &Inode, by: Actors) -> Actors {
        self.dirty
            .lock()
            .get_mut(&inode.id)
            .map(|(_, authors)| std::mem::replace(&mut authors.actors, by))
            .unwrap_or_default()
    }

    /// The actors of an unreported content. A foreign one has none, because those who touched it have not made it.
    pub(crate) fn actors_of(&self, inode: &Inode, cause: Cause) -> Actors {
        let has_unknown_writer = inode.edits().has_unknown_writer.swap(false, Ordering::AcqRel);
        let mut dirty = self.dirty.lock();
        let Some((_, authors)) = dirty.get_mut(&inode.id).filter(|_| cause != Cause::Foreign) else {
            return Actors::default();
        };

        if has_unknown_writer {
            authors.add(&authors.possible.clone());
        }
        authors.actors.clone()
    }
}
