//! Protects a kept content from sweeps and power cuts while its file is overwritten or removed.

use super::allowance::Need;
use super::record::Entry;
use super::writer::Pin;
use super::{Packs, no_room};
use crate::error::{FsError, FsResult};
use crate::stat::Stat;
use std::io::Read;
use std::sync::Arc;
use std::sync::atomic::Ordering;

/// Keeps sweeps from what the packs have of a content. It must last until the file has changed. A sweep sees that, and keeps the
/// content for that reason.
#[derive(Debug)]
pub(crate) struct Claim {
    pub(crate) is_kept: bool,
    _pin: Pin,
}

/// Counts as [`Packs::is_receiving`] while it lives.
#[derive(Debug)]
pub(crate) struct Receiving(Arc<Packs>);

impl Drop for Receiving {
    fn drop(&mut self) {
        self.0.receiving.fetch_sub(1, Ordering::AcqRel);
    }
}

impl Packs {
    /// Claim the content of the file with the attributes `own`.
    pub(crate) fn claim(self: &Arc<Self>, content: Entry, own: &Stat) -> FsResult<Claim> {
        let pin = self.pin(content)?;
        // A crash may have come between a link and its removal.
        let is_loose = self.release_loose(content, own)?;
        if !self.is_in_packs(content)? {
            return Ok(Claim { is_kept: is_loose, _pin: pin });
        }

        // The records of a pass are synced before its change is final, but those of a later copy are not.
        let state = self.state.lock();
        let may_be_unsynced = state.synced_stores < state.stores;
        drop(state);
        if may_be_unsynced {
            self.sync()?;
        }
        Ok(Claim { is_kept: true, _pin: pin })
    }

    /// Store a content that the bucket is about to lose, and sync it.
    ///
    /// # Errors
    /// `ENOSPC` if there is no room; [`FsError::Damaged`] if the bytes are others; the error of reading or writing.
    pub(crate) fn copy(self: &Arc<Self>, bytes: &mut dyn Read, content: Entry, need: Need) -> FsResult<Claim> {
        let mut writer = self.writer(need).ok_or_else(no_room)?;
        if writer.read_from(&mut bytes.take(content.size))? != content.id {
            return Err(FsError::Damaged("the file differs from its record".into()));
        }

        let pin = writer.finish(content.id)?;
        self.sync()?;
        Ok(Claim { is_kept: true, _pin: pin })
    }

    pub(crate) fn begin_receiving(self: &Arc<Self>) -> Receiving {
        self.receiving.fetch_add(1, Ordering::AcqRel);
        Receiving(Arc::clone(self))
    }

    /// Whether a content that the bucket may have lost already is still being copied.
    pub fn is_receiving(&self) -> bool {
        self.receiving.load(Ordering::Acquire) > 0
    }
}
