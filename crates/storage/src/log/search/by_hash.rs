//! Looks up a hash or a transaction in the index of the past, instead of reading a whole bucket.

use super::Pattern;
use crate::chain;
use crate::log::Log;
use std::collections::BTreeMap;
use std::ops::ControlFlow;
use wizefs_api::error::Result;
use wizefs_ledger::{BucketId, Entry, FileOp, Ledger, LogScope, Logged, Order, Past, TreePath};

/// `None` for a deleted bucket, which keeps no index, and if there is no room for one.
fn index_of(log: &Log, id: &BucketId) -> Result<Option<Past>> {
    if log.ledger.bucket(id)?.is_none_or(|bucket| bucket.record.closed) {
        return Ok(None);
    }
    let progress = &mut |_| if log.runner.is_stopping() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) };
    // Without the index, the search reads the log.
    Ok(log.ledger.past(id, progress).ok().flatten())
}

/// The changes of a bucket whose id or content has a hash that begins with these digits.
pub(super) fn changes_by_hash(log: &Log, (pattern, hash): (&Pattern, &str), id: &BucketId) -> Result<Vec<Logged>> {
    let keys = log.buckets.unlocked_keys(id);
    let is_wanted = |logged: &Logged| {
        let change = logged.transaction.as_ref().and_then(|it| it.file()).filter(|change| change.bucket == *id);
        change.is_some_and(|change| {
            let content = match &change.op {
                FileOp::Put(put) | FileOp::Accept(put) => Some(&put.content),
                _ => None,
            };
            pattern.is_hash_of(keys.as_deref(), &logged.txid, content)
        })
    };

    let mut found: Vec<Logged> = Vec::new();
    let mut unread = 0;
    if let Some(past) = index_of(log, id)? {
        for index in past.puts_with_hash(&log.ledger, hash)? {
            found.extend(log.ledger.transaction_at(index)?);
        }
        found.extend(log.ledger.search_transactions(hash)?);
        found.retain(is_wanted);

        // The ledger has only commitments to the SHA-256 of encrypted files, and each of those must be computed.
        let may_be_committed = keys.is_some() && hash.len() == 64 && found.is_empty();
        unread = if may_be_committed { 0 } else { past.end() };
    }

    let visited = log.ledger.visit_history(&LogScope::Bucket(*id), Order::OldestFirst, Some(unread), &mut |logged| {
        found.extend(logged.filter(is_wanted));
        if log.runner.is_stopping() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    });
    visited?;

    let mut seen = std::collections::HashSet::new();
    found.retain(|logged| seen.insert(logged.txid));
    Ok(found)
}

/// The present entries that may match. `None` if all must be read, because the pattern may be in a name.
pub(super) fn present_by_index(
    log: &Log,
    pattern: &Pattern,
    id: &BucketId,
) -> Result<Option<BTreeMap<TreePath, Entry>>> {
    let Some(hash) = &pattern.hash else { return Ok(None) };
    let has_hidden_names = log.catalog.is_encrypted(id)? || chain::has_pending(&log.ledger, id);
    let index = index_of(log, id)?.filter(|past| !has_hidden_names && !past.may_have_hex_name(hash.len()));
    let Some(past) = index else { return Ok(None) };

    let mut found: BTreeMap<TreePath, Entry> = BTreeMap::new();
    for logged in changes_by_hash(log, (pattern, hash), id)? {
        let Some(index) = logged.index else { return Ok(None) };
        // A folder is known by the last transaction that has named it, or has made it on the way to a file.
        if logged.txid.to_string().starts_with(hash) {
            found.extend(folders_named_by(&log.ledger, &past, index, &logged)?);
        }
        for event in past.events_at(&log.ledger, index)? {
            if let Some(path) = past.document_path(&log.ledger, past.end(), event.document)?
                && let Some(entry) = log.ledger.entry(id, &path)?
            {
                found.insert(path, entry);
            }
        }
    }
    Ok(Some(found))
}

/// The present entries of the folders in the paths of a change.
fn folders_named_by(ledger: &Ledger, past: &Past, index: u64, logged: &Logged) -> Result<Vec<(TreePath, Entry)>> {
    let Some(change) = logged.transaction.as_ref().and_then(|it| it.file()) else { return Ok(Vec::new()) };
    let (path, other) = change.op.paths();

    let with_folders = |path: &TreePath| std::iter::successors(Some(path.clone()), |path| Some(path.split()?.0));
    let mut folders: Vec<(TreePath, Entry)> = Vec::new();
    for then in other.into_iter().chain([path]).flat_map(with_folders) {
        let entry = past.entry(ledger, index + 1, &then)?;
        if let Some(directory) = entry.as_ref().and_then(Entry::directory_id)
            && let Some(now) = past.directory_path(ledger, past.end(), &directory)?
            && let Some(entry) = ledger.entry(&past.bucket(), &now)?
        {
            folders.push((now, entry));
        }
    }
    Ok(folders)
}
