//! Decides which transactions a caller with an account sees in the log, in a search and in events: those about entries that it can find.

use super::{PastTree, Pending, Scope};
use crate::api::{NoteRecord, log_line};
use crate::error::Result;
use crate::name::BucketName;
use crate::node::Node;
use crate::node::access::{Action, Caller};
use crate::node::versions::unwatched;
use std::collections::HashMap;
use wizefs_ledger::{Body, BucketId, Logged, TreePath};

/// What one caller sees of the ledger.
pub(in crate::node) struct Visibility {
    caller: Caller,
    /// The buckets after the newest block that was needed. `None` for one that the caller cannot read on this machine.
    trees: HashMap<BucketId, Option<PastTree>>,
}

impl Visibility {
    pub(in crate::node) fn of(caller: &Caller) -> Visibility {
        Visibility { caller: caller.clone(), trees: HashMap::new() }
    }

    /// A pending transaction is hidden from an account, because the permissions of its moment are not known yet.
    pub(in crate::node) fn shows(&mut self, node: &Node, logged: &Logged) -> Result<bool> {
        if !self.caller.has_account() {
            return Ok(true);
        }
        let (Some(id), Some(index), Some(transaction)) =
            (log_line::bucket_id(logged), logged.index, &logged.transaction)
        else {
            return Ok(false);
        };
        let paths: Vec<TreePath> = match transaction.body() {
            Some(Body::CreateBucket { .. }) => Vec::new(),
            Some(Body::File(change)) => {
                let (path, other) = change.op.paths();
                other.into_iter().chain([path]).cloned().collect()
            }
            Some(Body::KeyValue(pair)) => {
                match NoteRecord::parse(pair).and_then(|note| TreePath::new(note.path.bytes()).ok()) {
                    Some(path) => vec![path],
                    None => return Ok(false),
                }
            }
            _ => return Ok(false),
        };

        let Some(tree) = self.tree(node, id, index)? else { return Ok(false) };
        for path in paths {
            if !tree.can_find_around(node, index, path)? {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// A tree whose past has the transaction with this index.
    fn tree(&mut self, node: &Node, id: BucketId, index: u64) -> Result<Option<&PastTree>> {
        let is_outdated = |known: &Option<PastTree>| known.as_ref().is_some_and(|tree| tree.past.end() <= index);
        if self.trees.get(&id).is_none_or(is_outdated) {
            self.trees.insert(id, self.newest_tree(node, &id)?);
        }
        Ok(self.trees.get(&id).and_then(Option::as_ref))
    }

    fn newest_tree(&self, node: &Node, id: &BucketId) -> Result<Option<PastTree>> {
        let Some(bucket) = node.ledger.bucket(id)? else { return Ok(None) };
        let name = BucketName::new(bucket.record.name.as_str())?;
        if !self.caller.can_read(node, &name) || !super::moment::is_here(node, &name, id) || bucket.record.closed {
            return Ok(None);
        }
        let newest = node.ledger.tip().header.height.to_string();
        let moment = (newest.as_str(), Pending::LeftOut);
        let tree = PastTree::final_at(node, &self.caller, (&name, Scope::Snapshot), moment, &mut unwatched)?;
        Ok(Some(tree.with_keys(node.unlocked_keys(id))))
    }
}

impl PastTree {
    /// Whether the caller can find what a stored path had after the transaction with this index, or else before it.
    fn can_find_around(&self, node: &Node, index: u64, path: TreePath) -> Result<bool> {
        for end in [index + 1, index] {
            if let Some(entry) = (PastTree { end, ..self.clone() }).entry(node, &path)? {
                return self.allows(node, &self.found_at(node, end, path, entry)?, Action::Find);
            }
        }
        Ok(false)
    }
}
