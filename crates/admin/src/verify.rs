//! `verify`: compares every byte of a bucket with the ledger, and the entries of the ledger with the files.
//!
//! For each directory, the entries of the ledger and those of the backing are merged by name. A difference is checked again after
//! the ledger has caught up, because programs may be working at the same time.

mod ahead;
mod changes;
mod databases;
mod found;
pub mod from_copy;
mod kept;
mod pass;
mod recorded;
mod remedy;
mod repair;
mod resume;
pub mod scheduled;

pub use changes::{MOUNTER, accept_reviewed, look_for_changes, review};
pub use kept::begin;
pub use repair::repair;

use crate::counters::Counters;
use crate::lifecycle::Lifecycle;
use pass::Pass;
use recorded::{expectation, symlink};
use resume::Position;
use std::cell::RefCell;
use std::cmp::Ordering;
use std::ffi::OsStr;
use std::iter::Peekable;
use std::ops::ControlFlow;
use std::os::unix::ffi::OsStrExt;
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};
use std::vec::IntoIter;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_api::{self as api, VerifyLine, VerifyPath, VerifyProgress, VerifySummary};
use wizefs_fs::{AnyBucket, ArchiveCheck, BucketPath, ContentCheck, Found, FoundKind, FsError};
use wizefs_ledger::{Cause, Content, Entry, EntryNode, Leaf, Ledger};
use wizefs_replication::copier::Copier;
use wizefs_replication::downloads::Downloads;
use wizefs_replication::local_copies::LocalCopies;
use wizefs_replication::peers::Peers;
use wizefs_replication::services::Replication;
use wizefs_runner::Runner;
use wizefs_storage::buckets::OpenBuckets;
use wizefs_storage::buckets::check_times::CheckTimes;
use wizefs_storage::buckets::open_bucket::OpenBucket;
use wizefs_storage::catalog::Catalog;
use wizefs_storage::chain::Chain;
use wizefs_storage::chain::marks::is_foreign;
use wizefs_storage::exclusions::Exclusions;
use wizefs_storage::files::Files;
use wizefs_storage::folders::Folders;
use wizefs_storage::history::History;
use wizefs_storage::ledger_paths::tree_path;
use wizefs_storage::live_config::LiveConfig;
use wizefs_storage::log::Log;
use wizefs_storage::mounts::Mounts;
use wizefs_storage::services::Storage;
use wizefs_storage::versions::Versions;

/// The shortest time between two progress reports.
const PROGRESS_INTERVAL: Duration = Duration::from_millis(100);

/// Compares files and versions with the ledger, and repairs them.
pub struct Verifier {
    ledger: Arc<Ledger>,
    runner: Arc<Runner>,
    live_config: Arc<LiveConfig>,
    chain: Arc<Chain>,
    catalog: Arc<Catalog>,
    buckets: Arc<OpenBuckets>,
    check_times: Arc<CheckTimes>,
    local_copies: Arc<LocalCopies>,
    downloads: Arc<Downloads>,
    versions: Arc<Versions>,
    files: Arc<Files>,
    history: Arc<History>,
    log: Arc<Log>,
    mounts: Arc<Mounts>,
    copier: Arc<Copier>,
    counters: Arc<Counters>,
    lifecycle: Arc<Lifecycle>,
    weak: Weak<Verifier>,
}

impl Verifier {
    pub(crate) fn new(
        storage: &Storage,
        peers: &Peers,
        folders: &Folders,
        replication: &Replication,
        counters: &Arc<Counters>,
        lifecycle: &Arc<Lifecycle>,
    ) -> Arc<Verifier> {
        Arc::new_cyclic(|weak| Verifier {
            ledger: Arc::clone(&storage.ledger),
            runner: Arc::clone(&storage.runner),
            live_config: Arc::clone(&storage.live_config),
            chain: Arc::clone(&storage.chain),
            catalog: Arc::clone(&storage.catalog),
            buckets: Arc::clone(&storage.buckets),
            check_times: Arc::clone(&storage.check_times),
            local_copies: Arc::clone(&peers.local_copies),
            downloads: Arc::clone(&peers.downloads),
            versions: Arc::clone(&folders.versions),
            files: Arc::clone(&folders.files),
            history: Arc::clone(&folders.history),
            log: Arc::clone(&folders.log),
            mounts: Arc::clone(&folders.mounts),
            copier: Arc::clone(&replication.copier),
            counters: Arc::clone(counters),
            lifecycle: Arc::clone(lifecycle),
            weak: Weak::clone(weak),
        })
    }

    /// This service, for a task or thread that outlives the caller.
    fn to_arc(&self) -> Arc<Verifier> {
        self.weak.upgrade().expect("invariant: a service that is borrowed is in its Arc")
    }
}

/// What to report besides differences.
#[derive(Debug, Clone, Copy, Default, serde::Deserialize, utoipa::IntoParams)]
#[serde(default)]
pub struct Tell {
    /// Also each match.
    pub verbose: bool,
    /// Also the progress from time to time.
    pub progress: bool,
}

/// Compare all buckets, one bucket, or a path in one, and report each difference and what else is requested. The summary comes
/// last.
///
/// # Errors
/// Those that prevent the comparison, also of a part: a locked bucket, or a copy that cannot be updated. Differences are lines.
pub fn run(
    verifier: &Verifier,
    scope: Option<(&BucketName, &BucketPath)>,
    detail: Tell,
    emit: &mut dyn FnMut(&VerifyLine) -> ControlFlow<()>,
) -> Result<()> {
    let scopes = match scope {
        Some((name, path)) => vec![(name.clone(), path.clone())],
        None => verifier.catalog.bucket_names().into_iter().map(|name| (name, BucketPath::ROOT)).collect(),
    };

    let mut pass = Pass::new(verifier, detail, emit);
    for (name, path) in scopes {
        match pass.bucket(&name, &path) {
            Ok(ControlFlow::Continue(())) => {}
            Ok(ControlFlow::Break(())) => return Ok(()),
            // The others are compared all the same.
            Err(error) if scope.is_none() => pass.left_out.push(error),
            Err(error) => return Err(error),
        }
    }
    pass.finish()
}

fn place_on_disk(fs: &AnyBucket, path: &BucketPath) -> Result<BucketPath> {
    match fs {
        AnyBucket::Sealed(encrypted) => encrypted.place_on_disk(path).map_err(Error::from),
        _ => Ok(path.clone()),
    }
}

struct Check<'a> {
    verifier: &'a Verifier,
    bucket: &'a OpenBucket,
    fs: &'a AnyBucket,
    exclusions: &'a Exclusions,
    detail: Tell,
    /// When the progress was last reported.
    reported_at: &'a mut Instant,
    emit: &'a mut dyn FnMut(&VerifyLine) -> ControlFlow<()>,
    summary: &'a mut VerifySummary,
    position: Option<&'a RefCell<Position>>,
    /// Whether files are dropped from the page cache first.
    reads_disk: bool,
    /// Why a copy does not get the first path that it cannot update.
    stuck: Option<Error>,
    /// As in [`Pass`].
    keeps: bool,
}

/// The names of a folder that are still to be compared.
struct Level {
    path: BucketPath,
    recorded: Peekable<IntoIter<(Vec<u8>, Entry)>>,
    found: Peekable<IntoIter<Found>>,
    /// The next ones, with the content of those that are hashed already. The first is last.
    ahead: Vec<(Child, Option<ContentCheck>)>,
}

/// A path, and what the ledger and the backing have there.
type Child = (BucketPath, Option<Entry>, Option<Found>);

impl Level {
    fn new(path: BucketPath) -> Level {
        let (recorded, found) = (Vec::new().into_iter().peekable(), Vec::new().into_iter().peekable());
        Level { path, recorded, found, ahead: Vec::new() }
    }

    fn next(&mut self, check: &Check<'_>) -> Result<Option<(Child, Option<ContentCheck>)>> {
        let Check { fs, position, reads_disk, .. } = *check;
        if self.ahead.is_empty() {
            let mut children: Vec<Child> = Vec::new();
            while children.len() < ahead::NAMES
                && let Some(child) = self.next_child()?
            {
                let has_passed = position.is_some_and(|position| position.borrow().has_passed(&child.0));
                if !has_passed && !check.is_excluded(&child.0, child.1.as_ref(), child.2.as_ref())? {
                    children.push(child);
                }
            }
            if reads_disk {
                ahead::drop_cache(fs, &children);
            }
            let checks = ahead::check_all(fs, &self.path, &children);
            self.ahead = children.into_iter().zip(checks).rev().collect();
        }
        Ok(self.ahead.pop())
    }

    fn next_child(&mut self) -> Result<Option<Child>> {
        let order = match (self.recorded.peek(), self.found.peek()) {
            (None, None) => return Ok(None),
            (Some(_), None) => Ordering::Less,
            (None, Some(_)) => Ordering::Greater,
            (Some((name, _)), Some(there)) => name.as_slice().cmp(last_name(&there.path)),
        };
        let entry = if order == Ordering::Greater { None } else { self.recorded.next() };
        let there = if order == Ordering::Less { None } else { self.found.next() };
        let path = match (&entry, &there) {
            (_, Some(there)) => there.path.clone(),
            (Some((name, _)), None) => {
                let path = self.path.join(OsStr::from_bytes(name));
                path.map_err(|e| Error::new(Kind::LedgerDamaged, e.to_string()))?
            }
            (None, None) => return Ok(None),
        };
        Ok(Some((path, entry.map(|(_, entry)| entry), there)))
    }
}

/// The result for a path.
enum Verdict {
    Ok,
    Damaged { fields: Vec<&'static str>, expected: String, found: String, ranges: Vec<(u64, u64)> },
    Missing,
    Foreign,
    Pending,
}

impl Check<'_> {
    fn start(&mut self, path: &BucketPath) -> Result<ControlFlow<()>> {
        if path.is_root() {
            return match self.archive()? {
                ControlFlow::Continue(()) => self.directory(path),
                ended => Ok(ended),
            };
        }
        let entry = self.entry(path)?;
        let found = self.fs.inspect(path)?;
        if entry.is_none() && found.is_none() {
            let path = self.bucket.opened_path(path);
            let error = Error::new(Kind::FileMissing, format!("there is no {path} in {}", self.bucket.name));
            return Err(error.hint(format!("wizefs list {} shows the files", self.bucket.name)));
        }
        if self.is_excluded(path, entry.as_ref(), found.as_ref())? {
            let (name, path) = (&self.bucket.name, self.bucket.opened_path(path));
            let error = Error::new(Kind::Refused, format!("{name}/{path} is excluded, so it is not compared"));
            return Err(error.hint(format!("wizefs bucket exclude {name} shows the patterns")));
        }
        match self.path(path, entry, found, None)? {
            ControlFlow::Continue(true) => self.directory(path),
            ControlFlow::Continue(false) => Ok(ControlFlow::Continue(())),
            ControlFlow::Break(()) => Ok(ControlFlow::Break(())),
        }
    }

    /// Compare the archive behind the bucket, if there is one, with its hash in the table.
    fn archive(&mut self) -> Result<ControlFlow<()>> {
        for problem in self.fs.archive_problems()? {
            // Problems in the content of members appear when these are compared.
            if problem.path.is_some() {
                continue;
            }
            let (expected, found) = ("a whole zip archive".to_owned(), problem.what);
            let verdict = Verdict::Damaged { fields: vec!["archive"], expected, found, ranges: Vec::new() };
            let flow = self.report(&BucketPath::ROOT, None, verdict, true)?;
            if flow.is_break() {
                return Ok(flow);
            }
        }
        match self.fs.check_archive()? {
            None | Some(ArchiveCheck::Same) => Ok(ControlFlow::Continue(())),
            Some(ArchiveCheck::Differs { expected, found }) => {
                let (expected, found) = (api::hex(&expected), api::hex(&found));
                let verdict = Verdict::Damaged { fields: vec!["archive"], expected, found, ranges: Vec::new() };
                self.report(&BucketPath::ROOT, None, verdict, true)
            }
        }
    }

    /// What is there now decides whether the path is a folder.
    fn is_excluded(&self, path: &BucketPath, entry: Option<&Entry>, found: Option<&Found>) -> Result<bool> {
        match (entry, found.map(|found| found.kind == FoundKind::Directory)) {
            (Some(entry), is_folder) if is_folder.is_none_or(|is_folder| is_folder == entry.is_directory()) => {
                self.exclusions.covers_entry(&self.verifier.chain, path.as_bytes(), entry)
            }
            (_, is_folder) => Ok(self.exclusions.covers(path.as_bytes(), is_folder == Some(true))),
        }
    }

    fn entry(&self, path: &BucketPath) -> Result<Option<Entry>> {
        Ok(self.verifier.ledger.entry(&self.bucket.id, &tree_path(path)?)?)
    }

    /// Compare everything in the folder at `path`. Folders may be nested thousands of levels deep.
    fn directory(&mut self, path: &BucketPath) -> Result<ControlFlow<()>> {
        let (mut levels, mut next) = (Vec::new(), Some(path.clone()));
        loop {
            if let Some(path) = next.take() {
                match self.level(&path)? {
                    ControlFlow::Continue(level) => levels.push(level),
                    ControlFlow::Break(()) => return Ok(ControlFlow::Break(())),
                }
            }
            let Some(level) = levels.last_mut() else { return Ok(ControlFlow::Continue(())) };
            let Some(((path, entry, found), checked)) = level.next(self)? else {
                levels.pop();
                continue;
            };
            match self.path(&path, entry, found, checked)? {
                ControlFlow::Continue(true) => next = Some(path),
                ControlFlow::Continue(false) => {}
                ControlFlow::Break(()) => return Ok(ControlFlow::Break(())),
            }
        }
    }

    /// Both sides of the folder at `path`; `None` for a folder that cannot be read, which is reported.
    fn level(&mut self, path: &BucketPath) -> Result<ControlFlow<(), Level>> {
        let recorded = self.verifier.ledger.list(&self.bucket.id, &tree_path(path)?)?;
        let mut level = Level::new(path.clone());
        if let Some(Found { kind: FoundKind::Directory, .. }) = self.fs.inspect(path)? {
            self.recognize(path);
            match self.fs.list(path) {
                Err(error) if !path.is_root() && error.is_of_one() => {
                    return Ok(match self.closed(path, &error)? {
                        ControlFlow::Continue(()) => ControlFlow::Continue(level),
                        ControlFlow::Break(()) => ControlFlow::Break(()),
                    });
                }
                found => level.found = found?.into_iter().peekable(),
            }
        }
        level.recorded = recorded.unwrap_or_default().into_iter().peekable();
        Ok(ControlFlow::Continue(level))
    }

    /// The contents of a folder that cannot be read are unknown.
    fn closed(&mut self, path: &BucketPath, error: &FsError) -> Result<ControlFlow<()>> {
        let (expected, found) = ("a folder that can be read".to_owned(), error.to_string());
        let verdict = Verdict::Damaged { fields: vec!["content"], expected, found, ranges: Vec::new() };
        let entry = self.entry(path)?;
        self.report(path, entry.as_ref(), verdict, true)
    }

    /// Compare what is at `path`. Returns whether it is a folder whose contents must be compared.
    fn path(
        &mut self,
        path: &BucketPath,
        entry: Option<Entry>,
        found: Option<Found>,
        checked: Option<ContentCheck>,
    ) -> Result<ControlFlow<(), bool>> {
        if entry.is_none() && found.as_ref().is_some_and(|found| found.kind == FoundKind::Special) {
            return Ok(ControlFlow::Continue(false));
        }
        if let Some(position) = self.position {
            position.borrow_mut().advance(path, self.summary.ok);
        }
        if self.progress().is_break() {
            return Ok(ControlFlow::Break(()));
        }
        // Its former contents are not listed.
        let unreadable = found.as_ref().is_some_and(|found| found.kind == FoundKind::Unreadable);
        let is_dir = entry.as_ref().is_some_and(Entry::is_directory)
            || found.as_ref().is_some_and(|found| found.kind == FoundKind::Directory);
        let read_before = self.summary.bytes;
        let verdict = self.verdict(path, entry.as_ref(), found.as_ref(), checked)?;
        let (verdict, entry) = match verdict {
            Verdict::Ok | Verdict::Pending => (verdict, entry),
            _ => {
                self.summary.bytes = read_before;
                self.fs.drain()?;
                let entry = self.entry(path)?;
                let was_awaited = self.verifier.downloads.is_awaited(&self.bucket.id, path)?;
                let found = self.fs.inspect(path)?;
                let verdict = self.verdict(path, entry.as_ref(), found.as_ref(), None)?;
                let is_changing = !matches!(verdict, Verdict::Ok) && self.has_changed(path, entry.as_ref())?;
                if is_changing {
                    (Verdict::Pending, entry)
                } else if self.keep_found(path, entry.as_ref(), &verdict)? {
                    let Some(entry) = self.entry(path)? else { return Ok(ControlFlow::Continue(false)) };
                    self.summary.bytes = read_before;
                    return self.path(path, Some(entry), self.fs.inspect(path)?, None);
                } else if let Some(edit) = self.new_edit(path, entry.as_ref())? {
                    (Verdict::Foreign, Some(edit))
                } else {
                    let verdict = self.in_copy(path, verdict, was_awaited)?;
                    self.with_mark(path, verdict, entry)?
                }
            }
        };
        Ok(match self.report(path, entry.as_ref(), verdict, is_dir)? {
            ControlFlow::Continue(()) => ControlFlow::Continue(is_dir && !unreadable),
            ControlFlow::Break(()) => ControlFlow::Break(()),
        })
    }

    /// Whether a program has changed the path since the ledger had this entry. The two sides are not read at the same moment.
    fn has_changed(&self, path: &BucketPath, entry: Option<&Entry>) -> Result<bool> {
        self.fs.drain()?;
        match (entry, self.entry(path)?) {
            (None, None) => Ok(self.fs.inspect(path)?.is_none()),
            // Another check has just kept the same difference.
            (_, Some(now)) if is_foreign(&now) => Ok(false),
            (before, now) => Ok(before.map(|entry| entry.txid) != now.map(|entry| entry.txid)),
        }
    }

    /// Mark the file at `path`, which matches the ledger, as recognised. It may have been restored from a copy.
    fn recognize(&self, path: &BucketPath) {
        if let Err(error) = self.fs.recognize(path) {
            tracing::debug!(%path, %error, "not recognized");
        }
    }

    fn progress(&mut self) -> ControlFlow<()> {
        if !self.detail.progress || self.reported_at.elapsed() < PROGRESS_INTERVAL {
            return ControlFlow::Continue(());
        }
        *self.reported_at = Instant::now();
        let (files, bytes) = (self.summary.files, self.summary.bytes);
        (self.emit)(&VerifyLine::Progress(VerifyProgress { v: api::V, files, bytes }))
    }

    fn verdict(
        &mut self,
        path: &BucketPath,
        entry: Option<&Entry>,
        found: Option<&Found>,
        checked: Option<ContentCheck>,
    ) -> Result<Verdict> {
        let (entry, found) = match (entry, found) {
            (None, None) => return Ok(Verdict::Ok),
            (Some(_), None) => return Ok(Verdict::Missing),
            (None, Some(found)) => {
                if found.kind != FoundKind::File {
                    return Ok(Verdict::Foreign);
                }
                if let Some(verdict) = self.unreported(path) {
                    return Ok(verdict);
                }
                return Ok(if self.fs.is_read_only() { self.unreadable(path) } else { Verdict::Foreign });
            }
            (Some(entry), Some(found)) => (entry, found),
        };
        let has_mode = self.verifier.buckets.has_mode_on_disk((self.bucket, self.fs), found, entry);
        match (&entry.node, found.kind) {
            (EntryNode::Directory { mode, .. }, FoundKind::Directory) => Ok(match mode {
                Some(mode) if !has_mode => mode_differs(*mode, found.mode),
                _ if self.marks().is_new(entry, &tree_path(path)?)? => Verdict::Foreign,
                _ => Verdict::Ok,
            }),
            (EntryNode::Leaf(leaf), FoundKind::Symlink) => {
                let verdict = symlink(leaf, found);
                if matches!(verdict, Verdict::Ok) {
                    self.recognize(path);
                }
                Ok(verdict)
            }
            (EntryNode::Leaf(leaf), FoundKind::File) => self.file(path, leaf, found, has_mode, checked),
            (node, kind) => Ok(Verdict::Damaged {
                fields: vec!["kind"],
                expected: if matches!(node, EntryNode::Directory { .. }) { "directory" } else { "file" }.to_owned(),
                found: format!("{kind:?}").to_lowercase(),
                ranges: Vec::new(),
            }),
        }
    }

    /// A member of a read-only archive that was not recorded, usually because it cannot be read.
    fn unreadable(&self, path: &BucketPath) -> Verdict {
        match self.fs.check_content(path, &[0; 32]) {
            Ok(_) => Verdict::Foreign,
            Err(error) => cannot_read(&error),
        }
    }

    /// The verdict on a file whose content is not recorded yet, if it is one.
    fn unreported(&self, path: &BucketPath) -> Option<Verdict> {
        if self.fs.is_unreadable(path) {
            return Some(cannot_read(&rustix::io::Errno::IO.into()));
        }
        if self.fs.is_pending_foreign(path) {
            return Some(Verdict::Foreign);
        }
        self.fs.is_pending(path).then(|| if self.fs.is_damaged(path) { Verdict::Foreign } else { Verdict::Pending })
    }

    /// A file at rest that the ledger knows by its size alone. It can differ, but it never counts as matching.
    fn unhashed(&self, path: &BucketPath, cause: Cause, size: u64, found: &Found) -> Result<Verdict> {
        if cause == Cause::Foreign {
            return Ok(Verdict::Foreign);
        }
        // A copy gets the content only when it has a hash.
        if self.verifier.catalog.is_copy(&self.bucket.id)? {
            return Ok(Verdict::Pending);
        }
        let damaged = |field, expected: String, found: String| Verdict::Damaged {
            fields: vec![field],
            expected,
            found,
            ranges: Vec::new(),
        };
        if found.size != size {
            let bytes = |stored| format!("{} bytes", self.bucket.content_size(stored));
            return Ok(damaged("size", bytes(size), bytes(found.size)));
        }
        let AnyBucket::Loopback(fs) = self.fs else { return Ok(Verdict::Pending) };
        match fs.check_unhashed(path) {
            Ok(true) => Ok(Verdict::Pending),
            Ok(false) => Ok(Verdict::Foreign),
            Err(error) if error.is_of_one() => Ok(cannot_read(&error)),
            Err(error) => Err(Error::from(error)),
        }
    }

    fn file(
        &mut self,
        path: &BucketPath,
        leaf: &Leaf,
        found: &Found,
        has_mode: bool,
        checked: Option<ContentCheck>,
    ) -> Result<Verdict> {
        if checked.is_none()
            && let Some(verdict) = self.unreported(path)
        {
            return Ok(verdict);
        }
        let Content::File { size, hashes, .. } = &leaf.content else {
            return Ok(Verdict::Damaged {
                fields: vec!["kind"],
                expected: "symlink".to_owned(),
                found: "file".to_owned(),
                ranges: Vec::new(),
            });
        };
        let Some(hashes) = hashes else { return self.unhashed(path, leaf.cause, *size, found) };
        let checked = match checked.map_or_else(|| self.fs.check_content(path, &hashes.blake3), Ok) {
            Err(error) if error.errno() == rustix::io::Errno::NOENT => return Ok(Verdict::Missing),
            // Content that cannot be read counts as different: a member with a wrong checksum, a bad block of the disk, a file
            // of another user.
            Err(error) if error.is_of_one() || error.errno() == rustix::io::Errno::IO => {
                return Ok(Verdict::Damaged {
                    fields: vec!["content"],
                    expected: api::hex(&hashes.blake3),
                    found: error.to_string(),
                    ranges: self.bucket.content_size(*size).checked_sub(1).map(|last| (0, last)).into_iter().collect(),
                });
            }
            checked => checked?,
        };
        self.summary.bytes += checked.size;
        let mut fields = Vec::new();
        let is_second_same = checked.hashes.sha256 == hashes.sha256 || !self.bucket.has_second_hashes();
        if checked.hashes.blake3 != hashes.blake3 || !is_second_same {
            fields.push("content");
        }
        if checked.size != *size {
            fields.push("size");
        }
        if fields.is_empty() && !has_mode {
            return Ok(mode_differs(leaf.mode, found.mode));
        }
        if !fields.is_empty() {
            if !has_mode {
                fields.push("mode");
            }
            return Ok(Verdict::Damaged {
                fields,
                expected: api::hex(&hashes.blake3),
                found: api::hex(&checked.hashes.blake3),
                ranges: self.bucket.content_ranges(checked.ranges, *size),
            });
        }
        Ok(if leaf.cause == Cause::Foreign { Verdict::Foreign } else { Verdict::Ok })
    }

    fn report(
        &mut self,
        path: &BucketPath,
        entry: Option<&Entry>,
        verdict: Verdict,
        is_dir: bool,
    ) -> Result<ControlFlow<()>> {
        let summary = &mut *self.summary;
        summary.files += u64::from(!is_dir);
        if matches!(verdict, Verdict::Ok) {
            summary.ok += u64::from(!is_dir);
            if !self.detail.verbose || is_dir {
                return Ok(ControlFlow::Continue(()));
            }
        }
        if let Some(position) = self.position {
            position.borrow_mut().suspect(path);
        }
        let logged = match entry {
            Some(entry) => self.verifier.ledger.transaction(&entry.content_txid())?,
            None => None,
        };
        let leaf = entry.and_then(Entry::leaf);
        let mut line = VerifyPath {
            v: api::V,
            bucket: self.bucket.name.clone(),
            path: (&self.bucket.opened_path(path)).into(),
            block: logged.and_then(|logged| logged.block),
            expected: leaf.and_then(expectation),
            found: None,
            fields: Vec::new(),
            ranges: Vec::new(),
            size: leaf.and_then(|leaf| leaf.content.file()).map(|(size, _)| self.bucket.content_size(size)),
        };
        let line = match verdict {
            Verdict::Ok => VerifyLine::Ok(line),
            Verdict::Damaged { fields, expected, found, ranges } => {
                summary.damaged += 1;
                line.fields = fields.into_iter().map(str::to_owned).collect();
                (line.expected, line.found, line.ranges) = (Some(expected), Some(found), ranges);
                VerifyLine::Damaged(line)
            }
            Verdict::Missing => {
                summary.missing += 1;
                VerifyLine::Missing(line)
            }
            Verdict::Foreign => {
                summary.foreign += 1;
                VerifyLine::Foreign(line)
            }
            Verdict::Pending => {
                summary.pending += 1;
                VerifyLine::Pending(line)
            }
        };
        Ok((self.emit)(&line))
    }
}

fn last_name(path: &BucketPath) -> &[u8] {
    path.split_last().map_or(&[], |_| path.as_bytes().rsplit(|b| *b == b'/').next().unwrap_or_default())
}

fn cannot_read(error: &FsError) -> Verdict {
    let expected = "content that can be read".to_owned();
    Verdict::Damaged { fields: vec!["content"], expected, found: error.to_string(), ranges: Vec::new() }
}

fn mode_differs(expected: u32, found: u32) -> Verdict {
    Verdict::Damaged {
        fields: vec!["mode"],
        expected: format!("{expected:04o}"),
        found: format!("{found:04o}"),
        ranges: Vec::new(),
    }
}
