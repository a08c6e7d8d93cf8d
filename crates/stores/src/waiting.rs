//! Objects that no step needs, and that wait for their deletion. The store has these rows too, so a rescue knows them.

use crate::format::{PackName, StoredPack};
use crate::{Slot, Table};
use borsh::{BorshDeserialize, BorshSerialize};
use std::collections::BTreeMap;
use std::time::Duration;
use wizefs_api::clock::DAY;
use wizefs_ledger::{BucketId, Ledger, LedgerError, Row};

/// How long an object stays that this machine cannot upload again.
pub const DAYS: u32 = 30;

#[derive(Debug, Clone, Copy, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Reason {
    /// This machine has dropped the copy of its bucket, or has lost the versions.
    Removed,
    /// Some of its records could not be read, and may be readable later.
    Damaged,
    /// No step that this root knows has named it.
    Unknown,
    /// Newer packs have all its records, but a rescue may be reading it.
    Merged,
    /// The same, and nobody needs it.
    Replaced,
    /// A person has erased some of its records, and a newer pack has the others.
    Erased,
    /// The same by `offsite prune` or with a deleted bucket, which also deletes it before its other records are uploaded again.
    Pruned,
    /// The store does not give it. It waits without an end, because it may come back.
    Missing,
    /// Its 30 days are over.
    Expired,
}

impl Reason {
    pub fn may_be_only_copy(self) -> bool {
        matches!(self, Reason::Removed | Reason::Damaged | Reason::Unknown | Reason::Missing)
    }

    /// Whether each check tries to get it back.
    pub fn is_lost(self) -> bool {
        matches!(self, Reason::Damaged | Reason::Missing)
    }

    pub fn is_due(self) -> bool {
        matches!(self, Reason::Replaced | Reason::Erased | Reason::Pruned | Reason::Expired)
    }
}

#[derive(Debug, Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Waiting {
    pub reason: Reason,
    pub since_us: u64,
    /// It is 0 if a full store has deleted the pack, and no step says so yet.
    pub size: u64,
    /// Whether a person has erased something in its bucket while it was lost. Only backups of 0.2.0 have this set.
    pub has_missed_erasure: bool,
    /// What it was, if that is known.
    pub pack: Option<(PackName, StoredPack)>,
}

impl Waiting {
    pub fn of_pack(reason: Reason, since_us: u64, pack: &PackName, stored: &StoredPack) -> Waiting {
        Waiting {
            reason,
            since_us,
            size: stored.object.size,
            has_missed_erasure: false,
            pack: Some((pack.clone(), *stored)),
        }
    }

    pub fn unknown(since_us: u64, size: u64) -> Waiting {
        Waiting { reason: Reason::Unknown, since_us, size, has_missed_erasure: false, pack: None }
    }

    pub fn is_deleted(&self) -> bool {
        self.size == 0 && self.pack.is_some()
    }

    pub fn bucket(&self) -> Option<BucketId> {
        self.pack.as_ref().map(|(pack, _)| pack.bucket)
    }

    pub fn until_us(&self) -> u64 {
        let delay = match self.reason {
            Reason::Missing => return u64::MAX,
            Reason::Merged => DAY,
            reason if reason.is_due() => Duration::ZERO,
            _ => DAYS * DAY,
        };
        self.since_us.saturating_add(delay.as_secs() * 1_000_000)
    }

    /// The row that begins or ends the wait of an object.
    pub fn row(slot: Slot, name: &str, waiting: Option<&Waiting>) -> Row {
        (slot.key(Table::Waiting, name.as_bytes()), waiting.and_then(|waiting| borsh::to_vec(waiting).ok()))
    }

    /// The name of the object and its state, if this is such a row of a step. Otherwise the next check finds the object unknown.
    pub fn decode(key: &[u8], value: &[u8]) -> Option<(String, Waiting)> {
        Waiting::named(key.strip_prefix(&Slot::FIRST.key(Table::Waiting, &[])[..])?, value)
    }

    fn named(name: &[u8], value: &[u8]) -> Option<(String, Waiting)> {
        Some((str::from_utf8(name).ok()?.to_owned(), borsh::from_slice(value).ok()?))
    }

    /// By the names of their objects.
    pub fn all(ledger: &Ledger, slot: Slot) -> Result<BTreeMap<String, Waiting>, LedgerError> {
        let rows = slot.scan(ledger, Table::Waiting, &[])?;
        Ok(rows.iter().filter_map(|(name, value)| Waiting::named(name, value)).collect())
    }
}
