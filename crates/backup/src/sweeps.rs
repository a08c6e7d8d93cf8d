//! Begins a round: lets the packs of the store follow erasures, deleted buckets and `--keep`.

use crate::journal::{Journal, write};
use crate::round;
use wizefs_api::ErrorBody;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_ledger::{BucketId, Row};
use wizefs_storage::versions::outflow::{Outflow, Uploader};
use wizefs_storage::versions::store_sweep::Consent;
use wizefs_stores::notes::{self, Erased};
use wizefs_stores::waiting::{Reason, Waiting};

/// Uploads the packs that a sweep rewrites. A full store takes none, and needs the sweep most.
struct Relief<'j, 'a>(&'j mut Journal<'a>);

impl Uploader for Relief<'_, '_> {
    fn expect_running(&self) -> Result<()> {
        self.0.expect_running()
    }

    fn connect(&mut self) -> Result<()> {
        self.0.expect_there()
    }

    fn upload(&mut self) -> Result<()> {
        round::upload_packs(self.0).or_else(|error| if error.kind == Kind::NoSpace { Ok(()) } else { Err(error) })
    }
}

impl Journal<'_> {
    /// Do work that fills the outbox. The inner error is that of one bucket, and does not end the round.
    pub(super) fn flowing<T>(&mut self, work: impl FnOnce(&mut Outflow<'_>) -> Result<T>) -> Result<Result<T>> {
        let stop = self.stop.clone();
        let mut relief = Relief(self);
        let mut outflow = Outflow::new(&mut relief, &stop);
        let done = work(&mut outflow);
        outflow.expect_flowing().map(|()| done)
    }

    /// If the store was away: ask whether it is back, and note which erasures it has missed.
    fn note_return(&mut self) -> Result<()> {
        let Some(since_us) = self.backup.health()?.away_since_us else { return Ok(()) };
        if let Err(error) = self.expect_there() {
            if error.kind == Kind::Unreachable {
                return Err(error);
            }
            // It is there, so this error must not pass for its absence.
            self.end_absence(since_us)?;
            return Err(error);
        }
        self.end_absence(since_us)
    }

    fn end_absence(&self, since_us: u64) -> Result<()> {
        if self.backup.leave().is_some() {
            let remote = self.backup.remote();
            if remote.leaving()?.is_empty() {
                self.backup.change_health(|health| health.returned_at = self.position.next.checked_sub(1))?;
            }
            for id in Erased::buckets(self.ledger(), self.backup.slot)? {
                let of_bucket = Erased::all(self.ledger(), self.backup.slot, Some(&id))?;
                remote.resume_notice(&id, since_us, of_bucket.iter().any(|(_, note)| !note.was_away))?;
            }

            let notes = Erased::all(self.ledger(), self.backup.slot, None)?;
            let missed = |(key, note): (Vec<u8>, Erased)| (key, borsh::to_vec(&Erased { was_away: true, ..note }).ok());
            write(self.ledger(), &Vec::from_iter(notes.into_iter().map(missed)))?;
        }
        // Readers need not wait until its last failure is forgotten.
        self.backup.remote().reconnect();
        self.backup.change_health(|health| (health.away_since_us, health.failure) = (None, None))
    }

    /// A bucket whose sweep fails is a problem, and is sent all the same.
    pub(super) fn sweep(&mut self, consent: &dyn Fn(&BucketId) -> Consent) -> Result<()> {
        let (backup, remote) = (self.backup, self.backup.remote());
        notes::distribute(&backup.offsite.root, self.ledger())?;
        let all = remote.all()?;
        all.values().try_for_each(|packs| packs.evict_all())?;
        self.note_return()?;

        let mut failure: Option<Error> = None;
        for (id, packs) in all {
            if !backup.offsite.versions.has_versions(&id) {
                if packs.bytes() > 0 {
                    // Its 30 days begin only now.
                    self.expect_there()?;
                }
                self.follow_deletion(&id, consent(&id))?;
            } else if !remote.has_suspects(Some(&id))? {
                let erased = self.follow_erasures(&id, consent(&id))?;
                let expired = self.expire(&id)?;
                failure = failure.or(erased.and(expired).err());
            }
        }
        self.forget_erasures_of_deleted()?;
        backup.change_health(|health| health.unswept = failure.map(|error| ErrorBody::from(&error).error))
    }

    /// Erasures before the deletion of a bucket get their notice too, because they may have taken the names of its files.
    fn follow_deletion(&self, id: &BucketId, consent: Consent) -> Result<()> {
        let remote = self.backup.remote();
        let notes = Erased::all(self.ledger(), self.backup.slot, Some(id))?;
        let must_wait = notes.iter().any(|(_, note)| note.was_away) && remote.keeps_deleted(id, consent)?;
        if must_wait { Ok(()) } else { remote.give_up(id) }
    }

    /// The erasure of one file must not take the backup of a whole deleted bucket.
    fn forget_erasures_of_deleted(&self) -> Result<()> {
        let notes = Erased::buckets(self.ledger(), self.backup.slot)?;
        let announced = self.backup.remote().leaving()?;
        let is_done = |id: &&BucketId| {
            !self.backup.offsite.versions.has_versions(id) && announced.iter().all(|(waiting, _)| waiting != *id)
        };
        for id in notes.iter().filter(is_done) {
            let notes = Erased::all(self.ledger(), self.backup.slot, Some(id))?;
            write(self.ledger(), &Vec::from_iter(notes.into_iter().map(|(key, _)| (key, None))))?;
        }
        Ok(())
    }

    fn follow_erasures(&mut self, id: &BucketId, consent: Consent) -> Result<Result<()>> {
        let (backup, remote) = (self.backup, self.backup.remote());
        let notes = Erased::all(self.ledger(), backup.slot, Some(id))?;
        let (keys, notes): (Vec<Vec<u8>>, Vec<Erased>) = notes.into_iter().unzip();
        if notes.is_empty() {
            return Ok(Ok(()));
        }
        match self.flowing(|outflow| remote.erase(id, &notes, consent, outflow))? {
            Ok(true) => {}
            unfinished => return Ok(unfinished.map(drop)),
        }

        // A lost pack has not been rewritten, so it may be the only copy of other files.
        backup.retire_removed(Reason::Removed, Some(id))?;
        let mut former = backup.waiting()?;
        former.retain(|_, it| it.bucket() == Some(*id) && !it.reason.is_due() && !it.reason.is_lost());
        backup.set_waiting(former.into_iter().map(|(name, old)| (name, Waiting { reason: Reason::Erased, ..old })))?;
        // Only a base can take the rows of a pack that stays.
        if remote.doubted()?.iter().any(|pack| pack.bucket == *id) {
            self.request_base()?;
        }
        write(self.ledger(), &keys.into_iter().map(|key| (key, None)).collect::<Vec<Row>>()).map(Ok)
    }

    fn expire(&mut self, id: &BucketId) -> Result<Result<()>> {
        let (backup, keep) = (self.backup, self.backup.settings()?.keep);
        // The sweep would take the erased contents along.
        if !Erased::all(self.ledger(), backup.slot, Some(id))?.is_empty() {
            return Ok(Ok(()));
        }
        match self.flowing(|outflow| backup.remote().tend(id, keep, outflow))? {
            Ok(true) => backup.retire_removed(Reason::Replaced, Some(id)).map(Ok),
            unchanged => Ok(unchanged.map(drop)),
        }
    }
}
