//! Collects who has taken part in a content until it is reported.

use super::Recorder;
use crate::actor::Actors;
use crate::change::Cause;
use crate::inode::Inode;
use std::sync::Arc;

impl Recorder {
    /// Those for whom this thread makes a change. What wizefs only finds is not their work.
    pub(crate) fn acting(&self, cause: Cause) -> Actors {
        let is_theirs = matches!(cause, Cause::Mount | Cause::Put);
        if is_theirs && self.stream.sink().records_actors() { Actors::current() } else { Actors::default() }
    }

    /// List `inode` as unreported, and add to its actors. Returns whether one of them joins earlier ones. Call this while
    /// `writing` is locked.
    pub(crate) fn add_actors(&self, inode: &Arc<Inode>, by: &Actors) -> bool {
        self.dirty.lock().entry(inode.id).or_insert_with(|| (inode.clone(), Actors::default())).1.add(by)
    }

    /// Replace the actors of an unreported content, and return them.
    pub(crate) fn replace_actors(&self, inode: &Inode, by: Actors) -> Actors {
        self.dirty.lock().get_mut(&inode.id).map(|(_, actors)| std::mem::replace(actors, by)).unwrap_or_default()
    }

    /// The actors of an unreported content. A foreign one has none, because those who touched it have not made it.
    pub(crate) fn actors_of(&self, inode: &Inode, cause: Cause) -> Actors {
        let actors = self.dirty.lock().get(&inode.id).map(|(_, actors)| actors.clone());
        actors.filter(|_| cause != Cause::Foreign).unwrap_or_default()
    }
}
