//! The rules of the chain: the master raises them once every node has a program that knows them.

use super::Cluster;
use wizefs_api::clock::SECOND;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::problem::Problem;
use wizefs_ledger::stake::Request;
use wizefs_ledger::{Nodes, RULES};
use wizefs_peer::{Asking, expect_supported};
use wizefs_runner::{Pace, Worker, only_if};
use wizefs_storage::chain::consensus::Consensus;

/// The rules that the undeletion of a bucket needs.
const UNDELETE_RULES: u32 = 5;

/// Raises the rules as soon as this node is the master, and all nodes know them.
pub(crate) static RAISER: Worker<Cluster> = Worker {
    name: "rules",
    pace: Pace::every(SECOND),
    backoff: |_| SECOND..=SECOND,
    due: |cluster, _| Ok(only_if(can_raise(cluster))),
    run: |cluster, _| raise(cluster),
    problem: |_, error| Problem::task_failed("rules", "cannot raise the rules of the chain", error),
    finish: None,
};

fn can_raise(cluster: &Cluster) -> bool {
    let Some(nodes) = cluster.ledger.nodes() else { return false };
    let has_consensus = nodes.is_staked() || cluster.agreement.consensus().is_some();
    cluster.members.has_others()
        && has_consensus
        && nodes.rules < known_rules(cluster, &nodes)
        && cluster.agreement.is_master()
}

impl Cluster {
    /// Make sure that the chain accepts the undeletion of a bucket.
    ///
    /// # Errors
    /// As `Chain::expect_rules_from`.
    pub fn prepare_undeletion(&self) -> Result<()> {
        self.chain.expect_rules_from(UNDELETE_RULES, "undeleting a bucket")?;
        let needs_raise = self.ledger.nodes().is_some_and(|nodes| nodes.rules < UNDELETE_RULES);
        if needs_raise { self.requests.raise_own_rules() } else { Ok(()) }
    }

    /// Refuse a joining machine that cannot read the log. A chain without nodes has undeletions without stating their rules.
    pub(super) fn expect_readable_for(&self, asking: &Asking) -> Result<()> {
        if asking.rules < UNDELETE_RULES && self.ledger.has_undeletions()? {
            let text = "the ledger has an undeleted bucket, which the joining machine cannot read";
            return Err(Error::new(Kind::Refused, text).hint("update wizefs on the joining machine"));
        }
        Ok(())
    }
}

/// The newest rules that all nodes have just reported. One that is away may return with an earlier program.
fn known_rules(cluster: &Cluster, nodes: &Nodes) -> u32 {
    let links = cluster.agreement.links();
    let others = nodes.list.iter().filter(|node| node.wallet != *cluster.ledger.own().public());
    others.map(|node| if links.heard(node.number).0 { links.rules_of(node.number) } else { 0 }).fold(RULES, u32::min)
}

fn raise(cluster: &Cluster) -> Result<()> {
    // Without a majority, the statement would wait here, and each further attempt would add one.
    cluster.agreement.have_newest()?;
    if let Some(nodes) = cluster.ledger.nodes().filter(Nodes::is_staked) {
        // Each machine makes the same request, which counts as its agreement.
        let rules = known_rules(cluster, &nodes);
        if rules > nodes.rules {
            cluster.requests.make(Request::Nodes(Nodes { rules, ..nodes }))?;
        }
        return Ok(());
    }

    let nodes = cluster.requests.change_nodes(|nodes| {
        let known = known_rules(cluster, nodes);
        let is_due = nodes.rules < known;
        if is_due {
            nodes.rules = known;
        }
        Ok(is_due)
    })?;
    tracing::info!(rules = nodes.rules, "the rules of the chain");
    Ok(())
}

/// The rules of the chain once a machine has joined these nodes. With the first one, they are the newest that both know.
///
/// # Errors
/// [`Kind::Refused`] if its program is older than 0.3.0, or does not know the rules of the chain.
pub(super) fn with_newcomer(nodes: &Nodes, asking: &Asking) -> Result<u32> {
    expect_supported("the joining machine", asking.rules)?;
    if asking.rules < nodes.rules {
        let text = format!("the chain has rules {}, and the joining machine knows only {}", nodes.rules, asking.rules);
        return Err(Error::new(Kind::Refused, text).hint("update wizefs on the joining machine"));
    }
    Ok(if nodes.list.len() == 1 { asking.rules.min(RULES) } else { nodes.rules })
}
