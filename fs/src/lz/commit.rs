//! Updates the archive from the stage, in the background and on request.

use super::changed_paths::Paths;
use super::pending_edits::Draft;
use super::plan::{Plan, Puts};
use super::stage::Stage;
use crate::error::{FsError, FsResult};
use crate::recorder::Purpose;
use rustix::io::Errno;
use std::sync::Arc;
use wizefs_zip::ZipResult;
use wizefs_zip::archive::{Archive, Committed, Edit};

/// How often a commit is tried. It fails if a file is written while it is packed, and the next attempt leaves out that file.
const TRIES: usize = 5;

impl Stage {
    /// Update the archive with all reported changes. Files that are still being written stay as they are in the archive.
    ///
    /// # Errors
    /// `ENOSPC` and other errors of writing the archive: the stage keeps what is not in the archive. [`FsError::Archive`] if
    /// another program has changed the archive: nothing can be changed after that.
    pub(super) fn commit(&self) -> FsResult<()> {
        let done = match self.commit_with(Puts::Recorded) {
            Err(error) if error.is_full() => self.commit_smaller(error),
            done => done.map(drop),
        };
        if let Err(errno) = self.reserve.keep() {
            tracing::debug!(%errno, archive = %self.archive.path().display(), "cannot reserve space");
        }
        done
    }

    /// Commit when there is no space for all changes. Removals are committed first, because they free space, with the help of the
    /// reserve.
    fn commit_smaller(&self, error: FsError) -> FsResult<()> {
        self.reserve.give_up();
        match self.commit_with(Puts::Nothing)? {
            true => self.commit_with(Puts::Recorded).map(drop),
            false => Err(error),
        }
    }

    /// As [`Stage::commit`], with these contents. Returns whether there was anything to do.
    ///
    /// # Errors
    /// The same errors.
    pub(super) fn commit_with(&self, puts: Puts) -> FsResult<bool> {
        if let Some(why) = self.trouble() {
            return Err(FsError::Archive(why));
        }
        let _one_at_a_time = self.committing.lock();
        let (mut tries, mut is_done) = (0, false);
        loop {
            let (draft, paths) = self.draft(puts)?;
            if draft.edits.0.is_empty() {
                let Draft { waiting, left, .. } = draft;
                self.touched.give_back(waiting, false);
                self.touched.give_back(left, false);
                self.expect_as_left()?;
                self.settle(paths)?;
                return Ok(is_done);
            }
            let is_all = draft.left.is_empty();
            match self.write(|archive| archive.commit(&draft.edits)) {
                Ok(committed) => {
                    tracing::debug!(edits = draft.edits.0.len(), ?committed.strategy, bytes = committed.bytes_written, "archive");
                    self.touched.give_back(draft.waiting.clone(), false);
                    self.touched.give_back(draft.left.clone(), false);
                    draft.done(&mut self.view.lock(), self, &committed.ids);
                    self.settle(paths)?;
                    (tries, is_done) = (0, true);
                    if is_all {
                        return Ok(true);
                    }
                }
                Err(error) => {
                    if tries > 0 && !error.is_full() {
                        self.check_sources(&draft)?;
                    }
                    draft.undo(&mut self.view.lock(), self);
                    if error.errno() == Errno::STALE {
                        // One of the partly replaced files may not match its member. Pack all of them as a whole the next time.
                        self.inodes.lock().patched.clear();
                    }
                    tries += 1;
                    let is_final = matches!(error, FsError::Archive(_)) || error.is_full();
                    if matches!(error, FsError::Archive(_)) {
                        self.give_up(error.to_string());
                    }
                    if is_final || tries >= TRIES {
                        self.touched.give_back(paths, true);
                        return Err(error);
                    }
                    tracing::debug!(%error, "cannot commit, trying again");
                    self.touched.give_back(paths, false);
                }
            }
        }
    }

    /// Read the files of a failed commit. One that is damaged in the stage is left out from now on, so that it blocks no other.
    fn check_sources(&self, draft: &Draft) -> FsResult<()> {
        let recorder = self.recorder()?;
        for edit in &draft.edits.0 {
            // The next commit has the new path of a file that was moved.
            if let Edit::Put(member) = edit
                && let Ok(inode) = recorder.open_path(&member.path)
            {
                recorder.examine(&inode, Purpose::Check);
            }
        }
        Ok(())
    }

    /// Finish the commit of `paths`. If the disk refuses that, compare the paths again later, so that it is retried.
    fn settle(&self, paths: Paths) -> FsResult<()> {
        Ok(self.archive.settle().inspect_err(|_| self.touched.give_back(paths, true))?)
    }

    /// Write the archive, unless another program has changed it.
    fn write(&self, act: impl FnOnce(&Archive) -> ZipResult<Committed>) -> FsResult<Committed> {
        self.expect_as_left()?;
        let committed = act(&self.archive)?;
        // The archive may have been replaced while it was written.
        self.expect_as_left()?;
        Ok(committed)
    }

    /// Whether another program has written the archive since it was opened.
    pub(super) fn is_outdated(&self) -> bool {
        let is_as_left = || self.is_as_left().unwrap_or(false);
        // During a commit, the archive is in a state that is not noted. So check again when no commit is running.
        !is_as_left() && {
            let _nobody_commits = self.committing.lock();
            !is_as_left()
        }
    }

    /// Check that changes are possible.
    ///
    /// # Errors
    /// As [`Stage::admit`]; [`FsError::Archive`] if another program has changed the archive, which then cannot take the change.
    pub(super) fn expect_writable(&self) -> FsResult<()> {
        self.admit()?;
        if !self.is_outdated() {
            return Ok(());
        }
        let _nobody_commits = self.committing.lock();
        self.expect_as_left()
    }

    /// Check that no other program has changed the archive.
    ///
    /// # Errors
    /// [`FsError::Archive`]. Nothing can be changed after that.
    pub(super) fn expect_as_left(&self) -> FsResult<()> {
        if self.is_as_left()? {
            return Ok(());
        }
        let why = self.written_by_another();
        self.give_up(why.clone());
        Err(FsError::Archive(why))
    }

    /// The message if another program has changed the archive.
    pub(super) fn written_by_another(&self) -> String {
        format!("{} was changed by another program while it was open", self.archive.path().display())
    }

    /// Rewrite the archive without holes.
    ///
    /// # Errors
    /// As [`Stage::commit`].
    pub(super) fn compact(&self) -> FsResult<Committed> {
        let _one_at_a_time = self.committing.lock();
        let committed = self.write(Archive::compact)?;
        self.archive.settle()?;
        Ok(committed)
    }

    /// The next edits, with the paths that were compared for them.
    fn draft(&self, puts: Puts) -> FsResult<(Draft, Paths)> {
        let recorder = self.recorder()?;
        // Under this lock, all earlier moves are noted, and no name changes.
        let _names = recorder.lock_names();
        let paths = self.touched.take();
        let drafted = Plan::new(self, recorder, &mut self.view.lock(), puts).make(&paths);
        match drafted {
            Ok(draft) => Ok((draft, paths)),
            Err(error) => {
                self.touched.give_back(paths, true);
                Err(error)
            }
        }
    }

    /// Whether the archive contains everything that is in the stage.
    pub(super) fn is_committed(&self) -> bool {
        self.touched.is_empty() && self.trouble().is_none()
    }

    /// The thread that updates the archive in the background.
    pub(super) fn follow(self: &Arc<Self>) {
        crate::stream::yield_to_programs();
        while self.touched.wait() {
            if let Err(error) = self.commit() {
                tracing::warn!(archive = %self.archive.path().display(), %error, "cannot update the archive");
                if self.trouble().is_some() {
                    return;
                }
            }
        }
    }
}
