//! Who takes part in the next block.

use wizefs_ledger::Ledger;

use super::context::Context;

pub(super) struct Roster {
    /// The last block.
    pub(super) tip: u64,
    /// None after the voting by stake has ended.
    pub(super) context: Option<Context>,
    /// The numbers of the voters, by their places.
    pub(super) voters: Vec<u64>,
    pub(super) nodes: Vec<u64>,
}

impl Roster {
    pub(super) fn of(ledger: &Ledger) -> Roster {
        let tip = ledger.tip().header.height;
        let nodes = ledger.nodes().unwrap_or_default();
        Roster {
            tip,
            context: ledger.voters().map(|voters| Context { chain: ledger.chain_id(), height: tip + 1, voters }),
            voters: nodes.voters().map(|node| node.number).collect(),
            nodes: nodes.list.iter().map(|node| node.number).collect(),
        }
    }

    /// Whether the nodes that `is_counted` selects by their numbers have more than two thirds of the stake.
    pub(super) fn are_quorum(&self, is_counted: impl Fn(u64) -> bool) -> bool {
        self.context.as_ref().is_some_and(|context| context.voters.are_quorum(|place| is_counted(self.voters[place])))
    }
}
