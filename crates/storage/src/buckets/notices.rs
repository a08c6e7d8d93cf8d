//! Turns what a bucket's recorder has noticed into findings and problems, so that nobody has to wait for the next check.

use super::OpenBuckets;
use super::open_bucket::OpenBucket;
use crate::catalog::check_files::Target;
use crate::catalog::conf::bucket_id;
use crate::catalog::incidents;
use crate::chain::marks::is_foreign;
use crate::exclusions::Exclusions;
use crate::ledger_paths::tree_path;
use std::ops::ControlFlow;

use wizefs_api::error::{Result, listed_among};
use wizefs_api::name::BucketName;
use wizefs_api::problem::{Code, Problem};
use wizefs_api::{Difference, Finding};
use wizefs_datadir::root::rows::bucket_key;
use wizefs_fs::{AnyBucket, BucketPath, Notice};
use wizefs_ledger::{BucketId, Cause, Entry, FileBody, FileOp, LogScope, Order, TreePath};

/// Problems are stored and mailed, so they never name an encrypted file.
fn encrypted_files(name: &BucketName, count: u64) -> String {
    format!("encrypted files of {name} ({count})")
}

impl OpenBuckets {
    /// List the notices of a bucket. Returns the numbers of damaged, missing and foreign paths that wait until it is open.
    pub(super) fn take_notices(&self, name: &BucketName) -> Result<[u64; 3]> {
        let Ok(id) = self.catalog.conf(name).and_then(|conf| bucket_id(&conf)) else {
            // That is a problem of its own.
            return Ok([0; 3]);
        };
        let prefix = bucket_key(&id, b'r', Notice::PREFIX);
        let mut notices: Vec<(Vec<u8>, (Notice, BucketPath))> = Vec::new();
        let scanned = self.ledger.local_scan(&prefix, &mut |key, _| {
            notices.extend(Notice::decode(&key[prefix.len()..]).map(|notice| (key.to_vec(), notice)));
            ControlFlow::Continue(())
        });
        scanned?;
        if notices.is_empty() {
            return Ok([0; 3]);
        }

        let bucket = self.open_bucket(&id);
        let fs = bucket.as_ref().and_then(|bucket| bucket.fs_at_once());
        let is_copy = self.catalog.is_copy(&id)?;
        let exclusions = Exclusions::of(self, &id)?;
        let mut waiting = [0; 3];
        let mut findings: Vec<Finding> = Vec::new();
        let mut lost: Vec<String> = Vec::new();
        let mut done: Vec<wizefs_ledger::Row> = Vec::new();

        for (key, (notice, stored)) in notices {
            match (notice, bucket.as_ref().zip(fs.as_ref())) {
                // A copy fetches what differs.
                _ if is_copy || exclusions.covers(stored.as_bytes(), false) => {}
                (Notice::Lost, _) => lost.push(format!("{name}/{stored}")),
                (_, Some((bucket, fs))) => findings.extend(self.present_finding(bucket, &fs.stored(), &stored)?),
                (_, None) => {
                    waiting[if notice == Notice::Damaged { 0 } else { 2 }] += 1;
                    continue;
                }
            }
            done.push((key, None));
        }

        self.add_findings(name, findings);
        self.note_lost(name, &lost)?;
        self.ledger.write_local(&done)?;
        Ok(waiting)
    }

    /// What is known about a stored path without reading it. It may have been repaired since its notice.
    fn present_finding(&self, bucket: &OpenBucket, fs: &AnyBucket, stored: &BucketPath) -> Result<Option<Finding>> {
        let entry = self.ledger.entry(&bucket.id, &tree_path(stored)?)?;
        let Ok(is_unrecorded) = fs.inspect(stored).and_then(|_| fs.has_unrecorded(stored)) else {
            // It may have been moved.
            self.catalog.request_check(&Target::Files(bucket.name.clone()));
            return Ok(None);
        };

        let (difference, fields) = match &entry {
            Some(_) if fs.is_damaged(stored) => (Difference::Damaged, vec!["content".to_owned()]),
            Some(entry) if is_foreign(entry) => (Difference::Foreign, Vec::new()),
            _ if is_unrecorded => (Difference::Foreign, Vec::new()),
            _ => return Ok(None),
        };
        let path = (&bucket.opened_path(stored)).into();
        let time = jiff::Timestamp::now().to_string();
        Ok(Some(Finding { difference, path, time, block: None, fields, ranges: Vec::new() }))
    }

    /// The files of this machine whose contents were found after a crash, which was noticed at this time. Encrypted ones are counted.
    pub fn recovered_files(&self, noticed_us: u64) -> Result<Vec<String>> {
        let from = self.first_index_since(noticed_us)?;
        let mut files: Vec<String> = Vec::new();
        for name in self.catalog.bucket_names() {
            // `problems` reports an unreadable description separately.
            let Ok(id) = self.catalog.conf(&name).and_then(|conf| bucket_id(&conf)) else { continue };
            if self.catalog.is_copy(&id)? {
                continue;
            }

            let paths = self.recovered_paths(id, from)?;
            if !self.catalog.is_encrypted(&id)? {
                files.extend(paths.iter().map(|path| format!("{name}/{path}")));
            } else if !paths.is_empty() {
                files.push(encrypted_files(&name, paths.len() as u64));
            }
        }
        Ok(files)
    }

    fn recovered_paths(&self, id: BucketId, from: u64) -> Result<Vec<TreePath>> {
        /// A recovery comes first, so only this many transactions of a bucket are searched.
        const SEARCHED: usize = 1000;

        let mut paths: Vec<TreePath> = Vec::new();
        let mut seen = 0;
        let visited = self.ledger.visit_history(&LogScope::Bucket(id), Order::OldestFirst, Some(from), &mut |logged| {
            let change = logged.as_ref().and_then(|logged| logged.transaction.as_ref()?.file());
            if let Some(FileBody { cause: Cause::Recovered, op: FileOp::Put(put), .. }) = change {
                paths.push(put.path.clone());
            }
            seen += 1;
            if seen < SEARCHED { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        });
        Ok(visited.map(|()| paths)?)
    }

    /// The size of the log before the blocks of this time or later.
    fn first_index_since(&self, time_us: u64) -> Result<u64> {
        let mut heights = 0..self.ledger.tip().header.height + 1;
        let mut size = 0;
        while !heights.is_empty() {
            let middle = heights.start.midpoint(heights.end);
            match self.ledger.block(middle)? {
                Some(block) if block.header.time_us < time_us => {
                    size = block.header.log_size;
                    heights.start = middle + 1;
                }
                _ => heights.end = middle,
            }
        }
        Ok(size)
    }

    /// Raise the problem for bytes that are gone without a version.
    pub(crate) fn note_lost(&self, name: &BucketName, paths: &[String]) -> Result<()> {
        if paths.is_empty() { Ok(()) } else { self.note_lost_among(name, paths, paths.len() as u64) }
    }

    /// Whether that problem is not acknowledged yet.
    pub(crate) fn has_lost_bytes(&self, name: &BucketName) -> bool {
        incidents::has_about(&self.root, Code::BYTES_LOST, name.as_str())
    }

    /// As [`OpenBuckets::note_lost`], if `count` contents are gone in all.
    pub(crate) fn note_lost_among(&self, name: &BucketName, paths: &[String], count: u64) -> Result<()> {
        let id = bucket_id(&self.catalog.conf(name)?)?;
        let named =
            if self.catalog.is_encrypted(&id)? { encrypted_files(name, count) } else { listed_among(paths, count) };
        let message = format!("bytes that were replaced or removed, and have no version: {named}");
        let remedy = format!(
            "check these files. Change them only in the mount, and check the space with wizefs bucket versions {name}"
        );
        incidents::note(&self.catalog, &Problem::new(Code::BYTES_LOST, name, message, remedy), self.runner.now_us())
    }

    /// Whether a file of a surviving folder was saved after its record, and before the rescue. A failing disk changes no time.
    pub(crate) fn is_later_save(&self, id: &BucketId, entry: &Entry, mtime_ns: i64) -> Result<bool> {
        let row = self.ledger.local(&bucket_key(id, SURVIVED, &[]))?;
        let Some(rescued_us) = row.and_then(|row| row.try_into().ok()).map(i64::from_be_bytes) else {
            return Ok(false);
        };
        Ok(entry.leaf().is_some_and(|leaf| leaf.mtime_ns != mtime_ns) && mtime_ns / 1000 <= rescued_us)
    }
}

/// The tag of the row that lets an interrupted rescue continue with the same decision. It has the time of the rescue.
pub const SURVIVED: u8 = b'%';
