//! Decides during the replay which document a file belongs to. Names play no part, because they may be encrypted.
//!
//! A rename keeps the document. A *young* file, which was written within the last minute, continues the document whose name it takes:
//!
//! - if it is renamed over the old file, as by LibreOffice and rsync;
//! - if the old file was renamed to a backup, which is removed within that minute, as by Word and vim;
//! - if the old file was removed at the moment of the save, as by git.
//!
//! A file that is moved in from another folder is no save, unless it has a temporary name or comes from a subfolder, as with rsync's
//! `--temp-dir` and `--delay-updates`.
//!
//! A removed document also comes back with its last content. Any other file begins a new document. A file that is renamed over another
//! and then back was a mistake, and no save.

use super::StoreResult;
use super::documents::{Event, EventKind};
use super::replay::{Name, Replay, Step};
use super::rows::{Found, Tag, inverted};
use crate::codec::{TreePath, encode};
use crate::state::{DirectoryId, Entry, Leaf};
use crate::transaction::Evidence;

/// The longest time that a save takes.
pub(super) const SAVE_US: u64 = 60_000_000;
/// The longest time between two system calls of one save.
const INSTANT_US: u64 = 1_000_000;
/// A temporary file has fewer events.
const MAX_YOUNG_EVENTS: usize = 256;
/// A directory that is removed and made again this often still finds its former documents.
const MAX_PREDECESSORS: usize = 4;
/// A long encrypted name begins with a directory of its own, its *carrier*, whose name has this length and ends with `~`.
const CARRIER_BYTES: usize = 251;

/// The files that one change moves, and the entries that leave the tree with it.
pub(super) struct Departures {
    pub(super) moved: Vec<Found>,
    pub(super) left: Vec<Found>,
}

fn event(step: &Step, document: u64, kind: EventKind, (directory, name): &Name) -> Event {
    Event {
        document,
        index: step.index,
        time_us: step.own_time_us,
        kind,
        directory: *directory,
        name: name.clone(),
        is_finished: false,
    }
}

fn name_of(found: &Found) -> Name {
    (found.directory, found.name.clone())
}

impl Replay<'_> {
    /// Note what a change does to documents. Call this before its entries are set.
    pub(super) fn follow_documents(
        &mut self,
        step: &Step,
        entries: &[(Name, Option<Entry>)],
        Departures { moved, mut left }: Departures,
    ) -> StoreResult<()> {
        // An exchange changes the rows by which its second file would be recognised.
        let mut sources: Vec<(Found, u64)> = Vec::new();
        for found in moved {
            let document = self.document_or_new(step, &found)?;
            sources.push((found, document));
        }

        for (name, entry) in entries {
            let Some(entry) = entry else { continue };
            let Some(leaf) = entry.leaf() else {
                self.link_directory(name, entry)?;
                continue;
            };

            let replaced = left.extract_if(.., |old| name_of(old) == *name && !old.entry.is_directory()).next();
            match sources.iter().find(|(found, _)| found.entry.content_txid() == entry.content_txid()) {
                Some((from, document)) => {
                    self.note_former(from, *document);
                    let document = self.split_if_mistake(from, *document, name)?;
                    self.note_handover(step, from.directory, name.0)?;
                    self.moved_in(event(step, document, EventKind::Moved, name), (step, from), replaced, leaf)?;
                }
                None => self.written(step, name, replaced, leaf)?,
            }
        }

        let is_single = left.len() == 1;
        for found in left {
            match found.entry.directory_id() {
                Some(id) => {
                    self.rows.set(self.rows.key(Tag::FormerDirectory, &[&found.directory.0, &found.name]), &id);
                    self.end_handover(step, &id)?;
                }
                None => self.removed(step, &found, is_single)?,
            }
        }
        Ok(())
    }

    /// An erasure hides what has become of a file. Its document continues with the next file of this name, or of the name `to`.
    pub(super) fn lose_sight(&mut self, found: &Found, moved: Option<(&Step, &TreePath)>) -> StoreResult<()> {
        let Some(document) = self.rows.document_of(found)? else { return Ok(()) };
        self.note_former(found, document);

        let Some((step, (above, name))) = moved.and_then(|(step, to)| Some((step, to.split()?))) else { return Ok(()) };
        let directory = match self.trail(&above)?.pop() {
            Some((reached, parent)) if reached == above => parent.entry.directory_id(),
            _ => above.is_root().then_some(self.rows.bucket),
        };
        if let Some(directory) = directory {
            self.add_event(&event(step, document, EventKind::Moved, &(directory, name.to_vec())))?;
            self.rows.set(self.rows.key(Tag::FormerDocument, &[&directory.0, name]), &document);
        }
        Ok(())
    }

    /// A file whose transactions are all erased begins a document with its next change.
    fn document_or_new(&self, step: &Step, found: &Found) -> StoreResult<u64> {
        Ok(self.rows.document_of(found)?.unwrap_or(step.index))
    }

    fn note_former(&mut self, found: &Found, document: u64) {
        self.rows.set(self.rows.key(Tag::FormerDocument, &[&found.directory.0, &found.name]), &document);
    }

    fn add_event(&mut self, event: &Event) -> StoreResult<()> {
        self.rows.set(self.rows.event_key(event.document, event.index), event);
        self.name_document(event.index, event.document, event.document)
    }

    /// Let a transaction name the document `new`, instead of `old`.
    fn name_document(&mut self, index: u64, old: u64, new: u64) -> StoreResult<()> {
        let mut documents = self.rows.documents_at(index)?;
        documents.retain(|document| ![old, new].contains(document));
        documents.push(new);
        self.rows.set(self.rows.documents_key(index), &documents);
        Ok(())
    }

    fn removal_key(&self, removal: &Event) -> Vec<u8> {
        self.rows.key(Tag::Removal, &[&inverted(removal.index), &removal.document.to_be_bytes()])
    }

    /// The row of a name in a directory, or else in the removed directories that had its name before.
    fn former<T: borsh::BorshDeserialize>(&self, tag: Tag, (directory, name): &Name) -> StoreResult<Option<T>> {
        let mut directory: DirectoryId = *directory;
        for _ in 0..=MAX_PREDECESSORS {
            if let Some(former) = self.rows.get(&self.rows.key(tag, &[&directory.0, name]))? {
                return Ok(Some(former));
            }
            match self.rows.get(&self.rows.key(Tag::Predecessor, &[&directory.0]))? {
                Some(earlier) => directory = earlier,
                None => break,
            }
        }
        Ok(None)
    }

    /// A restored folder is a new directory, but its files are the old documents.
    fn link_directory(&mut self, name: &Name, entry: &Entry) -> StoreResult<()> {
        if let Some(id) = entry.directory_id()
            && let Some(former) = self.former::<DirectoryId>(Tag::FormerDirectory, name)?
            && former != id
        {
            self.rows.set(self.rows.key(Tag::Predecessor, &[&id.0]), &former);
        }
        Ok(())
    }

    fn written(&mut self, step: &Step, name: &Name, replaced: Option<Found>, leaf: &Leaf) -> StoreResult<()> {
        let is_finished = leaf.evidence == Evidence::Lease && leaf.content.file().is_none_or(|(size, _)| size > 0);
        let Some(old) = replaced else {
            let created = Event { is_finished, ..event(step, step.index, EventKind::Created, name) };
            return self.arrived(created, leaf);
        };

        let is_same = old.entry.leaf().is_some_and(|old| old.content == leaf.content);
        let kind = if is_same { EventKind::Touched } else { EventKind::Saved };
        self.add_event(&Event { is_finished, ..event(step, self.document_or_new(step, &old)?, kind, name) })
    }

    fn moved_in(
        &mut self,
        moved: Event,
        (step, from): (&Step, &Found),
        replaced: Option<Found>,
        leaf: &Leaf,
    ) -> StoreResult<()> {
        let is_near = self.is_near(&from.directory, &moved.directory)?;
        let Some(old) = replaced else {
            return if is_near { self.arrived(moved, leaf) } else { self.add_event(&moved) };
        };

        if (is_near || from.name != moved.name)
            && let Some(document) = self.rows.document_of(&old)?
            && let Some(young) = self.events_if_young(moved.document, moved.time_us)?
        {
            return self.join(young, Event { kind: EventKind::Saved, ..moved }, document);
        }

        self.removed(step, &old, false)?;
        self.add_event(&moved)
    }

    /// If a file goes back to the name from which it has replaced a document, make two documents again. Returns that of the file.
    fn split_if_mistake(&mut self, from: &Found, document: u64, (directory, name): &Name) -> StoreResult<u64> {
        let events = self.rows.events(document, u64::MAX, 2, |_| true)?;
        let [save, written] = &events[..] else { return Ok(document) };
        if save.kind != EventKind::Saved || written.kind != EventKind::Temporary || !written.is_at(directory, name) {
            return Ok(document);
        }

        // The backup of a save has had another content.
        let had = self.rows.child(written.index + 1, directory, name)?;
        if had.is_none_or(|had| had.entry.content_txid() != from.entry.content_txid()) {
            return Ok(document);
        }

        let is_own = |event: &Event| event.kind == EventKind::Temporary && event.is_at(directory, name);
        let mut own = self.rows.events(document, save.index, MAX_YOUNG_EVENTS, |_| true)?;
        own.truncate(own.iter().take_while(|event| is_own(event)).count());
        let young = own.last().map_or(written.index, |first| first.index);
        for event in own {
            let kind = if event.index == young { EventKind::Created } else { EventKind::Saved };
            self.rows.write(self.rows.event_key(document, event.index), None);
            self.name_document(event.index, document, young)?;
            self.rows.set(self.rows.event_key(young, event.index), &Event { document: young, kind, ..event });
        }

        let removal = Event { kind: EventKind::Removed, ..save.clone() };
        self.rows.set(self.removal_key(&removal), &removal);
        self.add_event(&removal)?;
        self.add_event(&Event { document: young, kind: EventKind::Moved, ..save.clone() })?;
        Ok(young)
    }

    /// A file has come to a free name.
    fn arrived(&mut self, arrival: Event, leaf: &Leaf) -> StoreResult<()> {
        let former = self.former::<u64>(Tag::FormerDocument, &(arrival.directory, arrival.name.clone()))?;
        if let Some(former) = former.filter(|former| *former != arrival.document)
            && let Some(young) = self.events_if_young(arrival.document, arrival.time_us)?
            && let Some(kind) = self.take_up(former, &arrival, leaf)?
        {
            return self.join(young, Event { kind, ..arrival }, former);
        }
        self.add_event(&arrival)
    }

    /// If a young file continues the document that had its name, return what its arrival means for that one.
    fn take_up(&mut self, former: u64, arrival: &Event, leaf: &Leaf) -> StoreResult<Option<EventKind>> {
        let events = self.rows.last_events(former, u64::MAX, 3)?;
        let Some(last) = events.first() else { return Ok(None) };
        if last.kind != EventKind::Removed {
            // It lives elsewhere, unless an erasure has hidden its last entry here.
            return Ok(last.is_at(&arrival.directory, &arrival.name).then_some(EventKind::Saved));
        }

        // `sync` ends a block, so what a script removes and writes on both sides of it stays apart.
        let is_in_block = self.block_of(arrival.index)?.header.first_index <= last.index;
        let latest_us = last.time_us.saturating_add(if is_in_block { INSTANT_US } else { 0 });
        let written_us = u64::try_from(leaf.mtime_ns / 1000).unwrap_or(0);
        let is_soon = arrival.time_us.abs_diff(last.time_us) <= SAVE_US;

        if let [removal, backup, before] = &events[..]
            && is_soon
            && self.is_backup(removal, backup, before)?
            && self.has_one_name(before, arrival)?
            // A put is recorded when its file has rested, so the removal of the backup may come first in the log.
            && written_us <= latest_us
        {
            self.make_temporary(&[removal, backup]);
            return Ok(Some(EventKind::Saved));
        }

        let removed = self.rows.child(last.index, &last.directory, &last.name)?;
        let same = removed.as_ref().and_then(|removed| removed.entry.leaf()).filter(|old| old.content == leaf.content);
        // A restore keeps the time, and the copy of a template does not.
        let is_restored = same.is_some_and(|old| old.mtime_ns == leaf.mtime_ns);
        let has_its_name = last.name == arrival.name;

        let is_written_then = (last.time_us.saturating_sub(SAVE_US)..=latest_us).contains(&written_us);
        if has_its_name && is_soon && is_written_then && !is_restored {
            self.make_temporary(&[last]);
            return Ok(Some(EventKind::Saved));
        }

        // A trash may have given it another name.
        let has_bytes = leaf.content.file().is_some_and(|(size, _)| size > 0);
        if same.is_none() || !has_its_name && !has_bytes {
            return Ok(None);
        }
        if is_restored {
            self.note_restored(arrival.index, last.directory, arrival.directory)?;
        }
        self.rows.write(self.removal_key(last), None);
        Ok(Some(EventKind::Created))
    }

    /// `is_named` is false for the files in a directory that is removed as a whole, because there may be millions.
    fn removed(&mut self, step: &Step, found: &Found, is_named: bool) -> StoreResult<()> {
        // Two documents may end here, so this one cannot take the index of the transaction.
        let document = self.rows.document_of(found)?.unwrap_or(found.index);
        let removal = event(step, document, EventKind::Removed, &name_of(found));
        self.note_former(found, document);
        self.rows.set(self.removal_key(&removal), &removal);
        self.rows.set(self.rows.event_key(document, step.index), &removal);
        if is_named || step.is_move {
            self.name_document(step.index, document, document)?;
        }

        if is_named { self.end_backup(&removal) } else { Ok(()) }
    }

    /// If the removed file was the backup of a save, its document continues with the file that has its earlier name.
    fn end_backup(&mut self, removal: &Event) -> StoreResult<()> {
        let [backup, before] = &self.rows.last_events(removal.document, removal.index, 2)?[..] else { return Ok(()) };
        if !self.is_backup(removal, backup, before)? {
            return Ok(());
        }

        // The directory of a long encrypted name is removed and created with its file.
        let directory = match self.carrier(&before.directory)? {
            Some((above, name)) => self.child(&above, &name)?.and_then(|carrier| carrier.entry.directory_id()),
            None => Some(before.directory),
        };
        let Some(directory) = directory else { return Ok(()) };
        let Some(successor) = self.child(&directory, &before.name)? else { return Ok(()) };
        let Some(document) = self.rows.document_of(&successor)? else { return Ok(()) };
        let Some(mut young) = self.events_if_young(document, removal.time_us)? else { return Ok(()) };
        let Some(at) = young.iter().rposition(|event| event.is_at(&directory, &before.name)) else {
            return Ok(());
        };

        self.make_temporary(&[removal, backup]);
        let arrival = young.remove(at);
        self.join(young, Event { kind: EventKind::Saved, ..arrival }, removal.document)
    }

    fn make_temporary(&mut self, events: &[&Event]) {
        for event in events {
            if event.kind == EventKind::Removed {
                self.rows.write(self.removal_key(event), None);
            }
            let temporary = Event { kind: EventKind::Temporary, ..(*event).clone() };
            self.rows.write(self.rows.event_key(event.document, event.index), Some(encode(&temporary)));
        }
    }

    /// The events of a document, if it may be the temporary file of a save. A long copy has earlier events, but no finished content.
    fn events_if_young(&self, document: u64, time_us: u64) -> StoreResult<Option<Vec<Event>>> {
        let events = self.rows.events(document, u64::MAX, MAX_YOUNG_EVENTS, |_| true)?;
        let is_recent = |event: &Event| event.time_us.abs_diff(time_us) <= SAVE_US;

        let is_young = events.len() < MAX_YOUNG_EVENTS
            && events.first().is_none_or(is_recent)
            && events.iter().all(|event| is_recent(event) || !event.is_finished);
        Ok(is_young.then_some(events))
    }

    /// Give the events of a young file to `document`. Those before its `arrival` at the name of that document become temporary.
    fn join(&mut self, young: Vec<Event>, arrival: Event, document: u64) -> StoreResult<()> {
        let arrived = arrival.index;
        for event in young.into_iter().chain([arrival]) {
            let kind = if event.index < arrived { EventKind::Temporary } else { event.kind };
            self.rows.write(self.rows.event_key(event.document, event.index), None);
            self.name_document(event.index, event.document, document)?;
            self.rows.set(self.rows.event_key(document, event.index), &Event { document, kind, ..event });
        }
        Ok(())
    }

    /// Whether a document was renamed within its folder or into a subfolder, as on macOS, and removed soon afterwards.
    fn is_backup(&self, removal: &Event, backup: &Event, before: &Event) -> StoreResult<bool> {
        if backup.kind != EventKind::Moved || removal.time_us.abs_diff(backup.time_us) > SAVE_US {
            return Ok(false);
        }
        self.is_near(&backup.directory, &before.directory)
    }

    pub(super) fn place(&self, directory: &DirectoryId) -> StoreResult<Option<Name>> {
        let row = self.rows.last::<Name>(&self.rows.key(Tag::Place, &[&directory.0]), u64::MAX)?;
        Ok(row.map(|(_, place)| place))
    }

    /// Whether a move stays in its folder, or goes to the one above.
    fn is_near(&self, from: &DirectoryId, to: &DirectoryId) -> StoreResult<bool> {
        if from == to {
            return Ok(true);
        }

        let from = self.folder(from)?;
        let to = self.folder(to)?;
        match self.place(&from)? {
            Some((above, _)) if from != to => Ok(self.folder(&above)? == to),
            _ => Ok(from == to),
        }
    }

    /// The place of a directory, if it is a carrier.
    fn carrier(&self, directory: &DirectoryId) -> StoreResult<Option<Name>> {
        Ok(self.place(directory)?.filter(|(_, name)| name.len() == CARRIER_BYTES && name.ends_with(b"~")))
    }

    /// The directory in which its owner sees the files of this one.
    fn folder(&self, directory: &DirectoryId) -> StoreResult<DirectoryId> {
        Ok(self.carrier(directory)?.map_or(*directory, |(above, _)| above))
    }

    fn has_one_name(&self, one: &Event, other: &Event) -> StoreResult<bool> {
        if one.name != other.name || one.directory == other.directory {
            return Ok(one.name == other.name);
        }
        let carrier = self.carrier(&one.directory)?;
        Ok(carrier.is_some() && carrier == self.carrier(&other.directory)?)
    }
}
