//! What versions need when they move between machines. The settings of a home are a value on the chain.

use super::Repositories;
use super::settings::{DEFAULT_DAYS, Settings, Source};
use super::tally::Tally;
use crate::version_rows;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::{self as api, VersionsMode};
use wizefs_ledger::stake::records;
use wizefs_ledger::{BucketId, Draft, Pair, Statement, TxId};
use wizefs_peer::copying::HomeSettings;

/// What a home need not state.
const DEFAULTS: HomeSettings = HomeSettings { mode: VersionsMode::On, days: DEFAULT_DAYS, space: None };

fn chain_key(id: &BucketId) -> Vec<u8> {
    [records::VERSIONS, &id.0[..]].concat()
}

/// The row with the settings that the home of a bucket has last sent. Before rules 4, the chain has none.
fn home_key(id: &BucketId) -> Vec<u8> {
    [b"home-settings/", &id.0[..]].concat()
}

impl Repositories {
    /// The settings of this machine. `None` if nobody has chosen any.
    pub fn own_settings(&self, id: &BucketId) -> Result<Option<HomeSettings>> {
        let Settings { mode, days, space, source, .. } = self.repository(id)?.settings();
        Ok((source == Source::File).then_some(HomeSettings { mode, days, space }))
    }

    /// The settings that the home has last sent.
    fn sent_settings(&self, id: &BucketId) -> Result<Option<HomeSettings>> {
        version_rows::get(&self.ledger, &home_key(id))
    }

    pub fn note_home_settings(&self, id: &BucketId, settings: HomeSettings) -> Result<()> {
        Ok(self.ledger.write_local(&[version_rows::set(home_key(id), &settings)?])?)
    }

    fn are_settings_stated(&self) -> bool {
        self.ledger.nodes().is_some_and(|nodes| nodes.has_rules_4())
    }

    /// The settings on the chain, also if they are pending. A value that cannot be read states nothing.
    fn stated_settings(&self, id: &BucketId) -> Result<Option<HomeSettings>> {
        let value = self.ledger.pending_value(&chain_key(id))?;
        Ok(value.and_then(|value| serde_json::from_slice(&value.value).ok()))
    }

    /// State the settings of a bucket of this machine, unless the chain has them.
    pub fn state_settings(&self, id: &BucketId) -> Result<()> {
        if !self.are_settings_stated() {
            return Ok(());
        }
        let repository = self.repository(id)?;
        let Settings { mode, days, space, source, .. } = repository.settings();
        let own = HomeSettings { mode, days, space };
        if matches!(source, Source::Damaged(_)) || self.stated_settings(id)?.unwrap_or(DEFAULTS) == own {
            return Ok(());
        }

        let internal = |why: String| Error::new(Kind::Internal, why);
        let value = serde_json::to_vec(&own).map_err(|error| internal(error.to_string()))?;
        let pairs = Pair::setting(&chain_key(id), Some(&value)).map_err(|why| internal(why.to_string()))?;
        let draft = |pair| Draft { time_us: api::now_us(), statement: Statement::KeyValue(pair) };
        self.chain.state_all(pairs.into_iter().map(draft).collect())?;
        self.chain.sealer.notice();
        Ok(())
    }

    /// Keep at least what the last home of a bucket has kept, or this one before its root was set back.
    pub fn adopt_home_settings(&self, id: &BucketId) -> Result<()> {
        let (sent, stated) = (self.sent_settings(id)?, self.stated_settings(id)?);
        let defaults = (sent.is_none() && self.are_settings_stated()).then_some(DEFAULTS);
        sent.into_iter().chain(stated.or(defaults)).try_for_each(|home| self.raise_settings(id, home))?;
        Ok(self.ledger.write_local(&[(home_key(id), None)])?)
    }

    /// No setting is lowered, because that could erase versions.
    pub fn raise_settings(&self, id: &BucketId, home: HomeSettings) -> Result<()> {
        let ledger = &self.ledger;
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
        Ok(())
    }

    /// Whether the user of this machine has erased a version with `forget`.
    pub fn is_forgotten(&self, id: &BucketId, put: &TxId) -> Result<bool> {
        Ok(self.ledger.local(&version_rows::forgotten(id, put))?.is_some())
    }
}
