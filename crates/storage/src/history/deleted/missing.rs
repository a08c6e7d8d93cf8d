//! Finds the files that the ledger has and the disk lacks. They were deleted while wizefs was off, or behind its mount.

use super::{Deleted, Fate};
use crate::exclusions::Exclusions;
use crate::history::{History, PastTree, join};
use rustix::io::Errno;
use std::collections::{HashMap, HashSet};
use wizefs_api::Difference;
use wizefs_api::error::Result;
use wizefs_api::name::bucket_path;
use wizefs_fs::{AnyBucket, Found};
use wizefs_ledger::state::DirectoryId;
use wizefs_ledger::{Entry, Ledger, TreePath};

struct Scan<'a> {
    ledger: &'a Ledger,
    tree: &'a PastTree,
    disk: &'a AnyBucket,
    exclusions: Exclusions,
    /// Each with the position in the log at which it went, as far as that is known.
    missing: Vec<(TreePath, Entry, Option<u64>)>,
}

impl Scan<'_> {
    /// Compare all that is at or below a recorded entry. The flag says whether the disk has anything in its place.
    fn add(&mut self, top: (TreePath, Entry, bool)) -> Result<()> {
        let mut left = vec![(top, None)];
        while let Some(((path, entry, is_there), went)) = left.pop() {
            if self.exclusions.covers(path.as_bytes(), entry.is_directory()) {
                continue;
            }
            let Some(id) = entry.directory_id() else {
                self.missing.extend((!is_there).then_some((path, entry, went)));
                continue;
            };

            let folder = bucket_path(path.as_bytes())?;
            let (listed, went) = match is_there.then(|| self.disk.list(&folder)) {
                Some(Ok(listed)) => (listed, self.last_outside_change(&path, &id)?),
                Some(Err(error)) if error.errno() == Errno::NOTDIR => (Vec::new(), went),
                // `verify` reports a folder that cannot be read.
                Some(Err(_)) => continue,
                None => (Vec::new(), went),
            };
            let there: HashSet<&[u8]> = listed.iter().map(|found: &Found| found.path.as_bytes()).collect();

            let children = self.tree.past.children(self.ledger, self.tree.end, &id, b"", usize::MAX);
            for (name, entry) in children? {
                let path = join(&path, &name)?;
                let is_there = there.contains(path.as_bytes());
                left.push(((path, entry, is_there), went));
            }
        }
        Ok(())
    }

    /// The position in the log that belongs to the time of a folder, unless wizefs has changed the folder since.
    fn last_outside_change(&self, path: &TreePath, id: &DirectoryId) -> Result<Option<u64>> {
        let (ledger, past) = (self.ledger, &self.tree.past);
        let found = self.disk.inspect(&bucket_path(path.as_bytes())?)?;
        let Some(time_us) = found.and_then(|found| u64::try_from(found.mtime_ns / 1000).ok()) else { return Ok(None) };

        let Some(position) = past.end_at_time(ledger, time_us)? else { return Ok(None) };
        let is_explained = past.may_have_changed(ledger, id, position..past.end())?;
        Ok((!is_explained).then_some(position))
    }
}

impl PastTree {
    /// The missing files at or below a stored path. The tree is that of now.
    pub(super) fn missing_files(&self, history: &History, disk: &AnyBucket, top: &TreePath) -> Result<Vec<Deleted>> {
        // A copy may only be behind.
        let is_home = self.is_here(&history.catalog) && !history.catalog.is_copy(&self.id)?;
        let Some(entry) = self.entry(&history.ledger, top)?.filter(|_| is_home) else { return Ok(Vec::new()) };

        let found = disk.inspect(&bucket_path(top.as_bytes())?)?;
        let mut scan = Scan {
            ledger: &history.ledger,
            tree: self,
            disk,
            exclusions: self.exclusions(&history.ledger)?,
            missing: Vec::new(),
        };
        scan.add((top.clone(), entry, found.is_some()))?;
        if scan.missing.is_empty() {
            return Ok(Vec::new());
        }

        // A program may have removed or moved some of them during the scan.
        disk.drain()?;
        let noticed = self.noticed_missing(history)?;
        let mut files: Vec<Deleted> = Vec::new();
        for (path, entry, went) in scan.missing {
            let is_recorded = history.ledger.entry(&self.id, &path)?.as_ref() == Some(&entry);
            if is_recorded
                && !self.documents(&history.ledger).is_temporary(&path)?
                && !self.documents(&history.ledger).is_in_trash(&path)
            {
                let mut way = std::iter::successors(Some(path.clone()), |path| Some(path.split()?.0));
                let went = went.or_else(|| way.find_map(|step| noticed.get(&step).copied()));
                files.extend(self.missing_file(&history.ledger, path, entry, went)?);
            }
        }
        Ok(files)
    }

    /// The positions in the log at which a mount or a check has found paths missing.
    fn noticed_missing(&self, history: &History) -> Result<HashMap<TreePath, u64>> {
        let mut noticed: HashMap<TreePath, u64> = HashMap::new();
        for finding in
            history.buckets.findings(&self.name).findings.iter().filter(|it| it.difference == Difference::Missing)
        {
            let time_us = finding.time.parse().map_or(0, |time: jiff::Timestamp| time.as_microsecond().unsigned_abs());
            if let Some(position) = self.past.end_at_time(&history.ledger, time_us)? {
                noticed.insert(self.stored_path(&bucket_path(&finding.path.bytes())?)?, position);
            }
        }
        Ok(noticed)
    }

    /// Later snapshots lack the file, so it is taken from the moment of its last change.
    fn missing_file(
        &self,
        ledger: &Ledger,
        path: TreePath,
        entry: Entry,
        went: Option<u64>,
    ) -> Result<Option<Deleted>> {
        let (ledger, past) = (ledger, &self.past);
        let Some(end) = self.logged(ledger, &entry.txid)?.and_then(|logged| logged.index).map(|index| index + 1) else {
            return Ok(None);
        };
        let then = match past.document(ledger, self.end, &path)? {
            Some(document) => past.document_path(ledger, end, document)?,
            None => None,
        };

        let found = self.found_at(ledger, end, then.unwrap_or_else(|| path.clone()), entry)?;
        let index = went.unwrap_or(end).max(end);
        Ok(Some(Deleted { path, found, index, fate: Fate::Missing, is_name_in_use: false, part_of: None }))
    }
}
