//! Finds the anchor in the proof of a shard.

use super::damaged;
use super::stake::{certified, claims_stake, note_in};
use crate::api::{self, AnchorVerdict};
use crate::error::Result;
use wizefs_ledger::shard::{Anchored, ProvenAnchor};
use wizefs_ledger::{Policy, Trust};

/// Whether a proof says that a main chain has anchored it.
pub(crate) fn claims_anchor(proof: &str) -> bool {
    note_in(proof).is_some_and(|(note, _)| ProvenAnchor::is_claimed_in(&note))
}

/// The anchor of a proof, if the policy trusts both. It says nothing unless the rest of the proof is valid.
///
/// # Errors
/// [`crate::error::Kind::Damaged`] if the line of a trusted main chain is wrong.
pub(crate) fn anchored(proof: &str, policy: &Policy) -> Result<Option<AnchorVerdict>> {
    let is_trusted = |(note, _): &(String, _)| matches!(policy.judge(note), Ok(Trust::Trusted(_)));
    let Some((note, _)) = note_in(proof).filter(is_trusted) else { return Ok(None) };
    let Some(Anchored { anchor, .. }) = policy.anchored(&note).map_err(|e| damaged(e.to_string()))? else {
        return Ok(None);
    };
    let inner = anchor.proof.to_text();
    let certified = certified(&inner, policy)?;
    Ok(Some(AnchorVerdict {
        shard: anchor.shard.to_string(),
        restarts: anchor.restarts,
        // Under stake, the time in a transaction is the word of one member.
        time: certified
            .as_ref()
            .map_or_else(|| api::time_of(anchor.time_us / 1_000_000 * 1_000_000), |it| it.time.clone()),
        lacks_stake_key: certified.is_none() && claims_stake(&inner),
        main: anchor.main,
        certified,
    }))
}
