//! Stores present contents that are not kept: those of an older bucket, those from a time without room, and damaged ones.

use super::job::{Effort, Job};
use super::room::{LARGE_BYTES, Needed, RESERVE, RETRY, SWEPT, percent};
use super::second_copies::{Origin, Overwrites};
use super::tally::{Class, Obstacle, Unkept, Update};
use crate::error::{Kind, Result};
use crate::node::errors;
use crate::node::files::stored::StoredFiles;
use crate::peer::Wanted;
use std::cell::OnceCell;
use std::collections::HashMap;
use std::io::{self, Read};
use wizefs_fs::Verified;
use wizefs_ledger::Past;

/// With less room than this, no content is tried.
const LEAST_ROOM: u64 = 4096;
/// The percentage of the capacity up to which a new file is stored that has missed its pass. A sweep leaves a little less.
const FOR_NEW_FILES: u64 = SWEPT + 5;
/// That for the small ones among the files that a bucket has at its beginning.
const FOR_SMALL_FIRST_FILES: u64 = 65;
/// The tree is searched once for this many contents that were moved.
const MOVED_AT_ONCE: usize = 50_000;

/// A content whose reading shows as progress, and can be stopped.
pub(super) struct Watched<'a, R> {
    pub(super) job: &'a Job<'a>,
    pub(super) content: R,
}

impl<R: Read> Read for Watched<'_, R> {
    fn read(&mut self, bytes: &mut [u8]) -> io::Result<usize> {
        let count = self.content.read(bytes)?;
        self.job.advance(0, count as u64).map(|()| count).map_err(io::Error::other)
    }
}

struct Fill<'a> {
    job: &'a Job<'a>,
    effort: Effort,
    /// Why contents were not kept before.
    obstacle: Obstacle,
    update: Update<'a>,
    /// Contents that are not at the paths of their rows any more.
    moved: HashMap<[u8; 32], Vec<Unkept>>,
    /// The room that changes need.
    needed: Needed,
    past: OnceCell<Past>,
    /// A small content has fewer bytes.
    small_bytes: u64,
}

impl Job<'_> {
    /// Returns the room that more of them need.
    pub(super) fn fill(&self, effort: Effort) -> Result<Needed> {
        let update = Update::new(self);
        let mut fill = Fill {
            job: self,
            effort,
            obstacle: update.tally.obstacle,
            update,
            moved: HashMap::new(),
            needed: Needed::default(),
            past: OnceCell::new(),
            small_bytes: LARGE_BYTES.min(self.repository.space() / 100),
        };
        if fill.update.tally.unkept == 0 {
            return Ok(fill.needed);
        }
        if matches!(effort, Effort::Changes | Effort::All) {
            self.repository.unreadable.lock().clear();
        }

        // Large files must not take the room of the small ones that come after them in the log.
        let filled = [true, false].into_iter().try_for_each(|is_small| {
            [Class::Initial, Class::Change, Class::Unchanged]
                .into_iter()
                .try_for_each(|class| fill.class(class, is_small))
        });
        fill.update.write().and(filled).map(|()| fill.needed)
    }

    /// The bytes by which the packs may still grow. Those that an offsite store has make room for that.
    pub(super) fn room(&self, is_initial: bool) -> Result<u64> {
        Ok(self.repository.capacity(is_initial)?.saturating_sub(self.repository.packs.spread().unsent))
    }
}

/// How much room a content may take.
#[derive(Clone, Copy)]
struct Claim {
    /// The most bytes to which it may bring the packs.
    limit: u64,
    /// The bytes by which they may still grow for it.
    room: u64,
    origin: Origin,
}

impl Claim {
    /// Whether old versions give way to it.
    fn is_save(self) -> bool {
        self.origin != Origin::First
    }
}

impl Fill<'_> {
    /// Store the small contents of a class, or its other ones.
    fn class(&mut self, class: Class, is_small: bool) -> Result<()> {
        let mut from = 0;
        loop {
            let mut page = self.update.page(class, from)?;
            let Some(last) = page.last() else { return self.find_moved() };
            from = last.index + 1;

            // Those that were tried before may be many, so they are not looked at after each block.
            let is_tried =
                self.effort == Effort::Background && self.obstacle != Obstacle::None && !self.waits_for_store();
            let room = self.claim_of(class, Origin::First, is_small)?.room;
            if class != Class::Change && (self.effort == Effort::Changes || is_tried || room < LEAST_ROOM) {
                if !is_small && (page.iter().any(|row| row.size > room) || room < LEAST_ROOM) {
                    self.note_no_room(class)?;
                }
                return self.find_moved();
            }

            page.retain(|row| self.is_small(row) == is_small);
            page.into_iter().try_for_each(|row| self.one(row))?;
            if self.moved.len() >= MOVED_AT_ONCE {
                self.find_moved()?;
            }
        }
    }

    /// Whether room comes by itself, because an offsite store takes the packs.
    fn waits_for_store(&self) -> bool {
        self.job.repository.packs.has_store() && self.obstacle != Obstacle::Unreadable
    }

    fn is_small(&self, row: &Unkept) -> bool {
        row.size < self.small_bytes
    }

    fn claim_of(&self, class: Class, origin: Origin, is_small: bool) -> Result<Claim> {
        let repository = self.job.repository;
        let is_initial = class == Class::Initial;
        let capacity = repository.capacity(false)?;
        let without_reserve = repository.space() - percent(RESERVE, repository.space());

        let limit = match (class, origin) {
            _ if self.job.has_store() => repository.limit(is_initial),
            (Class::Initial, _) if is_small => percent(FOR_SMALL_FIRST_FILES, repository.space()),
            (Class::Initial, _) => repository.limit(true),
            (Class::Unchanged, _) => percent(SWEPT, capacity),
            (Class::Change, Origin::First) if is_small => without_reserve,
            (Class::Change, Origin::First) => percent(FOR_NEW_FILES, capacity),
            (Class::Change, Origin::Overwrite) if !is_small => without_reserve,
            (Class::Change, _) => repository.space(),
        };
        let room = limit.min(capacity).saturating_sub(repository.packs.spread().unsent);
        Ok(Claim { limit, room, origin })
    }

    fn claim(&self, row: &Unkept) -> Result<Claim> {
        let mut origin = Origin::First;
        if row.class == Class::Change && !self.job.has_store() {
            let past = self.past()?;
            origin = self.job.origin(past, row.index, self.job.recent_from(past)?)?.0;
        }
        self.claim_of(row.class, origin, self.is_small(row))
    }

    fn past(&self) -> Result<&Past> {
        match self.past.get() {
            Some(past) => Ok(past),
            None => self.job.past().map(|past| self.past.get_or_init(|| past)),
        }
    }

    fn note_no_room(&mut self, class: Class) -> Result<()> {
        let repository = self.job.repository;
        let is_initial = class == Class::Initial;
        self.update.tally.obstacle = match is_initial {
            _ if repository.capacity(is_initial)? < repository.limit(is_initial) => Obstacle::Disk,
            true => Obstacle::Half,
            false => Obstacle::Space,
        };
        Ok(())
    }

    /// A save asks for room. A new file waits until there is some, unless the shortage is that of the disk or may end by itself.
    fn wait_for_room(&mut self, row: Unkept, claim: Claim, may_ask: bool) -> Result<()> {
        self.note_no_room(row.class)?;
        if claim.is_save() && may_ask && row.growth <= claim.limit.min(self.job.repository.capacity(false)?) {
            let bytes = row.growth.max(LEAST_ROOM);
            let capacity = self.job.repository.capacity(false)?;
            self.needed.add(bytes, Overwrites::of(claim.origin, row.size, bytes));
            self.needed.barred = self.needed.barred.max(capacity.saturating_sub(claim.limit));

            let put = self.job.ledger.transaction_at(row.index).map_err(errors::ledger)?;
            let clock = self.job.clock();
            let has_paused = clock.is_after_pause(self.job.repository.opened_us);
            self.needed.is_after_pause |= has_paused && put.is_some_and(|put| clock.is_after_pause(put.time_us));
        }

        // The next sweep may make room for a small file.
        let is_sweep_due = self.is_small(&row) && self.job.has_grown(self.job.repository.capacity(false)?);
        let is_lasting = !self.job.is_shortage_new() && !self.job.has_store() && !is_sweep_due;
        if row.class == Class::Change && !claim.is_save() && is_lasting {
            return self.update.set(Unkept { class: Class::Unchanged, ..row });
        }
        if may_ask { self.update.set(row) } else { Ok(()) }
    }

    fn one(&mut self, row: Unkept) -> Result<()> {
        let job = self.job;
        job.advance(0, 0)?;
        if job.is_kept(row.size, &row.blake3)? {
            return self.update.remove(row.index).map(drop);
        }
        let claim = self.claim(&row)?;
        if job.must_wait(&row, claim.is_save() || self.is_small(&row))? {
            self.update.tally.obstacle = Obstacle::Busy;
            return Ok(());
        }

        let needed = if job.repository.packs.has_store() { LEAST_ROOM } else { row.growth.max(LEAST_ROOM) };
        let is_measured = row.growth > 0 || !claim.is_save();
        if needed > claim.room && is_measured {
            // Old versions may have lost their protection since.
            let is_due = job.repository.swept_in_vain.lock().is_none_or(|time| time.elapsed() > RETRY);
            let may_ask = is_due && self.effort == Effort::Periodic || self.effort == Effort::All;
            return self.wait_for_room(row, claim, may_ask && claim.is_save());
        }
        if job.repository.unreadable.lock().contains(&row.index) {
            return Ok(());
        }
        let entry = job.ledger.entry(&job.bucket.id, &row.path).map_err(errors::ledger)?;
        if entry.and_then(|entry| entry.hashed()) == Some((row.size, row.blake3)) {
            return self.store(row);
        }
        self.moved.entry(row.blake3).or_default().push(row);
        Ok(())
    }

    fn find_moved(&mut self) -> Result<()> {
        let job = self.job;
        let mut moved = std::mem::take(&mut self.moved);
        if moved.is_empty() {
            return Ok(());
        }
        job.each_present(&job.past()?, self.update.tally.followed, &mut |present| {
            moved.remove(&present.blake3).into_iter().flatten().try_for_each(|row| {
                let row = Unkept { path: present.path.clone(), ..row };
                self.update.set(row.clone()).and_then(|()| self.store(row))
            })
        })?;
        // The others are replaced key files, and puts that came too late to take effect.
        let followed = self.update.tally.followed;
        let mut gone = moved.into_values().flatten().filter(|row| row.index < followed);
        gone.try_for_each(|row| self.update.remove(row.index).map(drop))
    }

    fn store(&mut self, row: Unkept) -> Result<()> {
        let job = self.job;
        let wanted = Wanted { size: row.size, blake3: row.blake3 };
        let path = crate::name::bucket_path(row.path.as_bytes())?;
        let claim = self.claim(&row)?;
        let stored = StoredFiles::of(job.node, &job.bucket)
            .and_then(|files| self.store_from(&files.open(&path, wanted).map_err(errors::fs)?, &row, claim));
        job.advance(1, 0)?;
        match stored {
            Ok(None) => self.update.remove(row.index).map(drop),
            Ok(Some(growth)) => self.wait_for_room(Unkept { growth, ..row }, claim, true),
            Err(error) if error.kind == Kind::NoSpace => self.note_no_room(row.class),
            Err(error) => {
                tracing::debug!(bucket = %job.name, %path, %error, "not kept yet");
                job.repository.unreadable.lock().insert(row.index);
                self.update.tally.obstacle = Obstacle::Unreadable;
                Ok(())
            }
        }
    }

    /// Returns the room that the content needs, if there is less. Half a content would only take the room of others, unless an offsite
    /// store takes it. The next try then continues.
    fn store_from(&self, content: &Verified, row: &Unkept, claim: Claim) -> Result<Option<u64>> {
        let job = self.job;
        let packs = &job.repository.packs;
        let room = claim.room;
        if row.size + row.size / 128 + LEAST_ROOM > room && !packs.has_store() {
            let most = if claim.is_save() { job.repository.capacity(false)? } else { room };
            let growth = packs.growth(&mut Watched { job, content: content.reader() }, most).map_err(errors::fs)?;
            if growth > room {
                return Ok(Some(growth));
            }
        }
        let stored = packs.store(&mut Watched { job, content: content.reader() }, claim.limit);
        stored.map(|()| None).map_err(errors::fs)
    }
}
