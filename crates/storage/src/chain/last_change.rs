//! Finds the last final change in a bucket.

use super::Chain;
use std::ops::ControlFlow;
use wizefs_api::error::{Error, Result};
use wizefs_ledger::{BucketId, LogScope, Order};

/// The last final change in a bucket.
pub struct LastChange {
    /// Its number within the bucket.
    pub number: u64,
    /// The height of its block.
    pub block: u64,
}

impl Chain {
    /// Get the last final change in a bucket.
    pub fn last_change_in(&self, bucket: &BucketId) -> Result<Option<LastChange>> {
        let mut last = None;
        let visited = self.ledger.visit_history(&LogScope::Bucket(*bucket), Order::NewestFirst, None, &mut |logged| {
            last = logged.as_ref().and_then(|logged| {
                Some(LastChange { number: logged.transaction.as_ref()?.file()?.change, block: logged.block? })
            });
            if last.is_some() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        });
        visited.map_err(Error::from).map(|()| last)
    }
}
