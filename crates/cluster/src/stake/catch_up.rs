//! Chooses the node from which missed blocks are fetched, and answers such requests. A node may claim blocks that it never sends.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::time::Duration;

use wizefs_ledger::Ledger;
use wizefs_ledger::stake::{FinalBlock, MAX_BLOCK_COST, cost, cost_of};

use super::Result;
use super::packet::MAX_BLOCKS;

/// After this time without a byte of its answer, another node is asked too.
const TIMEOUT: Duration = Duration::from_secs(1);
/// After this time, a node is asked again that has sent nothing or something invalid.
const RETRY: Duration = Duration::from_secs(5);
/// The longest wait for an answer that keeps arriving. A liar may send it as slowly as it likes.
const MAX_TRANSFER: Duration = Duration::from_secs(60);
/// How long a node waits after a full answer. It needs longer than that to check the blocks.
const PAUSE: Duration = Duration::from_millis(50);

#[derive(Default)]
struct Source {
    /// Its last block, as it says.
    height: u64,
    /// Since when it has been ahead.
    since: Duration,
    /// When it was last asked.
    asked: Option<Duration>,
    /// For how long its answer has been arriving since then.
    transfer: Duration,
    /// The last block of this node at that time.
    asked_after: u64,
    /// Whether its answer is still to come.
    is_awaited: bool,
    /// Whether it has failed since its last good answer. Then nobody waits for it.
    is_doubted: bool,
}

#[derive(Default)]
pub(super) struct CatchUp(BTreeMap<u64, Source>);

impl CatchUp {
    /// Note what a node says of its last block. `own` is that of this node.
    pub(super) fn note(&mut self, from: u64, height: u64, own: u64, now: Duration) {
        let source = self.0.entry(from).or_default();
        if source.height <= own {
            source.since = now;
        }
        source.height = height;
    }

    /// The node to ask next, and from when. A node that is one block ahead is asked only after `grace`.
    pub(super) fn next(&self, own: u64, grace: Duration) -> Option<(u64, Duration)> {
        let awaited = self.0.values().filter(|source| source.is_awaited && !source.is_doubted);
        let free =
            awaited.filter_map(|source| Some(source.asked? + source.transfer + TIMEOUT)).max().unwrap_or_default();
        let when = |source: &Source| {
            let again = source
                .asked
                .filter(|_| source.is_awaited || source.is_doubted)
                .map(|asked| asked + source.transfer + RETRY);
            let grace = if source.height == own + 1 { grace } else { Duration::ZERO };
            (source.since + grace).max(free).max(again.unwrap_or_default())
        };
        let ahead = self.0.iter().filter(|(_, source)| source.height > own);
        // The nodes take turns, so that a slow one delays only its share.
        let first = ahead.min_by_key(|(_, source)| when(source).max(source.asked.unwrap_or_default()));
        first.map(|(number, source)| (*number, when(source)))
    }

    pub(super) fn note_request(&mut self, to: u64, own: u64, now: Duration) {
        let source = self.0.entry(to).or_default();
        source.asked_after = own;
        source.is_doubted |= std::mem::replace(&mut source.is_awaited, true);
        source.asked = Some(now);
        source.transfer = Duration::ZERO;
    }

    pub(super) fn note_arriving(&mut self, from: u64, now: Duration) {
        if let Some(source) = self.0.get_mut(&from).filter(|source| source.is_awaited)
            && let Some(asked) = source.asked
        {
            source.transfer = now.saturating_sub(asked).min(MAX_TRANSFER);
        }
    }

    /// Take an answer. Returns whether that node was asked, because checking blocks takes long.
    pub(super) fn take_answer(&mut self, from: u64) -> bool {
        self.0.get_mut(&from).is_some_and(|source| std::mem::take(&mut source.is_awaited))
    }

    /// Judge an answer by its last block. This node may have decided that block itself in the meantime.
    pub(super) fn judge(&mut self, from: u64, last: Option<u64>, own: u64) {
        let source = self.0.entry(from).or_default();
        source.is_doubted = !last.is_some_and(|last| source.asked_after < last && last <= own);
    }
}

/// The requests of other nodes. Each has one at a time, and waits after a large answer, because the voting waits for the reading.
#[derive(Default)]
pub(super) struct Requests {
    /// The wanted heights.
    open: BTreeMap<u64, RangeInclusive<u64>>,
    /// When each node may get its next answer.
    free_at: BTreeMap<u64, Duration>,
}

impl Requests {
    pub(super) fn replace(&mut self, from: u64, heights: RangeInclusive<u64>) {
        self.open.insert(from, heights);
    }

    /// The node that is answered next, and when.
    pub(super) fn next(&self) -> Option<(u64, Duration)> {
        self.open
            .keys()
            .map(|node| (*node, self.free_at.get(node).copied().unwrap_or_default()))
            .min_by_key(|(_, at)| *at)
    }

    /// The blocks that a node wants, as many as fit into one packet.
    pub(super) fn answer(&mut self, ledger: &Ledger, to: u64, now: Duration) -> Result<Vec<FinalBlock>> {
        let (mut blocks, mut total) = (Vec::new(), 0);
        for height in self.open.remove(&to).into_iter().flatten().take(MAX_BLOCKS) {
            // A block from before the switch may be larger than a packet.
            let is_staked = ledger.block(height)?.is_some_and(|block| block.header.is_staked());
            let Some(block) = is_staked.then(|| ledger.final_at(height)).transpose()?.flatten() else { break };
            // The header and the certificate count as one more transaction.
            total += cost(0) + cost_of(&block.merged.transactions);
            blocks.push(block);
            if total >= MAX_BLOCK_COST {
                break;
            }
        }
        self.free_at.insert(to, now + PAUSE.mul_f64(total as f64 / MAX_BLOCK_COST as f64));
        Ok(blocks)
    }
}
