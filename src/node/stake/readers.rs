//! The readers of a bucket: under stake, the only machines besides its home that get its files.

use super::{newest_nodes, state};
use crate::api;
use crate::error::{Error, Kind, Result};
use crate::name::BucketName;
use crate::node::cluster::Cluster;
use crate::node::cluster::membership::no_node;
use crate::node::copies::Copies;
use crate::node::{Node, errors};
use wizefs_ledger::stake::Action;
use wizefs_ledger::{Bucket, BucketId, NodeRecord, Nodes, PublicKey, Statement};

/// The readers of the buckets on the chain of a node.
pub(crate) struct Readers<'a> {
    node: &'a Node,
}

fn naming(bucket: &BucketId, mut wallets: Vec<PublicKey>) -> Statement {
    wallets.sort();
    wallets.dedup();
    Action::Readers { bucket: *bucket, wallets }.into()
}

fn wallets_of<'n>(nodes: &Nodes, names: impl IntoIterator<Item = &'n String>) -> Result<Vec<PublicKey>> {
    let find = |name: &String| nodes.list.iter().find(|node| node.name.as_str() == name).ok_or_else(|| no_node(name));
    names.into_iter().map(|name| Ok(find(name)?.wallet)).collect()
}

impl<'a> Readers<'a> {
    pub(crate) fn of(node: &'a Node) -> Readers<'a> {
        Readers { node }
    }

    /// The nodes besides the home that may have the files of a bucket. Without stake, these are all.
    pub(in crate::node) fn all(&self, nodes: &Nodes, bucket: &Bucket) -> Result<Vec<NodeRecord>> {
        let named = self.node.ledger.readers(&bucket.id).map_err(errors::ledger)?;
        let others = nodes.list.iter().filter(|node| node.wallet != bucket.record.owner);
        Ok(others.filter(|node| !nodes.is_staked() || named.contains(&node.wallet)).cloned().collect())
    }

    /// Whether the node with this number is the home of a bucket, or may have its files.
    pub(in crate::node) fn includes(&self, id: &BucketId, number: u64) -> Result<bool> {
        let nodes = self.node.ledger.nodes().unwrap_or_default();
        let Some(bucket) = self.node.ledger.bucket(id).map_err(errors::ledger)? else { return Ok(false) };
        let is_home = nodes.get(number).is_some_and(|node| node.wallet == bucket.record.owner);
        Ok(is_home || self.all(&nodes, &bucket)?.iter().any(|node| node.number == number))
    }

    /// Refuse a node that may not have the files of a bucket.
    ///
    /// # Errors
    /// [`Kind::Unauthorised`].
    pub(crate) fn expect_reader(&self, id: &BucketId, number: u64) -> Result<()> {
        // The block that names it may not be here yet.
        let is_named_now = || Ok::<_, Error>(Cluster::of(self.node).try_for_newest() && self.includes(id, number)?);
        if !self.node.ledger.is_staked() || self.includes(id, number)? || is_named_now()? {
            return Ok(());
        }
        let bucket = self.node.ledger.bucket(id).map_err(errors::ledger)?;
        let name = bucket.map_or_else(|| id.to_string(), |bucket| bucket.record.name.to_string());
        let node = self.node.ledger.nodes().and_then(|nodes| Some(nodes.get(number)?.name.to_string()));
        let node = node.unwrap_or_else(|| "this machine".to_owned());
        let error = Error::new(Kind::Unauthorised, format!("{node} is not a reader of {name}"));
        Err(error.hint(format!("on its home: wizefs bucket readers {name} NODE...")))
    }

    /// # Errors
    /// [`Kind::BucketUnknown`].
    pub(crate) fn show(&self, name: &BucketName) -> Result<api::Readers> {
        let (bucket, nodes) = (Copies::of(self.node).known(name)?, self.node.ledger.nodes().unwrap_or_default());
        let readers = self.all(&nodes, &bucket)?.iter().map(|node| node.name.to_string()).collect();
        let home = nodes.of(&bucket.record.owner).map(|home| home.name.to_string());
        Ok(api::Readers { v: api::V, bucket: name.clone(), home, readers })
    }

    /// Replace the readers of a bucket of this node. That is final when this returns.
    ///
    /// # Errors
    /// [`Kind::Refused`] before the switch; [`Kind::Unauthorised`] on another node than the home; [`Kind::NotFound`] for a name.
    pub(crate) fn set(&self, name: &BucketName, readers: &[String]) -> Result<api::Readers> {
        let (nodes, bucket) = (newest_nodes(self.node)?, Copies::of(self.node).known(name)?);
        if !nodes.is_staked() {
            let error = Error::new(Kind::Refused, "every machine may read every bucket, until they vote by stake");
            return Err(error.hint(format!("wizefs bucket copies {name} N chooses how many keep its files")));
        }
        Cluster::of(self.node).expect_home(&bucket)?;
        let mut wallets = wallets_of(&nodes, readers)?;
        wallets.retain(|wallet| *wallet != bucket.record.owner);
        if !wallets.is_empty() {
            self.node.refuse_readable_copy(name)?;
        }
        state(self.node, [naming(&bucket.id, wallets)])?;
        self.show(name)
    }

    /// Let the new home of a bucket of this node read it, and this node too, once it is a copy here.
    pub(in crate::node) fn add_new_home(&self, bucket: &Bucket, new: &NodeRecord) -> Result<()> {
        let (nodes, both) = (self.node.ledger.nodes().unwrap_or_default(), [new.wallet, bucket.record.owner]);
        let mut wallets = self.node.ledger.readers(&bucket.id).map_err(errors::ledger)?;
        if both.iter().all(|wallet| wallets.contains(wallet)) {
            return Ok(());
        }
        wallets.retain(|wallet| nodes.of(wallet).is_some());
        state(self.node, [naming(&bucket.id, [wallets, both.to_vec()].concat())])
    }

    /// The statements that name, for each bucket of this node, the machines that have its files or must have them.
    pub(super) fn naming_holders(&self) -> Result<Vec<Statement>> {
        let (copies, nodes) = (Copies::of(self.node), self.node.ledger.nodes().unwrap_or_default());
        let mut statements = Vec::new();
        for line in copies.copy_list()?.buckets.iter().filter(|line| !line.copies.is_empty()) {
            let bucket = copies.known(&line.bucket)?;
            if bucket.record.owner == *self.node.wallet.public() {
                statements.push(naming(&bucket.id, wallets_of(&nodes, line.copies.iter().map(|copy| &copy.node))?));
            }
        }
        Ok(statements)
    }
}
