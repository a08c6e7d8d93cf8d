//! Moves a bucket to another home.

use super::Copies;
use super::waiting::{POLL_INTERVAL, TIMEOUT};
use crate::api;
use crate::error::{Error, Kind, Result};
use crate::name::BucketName;
use crate::node::cluster::roles::{Roles, Step};
use crate::node::cluster::{Cluster, PATIENCE};
use crate::node::copies::Readers;
use crate::node::snapshots::Snapshots;
use crate::node::stake::Requests;
use crate::peer::copying::Lacking;
use crate::warning::{self, Warning};
use std::collections::btree_map::Entry;
use std::time::{Duration, Instant};
use tokio_util::sync::CancellationToken;
use wizefs_ledger::stake::Request;
use wizefs_ledger::{Bucket, BucketId, Draft, NodeRecord, Statement};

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
    pub(crate) fn hand(
        &self,
        name: &BucketName,
        node: &str,
        force: bool,
        cancel: CancellationToken,
    ) -> Result<api::Handed> {
        // Without a majority, the statement would stay pending, and take effect at any later time.
        Cluster::of(self.node).have_newest()?;
        let id = self.known(name)?.id;
        match self.state.hands.lock().entry(id) {
            Entry::Vacant(free) => free.insert(cancel),
            Entry::Occupied(_) => {
                return Err(
                    Error::new(Kind::Busy, format!("{name} is being handed over already")).hint("try again later")
                );
            }
        };

        let reply = self.hand_over(name, node, force);
        self.state.hands.lock().remove(&id);
        reply
    }

    /// End the work for a `hand` whose client has gone.
    pub(super) fn expect_not_cancelled(&self, id: &BucketId) -> Result<()> {
        if self.state.hands.lock().get(id).is_some_and(CancellationToken::is_cancelled) {
            return Err(Error::new(Kind::Busy, "the hand was cancelled"));
        }
        Ok(())
    }

    fn hand_over(&self, name: &BucketName, node: &str, force: bool) -> Result<api::Handed> {
        let bucket = self.known(name)?;
        let nodes = self.node.ledger.nodes().map(|nodes| nodes.list).unwrap_or_default();
        let new = nodes.iter().find(|known| known.name.as_str() == node).ok_or_else(|| {
            let error = Error::new(Kind::NotFound, format!("the chain has no node {node}"));
            error.hint("wizefs nodes lists them")
        })?;
        if bucket.record.owner == new.wallet {
            return self.handed(name, new, force);
        }
        self.node.refuse_private(name)?;

        let is_own = bucket.record.owner == *self.node.wallet.public();
        if is_own && !force {
            self.expect_unmounted(name)?;
            Roles::of(self.node).expect_recorded(&bucket)?;
        }
        if self.node.ledger.is_staked() && self.request_hand(&bucket, new, force)? {
            return self.handed(name, new, true);
        }

        let (mut lacking, warning) = if is_own {
            Readers::of(self.node).admitting(&bucket, new, || {
                let prepared = self.prepare_hand(name, &bucket, new, force)?;
                self.expect_not_cancelled(&bucket.id).map(|()| prepared)
            })?
        } else {
            self.expect_takeover(&bucket, new, force)?;
            let is_undone = new.wallet != *self.node.wallet.public()
                && Snapshots::of(self.node, &bucket.id).last_resort()?.is_some();
            (
                self.fetch_for(&bucket, new)?,
                Vec::from_iter(is_undone.then(|| warning::returns_to_snapshot(name, &node))),
            )
        };

        self.state_hand(name, &bucket, new)?;
        tracing::info!(bucket = %name, %node, force, "handed over");
        if new.wallet == *self.node.wallet.public() {
            self.wait_until_writable(name)?;
        } else if lacking.count == 0 {
            self.wait_for_new_home(name, new)?;
        }

        if lacking.paths.iter().all(|lack| lack.path.is_root())
            && new.wallet == *self.node.wallet.public()
            && self.copied(&bucket.id)?.is_some()
        {
            // It may have got its files only as the home.
            lacking = Lacking::default();
        }
        if let Some(left) = self.state.left_lacking.lock().remove(&bucket.id).filter(|_| lacking.count > 0) {
            lacking = left;
        }
        self.reply(name, new, &lacking, warning)
    }

    /// Give the new home all that this one has. Returns the files that it lacks, and what else is lost.
    fn prepare_hand(
        &self,
        name: &BucketName,
        bucket: &Bucket,
        new: &NodeRecord,
        force: bool,
    ) -> Result<(Lacking, Vec<Warning>)> {
        let check = || Roles::of(self.node).check(Step::Hand(bucket, new), force);
        if force {
            return Ok((self.fetch_for(bucket, new)?, check()?));
        }

        self.expect_copied(name, bucket, new)?;
        let warning = check()?;
        // Passing the versions may have taken long.
        self.expect_copied(name, bucket, new)?;
        self.expect_metadata_kept(bucket, new)?;
        Ok((Lacking::default(), warning))
    }

    fn state_hand(&self, name: &BucketName, bucket: &Bucket, new: &NodeRecord) -> Result<()> {
        let _one_at_a_time = self.node.lifecycle.lock();
        let mut statements = vec![Statement::Hand { bucket: bucket.id, owner: new.wallet }];
        if bucket.record.owner == *self.node.wallet.public() {
            if self.node.is_served(name) {
                self.node.stored_bucket(name)?.fs()?.sync()?;
            } else {
                self.node.close_bucket(name)?;
            }
            self.node.seal()?;
        } else if new.wallet == *self.node.wallet.public()
            && !Readers::of(self.node).includes(&bucket.id, new.number)?
        {
            statements.extend(Readers::of(self.node).naming_homes(bucket, new)?);
        }

        let time_us = api::now_us();
        self.node.state_all(statements.into_iter().map(|statement| Draft { time_us, statement }).collect())?;
        self.node.seal()
    }

    /// Wait until the new home has the block that makes it the home. Before that, it passes changes on to the old one, which refuses them.
    fn wait_for_new_home(&self, name: &BucketName, new: &NodeRecord) -> Result<()> {
        let bucket = self.known(name)?;
        let position = self.end_of(&bucket.id)?;
        let deadline = Instant::now() + PATIENCE;

        // An error ends only the wait, because the handover is final whether or not the new home answers.
        while let Ok(false) = self.has_all(new, &bucket, position) {
            if Instant::now() > deadline || self.node.is_stopping() {
                break;
            }
            std::thread::sleep(POLL_INTERVAL);
        }
        Ok(())
    }

    /// The reply for a bucket that has its new home already. With `counts`, it says which files that lacks.
    fn handed(&self, name: &BucketName, new: &NodeRecord, counts: bool) -> Result<api::Handed> {
        let mut lacking = Lacking::default();
        if counts {
            self.wait_until_writable(name)?;
            let bucket = self.known(name)?;
            if new.wallet == *self.node.wallet.public()
                && !self.is_behind(&bucket.id)?
                && !self.node.is_encrypted(&bucket.id)?
                && self.has_files_of(&bucket)
            {
                lacking.paths =
                    self.missing_here(&bucket, self.present_items(&bucket.id)?.iter().map(|item| &item.path));
                lacking.count = lacking.paths.len() as u64;
                lacking.paths.truncate(super::lacking::MOST_NAMED);
            } else {
                lacking = self.fetch_for(&bucket, new)?;
            }
        }
        self.reply(name, new, &lacking, Vec::new())
    }

    fn reply(
        &self,
        name: &BucketName,
        new: &NodeRecord,
        lacking: &Lacking,
        mut warnings: Vec<Warning>,
    ) -> Result<api::Handed> {
        let bucket = self.known(name)?;
        if bucket.record.owner != new.wallet {
            let error = Error::new(Kind::Busy, format!("another machine has taken {name} over at the same time"));
            return Err(error.hint(format!("wizefs bucket copies {name} shows its home")));
        }

        // The others are from the time when this machine got the bucket.
        let own = self.take_warnings(name);
        if new.wallet == *self.node.wallet.public() {
            warnings.extend(own);
        }
        Ok(api::Handed {
            v: api::V,
            bucket: name.clone(),
            node: new.name.to_string(),
            missing: lacking.count,
            lacking: self.lines(&bucket, new, lacking)?,
            warnings,
        })
    }

    /// Refuse to move the bucket of another machine, unless that may be gone and the new home may have the files.
    fn expect_takeover(&self, bucket: &Bucket, new: &NodeRecord, force: bool) -> Result<()> {
        let name = &bucket.record.name;
        let node = &new.name;
        let home = Cluster::of(self.node).other_node(&bucket.record.owner).unwrap_or_default();
        if !force {
            let error = Error::new(Kind::Refused, format!("{name} is changed on {home}"));
            return Err(error.hint(format!(
                "run this command there; if {home} is gone for good: wizefs hand {name} {node} --force"
            )));
        }
        if self.node.ledger.has_strangers()
            && self.node.ledger.nodes().unwrap_or_default().of(&bucket.record.owner).is_some()
        {
            let error = Error::new(Kind::Unauthorised, format!("{name} is changed on {home}, which is still a node"));
            return Err(
                error.hint(format!("if {home} is gone for good, the others first agree to: wizefs leave {home}"))
            );
        }

        // A home that has joined again may have another wallet.
        let was_home = new.wallet == *self.node.wallet.public()
            && matches!(self.base(&bucket.id)?, Some(crate::root::rows::Base::Home(_)));
        let nodes = self.node.ledger.nodes().unwrap_or_default();
        let is_orphan =
            nodes.of(&bucket.record.owner).is_none() && Readers::of(self.node).all(&nodes, bucket)?.is_empty();
        if was_home || is_orphan && !self.node.ledger.has_strangers() {
            return Ok(());
        }
        Readers::of(self.node).expect_reader(&bucket.id, new.number).map_err(|error| {
            error.hint(format!("hand it to one of wizefs bucket readers {name}, or let its home join again"))
        })
    }

    /// Get the agreements that a change of the home needs under stake. Returns whether the bucket is handed over already.
    fn request_hand(&self, bucket: &Bucket, new: &NodeRecord, force: bool) -> Result<bool> {
        let requests = Requests::of(self.node);
        let request = Request::Hand { bucket: bucket.id, owner: new.wallet };
        match self.node.ledger.nodes().unwrap_or_default().of(&bucket.record.owner) {
            Some(home) if home.wallet == *self.node.wallet.public() => {
                if !requests.make(request.clone())?.request.waiting.is_empty() {
                    requests.make_instead(request, "; then run this command again")?;
                }
                Ok(false)
            }
            None if force => requests.make_instead(request, "").map(|()| true),
            _ => Ok(false),
        }
    }

    fn expect_unmounted(&self, name: &BucketName) -> Result<()> {
        if self.node.mount_state(name).0 == api::MountState::Mounted {
            let error = Error::new(Kind::AlreadyMounted, format!("{name} is mounted here"));
            return Err(error.hint(format!("wizefs unmount {name}")));
        }
        self.node.refuse_while_detached(name)
    }

    /// Wait until the new home has all files of a bucket of this node. The bucket must not be mounted.
    fn expect_copied(&self, name: &BucketName, bucket: &Bucket, new: &NodeRecord) -> Result<()> {
        self.expect_unmounted(name)?;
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
        match lacking {
            Err(error) if error.kind == Kind::Unreachable => {
                let reason = "it does not answer, so it is unknown which files it has";
                Ok(Lacking { count: 1, failure: Some(reason.to_owned()), ..Lacking::default() })
            }
            lacking => lacking,
        }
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
