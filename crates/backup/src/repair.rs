//! Sends again what a check has found damaged. No object is overwritten, and none is deleted before its replacement is stored.

use crate::backup::Backup;
use crate::journal::{self, Batch, Journal};
use crate::round;
use std::collections::BTreeSet;
use std::sync::atomic::Ordering;
use wizefs_api::error::{Kind, Result};
use wizefs_api::{ErrorBody, OffsiteChecked};
use wizefs_fs::FsError;
use wizefs_fs::packs::STORE_AWAY;
use wizefs_ledger::BucketId;
use wizefs_storage::files::syncing;
use wizefs_storage::version_rows;
use wizefs_stores::format::PackName;
use wizefs_stores::waiting::Reason;
use wizefs_stores::{Listing, PackRead, Stop, Store, Table};

impl Backup<'_> {
    /// A lost pack may have had pages of the last manifest, which later snapshots would reuse.
    fn replace_manifests(&self, packs: &BTreeSet<PackName>) -> Result<()> {
        let buckets: BTreeSet<BucketId> = packs.iter().map(|pack| pack.bucket).collect();
        for id in &buckets {
            if let Some(name) = self.offsite.bucket_name(id)?
                && let Err(error) = syncing::replace_manifest(&self.offsite.files, &name)
            {
                // The bucket may be locked or deleted. The check reports the loss in any case.
                tracing::warn!(bucket = %name, %error, "cannot take a new snapshot");
            }
        }
        Ok(())
    }

    /// Count the contents of a pack as missing, so that the next round sends them again.
    pub(super) fn doubt(&self, pack: &PackName) -> Result<()> {
        self.state.are_doubts_settled.store(false, Ordering::Relaxed);
        self.remote().doubt(pack)
    }

    /// Read the suspects once more, and replace what is damaged.
    pub(super) fn repair(
        &self,
        stop: &Stop,
        suspects: &BTreeSet<PackName>,
        needs_base: bool,
        checked: &mut OffsiteChecked,
    ) -> Result<()> {
        let _writing = self.lock(stop)?;
        let mut journal = self.journal(stop)?;
        let listing = journal.store.list()?;
        // Another writer claims the store before it sends anything.
        journal.expect_no_later_step()?;
        if needs_base {
            journal.request_base()?;
        }
        self.remote().request_surveys(false)?;

        journal.take_back(&listing, checked)?;
        if !self.has_pending() {
            checked.unknown = journal.note_unknown(&listing)?;
        }
        let repaired = journal.judge(suspects, checked).and_then(|damaged| {
            let has_doubts = !self.remote().doubted()?.is_empty();
            let has_work = !checked.damaged.is_empty() || !checked.returned.is_empty() || has_doubts || needs_base;
            if has_work { journal.send_again(&listing, &damaged, checked) } else { self.remote().clear_suspects() }
        });

        if checked.damaged.is_empty() {
            return repaired;
        }
        checked.problem = repaired.err().map(|error| ErrorBody::from(&error).error);
        self.change_health(|health| health.failure = None)
    }
}

impl Journal<'_> {
    /// Doubt the suspects that are damaged, and return them. They stay suspects until it is known what is lost with them.
    fn judge(&mut self, suspects: &BTreeSet<PackName>, checked: &mut OffsiteChecked) -> Result<BTreeSet<PackName>> {
        let (backup, remote) = (self.backup, self.backup.remote());
        let suspects: BTreeSet<PackName> = suspects.iter().cloned().chain(remote.suspects()?).collect();
        let inventory = BTreeSet::from_iter(round::inventory(remote)?);
        // A round may have dropped some of them.
        let mut packs = backup.wanted_packs()?;
        packs.extend(remote.stored()?.into_iter().filter(|(pack, _)| inventory.contains(pack)));

        let mut damaged: BTreeSet<PackName> = BTreeSet::new();
        for (pack, stored) in packs.into_iter().filter(|(pack, _)| suspects.contains(pack)) {
            let (damage, reason) = match self.store.read_pack(&pack, &stored)? {
                PackRead::Intact(_) => continue,
                PackRead::Missing(damage) => (damage, Reason::Missing),
                PackRead::Damaged(damage, _) => (damage, Reason::Damaged),
            };
            // Its disk may just have been swapped.
            self.expect_no_later_step()?;
            checked.damaged.push(damage.message);

            if inventory.contains(&pack) {
                journal::write(self.ledger(), &[version_rows::mark_row(backup.slot, Table::Suspect, &pack, true)])?;
                backup.doubt(&pack)?;
                damaged.insert(pack);
            } else {
                checked.lost.push(pack.object());
                // No later check reports the pack of a deleted bucket, so a crash must not lose the problem.
                backup.note_damage(checked)?;
                backup.retire(&[(pack, stored)], reason)?;
            }
        }
        Ok(damaged)
    }

    fn send_again(
        &mut self,
        listing: &Listing,
        damaged: &BTreeSet<PackName>,
        checked: &mut OffsiteChecked,
    ) -> Result<()> {
        let (backup, remote) = (self.backup, self.backup.remote());
        backup.state.is_listed.store(false, Ordering::Relaxed);
        match self.finish_pending().and_then(|()| self.expect_writer()) {
            // The last step is lost. After an empty one, ordinary rounds can continue an interrupted repair.
            Err(error) if error.kind == Kind::Damaged => {
                self.is_confirmed = true;
                self.commit(Batch::default(), self.position.clone())?;
            }
            confirmed => confirmed?,
        }
        self.replace_doubted(listing)?;
        round::run(self)?;

        let lost: BTreeSet<PackName> = remote.doubted()?.intersection(damaged).cloned().collect();
        checked.lost.extend(lost.iter().map(PackName::object));
        if !lost.is_empty() {
            backup.note_damage(checked)?;
            backup.replace_manifests(&lost)?;
        }
        remote.clear_suspects()?;
        round::run(self)
    }

    /// Move the records of the doubted packs into new ones, as far as their intact parts or the local packs have them.
    pub(super) fn replace_doubted(&mut self, listing: &Listing) -> Result<()> {
        let (backup, remote) = (self.backup, self.backup.remote());
        let store = Store::of(&backup.offsite.root, backup.slot, self.stop.clone())?;
        let stored = remote.stored()?;

        for bucket in remote.doubted()?.into_iter().map(|pack| pack.bucket).collect::<BTreeSet<BucketId>>() {
            let salvage = |name: &str| {
                let pack = PackName { bucket, name: name.to_owned() };
                let Some(stored) = stored.get(&pack).filter(|_| listing.contains_key(&pack.object())) else {
                    return Ok(Vec::new());
                };
                match store.read_pack(&pack, stored).map_err(|error| FsError::os(error.message, STORE_AWAY))? {
                    PackRead::Intact(bytes) | PackRead::Damaged(_, bytes) => Ok(bytes),
                    PackRead::Missing(_) => Ok(Vec::new()),
                }
            };
            self.flowing(|outflow| remote.replace_doubted(&bucket, &salvage, outflow))??;
        }
        backup.state.are_doubts_settled.store(false, Ordering::Relaxed);
        Ok(())
    }

    /// Look for the packs that were lost.
    pub(super) fn take_back(&mut self, listing: &Listing, checked: &mut OffsiteChecked) -> Result<()> {
        let (backup, remote) = (self.backup, self.backup.remote());
        let doubted = remote.doubted()?;
        for (pack, stored) in remote.stored()? {
            let is_wanted = doubted.contains(&pack) && listing.contains_key(&pack.object());
            if is_wanted && matches!(self.store.read_pack(&pack, &stored)?, PackRead::Intact(_)) {
                checked.returned.push(pack.object());
                remote.trust(&pack)?;
            }
        }

        // These have no rows: the packs of deleted buckets, and those that an older version has given up.
        for (name, waiting) in backup.waiting()? {
            let is_wanted = waiting.reason.is_lost() && listing.contains_key(&name);
            let Some((pack, stored)) = waiting.pack.filter(|_| is_wanted) else { continue };
            let PackRead::Intact(bytes) = self.store.read_pack(&pack, &stored)? else { continue };

            checked.returned.push(name.clone());
            if remote.take_back(&pack, &bytes)? {
                // It is named again by the step that uploads it.
                self.request_base()?;
            }
            backup.retire(&[(pack, stored)], Reason::Removed)?;
        }
        Ok(())
    }
}
