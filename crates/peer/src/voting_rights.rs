//! Which nodes may take part in votes: not one of which two copies run, and not one that was set back to an old copy of its root.

use crate::Links;
use crate::link::{Link, look_up};
use axum::http::Method;
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Instant;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_cluster::{LongestLog, Message, Position};

/// Rows with the highest block that each node ever reported.
const HEIGHTS: &[u8] = b"peer/height/";

fn height_key(number: u64) -> Vec<u8> {
    [HEIGHTS, &number.to_be_bytes()].concat()
}

/// How far a node has come. A node that was set back asks all others for this.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub struct Progress {
    /// Height of its last block.
    pub height: u64,
    /// The highest block that any node ever reported to it.
    pub highest: u64,
    pub is_set_back: bool,
    pub position: Position,
}

/// A request for votes by a node that was set back.
pub(super) struct Election(LongestLog, Vec<u8>);

impl Election {
    /// Refuse a vote for this node while another one has a longer log.
    pub(super) fn check(&self, reply: &[u8]) -> Result<()> {
        if self.0.forbids(&self.1, reply) { Err(shorter_log()) } else { Ok(()) }
    }
}

fn shorter_log() -> Error {
    Error::new(Kind::Refused, "another node has a longer log")
}

impl Link {
    fn raise_highest(&self, height: u64) {
        let mut highest = self.highest.lock();
        *highest = height.max(*highest);
    }

    /// Save the highest block. If another thread is saving, that one saves this height afterwards.
    fn save_highest(&self, mut save: impl FnMut(u64)) {
        while let Some(saving) = self.saving_height.try_lock() {
            let height = *self.highest.lock();
            save(height);
            // The height is compared after the unlock, so that it includes each caller that was turned away.
            drop(saving);
            if *self.highest.lock() == height {
                return;
            }
        }
    }
}

impl Links {
    /// Get the highest block that a node ever reported.
    pub fn highest(&self, number: u64) -> u64 {
        let link = self.link(number);
        let mut highest = link.highest.lock();
        if *highest == 0 {
            let row = self.ledger.local(&height_key(number)).ok().flatten();
            *highest = row.and_then(|row| row.try_into().ok()).map_or(0, u64::from_be_bytes);
        }
        *highest
    }

    /// Note which block a node reported, so that it can be warned if it is ever set back to an old copy of its root.
    pub(super) fn reported(&self, number: u64, height: u64) {
        if height <= self.highest(number) {
            return;
        }
        let link = self.link(number);
        link.raise_highest(height);
        let ledger = Arc::clone(&self.ledger);
        // A disk that hangs must not stop the threads that answer requests. It holds at most one thread for each node.
        tokio::task::spawn_blocking(move || {
            link.save_highest(|height| {
                if let Err(error) = ledger.write_local(&[(height_key(number), Some(height.to_be_bytes().to_vec()))]) {
                    tracing::debug!(%error, "cannot save the height of a node");
                }
            });
        });
    }

    /// Whether this root was replaced by an old copy.
    pub fn is_set_back(&self) -> bool {
        self.set_back_at().is_some()
    }

    /// The height of the last block when that was noticed. Later ones may be fetched before the node acts on it.
    pub fn set_back_at(&self) -> Option<u64> {
        *self.set_back_at.lock()
    }

    pub fn set_back(&self, is_set_back: bool) {
        let height = self.ledger.tip().header.height;
        let mut noticed_at = self.set_back_at.lock();
        *noticed_at = is_set_back.then(|| noticed_at.unwrap_or(height));
        drop(noticed_at);

        self.links.lock().values().for_each(|link| link.has_warned.store(false, Ordering::Release));
    }

    /// Note that a node says that this root was set back. Under stake, that counts only if one of those who say so must be honest.
    pub(super) fn note_warning(&self, from: u64) {
        self.link(from).has_warned.store(true, Ordering::Release);
        let nodes = self.ledger.nodes().unwrap_or_default();
        let warned: Vec<bool> =
            nodes.voters().map(|it| self.link(it.number).has_warned.load(Ordering::Acquire)).collect();
        if self.ledger.voters().is_none_or(|voters| voters.include_honest(|place| warned.get(place) == Some(&true))) {
            self.set_back(true);
        }
    }

    /// Whether this node votes although it was set back.
    pub fn is_returning(&self) -> bool {
        self.longest_log.lock().is_some()
    }

    /// Let this node vote although it was set back, or end that.
    pub fn set_returning(&self, longest_log: Option<LongestLog>) {
        *self.longest_log.lock() = longest_log;
    }

    /// Say how far this node has come.
    pub fn own_progress(&self, number: u64) -> Result<Progress> {
        let position = Position::of(number, &self.ledger).map_err(crate::failed)?;
        let nodes = self.ledger.nodes().unwrap_or_default();
        let highest = (1..=nodes.last).map(|number| self.highest(number)).max().unwrap_or_default();
        Ok(Progress { height: self.ledger.tip().header.height, highest, is_set_back: self.is_set_back(), position })
    }

    /// Ask another node how far it has come.
    pub async fn progress(self: &Arc<Links>, node: u64) -> Result<Progress> {
        self.expect_single(node)?;
        let reply = look_up(&mut self.sender(node).await?, Method::GET, "/peer/progress", Vec::new()).await?;
        serde_json::from_slice(&reply).map_err(|e| Error::new(Kind::Failed, e.to_string()))
    }

    /// Whether another node reported that its root was replaced by an old copy.
    pub fn has_no_voice(&self, number: u64) -> bool {
        self.link(number).is_set_back.load(Ordering::Acquire)
    }

    /// Refuse to vote and to confirm blocks on a node that was set back. While it returns, refuse only a vote for a short log.
    ///
    /// # Errors
    /// [`Kind::Refused`].
    pub fn expect_voice(&self, message: &Message) -> Result<()> {
        match (*self.longest_log.lock(), message) {
            (Some(longest), Message::Vote(request)) if !longest.admits(request) => return Err(shorter_log()),
            (Some(_), _) => return Ok(()),
            (None, _) => {}
        }
        let needs_voice = matches!(message, Message::Append(_) | Message::Vote(_) | Message::CatchUp(_));
        if needs_voice && self.is_set_back() {
            return Err(Error::new(
                Kind::Refused,
                "this node was set back to an old copy of its root, and has no vote",
            ));
        }
        Ok(())
    }

    /// As [`Links::expect_voice`], for a message of this node. Returns what the reply must be checked with.
    pub(super) fn expect_voice_to_send(&self, message: &Message) -> Result<Option<Election>> {
        let longest = *self.longest_log.lock();
        match (longest, message) {
            (Some(longest), Message::Vote(request)) => Ok(Some(Election(longest, request.clone()))),
            _ => self.expect_voice(message).map(|()| None),
        }
    }

    /// Refuse a node of which two copies run. Each of them would answer for the other one, and what they have confirmed could be
    /// lost.
    ///
    /// # Errors
    /// [`Kind::Refused`].
    pub fn expect_single(&self, number: u64) -> Result<()> {
        if !self.link(number).instances.lock().are_two(Instant::now()) {
            return Ok(());
        }
        let error = Error::new(Kind::Refused, "two copies of the root of this node are running");
        Err(error.hint("stop one of them. A copy of a root cannot be another node: join with an empty root"))
    }

    /// Refuse a node if more than one process used its key within the last seconds.
    ///
    /// # Errors
    /// [`Kind::Busy`].
    pub fn expect_one_process(&self, number: u64) -> Result<()> {
        match self.link(number).instances.lock().count(Instant::now()) {
            0 | 1 => Ok(()),
            _ => Err(Error::new(Kind::Busy, "another process with the key of this node was heard just now")),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_height_that_is_reported_during_a_save_is_saved_afterwards() {
        let link = Link::default();
        let mut saved = Vec::new();
        link.raise_highest(5);
        link.save_highest(|height| {
            saved.push(height);
            link.raise_highest(7);
            link.raise_highest(6);
            link.save_highest(|_| panic!("two saves at once"));
        });
        assert_eq!(saved, [5, 7]);
    }
}
