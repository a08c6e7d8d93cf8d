//! When this node takes part in the voting, and when it abstains.
//!
//! A root folder that was copied may have forgotten votes, and would lose its stake by casting them again. So it only follows until a
//! statement that it has made afterwards is final. That block is at least as high as any on which it has voted before.

use super::Voting;
use super::driver::Input;
use crate::error::{Error, Kind, Result};
use crate::node::Node;
use crate::node::cluster::rollback::COPY_DELAY;
use crate::node::cluster::{Cluster, PATIENCE, SHORT_PATIENCE, beside};
use crate::peer::root_marker;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Instant;
use wizefs_cluster::Cluster as Consensus;

/// The private row of a node that abstains.
const ABSTAINS: &[u8] = b"peer/abstains";

/// What to do on a machine that abstains.
pub(in crate::node::cluster) const HINT: &str = "start the other machines, and it continues by itself. If they cannot go on without its vote: wizefs recover --vote";

/// Make sure that the engine runs, and raft does not.
pub(in crate::node::cluster) async fn take_seat(node: &Arc<Node>) -> Result<()> {
    let cluster = Cluster::of(node);
    let is_newly_set_back = cluster.links().is_set_back() && !cluster.abstains();
    if cluster
        .voting()
        .is_some_and(|voting| !voting.has_ended() && (!is_newly_set_back || voting.is_forced.load(Ordering::Acquire)))
    {
        return Ok(());
    }
    cluster.end_sealing_together().await;
    cluster.open_port(None).await?;
    // The others may know that this root was set back. That shows only as long as it lacks their blocks.
    let (others, links) = (cluster.others(), cluster.links());
    let greeted = others.iter().map(|other| tokio::time::timeout(SHORT_PATIENCE, links.greet(other.number)));
    futures_util::future::join_all(greeted).await;
    let own = Arc::clone(node);
    let abstains = beside(move || Cluster::of(&own).prepare_seat()).await?;
    if node.is_stopping() {
        return Ok(());
    }
    let voting = Arc::new(Voting::start(node, abstains)?);
    *node.cluster.voting.write() = Some(Arc::clone(&voting));
    voting.hand_in_below(node.cluster.ready.load(Ordering::Acquire));
    tracing::info!(abstains, "voting by stake");
    Ok(())
}

impl Cluster<'_> {
    /// Get the engine, while the chain is under stake and this node takes part.
    pub(crate) fn voting(&self) -> Option<Arc<Voting>> {
        self.state.voting.read().clone()
    }

    pub(in crate::node::cluster) async fn end_voting(&self) {
        let Some(voting) = self.state.voting.write().take() else { return };
        if let Err(error) = tokio::task::spawn_blocking(move || voting.stop()).await {
            tracing::warn!(%error, "the voting has ended badly");
        }
    }

    /// Returns whether this node abstains.
    fn prepare_seat(&self) -> Result<bool> {
        Consensus::clear(&self.node.ledger)?;
        self.save_stake_key()?;
        if self.notice_set_back()? {
            self.state.ready.store(0, Ordering::Release);
            self.save_abstention(true)?;
        } else {
            root_marker::renew(&self.node.root, &self.node.ledger)?;
        }
        let abstains = self.node.ledger.local(ABSTAINS)?.is_some();
        self.links().abstains.store(abstains, Ordering::Release);
        Ok(abstains)
    }

    /// Whether this node does not use its vote, because its root folder is a copy.
    pub(in crate::node) fn abstains(&self) -> bool {
        self.links().abstains.load(Ordering::Acquire)
    }

    /// Say that this node abstains, and why that has not ended.
    pub(in crate::node::cluster) fn abstention(&self) -> Option<String> {
        let voting = self.voting().filter(|_| self.abstains())?;
        let why = voting.hindrance.lock().clone().unwrap_or_else(|| "it waits for a new block".to_owned());
        Some(format!(
            "this machine does not vote, because its root folder is a copy: {why}. To take the risk: wizefs recover --vote"
        ))
    }

    pub(in crate::node::cluster) fn save_abstention(&self, abstains: bool) -> Result<()> {
        let written = self.node.ledger.write_local(&[(ABSTAINS.to_vec(), abstains.then(Vec::new))]);
        written.and_then(|()| self.node.ledger.sync())?;
        self.links().abstains.store(abstains, Ordering::Release);
        Ok(())
    }

    /// End an abstention if that is safe now.
    pub(in crate::node) fn try_to_return(&self) -> Result<()> {
        if let Some(voting) = self.voting().filter(|voting| voting.is_forced.load(Ordering::Acquire)) {
            self.have_newest()?;
            self.end_set_back()?;
            voting.is_forced.store(false, Ordering::Release);
            self.node.sealer.notice();
        }

        let Some(voting) = self.voting().filter(|it| self.abstains() && it.started.elapsed() > COPY_DELAY) else {
            return Ok(());
        };
        // Without a quorum, each try would leave a pending statement.
        let followed = self.have_newest().and_then(|()| self.end_set_back()).and_then(|()| self.state_skip());
        *voting.hindrance.lock() = followed.as_ref().err().map(ToString::to_string);
        followed.and_then(|()| self.vote_again())
    }

    /// End an abstention although this node may have forgotten votes, because the others cannot go on without it.
    ///
    /// # Errors
    /// [`Kind::Refused`] if it does not abstain; [`Kind::Busy`] if it is not ready.
    pub(crate) fn vote_again(&self) -> Result<()> {
        // A node that has just started does not know yet whether it abstains.
        if self.is_staked() {
            self.wait_for_start(Instant::now() + PATIENCE);
            if self.voting().is_none() {
                let error = Error::new(Kind::Busy, "this machine has not joined the voting yet");
                return Err(error.hint("try again in a moment, or see wizefs problems"));
            }
        }

        let Some(voting) = self.voting().filter(|_| self.abstains()) else {
            return Err(Error::new(Kind::Refused, "this machine does not abstain from a vote"));
        };
        // It may have voted on the blocks that the others have.
        let newest = self.others().iter().filter_map(|other| self.links().heard(other.number).1).min();
        if self.links().is_set_back() && newest > Some(self.node.ledger.tip().header.height) {
            return Err(Error::new(Kind::Busy, "this machine still fetches blocks").hint("try again in a moment"));
        }
        voting.is_forced.store(self.links().is_set_back(), Ordering::Release);
        self.save_abstention(false)?;
        voting.tell(Input::EndAbstention);
        tracing::info!("this machine votes again");
        Ok(())
    }
}
