//! Chooses the snapshot that a time means for a folder, so that the folder comes back consistent and complete.

use super::{PastTree, moment};
use crate::api::VersionsMode;
use crate::clock::age;
use crate::error::Result;
use crate::node::snapshots::Snapshots;
use crate::node::versions::{MAX_BUSY_GAP, Versions, unwatched};
use crate::node::{Node, errors};
use crate::when::When;
use wizefs_fs::BucketPath;
use wizefs_ledger::state::DirectoryId;
use wizefs_ledger::{TreePath, TxId};

impl PastTree {
    /// What WHEN means for `path`. If that was a folder, and WHEN is a time at which files were being written or a busy file got no
    /// version, this is an earlier snapshot.
    ///
    /// # Errors
    /// As [`PastTree::find`].
    pub(crate) fn for_path(self, node: &Node, when: &str, path: &BucketPath) -> Result<PastTree> {
        let Some(top) = self.folder(node, path)? else { return Ok(self) };
        let snapshot = match When::parse(when)? {
            When::Time(_) => match self.snapshot_with_busy_files(node, &top)? {
                Some(snapshot) => Some(snapshot),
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

    /// If a busy file below `top` lacks its content: the last snapshot that has it.
    fn snapshot_with_busy_files(&self, node: &Node, top: &TreePath) -> Result<Option<TxId>> {
        // Reading a content reports packs that cannot be opened.
        let busy = Versions::of(node).ever_busy(&self.id).unwrap_or_default();
        if self.has_all(node, self.end, &busy, top)? {
            return Ok(None);
        }

        let snapshots = Snapshots::of(node, &self.id);
        let mut earlier = snapshots.before(self.end)?;
        let newest_us = earlier.as_ref().map_or(0, |snapshot| snapshot.time_us);

        while let Some(snapshot) = earlier.filter(|snapshot| age(newest_us, snapshot.time_us) < MAX_BUSY_GAP) {
            if self.has_all(node, snapshot.index + 1, &busy, top)? {
                return Ok(Some(snapshot.txid));
            }
            earlier = snapshots.before(snapshot.index)?;
        }
        Ok(None)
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
