//! Stores present contents that are not kept: those of an older bucket, those from a time without room, and damaged ones.

use super::job::{Effort, Job};
use super::sweep::Needed;
use super::tally::{Obstacle, Unkept, Update};
use crate::error::{Kind, Result};
use crate::node::errors;
use crate::node::files::stored::StoredFiles;
use crate::peer::Wanted;
use std::collections::HashMap;
use std::io::{self, Read};
use std::time::Duration;
use wizefs_fs::Verified;

/// With less room than this, no content is tried.
const LEAST_ROOM: u64 = 4096;
/// The keeper asks for room again this long after a sweep could not make it.
const RETRY: Duration = Duration::from_secs(3600);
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
        };
        if fill.update.tally.unkept == 0 {
            return Ok(fill.needed);
        }
        if matches!(effort, Effort::Changes | Effort::All) {
            self.repository.unreadable.lock().clear();
        }
        let filled = fill.class(true).and_then(|()| fill.class(false));
        fill.update.write().and(filled).map(|()| fill.needed)
    }

    /// The bytes by which the packs may still grow. Those that an offsite store has make room for that.
    pub(super) fn room(&self, is_initial: bool) -> Result<u64> {
        Ok(self.repository.capacity(is_initial)?.saturating_sub(self.repository.packs.spread().unsent))
    }
}

impl Fill<'_> {
    /// Try the contents that the bucket had at its beginning, or the others.
    fn class(&mut self, is_initial: bool) -> Result<()> {
        let mut from = 0;
        loop {
            let page = self.update.page(is_initial, from)?;
            let Some(last) = page.last() else { return self.find_moved() };
            from = last.index + 1;
            if self.job.room(is_initial)? < LEAST_ROOM {
                self.note_no_room(is_initial)?;
                return self.find_moved();
            }
            // Those that were tried before may be many, so they are not looked at after each block.
            let is_tried =
                self.effort == Effort::Background && self.obstacle != Obstacle::None && !self.waits_for_store();
            if is_initial && (self.effort == Effort::Changes || is_tried) {
                let room = self.job.room(true)?;
                return if page.iter().any(|row| row.size > room) { self.note_no_room(true) } else { Ok(()) };
            }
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

    fn note_no_room(&mut self, is_initial: bool) -> Result<()> {
        let repository = self.job.repository;
        self.update.tally.obstacle = match is_initial {
            _ if repository.capacity(is_initial)? < repository.limit(is_initial) => Obstacle::Disk,
            true => Obstacle::Half,
            false => Obstacle::Space,
        };
        Ok(())
    }

    fn ask_for_room(&mut self, row: &Unkept) -> Result<()> {
        if !row.is_initial && row.growth <= self.job.repository.capacity(false)? {
            self.needed.add(row.growth);
        }
        Ok(())
    }

    fn one(&mut self, row: Unkept) -> Result<()> {
        let job = self.job;
        job.advance(0, 0)?;
        if job.is_kept(row.size, &row.blake3)? {
            return self.update.remove(row.index).map(drop);
        }
        let needed = if job.repository.packs.has_store() { LEAST_ROOM } else { row.growth };
        if needed > job.room(row.is_initial)? {
            // Old versions may have lost their protection since.
            let is_due = job.repository.swept_in_vain.lock().is_none_or(|time| time.elapsed() > RETRY);
            if is_due && self.effort == Effort::Periodic || self.effort == Effort::All {
                self.ask_for_room(&row)?;
            }
            return self.note_no_room(row.is_initial);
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
        let stored = StoredFiles::of(job.node, &job.bucket)
            .and_then(|files| self.store_from(&files.open(&path, wanted).map_err(errors::fs)?, &row));
        job.advance(1, 0)?;
        match stored {
            Ok(None) => self.update.remove(row.index).map(drop),
            Ok(Some(growth)) => {
                let row = Unkept { growth, ..row };
                self.ask_for_room(&row)?;
                self.note_no_room(row.is_initial)?;
                self.update.set(row)
            }
            Err(error) if error.kind == Kind::NoSpace => self.note_no_room(row.is_initial),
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
    fn store_from(&self, content: &Verified, row: &Unkept) -> Result<Option<u64>> {
        let job = self.job;
        let packs = &job.repository.packs;
        let room = job.room(row.is_initial)?;
        if row.size + row.size / 128 + LEAST_ROOM > room && !packs.has_store() {
            let most = if row.is_initial { room } else { job.repository.capacity(false)? };
            let growth = packs.growth(&mut Watched { job, content: content.reader() }, most).map_err(errors::fs)?;
            if growth > room {
                return Ok(Some(growth));
            }
        }
        let stored = packs.store(&mut Watched { job, content: content.reader() }, job.repository.limit(row.is_initial));
        stored.map(|()| None).map_err(errors::fs)
    }
}
