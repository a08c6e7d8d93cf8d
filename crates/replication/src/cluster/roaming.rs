//! Machines that come and go, such as laptops. The mark is a value on the chain, so the master and all alarms know it.

use super::Cluster;
use super::membership::no_node;
use crate::api;
use crate::clock::DAY;
use crate::error::{Error, Kind, Result};
use crate::problem::Problem;
use std::collections::BTreeSet;
use std::time::Duration;
use wizefs_ledger::stake::records::roaming_key;
use wizefs_ledger::{Draft, Label, Pair, PublicKey, Statement};

/// The rules that have the mark of a roaming machine.
const ROAMING_RULES: u32 = 4;
/// How long a roaming machine may be away. That is a holiday.
const LEAVE: Duration = DAY.saturating_mul(14);

/// Whether a machine is expected to be there.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Presence {
    AlwaysOn,
    Roaming,
}

impl Presence {
    pub(crate) fn of(is_roaming: bool) -> Presence {
        if is_roaming { Presence::Roaming } else { Presence::AlwaysOn }
    }

    /// A problem that the absence of such a machine causes.
    pub(crate) fn excuse(self, problem: Problem) -> Problem {
        match self {
            Presence::AlwaysOn => problem,
            Presence::Roaming => Problem { is_excused: true, tolerance: problem.tolerance.max(LEAVE), ..problem },
        }
    }
}

/// The end of a remedy for a machine that does not answer.
pub(in crate::node) fn if_it_sleeps(name: &str) -> String {
    format!("If it sleeps or travels: wizefs nodes {name} --roaming")
}

impl Cluster<'_> {
    /// The numbers of the roaming machines. A ledger that cannot be read excuses nobody, and is a problem of its own.
    pub(crate) fn roaming(&self) -> BTreeSet<u64> {
        self.node.ledger.roaming().unwrap_or_default()
    }

    /// Whether this machine is expected to reach the one with this wallet. It is not if either of them is roaming.
    pub(crate) fn presence_of(&self, wallet: &PublicKey) -> Presence {
        let (nodes, roaming) = (self.node.ledger.nodes().unwrap_or_default(), self.roaming());
        let is_roaming = |wallet: &PublicKey| nodes.of(wallet).is_some_and(|node| roaming.contains(&node.number));
        Presence::of(is_roaming(wallet) || is_roaming(self.node.wallet.public()))
    }

    pub(crate) fn own_presence(&self) -> Presence {
        self.presence_of(self.node.wallet.public())
    }

    /// Refuse a mark that would not count. Under stake, it only silences alarms, and nobody may silence those about another machine.
    pub(super) fn expect_markable(&self, wallet: Option<&PublicKey>) -> Result<()> {
        if self.node.ledger.has_strangers() && wallet != Some(self.node.wallet.public()) {
            let error = Error::new(Kind::Refused, "under stake, each machine says itself whether it is roaming");
            return Err(error.hint("on that machine: wizefs nodes NODE --roaming"));
        }
        self.expect_rules_from(ROAMING_RULES, "a roaming machine")
    }

    /// Mark a machine. That is final when this returns, and its vote moves a moment later.
    ///
    /// # Errors
    /// [`Kind::NotFound`]; [`Kind::Unsupported`] with an older program; [`Kind::NotFinal`], and the mark then follows by itself.
    pub(crate) fn set_presence(&self, name: &str, presence: Presence) -> Result<api::NodeList> {
        let nodes = self.node.ledger.nodes().unwrap_or_default();
        let node = nodes.list.iter().find(|node| node.name.as_str() == name).ok_or_else(|| no_node(name))?;
        self.expect_markable(Some(&node.wallet))?;
        self.state_presence(&node.wallet, &node.name, presence)?;
        self.node.seal().map_err(|error| match error.kind {
            Kind::NotFinal => error.hint("it takes effect when the machines with a vote are back, so wake them once"),
            _ => error,
        })?;
        Ok(self.nodes())
    }

    /// State a mark, unless that is its last value already.
    pub(super) fn state_presence(&self, wallet: &PublicKey, name: &Label, presence: Presence) -> Result<()> {
        let key = roaming_key(wallet);
        if Presence::of(self.node.ledger.pending_value(&key)?.is_some()) == presence {
            return Ok(());
        }
        let value = (presence == Presence::Roaming).then_some(name.as_str().as_bytes());
        let pairs = Pair::setting(&key, value).map_err(|why| Error::new(Kind::Internal, why))?;
        let draft = |pair| Draft { time_us: api::now_us(), statement: Statement::KeyValue(pair) };
        self.node.state_all(pairs.into_iter().map(draft).collect()).map(drop)
    }
}
