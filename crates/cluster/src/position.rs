//! How far a node has come in raft, and how a node that may have forgotten votes and entries can vote again.
//!
//! If all nodes say how far they are, the longest log has every entry that is committed and that anybody still has. So such a node
//! is harmless if it leaves all known terms behind, and if it helps no shorter log to win an election.

use openraft::raft::{VoteRequest, VoteResponse};
use openraft::{CommittedLeaderId, Vote};
use serde::{Deserialize, Serialize};
use wizefs_ledger::{Ledger, LedgerError};

use crate::log::{PURGED, ROWS, VOTE, begin_as, log_state, pack, stored, unpack};
use crate::machine::{row_of_only_member, voters_in};
use crate::runtime::{LogId, blocking};

/// What a node has stored of raft.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub struct Position {
    term: u64,
    last: Option<LogId>,
    is_voter: bool,
    /// The voter, if this node knows exactly one.
    #[serde(default)]
    only_voter: Option<u64>,
}

impl Position {
    /// Read the position of node `me`, whether raft runs or not.
    ///
    /// # Errors
    /// Raft's rows cannot be read.
    pub fn of(me: u64, ledger: &Ledger) -> Result<Position, LedgerError> {
        blocking(|| {
            let vote: Vote<u64> = stored(ledger, VOTE)?.unwrap_or_default();
            let last = log_state(ledger)?.last_log_id;
            let voters = voters_in(ledger)?;
            let only_voter = if let [voter] = voters[..] { Some(voter) } else { None };
            Ok(Position { term: vote.leader_id().get_term(), last, is_voter: voters.contains(&me), only_voter })
        })
    }

    /// Whether the node knows no other voter than this one.
    pub fn depends_on(&self, voter: u64) -> bool {
        self.only_voter == Some(voter)
    }

    /// Give the only voter `me` a new log that begins after `all` known ones, while its raft does not run. It must have all their
    /// blocks. The others then get a snapshot.
    ///
    /// # Errors
    /// Raft's rows cannot be written.
    pub fn restart_log(me: u64, ledger: &Ledger, all: &[Position]) -> Result<(), LedgerError> {
        let term = next_term(all);
        let index = all.iter().filter_map(|position| Some(position.last?.index)).max().unwrap_or_default();
        let last = LogId::new(CommittedLeaderId::new(term, me), index.saturating_add(1));

        blocking(|| {
            ledger.clear_local(ROWS)?;
            begin_as(me, ledger)?;
            ledger.write_local(&[
                (VOTE.to_vec(), Some(pack(&Vote::new(term, me)))),
                (PURGED.to_vec(), Some(pack(&last))),
                row_of_only_member(me, last),
            ])?;
            ledger.sync()
        })
    }

    /// Whether a voter has the longest of these logs. Otherwise nobody could win an election.
    pub fn has_candidate(all: &[Position]) -> bool {
        let longest = all.iter().map(|position| position.last).max();
        all.iter().any(|position| position.is_voter && Some(position.last) == longest)
    }

    /// Whether the node has a vote, as far as it knows.
    pub fn is_voter(&self) -> bool {
        self.is_voter
    }
}

fn next_term(all: &[Position]) -> u64 {
    all.iter().map(|position| position.term).max().unwrap_or_default().saturating_add(1)
}

/// The longest log of all nodes. Only a log that is at least as long may win an election.
#[derive(Debug, Clone, Copy)]
pub struct LongestLog(Option<LogId>);

impl LongestLog {
    /// Prepare node `me` to vote again, while its raft does not run. It gets a term above those in `all`, the positions of all nodes
    /// and its own, so that it follows no earlier master.
    ///
    /// # Errors
    /// Raft's rows cannot be written.
    pub fn prepare(me: u64, ledger: &Ledger, all: &[Position]) -> Result<LongestLog, LedgerError> {
        let term = next_term(all);
        blocking(|| {
            begin_as(me, ledger)?;
            ledger.write_local(&[(VOTE.to_vec(), Some(pack(&Vote::new(term, 0_u64))))])?;
            ledger.sync()
        })?;
        Ok(LongestLog(all.iter().filter_map(|position| position.last).max()))
    }

    /// Whether the sender of this [`Message::Vote`](crate::Message::Vote) may become the master.
    pub fn admits(&self, request: &[u8]) -> bool {
        unpack::<VoteRequest<u64>>(request).is_ok_and(|request| request.last_log_id >= self.0)
    }

    /// Whether this reply gives the vote to a node that may not become the master. A refusal must reach that node, because it then
    /// waits for the longer log to win.
    pub fn forbids(&self, request: &[u8], reply: &[u8]) -> bool {
        !self.admits(request) && unpack::<VoteResponse<u64>>(reply).is_ok_and(|reply| reply.vote_granted)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_shorter_log_gets_no_vote() {
        let id = |term, index| Some(LogId::new(CommittedLeaderId::new(term, 1), index));
        let longest = LongestLog(id(3, 10));
        let request = |last| pack(&VoteRequest::new(Vote::new(9, 2_u64), last));
        let reply = |granted| pack(&VoteResponse::new(Vote::new(9, 2_u64), None, granted));
        for (last, may_win) in
            [(id(3, 10), true), (id(4, 11), true), (id(3, 9), false), (id(2, 12), false), (None, false)]
        {
            assert_eq!(longest.admits(&request(last)), may_win, "{last:?}");
            assert_eq!(longest.forbids(&request(last), &reply(true)), !may_win, "{last:?}");
            assert!(!longest.forbids(&request(last), &reply(false)));
        }
    }
}
