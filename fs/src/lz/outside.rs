//! Notices that another program has changed the archive between two sessions. Then the times of its members prove nothing, until all
//! of them were compared with their records.

use super::stage::Stage;
use crate::error::FsResult;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};

/// The note while a stage exists. That has its own note about the archive.
const OPEN: &str = "open";
const CHANGED: &str = "changed";

#[derive(Debug)]
pub(super) struct Outside {
    /// Has one of the words above, or the stamp that the archive was closed with.
    note: PathBuf,
    has_changed: AtomicBool,
}

impl Outside {
    /// `state` is the folder of the bucket.
    pub(super) fn of(stage: &Stage, state: &Path) -> FsResult<Outside> {
        let note = state.join("archive");
        // A new bucket has no note, nor has one of an earlier program.
        let noted = std::fs::read_to_string(&note).unwrap_or_else(|_| OPEN.to_owned());
        let has_changed = stage.is_theirs || (noted != OPEN && noted != stage.archive.stamp()?.to_string());

        let outside = Outside { note, has_changed: has_changed.into() };
        outside.write(OPEN);
        Ok(outside)
    }

    pub(super) fn has_changed(&self) -> bool {
        self.has_changed.load(Ordering::Acquire)
    }

    pub(super) fn note_compared(&self) {
        if self.has_changed.swap(false, Ordering::AcqRel) {
            self.write(OPEN);
        }
    }

    pub(super) fn close(&self, stage: &Stage) -> FsResult<()> {
        self.write(&stage.archive.stamp()?.to_string());
        Ok(())
    }

    fn write(&self, text: &str) {
        if let Err(error) = std::fs::write(&self.note, if self.has_changed() { CHANGED } else { text }) {
            // An empty or old note only costs a comparison.
            tracing::debug!(%error, "cannot note the state of the archive");
        }
    }
}
