//! A machine whose root folder was replaced by an old copy. It has forgotten votes, and blocks that it had confirmed.
//!
//! Such a machine neither votes nor changes files. It asks the others for a new number, and begins again under that. A majority
//! without this machine must agree, so they have everything that was ever final.
//!
//! A root that was only moved to another disk looks the same. If so many were moved that no such majority exists, the machines compare
//! how far all of them have come, and elect the one with the longest log.

use super::roaming::Presence;
use super::{Cluster, beside};
use crate::error::{Error, Kind, Result};
use crate::name::BucketName;
use crate::node::copies::{Copies, sink};
use crate::node::versions::Versions;
use crate::peer::{Progress, Ways, root_marker};
use crate::root::rows::SET_BACK as ROW;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::time::timeout;
use wizefs_cluster::{Cluster as Consensus, LongestLog, Message, Peers, Position, unpack_blocks};
use wizefs_ledger::{Adopted, BucketId, NodeRecord, Nodes, Role};

/// How long another node may take to send blocks, or to agree on a new number.
const PATIENCE: Duration = Duration::from_secs(20);
/// How long a returning node waits for a master, before it greets the others again.
const RETURN_TIMEOUT: Duration = Duration::from_secs(5);
/// How long a copy waits before it votes. If its original still runs, the others refuse both by then.
pub(super) const COPY_DELAY: Duration = Duration::from_secs(15);

/// What this machine says about itself.
pub(in crate::node) const TROUBLE: &str = "this machine was set back to an old copy of its root folder, or that folder was moved. It \
    changes no files until it has compared its history with the other machines, which must be running";
/// What to do on any machine.
pub(super) const HINT: &str = "start the other machines, and it continues by itself. If they are gone or far away, or all have old copies: \
    wizefs recover, on the machine with the highest block. The others can join again later";

/// Whether the voters that were not set back are too few to give the others new numbers.
fn lacks_majority(all: &[Progress]) -> bool {
    let voters = || all.iter().filter(|node| node.position.is_voter());
    2 * voters().filter(|node| !node.is_set_back).count() <= voters().count()
}

impl Cluster<'_> {
    /// Whether this node may vote and confirm blocks. If it was set back, try to bring it up to date.
    ///
    /// # Errors
    /// The ledger or the root folder cannot be used.
    pub(super) async fn may_take_part(&self) -> Result<bool> {
        let node = self.node.to_arc();
        beside(move || match Cluster::of(&node).notice_set_back()? {
            true => Ok(()),
            false => root_marker::renew(&node.root, &node.ledger),
        })
        .await?;
        let Some((number, height)) = self.set_back_as()? else { return Ok(true) };
        if let Some(consensus) = self.running_consensus() {
            return self.finish_return(consensus, number).await.map(|()| false);
        }
        let others = self.others();
        let mut reached = 0;
        for other in &others {
            match timeout(PATIENCE, self.fetch_blocks(other.number)).await {
                Ok(Ok(())) => reached += 1,
                Ok(Err(error)) => tracing::debug!(%error, node = %other.name, "no blocks from there"),
                Err(_) => tracing::debug!(node = %other.name, "it does not answer"),
            }
        }
        let node = self.node.to_arc();
        let returning = beside(move || Cluster::of(&node).end_set_back().map(|()| true));
        if self.own_number() != Some(number) {
            return returning.await;
        }

        // Nobody else can agree on anything. If all others have no later block, nothing was forgotten.
        let has_only_vote = Consensus::has_only_vote(number, &self.node.ledger)?;
        if has_only_vote && reached == others.len() && self.node.ledger.tip().header.height == height {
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

        for other in others.iter().filter(|other| other.role == Role::Miner && !self.links().has_no_voice(other.number))
        {
            match timeout(PATIENCE, self.links().renumber(other.number)).await {
                Ok(Ok(())) => break,
                Ok(Err(error)) => tracing::debug!(%error, node = %other.name, "no new number from there"),
                Err(_) => tracing::debug!(node = %other.name, "it does not answer"),
            }
        }
        Ok(false)
    }

    /// How far this node and then the others have come, if all that may ever vote answer, and have the same blocks.
    async fn equal_progress(&self, number: u64, others: &[NodeRecord]) -> Result<Option<Vec<Progress>>> {
        let mut all = vec![self.links().own_progress(number)?];
        for other in others {
            match self.links().progress(other.number).await {
                Ok(progress) => all.push(progress),
                Err(_) if other.role == Role::Wallet => {}
                Err(_) => return Ok(None),
            }
        }
        // If a node remembers a block that none has, all have old copies, and a person must decide.
        let height = self.node.ledger.tip().header.height;
        Ok(all.iter().all(|node| node.height == height && node.highest <= height).then_some(all))
    }

    /// The master of two machines, or of laptops, has the only vote, so nobody can give it a new number. Returns whether it continues by itself.
    fn resume_as_only_voter(&self, number: u64, others: &[NodeRecord], all: &[Progress]) -> Result<bool> {
        // Two others might just have got their votes, and would be a majority.
        let roaming = if self.own_presence() == Presence::AlwaysOn { self.roaming() } else { Default::default() };
        let may_vote = |other: &&NodeRecord| other.role == Role::Miner && !roaming.contains(&other.number);
        let is_pair = others.iter().filter(may_vote).count() <= 1;
        let is_awaited = all.len() > others.len() && all[1..].iter().all(|other| other.position.depends_on(number));
        if !is_pair || !is_awaited || self.state.awaited_since.get_or_init(Instant::now).elapsed() < COPY_DELAY {
            return Ok(false);
        }

        let positions: Vec<Position> = all.iter().map(|node| node.position).collect();
        Position::restart_log(number, &self.node.ledger, &positions)?;
        Ok(true)
    }

    /// Let this node vote under its old number, if the others need that. Returns whether it votes.
    fn begin_return(&self, number: u64, all: &[Progress]) -> Result<bool> {
        let positions: Vec<_> = all.iter().map(|node| node.position).collect();
        if !lacks_majority(all) || !Position::has_candidate(&positions) {
            return Ok(false);
        }
        let longest = LongestLog::prepare(number, &self.node.ledger, &positions)?;
        self.links().set_returning(Some(longest));
        tracing::info!("all machines have the same blocks, so this one votes again");
        Ok(true)
    }

    /// Accept changes again when a new master has made everything final that the longest log had.
    async fn finish_return(&self, consensus: Arc<Consensus>, number: u64) -> Result<()> {
        if self.own_number() != Some(number) || consensus.has_ended() {
            self.end_sealing_together().await;
            return Ok(());
        }
        let node = self.node.to_arc();
        beside(move || if consensus.wait_for_all(RETURN_TIMEOUT) { Cluster::of(&node).end_set_back() } else { Ok(()) })
            .await
    }

    /// Get the other nodes of the chain.
    pub(in crate::node) fn others(&self) -> Vec<NodeRecord> {
        let nodes = self.node.ledger.nodes().unwrap_or_default();
        nodes.list.into_iter().filter(|node| node.wallet != *self.node.wallet.public()).collect()
    }

    /// Get the number that the chain has for this node now.
    pub(crate) fn own_number(&self) -> Option<u64> {
        self.node.ledger.nodes().and_then(|nodes| Some(nodes.of(self.node.wallet.public())?.number))
    }

    /// Whether this machine was set back, and has got blocks since then whose files it has not fetched yet.
    pub(in crate::node) fn has_outdated_files(&self) -> Result<bool> {
        Ok(self.set_back_as()?.is_some_and(|(_, height)| height < self.node.ledger.tip().header.height))
    }

    fn set_back_as(&self) -> Result<Option<(u64, u64)>> {
        let row = self.node.ledger.local(ROW)?;
        let numbers = row.as_deref().and_then(|row| Some((row.first_chunk()?, row.last_chunk()?)));
        Ok(numbers.map(|(number, height)| (u64::from_be_bytes(*number), u64::from_be_bytes(*height))))
    }

    /// Find out whether this machine was set back. If so, it accepts no changes of files from now on, also after a restart.
    pub(super) fn notice_set_back(&self) -> Result<bool> {
        if self.set_back_as()?.is_none() {
            if !self.links().is_set_back() && !root_marker::is_copied(&self.node.root, &self.node.ledger)? {
                return Ok(false);
            }
            let height = self.links().set_back_at().unwrap_or(self.node.ledger.tip().header.height);
            tracing::error!(height, "{TROUBLE}");
            let row = [self.own_number().unwrap_or_default().to_be_bytes(), height.to_be_bytes()].concat();
            let written = self.node.ledger.write_local(&[(ROW.to_vec(), Some(row))]);
            written.and_then(|()| self.node.ledger.sync())?;
        }
        self.links().set_back(true);
        Ok(true)
    }

    /// Accept changes again, because no further blocks that were final can be expected.
    pub(super) fn end_set_back(&self) -> Result<()> {
        let Some((_, height)) = self.set_back_as()? else { return Ok(()) };
        let mut behind = Vec::new();
        for bucket in self.node.ledger.buckets()? {
            let is_here = Copies::of(self.node).has_files_of(&bucket);
            let is_old =
                !is_here || Copies::of(self.node).last_change_in(&bucket.id)?.is_some_and(|last| last.block > height);
            if is_old && bucket.record.owner == *self.node.wallet.public() {
                self.mark_behind(&bucket.id)?;
                behind.push(bucket.id);
            }
        }
        self.repeat_lost_commands(height)?;

        // Pending changes of old files must not replace newer ones. Their contents are set aside later.
        let pending = self.node.ledger.pending_changes(u64::MAX);
        if pending.iter().any(|(bucket, _)| behind.contains(bucket)) {
            pending.iter().try_for_each(|(bucket, _)| self.mark_behind(bucket))?;
            self.node.ledger.truncate_pending(0, &[])?;
        }
        self.node.ledger.restate()?;
        root_marker::renew(&self.node.root, &self.node.ledger)?;
        self.forget_set_back()?;
        tracing::info!("this machine was set back, and takes part again");
        Copies::of(self.node).wake_copying();
        Ok(())
    }

    /// Repeat the deletions, erasures and settings that this machine has made after its backup at this height.
    fn repeat_lost_commands(&self, height: u64) -> Result<()> {
        let versions = Versions::of(self.node);
        let copies = Copies::of(self.node);
        for id in versions.all() {
            let Some(bucket) = self.node.ledger.bucket(&id)? else { continue };
            versions.repeat_erasures(&id)?;

            if bucket.record.owner != *self.node.wallet.public()
                && copies.was_home(&id)?
                && !copies.is_behind(&id)?
                && let Some(block) = self.node.ledger.block(height)?
            {
                // Its files are those of the backup, and not those of the later handover.
                let row = crate::root::rows::Base::Home(block.header.log_size).row(&id);
                self.node.ledger.write_local(&[row])?;
            }
            if bucket.record.owner != *self.node.wallet.public() || !copies.has_files_of(&bucket) {
                continue;
            }
            if bucket.record.closed { self.mark_behind(&id)? } else { versions.adopt_home_settings(&id)? }
        }
        Ok(())
    }

    /// Treat a bucket of this node as a copy, until its files are as the chain says.
    fn mark_behind(&self, id: &BucketId) -> Result<()> {
        let Some(bucket) = self.node.ledger.bucket(id)? else { return Ok(()) };
        let name = BucketName::new(bucket.record.name.as_str())?;
        let rows = [(sink::behind_row(id), Some(Vec::new())), crate::root::rows::Base::SetBack.row(id)];
        self.node.switch_role(&name, &|| self.node.ledger.write_local(&rows).map_err(Error::from))
    }

    /// Forget what only a node needs that seals with others. A copy of its root folder does no harm then.
    pub(super) fn forget_place(&self) -> Result<()> {
        root_marker::forget(&self.node.ledger)?;
        self.save_abstention(false)?;
        self.save_stake_key()?;
        self.forget_set_back()
    }

    /// Forget that this machine was set back.
    fn forget_set_back(&self) -> Result<()> {
        self.node.ledger.write_local(&[(ROW.to_vec(), None)]).and_then(|()| self.node.ledger.sync())?;
        self.links().set_back(false);
        self.links().set_returning(None);
        Ok(())
    }

    /// Fetch all blocks that another node has after the last one here.
    async fn fetch_blocks(&self, from: u64) -> Result<()> {
        let ways = Ways(Arc::clone(self.links()));
        loop {
            let last = self.node.ledger.tip().header.height;
            let reply = ways.ask(from, Message::GetBlocks(last)).await;
            let reply = reply.map_err(|e| Error::new(Kind::Unreachable, e.to_string()))?;
            let malformed = || Error::new(Kind::Failed, "the answer does not contain blocks");
            let blocks = unpack_blocks(&reply).ok_or_else(malformed)?;
            if blocks.is_empty() {
                return Ok(());
            }
            let node = self.node.to_arc();
            let adopted = beside(move || {
                if let Adopted::Written(changes) = node.ledger.adopt_all(&blocks)? {
                    node.sealer.sealed(&node, &changes);
                }
                Ok(node.ledger.tip().header.height)
            });
            if adopted.await? == last {
                return Err(Error::new(Kind::Failed, "its chain is another one"));
            }
        }
    }

    /// Give a machine that was set back a new number. The change is final when this returns.
    pub(crate) fn renumber(&self, number: u64) -> Result<()> {
        self.links().expect_one_process(number)?;
        // Without a majority, the statement would wait here, and each further request would add one.
        self.have_newest()?;
        let change = |nodes: &mut Nodes| {
            let Some(at) = nodes.list.iter().position(|node| node.number == number) else { return Ok(false) };
            nodes.last += 1;
            let node = nodes.list.remove(at);
            nodes.list.push(NodeRecord { number: nodes.last, ..node });
            Ok(true)
        };
        self.change_nodes(change).map(drop)
    }
}
