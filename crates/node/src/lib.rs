//! [`Node`]: builds the services of one data directory in their order, and closes them.
//!
//! Every method of a service blocks, so async callers use a worker thread.

pub mod rescue;
pub mod workers;

use std::sync::Arc;
use std::time::Duration;
use wizefs_admin::counters::Counters;
use wizefs_admin::health::Inspector;
use wizefs_admin::lifecycle::Lifecycle;
use wizefs_admin::retention::Retention;
use wizefs_admin::services::Admin;
use wizefs_admin::values::Values;
use wizefs_admin::verify::Verifier;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_audit::evidence::Evidence;
use wizefs_audit::export::Exporter;
use wizefs_audit::services::Audit;
use wizefs_audit::shards::Shards;
use wizefs_audit::shards::main_chain::MainChain;
use wizefs_audit::witnesses::Witnesses;
use wizefs_backup::Offsite;
use wizefs_datadir::config::Config;
use wizefs_datadir::root::Root;
use wizefs_datadir::root::RootLock;
use wizefs_interface::Ui;
use wizefs_ledger::Ledger;
use wizefs_mail::Mail;
use wizefs_monitoring::Health;
use wizefs_replication::agreement::Agreement;
use wizefs_replication::cluster::Cluster;
use wizefs_replication::copier::Copier;
use wizefs_replication::downloads::Downloads;
use wizefs_replication::holders::Holders;
use wizefs_replication::homes::Homes;
use wizefs_replication::local_copies::LocalCopies;
use wizefs_replication::peers::Peers;
use wizefs_replication::readers::Readers;
use wizefs_replication::requests::Requests;
use wizefs_replication::roles::Roles;
use wizefs_replication::services::Replication;
use wizefs_replication::stake::Stake;
use wizefs_runner::Runner;
use wizefs_sites::Sites;
use wizefs_storage::access::Access;
use wizefs_storage::buckets::OpenBuckets;
use wizefs_storage::catalog::Catalog;
use wizefs_storage::chain::Chain;
use wizefs_storage::chain::consensus;
use wizefs_storage::files::Files;
use wizefs_storage::folders::Folders;
use wizefs_storage::history::History;
use wizefs_storage::history_mounts::HistoryMounts;
use wizefs_storage::live_config::LiveConfig;
use wizefs_storage::log::Log;
use wizefs_storage::members::Members;
use wizefs_storage::migrations;
use wizefs_storage::migrations::Migrations;
use wizefs_storage::mounts::Mounts;
use wizefs_storage::notes::Notes;
use wizefs_storage::past_mounts::PastMounts;
use wizefs_storage::removal::Removal;
use wizefs_storage::repositories::Repositories;
use wizefs_storage::run_mode::RunMode;
use wizefs_storage::services::Storage;
use wizefs_storage::services::open_directory;
use wizefs_storage::versions::Versions;
use wizefs_storage::versions::keeper::KEEPER;
use wizefs_storage::wallets::Wallets;
use wizefs_tokens::Tokens;

/// The services of one data directory, for routes and commands. No service knows this type.
pub struct Node {
    pub root: Root,
    pub ledger: Arc<Ledger>,
    pub runner: Arc<Runner>,
    pub run_mode: RunMode,
    pub live_config: Arc<LiveConfig>,
    pub members: Arc<Members>,
    pub agreement: Arc<Agreement>,
    pub chain: Arc<Chain>,
    pub catalog: Arc<Catalog>,
    pub migrations: Arc<Migrations>,
    pub repositories: Arc<Repositories>,
    pub buckets: Arc<OpenBuckets>,
    pub access: Arc<Access>,
    pub readers: Arc<Readers>,
    pub local_copies: Arc<LocalCopies>,
    pub downloads: Arc<Downloads>,
    pub versions: Arc<Versions>,
    pub files: Arc<Files>,
    pub history: Arc<History>,
    pub notes: Arc<Notes>,
    pub log: Arc<Log>,
    pub past_mounts: Arc<PastMounts>,
    pub history_mounts: Arc<HistoryMounts>,
    pub mounts: Arc<Mounts>,
    pub removal: Arc<Removal>,
    pub wallets: Arc<Wallets>,
    pub holders: Arc<Holders>,
    pub roles: Arc<Roles>,
    pub requests: Arc<Requests>,
    pub stake: Arc<Stake>,
    pub copier: Arc<Copier>,
    pub homes: Arc<Homes>,
    pub cluster: Arc<Cluster>,
    pub counters: Arc<Counters>,
    pub values: Arc<Values>,
    pub retention: Arc<Retention>,
    pub lifecycle: Arc<Lifecycle>,
    pub inspector: Arc<Inspector>,
    pub verifier: Arc<Verifier>,
    pub offsite: Arc<Offsite>,
    pub main_chain: Arc<MainChain>,
    pub shards: Arc<Shards>,
    pub witnesses: Arc<Witnesses>,
    pub evidence: Arc<Evidence>,
    pub exporter: Arc<Exporter>,
    pub mail: Arc<Mail>,
    pub tokens: Arc<Tokens>,
    pub sites: Arc<Sites>,
    pub health: Arc<Health>,
    pub ui: Arc<Ui>,
    serving_workers: Vec<&'static str>,
    /// Declared last: everything above is closed before the next node may open it.
    _lock: RootLock,
}

impl Node {
    /// Open the root whose `lock` is held. Folders, keys and ledger are created on first use. `phase` gets the names of long
    /// steps.
    ///
    /// # Errors
    /// Configuration (20-23), the ledger (26), a full disk.
    pub fn open(config: &Config, lock: RootLock, run_mode: RunMode, phase: &dyn Fn(&str)) -> Result<Arc<Node>> {
        wizefs_stores::settings::expect_no_rescue(&Root::new(&config.root))?;
        Node::open_any(config, lock, run_mode, phase)
    }

    /// Open a root for the rescue that makes its files.
    fn open_rescued(config: &Config, lock: RootLock) -> Result<Arc<Node>> {
        Node::open_any(config, lock, RunMode::Command, &|_| ())
    }

    fn open_any(config: &Config, lock: RootLock, run_mode: RunMode, phase: &dyn Fn(&str)) -> Result<Arc<Node>> {
        let root = Root::new(&config.root);
        let registry = open_directory(&root, &lock)?;
        wizefs_sites::sweep(&root);
        wizefs_backup::sweep(&root);
        wizefs_monitoring::unclean::notice(&root);

        phase("opening the ledger");
        let (storage, agreement) = Storage::open(config, registry, run_mode, Agreement::new)?;
        let mut node = Node::build(config, storage, agreement, lock);
        node.serving_workers = workers::add_all(&node);
        let node = Arc::new(node);

        migrations::migrate_buckets(&node.migrations);
        node.mounts.uncover_folders();
        node.mounts.forget_gone_mounts()?;
        node.past_mounts.clear_dead();
        node.wallets.finish_rotations();
        node.chain.sealer.start()?;
        node.removal.settle_folders();
        if run_mode != RunMode::Command {
            wizefs_fs::threads::fix_priority().map_err(|e| Error::io(Kind::Failed, "cannot start a thread", &e))?;
            node.mounts.plan_all();
            node.runner.start(KEEPER.name)?;
        }
        Ok(node)
    }

    fn build(config: &Config, storage: Storage, agreement: Arc<Agreement>, lock: RootLock) -> Node {
        let peers = Peers::new(&storage, agreement);
        let folders = Folders::new(&storage, peers.local_copies.clone(), peers.downloads.clone());
        let replication = Replication::new(&storage, &peers, &folders, config.peer_listen);
        let admin = Admin::new(&storage, &peers, &folders, &replication);

        let offsite = Offsite::new(&storage, &peers, &folders, &replication, &admin);
        let audit = Audit::new(&storage, &peers, &folders, &replication, &offsite);
        let mail = Mail::new(&storage, &peers, &folders, &admin, &audit);
        let tokens = Tokens::new(&storage, &peers, &folders, &mail);
        let sites = Sites::new(&storage, &folders, &admin);
        let health = Health::new(&storage, &peers, &folders, &admin, &offsite, &audit, &mail);
        let ui = Ui::new(&storage, &admin);

        Node {
            root: storage.root,
            ledger: storage.ledger,
            runner: storage.runner,
            run_mode: storage.run_mode,
            live_config: storage.live_config,
            members: storage.members,
            agreement: peers.agreement,
            chain: storage.chain,
            catalog: storage.catalog,
            migrations: storage.migrations,
            repositories: storage.repositories,
            buckets: storage.buckets,
            access: storage.access,
            readers: peers.readers,
            local_copies: peers.local_copies,
            downloads: peers.downloads,
            versions: folders.versions,
            files: folders.files,
            history: folders.history,
            notes: folders.notes,
            log: folders.log,
            past_mounts: folders.past_mounts,
            history_mounts: folders.history_mounts,
            mounts: folders.mounts,
            removal: folders.removal,
            wallets: folders.wallets,
            holders: replication.holders,
            roles: replication.roles,
            requests: replication.requests,
            stake: replication.stake,
            copier: replication.copier,
            homes: replication.homes,
            cluster: replication.cluster,
            counters: admin.counters,
            values: admin.values,
            retention: admin.retention,
            lifecycle: admin.lifecycle,
            inspector: admin.inspector,
            verifier: admin.verifier,
            offsite,
            main_chain: audit.main_chain,
            shards: audit.shards,
            witnesses: audit.witnesses,
            evidence: audit.evidence,
            exporter: audit.exporter,
            mail,
            tokens,
            sites,
            health,
            ui,
            serving_workers: Vec::new(),
            _lock: lock,
        }
    }

    /// Settle all files, seal, and close the buckets, which must be unmounted already.
    ///
    /// # Errors
    /// Something could not be settled or sealed. It stays pending until the next start.
    pub fn close(&self) -> Result<()> {
        // Workers open buckets, so they end first.
        self.runner.shut_down();
        let mut result = self.settle_within(Duration::ZERO);
        self.versions.finish_command();
        for bucket in &self.buckets.open_buckets() {
            result = result.and(bucket.fs.read().close().map_err(Error::from));
        }
        self.buckets.open.lock().clear();
        self.chain.sealer.end();
        result
    }

    /// Record what programs did, and seal it; the others of several nodes are waited for a moment only.
    pub fn settle(&self) {
        if let Err(error) = self.settle_within(consensus::SHORT_PATIENCE) {
            // Closing tries it again, and reports the error.
            tracing::debug!(%error, "not everything is sealed");
        }
    }

    fn settle_within(&self, patience: Duration) -> Result<()> {
        let mut result = Ok(());
        for bucket in self.buckets.open_buckets() {
            result = result.and(bucket.fs.read().record().map(drop).map_err(Error::from));
        }
        result.and(self.chain.seal_or_keep_within(patience))
    }

    /// Return when the snapshots and the background work that are due have been done.
    pub fn run_due(&self) {
        for bucket in self.buckets.open_buckets() {
            bucket.fs.read().take_due_snapshot();
        }
        self.runner.run_due();
    }
}

impl Drop for Node {
    /// No background work may outlive the lock.
    fn drop(&mut self) {
        self.runner.stop();
        self.chain.sealer.end();
    }
}
