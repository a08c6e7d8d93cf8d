//! Moves a bucket to another home.

use super::Copies;
use super::waiting::TIMEOUT;
use crate::api;
use crate::error::{Error, Kind, Result};
use crate::name::BucketName;
use crate::node::cluster::Cluster;
use crate::node::snapshots::Snapshots;
use crate::node::stake::{Readers, Requests};
use crate::peer::copying::Lacking;
use std::time::Duration;
use wizefs_ledger::stake::Request;
use wizefs_ledger::{Bucket, Draft, NodeRecord, Statement};

/// How long a new home may make no progress before it gets a bucket by force.
const FORCED_TIMEOUT: Duration = Duration::from_secs(5);

impl Copies<'_> {
    /// Make another node the home of a bucket, on which it is changed. The change is final when this returns. With
    /// `force`, the old home need not be reachable, and the new one may lack files.
    ///
    /// # Errors
    /// [`Kind::BucketUnknown`]; [`Kind::NotFound`] for the node; [`Kind::AlreadyMounted`]; [`Kind::Busy`] while the new
    /// home lacks files; [`Kind::Refused`] on a node that is not the home, unless `force`; [`Kind::NotFinal`]. An archive
    /// becomes a folder.
    pub(crate) fn hand(&self, name: &BucketName, node: &str, force: bool) -> Result<api::HandedReply> {
        // Without a majority, the statement would stay pending, and take effect at any later time.
        Cluster::of(self.node).have_newest()?;
        let bucket = self.known(name)?;
        let nodes = self.node.ledger.nodes().map(|nodes| nodes.list).unwrap_or_default();
        let new = nodes.iter().find(|known| known.name.as_str() == node).ok_or_else(|| {
            let error = Error::new(Kind::NotFound, format!("the chain has no node {node}"));
            error.hint("wizefs nodes lists them")
        })?;
        let handed = |missing, lacking| api::HandedReply {
            handed: api::Handed { v: api::V, bucket: name.clone(), node: node.to_owned(), missing },
            lacking,
            warnings: self.take_warnings(name),
        };
        if bucket.record.owner == new.wallet {
            return Ok(handed(0, Vec::new()));
        }
        self.node.refuse_private(name)?;
        if self.node.ledger.is_staked() && self.request_hand(&bucket, new, force)? {
            self.wait_until_writable(name)?;
            let lacking = self.fetch_for(&self.known(name)?, new)?;
            return Ok(handed(lacking.count, self.lines(&bucket, new, &lacking)?));
        }
        match Cluster::of(self.node).other_node(&bucket.record.owner) {
            Some(home) if !force => {
                let error = Error::new(Kind::Refused, format!("{name} is changed on {home}"));
                return Err(error.hint(format!(
                    "run this command there; if {home} is gone for good: wizefs hand {name} {node} --force"
                )));
            }
            Some(_) => {}
            None if !force => {
                self.expect_copied(name, &bucket, new)?;
                self.expect_metadata_kept(&bucket, new)?;
            }
            None => {}
        }
        let mut lacking = if force { self.fetch_for(&bucket, new)? } else { Lacking::default() };
        let is_undone_elsewhere = force
            && new.wallet != *self.node.wallet.public()
            && Snapshots::of(self.node, &bucket.id).last_resort()?.is_some();
        let is_own = bucket.record.owner == *self.node.wallet.public();
        let _one_at_a_time = self.node.lifecycle.lock();
        if is_own {
            if self.node.is_served(name) {
                self.node.stored_bucket(name)?.fs()?.sync().map_err(crate::node::errors::fs)?;
            } else {
                self.node.close_bucket(name)?;
            }
            self.node.seal()?;
        }
        let time_us = api::now_us();
        let statement = Statement::Hand { bucket: bucket.id, owner: new.wallet };
        self.node.state_all(vec![Draft { time_us, statement }])?;
        self.node.seal()?;
        tracing::info!(bucket = %name, %node, force, "handed over");
        drop(_one_at_a_time);
        self.wait_until_writable(name)?;
        if let Some(left) = self.state.left_lacking.lock().remove(&bucket.id).filter(|_| lacking.count > 0) {
            lacking = left;
        }

        let mut reply = handed(lacking.count, self.lines(&bucket, new, &lacking)?);
        if is_undone_elsewhere && !is_own {
            reply.warnings.push(format!(
                "{name} returns to its last snapshot; on {node}, wizefs problems names the later changes"
            ));
        }
        Ok(reply)
    }

    /// Get the agreements that a change of the home needs under stake. Returns whether the bucket is handed over already.
    fn request_hand(&self, bucket: &Bucket, new: &NodeRecord, force: bool) -> Result<bool> {
        let (name, requests) = (&bucket.record.name, Requests::of(self.node));
        let request = Request::Hand { bucket: bucket.id, owner: new.wallet };
        match self.node.ledger.nodes().unwrap_or_default().of(&bucket.record.owner) {
            Some(home) if home.wallet == *self.node.wallet.public() => {
                Readers::of(self.node).add_new_home(bucket, new)?;
                if !requests.make(request.clone())?.request.waiting.is_empty() {
                    requests.make_instead(request, "; then run this command again")?;
                }
                Ok(false)
            }
            Some(NodeRecord { name: home, .. }) if force => {
                let error =
                    Error::new(Kind::Unauthorised, format!("{name} is changed on {home}, which is still a node"));
                Err(error.hint(format!("if {home} is gone for good, the others first agree to: wizefs leave {home}")))
            }
            None if force => requests.make_instead(request, "").map(|()| true),
            _ => Ok(false),
        }
    }

    /// Wait until the new home has all files of a bucket of this node. The bucket must not be mounted.
    fn expect_copied(&self, name: &BucketName, bucket: &Bucket, new: &NodeRecord) -> Result<()> {
        if self.node.mount_state(name).0 == api::MountState::Mounted {
            let error = Error::new(Kind::AlreadyMounted, format!("{name} is mounted here"));
            return Err(error.hint(format!("wizefs unmount {name}")));
        }
        self.node.refuse_while_detached(name)?;
        crate::node::snapshots::request(self.node, Some(name));
        self.node.sync(Some(name), true)?;
        let Some(lacking) = self.copy_to(bucket, new, TIMEOUT)? else { return Ok(()) };
        let text = format!("{name} is not handed over: {}", self.why_stuck(bucket, new, &lacking)?);
        let hint = format!("try again later, or give that up: wizefs hand {name} {} --force", new.name);
        Err(Error::new(Kind::Busy, text).hint(hint))
    }

    /// Let a new home fetch what the remaining machines have, and get the contents that it still lacks. If it does not say
    /// which, the bucket as a whole is named.
    fn fetch_for(&self, bucket: &Bucket, new: &NodeRecord) -> Result<Lacking> {
        let lacking = self.copy_to(bucket, new, FORCED_TIMEOUT).and_then(|stuck| match stuck {
            Some(_) => self.ask_lacking(new, &bucket.id, true),
            None => Ok(Lacking::default()),
        });
        let reason = match lacking {
            Err(error) if error.kind == Kind::Unreachable => "it does not answer, so it is unknown which files it has",
            Err(error) if error.kind == Kind::Unsupported => {
                "its copy is not complete, and its program is too old to name the files"
            }
            lacking => return lacking,
        };
        Ok(Lacking { count: 1, failure: Some(reason.to_owned()), ..Lacking::default() })
    }

    /// Have a node copy a bucket, and wait for that. Returns what it lacks if it gets stuck.
    fn copy_to(&self, bucket: &Bucket, node: &NodeRecord, timeout: Duration) -> Result<Option<Lacking>> {
        if node.wallet == *self.node.wallet.public() {
            self.keep_copy(&bucket.id)?;
        } else if !self.node.ledger.is_staked() {
            // Under stake, it has begun by itself when it agreed.
            Cluster::of(self.node).runtime()?.block_on(self.links().ask_to_copy(node.number, &bucket.id))?;
        }
        self.wait_for_node(node, bucket, timeout)
    }
}
