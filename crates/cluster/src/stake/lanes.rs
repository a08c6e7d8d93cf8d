//! The pending transactions of all nodes. Each node has one lane, so none can crowd out another.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::time::Duration;

use wizefs_ledger::stake::{MAX_BLOCK_COST, cost, cost_of};
use wizefs_ledger::{Ledger, MergedBlock, Transaction, TxId};

use super::packet::{Content, Outline, Piece};
use super::{Now, Result};

/// A lane is dropped if its node has not mentioned it for this long.
const LIFETIME: Duration = Duration::from_secs(10);

#[derive(Default)]
struct Lane {
    transactions: Vec<Vec<u8>>,
    /// One for each transaction.
    ids: Vec<TxId>,
    /// When its node last mentioned it.
    since: Duration,
    /// Whether nothing in it applies, as far as is known since it came and since the last block.
    is_idle: bool,
}

impl Lane {
    fn position(&self, id: &TxId) -> Option<usize> {
        self.ids.iter().position(|known| known == id)
    }

    fn append(&mut self, transactions: Vec<Vec<u8>>, now: Now) {
        self.ids.extend(transactions.iter().map(|bytes| Transaction::id(bytes)));
        self.transactions.extend(transactions);
        self.since = now.elapsed;
        self.is_idle = false;
    }

    /// Keep the transactions that `is_kept` selects by position and bytes.
    fn retain(&mut self, is_kept: impl Fn(usize, &Vec<u8>) -> bool) {
        let all = std::mem::take(&mut self.ids).into_iter().zip(std::mem::take(&mut self.transactions));
        for (at, (id, bytes)) in all.enumerate() {
            if is_kept(at, &bytes) {
                self.ids.push(id);
                self.transactions.push(bytes);
            }
        }
    }
}

fn is_final(ledger: &Ledger, id: &TxId) -> Result<bool> {
    Ok(ledger.transaction(id)?.is_some_and(|logged| logged.block.is_some()))
}

#[derive(Default)]
pub(super) struct Lanes {
    /// By the number of the sender.
    all: BTreeMap<u64, Lane>,
    /// The last outline of each node, while some of its transactions are missing.
    outlines: BTreeMap<u64, Outline>,
}

impl Lanes {
    pub(super) fn replace(&mut self, from: u64, transactions: Vec<Vec<u8>>, now: Now) {
        self.all.remove(&from);
        if !transactions.is_empty() {
            self.all.entry(from).or_default().append(transactions, now);
        }
    }

    /// Continue the lane of a node. Returns the answer for it.
    pub(super) fn extend(&mut self, ledger: &Ledger, from: u64, piece: Piece, now: Now) -> Result<Content> {
        let lane = self.all.entry(from).or_default();
        let mut kept = 0..0;
        if let Some((first, last)) = &piece.before {
            // The sender may lack a block that has taken some of them.
            kept.start = match lane.position(first) {
                Some(at) => at,
                None if is_final(ledger, first)? => 0,
                None => return Ok(Content::Gap(None)),
            };
            kept.end = match lane.position(last) {
                Some(at) => at + 1,
                None if is_final(ledger, first)? && is_final(ledger, last)? => 0,
                None => return Ok(Content::Gap(lane.ids.last().copied())),
            };
        }

        lane.retain(|at, _| kept.contains(&at));
        if cost_of(&lane.transactions) + cost_of(&piece.transactions) > MAX_BLOCK_COST {
            return Ok(Content::Gap(None));
        }
        lane.append(piece.transactions, now);
        Ok(lane.ids.last().copied().map_or(Content::Status, Content::Received))
    }

    pub(super) fn add_outline(&mut self, from: u64, outline: Outline) {
        self.outlines.insert(from, outline);
    }

    /// Take the proposals whose transactions have all arrived, each with its sender.
    pub(super) fn take_proposals(&mut self) -> Vec<(u64, Content)> {
        if self.outlines.is_empty() {
            return Vec::new();
        }
        let known: HashMap<&TxId, &Vec<u8>> =
            self.all.values().flat_map(|lane| lane.ids.iter().zip(&lane.transactions)).collect();

        let mut proposals: Vec<(u64, Content)> = Vec::new();
        self.outlines.retain(|from, outline| {
            let found: Option<Vec<&Vec<u8>>> = outline.ids.iter().map(|id| known.get(id).copied()).collect();
            let Some(found) = found else { return true };
            if found.iter().map(|bytes| cost(bytes.len())).sum::<u64>() <= MAX_BLOCK_COST {
                let merged =
                    MergedBlock { block: outline.block.clone(), transactions: found.into_iter().cloned().collect() };
                proposals.push((*from, Content::Proposal(outline.proposal, Box::new(merged))));
            }
            false
        });
        proposals
    }

    /// A transaction that the next block could take.
    pub(super) fn applicable(&mut self, ledger: &Ledger, now: Now) -> Result<Option<Vec<u8>>> {
        for lane in self.all.values_mut().filter(|lane| !lane.is_idle) {
            match ledger.first_applicable(&lane.transactions, now.unix_us)? {
                Some(found) => return Ok(Some(found.clone())),
                None => lane.is_idle = true,
            }
        }
        Ok(None)
    }

    pub(super) fn all(&self) -> Vec<&[Vec<u8>]> {
        self.all.values().map(|lane| &lane.transactions[..]).collect()
    }

    /// Drop what the new blocks up to `tip` have. The rest may apply now.
    pub(super) fn remove_sealed(&mut self, blocks: &[&MergedBlock], tip: u64, now: Now) {
        let sealed: HashSet<&Vec<u8>> = blocks.iter().flat_map(|block| &block.transactions).collect();
        self.all.retain(|_, lane| {
            lane.retain(|_, bytes| !sealed.contains(bytes));
            lane.is_idle = false;
            !lane.transactions.is_empty() && now.elapsed < lane.since + LIFETIME
        });
        self.outlines.retain(|_, outline| outline.block.header.height == tip + 1);
    }
}
