//! Chooses the tree that `restore`, `mount --at` and `export` give for a request. [`rules`] is the whole policy.

use super::former_name::Follow;
use super::moment::{self, Progress, Scope};
use super::{History, PastTree};
use crate::access::Caller;
use crate::documents::put_in;
use std::collections::BTreeSet;
use std::ops::ControlFlow;
use wizefs_api::error::Result;
use wizefs_api::name::BucketName;
use wizefs_api::when::When;
use wizefs_api::{self as api, VersionsMode};
use wizefs_fs::BucketPath;
use wizefs_ledger::{Ledger, Order, TreePath, TxId};

/// A reply names at most this many of the saves that a tree lacks.
const MOST_LACKED: usize = 1000;

/// How the user has named the moment.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Asked {
    /// By a block or a transaction, or with `--exact`.
    Position,
    /// In microseconds since 1970.
    Time(u64),
    Now,
    /// Not at all, so it is the last state of a deleted folder.
    LastState,
}

/// A reason to give an earlier snapshot than the position that was asked for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Rule {
    /// A busy file has lost its version of that position.
    LostVersion,
    /// Files in the folder were being written.
    OpenFiles,
    /// A database does not fit its journal.
    Databases,
}

/// The rules for a folder. The first that finds a snapshot decides. Without one, and for a file, the position stands.
fn rules(asked: Asked, mode: VersionsMode) -> &'static [Rule] {
    match (asked, mode) {
        (Asked::Position, _) => &[],
        (Asked::Time(_), _) => &[Rule::LostVersion, Rule::OpenFiles],
        // No snapshot follows the last one, and its contents are gone.
        (Asked::Now, VersionsMode::Off) => &[],
        (Asked::Now, _) => &[Rule::OpenFiles],
        (Asked::LastState, _) => &[Rule::Databases],
    }
}

impl Asked {
    pub fn of(when: &str) -> Result<Asked> {
        Ok(match When::parse(when)? {
            When::Time(time) => Asked::Time(u64::try_from(time.as_microsecond()).unwrap_or(0)),
            When::Now => Asked::Now,
            When::Block(_) | When::Transaction(_) | When::Before(_) => Asked::Position,
        })
    }
}

impl PastTree {
    /// The tree in which a restore finds `path`. Only a folder can need a new snapshot, which tells what was being written.
    pub(super) fn for_restore(
        history: &History,
        caller: &Caller,
        (name, path): (&BucketName, &BucketPath),
        (when, asked): (&str, Asked),
        follow: Follow,
        progress: &mut Progress<'_>,
    ) -> Result<PastTree> {
        let mut at = |scope| {
            PastTree::at(history, caller, (name, scope), when, progress)?.following(&history.ledger, path, follow)
        };
        let mut tree = at(Scope::of(path))?;
        if !path.is_root() && tree.folder(&history.ledger, path)?.is_some() {
            tree = at(Scope::Snapshot)?;
        }
        tree.choose(history, asked, path)
    }

    /// The tree to give for `path`, if this one was asked for.
    ///
    /// # Errors
    /// As [`PastTree::find`].
    pub fn choose(self, history: &History, asked: Asked, path: &BucketPath) -> Result<PastTree> {
        let Some(top) = self.folder(&history.ledger, path)? else { return Ok(self) };

        // The log gets a save a moment after the program has finished it.
        let late = match asked {
            Asked::Time(time_us) => self.snapshots(&history.ledger).late_saves(self.end, time_us)?,
            _ => None,
        };
        let saved_until = late.map_or(self.end, |late| late.last + 1);
        let mut tree = match late {
            Some(late) if late.are_next => {
                self.moved_to(&history.ledger, moment::after_index(history, &self, late.last)?, path)?
            }
            _ => self,
        };

        let snapshots = tree.snapshots(&history.ledger);
        tree.moment.has_existed = snapshots.has_existed_below(&snapshots.position(tree.end)?, &top)?;

        for rule in rules(asked, history.repositories.mode(&tree.id)) {
            let Some(snapshot) = tree.snapshot_by(history, *rule, &top)? else { continue };
            let located = moment::after_transaction(history, &tree, &snapshot)?;
            let earlier = tree.moved_to(&history.ledger, located, path)?;
            // The folder may be newer than the snapshot.
            if earlier.folder(&history.ledger, path)?.is_some() {
                tree = earlier;
                tree.moment.is_earlier = true;
            }
            break;
        }

        tree.moment.lacks = tree.lacked_saves(history, &top, saved_until)?;
        Ok(tree)
    }

    fn snapshot_by(&self, history: &History, rule: Rule, top: &TreePath) -> Result<Option<TxId>> {
        let snapshots = self.snapshots(&history.ledger);
        let snapshot = match rule {
            Rule::LostVersion => history.versions.complete_snapshot(&self.past, self.end, top)?,
            Rule::OpenFiles if self.moment.has_existed => None,
            Rule::OpenFiles => snapshots.stand_in(&snapshots.position(self.end)?)?,
            Rule::Databases => return self.snapshot_for_databases(&history.ledger, top),
        };
        Ok(snapshot.map(|snapshot| snapshot.txid))
    }

    /// Give the tree of another position the keys of this one, and its way to follow a path.
    fn moved_to(&self, ledger: &Ledger, other: PastTree, path: &BucketPath) -> Result<PastTree> {
        other.with_keys(self.keys.clone()).following(ledger, path, self.follow)
    }

    /// The stored path of `path`, if that was a folder.
    fn folder(&self, ledger: &Ledger, path: &BucketPath) -> Result<Option<TreePath>> {
        let found = self.find(ledger, path)?.filter(|found| found.entry.is_directory());
        Ok(found.map(|found| found.stored_path))
    }

    /// The documents that were saved between this tree and the position `end`, and were below `top` then.
    fn lacked_saves(&self, history: &History, top: &TreePath, end: u64) -> Result<Option<api::LackedSaves>> {
        let (ledger, documents) = (&history.ledger, self.documents(&history.ledger));
        let snapshots = self.snapshots(&history.ledger);
        let exclusions = self.exclusions(&history.ledger)?;
        let mut paths: BTreeSet<BucketPath> = BTreeSet::new();
        let mut last: Option<TxId> = None;
        let mut visibility = super::Visibility::of(&self.caller);

        snapshots.each_change(self.end..end, Order::OldestFirst, &mut |_, logged, index| {
            last = Some(logged.txid);
            let has_bytes = put_in(&self.id, logged).is_some_and(|put| !matches!(put.content.file(), Some((_, None))));
            if has_bytes
                && !snapshots.is_partial(logged)?
                && let Some(event) = self.past.events_at(ledger, index)?.pop()
                && let Some(path) = self.past.document_path(ledger, end, event.document)?
                && path.below(top).is_some()
                && !documents.is_temporary(&path)?
                && !exclusions.covers(path.as_bytes(), false)
                && visibility.shows(history, logged)?
            {
                paths.insert(self.opened_path(&path));
            }
            Ok(ControlFlow::Continue(()))
        })?;

        Ok(last.filter(|_| !paths.is_empty()).map(|last| api::LackedSaves {
            count: paths.len() as u64,
            paths: paths.iter().take(MOST_LACKED).map(Into::into).collect(),
            at: last.to_string(),
        }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_position_is_never_moved_and_a_time_prefers_a_complete_snapshot() {
        for mode in [VersionsMode::On, VersionsMode::Present, VersionsMode::Off] {
            assert_eq!(rules(Asked::of("812").unwrap(), mode), []);
            assert_eq!(rules(Asked::of("7be1c09a44d2^").unwrap(), mode), []);
            assert_eq!(rules(Asked::of("2h").unwrap(), mode), [Rule::LostVersion, Rule::OpenFiles]);
            assert_eq!(rules(Asked::of("now").unwrap(), mode).is_empty(), mode == VersionsMode::Off);
        }
    }
}
