//! Machines that come and go, such as laptops. The mark is a value on the chain, so the master and all alarms know it.

use super::Cluster;
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_ledger::stake::records::roaming_key;
use wizefs_ledger::{Draft, Label, Pair, PublicKey, Statement};
use wizefs_storage::members::{Presence, no_node};

/// The rules that have the mark of a roaming machine.
const ROAMING_RULES: u32 = 4;

impl Cluster {
    /// Refuse a mark that would not count. Under stake, it only silences alarms, and nobody may silence those about another machine.
    pub(super) fn expect_markable(&self, wallet: Option<&PublicKey>) -> Result<()> {
        if self.ledger.has_strangers() && wallet != Some(self.ledger.own().public()) {
            let error = Error::new(Kind::Refused, "under stake, each machine says itself whether it is roaming");
            return Err(error.hint("on that machine: wizefs nodes NODE --roaming"));
        }
        self.chain.expect_rules_from(ROAMING_RULES, "a roaming machine")
    }

    /// Mark a machine. That is final when this returns, and its vote moves a moment later.
    ///
    /// # Errors
    /// [`Kind::NotFound`]; [`Kind::Unsupported`] with an older program; [`Kind::NotFinal`], and the mark then follows by itself.
    pub fn set_presence(&self, name: &str, presence: Presence) -> Result<api::NodeList> {
        let nodes = self.ledger.nodes().unwrap_or_default();
        let node = nodes.list.iter().find(|node| node.name.as_str() == name).ok_or_else(|| no_node(name))?;
        self.expect_markable(Some(&node.wallet))?;
        self.state_presence(&node.wallet, &node.name, presence)?;
        self.chain.seal().map_err(|error| match error.kind {
            Kind::NotFinal => error.hint("it takes effect when the machines with a vote are back, so wake them once"),
            _ => error,
        })?;
        Ok(self.agreement.nodes())
    }

    /// State a mark, unless that is its last value already.
    pub(super) fn state_presence(&self, wallet: &PublicKey, name: &Label, presence: Presence) -> Result<()> {
        let key = roaming_key(wallet);
        if Presence::of(self.ledger.pending_value(&key)?.is_some()) == presence {
            return Ok(());
        }
        let value = (presence == Presence::Roaming).then_some(name.as_str().as_bytes());
        let pairs = Pair::setting(&key, value).map_err(|why| Error::new(Kind::Internal, why))?;
        let draft = |pair| Draft { time_us: api::now_us(), statement: Statement::KeyValue(pair) };
        self.chain.state_all(pairs.into_iter().map(draft).collect()).map(drop)
    }
}
