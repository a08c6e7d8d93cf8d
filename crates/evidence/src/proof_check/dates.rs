//! The earliest dates that voters and main chains have signed for an entry. They may belong to an earlier checkpoint than the proof's.

use super::anchor::anchored;
use super::stake::{certified, note_in};
use super::{damaged, refuted};
use jiff::Timestamp;
use wizefs_api::error::Result;
use wizefs_api::{AnchorVerdict, CertifiedBlock};
use wizefs_ledger::proof::TimeLine;
use wizefs_ledger::{Policy, Trust};

/// They say nothing unless the signer is trusted, and the rest of the proof is valid.
#[derive(Debug, Clone, Default)]
pub struct Dates {
    pub certified: Option<CertifiedBlock>,
    pub anchor: Option<AnchorVerdict>,
}

impl Dates {
    /// What one signed checkpoint says about the entry `index`.
    ///
    /// # Errors
    /// [`wizefs_api::error::Kind::Damaged`] if the line of a key in the policy is wrong.
    pub(crate) fn of_note(note: &str, index: Option<u64>, policy: &Policy) -> Result<Dates> {
        Ok(Dates { certified: certified(note, index, policy)?, anchor: anchored(note, policy)? })
    }

    /// As `Dates::of_note`, for all checkpoints of a proof.
    pub fn of_proof(proof: &str, policy: &Policy) -> Result<Dates> {
        let Some((note, index)) = note_in(proof) else { return Ok(Dates::default()) };
        let mut dates = Dates::of_note(&note, index, policy)?;
        if let Some(index) = index {
            for earlier in TimeLine::earlier_notes(&note, index).map_err(refuted)? {
                dates.add(Dates::of_note(&earlier, Some(index), policy)?);
            }
        }
        Ok(dates)
    }

    /// Keep the earlier block and the earlier anchor. Each keeps its key, because the user may trust the keys unequally.
    pub(crate) fn add(&mut self, other: Dates) {
        self.certified = self.certified.take().into_iter().chain(other.certified).min_by_key(|block| block.block);
        self.anchor = match (self.anchor.take(), other.anchor) {
            (Some(own), Some(other)) if other.time < own.time => {
                Some(AnchorVerdict { restarts: own.restarts.max(other.restarts), ..other })
            }
            (own, other) => own.or(other),
        };
    }

    /// The earliest of them.
    pub(crate) fn time(&self) -> Option<Timestamp> {
        let times = self.certified.iter().map(|block| &block.time).chain(self.anchor.iter().map(|anchor| &anchor.time));
        times.min()?.parse().ok()
    }
}

/// The first of the `earlier` checkpoints that the policy trusts, if it has no key that has signed `note`. After a recovery, or
/// without its main chain, a log has newer checkpoints than those.
pub(crate) fn substitute<'n>(note: &str, earlier: &'n [String], policy: &Policy) -> Result<Option<&'n str>> {
    let judge = |note: &str| policy.judge(note).map_err(|e| damaged(e.to_string()));
    if earlier.is_empty() || !matches!(judge(note)?, Trust::NoTrustedKey(_)) {
        return Ok(None);
    }

    for note in earlier {
        if matches!(judge(note)?, Trust::Trusted(_)) {
            return Ok(Some(note));
        }
    }
    Ok(None)
}
