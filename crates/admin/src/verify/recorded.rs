//! What the ledger says of the content of a file, and whether a symbolic link agrees with it.

use super::Verdict;
use wizefs_api as api;
use wizefs_fs::Found;
use wizefs_ledger::{Cause, Content, Leaf};

/// The content in a form that people can compare.
pub(super) fn expectation(leaf: &Leaf) -> Option<String> {
    match &leaf.content {
        Content::Symlink { target } => Some(String::from_utf8_lossy(target).into_owned()),
        content => content.file().and_then(|(_, blake3)| blake3).map(|blake3| api::hex(&blake3)),
    }
}

/// Compare the target of a symbolic link.
pub(super) fn symlink(leaf: &Leaf, found: &Found) -> Verdict {
    let there = found.target.as_deref().unwrap_or_default();
    match &leaf.content {
        Content::Symlink { target } if target == there => {
            if leaf.cause == Cause::Foreign {
                Verdict::Foreign
            } else {
                Verdict::Ok
            }
        }
        Content::Symlink { target } => Verdict::Damaged {
            fields: vec!["target"],
            expected: String::from_utf8_lossy(target).into_owned(),
            found: String::from_utf8_lossy(there).into_owned(),
            ranges: Vec::new(),
        },
        Content::File { .. } => Verdict::Damaged {
            fields: vec!["kind"],
            expected: "file".to_owned(),
            found: "symlink".to_owned(),
            ranges: Vec::new(),
        },
    }
}
