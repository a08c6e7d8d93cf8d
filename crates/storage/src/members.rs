//! The machines of the chain, as the ledger lists them.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use wizefs_api::clock::DAY;
use wizefs_api::error::{Error, Kind};
use wizefs_api::problem::Problem;
use wizefs_ledger::{Label, Ledger, NodeRecord, PublicKey, Standing};

/// Says which machines the chain has. It only reads the ledger.
pub struct Members {
    ledger: Arc<Ledger>,
}

impl Members {
    pub(crate) fn new(ledger: &Arc<Ledger>) -> Arc<Members> {
        Arc::new(Members { ledger: Arc::clone(ledger) })
    }

    /// Whether this node is one of several that vote by stake.
    pub fn is_staked(&self) -> bool {
        self.ledger.is_staked() && self.has_others()
    }

    /// Whether the chain has other nodes, and this one takes part.
    pub fn has_others(&self) -> bool {
        self.ledger.standing() == Standing::Together
    }

    /// Get the name of the node with this wallet, if it is another one. `None` if the chain does not list any nodes.
    pub fn other_node(&self, wallet: &wizefs_ledger::PublicKey) -> Option<String> {
        if wallet == self.ledger.own().public() {
            return None;
        }
        let nodes = self.ledger.nodes()?;
        Some(nodes.of(wallet).map_or_else(|| "a node that left".to_owned(), |node| node.name.to_string()))
    }

    /// The numbers of the roaming machines. A ledger that cannot be read excuses nobody, and is a problem of its own.
    pub fn roaming(&self) -> BTreeSet<u64> {
        self.ledger.roaming().unwrap_or_default()
    }

    /// Whether this machine is expected to reach the one with this wallet. It is not if either of them is roaming.
    pub fn presence_of(&self, wallet: &PublicKey) -> Presence {
        let (nodes, roaming) = (self.ledger.nodes().unwrap_or_default(), self.roaming());
        let is_roaming = |wallet: &PublicKey| nodes.of(wallet).is_some_and(|node| roaming.contains(&node.number));
        Presence::of(is_roaming(wallet) || is_roaming(self.ledger.own().public()))
    }

    pub fn own_presence(&self) -> Presence {
        self.presence_of(self.ledger.own().public())
    }

    /// Get the other nodes of the chain.
    pub fn others(&self) -> Vec<NodeRecord> {
        let nodes = self.ledger.nodes().unwrap_or_default();
        nodes.list.into_iter().filter(|node| node.wallet != *self.ledger.own().public()).collect()
    }

    /// Get the number that the chain has for this node now.
    pub fn own_number(&self) -> Option<u64> {
        self.ledger.nodes().and_then(|nodes| Some(nodes.of(self.ledger.own().public())?.number))
    }
}

pub fn no_node(name: &str) -> Error {
    Error::new(Kind::NotFound, format!("the chain has no node {name}")).hint("wizefs nodes lists them")
}

/// Get this machine's host name, without characters that the chain does not allow in names.
pub fn own_name() -> Label {
    let host = rustix::system::uname().nodename().to_string_lossy().into_owned();
    let first = host.split('.').next().unwrap_or_default();
    let allowed: String = first.chars().filter(|c| c.is_ascii_alphanumeric() || "_-".contains(*c)).collect();
    let name = Label::new(allowed.trim_start_matches('-')).or_else(|_| Label::new("node"));
    name.expect("invariant: node is a name")
}

/// How long a roaming machine may be away. That is a holiday.
const LEAVE: Duration = DAY.saturating_mul(14);

/// Whether a machine is expected to be there.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Presence {
    AlwaysOn,
    Roaming,
}

impl Presence {
    pub fn of(is_roaming: bool) -> Presence {
        if is_roaming { Presence::Roaming } else { Presence::AlwaysOn }
    }

    /// A problem that the absence of such a machine causes.
    pub fn excuse(self, problem: Problem) -> Problem {
        match self {
            Presence::AlwaysOn => problem,
            Presence::Roaming => Problem { is_excused: true, tolerance: problem.tolerance.max(LEAVE), ..problem },
        }
    }
}
