//! Decides when an object may leave the store. What this machine cannot upload again waits 30 days, unless a person erases it by name.
//!
//! This needs no request, so it also holds while the store is away or full.

use super::journal::{Position, write};
use super::trusted_clock::TrustedClock;
use super::{Offsite, round};
use crate::api;
use crate::clock::{DAY, age};
use crate::error::Result;
use crate::node::errors;
use crate::node::versions::Holds;
use crate::offsite::format::{PackName, StoredPack};
use crate::offsite::notes::{self, Erased, KEY_FILES};
use crate::offsite::waiting::{self, Reason, Waiting};
use std::collections::{BTreeMap, BTreeSet};
use wizefs_ledger::{BucketId, Ledger, Row};

const CLOCK: &[u8] = b"offsite/clock";

/// The times that it may be now. They differ for a while after a jump of the clock, which must shorten no wait.
#[derive(Clone, Copy)]
pub(super) struct Now {
    earliest_us: u64,
    pub(super) latest_us: u64,
}

impl Now {
    pub(super) fn read(ledger: &Ledger) -> Result<Now> {
        let row = ledger.local(CLOCK).map_err(errors::ledger)?;
        let known: TrustedClock = row.and_then(|row| borsh::from_slice(&row).ok()).unwrap_or_default();
        let now_us = api::now_us();
        let clock = known.after(now_us, waiting::DAYS);
        if clock != known {
            ledger.write_local(&[(CLOCK.to_vec(), borsh::to_vec(&clock).ok())]).map_err(errors::ledger)?;
        }

        let before_us = clock.before_jump_us().unwrap_or(now_us);
        Ok(Now { earliest_us: now_us.min(before_us), latest_us: now_us.max(before_us) })
    }
}

/// The caller of each method that writes holds the lock.
impl Offsite<'_> {
    pub(super) fn waiting(&self) -> Result<BTreeMap<String, Waiting>> {
        Waiting::all(self.node.ledger()).map_err(errors::ledger)
    }

    /// The packs whose loss would matter: those that the steps name, and those of deleted buckets and replaced files.
    pub(super) fn wanted_packs(&self) -> Result<BTreeMap<PackName, StoredPack>> {
        let mut packs = self.remote().stored()?;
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
        let rows =
            objects.into_iter().flat_map(|(name, waiting)| notes::backed_up(Waiting::row(&name, Some(&waiting))));
        write(self.node.ledger(), &Vec::from_iter(rows))
    }

    /// Begin the wait of packs that have left this machine. The next step drops them.
    pub(super) fn retire(&self, packs: &[(PackName, StoredPack)], reason: Reason) -> Result<()> {
        let since_us = Now::read(self.node.ledger())?.latest_us;
        self.set_waiting(
            packs.iter().map(|(pack, stored)| (pack.object(), Waiting::of_pack(reason, since_us, pack, stored))),
        )
    }

    /// Let the packs wait that this machine has given up, and end the waits that are over.
    pub(super) fn update_waits(&self) -> Result<()> {
        let ledger = self.node.ledger();
        let remote = self.remote();
        // These come first, so an erasure that finishes during this call is seen by the next one.
        let notes = Erased::all(ledger).map_err(errors::ledger)?;
        let unfinished = remote.erasing()?;
        self.retire_removed()?;

        // The erasure of one file must not take the backup of a whole deleted bucket.
        let erased: BTreeSet<BucketId> =
            notes.iter().map(|note| note.bucket).filter(|id| remote.has_versions(id)).collect();
        let now = Now::read(ledger)?;
        // Until then, a rescue needs the earlier ledger and its packs.
        let has_base = Position::load(ledger)?.base.is_some();
        self.resume_waits(now)?;
        let waiting = self.waiting()?;

        let mut changed: Vec<(String, Waiting)> = Vec::new();
        for (name, old) in waiting.iter().filter(|(_, waiting)| !waiting.reason.is_due()) {
            if let Some(id) = old.bucket().filter(|id| erased.contains(id)) {
                // A lost pack has not been rewritten, so it may be the only copy of other files.
                let must_stay = old.reason.is_lost() && remote.packs(&id)?.are_on();
                let reason = if must_stay { old.reason } else { Reason::Erased };
                changed.push((name.clone(), Waiting { reason, has_missed_erasure: must_stay, ..old.clone() }));
            } else if has_base && old.until_us() <= now.earliest_us && !self.is_held(old)? {
                let reason = if old.reason == Reason::Merged { Reason::Replaced } else { Reason::Expired };
                changed.push((name.clone(), Waiting { reason, ..old.clone() }));
            } else if old.since_us > now.latest_us && age(old.since_us, now.latest_us) > DAY {
                // The clock was ahead then.
                changed.push((name.clone(), Waiting { since_us: now.latest_us, ..old.clone() }));
            }
        }
        self.set_waiting(changed)?;

        let finished = notes.into_iter().filter(|note| !unfinished.contains(&note.bucket));
        let mut rows: Vec<Row> = finished.map(|note| (note.key, None)).collect();
        rows.extend(self.unused_key_files(&waiting)?);
        write(ledger, &rows)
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

    fn retire_removed(&self) -> Result<()> {
        let remote = self.remote();
        let inventory = BTreeSet::from_iter(round::inventory(remote)?);
        let mut removed = Vec::from_iter(remote.stored()?);
        removed.retain(|(pack, _)| !inventory.contains(pack));
        if removed.is_empty() {
            return Ok(());
        }

        let waiting = self.waiting()?;
        removed.retain(|(pack, _)| match waiting.get(&pack.object()).map(|waiting| waiting.reason) {
            // The pack that took its records may have gone with its bucket before it was uploaded.
            Some(Reason::Merged | Reason::Replaced | Reason::Erased) => !remote.has_versions(&pack.bucket),
            reason => reason.is_none(),
        });
        self.retire(&removed, Reason::Removed)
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
            if Holds::of(self.node).get(id)?.is_some() {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// The rows that remove the key files of deleted buckets whose packs are gone.
    fn unused_key_files(&self, waiting: &BTreeMap<String, Waiting>) -> Result<Vec<Row>> {
        let mut unused: Vec<Row> = Vec::new();
        for (key, _) in notes::scan(self.node.ledger(), KEY_FILES).map_err(errors::ledger)? {
            if !waiting.values().filter_map(Waiting::bucket).any(|id| key.ends_with(&id.0)) {
                unused.push((key, None));
            }
        }
        Ok(unused)
    }
}
