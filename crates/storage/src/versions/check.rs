//! Reads all packs of a bucket, and heals damaged records from the present files.

use super::Versions;
use super::job::{Job, stopped};
use crate::catalog::check_files::Target;
use crate::repositories::repository::Effort;
use crate::version_rows;
use std::ops::ControlFlow;
use wizefs_api::error::{Error, Result};
use wizefs_api::lines::Watch;
use wizefs_api::name::BucketName;
use wizefs_api::{self as api, VersionsMode};
use wizefs_fs::FsError;
use wizefs_fs::packs::Checked;
use wizefs_ledger::BucketId;

impl Job<'_> {
    /// The number of versions that are not kept, without those that were erased or dropped.
    fn unkept_versions(&self) -> Result<u64> {
        let past = self.past()?;
        let mut count = 0;
        let mut add =
            |size: u64, blake3: &[u8; 32]| self.is_kept(size, blake3).map(|is_kept| count += u64::from(!is_kept));
        self.each_present(&past, past.end(), &mut |present| add(present.size, &present.blake3))?;
        if self.repository.settings().mode == VersionsMode::On {
            self.each_replaced(&past, self.repository.tally().dropped..past.end(), &mut |row| {
                if self.is_forgotten(&row)? { Ok(()) } else { add(row.size, &row.blake3) }
            })?;
        }
        Ok(count)
    }

    pub(super) fn recount_if_asked(&self) -> Result<()> {
        if self.versions.is_recount_due(&self.bucket.id)? { self.recount() } else { Ok(()) }
    }

    /// Count all of the history again, because records have come or gone. If it is interrupted, the next job begins it again.
    pub(super) fn recount(&self) -> Result<()> {
        let [asked, begun] =
            [version_rows::RECOUNT, version_rows::RECOUNTING].map(|tag| version_rows::key(&self.bucket.id, tag, &[]));
        self.ledger.write_local(&[(asked, None), (begun.clone(), Some(Vec::new()))])?;

        self.count()?;
        if self.countable_until()?.is_none() {
            return Ok(());
        }
        self.survey_from_beginning()?;
        Ok(self.ledger.write_local(&[(begun, None)])?)
    }
}

impl Versions {
    /// Whether a new count is asked for or unfinished. Until its end, the tally may have versions that are gone.
    pub(super) fn is_recount_due(&self, id: &BucketId) -> Result<bool> {
        let has_row = |tag: u8| self.ledger.local(&version_rows::key(id, tag, &[])).map_err(Error::from);
        Ok(has_row(version_rows::RECOUNT)?.is_some() || has_row(version_rows::RECOUNTING)?.is_some())
    }

    /// Compare each record with its id. Other jobs do not wait for the reading, because this may take hours.
    ///
    /// # Errors
    /// The packs cannot be read.
    pub fn check(&self, name: &BucketName, watch: Watch<'_>) -> Result<api::PacksChecked> {
        let checked = self.check_from(name, 0, &|_| ControlFlow::Continue(()), watch)?;
        self.check_times.note(&Target::Versions(name.clone()));
        Ok(checked)
    }

    /// As [`Versions::check`], from the pack with this number on. `reach` gets the result so far after each pack.
    pub fn check_from(
        &self,
        name: &BucketName,
        first_pack: u64,
        reach: &dyn Fn(&Checked) -> ControlFlow<()>,
        watch: Watch<'_>,
    ) -> Result<api::PacksChecked> {
        let repository = self.repositories.repository(&self.repositories.named(name)?)?;
        repository.close_contents();
        let checked = repository.packs.check(first_pack, &mut |so_far| {
            reach(so_far)?;
            match self.runner.is_stopping() {
                true => ControlFlow::Break(()),
                false => watch(api::Progress { files: 0, bytes: so_far.bytes }),
            }
        });
        let Checked { bytes, damaged, .. } = checked.map_err(|error| match error {
            FsError::Interrupted => stopped(),
            error => Error::from(error),
        })?;
        let watch = |more: api::Progress| watch(api::Progress { bytes: bytes + more.bytes, ..more });
        let job = Job::begin(self, &repository, &watch)?;
        // A sweep may have read such records again already.
        if repository.packs.retry_damaged() || repository.tally().missed > 0 {
            job.finish_erasure()?;
            job.recount()?;
        }
        // A reader may have found damage before, and has dropped its records.
        let tended = job.tend(Effort::All);
        // Without damage, a failure is only part of the problem.
        let not_kept = if damaged > 0 { tended.and_then(|()| job.unkept_versions())? } else { 0 };
        Ok(api::PacksChecked {
            v: api::V,
            r#type: "versions".to_owned(),
            bucket: name.clone(),
            bytes,
            only_offsite: self.repositories.bytes_offsite(&repository.id)?,
            damaged,
            not_kept,
            problem: self.state_of(&repository)?.problem,
        })
    }

    /// Read the packs of a bucket, and add what their index lacks.
    ///
    /// # Errors
    /// The packs cannot be read.
    pub fn reindex(&self, name: &BucketName) -> Result<api::Reindexed> {
        let repository = self.repositories.repository(&self.repositories.named(name)?)?;
        let job = Job::begin(self, &repository, &crate::repositories::unwatched)?;
        // The bytes of an unfinished erasure must not come back.
        job.finish_erasure()?;
        let records = repository.packs.reindex()?;
        if repository.settings().mode != VersionsMode::Off {
            job.recount()?;
        }
        Ok(api::Reindexed { v: api::V, records })
    }
}
