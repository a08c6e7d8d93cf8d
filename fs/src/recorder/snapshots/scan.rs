//! Reads the metadata of recorded names from the backing.
//!
//! Programs can write during a scan. Their changes are marked as touched, and a final scan reads those while the gate is closed.

use super::builder::entry_key;
use crate::error::{FsError, FsResult};
use crate::intent::At;
use crate::listing;
use crate::manifest::{Entry, Key, Special, key_of};
use crate::metadata::Metadata;
use crate::owner_access::granted;
use crate::recorder::{Namespace, Recorder};
use crate::stat::{Id, Kind, Stat};
use crate::table::{self, NameRow, RowKey};
use rustix::fs::{Mode, OFlags};
use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::ops::ControlFlow;
use std::os::fd::OwnedFd;
use std::os::unix::ffi::{OsStrExt, OsStringExt};
use std::sync::Arc;

/// No recorded folder is deeper.
const MAX_DEPTH: usize = 1 << 16;

/// The entry of a name, or that it has none.
pub(crate) type Update = (Key, Option<Entry>);

pub(crate) struct Scan<'a> {
    recorder: &'a Recorder,
    has_namespace: bool,
}

/// `None` if the name cannot be opened, for a reason that concerns only it.
fn open_in(folder: &OwnedFd, name: &[u8]) -> FsResult<Option<OwnedFd>> {
    let name = OsStr::from_bytes(if name.is_empty() { b"." } else { name });
    let flags = OFlags::PATH | OFlags::NOFOLLOW | OFlags::CLOEXEC;
    unless_unreadable(granted(folder, || Ok(rustix::fs::openat(folder, name, flags, Mode::empty())?)))
}

/// One unreadable entry must not prevent a snapshot. It keeps its last metadata, and `verify` reports it.
fn unless_unreadable<T>(result: FsResult<T>) -> FsResult<Option<T>> {
    match result {
        Err(error) if error.is_exhausted() => Err(error),
        result => Ok(result.ok()),
    }
}

fn special_type(kind: Kind) -> Option<u32> {
    match kind {
        Kind::Fifo => Some(libc::S_IFIFO),
        Kind::CharDevice => Some(libc::S_IFCHR),
        Kind::BlockDevice => Some(libc::S_IFBLK),
        // A socket is useless without its program.
        Kind::Socket | Kind::File | Kind::Directory | Kind::Symlink => None,
    }
}

impl<'a> Scan<'a> {
    pub(crate) fn new(recorder: &'a Recorder, names: Option<&'a Namespace<'a>>) -> Scan<'a> {
        Scan { recorder, has_namespace: names.is_some() }
    }

    /// Read the entries that rows with these keys belong to.
    pub(crate) fn touched(&self, keys: Vec<Vec<u8>>) -> FsResult<Vec<Update>> {
        let mut names: BTreeSet<At> = BTreeSet::new();
        let mut inodes: BTreeSet<Id> = BTreeSet::new();
        for key in &keys {
            match RowKey::of(key) {
                Some(RowKey::Name(folder, name)) => {
                    names.insert((folder.0, name.to_vec()));
                    // The folder has a new modification time.
                    inodes.insert(folder);
                }
                Some(RowKey::Inode(id)) => _ = inodes.insert(id),
                None => {}
            }
        }
        for id in inodes {
            if id == Id::ROOT {
                names.insert((id.0, Vec::new()));
            } else if let Some(row) = self.recorder.inode_row(id)? {
                names.extend(row.links);
            }
        }

        let mut updates = Vec::with_capacity(names.len());
        for in_folder in Vec::from_iter(names).chunk_by(|a, b| a.0 == b.0) {
            let id = Id(in_folder[0].0);
            let folder = self.open_folder(id)?;
            for (_, name) in in_folder {
                updates.push(self.read(id, folder.as_deref(), name)?);
            }
        }
        Ok(updates)
    }

    /// Read all entries, folder by folder. Folders are found by their identities, so a rename cannot hide one.
    pub(super) fn all(&self, visit: &mut dyn FnMut(Vec<Update>) -> FsResult<()>) -> FsResult<()> {
        let sink = self.recorder.stream.sink();
        let mut folders = vec![Id::ROOT];
        sink.rows(table::NAMES, &mut |_, value| {
            // Reading its folder reports a damaged row.
            if let Ok(NameRow { id, kind: Kind::Directory }) = table::decode(value) {
                folders.push(Id(id));
            }
            ControlFlow::Continue(())
        })?;

        for id in folders {
            if self.recorder.queue.is_stopping() {
                return Err(FsError::Interrupted);
            }
            let mut names: BTreeSet<Vec<u8>> = table::names_in(sink, id)?.into_iter().map(|(name, _)| name).collect();
            if id == Id::ROOT {
                names.insert(Vec::new());
            }

            let folder = self.open_folder(id)?;
            if let Some(folder) = &folder {
                let mut listed = unless_unreadable(granted(folder, || listing::entries(folder)))?.unwrap_or_default();
                listed.retain(|entry| entry.kind.is_none_or(|kind| special_type(kind).is_some()));
                names.extend(listed.into_iter().map(|entry| entry.name.into_vec()));
            }

            visit(names.iter().map(|name| self.read(id, folder.as_deref(), name)).collect::<FsResult<_>>()?)?;
        }
        Ok(())
    }

    /// Open a folder by its recorded names. It may have another inode, as in a backing that was restored from a copy.
    fn open_folder(&self, id: Id) -> FsResult<Option<Arc<OwnedFd>>> {
        let _no_rename = (!self.has_namespace).then(|| self.recorder.lock_names());

        let mut names: Vec<Vec<u8>> = Vec::new();
        let mut at = id;
        while at != Id::ROOT {
            let link = self.recorder.inode_row(at)?.and_then(|row| row.links.into_iter().next());
            let Some((parent, name)) = link.filter(|_| names.len() < MAX_DEPTH) else { return Ok(None) };
            names.push(name);
            at = Id(parent);
        }

        let mut folder = self.recorder.inodes.root().fd()?;
        for name in names.iter().rev() {
            let Some(next) = open_in(&folder, name)? else { return Ok(None) };
            folder = Arc::new(next);
        }
        Ok(Some(folder))
    }

    fn read(&self, id: Id, folder: Option<&OwnedFd>, name: &[u8]) -> FsResult<Update> {
        let key = key_of(id.0, name);
        let row = match name {
            [] => Some(NameRow { id: id.0, kind: Kind::Directory }),
            name => self.recorder.name_row(id, OsStr::from_bytes(name))?,
        };
        let mut found = None;
        if let Some(folder) = folder
            && let Some(fd) = open_in(folder, name)?
        {
            found = unless_unreadable(self.describe(&fd, name))?;
        }

        let Some(row) = row else {
            return Ok((key, found.map(|(entry, _)| entry).filter(|entry| entry.special.is_some())));
        };
        let mut found = found.filter(|(_, kind)| *kind == row.kind).map(|(entry, _)| entry);

        // What was removed or replaced behind the mount keeps its metadata, so that a repair can bring it back.
        if !name.is_empty()
            && found.as_ref().is_none_or(|entry| entry.metadata.inode != row.id)
            && let Some(bytes) = self.recorder.stream.sink().row(&entry_key(&key))?
        {
            let old: Entry = table::decode(&bytes)?;
            if old.metadata.inode == row.id {
                return Ok((key, Some(old)));
            }
        }
        if let Some(entry) = &mut found {
            entry.metadata.inode = row.id;
        }
        Ok((key, found))
    }

    fn describe(&self, fd: &OwnedFd, name: &[u8]) -> FsResult<(Entry, Kind)> {
        let stat = Stat::of_fd(fd)?;
        let id = self.recorder.inodes.id_of(&stat);
        let metadata = self.recorder.as_recorded(id, Metadata::readable(fd, &stat, id)?)?;
        let special =
            special_type(stat.kind).map(|file_type| Special { name: name.to_vec(), file_type, device: stat.rdev });
        let other_names = if stat.kind == Kind::File { stat.nlink.saturating_sub(1) } else { 0 };
        Ok((Entry { metadata, other_names, xattrs: None, special }, stat.kind))
    }
}
