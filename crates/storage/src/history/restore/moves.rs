//! Lets a restore move a document instead of removing it in one place and writing it in another, which would cut its history.

use super::Job;
use super::parents::NARROWED;
use super::steps::{Step, Steps};
use crate::history::PastFound;
use crate::ledger_paths::tree_path;
use std::collections::HashMap;
use wizefs_api::error::Result;
use wizefs_api::name::bucket_path;
use wizefs_fs::Observed;
use wizefs_ledger::TreePath;

impl Job<'_> {
    pub(super) fn move_documents(&self, steps: &mut Steps) -> Result<()> {
        if self.query.deleted {
            return self.move_out_of_trash(steps);
        }
        self.move_edited(steps)?;

        // The index recognises a folder that goes back only if no file is deleted after its moves.
        steps.remove_files.sort_by_key(|step| !matches!(step, Step::Remove(_)));
        Ok(())
    }

    fn move_edited(&self, steps: &mut Steps) -> Result<()> {
        let mut removed: HashMap<u64, usize> = HashMap::new();
        for (at, step) in steps.remove_files.iter().enumerate() {
            if let Step::Remove(file) = step {
                removed.extend(self.document(self.now.end, &tree_path(&file.found().path)?)?.map(|id| (id, at)));
            }
        }
        if removed.is_empty() {
            return Ok(());
        }

        for step in &mut steps.put {
            let Some(wanted) = self.arriving(step)? else { continue };
            let Some(at) = self.document(wanted.end, &wanted.stored_path)?.and_then(|id| removed.remove(&id)) else {
                continue;
            };

            if let (Step::Remove(file), Step::Write(write)) = (&steps.remove_files[at], &mut *step) {
                steps.remove_files[at] = Step::MoveToReplace(file.clone(), write.path.clone());
                write.follows_move = true;
            }
        }
        Ok(())
    }

    fn move_out_of_trash(&self, steps: &mut Steps) -> Result<()> {
        for step in std::mem::take(&mut steps.put) {
            // A move would keep the permissions.
            let is_narrowed = matches!(&step, Step::Write(write) if write.rights.doubt == Some(NARROWED));
            let trashed = self.arriving(&step)?.filter(|wanted| wanted.end == self.now.end && !is_narrowed);
            match trashed.map(|wanted| self.intact(wanted)).transpose()?.flatten() {
                Some(file) => steps.remove_files.push(Step::Move(file, step.path().clone())),
                None => steps.put.push(step),
            }
        }
        Ok(())
    }

    pub(super) fn document(&self, end: u64, path: &TreePath) -> Result<Option<u64>> {
        Ok(self.now.past.document(&self.history.ledger, end, path)?)
    }

    /// The file that a step writes, if its name is free.
    fn arriving<'s>(&self, step: &'s Step) -> Result<Option<&'s PastFound>> {
        // If the path cannot be inspected, the ordinary step runs and reports the error.
        let is_free = self.stored.inspect(step.path()).is_ok_and(|found| found.is_none())
            && self.now.entry(&self.history.ledger, &tree_path(step.path())?)?.is_none();
        Ok(step.leaf().filter(|_| is_free))
    }

    /// A present file, if it has its recorded content.
    fn intact(&self, recorded: &PastFound) -> Result<Option<Observed>> {
        let found = self.stored.inspect(&bucket_path(recorded.stored_path.as_bytes())?)?;
        let Some((found, (size, blake3))) = found.zip(recorded.entry.hashed()) else { return Ok(None) };

        // If it cannot be read, its version is restored instead.
        let Ok(mut file) = self.files.observe(found) else { return Ok(None) };
        let is_intact = !file.is_written() && self.files.has_content(&mut file, size, &blake3).unwrap_or(false);
        Ok(is_intact.then_some(file))
    }
}
