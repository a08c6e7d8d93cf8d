//! The history of a directory and everything below it.
//!
//! Where the past of the bucket is indexed, only the transactions that can belong to it are read. Elsewhere all of the bucket's are.

use std::collections::BTreeSet;

use super::*;

/// After this many transactions of other directories, the past is indexed, because the next question would read them again.
const SKIPPED_MAX: usize = if cfg!(test) { 64 } else { 8_192 };

/// The way back through the log.
struct Walk<'a, 'b> {
    is_root: bool,
    /// The paths that the directory has had so far. The newest findings are last.
    paths: Vec<TreePath>,
    /// All positions from this one on are done.
    before: u64,
    skipped: usize,
    is_stopped: bool,
    step: &'a mut Step<'b>,
}

impl Walk<'_, '_> {
    fn visit(&mut self, at: u64, logged: Option<Logged>) -> ControlFlow<()> {
        let transaction = logged.as_ref().and_then(|logged| logged.transaction.as_ref());
        // The root directory also has the creation and deletion of the bucket.
        let is_ours = transaction.is_some_and(|it| it.file().map_or(self.is_root, |file| self.follow(&file.op)));
        self.before = at;
        self.skipped += usize::from(!is_ours);
        let flow = (self.step)(at, logged.filter(|_| is_ours));
        self.is_stopped = flow.is_break();
        flow
    }

    /// Note where the directory came from. Returns whether the operation belongs to its history.
    fn follow(&mut self, op: &FileOp) -> bool {
        let (path, other) = op.paths();
        let is_inside = |path: &TreePath| self.paths.iter().any(|known| path.below(known).is_some());
        let is_ours = is_inside(path) || other.is_some_and(is_inside);
        let came_from = |(to, from): (&TreePath, &TreePath)| {
            self.paths.iter().filter_map(|known| known.rebased(to, from)).collect::<Vec<_>>()
        };
        let earlier: BTreeSet<TreePath> = op.moves().into_iter().flat_map(came_from).collect();
        let new: Vec<TreePath> = earlier.into_iter().filter(|path| !self.paths.contains(path)).collect();
        self.paths.extend(new);
        is_ours
    }
}

impl Timeline<'_> {
    /// The history of a directory and everything below it, newest first.
    pub(super) fn of_directory(&mut self, bucket: &BucketId, directory: &TreePath, step: &mut Step<'_>) -> Result<()> {
        let (is_root, paths) = (directory.is_root(), vec![directory.clone()]);
        let mut walk = Walk { is_root, paths, before: self.end(), skipped: 0, is_stopped: false, step };
        if !is_root {
            let (size, (indexed, _)) = (self.size, self.ledger.indexed_below(bucket, &TreePath::root())?);
            self.read_all(bucket, &mut walk, |walk, at| at < indexed || (at < size && walk.skipped > SKIPPED_MAX))?;
            if walk.before > indexed && walk.skipped > SKIPPED_MAX && !walk.is_stopped {
                match self.ledger.past(bucket, &mut |_| (walk.step)(walk.before, None)) {
                    Ok(past) => walk.is_stopped = past.is_none(),
                    Err(error) => tracing::debug!(%error, "the history of a directory is read without an index"),
                }
            }
            self.read_indexed(bucket, &mut walk)?;
        }
        self.read_all(bucket, &mut walk, |_, _| false)
    }

    /// Read each transaction of the bucket, until `is_enough` for a final one.
    fn read_all(
        &mut self,
        bucket: &BucketId,
        walk: &mut Walk<'_, '_>,
        is_enough: impl Fn(&Walk<'_, '_>, u64) -> bool,
    ) -> Result<()> {
        let Some(from) = walk.before.checked_sub(1).filter(|_| !walk.is_stopped) else { return Ok(()) };
        let (size, mut left) = (self.size, 0);
        self.of_bucket(bucket, Order::NewestFirst, Some(from), &mut |at, logged| {
            if at < size && is_enough(walk, at) {
                left = at + 1;
                return ControlFlow::Break(());
            }
            walk.visit(at, logged)
        })?;
        walk.before = left;
        Ok(())
    }

    /// Read the transactions that name a path of the directory, or one above or below it. Returns early if the index does not reach
    /// the place of the walk, as after an erasure.
    fn read_indexed(&mut self, bucket: &BucketId, walk: &mut Walk<'_, '_>) -> Result<()> {
        let (mut candidates, mut followed) = (BTreeSet::new(), 0);
        while !walk.is_stopped && walk.before > 0 {
            for path in &walk.paths[followed..] {
                let (indexed, below) = self.ledger.indexed_below(bucket, path)?;
                if indexed < walk.before {
                    return Ok(());
                }
                candidates.append(&mut below.into_iter().filter(|at| *at < walk.before).collect());
                for here in path.ancestors() {
                    self.scan(&path_prefix(bucket, &here), walk.before - 1, Order::NewestFirst, &mut |at| {
                        candidates.insert(at);
                        ControlFlow::Continue(())
                    })?;
                }
            }
            followed = walk.paths.len();
            match candidates.pop_last() {
                Some(at) => walk.is_stopped = walk.visit(at, self.read(at)?).is_break(),
                None => walk.before = 0,
            }
        }
        Ok(())
    }
}
