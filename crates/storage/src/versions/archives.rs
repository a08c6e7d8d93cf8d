//! Keeps a zip archive with a passphrase for the offsite stores as it is, because its members would be kept in the clear.
//!
//! It is one content in separate packs of each store, under an id that the ledger does not know. So no sweep of its bucket touches it.

use super::Versions;
use super::job::Job;
use super::outflow::Outflow;
use super::sender::Intake;
use crate::catalog::conf::bucket_id;
use crate::repositories::replica::{Replica, Sent};
use crate::repositories::settings::Settings;
use crate::version_rows;
use borsh::{BorshDeserialize, BorshSerialize};
use std::fs::File;
use std::io::{self, Read, Seek};
use std::path::Path;
use wizefs_api::VersionsMode;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_datadir::atomic_file::Replacement;
use wizefs_datadir::registry::BucketConf;
use wizefs_fs::{FsError, ZipBucket};
use wizefs_ledger::{BucketId, Row};
use wizefs_stores::Slot;
use wizefs_stores::notes::{self, Rows};

/// The row that describes a stored archive. It outlasts the packs, because the store keeps a deleted bucket for a while.
#[derive(BorshSerialize, BorshDeserialize)]
struct Kept {
    size: u64,
    blake3: [u8; 32],
    /// The private rows of the bucket, with which it opens without another import.
    rows: Rows,
}

fn row_key(bucket: &BucketId) -> Vec<u8> {
    [notes::ARCHIVES, &bucket.0].concat()
}

fn hash_of(content: impl Read) -> io::Result<[u8; 32]> {
    Ok(blake3::Hasher::new().update_reader(content)?.finalize().into())
}

impl Versions {
    /// The id of the packs with the archive of a bucket. It also leads from that id back to the bucket.
    pub fn archive_packs_id(bucket: &BucketId) -> BucketId {
        wizefs_ledger::Hash(bucket.0.map(|byte| !byte))
    }

    /// The description of a bucket, if it is such an archive. It may be deleted.
    pub(super) fn protected_archive(&self, bucket: &BucketId) -> Option<BucketConf> {
        self.catalog.live_or_kept_conf(bucket).filter(|conf| conf.passfile.is_some())
    }

    fn kept_archive(&self, bucket: &BucketId) -> Result<Option<Kept>> {
        version_rows::get(&self.ledger, &row_key(bucket))
    }

    /// Whether the archive of a bucket was stored. Parts of it may be lost since.
    pub fn was_archive_stored(&self, bucket: &BucketId) -> Result<bool> {
        Ok(self.kept_archive(bucket)?.is_some())
    }

    /// Whether some store still has packs with the archive of a bucket.
    pub(super) fn is_archive_backed_up(&self, bucket: &BucketId) -> Result<bool> {
        Ok(self.was_archive_stored(bucket)?
            && self.repositories.bytes_offsite(&Versions::archive_packs_id(bucket))? > 0)
    }

    fn is_archive_in(&self, replica: &Replica, bucket: &BucketId) -> Result<bool> {
        self.kept_archive(bucket)?.map_or(Ok(false), |kept| replica.has((kept.size, kept.blake3)))
    }

    /// Why a store lacks an archive.
    pub(super) fn archive_shortfall(&self, slot: Slot, bucket: &BucketId) -> Result<Option<String>> {
        let replica = self.repositories.replica(slot, &Versions::archive_packs_id(bucket))?;
        if self.is_archive_in(&replica, bucket)? {
            return Ok(None);
        }
        let failure = replica.failure.lock().clone();
        Ok(Some(failure.unwrap_or_else(|| "its archive is still being stored".to_owned())))
    }

    /// Write the archive of a bucket to a path that is free, or has it already. Returns whether it is whole. Otherwise its lost
    /// parts are zeros, so that the other members can be read.
    pub fn write_archive(&self, bucket: &BucketId, path: &Path) -> Result<bool> {
        let kept =
            self.kept_archive(bucket)?.ok_or_else(|| Error::new(Kind::NotKept, "the store lacks its archive"))?;
        if path.symlink_metadata().is_ok() {
            let is_same = path.is_file() && File::open(path).and_then(hash_of).is_ok_and(|hash| hash == kept.blake3);
            let taken = Error::new(Kind::FileExists, format!("{} exists", path.display()));
            return if is_same { Ok(true) } else { Err(taken.without_hint()) };
        }

        let unwritten = |e: io::Error| Error::io(Kind::Failed, format!("cannot write {}", path.display()), &e);
        std::fs::create_dir_all(path.parent().unwrap_or(path)).map_err(unwritten)?;
        let (unfinished, mut file) = Replacement::file_beside(path, "rescue").map_err(unwritten)?;
        let packs = self.remote(Slot::FIRST).packs(&Versions::archive_packs_id(bucket))?;
        packs.salvage_content(kept.size, &kept.blake3, &mut file)?;

        let hash = file.rewind().and_then(|()| hash_of(file)).map_err(unwritten)?;
        unfinished.commit_new(path).map_err(unwritten)?;
        Ok(hash == kept.blake3)
    }

    /// Bring a bucket back as its archive: to its old path if it `may_adopt` that and can, and otherwise into the root. Also returns
    /// whether it is whole.
    pub fn rescue_archive(&self, saved: &BucketConf, may_adopt: bool) -> Result<(BucketConf, bool)> {
        let id = bucket_id(saved)?;
        let mut conf = saved.clone();
        self.catalog.registry.lock().make_state_dir(&conf.origin)?;

        let is_whole = match may_adopt.then(|| self.write_archive(&id, &conf.originpath)) {
            Some(Ok(is_whole)) => is_whole,
            // If the cause is not that path, the second try reports it.
            _ => {
                conf.adopted = false;
                conf.originpath = self.catalog.registry.lock().own_backing(&conf.origin, conf.kind()?);
                // An interrupted rescue may have left a damaged one.
                drop(std::fs::remove_file(&conf.originpath));
                self.write_archive(&id, &conf.originpath)?
            }
        };

        let rows = self.kept_archive(&id)?.into_iter().flat_map(|kept| kept.rows);
        let rows: Vec<Row> = rows.map(|(key, value)| (key, Some(value))).collect();
        self.ledger.write_local(&rows).and_then(|()| self.ledger.sync())?;
        self.catalog.registry.lock().put_bucket(&conf)?;
        Ok((conf, is_whole))
    }

    /// Add the archive of a bucket to a store, if it is protected. A failure shows in what the store lacks.
    pub(super) fn send_archive(&self, job: &Job<'_>, slot: Slot, outflow: &mut Outflow<'_>) -> Result<()> {
        let id = &job.bucket.id;
        let Some(conf) = self.protected_archive(id) else { return self.send_archive_from_stores(job, slot, outflow) };
        let replica = job.versions.repositories.replica(slot, &Versions::archive_packs_id(id))?;
        // An archive that has changed is not read again in each round.
        let has_failed = replica.sent().is_surveyed && replica.failure.lock().is_some();
        if conf.importing || has_failed || self.is_archive_in(&replica, id)? {
            return Ok(());
        }

        self.end_clear_copies(job)?;
        replica.mark_as_begun()?;
        let stored = self.store_archive(&conf, &mut Intake::new(job, &replica, outflow));
        outflow.expect_flowing()?;
        *replica.failure.lock() = stored.as_ref().err().map(|error| error.message.clone());
        replica.save(&Sent { is_surveyed: true, lacking: stored.is_err().into(), ..replica.sent() })?;

        let Ok(kept) = stored else { return Ok(()) };
        Ok(notes::write_backed_up(&self.root, job.ledger, version_rows::set(row_key(id), &kept)?)?)
    }

    /// After a rescue, only the stores have the archive of a deleted bucket.
    fn send_archive_from_stores(&self, job: &Job<'_>, slot: Slot, outflow: &mut Outflow<'_>) -> Result<()> {
        let Some(kept) = self.kept_archive(&job.bucket.id)? else { return Ok(()) };
        let replica = job.versions.repositories.replica(slot, &Versions::archive_packs_id(&job.bucket.id))?;
        let content = (kept.size, kept.blake3);
        if replica.has(content)? {
            return Ok(());
        }

        replica.mark_as_begun()?;
        let is_sent = Intake::new(job, &replica, outflow).take_from_stores(content)?;
        *replica.failure.lock() = (!is_sent).then(|| "its archive, which no other backup gives now".to_owned());
        Ok(replica.packs.sync()?)
    }

    /// The mode `present` has kept the members in the clear. That ends before the archive itself is first stored.
    fn end_clear_copies(&self, job: &Job<'_>) -> Result<()> {
        let settings = job.repository.settings();
        if settings.mode != VersionsMode::Present || self.was_archive_stored(&job.bucket.id)? || job.is_frozen()? {
            return Ok(());
        }
        let job = Job::begin(job.versions, job.repository, job.watch)?;
        job.note_named_erasure()?;
        job.repository.save_settings(Settings { mode: VersionsMode::Off, ..settings })?;
        job.erase_all()
    }

    fn store_archive(&self, conf: &BucketConf, intake: &mut Intake<'_, '_>) -> Result<Kept> {
        let path = &conf.originpath;
        let recorded = ZipBucket::recorded_archive(&*self.buckets.sink_of(conf)?)?;
        let changed = || Error::new(Kind::Damaged, format!("{} has changed since its import", path.display()));
        let (size, blake3) = recorded.ok_or_else(changed)?;

        let copied = intake.attempt(|packs, pace| packs.copy_bytes(&mut File::open(path)?, size, &blake3, pace))?;
        match copied {
            Err(_) if intake.take_from_stores((size, blake3))? => {}
            Err(FsError::Damaged(_)) => return Err(changed()),
            Err(error) => {
                return Err(Error::new(Kind::FileMissing, format!("cannot read {}: {error}", path.display())));
            }
            Ok(()) => {}
        }
        Ok(Kept { size, blake3, rows: notes::scan(&self.ledger, &bucket_id(conf)?.0)? })
    }
}
