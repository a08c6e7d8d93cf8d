//! Chooses the readers of a private bucket.

use super::Homes;
use crate::agreement::newest_nodes;
use crate::readers::{naming, wallets_of};
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_storage::chain::state;

impl Homes {
    /// Replace the readers of a bucket of this node. That is final when this returns.
    ///
    /// # Errors
    /// [`Kind::Refused`] while a machine would ignore them; [`Kind::Unauthorised`] on another node than the home; [`Kind::NotFound`] for a name.
    pub fn set_readers(&self, name: &BucketName, readers: &[String]) -> Result<api::Readers> {
        let has_invited = self.agreement.runtime().is_ok();
        if has_invited && self.ledger.standing() == wizefs_ledger::Standing::Alone && readers.is_empty() {
            // A bucket can be private before the first other machine joins.
            self.readers.known(name)?;
            self.requests.raise_own_rules()?;
        }
        let (nodes, bucket) = (newest_nodes(&self.agreement)?, self.readers.known(name)?);
        let has_strangers = self.ledger.has_strangers();
        if !has_strangers && !nodes.has_rules_3() {
            let error = Error::new(Kind::Refused, "every machine may read every bucket, until all have a newer wizefs");
            return Err(error.hint(format!("wizefs bucket copies {name} N chooses how many keep its files")));
        }
        if let Some(home) = self.members.other_node(&bucket.record.owner) {
            return Err(Error::new(Kind::Unauthorised, format!("only {home} names the readers of {name}"))
                .hint("run this command there"));
        }

        let mut wallets = wallets_of(&nodes, readers)?;
        wallets.retain(|wallet| *wallet != bucket.record.owner);
        if !wallets.is_empty() {
            self.catalog.refuse_readable_copy(name)?;
        }
        let named = self.readers.named(&bucket.id)?;
        if wallets.iter().any(|wallet| !named.contains_key(wallet)) {
            // The new reader would get the contents that unrecorded changes have replaced.
            self.roles.expect_recorded(&bucket)?;
        }
        if !has_strangers {
            wallets.push(bucket.record.owner);
        }
        self.readers.save_admission(&bucket.id, None)?;
        state(&self.chain, [naming(&bucket.id, wallets)])?;
        self.readers.show(name)
    }
}
