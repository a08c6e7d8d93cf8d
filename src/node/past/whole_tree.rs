//! Chooses the snapshot that a time means for a folder, so that the folder comes back consistent and complete.

use super::{PastTree, moment};
use crate::api::VersionsMode;
use crate::error::Result;
use crate::node::Node;
use crate::node::snapshots::Snapshots;
use crate::node::versions::{Versions, unwatched};
use crate::when::When;
use wizefs_fs::BucketPath;
use wizefs_ledger::{TreePath, TxId};

impl PastTree {
    /// What WHEN means for `path`. If that was a folder, and WHEN is a time at which files were being written or a busy file has lost
    /// its version, this is an earlier snapshot.
    ///
    /// # Errors
    /// As [`PastTree::find`].
    pub(crate) fn for_path(self, node: &Node, when: &str, path: &BucketPath) -> Result<PastTree> {
        let Some(top) = self.folder(node, path)? else { return Ok(self) };
        let snapshot = match When::parse(when)? {
            When::Time(_) => match Versions::of(node).complete_snapshot(&self.past, self.end, &top)? {
                Some(snapshot) => Some(snapshot.txid),
                None => self.stand_in(node)?,
            },
            // Without versions, no snapshot follows the last one, and its contents are gone.
            When::Now if Versions::of(node).mode(&self.id) != VersionsMode::Off => self.stand_in(node)?,
            _ => None,
        };
        self.or_earlier(node, snapshot, path)
    }

    /// The last state of a deleted folder, unless a database in it needs an earlier snapshot.
    pub(super) fn for_deleted(self, node: &Node, path: &BucketPath) -> Result<PastTree> {
        let Some(top) = self.folder(node, path)? else { return Ok(self) };
        let snapshot = self.snapshot_for_databases(node, &top)?;
        self.or_earlier(node, snapshot, path)
    }

    fn or_earlier(self, node: &Node, snapshot: Option<TxId>, path: &BucketPath) -> Result<PastTree> {
        let Some(snapshot) = snapshot else { return Ok(self) };

        let mut earlier = moment::locate(node, &self.name, &snapshot.to_string(), &mut unwatched)?;
        earlier.moment.is_earlier = true;
        earlier.keys.clone_from(&self.keys);
        let earlier = earlier.following(node, path, self.follow)?;

        // The folder may be newer than the snapshot.
        Ok(if earlier.folder(node, path)?.is_some() { earlier } else { self })
    }

    /// The stored path of `path`, if that was a folder.
    fn folder(&self, node: &Node, path: &BucketPath) -> Result<Option<TreePath>> {
        let found = self.find(node, path)?.filter(|found| found.entry.is_directory());
        Ok(found.map(|found| found.stored_path))
    }

    /// The snapshot before, if files were being written at this moment.
    fn stand_in(&self, node: &Node) -> Result<Option<TxId>> {
        if self.moment.has_existed {
            return Ok(None);
        }
        let snapshots = Snapshots::of(node, &self.id);
        Ok(snapshots.stand_in(&snapshots.position(self.end)?)?.map(|snapshot| snapshot.txid))
    }
}
