//! The packs that a store has lost or damaged. A reader makes one a *suspect*, and a check a *doubted* one, whose contents are
//! sent again.

use super::outflow::Outflow;
use super::remote::Remote;
use crate::repositories::replica;
use crate::version_rows;
use std::collections::BTreeSet;
use wizefs_api::error::Result;
use wizefs_fs::error::FsResult;
use wizefs_ledger::{BucketId, Row};
use wizefs_stores::Table;
use wizefs_stores::format::PackName;
use wizefs_stores::notes::Erased;

impl Remote<'_> {
    fn marked(&self, table: Table) -> Result<BTreeSet<PackName>> {
        Ok(replica::noted(&self.versions.ledger, self.slot, table, None)?.into_iter().collect())
    }

    pub fn suspects(&self) -> Result<BTreeSet<PackName>> {
        self.marked(Table::Suspect)
    }

    pub fn doubted(&self) -> Result<BTreeSet<PackName>> {
        self.marked(Table::Doubt)
    }

    /// Whether any pack of this bucket, or of all, is a suspect.
    pub fn has_suspects(&self, bucket: Option<&BucketId>) -> Result<bool> {
        let ledger = &self.versions.ledger;
        Ok(self.slot.has_rows(ledger, Table::Suspect, bucket.map_or(&[], |id| &id.0))?)
    }

    /// A check has looked at all of them.
    pub fn clear_suspects(&self) -> Result<()> {
        self.reconnect();
        Ok(self.versions.ledger.clear_local(&self.slot.key(Table::Suspect, &[]))?)
    }

    fn write_doubt(&self, pack: &PackName, is_doubted: bool, more: Option<Row>) -> Result<()> {
        let mut rows = self.slot.backed_up(version_rows::mark_row(self.slot, Table::Doubt, pack, is_doubted)).to_vec();
        rows.extend(more);
        self.versions.ledger.write_local(&rows)?;
        self.packs(&pack.bucket)?.set_doubted(&pack.name, is_doubted);
        self.versions.recount_soon(&pack.bucket)
    }

    /// Count the contents of a pack as missing, so that the next round sends them again.
    pub fn doubt(&self, pack: &PackName) -> Result<()> {
        self.versions.repositories.replica(self.slot, &pack.bucket)?.request_survey()?;
        self.write_doubt(pack, true, None)
    }

    /// A doubted pack is back. It has missed the erasures since its loss.
    pub fn trust(&self, pack: &PackName) -> Result<()> {
        self.versions.repositories.replica(self.slot, &pack.bucket)?.request_survey()?;
        self.write_doubt(pack, false, Some(Erased::default().row_for(self.slot, &pack.bucket)))
    }

    /// Move what the local packs and `salvage` have of the doubted packs of a bucket into new ones.
    pub fn replace_doubted(
        &self,
        id: &BucketId,
        salvage: &dyn Fn(&str) -> FsResult<Vec<u8>>,
        outflow: &mut Outflow<'_>,
    ) -> Result<()> {
        let (packs, repository) = (self.packs(id)?, self.versions.repositories.repository(id)?);
        outflow.fill(&packs, |pace| packs.replace_doubted(salvage, &repository.packs, pace))??;
        self.versions.repositories.replica(self.slot, id)?.request_survey()?;
        self.versions.recount_soon(id)
    }

    /// Give up the doubted packs whose contents are all in others now, and return them.
    pub fn remove_replaced(&self) -> Result<Vec<PackName>> {
        let mut removed: Vec<PackName> = Vec::new();
        for bucket in self.doubted()?.into_iter().map(|pack| pack.bucket).collect::<BTreeSet<_>>() {
            let names = self.packs(&bucket)?.remove_replaced()?;
            removed.extend(names.into_iter().map(|name| PackName { bucket, name }));
        }
        Ok(removed)
    }

    /// Give up a doubted pack with all its records.
    pub fn give_up_pack(&self, pack: &PackName) -> Result<()> {
        let packs = self.packs(&pack.bucket)?;
        packs.evict_all()?;
        packs.mark_lost(&pack.name);
        Ok(packs.clear_losses()?)
    }

    /// Take a pack that was given up as lost, and that is back. Returns false if its bucket is gone.
    pub fn take_back(&self, pack: &PackName, bytes: &[u8]) -> Result<bool> {
        if !self.versions.has_versions(&pack.bucket) {
            return Ok(false);
        }
        let note = Erased::default().row_for(self.slot, &pack.bucket);
        self.versions.ledger.write_local(&[note])?;

        let (replica, outbox) = (
            self.versions.repositories.replica(self.slot, &pack.bucket)?,
            self.versions.catalog.outbox(self.slot, &pack.bucket),
        );
        replica.mark_as_begun()?;
        wizefs_datadir::root::make_folder(&outbox, 0o700)?;
        wizefs_datadir::config::save(&outbox.join(&pack.name), bytes, 0o600)?;
        replica.packs.reindex()?;
        self.versions.recount_soon(&pack.bucket).map(|()| true)
    }

    /// The doubted pack that keeps a content from being whole.
    pub fn doubted_pack_of(&self, bucket: &BucketId, size: u64, blake3: &[u8; 32]) -> Result<Option<PackName>> {
        let name = self.packs(bucket)?.doubted_pack_of(size, blake3)?;
        Ok(name.map(|name| PackName { bucket: *bucket, name }))
    }
}
