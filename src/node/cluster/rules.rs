//! The rules of the chain: the master raises them once every node has a program that knows them.

use super::Cluster;
use crate::clock::SECOND;
use crate::error::{Error, Kind, Result, listed};
use crate::node::Node;
use crate::peer::Asking;
use crate::problem::Problem;
use crate::runner::{Pace, Worker, only_if};
use wizefs_ledger::{Nodes, RULES};

/// Raises the rules as soon as this node is the master, and all nodes know them.
pub(super) static RAISER: Worker<Node> = Worker {
    name: "rules",
    pace: Pace::every(SECOND),
    backoff: |_| SECOND..=SECOND,
    due: |node, _| Ok(only_if(can_raise(&Cluster::of(node)))),
    run: |node, _| raise(&Cluster::of(node)),
    problem: |_, error| Problem::task_failed("rules", "cannot raise the rules of the chain", error),
    finish: None,
};

fn can_raise(cluster: &Cluster<'_>) -> bool {
    let Some(nodes) = cluster.node.ledger.nodes().filter(|nodes| nodes.rules < RULES) else { return false };
    cluster.has_others() && cluster.consensus().is_some() && cluster.is_master() && are_known(cluster, &nodes)
}

impl Cluster<'_> {
    /// Refuse `what` while several machines do not have the rules of this program.
    ///
    /// # Errors
    /// [`Kind::Unsupported`] names those with an older program; [`Kind::Busy`] while the rules are being raised.
    pub(crate) fn expect_rules(&self, what: &str) -> Result<()> {
        if self.node.ledger.nodes().is_none_or(|nodes| nodes.rules >= RULES || nodes.list.len() == 1) {
            return Ok(());
        }
        let old = self.others().into_iter().filter(|other| self.links().rules_of(other.number) < RULES);
        let old: Vec<String> = old.map(|other| other.name.to_string()).collect();
        Err(match old.is_empty() {
            true => Error::new(Kind::Busy, format!("the chain is about to get the rules for {what}"))
                .hint("try again in a moment"),
            false => Error::new(Kind::Unsupported, format!("{what} needs a newer wizefs on {}", listed(&old)))
                .hint("update wizefs there, and start it"),
        })
    }

    /// Give a chain of one machine the rules of this program. An earlier program cannot open it afterwards.
    pub(crate) fn raise_own_rules(&self) -> Result<()> {
        let raise = |nodes: &mut Nodes| {
            let is_due = nodes.rules < RULES && nodes.list.len() == 1;
            nodes.rules = if is_due { RULES } else { nodes.rules };
            Ok(is_due)
        };
        self.change_nodes(raise).map(drop)
    }
}

/// Whether all other nodes have just reported the rules of this program. One that is away may return with an earlier program.
fn are_known(cluster: &Cluster<'_>, nodes: &Nodes) -> bool {
    let links = cluster.links();
    let mut others = nodes.list.iter().filter(|node| node.wallet != *cluster.node.wallet.public());
    others.all(|node| links.heard(node.number).0 && links.rules_of(node.number) >= RULES)
}

fn raise(cluster: &Cluster<'_>) -> Result<()> {
    // Without a majority, the statement would wait here, and each further attempt would add one.
    cluster.have_newest()?;
    let nodes = cluster.change_nodes(|nodes| {
        let is_due = nodes.rules < RULES && are_known(cluster, nodes);
        if is_due {
            nodes.rules = RULES;
        }
        Ok(is_due)
    })?;
    tracing::info!(rules = nodes.rules, "the rules of the chain");
    Ok(())
}

/// The rules of the chain once a machine has joined these nodes. With the first one, they are the newest that both know.
///
/// # Errors
/// [`Kind::Refused`] if its program does not know the rules of the chain.
pub(super) fn with_newcomer(nodes: &Nodes, asking: &Asking) -> Result<u32> {
    if asking.rules < nodes.rules {
        let text = format!("the chain has rules {}, and the joining machine knows only {}", nodes.rules, asking.rules);
        return Err(Error::new(Kind::Refused, text).hint("update wizefs on the joining machine"));
    }
    Ok(if nodes.list.len() == 1 { asking.rules.min(RULES) } else { nodes.rules })
}
