//! The one way by which signed statements about the log leave this node.
//!
//! The offsite store gets the log before anybody else sees it, or a rescued root would contradict them. Each part has its time limit,
//! and its failure is a warning.
//!
//! A trial root is refused here, and at the two places that open connections.

pub(super) mod dates;

use super::offsite::Offsite;
use super::shards::Shards;
use super::witnesses::{Confirmed, Witnesses};
use crate::error::Result;
use crate::node::Node;
use crate::node::chain::second_history;
use crate::node::cluster::Cluster;
use crate::root::trial;
use crate::warning::Warning;
use axum::response::{AppendHeaders, IntoResponse, Response};
use wizefs_ledger::{Policy, ProofFile, Trust};

/// Which anchor the proofs of a shard get.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Anchor {
    /// For a site, whose readers know only the key of this log.
    None,
    /// The first one that covers them, which dates them best.
    First,
    Newest,
}

impl Anchor {
    /// A cosigner signs only the newest checkpoint.
    pub(crate) fn usual(node: &Node) -> Result<Anchor> {
        Ok(if Witnesses::of(node).are_used()? { Anchor::Newest } else { Anchor::First })
    }
}

/// Anchor proofs that have one checkpoint, add the witnesses, and upload all of that.
pub(crate) fn finish(node: &Node, proofs: &mut [&mut String], anchor: Anchor) -> Result<Confirmed> {
    let unsent = release(node)?;

    let mut warnings: Vec<Warning> = Vec::new();
    if anchor != Anchor::None {
        warnings
            .extend(Shards::of(node).anchor_proofs(proofs.iter_mut().map(|it| &mut **it), anchor == Anchor::Newest)?);
        proofs.iter_mut().try_for_each(|proof| dates::add_to(node, proof))?;
    }
    let confirmed = Witnesses::of(node).confirm(proofs.iter_mut().map(|it| &mut **it))?;
    warnings.extend(confirmed.warnings);

    warnings.extend(unsent.or_else(|| Offsite::of(node).secure_log()));
    warnings.extend(proofs.first().and_then(|proof| few_signatures(node, proof)));
    Ok(Confirmed { warnings, ..confirmed })
}

/// The warning for a proof that does not satisfy the policy of its own chain.
fn few_signatures(node: &Node, text: &str) -> Option<Warning> {
    // A machine that is alone has no policy.
    let policy = Policy::parse(&Cluster::of(node).policy().ok()?).ok()?;
    let proof = ProofFile::parse(&text[text.rfind("c2sp.org/tlog-proof@v1\n")?..]).ok()?;
    matches!(policy.judge(&proof.checkpoint), Ok(Trust::TooFewWitnesses(_))).then(crate::warning::too_few_signatures)
}

/// As [`finish`], for the proof that the log has only grown. It has no room for witnesses.
pub(crate) fn finish_growth(node: &Node, proof: &mut String, anchor: Anchor) -> Result<Vec<Warning>> {
    let unsent = release(node)?;
    if anchor == Anchor::None {
        return Ok(Vec::from_iter(unsent));
    }

    let unanchored = Shards::of(node).anchor_growth(proof)?;
    Ok(unanchored.into_iter().chain(unsent.or_else(|| Offsite::of(node).secure_log())).collect())
}

/// As [`finish`], for a checkpoint or a proof that leaves as it is.
pub(crate) fn release(node: &Node) -> Result<Option<Warning>> {
    trial::expect_original(node.root().path())?;
    Ok(Offsite::of(node).secure_log())
}

/// Whether a cosigner, a main chain or the offsite store has seen another history of this log.
pub(crate) fn has_second_history(node: &Node) -> Result<bool> {
    let is_replaced = Offsite::of(node).expect_not_replaced().is_err();
    Ok(is_replaced || second_history::is_known(node)?)
}

/// A reply that is only the text of some evidence, with the warnings in its headers.
pub(crate) fn text_reply(text: String, warnings: &[Warning]) -> Response {
    (AppendHeaders(crate::api::warning_fields(warnings)), text).into_response()
}
