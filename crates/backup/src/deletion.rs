//! Deletes objects in the store: those whose wait is over, and garbage, such as an unfinished upload or a replaced base.

use crate::journal::{Journal, write};
use crate::retention::Now;
use crate::workers;
use std::collections::{BTreeMap, BTreeSet};
use wizefs_api::clock::{DAY, age};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::{self as api, ErrorBody};
use wizefs_ledger::{Ledger, Row};
use wizefs_stores::format::{PackName, StoredPack};
use wizefs_stores::waiting::{Reason, Waiting};
use wizefs_stores::{Deleted, Listing, PackRead, Slot, Table};

/// The objects that are deleted before that is noted.
const DELETED_AT_ONCE: usize = 64;

/// Its value is empty, or the time when the store last refused the deletion.
pub(super) fn garbage_row(slot: Slot, name: &str, is_garbage: bool) -> Row {
    (slot.key(Table::Garbage, name.as_bytes()), is_garbage.then(Vec::new))
}

/// The garbage, each with the time of the last refusal to delete it.
fn garbage(ledger: &Ledger, slot: Slot) -> Result<BTreeMap<String, Option<u64>>> {
    let decode = |(key, value): (Vec<u8>, Vec<u8>)| {
        (String::from_utf8_lossy(&key).into_owned(), value.try_into().ok().map(u64::from_be_bytes))
    };
    Ok(slot.scan(ledger, Table::Garbage, &[])?.into_iter().map(decode).collect())
}

/// Let the next round retry the deletions that the store has refused.
pub(super) fn retry_refused(ledger: &Ledger, slot: Slot) -> Result<()> {
    let refused = garbage(ledger, slot)?.into_iter().filter(|(_, refused_us)| refused_us.is_some());
    let rows: Vec<Row> = refused.map(|(name, _)| garbage_row(slot, &name, true)).collect();
    if rows.is_empty() { Ok(()) } else { ledger.write_local(&rows).map_err(Error::from) }
}

impl Journal<'_> {
    /// Let the listed objects wait of which this root knows nothing. Returns their names.
    pub(super) fn note_unknown(&self, listing: &Listing) -> Result<Vec<String>> {
        let mut known = self.needed()?;
        known.extend(self.backup.waiting()?.into_keys().chain(garbage(self.ledger(), self.backup.slot)?.into_keys()));
        let since_us = Now::read(self.ledger())?.latest_us;

        let mut unknown: BTreeMap<String, Waiting> = BTreeMap::new();
        for (name, listed) in listing.iter().filter(|(name, _)| !known.contains(*name)) {
            unknown.insert(name.clone(), Waiting::unknown(since_us, listed.size));
        }
        let names = unknown.keys().cloned().collect();
        self.backup.set_waiting(unknown).map(|()| names)
    }

    /// The objects that the steps name.
    fn needed(&self) -> Result<BTreeSet<String>> {
        let mut needed = self.position.objects();
        needed.extend(self.backup.remote().stored()?.keys().map(PackName::object));
        Ok(needed)
    }

    /// After a round: delete all that is due. Under a notice, the earlier ledger stays too, because it has the erased names.
    pub(super) fn delete_due(&mut self) -> Result<()> {
        if !self.backup.remote().leaving()?.is_empty() {
            return Ok(());
        }
        self.backup.state.judged.lock().clear();
        self.delete_unneeded(&[], Reason::is_due).map(drop)
    }

    /// Delete what a full store can lose without a new step. `inventory` has the packs of this machine. Returns whether there was any.
    pub(super) fn make_room(&mut self, inventory: &[PackName]) -> Result<bool> {
        let mut has_deleted = self.delete_unneeded(inventory, |reason| !reason.may_be_only_copy())?;

        let waiting = self.backup.waiting()?;
        for (pack, stored) in self.backup.remote().stored()? {
            let name = pack.object();
            let reason = match waiting.get(&name).map(|waiting| waiting.reason) {
                Some(reason @ (Reason::Erased | Reason::Pruned)) => reason,
                // For a bucket that still exists, it may be the newest backup.
                Some(Reason::Expired) if !self.backup.offsite.versions.has_versions(&pack.bucket) => Reason::Expired,
                _ => continue,
            };
            if self.backup.state.judged.lock().get(&name) == Some(&reason) || inventory.contains(&pack) {
                continue;
            }

            self.expect_running().and_then(|()| self.expect_writer())?;
            if reason == Reason::Pruned || !self.has_present_files(&pack, &stored)? {
                self.note_gap(&pack)?;
                self.store.delete(&name)?;
                self.backup.set_waiting([(name.clone(), Waiting { size: 0, ..waiting[&name].clone() })])?;
                has_deleted = true;
            }
            self.backup.state.judged.lock().insert(name, reason);
        }
        Ok(has_deleted)
    }

    /// Whether a pack in the store has a part of a file that a rescue would restore. Its new pack may never fit.
    fn has_present_files(&self, pack: &PackName, stored: &StoredPack) -> Result<bool> {
        let remote = self.backup.remote();
        if remote.packs(&pack.bucket)?.spread().unsent == 0 {
            return Ok(false);
        }
        let block = self.ledger().block(self.position.height.unwrap_or(0))?;
        let end = block.map_or(0, |block| block.header.log_size);
        match self.store.read_pack(pack, stored)? {
            PackRead::Intact(bytes) | PackRead::Damaged(_, bytes) => {
                remote.has_present(&pack.bucket, end, &bytes, &self.stop)
            }
            PackRead::Missing(_) => Ok(false),
        }
    }

    /// Say that the store lacks the other records of this pack until the next upload.
    fn note_gap(&mut self, pack: &PackName) -> Result<()> {
        let Some(name) = self.backup.offsite.bucket_name(&pack.bucket)? else { return Ok(()) };
        let line = format!("{name}: contents that shared a pack with erased ones, until the store has room for them");
        let mut position = self.position.clone();
        if !position.lacks.contains(&line) && self.backup.offsite.versions.has_versions(&pack.bucket) {
            position.lacks.push(line);
        }
        self.note(position)
    }

    /// The objects to delete, each with the time of the last refusal.
    fn unneeded(&self, spared: &[PackName], is_due: impl Fn(Reason) -> bool) -> Result<BTreeMap<String, Option<u64>>> {
        let mut all = garbage(self.ledger(), self.backup.slot)?;
        for (name, waiting) in self.backup.waiting()? {
            // Until this root has sent a base, the unknown objects have the only ledger.
            if is_due(waiting.reason) && (waiting.pack.is_some() || self.position.base.is_some()) {
                all.entry(name).or_default();
            } else {
                all.remove(&name);
            }
        }

        if !all.is_empty() {
            for name in self.needed()?.into_iter().chain(spared.iter().map(PackName::object)) {
                all.remove(&name);
            }
        }
        Ok(all)
    }

    /// A refusal, as by a bucket lock, does not fail the upload. It is noted, and retried after a day. Returns whether anything was due.
    fn delete_unneeded(&mut self, spared: &[PackName], is_due: impl Fn(Reason) -> bool) -> Result<bool> {
        let now_us = api::now_us();
        let all = self.unneeded(spared, is_due)?;
        let is_due = |name: &&String| all[*name].is_none_or(|refused_us| age(now_us, refused_us) >= DAY);
        let due: Vec<&String> = all.keys().filter(is_due).collect();

        let mut refusal: Option<Error> = None;
        for names in due.chunks(DELETED_AT_ONCE) {
            self.expect_running().and_then(|()| self.expect_writer())?;
            let outcomes = workers::each(names, |name| match self.store.delete(name) {
                Err(error) if error.kind == Kind::Unauthorised => Ok(Err(error)),
                deleted => deleted.map(Ok),
            })?;
            let are_hidden = outcomes.contains(&Ok(Deleted::Hidden));
            self.backup.change_health(|health| health.hides_deleted = are_hidden)?;

            let mut rows: Vec<Row> = Vec::new();
            for (name, refused) in names.iter().zip(outcomes.into_iter().map(Result::err)) {
                rows.push((
                    garbage_row(self.backup.slot, name, true).0,
                    refused.is_some().then(|| now_us.to_be_bytes().to_vec()),
                ));
                rows.extend(refused.is_none().then(|| Waiting::row(self.backup.slot, name, None)));
                refusal = refusal.or(refused);
            }
            if let Some(error) = &refusal {
                self.backup.change_health(|health| health.undeleted = Some(ErrorBody::from(error).error))?;
            }
            write(self.ledger(), &rows)?;
        }

        if refusal.is_none() && due.len() == all.len() {
            self.backup.change_health(|health| health.undeleted = None)?;
        }
        Ok(!due.is_empty())
    }
}
