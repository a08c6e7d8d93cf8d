//! Finds what the voters of a chain under stake have signed in a proof.

use super::{damaged, dated_part};
use wizefs_api::error::Result;
use wizefs_api::{self as api, CertifiedBlock, EntryPlace};
use wizefs_ledger::stake::{Certified, StakeKey};
use wizefs_ledger::{ConsistencyFile, Policy};

/// The signed checkpoint in a proof of any kind, and the index of its entry. A proof of growth has no entry.
pub(super) fn note_in(proof: &str) -> Option<(String, Option<u64>)> {
    match ConsistencyFile::is_one(proof) {
        true => ConsistencyFile::parse(proof).ok().map(|growth| (growth.checkpoint, None)),
        false => dated_part(proof).map(|dated| (dated.checkpoint, Some(dated.index))),
    }
}

/// Whether a proof says that it comes from a chain under stake.
pub fn claims_stake(proof: &str) -> bool {
    note_in(proof).is_some_and(|(note, _)| StakeKey::is_claimed_in(&note))
}

/// The block of a signed checkpoint, if the voters of a stake key in the policy have signed it.
///
/// # Errors
/// [`wizefs_api::error::Kind::Damaged`] if the line of that key is wrong.
pub(super) fn certified(note: &str, index: Option<u64>, policy: &Policy) -> Result<Option<CertifiedBlock>> {
    let describe = |Certified { key, header, percent, switched_at, .. }| CertifiedBlock {
        block: header.height,
        time: api::time_of(header.time_us / 1_000_000 * 1_000_000),
        percent,
        fingerprint: super::fingerprint::of(&key.to_string()).unwrap_or_default(),
        entry: match index {
            Some(index) if index < switched_at => EntryPlace::BeforeSwitch,
            Some(index) if index >= header.first_index => EntryPlace::In,
            _ => EntryPlace::Earlier,
        },
    };
    Ok(policy.certified(note).map_err(|e| damaged(e.to_string()))?.map(describe))
}
