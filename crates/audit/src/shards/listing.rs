//! Makes the list of shards from the statements about them.

use std::collections::BTreeMap;
use wizefs_api::{self as api, ShardLine, ShownBucket};
use wizefs_ledger::shard::{Shard, ShardOp, ShardStatement};
use wizefs_ledger::{Body, Checkpoint, Transaction, TxId};

/// The transactions that make the line of a shard.
pub(super) fn sources(shard: &Shard) -> impl Iterator<Item = TxId> {
    [Some(shard.admitted), shard.anchor, shard.show, shard.ended].into_iter().flatten()
}

/// The shards by name, from transactions with their places in the log. Those without an admission are left out.
pub(super) fn lines(mut logged: Vec<(u64, Transaction)>) -> Vec<ShardLine> {
    logged.sort_by_key(|(index, _)| *index);
    let mut lines = BTreeMap::<String, ShardLine>::new();
    for (_, transaction) in logged {
        let Some(ShardStatement { name, op, .. }) = transaction.body().and_then(Body::shard) else { continue };
        let line = lines.entry(name.to_string()).or_default();
        line.name = name.to_string();
        match op {
            ShardOp::Admit(admission) => {
                (line.wallet, line.key) = (admission.wallet.to_string(), admission.key.clone());
                line.ended = false;
            }
            ShardOp::Anchor(anchor) => {
                line.transactions = Checkpoint::unchecked(&anchor.checkpoint).map_or(0, |stated| stated.size);
                (line.anchored, line.restarts) = (transaction.time_us().map(api::time_of), anchor.restarts);
            }
            ShardOp::Show(show) => {
                let shown =
                    show.buckets.iter().map(|(name, id)| ShownBucket { name: name.to_string(), id: id.to_string() });
                line.buckets = shown.collect();
                line.url = Some(show.url.clone()).filter(|url| !url.is_empty());
            }
            ShardOp::End(_) => line.ended = true,
        }
    }
    lines.into_values().filter(|line| !line.key.is_empty()).collect()
}
