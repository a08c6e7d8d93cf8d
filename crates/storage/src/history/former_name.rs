//! Lets a path mean its file or folder at a moment at which that had another name.

use super::PastTree;
use wizefs_api::error::Result;
use wizefs_fs::BucketPath;
use wizefs_ledger::{Ledger, TreePath};

/// Two stored paths of the same file or folder.
#[derive(Clone)]
pub(super) struct FormerName {
    asked: TreePath,
    then: TreePath,
}

/// When a path means its present file or folder under an earlier name.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Follow {
    Never,
    IfMissing,
    Always,
}

impl PastTree {
    /// If nothing was at `path`: the stored path that its present or last file or folder had at this moment.
    pub(super) fn former_path(&self, ledger: &Ledger, path: &BucketPath) -> Result<Option<TreePath>> {
        if self.find(ledger, path)?.is_some() { Ok(None) } else { self.earlier_path(ledger, path) }
    }

    /// If this tree takes `path` for another file or folder than today's: where that was at this moment.
    pub fn other_path(&self, ledger: &Ledger, path: &BucketPath) -> Result<Option<BucketPath>> {
        let asked = self.stored_path(path)?;
        let is_version_from_elsewhere = self.put_path.as_ref().is_some_and(|put_path| *put_path != asked);
        if self.former.is_some() || is_version_from_elsewhere || self.find(ledger, path)?.is_none() {
            return Ok(None);
        }
        Ok(self.earlier_path(ledger, path)?.map(|earlier| self.opened_path(&earlier)))
    }

    /// The stored path that the present or last file or folder of `path` had at this moment, if that was another one.
    fn earlier_path(&self, ledger: &Ledger, path: &BucketPath) -> Result<Option<TreePath>> {
        let asked = self.stored_path(path)?;
        let Some(last) = self.past.entries_of(ledger, &asked, 1)?.pop() else {
            return Ok(None);
        };

        let former = match last.entry.directory_id() {
            Some(directory) => self.past.directory_path(ledger, self.end, &directory),
            None => match self.past.document(ledger, last.until, &last.path)? {
                Some(document) => self.past.document_path(ledger, self.end, document),
                None => Ok(None),
            },
        };
        // What was in the trash counts as deleted.
        Ok(former?.filter(|former| *former != asked && !self.documents(ledger).is_in_trash(former)))
    }

    /// The same tree, in which `path` and all below it are found under their former names.
    pub(super) fn following(self, ledger: &Ledger, path: &BucketPath, follow: Follow) -> Result<PastTree> {
        let asked = self.stored_path(path)?;
        let then = match follow {
            Follow::Never => None,
            Follow::IfMissing => self.former_path(ledger, path)?,
            Follow::Always => self.earlier_path(ledger, path)?,
        };
        Ok(PastTree { follow, former: then.map(|then| FormerName { asked, then }), ..self })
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
