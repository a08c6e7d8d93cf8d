//! A snapshot as a source of rights for another position in the log: finds the entries that have not changed in between.

use crate::buckets::OpenBuckets;
use crate::repositories::Repositories;
use crate::repositories::manifests::if_kept;
use crate::snapshots::{Snapshot, Snapshots};
use parking_lot::{Mutex, MutexGuard};
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::ops::{ControlFlow, Range};
use std::sync::Arc;
use wizefs_api::error::Result;
use wizefs_fs::error::FsResult;
use wizefs_fs::manifest::{self, Manifest, Part};
use wizefs_ledger::{Entry, FileOp, Ledger, Order, Past, TreePath, TxId};

/// The most changes that are read between a position and a snapshot.
const MAX_CHANGES: usize = 100_000;
/// The most snapshots that are searched for a manifest. That is a week of a busy bucket whose packs are full.
const MAX_SNAPSHOTS: usize = 10_000;
/// The most manifests that stay open.
const MAX_OPEN: usize = 512;

/// Which snapshots may stand in for one whose manifest is not kept.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Instead {
    None,
    Earlier,
    Later,
}

/// The snapshots that were opened so far. Positions share them, so that each change is read once.
#[derive(Default)]
pub(crate) struct Sources(Mutex<HashMap<Search, Option<Arc<Opened>>>>);

/// The index of the snapshot at which a search for a manifest begins, and its direction.
type Search = (u64, Instead);

/// A snapshot whose manifest is kept.
struct Opened {
    snapshot: Snapshot,
    manifest: Manifest,
    past: Past,
    around: Mutex<Around>,
}

/// An open snapshot, and the position whose entries are looked up in it.
pub(super) struct Source {
    opened: Arc<Opened>,
    end: u64,
}

/// The changes near a snapshot, as far as they were read.
struct Around {
    read: Range<u64>,
    count: usize,
    renames: BTreeMap<u64, FileOp>,
    /// Where each folder has got another owner, mode or ACL.
    changed_folders: HashMap<TxId, BTreeSet<u64>>,
    /// Commands have made all changes from the snapshot to the start of this range, but not all to its end.
    end_of_commands: Range<u64>,
}

impl Sources {
    /// The snapshot `first` as a source for the position `end`.
    pub(super) fn open(
        &self,
        buckets: &OpenBuckets,
        (past, end): (&Past, u64),
        first: Option<&Snapshot>,
        instead: Instead,
    ) -> Result<Option<Source>> {
        let Some(first) = first else { return Ok(None) };
        let mut all = self.0.lock();
        let opened = match all.get(&(first.index, instead)) {
            Some(known) => known.clone(),
            None => Opened::nearest(buckets, past, first, instead)?.map(Arc::new),
        };

        if all.len() == MAX_OPEN {
            all.clear();
        }
        all.insert((first.index, instead), opened.clone());
        Ok(opened.map(|opened| Source { opened, end }))
    }
}

impl Opened {
    fn of(repositories: &Repositories, past: &Past, snapshot: &Snapshot) -> Result<Option<Opened>> {
        let Some(head) = snapshot.record.head() else { return Ok(None) };
        let load = |part| repositories.read_part(&past.bucket(), part);
        let Some(manifest) = if_kept(Manifest::open(head, &load))? else { return Ok(None) };

        let around = Around {
            read: snapshot.index..snapshot.index,
            count: 0,
            renames: BTreeMap::new(),
            changed_folders: HashMap::new(),
            end_of_commands: snapshot.index..u64::MAX,
        };
        Ok(Some(Opened { snapshot: snapshot.clone(), manifest, past: past.clone(), around: Mutex::new(around) }))
    }

    fn nearest(buckets: &OpenBuckets, past: &Past, first: &Snapshot, instead: Instead) -> Result<Option<Opened>> {
        let snapshots = Snapshots::in_past(&buckets.ledger, past);
        let mut next = Some(first.clone());
        for _ in 0..MAX_SNAPSHOTS {
            let Some(snapshot) = next else { break };
            if let Some(opened) = Opened::of(&buckets.repositories, past, &snapshot)? {
                return Ok(Some(opened));
            }
            next = match instead {
                Instead::None => None,
                Instead::Earlier => snapshots.before(snapshot.index)?,
                Instead::Later => snapshots.from(snapshot.index + 1)?,
            };
        }
        Ok(None)
    }
}

impl Source {
    pub(super) fn snapshot(&self) -> &Snapshot {
        &self.opened.snapshot
    }

    pub(super) fn manifest(&self) -> &Manifest {
        &self.opened.manifest
    }

    pub(super) fn is_later(&self) -> bool {
        self.snapshot().index >= self.end
    }

    /// Under stake, no machine takes owners, ACLs or devices from another.
    pub(super) fn is_trusted(&self, ledger: &Ledger) -> bool {
        let snapshot = self.snapshot();
        let is_own = snapshot.author == *ledger.own().public() && snapshot.record.origin.is_none();
        is_own || !ledger.has_strangers()
    }

    pub(super) fn load(&self, repositories: &Repositories, part: Part) -> FsResult<Vec<u8>> {
        repositories.read_part(&self.opened.past.bucket(), part)
    }

    /// Whatever the snapshot has at a path.
    pub(super) fn look_up(&self, repositories: &Repositories, path: &TreePath) -> Result<Option<manifest::Entry>> {
        Ok(if_kept(self.manifest().find(path.as_bytes(), &|part| self.load(repositories, part)))?.flatten())
    }

    /// This very entry, if only its name has changed between the position and the snapshot.
    pub(super) fn find(
        &self,
        buckets: &OpenBuckets,
        path: &TreePath,
        entry: &Entry,
    ) -> Result<Option<manifest::Entry>> {
        if self.has_at(&buckets.ledger, path, entry)? {
            return self.look_up(&buckets.repositories, path);
        }
        let moved = self.follow(&buckets.ledger, path)?;
        if moved != *path && self.has_at(&buckets.ledger, &moved, entry)? {
            self.look_up(&buckets.repositories, &moved)
        } else {
            Ok(None)
        }
    }

    fn has_at(&self, ledger: &Ledger, path: &TreePath, entry: &Entry) -> Result<bool> {
        let there = self.opened.past.entry(ledger, self.snapshot().index, path)?;
        let Some(there) = there.filter(|there| there.directory_id() == entry.directory_id()) else { return Ok(false) };
        if there.content_txid() == entry.content_txid() {
            return Ok(true);
        }

        // A rename gives a folder another transaction, too.
        let Some(id) = entry.directory_id() else { return Ok(false) };
        let (around, between) = (self.read_changes(ledger)?, self.between());
        let is_read = around.read.start <= between.start && between.end <= around.read.end;
        Ok(is_read && around.changed_folders.get(&id).is_none_or(|places| places.range(between).next().is_none()))
    }

    /// The path that an entry has in the snapshot.
    pub(super) fn follow(&self, ledger: &Ledger, path: &TreePath) -> Result<TreePath> {
        let apply = |moved: TreePath, (_, rename): (&u64, &FileOp)| {
            let step = |(to, from): (&TreePath, &TreePath)| {
                if self.is_later() { moved.rebased(from, to) } else { moved.rebased(to, from) }
            };
            rename.moves().into_iter().find_map(step).unwrap_or(moved)
        };

        let around = self.read_changes(ledger)?;
        let renames = around.renames.range(self.between());
        Ok(if self.is_later() { renames.fold(path.clone(), apply) } else { renames.rev().fold(path.clone(), apply) })
    }

    /// Whether this is an earlier snapshot, and no program has changed anything since.
    pub(super) fn has_only_commands(&self, ledger: &Ledger) -> Result<bool> {
        if self.is_later() {
            return Ok(false);
        }

        let unknown = &mut self.opened.around.lock().end_of_commands;
        if unknown.start < self.end && self.end < unknown.end {
            match Snapshots::in_past(ledger, &self.opened.past).has_only_commands(unknown.start..self.end)? {
                true => unknown.start = self.end,
                false => unknown.end = self.end,
            }
        }
        Ok(self.end <= unknown.start)
    }

    /// The indexes between the position and the snapshot.
    fn between(&self) -> Range<u64> {
        self.end.min(self.snapshot().index)..self.end.max(self.snapshot().index)
    }

    /// Read on from the snapshot towards the position.
    fn read_changes(&self, ledger: &Ledger) -> Result<MutexGuard<'_, Around>> {
        let past = &self.opened.past;
        let mut around = self.opened.around.lock();
        let (unread, order) = match self.is_later() {
            true => (self.end..around.read.start, Order::NewestFirst),
            false => (around.read.end..self.end, Order::OldestFirst),
        };

        let mut reached = self.end;
        Snapshots::in_past(ledger, past).each_change(unread, order, &mut |change, _, index| {
            if around.count == MAX_CHANGES {
                reached = if self.is_later() { index + 1 } else { index };
                return Ok(ControlFlow::Break(()));
            }
            around.count += 1;

            match &change.op {
                FileOp::Mkdir { path, .. } if !path.is_root() => {
                    let folder = past.entry(ledger, index, path)?;
                    if let Some(id) = folder.and_then(|folder| folder.directory_id()) {
                        around.changed_folders.entry(id).or_default().insert(index);
                    }
                }
                op if !op.moves().is_empty() => drop(around.renames.insert(index, op.clone())),
                _ => {}
            }
            Ok(ControlFlow::Continue(()))
        })?;

        around.read = around.read.start.min(reached)..around.read.end.max(reached);
        Ok(around)
    }
}
