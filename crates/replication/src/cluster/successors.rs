//! Catches up from machines that have joined while this one was off, if too few of those that it knows are left.

use super::tending::Heard;
use super::{Cluster, beside};
use std::sync::Arc;
use std::time::Duration;
use tokio::task::JoinSet;
use wizefs_api::error::{Error, Result};
use wizefs_cluster::Listener;
use wizefs_ledger::Adopted;
use wizefs_ledger::stake::FinalBlock;
use wizefs_peer::Successor;

/// How long one answer may take.
const TIMEOUT: Duration = Duration::from_secs(60);

impl Cluster {
    /// Whether the nodes that this one knows and hears cannot bring it up to date.
    pub fn is_left_behind(&self) -> bool {
        let nodes = self.ledger.nodes().unwrap_or_default();
        let tip = self.ledger.tip().header.height;
        let heard = |node: &wizefs_ledger::NodeRecord| self.agreement.links().heard(node.number);
        let has_source = nodes.list.iter().any(|node| matches!(heard(node), (true, Some(height)) if height > tip));
        self.members.has_others()
            && !has_source
            && !nodes.have_quorum(|node| node.wallet == *self.ledger.own().public() || heard(node).0)
    }
}

/// The request to one such machine. It runs beside the tending, because anybody can pose as one.
#[derive(Default)]
pub(super) struct Fetch(JoinSet<Option<(Successor, Vec<FinalBlock>)>>);

impl Fetch {
    /// Adopt the blocks that have arrived, and ask for more. The engine is stopped for that, and the caller starts it again.
    pub(super) async fn step(&mut self, cluster: &Arc<Cluster>) {
        let mut next: Option<Successor> = None;
        if let Some(Ok(Some((successor, blocks)))) = self.0.try_join_next() {
            match adopt(cluster, blocks).await {
                Ok(has_grown) => next = has_grown.then_some(successor),
                Err(error) => {
                    tracing::warn!(%error, from = %successor.1, "the blocks of an unknown machine are not adopted")
                }
            }
        }

        let links = Arc::clone(cluster.agreement.links());
        if self.0.is_empty()
            && let Some(successor) = next.or_else(|| links.next_successor())
            && cluster.is_left_behind()
        {
            // A real successor greets again, and is then retried.
            self.0.spawn(async move {
                Some((successor, tokio::time::timeout(TIMEOUT, links.blocks_of(successor)).await.ok()?.ok()?))
            });
        }
    }
}

async fn adopt(cluster: &Arc<Cluster>, blocks: Vec<FinalBlock>) -> Result<bool> {
    let Some(first) = blocks.first().map(|first| first.merged.clone()) else { return Ok(false) };
    if first.block.header.previous != cluster.ledger.tip().hash() || !cluster.is_left_behind() {
        return Ok(false);
    }
    let ledger = Arc::clone(&cluster.ledger);
    beside(move || ledger.check_ahead(&first).map_err(Error::from)).await?;

    cluster.end_sealing_together().await;
    let cluster = Arc::clone(cluster);
    beside(move || {
        let Adopted::Written(changes) = cluster.ledger.adopt_final(&blocks)? else {
            return Ok(false);
        };
        Heard(Arc::downgrade(&cluster)).adopted(&changes);
        Ok(true)
    })
    .await
}
