//! Compares the time that an author gives a transaction with the time that voters have signed for its block.

use super::Chain;
use wizefs_api::clock::HOUR;
use wizefs_api::error::Result;
use wizefs_api::time_of;
use wizefs_ledger::Logged;

impl Chain {
    /// The time of a transaction's block, if voters have signed it, and the author's time differs by more than an hour.
    pub fn deviating_block_time(&self, logged: &Logged) -> Result<Option<String>> {
        let Some(height) = logged.block.filter(|_| self.ledger.nodes().is_some()) else { return Ok(None) };
        let Some(block) = self.ledger.block(height)? else { return Ok(None) };

        let deviates = u128::from(block.header.time_us.abs_diff(logged.time_us)) > HOUR.as_micros();
        Ok((block.header.is_staked() && deviates).then(|| time_of(block.header.time_us)))
    }
}
