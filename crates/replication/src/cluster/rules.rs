//! The rules of the chain: the master raises them once every node has a program that knows them.

use super::Cluster;
use crate::clock::SECOND;
use crate::error::{Error, Kind, Result, listed};
use crate::node::Node;
use crate::node::stake::Requests;
use crate::peer::{Asking, expect_supported};
use crate::problem::Problem;
use crate::runner::{Pace, Worker, only_if};
use wizefs_ledger::stake::Request;
use wizefs_ledger::{Nodes, RULES};

/// The rules that stake and shards need.
const ACTION_RULES: u32 = 2;
/// The rules that the undeletion of a bucket needs.
const UNDELETE_RULES: u32 = 5;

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
    let Some(nodes) = cluster.node.ledger.nodes() else { return false };
    let has_consensus = nodes.is_staked() || cluster.consensus().is_some();
    cluster.has_others() && has_consensus && nodes.rules < known_rules(cluster, &nodes) && cluster.is_master()
}

impl Cluster<'_> {
    /// Refuse stake or a shard, which `what` names, while several machines do not have the rules for it.
    ///
    /// # Errors
    /// As [`Cluster::expect_rules_from`].
    pub(crate) fn expect_rules(&self, what: &str) -> Result<()> {
        self.expect_rules_from(ACTION_RULES, what)
    }

    /// Refuse `what` while several machines have lower rules than these.
    ///
    /// # Errors
    /// [`Kind::Unsupported`] names those with an older program; [`Kind::Busy`] while the rules are being raised.
    pub(crate) fn expect_rules_from(&self, rules: u32, what: &str) -> Result<()> {
        if self.node.ledger.nodes().is_none_or(|nodes| nodes.rules >= rules || nodes.list.len() == 1) {
            return Ok(());
        }
        let old = self.others().into_iter().filter(|other| self.links().rules_of(other.number) < rules);
        let old: Vec<String> = old.map(|other| other.name.to_string()).collect();
        Err(match old.is_empty() {
            true => Error::new(Kind::Busy, format!("the chain is about to get the rules for {what}"))
                .hint("try again in a moment"),
            false => Error::new(Kind::Unsupported, format!("{what} needs a newer wizefs on {}", listed(&old)))
                .hint("update wizefs there, and start it"),
        })
    }

    /// Make sure that the chain accepts the undeletion of a bucket.
    ///
    /// # Errors
    /// As [`Cluster::expect_rules_from`].
    pub(crate) fn prepare_undeletion(&self) -> Result<()> {
        self.expect_rules_from(UNDELETE_RULES, "undeleting a bucket")?;
        let needs_raise = self.node.ledger.nodes().is_some_and(|nodes| nodes.rules < UNDELETE_RULES);
        if needs_raise { self.raise_own_rules() } else { Ok(()) }
    }

    /// Refuse a joining machine that cannot read the log. A chain without nodes has undeletions without stating their rules.
    pub(super) fn expect_readable_for(&self, asking: &Asking) -> Result<()> {
        if asking.rules < UNDELETE_RULES && self.node.ledger.has_undeletions()? {
            let text = "the ledger has an undeleted bucket, which the joining machine cannot read";
            return Err(Error::new(Kind::Refused, text).hint("update wizefs on the joining machine"));
        }
        Ok(())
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

/// The newest rules that all nodes have just reported. One that is away may return with an earlier program.
fn known_rules(cluster: &Cluster<'_>, nodes: &Nodes) -> u32 {
    let links = cluster.links();
    let others = nodes.list.iter().filter(|node| node.wallet != *cluster.node.wallet.public());
    others.map(|node| if links.heard(node.number).0 { links.rules_of(node.number) } else { 0 }).fold(RULES, u32::min)
}

fn raise(cluster: &Cluster<'_>) -> Result<()> {
    // Without a majority, the statement would wait here, and each further attempt would add one.
    cluster.have_newest()?;
    if let Some(nodes) = cluster.node.ledger.nodes().filter(Nodes::is_staked) {
        // Each machine makes the same request, which counts as its agreement.
        let rules = known_rules(cluster, &nodes);
        if rules > nodes.rules {
            Requests::of(cluster.node).make(Request::Nodes(Nodes { rules, ..nodes }))?;
        }
        return Ok(());
    }

    let nodes = cluster.change_nodes(|nodes| {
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
