//! Decides which transactions a caller with an account sees in the log, in a search and in events: those about entries that it can find.

use super::{History, PastTree, Pending, Scope};
use crate::access::{Action, Caller};
use crate::repositories::unwatched;
use std::collections::HashMap;
use wizefs_api::error::Result;
use wizefs_api::name::BucketName;
use wizefs_api::{NoteRecord, log_line};
use wizefs_ledger::{Body, BucketId, Logged, TreePath};

/// What one caller sees of the ledger.
pub(crate) struct Visibility {
    caller: Caller,
    /// The buckets after the newest block that was needed. `None` for one that the caller cannot read on this machine.
    trees: HashMap<BucketId, Option<PastTree>>,
}

impl Visibility {
    pub(crate) fn of(caller: &Caller) -> Visibility {
        Visibility { caller: caller.clone(), trees: HashMap::new() }
    }

    /// A pending transaction is hidden from an account, because the permissions of its moment are not known yet.
    pub(crate) fn shows(&mut self, history: &History, logged: &Logged) -> Result<bool> {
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

        let Some(tree) = self.tree(history, id, index)? else { return Ok(false) };
        for path in paths {
            if !tree.can_find_around(history, index, path)? {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// A tree whose past has the transaction with this index.
    fn tree(&mut self, history: &History, id: BucketId, index: u64) -> Result<Option<&PastTree>> {
        let is_outdated = |known: &Option<PastTree>| known.as_ref().is_some_and(|tree| tree.past.end() <= index);
        if self.trees.get(&id).is_none_or(is_outdated) {
            self.trees.insert(id, self.newest_tree(history, &id)?);
        }
        Ok(self.trees.get(&id).and_then(Option::as_ref))
    }

    fn newest_tree(&self, history: &History, id: &BucketId) -> Result<Option<PastTree>> {
        let Some(bucket) = history.ledger.bucket(id)? else { return Ok(None) };
        let name = BucketName::new(bucket.record.name.as_str())?;
        if !self.caller.can_read(&history.access, &name)
            || !crate::buckets::encryption::is_here(&history.catalog, &name, id)
            || bucket.record.closed
        {
            return Ok(None);
        }
        let newest = history.ledger.tip().header.height.to_string();
        let moment = (newest.as_str(), Pending::LeftOut);
        let tree = PastTree::final_at(history, &self.caller, (&name, Scope::Snapshot), moment, &mut unwatched)?;
        Ok(Some(tree.with_keys(history.buckets.unlocked_keys(id))))
    }
}

impl PastTree {
    /// Whether the caller can find what a stored path had after the transaction with this index, or else before it.
    fn can_find_around(&self, history: &History, index: u64, path: TreePath) -> Result<bool> {
        for end in [index + 1, index] {
            if let Some(entry) = (PastTree { end, ..self.clone() }).entry(&history.ledger, &path)? {
                return self.allows(history, &self.found_at(&history.ledger, end, path, entry)?, Action::Find);
            }
        }
        Ok(false)
    }
}
