//! Lets a path mean its file or folder at a moment at which that had another name.

use super::PastTree;
use crate::error::Result;
use crate::node::{Node, errors};
use wizefs_fs::BucketPath;
use wizefs_ledger::TreePath;

/// Two stored paths of the same file or folder.
#[derive(Clone)]
pub(super) struct FormerName {
    asked: TreePath,
    then: TreePath,
}

impl PastTree {
    /// If nothing was at `path`: the stored path that its present or last file or folder had at this moment.
    pub(super) fn former_path(&self, node: &Node, path: &BucketPath) -> Result<Option<TreePath>> {
        let ledger = &node.ledger;
        if self.find(node, path)?.is_some() {
            return Ok(None);
        }
        let Some(last) = self.past.entries_of(ledger, &self.stored_path(path)?, 1).map_err(errors::ledger)?.pop()
        else {
            return Ok(None);
        };

        let former = match last.entry.directory_id() {
            Some(directory) => self.past.directory_path(ledger, self.end, &directory),
            None => match self.past.document(ledger, last.until, &last.path).map_err(errors::ledger)? {
                Some(document) => self.past.document_path(ledger, self.end, document),
                None => Ok(None),
            },
        };
        // What was in the trash counts as deleted.
        Ok(former.map_err(errors::ledger)?.filter(|former| !self.documents(node).is_in_trash(former)))
    }

    /// The same tree, in which `path` and all below it are found under their former names.
    pub(super) fn following(self, node: &Node, path: &BucketPath) -> Result<PastTree> {
        let asked = self.stored_path(path)?;
        let former = self.former_path(node, path)?.map(|then| FormerName { asked, then });
        Ok(PastTree { follows_renames: true, former, ..self })
    }

    /// Where this tree has a stored path that a user has asked for.
    pub(super) fn path_then(&self, asked: TreePath) -> TreePath {
        self.former.as_ref().and_then(|it| asked.rebased(&it.asked, &it.then)).unwrap_or(asked)
    }

    /// The reverse of [`PastTree::path_then`], decrypted.
    pub(super) fn asked_path(&self, then: &TreePath) -> BucketPath {
        let asked = self.former.as_ref().and_then(|it| then.rebased(&it.then, &it.asked));
        self.opened_path(asked.as_ref().unwrap_or(then))
    }

    pub(super) fn former_name(&self) -> Option<BucketPath> {
        self.former.as_ref().map(|former| self.opened_path(&former.then))
    }
}
