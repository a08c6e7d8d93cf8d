//! A bucket as it was at one moment: its entries come from the ledger, and its contents from the packs.

mod access;
mod children;
mod choice;
mod content;
pub mod databases;
mod dates;
mod deleted;
mod diff;
mod file_system;
mod file_versions;
mod former_name;
mod listing;
pub mod mass_changes;
mod moment;
pub mod restore;
mod visibility;

pub use choice::Asked;
pub use diff::Diff;
pub(crate) use file_system::{PastFs, Pause, Top};
pub use file_versions::{Version, versions_of};
pub use moment::{Pending, Scope};
pub(crate) use visibility::Visibility;

use crate::access::{Access, Caller};
use crate::buckets::OpenBuckets;
use crate::buckets::encryption::{self, keys_of};
use crate::buckets::rights::{RightsAt, top_folder};
use crate::catalog::Catalog;
use crate::chain::Chain;
use crate::chain::consensus::Consensus;
use crate::chain::marks::is_foreign;
use crate::content_source::{ContentSource, CopyProgress};
use crate::files::Files;
use crate::ledger_paths::{FOLDER_MODE, stored_path};
use crate::members::Members;
use crate::repositories::Repositories;
use crate::services::Storage;
use crate::snapshots::Snapshots;
use crate::versions::Versions;
use parking_lot::Mutex;
use std::ops::ControlFlow;
use std::sync::atomic::AtomicU64;
use std::sync::{Arc, Weak};
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{BucketName, pasted};
use wizefs_api::when::When;
use wizefs_datadir::root::Root;
use wizefs_fs::BucketPath;
use wizefs_fs::cipher::{BucketKeys, opened_size};
use wizefs_ledger::{
    BucketId, Content, Entry, FileOp, Ledger, LogScope, Logged, Order, Past, Transaction, TreePath, TxId,
};
use wizefs_runner::Runner;

/// How many transactions from a put on are searched for its rename.
const NEAR_TRANSACTIONS: usize = 16;

/// Answers what a bucket had at a moment, compares moments, and restores them.
pub struct History {
    root: Root,
    ledger: Arc<Ledger>,
    runner: Arc<Runner>,
    members: Arc<Members>,
    consensus: Arc<dyn Consensus>,
    chain: Arc<Chain>,
    catalog: Arc<Catalog>,
    repositories: Arc<Repositories>,
    buckets: Arc<OpenBuckets>,
    access: Arc<Access>,
    copy_progress: Arc<dyn CopyProgress>,
    content_source: Arc<dyn ContentSource>,
    versions: Arc<Versions>,
    files: Arc<Files>,
    /// Held while a file about mass changes is read and written.
    mass_changes: Mutex<()>,
    /// The size of the log when all buckets were last queued for a look at mass changes.
    requested_size: AtomicU64,
    weak: Weak<History>,
}

impl History {
    pub(crate) fn new(
        storage: &Storage,
        copy_progress: &Arc<dyn CopyProgress>,
        content_source: &Arc<dyn ContentSource>,
        versions: &Arc<Versions>,
        files: &Arc<Files>,
    ) -> Arc<History> {
        Arc::new_cyclic(|weak| History {
            root: storage.root.clone(),
            ledger: Arc::clone(&storage.ledger),
            runner: Arc::clone(&storage.runner),
            members: Arc::clone(&storage.members),
            consensus: Arc::clone(&storage.consensus),
            chain: Arc::clone(&storage.chain),
            catalog: Arc::clone(&storage.catalog),
            repositories: Arc::clone(&storage.repositories),
            buckets: Arc::clone(&storage.buckets),
            access: Arc::clone(&storage.access),
            copy_progress: Arc::clone(copy_progress),
            content_source: Arc::clone(content_source),
            versions: Arc::clone(versions),
            files: Arc::clone(files),
            mass_changes: Mutex::default(),
            requested_size: AtomicU64::default(),
            weak: Weak::clone(weak),
        })
    }
}

/// A bucket at one moment.
#[derive(Clone)]
pub struct PastTree {
    /// For whom it was opened.
    pub(crate) caller: Caller,
    pub name: BucketName,
    pub id: BucketId,
    pub past: Past,
    /// The moment is after all transactions with a lower index.
    pub end: u64,
    pub moment: api::Moment,
    /// Of an encrypted bucket.
    pub keys: Option<Arc<BucketKeys>>,
    /// If WHEN was a put in this bucket: its stored path.
    put_path: Option<TreePath>,
    follow: former_name::Follow,
    /// If a path is followed through its renames: its name at this moment.
    former: Option<former_name::FormerName>,
}

/// What a path meant at a moment.
#[derive(Debug, Clone)]
pub struct PastFound {
    /// Where the ledger had it then.
    pub stored_path: TreePath,
    pub entry: Entry,
    /// The file was being written. Then `entry` is its last one with hashes, if it had one.
    pub was_open: bool,
    /// The position in the log at which it was found.
    pub end: u64,
}

impl PastFound {
    /// Whether its content did not come through wizefs.
    pub(crate) fn is_foreign(&self) -> bool {
        is_foreign(&self.entry)
    }
}

impl PastTree {
    /// The bucket that had this name at WHEN, as it was then. If that may be now, the changes in `scope` are made final first.
    /// Those that cannot become final belong to its past anyway. `progress` gets the number of transactions while the history is indexed.
    ///
    /// # Errors
    /// [`Kind::Usage`] for a WHEN that means no moment of the bucket; [`Kind::BucketUnknown`]; [`Kind::Passphrase`] if it is locked.
    pub fn at(
        history: &History,
        caller: &Caller,
        (name, scope): (&BucketName, Scope<'_>),
        when: &str,
        progress: &mut dyn FnMut(api::Progress) -> ControlFlow<()>,
    ) -> Result<PastTree> {
        moment::locate(history, caller, (name, scope), (when, Pending::Included), progress)?.unlocked(&history.buckets)
    }

    /// As [`PastTree::stored_at`], for a caller that needs final changes.
    ///
    /// # Errors
    /// As there; [`Kind::NotFinal`].
    pub fn final_at(
        history: &History,
        caller: &Caller,
        (name, scope): (&BucketName, Scope<'_>),
        (when, pending): (&str, Pending),
        progress: &mut dyn FnMut(api::Progress) -> ControlFlow<()>,
    ) -> Result<PastTree> {
        moment::locate(history, caller, (name, scope), (when, pending), progress)
    }

    /// The same tree with its keys.
    ///
    /// # Errors
    /// [`Kind::Passphrase`] if the bucket is locked.
    pub fn unlocked(self, buckets: &OpenBuckets) -> Result<PastTree> {
        let keys = keys_of(buckets, &self.name, &self.id)?;
        Ok(self.with_keys(keys))
    }

    /// The ledger in which its positions are valid.
    fn ledger<'a>(&'a self, ledger: &'a Ledger) -> &'a Ledger {
        self.past.ledger(ledger)
    }

    /// A transaction with its position. Its block need not be final.
    fn logged(&self, ledger: &Ledger, txid: &TxId) -> Result<Option<Logged>> {
        Ok(self.ledger(ledger).transaction(txid)?)
    }

    fn transaction_at(&self, ledger: &Ledger, index: u64) -> Result<Option<Logged>> {
        Ok(self.ledger(ledger).transaction_at(index)?)
    }

    fn snapshots<'a>(&'a self, ledger: &'a Ledger) -> Snapshots<'a> {
        Snapshots::in_past(ledger, &self.past)
    }

    /// As [`PastTree::at`], but an encrypted bucket gets no keys, so its paths and contents are the stored ones.
    ///
    /// # Errors
    /// As there, except that the bucket may be locked.
    pub fn stored_at(
        history: &History,
        caller: &Caller,
        (name, scope): (&BucketName, Scope<'_>),
        when: &str,
        progress: &mut dyn FnMut(api::Progress) -> ControlFlow<()>,
    ) -> Result<PastTree> {
        moment::locate(history, caller, (name, scope), (when, Pending::Included), progress)
    }

    /// As [`PastTree::stored_at`], but a time before the bucket means its creation.
    ///
    /// # Errors
    /// As there.
    pub fn stored_since(
        history: &History,
        caller: &Caller,
        (name, scope): (&BucketName, Scope<'_>),
        when: &str,
        progress: &mut dyn FnMut(api::Progress) -> ControlFlow<()>,
    ) -> Result<PastTree> {
        match PastTree::stored_at(history, caller, (name, scope), when, progress) {
            Err(error) if error.kind == Kind::Usage && matches!(When::parse(when), Ok(When::Time(_))) => {
                let first =
                    moment::lifetimes(&history.ledger, caller, name)?.into_iter().min_by_key(|bucket| bucket.created);
                let first = first.map(|bucket| bucket.id.to_string());
                PastTree::stored_at(history, caller, (name, scope), &first.ok_or(error)?, progress)
            }
            located => located,
        }
    }

    /// The rights of its entries.
    pub(crate) fn rights(&self, buckets: &OpenBuckets) -> Result<RightsAt> {
        RightsAt::new(buckets, &self.past, self.end)
    }

    /// Whether a snapshot has taken this version while its program was in the middle of writing it.
    pub fn is_partial(&self, ledger: &Ledger, found: &PastFound) -> Result<bool> {
        match self.logged(ledger, &found.entry.content_txid())? {
            Some(put) if !found.entry.is_directory() => self.snapshots(ledger).is_partial(&put),
            _ => Ok(false),
        }
    }

    pub(crate) fn with_keys(self, keys: Option<Arc<BucketKeys>>) -> PastTree {
        PastTree { keys, ..self }
    }

    /// The WHEN of the last files of a bucket: before its deletion, or at the snapshot to which a rescue would return.
    pub fn last_sound_moment(history: &History, name: &BucketName) -> Result<Option<String>> {
        let ledger = &history.ledger;
        let Some(last) = moment::lifetimes(ledger, Caller::node(), name)?.pop() else { return Ok(None) };
        if let Some(index) = last.deleted {
            let deletion = ledger.transaction_at(index)?;
            return Ok(deletion.map(|logged| When::Before(logged.txid.to_string()).to_string()));
        }

        let snapshots = crate::snapshots::Snapshots::of(ledger, &last.id);
        let Some(snapshot) = snapshots.last_resort()? else { return Ok(None) };
        Ok(Some(snapshots.describe(&history.buckets, name, &snapshot)?.short().to_string()))
    }

    /// The same bucket with its last files. It keeps the description of this moment.
    pub(crate) fn latest(&self, ledger: &Ledger) -> Result<PastTree> {
        let lifetime = moment::lifetimes(self.ledger(ledger), &self.caller, &self.name)?
            .into_iter()
            .find(|lifetime| lifetime.id == self.id);
        let end = lifetime.and_then(|lifetime| lifetime.deleted).unwrap_or(self.past.end());
        Ok(PastTree { end, put_path: None, former: None, ..self.clone() })
    }

    /// The index up to the last block. A mount of the past outlives the one that it began with.
    fn newest_past(&self, ledger: &Ledger) -> Result<Past> {
        let newest = self.ledger(ledger).past(&self.id, &mut |_| ControlFlow::Continue(()))?;
        Ok(newest.unwrap_or_else(|| self.past.clone()))
    }

    pub fn exclusions(&self, ledger: &Ledger) -> Result<crate::exclusions::Exclusions> {
        crate::exclusions::Exclusions::read(self.ledger(ledger), &self.id, || Ok(self.keys.clone()))
    }

    /// Whether this is the bucket that has this name on this machine now.
    pub fn is_here(&self, catalog: &Catalog) -> bool {
        encryption::is_here(catalog, &self.name, &self.id)
    }

    /// Where the ledger has `path`.
    ///
    /// # Errors
    /// [`Kind::BadPath`].
    pub fn stored_path(&self, path: &BucketPath) -> Result<TreePath> {
        stored_path(self.keys.as_deref(), path)
    }

    /// The path that the ledger has as `stored`.
    pub fn opened_path(&self, stored: &TreePath) -> BucketPath {
        let stored = BucketPath::new(stored.as_bytes()).unwrap_or_default();
        self.keys.as_ref().map(|keys| keys.opened_path(&stored)).unwrap_or(stored)
    }

    /// Whether any path of this tree was encrypted with these keys.
    pub(crate) fn has_names_of(&self, ledger: &Ledger, keys: &BucketKeys) -> Result<bool> {
        let mut is_found = false;
        let walked = self.past.walk(ledger, self.end, &TreePath::root(), &mut |path, _| {
            if let Ok(stored) = BucketPath::new(path.as_bytes()) {
                is_found =
                    !stored.is_root() && keys.stored_path(&keys.opened_path(&stored)).is_ok_and(|it| it == stored);
            }
            if is_found { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        });
        walked?;
        Ok(is_found)
    }

    /// What `path` means at this moment. If WHEN was a put in the history of `path`, it means that version, whatever its name was.
    ///
    /// # Errors
    /// [`Kind::BadPath`]; the ledger cannot be read.
    pub fn find(&self, ledger: &Ledger, path: &BucketPath) -> Result<Option<PastFound>> {
        let mut stored_path = self.path_then(self.stored_path(path)?);
        let mut entry = self.entry(ledger, &stored_path)?;
        if let Some(put_path) = self.put_path.as_ref().filter(|put_path| **put_path != stored_path)
            && !(entry.as_ref().is_some_and(Entry::is_directory) && self.is_folder_at_last(ledger, &stored_path)?)
            && self.is_version_of(ledger, &stored_path)?
        {
            stored_path = put_path.clone();
            entry = self.entry(ledger, &stored_path)?;
        }
        entry.map(|entry| self.found(ledger, stored_path, entry)).transpose()
    }

    /// A path that was a folder then may mean a file now, whose version is wanted.
    fn is_folder_at_last(&self, ledger: &Ledger, stored: &TreePath) -> Result<bool> {
        if stored.is_root() {
            return Ok(true);
        }
        let last = self.past.entries_of(ledger, stored, 1)?.pop();
        Ok(last.is_none_or(|last| last.entry.is_directory()))
    }

    /// As [`PastTree::find`], where something must have been there.
    ///
    /// # Errors
    /// As there; [`Kind::FileMissing`].
    pub fn existing(&self, ledger: &Ledger, path: &BucketPath) -> Result<PastFound> {
        if let Some(found) = self.find(ledger, path)? {
            return Ok(found);
        }
        Err(match self.former_path(ledger, path)? {
            Some(former) => {
                self.missing(path).hint(format!("it was called {}/{} then", self.name, self.opened_path(&former)))
            }
            None => self.missing(path),
        })
    }

    /// The entry that was at a stored path, as [`PastTree::find`] returns it.
    ///
    /// # Errors
    /// The ledger cannot be read.
    pub(crate) fn found(&self, ledger: &Ledger, stored_path: TreePath, entry: Entry) -> Result<PastFound> {
        self.found_at(ledger, self.end, stored_path, entry)
    }

    fn found_at(&self, ledger: &Ledger, end: u64, stored_path: TreePath, entry: Entry) -> Result<PastFound> {
        if !is_unhashed(&entry) {
            return Ok(PastFound { stored_path, entry, was_open: false, end });
        }
        let hashed = self.past.last_hashed(ledger, end, &stored_path)?;
        Ok(PastFound { stored_path, entry: hashed.unwrap_or(entry), was_open: true, end })
    }

    /// What a stored path had before it was last replaced or removed.
    fn before_last_change(&self, ledger: &Ledger, stored: &TreePath) -> Result<Option<PastFound>> {
        let mut end = self.past.end();
        // The removals of the folders above it count as its changes, too.
        while let Some(Logged { index: Some(index), .. }) =
            self.ledger(ledger).last_change_before(&self.id, stored, end)?
        {
            end = index;
            if let Some(entry) = self.past.entry(ledger, end, stored)? {
                return self.found_at(ledger, end, stored.clone(), entry).map(Some);
            }
        }
        Ok(None)
    }

    /// A folder as it is in this tree, or as it was when it was removed. If there was none, it gets an entry without rights.
    fn last_folder(&self, ledger: &Ledger, stored_path: TreePath) -> Result<PastFound> {
        let present = self.entry(ledger, &stored_path)?.filter(Entry::is_directory);
        if present.is_none()
            && let Some(removed) = self.before_last_change(ledger, &stored_path)?.filter(|it| it.entry.is_directory())
        {
            return Ok(removed);
        }
        self.found(ledger, stored_path, present.unwrap_or_else(|| top_folder(&self.id, None)))
    }

    /// If WHEN was the version that `path` has lost last: that file with the attributes that it got after its put.
    fn with_last_attributes(&self, ledger: &Ledger, path: &BucketPath, found: PastFound) -> Result<PastFound> {
        if self.put_path.is_none() || found.entry.is_directory() {
            return Ok(found);
        }
        let last = self.before_last_change(ledger, &self.stored_path(path)?)?;
        Ok(last
            .filter(|last| !last.was_open && last.entry.content_txid() == found.entry.content_txid())
            .unwrap_or(found))
    }

    /// The entry at a stored path. The top folder gets one too.
    fn entry(&self, ledger: &Ledger, stored: &TreePath) -> Result<Option<Entry>> {
        if !stored.is_root() {
            return Ok(self.past.entry(ledger, self.end, stored)?);
        }
        let mode = self.past.root_mode(ledger, self.end)?;
        Ok(Some(top_folder(&self.id, mode)))
    }

    /// Whether the last transaction before this moment is in the history of the file at a stored path.
    fn is_version_of(&self, ledger: &Ledger, stored: &TreePath) -> Result<bool> {
        // The history of a folder has the puts of all files in it.
        if ledger.entry(&self.id, stored)?.is_some_and(|now| now.is_directory()) {
            return Ok(false);
        }
        // Editors rename a new file at once. That is found without reading all later versions.
        let next = self.ledger(ledger).history(
            &LogScope::Bucket(self.id),
            Order::OldestFirst,
            Some(self.end - 1),
            NEAR_TRANSACTIONS,
        );
        let next = next?;
        let is_its_rename = |logged: &Logged| {
            let change = logged.transaction.as_ref().and_then(Transaction::file);
            let of_put = change.filter(|change| change.source == next.first().map(|put| put.txid));
            of_put.is_some_and(|change| matches!(&change.op, FileOp::Rename { to, .. } if to == stored))
        };
        if next.iter().any(is_its_rename) {
            return Ok(true);
        }
        let mut newest = None;
        let visited = self.ledger(ledger).visit_saves(&self.id, stored, Some(self.end - 1), &mut |logged| {
            newest = logged.and_then(|logged| logged.index);
            if newest.is_some() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        });
        Ok(visited.map(|()| newest == Some(self.end - 1))?)
    }

    pub(crate) fn missing(&self, path: &BucketPath) -> Error {
        let PastTree { name, moment, .. } = self;
        let erased = if moment.may_hide_files { ", or its changes are erased" } else { "" };
        let error = Error::new(Kind::FileMissing, format!("{name}/{path} did not exist {moment}{erased}"));
        error.hint(format!("wizefs versions {} shows its versions", pasted(format!("{name}/{path}"))))
    }

    /// The size of an entry as its owner knows it.
    pub(crate) fn size_of(&self, entry: &Entry) -> u64 {
        match entry.leaf().and_then(|leaf| leaf.content.file()) {
            Some((size, _)) => self.keys.as_ref().and_then(|_| opened_size(size)).unwrap_or(size),
            None => self.target_of(entry).map_or(0, |target| target.len() as u64),
        }
    }

    /// Where a symbolic link points.
    fn target_of(&self, entry: &Entry) -> Option<Vec<u8>> {
        let Content::Symlink { target } = &entry.leaf()?.content else { return None };
        Some(self.keys.as_ref().and_then(|keys| keys.opened_target(target)).unwrap_or_else(|| target.clone()))
    }
}

/// `name` may be the two parts of a long encrypted name.
fn join(folder: &TreePath, name: &[u8]) -> Result<TreePath> {
    folder.join(name).ok_or_else(|| Error::new(Kind::BadPath, format!("a path below {folder} is too long")))
}

/// Whether it is a file of which only the size was recorded.
pub fn is_unhashed(entry: &Entry) -> bool {
    entry.leaf().is_some_and(|leaf| matches!(leaf.content.file(), Some((_, None))))
}

fn mode_of(entry: &Entry) -> u32 {
    entry.mode().unwrap_or(FOLDER_MODE)
}

fn kind_name(entry: &Entry) -> &'static str {
    match entry.leaf().map(|leaf| &leaf.content) {
        Some(Content::File { .. }) => "file",
        Some(Content::Symlink { .. }) => "symlink",
        None => "directory",
    }
}
