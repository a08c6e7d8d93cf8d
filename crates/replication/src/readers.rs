//! The readers of a private bucket: the only machines besides its home that get its files.
//!
//! `is_private` decides who may have a bucket. Ask `is_staked` only about the engine, and `has_strangers` about trust.

use crate::api;
use crate::error::{Error, Kind, Result};
use crate::name::BucketName;
use crate::node::Node;
use crate::node::cluster::Cluster;
use crate::node::cluster::membership::no_node;
use crate::node::cluster::roles::Roles;
use crate::node::copies::Copies;
use crate::node::stake::{newest_nodes, state};
use wizefs_ledger::stake::Action;
use wizefs_ledger::{Body, Bucket, BucketId, NodeRecord, Nodes, PublicKey, Statement};

/// The private row of a node whose buckets have had copies without readers, until it has named those after the switch to stake.
const UNNAMED: &[u8] = b"peer/unnamed-readers";

/// The readers of the buckets on the chain of a node.
pub(crate) struct Readers<'a> {
    pub(super) node: &'a Node,
}

/// The row with the readers that a bucket gets back if its `hand` does not finish.
fn admission_key(id: &BucketId) -> Vec<u8> {
    [b"peer/admission/", &id.0[..]].concat()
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

    /// Whether only readers may have the files of a bucket. Before the switch to stake, its home says so by naming itself among them.
    pub(crate) fn is_private(&self, id: &BucketId) -> Result<bool> {
        Ok(self.node.ledger.has_strangers() || self.has_named_itself(id)?)
    }

    /// The nodes besides the home that may have the files of a bucket. Unless it is private, these are all.
    pub(in crate::node) fn all(&self, nodes: &Nodes, bucket: &Bucket) -> Result<Vec<NodeRecord>> {
        let is_private = self.is_private(&bucket.id)?;
        let named = self.named(&bucket.id)?;
        let others = nodes.list.iter().filter(|node| node.wallet != bucket.record.owner);
        Ok(others.filter(|node| !is_private || named.contains_key(&node.wallet)).cloned().collect())
    }

    /// Whether the node with this number is the home of a bucket, or may have its files.
    pub(in crate::node) fn includes(&self, id: &BucketId, number: u64) -> Result<bool> {
        let nodes = self.node.ledger.nodes().unwrap_or_default();
        let Some(bucket) = self.node.ledger.bucket(id)? else { return Ok(false) };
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
        if !self.is_private(id)? || self.includes(id, number)? || is_named_now()? {
            return Ok(());
        }
        let bucket = self.node.ledger.bucket(id)?;
        let name = bucket.map_or_else(|| id.to_string(), |bucket| bucket.record.name.to_string());
        let node = self.node.ledger.nodes().and_then(|nodes| Some(nodes.get(number)?.name.to_string()));
        let node = node.unwrap_or_else(|| "this machine".to_owned());
        let error = Error::new(Kind::Unauthorised, format!("{node} is not a reader of {name}"));
        Err(error.hint(format!("on its home: wizefs bucket readers {name} NODE...")))
    }

    /// Refuse a restore through a reader, because it could bring back what had left the bucket before that was named.
    pub(crate) fn expect_whole_past(&self, bucket: &Bucket, number: u64) -> Result<()> {
        if self.since(&bucket.id, number)? == 0 {
            return Ok(());
        }
        let error = Error::new(
            Kind::Unauthorised,
            format!("{} is private, so only its home restores it in place", bucket.record.name),
        );
        Err(error.hint("run this command there, or add --to DIR"))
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
    /// [`Kind::Refused`] while a machine would ignore them; [`Kind::Unauthorised`] on another node than the home; [`Kind::NotFound`] for a name.
    pub(crate) fn set(&self, name: &BucketName, readers: &[String]) -> Result<api::Readers> {
        let has_invited = Cluster::of(self.node).runtime().is_ok();
        if has_invited && self.node.ledger.standing() == wizefs_ledger::Standing::Alone && readers.is_empty() {
            // A bucket can be private before the first other machine joins.
            Copies::of(self.node).known(name)?;
            Cluster::of(self.node).raise_own_rules()?;
        }
        let (nodes, bucket) = (newest_nodes(self.node)?, Copies::of(self.node).known(name)?);
        let has_strangers = self.node.ledger.has_strangers();
        if !has_strangers && !nodes.has_rules_3() {
            let error = Error::new(Kind::Refused, "every machine may read every bucket, until all have a newer wizefs");
            return Err(error.hint(format!("wizefs bucket copies {name} N chooses how many keep its files")));
        }
        if let Some(home) = Cluster::of(self.node).other_node(&bucket.record.owner) {
            return Err(Error::new(Kind::Unauthorised, format!("only {home} names the readers of {name}"))
                .hint("run this command there"));
        }

        let mut wallets = wallets_of(&nodes, readers)?;
        wallets.retain(|wallet| *wallet != bucket.record.owner);
        if !wallets.is_empty() {
            self.node.refuse_readable_copy(name)?;
        }
        let named = self.named(&bucket.id)?;
        if wallets.iter().any(|wallet| !named.contains_key(wallet)) {
            // The new reader would get the contents that unrecorded changes have replaced.
            Roles::of(self.node).expect_recorded(&bucket)?;
        }
        if !has_strangers {
            wallets.push(bucket.record.owner);
        }
        self.save_admission(&bucket.id, None)?;
        state(self.node, [naming(&bucket.id, wallets)])?;
        self.show(name)
    }

    fn named_nodes(&self, id: &BucketId) -> Result<Vec<PublicKey>> {
        let nodes = self.node.ledger.nodes().unwrap_or_default();
        Ok(self.named(id)?.into_keys().filter(|wallet| nodes.of(wallet).is_some()).collect())
    }

    /// Run `prepare` while the future home of a bucket of this node may read it. If that fails, it is no reader afterwards.
    pub(super) fn admitting<T>(
        &self,
        bucket: &Bucket,
        new: &NodeRecord,
        prepare: impl FnOnce() -> Result<T>,
    ) -> Result<T> {
        self.undo_admission(bucket)?;
        let mut before = self.named_nodes(&bucket.id)?;
        let Some(admission) = self.naming_homes(bucket, new)? else { return prepare() };

        before.push(bucket.record.owner);
        self.save_admission(&bucket.id, Some(crate::peer::copying::encode(&before)?))?;
        let prepared = state(self.node, [admission]).and_then(|_| prepare());

        if prepared.is_ok() {
            self.save_admission(&bucket.id, None)?
        } else {
            self.undo_admission(bucket)?
        }
        prepared
    }

    fn save_admission(&self, id: &BucketId, row: Option<Vec<u8>>) -> Result<()> {
        let ledger = &self.node.ledger;
        Ok(ledger.write_local(&[(admission_key(id), row)]).and_then(|()| ledger.sync())?)
    }

    fn undo_admission(&self, bucket: &Bucket) -> Result<()> {
        let Some(row) = self.node.ledger.local(&admission_key(&bucket.id))? else {
            return Ok(());
        };
        if bucket.record.owner == *self.node.wallet.public() {
            let nodes = newest_nodes(self.node)?;
            let mut before: Vec<PublicKey> = crate::peer::copying::decode(&row)?;
            before.retain(|wallet| nodes.of(wallet).is_some());
            state(self.node, [naming(&bucket.id, before)])?;
        }
        self.save_admission(&bucket.id, None)
    }

    /// Whether a `hand` has named a reader, and was interrupted before it could take that back.
    pub(super) fn has_abandoned_admission(&self, id: &BucketId) -> Result<bool> {
        let hands = self.node.copies.hands.lock();
        Ok(!hands.contains_key(id) && self.node.ledger.local(&admission_key(id))?.is_some())
    }

    pub(super) fn undo_abandoned_admission(&self, bucket: &Bucket) -> Result<()> {
        if self.has_abandoned_admission(&bucket.id)? { self.undo_admission(bucket) } else { Ok(()) }
    }

    /// The statement that makes the present and the new home of a private bucket its readers, unless they are.
    pub(super) fn naming_homes(&self, bucket: &Bucket, new: &NodeRecord) -> Result<Option<Statement>> {
        let mut wallets = self.named_nodes(&bucket.id)?;
        let homes = [new.wallet, bucket.record.owner];
        if !self.is_private(&bucket.id)? || homes.iter().all(|wallet| wallets.contains(wallet)) {
            return Ok(None);
        }

        let nodes = self.node.ledger.nodes().unwrap_or_default();
        wallets.extend(homes.iter().filter(|wallet| nodes.of(wallet).is_some()));
        Ok(Some(naming(&bucket.id, wallets)))
    }

    /// Note that this node takes part in a chain whose buckets have copies without readers.
    pub(in crate::node) fn note_trust(&self) -> Result<()> {
        let ledger = &self.node.ledger;
        if ledger.has_strangers() || ledger.local(UNNAMED)?.is_some() {
            return Ok(());
        }
        Ok(ledger.write_local(&[(UNNAMED.to_vec(), Some(Vec::new()))])?)
    }

    /// After the switch to stake, continue the copies that no agreement has named: those of a wallet node, and of newer buckets.
    pub(in crate::node) fn name_remaining(&self) -> Result<()> {
        let ledger = &self.node.ledger;
        if !ledger.has_strangers() || ledger.local(UNNAMED)?.is_none() {
            return Ok(());
        }
        let nodes = newest_nodes(self.node)?;
        let lists = ledger.membership_entries()?;
        let switch = lists.iter().find(|(_, body)| matches!(body, Body::Nodes(nodes) if nodes.is_staked()));
        let Some((index, Body::Nodes(then))) = switch else { return Ok(()) };

        let copies = Copies::of(self.node);
        for bucket in ledger.buckets()? {
            let is_older =
                self.node.logged(&bucket.id)?.and_then(|created| created.index).is_some_and(|created| created < *index);
            if bucket.record.owner != *self.node.wallet.public() || !is_older || self.were_ever_named(&bucket.id)? {
                continue;
            }
            let wallets: Vec<PublicKey> =
                copies.chosen(then, &bucket)?.iter().filter_map(|number| Some(nodes.get(*number)?.wallet)).collect();
            if !wallets.is_empty() {
                state(self.node, [naming(&bucket.id, wallets)])?;
            }
        }
        Ok(ledger.write_local(&[(UNNAMED.to_vec(), None)])?)
    }

    /// The statements that name, for each bucket of this node, the machines that have its files or must have them.
    pub(in crate::node) fn naming_holders(&self) -> Result<Vec<Statement>> {
        let (copies, nodes) = (Copies::of(self.node), self.node.ledger.nodes().unwrap_or_default());
        let mut statements = Vec::new();
        for line in copies.copy_list()?.buckets.iter().filter(|line| !line.copies.is_empty()) {
            let bucket = copies.known(&line.bucket)?;
            if bucket.record.owner == *self.node.wallet.public() && !self.is_private(&bucket.id)? {
                statements.push(naming(&bucket.id, wallets_of(&nodes, line.copies.iter().map(|copy| &copy.node))?));
            }
        }
        Ok(statements)
    }
}
