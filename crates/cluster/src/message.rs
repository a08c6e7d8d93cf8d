//! Messages between nodes.

use std::future::Future;
use std::pin::Pin;

use wizefs_ledger::{BlockHash, MergedBlock};

/// A request to another node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Message {
    /// openraft: entries of its log, or a heartbeat.
    Append(Vec<u8>),
    /// openraft: a request for a vote.
    Vote(Vec<u8>),
    /// openraft: the receiver is far behind, and must fetch blocks.
    CatchUp(Vec<u8>),
    /// The sender's pending transactions, oldest first, for the master.
    Lane(Vec<Vec<u8>>),
    /// A block that is about to be ordered.
    Block(Vec<u8>),
    /// Send the block with this hash, ordered or not.
    GetBlock(BlockHash),
    /// Send the blocks above this height, as many as fit.
    GetBlocks(u64),
    /// Seal a block, even an empty one.
    Mine,
    /// Confirm that the receiver is still the master, and send the height of its last block.
    Newest,
    /// Send the numbers of raft's members.
    Members,
    /// Send the receiver's pending transactions, if it cannot send them to the master.
    GetLane,
    /// A message for the master from the node with this number, which does not reach the master itself.
    Passed(u64, Box<Message>),
}

/// Encode a lane, the pending transactions of one node.
pub fn pack_lane(lane: &[Vec<u8>]) -> Vec<u8> {
    borsh::to_vec(lane).expect("invariant: writing to a Vec does not fail, and a lane is short")
}

/// Decode a lane. `None` if it is malformed.
pub fn unpack_lane(bytes: &[u8]) -> Option<Vec<Vec<u8>>> {
    borsh::from_slice(bytes).ok()
}

/// Decode the blocks in the answer to [`Message::GetBlocks`]. `None` if they are malformed.
pub fn unpack_blocks(bytes: &[u8]) -> Option<Vec<MergedBlock>> {
    borsh::from_slice(bytes).ok()
}

/// The answer to a message, whose format depends on the message.
pub type Reply = Vec<u8>;

/// Why there is no answer.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum PeerError {
    /// The node does not answer.
    #[error("not reachable: {0}")]
    Unreachable(String),
    /// The node refused the message.
    #[error("{0}")]
    Refused(String),
}

/// Refuse a message for this reason.
pub(crate) fn refused(why: impl std::fmt::Display) -> PeerError {
    PeerError::Refused(why.to_string())
}

/// The connection to the other nodes.
pub trait Peers: Send + Sync + 'static {
    /// Send a message to the node with this number. The caller may drop the future at any time.
    fn ask(&self, to: u64, message: Message) -> Pin<Box<dyn Future<Output = Result<Reply, PeerError>> + Send + '_>>;
}
