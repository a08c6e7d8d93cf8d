//! Finds the anchor in the proof of a shard.

use super::damaged;
use super::stake::{certified, claims_stake, note_in};
use wizefs_api::error::Result;
use wizefs_api::{self as api, AnchorVerdict};
use wizefs_ledger::Policy;
use wizefs_ledger::shard::{Anchored, ProvenAnchor};

/// Whether a proof says that a main chain has anchored it.
pub fn claims_anchor(proof: &str) -> bool {
    note_in(proof).is_some_and(|(note, _)| ProvenAnchor::is_claimed_in(&note))
}

/// The anchor of a signed checkpoint, if the policy trusts its main chain.
///
/// # Errors
/// [`wizefs_api::error::Kind::Damaged`] if the line of a trusted main chain is wrong.
pub(super) fn anchored(note: &str, policy: &Policy) -> Result<Option<AnchorVerdict>> {
    let Some(Anchored { anchor, key, .. }) = policy.anchored(note).map_err(|e| damaged(e.to_string()))? else {
        return Ok(None);
    };
    let inner = anchor.proof.to_text();
    let certified = certified(&anchor.proof.checkpoint, Some(anchor.proof.index), policy)?;
    let fingerprint = match &certified {
        Some(block) => block.fingerprint.clone(),
        None => super::fingerprint::of(&key.to_string()).unwrap_or_default(),
    };

    Ok(Some(AnchorVerdict {
        shard: anchor.shard.to_string(),
        restarts: anchor.restarts,
        // Under stake, the time in a transaction is the word of one member.
        time: certified
            .as_ref()
            .map_or_else(|| api::time_of(anchor.time_us / 1_000_000 * 1_000_000), |it| it.time.clone()),
        lacks_stake_key: certified.is_none() && claims_stake(&inner),
        fingerprint,
        main: anchor.main,
        certified,
    }))
}
