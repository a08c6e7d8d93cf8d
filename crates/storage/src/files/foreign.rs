//! Changes that did not come through wizefs: seen without reading any content, told from damage, and accepted together.

use super::Files;
use super::exclusions::Excluder;
use crate::access::Caller;
use crate::buckets::OpenBuckets;
use crate::buckets::identity::Backing;
use crate::buckets::open_bucket::OpenBucket;
use crate::chain::marks::{Marks, is_foreign};
use crate::exclusions::Exclusions;
use crate::ledger_paths::opened_content;
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::sync::Arc;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{BucketName, bucket_path};
use wizefs_api::{self as api, ChangeKind, Difference, EntryState, Finding, ForeignChange, Unread, WirePath};
use wizefs_fs::{AnyBucket, BucketPath, Found, FoundKind, FsError, Purpose};
use wizefs_ledger::{Content, Entry, EntryNode, Leaf};

/// Archives keep times to two seconds.
const ARCHIVE_TIME_NS: u64 = 2_000_000_000;

/// What the size, the times and the mode of something say about it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Metadata {
    /// Nothing has touched it since it was last hashed.
    Unchanged,
    /// Something has touched it, and only its content can say more.
    Touched,
    /// It is not as it was recorded.
    Changed,
}

/// Compare what is on the disk with the entry of the ledger, without reading it.
pub(super) fn compare(
    buckets: &OpenBuckets,
    bucket: &OpenBucket,
    fs: &AnyBucket,
    found: &Found,
    entry: &Entry,
) -> Metadata {
    let has_mode = buckets.has_mode_on_disk((bucket, fs), found, entry);
    let is_same = match (&entry.node, found.kind) {
        (EntryNode::Directory { .. }, FoundKind::Directory) => has_mode,
        (EntryNode::Leaf(leaf), kind) => {
            let content =
                bucket.keys().map_or_else(|| leaf.content.clone(), |keys| opened_content(keys, &leaf.content));
            match content {
                Content::File { size, .. } if kind == FoundKind::File && size == found.size && has_mode => {
                    return compare_times(bucket, fs, found, leaf);
                }
                Content::File { .. } => false,
                Content::Symlink { target } => found.target == Some(target),
            }
        }
        (EntryNode::Directory { .. }, _) => false,
    };
    if is_same { Metadata::Unchanged } else { Metadata::Changed }
}

/// A program can set the time of modification back. The table of a folder has the time of the last change, which no program can set.
fn compare_times(bucket: &OpenBucket, fs: &AnyBucket, found: &Found, leaf: &Leaf) -> Metadata {
    let AnyBucket::Loopback(stored) = fs.stored() else {
        let has_changed = matches!(fs, AnyBucket::Lz(archive) if archive.needs_comparison());
        let is_same = !has_changed && found.mtime_ns.abs_diff(leaf.mtime_ns) <= ARCHIVE_TIME_NS;
        return if is_same { Metadata::Unchanged } else { Metadata::Touched };
    };
    let known = bucket.stored_path(&found.path).ok().and_then(|path| stored.known_content(&path).ok()?);
    match (known, leaf.content.file()) {
        (Some(known), Some((_, Some(blake3)))) if known.blake3 == blake3 => Metadata::Unchanged,
        _ if found.mtime_ns == leaf.mtime_ns => Metadata::Touched,
        _ => Metadata::Changed,
    }
}

/// Only root can read this folder, which is at the top of each ext4.
pub(super) const FOLDER_OF_FSCK: &[u8] = b"lost+found";

pub fn is_of_fsck(folder: &BucketPath) -> bool {
    folder.as_bytes() == FOLDER_OF_FSCK
}

/// The foreign changes in one bucket.
pub struct Foreign<'n> {
    files: &'n Files,
    bucket: Arc<OpenBucket>,
}

/// The entries of one folder, without the excluded ones.
#[derive(Default)]
pub(crate) struct Compared {
    pub(crate) folders: Vec<BucketPath>,
    /// Those that were added, removed or touched.
    pub(crate) touched: Vec<BucketPath>,
}

impl<'n> Foreign<'n> {
    /// # Errors
    /// As [`OpenBuckets::bucket`].
    pub fn of(files: &'n Files, name: &BucketName) -> Result<Foreign<'n>> {
        Ok(Foreign { files, bucket: files.buckets.bucket(name)? })
    }

    /// Whether programs can reach the files without wizefs.
    pub fn is_possible(&self) -> bool {
        self.bucket.adopted
    }

    /// An archive would have to be listed in its stage, so that is done only if another program has changed it.
    pub fn is_worth_comparing(&self) -> bool {
        match self.bucket.fs().as_deref() {
            Ok(AnyBucket::Loopback(_)) => true,
            Ok(AnyBucket::Lz(archive)) => archive.needs_comparison(),
            _ => false,
        }
    }

    /// Read the files that were touched outside wizefs, and keep their edits as foreign versions. Returns whether anything differed.
    ///
    /// # Errors
    /// The top folder or the ledger cannot be read; the work was interrupted.
    pub fn keep_edits(&self) -> Result<bool> {
        let is_copy = self.files.catalog.is_copy(&self.bucket.id)?;
        let mut touched: Vec<BucketPath> = Vec::new();
        let mut has_failed = false;

        let unreadable = self.find_touched(&BucketPath::ROOT, &mut |path| {
            match if is_copy { Ok(()) } else { self.keep_touched(path)? } {
                Err(error @ FsError::Interrupted) => return Err(Error::from(error)),
                kept => has_failed |= kept.is_err(),
            }
            touched.push(path.clone());
            Ok(false)
        })?;

        let fs = self.bucket.fs()?;
        fs.drain()?;
        if let AnyBucket::Lz(archive) = &*fs
            && !self.files.runner.is_stopping()
        {
            archive.note_compared();
        }
        drop(fs);

        let time = jiff::Timestamp::now().to_string();
        let mut findings: Vec<Finding> = Vec::new();
        for path in touched {
            if let Some(difference) = self.lasting_difference(&path)?.filter(|_| !is_copy) {
                let path = (&path).into();
                let fields = Vec::from_iter((difference == Difference::Damaged).then(|| "content".to_owned()));
                findings.push(Finding {
                    difference,
                    path,
                    time: time.clone(),
                    block: None,
                    fields,
                    ranges: Vec::new(),
                });
            }
        }
        let differs = has_failed || unreadable.is_some() || !findings.is_empty();
        self.files.buckets.add_findings(&self.bucket.name, findings);
        self.files.buckets.note_unreadable_folder(
            &self.bucket.name,
            unreadable.filter(|folder| self.is_possible() && !is_of_fsck(folder)),
        );
        Ok(differs)
    }

    /// The inner error is one of this path only.
    fn keep_touched(&self, path: &BucketPath) -> Result<Result<(), FsError>> {
        let fs = self.bucket.fs()?;
        match fs.examine(&self.bucket.stored_path(path)?, Purpose::Use) {
            Err(error) if error.errno() == rustix::io::Errno::NOENT => {}
            examined => return Ok(examined),
        }

        let marks = Marks::of(&self.files.ledger, &self.bucket.id);
        match self.entry(path)? {
            Some(entry) if !fs.is_undelivered(path) && marks.is_addition(&entry, &self.bucket.tree_path(path)?)? => {
                let removed = fs.record_missing(path);
                self.files.buckets.forget_findings(&self.bucket.name, &[path.into()]);
                Ok(removed)
            }
            _ => Ok(Ok(())),
        }
    }

    /// As `Foreign::difference`, but twice the same, because programs may be working.
    pub(crate) fn lasting_difference(&self, path: &BucketPath) -> Result<Option<Difference>> {
        let Some(difference) = self.difference(path) else { return Ok(None) };
        self.bucket.fs()?.drain()?;
        Ok(self.difference(path).filter(|again| *again == difference))
    }

    /// As [`Foreign::keep_edits`] for one file. Returns false if it has an edit that could not be kept.
    pub fn keep_edit(&self, path: &BucketPath) -> Result<bool> {
        let fs = self.bucket.fs()?;
        if !self.is_possible() || fs.inspect(path)?.is_none() {
            return Ok(true);
        }
        let stored = self.bucket.stored_path(path)?;
        fs.examine(&stored, Purpose::Use)?;
        Ok(!(fs.has_unrecorded(&stored)? && fs.is_edit(&stored)))
    }

    /// What a backup of the recorded tree lacks of these findings. It rightly has the good content of a damaged file.
    pub fn shortfall(&self, findings: &[Finding]) -> Result<Option<String>> {
        let fs = self.bucket.fs()?;
        let mut unkept = 0;
        let mut removed = 0;
        let mut has_kept = false;

        for finding in findings {
            let path = bucket_path(&finding.path.bytes())?;
            let entry = self.entry(&path)?;
            // The finding itself says that a path cannot be read.
            let Ok(found) = fs.inspect(&path) else { continue };
            let Some(found) = found else {
                removed += u64::from(entry.is_some() && !fs.is_undelivered(&path));
                continue;
            };

            has_kept |= entry.as_ref().is_some_and(is_foreign);
            unkept += u64::from(self.is_unrecorded(&fs, &found, entry.as_ref()));
        }

        let name = &self.bucket.name;
        Ok(match (unkept, removed) {
            (1.., _) => Some(format!(
                "changes from outside wizefs have no version ({unkept}), and wizefs verify {name} names them"
            )),
            (_, 1..) if has_kept && self.is_possible() => Some(format!(
                "removals from outside wizefs are not recorded ({removed}), so a rescue would mix old and new files until you run wizefs accept {name} --all"
            )),
            _ => None,
        })
    }

    /// Whether something is not as its entry says, and not by damage: its content, its name, its kind or its mode is new.
    fn is_unrecorded(&self, fs: &AnyBucket, found: &Found, entry: Option<&Entry>) -> bool {
        let path = &found.path;
        if fs.is_pending(path) || fs.is_undelivered(path) || found.kind == FoundKind::Special {
            return false;
        }
        if matches!(fs.has_unrecorded(path), Ok(true)) && fs.is_edit(path) {
            return true;
        }

        self.is_possible()
            && match entry {
                Some(entry) if fs.is_damaged(path) => entry.hashed().is_some_and(|(size, _)| size != found.size),
                Some(entry) => compare(&self.files.buckets, &self.bucket, fs, found, entry) == Metadata::Changed,
                None => true,
            }
    }

    /// The paths at or below `top` that have a `Foreign::difference`. What a program is changing through wizefs has none.
    /// `known` are the findings of the last check, which may be outdated.
    ///
    /// # Errors
    /// As [`Foreign::keep_edits`].
    pub fn differences(&self, top: &BucketPath, known: &[BucketPath]) -> Result<Vec<BucketPath>> {
        let is_covered = self.files.buckets.mount_request(&self.bucket.name).is_some_and(|request| request.in_place);
        if !is_covered && Backing::of(&self.files.buckets, &self.files.catalog.conf(&self.bucket.name)?).is_replaced() {
            return Err(Error::new(Kind::FileMissing, "another folder is at the path of the bucket"));
        }

        let mut touched: Vec<BucketPath> = Vec::new();
        let mut found: Vec<BucketPath> = Vec::new();
        if self.files.kind_at(&self.bucket.name, top)? == Some(FoundKind::Directory) {
            let unreadable = self.find_touched(top, &mut |path| {
                touched.push(path.clone());
                Ok(false)
            })?;
            found.extend(unreadable.filter(|folder| !is_of_fsck(folder)));
        } else {
            touched.push(top.clone());
        }

        // If the size is the same, only the content shows whether there was an edit.
        let is_copy = self.files.catalog.is_copy(&self.bucket.id)?;
        for path in touched.iter().filter(|_| !is_copy) {
            let size = self.bucket.fs()?.inspect(path)?.map(|found| found.size);
            let has_size =
                self.entry(path)?.and_then(|entry| entry.hashed()).is_some_and(|(recorded, _)| Some(recorded) == size);
            if has_size || self.difference(path).is_none() {
                self.keep_touched(path)??;
            }
        }
        self.bucket.fs()?.drain()?;

        for path in touched.iter().chain(known) {
            found.extend(self.lasting_difference(path)?.map(|_| path.clone()));
        }
        Ok(found)
    }

    /// Whether a file was changed through wizefs after it had this entry.
    pub fn has_changed_since(&self, path: &BucketPath, entry: &Entry) -> Result<bool> {
        let is_on_its_way = self.bucket.fs().map(|fs| fs.is_pending(path) || fs.is_undelivered(path))?;
        Ok(is_on_its_way || self.entry(path)?.is_none_or(|present| present.hashed() != entry.hashed()))
    }

    /// The first wanted path below `top` that was added, removed or touched, or else a folder that cannot be read.
    fn find_touched(
        &self,
        top: &BucketPath,
        is_wanted: &mut dyn FnMut(&BucketPath) -> Result<bool>,
    ) -> Result<Option<BucketPath>> {
        Excluder::of(self.files, &self.bucket.name).exclude_other_places(&self.bucket)?;
        let exclusions = Exclusions::of(&self.files.buckets, &self.bucket.id)?;
        let mut folders = vec![top.clone()];
        let mut unreadable: Option<BucketPath> = None;
        while let Some(folder) = folders.pop().filter(|_| !self.files.runner.is_stopping()) {
            let Compared { folders: below, touched } = match self.touched_in(&exclusions, &folder)? {
                // It must not hide the other folders.
                Err(error) if !folder.is_root() && error.is_of_one() => {
                    if error.errno() != rustix::io::Errno::NOENT && unreadable.as_ref().is_none_or(is_of_fsck) {
                        unreadable = Some(folder);
                    }
                    continue;
                }
                found => found?,
            };
            folders.extend(below);
            for path in touched {
                if is_wanted(&path)? {
                    return Ok(Some(path));
                }
            }
        }
        Ok(unreadable)
    }

    /// The inner error is one of its listing.
    pub(crate) fn touched_in(&self, exclusions: &Exclusions, folder: &BucketPath) -> Result<Result<Compared, FsError>> {
        let fs = self.bucket.fs()?;
        let mut recorded: BTreeMap<_, _> = self.files.buckets.recorded_in(&self.bucket, folder)?.into_iter().collect();
        let listed = match fs.list(folder) {
            Ok(listed) => listed,
            Err(error) => return Ok(Err(error)),
        };

        let (mut folders, mut touched) = (Vec::new(), Vec::new());
        for one in listed.into_iter().filter(|one| one.kind != FoundKind::Special) {
            let entry = one.path.components().last().and_then(|name| recorded.remove(name.as_bytes()));
            if self.is_excluded(exclusions, &one.path, one.kind == FoundKind::Directory) {
                continue;
            }
            folders.extend((one.kind == FoundKind::Directory).then(|| one.path.clone()));
            if entry.is_none_or(|entry| {
                compare(&self.files.buckets, &self.bucket, &fs, &one, &entry) != Metadata::Unchanged
            }) {
                touched.push(one.path);
            }
        }
        drop(fs);
        touched.extend(self.included(exclusions, folder, recorded));
        Ok(Ok(Compared { folders, touched }))
    }

    fn is_excluded(&self, exclusions: &Exclusions, path: &BucketPath, is_folder: bool) -> bool {
        exclusions.last_change().is_some()
            && self.bucket.stored_path(path).is_ok_and(|stored| exclusions.covers(stored.as_bytes(), is_folder))
    }

    /// The paths of those entries of a folder that are not excluded.
    fn included(
        &self,
        exclusions: &Exclusions,
        folder: &BucketPath,
        entries: impl IntoIterator<Item = (Vec<u8>, Entry)>,
    ) -> Vec<BucketPath> {
        let included = |(name, entry): (Vec<u8>, Entry)| {
            let path = folder.join(OsStr::from_bytes(&name)).ok()?;
            (!self.is_excluded(exclusions, &path, entry.is_directory())).then_some(path)
        };
        entries.into_iter().filter_map(included).collect()
    }

    /// How a path differs from the ledger, as far as its size, its times and the last check say. No content is read.
    pub(crate) fn difference(&self, path: &BucketPath) -> Option<Difference> {
        let fs = self.bucket.fs().ok()?;
        let is_on_its_way = fs.is_pending(path) || fs.is_undelivered(path);
        let found = fs.inspect(path).ok()?;
        drop(fs);
        // A copy follows the ledger a moment later.
        let is_behind = is_on_its_way || self.files.catalog.is_copy(&self.bucket.id).ok()?;
        match (found.as_ref().map(|found| found.kind), self.entry(path).ok()?) {
            (None | Some(FoundKind::Special), None) => None,
            (None, Some(_)) => (!is_behind).then_some(Difference::Missing),
            (Some(FoundKind::Directory), Some(entry)) if entry.is_directory() => {
                let is_new =
                    Marks::of(&self.files.ledger, &self.bucket.id).is_new(&entry, &self.bucket.tree_path(path).ok()?);
                let on_disk = (&*self.bucket, &*self.bucket.fs().ok()?);
                let has_mode = self.files.buckets.has_mode_on_disk(on_disk, &found?, &entry);
                (!is_behind && (!has_mode || is_new.is_ok_and(|is_new| is_new))).then_some(Difference::Foreign)
            }
            (Some(FoundKind::File | FoundKind::Symlink), Some(_)) => {
                match self.files.list(Caller::node(), &self.bucket.name, path).ok()?.entries.pop()?.state? {
                    EntryState::Damaged => Some(Difference::Damaged),
                    EntryState::Foreign => Some(Difference::Foreign),
                    _ => None,
                }
            }
            (Some(_), _) => (!is_behind).then_some(Difference::Foreign),
        }
    }

    /// Refuse a foreign file, because a copy of it would have no mark.
    pub fn expect_vouched(&self, path: &BucketPath) -> Result<()> {
        if !self.entry(path)?.as_ref().is_some_and(is_foreign) {
            return Ok(());
        }
        Err(Error::new(Kind::Damaged, format!("{}/{path} is foreign: accept it first", self.bucket.name)))
    }

    /// Refuse a folder that lacks an entry which the ledger has.
    ///
    /// # Errors
    /// [`Kind::Damaged`] names the entry.
    pub fn expect_none_missing(&self, folder: &BucketPath) -> Result<()> {
        let (bucket, fs) = (&self.bucket.name, self.bucket.fs()?);
        // A removal through the mount may still be on its way to the ledger.
        fs.drain()?;
        let recorded = self.files.buckets.recorded_in(&self.bucket, folder)?;
        let found = fs.list(folder)?;
        let names: BTreeSet<&[u8]> =
            found.iter().filter_map(|one| Some(one.path.components().last()?.as_bytes())).collect();
        let missing = recorded.into_iter().filter(|(name, _)| !names.contains(name.as_slice()));
        let missing = self.included(&Exclusions::of(&self.files.buckets, &self.bucket.id)?, folder, missing);
        let Some(path) = missing.first() else { return Ok(()) };
        let text = format!("{bucket}/{path} is recorded, but missing");
        Err(Error::new(Kind::Damaged, text).hint(format!("wizefs verify {bucket}")))
    }

    /// Say of each finding what has happened.
    ///
    /// # Errors
    /// The ledger cannot be read.
    pub fn review(&self, findings: Vec<Finding>) -> Result<api::Review> {
        // Nobody edits a copy, or an archive that can only be read.
        let is_fixed = self.files.catalog.is_copy(&self.bucket.id)? || self.bucket.fs()?.is_read_only();
        let mut changes = Vec::with_capacity(findings.len());
        for finding in findings {
            let change = if is_fixed { ChangeKind::Damaged } else { self.kind_of(&finding)? };
            changes.push(ForeignChange { path: finding.path, change });
        }
        changes.sort_by_cached_key(|one| one.path.bytes());
        Ok(api::Review { v: api::V, bucket: self.bucket.name.clone(), changes })
    }

    fn kind_of(&self, finding: &Finding) -> Result<ChangeKind> {
        let path = bucket_path(&finding.path.bytes())?;
        if path.is_root() {
            return Ok(ChangeKind::Damaged);
        }
        let entry = self.entry(&path)?;
        let stored = self.bucket.stored_path(&path)?;
        let fs = self.bucket.fs()?;
        // What cannot be inspected is damaged.
        let readable = fs.inspect(&path).ok().flatten().filter(|found| found.kind != FoundKind::Unreadable);
        let is_of_content = finding.fields.iter().any(|field| field == "content" || field == "size");
        let marks = Marks::of(&self.files.ledger, &self.bucket.id);
        let is_new = match &entry {
            Some(entry) => marks.is_addition(entry, &self.bucket.tree_path(&path)?)?,
            None => true,
        };
        let is_edited = || readable.is_some() && (!is_of_content || fs.is_edit(&stored));
        // Nothing else edits an encrypted file behind the mount.
        let is_later_save = match entry.as_ref().zip(readable.as_ref()).filter(|_| self.bucket.keys().is_some()) {
            Some((entry, found)) => self.files.buckets.is_later_save(&self.bucket.id, entry, found.mtime_ns)?,
            None => false,
        };

        Ok(match finding.difference {
            Difference::Missing => ChangeKind::Removed,
            _ if is_later_save => ChangeKind::Changed,
            _ if fs.is_damaged(&stored) => ChangeKind::Damaged,
            Difference::Foreign if is_new => ChangeKind::New,
            Difference::Foreign => ChangeKind::Changed,
            Difference::Damaged if is_edited() => ChangeKind::Changed,
            Difference::Damaged => ChangeKind::Damaged,
        })
    }

    fn entry(&self, path: &BucketPath) -> Result<Option<Entry>> {
        Ok(self.files.ledger.entry(&self.bucket.id, &self.bucket.tree_path(path)?)?)
    }

    /// Accept the present state of these paths, and seal once. One that fails keeps no other from it.
    ///
    /// # Errors
    /// The bucket was closed, or no block can be sealed.
    pub fn accept(&self, mut paths: Vec<WirePath>) -> Result<api::Accepted> {
        // What was renamed must leave its old name before it gets the new one, because the table knows it by its inode.
        let is_new =
            |path: &WirePath| bucket_path(&path.bytes()).is_ok_and(|path| matches!(self.entry(&path), Ok(None)));
        paths.sort_by_cached_key(|path| (!self.is_gone(path), is_new(path), path.bytes()));
        let were_recorded: Vec<bool> = paths.iter().map(|path| !is_new(path)).collect();
        let (mut accepted, mut left) = (Vec::new(), Vec::new());
        for (path, was_recorded) in paths.into_iter().zip(were_recorded) {
            match self.accept_one(&path, was_recorded) {
                Ok(()) => accepted.push(path),
                Err(error) => left.push(Unread { path, problem: error.message }),
            }
        }
        self.files.buckets.forget_findings(&self.bucket.name, &accepted);
        self.files.chain.seal_or_keep()?;
        Ok(api::Accepted { v: api::V, ok: left.is_empty(), accepted: accepted.len() as u64, left })
    }

    fn is_gone(&self, path: &WirePath) -> bool {
        bucket_path(&path.bytes())
            .and_then(|path| self.files.kind_at(&self.bucket.name, &path))
            .is_ok_and(|kind| kind.is_none())
    }

    fn accept_one(&self, given: &WirePath, was_recorded: bool) -> Result<()> {
        let path = bucket_path(&given.bytes())?;
        match self.files.accept_pending(&self.bucket, &path, AnyBucket::accept_as_foreign) {
            // The removal of a folder takes everything in it along.
            Err(error) if error.kind == Kind::FileMissing && was_recorded => Ok(()),
            accepted => accepted.map(drop),
        }
    }
}

impl Files {
    /// Keep the outside edits of an adopted folder now.
    pub fn keep_outside_edits(&self, name: &BucketName) {
        let keep = || -> Result<()> {
            if self.catalog.conf(name).is_ok_and(|conf| conf.adopted && !conf.importing) {
                let foreign = Foreign::of(self, name)?;
                if foreign.is_worth_comparing() && !foreign.keep_edits()? && !self.buckets.is_comparing(name) {
                    // That comparison does not see owners and ACLs. A new mount has requested this scan already.
                    foreign.bucket.fs()?.request_rescan();
                }
                self.buckets.note_comparing(name, false);
            }
            Ok(())
        };
        if let Err(error) = keep() {
            // A folder that cannot be read is a problem of its own.
            tracing::debug!(bucket = %name, %error, "cannot look for outside edits");
        }
    }
}
