//! Catches up from machines that have joined while this one was off, if too few of those that it knows are left.

use super::tending::Heard;
use super::{Cluster, beside};
use crate::error::{Error, Result};
use crate::node::Node;
use crate::peer::Successor;
use std::sync::Arc;
use std::time::Duration;
use tokio::task::JoinSet;
use wizefs_cluster::Listener;
use wizefs_ledger::Adopted;
use wizefs_ledger::stake::FinalBlock;

/// How long one answer may take.
const TIMEOUT: Duration = Duration::from_secs(60);

impl Cluster<'_> {
    /// Whether the nodes that this one knows and hears cannot bring it up to date.
    pub(crate) fn is_left_behind(&self) -> bool {
        let nodes = self.node.ledger.nodes().unwrap_or_default();
        let tip = self.node.ledger.tip().header.height;
        let heard = |node: &wizefs_ledger::NodeRecord| self.links().heard(node.number);
        let has_source = nodes.list.iter().any(|node| matches!(heard(node), (true, Some(height)) if height > tip));
        self.has_others()
            && !has_source
            && !nodes.have_quorum(|node| node.wallet == *self.node.wallet.public() || heard(node).0)
    }
}

/// The request to one such machine. It runs beside the tending, because anybody can pose as one.
#[derive(Default)]
pub(super) struct Fetch(JoinSet<Option<(Successor, Vec<FinalBlock>)>>);

impl Fetch {
    /// Adopt the blocks that have arrived, and ask for more. The engine is stopped for that, and the caller starts it again.
    pub(super) async fn step(&mut self, node: &Arc<Node>) {
        let mut next: Option<Successor> = None;
        if let Some(Ok(Some((successor, blocks)))) = self.0.try_join_next() {
            match adopt(node, blocks).await {
                Ok(has_grown) => next = has_grown.then_some(successor),
                Err(error) => {
                    tracing::warn!(%error, from = %successor.1, "the blocks of an unknown machine are not adopted")
                }
            }
        }

        let links = Arc::clone(Cluster::of(node).links());
        if self.0.is_empty()
            && let Some(successor) = next.or_else(|| links.next_successor())
            && Cluster::of(node).is_left_behind()
        {
            // A real successor greets again, and is then retried.
            self.0.spawn(async move {
                Some((successor, tokio::time::timeout(TIMEOUT, links.blocks_of(successor)).await.ok()?.ok()?))
            });
        }
    }
}

async fn adopt(node: &Arc<Node>, blocks: Vec<FinalBlock>) -> Result<bool> {
    let Some(first) = blocks.first().map(|first| first.merged.clone()) else { return Ok(false) };
    if first.block.header.previous != node.ledger.tip().hash() || !Cluster::of(node).is_left_behind() {
        return Ok(false);
    }
    let ledger = Arc::clone(&node.ledger);
    beside(move || ledger.check_ahead(&first).map_err(Error::from)).await?;

    Cluster::of(node).end_sealing_together().await;
    let node = Arc::clone(node);
    beside(move || {
        let Adopted::Written(changes) = node.ledger.adopt_final(&blocks)? else {
            return Ok(false);
        };
        Heard(Arc::downgrade(&node)).adopted(&changes);
        Ok(true)
    })
    .await
}
