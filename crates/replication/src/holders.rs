//! The machines that have the files of a bucket: how many must have them, and which have them now.

pub(crate) mod health;
mod holdings;
pub(crate) mod lacking;
mod list;
mod serve;
pub(crate) mod succession;
mod survey;
pub(crate) mod waiting;

use crate::agreement::Agreement;
use crate::downloads::Downloads;
use crate::local_copies::LocalCopies;
use crate::peers::Peers;
use crate::readers::Readers;
use parking_lot::Mutex;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::{Duration, Instant};
use waiting::{POLL_INTERVAL, TIMEOUT, Watch};
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_datadir::root::Root;
use wizefs_ledger::{Bucket, BucketId, Draft, Ledger, NodeRecord, Statement, TreePath};
use wizefs_peer::copying::{Lack, Lacking};
use wizefs_runner::Runner;
use wizefs_storage::buckets::OpenBuckets;
use wizefs_storage::catalog::Catalog;
use wizefs_storage::chain::Chain;
use wizefs_storage::chain::consensus::Consensus;
use wizefs_storage::ledger_paths::bucket_path;
use wizefs_storage::members::Members;
use wizefs_storage::repositories::Repositories;
use wizefs_storage::services::Storage;

/// How long to wait for a machine that is not reachable.
const AWAY_TIMEOUT: Duration = Duration::from_secs(10);

/// Finds out which machines have the files and versions of a bucket, and answers their questions.
pub struct Holders {
    root: Root,
    ledger: Arc<Ledger>,
    runner: Arc<Runner>,
    members: Arc<Members>,
    agreement: Arc<Agreement>,
    chain: Arc<Chain>,
    catalog: Arc<Catalog>,
    repositories: Arc<Repositories>,
    buckets: Arc<OpenBuckets>,
    readers: Arc<Readers>,
    local_copies: Arc<LocalCopies>,
    downloads: Arc<Downloads>,
    /// Which machines had which buckets when they were last asked.
    survey: Mutex<survey::Survey>,
    /// The buckets that this machine is about to give up. `None` stands for all.
    withdrawals: Mutex<Vec<Option<BucketId>>>,
}

impl Holders {
    pub(crate) fn new(storage: &Storage, peers: &Peers) -> Arc<Holders> {
        Arc::new(Holders {
            root: storage.root.clone(),
            ledger: Arc::clone(&storage.ledger),
            runner: Arc::clone(&storage.runner),
            members: Arc::clone(&storage.members),
            agreement: Arc::clone(&peers.agreement),
            chain: Arc::clone(&storage.chain),
            catalog: Arc::clone(&storage.catalog),
            repositories: Arc::clone(&storage.repositories),
            buckets: Arc::clone(&storage.buckets),
            readers: Arc::clone(&peers.readers),
            local_copies: Arc::clone(&peers.local_copies),
            downloads: Arc::clone(&peers.downloads),
            survey: Mutex::default(),
            withdrawals: Mutex::default(),
        })
    }

    /// Get the number of machines that must have the files of a bucket.
    fn copies_wanted(&self, bucket: &Bucket) -> Result<u8> {
        if self.readers.is_private_bucket(bucket)? {
            return Ok(self.readers.holders(&self.ledger.nodes().unwrap_or_default(), bucket)?.len() as u8 + 1);
        }
        self.readers.stated_copies(bucket)
    }

    /// As [`Holders::machines_of`], with those that follow the bucket although they need not.
    pub(crate) fn machines_with_files(&self, bucket: &Bucket) -> Result<Vec<NodeRecord>> {
        if self.readers.is_private_bucket(bucket)? {
            self.machines_of(bucket)
        } else {
            self.machines_with_any_files(bucket)
        }
    }

    /// As `Holders::machines_with_files`, with the former readers that have kept their copies.
    pub fn machines_with_any_files(&self, bucket: &Bucket) -> Result<Vec<NodeRecord>> {
        let expected = self.machines_of(bucket)?;
        let mut nodes = self.ledger.nodes().unwrap_or_default();
        if expected.len() == nodes.list.len() || !self.members.has_others() {
            return Ok(expected);
        }

        let reported = self.ask_for_copies(&nodes)?;
        let id = bucket.id.to_string();
        nodes.list.retain(|node| {
            expected.contains(node) || reported.get(&node.number).is_some_and(|copies| copies.contains_key(&id))
        });
        Ok(nodes.list)
    }

    /// Get the home of a bucket, and the machines that must have a copy.
    fn machines_of(&self, bucket: &Bucket) -> Result<Vec<NodeRecord>> {
        let nodes = self.ledger.nodes().unwrap_or_default();
        let numbers = self.readers.holders(&nodes, bucket)?;
        let is_one = |node: &NodeRecord| node.wallet == bucket.record.owner || numbers.contains(&node.number);
        Ok(nodes.list.into_iter().filter(is_one).collect())
    }

    /// Show which machines must have the files of a bucket, which have all of them now, and what the others lack.
    ///
    /// # Errors
    /// [`Kind::BucketUnknown`].
    pub fn copies(&self, name: &BucketName) -> Result<api::Copies> {
        let bucket = self.readers.known(name)?;
        let machines = self.machines_with_files(&bucket)?;
        let is_home = |node: &NodeRecord| node.wallet == bucket.record.owner;
        // The home is asked first, because its changes move on into blocks.
        let home = machines.iter().find(|node| is_home(node)).filter(|home| self.has_all(home, &bucket, 0).is_ok());
        let unsent = home.and_then(|home| self.lacking_on(home, &bucket.id).ok()).unwrap_or_default().unsent;
        let position = self.end_of(&bucket.id)?;
        let ask = |node: &NodeRecord| {
            let has_all = self.has_all(node, &bucket, position)?;
            let mut lacking = if has_all { Lacking::default() } else { self.lacking_on(node, &bucket.id)? };
            let is_new = |path: &&TreePath| !is_home(node) && !lacking.paths.iter().any(|lack| lack.path == **path);
            let problem = Some("it has changed on its home, and is not in a block yet".to_owned());
            let new: Vec<_> = unsent.iter().filter(is_new).cloned().collect();
            lacking.paths.extend(new.into_iter().map(|path| Lack { path, problem: problem.clone() }));
            Ok::<_, Error>((has_all && lacking.paths.is_empty(), lacking))
        };
        let mut answers: Vec<_> = machines.iter().map(|node| ask(node).ok()).collect();
        let failed = answers.iter().flatten().flat_map(|(_, lacking)| &lacking.paths);
        let lost = self.missing_here(&bucket, failed.filter(|lack| lack.problem.is_some()).map(|lack| &lack.path));
        let (mut nodes, mut lines) = (Vec::new(), Vec::new());
        for (node, answer) in machines.iter().zip(&mut answers) {
            if let Some((complete, lacking)) = answer {
                if is_home(node) && *complete {
                    (*complete, lacking.paths) = (lost.is_empty(), lost.clone());
                }
                lines.extend(self.lines(&bucket, node, lacking)?);
            }
            let complete = answer.as_ref().map(|(complete, _)| *complete);
            nodes.push(api::HolderLine { node: node.name.to_string(), home: is_home(node), complete });
        }
        Ok(api::Copies { v: api::V, bucket: name.clone(), copies: self.copies_wanted(&bucket)?, nodes, lacking: lines })
    }

    /// Get those of `paths` that the chain has, but this node does not, although it is the home.
    pub(super) fn missing_here<'p>(&self, bucket: &Bucket, paths: impl Iterator<Item = &'p TreePath>) -> Vec<Lack> {
        let is_missing = |path: &TreePath| {
            let open = self.buckets.stored_bucket(&BucketName::new(bucket.record.name.as_str())?)?;
            let (fs, at) = (open.fs()?.stored(), bucket_path(path)?);
            let is_gone = fs.inspect(&at)?.is_none() && !fs.is_undelivered(&at);
            Ok::<_, Error>(is_gone && self.ledger.entry(&bucket.id, path)?.is_some())
        };
        let paths: BTreeSet<_> = paths.filter(|_| bucket.record.owner == *self.ledger.own().public()).collect();
        let lack = |path: &TreePath| Lack { path: path.clone(), problem: Some("it is missing there".to_owned()) };
        paths.into_iter().filter(|path| is_missing(path).unwrap_or(false)).map(lack).collect()
    }

    /// Choose how many machines must have the files of a bucket of this node. Copies that exist stay.
    ///
    /// # Errors
    /// [`Kind::BucketUnknown`]; [`Kind::Refused`] for a copy; [`Kind::Usage`] for 0; [`Kind::NotFinal`].
    pub fn set_copies(&self, name: &BucketName, copies: u8) -> Result<api::Copies> {
        let bucket = self.readers.known(name)?;
        if self.readers.is_private_bucket(&bucket)? {
            let error = Error::new(Kind::Refused, format!("only the readers of {name} keep its files"));
            return Err(error.hint(format!("wizefs bucket readers {name} NODE...")));
        }
        if copies == 0 {
            return Err(Error::new(Kind::Usage, "at least one machine has the files of a bucket"));
        }
        if let Some(home) = self.members.other_node(&bucket.record.owner) {
            let error = Error::new(Kind::Refused, format!("{name} is a copy: its home is {home}"));
            return Err(error.hint(format!("run it there: wizefs bucket copies {name} {copies}")));
        }
        if copies > 1 {
            self.catalog.refuse_readable_copy(name)?;
        }
        self.state_copies(bucket.id, copies)?;
        self.chain.seal()?;
        self.copies(name)
    }

    /// State the number of copies. For a new bucket, this comes before the next block, so that no other node begins to copy.
    pub fn state_copies(&self, bucket: BucketId, copies: u8) -> Result<()> {
        let time_us = api::now_us();
        let statement = Statement::Copies { bucket, copies };
        Ok(self.ledger.submit_own(vec![Draft { time_us, statement }], &[]).map(drop)?)
    }

    /// Wait until this number of machines have all files that are now in a bucket, or in all buckets of this node. Returns what
    /// else they lack for a takeover, unless enough of them lack nothing.
    ///
    /// # Errors
    /// [`Kind::Usage`] if fewer machines have copies; [`Kind::NotFinal`] says which ones are away or stuck.
    pub fn expect_copies(&self, name: Option<&BucketName>, copies: u8) -> Result<Vec<api::NotKept>> {
        let buckets = match name {
            Some(name) => vec![self.readers.known(name)?],
            None => {
                let all = self.ledger.buckets()?;
                all.into_iter().filter(|bucket| bucket.record.owner == *self.ledger.own().public()).collect()
            }
        };
        if buckets.iter().any(|bucket| bucket.record.owner != *self.ledger.own().public()) {
            // This node may lack the newest changes, for example because its disk is full.
            self.agreement.have_newest()?;
            let own = self.members.own_number().unwrap_or_default();
            buckets.iter().try_for_each(|bucket| self.readers.expect_reader(&bucket.id, own))?;
        }
        self.state_settings()?;
        self.chain.seal_unless_stalled()?;
        let positions = buckets.iter().map(|bucket| self.end_with_snapshot(&bucket.id)).collect::<Result<Vec<_>>>()?;

        let mut gaps: Vec<api::NotKept> = Vec::new();
        for (bucket, position) in buckets.iter().zip(positions) {
            let complete = self.expect_copies_of(bucket, copies, position)?;
            let mut messages: Vec<String> = Vec::new();
            for node in &complete {
                messages.extend(self.gap_of_successor(bucket, node, position)?);
            }

            if complete.len() - messages.len() < usize::from(copies) {
                let name = BucketName::new(bucket.record.name.as_str())?;
                gaps.extend(messages.into_iter().map(|message| api::NotKept {
                    bucket: name.clone(),
                    files: 0,
                    message,
                }));
            }
        }
        Ok(gaps)
    }

    /// Returns the machines that are complete.
    fn expect_copies_of(&self, bucket: &Bucket, copies: u8, position: u64) -> Result<Vec<NodeRecord>> {
        let (name, wanted, machines) = (&bucket.record.name, usize::from(copies), self.machines_of(bucket)?);
        let most = machines.iter().filter(|node| node.wallet != bucket.record.owner).count() + 1;
        if wanted > most {
            let error = Error::new(Kind::Usage, format!("{name} is kept on {most} machines only"));
            return Err(error.hint(match self.readers.is_private_bucket(bucket)? {
                true => format!("wizefs bucket readers {name} NODE..."),
                false => format!("wizefs bucket copies {name} {copies}, and wizefs invite for more machines"),
            }));
        }
        let mut open: Vec<_> = machines.iter().map(|node| (node, Watch::new(TIMEOUT), Instant::now())).collect();
        loop {
            let mut hopeless = Vec::new();
            open.retain_mut(|(node, watch, heard)| {
                let lacking = match self.has_all(node, bucket, position) {
                    Ok(true) => return false,
                    Ok(false) => self.lacking_on(node, &bucket.id),
                    Err(error) => Err(error),
                };
                match lacking {
                    Ok(lacking) => {
                        *heard = Instant::now();
                        hopeless
                            .extend(watch.is_stuck(&lacking, *heard).then(|| self.why_stuck(bucket, node, &lacking)));
                    }
                    Err(_) if heard.elapsed() > AWAY_TIMEOUT => hopeless.push(Ok(format!("{} is away", node.name))),
                    Err(_) => {}
                }
                true
            });
            let complete = machines.len() - open.len();
            // A node that is alone has no list.
            if machines.is_empty() || complete >= wanted {
                let is_open = |node: &NodeRecord| open.iter().any(|(other, ..)| other.number == node.number);
                return Ok(machines.iter().filter(|node| !is_open(node)).cloned().collect());
            }
            if self.runner.is_stopping() || machines.len() - hopeless.len() < wanted {
                let reasons = hopeless.into_iter().collect::<Result<Vec<_>>>()?;
                let text =
                    [format!("{name} is complete on {complete} of {copies} machines")].into_iter().chain(reasons);
                let error = Error::new(Kind::NotFinal, text.collect::<Vec<_>>().join("; "));
                return Err(error.hint(format!("wizefs bucket copies {name} shows what each machine lacks")));
            }
            std::thread::sleep(POLL_INTERVAL);
        }
    }
}
