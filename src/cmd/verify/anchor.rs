//! Prints what the anchor of a proof says, and checks `--shard`.

use super::times;
use crate::terminal::Terminal;
use wizefs_api::AnchorVerdict;
use wizefs_api::error::Result;
use wizefs_api::quantity::count;
use wizefs_evidence::proof_check;

/// The end of a sentence about something that is anchored.
pub(super) fn place(AnchorVerdict { shard, time, .. }: &AnchorVerdict) -> String {
    format!("in shard {shard}, anchored on {time}")
}

/// Why a proof is not of the shard that the user has named.
pub(super) fn mismatch(wanted: Option<&str>, anchor: Option<&AnchorVerdict>) -> Option<String> {
    match (wanted?, anchor) {
        (wanted, Some(anchor)) if anchor.shard == wanted => None,
        (wanted, Some(anchor)) => Some(format!("this comes from the shard {}, and not from {wanted}", anchor.shard)),
        (wanted, None) => Some(format!("no trusted main chain says that this comes from the shard {wanted}")),
    }
}

/// Print who vouches for the time of an anchor, and what it does not show.
pub(super) fn show(out: &Terminal, anchor: &AnchorVerdict) -> Result<()> {
    out.line(&match &anchor.certified {
        Some(block) => format!("  the main chain has the anchor in {}", times::signed(block)),
        None => "  the time of the anchor is by the clock of the main chain".to_owned(),
    })?;
    if anchor.restarts > 0 {
        let restarts = count(anchor.restarts.into(), "restart");
        out.line(&format!("! {} has had {restarts}: its earlier proofs may show another history", anchor.shard))?;
    }
    if anchor.lacks_stake_key {
        out.warn("the main chain votes by stake, and one member can fool a policy that has only the key of its log");
        out.hint("get the stake key from its members: wizefs shards --policy prints it");
    }
    Ok(())
}

/// Name the other policy that may accept an unchecked proof.
pub(super) fn advise(out: &Terminal, proof: &str, signer: &str) {
    if signer == "unchecked" && proof_check::claims_anchor(proof) {
        out.hint(
            "this comes from a shard, so the key of its main chain checks it, too: wizefs shards --policy prints it",
        );
    }
}
