//! What is in a folder of a bucket, and what the ledger says of it.

use super::foreign::{Metadata, compare};
use super::order::Order;
use super::{Files, existing};
use crate::access::{Action, Caller};
use crate::buckets::findings::Verdicts;
use crate::buckets::open_bucket::OpenBucket;
use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use wizefs_api::error::Result;
use wizefs_api::name::{BucketName, folded};
use wizefs_api::{self as api, EntryState};
use wizefs_fs::listing::Part;
use wizefs_fs::{AnyBucket, BucketPath, Found, FoundKind};
use wizefs_ledger::{Cause, Entry, EntryNode};

/// Up to this many entries are looked up one by one in the ledger.
const FEW: usize = 1000;

/// Which entries of a folder are wanted.
#[derive(Debug, Clone, Default, serde::Deserialize, utoipa::IntoParams)]
#[serde(default)]
pub struct ListQuery {
    /// Leave out this many at the beginning.
    pub skip: usize,
    /// At most so many.
    pub n: Option<usize>,
    /// Only names that contain this text, in capitals or not.
    pub name: String,
}

impl ListQuery {
    pub(crate) fn wants(&self, name: &OsStr) -> bool {
        self.name.is_empty() || folded(&name.to_string_lossy()).contains(&folded(&self.name))
    }
}

impl Files {
    /// List the directory at `path`. If it is not a directory, return its own entry.
    ///
    /// # Errors
    /// [`BucketUnknown`](wizefs_api::error::Kind::BucketUnknown), [`FileMissing`](wizefs_api::error::Kind::FileMissing).
    pub fn list(&self, caller: &Caller, name: &BucketName, path: &BucketPath) -> Result<api::Entries> {
        self.list_ordered(caller, name, path, &ListQuery::default(), Order::default())
    }

    /// As [`Files::list`], only the entries that are wanted, in an order for people.
    pub fn list_ordered(
        &self,
        caller: &Caller,
        name: &BucketName,
        path: &BucketPath,
        query: &ListQuery,
        order: Order,
    ) -> Result<api::Entries> {
        let bucket = self.buckets.bucket(name)?;
        let fs = bucket.fs()?;
        bucket.check_access(caller, &fs, path, Action::Look)?;
        let found = if path.is_root() { None } else { Some(existing(&fs, name, path)?) };
        let part = Part { wants: &|name| query.wants(name), skip: query.skip, most: query.n.unwrap_or(usize::MAX) };
        let (found, total) = match found {
            Some(one) if one.kind != FoundKind::Directory => part.of(vec![one], |one| name_of(one)),
            _ => {
                bucket.check_access(caller, &fs, path, Action::Read)?;
                order.list(&fs, path, &part)?
            }
        };
        if found.iter().any(|found| fs.is_undelivered(&found.path)) {
            // An entry that is still not recorded is listed as pending.
            drop(self.buckets.wait_for_queued(Some((name, path))));
        }

        // A page of a large folder needs few entries of the ledger.
        let recorded = if found.len() <= FEW {
            self.recorded_of(&bucket, &found)?
        } else {
            self.buckets.recorded_in(&bucket, path)?
        };
        let mut entries = found.iter().map(|found| self.entry(found, &recorded)).collect::<Result<Vec<_>>>()?;
        let (last, _) = self.buckets.last_check(name);
        let verdicts = Verdicts::of(&last);
        let is_copy = self.catalog.is_copy(&bucket.id)?;
        for (entry, found) in entries.iter_mut().zip(&found) {
            if matches!(found.kind, FoundKind::File | FoundKind::Symlink) {
                let (checked, ranges) = verdicts.state(entry);
                entry.state =
                    Some(present_state((self, &bucket, &fs), found, entry_of(found, &recorded), checked, is_copy));
                entry.ranges = ranges;
                if !bucket.allows(caller, &fs, &found.path, Action::Read)? {
                    entry.hide_content();
                }
            }
        }
        Ok(api::Entries { v: api::V, entries, total: total as u64 })
    }

    /// Get what the ledger has at the paths of `found`, with their names.
    fn recorded_of(&self, bucket: &OpenBucket, found: &[Found]) -> Result<Vec<(Vec<u8>, Entry)>> {
        let mut recorded = Vec::with_capacity(found.len());
        for one in found {
            let entry = self.ledger.entry(&bucket.id, &bucket.tree_path(&one.path)?)?;
            recorded.extend(entry.map(|entry| (name_of(one).as_bytes().to_vec(), entry)));
        }
        recorded.sort_unstable_by(|(one, _), (other, _)| one.cmp(other));
        Ok(recorded)
    }

    /// `recorded` is sorted by name bytes, as the ledger gives it.
    pub(super) fn entry(&self, found: &Found, recorded: &[(Vec<u8>, Entry)]) -> Result<api::Entry> {
        let known = entry_of(found, recorded);
        let logged = match known {
            Some(entry) => self.chain.logged(&entry.content_txid())?,
            None => None,
        };
        let (blake3, sha256) = match known.map(|entry| &entry.node) {
            Some(EntryNode::Leaf(leaf)) => (leaf.content.file().and_then(|(_, blake3)| blake3), leaf.sha256()),
            _ => (None, None),
        };
        let modified = jiff::Timestamp::from_nanosecond(found.mtime_ns.into()).unwrap_or_default();
        Ok(api::Entry {
            path: (&found.path).into(),
            kind: kind_name(found.kind).to_owned(),
            size: found.size,
            mode: found.mode,
            modified: modified.to_string(),
            blake3: blake3.map(|blake3| api::hex(&blake3)),
            sha256: sha256.map(|sha256| api::hex(&sha256)),
            block: logged.as_ref().and_then(|logged| logged.block),
            recorded: logged.map(|logged| api::time_of(logged.time_us)),
            state: None,
            ranges: Vec::new(),
            target: found.target.as_deref().map(|target| api::text_and_bytes(target).0),
        })
    }
}

fn entry_of<'a>(found: &Found, recorded: &'a [(Vec<u8>, Entry)]) -> Option<&'a Entry> {
    let name = name_of(found).as_bytes();
    recorded.binary_search_by(|(other, _)| other.as_slice().cmp(name)).ok().map(|at| &recorded[at].1)
}

/// The state of a file now, of which the last check says `checked`. It matches only as long as nothing has touched it.
fn present_state(
    (files, bucket, fs): (&Files, &OpenBucket, &AnyBucket),
    found: &Found,
    entry: Option<&Entry>,
    checked: EntryState,
    is_copy: bool,
) -> EntryState {
    let leaf = entry.and_then(Entry::leaf);
    let metadata = entry.map_or(Metadata::Changed, |entry| compare(&files.buckets, bucket, fs, found, entry));
    let is_open = leaf.and_then(|leaf| leaf.content.file()).is_some_and(|(_, blake3)| blake3.is_none());
    let is_open = is_open
        || (leaf.is_some_and(|leaf| leaf.evidence == wizefs_ledger::Evidence::Stat) && fs.is_pending(&found.path));
    // A copy follows the ledger a moment later.
    let is_behind = is_copy && metadata == Metadata::Changed;
    let is_on_its_way = || is_behind || fs.is_pending(&found.path) || fs.is_undelivered(&found.path);
    let is_suspect = metadata != Metadata::Unchanged || leaf.is_some_and(|leaf| leaf.cause == Cause::Foreign);
    let stored = || bucket.stored_path(&found.path).ok();
    let is_edit = || stored().is_some_and(|stored| fs.is_edit(&stored));
    match metadata {
        _ if is_suspect && stored().is_some_and(|stored| fs.is_damaged(&stored)) => EntryState::Damaged,
        Metadata::Changed if checked == EntryState::Damaged && is_edit() => EntryState::Foreign,
        _ if checked == EntryState::Damaged => checked,
        _ if is_open => EntryState::Pending,
        Metadata::Changed | Metadata::Touched if is_on_its_way() => EntryState::Pending,
        _ if leaf.is_some_and(|leaf| leaf.cause == Cause::Foreign) => EntryState::Foreign,
        Metadata::Changed => EntryState::Foreign,
        Metadata::Touched if checked == EntryState::Ok => EntryState::Recorded,
        Metadata::Touched | Metadata::Unchanged => checked,
    }
}

pub(super) fn name_of(found: &Found) -> &OsStr {
    found.path.components().last().unwrap_or_default()
}

fn kind_name(kind: FoundKind) -> &'static str {
    match kind {
        FoundKind::File => "file",
        FoundKind::Symlink => "symlink",
        FoundKind::Directory => "directory",
        FoundKind::Special => "special",
        FoundKind::Unreadable => "unreadable",
    }
}
