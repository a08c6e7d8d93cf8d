//! Sends the pending transactions of this node to each voter once, and only as fast as a quorum receives them.
//!
//! So votes wait behind little, and all voters have about the same transactions when one of them proposes.

use std::collections::BTreeMap;
use std::time::Duration;

use wizefs_ledger::{Ledger, Transaction, TxId};

use super::packet::{Content, Piece};
use super::roster::Roster;
use super::{Now, Result};
use crate::window::Window;

/// Interval at which the voters are reminded of the lane.
const REMINDER: Duration = Duration::from_secs(3);
/// How long a vote may wait behind transactions.
const QUEUE_TIME: Duration = Duration::from_millis(300);

/// How many transactions of the lane one voter has got.
#[derive(Default)]
struct Progress {
    sent: usize,
    received: usize,
    /// Whether it has reported a gap since the last reminder. Each piece behind a lost one reports the same gap.
    has_rewound: bool,
}

/// The transactions whose delivery is being timed.
struct Probe {
    count: usize,
    sent_at: Duration,
    was_full: bool,
}

pub(super) struct OwnLane {
    me: u64,
    transactions: Vec<Vec<u8>>,
    ids: Vec<TxId>,
    /// How many of them may be sent and proposed.
    released: usize,
    /// Transactions below this number may be sent, because the data that they describe is on the disk.
    ready: u64,
    /// Whether the ledger may have another lane.
    is_stale: bool,
    /// Whether a voter has answered since the last pieces.
    has_news: bool,
    remind_at: Option<Duration>,
    voters: BTreeMap<u64, Progress>,
    window: Window,
    probe: Option<Probe>,
}

impl OwnLane {
    pub(super) fn new(me: u64) -> OwnLane {
        OwnLane {
            me,
            transactions: Vec::new(),
            ids: Vec::new(),
            released: 0,
            ready: 0,
            is_stale: false,
            has_news: false,
            remind_at: None,
            voters: BTreeMap::new(),
            window: Window::new(QUEUE_TIME),
            probe: None,
        }
    }

    pub(super) fn hand_in_below(&mut self, cut: u64) {
        self.ready = self.ready.max(cut);
        self.is_stale = true;
    }

    pub(super) fn note_block(&mut self) {
        self.is_stale = true;
    }

    pub(super) fn deadline(&self) -> Option<Duration> {
        self.remind_at
    }

    pub(super) fn released(&self) -> &[Vec<u8>] {
        &self.transactions[..self.released]
    }

    /// The number of transactions up to and including `last`.
    fn count_through(&self, last: Option<TxId>) -> usize {
        self.ids.iter().position(|id| Some(*id) == last).map_or(0, |at| at + 1)
    }

    pub(super) fn note_received(&mut self, from: u64, last: TxId) {
        let count = self.count_through(Some(last));
        if let Some(voter) = self.voters.get_mut(&from)
            && count.min(voter.sent) > voter.received
        {
            voter.received = count.min(voter.sent);
            self.has_news = true;
        }
    }

    pub(super) fn note_gap(&mut self, from: u64, last: Option<TxId>) {
        let count = self.count_through(last);
        if let Some(voter) = self.voters.get_mut(&from)
            && !voter.has_rewound
        {
            let sent = count.min(voter.sent);
            *voter = Progress { sent, received: sent, has_rewound: true };
            self.has_news = true;
        }
    }

    /// What each voter must get now. `None` if [`OwnLane::released`] has not changed either.
    pub(super) fn poll(&mut self, ledger: &Ledger, roster: &Roster, now: Now) -> Result<Option<Vec<(u64, Content)>>> {
        let is_due = self.remind_at.take_if(|at| *at <= now.elapsed).is_some();
        // Making a lane may replace pending statements, which a root that was set back must first compare with the chain.
        if self.ready == 0 || !(self.is_stale || self.has_news || is_due) {
            return Ok(None);
        }
        self.has_news = false;

        if std::mem::take(&mut self.is_stale) || is_due {
            self.reload(ledger);
        }
        self.remind_at = if self.ids.is_empty() { None } else { self.remind_at.or(Some(now.elapsed + REMINDER)) };

        let others = roster.voters.iter().copied().filter(|node| *node != self.me).collect::<Vec<u64>>();
        self.release(roster, now.elapsed);
        let mut packets: Vec<(u64, Content)> = Vec::new();
        for node in others {
            if let Some(piece) = self.next_piece(node, is_due, now.elapsed) {
                packets.push((node, Content::Piece(piece)));
            }
        }
        Ok(Some(packets))
    }

    /// Take the lane of the ledger. What it shares with the last one is not sent again.
    fn reload(&mut self, ledger: &Ledger) {
        let lane = ledger.lane(self.ready);
        let gone = self.transactions.iter().take_while(|old| Some(*old) != lane.first()).count();
        let shared = self.transactions[gone..].iter().zip(&lane).take_while(|(old, new)| old == new).count();

        self.ids.drain(..gone);
        self.ids.truncate(shared);
        self.ids.extend(lane[shared..].iter().map(|bytes| Transaction::id(bytes)));
        self.transactions = lane;

        let shift = |count: &mut usize| *count = count.saturating_sub(gone).min(shared);
        shift(&mut self.released);
        if let Some(probe) = &mut self.probe {
            shift(&mut probe.count);
        }
        for voter in self.voters.values_mut() {
            shift(&mut voter.sent);
            shift(&mut voter.received);
        }
    }

    /// Release one window beyond what a quorum has received.
    fn release(&mut self, roster: &Roster, now: Duration) {
        let received_by = |node: u64| match self.voters.get(&node) {
            _ if node == self.me => self.ids.len(),
            Some(voter) => voter.received,
            None => 0,
        };
        let counts = roster.voters.iter().map(|node| received_by(*node));
        let delivered = counts.filter(|count| roster.are_quorum(|node| received_by(node) >= *count)).max().unwrap_or(0);

        if let Some(probe) = self.probe.take_if(|probe| probe.count <= delivered) {
            self.window.note_delivery(probe.sent_at, now, probe.was_full);
        }

        let count = delivered + self.window.fitting(&self.transactions[delivered..], now);
        if count > self.released {
            self.released = count;
            self.probe.get_or_insert(Probe { count, sent_at: now, was_full: count < self.ids.len() });
        }
    }

    fn next_piece(&mut self, node: u64, is_reminder: bool, now: Duration) -> Option<Piece> {
        let voter = self.voters.entry(node).or_default();
        if is_reminder {
            voter.has_rewound = false;
        }

        let start = voter.sent;
        let end = voter.received + self.window.fitting(&self.transactions[voter.received..self.released], now);
        voter.sent = end.max(start);
        if self.ids.is_empty() || voter.sent == start && !is_reminder {
            return None;
        }

        let before = if start == 0 { None } else { Some((self.ids[0], self.ids[start - 1])) };
        Some(Piece { before, transactions: self.transactions[start..voter.sent].to_vec() })
    }
}
