//! Histories: all transactions, those of a bucket, or those of one path, through every rename of it and of directories above it.
//!
//! The history of a path is followed backwards along trails. A trail is a path that is still to be followed. When it meets a
//! rename to its path, or to a directory above it, it continues at the old path. Trails that arrive at the same path are joined.
//! Positions are indexes in the log; pending transactions have the indexes that would follow.

mod directory;
mod saves;

use std::collections::BTreeMap;

use super::index::{bucket_of, bucket_prefix, index_in, path_prefix};
use super::*;
use crate::transaction::FileOp;

/// How many index rows to read at once.
const PAGE: usize = 256;

/// The transactions at one moment: those in the log, then the pending ones.
struct Timeline<'a> {
    ledger: &'a Ledger,
    size: u64,
    pending: Vec<(Arc<Waiting>, Transaction)>,
    /// The last block that was read, because the next transaction is often in it too.
    block: Option<Block>,
}

/// The paths that are followed backwards. `true` means in full: earlier files at the same path belong to the history too.
pub(super) type Trails = BTreeMap<TreePath, bool>;

/// What the history of a path has.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Width {
    /// The changes under its name, and under the earlier names of its files.
    Names,
    /// For a file, also the earlier events of its documents.
    Documents,
    /// The same, and a removed directory counts as the file that had its name.
    Versions,
}

/// Called with each position that was examined, and the transaction if it belongs to the history.
type Step<'a> = dyn FnMut(u64, Option<Logged>) -> ControlFlow<()> + 'a;

impl Ledger {
    /// The transactions of a history in order; pending ones are the last in time. `from` is the first log index to return
    /// (newest first: the highest; oldest first: the lowest); the default is the end where the order starts. Returns at most
    /// `limit`.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn history(&self, which: &LogScope, order: Order, from: Option<u64>, limit: usize) -> Result<Vec<Logged>> {
        let mut found = Vec::new();
        if limit > 0 {
            self.visit_history(which, order, from, &mut |logged| {
                found.extend(logged);
                if found.len() < limit { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
            })?;
        }
        Ok(found)
    }

    /// As [`Ledger::history`], but calls `visit` for each transaction as it is found, until it breaks. It is also called,
    /// without a transaction, for each position that does not belong to the history, because a path may have few transactions
    /// that are far apart.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn visit_history(
        &self,
        which: &LogScope,
        order: Order,
        from: Option<u64>,
        visit: &mut dyn FnMut(Option<Logged>) -> ControlFlow<()>,
    ) -> Result<()> {
        self.visit_with(Width::Names, which, order, from, visit)
    }

    fn visit_with(
        &self,
        width: Width,
        which: &LogScope,
        order: Order,
        from: Option<u64>,
        visit: &mut dyn FnMut(Option<Logged>) -> ControlFlow<()>,
    ) -> Result<()> {
        let mut timeline = self.timeline();
        match (which, order) {
            (LogScope::All, _) => timeline.all(order, from, &mut |_, logged| visit(logged)),
            (LogScope::Bucket(bucket), _) => timeline.of_bucket(bucket, order, from, &mut |_, logged| visit(logged)),
            (LogScope::Path(bucket, path), Order::NewestFirst) => {
                timeline.newest_of_path(bucket, path, width, from, visit)
            }
            (LogScope::Path(bucket, path), Order::OldestFirst) => {
                // All transactions must be found before the first can be returned.
                let (mut found, mut flow) = (Vec::new(), ControlFlow::Continue(()));
                timeline.of_path(bucket, path, width, &mut |at, logged| {
                    if from.is_some_and(|from| at < from) {
                        return ControlFlow::Break(());
                    }
                    found.extend(logged.map(|_| at));
                    flow = visit(None);
                    flow
                })?;
                while let (ControlFlow::Continue(()), Some(at)) = (flow, found.pop()) {
                    flow = visit(timeline.read(at)?);
                }
                Ok(())
            }
        }
    }

    /// The newest transaction that names a path, or that removed it with a directory above it. None if there is none, or all are
    /// erased.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn last_change(&self, bucket: &BucketId, path: &TreePath) -> Result<Option<Logged>> {
        self.last_change_before(bucket, path, u64::MAX)
    }

    /// As [`Ledger::last_change`], among the transactions whose index is below `end`.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn last_change_before(&self, bucket: &BucketId, path: &TreePath, end: u64) -> Result<Option<Logged>> {
        let mut timeline = self.timeline();
        let mut before = timeline.end().min(end);
        while let Some(at) = timeline.last_touching(bucket, path, before)? {
            let logged = timeline.read(at)?;
            let transaction = logged.as_ref().and_then(|logged| logged.transaction.as_ref());
            let is_it = transaction.and_then(Transaction::file).is_some_and(|file| {
                let (end, other) = file.op.paths();
                file.bucket == *bucket && (end == path || other == Some(path) || file.op.takes_away(path))
            });
            if is_it {
                return Ok(logged);
            }
            before = at;
        }
        Ok(None)
    }

    fn timeline(&self) -> Timeline<'_> {
        let live = self.live.lock();
        let (size, waiting) = (live.tip.header.log_size, live.mempool.range(0, u64::MAX));
        drop(live);
        let decode = |(_, waiting): (u64, Arc<Waiting>)| {
            let transaction = waiting.transaction();
            (waiting, transaction)
        };
        Timeline { ledger: self, size, pending: waiting.into_iter().map(decode).collect(), block: None }
    }
}

impl Timeline<'_> {
    fn end(&self) -> u64 {
        self.size + self.pending.len() as u64
    }

    fn read(&mut self, position: u64) -> Result<Option<Logged>> {
        let pending = position.checked_sub(self.size).and_then(|at| self.pending.get(at as usize));
        if let Some((waiting, _)) = pending {
            return Ok(Some(Logged::pending(waiting)));
        }
        let holds = |block: &Block| {
            let first = block.header.first_index;
            (first..first + u64::from(block.header.count)).contains(&position)
        };
        if !self.block.as_ref().is_some_and(holds) {
            self.block = self.ledger.block_of(position)?;
        }
        self.block.as_ref().map(|block| self.ledger.logged(position, block)).transpose()
    }

    /// The positions in the index rows with `prefix`, from `start` in the given direction, until `visit` breaks.
    fn scan(
        &self,
        prefix: &[u8],
        start: u64,
        order: Order,
        visit: &mut dyn FnMut(u64) -> ControlFlow<()>,
    ) -> Result<()> {
        let key = [prefix, &start.to_be_bytes()].concat();
        let direction = match order {
            Order::NewestFirst => Direction::Backward,
            Order::OldestFirst => Direction::Forward,
        };
        let scanned = self.ledger.store.scan(Column::Index, &key, direction, &mut |key, _| match index_in(key) {
            // Rows that were sealed after this timeline was taken appear among its pending ones.
            Some(index) if key.starts_with(prefix) && index < self.size => visit(index),
            Some(_) if key.starts_with(prefix) => ControlFlow::Continue(()),
            _ => ControlFlow::Break(()),
        });
        self.ledger.read(scanned)
    }

    fn all(&mut self, order: Order, from: Option<u64>, step: &mut Step<'_>) -> Result<()> {
        let end = self.end();
        let mut left = match order {
            Order::NewestFirst => 0..from.map_or(end, |from| from.saturating_add(1).min(end)),
            Order::OldestFirst => from.unwrap_or(0)..end,
        };
        let mut next = || if order == Order::NewestFirst { left.next_back() } else { left.next() };
        while let Some(at) = next() {
            if step(at, self.read(at)?).is_break() {
                break;
            }
        }
        Ok(())
    }

    fn of_bucket(&mut self, bucket: &BucketId, order: Order, from: Option<u64>, step: &mut Step<'_>) -> Result<()> {
        let mut from = from;
        loop {
            let page = self.page(bucket, order, from)?;
            for at in &page {
                if step(*at, self.read(*at)?).is_break() {
                    return Ok(());
                }
            }
            from = match (order, page.last()) {
                (Order::NewestFirst, Some(last)) if *last > 0 => Some(last - 1),
                (Order::OldestFirst, Some(last)) => Some(last + 1),
                _ => return Ok(()),
            };
        }
    }

    /// The next positions of a bucket, from `from`; none at the end.
    fn page(&self, bucket: &BucketId, order: Order, from: Option<u64>) -> Result<Vec<u64>> {
        let pending = self.pending.iter().enumerate().filter_map(|(at, (waiting, transaction))| {
            (bucket_of(&waiting.txid, transaction) == Some(*bucket)).then_some(self.size + at as u64)
        });
        let mut positions = Vec::new();
        if order == Order::NewestFirst {
            positions.extend(pending.clone().rev().filter(|at| from.is_none_or(|from| *at <= from)));
        }
        let start = from.unwrap_or(if order == Order::NewestFirst { u64::MAX } else { 0 });
        if positions.len() < PAGE {
            self.scan(&bucket_prefix(bucket), start, order, &mut |index| {
                positions.push(index);
                if positions.len() >= PAGE { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
            })?;
        }
        if order == Order::OldestFirst && positions.len() < PAGE {
            positions.extend(pending.filter(|at| from.is_none_or(|from| *at >= from)));
        }
        Ok(positions)
    }

    /// The last position before `before` of a transaction that names `path`.
    fn last_naming(&self, bucket: &BucketId, path: &TreePath, before: u64) -> Result<Option<u64>> {
        let above = before.saturating_sub(self.size) as usize;
        let pending = &self.pending[..above.min(self.pending.len())];
        if let Some(at) = pending.iter().rposition(|(_, transaction)| names(transaction, bucket, path)) {
            return Ok(Some(self.size + at as u64));
        }
        let Some(start) = before.min(self.size).checked_sub(1) else { return Ok(None) };
        let mut last = None;
        self.scan(&path_prefix(bucket, path), start, Order::NewestFirst, &mut |index| {
            last = Some(index);
            ControlFlow::Break(())
        })?;
        Ok(last)
    }

    /// The last position before `before` of a transaction that names a path or a directory above it.
    fn last_touching(&self, bucket: &BucketId, path: &TreePath, before: u64) -> Result<Option<u64>> {
        let mut last = None;
        for here in path.ancestors() {
            last = last.max(self.last_naming(bucket, &here, before)?);
        }
        Ok(last)
    }

    fn newest_of_path(
        &mut self,
        bucket: &BucketId,
        path: &TreePath,
        width: Width,
        from: Option<u64>,
        visit: &mut dyn FnMut(Option<Logged>) -> ControlFlow<()>,
    ) -> Result<()> {
        let step = &mut |at, logged: Option<Logged>| visit(logged.filter(|_| from.is_none_or(|from| at <= from)));
        self.of_path(bucket, path, width, step)
    }

    /// The history of what is or was at a path, newest first.
    fn of_path(&mut self, bucket: &BucketId, path: &TreePath, width: Width, step: &mut Step<'_>) -> Result<()> {
        let entry = if path.is_root() { None } else { self.ledger.entry(bucket, path)? };
        let is_directory = match entry {
            Some(entry) => entry.is_directory(),
            None => path.is_root() || (width != Width::Versions && self.was_directory(bucket, path)?),
        };
        match width {
            _ if is_directory => self.of_directory(bucket, path, step),
            Width::Names => self.of_file(bucket, path, width, step),
            Width::Documents | Width::Versions => self.of_documents(bucket, path, step),
        }
    }

    /// Whether the last thing at a path was a directory. Renames do not say what they move, so this looks before them.
    fn was_directory(&mut self, bucket: &BucketId, path: &TreePath) -> Result<bool> {
        let mut was_directory = false;
        self.of_file(bucket, path, Width::Names, &mut |_, logged| {
            let file = logged.as_ref().and_then(|logged| logged.transaction.as_ref()?.file());
            let Some(file) = file.filter(|file| file.op.moves().is_empty()) else { return ControlFlow::Continue(()) };
            was_directory = matches!(file.op, FileOp::Mkdir { .. } | FileOp::Rmdir { .. });
            ControlFlow::Break(())
        })?;
        Ok(was_directory)
    }

    /// The history of the present or former file at a path, newest first.
    fn of_file(&mut self, bucket: &BucketId, path: &TreePath, width: Width, step: &mut Step<'_>) -> Result<()> {
        // A folder has other documents if it only shared a former name, such as "New folder", or if this one was moved into its place.
        let is_of_namesake = |trail: &TreePath, op: &FileOp| {
            let (target, other) = op.paths();
            let is_named = target == trail || other == Some(trail);
            let is_moved_in = op.moves().into_iter().any(|(to, _)| trail.below(to).is_some());
            width != Width::Names && !is_named && (is_moved_in || trail != path && op.takes_away(trail))
        };

        // Sorted by the position where each trail continues. From there back, only its path matters.
        let mut trails: BTreeMap<u64, Trails> = BTreeMap::new();
        let (mut before, mut moved) = (self.end(), Trails::from([(path.clone(), true)]));
        loop {
            for (path, whole) in moved {
                if let Some(at) = self.last_touching(bucket, &path, before)? {
                    join(trails.entry(at).or_default(), path, whole);
                }
            }
            let Some((at, here)) = trails.pop_last() else { return Ok(()) };
            (before, moved) = (at, Trails::new());
            let logged = self.read(at)?;
            let transaction = logged.as_ref().and_then(|logged| logged.transaction.as_ref());
            let mut ours = false;
            match transaction.and_then(Transaction::file).filter(|file| file.bucket == *bucket) {
                Some(file) => {
                    for (path, whole) in here {
                        if !is_of_namesake(&path, &file.op) {
                            ours |= walk_back(path, whole, &file.op, file.prior.is_none(), &mut moved);
                            continue;
                        }
                        let earlier = file.op.moves().into_iter().find_map(|(to, from)| path.rebased(to, from));
                        earlier.into_iter().for_each(|earlier| join(&mut moved, earlier, whole));
                    }
                }
                // Its effect on the paths is unknown because it is erased, but it named them.
                None => moved = here,
            }
            if step(at, logged.filter(|_| ours)).is_break() {
                return Ok(());
            }
        }
    }
}

fn names(transaction: &Transaction, bucket: &BucketId, path: &TreePath) -> bool {
    transaction.file().is_some_and(|file| {
        let (end, other) = file.op.paths();
        file.bucket == *bucket && (end == path || other == Some(path))
    })
}

/// Add a trail. If there is one with the same path, the two become one, which is in full if either is.
fn join(trails: &mut Trails, path: TreePath, whole: bool) {
    *trails.entry(path).or_default() |= whole;
}

/// Move a trail one step back over `op`, which names its path or a directory above it, and add it to `trails` where it
/// continues. Returns whether the operation names the path itself, and so belongs to its history.
pub(super) fn walk_back(trail: TreePath, whole: bool, op: &FileOp, first: bool, trails: &mut Trails) -> bool {
    let (path, other) = op.paths();
    let names = *path == trail || other == Some(&trail);
    let arrived = op.moves().into_iter().find_map(|(to, from)| trail.rebased(to, from));
    if let Some(earlier) = arrived {
        // The earlier file here was replaced. It belongs only to the full history of the path.
        if whole {
            join(trails, trail, true);
        }
        join(trails, earlier, whole && !names);
        return names;
    }
    let is_end = match op {
        FileOp::Put(_) | FileOp::Accept(_) => !names,
        FileOp::Mkdir { .. } => false,
        FileOp::Remove { .. } | FileOp::Rmdir { .. } | FileOp::Rename { .. } | FileOp::Exchange { .. } => true,
    };
    if is_end && !whole {
        // An earlier file at the same path, which was gone before this one arrived.
        return false;
    }
    let is_start = names && first && !is_end;
    if whole || !is_start {
        join(trails, trail, whole);
    }
    names
}
