//! Finds the entries of a file in a list of changes, as a ledger does in its tree.

use crate::change::{Cause, Change, Content, LedgerEntry, Mark, Op, Put};
use crate::path::BucketPath;

/// The puts of the file that is at `path` after these changes, through its renames and the newest first. One without hashes is `None`.
pub(super) fn of_file(changes: &[Change], path: &BucketPath) -> Vec<Option<LedgerEntry>> {
    let mut path: Vec<u8> = path.as_bytes().to_vec();
    let mut entries: Vec<Option<LedgerEntry>> = Vec::new();

    for change in changes.iter().rev() {
        match &change.op {
            Op::Put(put) | Op::Accept(put) if put.path.as_bytes() == path => entries.push(entry(change, put)),
            Op::Remove { path: gone } | Op::Rename { from: gone, .. } if below(&path, gone).is_some() => break,
            Op::Rename { from, to } => path = moved(&path, to, from).unwrap_or(path),
            Op::Exchange { a, b } => path = moved(&path, a, b).or_else(|| moved(&path, b, a)).unwrap_or(path),
            _ => {}
        }
    }
    entries
}

/// The rest of `path`, if it is `top` or lies below it.
fn below<'a>(path: &'a [u8], top: &BucketPath) -> Option<&'a [u8]> {
    path.strip_prefix(top.as_bytes()).filter(|rest| matches!(rest.first(), None | Some(b'/')))
}

fn moved(path: &[u8], from: &BucketPath, to: &BucketPath) -> Option<Vec<u8>> {
    Some([to.as_bytes(), below(path, from)?].concat())
}

fn entry(change: &Change, put: &Put) -> Option<LedgerEntry> {
    let mark = match (&change.op, change.cause) {
        (Op::Accept(_), _) => Mark::Accepted,
        (_, Cause::Foreign) => Mark::Foreign,
        (_, Cause::Recovered) => Mark::Recovered,
        _ => Mark::None,
    };

    let entry = LedgerEntry { mode: put.mode, mtime_ns: put.mtime_ns, mark, ..LedgerEntry::default() };
    Some(match &put.content {
        Content::File { size, hashes } => LedgerEntry { size: *size, hashes: Some((*hashes)?), ..entry },
        Content::Symlink { target } => LedgerEntry { target: Some(blake3::hash(target).into()), ..entry },
    })
}
