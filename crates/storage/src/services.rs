//! Opens a data directory, and builds the first services in their order. [`crate::folders`] builds the others.
//!
//! [`Storage`] only carries the services to the constructors of later ones. Each of those keeps what it needs, so its fields show
//! what it depends on.

use crate::access::Access;
use crate::buckets::OpenBuckets;
use crate::buckets::check_times::CheckTimes;
use crate::catalog::Catalog;
use crate::catalog::kept;
use crate::chain::Chain;
use crate::chain::consensus::Consensus;
use crate::chain::keys;
use crate::holds::Holds;
use crate::live_config::LiveConfig;
use crate::members::Members;
use crate::migrations;
use crate::migrations::Migrations;
use crate::repositories::Repositories;
use crate::run_mode::RunMode;
use std::sync::Arc;
use wizefs_api::error::Result;
use wizefs_datadir::config::Config;
use wizefs_datadir::registry::Registry;
use wizefs_datadir::root::Root;
use wizefs_datadir::root::{RootLock, trial};
use wizefs_ledger::Ledger;
use wizefs_runner::Runner;

/// Make the files of a data directory ready for a node, and return its buckets.
pub fn open_directory(root: &Root, lock: &RootLock) -> Result<Registry> {
    root.create()?;
    if trial::is_trial(root.path()) {
        trial::isolate();
    }
    migrations::migrate_files(root, lock)?;

    let mut registry = Registry::open(root.path())?;
    if let Err(error) = registry.bar_unnumbered_releases() {
        // Somebody has removed the file. A full disk must not prevent a node from starting.
        tracing::warn!(%error, "wizedb.conf is written with the next change");
    }
    kept::sweep(root, &mut registry)?;
    // This comes before a dead mount is cleared, which lets programs reach the folder below it.
    registry.names().for_each(|name| wizefs_fs::recover::Session::note_none_runs(&registry.state_dir(name)));
    Ok(registry)
}

/// The ledger and the buckets of a data directory.
pub struct Storage {
    pub root: Root,
    pub ledger: Arc<Ledger>,
    pub runner: Arc<Runner>,
    pub run_mode: RunMode,
    pub live_config: Arc<LiveConfig>,
    pub members: Arc<Members>,
    pub consensus: Arc<dyn Consensus>,
    pub chain: Arc<Chain>,
    pub catalog: Arc<Catalog>,
    pub holds: Arc<Holds>,
    pub migrations: Arc<Migrations>,
    pub repositories: Arc<Repositories>,
    pub buckets: Arc<OpenBuckets>,
    pub check_times: Arc<CheckTimes>,
    pub access: Arc<Access>,
}

impl Storage {
    /// Open the ledger, and build the services on it. `connect` makes what orders its blocks, which is returned too.
    ///
    /// # Errors
    /// Configuration (20-23), the ledger (26), a full disk.
    pub fn open<C: Consensus + 'static>(
        config: &Config,
        registry: Registry,
        run_mode: RunMode,
        connect: impl FnOnce(&Root, &Arc<Ledger>, &Arc<Members>) -> Arc<C>,
    ) -> Result<(Storage, Arc<C>)> {
        let root = Root::new(&config.root);
        let ledger = Arc::new(keys::open_ledger(&root, &registry, config.stamp_bits)?);
        migrations::migrate_ledger(&root, &ledger)?;

        let runner = Arc::new(Runner::new(Box::new(wizefs_api::now_us), root.health_file("tasks")));
        let live_config = LiveConfig::new(&root, config);
        let members = Members::new(&ledger);
        let connected = connect(&root, &ledger, &members);
        let consensus: Arc<dyn Consensus> = connected.clone();
        let chain = Chain::new(&root, &ledger, &members, &consensus)?;
        let catalog = Catalog::new(&root, &ledger, &members, registry);
        let holds = Holds::new(&ledger, &consensus, &chain);
        let migrations = Migrations::new(&ledger, &catalog);
        let repositories = Repositories::new(&root, &ledger, &runner, &chain, &catalog, &migrations);
        let buckets = OpenBuckets::new(&root, &ledger, &runner, &chain, &catalog, &migrations, &repositories);
        let check_times = CheckTimes::new(&root, &ledger, &runner, &chain, &catalog, &buckets);
        let access = Access::new(&root, &ledger, &catalog, &buckets);
        chain.subscribe(&buckets);

        let storage = Storage {
            root,
            ledger,
            runner,
            run_mode,
            live_config,
            members,
            consensus,
            chain,
            catalog,
            holds,
            migrations,
            repositories,
            buckets,
            check_times,
            access,
        };
        Ok((storage, connected))
    }
}
