//! Follows a file back through its puts: to the oldest of an unbroken run of its content, or to the last good one.
//!
//! A `chmod`, or saving the same bytes again, is a new put. Each transaction names the one whose entry it replaced (`prior`), and a
//! move also the one whose entry it moved (`source`). The run ends at another content, a removal, or an erased transaction.

use std::collections::HashSet;
use std::ops::ControlFlow;
use wizefs_api::error::Result;
use wizefs_ledger::state::EntryVersion;
use wizefs_ledger::{
    BucketId, Content, Entry, EntryNode, FileBody, FileOp, Leaf, Ledger, LogScope, Logged, Order, Put, Transaction,
    TreePath, TxId,
};

/// An entry: the transaction that set or moved it, and the path that it had later.
pub(crate) type Place = (TxId, TreePath);

/// The oldest sealed put of the run that leads to this entry. `is_same` recognises the content.
pub(crate) fn first_put(
    ledger: &Ledger,
    entry: Place,
    mut is_same: impl FnMut(&Content) -> bool,
) -> Result<Option<Logged>> {
    let mut first: Option<Logged> = None;
    let mut seen = HashSet::new();
    // Each entry comes with those that its moves have replaced. They continue the run only if the entry has the content.
    let mut entries: Vec<(Place, Vec<Place>)> = vec![(entry, Vec::new())];
    while let Some(((txid, path), mut replaced)) = entries.pop() {
        let logged = ledger.transaction(&txid)?;
        let Some(logged) = logged.filter(|_| seen.insert((txid, path.clone()))) else { continue };
        let Some(change) = logged.transaction.as_ref().and_then(Transaction::file) else { continue };
        let (moved, before) = match &change.op {
            // The entry of an implied folder names the put of a file below it.
            FileOp::Put(put) | FileOp::Accept(put) if name(&put.path) == name(&path) && is_same(&put.content) => {
                replaced.extend(at(change.prior, &put.path));
                entries.extend(replaced.into_iter().map(|entry| (entry, Vec::new())));
                if logged.index.is_some() && first.as_ref().is_none_or(|first| logged.index < first.index) {
                    first = Some(logged);
                }
                continue;
            }
            _ => before_move(change, &path),
        };
        replaced.extend(before);
        entries.extend(moved.map(|entry| (entry, replaced)));
    }
    Ok(first)
}

/// The newest wanted entry among the puts that lead to this one. What was moved to a path comes before what it replaced. `origin` may
/// continue from a put that has replaced nothing. An erased change is skipped.
pub(super) fn last_put(
    ledger: &Ledger,
    bucket: &BucketId,
    entry: Place,
    is_wanted: &dyn Fn(&Entry) -> Result<bool>,
    origin: &dyn Fn(&Put) -> Result<Option<Place>>,
) -> Result<Option<Entry>> {
    let mut seen = HashSet::new();
    let history = LogScope::Path(*bucket, entry.1.clone());
    let mut entries = vec![entry];
    while let Some((txid, path)) = entries.pop() {
        let logged = ledger.transaction(&txid)?;
        let Some(logged) = logged.filter(|_| seen.insert((txid, path.clone()))) else { continue };
        let Some(change) = logged.transaction.as_ref().and_then(Transaction::file) else {
            entries.extend(before_erased(ledger, &history, &logged, &path)?);
            continue;
        };
        let (moved, replaced) = match &change.op {
            FileOp::Put(put) | FileOp::Accept(put) if name(&put.path) == name(&path) => {
                let entry = entry_of(txid, change, put);
                if is_wanted(&entry)? {
                    return Ok(Some(entry));
                }
                match at(change.prior, &put.path) {
                    None => (None, origin(put)?),
                    replaced => (None, replaced),
                }
            }
            _ => before_move(change, &path),
        };
        entries.extend(replaced.into_iter().chain(moved));
    }
    Ok(None)
}

/// The entry that an erased change has replaced at `path`. The change no longer names it, but the history of the file still has it.
fn before_erased(ledger: &Ledger, history: &LogScope, erased: &Logged, path: &TreePath) -> Result<Option<Place>> {
    let Some(index) = erased.index else { return Ok(None) };
    let mut before: Option<Place> = None;
    let visited = ledger.visit_history(history, Order::NewestFirst, Some(index), &mut |logged| {
        let Some(Logged { txid, transaction: Some(transaction), .. }) = logged else {
            return ControlFlow::Continue(());
        };
        let target = transaction.file().map(|change| change.op.paths().0);
        before = target.filter(|target| name(target) == name(path)).map(|target| (txid, target.clone()));
        ControlFlow::Break(())
    });
    Ok(visited.map(|()| before)?)
}

fn entry_of(txid: TxId, change: &FileBody, put: &Put) -> Entry {
    let Put { content, mode, uid, gid, mtime_ns, evidence, .. } = put.clone();
    let leaf = Leaf { put: None, cause: change.cause, content, mode, uid, gid, mtime_ns, evidence };
    Entry { version: EntryVersion::V1, txid, node: EntryNode::Leaf(leaf) }
}

/// The entry that a change has moved to `path`, and the one that it has replaced there.
fn before_move(change: &FileBody, path: &TreePath) -> (Option<Place>, Option<Place>) {
    match &change.op {
        FileOp::Rename { from, to } => (at(change.source, from), at(change.prior, to)),
        FileOp::Exchange { a, b } if is_at(path, b, a) => (at(change.source, a), at(change.prior, b)),
        FileOp::Exchange { a, b } if is_at(path, a, b) => (at(change.prior, b), at(change.source, a)),
        _ => (None, None),
    }
}

fn at(txid: Option<TxId>, path: &TreePath) -> Option<Place> {
    txid.map(|txid| (txid, path.clone()))
}

/// Whether `path` is this side of an exchange. A folder above it may have been renamed since.
fn is_at(path: &TreePath, side: &TreePath, other: &TreePath) -> bool {
    path == side || (name(path) == name(side) && name(path) != name(other))
}

fn name(path: &TreePath) -> Option<&[u8]> {
    path.components().next_back()
}
