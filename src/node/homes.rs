//! Moves a bucket to another home, and continues alone when the other nodes are lost.

use super::conf::bucket_id;
use super::peering::beside;
use super::{Node, errors};
use crate::api;
use crate::error::{Error, Kind, Result};
use crate::name::BucketName;
use crate::peer::root_marker;
use std::time::{Duration, Instant};
use wizefs_cluster::Cluster;
use wizefs_ledger::{Draft, Statement};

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
        // Without a majority, the statement would stay pending, and take effect at any later time.
        self.have_newest()?;
        let bucket = self.known(name)?;
        let nodes = self.ledger.nodes().map(|nodes| nodes.list).unwrap_or_default();
        let new = nodes.iter().find(|known| known.name.as_str() == node).ok_or_else(|| {
            let error = Error::new(Kind::NotFound, format!("the chain has no node {node}"));
            error.hint("wizefs nodes lists them")
        })?;
        let handed = |missing| api::Handed { v: api::V, bucket: name.clone(), node: node.to_owned(), missing };
        if bucket.record.owner == new.wallet {
            return Ok(handed(0));
        }
        self.refuse_private(name)?;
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
        let mut missing = 0;
        if new.wallet == *self.wallet.public() {
            self.expect_copy(name)?;
            missing = self.to_do_in(&bucket.id)?;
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
        self.wait_until_writable(name)?;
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
        self.peering.runtime()?.block_on(self.peering.links().ask_to_copy(number, &id))?;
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

    /// Continue without the other nodes, after a majority was lost for good.
    ///
    /// # Errors
    /// [`Kind::Refused`] on a node that is alone or has left, and while a majority is reachable.
    pub async fn recover(self: &std::sync::Arc<Node>) -> Result<api::Recovered> {
        let nodes = self.nodes();
        let others: Vec<_> = nodes.nodes.iter().filter(|node| !node.own).collect();
        let links = self.peering().links();
        let away = others.iter().filter(|node| !node.reachable || links.has_no_voice(node.number)).count();
        let are_most_there = 2 * (away + usize::from(links.is_set_back())) < nodes.nodes.len();
        // Those that are there may be the ones without a vote.
        let node = std::sync::Arc::clone(self);
        if are_most_there && (links.is_set_back() || beside(move || node.have_newest()).await.is_ok()) {
            let error = Error::new(Kind::Refused, "a majority of the nodes is still reachable");
            return Err(error.hint("to remove a node that is gone: wizefs leave NODE"));
        }
        self.end_sealing_together().await;
        let node = std::sync::Arc::clone(self);
        let recovered = beside(move || {
            Cluster::adopt_ordered(&node.ledger).map_err(errors::ledger)?;
            Cluster::clear(&node.ledger).map_err(errors::ledger)?;
            let time_us = jiff::Timestamp::now().as_microsecond().unsigned_abs();
            node.end_set_back()?;
            node.ledger.restate().map_err(errors::ledger)?;
            let block = node.ledger.recover(time_us).map_err(errors::ledger)?;
            node.forget_set_back()?;
            root_marker::forget(&node.ledger)?;
            node.sealer.announce(&node);
            Ok(block.header.height)
        });
        let height = recovered.await?;
        let given_up = others.iter().map(|node| node.name.clone()).collect();
        Ok(api::Recovered { v: api::V, height, given_up })
    }
}
