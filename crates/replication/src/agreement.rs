//! Gets the blocks of this machine ordered together with those of the others, and waits for theirs.

pub mod cosign;
mod machines;
mod quorum;
pub(crate) mod stall;
pub(crate) mod voting;

use parking_lot::{Mutex, RwLock};
use std::net::SocketAddr;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};
use tokio::runtime::Handle;
use voting::Voting;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_cluster::Cluster as Raft;
use wizefs_datadir::root::Root;
use wizefs_ledger::{Ledger, Nodes, Space, Standing};
use wizefs_peer::{Links, Port};
use wizefs_storage::chain::consensus::Consensus;
use wizefs_storage::chain::consensus::{self, PATIENCE, SHORT_PATIENCE};
use wizefs_storage::members::Members;

/// This machine's part in agreeing on blocks: its connections, and raft or the voting by stake.
pub struct Agreement {
    root: Root,
    ledger: Arc<Ledger>,
    members: Arc<Members>,
    pub(crate) links: Arc<Links>,
    /// The numbers of the nodes that were on the chain when this one started.
    nodes_at_start: Vec<u64>,
    pub(crate) consensus: RwLock<Option<Arc<Raft>>>,
    /// Takes the place of raft under stake.
    pub(crate) voting: RwLock<Option<Arc<Voting>>>,
    /// The pending transactions below this number were handed in. It outlasts the switch from raft to stake.
    pub(crate) ready: AtomicU64,
    pub(crate) port: Mutex<Option<Port>>,
    /// Since when the other nodes have refused this one, because its key is not on their chain.
    pub(crate) refused: Mutex<Option<Instant>>,
    /// The runtime for the connections to other nodes.
    pub(crate) runtime: OnceLock<Handle>,
}

impl Agreement {
    pub fn new(root: &Root, ledger: &Arc<Ledger>, members: &Arc<Members>) -> Arc<Agreement> {
        Arc::new(Agreement {
            root: root.clone(),
            ledger: Arc::clone(ledger),
            members: Arc::clone(members),
            links: Links::new(root.clone(), Arc::clone(ledger)),
            nodes_at_start: ledger.nodes().unwrap_or_default().list.iter().map(|node| node.number).collect(),
            consensus: RwLock::default(),
            voting: RwLock::default(),
            ready: AtomicU64::default(),
            port: Mutex::default(),
            refused: Mutex::default(),
            runtime: OnceLock::default(),
        })
    }

    /// Get the connections to the other nodes.
    pub fn links(&self) -> &Arc<Links> {
        &self.links
    }

    /// Get this node's part in the cluster, while it takes part.
    pub(crate) fn consensus(&self) -> Option<Arc<Raft>> {
        self.running_consensus().filter(|_| !self.links.is_returning())
    }

    /// As `Agreement::consensus`, also while this node returns after it was set back. Then it votes, but hands in nothing.
    pub fn running_consensus(&self) -> Option<Arc<Raft>> {
        self.consensus.read().clone()
    }

    /// Get the runtime for the connections to other nodes, on which a caller can wait for an answer.
    pub(super) fn runtime(&self) -> Result<Handle> {
        let nobody = || Error::new(Kind::Unreachable, "this process is not connected to other nodes").without_hint();
        self.runtime.get().cloned().ok_or_else(nobody)
    }

    /// Wait a moment until the master is connected with this node. A node that leaves learns of its last block only over a
    /// connection that is already open.
    pub(crate) fn wait_for_master(&self) {
        let until = Instant::now() + SHORT_PATIENCE;
        while self.members.has_others()
            && !self.members.is_staked()
            && self.consensus().and_then(|cluster| cluster.master()).is_none()
            && Instant::now() < until
        {
            std::thread::sleep(Duration::from_millis(20));
        }
    }

    /// Get the address on which this node listens for the others, if it does.
    pub(super) fn address(&self) -> Option<SocketAddr> {
        self.port.lock().as_ref().map(|port| port.address)
    }

    /// Wait until raft or the voting runs, whichever the chain needs.
    pub(crate) fn wait_for_start(&self, until: Instant) {
        let runs = || if self.members.is_staked() { self.voting().is_some() } else { self.consensus().is_some() };
        while !runs() && Instant::now() < until {
            std::thread::sleep(Duration::from_millis(20));
        }
    }

    /// Wait until this node has every block that was final anywhere before the call. Returns whether it has in time.
    fn wait_for_all(&self, until: Instant) -> bool {
        if !self.members.is_staked() {
            let has_all = self.consensus().is_some_and(|cluster| cluster.wait_for_all(left_until(until)));
            // One of these blocks may have been the switch.
            if !self.members.is_staked() {
                return has_all;
            }
        }
        self.wait_for_start(until);
        self.voting().is_some_and(|voting| voting.wait_for_all(until))
    }

    fn not_final(&self) -> Error {
        self.no_majority(Error::new(Kind::NotFinal, "stored here, not final"))
    }

    /// Add to an error why there is no majority.
    fn no_majority(&self, error: Error) -> Error {
        let nodes = self.ledger.nodes().map(|nodes| nodes.list).unwrap_or_default();
        let is_there = |number| self.links.heard(number).0;
        let (own, links) = (self.ledger.own().public(), &self.links);
        let reachable = nodes.iter().filter(|node| node.wallet == *own || is_there(node.number)).count();
        let text = format!("{error}: {reachable} of {} nodes reachable", nodes.len());
        if self.is_excluded() {
            let error = Error::new(Kind::NotFinal, format!("{text}: the others have continued without this machine"));
            return error.hint("wizefs join INVITATION --again");
        }
        if links.is_set_back() {
            let hint = if self.members.is_staked() { voting::HINT } else { stall::HINT };
            return Error::new(Kind::NotFinal, format!("{text}: {}", consensus::TROUBLE)).hint(hint);
        }
        if let Some(why) = self.members.is_staked().then(|| self.obstacle()).flatten() {
            return Error::new(Kind::NotFinal, format!("{text}; {why}")).hint("wizefs nodes shows the voters");
        }
        match nodes.iter().find(|node| links.has_no_voice(node.number)) {
            Some(node) => {
                let why = format!(
                    "{text}, but {} was set back to an old copy of its root folder, and has no vote",
                    node.name
                );
                Error::new(Kind::NotFinal, why).hint(stall::HINT)
            }
            None => match self.sleeping_voter() {
                Some(name) => {
                    let hints = Vec::from_iter(error.hint.into_iter().chain([stall::if_it_sleeps(&name)]));
                    Error::new(error.kind, text).hint(hints.join(". "))
                }
                None => Error { message: text, ..error },
            },
        }
    }

    /// Whether this node is the master, which merges the transactions of all nodes, and a majority follows it. A node that
    /// is alone always is the master. Under stake, every node is as good as one, while its changes become final.
    pub fn is_master(&self) -> bool {
        match self.ledger.standing() {
            Standing::Alone => true,
            Standing::Together if self.members.is_staked() => self.voting().is_some() && self.stall().is_none(),
            Standing::Together => self.consensus().is_some_and(|cluster| cluster.master() == Some(cluster.number())),
            Standing::Gone => false,
        }
    }

    /// Get the engine, while the chain is under stake and this node takes part.
    pub fn voting(&self) -> Option<Arc<Voting>> {
        self.voting.read().clone()
    }
}

fn left_until(until: Instant) -> Duration {
    until.saturating_duration_since(Instant::now())
}

/// The nodes of a chain that has several, after the newest block.
pub(super) fn newest_nodes(agreement: &Agreement) -> Result<Nodes> {
    agreement.ready_to_decide()?;
    let alone =
        || Error::new(Kind::Refused, "only this machine keeps the history").hint("wizefs invite adds another one");
    agreement.ledger.nodes().ok_or_else(alone)
}

impl Consensus for Agreement {
    fn is_handed_in(&self, cut: u64) -> bool {
        let is_voted_on = || self.voting().is_some() && self.ready.load(Ordering::Acquire) >= cut;
        self.members.has_others() && self.consensus().map_or_else(is_voted_on, |consensus| consensus.is_handed_in(cut))
    }

    fn hand_in_below(&self, cut: u64) {
        if self.is_excluded() || self.would_seal_second_chain() {
            return;
        }

        self.consensus().inspect(|consensus| consensus.hand_in_below(cut));
        if !self.links.is_set_back() {
            self.ready.fetch_max(cut, Ordering::AcqRel);
            self.voting().inspect(|voting| voting.hand_in_below(cut));
        }
    }

    fn order(&self, cut: u64, patience: Duration) -> Result<()> {
        let until = Instant::now() + patience;
        self.wait_for_start(until);
        self.hand_in_below(cut);
        if self.ledger.wait_sealed(cut, left_until(until)) {
            return Ok(());
        }
        // The chain may have used the numbers of these statements, if this node was set back and nobody noticed it.
        if !self.links.is_set_back() {
            self.ledger.restate()?;
        }
        Err(self.not_final())
    }

    fn order_empty_block(&self) -> Result<()> {
        let until = Instant::now() + PATIENCE;
        self.wait_for_start(until);
        let before = self.ledger.tip().header.height;
        if let Some(cluster) = self.consensus() {
            cluster.wait_for_block(left_until(until));
        }
        if self.ledger.tip().header.height > before { Ok(()) } else { Err(self.not_final()) }
    }

    fn have_newest(&self) -> Result<()> {
        if self.ledger.standing() != Standing::Together {
            return Ok(());
        }
        let until = Instant::now() + PATIENCE;
        self.wait_for_start(until);
        if !self.is_excluded() && self.wait_for_all(until) {
            return Ok(());
        }
        let hint = "try again when more nodes are reachable; wizefs nodes shows which are missing";
        Err(self.no_majority(Error::new(Kind::NotFinal, "no majority answers").hint(hint)))
    }

    fn try_for_newest(&self) -> bool {
        self.wait_for_all(Instant::now() + SHORT_PATIENCE)
    }

    fn ready_to_decide(&self) -> Result<()> {
        if self.ledger.standing() == Standing::Gone {
            return Err(Error::new(Kind::Refused, "this node has left the chain, and can only be read"));
        }
        self.ledger.revive()?;
        if self.ledger.space() != Space::Ample {
            return Err(Error::from(wizefs_ledger::LedgerError::Full));
        }
        let who = if self.members.is_staked() { "too many voters are" } else { "a majority of the machines is" };
        let away = |error: Error| Error::new(error.kind, format!("nothing was changed, because {who} away"));
        self.have_newest().map_err(|error| away(error).hint("wizefs nodes shows which"))
    }

    fn is_stalled(&self) -> bool {
        self.stall().is_some()
    }

    fn is_set_back(&self) -> bool {
        self.links.is_set_back()
    }

    fn is_port_open(&self) -> bool {
        self.address().is_some()
    }

    fn is_heard(&self, machine: u64) -> bool {
        self.links.heard(machine).0
    }

    fn rules_of(&self, machine: u64) -> u32 {
        self.links.rules_of(machine)
    }

    fn cosigned(&self, note: &str) -> String {
        self.with_cosignatures(note)
    }
}
