//! When an exclusion ends, a copy must look at all paths again.

use super::Copies;
use super::sink::{self, ToDo};
use crate::error::Result;
use crate::node::exclusions::Exclusions;
use crate::notary::bucket_key;
use wizefs_ledger::{BucketId, Row};

/// The tag of the row with the round of the exclusions for which the paths are marked.
const ROUND: u8 = b'X';

impl Copies<'_> {
    /// The row for the present round, unless the copy has it.
    pub(super) fn unseen_round(&self, id: &BucketId) -> Result<Option<Row>> {
        let round = Exclusions::read(&self.node.ledger, id, || Ok(None))?.round();
        let (key, value) = (bucket_key(id, ROUND, &[]), Some(round.to_be_bytes().to_vec()));
        let is_seen = round == 0 || self.node.ledger.local(&key)? == value;
        Ok((!is_seen).then_some((key, value)))
    }

    pub(super) fn follow_exclusions(&self, id: &BucketId) -> Result<()> {
        let Some(round) = self.unseen_round(id)? else { return Ok(()) };
        Ok(self.node.ledger.write_local(&[sink::to_do(id, &[], ToDo::Deep), round])?)
    }
}
