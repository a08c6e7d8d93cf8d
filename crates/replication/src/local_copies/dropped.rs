//! A copy that the owner of this machine has dropped stays away, although the chain wants it here.

use super::LocalCopies;
use wizefs_api::error::Result;
use wizefs_ledger::BucketId;

/// It does not begin with the id, because those rows go with the copy.
fn key(id: &BucketId) -> Vec<u8> {
    [b"dropped-copy/", &id.0[..]].concat()
}

impl LocalCopies {
    pub(crate) fn is_dropped(&self, id: &BucketId) -> Result<bool> {
        Ok(self.ledger.local(&key(id))?.is_some())
    }

    /// The mark ends when a person asks for the copy again, or when the chain no longer wants it.
    pub fn set_dropped(&self, id: &BucketId, is_dropped: bool) -> Result<()> {
        if self.is_dropped(id)? == is_dropped {
            return Ok(());
        }
        Ok(self.ledger.write_local(&[(key(id), is_dropped.then(Vec::new))])?)
    }
}
