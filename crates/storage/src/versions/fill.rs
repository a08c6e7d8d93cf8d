//! Stores the repair copies that are missing: those of an older bucket, those from a time without room, and damaged ones.

use super::job::Job;
use super::tally::{Class, Unkept, Update};
use crate::buckets::stored::StoredFiles;
use crate::repositories::repository::Effort;
use crate::repositories::tally::Obstacle;
use std::collections::HashMap;
use std::io::{self, Read};
use std::ops::ControlFlow;
use wizefs_api::error::{Kind, Result};
use wizefs_fs::Verified;
use wizefs_fs::packs::SMALL_BYTES;
use wizefs_peer::Wanted;

/// With less room than this, no content is tried.
const LEAST_ROOM: u64 = 4096;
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
    update: Update<'a>,
    effort: Effort,
    /// Contents that are not at the paths of their rows any more.
    moved: HashMap<[u8; 32], Vec<Unkept>>,
    /// The most bytes to which the small file of a change may bring the packs, and any other. The others leave what a sweep has
    /// freed, or the next one would drop them again.
    limits: (u64, u64),
}

/// Count a round, and say whether it tries an unreadable file again. That may have arrived from another machine. The pauses double,
/// because a damaged file is read whole each time.
fn is_retried(rounds: &mut u32, effort: Effort) -> bool {
    if effort != Effort::Periodic {
        return false;
    }
    *rounds += 1;
    rounds.is_power_of_two()
}

impl Job<'_> {
    pub(super) fn fill(&self, effort: Effort) -> Result<()> {
        self.make_room_for_saves()?;
        let update = Update::new(self);
        if update.tally.unkept == 0 {
            return Ok(());
        }
        if matches!(effort, Effort::Changes | Effort::All) {
            self.repository.unreadable.lock().clear();
        }

        let (limit, allowance) = self.repository.limits();
        let limits = (limit.min(allowance.small_copies), limit.min(allowance.large_copies));
        let mut fill = Fill { job: self, update, effort, moved: HashMap::new(), limits };

        let mut filled = fill.class(Class::Save).and_then(|()| fill.class(Class::Change));
        if effort != Effort::Changes {
            filled = filled.and_then(|()| fill.class(Class::Earlier));
        }
        fill.update.write().and(filled)
    }

    /// Sweep if the bucket is just below its limit, and a save waits for its copy. Nothing else would make that room.
    fn make_room_for_saves(&self) -> Result<()> {
        let repository = self.repository;
        let update = Update::new(self);
        if update.tally.unkept == 0 || repository.stuck.lock().is_some() {
            return Ok(());
        }

        let (budget, exempt) = (repository.budget(), repository.usage().exempt());
        let (limit, target) = (budget.limit(exempt), budget.target(exempt));
        let sweep_would_help =
            |row: &Unkept| budget.bytes + row.size + LEAST_ROOM > limit && target + row.size + LEAST_ROOM <= limit;
        if update.page(Class::Save, None)?.first().is_some_and(sweep_would_help) {
            self.sweep_for_room()?;
            repository.apply_limits();
        }
        Ok(())
    }
}

impl Fill<'_> {
    /// Store the contents of a class, the smallest first, until one does not fit.
    fn class(&mut self, class: Class) -> Result<()> {
        let mut last: Option<Unkept> = None;
        loop {
            let page = self.update.page(class, last.as_ref())?;
            last = page.last().cloned();
            for row in page {
                if self.one(row)?.is_break() {
                    return self.find_moved();
                }
            }

            if last.is_none() {
                return self.find_moved();
            }
            if self.moved.len() >= MOVED_AT_ONCE {
                self.find_moved()?;
            }
        }
    }

    fn limit(&self, row: &Unkept) -> u64 {
        if row.class != Class::Earlier && row.size <= SMALL_BYTES { self.limits.0 } else { self.limits.1 }
    }

    /// The bytes by which the packs may still grow for a content.
    fn room(&self, limit: u64) -> Result<u64> {
        let packs = &self.job.repository.packs;
        Ok(packs.capacity(limit)?.saturating_sub(packs.spread().unsent))
    }

    fn note_no_room(&mut self, row: &Unkept) -> Result<ControlFlow<()>> {
        let fits_on_disk = row.size.max(LEAST_ROOM) <= self.room(u64::MAX)?;
        self.update.tally.obstacle = if fits_on_disk { Obstacle::Space } else { Obstacle::Disk };
        Ok(ControlFlow::Break(()))
    }

    fn one(&mut self, row: Unkept) -> Result<ControlFlow<()>> {
        let job = self.job;
        job.advance(0, 0)?;
        if job.is_here(row.size, &row.blake3)? {
            return self.update.remove(row.key()).map(|_| ControlFlow::Continue(()));
        }
        if job.repository.unreadable.lock().get_mut(&row.index).is_some_and(|rounds| !is_retried(rounds, self.effort)) {
            return Ok(ControlFlow::Continue(()));
        }
        if row.growth.max(LEAST_ROOM) > self.room(self.limit(&row))? {
            return self.note_no_room(&row);
        }

        let entry = job.ledger.entry(&job.bucket.id, &row.path)?;
        if entry.and_then(|entry| entry.hashed()) == Some((row.size, row.blake3)) {
            return self.store(row);
        }
        self.moved.entry(row.blake3).or_default().push(row);
        Ok(ControlFlow::Continue(()))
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
                self.update.set(row.clone()).and_then(|()| self.store(row).map(drop))
            })
        })?;
        // The others are replaced key files, and puts that came too late to take effect.
        let followed = self.update.tally.followed;
        let mut gone = moved.into_values().flatten().filter(|row| row.index < followed);
        gone.try_for_each(|row| self.update.remove(row.key()).map(drop))
    }

    fn store(&mut self, row: Unkept) -> Result<ControlFlow<()>> {
        let job = self.job;
        let wanted = Wanted { size: row.size, blake3: row.blake3 };
        let path = wizefs_api::name::bucket_path(row.path.as_bytes())?;
        let stored = StoredFiles::of(&job.versions.buckets, &job.bucket)
            .and_then(|files| self.store_from(&files.open(&path, wanted)?, &row));
        job.advance(1, 0)?;

        match stored {
            Ok(None) => drop(self.update.remove(row.key())?),
            Ok(Some(growth)) => {
                self.update.set(Unkept { growth, ..row.clone() })?;
                return self.note_no_room(&row);
            }
            Err(error) if error.kind == Kind::NoSpace => return self.note_no_room(&row),
            Err(error) => {
                tracing::debug!(bucket = %job.name, %path, %error, "not kept yet");
                job.repository.unreadable.lock().entry(row.index).or_default();
                self.update.tally.obstacle = Obstacle::Unreadable;
            }
        }
        Ok(ControlFlow::Continue(()))
    }

    /// Returns the room that the content needs, if there is less. Half a content would only take the room of others.
    fn store_from(&self, content: &Verified, row: &Unkept) -> Result<Option<u64>> {
        let job = self.job;
        let packs = &job.repository.packs;
        let room = self.room(self.limit(row))?;
        if row.size + row.size / 128 + LEAST_ROOM > room {
            let growth = packs.growth(&mut Watched { job, content: content.reader() }, room)?;
            if growth > room {
                return Ok(Some(growth));
            }
        }
        let stored = packs.store(&mut Watched { job, content: content.reader() }, self.limit(row));
        Ok(stored.map(|()| None)?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_unreadable_file_is_tried_again_after_pauses_that_double() {
        let mut rounds = 0;
        assert!(!is_retried(&mut rounds, Effort::Background));
        assert_eq!(Vec::from_iter((1..20).filter(|_| is_retried(&mut rounds, Effort::Periodic))), [1, 2, 4, 8, 16]);
    }
}
