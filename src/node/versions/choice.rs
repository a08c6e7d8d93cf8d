//! Which versions a path means when they are erased: all that were at it or below it, and those of its files under other names.

use super::tally::content_put;
use crate::error::{Error, Kind, Result};
use crate::name::BucketName;
use crate::node::files::ledger_paths::tree_path;
use crate::node::{Node, errors, past};
use std::collections::HashSet;
use std::ops::ControlFlow;
use wizefs_fs::BucketPath;
use wizefs_ledger::{BucketId, Replaced, TreePath, TxId};

pub(super) struct Choice {
    /// As it is stored.
    path: TreePath,
    /// The puts in the history of the path, which follows renames.
    puts: HashSet<TxId>,
}

impl Choice {
    /// Changes that programs have made so far become final first, because a content counts as replaced only then.
    pub(super) fn of(node: &Node, (name, id): (&BucketName, &BucketId), path: &BucketPath) -> Result<Choice> {
        if let Some(open) = node.open_bucket(id) {
            open.fs()?.record().map_err(errors::fs)?;
        }
        if past::has_pending(node, id) {
            node.seal()?;
        }
        let mut puts = HashSet::new();
        if path.is_root() {
            return Ok(Choice { path: TreePath::root(), puts });
        }
        let stored = if node.is_encrypted(id)? { node.bucket(name)?.tree_path(path)? } else { tree_path(path)? };
        let mut is_known = node.ledger.entry(id, &stored).map_err(errors::ledger)?.is_some();
        let visited = node.ledger.visit_saves(id, &stored, None, &mut |logged| {
            is_known |= logged.is_some();
            puts.extend(logged.filter(|it| it.transaction.as_ref().and_then(content_put).is_some()).map(|it| it.txid));
            ControlFlow::Continue(())
        });
        visited.map_err(errors::ledger)?;
        if !is_known {
            let error = Error::new(Kind::FileMissing, format!("the ledger has no transaction about {name}/{path}"));
            return Err(error.hint(format!("wizefs log {name} shows the paths")));
        }
        Ok(Choice { path: stored, puts })
    }

    pub(super) fn has(&self, replaced: &Replaced) -> bool {
        self.path.is_root() || replaced.path.below(&self.path).is_some() || self.puts.contains(&replaced.put)
    }
}
