//! What a copy asks other nodes for its versions: which ones they keep, and contents that have left the tree.

use super::Downloads;
use wizefs_api::VersionsMode;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_ledger::Bucket;
use wizefs_peer::copying::{Keeping, Source};

impl Downloads {
    /// The position in the log from which this node may have the contents of a bucket.
    pub(crate) fn reader_since(&self, id: &wizefs_ledger::BucketId) -> Result<u64> {
        self.readers.since(id, self.members.own_number().unwrap_or_default())
    }

    /// Ask the home of a bucket what it keeps, or another machine if the home is away. Under stake, nobody is asked,
    /// and a copy keeps all that it can get.
    pub(crate) fn ask_for_keeping(&self, bucket: &Bucket) -> Result<Option<Keeping>> {
        let since = self.reader_since(&bucket.id)?;
        if self.ledger.has_strangers() {
            return Ok(Some(Keeping { mode: VersionsMode::On, complete_from: since }));
        }
        let runtime = self.agreement.runtime()?;
        for node in self.sources(bucket)? {
            let is_home = node.wallet == bucket.record.owner;
            match runtime
                .block_on(Source { links: self.agreement.links(), node: node.number, bucket: &bucket.id }.keeping())
            {
                Ok(keeping) if is_home || keeping.is_some() => {
                    return Ok(keeping.map(|it| Keeping { complete_from: it.complete_from.max(since), ..it }));
                }
                _ => {}
            }
        }
        Err(Error::new(Kind::Unreachable, "no machine says which versions it keeps"))
    }
}
