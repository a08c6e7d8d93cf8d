//! How long a deleted bucket is kept. One rule holds for its folder at its home, for its versions on each machine, and for the
//! backups of that machine: they go together when the bucket's days there are over, or when a person erases it.

use super::Versions;
use super::job::Job;
use crate::catalog::kept::KeptFolder;
use crate::repositories::days::days_after;
use crate::repositories::repository::Repository;
use crate::repositories::settings::{LEAST_DELETED_DAYS, Settings, Source};
use crate::repositories::tally::Tally;
use crate::repositories::unwatched;
use crate::version_rows::{self, Erasure};
use std::io::ErrorKind;
use wizefs_api::clock::DAY;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_api::warning::{self, Warning};
use wizefs_api::{self as api, VersionsMode};
use wizefs_ledger::{Bucket, BucketId, Logged};
use wizefs_stores::notes::Erased;

/// The row of a deleted bucket that is erased, or is being erased. A bucket whose versions are only lost has none, so its backup waits.
fn erased_key(id: &BucketId) -> Vec<u8> {
    [b"erased-bucket/", &id.0[..]].concat()
}

impl Repository {
    /// Let the days of a deleted bucket begin with the next job that finds no hold. So the end of a hold erases nothing at once.
    pub fn restart_deleted_days(&self) -> Result<()> {
        let settings = self.settings();
        if settings.deleted_us.is_none() {
            Ok(())
        } else {
            self.save_settings(Settings { deleted_us: None, ..settings })
        }
    }
}

impl Job<'_> {
    /// Erase a deleted bucket whose days are over. They begin when this machine follows the deletion.
    pub(super) fn expire(&self) -> Result<()> {
        let id = &self.bucket.id;
        if !self.versions.catalog.is_deleted_here(&self.bucket) {
            return self.cancel_days();
        }
        if self.versions.is_erased(id) {
            return self.remove_all();
        }
        let settings = self.repository.settings();
        if matches!(settings.source, Source::Damaged(_)) {
            return Ok(());
        }
        if self.versions.holds.get(id)?.is_some() {
            return self.repository.restart_deleted_days();
        }
        let has_contents = settings.mode != VersionsMode::Off
            || KeptFolder::of(&self.versions.root, id).exists()
            || self.versions.is_archive_backed_up(id)?;
        if !has_contents {
            return self.remove_repository();
        }
        let deleted_us = settings.deleted_us.unwrap_or_else(api::now_us);
        let deleted_with_backup = settings.deleted_with_backup || self.versions.repositories.has_backup();
        let noted = Settings { deleted_us: Some(deleted_us), deleted_with_backup, ..settings.clone() };
        if noted != settings {
            return self.repository.save_settings(noted);
        }
        if self.is_frozen()? || !self.are_days_over(deleted_us)? { Ok(()) } else { self.erase_deleted() }
    }

    /// The days count as those of a deleted file do, so a jump of the clock costs one of them.
    fn are_days_over(&self, deleted_us: u64) -> Result<bool> {
        let Some(Logged { index: Some(deletion), time_us, .. }) =
            self.versions.catalog.last_deletion(&self.bucket.id)?
        else {
            return Ok(false);
        };
        let settings = self.repository.settings();
        if settings.mode == VersionsMode::Off {
            // In this mode, nothing else counts the changes and the dates.
            self.repository.note_date()?;
            if self.repository.tally().followed <= deletion {
                self.repository.reset_tally(&Tally::beginning_at(deletion + 1))?;
            }
        }
        let counted = self.repository.tally().followed.saturating_sub(1);
        // A copy that was away may have missed an undelete and another delete.
        let age = self.repository.days().age(counted, deleted_us.max(time_us), api::now_us());
        Ok(age > DAY * settings.days_after_deletion(self.versions.repositories.has_backup()))
    }

    /// Forget an earlier deletion, so that the next one gets all its days.
    fn cancel_days(&self) -> Result<()> {
        let key = erased_key(&self.bucket.id);
        if self.ledger.local(&key)?.is_some() {
            self.ledger.write_local(&[(key, None)])?;
        }
        let settings = self.repository.settings();
        match settings.deleted_us {
            Some(_) => {
                self.repository.save_settings(Settings { deleted_us: None, deleted_with_backup: false, ..settings })
            }
            None => Ok(()),
        }
    }

    /// Erase a deleted bucket here, and let the backups follow. After a kill, the next command continues.
    fn erase_deleted(&self) -> Result<()> {
        let id = &self.bucket.id;
        let mut notes =
            vec![(erased_key(id), Some(Vec::new())), version_rows::set(version_rows::erasure(id), &Erasure::Contents)?];
        notes.extend(Erased::default().row(&self.versions.root, id));
        let note = || self.ledger.write_local(&notes).and_then(|()| self.ledger.sync()).map_err(Error::from);
        // On a full disk, the files must make room for the notes.
        note().or_else(|_| self.versions.catalog.erase_folder(id).and_then(|()| note()))?;
        self.remove_all()?;
        tracing::info!(bucket = %self.name, "the deleted bucket is erased");
        Ok(())
    }

    fn remove_all(&self) -> Result<()> {
        let erased = self.versions.catalog.erase_folder(&self.bucket.id);
        self.remove_repository().and(erased)
    }

    fn remove_repository(&self) -> Result<()> {
        self.repository.use_settings(Settings::new(VersionsMode::Off, Source::Nobody));
        self.erase_all()?;
        self.erase_all_saved()?;
        self.ledger.drop_past(&self.bucket.id)?;
        match std::fs::remove_dir_all(&self.repository.folder) {
            Err(e) if e.kind() != ErrorKind::NotFound => {
                Err(Error::io(Kind::Failed, format!("cannot remove {}", self.repository.folder.display()), &e))
            }
            _ => Ok(()),
        }
    }
}

impl Versions {
    /// Whether this is a deleted bucket that was erased here, or whose days have ended. A backup keeps it no longer.
    pub fn is_erased(&self, packs_id: &BucketId) -> bool {
        let (ledger, id) = (&self.ledger, self.bucket_of_packs(packs_id));
        matches!(ledger.local(&erased_key(&id)), Ok(Some(_)))
            && matches!(ledger.bucket(&id), Ok(Some(bucket)) if bucket.record.closed)
    }

    /// Run `change`, which deletes or undeletes a bucket, while no job uses its files.
    pub fn without_jobs<T>(&self, id: &BucketId, change: impl FnOnce() -> T) -> T {
        // That is possible even if its packs cannot be read, or the disk is full.
        let repository = self.repositories.repository(id).ok();
        let job = repository.as_ref().and_then(|repository| Job::begin(self, repository, &unwatched).ok());
        if let Some(job) = job.as_ref().filter(|job| !self.catalog.is_deleted_here(&job.bucket))
            && let Err(error) = job.cancel_days()
        {
            tracing::warn!(%error, "an earlier deletion is still noted");
        }
        change()
    }

    /// For how long a bucket is kept after its deletion, or would be.
    pub fn days_after_deletion(&self, id: &BucketId) -> u32 {
        self.repositories
            .repository(id)
            .map_or(LEAST_DELETED_DAYS, |it| it.settings().days_after_deletion(self.repositories.has_backup()))
    }

    /// Begin the days of a bucket that was just deleted on this machine, and return their number. It is 0 for a copy without versions.
    pub fn begin_days(&self, id: &BucketId) -> u32 {
        self.repositories.changed(id);
        if let Ok(repository) = self.repositories.repository(id)
            && let Err(error) = Job::begin(self, &repository, &unwatched).and_then(|job| job.expire())
        {
            tracing::debug!(%error, "the days of the deleted bucket begin with the next job");
        }
        let is_kept = self.has_versions(id) || KeptFolder::of(&self.root, id).exists();
        if is_kept { self.days_after_deletion(id) } else { 0 }
    }

    /// The time before which a deleted bucket is not erased. `None` while nothing of it is dropped.
    pub fn kept_until_us(&self, id: &BucketId, deletion: &Logged) -> Option<u64> {
        let settings = self.repositories.repository(id).ok()?.settings();
        let is_held = !matches!(self.holds.get(id), Ok(None));
        let since_us = settings.deleted_us.unwrap_or_else(api::now_us).max(deletion.time_us);
        let has_end = !is_held && !matches!(settings.source, Source::Damaged(_));
        has_end.then(|| days_after(since_us, self.days_after_deletion(id)))
    }

    /// Count the versions of a bucket again, because its files have returned.
    pub fn undeleted(&self, id: &BucketId) -> Result<()> {
        self.repositories.changed(id);
        self.recount_soon(id)
    }

    /// Erase a deleted bucket now.
    ///
    /// # Errors
    /// Its files or packs cannot be removed.
    pub fn erase_deleted(&self, id: &BucketId) -> Result<()> {
        Job::begin(self, &*self.repositories.repository(id)?, &unwatched)?.erase_deleted()
    }

    /// Erase the versions of a copy that was just dropped.
    ///
    /// # Errors
    /// The packs cannot be removed.
    pub fn remove(&self, id: &BucketId) -> Result<()> {
        if self.ledger.bucket(id)?.is_none() {
            return Ok(());
        }
        Job::begin(self, &*self.repositories.repository(id)?, &unwatched)?.remove_repository()
    }

    /// A warning for whoever erases something under this name, if a deleted bucket of that name is still kept.
    pub fn stays_in_deleted(&self, name: &BucketName) -> Result<Option<Warning>> {
        Ok((!self.repositories.deleted(name)?.is_empty()).then(|| warning::stays_in_deleted_bucket(name)))
    }

    /// The bucket with this id, if it is deleted and this machine still has files or versions of it.
    pub fn kept_bucket(&self, id: &BucketId) -> Result<Option<Bucket>> {
        let bucket = self.ledger.bucket(id)?;
        Ok(bucket.filter(|bucket| self.catalog.is_deleted_here(bucket) && self.has_versions(id)))
    }

    /// As [`Versions::kept_bucket`], if this machine is its home.
    pub fn undeletable_bucket(&self, id: &BucketId) -> Result<Option<Bucket>> {
        Ok(self.kept_bucket(id)?.filter(|bucket| bucket.record.owner == *self.ledger.own().public()))
    }
}
