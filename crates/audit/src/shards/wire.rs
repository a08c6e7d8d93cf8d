//! What a shard asks a node of its main chain, and the answers. PROTOCOL.md describes them.
//!
//! A shard under stake adds a new anchor to a show or an end, because a removed member cannot make one.

use serde::{Deserialize, Serialize};

/// Where an invited chain asks to become a shard.
pub const JOIN_ROUTE: &str = "/peer/shard/join";
/// The most bytes of a question. The longest one has an anchor.
pub const MAX_QUESTION: usize = 128 << 10;
/// The most addresses in one question for coins.
pub(super) const MAX_ADDRESSES: usize = 1024;
/// The most handovers in one question for coins.
pub(super) const MAX_HANDOVERS: usize = 8;

/// Where the shard with this name asks its questions.
pub fn route_of(name: &str) -> String {
    format!("/peer/shard/of/{name}")
}

/// The request of an invited chain. It connects with its link key.
#[derive(Debug, Serialize, Deserialize)]
pub struct Application {
    pub(super) secret: [u8; 16],
    pub(super) name: String,
    /// The verifier key of its log, or its stake key.
    pub(super) key: String,
    /// The address of its node's wallet.
    pub(super) wallet: String,
    /// The log of the main chain that it has, if it has one.
    pub(super) main: Option<String>,
    /// Whether it may begin another history.
    pub(super) again: bool,
}

/// The answer to an [`Application`].
#[derive(Debug, Serialize, Deserialize)]
pub struct Accepted {
    /// A chain that was admitted before has its earlier name.
    pub(super) name: String,
    /// The name of the inviting node.
    pub(super) host: String,
    pub(super) host_key: String,
    pub(super) about: About,
}

/// What a node says about its chain in each answer.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct About {
    /// The key that checks its proofs.
    pub(super) key: String,
    /// The other nodes.
    pub(super) peers: Vec<Peer>,
}

/// An address of a node of the main chain.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Peer {
    /// Its key for TLS, in hex.
    pub(super) key: String,
    pub(super) address: String,
}

/// Bytes are in base64.
#[derive(Debug, Serialize, Deserialize)]
#[serde(tag = "ask", rename_all = "kebab-case")]
pub enum Question {
    /// Gets a `Position`.
    Position,
    /// Record an anchor, a show or an end. Gets a `Proven`.
    State {
        statement: String,
        /// A shard under stake sends a new anchor with each show and end.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        anchor: Option<String>,
    },
    /// Gets the first anchor with at least this size, as a `Proven`.
    Anchor { restarts: u32, size: u64 },
    /// Gets a `ProvenList`.
    List,
    /// Record these handovers. Gets the text of a proof of the coins of these addresses.
    Coins { addresses: Vec<String>, handovers: Vec<String> },
    /// Gets the bytes of an unsigned transfer.
    Draft { from: String, to: String, amount: u64 },
    /// Record a transfer. Gets a `Paid`.
    Transfer { bytes: String },
}

impl Question {
    /// Whether its answer needs only a few rows.
    pub fn is_cheap(&self) -> bool {
        matches!(self, Question::Position | Question::Anchor { .. })
    }

    /// Whether its answer may need a block.
    pub(super) fn is_write(&self) -> bool {
        matches!(self, Question::State { .. } | Question::Coins { .. } | Question::Transfer { .. })
    }
}

#[derive(Debug, Serialize, Deserialize)]
pub struct Reply<T> {
    pub(super) about: About,
    pub(super) answer: T,
}

/// The row of a shard. It comes without a proof, so it only helps to make the next statement.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Position {
    pub(super) restarts: u32,
    pub(super) may_restart: bool,
    pub(super) size: u64,
    pub(super) root: String,
    pub(super) voters: Option<String>,
    pub(super) counter: u64,
    pub(super) has_ended: bool,
}

/// A statement in the log of the main chain.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct Proven {
    pub(super) proof: String,
    /// For an anchor, the size of the one before it.
    pub(super) previous: u64,
}

/// The newest statements about all shards. Their proofs lack the checkpoint that they share.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct ProvenList {
    pub(super) checkpoint: String,
    pub(super) proofs: Vec<String>,
}

/// A transfer in the log of the main chain.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Paid {
    pub(super) proof: String,
    pub(super) block: u64,
}
