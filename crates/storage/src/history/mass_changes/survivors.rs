//! Finds the replaced contents that a present file still has. These are not lost.

use super::logged_at;
use crate::access::Caller;
use crate::exclusions::Exclusions;
use crate::history::{History, PastTree, Scope};
use std::collections::HashSet;
use std::ops::ControlFlow;
use std::sync::Arc;
use wizefs_api::error::Result;
use wizefs_api::name::BucketName;
use wizefs_fs::BucketPath;
use wizefs_fs::cipher::BucketKeys;
use wizefs_ledger::{Entry, Past, Replaced, TreePath};
use wizefs_runner::postponed;

pub(super) struct Survivors<'a> {
    pub(super) history: &'a History,
    pub(super) name: &'a BucketName,
    pub(super) keys: Option<Arc<BucketKeys>>,
    pub(super) exclusions: &'a Exclusions,
}

impl Survivors<'_> {
    /// The indexes of such rows. An excluded file saves nothing, because it has no versions.
    pub(super) fn among(&self, past: &Past, rows: &[&Replaced], must_stop: &dyn Fn() -> bool) -> Result<HashSet<u64>> {
        let sizes: HashSet<u64> = rows.iter().map(|row| row.size).collect();
        let mut present: Vec<(TreePath, Entry)> = Vec::new();
        let visited = self.history.ledger.entries(&past.bucket(), &mut |path, entry| {
            if entry.hashed().is_some_and(|(size, _)| sizes.contains(&size)) {
                present.push((path.clone(), entry.clone()));
            }
            ControlFlow::Continue(())
        });
        visited?;
        let present = self.exclusions.included(&self.history.chain, present)?;

        let stored: HashSet<_> = present.iter().filter_map(|(_, entry)| entry.hashed()).collect();
        let mut surviving: HashSet<u64> =
            rows.iter().filter(|row| stored.contains(&(row.size, row.blake3))).map(|row| row.index).collect();
        if self.keys.is_some() && !present.is_empty() {
            surviving.extend(self.by_plain_contents(past, rows, present, must_stop)?);
        }
        Ok(surviving)
    }

    /// An encrypted bucket stores the same content in other bytes each time.
    fn by_plain_contents(
        &self,
        past: &Past,
        rows: &[&Replaced],
        present: Vec<(TreePath, Entry)>,
        must_stop: &dyn Fn() -> bool,
    ) -> Result<Vec<u64>> {
        let Some(last) = rows.last() else { return Ok(Vec::new()) };
        let at = logged_at(&self.history.ledger, last.index)?.txid.to_string();
        let mut tree = PastTree::stored_at(
            self.history,
            Caller::node(),
            (self.name, Scope::Saves(&BucketPath::ROOT)),
            &at,
            &mut |_| super::flow(true),
        )?;
        tree.keys.clone_from(&self.keys);

        let hash_of = |end: u64, path: TreePath, entry: Entry| -> Result<Option<blake3::Hash>> {
            let found = tree.found_at(&self.history.ledger, end, path, entry)?;
            if must_stop() {
                return Err(postponed());
            }
            // What cannot be read here counts as lost.
            let content =
                tree.has_content(self.history, &found)?.then(|| tree.open(self.history, &found).ok()).flatten();
            Ok(content.and_then(|content| Some(blake3::Hasher::new().update_reader(content.reader()).ok()?.finalize())))
        };

        let sizes: HashSet<u64> = present.iter().filter_map(|(_, entry)| Some(entry.hashed()?.0)).collect();
        let mut hashes: HashSet<blake3::Hash> = HashSet::new();
        for (path, entry) in present {
            hashes.extend(hash_of(past.end(), path, entry)?);
        }

        let mut surviving: Vec<u64> = Vec::new();
        for row in rows.iter().filter(|row| sizes.contains(&row.size)) {
            let Some(entry) = past.entry(&self.history.ledger, row.index, &row.path)? else { continue };
            if hash_of(row.index, row.path.clone(), entry)?.is_some_and(|hash| hashes.contains(&hash)) {
                surviving.push(row.index);
            }
        }
        Ok(surviving)
    }
}
