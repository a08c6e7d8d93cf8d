//! The least that a bucket keeps while there is a backup.

use super::Versions;
use super::job::Job;
use crate::repositories::settings::Source;
use crate::repositories::unwatched;

use wizefs_api::VersionsMode;
use wizefs_api::error::Result;
use wizefs_ledger::BucketId;

impl Versions {
    /// Count the history again, because versions have come from other machines.
    pub fn note_fetched(&self, id: &BucketId) -> Result<()> {
        self.repositories.persist(id);
        Job::begin(self, &*self.repositories.repository(id)?, &unwatched)?.recount()
    }
}

impl Job<'_> {
    /// The mode that `off` gives this bucket. A deleted one is backed up for as long as its folder is kept.
    pub fn least_mode(&self) -> VersionsMode {
        let conf = self.versions.catalog.live_or_kept_conf(&self.bucket.id);
        conf.map_or(VersionsMode::Off, |conf| self.versions.repositories.least_mode_of(&conf))
    }

    /// End the mode `off` if the bucket has a backup.
    pub(super) fn keep_for_backup(&self) -> Result<()> {
        let settings = self.repository.settings();
        let is_chosen_off = settings.mode == VersionsMode::Off && settings.source == Source::File;
        if is_chosen_off && self.least_mode() != VersionsMode::Off { self.repository.keep_present() } else { Ok(()) }
    }
}
