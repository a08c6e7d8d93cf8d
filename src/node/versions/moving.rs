//! What versions need when they move between machines, such as the settings of the home.

use super::job::Job;
use super::settings::{Settings, Source};
use super::tally::Tally;
use super::{Versions, rows, unwatched};
use crate::api::VersionsMode;
use crate::error::Result;
use crate::node::errors;
use crate::peer::copying::HomeSettings;
use wizefs_ledger::{BucketId, TxId};

/// The row with the settings that the home of a bucket has last sent.
fn home_key(id: &BucketId) -> Vec<u8> {
    [b"home-settings/", &id.0[..]].concat()
}

impl Versions<'_> {
    /// The settings of this machine. `None` if nobody has chosen any.
    pub(in crate::node) fn own_settings(&self, id: &BucketId) -> Result<Option<HomeSettings>> {
        let Settings { mode, days, space, source, .. } = self.repository(id)?.settings();
        Ok((source == Source::File).then_some(HomeSettings { mode, days, space }))
    }

    /// The settings that the home has last sent.
    pub(in crate::node) fn home_settings(&self, id: &BucketId) -> Result<Option<HomeSettings>> {
        rows::get(&self.node.ledger, &home_key(id))
    }

    pub(in crate::node) fn note_home_settings(&self, id: &BucketId, settings: HomeSettings) -> Result<()> {
        self.node.ledger.write_local(&[rows::set(home_key(id), &settings)?]).map_err(errors::ledger)
    }

    /// Keep at least what the last home of a bucket has kept. No setting is lowered, because that could erase versions.
    pub(in crate::node) fn adopt_home_settings(&self, id: &BucketId) -> Result<()> {
        let ledger = &self.node.ledger;
        let Some(home) = self.home_settings(id)? else { return Ok(()) };
        let repository = self.repository(id)?;
        let _turn = repository.turn();
        let old = repository.settings();

        let mode = match (old.mode, home.mode) {
            (VersionsMode::Off, _) | (_, VersionsMode::On) => home.mode,
            _ => old.mode,
        };
        let space = home.space.filter(|space| *space > repository.budget().space).or(old.space);
        if old.mode == VersionsMode::Off && mode != VersionsMode::Off {
            repository.reset_tally(&Tally::beginning_at(ledger.size()))?;
        }
        repository.save_settings(Settings { mode, days: old.days.max(home.days), space, ..old })?;

        self.changed(id);
        ledger.write_local(&[(home_key(id), None)]).map_err(errors::ledger)
    }

    /// Whether the user of this machine has erased a version with `forget`.
    pub(in crate::node) fn is_forgotten(&self, id: &BucketId, put: &TxId) -> Result<bool> {
        Ok(self.node.ledger.local(&rows::forgotten(id, put)).map_err(errors::ledger)?.is_some())
    }

    /// Count the history again, because versions have come from other machines.
    pub(in crate::node) fn note_fetched(&self, id: &BucketId) -> Result<()> {
        self.persist(id);
        Job::begin(*self, &*self.repository(id)?, &unwatched)?.recount()
    }
}
