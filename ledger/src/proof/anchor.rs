//! The line with which the checkpoint of a shard carries the proof of its anchor.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;

use super::ProofFile;
use crate::checkpoint::{Checkpoint, NoteLine, key_id};
use crate::codec::Label;
use crate::stake_key::{Certified, NOTE_TYPE, StakeLine};
use crate::transaction::shard::{ShardOp, ShardStatement};

/// Takes the place of a key in the id of the line.
const DOMAIN: &[u8] = b"wizefs anchor v1\0";

/// An anchor that is in the log of a main chain. A [`super::Policy`] judges the checkpoint of its proof.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ProvenAnchor {
    /// The name of the shard.
    pub shard: Label,
    /// How often the shard had begun another history.
    pub restarts: u32,
    /// The checkpoint of the shard.
    pub checkpoint: Checkpoint,
    /// When it was stated, by the clock of its author, in microseconds since 1970 UTC.
    pub time_us: u64,
    /// The name of the main chain's log.
    pub main: String,
    /// The proof in that log.
    pub proof: ProofFile,
}

/// An anchor of a main chain that a policy trusts.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Anchored {
    /// The anchor.
    pub anchor: ProvenAnchor,
    /// The block of its proof, if the main chain is trusted because of a stake key.
    pub certified: Option<Certified>,
    /// The key of the main chain, as in [`crate::Trust::Trusted`].
    pub key: crate::Vkey,
}

impl ProvenAnchor {
    /// None unless the text is a valid proof of an anchor.
    pub fn parse(text: &str) -> Option<ProvenAnchor> {
        let proof = ProofFile::parse(text).ok()?;
        let logged = proof.check().ok()?;
        let ShardStatement { name, op: ShardOp::Anchor(anchor) } = logged.transaction.body()?.shard()? else {
            return None;
        };
        Some(ProvenAnchor {
            shard: name.clone(),
            restarts: anchor.restarts,
            checkpoint: Checkpoint::unchecked(&anchor.checkpoint).ok()?,
            time_us: logged.transaction.time_us()?,
            main: logged.checkpoint.origin,
            proof,
        })
    }

    /// The time of its block if the main chain votes by stake, and else that of its statement. No signature is checked.
    pub fn claimed_time_us(&self) -> u64 {
        StakeLine::claimed_in(&self.proof.checkpoint).map_or(self.time_us, |line| line.header.time_us)
    }

    /// The line for the checkpoint of the shard, with its end.
    pub fn to_line(&self) -> String {
        let bytes = [&key_id(&self.main, NOTE_TYPE, DOMAIN)[..], self.proof.to_text().as_bytes()].concat();
        format!("\u{2014} {} {}\n", self.main, STANDARD.encode(bytes))
    }

    /// Whether a signed note has something like such a line. Nothing in that line is checked.
    pub fn is_claimed_in(note: &str) -> bool {
        let signatures = Checkpoint::parse(note).map_or("", |(_, _, signatures)| signatures);
        signatures.lines().filter_map(NoteLine::parse).any(|line| ProvenAnchor::is_one(&line))
    }

    pub(super) fn is_one(line: &NoteLine<'_>) -> bool {
        line.id == key_id(line.name, NOTE_TYPE, DOMAIN)
    }

    /// The anchor in a line. None unless it is one of this checkpoint, in the log that the line names.
    pub(super) fn in_line(line: &NoteLine<'_>, checkpoint: &Checkpoint) -> Option<ProvenAnchor> {
        let anchor = ProvenAnchor::parse(str::from_utf8(&line.signature).ok()?)?;
        (anchor.main == line.name && anchor.checkpoint == *checkpoint).then_some(anchor)
    }
}
