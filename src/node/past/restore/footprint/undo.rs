//! `--undo`: finds what one restore has written. Its changes are recorded with the block after which it began.

use super::{Footprint, Replay};
use crate::error::{Error, Kind, Result};
use crate::name::pasted;
use crate::node::past::{PastTree, top_folder};
use crate::node::snapshots::{RightsAt, Snapshots};
use crate::node::{Node, errors};
use std::ops::ControlFlow;
use wizefs_fs::{BucketPath, Metadata};
use wizefs_ledger::{Cause, Order, TreePath};

impl Replay<'_> {
    /// Add the changes of the first restore at or below `top` that began after the moment `then`. Returns the position after them.
    fn add_restore(&mut self, then: &PastTree, top: &TreePath) -> Result<u64> {
        let (node, now) = (self.node, self.now);
        let snapshots = Snapshots::of(node, &now.id);
        let mut restore: Option<u64> = None;
        let mut end = then.end;

        snapshots.each_change(then.end..now.end, Order::OldestFirst, &mut |change, logged, index| {
            let record = self.records.of(&node.attribution, logged).map_err(errors::ledger)?;
            let is_own = match record.map(|record| record.by.iter().find_map(|actor| actor.restore)) {
                Some(Some(block)) => {
                    let (path, other) = change.op.paths();
                    let is_here = other.into_iter().chain([path]).any(|path| path.below(top).is_some());
                    restore = restore.or(Some(block).filter(|block| is_here && *block >= then.moment.block));
                    restore == Some(block)
                }
                Some(None) => false,
                // A recovery knows only programs. A snapshot soon follows a restore that was not killed.
                None => change.cause == Cause::Recovered && snapshots.from(end)?.is_none_or(|next| next.index > index),
            };

            if is_own {
                self.add_own(&change.op, index)?;
                end = index + 1;
            }
            Ok(ControlFlow::Continue(()))
        })?;
        Ok(end)
    }

    /// A path stays if it is no longer as the restore has left it.
    fn leave_changed(&mut self) -> Result<()> {
        for (path, index) in std::mem::take(&mut self.last_changes) {
            let entry_at =
                |end: u64| self.before(&path, end).map(|found| found.map(|found| (found.entry, found.was_open)));
            if entry_at(index + 1)? != entry_at(self.now.end)? {
                self.leave(&path);
            }
        }
        Ok(())
    }

    /// The log lacks the permissions of the top folder, so the snapshots before and after the restore are compared.
    fn add_top_folder(&mut self, then: &PastTree, end: u64, present: &Metadata) -> Result<()> {
        let (node, now) = (self.node, self.now);
        let Some(after) = Snapshots::of(node, &now.id).from(end)? else { return Ok(()) };
        let top = top_folder(&now.id, None);
        let rights_at = |end: u64| RightsAt::new(node, &now.past, end)?.of(node, &TreePath::root(), &top, None);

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
    pub(in crate::node::past::restore) fn of_restore(
        node: &Node,
        (then, now): (&PastTree, &PastTree),
        top: &BucketPath,
        top_folder: &Metadata,
    ) -> Result<Footprint> {
        let mut replay = Replay::new(node, Vec::new(), now, Footprint::default());
        let end = replay.add_restore(then, &now.stored_path(top)?)?;
        if top.is_root() {
            replay.add_top_folder(then, end, top_folder)?;
        }

        if replay.found.wanted.is_empty() {
            let (target, block) = (format!("{}/{top}", now.name), then.moment.block);
            let target = target.trim_end_matches('/');
            let error = Error::new(Kind::NotFound, format!("no restore has changed {target} after block {block}"));
            return Err(error.hint(format!("wizefs diff {} {block} shows what has changed since", pasted(target))));
        }
        replay.leave_changed()?;
        replay.spare_moved()?;
        replay.add_folders()?;
        Ok(replay.found)
    }
}
