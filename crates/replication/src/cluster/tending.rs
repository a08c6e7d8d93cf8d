//! Starts and ends raft or the voting as the list of nodes changes, and greets the other nodes.

use super::{Cluster, seat};
use std::sync::atomic::Ordering;
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};
use wizefs_api::error::{Kind, Result};
use wizefs_cluster::{Cluster as Raft, Listener, Timing};
use wizefs_ledger::{BucketId, Standing};
use wizefs_peer::Ways;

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
pub(super) struct Heard(pub(super) Weak<Cluster>);

impl Listener for Heard {
    fn adopted(&self, changes: &[(BucketId, u64)]) {
        if let Some(cluster) = self.0.upgrade() {
            cluster.chain.sealer.sealed(&cluster.chain, changes);
            cluster.local_copies.notify_block();
        }
    }

    fn disagrees(&self, why: &str) {
        tracing::error!(why, "this node no longer follows the others");
        if let Some(cluster) = self.0.upgrade() {
            let text = format!(
                "this node disagrees with the others: {why}. To get their chain: wizefs leave NODE on another machine, and here wizefs join INVITATION --again"
            );
            *cluster.trouble.lock() = Some(text);
        }
    }
}

/// Take part in the cluster exactly while the chain has several nodes and this is one of them.
pub(super) async fn tend(weak: Weak<Cluster>) {
    let (mut since, mut greeted) = (Instant::now(), None::<Instant>);
    let mut started = Instant::now();
    let mut fetch = super::successors::Fetch::default();
    // A node that starts takes part at once.
    let mut pause = Duration::ZERO;
    loop {
        tokio::time::sleep(std::mem::replace(&mut pause, LOOK)).await;
        let Some(cluster) = weak.upgrade().filter(|cluster| !cluster.runner.is_stopping()) else { return };
        fetch.step(&cluster).await;
        if cluster.members.is_staked() {
            note_start(&cluster, seat::take_seat(&cluster).await);
            greet_in_turn(&cluster, &mut greeted);
            since = Instant::now();
            continue;
        }
        let standing = cluster.ledger.standing();
        if cluster.agreement.voting().is_some() {
            if since.elapsed() > LINGER {
                part(&cluster, standing).await;
            }
            continue;
        }
        let raft = cluster.agreement.consensus();
        if (standing == Standing::Together) == raft.is_some() {
            since = Instant::now();
        }
        match (standing, raft) {
            (Standing::Together, None) => {
                note_start(&cluster, take_part(&cluster).await);
                started = Instant::now();
                greet_in_turn(&cluster, &mut greeted);
            }
            // This node was set back, or has a new number because of that.
            (Standing::Together, Some(raft))
                if cluster.agreement.links.is_set_back() || cluster.members.own_number() != Some(raft.number()) =>
            {
                cluster.end_sealing_together().await;
            }
            (Standing::Together, Some(raft)) if started.elapsed() > RESTART && needs_restart(&cluster, &raft) => {
                tracing::error!(why = raft.trouble(), "raft has ended, and is started again");
                cluster.end_sealing_together().await;
                pause = Duration::ZERO;
            }
            (Standing::Together, Some(raft)) => {
                greet_in_turn(&cluster, &mut greeted);
                let is_left_out = raft.master().is_none() && started.elapsed() > FIRST_CALL;
                if cluster.is_behind.swap(false, Ordering::AcqRel) || is_left_out {
                    raft.look_for_blocks().await;
                }
            }
            (Standing::Alone | Standing::Gone, Some(raft)) => {
                greet_in_turn(&cluster, &mut greeted);
                let is_refused = cluster.agreement.refused.lock().is_some_and(|since| since.elapsed() > GREET);
                let is_over = match standing {
                    Standing::Alone => raft.members().len() < 2,
                    // A master that has left may never hear of the next one.
                    _ if is_refused => true,
                    _ => raft.master() != Some(raft.number()) && !raft.is_counted().await,
                };
                if is_over || since.elapsed() > FAREWELL {
                    part(&cluster, standing).await;
                }
            }
            (Standing::Gone, None) if cluster.agreement.address().is_some() => part(&cluster, standing).await,
            _ => {}
        }
    }
}

fn note_start(cluster: &Cluster, started: Result<()>) {
    let error = started.err().map(|error| format!("this node cannot seal with the others: {error}"));
    error.iter().for_each(|error| tracing::error!("{error}"));
    *cluster.start_error.lock() = error;
}

/// Whether raft has ended for a reason that a new start may cure. A block that this node refuses, or damage, would end it
/// again.
fn needs_restart(cluster: &Cluster, raft: &Raft) -> bool {
    raft.has_ended() && cluster.trouble.lock().is_none() && cluster.ledger.poisoned().is_none()
}

async fn take_part(cluster: &Arc<Cluster>) -> Result<()> {
    cluster.open_port(None).await?;
    if !cluster.may_take_part().await? || cluster.ledger.is_staked() {
        return Ok(());
    }
    // This root may have voted by stake before it joined again.
    cluster.agreement.save_stake_key()?;
    cluster.readers.note_trust()?;
    let number = cluster.members.own_number().unwrap_or_default();
    let ways = Arc::new(Ways(Arc::clone(&cluster.agreement.links)));
    let heard = Arc::new(Heard(Arc::downgrade(cluster)));
    let raft = Raft::start(number, Arc::clone(&cluster.ledger), ways, heard, Timing::default()).await?;
    *cluster.agreement.consensus.write() = Some(raft);
    tracing::info!(number, "sealing together with the other nodes");
    Ok(())
}

/// Leave the cluster, because this node is now the only one, or is no longer on the chain.
pub(super) async fn part(cluster: &Arc<Cluster>, standing: Standing) {
    cluster.end_sealing_together().await;
    *cluster.agreement.refused.lock() = None;
    cluster.agreement.ready.store(0, Ordering::Release);
    if let Err(error) = Raft::clear(&cluster.ledger) {
        tracing::warn!(%error, "cannot delete raft's rows from the ledger");
    }
    if let Err(error) = cluster.forget_place() {
        tracing::warn!(%error, "cannot delete a row from the ledger");
    }
    if standing == Standing::Gone
        && let Err(error) = cluster.close_port()
    {
        tracing::warn!(%error, "the port for other nodes opens again at the next start");
    }
    tracing::info!(?standing, "not sealing together with other nodes any more");
}

/// Greet the other nodes if they were last greeted some time ago.
fn greet_in_turn(cluster: &Arc<Cluster>, greeted: &mut Option<Instant>) {
    if greeted.is_none_or(|greeted| greeted.elapsed() > GREET) {
        *greeted = Some(Instant::now());
        greet(cluster);
    }
}

/// Greet all other nodes at the same time.
fn greet(cluster: &Arc<Cluster>) {
    let own = *cluster.ledger.own().public();
    for other in cluster.ledger.nodes().into_iter().flat_map(|nodes| nodes.list).filter(|other| other.wallet != own) {
        let cluster = Arc::clone(cluster);
        tokio::spawn(async move {
            match cluster.agreement.links.greet(other.number).await {
                Ok(()) => *cluster.agreement.refused.lock() = None,
                Err(error) if error.kind == Kind::Refused => {
                    tracing::warn!(%error, node = %other.name, "it refuses this node");
                }
                Err(error) => {
                    tracing::debug!(%error, node = %other.name, "not reachable");
                    if error.kind == Kind::Unauthorised {
                        cluster.agreement.refused.lock().get_or_insert_with(Instant::now);
                    }
                }
            }
        });
    }
}
