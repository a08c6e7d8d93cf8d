//! When this node takes part in the voting, and when it abstains.
//!
//! A root folder that was copied may have forgotten votes, and would lose its stake by casting them again. So it only follows until a
//! statement that it has made afterwards is final. That block is at least as high as any on which it has voted before.

use super::driver::Driver;
use super::rollback::COPY_DELAY;
use super::{Cluster, beside};
use crate::agreement::voting::{Input, Reports, Voting};

use parking_lot::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, mpsc};
use std::time::Instant;
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_cluster::Cluster as Consensus;
use wizefs_peer::root_marker;
use wizefs_storage::chain::consensus::Consensus as _;
use wizefs_storage::chain::consensus::{PATIENCE, SHORT_PATIENCE};

/// The private row of a node that abstains.
const ABSTAINS: &[u8] = b"peer/abstains";

/// Make sure that the engine runs, and raft does not.
pub(super) async fn take_seat(cluster: &Arc<Cluster>) -> Result<()> {
    let is_newly_set_back = cluster.agreement.links().is_set_back() && !cluster.agreement.abstains();
    if cluster
        .agreement
        .voting()
        .is_some_and(|voting| !voting.has_ended() && (!is_newly_set_back || voting.is_forced.load(Ordering::Acquire)))
    {
        return Ok(());
    }
    cluster.end_sealing_together().await;
    cluster.open_port(None).await?;
    // The others may know that this root was set back. That shows only as long as it lacks their blocks.
    let (others, links) = (cluster.members.others(), cluster.agreement.links());
    let greeted = others.iter().map(|other| tokio::time::timeout(SHORT_PATIENCE, links.greet(other.number)));
    futures_util::future::join_all(greeted).await;
    let own = Arc::clone(cluster);
    let abstains = beside(move || own.prepare_seat()).await?;
    if cluster.runner.is_stopping() {
        return Ok(());
    }
    let voting = Arc::new(Voting::start(cluster, abstains)?);
    *cluster.agreement.voting.write() = Some(Arc::clone(&voting));
    voting.hand_in_below(cluster.agreement.ready.load(Ordering::Acquire));
    tracing::info!(abstains, "voting by stake");
    Ok(())
}

impl Cluster {
    pub(super) async fn end_voting(&self) {
        let Some(voting) = self.agreement.voting.write().take() else { return };
        if let Err(error) = tokio::task::spawn_blocking(move || voting.stop()).await {
            tracing::warn!(%error, "the voting has ended badly");
        }
    }

    /// Returns whether this node abstains.
    fn prepare_seat(&self) -> Result<bool> {
        Consensus::clear(&self.ledger)?;
        self.agreement.save_stake_key()?;
        if self.notice_set_back()? {
            self.agreement.ready.store(0, Ordering::Release);
            self.save_abstention(true)?;
        } else {
            root_marker::renew(&self.root, &self.ledger)?;
        }
        let abstains = self.ledger.local(ABSTAINS)?.is_some();
        self.agreement.links().abstains.store(abstains, Ordering::Release);
        Ok(abstains)
    }

    /// Say that this node abstains, and why that has not ended.
    pub(super) fn abstention(&self) -> Option<String> {
        let voting = self.agreement.voting().filter(|_| self.agreement.abstains())?;
        let why = voting.hindrance.lock().clone().unwrap_or_else(|| "it waits for a new block".to_owned());
        Some(format!(
            "this machine does not vote, because its root folder is a copy: {why}. To take the risk: wizefs recover --vote"
        ))
    }

    pub(super) fn save_abstention(&self, abstains: bool) -> Result<()> {
        let written = self.ledger.write_local(&[(ABSTAINS.to_vec(), abstains.then(Vec::new))]);
        written.and_then(|()| self.ledger.sync())?;
        self.agreement.links().abstains.store(abstains, Ordering::Release);
        Ok(())
    }

    /// End an abstention if that is safe now.
    pub(super) fn try_to_return(&self) -> Result<()> {
        if let Some(voting) = self.agreement.voting().filter(|voting| voting.is_forced.load(Ordering::Acquire)) {
            self.agreement.have_newest()?;
            self.end_set_back()?;
            voting.is_forced.store(false, Ordering::Release);
            self.chain.sealer.notice();
        }

        let Some(voting) =
            self.agreement.voting().filter(|it| self.agreement.abstains() && it.started.elapsed() > COPY_DELAY)
        else {
            return Ok(());
        };
        // Without a quorum, each try would leave a pending statement.
        let followed =
            self.agreement.have_newest().and_then(|()| self.end_set_back()).and_then(|()| self.chain.state_skip());
        *voting.hindrance.lock() = followed.as_ref().err().map(ToString::to_string);
        followed.and_then(|()| self.vote_again())
    }

    /// End an abstention although this node may have forgotten votes, because the others cannot go on without it.
    ///
    /// # Errors
    /// [`Kind::Refused`] if it does not abstain; [`Kind::Busy`] if it is not ready.
    pub fn vote_again(&self) -> Result<()> {
        // A node that has just started does not know yet whether it abstains.
        if self.members.is_staked() {
            self.agreement.wait_for_start(Instant::now() + PATIENCE);
            if self.agreement.voting().is_none() {
                let error = Error::new(Kind::Busy, "this machine has not joined the voting yet");
                return Err(error.hint("try again in a moment, or see wizefs problems"));
            }
        }

        let Some(voting) = self.agreement.voting().filter(|_| self.agreement.abstains()) else {
            return Err(Error::new(Kind::Refused, "this machine does not abstain from a vote"));
        };
        // It may have voted on the blocks that the others have.
        let newest =
            self.members.others().iter().filter_map(|other| self.agreement.links().heard(other.number).1).min();
        if self.agreement.links().is_set_back() && newest > Some(self.ledger.tip().header.height) {
            return Err(Error::new(Kind::Busy, "this machine still fetches blocks").hint("try again in a moment"));
        }
        voting.is_forced.store(self.agreement.links().is_set_back(), Ordering::Release);
        self.save_abstention(false)?;
        voting.tell(Input::EndAbstention);
        tracing::info!("this machine votes again");
        Ok(())
    }
}

impl Voting {
    /// Start it. Its connections use the caller's runtime.
    fn start(cluster: &Arc<Cluster>, abstains: bool) -> Result<Voting> {
        let ((inputs, received), reports) = (mpsc::channel(), Arc::<Reports>::default());
        let driver = Driver::new(cluster, inputs.clone(), Arc::clone(&reports), abstains)?;
        let thread = std::thread::Builder::new().name("voting".to_owned()).spawn(move || driver.run(&received));
        let thread = thread.map_err(|e| Error::io(Kind::Failed, "cannot start a thread", &e))?;
        let (asked, thread) = (AtomicU64::new(api::now_us()), Mutex::new(Some(thread)));
        Ok(Voting {
            inputs,
            reports,
            sources: Mutex::default(),
            asked,
            thread,
            started: Instant::now(),
            hindrance: Mutex::default(),
            is_forced: false.into(),
        })
    }
}
