//! Decides when an object may leave the store. What this machine cannot upload again waits 30 days, unless a person erases it by name.
//!
//! This needs no request, so it also holds while the store is away or full.

use crate::backup::Backup;
use crate::journal::{Position, write};
use crate::round;
use crate::trusted_clock::TrustedClock;
use std::collections::{BTreeMap, BTreeSet};
use wizefs_api as api;
use wizefs_api::clock::{DAY, age};
use wizefs_api::error::Result;
use wizefs_ledger::{BucketId, Ledger, Row};
use wizefs_stores::format::{PackName, StoredPack};
use wizefs_stores::notes::{self, CLOCK, KEY_FILES};
use wizefs_stores::waiting::{self, Reason, Waiting};
use wizefs_stores::{Slot, Table};

/// The times that it may be now. They differ for a while after a jump of the clock, which must shorten no wait.
#[derive(Clone, Copy)]
pub(super) struct Now {
    earliest_us: u64,
    pub(super) latest_us: u64,
}

impl Now {
    pub(super) fn read(ledger: &Ledger) -> Result<Now> {
        let row = ledger.local(CLOCK)?;
        let known: TrustedClock = row.and_then(|row| borsh::from_slice(&row).ok()).unwrap_or_default();
        let now_us = api::now_us();
        let clock = known.after(now_us, waiting::DAYS);
        if clock != known {
            ledger.write_local(&[(CLOCK.to_vec(), borsh::to_vec(&clock).ok())])?;
        }

        let before_us = clock.before_jump_us().unwrap_or(now_us);
        Ok(Now { earliest_us: now_us.min(before_us), latest_us: now_us.max(before_us) })
    }
}

/// The caller of each method that writes holds the lock.
impl Backup<'_> {
    pub(super) fn waiting(&self) -> Result<BTreeMap<String, Waiting>> {
        Ok(Waiting::all(&self.offsite.ledger, self.slot)?)
    }

    /// The packs whose loss would matter: those that the steps name and that are not doubted, and those of deleted buckets.
    pub(super) fn wanted_packs(&self) -> Result<BTreeMap<PackName, StoredPack>> {
        let (mut packs, doubted) = (self.remote().stored()?, self.remote().doubted()?);
        packs.retain(|pack, _| !doubted.contains(pack));
        for Waiting { reason, pack, .. } in self.waiting()?.into_values() {
            match pack {
                Some((pack, stored)) if reason == Reason::Removed => packs.insert(pack, stored),
                // A full store may have deleted it before its step.
                Some((pack, _)) if reason.is_due() => packs.remove(&pack),
                _ => None,
            };
        }
        Ok(packs)
    }

    /// Save the states of objects, also for the next step.
    pub(super) fn set_waiting(&self, objects: impl IntoIterator<Item = (String, Waiting)>) -> Result<()> {
        let rows = objects
            .into_iter()
            .flat_map(|(name, waiting)| self.slot.backed_up(Waiting::row(self.slot, &name, Some(&waiting))));
        write(&self.offsite.ledger, &Vec::from_iter(rows))
    }

    /// Begin the wait of packs that have left this machine. The next step drops them.
    pub(super) fn retire(&self, packs: &[(PackName, StoredPack)], reason: Reason) -> Result<()> {
        let since_us = Now::read(&self.offsite.ledger)?.latest_us;
        self.set_waiting(
            packs.iter().map(|(pack, stored)| (pack.object(), Waiting::of_pack(reason, since_us, pack, stored))),
        )
    }

    /// Let the packs wait that this machine has given up, and end the waits that are over.
    pub(super) fn update_waits(&self) -> Result<()> {
        let ledger = &self.offsite.ledger;
        self.retire_removed(Reason::Removed, None)?;

        let now = Now::read(ledger)?;
        // Until then, a rescue needs the earlier ledger and its packs.
        let has_base = Position::load(ledger, self.slot)?.base.is_some();
        self.resume_waits(now)?;
        let waiting = self.waiting()?;

        let mut changed: Vec<(String, Waiting)> = Vec::new();
        for (name, old) in waiting.iter().filter(|(_, waiting)| !waiting.reason.is_due()) {
            if has_base && old.until_us() <= now.earliest_us && !self.is_held(old)? {
                let reason = if old.reason == Reason::Merged { Reason::Replaced } else { Reason::Expired };
                changed.push((name.clone(), Waiting { reason, ..old.clone() }));
            } else if old.since_us > now.latest_us && age(old.since_us, now.latest_us) > DAY {
                // The clock was ahead then.
                changed.push((name.clone(), Waiting { since_us: now.latest_us, ..old.clone() }));
            }
        }
        self.set_waiting(changed)?;
        write(ledger, &self.unused_key_files()?)
    }

    /// Keep expired objects that are not deleted yet, if the clock was corrected or a hold has begun since.
    fn resume_waits(&self, now: Now) -> Result<()> {
        let mut resumed: Vec<(String, Waiting)> = Vec::new();
        for (name, expired) in
            self.waiting()?.into_iter().filter(|(_, it)| it.reason == Reason::Expired && !it.is_deleted())
        {
            let reason = if expired.pack.is_some() { Reason::Removed } else { Reason::Unknown };
            let waiting = Waiting { reason, ..expired };
            if waiting.until_us() > now.earliest_us || self.is_held(&waiting)? {
                resumed.push((name, waiting));
            }
        }
        self.set_waiting(resumed)
    }

    /// Begin the wait of the packs that one bucket, or any, has given up.
    pub(super) fn retire_removed(&self, reason: Reason, bucket: Option<&BucketId>) -> Result<()> {
        let remote = self.remote();
        let inventory = BTreeSet::from_iter(round::inventory(remote)?);
        let mut removed = Vec::from_iter(remote.stored()?);
        removed.retain(|(pack, _)| !inventory.contains(pack) && bucket.is_none_or(|id| *id == pack.bucket));
        if removed.is_empty() {
            return Ok(());
        }

        let waiting = self.waiting()?;
        removed.retain(|(pack, _)| match waiting.get(&pack.object()).map(|waiting| waiting.reason) {
            // The pack that took its records may have gone with its bucket before it was uploaded.
            Some(Reason::Merged | Reason::Replaced | Reason::Erased) => {
                !self.offsite.versions.has_versions(&pack.bucket)
            }
            reason => reason.is_none(),
        });
        // A deleted bucket has had its days on this machine.
        let (erased, others): (Vec<_>, Vec<_>) =
            removed.into_iter().partition(|(pack, _)| self.offsite.versions.is_erased(&pack.bucket));
        self.retire(&erased, Reason::Pruned)?;
        self.retire(&others, reason)
    }

    fn is_held(&self, waiting: &Waiting) -> Result<bool> {
        if !waiting.reason.may_be_only_copy() {
            return Ok(false);
        }
        let buckets: Vec<BucketId> = match waiting.bucket() {
            Some(id) => vec![id],
            None => self.remote().all()?.into_keys().collect(),
        };
        for id in &buckets {
            if self.offsite.holds.get(id)?.is_some() {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// The rows that remove the key files of deleted buckets whose packs are gone from all stores, or which are back. Their
    /// passphrases can change again.
    fn unused_key_files(&self) -> Result<Vec<Row>> {
        let ledger = &self.offsite.ledger;
        let is_back = |key: &[u8]| {
            let id = api::hex(&key[KEY_FILES.len()..]);
            self.offsite.catalog.with_confs(|confs| confs.values().any(|conf| conf.id == id))
        };
        let (back, mut unused): (Vec<_>, Vec<_>) =
            notes::scan(ledger, KEY_FILES)?.into_iter().partition(|(key, _)| is_back(key));
        for slot in Slot::used(&self.offsite.root) {
            if unused.is_empty() {
                break;
            }
            let waiting = Waiting::all(ledger, slot)?;
            unused.retain(|(key, _)| {
                let id = &key[KEY_FILES.len()..];
                let is_stored = slot.has_rows(ledger, Table::Pack, id).unwrap_or(true);
                !is_stored && !waiting.values().filter_map(Waiting::bucket).any(|waiting| waiting.0 == id)
            });
        }
        Ok(unused.into_iter().chain(back).map(|(key, _)| (key, None)).collect())
    }
}
