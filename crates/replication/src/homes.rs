//! Moves a bucket to another home.

mod readers;

use crate::agreement::Agreement;
use crate::copier::Copier;
use crate::holders::Holders;
use crate::holders::waiting::{POLL_INTERVAL, TIMEOUT};
use crate::local_copies::LocalCopies;
use crate::peers::Peers;
use crate::readers::Readers;
use crate::requests::Requests;
use crate::roles::{Roles, Step};
use std::collections::btree_map::Entry;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio_util::sync::CancellationToken;
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_api::warning::{self, Warning};
use wizefs_datadir::root::rows::Base;
use wizefs_ledger::stake::Request;
use wizefs_ledger::{Bucket, Draft, Ledger, NodeRecord, Statement};
use wizefs_peer::copying::Lacking;
use wizefs_runner::Runner;
use wizefs_storage::buckets::OpenBuckets;
use wizefs_storage::catalog::Catalog;
use wizefs_storage::chain::Chain;
use wizefs_storage::chain::consensus::Consensus;
use wizefs_storage::chain::consensus::PATIENCE;
use wizefs_storage::content_source::CopyProgress;
use wizefs_storage::files::Files;
use wizefs_storage::folders::Folders;
use wizefs_storage::members::Members;
use wizefs_storage::services::Storage;
use wizefs_storage::snapshots::Snapshots;

/// How long a new home may make no progress before it gets a bucket by force.
const FORCED_TIMEOUT: Duration = Duration::from_secs(5);

/// Moves a bucket to another home, and chooses its readers.
pub struct Homes {
    ledger: Arc<Ledger>,
    runner: Arc<Runner>,
    members: Arc<Members>,
    agreement: Arc<Agreement>,
    chain: Arc<Chain>,
    catalog: Arc<Catalog>,
    buckets: Arc<OpenBuckets>,
    readers: Arc<Readers>,
    local_copies: Arc<LocalCopies>,
    files: Arc<Files>,
    holders: Arc<Holders>,
    roles: Arc<Roles>,
    requests: Arc<Requests>,
    copier: Arc<Copier>,
}

impl Homes {
    pub(crate) fn new(
        storage: &Storage,
        peers: &Peers,
        folders: &Folders,
        holders: &Arc<Holders>,
        roles: &Arc<Roles>,
        requests: &Arc<Requests>,
        copier: &Arc<Copier>,
    ) -> Arc<Homes> {
        Arc::new(Homes {
            ledger: Arc::clone(&storage.ledger),
            runner: Arc::clone(&storage.runner),
            members: Arc::clone(&storage.members),
            agreement: Arc::clone(&peers.agreement),
            chain: Arc::clone(&storage.chain),
            catalog: Arc::clone(&storage.catalog),
            buckets: Arc::clone(&storage.buckets),
            readers: Arc::clone(&peers.readers),
            local_copies: Arc::clone(&peers.local_copies),
            files: Arc::clone(&folders.files),
            holders: Arc::clone(holders),
            roles: Arc::clone(roles),
            requests: Arc::clone(requests),
            copier: Arc::clone(copier),
        })
    }

    /// Make another node the home of a bucket, on which it is changed. The change is final when this returns. With
    /// `force`, the old home need not be reachable, and the new one may lack files.
    ///
    /// # Errors
    /// [`Kind::BucketUnknown`]; [`Kind::NotFound`] for the node; [`Kind::AlreadyMounted`]; [`Kind::Busy`] while the new
    /// home lacks files; [`Kind::Refused`] on a node that is not the home, unless `force`; [`Kind::NotFinal`]. An archive
    /// becomes a folder.
    pub fn hand(&self, name: &BucketName, node: &str, force: bool, cancel: CancellationToken) -> Result<api::Handed> {
        // Without a majority, the statement would stay pending, and take effect at any later time.
        self.agreement.have_newest()?;
        let id = self.readers.known(name)?.id;
        match self.readers.hands.lock().entry(id) {
            Entry::Vacant(free) => free.insert(cancel),
            Entry::Occupied(_) => {
                return Err(
                    Error::new(Kind::Busy, format!("{name} is being handed over already")).hint("try again later")
                );
            }
        };

        let reply = self.hand_over(name, node, force);
        self.readers.hands.lock().remove(&id);
        reply
    }

    fn hand_over(&self, name: &BucketName, node: &str, force: bool) -> Result<api::Handed> {
        let bucket = self.readers.known(name)?;
        let nodes = self.ledger.nodes().map(|nodes| nodes.list).unwrap_or_default();
        let new = nodes.iter().find(|known| known.name.as_str() == node).ok_or_else(|| {
            let error = Error::new(Kind::NotFound, format!("the chain has no node {node}"));
            error.hint("wizefs nodes lists them")
        })?;
        if bucket.record.owner == new.wallet {
            return self.handed(name, new, force);
        }
        self.catalog.refuse_private(name)?;

        let is_own = bucket.record.owner == *self.ledger.own().public();
        if is_own && !force {
            self.expect_unmounted(name)?;
            self.roles.expect_recorded(&bucket)?;
        }
        if self.ledger.is_staked() && self.request_hand(&bucket, new, force)? {
            return self.handed(name, new, true);
        }

        let (mut lacking, warning) = if is_own {
            self.readers.admitting(&bucket, new, || {
                let prepared = self.prepare_hand(name, &bucket, new, force)?;
                self.holders.expect_not_cancelled(&bucket.id).map(|()| prepared)
            })?
        } else {
            self.expect_takeover(&bucket, new, force)?;
            let is_undone = new.wallet != *self.ledger.own().public()
                && Snapshots::of(&self.ledger, &bucket.id).last_resort()?.is_some();
            (
                self.fetch_for(&bucket, new)?,
                Vec::from_iter(is_undone.then(|| warning::returns_to_snapshot(name, &node))),
            )
        };

        self.state_hand(name, &bucket, new)?;
        tracing::info!(bucket = %name, %node, force, "handed over");
        if new.wallet == *self.ledger.own().public() {
            self.local_copies.wait_until_writable(name)?;
        } else if lacking.count == 0 {
            self.wait_for_new_home(name, new)?;
        }

        if lacking.paths.iter().all(|lack| lack.path.is_root())
            && new.wallet == *self.ledger.own().public()
            && self.local_copies.copied(&bucket.id)?.is_some()
        {
            // It may have got its files only as the home.
            lacking = Lacking::default();
        }
        if let Some(left) = self.copier.left_lacking.lock().remove(&bucket.id).filter(|_| lacking.count > 0) {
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
        let check = || self.roles.check(Step::Hand(bucket, new), force);
        if force {
            return Ok((self.fetch_for(bucket, new)?, check()?));
        }

        self.expect_copied(name, bucket, new)?;
        let warning = check()?;
        // Passing the versions may have taken long.
        self.expect_copied(name, bucket, new)?;
        self.copier.expect_metadata_kept(bucket, new)?;
        Ok((Lacking::default(), warning))
    }

    fn state_hand(&self, name: &BucketName, bucket: &Bucket, new: &NodeRecord) -> Result<()> {
        let _one_at_a_time = self.catalog.lifecycle.lock();
        let mut statements = vec![Statement::Hand { bucket: bucket.id, owner: new.wallet }];
        if bucket.record.owner == *self.ledger.own().public() {
            if self.buckets.is_served(name) {
                self.buckets.stored_bucket(name)?.fs()?.sync()?;
            } else {
                self.buckets.close_bucket(name)?;
            }
            self.chain.seal()?;
        } else if new.wallet == *self.ledger.own().public() && !self.readers.includes(&bucket.id, new.number)? {
            statements.extend(self.readers.naming_homes(bucket, new)?);
        }

        let time_us = api::now_us();
        self.chain.state_all(statements.into_iter().map(|statement| Draft { time_us, statement }).collect())?;
        self.chain.seal()
    }

    /// Wait until the new home has the block that makes it the home. Before that, it passes changes on to the old one, which refuses them.
    fn wait_for_new_home(&self, name: &BucketName, new: &NodeRecord) -> Result<()> {
        let bucket = self.readers.known(name)?;
        let position = self.holders.end_of(&bucket.id)?;
        let deadline = Instant::now() + PATIENCE;

        // An error ends only the wait, because the handover is final whether or not the new home answers.
        while let Ok(false) = self.holders.has_all(new, &bucket, position) {
            if Instant::now() > deadline || self.runner.is_stopping() {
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
            self.local_copies.wait_until_writable(name)?;
            let bucket = self.readers.known(name)?;
            if new.wallet == *self.ledger.own().public()
                && !self.catalog.is_behind(&bucket.id)?
                && !self.catalog.is_encrypted(&bucket.id)?
                && self.catalog.has_files_of(&bucket)
            {
                lacking.paths = self
                    .holders
                    .missing_here(&bucket, self.holders.present_items(&bucket.id)?.iter().map(|item| &item.path));
                lacking.count = lacking.paths.len() as u64;
                lacking.paths.truncate(crate::holders::lacking::MOST_NAMED);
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
        let bucket = self.readers.known(name)?;
        if bucket.record.owner != new.wallet {
            let error = Error::new(Kind::Busy, format!("another machine has taken {name} over at the same time"));
            return Err(error.hint(format!("wizefs bucket copies {name} shows its home")));
        }

        // The others are from the time when this machine got the bucket.
        let own = self.copier.take_warnings(name);
        if new.wallet == *self.ledger.own().public() {
            warnings.extend(own);
        }
        Ok(api::Handed {
            v: api::V,
            bucket: name.clone(),
            node: new.name.to_string(),
            missing: lacking.count,
            lacking: self.holders.lines(&bucket, new, lacking)?,
            warnings,
        })
    }

    /// Refuse to move the bucket of another machine, unless that may be gone and the new home may have the files.
    fn expect_takeover(&self, bucket: &Bucket, new: &NodeRecord, force: bool) -> Result<()> {
        let name = &bucket.record.name;
        let node = &new.name;
        let home = self.members.other_node(&bucket.record.owner).unwrap_or_default();
        if !force {
            let error = Error::new(Kind::Refused, format!("{name} is changed on {home}"));
            return Err(error.hint(format!(
                "run this command there; if {home} is gone for good: wizefs hand {name} {node} --force"
            )));
        }
        if self.ledger.has_strangers() && self.ledger.nodes().unwrap_or_default().of(&bucket.record.owner).is_some() {
            let error = Error::new(Kind::Unauthorised, format!("{name} is changed on {home}, which is still a node"));
            return Err(
                error.hint(format!("if {home} is gone for good, the others first agree to: wizefs leave {home}"))
            );
        }

        // A home that has joined again may have another wallet.
        let was_home =
            new.wallet == *self.ledger.own().public() && matches!(self.catalog.base(&bucket.id)?, Some(Base::Home(_)));
        let nodes = self.ledger.nodes().unwrap_or_default();
        let is_orphan = nodes.of(&bucket.record.owner).is_none() && self.readers.all(&nodes, bucket)?.is_empty();
        if was_home || is_orphan && !self.ledger.has_strangers() {
            return Ok(());
        }
        self.readers.expect_reader(&bucket.id, new.number).map_err(|error| {
            error.hint(format!("hand it to one of wizefs bucket readers {name}, or let its home join again"))
        })
    }

    /// Get the agreements that a change of the home needs under stake. Returns whether the bucket is handed over already.
    fn request_hand(&self, bucket: &Bucket, new: &NodeRecord, force: bool) -> Result<bool> {
        let request = Request::Hand { bucket: bucket.id, owner: new.wallet };
        match self.ledger.nodes().unwrap_or_default().of(&bucket.record.owner) {
            Some(home) if home.wallet == *self.ledger.own().public() => {
                if !self.requests.make(request.clone())?.request.waiting.is_empty() {
                    self.requests.make_instead(request, "; then run this command again")?;
                }
                Ok(false)
            }
            None if force => self.requests.make_instead(request, "").map(|()| true),
            _ => Ok(false),
        }
    }

    fn expect_unmounted(&self, name: &BucketName) -> Result<()> {
        if self.buckets.mount_state(name).0 == api::MountState::Mounted {
            let error = Error::new(Kind::AlreadyMounted, format!("{name} is mounted here"));
            return Err(error.hint(format!("wizefs unmount {name}")));
        }
        self.buckets.refuse_while_detached(name)
    }

    /// Wait until the new home has all files of a bucket of this node. The bucket must not be mounted.
    fn expect_copied(&self, name: &BucketName, bucket: &Bucket, new: &NodeRecord) -> Result<()> {
        self.expect_unmounted(name)?;
        wizefs_storage::buckets::snapshots::request(&self.buckets, Some(name));
        self.files.sync(Some(name), true)?;
        let Some(lacking) = self.copy_to(bucket, new, TIMEOUT)? else { return Ok(()) };
        let text = format!("{name} is not handed over: {}", self.holders.why_stuck(bucket, new, &lacking)?);
        let hint = format!("try again later, or give that up: wizefs hand {name} {} --force", new.name);
        Err(Error::new(Kind::Busy, text).hint(hint))
    }

    /// Let a new home fetch what the remaining machines have, and get the contents that it still lacks. If it does not say
    /// which, the bucket as a whole is named.
    fn fetch_for(&self, bucket: &Bucket, new: &NodeRecord) -> Result<Lacking> {
        let lacking = self.copy_to(bucket, new, FORCED_TIMEOUT).and_then(|stuck| match stuck {
            Some(_) => self.holders.ask_lacking(new, &bucket.id, true),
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
        if node.wallet == *self.ledger.own().public() {
            self.local_copies.keep_copy(&bucket.id)?;
        } else if !self.ledger.is_staked() {
            // Under stake, it has begun by itself when it agreed.
            self.agreement.runtime()?.block_on(self.agreement.links().ask_to_copy(node.number, &bucket.id))?;
        }
        self.holders.wait_for_node(node, bucket, timeout)
    }
}
