//! Reads all packs of a bucket, and heals damaged records from the present files.

use super::Versions;
use super::job::{Effort, Job};
use super::tally::Tally;
use crate::api;
use crate::api::lines::Watch;
use crate::error::Result;
use crate::name::BucketName;
use crate::node::errors;
use std::ops::ControlFlow;
use wizefs_ledger::Past;

impl Job<'_> {
    /// The number of versions that are not kept.
    fn unkept_versions(&self, past: &Past) -> Result<u64> {
        let mut count = 0;
        let mut add =
            |size: u64, blake3: &[u8; 32]| self.is_kept(size, blake3).map(|is_kept| count += u64::from(!is_kept));
        self.each_present(past, past.end(), &mut |present| add(present.size, &present.blake3))?;
        self.each_replaced(past, 0..past.end(), &mut |row| add(row.size, &row.blake3))?;
        Ok(count)
    }
}

impl Versions<'_> {
    /// Compare each record with its id.
    ///
    /// # Errors
    /// The packs cannot be read.
    pub(crate) fn check(&self, name: &BucketName, watch: Watch<'_>) -> Result<api::PacksChecked> {
        let repository = self.repository(&self.named(name)?)?;
        let job = Job::begin(*self, &repository, watch)?;
        repository.close_contents();
        let mut read = 0;
        let checked = repository.packs.check(&mut |so_far| match job
            .advance(0, so_far.bytes - std::mem::replace(&mut read, so_far.bytes))
        {
            Ok(()) => ControlFlow::Continue(()),
            Err(_) => ControlFlow::Break(()),
        });
        job.advance(0, 0)?;
        let checked = checked.map_err(errors::fs)?;
        let mut not_kept = 0;
        if checked.damaged > 0 {
            job.tend(Effort::All)?;
            not_kept = job.unkept_versions(&job.past()?)?;
        }
        let (bytes, damaged) = (checked.bytes, checked.damaged);
        Ok(api::PacksChecked {
            v: api::V,
            r#type: "versions".to_owned(),
            bucket: name.clone(),
            bytes,
            damaged,
            not_kept,
        })
    }

    /// Read the packs of a bucket, and add what their index lacks.
    ///
    /// # Errors
    /// The packs cannot be read.
    pub(crate) fn reindex(&self, name: &BucketName) -> Result<api::Reindexed> {
        let repository = self.repository(&self.named(name)?)?;
        let job = Job::begin(*self, &repository, &super::unwatched)?;
        // The bytes of an unfinished erasure must not come back.
        job.finish_erasure()?;
        let records = repository.packs.reindex().map_err(errors::fs)?;
        if records > 0 {
            let tally = Tally { needs_survey: true, is_initial: true, gap: None, dropped: 0, ..repository.tally() };
            repository.save_tally(job.ledger, &tally, Vec::new())?;
            job.tend(Effort::Changes)?;
        }
        Ok(api::Reindexed { v: api::V, records })
    }
}
