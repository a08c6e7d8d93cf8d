//! Moves a bucket to another home, and continues alone when the other nodes are lost.

use super::conf::bucket_id;
use super::peering::beside;
use super::{Node, errors};
use crate::api;
use crate::error::{Error, Kind, Result};
use crate::follower;
use crate::name::BucketName;
use crate::notary::bucket_key;
use std::collections::BTreeSet;
use std::ops::ControlFlow;
use std::time::{Duration, Instant};
use wizefs_cluster::Cluster;
use wizefs_ledger::{Bucket, BucketId, Draft, History, Order, Statement};

/// How long the new home may take to fetch the files that it lacks.
const PATIENCE: Duration = Duration::from_secs(60);

impl Node {
    /// Make another node the home of a bucket, on which it is changed. The change is final when this returns. With
    /// `force`, the old home need not be reachable, and the new one may lack files.
    ///
    /// # Errors
    /// [`Kind::BucketUnknown`]; [`Kind::NotFound`] for the node; [`Kind::AlreadyMounted`]; [`Kind::Busy`] while the new
    /// home lacks files; [`Kind::Refused`] on a node that is not the home, unless `force`; [`Kind::NotFinal`]. An archive
    /// becomes a folder.
    pub fn hand(&self, name: &BucketName, node: &str, force: bool) -> Result<api::Handed> {
        let unknown = || Error::new(Kind::BucketUnknown, format!("there is no bucket {name}"));
        let bucket = self.ledger.bucket_named(name.as_str()).map_err(errors::ledger)?.ok_or_else(unknown)?;
        let nodes = self.ledger.nodes().map(|nodes| nodes.list).unwrap_or_default();
        let new = nodes.iter().find(|known| known.name.as_str() == node).ok_or_else(|| {
            let error = Error::new(Kind::NotFound, format!("the chain has no node {node}"));
            error.hint("wizefs nodes lists them")
        })?;
        let handed = |missing| api::Handed { v: api::V, bucket: name.clone(), node: node.to_owned(), missing };
        if bucket.record.owner == new.wallet {
            return Ok(handed(0));
        }
        match self.other_node(&bucket.record.owner) {
            Some(home) if !force => {
                let error = Error::new(Kind::Refused, format!("{name} is changed on {home}"));
                return Err(error.hint(format!(
                    "run this command there; if {home} is gone for good: wizefs hand {name} {node} --force"
                )));
            }
            Some(_) => {}
            None if !force => self.expect_copied(name, new.number, node)?,
            None => {}
        }
        let is_own = bucket.record.owner == *self.wallet.public();
        let _one_at_a_time = self.lifecycle.lock();
        if is_own {
            self.close_bucket(name)?;
            self.seal()?;
        }
        let time_us = jiff::Timestamp::now().as_microsecond().unsigned_abs();
        let statement = Statement::Hand { bucket: bucket.id, owner: new.wallet };
        self.ledger.submit_own(vec![Draft { time_us, statement }], &[]).map_err(errors::ledger)?;
        self.seal()?;
        tracing::info!(bucket = %name, %node, force, "handed over");
        drop(_one_at_a_time);
        let missing = if new.wallet == *self.wallet.public() { self.take_home(name, &bucket)? } else { 0 };
        Ok(handed(missing))
    }

    /// Wait until the new home has all files of a bucket of this node. The bucket must not be mounted.
    fn expect_copied(&self, name: &BucketName, number: u64, node: &str) -> Result<()> {
        let conf = self.conf(name)?;
        if self.mount_state(name).0 == api::MountState::Mounted {
            let error = Error::new(Kind::AlreadyMounted, format!("{name} is mounted here"));
            return Err(error.hint(format!("wizefs unmount {name}")));
        }
        self.record_all(&conf)?;
        let (id, size, until) = (bucket_id(&conf)?, self.ledger.size(), Instant::now() + PATIENCE);
        loop {
            let asked = self.peering.runtime()?.block_on(self.peering.links().copied(number, &id));
            match asked {
                Ok(Some(copied)) if copied >= size => return Ok(()),
                Err(error) => return Err(error),
                _ if Instant::now() > until => {
                    let error = Error::new(Kind::Busy, format!("{node} does not have all files of {name} yet"));
                    return Err(error.hint("try again later"));
                }
                _ => std::thread::sleep(Duration::from_millis(200)),
            }
        }
    }

    /// Turn a copy into the bucket itself, after the chain has made this node its home. Returns the number of files
    /// that were never copied.
    pub(super) fn take_home(&self, name: &BucketName, bucket: &Bucket) -> Result<u64> {
        if !self.registry.lock().contains(name) {
            self.make_copy(name, bucket)?;
        }
        let missing = follower::all_to_do(&self.ledger, &bucket.id, usize::MAX, &BTreeSet::new());
        let missing = missing.map_err(errors::ledger)?.len();
        let _one_at_a_time = self.lifecycle.lock();
        let is_copy = self.ledger.local(&follower::seen_row(&bucket.id)).map_err(errors::ledger)?.is_some();
        if self.was_home(&bucket.id)? && !is_copy {
            // Another thread has already done this.
            return Ok(0);
        }
        let mounted = self.mount_request(name);
        if self.mount_state(name).0 != api::MountState::Unmounted {
            self.unmount_now(name, true)?;
        }
        self.close_bucket(name)?;
        self.end_copy(name, &bucket.id)?;
        // The mount of a copy was read-only.
        self.mount_again(name, mounted);
        tracing::info!(bucket = %name, missing, "changed on this node from now on");
        Ok(missing as u64)
    }

    /// Mount a bucket as before, after it became a copy or stopped being one. For a caller that holds the lifecycle lock.
    pub(super) fn mount_again(&self, name: &BucketName, request: Option<api::MountRequest>) {
        if let Some(request) = request
            && let Err(error) = self.mount_now(name, &request)
        {
            tracing::warn!(bucket = %name, %error, "not mounted again");
        }
    }

    /// Whether this node numbers the changes of a bucket, or did so until another node became its home.
    pub(super) fn was_home(&self, bucket: &BucketId) -> Result<bool> {
        Ok(self.ledger.local(&bucket_key(bucket, b'#', &[])).map_err(errors::ledger)?.is_some())
    }

    /// Delete the rows that only copies have. The numbers of changes continue from the last one on the chain.
    pub(super) fn end_copy(&self, name: &BucketName, bucket: &BucketId) -> Result<()> {
        self.drop_arriving(name);
        let last = self.last_change_in(bucket)?.to_be_bytes().to_vec();
        let to_do = follower::all_to_do(&self.ledger, bucket, usize::MAX, &BTreeSet::new()).map_err(errors::ledger)?;
        let mut rows = vec![(bucket_key(bucket, b'#', &[]), Some(last))];
        rows.extend(to_do.iter().map(|(path, _)| follower::done(bucket, path)));
        rows.extend(follower::rows_of_copy(bucket));
        self.ledger.write_local(&rows).and_then(|()| self.ledger.sync()).map_err(errors::ledger)
    }

    /// Get the number of the last change that the chain has in a bucket.
    pub(super) fn last_change_in(&self, bucket: &BucketId) -> Result<u64> {
        let mut last = 0;
        let history = History::Bucket(*bucket);
        let visited = self.ledger.visit_history(&history, Order::NewestFirst, None, &mut |logged| {
            let file = logged.as_ref().and_then(|logged| logged.transaction.as_ref()).and_then(|tx| tx.file());
            match file {
                Some(file) => {
                    last = file.change;
                    ControlFlow::Break(())
                }
                None => ControlFlow::Continue(()),
            }
        });
        visited.map_err(errors::ledger).map(|()| last)
    }

    /// Continue without the other nodes, after a majority was lost for good.
    ///
    /// # Errors
    /// [`Kind::Refused`] on a node that is alone or has left, and while a majority is reachable.
    pub async fn recover(self: &std::sync::Arc<Node>) -> Result<api::Recovered> {
        let nodes = self.nodes();
        let others: Vec<_> = nodes.nodes.iter().filter(|node| !node.own).collect();
        let links = self.peering().links();
        let away = others.iter().filter(|node| !node.reachable || links.has_no_voice(node.number)).count();
        if 2 * (away + usize::from(links.is_set_back())) < nodes.nodes.len() {
            let error = Error::new(Kind::Refused, "a majority of the nodes is still reachable");
            return Err(error.hint("to remove a node that is gone: wizefs leave NODE"));
        }
        self.end_sealing_together().await;
        let node = std::sync::Arc::clone(self);
        let recovered = beside(move || {
            Cluster::adopt_ordered(&node.ledger).map_err(errors::ledger)?;
            Cluster::clear(&node.ledger).map_err(errors::ledger)?;
            let time_us = jiff::Timestamp::now().as_microsecond().unsigned_abs();
            node.ledger.restate().map_err(errors::ledger)?;
            let block = node.ledger.recover(time_us).map_err(errors::ledger)?;
            node.forget_set_back()?;
            node.sealer.announce(&node);
            Ok(block.header.height)
        });
        let height = recovered.await?;
        let given_up = others.iter().map(|node| node.name.clone()).collect();
        Ok(api::Recovered { v: api::V, height, given_up })
    }
}
