//! The pending transactions of all nodes. Each node has one lane, so none can crowd out another.

use std::collections::{BTreeMap, HashSet};
use std::time::Duration;

use wizefs_ledger::{Ledger, MergedBlock};

use super::{Now, Result};

/// Interval at which a node sends its lane again.
const RESEND: Duration = Duration::from_secs(3);
/// A lane that was not sent again for this long is dropped.
const LIFETIME: Duration = Duration::from_secs(10);

struct Lane {
    transactions: Vec<Vec<u8>>,
    /// When it was last sent.
    since: Duration,
    /// Whether nothing in it applies, as far as is known since it came and since the last block.
    is_idle: bool,
}

pub(super) struct Lanes {
    me: u64,
    /// By the number of the sender.
    all: BTreeMap<u64, Lane>,
    /// Own transactions below this number may be sent, because the data that they describe is on the disk.
    ready: u64,
    /// Whether the ledger may have another lane for this node.
    is_stale: bool,
}

impl Lanes {
    pub(super) fn new(me: u64) -> Lanes {
        Lanes { me, all: BTreeMap::new(), ready: 0, is_stale: false }
    }

    pub(super) fn hand_in_below(&mut self, cut: u64) {
        (self.ready, self.is_stale) = (self.ready.max(cut), true);
    }

    pub(super) fn replace(&mut self, from: u64, transactions: Vec<Vec<u8>>, now: Now) {
        self.all.insert(from, Lane { transactions, since: now.elapsed, is_idle: false });
    }

    /// The lane of this node, if the voters must get it now.
    pub(super) fn own_to_send(&mut self, ledger: &Ledger, now: Now) -> Result<Option<Vec<Vec<u8>>>> {
        let is_due = self.deadline().is_some_and(|due| due <= now.elapsed);
        // Making a lane may replace pending statements, which a root that was set back must first compare with the chain.
        if self.ready == 0 || !std::mem::take(&mut self.is_stale) && !is_due {
            return Ok(None);
        }
        let lane = ledger.lane(self.ready);
        if lane.is_empty() {
            self.all.remove(&self.me);
            return Ok(None);
        }
        let is_known = self.all.get(&self.me).is_some_and(|sent| sent.transactions.ends_with(&lane));
        if is_known && !is_due {
            return Ok(None);
        }
        // A lane that waits for tomorrow's allowance need not be sent all day.
        let is_wanted = !is_known || ledger.first_applicable(&lane, now.unix_us)?.is_some();
        self.replace(self.me, lane.clone(), now);
        Ok(is_wanted.then_some(lane))
    }

    /// When the lane of this node is sent again.
    pub(super) fn deadline(&self) -> Option<Duration> {
        self.all.get(&self.me).map(|own| own.since + RESEND)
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

    /// Drop what these new blocks have. The rest may apply now.
    pub(super) fn remove_sealed<'a>(&mut self, blocks: impl Iterator<Item = &'a MergedBlock>, now: Now) {
        let sealed: HashSet<&Vec<u8>> = blocks.flat_map(|block| &block.transactions).collect();
        self.all.retain(|from, lane| {
            lane.transactions.retain(|bytes| !sealed.contains(bytes));
            lane.is_idle = false;
            !lane.transactions.is_empty() && (*from == self.me || now.elapsed < lane.since + LIFETIME)
        });
        self.is_stale = true;
    }
}
