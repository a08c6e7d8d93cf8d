//! The connection of this node with the others of its chain: the port between them, and blocks that they seal together.

pub(crate) mod cosign;
mod health;
pub(super) mod membership;
mod recovery;
pub(crate) mod roaming;
pub(crate) mod roles;
pub(super) mod rollback;
mod rules;
mod successors;
mod tending;
mod voting;

use super::Node;
use super::copies;
use super::stake::{self, Stake};
use crate::config;
use crate::config::Listen;
use crate::config::file::Setting;
use crate::error::{Error, Kind, Result};
use crate::peer::{Invitations, Links, PeerKeys, Port};
use crate::root::Root;
use crate::runner::Worker;
use parking_lot::{Mutex, RwLock};
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, OnceLock, Weak};
use std::time::{Duration, Instant};
use tokio::runtime::Handle;
use voting::{Voting, seat};
use wizefs_cluster::Cluster as Consensus;
use wizefs_ledger::{Draft, Ledger, Space, Standing, Statement};

/// How long a command waits for the other nodes.
pub(super) const PATIENCE: Duration = Duration::from_secs(10);
/// How long an unmount or a stopping node waits for the other nodes.
pub(crate) const SHORT_PATIENCE: Duration = Duration::from_secs(2);

/// The workers of a node that is not alone.
pub(super) static WORKERS: [&Worker<Node>; 5] =
    [&rules::RAISER, &stake::DUTIES, &copies::COPIER, &copies::SURVEY, &copies::FETCHER];

/// The port for the other nodes while it is being opened.
pub(crate) type Opening = Pin<Box<dyn Future<Output = Result<Port>> + Send>>;
/// Opens the port. The node receives this function from the server, because the routes depend on the node and not the
/// other way round.
type Open = fn(Arc<Node>, Arc<PeerKeys>, SocketAddr) -> Opening;

fn left_until(until: Instant) -> Duration {
    until.saturating_duration_since(Instant::now())
}

/// Run work that may wait for the disk or for other nodes, without blocking the runtime.
pub(super) async fn beside<T: Send + 'static>(work: impl FnOnce() -> Result<T> + Send + 'static) -> Result<T> {
    // Without the box, tokio's code for a task is compiled again for each caller.
    let work: Box<dyn FnOnce() -> Result<T> + Send> = Box::new(work);
    let done = tokio::task::spawn_blocking(work).await;
    done.map_err(|e| Error::new(Kind::Internal, format!("it ended early: {e}")))?
}

/// The connection of this node with the others.
pub(super) struct State {
    links: Arc<Links>,
    invitations: Invitations,
    /// The numbers of the nodes that were on the chain when this one started.
    nodes_at_start: Vec<u64>,
    consensus: RwLock<Option<Arc<Consensus>>>,
    /// Takes the place of raft under stake.
    voting: RwLock<Option<Arc<Voting>>>,
    /// The pending transactions below this number were handed in. It outlasts the switch from raft to stake.
    ready: AtomicU64,
    port: Mutex<Option<Port>>,
    /// The address of the port, or the one on which it will be opened.
    listen: Mutex<Listen>,
    /// Whether blocks may be missing here, because a machine called that is not on the chain as far as this node knows.
    is_behind: AtomicBool,
    /// Why this node no longer follows the others.
    trouble: Mutex<Option<String>>,
    /// Why the last attempt to take part has failed.
    start_error: Mutex<Option<String>>,
    /// Since when this node, which was set back, knows that it has the only vote.
    awaited_since: OnceLock<Instant>,
    /// Since when the other nodes have refused this one, because its key is not on their chain.
    refused: Mutex<Option<Instant>>,
    /// Whether [`tending::tend`] runs. A node that is alone does not need it.
    is_tended: AtomicBool,
    decided: Mutex<stake::Decided>,
    /// When this node has last made a block only to learn the time of the voters.
    asked_for_time: Mutex<Option<Instant>>,
    /// The runtime for the connections to other nodes.
    runtime: OnceLock<Handle>,
    /// Opens the port. Not set on a node that only serves one command.
    open: OnceLock<Open>,
}

impl State {
    /// Start without connections.
    pub(super) fn new(root: &Root, ledger: &Arc<Ledger>, listen: Listen) -> State {
        State {
            links: Links::new(root.clone(), Arc::clone(ledger)),
            invitations: Invitations::default(),
            nodes_at_start: ledger.nodes().unwrap_or_default().list.iter().map(|node| node.number).collect(),
            consensus: RwLock::default(),
            voting: RwLock::default(),
            ready: AtomicU64::new(0),
            port: Mutex::default(),
            listen: Mutex::new(listen),
            is_behind: AtomicBool::new(false),
            trouble: Mutex::default(),
            start_error: Mutex::default(),
            awaited_since: OnceLock::new(),
            refused: Mutex::default(),
            is_tended: AtomicBool::new(false),
            decided: Mutex::default(),
            asked_for_time: Mutex::default(),
            runtime: OnceLock::new(),
            open: OnceLock::new(),
        }
    }
}

/// This node as one of the nodes of its chain.
pub(crate) struct Cluster<'a> {
    node: &'a Node,
    state: &'a State,
}

impl<'a> Cluster<'a> {
    pub(crate) fn of(node: &'a Node) -> Cluster<'a> {
        Cluster { node, state: &node.cluster }
    }

    /// Get the connections to the other nodes.
    pub(crate) fn links(&self) -> &'a Arc<Links> {
        &self.state.links
    }

    /// Get this node's part in the cluster, while it takes part.
    pub(crate) fn consensus(&self) -> Option<Arc<Consensus>> {
        self.running_consensus().filter(|_| !self.state.links.is_returning())
    }

    /// As [`Cluster::consensus`], also while this node returns after it was set back. Then it votes, but hands in nothing.
    pub(crate) fn running_consensus(&self) -> Option<Arc<Consensus>> {
        self.state.consensus.read().clone()
    }

    /// Get the runtime for the connections to other nodes, on which a caller can wait for an answer.
    pub(super) fn runtime(&self) -> Result<Handle> {
        let nobody = || Error::new(Kind::Unreachable, "this process is not connected to other nodes").without_hint();
        self.state.runtime.get().cloned().ok_or_else(nobody)
    }

    /// Note that blocks may be missing here, so that this node asks the others for them.
    pub(crate) fn look_for_blocks(&self) {
        self.state.is_behind.store(true, Ordering::Release);
    }

    /// Whether this node is one of several that vote by stake.
    pub(crate) fn is_staked(&self) -> bool {
        self.node.ledger.is_staked() && self.has_others()
    }

    /// Wait a moment until the master is connected with this node. A node that leaves learns of its last block only over a
    /// connection that is already open.
    fn wait_for_master(&self) {
        let until = Instant::now() + SHORT_PATIENCE;
        while self.has_others()
            && !self.is_staked()
            && self.consensus().and_then(|cluster| cluster.master()).is_none()
            && Instant::now() < until
        {
            std::thread::sleep(Duration::from_millis(20));
        }
    }

    /// Get the address on which this node listens for the others, if it does.
    pub(super) fn address(&self) -> Option<SocketAddr> {
        self.state.port.lock().as_ref().map(|port| port.address)
    }

    /// Whether the pending transactions below `cut` were given to the master or the voters already.
    pub(super) fn is_handed_in(&self, cut: u64) -> bool {
        let is_voted_on = || self.voting().is_some() && self.state.ready.load(Ordering::Acquire) >= cut;
        self.has_others() && self.consensus().map_or_else(is_voted_on, |consensus| consensus.is_handed_in(cut))
    }

    /// Give the pending transactions below `cut` to the master or the voters. They and their data must already be on disk.
    pub(super) fn hand_in_below(&self, cut: u64) {
        if self.is_excluded() || self.would_seal_second_chain() {
            return;
        }

        self.consensus().inspect(|consensus| consensus.hand_in_below(cut));
        if !self.state.links.is_set_back() {
            self.state.ready.fetch_max(cut, Ordering::AcqRel);
            self.voting().inspect(|voting| voting.hand_in_below(cut));
        }
    }

    /// Wait until the pending transactions below `cut` are final. They and their data must already be on disk.
    ///
    /// # Errors
    /// [`Kind::NotFinal`] if a majority is not reachable. The transactions stay pending, and become final once it is.
    pub(super) fn order(&self, cut: u64, patience: Duration) -> Result<()> {
        let until = Instant::now() + patience;
        self.wait_for_start(until);
        self.hand_in_below(cut);
        if self.node.ledger.wait_sealed(cut, left_until(until)) {
            return Ok(());
        }
        // The chain may have used the numbers of these statements, if this node was set back and nobody noticed it.
        if !self.state.links.is_set_back() {
            self.node.ledger.restate()?;
        }
        Err(self.not_final())
    }

    /// Wait until raft or the voting runs, whichever the chain needs.
    fn wait_for_start(&self, until: Instant) {
        let runs = || if self.is_staked() { self.voting().is_some() } else { self.consensus().is_some() };
        while !runs() && Instant::now() < until {
            std::thread::sleep(Duration::from_millis(20));
        }
    }

    /// Wait until this node has every block that was final anywhere before the call. Returns whether it has in time.
    fn wait_for_all(&self, until: Instant) -> bool {
        if !self.is_staked() {
            let has_all = self.consensus().is_some_and(|cluster| cluster.wait_for_all(left_until(until)));
            // One of these blocks may have been the switch.
            if !self.is_staked() {
                return has_all;
            }
        }
        self.wait_for_start(until);
        self.voting().is_some_and(|voting| voting.wait_for_all(until))
    }

    /// Wait until this node has every block that was final on any node before the call.
    ///
    /// # Errors
    /// [`Kind::NotFinal`] if a majority of several nodes is not reachable.
    pub(crate) fn have_newest(&self) -> Result<()> {
        if self.node.ledger.standing() != Standing::Together {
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

    /// Request a block, even an empty one, and wait for it.
    ///
    /// # Errors
    /// [`Kind::NotFinal`].
    pub(crate) fn order_block(&self) -> Result<()> {
        if self.is_staked() {
            // Without a quorum, the statement would stay pending.
            return self.have_newest().and_then(|()| self.state_skip());
        }
        let until = Instant::now() + PATIENCE;
        self.wait_for_start(until);
        let before = self.node.ledger.tip().header.height;
        if let Some(cluster) = self.consensus() {
            cluster.wait_for_block(left_until(until));
        }
        if self.node.ledger.tip().header.height > before { Ok(()) } else { Err(self.not_final()) }
    }

    /// Make a block under stake, where none is empty.
    pub(super) fn state_skip(&self) -> Result<()> {
        let draft = Draft { time_us: crate::api::now_us(), statement: Statement::Skip };
        self.node.ledger.submit_own(vec![draft], &[])?;
        self.node.seal().inspect_err(|_| self.node.sealer.notice())
    }

    /// Have the voters date a block, at most once an hour.
    pub(super) fn ask_for_time(&self) -> Result<()> {
        if self.state.asked_for_time.lock().is_some_and(|asked| asked.elapsed() < crate::clock::HOUR) {
            return Ok(());
        }
        self.order_block()?;
        *self.state.asked_for_time.lock() = Some(Instant::now());
        Ok(())
    }

    fn not_final(&self) -> Error {
        self.no_majority(Error::new(Kind::NotFinal, "stored here, not final"))
    }

    /// Add to an error why there is no majority.
    fn no_majority(&self, error: Error) -> Error {
        let nodes = self.node.ledger.nodes().map(|nodes| nodes.list).unwrap_or_default();
        let is_there = |number| self.state.links.heard(number).0;
        let (own, links) = (self.node.wallet.public(), &self.state.links);
        let reachable = nodes.iter().filter(|node| node.wallet == *own || is_there(node.number)).count();
        let text = format!("{error}: {reachable} of {} nodes reachable", nodes.len());
        if self.is_excluded() {
            let error = Error::new(Kind::NotFinal, format!("{text}: the others have continued without this machine"));
            return error.hint("wizefs join INVITATION --again");
        }
        if links.is_set_back() {
            let hint = if self.is_staked() { seat::HINT } else { rollback::HINT };
            return Error::new(Kind::NotFinal, format!("{text}: {}", rollback::TROUBLE)).hint(hint);
        }
        if let Some(why) = self.is_staked().then(|| Stake::of(self.node).obstacle()).flatten() {
            return Error::new(Kind::NotFinal, format!("{text}; {why}")).hint("wizefs nodes shows the voters");
        }
        match nodes.iter().find(|node| links.has_no_voice(node.number)) {
            Some(node) => {
                let why = format!(
                    "{text}, but {} was set back to an old copy of its root folder, and has no vote",
                    node.name
                );
                Error::new(Kind::NotFinal, why).hint(rollback::HINT)
            }
            None => match self.sleeping_voter() {
                Some(name) => {
                    let hints = Vec::from_iter(error.hint.into_iter().chain([roaming::if_it_sleeps(&name)]));
                    Error::new(error.kind, text).hint(hints.join(". "))
                }
                None => Error { message: text, ..error },
            },
        }
    }

    /// Open the port for other nodes on the configured address. Without one, choose an address that fits `reached_at`,
    /// where others reach this node. The port is opened again when the node restarts.
    pub(super) async fn open_port(&self, reached_at: Option<&str>) -> Result<SocketAddr> {
        if let Some(address) = self.address() {
            return Ok(address);
        }
        crate::root::trial::expect_original(self.node.root.path())?;
        let listen = *self.state.listen.lock();
        let at = match listen {
            Listen::On(at) => at,
            Listen::Off => crate::peer::listen_for(reached_at),
        };
        let keys = self.state.links.keys()?;
        let nobody = || Error::new(Kind::Refused, "this process serves only one command, and no other nodes");
        let open = self.state.open.get().ok_or_else(nobody)?;
        let port = open(self.node.to_arc(), keys, at).await?;
        let address = port.address;
        self.state.links.set_listen(address);
        // A machine that has no IPv6 now may have it at the next start.
        let wanted = SocketAddr::new(at.ip(), address.port());
        config::file::change(self.node.root.path(), &[Setting::PeerListen(Some(wanted))])?;
        *self.state.listen.lock() = Listen::On(wanted);
        *self.state.port.lock() = Some(port);
        self.begin_tending()?;
        Ok(address)
    }

    /// Start to follow changes in the list of nodes, and to update copies, on the caller's runtime.
    fn begin_tending(&self) -> Result<()> {
        if !self.state.is_tended.swap(true, Ordering::AcqRel) {
            self.state.runtime.get_or_init(Handle::current);
            tokio::spawn(tending::tend(Weak::clone(&self.node.weak)));
            WORKERS.into_iter().try_for_each(|worker| self.node.runner.start(worker))?;
        }
        Ok(())
    }

    pub(super) fn decided_requests(&self) -> &'a Mutex<stake::Decided> {
        &self.state.decided
    }

    /// Close the port, and keep it closed when the node restarts.
    fn close_port(&self) -> Result<()> {
        *self.state.listen.lock() = Listen::Off;
        drop(self.state.port.lock().take());
        config::file::change(self.node.root.path(), &[Setting::PeerListen(None)])
    }

    /// Connect with the other nodes, on the caller's runtime, until the node stops. The port of a node that is alone
    /// stays closed until the first invitation, unless an address is configured.
    ///
    /// # Errors
    /// [`Kind::PortTaken`]; the node's keys cannot be used.
    pub(crate) async fn begin_peering(&self, open: Open) -> Result<()> {
        self.state.open.get_or_init(|| open);
        if self.has_others() {
            self.notice_set_back()?;
        }
        let listen = *self.state.listen.lock();
        if listen != Listen::Off && self.node.ledger.standing() != Standing::Gone {
            self.open_port(None).await?;
        }
        if self.node.ledger.nodes().is_some() {
            self.begin_tending()?;
        }
        Ok(())
    }

    /// Disconnect from the other nodes. Pending transactions stay pending until the next start.
    pub(crate) async fn end_peering(&self) {
        self.end_sealing_together().await;
        drop(self.state.port.lock().take());
    }

    /// Refuse a change of ownership unless it can become final now, and is judged by the newest block.
    pub(crate) fn ready_to_decide(&self) -> Result<()> {
        if self.node.ledger.standing() == Standing::Gone {
            return Err(Error::new(Kind::Refused, "this node has left the chain, and can only be read"));
        }
        self.node.ledger.revive()?;
        if self.node.ledger.space() != Space::Ample {
            return Err(Error::from(wizefs_ledger::LedgerError::Full));
        }
        let who = if self.is_staked() { "too many voters are" } else { "a majority of the machines is" };
        let away = |error: Error| Error::new(error.kind, format!("nothing was changed, because {who} away"));
        self.have_newest().map_err(|error| away(error).hint("wizefs nodes shows which"))
    }

    /// Wait a moment for what other machines have just made final. Without a majority, readers get what this one has.
    /// Returns whether it has arrived.
    pub(crate) fn try_for_newest(&self) -> bool {
        self.wait_for_all(Instant::now() + SHORT_PATIENCE)
    }

    /// Whether this node is the master, which merges the transactions of all nodes, and a majority follows it. A node that
    /// is alone always is the master. Under stake, every node is as good as one, while its changes become final.
    pub(crate) fn is_master(&self) -> bool {
        match self.node.ledger.standing() {
            Standing::Alone => true,
            Standing::Together if self.is_staked() => self.voting().is_some() && self.stall().is_none(),
            Standing::Together => self.consensus().is_some_and(|cluster| cluster.master() == Some(cluster.number())),
            Standing::Gone => false,
        }
    }

    /// Stop sealing with the others. [`tending::tend`] starts it again if the chain requires it.
    pub(super) async fn end_sealing_together(&self) {
        let cluster = self.state.consensus.write().take();
        if let Some(cluster) = cluster {
            cluster.stop().await;
        }
        self.end_voting().await;
        self.state.links.set_returning(None);
    }
}
