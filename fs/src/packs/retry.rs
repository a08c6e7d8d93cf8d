//! Reads damaged records again, because a bad cable or controller fails only for a while.

use super::Packs;
use super::check::read_record;
use super::index::Location;
use super::record::Id;
use crate::error::FsResult;

impl Packs {
    /// Store the damaged records again that can now be read. Returns whether there were any.
    pub fn retry_damaged(&self) -> bool {
        let _sweeping = self.sweeping.lock();
        let mut has_recovered = false;

        let retried = self.index.damaged(|rows| {
            let mut finished: Vec<Id> = Vec::new();
            for (id, location) in rows {
                if let Some(location) = location
                    && self.is_only_place(&id, &location)?
                {
                    if !self.retry_record(&id, &location)? {
                        continue;
                    }
                    has_recovered = true;
                }
                finished.push(id);
            }

            self.sync()?;
            finished.iter().try_for_each(|id| self.index.set_damaged(id, None))
        });

        if let Err(error) = retried {
            // Their loss is already reported, and a sweep must still be able to free a full disk.
            tracing::warn!(%error, "cannot retry the damaged records of the packs");
        }
        has_recovered
    }

    fn is_only_place(&self, id: &Id, location: &Location) -> FsResult<bool> {
        let state = self.state.lock();
        Ok(state.holds(location) && self.find(&state, id)?.is_none())
    }

    fn retry_record(&self, id: &Id, location: &Location) -> FsResult<bool> {
        let Some(file) = self.open_pack(location.pack)? else { return Ok(false) };
        let Some((record, _)) = read_record(&file, id, location)? else { return Ok(false) };

        // It gets a new place, because its pack may have been uploaded with the damage.
        let mut state = self.state.lock();
        state.census = None;
        self.append(&mut state, &record, location.size, None)?;
        Ok(true)
    }
}
