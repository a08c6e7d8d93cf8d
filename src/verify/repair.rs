//! `repair`: finds what is damaged, and replaces it with the recorded content from other nodes.

use super::{Check, Tell, Verdict, run};
use crate::api::{self, VerifyLine};
use crate::error::{Error, Kind, Result};
use crate::name::BucketName;
use crate::node::Node;
use crate::node::copies::Copies;
use std::ops::ControlFlow;
use wizefs_fs::BucketPath;

/// Compare a path with the ledger, and fetch damaged and missing files from other nodes. Foreign files stay.
///
/// # Errors
/// As [`run`]; [`Kind::Unsupported`] on a node that is alone; [`Kind::Unreachable`].
pub fn repair(node: &Node, name: &BucketName, path: &BucketPath) -> Result<api::Repaired> {
    let bucket = node.stored_bucket(name)?;
    let damaged = find(node, name, path)?;
    if Copies::of(node).is_copy(&bucket.id)? {
        // The check has marked them.
        Copies::of(node).wait_for_copy(name, &bucket.id)?;
    } else {
        for path in &damaged {
            Copies::of(node).fetch_recorded(&bucket, path)?;
        }
    }
    for path in &damaged {
        if !find(node, name, path)?.is_empty() {
            return Err(Error::new(Kind::Damaged, format!("{name}/{path} still differs from the ledger")));
        }
    }
    let repaired = damaged.iter().map(api::WirePath::from).collect();
    Ok(api::Repaired { v: api::V, bucket: name.clone(), repaired })
}

impl Check<'_> {
    /// Judge a difference in a copy of another node's bucket: a path that is not updated yet is not damaged.
    pub(super) fn in_copy(&self, path: &BucketPath, verdict: Verdict) -> Result<Verdict> {
        let differs = !matches!(verdict, Verdict::Ok | Verdict::Pending);
        Ok(if differs && Copies::of(self.node).is_awaited(&self.bucket.id, path)? { Verdict::Pending } else { verdict })
    }
}

/// Find the damaged and missing paths.
fn find(node: &Node, name: &BucketName, path: &BucketPath) -> Result<Vec<BucketPath>> {
    let (mut damaged, mut malformed) = (Vec::new(), None);
    run(node, Some((name, path)), Tell::default(), &mut |line| {
        if let VerifyLine::Damaged(found) | VerifyLine::Missing(found) = line {
            match BucketPath::new(found.path.bytes()) {
                Ok(path) => damaged.push(path),
                Err(error) => malformed = Some(Error::new(Kind::BadPath, error.to_string())),
            }
        }
        if node.is_stopping() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    })?;
    malformed.map_or(Ok(damaged), Err)
}
