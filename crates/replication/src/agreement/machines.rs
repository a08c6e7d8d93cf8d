//! Lists the machines of the chain, and finds out which of them answer.

use super::Agreement;
use wizefs_api as api;
use wizefs_api::error::Kind;
use wizefs_ledger::{NodeRecord, Role};

/// How long a greeting may take. A round trip has up to two seconds.
const GREETING_TIMEOUT: std::time::Duration = std::time::Duration::from_secs(3);

impl Agreement {
    /// List the nodes as this one sees them.
    pub fn nodes(&self) -> api::NodeList {
        let (cluster, tip) = (self.consensus(), self.ledger.tip().header.height);
        let master = cluster.as_ref().and_then(|cluster| cluster.master());
        let voters = cluster.as_ref().map(|cluster| cluster.voters()).unwrap_or_default();
        let nodes = self.ledger.nodes().map(|nodes| nodes.list).unwrap_or_default();
        let own = self.ledger.own().public();
        let addresses = self.links().addresses();
        let roaming = self.members.roaming();
        let line = |node: &NodeRecord| {
            let is_own = node.wallet == *own;
            let (is_heard, height) = self.links().heard(node.number);
            let height = if is_own { Some(tip) } else { height };
            let address = if is_own { self.address() } else { addresses.get(&node.number).copied() };
            api::NodeLine {
                number: node.number,
                name: node.name.to_string(),
                role: match () {
                    // A node that is alone needs no votes.
                    () if master == Some(node.number) || nodes.len() == 1 => api::NodeRole::Master,
                    () if node.role == Role::Wallet => api::NodeRole::Wallet,
                    () if voters.contains(&node.number) || node.stake > 0 => api::NodeRole::Voter,
                    () => api::NodeRole::Follower,
                },
                own: is_own,
                reachable: is_own || is_heard,
                height,
                behind: height.map(|height| tip.saturating_sub(height)),
                address: address.map(|address| address.to_string()),
                wallet: node.wallet.address().to_string(),
                roaming: roaming.contains(&node.number),
            }
        };
        api::NodeList { v: api::V, nodes: nodes.iter().map(line).collect() }
    }

    /// Greet all other nodes at once. Each comes with the kind of its error, if it has not accepted that.
    pub(crate) fn greet_others(&self) -> Vec<(NodeRecord, Option<Kind>)> {
        let Ok(runtime) = self.runtime() else { return Vec::new() };
        let greetings = self.members.others().into_iter().map(|node| async move {
            match tokio::time::timeout(GREETING_TIMEOUT, self.links().greet(node.number)).await {
                Ok(greeted) => (node, greeted.err().map(|error| error.kind)),
                Err(_) => (node, Some(Kind::Unreachable)),
            }
        });
        runtime.block_on(futures_util::future::join_all(greetings))
    }

    /// The other nodes that answer now.
    pub fn reachable_others(&self) -> Vec<NodeRecord> {
        self.greet_others().into_iter().filter(|(_, error)| error.is_none()).map(|(node, _)| node).collect()
    }
}
