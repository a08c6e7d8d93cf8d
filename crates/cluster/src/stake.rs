//! Several nodes that do not trust one another, and vote on each block by stake.
//!
//! Each node sends its pending transactions to all voters, which take turns to merge them into a block. Malachite's core runs the
//! rounds of Tendermint on it. The [`Engine`] has no thread, clock or network: its caller brings packets and the time, and sends what
//! it returns. So a test can run thousands of lives with real ledgers.
//!
//! The ledger has the rules (docs/FORMAT.md section 15). A height has these steps:
//!
//! 1. Each node sends its lane to all voters. A voter begins a height only when it holds a transaction that applies, so an idle
//!    chain rests.
//! 2. The voter whose turn it is gives each lane an equal share of a block.
//! 3. `seen` checks each signature, and compares it with earlier ones. The core gets a proposal only after the ledger has checked
//!    its block.
//! 4. `height` syncs the journal before anything signed leaves. After an error, the engine forgets the height, and begins again
//!    from the journal.
//! 5. `Ledger::adopt_certified` writes the block and its certificate, and deletes the journal, in one batch.
//!
//! Every packet has its sender's height, and a node that is behind fetches blocks past the core.

mod catch_up;
mod context;
mod engine;
mod height;
mod host;
pub(crate) mod journal;
mod lanes;
mod newest;
mod own_lane;
pub(crate) mod packet;
mod relay;
mod roster;
mod seen;

pub use engine::{Engine, Event};
pub use packet::{MAX_PACKET, Packet};

use std::time::Duration;

/// Both clocks of a node at one moment.
#[derive(Debug, Clone, Copy)]
pub struct Now {
    /// The time since some moment. It never goes back.
    pub elapsed: Duration,
    /// Microseconds since 1970 UTC.
    pub unix_us: u64,
}

impl Now {
    /// Put both together.
    pub fn new(elapsed: Duration, unix_us: u64) -> Now {
        Now { elapsed, unix_us }
    }
}

type Result<T> = std::result::Result<T, wizefs_ledger::LedgerError>;
