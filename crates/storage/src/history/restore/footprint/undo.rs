//! `--undo`: finds what one restore has written. Its changes are recorded with its [`Beginning`].

use super::{Footprint, Replay, moved, path_of};
use crate::buckets::rights::{RightsAt, top_folder};
use crate::history::databases::{database_of, journals_of};
use crate::history::{History, PastTree};
use std::ops::ControlFlow;
use wizefs_api::Beginning;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::pasted;
use wizefs_fs::{BucketPath, Metadata};
use wizefs_ledger::{Cause, Entry, FileOp, Order, TreePath};

impl Replay<'_> {
    /// Add the changes of the first restore at or below `top` that `asked` means. `then` is the moment before it.
    /// Returns the position after them.
    fn add_restore(&mut self, (asked, then): (Beginning, &PastTree), top: &TreePath) -> Result<u64> {
        let now = self.now;
        let snapshots = now.snapshots(&self.history.ledger);
        let mut restore: Option<u64> = None;
        let mut end = then.end;
        // A snapshot before the first change may be the one with which the restore has begun.
        let mut first: Option<u64> = None;

        snapshots.each_change(then.end..now.end, Order::OldestFirst, &mut |change, logged, index| {
            let record = self.records.of(&self.history.ledger, logged)?;
            let since = end.max(*first.get_or_insert(index));
            let is_own = match record.map(|record| record.by.iter().find_map(|actor| actor.restore)) {
                Some(Some(mark)) => {
                    let (path, other) = change.op.paths();
                    let is_here = other.into_iter().chain([path]).any(|path| path.below(top).is_some());
                    restore = restore.or(Some(mark).filter(|mark| is_here && asked.means(*mark)));
                    restore == Some(mark)
                }
                Some(None) => false,
                // A recovery knows only programs. A snapshot soon follows a restore that was not killed.
                None => change.cause == Cause::Recovered && snapshots.from(since)?.is_none_or(|it| it.index > index),
            };

            if is_own {
                self.add_own(&change.op, index)?;
                end = index + 1;
            } else if let FileOp::Rename { from, to } = &change.op {
                self.follow_written(from, to, index)?;
            }
            Ok(ControlFlow::Continue(()))
        })?;
        Ok(end)
    }

    /// Another program has renamed something. The undo follows what the restore has written.
    fn follow_written(&mut self, from: &TreePath, to: &TreePath, index: u64) -> Result<()> {
        let paths = self.found.below(from.as_bytes()).map(|(path, _)| path).chain([from.as_bytes()]);
        let paths: Vec<Vec<u8>> = paths.map(<[u8]>::to_vec).collect();
        self.follow(from, to, index)?;

        for path in paths.into_iter().filter(|path| !self.found.wanted.contains_key(path)) {
            let last_change = self.last_changes.remove(&path);
            self.last_changes.extend(last_change.map(|last| (moved(&path, from, to), last)));
        }
        Ok(())
    }

    /// Whether a path has what the restore has left at `written`. Moves, and restores that have cancelled each other, change nothing.
    fn is_unchanged(&mut self, path: &[u8], (written, index): (&[u8], u64)) -> Result<bool> {
        let (left, now) = match (self.before(written, index + 1)?, self.before(path, self.now.end)?) {
            (Some(left), Some(now)) if left.was_open == now.was_open => (left.entry, now.entry),
            (left, now) => return Ok(left.is_none() && now.is_none()),
        };
        let state = |entry: &Entry| (entry.mode(), entry.leaf().map(|leaf| (leaf.content.clone(), leaf.uid, leaf.gid)));
        let Some(last) = self.history.chain.logged(&now.txid)?.filter(|_| state(&left) == state(&now)) else {
            return Ok(false);
        };

        let op = last.transaction.as_ref().and_then(|transaction| Some(&transaction.file()?.op));
        let is_moved = matches!(op, Some(FileOp::Rename { .. })) && left.content_txid() == now.content_txid();
        let record = self.records.of(&self.history.ledger, &last)?;
        Ok(left == now || is_moved || record.is_some_and(|record| record.by.iter().any(|by| by.restore.is_some())))
    }

    /// A path stays if it is no longer as the restore has left it. A database stays with its journals, or it would be corrupt.
    fn leave_changed(&mut self, end: u64) -> Result<()> {
        let now = self.now;
        let last_changes = std::mem::take(&mut self.last_changes);
        for (path, (written, index)) in &last_changes {
            if !self.is_unchanged(path, (written, *index))? {
                self.leave(path);
            }
        }

        for path in last_changes.keys() {
            let path = now.opened_path(&path_of(path)?);
            let database = database_of(&path).unwrap_or(path);
            // With its suffix, a name may be too long.
            let files = journals_of(&database).chain([database.clone()]).flat_map(|file| now.stored_path(&file));
            let files: Vec<Vec<u8>> = files.map(|file| file.as_bytes().to_vec()).collect();

            let mut has_changed = files.iter().any(|file| self.found.of_others.contains(file));
            for file in files.iter().filter(|file| !last_changes.contains_key(*file)) {
                has_changed |= !self.is_unchanged(file, (file, end - 1))?;
            }
            if has_changed {
                files.iter().for_each(|file| self.leave(file));
            }
        }
        Ok(())
    }

    /// The log lacks the permissions of the top folder, so the snapshots before and after the restore are compared.
    fn add_top_folder(&mut self, then: &PastTree, end: u64, present: &Metadata) -> Result<()> {
        let now = self.now;
        let Some(after) = now.snapshots(&self.history.ledger).from(end)? else { return Ok(()) };
        let top = top_folder(&now.id, None);
        let rights_at = |end: u64| {
            RightsAt::new(&self.history.buckets, &now.past, end)?.of(
                &self.history.buckets,
                &TreePath::root(),
                &top,
                None,
            )
        };

        let (before, after) = (rights_at(then.end)?, rights_at(after.index + 1)?);
        let is_known = before.is_listed && after.is_listed;
        if is_known && present.has_rights_of(&after.metadata) && !present.has_rights_of(&before.metadata) {
            self.found.wanted.insert(Vec::new(), self.before(b"", then.end)?);
        }
        Ok(())
    }
}

impl Footprint {
    /// What the paths of a restore had before it. `top_folder` is what the top folder of the bucket has now.
    pub(crate) fn of_restore(
        history: &History,
        (then, now): (&PastTree, &PastTree),
        (asked, top): (Beginning, &BucketPath),
        top_folder: &Metadata,
    ) -> Result<Footprint> {
        let mut replay = Replay::new(history, Vec::new(), now, Footprint::default());
        let end = replay.add_restore((asked, then), &now.stored_path(top)?)?;
        if top.is_root() {
            replay.add_top_folder(then, end, top_folder)?;
        }

        if replay.found.wanted.is_empty() {
            let (target, when) = (format!("{}/{top}", now.name), asked.when());
            let target = target.trim_end_matches('/');
            let error = Error::new(Kind::NotFound, format!("no restore has changed {target} {asked}"));
            return Err(error.hint(format!("wizefs diff {} {when} shows what has changed since", pasted(target))));
        }
        replay.leave_changed(end)?;
        replay.spare_moved()?;
        replay.add_folders()?;
        Ok(replay.found)
    }
}
