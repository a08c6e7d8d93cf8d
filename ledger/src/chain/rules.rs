//! Who may seal a block, and what its header must satisfy under the rules of its chain.

use crate::block::{CertificateKind, Genesis, Header};
use crate::transaction::Nodes;
use crate::wallet::PublicKey;

/// Key of a row in the mempool with which the releases before 0.4 kept programs with earlier rules from writing.
const MARKER: [u8; 8] = [0xff; 8];
/// A sealer whose clock is at most this far behind the last block keeps the time of that block, in microseconds.
const CLOCK_SKEW_US: u64 = 30_000_000;

/// Whether a row of the mempool is the marker, and not a transaction.
pub(crate) fn is_marker(key: &[u8], value: &[u8]) -> bool {
    key == MARKER && matches!(value, [2..=u8::MAX])
}

/// Whether the wallet with the first key `sealer` may seal the next block: a single node seals by itself, several must agree.
pub(crate) fn may_seal(genesis: &Genesis, nodes: Option<&Nodes>, sealer: &PublicKey, kind: CertificateKind) -> bool {
    match (nodes, kind) {
        (None, kind) => *sealer == genesis.wallet && kind == CertificateKind::Solo,
        (Some(nodes), CertificateKind::Solo) => nodes.seals(sealer) && nodes.list.len() == 1,
        (Some(nodes), CertificateKind::Raft) => nodes.seals(sealer) && !nodes.is_staked(),
        (Some(nodes), CertificateKind::Stake) => nodes.voters().any(|node| node.wallet == *sealer),
    }
}

/// Whether a block that [`may_seal`] refuses may be one with which a node continued alone. Such a block must also state
/// a new epoch.
pub(crate) fn may_recover(nodes: Option<&Nodes>, sealer: &PublicKey, kind: CertificateKind) -> bool {
    kind == CertificateKind::Solo && nodes.is_some_and(|nodes| nodes.seals(sealer))
}

/// What the stamp and the time of the next block must be.
pub(crate) struct HeaderRules {
    stamp_bits: u8,
    parent_time_us: u64,
    /// Whether the block needs no stamp.
    is_relaxed: bool,
    /// Whether it may be earlier than its parent, whose time nobody has checked.
    may_go_back: bool,
}

impl HeaderRules {
    /// The rules for a block of this kind. `nodes` are those after its parent.
    pub(crate) fn new(
        genesis: &Genesis,
        nodes: Option<&Nodes>,
        parent: Option<&Header>,
        kind: CertificateKind,
    ) -> HeaderRules {
        let is_relaxed = kind != CertificateKind::Solo && nodes.is_some_and(Nodes::has_rules_2);
        HeaderRules {
            stamp_bits: genesis.stamp_bits,
            parent_time_us: parent.map_or(0, |parent| parent.time_us),
            is_relaxed,
            may_go_back: is_relaxed && !parent.is_some_and(Header::is_staked),
        }
    }

    /// The stamp of a new block.
    pub(super) fn stamp_bits(&self, wants_stamp: bool) -> u8 {
        if self.is_relaxed && !wants_stamp { 0 } else { self.stamp_bits }
    }

    /// The time of a new block. It goes back only if one of the two clocks is wrong.
    pub(super) fn time_us(&self, now_us: u64) -> u64 {
        let is_far_behind = self.parent_time_us.saturating_sub(now_us) > CLOCK_SKEW_US;
        if self.may_go_back && is_far_behind { now_us } else { self.parent_time_us.max(now_us) }
    }

    /// The rules that a header breaks.
    pub(crate) fn broken_by(&self, header: &Header) -> impl Iterator<Item = &'static str> + use<> {
        let is_in_order = self.may_go_back || header.time_us >= self.parent_time_us;
        let is_allowed = [self.stamp_bits(true), self.stamp_bits(false)].contains(&header.stamp_bits);
        let rules = [
            (is_in_order, "the time is earlier than that of the previous block"),
            (is_allowed, "the required stamp differs from that of the chain"),
            (header.hash().leading_zero_bits() >= u32::from(header.stamp_bits), "the stamp is not valid"),
            (header.count > 1 || !header.is_staked(), "under stake, a block is never empty"),
        ];
        rules.into_iter().filter(|(holds, _)| !holds).map(|(_, problem)| problem)
    }
}
