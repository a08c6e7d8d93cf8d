//! The one way by which signed statements about the log leave this node.
//!
//! The offsite store gets the log before anybody else sees it, or a rescued root would contradict them. Each part has its time limit,
//! and its failure is a warning.
//!
//! A trial root is refused here, and at the two places that open connections.

pub(crate) mod dates;

use crate::shards::Shards;
use crate::witnesses::{Confirmed, Witnesses};
use axum::response::{AppendHeaders, IntoResponse, Response};
use std::sync::Arc;
use wizefs_api as api;
use wizefs_api::error::Result;
use wizefs_api::warning::Warning;
use wizefs_backup::Offsite;
use wizefs_datadir::root::{Root, trial};
use wizefs_ledger::{Ledger, Policy, ProofFile, Trust};
use wizefs_replication::agreement::Agreement;
use wizefs_replication::peers::Peers;
use wizefs_storage::chain::second_history;
use wizefs_storage::services::Storage;

/// Completes proofs with anchors and the statements of witnesses, once the backup has the log.
pub struct Evidence {
    root: Root,
    ledger: Arc<Ledger>,
    agreement: Arc<Agreement>,
    offsite: Arc<Offsite>,
    shards: Arc<Shards>,
    witnesses: Arc<Witnesses>,
}

impl Evidence {
    pub(crate) fn new(
        storage: &Storage,
        peers: &Peers,
        offsite: &Arc<Offsite>,
        shards: &Arc<Shards>,
        witnesses: &Arc<Witnesses>,
    ) -> Arc<Evidence> {
        Arc::new(Evidence {
            root: storage.root.clone(),
            ledger: Arc::clone(&storage.ledger),
            agreement: Arc::clone(&peers.agreement),
            offsite: Arc::clone(offsite),
            shards: Arc::clone(shards),
            witnesses: Arc::clone(witnesses),
        })
    }
}

/// Which anchor the proofs of a shard get.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Anchor {
    /// For a site, whose readers know only the key of this log.
    None,
    /// The first one that covers them, which dates them best.
    First,
    Newest,
}

impl Anchor {
    /// A cosigner signs only the newest checkpoint.
    pub fn usual(witnesses: &Witnesses) -> Result<Anchor> {
        Ok(if witnesses.are_used()? { Anchor::Newest } else { Anchor::First })
    }
}

/// Anchor proofs that have one checkpoint, add the witnesses, and upload all of that.
pub fn finish(evidence: &Evidence, proofs: &mut [&mut String], anchor: Anchor) -> Result<Confirmed> {
    let unsent = release(evidence)?;

    let mut warnings: Vec<Warning> = Vec::new();
    if anchor != Anchor::None {
        warnings
            .extend(evidence.shards.anchor_proofs(proofs.iter_mut().map(|it| &mut **it), anchor == Anchor::Newest)?);
        proofs.iter_mut().try_for_each(|proof| dates::add_to(evidence, proof))?;
    }
    let confirmed = evidence.witnesses.confirm(proofs.iter_mut().map(|it| &mut **it))?;
    warnings.extend(confirmed.warnings);

    warnings.extend(unsent.or_else(|| evidence.offsite.secure_log()));
    warnings.extend(proofs.first().and_then(|proof| few_signatures(&evidence.agreement, proof)));
    Ok(Confirmed { warnings, ..confirmed })
}

/// The warning for a proof that does not satisfy the policy of its own chain.
fn few_signatures(agreement: &Agreement, text: &str) -> Option<Warning> {
    // A machine that is alone has no policy.
    let policy = Policy::parse(&agreement.policy().ok()?).ok()?;
    let proof = ProofFile::parse(&text[text.rfind("c2sp.org/tlog-proof@v1\n")?..]).ok()?;
    matches!(policy.judge(&proof.checkpoint), Ok(Trust::TooFewWitnesses(_)))
        .then(wizefs_api::warning::too_few_signatures)
}

/// As [`finish`], for the proof that the log has only grown. It has no room for witnesses.
pub fn finish_growth(evidence: &Evidence, proof: &mut String, anchor: Anchor) -> Result<Vec<Warning>> {
    let unsent = release(evidence)?;
    if anchor == Anchor::None {
        return Ok(Vec::from_iter(unsent));
    }

    let unanchored = evidence.shards.anchor_growth(proof)?;
    Ok(unanchored.into_iter().chain(unsent.or_else(|| evidence.offsite.secure_log())).collect())
}

/// As [`finish`], for a checkpoint or a proof that leaves as it is.
pub fn release(evidence: &Evidence) -> Result<Option<Warning>> {
    trial::expect_original(evidence.root.path())?;
    Ok(evidence.offsite.secure_log())
}

/// Whether a cosigner, a main chain or the offsite store has seen another history of this log.
pub(crate) fn has_second_history(evidence: &Evidence) -> Result<bool> {
    let is_replaced = evidence.offsite.expect_not_replaced().is_err();
    Ok(is_replaced || second_history::is_known(&evidence.ledger)?)
}

/// A reply that is only the text of some evidence, with the warnings in its headers.
pub fn text_reply(text: String, warnings: &[Warning]) -> Response {
    (AppendHeaders(api::warning_fields(warnings)), text).into_response()
}
