//! Moves a bucket to another home.

use crate::api;
use crate::error::{Error, Kind, Result};
use crate::name::BucketName;
use crate::node::buckets::conf::bucket_id;
use crate::node::{Node, errors};
use std::time::{Duration, Instant};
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
}
