//! Moves a bucket to another home.

use super::Copies;
use crate::api;
use crate::error::{Error, Kind, Result};
use crate::name::BucketName;
use crate::node::buckets::conf::bucket_id;
use crate::node::cluster::Cluster;
use crate::node::errors;
use std::time::{Duration, Instant};
use wizefs_ledger::{Draft, Statement};

/// How long the new home may take to fetch the files that it lacks.
const PATIENCE: Duration = Duration::from_secs(60);

impl Copies<'_> {
    /// Make another node the home of a bucket, on which it is changed. The change is final when this returns. With
    /// `force`, the old home need not be reachable, and the new one may lack files.
    ///
    /// # Errors
    /// [`Kind::BucketUnknown`]; [`Kind::NotFound`] for the node; [`Kind::AlreadyMounted`]; [`Kind::Busy`] while the new
    /// home lacks files; [`Kind::Refused`] on a node that is not the home, unless `force`; [`Kind::NotFinal`]. An archive
    /// becomes a folder.
    pub(crate) fn hand(&self, name: &BucketName, node: &str, force: bool) -> Result<api::Handed> {
        // Without a majority, the statement would stay pending, and take effect at any later time.
        Cluster::of(self.node).have_newest()?;
        let bucket = self.known(name)?;
        let nodes = self.node.ledger.nodes().map(|nodes| nodes.list).unwrap_or_default();
        let new = nodes.iter().find(|known| known.name.as_str() == node).ok_or_else(|| {
            let error = Error::new(Kind::NotFound, format!("the chain has no node {node}"));
            error.hint("wizefs nodes lists them")
        })?;
        let handed = |missing| api::Handed { v: api::V, bucket: name.clone(), node: node.to_owned(), missing };
        if bucket.record.owner == new.wallet {
            return Ok(handed(0));
        }
        self.node.refuse_private(name)?;
        match Cluster::of(self.node).other_node(&bucket.record.owner) {
            Some(home) if !force => {
                let error = Error::new(Kind::Refused, format!("{name} is changed on {home}"));
                return Err(error.hint(format!(
                    "run this command there; if {home} is gone for good: wizefs hand {name} {node} --force"
                )));
            }
            Some(_) => {}
            None if !force => {
                self.expect_copied(name, new.number, node)?;
                self.expect_metadata_kept(&bucket, new)?;
            }
            None => {}
        }
        let mut missing = 0;
        if new.wallet == *self.node.wallet.public() {
            self.expect_copy(name)?;
            missing = self.lacking(&bucket.id, usize::MAX)?.len() as u64;
        }
        let is_own = bucket.record.owner == *self.node.wallet.public();
        let _one_at_a_time = self.node.lifecycle.lock();
        if is_own {
            self.node.close_bucket(name)?;
            self.node.seal()?;
        }
        let time_us = jiff::Timestamp::now().as_microsecond().unsigned_abs();
        let statement = Statement::Hand { bucket: bucket.id, owner: new.wallet };
        self.node.ledger.submit_own(vec![Draft { time_us, statement }], &[]).map_err(errors::ledger)?;
        self.node.seal()?;
        tracing::info!(bucket = %name, %node, force, "handed over");
        drop(_one_at_a_time);
        self.wait_until_writable(name)?;
        Ok(handed(missing))
    }

    /// Wait until the new home has all files of a bucket of this node. The bucket must not be mounted.
    fn expect_copied(&self, name: &BucketName, number: u64, node: &str) -> Result<()> {
        let conf = self.node.conf(name)?;
        if self.node.mount_state(name).0 == api::MountState::Mounted {
            let error = Error::new(Kind::AlreadyMounted, format!("{name} is mounted here"));
            return Err(error.hint(format!("wizefs unmount {name}")));
        }
        self.node.record_all(&conf)?;
        let (id, size, until) = (bucket_id(&conf)?, self.node.ledger.size(), Instant::now() + PATIENCE);
        Cluster::of(self.node).runtime()?.block_on(Cluster::of(self.node).links().ask_to_copy(number, &id))?;
        loop {
            let asked = Cluster::of(self.node).runtime()?.block_on(Cluster::of(self.node).links().copied(number, &id));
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
}
