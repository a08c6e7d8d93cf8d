//! The versions of a copy. It begins with the mode of its home, and fetches the contents that were replaced before it got them.

use super::Versions;
use super::fill::Watched;
use super::job::Job;
use crate::repositories::repository::Repository;
use crate::repositories::settings::{Settings, Source};
use crate::repositories::tally::Tally;
use crate::repositories::unwatched;
use crate::version_rows;
use std::ops::ControlFlow;
use std::sync::atomic::Ordering;
use wizefs_api::VersionsMode;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_ledger::{BucketId, LogScope, Order, Replaced};
use wizefs_peer::Wanted;
use wizefs_peer::copying::Keeping;

impl Versions {
    /// The row of a new copy, which says that it must still learn the mode of its home.
    pub fn row_of_new_copy(id: &BucketId) -> wizefs_ledger::Row {
        (version_rows::key(id, version_rows::UNASKED, &[]), Some(Vec::new()))
    }

    pub fn is_unasked(&self, id: &BucketId) -> Result<bool> {
        Ok(self.ledger.local(&version_rows::key(id, version_rows::UNASKED, &[]))?.is_some())
    }

    /// What this machine keeps of a bucket, for a new copy. `None` if nobody has chosen a mode.
    ///
    /// # Errors
    /// [`Kind::BucketUnknown`] if this machine does not know that yet.
    pub fn keeping(&self, id: &BucketId) -> Result<Option<Keeping>> {
        if self.catalog.backing_of(id)?.is_none() || self.is_unasked(id)? {
            return Err(Error::new(Kind::BucketUnknown, "this node does not have the bucket yet"));
        }
        let repository = self.repositories.repository(id)?;
        let (settings, tally) = (repository.settings(), repository.tally());
        let complete_from = if tally.needs_survey { tally.followed } else { tally.gap.map_or(0, |gap| gap + 1) };
        Ok((settings.source != Source::Nobody).then_some(Keeping { mode: settings.mode, complete_from }))
    }

    /// Give a new copy the mode that `ask` gets from another machine. If none answers, the next call asks again.
    ///
    /// # Errors
    /// The settings cannot be saved.
    pub fn begin_copy(&self, id: &BucketId, ask: impl FnOnce() -> Result<Option<Keeping>>) -> Result<()> {
        if !self.is_unasked(id)? {
            return Ok(());
        }
        let Ok(keeping) = ask() else { return Ok(()) };
        let repository = self.repositories.repository(id)?;
        let job = Job::begin(self, &repository, &unwatched)?;
        let ledger = &self.ledger;
        let Some(keeping) = keeping.filter(|_| repository.settings().source == Source::Nobody) else {
            return Ok(ledger.write_local(&[(version_rows::key(id, version_rows::UNASKED, &[]), None)])?);
        };
        let mode = if keeping.mode == VersionsMode::Off { self.repositories.least_mode() } else { keeping.mode };
        let settings = Settings::new(mode, Source::File);
        let followed = match keeping.mode {
            VersionsMode::On => job.past()?.end_at_time(ledger, settings.protected_since_us())?,
            VersionsMode::Present | VersionsMode::Off => Some(u64::MAX),
        };
        let followed = followed.unwrap_or(0).max(keeping.complete_from).min(ledger.size());
        repository.save_settings(settings)?;
        repository.reset_tally(&Tally::beginning_at(followed))
    }

    /// Whether this is a copy whose home has recorded changes that are not counted yet. Their contents may not have arrived.
    pub(super) fn is_behind(&self, repository: &Repository, tally: &Tally) -> Result<bool> {
        let mut is_behind = false;
        if self.catalog.is_copy(&repository.id)? {
            let history = LogScope::Bucket(repository.id);
            let visited =
                self.ledger.visit_history(&history, Order::OldestFirst, Some(tally.followed), &mut |logged| {
                    is_behind = logged.is_some();
                    if is_behind { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
                });
            visited?;
        }
        Ok(is_behind)
    }

    /// Whether this is a copy that may still get replaced contents from its home.
    pub(crate) fn is_fetching(&self, id: &BucketId) -> bool {
        let is_behind = |repository: &Repository| self.is_behind(repository, &repository.tally()).unwrap_or(false);
        self.repositories.mode(id) == VersionsMode::On
            && self.repositories.repository(id).is_ok_and(|repository| is_behind(&repository))
    }

    /// A copy has tried all paths that changed before the log had this size.
    pub fn copied(&self, id: &BucketId, size: u64) {
        if let Ok(repository) = self.repositories.repository(id) {
            repository.copied.fetch_max(size, Ordering::AcqRel);
            self.repositories.changed(id);
        }
    }
}

impl Job<'_> {
    /// The position in the log up to which contents have had their chance to arrive. `None` for a copy that has not tried yet.
    pub(super) fn arrived_until(&self) -> Result<Option<u64>> {
        if !self.versions.catalog.is_copy(&self.bucket.id)? {
            return Ok(Some(self.ledger.size()));
        }
        let tried = Some(self.repository.copied.load(Ordering::Acquire)).filter(|size| *size > 0);
        // A pass also takes what becomes final while it runs, and then no other follows.
        Ok(tried.max(self.versions.copy_progress.copied(&self.bucket.id)?))
    }

    fn wants_to_fetch(&self) -> Result<bool> {
        Ok(self.repository.settings().mode == VersionsMode::On && self.versions.catalog.is_copy(&self.bucket.id)?)
    }

    /// Whether this is a copy that cannot ask its home now.
    pub(super) fn is_home_away(&self) -> Result<bool> {
        let home = self.versions.members.others().into_iter().find(|node| node.wallet == self.bucket.record.owner);
        Ok(self.wants_to_fetch()? && home.is_some_and(|home| !self.versions.consensus.is_heard(home.number)))
    }

    /// Get a replaced content from another machine, if this is a copy. Returns whether it is kept then.
    ///
    /// # Errors
    /// The job is stopped, or the home has gone away. The next job then tries again.
    pub(super) fn fetch(&self, replaced: &Replaced) -> Result<bool> {
        if !self.wants_to_fetch()? {
            return Ok(false);
        }
        let wanted = Wanted { size: replaced.size, blake3: replaced.blake3 };
        if self.versions.content_source.is_erased(&self.bucket, &replaced.put)? {
            return Ok(false);
        }
        let attempt = || {
            let content = self.versions.content_source.fetch_replaced(&self.bucket, &replaced.path, wanted)?;
            self.repository.packs.store_version(&mut Watched { job: self, content }).map_err(Error::from)
        };
        let mut stored = attempt();
        // A version that is given up is never asked for again, so a home that just stops or starts must not be the cause.
        if stored.as_ref().is_err_and(|error| !matches!(error.kind, Kind::Stopping | Kind::NoSpace)) {
            self.versions.content_source.expect_answer_of_home(&self.bucket)?;
            stored = attempt();
        }
        self.advance(1, 0)?;
        match stored {
            Err(error) if error.kind == Kind::Stopping || self.is_home_away()? => return Err(error),
            Err(error) => {
                tracing::debug!(bucket = %self.name, path = %replaced.path, %error, "a version is not kept here")
            }
            Ok(()) => {}
        }
        self.is_here(wanted.size, &wanted.blake3)
    }
}
