//! The contents of one store, for the rounds and checks that hold its lock.

use super::Versions;
use super::job::Job;
use super::outflow::Outflow;
use super::sender::{Intake, Sender};
use super::store_sweep::{Consent, Course, course, notice_of};
use crate::catalog::kept::KeptFolder;
use crate::repositories::Protection;
use crate::repositories::days::days_after;
use crate::repositories::replica::{self, Content, Leaving, Replica, Sent};
use crate::repositories::repository::Effort;
use crate::repositories::settings::Source;
use crate::version_rows::{self, Index};
use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::ops::ControlFlow;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use wizefs_api::clock::{DAY, age};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_api::{self as api, VersionsMode, now_us};
use wizefs_fs::error::FsResult;
use wizefs_fs::packs::{Import, Packs, Purpose};
use wizefs_ledger::{BucketId, Ledger, Row};
use wizefs_stores::format::{Changes, PackName, StoredPack};
use wizefs_stores::notes::Erased;
use wizefs_stores::rebuild::Contents;
use wizefs_stores::waiting::DAYS;
use wizefs_stores::{Slot, Stop, Table};

/// The versions, as far as they are about one store.
#[derive(Clone, Copy)]
pub struct Remote<'n> {
    pub(super) versions: &'n Versions,
    pub(super) slot: Slot,
}

impl Versions {
    pub fn remote(&self, slot: Slot) -> Remote<'_> {
        Remote { versions: self, slot }
    }

    /// Whether this machine has the versions of a bucket. Otherwise a store may have their only copy.
    pub fn has_versions(&self, id: &BucketId) -> bool {
        let id = self.bucket_of_packs(id);
        let has_folder = !matches!(self.catalog.versions_folder().join(id.to_string()).try_exists(), Ok(false));
        !self.is_erased(&id) && (has_folder || self.repositories.all().contains(&id))
    }

    /// The bucket to which the packs with this id belong. Those of its archive have another id.
    pub(super) fn bucket_of_packs(&self, id: &BucketId) -> BucketId {
        let is_archive = self.ledger.bucket(id).is_ok_and(|bucket| bucket.is_none());
        if is_archive { Versions::archive_packs_id(id) } else { *id }
    }

    /// Whether contents should be sent early, because a bucket may soon have to drop them.
    pub fn is_crowded(&self) -> bool {
        self.repositories.open_repositories().iter().any(|repository| {
            let unsent = repository.unsent.load(Ordering::Relaxed);
            unsent > 0
                && repository.packs.capacity(repository.budget().space).is_ok_and(|capacity| unsent > capacity / 4)
        })
    }

    /// Let the buckets that keep nothing keep their present contents. Returns the names of those that are not deleted.
    pub fn keep_present(&self) -> Result<Vec<BucketName>> {
        let mut changed = Vec::new();
        for name in self.catalog.bucket_names() {
            let repository = self.repositories.repository(&self.repositories.named(&name)?)?;
            let (_turn, old) = (repository.turn(), repository.settings());
            let is_off = old.mode == VersionsMode::Off && !matches!(old.source, Source::Damaged(_));
            if is_off && self.protected_archive(&repository.id).is_none() {
                repository.keep_present()?;
                self.repositories.changed(&repository.id);
                changed.push(name);
            }
        }
        for id in KeptFolder::all(&self.root) {
            // A failure shows in what the store lacks.
            drop(self.tend(&id, Effort::Changes));
        }
        Ok(changed)
    }

    /// Do what the keeper would do after the last changes, because it may erase or fetch contents.
    pub fn catch_up(&self, name: &BucketName) {
        // A failure is a problem of the bucket.
        drop(self.repositories.named(name).and_then(|id| self.tend(&id, Effort::Changes)));
    }

    /// The buckets whose packs are more than their space, so that they drop versions.
    pub fn overfull(&self) -> Vec<BucketName> {
        let is_overfull = |name: &BucketName| {
            let repository = self.repositories.named(name).and_then(|id| self.repositories.repository(&id));
            repository.is_ok_and(|repository| repository.packs.bytes() > repository.budget().space)
        };
        self.catalog.bucket_names().into_iter().filter(is_overfull).collect()
    }

    /// Let the keeper count the history of a bucket again, because a store has gained or lost versions.
    pub(super) fn recount_soon(&self, id: &BucketId) -> Result<()> {
        if self.repositories.mode(id) == VersionsMode::On {
            let row = (version_rows::key(id, version_rows::RECOUNT, &[]), Some(Vec::new()));
            self.ledger.write_local(&[row])?;
            self.repositories.changed(id);
        }
        Ok(())
    }
}

impl Remote<'_> {
    /// The row that says that a store has a pack, or has it no more.
    pub fn row(slot: Slot, pack: &PackName, stored: Option<&StoredPack>) -> Row {
        (slot.key(Table::Pack, &pack.to_key()), stored.and_then(|stored| borsh::to_vec(stored).ok()))
    }

    /// Give a ledger the index of all packs in a store. `former` has rows that no step has any more.
    pub fn import(ledger: &Arc<Ledger>, slot: Slot, contents: &Contents, former: Changes) -> Result<()> {
        let mut imports = BTreeMap::new();
        let mut rows: Vec<Row> = Vec::new();
        for id in contents.packs.keys().map(|pack| pack.bucket).collect::<BTreeSet<_>>() {
            let own = replica::sizes(contents.packs.iter().filter(|(pack, _)| pack.bucket == id));
            imports.insert(id, Import::new(Box::new(Index::of_store(ledger, slot, &id)), &own)?);
            rows.push(Sent::new().row(slot, &id)?);
        }
        for changes in std::iter::once(Ok(former)).chain(contents.changes()) {
            for (bucket, rows) in changes?.rows {
                imports.get_mut(&bucket).map_or(Ok(()), |import| import.add(&rows))?;
            }
        }
        imports.into_values().try_for_each(Import::finish)?;
        rows.extend(contents.packs.iter().map(|(pack, stored)| Remote::row(slot, pack, Some(stored))));
        Ok(ledger.write_local(&rows)?)
    }

    fn ledger(&self) -> &Arc<Ledger> {
        &self.versions.ledger
    }

    fn replica(&self, id: &BucketId) -> Result<Arc<Replica>> {
        self.versions.repositories.replica(self.slot, id)
    }

    /// The packs of one bucket.
    pub fn packs(&self, id: &BucketId) -> Result<Arc<Packs>> {
        Ok(Arc::clone(&self.replica(id)?.packs))
    }

    /// The packs of each bucket that has some here or in the store.
    pub fn all(&self) -> Result<BTreeMap<BucketId, Arc<Packs>>> {
        let mut ids = self.versions.repositories.all();
        for table in [Table::Pack, Table::Sent] {
            let prefix = self.slot.key(table, &[]);
            let mut from = Some(prefix.clone());
            // One row of each bucket is enough.
            while let Some(start) = from.take() {
                let scanned = self.ledger().local_scan_from(&prefix, &start, &mut |key, _| {
                    if let Some(id) = key[prefix.len()..].first_chunk() {
                        ids.insert(wizefs_ledger::Hash(*id));
                        from = Some([&prefix[..], id, &[u8::MAX]].concat());
                    }
                    ControlFlow::Break(())
                });
                scanned?;
            }
        }
        ids.into_iter().map(|id| Ok((id, self.packs(&id)?))).collect()
    }

    /// All packs that its steps name.
    pub fn stored(&self) -> Result<BTreeMap<PackName, StoredPack>> {
        replica::stored(self.ledger(), self.slot, None)
    }

    /// Use the settings, the key and the rows that the store has now.
    pub fn reload(&self) -> Result<()> {
        self.versions.repositories.reload_store(self.slot);
        self.versions.repositories.all().iter().try_for_each(|id| self.versions.recount_soon(id))
    }

    /// Use the address and the key that the store has now.
    pub fn reconnect(&self) {
        self.versions.repositories.stores.fetchers[self.slot.number()].reset();
    }

    /// The bytes that have come from the store since the node started.
    pub fn fetched_bytes(&self) -> u64 {
        self.versions.repositories.stores.fetchers[self.slot.number()].bytes.load(Ordering::Relaxed)
    }

    /// Why the store as a whole could not be used when it last failed to give a pack.
    pub fn failure(&self) -> Option<Error> {
        self.versions.repositories.stores.fetchers[self.slot.number()].failure()
    }

    /// The bytes of the packs that it has, and about how many of them this machine lacks.
    pub fn bytes(&self) -> Result<(u64, u64)> {
        let (mut all, mut only_there) = (0, 0);
        for (id, packs) in self.all()? {
            let sent = packs.bytes().saturating_sub(packs.spread().unsent);
            all += sent;
            only_there += sent.saturating_sub(self.versions.repositories.repository(&id)?.packs.bytes());
        }
        Ok((all, only_there))
    }

    /// The bytes of the versions that it lacks, and another store has.
    pub fn bytes_elsewhere(&self) -> Result<u64> {
        self.all()?.keys().map(|id| Ok(self.replica(id)?.sent().elsewhere)).sum()
    }

    /// Do some work on a bucket that this machine has, without its turn. `None` for any other id.
    fn with_job<T>(
        &self,
        id: &BucketId,
        stop: &Stop,
        work: impl FnOnce(&Job<'_>, &Replica) -> Result<T>,
    ) -> Result<Option<T>> {
        if self.ledger().bucket(id)?.is_none() || !self.versions.has_versions(id) {
            return Ok(None);
        }
        let (repository, replica) = (self.versions.repositories.repository(id)?, self.replica(id)?);
        let watch = |_: api::Progress| if stop() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) };
        work(&Job::beside_others(self.versions, &repository, &watch)?, &replica).map(Some)
    }

    /// Add all final contents that it lacks. The failure of a bucket shows in what the store lacks.
    pub fn send(&self, keep: Option<u32>, outflow: &mut Outflow<'_>) -> Result<()> {
        for id in self.versions.repositories.all() {
            let sent = self.with_job(&id, &Stop::clone(&outflow.stop), |job, replica| {
                job.repository.unsent.store(0, Ordering::Relaxed);
                job.versions.send_archive(job, self.slot, outflow)?;
                if job.repository.settings().mode == VersionsMode::Off {
                    return Ok(());
                }
                if job.versions.catalog.is_copy(&id)? {
                    // A long job leaves the copy behind, which is reported.
                    let counting = Job::begin_if_free(self.versions, job.repository, job.watch)?;
                    if let Some(mut counting) = counting {
                        counting.ends_with_node = false;
                        counting.count()?;
                    }
                }
                replica.packs.set_short_packs(job.has_letters());
                replica.mark_as_begun()?;
                Sender::run(Intake::new(job, replica, outflow), keep)
            });
            outflow.expect_flowing()?;
            *self.replica(&id)?.failure.lock() = sent.err().map(|error| error.message);
        }
        Ok(())
    }

    /// While it is away: put the versions that only other stores have into its outbox.
    pub fn carry(&self, keep: Option<u32>, outflow: &mut Outflow<'_>) -> Result<()> {
        for id in self.versions.repositories.all() {
            self.with_job(&id, &Stop::clone(&outflow.stop), |job, replica| {
                if replica.sent().elsewhere == 0 || job.repository.settings().mode == VersionsMode::Off {
                    return Ok(());
                }
                replica.request_survey()?;
                let carried = Sender::carry(Intake::new(job, replica, outflow), keep);
                replica.packs.sync().map_err(Error::from).and(carried)
            })?;
        }
        Ok(())
    }

    /// Let the next round compare all buckets with the index, or those of which it lacks something.
    pub fn request_surveys(&self, only_lacking: bool) -> Result<()> {
        for id in self.all()?.keys() {
            let replica = self.replica(id)?;
            if !only_lacking || replica.sent().lacking > 0 || replica.sent().elsewhere > 0 {
                replica.request_survey()?;
            }
        }
        Ok(())
    }

    /// Follow the erasures of a bucket. Returns whether the packs have no byte of them any more.
    pub fn erase(&self, id: &BucketId, notes: &[Erased], consent: Consent, to: &mut Outflow<'_>) -> Result<bool> {
        let stop = Stop::clone(&to.stop);
        let erase = |job: &Job<'_>, replica: &Replica| job.erase_in_store(replica, notes, consent, to);
        Ok(self.with_job(id, &stop, erase)?.unwrap_or(false))
    }

    /// Once a day: bring the recent versions here that this machine lacks, and remove the expired ones. Returns whether any were.
    pub fn tend(&self, id: &BucketId, keep: Option<u32>, outflow: &mut Outflow<'_>) -> Result<bool> {
        if age(now_us(), self.replica(id)?.sent().tended_us) < DAY {
            return Ok(false);
        }
        let has_expired = self.with_job(id, &Stop::clone(&outflow.stop), |job, replica| {
            let has_expired = job.expire_in_store(replica, keep, outflow)?;
            if let Err(error) = job.retrieve_recent(replica) {
                job.advance(0, 0)?;
                // The store still has them, and the next day brings another try.
                tracing::info!(bucket = %job.name, %error, "versions are not fetched from an offsite store");
            }
            let sent = replica.sent();
            // What it lacks may have come from another store meanwhile.
            let is_surveyed = sent.is_surveyed && sent.elsewhere == 0;
            replica.save(&Sent { tended_us: now_us(), is_surveyed, ..sent }).map(|()| has_expired)
        })?;
        Ok(has_expired.unwrap_or(false))
    }

    /// Give up the packs of a bucket that this machine does not have any more.
    pub fn give_up(&self, id: &BucketId) -> Result<()> {
        let replica = self.replica(id)?;
        if replica.packs.bytes() > 0 {
            replica.packs.erase()?;
            replica.save(&Sent::new())?;
        } else if self.slot.has_rows(self.ledger(), Table::Pack, &id.0)? {
            return Ok(());
        } else if self.slot.has_rows(self.ledger(), Table::Sent, &id.0)? {
            self.ledger().write_local(&[(self.slot.key(Table::Sent, &id.0), None)])?;
        }
        self.versions.repositories.reload_replica(self.slot, id);
        Ok(())
    }

    /// After an absence, whose time does not count for a notice. New erasures need a new one.
    pub fn resume_notice(&self, id: &BucketId, away_since_us: u64, has_new_erasures: bool) -> Result<()> {
        if !self.all()?.contains_key(id) {
            return Ok(());
        }
        let replica = self.replica(id)?;
        let later =
            |notice: Leaving| Leaving { until_us: notice.until_us + now_us().saturating_sub(away_since_us), ..notice };
        let notice = replica.sent().notice.filter(|_| !has_new_erasures).map(later);
        replica.save(&Sent { notice, ..replica.sent() })
    }

    /// Announce the erasures that it has missed in a bucket which is deleted now. Returns whether their notice still runs.
    pub fn keeps_deleted(&self, id: &BucketId, consent: Consent) -> Result<bool> {
        let replica = self.replica(id)?;
        let (sent, bytes) = (replica.sent(), replica.packs.bytes());
        let is_held = sent.notice.is_some() && self.versions.holds.get(id)?.is_some();
        // A notice begins again when a hold ends.
        match if is_held { Course::Announce } else { course(bytes > 0, sent.notice, consent, now_us()) } {
            Course::Announce => replica.save(&Sent { notice: Some(notice_of(bytes, now_us())), ..sent }).map(|()| true),
            course => Ok(course == Course::Wait && bytes > 0),
        }
    }

    /// For each bucket: the erased contents under a notice.
    pub fn leaving(&self) -> Result<Vec<(BucketId, Leaving)>> {
        let mut found = Vec::new();
        for id in self.all()?.into_keys() {
            let sent = self.replica(&id)?.sent();
            // The wait of versions that this machine has lost begins when their notice is over.
            let days = if self.versions.has_versions(&id) || self.versions.is_erased(&id) { 0 } else { DAYS };
            let erased = sent.notice.filter(|notice| notice.bytes > 0);
            let erased = erased.map(|notice| Leaving { until_us: days_after(notice.until_us, days), ..notice });
            found.extend(erased.map(|leaving| (id, leaving)));
        }
        Ok(found)
    }

    /// The number of present files in a rebuilt ledger whose contents are uploaded, and which its index still cannot find.
    pub fn count_unindexed(&self, rebuilt: &Arc<Ledger>, empty_folder: &std::path::Path) -> Result<u64> {
        let mut unindexed = 0;
        for (id, here) in self.all()? {
            let there = replica::open_packs(rebuilt, Slot::FIRST, &id, empty_folder.to_owned())?;
            let mut missing = 0;
            let mut count = |(size, blake3): Content| -> FsResult<()> {
                missing += u64::from(!there.is_kept(size, &blake3)? && here.is_kept(size, &blake3)?);
                Ok(())
            };
            super::job::visiting(|step| {
                rebuilt
                    .entries(&id, &mut |_, entry| step(entry.hashed().map_or(Ok(()), &mut count).map_err(Error::from)))
            })?;

            let has_same_packs = replica::stored(self.ledger(), self.slot, Some(&id))?
                == replica::stored(rebuilt, Slot::FIRST, Some(&id))?;
            if has_same_packs && here.spread().unsent == 0 {
                unindexed += missing;
            }
        }
        Ok(unindexed)
    }

    /// Whether the bytes of a former pack may have a part of a file that was present at this position of the log.
    pub fn has_present(&self, id: &BucketId, end: u64, pack: &[u8], stop: &Stop) -> Result<bool> {
        let has_present = self.with_job(id, stop, |job, replica| {
            let (sweep, past) = (replica.packs.sweep(Purpose::Room)?, job.past()?);
            job.each_present(&past, end.min(past.end()), &mut |file| {
                sweep.mark(file.size, &file.blake3).map_err(Error::from)
            })?;
            sweep.has_mark_in(pack).map_err(Error::from)
        })?;
        // All of an archive is present.
        Ok(has_present.unwrap_or(true))
    }

    /// For each bucket: the bytes of the versions that only this store has. With `packs`, only those that need one of these.
    pub fn only_here(&self, packs: Option<&HashSet<String>>, stop: &Stop) -> Result<BTreeMap<BucketId, u64>> {
        let mut found = BTreeMap::new();
        for id in self.versions.repositories.all() {
            let bytes = self.with_job(&id, stop, |job, replica| {
                let mut bytes = 0;
                for (size, blake3) in job.versions_only_in(replica)? {
                    let counts = packs.map_or(Ok(true), |packs| replica.packs.uses_any(size, &blake3, packs));
                    bytes += if counts? { size } else { 0 };
                }
                Ok(bytes)
            })?;
            found.extend(bytes.filter(|bytes| *bytes > 0).map(|bytes| (id, bytes)));
        }
        Ok(found)
    }

    /// After a rescue: bring the manifest of the last snapshot here, because this store may soon be in a drawer.
    pub fn retrieve_last_manifest(&self, id: &BucketId) -> Result<()> {
        let stop: Stop = Arc::new(|| false);
        self.with_job(id, &stop, |job, replica| job.retrieve_last_manifest(replica)).map(drop)
    }

    /// Bring the versions to this machine that only the store has, in all buckets that keep versions here. None of them is dropped while
    /// the result lives.
    pub fn retrieve_all(&self, stop: &Stop) -> Result<Vec<Protection>> {
        let mut protections = Vec::new();
        for id in self
            .versions
            .repositories
            .all()
            .into_iter()
            .filter(|id| self.versions.repositories.mode(id) == VersionsMode::On)
        {
            self.with_job(&id, stop, |job, replica| {
                protections.push(self.versions.repositories.protect(&id));
                job.retrieve(replica, &job.versions_only_in(replica)?)?;
                job.retrieve_only_manifests(replica)?;
                match job.versions_only_in(replica)?.is_empty() {
                    true => Ok(()),
                    false => Err(Error::new(Kind::Busy, "some were dropped again meanwhile")),
                }
            })?;
        }
        Ok(protections)
    }
}
