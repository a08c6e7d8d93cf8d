//! Exports a folder as a package of evidence.
//!
//! `choice` and `part` find the entries of the log that it needs, `contents` finds the files, and `stated` what only this node knows.
//! `bag` writes all of it, with the `report`, and `signing` signs it.

pub mod bag;
mod chain;
mod choice;
mod contents;
mod part;
mod report;
mod signing;
mod stated;

use crate::evidence::Evidence;
use crate::shards::Shards;
use crate::witnesses::Witnesses;
use choice::Choice;
use jiff::Timestamp;
use std::ops::ControlFlow;
use std::sync::Arc;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_api::when::When;
use wizefs_api::{self as api, ExportQuery};
use wizefs_datadir::root::Root;
use wizefs_evidence::package::sink::Sink;
use wizefs_fs::BucketPath;
use wizefs_ledger::{Ledger, Standing};
use wizefs_replication::agreement::Agreement;
use wizefs_replication::peers::Peers;
use wizefs_replication::readers::Readers;
use wizefs_runner::Runner;
use wizefs_storage::access::Caller;
use wizefs_storage::buckets::{OpenBuckets, waiting};
use wizefs_storage::catalog::Catalog;
use wizefs_storage::chain::Chain;
use wizefs_storage::chain::consensus::Consensus;
use wizefs_storage::exclusions::Exclusions;
use wizefs_storage::files::Files;
use wizefs_storage::folders::Folders;
use wizefs_storage::history::{self, History, PastFound, PastTree};
use wizefs_storage::members::Members;
use wizefs_storage::notes::Notes;
use wizefs_storage::repositories::{Protection, Repositories};
use wizefs_storage::services::Storage;

/// Makes packages of evidence.
pub struct Exporter {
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
    files: Arc<Files>,
    history: Arc<History>,
    notes: Arc<Notes>,
    shards: Arc<Shards>,
    witnesses: Arc<Witnesses>,
    evidence: Arc<Evidence>,
}

impl Exporter {
    pub(crate) fn new(
        storage: &Storage,
        peers: &Peers,
        folders: &Folders,
        shards: &Arc<Shards>,
        witnesses: &Arc<Witnesses>,
        evidence: &Arc<Evidence>,
    ) -> Arc<Exporter> {
        Arc::new(Exporter {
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
            files: Arc::clone(&folders.files),
            history: Arc::clone(&folders.history),
            notes: Arc::clone(&folders.notes),
            shards: Arc::clone(shards),
            witnesses: Arc::clone(witnesses),
            evidence: Arc::clone(evidence),
        })
    }
}

/// A bucket or a part of it, at one moment. Later changes do not reach it, because contents are found by their hashes.
pub struct Export {
    exporter: Arc<Exporter>,
    then: PastTree,
    top: PastFound,
    is_partial: bool,
    /// Whether the contents of files in the trash are wanted.
    has_trash: bool,
    exclusions: Exclusions,
    /// Whether no moment was named.
    pub is_present: bool,
    /// The moment, if it was named by a time.
    chosen_time: Option<Timestamp>,
    /// Whether the other members cannot or will not add the export to the log.
    is_alone: bool,
    /// The bytes of all contents.
    pub bytes: u64,
    /// The key that checks the package.
    key: String,
    /// No version is dropped meanwhile.
    _protection: Protection,
}

/// Whether a step that needs the other machines has worked. Under stake they may be the opponents, so the export continues without them.
fn is_agreed(ledger: &Ledger, result: Result<()>) -> Result<bool> {
    match result {
        Ok(()) => Ok(true),
        Err(error) if error.kind != Kind::NotFinal => Err(error),
        Err(_) if ledger.is_staked() => Ok(false),
        Err(error) => Err(Error::new(error.kind, "nothing is exported, because a majority of the machines is away")
            .hint("export it again when they are back; wizefs nodes shows which are missing")),
    }
}

impl Export {
    /// Find the moment, and refuse it if a content is not there.
    ///
    /// # Errors
    /// As [`PastTree::at`]; [`Kind::NotKept`] or [`Kind::Busy`] unless the export may be partial.
    pub fn new(
        exporter: Arc<Exporter>,
        caller: &Caller,
        (name, path): (&BucketName, &BucketPath),
        query: &ExportQuery,
    ) -> Result<Export> {
        wizefs_datadir::root::trial::expect_original(exporter.root.path())?;
        let is_member = exporter.ledger.standing() != Standing::Gone;
        let mut is_alone = !is_member || !is_agreed(&exporter.ledger, exporter.agreement.have_newest())?;

        let when = query.at.as_deref().unwrap_or("now");
        let (is_present, chosen_time) = match When::parse(when)? {
            When::Now => (true, None),
            When::Time(time) => (false, Some(time.min(Timestamp::now()))),
            _ => (false, None),
        };
        // The package says what has changed since.
        if !is_present {
            waiting::record(&exporter.buckets, name)?;
        }
        let moment = (when, history::Pending::LeftOut);
        let then =
            PastTree::final_at(&exporter.history, caller, (name, history::Scope::Snapshot), moment, &mut |_| {
                ControlFlow::Continue(())
            })?;
        let then = then.unlocked(&exporter.buckets)?.choose(&exporter.history, history::Asked::of(when)?, path)?;

        // Under stake, only the home and the readers may record an export. A former one still has its files.
        match exporter.readers.expect_reader(&then.id, exporter.members.own_number().unwrap_or_default()) {
            Err(error) if error.kind == Kind::Unauthorised && then.is_here(&exporter.catalog) => is_alone = true,
            checked => checked?,
        }
        if !is_alone && is_present && wizefs_storage::chain::has_pending(&exporter.ledger, &then.id) {
            is_alone = !is_agreed(&exporter.ledger, exporter.chain.seal())?;
        }

        let _protection = exporter.repositories.protect(&then.id);
        let top = then.existing(&exporter.ledger, path)?;
        let key = exporter.agreement.proof_key()?;
        let has_trash = query.trash || then.documents(&exporter.ledger).is_in_trash(&top.stored_path);
        let export = Export {
            exclusions: then.exclusions(&exporter.ledger)?,
            exporter,
            then,
            top,
            is_partial: query.partial,
            has_trash,
            is_present,
            chosen_time,
            is_alone,
            bytes: 0,
            key,
            _protection,
        };
        Ok(Export { bytes: export.check_contents()?, ..export })
    }

    fn is_part(&self) -> bool {
        !self.top.stored_path.is_root()
    }

    /// The bucket's home, if that is another machine.
    fn home(&self) -> Option<String> {
        self.exporter.catalog.home_elsewhere(&self.then.name).ok().flatten().map(|(_, name)| name)
    }

    /// The machine that may have changes which it has not recorded yet. This one cannot see them.
    pub fn unasked_home(&self) -> Option<String> {
        self.home().filter(|_| self.is_present)
    }

    /// Write the whole package. After an error, what the sink has is of no use.
    pub fn write(&self, sink: &mut dyn Sink) -> Result<api::Exported> {
        bag::write(self, &Choice::of(self)?, sink)
    }
}
