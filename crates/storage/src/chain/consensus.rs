//! What the chain needs from the other machines to make a block final.

use std::time::Duration;
use wizefs_api::error::Result;

/// How long a command waits for the other nodes.
pub const PATIENCE: Duration = Duration::from_secs(10);
/// How long an unmount or a stopping node waits for the other nodes.
pub const SHORT_PATIENCE: Duration = Duration::from_secs(2);
/// What a machine that was set back says about itself.
pub const TROUBLE: &str = "this machine was set back to an old copy of its root folder, or that folder was moved. It \
    changes no files until it has compared its history with the other machines, which must be running";

/// How the machines of a chain agree on blocks. A node can get other machines at any time, so it always has the `Agreement` of
/// `wizefs-replication`.
pub trait Consensus: Send + Sync {
    /// Whether the pending transactions below `cut` were given to the master or the voters already.
    fn is_handed_in(&self, cut: u64) -> bool;

    /// Give the pending transactions below `cut` to the master or the voters. They and their data must already be on disk.
    fn hand_in_below(&self, cut: u64);

    /// Hand in the pending transactions below `cut`, and wait until they are final.
    ///
    /// # Errors
    /// `NotFinal` if a majority is not reachable. The transactions stay pending, and become final once it is.
    fn order(&self, cut: u64, patience: Duration) -> Result<()>;

    /// Ask the master for a block, and wait for it.
    fn order_empty_block(&self) -> Result<()>;

    /// Wait until this node has every block that was final on any node before the call.
    ///
    /// # Errors
    /// `NotFinal` if a majority of several nodes is not reachable.
    fn have_newest(&self) -> Result<()>;

    /// Wait a moment for what other machines have just made final. Without a majority, readers get what this one has.
    /// Returns whether it has arrived.
    fn try_for_newest(&self) -> bool;

    /// Refuse a change of ownership unless it can become final now, and is judged by the newest block.
    fn ready_to_decide(&self) -> Result<()>;

    /// Whether no block can become final for now.
    fn is_stalled(&self) -> bool;

    /// Whether the data directory is an old copy, which has not been compared with the other machines yet.
    fn is_set_back(&self) -> bool;

    /// Whether this node listens for other machines.
    fn is_port_open(&self) -> bool;

    /// Whether the machine with this number has answered recently.
    fn is_heard(&self, machine: u64) -> bool;

    /// The highest rules that the program of this machine knows.
    fn rules_of(&self, machine: u64) -> u32;

    /// Add cosignatures to a signed checkpoint: this node's own, and those of the nodes that answer in time.
    fn cosigned(&self, note: &str) -> String;
}
