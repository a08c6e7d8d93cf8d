//! What an administrator must set up again after a machine has left.

use super::{Findings, Roles};
use crate::error::Result;
use crate::node::copies::Readers;
use crate::node::versions::Versions;
use crate::warning;
use wizefs_ledger::NodeRecord;

impl Roles<'_> {
    pub(super) fn warn_of_leaving(&self, node: &NodeRecord, found: &mut Findings) -> Result<()> {
        let ledger = &self.node.ledger;
        let nodes = ledger.nodes().unwrap_or_default();
        let readers = Readers::of(self.node);
        for bucket in ledger.buckets()? {
            let name = &bucket.record.name;
            if bucket.record.owner == node.wallet {
                found.warnings.push(warning::no_home(name));
            } else if readers.is_private(&bucket.id)? && readers.all(&nodes, &bucket)? == std::slice::from_ref(node) {
                found.warnings.push(warning::no_copy(name));
            }
        }
        if node.wallet != *self.node.wallet.public() {
            return Ok(());
        }

        if crate::offsite::settings::is_set(&self.node.root) {
            found.warnings.push(warning::backup_left_behind());
        }
        for id in Versions::of(self.node).all() {
            if let Some(bucket) = ledger.bucket(&id)?.filter(|bucket| bucket.record.closed) {
                found.warnings.push(warning::last_versions_here(&bucket.record.name));
            }
        }
        Ok(())
    }
}
