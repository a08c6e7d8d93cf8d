//! A bucket as it was at one moment: its entries come from the ledger, and its contents from the packs.

mod children;
mod choice;
mod content;
pub(crate) mod databases;
mod deleted;
mod diff;
pub(crate) mod documents;
mod file_system;
mod file_versions;
mod former_name;
mod history;
mod listing;
mod moment;
mod proofs;
pub(crate) mod restore;
pub(crate) mod special_names;
mod visibility;

pub(crate) use choice::Asked;
pub(crate) use diff::Diff;
pub(in crate::node) use file_system::{PastFs, Pause, Top};
pub(crate) use file_versions::{Version, versions_of};
pub(crate) use moment::{Pending, Scope, has_pending, has_pending_snapshot, ledger_with_pending, record};
pub(crate) use proofs::PastProof;
pub(in crate::node) use visibility::Visibility;

use super::files::ledger_paths::tree_path;
use super::snapshots::{RightsAt, Snapshots};
use super::{Node, PastMounts};
use crate::api;
use crate::error::{Error, Kind, Result};
use crate::name::{BucketName, pasted};
use crate::node::access::Caller;
use crate::node::chain::marks::is_foreign;
use crate::when::When;
use std::ops::ControlFlow;
use std::sync::Arc;
use wizefs_fs::BucketPath;
use wizefs_fs::cipher::{BucketKeys, opened_size};
use wizefs_ledger::state::EntryVersion;
use wizefs_ledger::{
    BucketId, Content, Entry, EntryNode, FileOp, History, Ledger, Logged, Order, Past, Put, Transaction, TreePath, TxId,
};

/// The mode of a folder that is only implied by its files.
pub(in crate::node) const FOLDER_MODE: u32 = 0o755;

/// How many transactions from a put on are searched for its rename.
const NEAR_TRANSACTIONS: usize = 16;

/// A bucket at one moment.
#[derive(Clone)]
pub(crate) struct PastTree {
    /// For whom it was opened.
    caller: Caller,
    pub(crate) name: BucketName,
    pub(crate) id: BucketId,
    pub(crate) past: Past,
    /// The moment is after all transactions with a lower index.
    pub(crate) end: u64,
    pub(crate) moment: api::Moment,
    /// Of an encrypted bucket.
    pub(crate) keys: Option<Arc<BucketKeys>>,
    /// If WHEN was a put in this bucket: its stored path.
    put_path: Option<TreePath>,
    follow: former_name::Follow,
    /// If a path is followed through its renames: its name at this moment.
    former: Option<former_name::FormerName>,
}

/// What a path meant at a moment.
#[derive(Debug, Clone)]
pub(crate) struct PastFound {
    /// Where the ledger had it then.
    pub(crate) stored_path: TreePath,
    pub(crate) entry: Entry,
    /// The file was being written. Then `entry` is its last one with hashes, if it had one.
    pub(crate) was_open: bool,
    /// The position in the log at which it was found.
    pub(crate) end: u64,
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
    pub(crate) fn at(
        node: &Node,
        caller: &Caller,
        (name, scope): (&BucketName, Scope<'_>),
        when: &str,
        progress: &mut dyn FnMut(api::Progress) -> ControlFlow<()>,
    ) -> Result<PastTree> {
        moment::locate(node, caller, (name, scope), (when, Pending::Included), progress)?.unlocked(node)
    }

    /// As [`PastTree::stored_at`], for a caller that needs final changes.
    ///
    /// # Errors
    /// As there; [`Kind::NotFinal`].
    pub(crate) fn final_at(
        node: &Node,
        caller: &Caller,
        (name, scope): (&BucketName, Scope<'_>),
        (when, pending): (&str, Pending),
        progress: &mut dyn FnMut(api::Progress) -> ControlFlow<()>,
    ) -> Result<PastTree> {
        moment::locate(node, caller, (name, scope), (when, pending), progress)
    }

    /// The same tree with its keys.
    ///
    /// # Errors
    /// [`Kind::Passphrase`] if the bucket is locked.
    pub(crate) fn unlocked(self, node: &Node) -> Result<PastTree> {
        let keys = keys_of(node, &self.name, &self.id)?;
        Ok(self.with_keys(keys))
    }

    /// The ledger in which its positions are valid.
    fn ledger<'a>(&'a self, node: &'a Node) -> &'a Ledger {
        self.past.ledger(&node.ledger)
    }

    /// A transaction with its position. Its block need not be final.
    fn logged(&self, node: &Node, txid: &TxId) -> Result<Option<Logged>> {
        Ok(self.ledger(node).transaction(txid)?)
    }

    fn transaction_at(&self, node: &Node, index: u64) -> Result<Option<Logged>> {
        Ok(self.ledger(node).transaction_at(index)?)
    }

    fn snapshots<'a>(&'a self, node: &'a Node) -> Snapshots<'a> {
        Snapshots::in_past(node, &self.past)
    }

    /// As [`PastTree::at`], but an encrypted bucket gets no keys, so its paths and contents are the stored ones.
    ///
    /// # Errors
    /// As there, except that the bucket may be locked.
    pub(crate) fn stored_at(
        node: &Node,
        caller: &Caller,
        (name, scope): (&BucketName, Scope<'_>),
        when: &str,
        progress: &mut dyn FnMut(api::Progress) -> ControlFlow<()>,
    ) -> Result<PastTree> {
        moment::locate(node, caller, (name, scope), (when, Pending::Included), progress)
    }

    /// As [`PastTree::stored_at`], but a time before the bucket means its creation.
    ///
    /// # Errors
    /// As there.
    pub(crate) fn stored_since(
        node: &Node,
        caller: &Caller,
        (name, scope): (&BucketName, Scope<'_>),
        when: &str,
        progress: &mut dyn FnMut(api::Progress) -> ControlFlow<()>,
    ) -> Result<PastTree> {
        match PastTree::stored_at(node, caller, (name, scope), when, progress) {
            Err(error) if error.kind == Kind::Usage && matches!(When::parse(when), Ok(When::Time(_))) => {
                let first =
                    moment::lifetimes(&node.ledger, caller, name)?.into_iter().min_by_key(|bucket| bucket.created);
                let first = first.map(|bucket| bucket.id.to_string());
                PastTree::stored_at(node, caller, (name, scope), &first.ok_or(error)?, progress)
            }
            located => located,
        }
    }

    /// The rights of its entries.
    pub(crate) fn rights(&self, node: &Node) -> Result<RightsAt> {
        RightsAt::new(node, &self.past, self.end)
    }

    /// Whether a snapshot has taken this version while its program was in the middle of writing it.
    pub(crate) fn is_partial(&self, node: &Node, found: &PastFound) -> Result<bool> {
        match self.logged(node, &found.entry.content_txid())? {
            Some(put) if !found.entry.is_directory() => self.snapshots(node).is_partial(&put),
            _ => Ok(false),
        }
    }

    pub(in crate::node) fn with_keys(self, keys: Option<Arc<BucketKeys>>) -> PastTree {
        PastTree { keys, ..self }
    }

    /// The WHEN of the last files of a bucket: before its deletion, or at the snapshot to which a rescue would return.
    pub(crate) fn last_sound_moment(node: &Node, name: &BucketName) -> Result<Option<String>> {
        let Some(last) = moment::lifetimes(&node.ledger, Caller::node(), name)?.pop() else { return Ok(None) };
        if let Some(index) = last.deleted {
            let deletion = node.ledger.transaction_at(index)?;
            return Ok(deletion.map(|logged| When::Before(logged.txid.to_string()).to_string()));
        }

        let snapshots = crate::node::snapshots::Snapshots::of(node, &last.id);
        let Some(snapshot) = snapshots.last_resort()? else { return Ok(None) };
        Ok(Some(snapshots.describe(name, &snapshot)?.short().to_string()))
    }

    /// The same bucket with its last files. It keeps the description of this moment.
    pub(in crate::node) fn latest(&self, node: &Node) -> Result<PastTree> {
        let lifetime = moment::lifetimes(self.ledger(node), &self.caller, &self.name)?
            .into_iter()
            .find(|lifetime| lifetime.id == self.id);
        let end = lifetime.and_then(|lifetime| lifetime.deleted).unwrap_or(self.past.end());
        Ok(PastTree { end, put_path: None, former: None, ..self.clone() })
    }

    /// The index up to the last block. A mount of the past outlives the one that it began with.
    fn newest_past(&self, node: &Node) -> Result<Past> {
        let newest = self.ledger(node).past(&self.id, &mut |_| ControlFlow::Continue(()))?;
        Ok(newest.unwrap_or_else(|| self.past.clone()))
    }

    pub(crate) fn exclusions(&self, node: &Node) -> Result<super::exclusions::Exclusions> {
        super::exclusions::Exclusions::read(self.ledger(node), &self.id, || Ok(self.keys.clone()))
    }

    /// Whether this is the bucket that has this name on this machine now.
    pub(crate) fn is_here(&self, node: &Node) -> bool {
        moment::is_here(node, &self.name, &self.id)
    }

    /// Where the ledger has `path`.
    ///
    /// # Errors
    /// [`Kind::BadPath`].
    pub(crate) fn stored_path(&self, path: &BucketPath) -> Result<TreePath> {
        stored_path(self.keys.as_deref(), path)
    }

    /// The path that the ledger has as `stored`.
    pub(crate) fn opened_path(&self, stored: &TreePath) -> BucketPath {
        let stored = BucketPath::new(stored.as_bytes()).unwrap_or_default();
        self.keys.as_ref().map(|keys| keys.opened_path(&stored)).unwrap_or(stored)
    }

    /// Whether any path of this tree was encrypted with these keys.
    pub(in crate::node) fn has_names_of(&self, node: &Node, keys: &BucketKeys) -> Result<bool> {
        let mut is_found = false;
        let walked = self.past.walk(&node.ledger, self.end, &TreePath::root(), &mut |path, _| {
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
    pub(crate) fn find(&self, node: &Node, path: &BucketPath) -> Result<Option<PastFound>> {
        let mut stored_path = self.path_then(self.stored_path(path)?);
        let mut entry = self.entry(node, &stored_path)?;
        if let Some(put_path) = self.put_path.as_ref().filter(|put_path| **put_path != stored_path)
            && !(entry.as_ref().is_some_and(Entry::is_directory) && self.is_folder_at_last(node, &stored_path)?)
            && self.is_version_of(node, &stored_path)?
        {
            stored_path = put_path.clone();
            entry = self.entry(node, &stored_path)?;
        }
        entry.map(|entry| self.found(node, stored_path, entry)).transpose()
    }

    /// A path that was a folder then may mean a file now, whose version is wanted.
    fn is_folder_at_last(&self, node: &Node, stored: &TreePath) -> Result<bool> {
        if stored.is_root() {
            return Ok(true);
        }
        let last = self.past.entries_of(&node.ledger, stored, 1)?.pop();
        Ok(last.is_none_or(|last| last.entry.is_directory()))
    }

    /// As [`PastTree::find`], where something must have been there.
    ///
    /// # Errors
    /// As there; [`Kind::FileMissing`].
    pub(crate) fn existing(&self, node: &Node, path: &BucketPath) -> Result<PastFound> {
        if let Some(found) = self.find(node, path)? {
            return Ok(found);
        }
        Err(match self.former_path(node, path)? {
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
    pub(crate) fn found(&self, node: &Node, stored_path: TreePath, entry: Entry) -> Result<PastFound> {
        self.found_at(node, self.end, stored_path, entry)
    }

    pub(in crate::node) fn found_at(
        &self,
        node: &Node,
        end: u64,
        stored_path: TreePath,
        entry: Entry,
    ) -> Result<PastFound> {
        if !is_unhashed(&entry) {
            return Ok(PastFound { stored_path, entry, was_open: false, end });
        }
        let hashed = self.past.last_hashed(&node.ledger, end, &stored_path)?;
        Ok(PastFound { stored_path, entry: hashed.unwrap_or(entry), was_open: true, end })
    }

    /// What a stored path had before it was last replaced or removed.
    fn before_last_change(&self, node: &Node, stored: &TreePath) -> Result<Option<PastFound>> {
        let mut end = self.past.end();
        // The removals of the folders above it count as its changes, too.
        while let Some(Logged { index: Some(index), .. }) =
            self.ledger(node).last_change_before(&self.id, stored, end)?
        {
            end = index;
            if let Some(entry) = self.past.entry(&node.ledger, end, stored)? {
                return self.found_at(node, end, stored.clone(), entry).map(Some);
            }
        }
        Ok(None)
    }

    /// A folder as it is in this tree, or as it was when it was removed. If there was none, it gets an entry without rights.
    fn last_folder(&self, node: &Node, stored_path: TreePath) -> Result<PastFound> {
        let present = self.entry(node, &stored_path)?.filter(Entry::is_directory);
        if present.is_none()
            && let Some(removed) = self.before_last_change(node, &stored_path)?.filter(|it| it.entry.is_directory())
        {
            return Ok(removed);
        }
        self.found(node, stored_path, present.unwrap_or_else(|| top_folder(&self.id, None)))
    }

    /// If WHEN was the version that `path` has lost last: that file with the attributes that it got after its put.
    fn with_last_attributes(&self, node: &Node, path: &BucketPath, found: PastFound) -> Result<PastFound> {
        if self.put_path.is_none() || found.entry.is_directory() {
            return Ok(found);
        }
        let last = self.before_last_change(node, &self.stored_path(path)?)?;
        Ok(last
            .filter(|last| !last.was_open && last.entry.content_txid() == found.entry.content_txid())
            .unwrap_or(found))
    }

    /// The entry at a stored path. The top folder gets one too.
    fn entry(&self, node: &Node, stored: &TreePath) -> Result<Option<Entry>> {
        if !stored.is_root() {
            return Ok(self.past.entry(&node.ledger, self.end, stored)?);
        }
        let mode = self.past.root_mode(&node.ledger, self.end)?;
        Ok(Some(top_folder(&self.id, mode)))
    }

    /// Whether the last transaction before this moment is in the history of the file at a stored path.
    fn is_version_of(&self, node: &Node, stored: &TreePath) -> Result<bool> {
        // The history of a folder has the puts of all files in it.
        if node.ledger.entry(&self.id, stored)?.is_some_and(|now| now.is_directory()) {
            return Ok(false);
        }
        // Editors rename a new file at once. That is found without reading all later versions.
        let next = self.ledger(node).history(
            &History::Bucket(self.id),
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
        let visited = self.ledger(node).visit_saves(&self.id, stored, Some(self.end - 1), &mut |logged| {
            newest = logged.and_then(|logged| logged.index);
            if newest.is_some() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        });
        Ok(visited.map(|()| newest == Some(self.end - 1))?)
    }

    fn missing(&self, path: &BucketPath) -> Error {
        let PastTree { name, moment, .. } = self;
        let erased = if moment.may_hide_files { ", or its changes are erased" } else { "" };
        let error = Error::new(Kind::FileMissing, format!("{name}/{path} did not exist {moment}{erased}"));
        error.hint(format!("wizefs versions {} shows its versions", pasted(format!("{name}/{path}"))))
    }

    /// The size of an entry as its owner knows it.
    fn size_of(&self, entry: &Entry) -> u64 {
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

/// An entry for the top folder of a bucket.
pub(in crate::node) fn top_folder(id: &BucketId, mode: Option<u32>) -> Entry {
    Entry { version: EntryVersion::V1, txid: *id, node: EntryNode::Directory { id: *id, mode } }
}

/// The keys of an encrypted bucket, which must be unlocked.
pub(super) fn keys_of(node: &Node, name: &BucketName, id: &BucketId) -> Result<Option<Arc<BucketKeys>>> {
    if !node.is_encrypted(id)? {
        return Ok(None);
    }
    if moment::is_here(node, name, id) {
        return Ok(Some(Arc::new(BucketKeys::new(node.key(name)?.secret()))));
    }
    PastMounts::of(node).keys_of(id).map(Some).ok_or_else(|| {
        let error = Error::new(Kind::Passphrase, format!("{name} was encrypted, and is locked"));
        error.hint(format!("a mount of its past unlocks it: wizefs mount {name} --at WHEN --passfile FILE"))
    })
}

pub(in crate::node) fn stored_path(keys: Option<&BucketKeys>, path: &BucketPath) -> Result<TreePath> {
    let Some(keys) = keys else { return tree_path(path) };
    tree_path(&keys.stored_path(path).map_err(|e| Error::new(Kind::BadPath, e.to_string()))?)
}

/// `name` may be the two parts of a long encrypted name.
fn join(folder: &TreePath, name: &[u8]) -> Result<TreePath> {
    folder.join(name).ok_or_else(|| Error::new(Kind::BadPath, format!("a path below {folder} is too long")))
}

/// The put that a transaction states in this bucket.
fn put_in<'a>(id: &BucketId, logged: &'a Logged) -> Option<&'a Put> {
    match &logged.transaction.as_ref()?.file().filter(|file| file.bucket == *id)?.op {
        FileOp::Put(put) | FileOp::Accept(put) => Some(put),
        _ => None,
    }
}

/// Whether it is a file of which only the size was recorded.
pub(in crate::node) fn is_unhashed(entry: &Entry) -> bool {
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
