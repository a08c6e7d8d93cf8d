//! Follows the log of a bucket: marks the paths that it names, and repeats its moves in their order.
//!
//! A repeated move takes the marks below it along, so a folder moves at the cost of one name. A move that cannot be repeated marks
//! both ends with all below them, and their contents are then found by their hashes.

use super::Mirror;
use std::ops::ControlFlow;
use wizefs_api::error::{Error, Result};
use wizefs_datadir::root::rows;
use wizefs_fs::FoundKind;
use wizefs_ledger::{Body, Envelope, FileOp, Logged, PublicKey, Transaction, TreePath};
use wizefs_storage::buckets::follower::{self, Marks, ToDo};
use wizefs_storage::ledger_paths::bucket_path;

/// Number of transactions that are read at once.
const TRANSACTIONS: usize = 4096;

fn is_move(logged: &Logged) -> bool {
    logged.transaction.as_ref().and_then(Transaction::file).is_some_and(|file| !file.op.moves().is_empty())
}

impl Mirror<'_> {
    /// Handle the transactions that have become final since the last call. The first call marks everything.
    pub(super) fn replay(&self) -> Result<()> {
        let (id, size) = (&self.bucket.id, self.ledger.size());
        if self.copier.local_copies.marked_until(id)?.is_none() {
            return Ok(self.ledger.write_local(&follower::rows_of_new_copy(id, size))?);
        }
        let mut has_moved = false;
        loop {
            let mut news = Vec::new();
            self.copier.local_copies.visit_news(id, &mut |logged| {
                news.push(logged);
                if news.len() < TRANSACTIONS { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
            })?;
            has_moved |= news.iter().any(is_move);
            self.replay_these(&news, has_moved)?;
            if news.len() < TRANSACTIONS {
                return Ok(());
            }
        }
    }

    fn replay_these(&self, news: &[Logged], has_moves: bool) -> Result<()> {
        let Some(last) = news.last().and_then(|logged| logged.index) else { return Ok(()) };
        let (id, root) = (&self.bucket.id, TreePath::root());
        let marks = Marks::of(self.ledger, id);
        let mut of_root = marks.get(&root)?;
        if has_moves {
            // Moves cannot be repeated twice. So after a crash in between, everything is compared.
            marks.add(&root, ToDo::Deep)?;
            self.ledger.sync()?;
        }
        for logged in news {
            let (path, what) = match logged.transaction.as_ref().map(|transaction| &transaction.envelope) {
                Some(Envelope::Authored(authored)) => match &authored.body {
                    Body::File(file) => self.repeat(&file.op, &authored.author, &marks)?,
                    // Another home has other inodes. And under rules 1, the log may have moves that came too late.
                    Body::Hand { .. }
                        if has_moves || self.bucket.record.owner != *self.copier.ledger.own().public() =>
                    {
                        (root.clone(), ToDo::Deep)
                    }
                    _ => continue,
                },
                _ => (root.clone(), ToDo::Deep),
            };
            if path.is_root() { of_root = of_root.max(Some(what)) } else { marks.add(&path, what)? }
        }
        let root_row = of_root.map_or_else(|| follower::done(id, &root), |what| follower::to_do(id, &[], what));
        let rows = [root_row, (rows::seen(id), Some((last + 1).to_be_bytes().to_vec()))];
        if has_moves { self.commit(&rows) } else { self.ledger.write_local(&rows).map_err(Error::from) }
    }

    /// Repeat a change if it is a move by the bucket's home. Returns the mark that is still to be added.
    fn repeat(&self, op: &FileOp, author: &PublicKey, marks: &Marks<'_>) -> Result<(TreePath, ToDo)> {
        if let FileOp::Rename { from, to } = op
            && self.ledger.first_key(author)? == self.bucket.record.owner
            && self.rename(from, to).inspect_err(|error| tracing::debug!(%from, %to, %error, "not moved")) == Ok(true)
        {
            return marks.follow_move(from, to).map(|()| (from.clone(), ToDo::Look));
        }
        let (path, other) = op.paths();
        other.map_or(Ok(()), |other| marks.add(other, ToDo::Deep))?;
        // Every other change may replace a folder with all that is in it.
        Ok((path.clone(), if matches!(op, FileOp::Mkdir { .. }) { ToDo::Look } else { ToDo::Deep }))
    }

    /// Move what the copy has at `from`. Returns whether it has something.
    fn rename(&self, from: &TreePath, to: &TreePath) -> Result<bool> {
        let Some(source) = self.found(from)? else { return Ok(false) };
        let to_here = bucket_path(to)?;
        self.make_way(&to_here)?;
        if let Some(target) = self.found(to)? {
            // rename(2) replaces only a file by another one, and does nothing for two names of one file.
            let inode_at = |path| self.copy.inode_at(path).map_err(Error::from);
            let is_of_folder = source.kind == FoundKind::Directory || target.kind == FoundKind::Directory;
            if is_of_folder || inode_at(&source.path)? == inode_at(&target.path)? {
                self.remove(&target)?;
            }
        }
        self.replacing(&to_here, || self.copy.rename(&source.path, &to_here).map_err(Error::from))?;
        Ok(true)
    }
}
