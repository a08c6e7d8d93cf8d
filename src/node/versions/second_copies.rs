//! Decides which present contents stay in full packs. The bucket has them too, so most of them are worth less than a replaced one.

use super::job::{Job, Present};
use super::room::{LARGE_BYTES, percent};
use super::tally::{Class, Unkept, Update};
use crate::clock::HOUR;
use crate::error::Result;
use crate::node::chain::marks::is_foreign;
use crate::node::errors;
use crate::node::files::stored::StoredFiles;
use crate::node::past::special_names::is_of_program;
use crate::peer::Wanted;
use std::cmp::Reverse;
use wizefs_fs::packs::{Scale, Sweep};
use wizefs_ledger::{Entry, EventKind, Past, TreePath};

/// Files that are not large keep their copies up to this percentage of the capacity, the old ones first,
const FOR_SMALL_FILES: u64 = 50;
/// and the smallest new files of any size up to this one.
const FOR_NEW_FILES: u64 = 12;
/// Overwrites of small files may push out the copies of other small files up to this percentage.
const FOR_OVERWRITES: u64 = 10;
/// Those of large files may push out copies only up to this one.
const FOR_LARGE_OVERWRITES: u64 = 2;
/// A document with more events has been changed.
const MAX_EVENTS: usize = 32;
/// Somebody is working on a document that has this many recent saves.
const SAVES_OF_WORK: usize = 3;

/// A present content that the packs have.
struct SecondCopy {
    path: TreePath,
    size: u64,
    blake3: [u8; 32],
    /// The place of its put in the log.
    index: u64,
    /// Whether that is within the bucket's number of days.
    is_new: bool,
    rank: Rank,
}

/// The most valuable copies come first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Rank {
    /// Of a small document that has been changed, or of a file in a repository.
    Changed,
    Small,
    LargeChanged,
    /// Of a large file that has never been changed.
    Bulk,
}

/// The present contents that have no mark yet.
pub(super) struct SecondCopies<'a> {
    job: &'a Job<'a>,
    sweep: &'a Sweep<'a>,
    capacity: u64,
    overwrites: Overwrites,
    /// Old ones by rank and size, and then new ones in the order of the log. So what a program writes comes after all that was there.
    rest: Vec<SecondCopy>,
}

/// How a present content has come to be.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Origin {
    /// Its document has never had another one.
    First,
    /// By a save that is not recent.
    OldSave,
    /// By a recent save of a document that was at rest before. An attack looks like this.
    Overwrite,
    /// By one of several recent saves.
    Work,
}

/// The bytes of contents that may be the first half of an attack, by the size of their files.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Overwrites {
    pub(super) large: u64,
    pub(super) small: u64,
}

impl Overwrites {
    /// For a content of this size, which adds these bytes to the packs.
    pub(super) fn of(origin: Origin, size: u64, bytes: u64) -> Overwrites {
        match origin {
            Origin::Overwrite if is_large(size) => Overwrites { large: bytes, small: 0 },
            Origin::Overwrite => Overwrites { large: 0, small: bytes },
            _ => Overwrites::default(),
        }
    }

    pub(super) fn and(self, other: Overwrites) -> Overwrites {
        Overwrites { large: self.large.saturating_add(other.large), small: self.small.saturating_add(other.small) }
    }
}

impl Job<'_> {
    /// The position from which a save is recent.
    pub(super) fn recent_from(&self, past: &Past) -> Result<u64> {
        self.first_of_days(past, self.repository.settings().days.max(1))
    }

    /// The origin of the present content that has the put at this place, and the place at which it was written.
    pub(super) fn origin(&self, past: &Past, put: u64, recent_from: u64) -> Result<(Origin, u64)> {
        let Some(event) = past.events_at(self.ledger, put).map_err(errors::ledger)?.pop() else {
            return Ok((Origin::First, put));
        };
        let events = past.events(self.ledger, event.document, past.end(), MAX_EVENTS).map_err(errors::ledger)?;

        let mut saves: Vec<u64> = Vec::new();
        for (at, save) in events.iter().enumerate().filter(|(_, event)| event.kind == EventKind::Saved) {
            // A long copy has several puts, of which only the last is finished.
            let has_earlier = events[at + 1..].iter().any(|earlier| {
                let is_long_ago = earlier.time_us.abs_diff(save.time_us) >= HOUR.as_secs() * 1_000_000;
                earlier.kind != EventKind::Temporary && (earlier.is_finished || is_long_ago)
            });
            if has_earlier || events.len() == MAX_EVENTS {
                saves.push(save.index);
            }
        }

        let origin = match saves.iter().filter(|save| **save >= recent_from).count() {
            0 if saves.is_empty() => Origin::First,
            0 => Origin::OldSave,
            1..SAVES_OF_WORK => Origin::Overwrite,
            _ => Origin::Work,
        };
        let written = events.iter().find(|event| matches!(event.kind, EventKind::Created | EventKind::Saved));
        Ok((origin, written.map_or(put, |event| event.index)))
    }

    /// Whether git or the like owns a file. It replaces its packs by itself, and each snapshot of the repository needs them.
    fn is_in_repository(&self, stored: &TreePath) -> Result<bool> {
        Ok(self.opened(stored)?.as_bytes().split(|byte| *byte == b'/').any(is_of_program))
    }

    /// The bytes of the second copies of large files that have never been changed.
    pub(super) fn bulk_bytes(&self, past: &Past) -> Result<u64> {
        let mut bytes: u64 = 0;
        self.each_present(past, past.end(), &mut |Present { path, entry, size, blake3 }| {
            if is_large(size) && self.is_kept(size, &blake3)? && !self.is_in_repository(path)? {
                let index = self.index_of(&entry.content_txid())?.unwrap_or_default();
                bytes += if self.origin(past, index, 0)?.0 == Origin::First { size } else { 0 };
            }
            Ok(())
        })?;
        Ok(bytes)
    }
}

fn is_large(size: u64) -> bool {
    size >= LARGE_BYTES
}

impl<'a> SecondCopies<'a> {
    /// Mark the contents of recent saves, and those that a repair needs. Returns the others.
    pub(super) fn mark_changed(job: &'a Job<'a>, sweep: &'a Sweep<'a>, past: &Past, capacity: u64) -> Result<Self> {
        let new_from = job.first_of_days(past, job.repository.settings().days)?;
        let recent_from = job.recent_from(past)?;
        let mut rest: Vec<SecondCopy> = Vec::new();
        let mut overwrites = Overwrites::default();

        job.each_present(past, past.end(), &mut |Present { path, entry, size, blake3 }| {
            for (size, blake3) in job.needed_for_repair(entry, path)? {
                sweep.mark(size, &blake3).map_err(errors::fs)?;
            }

            let index = job.index_of(&entry.content_txid())?.unwrap_or_default();
            let (origin, written) = job.origin(past, index, recent_from)?;
            if matches!(origin, Origin::Overwrite | Origin::Work) || is_foreign(entry) || job.is_key_file(path) {
                let before = sweep.chosen_bytes();
                sweep.mark(size, &blake3).map_err(errors::fs)?;
                let added = sweep.chosen_bytes().saturating_sub(before);
                overwrites = overwrites.and(Overwrites::of(origin, size, added));
                return Ok(());
            }

            let rank = match (origin, is_large(size)) {
                _ if job.is_in_repository(path)? => Rank::Changed,
                (Origin::First, true) => Rank::Bulk,
                (Origin::First, false) => Rank::Small,
                (_, true) => Rank::LargeChanged,
                (_, false) => Rank::Changed,
            };
            rest.push(SecondCopy { path: path.clone(), size, blake3, index, is_new: written >= new_from, rank });
            Ok(())
        })?;

        rest.sort_by_key(
            |copy| if copy.is_new { (true, Rank::Bulk, copy.index) } else { (false, copy.rank, copy.size) },
        );
        Ok(SecondCopies { job, sweep, capacity, overwrites, rest })
    }

    /// Mark those that are worth more than old versions, because the next save of such a file would have no earlier version.
    /// Documents with `deleted_bytes` were deleted recently.
    pub(super) fn mark_small(&mut self, deleted_bytes: u64) -> Result<()> {
        let limit = self.sweep.chosen_bytes() + percent(FOR_SMALL_FILES, self.capacity);
        self.mark(self.rest.iter().filter(|copy| !copy.is_new && copy.rank != Rank::Bulk), limit)?;

        let before = self.sweep.chosen_bytes();
        let mut new: Vec<&SecondCopy> = self.rest.iter().filter(|copy| copy.is_new).collect();
        new.sort_by_key(|copy| (copy.size, Reverse(copy.index)));
        self.mark(new.iter().copied(), before + percent(FOR_NEW_FILES, self.capacity))?;
        self.mark(new.into_iter().filter(|copy| copy.rank != Rank::Bulk), limit)?;

        // An attack can also write a new file, and delete the old one.
        self.overwrites.large += self.sweep.chosen_bytes().saturating_sub(before).min(deleted_bytes);
        Ok(())
    }

    /// The bytes of the marked and the `waiting` overwrites that must not push out second copies, whose files may be overwritten next.
    pub(super) fn excess(&self, past: &Past, waiting: Overwrites) -> Result<u64> {
        let Overwrites { large, small } = self.overwrites.and(waiting);
        let allowed = self.job.bulk_bytes(past)? + percent(FOR_OVERWRITES, self.capacity);
        let large = large.saturating_sub(percent(FOR_LARGE_OVERWRITES, self.capacity));
        Ok(large.saturating_add(small.saturating_sub(allowed)))
    }

    /// The bytes of the unmarked ones.
    pub(super) fn weight(&self, scale: &mut Scale<'_>) -> Result<u64> {
        let mut bytes = 0;
        for copy in &self.rest {
            bytes += scale.add(copy.size, &copy.blake3).map_err(errors::fs)?;
        }
        Ok(bytes)
    }

    /// Mark more of them, while all marks have at most `target` bytes.
    pub(super) fn mark_until(&mut self, target: u64) -> Result<()> {
        self.mark(&self.rest, target)
    }

    fn mark<'c>(&self, copies: impl IntoIterator<Item = &'c SecondCopy>, target: u64) -> Result<()> {
        for copy in copies {
            self.job.advance(0, 0)?;
            match self.sweep.cost(copy.size, &copy.blake3).map_err(errors::fs)? {
                Some(cost) if self.sweep.chosen_bytes() + cost > target => {}
                Some(_) => self.sweep.mark(copy.size, &copy.blake3).map_err(errors::fs)?,
                None => {}
            }
        }
        Ok(())
    }

    /// Note that the unmarked ones go, and return their number. One stays if it is not a second copy, because its file is damaged or
    /// changing.
    pub(super) fn give_up_rest(self) -> Result<u64> {
        let mut going: Vec<&SecondCopy> = Vec::new();
        for copy in &self.rest {
            if self.cost(copy)? > 0 {
                going.push(copy);
            }
        }
        if going.is_empty() {
            return Ok(0);
        }

        // If the files cannot be reached, all copies stay.
        let files = StoredFiles::of(self.job.node, &self.job.bucket).ok();
        for copy in &going {
            self.job.advance(1, copy.size)?;
            self.mark_unless(copy, files.as_ref().is_some_and(|files| is_intact(files, copy)))?;
        }

        // The reading may have taken long.
        self.job.drain()?;
        let mut update = Update::new(self.job);
        let mut count = 0;
        for copy in going {
            let entry = self.job.ledger.entry(&self.job.bucket.id, &copy.path).map_err(errors::ledger)?;
            let path = crate::name::bucket_path(copy.path.as_bytes())?;
            let is_at_rest = files.as_ref().is_some_and(|files| !files.is_changing(&path));
            self.mark_unless(
                copy,
                is_at_rest && entry.as_ref().and_then(Entry::hashed) == Some((copy.size, copy.blake3)),
            )?;

            let growth = self.cost(copy)?;
            if growth > 0 {
                let SecondCopy { index, size, blake3, .. } = *copy;
                update.set(Unkept { index, class: Class::Unchanged, size, blake3, path: copy.path.clone(), growth })?;
                count += 1;
            }
        }
        update.write().map(|()| count)
    }

    fn cost(&self, copy: &SecondCopy) -> Result<u64> {
        Ok(self.sweep.cost(copy.size, &copy.blake3).map_err(errors::fs)?.unwrap_or(0))
    }

    fn mark_unless(&self, copy: &SecondCopy, may_go: bool) -> Result<()> {
        if may_go { Ok(()) } else { self.sweep.mark(copy.size, &copy.blake3).map_err(errors::fs) }
    }
}

/// Whether the bucket's file has every byte of the content. A read error means no, so that the copy stays.
fn is_intact(files: &StoredFiles, copy: &SecondCopy) -> bool {
    let Ok(path) = crate::name::bucket_path(copy.path.as_bytes()) else { return false };
    files.open(&path, Wanted { size: copy.size, blake3: copy.blake3 }).and_then(|content| content.check()).is_ok()
}
