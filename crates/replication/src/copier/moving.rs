//! Lets the copy of a busy bucket count as complete.
//!
//! Git and PostgreSQL rename files all the time, so each pass leaves a few paths that have just moved on the home. Their contents
//! are fetched into the packs instead, where a takeover finds them.

use super::Copier;
use std::ops::ControlFlow;
use wizefs_api::VersionsMode;
use wizefs_api::error::{Kind, Result};
use wizefs_ledger::{Bucket, BucketId, Entry, TreePath};
use wizefs_peer::Wanted;
use wizefs_storage::buckets::follower::{self, ToDo};
use wizefs_storage::content_source::CopyProgress;
use wizefs_storage::exclusions::Exclusions;

/// A copy that lacks this many paths is behind, and the next pass fetches them faster.
const MAX_PATHS: usize = 1000;

impl Copier {
    /// As `LocalCopies::copied`, but the contents of files that have just moved may be in the packs only.
    pub fn copied_or_kept(&self, id: &BucketId) -> Result<Option<u64>> {
        let copied = self.local_copies.copied(id)?;
        Ok(copied.max(self.kept_until.lock().get(id).copied()))
    }

    /// Call this after an incomplete pass. Returns whether it has left only moving files, and all their contents are kept now.
    pub(super) fn keep_moving_files(&self, bucket: &Bucket) -> Result<bool> {
        let are_moving = match self.local_copies.problems.lock().get(&bucket.id) {
            Some(problems) => problems.values().all(|error| error.kind == Kind::Busy),
            None => false,
        };
        if !are_moving || self.runner.is_stopping() || self.repositories.mode(&bucket.id) == VersionsMode::Off {
            return Ok(false);
        }
        let Some(entries) = self.marked_entries(&bucket.id)? else { return Ok(false) };

        for (path, entry) in entries {
            let Some((size, blake3)) = entry.hashed() else { continue };
            if let Err(error) = self.downloads.keep_content(bucket, &path, Wanted { size, blake3 }) {
                // The path stays marked, so the next pass retries it.
                tracing::debug!(bucket = %bucket.record.name, %path, %error, "not kept yet");
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// The entries at and below the marked paths. `None` if there are too many, or if a file is damaged.
    fn marked_entries(&self, id: &BucketId) -> Result<Option<Vec<(TreePath, Entry)>>> {
        let ledger = &self.ledger;
        let Some(end) = self.local_copies.marked_until(id)? else { return Ok(None) };
        let marked = follower::all_to_do(ledger, id, MAX_PATHS, |_| true)?;
        if marked.len() == MAX_PATHS || marked.iter().any(|(path, what)| path.is_root() || *what == ToDo::Read) {
            return Ok(None);
        }

        let past = self.readers.past_of(id)?;
        let mut entries: Vec<(TreePath, Entry)> = Vec::new();
        for (path, _) in marked {
            let Some(entry) = past.entry(ledger, end, &path)? else { continue };
            if entry.is_directory() {
                let walked = past.walk(ledger, end, &path, &mut |path, entry| {
                    entries.push((path.clone(), entry.clone()));
                    if entries.len() < MAX_PATHS { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
                });
                walked?;
            }
            entries.push((path, entry));
        }
        if entries.len() >= MAX_PATHS {
            return Ok(None);
        }
        Exclusions::of(&self.buckets, id)?.included(&self.chain, entries).map(Some)
    }
}
