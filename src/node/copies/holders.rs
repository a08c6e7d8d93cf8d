//! The machines that have the files of a bucket: how many must have them, and which have them now.

use super::Copies;
use crate::api;
use crate::error::{Error, Kind, Result};
use crate::name::BucketName;
use crate::node::cluster::Cluster;
use crate::node::errors;
use std::time::{Duration, Instant};
use wizefs_ledger::{Bucket, BucketId, Draft, Hash, NodeRecord, Nodes, Role, Statement};

/// Number of machines that have the files of a bucket, unless its owner chose another one. Each mount on another machine adds
/// one.
const COPIES: u8 = 3;
/// How long to wait for a machine that is not reachable.
const PATIENCE: Duration = Duration::from_secs(10);
/// Interval between questions to the other machines.
const LOOK: Duration = Duration::from_millis(200);

/// Get the nodes that must have a copy of a bucket, if `copies` nodes must have its files.
pub(super) fn holders(nodes: &Nodes, bucket: &Bucket, copies: u8) -> Vec<u64> {
    let others = nodes.list.iter().filter(|node| node.role == Role::Miner && node.wallet != bucket.record.owner);
    let mut others: Vec<u64> = others.map(|node| node.number).collect();
    // The order differs between buckets, but is the same on all nodes.
    others.sort_by_key(|number| Hash::of(&[&bucket.id.0, &number.to_be_bytes()]));
    others.truncate(usize::from(copies.saturating_sub(1)));
    others
}

impl Copies<'_> {
    /// Get the number of machines that must have the files of a bucket.
    pub(super) fn copies_wanted(&self, bucket: &Bucket) -> Result<u8> {
        Ok(self.node.ledger.copies(&bucket.id).map_err(errors::ledger)?.unwrap_or(COPIES))
    }

    /// Get the bucket that has this name on the chain.
    pub(super) fn known(&self, name: &BucketName) -> Result<Bucket> {
        let known = self.node.ledger.bucket_named(name.as_str()).map_err(errors::ledger)?;
        known.ok_or_else(|| Error::new(Kind::BucketUnknown, format!("there is no bucket {name}")))
    }

    /// Show which machines must have the files of a bucket, and which have all of them now.
    ///
    /// # Errors
    /// [`Kind::BucketUnknown`].
    pub(crate) fn copies(&self, name: &BucketName) -> Result<api::Copies> {
        let bucket = self.known(name)?;
        let copies = self.copies_wanted(&bucket)?;
        let nodes = self.node.ledger.nodes().unwrap_or_default();
        let numbers = holders(&nodes, &bucket, copies);
        let is_home = |node: &NodeRecord| node.wallet == bucket.record.owner;
        let having = nodes.list.iter().filter(|node| is_home(node) || numbers.contains(&node.number));
        let lines = having.map(|node| api::HolderLine {
            node: node.name.to_string(),
            home: is_home(node),
            complete: self.has_all(node, &bucket, self.node.ledger.size()).ok(),
        });
        Ok(api::Copies { v: api::V, bucket: name.clone(), copies, nodes: lines.collect() })
    }

    /// Choose how many machines must have the files of a bucket of this node. Copies that exist stay.
    ///
    /// # Errors
    /// [`Kind::BucketUnknown`]; [`Kind::Refused`] for a copy; [`Kind::Usage`] for 0; [`Kind::NotFinal`].
    pub(crate) fn set_copies(&self, name: &BucketName, copies: u8) -> Result<api::Copies> {
        let bucket = self.known(name)?;
        if copies == 0 {
            return Err(Error::new(Kind::Usage, "at least one machine has the files of a bucket"));
        }
        if let Some(home) = Cluster::of(self.node).other_node(&bucket.record.owner) {
            let error = Error::new(Kind::Refused, format!("{name} is a copy: its home is {home}"));
            return Err(error.hint(format!("run it there: wizefs bucket copies {name} {copies}")));
        }
        if copies > 1 {
            self.node.refuse_readable_copy(name)?;
        }
        self.state_copies(bucket.id, copies)?;
        self.node.seal()?;
        self.copies(name)
    }

    /// State the number of copies. For a new bucket, this comes before the next block, so that no other node begins to copy.
    pub(in crate::node) fn state_copies(&self, bucket: BucketId, copies: u8) -> Result<()> {
        let time_us = jiff::Timestamp::now().as_microsecond().unsigned_abs();
        let statement = Statement::Copies { bucket, copies };
        self.node.ledger.submit_own(vec![Draft { time_us, statement }], &[]).map(drop).map_err(errors::ledger)
    }

    /// Whether a node has all files of a bucket, as of a position in the log.
    fn has_all(&self, node: &NodeRecord, bucket: &Bucket, size: u64) -> Result<bool> {
        let copied = if node.wallet == *self.node.wallet.public() {
            self.copied(&bucket.id)?
        } else {
            Cluster::of(self.node)
                .runtime()?
                .block_on(Cluster::of(self.node).links().copied(node.number, &bucket.id))?
        };
        Ok(copied.is_some_and(|copied| copied >= size))
    }

    /// Wait until this number of machines have everything that is now in a bucket, or in all buckets of this node.
    ///
    /// # Errors
    /// [`Kind::Usage`] if fewer machines have copies; [`Kind::NotFinal`] if too few are reachable.
    pub(crate) fn expect_copies(&self, name: Option<&BucketName>, copies: u8) -> Result<()> {
        let buckets = match name {
            Some(name) => vec![self.known(name)?],
            None => {
                let all = self.node.ledger.buckets().map_err(errors::ledger)?;
                all.into_iter().filter(|bucket| bucket.record.owner == *self.node.wallet.public()).collect()
            }
        };
        let size = self.node.ledger.size();
        for bucket in &buckets {
            self.expect_copies_of(bucket, copies, size)?;
        }
        Ok(())
    }

    fn expect_copies_of(&self, bucket: &Bucket, copies: u8, size: u64) -> Result<()> {
        let (name, nodes) = (&bucket.record.name, self.node.ledger.nodes().unwrap_or_default());
        let numbers = holders(&nodes, bucket, self.copies_wanted(bucket)?);
        if usize::from(copies) > numbers.len() + 1 {
            let error = Error::new(Kind::Usage, format!("{name} is kept on {} machines only", numbers.len() + 1));
            return Err(
                error.hint(format!("wizefs bucket copies {name} {copies}, and wizefs invite for more machines"))
            );
        }
        let mut reached = Instant::now();
        loop {
            let asked = |node: &&NodeRecord| numbers.contains(&node.number) || node.wallet == bucket.record.owner;
            let replies: Vec<_> =
                nodes.list.iter().filter(asked).map(|node| self.has_all(node, bucket, size)).collect();
            let complete = replies.iter().filter(|reply| matches!(reply, Ok(true))).count();
            // A node that is alone has no list.
            if complete.max(1) >= usize::from(copies) {
                return Ok(());
            }
            if replies.iter().filter(|reply| reply.is_ok()).count() >= usize::from(copies) {
                reached = Instant::now();
            }
            if self.node.is_stopping() || reached.elapsed() > PATIENCE {
                let text = format!("{name} is complete on {complete} of {copies} machines, and the others are away");
                return Err(Error::new(Kind::NotFinal, text).hint("wizefs nodes shows which ones are reachable"));
            }
            std::thread::sleep(LOOK);
        }
    }
}
