//! Asks the home before a mount whether this machine can get the files, because the mount would otherwise be an empty folder.

use super::LocalCopies;
use crate::readers::is_away;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_ledger::{Bucket, BucketKind};
use wizefs_peer::copying::Source;

impl LocalCopies {
    /// Pass on the refusal that a copy would get for each file. Only the home knows of an archive's passphrase, and of its messages.
    pub(super) fn check_home_shares(&self, name: &BucketName, bucket: &Bucket) -> Result<()> {
        let may_be_refused = bucket.record.kind == BucketKind::Zip || self.catalog.is_mail(name);
        let has_copy = self.catalog.registry.lock().contains(name);
        if !may_be_refused || has_copy && !self.readers.is_home_reachable(bucket) {
            return Ok(());
        }
        let Some((number, home)) = self.catalog.home_elsewhere(name)? else { return Ok(()) };

        let is_only_there = !has_copy && self.ledger.copies(&bucket.id)? == Some(1);
        let source = Source { links: self.agreement.links(), node: number, bucket: &bucket.id };
        match self.agreement.runtime()?.block_on(source.metadata(&[])) {
            Err(error) if error.kind == Kind::Refused => Err(error.hint(format!("use it on {home}"))),
            Err(error) if is_only_there && is_away(&error) => {
                let text = format!("only {home} has the files of {name}, and cannot be reached");
                Err(Error::new(Kind::Unreachable, text).hint("try again when it is back"))
            }
            _ => Ok(()),
        }
    }
}
