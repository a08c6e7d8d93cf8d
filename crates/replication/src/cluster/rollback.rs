//! A machine whose root folder was replaced by an old copy. It has forgotten votes, and blocks that it had confirmed.
//!
//! Such a machine neither votes nor changes files. It asks the others for a new number, and begins again under that. A majority
//! without this machine must agree, so they have everything that was ever final.
//!
//! A root that was only moved to another disk looks the same. If so many were moved that no such majority exists, the machines compare
//! how far all of them have come, and elect the one with the longest log.

use super::{Cluster, beside};
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::time::timeout;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_cluster::Peers;
use wizefs_cluster::{Cluster as Consensus, LongestLog, Message, Position, unpack_blocks};
use wizefs_datadir::root::rows::{self, Base, SET_BACK as ROW};
use wizefs_ledger::{Adopted, BucketId, NodeRecord, Nodes, Role};
use wizefs_peer::{Progress, Ways, root_marker};
use wizefs_storage::chain::consensus::Consensus as _;
use wizefs_storage::chain::consensus::TROUBLE;
use wizefs_storage::members::Presence;

/// How long another node may take to send blocks, or to agree on a new number.
const PATIENCE: Duration = Duration::from_secs(20);
/// How long a returning node waits for a master, before it greets the others again.
const RETURN_TIMEOUT: Duration = Duration::from_secs(5);
/// How long a copy waits before it votes. If its original still runs, the others refuse both by then.
pub(super) const COPY_DELAY: Duration = Duration::from_secs(15);

/// Whether the voters that were not set back are too few to give the others new numbers.
fn lacks_majority(all: &[Progress]) -> bool {
    let voters = || all.iter().filter(|node| node.position.is_voter());
    2 * voters().filter(|node| !node.is_set_back).count() <= voters().count()
}

impl Cluster {
    /// Whether this node may vote and confirm blocks. If it was set back, try to bring it up to date.
    ///
    /// # Errors
    /// The ledger or the root folder cannot be used.
    pub(super) async fn may_take_part(&self) -> Result<bool> {
        let cluster = self.to_arc();
        beside(move || match cluster.notice_set_back()? {
            true => Ok(()),
            false => root_marker::renew(&cluster.root, &cluster.ledger),
        })
        .await?;
        let Some((number, height)) = self.catalog.set_back_as()? else { return Ok(true) };
        if let Some(consensus) = self.agreement.running_consensus() {
            return self.finish_return(consensus, number).await.map(|()| false);
        }
        let others = self.members.others();
        let mut reached = 0;
        for other in &others {
            match timeout(PATIENCE, self.fetch_blocks(other.number)).await {
                Ok(Ok(())) => reached += 1,
                Ok(Err(error)) => tracing::debug!(%error, node = %other.name, "no blocks from there"),
                Err(_) => tracing::debug!(node = %other.name, "it does not answer"),
            }
        }
        let cluster = self.to_arc();
        let returning = beside(move || cluster.end_set_back().map(|()| true));
        if self.members.own_number() != Some(number) {
            return returning.await;
        }

        // Nobody else can agree on anything. If all others have no later block, nothing was forgotten.
        let has_only_vote = Consensus::has_only_vote(number, &self.ledger)?;
        if has_only_vote && reached == others.len() && self.ledger.tip().header.height == height {
            return returning.await;
        }

        if let Some(all) = self.equal_progress(number, &others).await? {
            if self.resume_as_only_voter(number, &others, &all)? {
                return returning.await;
            }
            if !has_only_vote && self.begin_return(number, &all)? {
                return Ok(true);
            }
        }
        if has_only_vote {
            return Ok(false);
        }

        for other in others
            .iter()
            .filter(|other| other.role == Role::Miner && !self.agreement.links().has_no_voice(other.number))
        {
            match timeout(PATIENCE, self.agreement.links().renumber(other.number)).await {
                Ok(Ok(())) => break,
                Ok(Err(error)) => tracing::debug!(%error, node = %other.name, "no new number from there"),
                Err(_) => tracing::debug!(node = %other.name, "it does not answer"),
            }
        }
        Ok(false)
    }

    /// How far this node and then the others have come, if all that may ever vote answer, and have the same blocks.
    async fn equal_progress(&self, number: u64, others: &[NodeRecord]) -> Result<Option<Vec<Progress>>> {
        let mut all = vec![self.agreement.links().own_progress(number)?];
        for other in others {
            match self.agreement.links().progress(other.number).await {
                Ok(progress) => all.push(progress),
                Err(_) if other.role == Role::Wallet => {}
                Err(_) => return Ok(None),
            }
        }
        // If a node remembers a block that none has, all have old copies, and a person must decide.
        let height = self.ledger.tip().header.height;
        Ok(all.iter().all(|node| node.height == height && node.highest <= height).then_some(all))
    }

    /// The master of two machines, or of laptops, has the only vote, so nobody can give it a new number. Returns whether it continues by itself.
    fn resume_as_only_voter(&self, number: u64, others: &[NodeRecord], all: &[Progress]) -> Result<bool> {
        // Two others might just have got their votes, and would be a majority.
        let roaming =
            if self.members.own_presence() == Presence::AlwaysOn { self.members.roaming() } else { Default::default() };
        let may_vote = |other: &&NodeRecord| other.role == Role::Miner && !roaming.contains(&other.number);
        let is_pair = others.iter().filter(may_vote).count() <= 1;
        let is_awaited = all.len() > others.len() && all[1..].iter().all(|other| other.position.depends_on(number));
        if !is_pair || !is_awaited || self.awaited_since.get_or_init(Instant::now).elapsed() < COPY_DELAY {
            return Ok(false);
        }

        let positions: Vec<Position> = all.iter().map(|node| node.position).collect();
        Position::restart_log(number, &self.ledger, &positions)?;
        Ok(true)
    }

    /// Let this node vote under its old number, if the others need that. Returns whether it votes.
    fn begin_return(&self, number: u64, all: &[Progress]) -> Result<bool> {
        let positions: Vec<_> = all.iter().map(|node| node.position).collect();
        if !lacks_majority(all) || !Position::has_candidate(&positions) {
            return Ok(false);
        }
        let longest = LongestLog::prepare(number, &self.ledger, &positions)?;
        self.agreement.links().set_returning(Some(longest));
        tracing::info!("all machines have the same blocks, so this one votes again");
        Ok(true)
    }

    /// Accept changes again when a new master has made everything final that the longest log had.
    async fn finish_return(&self, consensus: Arc<Consensus>, number: u64) -> Result<()> {
        if self.members.own_number() != Some(number) || consensus.has_ended() {
            self.end_sealing_together().await;
            return Ok(());
        }
        let cluster = self.to_arc();
        beside(move || if consensus.wait_for_all(RETURN_TIMEOUT) { cluster.end_set_back() } else { Ok(()) }).await
    }

    /// Find out whether this machine was set back. If so, it accepts no changes of files from now on, also after a restart.
    pub(super) fn notice_set_back(&self) -> Result<bool> {
        if self.catalog.set_back_as()?.is_none() {
            if !self.agreement.links().is_set_back() && !root_marker::is_copied(&self.root, &self.ledger)? {
                return Ok(false);
            }
            let height = self.agreement.links().set_back_at().unwrap_or(self.ledger.tip().header.height);
            tracing::error!(height, "{TROUBLE}");
            let row = [self.members.own_number().unwrap_or_default().to_be_bytes(), height.to_be_bytes()].concat();
            let written = self.ledger.write_local(&[(ROW.to_vec(), Some(row))]);
            written.and_then(|()| self.ledger.sync())?;
        }
        self.agreement.links().set_back(true);
        Ok(true)
    }

    /// Accept changes again, because no further blocks that were final can be expected.
    pub(super) fn end_set_back(&self) -> Result<()> {
        let Some((_, height)) = self.catalog.set_back_as()? else { return Ok(()) };
        let mut behind = Vec::new();
        for bucket in self.ledger.buckets()? {
            let is_here = self.catalog.has_files_of(&bucket);
            let is_old = !is_here || self.chain.last_change_in(&bucket.id)?.is_some_and(|last| last.block > height);
            if is_old && bucket.record.owner == *self.ledger.own().public() {
                self.mark_behind(&bucket.id)?;
                behind.push(bucket.id);
            }
        }
        self.repeat_lost_commands(height)?;

        // Pending changes of old files must not replace newer ones. Their contents are set aside later.
        let pending = self.ledger.pending_changes(u64::MAX);
        if pending.iter().any(|(bucket, _)| behind.contains(bucket)) {
            pending.iter().try_for_each(|(bucket, _)| self.mark_behind(bucket))?;
            self.ledger.truncate_pending(0, &[])?;
        }
        self.ledger.restate()?;
        root_marker::renew(&self.root, &self.ledger)?;
        self.forget_set_back()?;
        tracing::info!("this machine was set back, and takes part again");
        self.local_copies.wake_copying();
        Ok(())
    }

    /// Repeat the deletions, erasures and settings that this machine has made after its backup at this height.
    fn repeat_lost_commands(&self, height: u64) -> Result<()> {
        for id in self.repositories.all() {
            let Some(bucket) = self.ledger.bucket(&id)? else { continue };
            self.repositories.repeat_erasures(&id)?;

            if bucket.record.owner != *self.ledger.own().public()
                && self.catalog.was_home(&id)?
                && !self.catalog.is_behind(&id)?
                && let Some(block) = self.ledger.block(height)?
            {
                // Its files are those of the backup, and not those of the later handover.
                let row = Base::Home(block.header.log_size).row(&id);
                self.ledger.write_local(&[row])?;
            }
            if bucket.record.owner != *self.ledger.own().public() || !self.catalog.has_files_of(&bucket) {
                continue;
            }
            if bucket.record.closed { self.mark_behind(&id)? } else { self.repositories.adopt_home_settings(&id)? }
        }
        Ok(())
    }

    /// Treat a bucket of this node as a copy, until its files are as the chain says.
    fn mark_behind(&self, id: &BucketId) -> Result<()> {
        let Some(bucket) = self.ledger.bucket(id)? else { return Ok(()) };
        let name = BucketName::new(bucket.record.name.as_str())?;
        let rows = [(rows::behind(id), Some(Vec::new())), Base::SetBack.row(id)];
        self.mounts.switch_role(&name, &|| self.ledger.write_local(&rows).map_err(Error::from))
    }

    /// Forget what only a node needs that seals with others. A copy of its root folder does no harm then.
    pub(super) fn forget_place(&self) -> Result<()> {
        root_marker::forget(&self.ledger)?;
        self.save_abstention(false)?;
        self.agreement.save_stake_key()?;
        self.forget_set_back()
    }

    /// Forget that this machine was set back.
    fn forget_set_back(&self) -> Result<()> {
        self.ledger.write_local(&[(ROW.to_vec(), None)]).and_then(|()| self.ledger.sync())?;
        self.agreement.links().set_back(false);
        self.agreement.links().set_returning(None);
        Ok(())
    }

    /// Fetch all blocks that another node has after the last one here.
    async fn fetch_blocks(&self, from: u64) -> Result<()> {
        let ways = Ways(Arc::clone(self.agreement.links()));
        loop {
            let last = self.ledger.tip().header.height;
            let reply = ways.ask(from, Message::GetBlocks(last)).await;
            let reply = reply.map_err(|e| Error::new(Kind::Unreachable, e.to_string()))?;
            let malformed = || Error::new(Kind::Failed, "the answer does not contain blocks");
            let blocks = unpack_blocks(&reply).ok_or_else(malformed)?;
            if blocks.is_empty() {
                return Ok(());
            }
            let cluster = self.to_arc();
            let adopted = beside(move || {
                if let Adopted::Written(changes) = cluster.ledger.adopt_all(&blocks)? {
                    cluster.chain.sealer.sealed(&cluster.chain, &changes);
                }
                Ok(cluster.ledger.tip().header.height)
            });
            if adopted.await? == last {
                return Err(Error::new(Kind::Failed, "its chain is another one"));
            }
        }
    }

    /// Give a machine that was set back a new number. The change is final when this returns.
    pub fn renumber(&self, number: u64) -> Result<()> {
        self.agreement.links().expect_one_process(number)?;
        // Without a majority, the statement would wait here, and each further request would add one.
        self.agreement.have_newest()?;
        let change = |nodes: &mut Nodes| {
            let Some(at) = nodes.list.iter().position(|node| node.number == number) else { return Ok(false) };
            nodes.last += 1;
            let node = nodes.list.remove(at);
            nodes.list.push(NodeRecord { number: nodes.last, ..node });
            Ok(true)
        };
        self.requests.change_nodes(change).map(drop)
    }
}
