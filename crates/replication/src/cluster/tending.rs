//! Starts and ends raft or the voting as the list of nodes changes, and greets the other nodes.

use super::Cluster;
use super::voting::seat;
use crate::error::{Kind, Result};
use crate::node::Node;
use crate::node::copies::Copies;
use crate::node::copies::Readers;
use crate::peer::Ways;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};
use wizefs_cluster::{Cluster as Consensus, Listener, Timing};
use wizefs_ledger::{BucketId, Standing};

/// Interval between checks whether the list of nodes has changed.
const LOOK: Duration = Duration::from_millis(500);
/// Interval between greetings, which show which nodes are reachable, and where.
const GREET: Duration = Duration::from_secs(3);
/// After it begins to take part, a node waits this long for a master before it asks the others for blocks.
const FIRST_CALL: Duration = Duration::from_secs(2);
/// Shortest time between two starts of raft, if it ends by itself.
const RESTART: Duration = Duration::from_secs(5);
/// How long a node waits for the others to confirm that it has left.
const FAREWELL: Duration = Duration::from_secs(30);
/// How long the engine still runs after this node has left, or is the last one. The others may need its last block.
const LINGER: Duration = Duration::from_secs(3);

/// Notifies the node of blocks that were sealed together.
pub(super) struct Heard(pub(super) Weak<Node>);

impl Listener for Heard {
    fn adopted(&self, changes: &[(BucketId, u64)]) {
        if let Some(node) = self.0.upgrade() {
            node.sealer.sealed(&node, changes);
            Copies::of(&node).notify_block();
        }
    }

    fn disagrees(&self, why: &str) {
        tracing::error!(why, "this node no longer follows the others");
        if let Some(node) = self.0.upgrade() {
            let text = format!(
                "this node disagrees with the others: {why}. To get their chain: wizefs leave NODE on another machine, and here wizefs join INVITATION --again"
            );
            *node.cluster.trouble.lock() = Some(text);
        }
    }
}

/// Take part in the cluster exactly while the chain has several nodes and this is one of them.
pub(super) async fn tend(node: Weak<Node>) {
    let (mut since, mut greeted) = (Instant::now(), None::<Instant>);
    let mut started = Instant::now();
    let mut fetch = super::successors::Fetch::default();
    // A node that starts takes part at once.
    let mut pause = Duration::ZERO;
    loop {
        tokio::time::sleep(std::mem::replace(&mut pause, LOOK)).await;
        let Some(node) = node.upgrade().filter(|node| !node.is_stopping()) else { return };
        fetch.step(&node).await;
        if Cluster::of(&node).is_staked() {
            note_start(&node, seat::take_seat(&node).await);
            greet_in_turn(&node, &mut greeted);
            since = Instant::now();
            continue;
        }
        let standing = node.ledger.standing();
        if Cluster::of(&node).voting().is_some() {
            if since.elapsed() > LINGER {
                part(&node, standing).await;
            }
            continue;
        }
        let cluster = Cluster::of(&node).consensus();
        if (standing == Standing::Together) == cluster.is_some() {
            since = Instant::now();
        }
        match (standing, cluster) {
            (Standing::Together, None) => {
                note_start(&node, take_part(&node).await);
                started = Instant::now();
                greet_in_turn(&node, &mut greeted);
            }
            // This node was set back, or has a new number because of that.
            (Standing::Together, Some(cluster))
                if node.cluster.links.is_set_back() || Cluster::of(&node).own_number() != Some(cluster.number()) =>
            {
                Cluster::of(&node).end_sealing_together().await;
            }
            (Standing::Together, Some(cluster)) if started.elapsed() > RESTART && needs_restart(&node, &cluster) => {
                tracing::error!(why = cluster.trouble(), "raft has ended, and is started again");
                Cluster::of(&node).end_sealing_together().await;
                pause = Duration::ZERO;
            }
            (Standing::Together, Some(cluster)) => {
                greet_in_turn(&node, &mut greeted);
                let is_left_out = cluster.master().is_none() && started.elapsed() > FIRST_CALL;
                if node.cluster.is_behind.swap(false, Ordering::AcqRel) || is_left_out {
                    cluster.look_for_blocks().await;
                }
            }
            (Standing::Alone | Standing::Gone, Some(cluster)) => {
                greet_in_turn(&node, &mut greeted);
                let is_refused = node.cluster.refused.lock().is_some_and(|since| since.elapsed() > GREET);
                let is_over = match standing {
                    Standing::Alone => cluster.members().len() < 2,
                    // A master that has left may never hear of the next one.
                    _ if is_refused => true,
                    _ => cluster.master() != Some(cluster.number()) && !cluster.is_counted().await,
                };
                if is_over || since.elapsed() > FAREWELL {
                    part(&node, standing).await;
                }
            }
            (Standing::Gone, None) if Cluster::of(&node).address().is_some() => part(&node, standing).await,
            _ => {}
        }
    }
}

fn note_start(node: &Node, started: Result<()>) {
    let error = started.err().map(|error| format!("this node cannot seal with the others: {error}"));
    error.iter().for_each(|error| tracing::error!("{error}"));
    *node.cluster.start_error.lock() = error;
}

/// Whether raft has ended for a reason that a new start may cure. A block that this node refuses, or damage, would end it
/// again.
fn needs_restart(node: &Node, cluster: &Consensus) -> bool {
    cluster.has_ended() && node.cluster.trouble.lock().is_none() && node.ledger.poisoned().is_none()
}

async fn take_part(node: &Arc<Node>) -> Result<()> {
    Cluster::of(node).open_port(None).await?;
    if !Cluster::of(node).may_take_part().await? || node.ledger.is_staked() {
        return Ok(());
    }
    // This root may have voted by stake before it joined again.
    Cluster::of(node).save_stake_key()?;
    Readers::of(node).note_trust()?;
    let number = Cluster::of(node).own_number().unwrap_or_default();
    let ways = Arc::new(Ways(Arc::clone(&node.cluster.links)));
    let heard = Arc::new(Heard(Arc::downgrade(node)));
    let cluster = Consensus::start(number, Arc::clone(&node.ledger), ways, heard, Timing::default()).await;
    let cluster = cluster?;
    *node.cluster.consensus.write() = Some(cluster);
    tracing::info!(number, "sealing together with the other nodes");
    Ok(())
}

/// Leave the cluster, because this node is now the only one, or is no longer on the chain.
pub(super) async fn part(node: &Arc<Node>, standing: Standing) {
    Cluster::of(node).end_sealing_together().await;
    *node.cluster.refused.lock() = None;
    node.cluster.ready.store(0, Ordering::Release);
    if let Err(error) = Consensus::clear(&node.ledger) {
        tracing::warn!(%error, "cannot delete raft's rows from the ledger");
    }
    if let Err(error) = Cluster::of(node).forget_place() {
        tracing::warn!(%error, "cannot delete a row from the ledger");
    }
    if standing == Standing::Gone
        && let Err(error) = Cluster::of(node).close_port()
    {
        tracing::warn!(%error, "the port for other nodes opens again at the next start");
    }
    tracing::info!(?standing, "not sealing together with other nodes any more");
}

/// Greet the other nodes if they were last greeted some time ago.
fn greet_in_turn(node: &Arc<Node>, greeted: &mut Option<Instant>) {
    if greeted.is_none_or(|greeted| greeted.elapsed() > GREET) {
        *greeted = Some(Instant::now());
        greet(node);
    }
}

/// Greet all other nodes at the same time.
fn greet(node: &Arc<Node>) {
    let own = *node.wallet.public();
    for other in node.ledger.nodes().into_iter().flat_map(|nodes| nodes.list).filter(|other| other.wallet != own) {
        let node = Arc::clone(node);
        tokio::spawn(async move {
            match node.cluster.links.greet(other.number).await {
                Ok(()) => *node.cluster.refused.lock() = None,
                Err(error) if error.kind == Kind::Refused => {
                    tracing::warn!(%error, node = %other.name, "it refuses this node");
                }
                Err(error) => {
                    tracing::debug!(%error, node = %other.name, "not reachable");
                    if error.kind == Kind::Unauthorised {
                        node.cluster.refused.lock().get_or_insert_with(Instant::now);
                    }
                }
            }
        });
    }
}
