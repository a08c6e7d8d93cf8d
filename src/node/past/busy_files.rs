//! Finds a whole tree for a time at which a busy file got no version.

use super::PastTree;
use crate::clock::{DAY, age};
use crate::error::Result;
use crate::node::snapshots::Snapshots;
use crate::node::versions::Versions;
use crate::node::{Node, errors};
use crate::when::When;
use wizefs_fs::BucketPath;
use wizefs_ledger::TreePath;
use wizefs_ledger::state::DirectoryId;

impl PastTree {
    /// If WHEN is a time at which a folder lacks the content of a busy file: the last snapshot that has it. Such a file gets a version
    /// each day, so the search ends after two.
    pub(super) fn with_busy_files(self, node: &Node, when: &str, folder: &BucketPath) -> Result<PastTree> {
        // The restore reports packs that cannot be opened.
        let busy = Versions::of(node).ever_busy(&self.id).unwrap_or_default();
        let Some(top) = self.find(node, folder)?.map(|found| found.stored_path) else { return Ok(self) };
        if !matches!(When::parse(when)?, When::Time(_)) || self.has_all(node, self.end, &busy, &top)? {
            return Ok(self);
        }

        let snapshots = Snapshots::of(node, &self.id);
        let mut earlier = snapshots.before(self.end)?;
        let newest_us = earlier.as_ref().map_or(0, |snapshot| snapshot.time_us);

        while let Some(snapshot) = earlier.filter(|snapshot| age(newest_us, snapshot.time_us) < 2 * DAY) {
            if self.has_all(node, snapshot.index + 1, &busy, &top)? {
                return self.back_to(node, &snapshot.txid);
            }
            earlier = snapshots.before(snapshot.index)?;
        }
        Ok(self)
    }

    /// Whether each of these files that was below `top` at `end` can be read.
    fn has_all(&self, node: &Node, end: u64, files: &[(DirectoryId, Vec<u8>)], top: &TreePath) -> Result<bool> {
        for (directory, name) in files {
            let path = self.past.path(&node.ledger, end, directory, name).map_err(errors::ledger)?;
            let Some(path) = path.filter(|path| path.below(top).is_some()) else { continue };
            let Some(entry) = self.past.entry(&node.ledger, end, &path).map_err(errors::ledger)? else { continue };

            if !self.has_content(node, &self.found_at(node, end, path, entry)?)? {
                return Ok(false);
            }
        }
        Ok(true)
    }
}
