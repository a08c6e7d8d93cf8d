//! What nodes send one another under stake. A packet has no answer, and may be lost, repeated or late.

use borsh::{BorshDeserialize, BorshSerialize};
use wizefs_ledger::codec::MAX_TRANSACTION;
use wizefs_ledger::stake::{FinalBlock, MAX_BLOCK_COST, MessageKind, SignedMessage, cost, cost_of};
use wizefs_ledger::{Block, Hash, MAX_NODES, MergedBlock, Transaction, TxId};

/// No packet has more bytes.
pub const MAX_PACKET: usize = 3 << 20;
/// The most blocks in one packet.
pub(crate) const MAX_BLOCKS: usize = 1024;
/// A block with fewer bytes of transactions is proposed whole, so that no voter has to ask for them.
const SMALL_BLOCK_BYTES: usize = 2 << 10;
/// Blocks with more bytes of transactions would delay the votes behind them.
const BULK_BYTES: usize = 16 << 10;

/// A packet from one node to another.
#[derive(Debug, Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Packet {
    /// The last block of its sender, so that every packet shows who is behind.
    pub(crate) height: u64,
    pub(crate) content: Content,
}

/// A message, and the place of its signer among the voters.
#[derive(Debug, Clone, Copy, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct Signed {
    pub(crate) voter: u8,
    pub(crate) signed: SignedMessage,
}

/// What several votes of one round show together.
#[derive(Debug, Clone, Copy, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) enum Outcome {
    /// More than two thirds have prevoted for one block, so it may be proposed again.
    Polka,
    /// More than a third are in that round.
    Begun,
    /// More than two thirds have precommitted something, so the next round may begin.
    Ended,
}

/// The next transactions of a lane. Without any, it only asks whether the earlier ones have arrived.
#[derive(Debug, Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct Piece {
    /// The first and the last transaction that the lane has before these.
    pub(crate) before: Option<(TxId, TxId)>,
    pub(crate) transactions: Vec<Vec<u8>>,
}

/// A proposal whose block names its transactions by their ids.
#[derive(Debug, Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct Outline {
    pub(crate) proposal: Signed,
    pub(crate) block: Block,
    pub(crate) ids: Vec<TxId>,
}

#[derive(Debug, Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) enum Content {
    /// Only the height.
    Status,
    /// A node that has started asks for the height. The number tells the answer from one to an earlier start.
    Ping(u64),
    Pong(u64),
    /// The oldest pending transactions of the sender. They replace its last ones. Only 0.3.0 sends this, under rules 2.
    Lane(Vec<Vec<u8>>),
    /// The transaction for which the sender has begun to vote.
    Waking(Vec<u8>),
    /// A vote, or a proposal without its block.
    Signed(Signed),
    Proposal(Signed, Box<MergedBlock>),
    Votes(Outcome, Vec<Signed>),
    /// Send the proposal of this value with its block.
    GetProposal(Hash),
    /// Send the final blocks above the height.
    GetBlocks,
    Blocks(Vec<FinalBlock>),
    /// Name the highest block that may be final somewhere. The number is that of the question.
    GetNewest(u64),
    /// That number, and whether the sender votes on the block above its height.
    Newest(u64, bool),
    Piece(Piece),
    /// The sender has the lane of the receiver up to this transaction.
    Received(TxId),
    /// A piece did not continue what the sender has, which ends at this transaction.
    Gap(Option<TxId>),
    Outline(Box<Outline>),
    /// The sender does not hear these nodes, and asks for their votes.
    Unheard(Vec<u64>),
}

fn bytes_of(block: &MergedBlock) -> usize {
    block.transactions.iter().map(Vec::len).sum()
}

impl Content {
    /// Replace a large proposal by its outline.
    pub(super) fn outlined(self) -> Content {
        match self {
            Content::Proposal(proposal, merged) if bytes_of(&merged) > SMALL_BLOCK_BYTES => {
                let ids = merged.transactions.iter().map(|bytes| Transaction::id(bytes)).collect();
                Content::Outline(Box::new(Outline { proposal, block: merged.block, ids }))
            }
            other => other,
        }
    }

    /// The height of the block that its messages are about.
    pub(crate) fn voted_height(&self) -> Option<u64> {
        match self {
            Content::Signed(one) | Content::Proposal(one, _) => Some(one.signed.message.height),
            Content::Outline(outline) => Some(outline.proposal.signed.message.height),
            Content::Votes(_, votes) => votes.first().map(|one| one.signed.message.height),
            _ => None,
        }
    }

    fn is_within_limits(&self) -> bool {
        let fits = |transactions: &[Vec<u8>]| {
            transactions.iter().all(|bytes| bytes.len() <= MAX_TRANSACTION) && cost_of(transactions) <= MAX_BLOCK_COST
        };
        match self {
            Content::Lane(lane) => fits(lane),
            Content::Piece(piece) => fits(&piece.transactions),
            Content::Outline(outline) => {
                outline.proposal.signed.message.kind == MessageKind::Proposal
                    && outline.ids.len() as u64 <= MAX_BLOCK_COST / cost(0)
            }
            Content::Unheard(nodes) => nodes.len() <= MAX_NODES,
            Content::Waking(bytes) => bytes.len() <= MAX_TRANSACTION,
            Content::Proposal(one, merged) => {
                one.signed.message.kind == MessageKind::Proposal && fits(&merged.transactions)
            }
            Content::Votes(_, votes) => (1..=MAX_NODES).contains(&votes.len()),
            Content::Blocks(blocks) => {
                blocks.len() <= MAX_BLOCKS && blocks.iter().all(|one| fits(&one.merged.transactions))
            }
            _ => true,
        }
    }
}

impl Packet {
    /// Whether it has large blocks. Send it on a second connection then, so that the other packets overtake it.
    pub fn is_bulk(&self) -> bool {
        match &self.content {
            Content::Proposal(_, block) => bytes_of(block) > BULK_BYTES,
            Content::Blocks(blocks) => blocks.iter().map(|one| bytes_of(&one.merged)).sum::<usize>() > BULK_BYTES,
            _ => false,
        }
    }

    /// Encode it for another node.
    pub fn to_bytes(&self) -> Vec<u8> {
        borsh::to_vec(self).expect("invariant: writing to a Vec does not fail, and a packet is short")
    }

    /// Decode what another node has sent. None if it is malformed, or beyond a limit.
    pub fn from_bytes(bytes: &[u8]) -> Option<Packet> {
        let packet = (bytes.len() <= MAX_PACKET).then(|| borsh::from_slice::<Packet>(bytes).ok()).flatten();
        packet.filter(|packet| packet.content.is_within_limits())
    }
}
