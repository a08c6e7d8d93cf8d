//! When an exclusion ends, a copy must look at all paths again.

use super::LocalCopies;
use wizefs_api::error::Result;
use wizefs_datadir::root::rows::bucket_key;
use wizefs_ledger::{BucketId, Row};
use wizefs_storage::buckets::follower::{self, ToDo};
use wizefs_storage::exclusions::Exclusions;

/// The tag of the row with the round of the exclusions for which the paths are marked.
const ROUND: u8 = b'X';

impl LocalCopies {
    /// The row for the present round, unless the copy has it.
    pub(super) fn unseen_round(&self, id: &BucketId) -> Result<Option<Row>> {
        let round = Exclusions::read(&self.ledger, id, || Ok(None))?.round();
        let (key, value) = (bucket_key(id, ROUND, &[]), Some(round.to_be_bytes().to_vec()));
        let is_seen = round == 0 || self.ledger.local(&key)? == value;
        Ok((!is_seen).then_some((key, value)))
    }

    pub(crate) fn follow_exclusions(&self, id: &BucketId) -> Result<()> {
        let Some(round) = self.unseen_round(id)? else { return Ok(()) };
        Ok(self.ledger.write_local(&[follower::to_do(id, &[], ToDo::Deep), round])?)
    }
}
