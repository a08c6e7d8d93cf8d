//! The readers of a private bucket: the only machines besides its home that get its files.
//!
//! `is_private` decides who may have a bucket. Ask `is_staked` only about the engine, and `has_strangers` about trust.

mod since;

use crate::agreement::{Agreement, newest_nodes};
use parking_lot::Mutex;
use std::collections::BTreeMap;

use std::ops::ControlFlow;
use std::sync::Arc;
use tokio_util::sync::CancellationToken;
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_ledger::stake::Action;
use wizefs_ledger::{
    Body, Bucket, BucketId, Hash, Ledger, LogScope, Logged, NodeRecord, Nodes, Order, Past, PublicKey, Role, Statement,
};
use wizefs_runner::Runner;
use wizefs_storage::catalog::Catalog;
use wizefs_storage::catalog::conf::bucket_id;
use wizefs_storage::chain::consensus::Consensus;
use wizefs_storage::chain::{Chain, state};
use wizefs_storage::members::{Members, no_node};
use wizefs_storage::services::Storage;

/// The private row of a node whose buckets have had copies without readers, until it has named those after the switch to stake.
const UNNAMED: &[u8] = b"peer/unnamed-readers";

/// Says which machines may have the files of a bucket.
pub struct Readers {
    ledger: Arc<Ledger>,
    runner: Arc<Runner>,
    members: Arc<Members>,
    agreement: Arc<Agreement>,
    chain: Arc<Chain>,
    catalog: Arc<Catalog>,
    /// The buckets that are being handed over, each with the token that cancels that.
    pub(crate) hands: Mutex<BTreeMap<BucketId, CancellationToken>>,
    /// The number of the node to which a bucket is being handed.
    pub(crate) successors: Mutex<BTreeMap<BucketId, u64>>,
}

impl Readers {
    pub(crate) fn new(storage: &Storage, agreement: &Arc<Agreement>) -> Arc<Readers> {
        Arc::new(Readers {
            ledger: Arc::clone(&storage.ledger),
            runner: Arc::clone(&storage.runner),
            members: Arc::clone(&storage.members),
            agreement: Arc::clone(agreement),
            chain: Arc::clone(&storage.chain),
            catalog: Arc::clone(&storage.catalog),
            hands: Mutex::default(),
            successors: Mutex::default(),
        })
    }

    /// Whether only readers may have the files of a bucket. Before the switch to stake, its home says so by naming itself among them.
    pub fn is_private(&self, id: &BucketId) -> Result<bool> {
        Ok(self.ledger.has_strangers() || self.has_named_itself(id)?)
    }

    /// The nodes besides the home that may have the files of a bucket. Unless it is private, these are all.
    pub(crate) fn all(&self, nodes: &Nodes, bucket: &Bucket) -> Result<Vec<NodeRecord>> {
        let is_private = self.is_private(&bucket.id)?;
        let named = self.named(&bucket.id)?;
        let others = nodes.list.iter().filter(|node| node.wallet != bucket.record.owner);
        Ok(others.filter(|node| !is_private || named.contains_key(&node.wallet)).cloned().collect())
    }

    /// Whether the node with this number is the home of a bucket, or may have its files.
    pub(crate) fn includes(&self, id: &BucketId, number: u64) -> Result<bool> {
        let nodes = self.ledger.nodes().unwrap_or_default();
        let Some(bucket) = self.ledger.bucket(id)? else { return Ok(false) };
        let is_home = nodes.get(number).is_some_and(|node| node.wallet == bucket.record.owner);
        Ok(is_home || self.all(&nodes, &bucket)?.iter().any(|node| node.number == number))
    }

    /// Refuse a node that may not have the files of a bucket.
    ///
    /// # Errors
    /// [`Kind::Unauthorised`].
    pub fn expect_reader(&self, id: &BucketId, number: u64) -> Result<()> {
        // The block that names it may not be here yet.
        let is_named_now = || Ok::<_, Error>(self.agreement.try_for_newest() && self.includes(id, number)?);
        if !self.is_private(id)? || self.includes(id, number)? || is_named_now()? {
            return Ok(());
        }
        let bucket = self.ledger.bucket(id)?;
        let name = bucket.map_or_else(|| id.to_string(), |bucket| bucket.record.name.to_string());
        let node = self.ledger.nodes().and_then(|nodes| Some(nodes.get(number)?.name.to_string()));
        let node = node.unwrap_or_else(|| "this machine".to_owned());
        let error = Error::new(Kind::Unauthorised, format!("{node} is not a reader of {name}"));
        Err(error.hint(format!("on its home: wizefs bucket readers {name} NODE...")))
    }

    /// Refuse a restore through a reader, because it could bring back what had left the bucket before that was named.
    pub fn expect_whole_past(&self, bucket: &Bucket, number: u64) -> Result<()> {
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
    pub fn show(&self, name: &BucketName) -> Result<api::Readers> {
        let (bucket, nodes) = (self.known(name)?, self.ledger.nodes().unwrap_or_default());
        let readers = self.all(&nodes, &bucket)?.iter().map(|node| node.name.to_string()).collect();
        let home = nodes.of(&bucket.record.owner).map(|home| home.name.to_string());
        Ok(api::Readers { v: api::V, bucket: name.clone(), home, readers })
    }

    fn named_nodes(&self, id: &BucketId) -> Result<Vec<PublicKey>> {
        let nodes = self.ledger.nodes().unwrap_or_default();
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
        self.save_admission(&bucket.id, Some(wizefs_peer::copying::encode(&before)?))?;
        let prepared = state(&self.chain, [admission]).and_then(|_| prepare());

        if prepared.is_ok() {
            self.save_admission(&bucket.id, None)?
        } else {
            self.undo_admission(bucket)?
        }
        prepared
    }

    pub(crate) fn save_admission(&self, id: &BucketId, row: Option<Vec<u8>>) -> Result<()> {
        let ledger = &self.ledger;
        Ok(ledger.write_local(&[(admission_key(id), row)]).and_then(|()| ledger.sync())?)
    }

    fn undo_admission(&self, bucket: &Bucket) -> Result<()> {
        let Some(row) = self.ledger.local(&admission_key(&bucket.id))? else {
            return Ok(());
        };
        if bucket.record.owner == *self.ledger.own().public() {
            let nodes = newest_nodes(&self.agreement)?;
            let mut before: Vec<PublicKey> = wizefs_peer::copying::decode(&row)?;
            before.retain(|wallet| nodes.of(wallet).is_some());
            state(&self.chain, [naming(&bucket.id, before)])?;
        }
        self.save_admission(&bucket.id, None)
    }

    /// Whether a `hand` has named a reader, and was interrupted before it could take that back.
    pub(super) fn has_abandoned_admission(&self, id: &BucketId) -> Result<bool> {
        let hands = self.hands.lock();
        Ok(!hands.contains_key(id) && self.ledger.local(&admission_key(id))?.is_some())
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

        let nodes = self.ledger.nodes().unwrap_or_default();
        wallets.extend(homes.iter().filter(|wallet| nodes.of(wallet).is_some()));
        Ok(Some(naming(&bucket.id, wallets)))
    }

    /// Note that this node takes part in a chain whose buckets have copies without readers.
    pub(crate) fn note_trust(&self) -> Result<()> {
        let ledger = &self.ledger;
        if ledger.has_strangers() || ledger.local(UNNAMED)?.is_some() {
            return Ok(());
        }
        Ok(ledger.write_local(&[(UNNAMED.to_vec(), Some(Vec::new()))])?)
    }

    /// After the switch to stake, continue the copies that no agreement has named: those of a wallet node, and of newer buckets.
    pub(crate) fn name_remaining(&self) -> Result<()> {
        let ledger = &self.ledger;
        if !ledger.has_strangers() || ledger.local(UNNAMED)?.is_none() {
            return Ok(());
        }
        let nodes = newest_nodes(&self.agreement)?;
        let lists = ledger.membership_entries()?;
        let switch = lists.iter().find(|(_, body)| matches!(body, Body::Nodes(nodes) if nodes.is_staked()));
        let Some((index, Body::Nodes(then))) = switch else { return Ok(()) };

        for bucket in ledger.buckets()? {
            let is_older = self
                .chain
                .logged(&bucket.id)?
                .and_then(|created| created.index)
                .is_some_and(|created| created < *index);
            if bucket.record.owner != *self.ledger.own().public() || !is_older || self.were_ever_named(&bucket.id)? {
                continue;
            }
            let wallets: Vec<PublicKey> =
                self.chosen(then, &bucket)?.iter().filter_map(|number| Some(nodes.get(*number)?.wallet)).collect();
            if !wallets.is_empty() {
                state(&self.chain, [naming(&bucket.id, wallets)])?;
            }
        }
        Ok(ledger.write_local(&[(UNNAMED.to_vec(), None)])?)
    }

    /// The copies that no longer follow, because their private bucket is deleted, or this machine is not among its readers.
    pub(super) fn frozen(&self, nodes: &Nodes) -> Result<Vec<BucketName>> {
        let mut frozen = Vec::new();
        for name in self.catalog.bucket_names() {
            let Ok(id) = self.catalog.conf(&name).and_then(|conf| bucket_id(&conf)) else { continue };
            if self.is_frozen(nodes, &id)? {
                frozen.push(name);
            }
        }
        Ok(frozen)
    }

    pub fn is_frozen(&self, nodes: &Nodes, id: &BucketId) -> Result<bool> {
        let Some(own) = self.members.own_number() else { return Ok(false) };
        let bucket = self.ledger.bucket(id)?;
        let Some(bucket) = bucket.filter(|bucket| bucket.record.owner != *self.ledger.own().public()) else {
            return Ok(false);
        };
        let is_deleted = bucket.record.closed && self.ledger.has_strangers();
        Ok(is_deleted || self.is_private_bucket(&bucket)? && !self.holders(nodes, &bucket)?.contains(&own))
    }

    /// Visit the final transactions of a bucket from a position in the log on.
    pub(crate) fn visit_final(
        &self,
        bucket: &BucketId,
        from: Option<u64>,
        visit: &mut dyn FnMut(Logged) -> ControlFlow<()>,
    ) -> Result<()> {
        let mut each = |logged: Option<Logged>| match logged {
            Some(logged) if logged.index.is_some() => visit(logged),
            Some(_) => ControlFlow::Break(()),
            None => ControlFlow::Continue(()),
        };
        Ok(self.ledger.visit_history(&LogScope::Bucket(*bucket), Order::OldestFirst, from, &mut each)?)
    }

    /// Get the nodes that must have a copy of a bucket by its number of copies.
    pub(super) fn chosen(&self, nodes: &Nodes, bucket: &Bucket) -> Result<Vec<u64>> {
        let others = nodes.list.iter().filter(|node| node.role == Role::Miner && node.wallet != bucket.record.owner);
        let mut others: Vec<u64> = others.map(|node| node.number).collect();
        let roaming = self.ledger.roaming()?;
        // The order differs between buckets, but is the same on all nodes.
        others.sort_by_key(|number| (roaming.contains(number), Hash::of(&[&bucket.id.0, &number.to_be_bytes()])));
        others.truncate(usize::from(self.stated_copies(bucket)?.saturating_sub(1)));
        Ok(others)
    }

    pub(crate) fn stated_copies(&self, bucket: &Bucket) -> Result<u8> {
        Ok(self.ledger.copies(&bucket.id)?.unwrap_or(COPIES))
    }

    pub(super) fn is_private_bucket(&self, bucket: &Bucket) -> Result<bool> {
        self.is_private(&bucket.id)
    }

    /// Get the nodes that must have a copy of a bucket. Of a private one, these are its readers.
    pub(super) fn holders(&self, nodes: &Nodes, bucket: &Bucket) -> Result<Vec<u64>> {
        match self.is_private_bucket(bucket)? {
            true => Ok(self.all(nodes, bucket)?.iter().map(|node| node.number).collect()),
            false => self.chosen(nodes, bucket),
        }
    }

    /// Get the bucket that has this name on the chain.
    pub fn known(&self, name: &BucketName) -> Result<Bucket> {
        let known = self.ledger.bucket_named(name.as_str())?;
        known.ok_or_else(|| Error::new(Kind::BucketUnknown, format!("there is no bucket {name}")))
    }

    pub(super) fn past_of(&self, id: &BucketId) -> Result<Past> {
        let mut go_on = |_| if self.runner.is_stopping() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) };
        let past = self.ledger.past(id, &mut go_on)?;
        past.ok_or_else(|| Error::new(Kind::Stopping, "the node is stopping"))
    }

    pub(crate) fn is_home_reachable(&self, bucket: &Bucket) -> bool {
        self.agreement.reachable_others().iter().any(|node| node.wallet == bucket.record.owner)
    }
}

/// The row with the readers that a bucket gets back if its `hand` does not finish.
fn admission_key(id: &BucketId) -> Vec<u8> {
    [b"peer/admission/", &id.0[..]].concat()
}

pub(crate) fn naming(bucket: &BucketId, mut wallets: Vec<PublicKey>) -> Statement {
    wallets.sort();
    wallets.dedup();
    Action::Readers { bucket: *bucket, wallets }.into()
}

pub(crate) fn wallets_of<'n>(nodes: &Nodes, names: impl IntoIterator<Item = &'n String>) -> Result<Vec<PublicKey>> {
    let find = |name: &String| nodes.list.iter().find(|node| node.name.as_str() == name).ok_or_else(|| no_node(name));
    names.into_iter().map(|name| Ok(find(name)?.wallet)).collect()
}

/// Number of machines that have the files of a bucket, unless its owner chose another one. Each mount on another machine adds
/// one.
const COPIES: u8 = 3;

/// Whether a request to another machine may succeed later.
pub(super) fn is_away(error: &Error) -> bool {
    matches!(error.kind, Kind::Unreachable | Kind::Stopping | Kind::Overloaded)
}
