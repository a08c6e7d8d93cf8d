//! The chain of this node: recording statements, sealing them, and reading and proving the history.

pub(crate) mod changes;
pub(super) mod erasure;
pub(super) mod events;
mod first_put;
pub(crate) mod history;
pub(super) mod keys;
pub(crate) mod marks;
pub(crate) mod notes;
pub(crate) mod proofs;
pub(super) mod sealer;
pub(crate) mod second_history;
mod voted_time;
pub(crate) mod waiting;

use super::{Node, cluster};
use crate::error::{Error, Kind, Result};
use std::time::Duration;
use wizefs_fs::Actors;
use wizefs_ledger::{BucketId, Draft, Statement, TxId};

impl Node {
    pub(crate) fn state_on_ledger(&self, statement: Statement) -> Result<BucketId> {
        let draft = Draft { time_us: crate::api::now_us(), statement };
        self.state_all(vec![draft])?
            .pop()
            .ok_or_else(|| Error::new(Kind::Internal, "the ledger gave no transaction id"))
    }

    /// Record statements for the client of this thread. They stay pending.
    pub(crate) fn state_all(&self, drafts: Vec<Draft>) -> Result<Vec<TxId>> {
        let by = vec![Actors::current(); drafts.len()];
        Ok(self.attribution.submit(drafts, &by, true, &[])?)
    }

    /// Seal the pending transactions. Afterwards, everything submitted before the call is final.
    ///
    /// # Errors
    /// The data could not be made durable, or the block could not be written; [`Kind::NotFinal`] if a majority of several nodes is away.
    pub(crate) fn seal(&self) -> Result<()> {
        self.sealer.seal(self, cluster::PATIENCE)
    }

    /// Record statements of this node, and seal them. If they cannot be sealed now, the sealer tries again later.
    pub(crate) fn record_and_seal(&self, drafts: Vec<Draft>) -> Result<()> {
        self.state_all(drafts).and_then(|_| self.seal()).inspect_err(|_| self.sealer.notice())
    }

    /// As [`Node::seal`], where it is enough that everything becomes final once a majority of the nodes is there.
    pub(super) fn seal_or_wait(&self, patience: Duration) -> Result<()> {
        match self.sealer.seal(self, patience) {
            Err(error) if error.kind == Kind::NotFinal => {
                tracing::warn!("{error}");
                Ok(())
            }
            sealed => sealed,
        }
    }

    /// Seal what was accepted. When no block can be made for now, for example because the disk of a bucket fails, it stays pending
    /// and is durable. That does not count as a failure of the change.
    ///
    /// # Errors
    /// It could not be made durable either.
    pub(crate) fn seal_or_keep(&self) -> Result<()> {
        // Another machine may soon have its majority back, but a laptop is away for long.
        match cluster::Cluster::of(self).own_presence() {
            cluster::roaming::Presence::Roaming => self.seal_unless_stalled(),
            cluster::roaming::Presence::AlwaysOn => self.seal_or_keep_within(cluster::PATIENCE),
        }
    }

    pub(crate) fn seal_or_keep_within(&self, patience: Duration) -> Result<()> {
        let Err(error) = self.sealer.seal(self, patience) else { return Ok(()) };
        self.ledger.sync().map_err(|_| error.clone())?;
        tracing::warn!(%error, "accepted, but not in a block yet");
        self.sealer.notice();
        Ok(())
    }
}
