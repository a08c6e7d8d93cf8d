//! Waits for a block only as long as one can be expected.

use super::{Chain, consensus};
use std::time::Duration;
use wizefs_api::error::Result;

impl Chain {
    /// Whether no block can be expected for now.
    pub(crate) fn is_stalled(&self) -> bool {
        *self.sealer.stuck_after.lock() == Some(self.ledger.tip().header.height) || self.consensus.is_stalled()
    }

    /// The time of the oldest change of a file that cannot become final for now.
    pub fn stalled_since_us(&self) -> Option<u64> {
        let txid = self.is_stalled().then(|| self.ledger.first_pending_change())??;
        // The health check reports a ledger that cannot be read.
        Some(self.logged(&txid).ok()??.time_us)
    }

    /// Make the pending transactions final, or else durable.
    pub fn seal_unless_stalled(&self) -> Result<()> {
        let (height, cut) = (self.ledger.tip().header.height, self.ledger.pending().next);
        self.seal_or_keep_within(if self.is_stalled() { Duration::ZERO } else { consensus::PATIENCE })?;
        *self.sealer.stuck_after.lock() = (self.ledger.pending().first < cut).then_some(height);
        Ok(())
    }
}
