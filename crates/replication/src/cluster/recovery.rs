//! Continues alone when the other nodes are lost.

use super::{Cluster, beside};
use crate::roles::Step;
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_cluster::Cluster as Consensus;
use wizefs_storage::chain::consensus::Consensus as _;

impl Cluster {
    /// Continue without the other nodes, after a majority was lost for good.
    ///
    /// # Errors
    /// [`Kind::Refused`] on a node that is alone or has left, and while a majority is reachable.
    pub async fn recover(&self, force: bool) -> Result<api::Warned<api::Recovered>> {
        let nodes = self.agreement.nodes();
        let others: Vec<_> = nodes.nodes.iter().filter(|node| !node.own).collect();
        let links = self.agreement.links();
        let away = others.iter().filter(|node| !node.reachable || links.has_no_voice(node.number)).count();
        let are_most_there = match self.members.is_staked() {
            true => self.agreement.has_quorum(),
            false => 2 * (away + usize::from(links.is_set_back())) < nodes.nodes.len(),
        };
        // Those that are there may be the ones without a vote.
        let cluster = self.to_arc();
        if are_most_there && (links.is_set_back() || beside(move || cluster.agreement.have_newest()).await.is_ok()) {
            let error = Error::new(Kind::Refused, "a majority of the nodes is still reachable");
            return Err(error.hint("to remove a node that is gone: wizefs leave NODE"));
        }

        let cluster = self.to_arc();
        let warning = beside(move || cluster.roles.check(Step::Recover, force)).await?;

        self.end_sealing_together().await;
        let cluster = self.to_arc();
        let recovered = beside(move || {
            Consensus::adopt_ordered(&cluster.ledger)?;
            Consensus::clear(&cluster.ledger)?;
            let time_us = api::now_us();
            cluster.end_set_back()?;
            cluster.ledger.restate()?;
            let block = cluster.ledger.recover(time_us)?;
            cluster.forget_place()?;
            cluster.chain.sealer.announce(&cluster.chain);
            Ok(block.header.height)
        });
        let height = recovered.await?;
        let given_up = others.iter().map(|node| node.name.clone()).collect();
        Ok(api::Warned::new(api::Recovered { v: api::V, height, given_up }, warning))
    }
}
