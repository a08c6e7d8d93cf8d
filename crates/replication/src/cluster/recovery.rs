//! Continues alone when the other nodes are lost.

use super::{Cluster, beside};
use crate::api;
use crate::error::{Error, Kind, Result};
use crate::node::cluster::roles::{Roles, Step};
use crate::node::stake::Stake;
use wizefs_cluster::Cluster as Consensus;

impl Cluster<'_> {
    /// Continue without the other nodes, after a majority was lost for good.
    ///
    /// # Errors
    /// [`Kind::Refused`] on a node that is alone or has left, and while a majority is reachable.
    pub(crate) async fn recover(&self, force: bool) -> Result<api::Warned<api::Recovered>> {
        let nodes = self.nodes();
        let others: Vec<_> = nodes.nodes.iter().filter(|node| !node.own).collect();
        let links = self.links();
        let away = others.iter().filter(|node| !node.reachable || links.has_no_voice(node.number)).count();
        let are_most_there = match self.is_staked() {
            true => Stake::of(self.node).has_quorum(),
            false => 2 * (away + usize::from(links.is_set_back())) < nodes.nodes.len(),
        };
        // Those that are there may be the ones without a vote.
        let node = self.node.to_arc();
        if are_most_there && (links.is_set_back() || beside(move || Cluster::of(&node).have_newest()).await.is_ok()) {
            let error = Error::new(Kind::Refused, "a majority of the nodes is still reachable");
            return Err(error.hint("to remove a node that is gone: wizefs leave NODE"));
        }

        let node = self.node.to_arc();
        let warning = beside(move || Roles::of(&node).check(Step::Recover, force)).await?;

        self.end_sealing_together().await;
        let node = self.node.to_arc();
        let recovered = beside(move || {
            Consensus::adopt_ordered(&node.ledger)?;
            Consensus::clear(&node.ledger)?;
            let time_us = api::now_us();
            Cluster::of(&node).end_set_back()?;
            node.ledger.restate()?;
            let block = node.ledger.recover(time_us)?;
            Cluster::of(&node).forget_place()?;
            node.sealer.announce(&node);
            Ok(block.header.height)
        });
        let height = recovered.await?;
        let given_up = others.iter().map(|node| node.name.clone()).collect();
        Ok(api::Warned::new(api::Recovered { v: api::V, height, given_up }, warning))
    }
}
