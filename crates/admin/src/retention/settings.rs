//! Changes the settings of a bucket's versions.

use super::Retention;

use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::lines::Watch;
use wizefs_api::name::BucketName;
use wizefs_api::{self as api, VersionsMode, VersionsRequest};
use wizefs_ledger::BucketId;
use wizefs_replication::roles::Step;
use wizefs_storage::buckets::waiting;
use wizefs_storage::repositories::budget::Usage;
use wizefs_storage::repositories::repository::Effort;
use wizefs_storage::repositories::settings::{Source, refuse_for_letters};
use wizefs_storage::repositories::tally::Tally;
use wizefs_storage::versions::job::Job;

impl Retention {
    /// As `Versions::state`, with the mounts of the bucket's past.
    pub(crate) fn state(&self, name: &BucketName) -> Result<api::VersionsState> {
        let state = self.versions.state(name)?;
        Ok(api::VersionsState { mounts: self.past_mounts.list(&self.repositories.named(name)?), ..state })
    }

    /// As `Versions::show`, with these mounts.
    pub fn show(&self, name: &BucketName) -> Result<api::VersionsReply> {
        let reply = self.versions.show(name)?;
        Ok(self.with_mounts(&self.repositories.named(name)?, reply))
    }

    fn with_mounts(&self, id: &BucketId, mut reply: api::VersionsReply) -> api::VersionsReply {
        reply.state.mounts = self.past_mounts.list(id);
        reply
    }

    /// Change the settings of a bucket, and store or erase its contents on this machine accordingly.
    ///
    /// # Errors
    /// [`Kind::Refused`] under a hold; [`Kind::Unsupported`] for a bucket with letters; [`Kind::ConfigSave`].
    pub fn configure(
        &self,
        name: &BucketName,
        request: &VersionsRequest,
        watch: Watch<'_>,
    ) -> Result<api::VersionsReply> {
        if request.mode.is_some_and(|mode| mode != VersionsMode::On) {
            self.ledger.prepare_erasure()?;
        }
        if !request.deleted {
            let id = self.repositories.named(name)?;
            let conf = self.catalog.conf(name).ok();
            conf.zip(request.mode)
                .map_or(Ok(()), |(conf, mode)| refuse_for_letters(&conf, mode, self.repositories.least_mode()))?;
            waiting::record(&self.buckets, name)?;
            self.chain.seal_or_keep()?;
            let reply = self.configure_one(&id, request, watch)?;
            self.local_copies.retry_last_snapshot(&id)?;
            return Ok(reply);
        }
        let replies = self.repositories.deleted(name)?.into_iter().map(|id| self.configure_one(&id, request, watch));
        let worst = replies.collect::<Result<Vec<_>>>()?.into_iter().max_by_key(|reply| reply.state.problem.is_some());
        worst.ok_or_else(|| Error::new(Kind::BucketUnknown, format!("this machine keeps nothing of a deleted {name}")))
    }

    fn configure_one(&self, id: &BucketId, request: &VersionsRequest, watch: Watch<'_>) -> Result<api::VersionsReply> {
        let repository = self.repositories.repository(id)?;
        let job = Job::begin(&self.versions, &repository, watch)?;
        let name = &job.name;
        let old = repository.settings();
        if request.mode.is_none() && old.source != Source::File {
            let error = Error::new(Kind::Usage, format!("choose a mode for {name} too: on, present or off"));
            return Err(error.hint(format!("wizefs bucket versions {name} on")));
        }
        let _paused;
        if request.mode.is_some_and(|mode| mode != VersionsMode::On) {
            self.roles.check(Step::Erase(&job.bucket.id), false)?;
            _paused = self.past_mounts.before_erasure(&job.bucket.id)?;
            job.note_erasure()?;
            let is_lowered = old.mode != VersionsMode::Off && request.mode != Some(old.mode);
            if is_lowered {
                job.erase_all_saved()?;
            }
        }
        if old.mode == VersionsMode::Off {
            repository.reset_tally(&Tally::beginning_at(self.ledger.size()))?;
        }
        repository.save_settings(old.changed(request, job.least_mode(), self.ledger.size()))?;
        repository.change_retention(|retention| retention.usage = Usage::default())?;
        job.tend(Effort::All)?;
        job.reply().map(|reply| self.with_mounts(id, reply))
    }
}
