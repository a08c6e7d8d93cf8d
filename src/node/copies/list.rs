//! Which nodes have the files of which bucket.

use super::Copies;
use super::holders::holders;
use crate::api::{self, BucketCopies, CopyLine, CopyState};
use crate::error::Result;
use crate::name::BucketName;
use crate::node::cluster::Cluster;
use crate::node::errors;
use crate::peer::CopyPositions;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::task::JoinSet;
use tokio::time::timeout;
use wizefs_ledger::{Bucket, Nodes};

/// How long the others may take to say which copies they have.
const PATIENCE: Duration = Duration::from_secs(3);

impl Copies<'_> {
    /// Get the copies of other nodes' buckets on this one.
    pub(crate) fn own_copies(&self) -> Result<CopyPositions> {
        let mut copies = CopyPositions::new();
        for bucket in self.node.ledger.buckets().map_err(errors::ledger)? {
            let is_here = self.node.bucket_names().iter().any(|name| name.as_str() == bucket.record.name.as_str());
            if is_here && bucket.record.owner != *self.node.wallet.public() {
                copies.insert(bucket.id.to_string(), self.copied(&bucket.id)?);
            }
        }
        Ok(copies)
    }

    /// List the buckets of all nodes, with the nodes that have their files. Nodes that are away are not waited for.
    ///
    /// # Errors
    /// The ledger cannot be read.
    pub(crate) fn copy_list(&self) -> Result<api::CopyList> {
        let Some(nodes) = self.node.ledger.nodes() else { return Ok(api::CopyList { v: api::V, buckets: Vec::new() }) };
        let mut reported = self.ask_for_copies(&nodes)?;
        if let Some(own) = nodes.of(self.node.wallet.public()) {
            reported.insert(own.number, self.own_copies()?);
        }
        let buckets = self.node.ledger.buckets().map_err(errors::ledger)?;
        let buckets = buckets
            .iter()
            .map(|bucket| copies_of(&nodes, bucket, self.copies_wanted(bucket)?, &reported))
            .collect::<Result<_>>()?;
        Ok(api::CopyList { v: api::V, buckets })
    }

    /// Ask all nodes that can be reached at the same time.
    fn ask_for_copies(&self, nodes: &Nodes) -> Result<BTreeMap<u64, CopyPositions>> {
        let links = Cluster::of(self.node).links();
        let mut asked = JoinSet::new();
        let runtime = Cluster::of(self.node).runtime()?;
        for node in nodes.list.iter().filter(|node| node.wallet != *self.node.wallet.public()) {
            let (links, number) = (links.clone(), node.number);
            if links.heard(number).0 {
                let answer = async move { Some((number, timeout(PATIENCE, links.copies(number)).await.ok()?.ok()?)) };
                asked.spawn_on(answer, &runtime);
            }
        }
        let answers = runtime.block_on(asked.join_all());
        Ok(answers.into_iter().flatten().collect())
    }
}

fn copies_of(
    nodes: &Nodes,
    bucket: &Bucket,
    wanted: u8,
    reported: &BTreeMap<u64, CopyPositions>,
) -> Result<BucketCopies> {
    let (id, expected) = (bucket.id.to_string(), holders(nodes, bucket, wanted));
    let others = nodes.list.iter().filter(|node| node.wallet != bucket.record.owner);
    let copies = others.filter_map(|node| {
        let is_expected = expected.contains(&node.number);
        let state = match reported.get(&node.number).map(|copies| copies.get(&id)) {
            Some(Some(Some(_))) => CopyState::Complete,
            Some(Some(None)) => CopyState::Copying,
            Some(None) if is_expected => CopyState::Copying,
            None if is_expected => CopyState::Unknown,
            _ => return None,
        };
        Some(CopyLine { node: node.name.to_string(), state })
    });
    Ok(BucketCopies {
        bucket: BucketName::new(bucket.record.name.as_str())?,
        home: nodes.of(&bucket.record.owner).map(|node| node.name.to_string()),
        copies: copies.collect(),
    })
}
