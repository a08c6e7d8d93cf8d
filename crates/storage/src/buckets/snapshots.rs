//! Snapshots for `sync`, `status` and the list of problems.

mod position;

use super::OpenBuckets;
use crate::catalog::Catalog;
use crate::catalog::conf::bucket_id;
use crate::repositories::Repositories;
use crate::snapshots::{Record, Snapshot, Snapshots};
use std::ops::ControlFlow;
use wizefs_api::clock::MINUTE;
use wizefs_api::error::Result;
use wizefs_api::name::{BucketKind, BucketName, bucket_path};
use wizefs_api::problem::{Action, Code, Problem};
use wizefs_api::{self as api, BucketStatus, VersionsMode};
use wizefs_datadir::registry::BucketConf;
use wizefs_ledger::{Order, TreePath};

impl Snapshots<'_> {
    /// The stored paths of the files that a snapshot could not capture.
    pub fn unsure_paths(&self, snapshot: &Snapshot) -> Result<Vec<TreePath>> {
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

    pub fn describe(&self, buckets: &OpenBuckets, name: &BucketName, snapshot: &Snapshot) -> Result<api::Snapshot> {
        let mut unsure: Vec<api::WirePath> = Vec::new();
        for stored in self.unsure_paths(snapshot)? {
            let mut path = bucket_path(stored.as_bytes())?;
            if let Some(open) = buckets.open_bucket(&self.bucket) {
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
    pub fn is_archive(&self) -> Result<bool> {
        let bucket = self.own_ledger.bucket(&self.bucket)?;
        let is_folder = |kind| matches!(kind, wizefs_ledger::BucketKind::Loopback | wizefs_ledger::BucketKind::Sealed);
        Ok(bucket.is_some_and(|bucket| !is_folder(bucket.record.kind)))
    }

    /// Whether the packs had no room for the manifest of a snapshot.
    fn lacks_metadata(&self, snapshot: &Snapshot) -> Result<bool> {
        Ok(snapshot.record.manifest.is_none() && !self.is_archive()?)
    }

    /// Whether the manifest of the last snapshot is no longer kept.
    fn has_lost_manifest(&self, repositories: &Repositories) -> Result<bool> {
        let Some(head) = self.latest()?.and_then(|snapshot| snapshot.record.head()) else { return Ok(false) };
        if repositories.mode(&self.bucket) == VersionsMode::Off {
            return Ok(false);
        }
        Ok(!repositories.is_kept(&self.bucket, head.size, &head.blake3)?)
    }

    /// Whether the bucket should have snapshots, and its last one is outdated or lacks its manifest.
    pub(crate) fn are_behind(&self, repositories: &Repositories) -> Result<bool> {
        let mut has_changed = crate::chain::has_pending(self.own_ledger, &self.bucket);
        let mut start = 0;
        if let Some(latest) = self.latest()? {
            has_changed |= self.lacks_metadata(&latest)?;
            start = latest.index;
        }

        self.each_change(start..u64::MAX, Order::NewestFirst, &mut |_, _, _| {
            has_changed = true;
            Ok(ControlFlow::Break(()))
        })?;
        Ok(has_changed && repositories.mode(&self.bucket) != VersionsMode::Off)
    }
}

fn names(catalog: &Catalog, only: Option<&BucketName>) -> Vec<BucketName> {
    only.map_or_else(|| catalog.bucket_names(), |name| vec![name.clone()])
}

pub(crate) fn is_changed_here(catalog: &Catalog, conf: &BucketConf) -> Result<bool> {
    Ok(conf.kind()? != BucketKind::Zip && !catalog.follows(conf)?)
}

/// Let the next sync of one bucket, or of all, take a snapshot even if only commands have made changes. Returns the buckets that
/// cannot take one, for example because they are locked.
pub fn request(buckets: &OpenBuckets, only: Option<&BucketName>) -> Vec<BucketName> {
    let request = |name: &BucketName| -> Result<()> {
        let conf = buckets.catalog.conf(name)?;
        if !is_changed_here(&buckets.catalog, &conf)? {
            return Ok(());
        }

        let snapshots = Snapshots::of(&buckets.ledger, &bucket_id(&conf)?);
        if snapshots.has_lost_manifest(&buckets.repositories)? {
            buckets.bucket(name)?.fs()?.request_full_snapshot();
        } else if snapshots.are_behind(&buckets.repositories)? {
            buckets.bucket(name)?.fs()?.request_snapshot();
        }
        Ok(())
    };

    let mut failed: Vec<BucketName> = Vec::new();
    for name in names(&buckets.catalog, only) {
        if let Err(error) = request(&name) {
            tracing::debug!(bucket = %name, %error, "no snapshot is requested");
            failed.push(name);
        }
    }
    failed
}

/// The last snapshot before a position in the log, of one bucket or of all that take them.
pub fn latest_of(buckets: &OpenBuckets, only: Option<&BucketName>, end: u64) -> Result<Vec<api::Snapshot>> {
    let mut found = Vec::new();
    for name in names(&buckets.catalog, only) {
        // The bucket has just been deleted, or is broken, which is a problem of its own.
        let Ok(id) = buckets.catalog.conf(&name).and_then(|conf| bucket_id(&conf)) else { continue };
        let snapshots = Snapshots::of(&buckets.ledger, &id);
        if let Some(snapshot) = snapshots.before(end)?
            && buckets.repositories.mode(&id) != VersionsMode::Off
        {
            found.push(snapshots.describe(buckets, &name, &snapshot)?);
        }
    }
    Ok(found)
}

/// The large files of a bucket whose hashes delay its later changes.
pub fn delaying_files(buckets: &OpenBuckets, name: &BucketName) -> Result<Vec<api::WirePath>> {
    let open = buckets.open.lock().get(name).cloned();
    let Some(bucket) = open else { return Ok(Vec::new()) };
    let Some(fs) = bucket.fs_at_once() else { return Ok(Vec::new()) };

    let stored = fs.delaying_files()?;
    Ok(stored.iter().map(|path| (&bucket.opened_path(path)).into()).collect())
}

/// Report a bucket of this node whose snapshots are missing or incomplete.
pub fn inspect(buckets: &OpenBuckets, bucket: &BucketStatus) -> Result<Option<Problem>> {
    let name = &bucket.origin;
    let has_versions = bucket.versions.as_ref().is_some_and(|versions| versions.mode != VersionsMode::Off);
    if !has_versions || bucket.home.is_some() {
        return Ok(None);
    }

    let incomplete = |message: String, remedy: &str| Problem::new(Code::SNAPSHOT_INCOMPLETE, name, message, remedy);
    let problem = if !Record::are_allowed(&buckets.ledger) {
        incomplete(
            format!("{name} gets no snapshots, because the chain has older rules"),
            "update wizefs on all machines",
        )
    } else if let Some(snapshot) = &bucket.snapshot
        && let Some(mut flaw) = snapshot.flaw()
    {
        // Problems are saved in the root and sent to `notify`, so they must not have decrypted names.
        if !snapshot.unsure.is_empty() && buckets.catalog.is_encrypted(&bucket_id(&buckets.catalog.conf(name)?)?)? {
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
