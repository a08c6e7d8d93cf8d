//! Keeps the outboxes of a store small: whoever fills them pauses for an upload.

use std::ops::ControlFlow;
use wizefs_api::error::{Error, Result};
use wizefs_fs::error::FsResult;
use wizefs_fs::packs::{Pace, Packs};
use wizefs_stores::Stop;

/// An upload begins at this many bytes, which are three packs.
const BATCH_BYTES: u64 = 48 << 20;

/// The side of a round that makes requests.
pub trait Uploader {
    /// Fail if the round must end.
    fn expect_running(&self) -> Result<()>;

    /// Fail unless the store is there. Nothing is put into its outbox before that.
    fn connect(&mut self) -> Result<()>;

    /// Send the packs in the outboxes.
    fn upload(&mut self) -> Result<()>;
}

pub struct Outflow<'a> {
    uploader: &'a mut dyn Uploader,
    pub(super) stop: Stop,
    is_connected: bool,
    /// The bytes that were added since the last upload.
    added: u64,
    /// What the disk allows for one upload, once that is known.
    batch: Option<u64>,
    /// It ends the round, unlike the failure of one bucket.
    failure: Option<Error>,
}

impl<'a> Outflow<'a> {
    pub fn new(uploader: &'a mut dyn Uploader, stop: &Stop) -> Outflow<'a> {
        Outflow { uploader, stop: Stop::clone(stop), is_connected: false, added: 0, batch: None, failure: None }
    }

    /// Fail if the store has, or the round must end.
    pub fn expect_flowing(&self) -> Result<()> {
        self.failure.clone().map_or_else(|| self.uploader.expect_running(), Err)
    }

    pub(super) fn connect(&mut self) -> Result<()> {
        if !self.is_connected {
            self.uploader.connect().inspect_err(|error| self.failure = Some(error.clone()))?;
            self.is_connected = true;
        }
        Ok(())
    }

    /// Do some work that adds to these packs. The inner error is that of the work itself.
    pub(super) fn fill(&mut self, packs: &Packs, work: impl FnOnce(Pace<'_>) -> FsResult<()>) -> Result<FsResult<()>> {
        self.connect()?;
        let done = work(&mut |bytes| {
            self.failure = self.make_room(packs, bytes).err();
            if self.failure.is_some() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        });
        self.expect_flowing().map(|()| done)
    }

    fn make_room(&mut self, packs: &Packs, bytes: u64) -> Result<()> {
        self.uploader.expect_running()?;
        let batch = match self.batch {
            Some(batch) => batch,
            None => *self.batch.insert(BATCH_BYTES.min(packs.capacity(u64::MAX)? / 2)),
        };
        if self.added >= batch {
            self.uploader.upload()?;
            (self.added, self.batch) = (0, None);
        }
        self.added += bytes;
        Ok(())
    }
}
