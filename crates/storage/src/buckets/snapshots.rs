//! Snapshots for `sync`, `status` and the list of problems.

use super::{Record, Snapshot, Snapshots};
use crate::api::{self, BucketStatus, VersionsMode};
use crate::clock::MINUTE;
use crate::error::Result;
use crate::name::{BucketKind, BucketName, bucket_path};
use crate::node::Node;
use crate::node::buckets::conf::bucket_id;
use crate::node::copies::Copies;
use crate::node::versions::Versions;
use crate::problem::Action;
use crate::problem::{Code, Problem};
use crate::registry::BucketConf;
use std::ops::ControlFlow;
use wizefs_ledger::{Order, TreePath};

impl Snapshots<'_> {
    /// The stored paths of the files that a snapshot could not capture.
    pub(in crate::node) fn unsure_paths(&self, snapshot: &Snapshot) -> Result<Vec<TreePath>> {
        let mut paths: Vec<TreePath> = Vec::new();
        let Some(first) = snapshot.record.unsure.iter().min() else { return Ok(paths) };

        self.each_change(0..snapshot.index, Order::NewestFirst, &mut |change, _, _| {
            if snapshot.record.unsure.contains(&change.change) {
                paths.push(change.op.paths().0.clone());
            }
            Ok(if change.change > *first { ControlFlow::Continue(()) } else { ControlFlow::Break(()) })
        })?;
        Ok(paths)
    }

    pub(crate) fn describe(&self, name: &BucketName, snapshot: &Snapshot) -> Result<api::Snapshot> {
        let mut unsure: Vec<api::WirePath> = Vec::new();
        for stored in self.unsure_paths(snapshot)? {
            let mut path = bucket_path(stored.as_bytes())?;
            if let Some(open) = self.node.open_bucket(&self.bucket) {
                path = open.opened_path(&path);
            }
            unsure.push((&path).into());
        }

        Ok(api::Snapshot {
            bucket: name.clone(),
            at: snapshot.txid.to_string(),
            time: api::time_of(snapshot.time_us),
            unsure,
            lacks_metadata: self.lacks_metadata(snapshot)?,
        })
    }

    /// An archive has no owners, ACLs or hard links, so its snapshots have no manifest.
    pub(in crate::node) fn is_archive(&self) -> Result<bool> {
        let bucket = self.node.ledger.bucket(&self.bucket)?;
        let is_folder = |kind| matches!(kind, wizefs_ledger::BucketKind::Loopback | wizefs_ledger::BucketKind::Sealed);
        Ok(bucket.is_some_and(|bucket| !is_folder(bucket.record.kind)))
    }

    /// Whether the packs had no room for the manifest of a snapshot.
    fn lacks_metadata(&self, snapshot: &Snapshot) -> Result<bool> {
        Ok(snapshot.record.manifest.is_none() && !self.is_archive()?)
    }

    /// Whether the manifest of the last snapshot is no longer kept.
    pub(in crate::node) fn has_lost_manifest(&self) -> Result<bool> {
        let Some(head) = self.latest()?.and_then(|snapshot| snapshot.record.head()) else { return Ok(false) };
        let versions = Versions::of(self.node);
        if versions.mode(&self.bucket) == VersionsMode::Off {
            return Ok(false);
        }
        Ok(!versions.is_kept(&self.bucket, head.size, &head.blake3)?)
    }

    /// Whether the bucket should have snapshots, and its last one is outdated or lacks its manifest.
    pub(in crate::node) fn are_behind(&self) -> Result<bool> {
        let mut has_changed = crate::node::past::has_pending(self.node, &self.bucket);
        let mut start = 0;
        if let Some(latest) = self.latest()? {
            has_changed |= self.lacks_metadata(&latest)?;
            start = latest.index;
        }

        self.each_change(start..u64::MAX, Order::NewestFirst, &mut |_, _, _| {
            has_changed = true;
            Ok(ControlFlow::Break(()))
        })?;
        Ok(has_changed && Versions::of(self.node).mode(&self.bucket) != VersionsMode::Off)
    }
}

fn names(node: &Node, only: Option<&BucketName>) -> Vec<BucketName> {
    only.map_or_else(|| node.bucket_names(), |name| vec![name.clone()])
}

fn is_changed_here(node: &Node, conf: &BucketConf) -> Result<bool> {
    Ok(conf.kind()? != BucketKind::Zip && !Copies::of(node).follows(conf)?)
}

/// Take a snapshot whose manifest reuses no earlier page, and make it final.
pub(crate) fn replace_manifest(node: &Node, name: &BucketName) -> Result<()> {
    if is_changed_here(node, &node.conf(name)?)? {
        node.bucket(name)?.fs()?.request_full_snapshot();
        node.sync(Some(name), false)?;
    }
    Ok(())
}

/// Let the next sync of one bucket, or of all, take a snapshot even if only commands have made changes. Returns the buckets that
/// cannot take one, for example because they are locked.
pub(crate) fn request(node: &Node, only: Option<&BucketName>) -> Vec<BucketName> {
    let request = |name: &BucketName| -> Result<()> {
        let conf = node.conf(name)?;
        if !is_changed_here(node, &conf)? {
            return Ok(());
        }

        let snapshots = Snapshots::of(node, &bucket_id(&conf)?);
        if snapshots.has_lost_manifest()? {
            node.bucket(name)?.fs()?.request_full_snapshot();
        } else if snapshots.are_behind()? {
            node.bucket(name)?.fs()?.request_snapshot();
        }
        Ok(())
    };

    let mut failed: Vec<BucketName> = Vec::new();
    for name in names(node, only) {
        if let Err(error) = request(&name) {
            tracing::debug!(bucket = %name, %error, "no snapshot is requested");
            failed.push(name);
        }
    }
    failed
}

/// The last snapshot before a position in the log, of one bucket or of all that take them.
pub(crate) fn latest_of(node: &Node, only: Option<&BucketName>, end: u64) -> Result<Vec<api::Snapshot>> {
    let mut found = Vec::new();
    for name in names(node, only) {
        // The bucket has just been deleted, or is broken, which is a problem of its own.
        let Ok(id) = node.conf(&name).and_then(|conf| bucket_id(&conf)) else { continue };
        let snapshots = Snapshots::of(node, &id);
        if let Some(snapshot) = snapshots.before(end)?
            && Versions::of(node).mode(&id) != VersionsMode::Off
        {
            found.push(snapshots.describe(&name, &snapshot)?);
        }
    }
    Ok(found)
}

/// The large files of a bucket whose hashes delay its later changes.
pub(crate) fn delaying_files(node: &Node, name: &BucketName) -> Result<Vec<api::WirePath>> {
    let open = node.open.lock().get(name).cloned();
    let Some(bucket) = open else { return Ok(Vec::new()) };
    let Some(fs) = bucket.fs_at_once() else { return Ok(Vec::new()) };

    let stored = fs.delaying_files()?;
    Ok(stored.iter().map(|path| (&bucket.opened_path(path)).into()).collect())
}

/// Report a bucket of this node whose snapshots are missing or incomplete.
pub(crate) fn inspect(node: &Node, bucket: &BucketStatus) -> Result<Option<Problem>> {
    let name = &bucket.origin;
    let has_versions = bucket.versions.as_ref().is_some_and(|versions| versions.mode != VersionsMode::Off);
    if !has_versions || bucket.home.is_some() {
        return Ok(None);
    }

    let incomplete = |message: String, remedy: &str| Problem::new(Code::SNAPSHOT_INCOMPLETE, name, message, remedy);
    let problem = if !Record::are_allowed(&node.ledger) {
        incomplete(
            format!("{name} gets no snapshots, because the chain has older rules"),
            "update wizefs on all machines",
        )
    } else if let Some(snapshot) = &bucket.snapshot
        && let Some(mut flaw) = snapshot.flaw()
    {
        // Problems are saved in the root and sent to `notify`, so they must not have decrypted names.
        if !snapshot.unsure.is_empty() && node.is_encrypted(&bucket_id(&node.conf(name)?)?)? {
            flaw = format!("the last snapshot of {name} could not capture encrypted files ({})", snapshot.unsure.len());
        }
        if snapshot.unsure.is_empty() {
            incomplete(flaw, "free some space on the disk of the root folder")
        } else {
            let sync = Action::Sync { bucket: name.clone() };
            let remedy = format!("{sync} retries; if that fails, restart the programs that have these files open");
            incomplete(flaw, &remedy).offering([sync])
        }
    } else {
        return Ok(None);
    };
    Ok(Some(problem.after(MINUTE)))
}
