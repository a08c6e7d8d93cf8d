//! `repair`: finds what is damaged, and replaces it with the recorded content from the packs or from other nodes.

use super::changes::differences;
use super::databases::{self, Damaged};
use super::remedy::{Remedy, remedy};
use super::{Check, Verdict, Verifier};
use std::collections::BTreeSet;
use wizefs_api::error::{Error, Kind, Result, listed};
use wizefs_api::name::{BucketName, bucket_path};
use wizefs_api::{self as api, Difference, Finding};
use wizefs_fs::{AnyBucket, BucketPath};
use wizefs_storage::buckets::open_bucket::OpenBucket;
use wizefs_storage::buckets::replaced::Replaced;
use wizefs_storage::repositories::unwatched;

/// Compare a path with the ledger, and replace damaged and missing files. New files stay, and so do foreign ones that programs have written. What is replaced becomes a version,
/// or else stays below `ROOT/replaced`. A file that fails keeps no other from its repair.
///
/// # Errors
/// As [`super::run`]; [`Kind::Unsupported`] if a node that is alone does not keep a content; [`Kind::Unreachable`].
pub fn repair(verifier: &Verifier, name: &BucketName, path: &BucketPath) -> Result<api::Repaired> {
    let _marked = wizefs_storage::chain::attribution::repairing().act();
    verifier.buckets.accept_recreated_backing(name)?;
    let bucket = verifier.buckets.stored_bucket(name)?;
    let is_copy = verifier.catalog.is_copy(&bucket.id)?;
    let replaced = Replaced::new(&verifier.buckets, name)?;
    // The check itself has a copy replace all that differs.
    let stored = bucket.fs()?.stored();
    if !is_copy && stored.unsettled() > 0 {
        // The last writes to a damaged file must be a version before it is replaced.
        wizefs_storage::buckets::waiting::record(&verifier.buckets, name)?;
    }
    let mut found = differences(verifier, name, path, &mut |finding| match is_copy {
        true => replaced.save(&stored, &bucket.stored_path(&bucket_path(&finding.path.bytes())?)?),
        false => Ok(()),
    })?;
    let links = if is_copy { Vec::new() } else { other_names(&bucket, &found)? };
    let is_file_named = found.iter().any(|finding| finding.path == path.into());
    for link in &links {
        found.extend(differences(verifier, name, link, &mut |_| Ok(()))?);
    }

    let fetched = if is_copy { verifier.copier.wait_for_copy(name, &bucket.id) } else { Ok(()) };
    let mut failures: Vec<Error> = fetched.err().into_iter().collect();
    let mut foreign: Vec<Finding> = Vec::new();
    let mut damaged = Damaged::new();
    for finding in found {
        let at = bucket_path(&finding.path.bytes())?;
        let is_named = at == *path || (is_file_named && links.contains(&at));
        match remedy(verifier, &bucket, &at, finding.difference, is_named)? {
            Remedy::Recorded => damaged.push((at, None)),
            Remedy::LastGood(good) if !is_copy => damaged.push((at, Some(*good))),
            Remedy::LastGood(_) | Remedy::None => foreign.push(finding),
            Remedy::Refused(error) => failures.push(error),
        }
    }
    let mut aligned: Vec<api::Inexact> = Vec::new();
    if !is_copy && !damaged.is_empty() {
        // The repair takes owners and ACLs from the last snapshot.
        wizefs_storage::buckets::waiting::record(&verifier.buckets, name)?;
        aligned = databases::align(verifier, name, &mut damaged, &mut failures)?;
    }
    let mut repairs = verifier.copier.repairs(&bucket, &replaced)?;
    repairs.inexact.extend(aligned);
    let mut fetched = Vec::new();
    for (path, good) in damaged {
        if repairs.is_part_of_long_name(&path) {
            continue;
        }
        match if is_copy { Ok(()) } else { repairs.repair(&path, good) } {
            Ok(()) => fetched.push(path),
            Err(error) => failures.push(error),
        }
    }
    failures.extend(repairs.finish().err());
    failures.extend(verifier.chain.seal_or_keep().err());
    verifier.versions.drop_saved_versions(&bucket.id, &replaced);
    // The files are right now, so they can heal the packs.
    let checked = path.is_root().then(|| verifier.versions.check(name, &unwatched)).transpose();
    let versions = checked
        .map_err(|error| failures.push(error))
        .unwrap_or_default()
        .filter(|it| it.damaged > 0 || it.problem.is_some());
    if path.is_root() {
        failures.extend(verifier.copier.fetch_versions(&bucket.id).err());
    }
    let repaired = confirm(verifier, name, &fetched, &mut failures);
    let foreign = foreign.into_iter().filter(|_| !is_copy).map(|one| one.path).collect();
    let (saved, inexact) = (replaced.folder(), repairs.inexact);
    let reply = api::Repaired { v: api::V, bucket: name.clone(), repaired, saved, foreign, versions, inexact };
    incomplete(&reply, &failures).map_or(Ok(reply), Err)
}

/// Check the replaced paths again. Returns those that are right.
fn confirm(
    verifier: &Verifier,
    name: &BucketName,
    replaced: &[BucketPath],
    failures: &mut Vec<Error>,
) -> Vec<api::WirePath> {
    let mut repaired: Vec<api::WirePath> = Vec::new();
    for path in replaced {
        let own = api::WirePath::from(path);
        match differences(verifier, name, path, &mut |_| Ok(())) {
            Ok(found) if found.iter().all(|one| one.path != own || one.difference == Difference::Foreign) => {
                repaired.push(own)
            }
            Ok(_) => failures.push(Error::new(Kind::Damaged, format!("{name}/{path} still differs from the ledger"))),
            Err(error) => failures.push(error),
        }
    }
    repaired
}

/// The hard links of these files that are not among them. They share the damage, and must share the repaired file too.
fn other_names(bucket: &OpenBucket, found: &[Finding]) -> Result<Vec<BucketPath>> {
    let AnyBucket::Loopback(stored) = bucket.fs()?.stored() else { return Ok(Vec::new()) };
    let mut known: BTreeSet<BucketPath> = BTreeSet::new();
    let mut links: BTreeSet<BucketPath> = BTreeSet::new();

    for finding in found {
        let path = bucket_path(&finding.path.bytes())?;
        // A missing file has no links.
        if let Ok((inode, 2..)) = stored.inode_at(&bucket.stored_path(&path)?) {
            let names = stored.paths_of(inode, usize::MAX)?;
            links.extend(names.iter().map(|name| bucket.opened_path(name)));
        }
        known.insert(path);
    }
    Ok(links.difference(&known).cloned().collect())
}

/// The error of a repair with failures. It has the kind of the first, and also says what was done.
fn incomplete(reply: &api::Repaired, failures: &[Error]) -> Option<Error> {
    let first = failures.first()?.clone();
    let reasons: Vec<String> = failures.iter().map(|error| error.message.clone()).collect();
    let mut parts = vec![listed(&reasons)];
    if !reply.repaired.is_empty() {
        parts.push(format!("others that were repaired: {}", reply.repaired.len()));
    }
    parts.extend(reply.saved.as_ref().map(|folder| format!("the replaced bytes are saved in {folder}")));
    Some(Error { message: parts.join("; "), ..first })
}

impl Check<'_> {
    /// Judge a difference in a copy of another node's bucket: a path that is not updated yet is not damaged.
    pub(super) fn in_copy(&mut self, path: &BucketPath, verdict: Verdict, was_awaited: bool) -> Result<Verdict> {
        if matches!(verdict, Verdict::Ok | Verdict::Pending) {
            return Ok(verdict);
        }
        if !self.verifier.downloads.is_awaited(&self.bucket.id, path)? {
            // It may have arrived after it was compared.
            return Ok(if was_awaited { Verdict::Pending } else { verdict });
        }
        if self.stuck.is_none() {
            let lacks = |why: String| format!("the copy of {} lacks changes: {why}", self.bucket.name);
            let why = self.verifier.local_copies.obstacle(&self.bucket.id, path)?;
            self.stuck = why.map(|why| Error::new(Kind::Failed, lacks(why)).without_hint());
        }
        Ok(Verdict::Pending)
    }
}
