//! Returns a bucket to its last snapshot after a rescue or a takeover, because the last recorded tree may never have existed.
//!
//! The new home states the changes that lead back, and its copy then follows them like any others. So this needs no key of an
//! encrypted bucket, can be repeated after a crash, and is over before a program can write. Later saves remain as versions.

use super::Copier;
use crate::downloads::holdings::is_key_file;
use std::collections::{BTreeMap, HashSet};
use std::ops::ControlFlow;
use wizefs_api as api;
use wizefs_api::error::{Result, listed};
use wizefs_api::name::BucketName;
use wizefs_api::warning::{self, Warning};
use wizefs_ledger::{Bucket, BucketKind, Cause, Entry, FileOp, Order, Past, Put, TreePath};
use wizefs_storage::buckets::follower;
use wizefs_storage::buckets::rights::RightsAt;
use wizefs_storage::chain::notary::Notary;
use wizefs_storage::exclusions::Exclusions;
use wizefs_storage::history::mass_changes;
use wizefs_storage::snapshots::{Record, Snapshot, Snapshots};

const CHANGES_AT_ONCE: usize = 4096;
const SHORT_STEP_US: u64 = 300 * 1_000_000;

/// The size and the BLAKE3 of a stored content.
type Stored = (u64, [u8; 32]);

/// Paths for a warning. That is saved in the root, so it only counts those of an encrypted bucket.
pub(super) fn named(bucket: &Bucket, paths: &[String]) -> String {
    if bucket.record.kind == BucketKind::Sealed { format!("encrypted paths ({})", paths.len()) } else { listed(paths) }
}

/// A path at which a snapshot and the present tree differ.
struct Difference {
    path: TreePath,
    then: Option<Entry>,
    now: Option<Entry>,
}

/// A snapshot to which this machine can return.
struct Choice {
    snapshot: Snapshot,
    differences: Vec<Difference>,
    /// The files for which an earlier snapshot may be better. The top folder stands for the manifest.
    flaws: Vec<TreePath>,
}

struct Rollback<'a> {
    copier: &'a Copier,
    bucket: &'a Bucket,
    snapshots: Snapshots<'a>,
    past: Past,
    /// Whether the present files are here, as after a takeover. A rescue has only the packs so far.
    has_files: bool,
    /// The paths whose present contents have not arrived.
    lacking: Vec<TreePath>,
}

impl Copier {
    /// Return to the last snapshot that is complete here, if programs have changed anything since. Returns what the user must know.
    pub(super) fn roll_back(&self, name: &BucketName, bucket: &Bucket, has_files: bool) -> Result<Vec<Warning>> {
        let snapshots = Snapshots::of(&self.ledger, &bucket.id);
        let Some(latest) = snapshots.latest()? else { return Ok(Vec::new()) };
        if !self.can_state(bucket, has_files) {
            return self
                .buckets
                .advise_rollback(name, &bucket.id, "only if the other machines are lost too")
                .map(Vec::from_iter);
        }
        self.chain.seal()?;

        let past = self.readers.past_of(&bucket.id)?;
        let mut rollback = Rollback { copier: self, bucket, snapshots, past, has_files, lacking: Vec::new() };
        rollback.lacking = rollback.find_lacking()?;
        if rollback.lacking.is_empty() && snapshots.ends_with_handover()? {
            return Ok(Vec::new());
        }

        let _protection = self.repositories.protect(&bucket.id);
        let mut warnings: Vec<Warning> = Vec::new();
        if let Some(Choice { snapshot, differences, .. }) = rollback.choose()? {
            if !differences.is_empty() {
                warnings.push(rollback.run(name, &snapshot, &differences)?);
            }
            let unsure: Vec<String> =
                snapshots.unsure_paths(&snapshot)?.iter().map(|path| format!("{name}/{path}")).collect();
            if !unsure.is_empty() {
                let paths = named(bucket, &unsure);
                warnings.push(warning::not_in_snapshot(&paths));
            }
        } else if !snapshots.has_only_commands(latest.index..u64::MAX)? {
            warnings.push(warning::no_recent_snapshot(name, &wizefs_api::clock::timestamp(latest.time_us)));
        }
        Ok(warnings)
    }

    /// State changes of a bucket that is still a copy, and make them final.
    pub(super) fn restate(&self, name: &BucketName, bucket: &Bucket, changes: Vec<(Cause, FileOp)>) -> Result<()> {
        mass_changes::exempting(&self.history, name, || {
            for some in changes.chunks(CHANGES_AT_ONCE) {
                let last = self.last_number(&bucket.id)?;
                Notary::restate(&self.ledger, &bucket.id, last, some)?;
                self.chain.seal()?;
            }
            Ok(())
        })
    }

    /// State that the present tree is that of a snapshot, with its manifest.
    pub(super) fn repeat(&self, bucket: &Bucket, snapshot: &Snapshot) -> Result<()> {
        let change = self.last_number(&bucket.id)?;
        let origin = Some(Snapshots::of(&self.ledger, &bucket.id).origin_of(snapshot));
        let (gaps, quiet, long) = Default::default();
        let record = Record { change, since: change, gaps, quiet, long, partial: 0, origin, ..snapshot.record.clone() };

        record.state(&self.ledger, &bucket.id, api::now_us(), &[])?;
        self.chain.seal()
    }

    /// The change that makes a path what an entry says, with this mode.
    pub(super) fn change_to(&self, path: &TreePath, entry: &Entry, mode: u32) -> (Cause, FileOp) {
        let path = path.clone();
        let mode = self.buckets.mode_to_give(entry, mode);
        let (Some(leaf), Some(stated)) = (entry.leaf(), self.buckets.attributes_to_give(entry)) else {
            return (Cause::Recovered, FileOp::Mkdir { path, mode });
        };

        let cause = if leaf.cause == Cause::Foreign { Cause::Foreign } else { Cause::Recovered };
        let wizefs_fs::Attributes { uid, gid, mtime_ns, .. } = stated;
        let put = Put { path, content: leaf.content.clone(), mode, uid, gid, mtime_ns, evidence: leaf.evidence };
        (cause, FileOp::Put(put))
    }
}

impl Rollback<'_> {
    fn is_kept(&self, (size, blake3): Stored) -> Result<bool> {
        Ok(size == 0 || self.copier.repositories.is_kept(&self.bucket.id, size, &blake3)?)
    }

    /// The time of the newest content that has arrived here. A copy may have been off for days.
    fn newest_arrival_us(&self) -> Result<u64> {
        let mut time_us = 0;
        self.snapshots.each_change(0..u64::MAX, Order::NewestFirst, &mut |change, logged, _| {
            if let FileOp::Put(put) = &change.op
                && let Some((size @ 1.., Some(blake3))) = put.content.file()
                && self.is_kept((size, blake3))?
            {
                time_us = logged.time_us;
                return Ok(ControlFlow::Break(()));
            }
            Ok(ControlFlow::Continue(()))
        })?;
        Ok(time_us)
    }

    fn find_lacking(&self) -> Result<Vec<TreePath>> {
        let ledger = &self.copier.ledger;
        if self.has_files {
            let marked = follower::all_to_do(ledger, &self.bucket.id, usize::MAX, |_| true)?;
            return Ok(marked.into_iter().map(|(path, _)| path).filter(|path| !path.is_root()).collect());
        }

        let mut lacking = Vec::new();
        let walked = self.past.walk(ledger, self.past.end(), &TreePath::root(), &mut |path, entry| {
            // `flaws` asks again, and returns the error.
            if entry.hashed().is_some_and(|content| !self.is_kept(content).unwrap_or(false)) {
                lacking.push((path.clone(), entry.clone()));
            }
            ControlFlow::Continue(())
        });
        walked?;
        let included = Exclusions::of(&self.copier.buckets, &self.bucket.id)?.included(&self.copier.chain, lacking)?;
        Ok(included.into_iter().map(|(path, _)| path).collect())
    }

    /// The newest recent snapshot to which this machine can return. An earlier one undoes more, so it must have a file that this lacks.
    fn choose(&self) -> Result<Option<Choice>> {
        if self.copier.repositories.mode(&self.bucket.id) == api::VersionsMode::Off {
            return Ok(None);
        }
        let arrival_us = self.newest_arrival_us()?;

        let mut best: Option<Choice> = None;
        let mut end = u64::MAX;
        while let Some(snapshot) = self.snapshots.before(end)? {
            end = snapshot.index;
            if best.as_ref().is_some_and(|best| best.flaws.is_empty())
                || !self.snapshots.is_recent(&snapshot, arrival_us)?
            {
                break;
            }
            if self.snapshots.has_work_of_other_home(&snapshot)? {
                break;
            }
            let flaws = self.flaws(&snapshot)?;
            if let Some(best) = &best
                && (flaws.len() >= best.flaws.len() || !self.is_better(&snapshot, best)?)
            {
                continue;
            }

            let is_present = self.snapshots.has_only_commands(snapshot.index..u64::MAX)?;
            let differences = if is_present { Vec::new() } else { self.differences(&snapshot)? };
            if self.can_undo(&differences)? {
                best = Some(Choice { snapshot, differences, flaws });
            }
        }
        Ok(best)
    }

    /// Whether the content that a snapshot has at a path is here. `None` if it has none.
    fn has_content(&self, snapshot: &Snapshot, path: &TreePath) -> Result<Option<bool>> {
        let content = if path.is_root() {
            snapshot.record.head().map(|head| (head.size, head.blake3))
        } else {
            let entry = self.past.entry(&self.copier.ledger, snapshot.index, path)?;
            entry.and_then(|entry| entry.hashed())
        };
        content.map(|content| self.is_kept(content)).transpose()
    }

    fn flaws(&self, snapshot: &Snapshot) -> Result<Vec<TreePath>> {
        let mut flaws = Vec::new();
        if snapshot.record.may_be_skipped() {
            flaws = self.snapshots.unsure_paths(snapshot)?;
        }
        for path in self.lacking.iter().chain(&self.has_files.then(TreePath::root)) {
            if self.has_content(snapshot, path)? == Some(false) {
                flaws.push(path.clone());
            }
        }
        Ok(flaws)
    }

    /// Whether an earlier snapshot is worth the work that it undoes.
    fn is_better(&self, earlier: &Snapshot, later: &Choice) -> Result<bool> {
        for path in &later.flaws {
            if self.has_content(earlier, path)? == Some(true) {
                return Ok(true);
            }
        }
        // A repository is broken without its new objects, too. If they were on their way, that justifies a short step back.
        Ok(self.has_files
            && !later.snapshot.record.may_be_skipped()
            && later.snapshot.time_us.abs_diff(earlier.time_us) <= SHORT_STEP_US)
    }

    /// Whether all earlier contents are here, and no later one would be lost.
    fn can_undo(&self, differences: &[Difference]) -> Result<bool> {
        let mut wanted: HashSet<Stored> = HashSet::new();
        let mut replaced: HashSet<Stored> = HashSet::new();
        for Difference { path, then, now } in differences {
            wanted.extend(then.as_ref().and_then(Entry::hashed));
            if self.has_files && self.lacking.binary_search(path).is_err() {
                replaced.extend(now.as_ref().and_then(Entry::hashed));
            }
        }

        // Such a bucket keeps a content when its file is replaced.
        let keeps_replaced = self.copier.repositories.mode(&self.bucket.id) == api::VersionsMode::On;
        let at_risk = replaced.difference(&wanted).filter(|_| !keeps_replaced);
        for content in wanted.difference(&replaced).chain(at_risk) {
            if !self.is_kept(*content)? {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Each folder comes before what is in it.
    fn differences(&self, snapshot: &Snapshot) -> Result<Vec<Difference>> {
        let mut differences = Vec::new();
        let exclusions = Exclusions::of(&self.copier.buckets, &self.bucket.id)?;
        let mut folders = vec![(TreePath::root(), [Some(self.bucket.id); 2])];

        while let Some((folder, ids)) = folders.pop() {
            let mut entries: BTreeMap<Vec<u8>, [Option<Entry>; 2]> = BTreeMap::new();
            for (side, end) in [snapshot.index, self.past.end()].into_iter().enumerate() {
                let Some(id) = &ids[side] else { continue };
                let children = self.past.children(&self.copier.ledger, end, id, b"", usize::MAX);
                for (name, entry) in children? {
                    entries.entry(name).or_default()[side] = Some(entry);
                }
            }

            for (name, [then, now]) in entries {
                let Some(path) = folder.join(&name).filter(|path| !is_key_file(self.bucket, path)) else { continue };
                if let Some(entry) = then.as_ref().or(now.as_ref())
                    && exclusions.covers_entry(&self.copier.chain, path.as_bytes(), entry)?
                {
                    continue;
                }
                let ids = [&then, &now].map(|entry| entry.as_ref().and_then(Entry::directory_id));
                if ids != [None; 2] {
                    folders.push((path.clone(), ids));
                }

                let state = |entry: &Entry| (entry.is_directory(), entry.content_txid());
                // A file that the snapshot could not capture keeps its later content.
                let is_uncaptured =
                    then.as_ref().and_then(Entry::leaf).is_some_and(|it| matches!(it.content.file(), Some((_, None))));
                if then.as_ref().map(state) != now.as_ref().map(state) && !is_uncaptured {
                    differences.push(Difference { path, then, now });
                }
            }
        }
        Ok(differences)
    }

    fn run(&self, name: &BucketName, snapshot: &Snapshot, differences: &[Difference]) -> Result<Warning> {
        let paths: Vec<String> = differences.iter().map(|difference| format!("{name}/{}", difference.path)).collect();
        let block = self.copier.chain.height();
        let time = wizefs_api::clock::timestamp(snapshot.time_us);
        let described = self.snapshots.describe(&self.copier.buckets, name, snapshot)?;
        let warning = warning::back_at_snapshot(name, &time, &described.short(), block, &named(self.bucket, &paths));
        self.undo(name, snapshot, differences, &warning.message)?;
        self.copier.repeat(self.bucket, snapshot)?;
        Ok(warning)
    }

    /// Give these paths what a snapshot has, and report that with `warning`.
    fn undo(&self, name: &BucketName, snapshot: &Snapshot, differences: &[Difference], warning: &str) -> Result<()> {
        let mut changes: Vec<(Cause, FileOp)> = Vec::new();
        for Difference { path, then, now } in differences.iter().rev() {
            let path = path.clone();
            match now {
                Some(now) if then.as_ref().is_some_and(|then| then.is_directory() == now.is_directory()) => {}
                Some(now) if now.is_directory() => changes.push((Cause::Recovered, FileOp::Rmdir { path })),
                Some(_) => changes.push((Cause::Recovered, FileOp::Remove { path })),
                None => {}
            }
        }

        let rights = RightsAt::new(&self.copier.buckets, &self.past, snapshot.index + 1)?;
        for Difference { path, then, .. } in differences {
            if let Some(entry) = then {
                let mode = match entry.mode() {
                    Some(mode) => mode,
                    None => rights.of(&self.copier.buckets, path, entry, None)?.metadata.mode,
                };
                changes.push(self.copier.change_to(path, entry, mode));
            }
        }

        // After a crash, the next attempt would find no difference to name.
        self.copier.buckets.report_recovery(name, warning)?;

        self.copier.restate(name, self.bucket, changes)?;
        self.copier.versions.keep_undone(&self.bucket.id, snapshot.index..self.copier.ledger.size())
    }
}
