//! Which nodes have the files of which bucket.

use super::Holders;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::task::JoinSet;
use tokio::time::timeout;
use wizefs_api::error::Result;
use wizefs_api::name::BucketName;
use wizefs_api::{self as api, BucketCopies, CopyLine, CopyState};
use wizefs_ledger::{Bucket, Nodes};
use wizefs_peer::CopyPositions;
use wizefs_storage::content_source::CopyProgress;

/// How long the others may take to say which copies they have.
const PATIENCE: Duration = Duration::from_secs(3);

impl Holders {
    /// Get the copies of other nodes' buckets on this one. A bucket of this node is listed, as incomplete, if it has changes that no
    /// copy can have yet.
    pub fn own_copies(&self) -> Result<CopyPositions> {
        let mut copies = CopyPositions::new();
        for bucket in self.ledger.buckets()? {
            if !self.catalog.has_files_of(&bucket) {
                continue;
            }
            if bucket.record.owner != *self.ledger.own().public() {
                copies.insert(bucket.id.to_string(), self.local_copies.copied(&bucket.id)?);
            } else if !self.unsent(&bucket.id, 1)?.is_empty() {
                copies.insert(bucket.id.to_string(), None);
            }
        }
        Ok(copies)
    }

    /// List the buckets of all nodes, with the nodes that have their files. Nodes that are away are not waited for. The list of
    /// problems uses the last result.
    ///
    /// # Errors
    /// The ledger cannot be read.
    pub fn copy_list(&self) -> Result<api::CopyList> {
        let Some(nodes) = self.ledger.nodes() else { return Ok(api::CopyList { v: api::V, buckets: Vec::new() }) };
        let buckets = self.ledger.buckets()?;
        let positions = buckets.iter().map(|bucket| self.end_of(&bucket.id)).collect::<Result<Vec<_>>>()?;
        let reported = self.ask_for_copies(&nodes)?;
        let line = |(bucket, position): (&Bucket, u64)| {
            let line = copies_of(
                &nodes,
                (bucket, position),
                &self.readers.holders(&nodes, bucket)?,
                self.readers.is_private_bucket(bucket)?,
                &reported,
            )?;
            if line.copies.iter().any(|copy| copy.state == CopyState::Complete) {
                self.note_copied(bucket, position)?;
            }
            if let Some(reached) = best_position(&nodes, bucket, &line, &reported) {
                // The log also grows by the changes of other buckets.
                self.survey.lock().note_position(&line.bucket, reached.min(position), self.runner.now_us());
            }
            Ok(line)
        };

        let lines: Vec<BucketCopies> = buckets.iter().zip(positions).map(line).collect::<Result<_>>()?;
        self.survey.lock().buckets.clone_from(&lines);
        Ok(api::CopyList { v: api::V, buckets: lines })
    }

    /// Ask this node, and all that can be reached, at the same time.
    pub(super) fn ask_for_copies(&self, nodes: &Nodes) -> Result<BTreeMap<u64, CopyPositions>> {
        let links = self.agreement.links();
        let mut asked = JoinSet::new();
        let runtime = self.agreement.runtime()?;
        for node in nodes.list.iter().filter(|node| node.wallet != *self.ledger.own().public()) {
            let (links, number) = (links.clone(), node.number);
            if links.heard(number).0 {
                let answer = async move { Some((number, timeout(PATIENCE, links.copies(number)).await.ok()?.ok()?)) };
                asked.spawn_on(answer, &runtime);
            }
        }
        let answers = runtime.block_on(asked.join_all());
        let mut reported: BTreeMap<u64, CopyPositions> = answers.into_iter().flatten().collect();
        if let Some(own) = nodes.of(self.ledger.own().public()) {
            reported.insert(own.number, self.own_copies()?);
        }
        Ok(reported)
    }
}

/// The position up to which the best copy of this line has all files.
fn best_position(
    nodes: &Nodes,
    bucket: &Bucket,
    line: &BucketCopies,
    reported: &BTreeMap<u64, CopyPositions>,
) -> Option<u64> {
    let id = bucket.id.to_string();
    let holders = nodes.list.iter().filter(|node| line.copies.iter().any(|copy| copy.node == node.name.as_str()));
    holders.filter_map(|node| *reported.get(&node.number)?.get(&id)?).max()
}

fn copies_of(
    nodes: &Nodes,
    (bucket, position): (&Bucket, u64),
    expected: &[u64],
    is_private: bool,
    reported: &BTreeMap<u64, CopyPositions>,
) -> Result<BucketCopies> {
    let id = bucket.id.to_string();
    let home = nodes.of(&bucket.record.owner);
    let is_all_sent = home.and_then(|home| reported.get(&home.number)?.get(&id)).is_none();
    let others = nodes.list.iter().filter(|node| node.wallet != bucket.record.owner);
    let copies = others.filter_map(|node| {
        let is_expected = expected.contains(&node.number);
        let state = match reported.get(&node.number).map(|copies| copies.get(&id)) {
            // Whoever is no reader has no claim to be a copy.
            _ if is_private && !is_expected => return None,
            // A reader has no copy until it mounts the bucket.
            Some(None) if is_private => return None,
            Some(Some(Some(copied))) if is_all_sent && *copied >= position => CopyState::Complete,
            Some(Some(_)) => CopyState::Copying,
            Some(None) if is_expected => CopyState::Copying,
            None if is_expected => CopyState::Unknown,
            _ => return None,
        };
        Some(CopyLine { node: node.name.to_string(), state })
    });
    Ok(BucketCopies {
        bucket: BucketName::new(bucket.record.name.as_str())?,
        home: home.map(|node| node.name.to_string()),
        copies: copies.collect(),
    })
}
