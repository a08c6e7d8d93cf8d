//! What an administrator must set up again after a machine has left.

use super::{Findings, Roles};
use wizefs_api::error::Result;
use wizefs_api::warning;
use wizefs_ledger::NodeRecord;

impl Roles {
    pub(super) fn warn_of_leaving(&self, node: &NodeRecord, found: &mut Findings) -> Result<()> {
        let ledger = &self.ledger;
        let nodes = ledger.nodes().unwrap_or_default();
        for bucket in ledger.buckets()? {
            let name = &bucket.record.name;
            if bucket.record.owner == node.wallet {
                found.warnings.push(warning::no_home(name));
            } else if self.readers.is_private(&bucket.id)?
                && self.readers.all(&nodes, &bucket)? == std::slice::from_ref(node)
            {
                found.warnings.push(warning::no_copy(name));
            }
        }
        if node.wallet != *self.ledger.own().public() {
            return Ok(());
        }

        if wizefs_stores::settings::is_set(&self.root) {
            found.warnings.push(warning::backup_left_behind());
        }
        for id in self.repositories.all() {
            if let Some(bucket) = ledger.bucket(&id)?.filter(|bucket| bucket.record.closed) {
                found.warnings.push(warning::last_versions_here(&bucket.record.name));
            }
        }
        Ok(())
    }
}
