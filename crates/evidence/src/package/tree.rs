//! The folder that the changes in an excerpt give. Some may be left out, so no change is refused.

use super::exceptions::Code;
use super::invalid;
use std::collections::BTreeMap;
use wizefs_api::error::Result;
use wizefs_api::log_line::cause_name;
use wizefs_ledger::{Content, FileBody, FileOp, TreePath, TxId};

/// The number of the top folder.
const TOP: u64 = 0;
/// The most bytes of all paths, and how many more each change allows. One change can imply thousands of long ones.
const PATH_BYTES: (usize, usize) = (128 << 20, 4 << 10);

/// A file or link, and the change that put it.
#[derive(Debug)]
pub struct Put {
    pub content: Content,
    pub change: u64,
    pub index: u64,
    pub time_us: u64,
    pub cause: &'static str,
    /// Set if wizefs has not seen this content being written. It stays until the content changes.
    pub(super) mark: Option<Code>,
}

#[derive(Debug)]
enum Item {
    Folder(u64),
    Put(Box<Put>),
}

/// A file, link or folder.
#[derive(Debug)]
pub struct Entry {
    /// The change that last set or moved it.
    pub(super) txid: TxId,
    item: Item,
}

impl Entry {
    /// None for a folder.
    pub fn put(&self) -> Option<&Put> {
        if let Item::Put(put) = &self.item { Some(put) } else { None }
    }

    fn folder(&self) -> Option<u64> {
        if let Item::Folder(number) = self.item { Some(number) } else { None }
    }
}

/// The number of a folder, and a name in it.
type Place = (u64, Box<[u8]>);

/// What was in a removed folder stays here, but no path leads to it.
#[derive(Debug, Default)]
pub struct Tree {
    entries: BTreeMap<Place, Entry>,
    folders: u64,
    changes: usize,
}

impl Tree {
    fn place(&self, path: &TreePath) -> Option<Place> {
        let mut names = path.components();
        let last = names.next_back()?;
        let folder = names.try_fold(TOP, |folder, name| self.entries.get(&(folder, name.into()))?.folder())?;
        Some((folder, last.into()))
    }

    pub fn get(&self, path: &TreePath) -> Option<&Entry> {
        self.entries.get(&self.place(path)?)
    }

    /// Whether a change names the entries that are here.
    pub(super) fn fits(&self, change: &FileBody) -> bool {
        let txid = |path| self.get(path).map(|entry| entry.txid);
        let (path, other) = change.op.paths();
        (change.prior, change.source) == (txid(path), other.and_then(txid))
    }

    /// The paths at which a change names an earlier one that is not here. A part may imply a folder by another change than the bucket.
    pub(super) fn gaps<'c>(&self, change: &'c FileBody) -> Vec<&'c TreePath> {
        if matches!(change.op, FileOp::Mkdir { .. } | FileOp::Rmdir { .. }) {
            return Vec::new();
        }

        let (path, other) = change.op.paths();
        let named = Some(path).zip(change.prior).into_iter().chain(other.zip(change.source));
        let is_gap = |path, txid| self.get(path).is_none_or(|entry| entry.put().is_some() && entry.txid != txid);
        named.filter(|(path, txid)| is_gap(path, *txid)).map(|(path, _)| path).collect()
    }

    pub(super) fn apply(&mut self, (index, txid, time_us): (u64, TxId, u64), change: &FileBody) {
        self.changes += 1;
        match &change.op {
            FileOp::Put(put) | FileOp::Accept(put) => {
                let cause = if matches!(change.op, FileOp::Accept(_)) { "accepted" } else { cause_name(change.cause) };
                let is_known = !matches!(put.content, Content::File { hashes: None, .. });
                let mark =
                    [Code::Foreign, Code::Accepted, Code::Recovered].into_iter().find(|code| code.name() == cause);
                let new = match self.take(&put.path) {
                    Some(Item::Put(old)) if is_known && old.content == put.content => {
                        Put { cause, mark: mark.or(old.mark), ..*old }
                    }
                    _ => Put { content: put.content.clone(), change: change.change, index, time_us, cause, mark },
                };
                self.set(&put.path, txid, Item::Put(Box::new(new)));
            }
            FileOp::Remove { path } | FileOp::Rmdir { path } => drop(self.take(path)),
            FileOp::Mkdir { path, .. } => {
                let old = self.take(path).filter(|item| matches!(item, Item::Folder(_)));
                let folder = old.unwrap_or_else(|| Item::Folder(self.new_folder()));
                self.set(path, txid, folder);
            }
            FileOp::Rename { .. } | FileOp::Exchange { .. } => {
                let taken: Vec<_> =
                    change.op.moves().into_iter().filter_map(|(to, from)| Some((to, self.take(from)?))).collect();
                taken.into_iter().for_each(|(to, item)| self.set(to, txid, item));
            }
        }
    }

    fn new_folder(&mut self) -> u64 {
        self.folders += 1;
        self.folders
    }

    fn take(&mut self, path: &TreePath) -> Option<Item> {
        self.entries.remove(&self.place(path)?).map(|entry| entry.item)
    }

    /// Missing folders above it are implied.
    fn set(&mut self, path: &TreePath, txid: TxId, item: Item) {
        let mut names = path.components();
        let Some(last) = names.next_back() else { return };
        let mut folder = TOP;
        for name in names {
            let place = (folder, name.into());
            folder = self.entries.get(&place).and_then(Entry::folder).unwrap_or_else(|| {
                let number = self.new_folder();
                self.entries.insert(place, Entry { txid, item: Item::Folder(number) });
                number
            });
        }
        self.entries.insert((folder, last.into()), Entry { txid, item });
    }

    /// Visit every entry, a folder before what is in it.
    pub fn walk<'t>(&'t self, visit: &mut dyn FnMut(&TreePath, &'t Entry) -> Result<()>) -> Result<()> {
        let within = |folder: u64| self.entries.range((folder, Box::default())..(folder + 1, Box::default()));
        let mut open = vec![(TreePath::root(), within(TOP))];
        let mut room = PATH_BYTES.0 + PATH_BYTES.1 * self.changes;
        while let Some((folder, entries)) = open.last_mut() {
            let Some(((_, name), entry)) = entries.next() else {
                open.pop();
                continue;
            };
            let path = folder.join(name).ok_or_else(|| invalid("the changes lead to a path that is too long"))?;
            room =
                room.checked_sub(path.as_bytes().len()).ok_or_else(|| invalid("the folders are nested too deeply"))?;
            visit(&path, entry)?;
            open.extend(entry.folder().map(|number| (path, within(number))));
        }
        Ok(())
    }
}
