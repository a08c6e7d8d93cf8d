//! Finds the problems of the core: the ledger, the disks, the buckets and the cluster.

pub mod backings;
mod buckets;
pub mod certificate;
mod status;
mod tokens;

use crate::retention::Retention;
pub use backings::has_backing;
use backings::inspect_identity;
pub use buckets::differing_files;

use crate::lifecycle::Lifecycle;
use parking_lot::Mutex;
use std::os::unix::fs::MetadataExt;
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};
use wizefs_api::clock::{MINUTE, SECOND, age, timestamp};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::pasted;
use wizefs_api::problem::{Action, Code, Problem};
use wizefs_api::{self as api, Status};
use wizefs_datadir::root::{self, Root};
use wizefs_ledger::{Ledger, Space};
use wizefs_replication::agreement::Agreement;
use wizefs_replication::cluster::Cluster;
use wizefs_replication::downloads::Downloads;
use wizefs_replication::holders::Holders;
use wizefs_replication::peers::Peers;
use wizefs_replication::services::Replication;
use wizefs_runner::Runner;
use wizefs_storage::access::Access;
use wizefs_storage::buckets::OpenBuckets;
use wizefs_storage::buckets::check_times::CheckTimes;
use wizefs_storage::catalog::conf::bucket_id;
use wizefs_storage::catalog::{Catalog, incidents};
use wizefs_storage::chain::Chain;
use wizefs_storage::folders::Folders;
use wizefs_storage::history::History;
use wizefs_storage::live_config::LiveConfig;
use wizefs_storage::log::Log;
use wizefs_storage::mounts::Mounts;
use wizefs_storage::run_mode::RunMode;
use wizefs_storage::services::Storage;
use wizefs_storage::versions::Versions;
use wizefs_storage::wallets::Wallets;

const CHECK_DISK: &str = "dmesg may show what is wrong with the disk. The node continues by itself when it works again";

/// Reports the state of the node, and finds the problems of its ledger, disks, buckets and cluster.
pub struct Inspector {
    root: Root,
    ledger: Arc<Ledger>,
    runner: Arc<Runner>,
    run_mode: RunMode,
    live_config: Arc<LiveConfig>,
    agreement: Arc<Agreement>,
    chain: Arc<Chain>,
    catalog: Arc<Catalog>,
    buckets: Arc<OpenBuckets>,
    check_times: Arc<CheckTimes>,
    access: Arc<Access>,
    downloads: Arc<Downloads>,
    versions: Arc<Versions>,
    history: Arc<History>,
    log: Arc<Log>,
    mounts: Arc<Mounts>,
    wallets: Arc<Wallets>,
    holders: Arc<Holders>,
    cluster: Arc<Cluster>,
    retention: Arc<Retention>,
    reload_certificate: OnceLock<certificate::Reload>,
    /// The number of the oldest pending transaction, and when it was first seen: by the clock, and as an instant.
    oldest_pending: Mutex<Option<(u64, u64, Instant)>>,
}

impl Inspector {
    pub(crate) fn new(
        storage: &Storage,
        peers: &Peers,
        folders: &Folders,
        replication: &Replication,
        retention: &Arc<Retention>,
    ) -> Arc<Inspector> {
        Arc::new(Inspector {
            root: storage.root.clone(),
            ledger: Arc::clone(&storage.ledger),
            runner: Arc::clone(&storage.runner),
            run_mode: storage.run_mode,
            live_config: Arc::clone(&storage.live_config),
            agreement: Arc::clone(&peers.agreement),
            chain: Arc::clone(&storage.chain),
            catalog: Arc::clone(&storage.catalog),
            buckets: Arc::clone(&storage.buckets),
            check_times: Arc::clone(&storage.check_times),
            access: Arc::clone(&storage.access),
            downloads: Arc::clone(&peers.downloads),
            versions: Arc::clone(&folders.versions),
            history: Arc::clone(&folders.history),
            log: Arc::clone(&folders.log),
            mounts: Arc::clone(&folders.mounts),
            wallets: Arc::clone(&folders.wallets),
            holders: Arc::clone(&replication.holders),
            cluster: Arc::clone(&replication.cluster),
            retention: Arc::clone(retention),
            reload_certificate: OnceLock::default(),
            oldest_pending: Mutex::default(),
        })
    }

    /// The free bytes on the disk of the root, and how long the node has been running.
    ///
    /// # Errors
    /// The kernel cannot say how much space is free.
    pub fn free_space(&self) -> Result<(u64, Duration)> {
        let space = rustix::fs::statvfs(self.root.path())
            .map_err(|e| Error::io(Kind::Root, "cannot see how much space is free", &e.into()))?;
        let uptime = self.runner.since().elapsed().unwrap_or_default();
        Ok((space.f_bavail.saturating_mul(space.f_frsize), uptime))
    }

    /// What is wrong with the description and the mount of a bucket, each with its remedy. A damaged description comes first.
    pub(super) fn flaws(&self, status: &api::BucketStatus) -> Result<Vec<Error>> {
        let name = &status.origin;
        let (conf, damage) = self.catalog.conf_or_known(name)?;
        let mut flaws = Vec::from_iter(damage);
        let mut add = |message: &str, remedy: &str| flaws.push(Error::new(Kind::Failed, message).hint(remedy));
        let mount = self.mounts.mount_hint(name);

        if let Some(import) = &status.importing {
            let encrypt = if status.locked.is_some() { " --encrypt" } else { "" };
            add("the import is unfinished", &format!("wizefs create {name}{encrypt} --from {}", pasted(&import.from)));
        }

        match self.ledger.bucket(&bucket_id(&conf)?)? {
            None => add("the ledger does not know this bucket", "restore the ledger that belongs to this root"),
            Some(known) if known.record.closed => {
                add(
                    "according to the ledger, it was deleted",
                    &format!("if you do not need its files: wizefs delete {name}"),
                );
            }
            Some(_) => {}
        }

        if status.locked == Some(true) && status.home.is_none() && self.buckets.has_unrecorded(name)? {
            add("its node was killed, and the last changes are recorded when it is mounted", &mount);
        }
        if let (api::MountState::Stale, Some(place)) = (status.state, &status.mountpoint) {
            add(&format!("there is a dead mount at {}, left by a node that was killed", place.display()), &mount);
        }
        if let Some(error) = self.buckets.cover_of(name) {
            add(&error.message, &error.hint.unwrap_or_default());
        }

        let open = self.buckets.open.lock().get(name).cloned();
        if let Some(trouble) = open.and_then(|bucket| bucket.fs_at_once()?.trouble()) {
            add(&trouble, "remove the cause; then unmount the bucket, and mount it again");
        }
        Ok(flaws)
    }
}

/// What keeps this machine from accepting writes, the most important first. `/readyz` asks this, so it reads no bucket's disk.
pub fn blockers(inspector: &Inspector) -> Vec<Problem> {
    let mut found = Vec::new();

    if let Some(why) = inspector.ledger.poisoned() {
        let message = format!("the ledger is damaged and accepts no changes: {why}");
        let remedy = format!("see the damage and its repair: {}", Action::VerifyLedger);
        found.push(Problem::new(Code::LEDGER_DAMAGED, "", message, remedy).offering([Action::VerifyLedger]));
    }
    if let Some(why) = inspector.ledger.failing() {
        found.push(Problem::new(
            Code::DISK_FAILING,
            "",
            format!("the disk holding the ledger fails: {why}"),
            CHECK_DISK,
        ));
    }

    found.extend(inspector.cluster.exclusion());

    let full = match inspector.ledger.space() {
        Space::Full => Some("the disk of the ledger is full"),
        Space::Reserve => Some("the disk of the ledger is almost full: you can only remove files"),
        Space::Ample if has_no_room(&inspector.root) => Some("the disk of the root folder is full"),
        Space::Ample => None,
    };
    if let Some(message) = full {
        found.push(Problem::new(Code::DISK_SPACE, "", message, "free some space").fatal());
    }

    for (bucket, message) in inspector.mounts.unanswered() {
        found.push(Problem::new(Code::BUCKET_HANGS, bucket, message, CHECK_DISK));
    }
    found
}

/// The ledger has a reserve, so it still works when no more files can be stored.
fn has_no_room(root: &Root) -> bool {
    /// With less free space than this, the disk counts as full.
    const ROOM: u64 = 64 << 10;

    // `root::problems` reports this error.
    let Ok(disk) = rustix::fs::statvfs(root.path()) else { return false };
    // Some blocks are reserved for the superuser.
    let blocks = if rustix::process::geteuid().is_root() { disk.f_bfree } else { disk.f_bavail };
    blocks.saturating_mul(disk.f_frsize) < ROOM
}

/// The problems of the core that `blockers` does not have.
pub fn inspect(inspector: &Inspector, status: &Status) -> Vec<Problem> {
    let mut found = root::problems::inspect(&inspector.root);
    let now_us = inspector.runner.now_us();

    // The cluster may know a better cause.
    if let Some(error) = inspector.chain.sealer.failure().filter(|_| status.node.problem.is_none()) {
        found.push(Problem::task_failed("sealer", "changes stay pending, because no block can be sealed", &error));
    }

    let head_us = inspector.ledger.tip().header.time_us;
    if Duration::from_micros(head_us.saturating_sub(now_us)) > MINUTE {
        let message = format!("the newest block is from the future: {}", timestamp(head_us));
        let remedy = "set the clock on each machine: sudo timedatectl set-ntp true. If it is right now, new blocks may keep that time until it has come";
        found.push(Problem::new(Code::CLOCK_WRONG, "", message, remedy));
    }

    found.extend(replaced_program(inspector.run_mode));
    found.extend(inspector.access.users.problems());
    found.extend(tokens::inspect(inspector, status));
    found.extend(certificate::inspect(inspector, now_us));
    found.extend(inspector.cluster.problems());
    match inspector.holders.inspect(status) {
        Ok(problems) => found.extend(problems),
        Err(error) => {
            found.push(Problem::unreadable("cluster", "cluster", "the state of the copies is unknown", &error))
        }
    }
    found.extend(buckets::inspect(inspector, status));
    found.extend(incidents::inspect(&inspector.root));

    if let Err(error) = wizefs_datadir::config::file::check(inspector.root.path()) {
        found.push(Problem::unreadable("node", "settings", "the node cannot start again", &error));
    }
    if let Err(error) = expect_keys(&inspector.wallets) {
        let remedy = "restore that file from your newest copy before the node stops, because it cannot start without it. \
            The offsite store has it too: wizefs --root DIR offsite rescue FILE --trial";
        found.push(Problem::new(Code::KEYS_DAMAGED, "", error.message, remedy));
    }
    if is_stuck(inspector, now_us) && status.node.problem.is_none() {
        let message = "changes have been pending for more than ten minutes, so they are neither final nor backed up";
        found.push(Problem::new(Code::CHAIN_STALLED, "", message, format!("see node.log; {CHECK_DISK}")));
    }
    found
}

/// Removing files frees no room while they are kept, so the remedy for a full disk must say what does.
pub fn name_deleted_bytes(lifecycle: &Lifecycle, found: &mut [Problem], status: &Status) {
    if !found.iter().any(|problem| problem.is(Code::DISK_SPACE)) {
        return;
    }
    let hints = status.buckets.iter().filter_map(|bucket| bucket.versions.as_ref()?.how_to_free(&bucket.origin));
    let has_deleted_buckets = lifecycle.deleted_buckets().is_ok_and(|deleted| !deleted.buckets.is_empty());
    let of_buckets = "deleted buckets take room until wizefs bucket erase; wizefs list --deleted shows them";
    for hint in hints.chain(has_deleted_buckets.then(|| of_buckets.to_owned())) {
        for problem in found.iter_mut().filter(|problem| problem.is(Code::DISK_SPACE)) {
            problem.remedy = format!("{}; {hint}", problem.remedy);
        }
    }
}

/// An upgrade does not restart the node, because that interrupts the programs in its mounts.
fn replaced_program(run_mode: RunMode) -> Option<Problem> {
    let program = std::fs::metadata("/proc/self/exe").ok()?;
    if program.nlink() > 0 || run_mode == RunMode::Command {
        return None;
    }

    let message = "wizefs was upgraded, but the node still runs the old program";
    let remedy =
        "restart it when nobody works in its folders: systemctl restart wizefs-node, or wizefs stop; wizefs node";
    Some(Problem::new(Code::RESTART_NEEDED, "", message, remedy))
}

/// Fail unless the root has the keys with which the node runs.
pub fn expect_keys(wallets: &Wallets) -> Result<()> {
    wizefs_storage::wallets::rotation::expect_saved(wallets)
}

/// Whether the oldest pending change does not move. A disk that hangs gives no error.
fn is_stuck(inspector: &Inspector, now_us: u64) -> bool {
    let pending = inspector.ledger.pending();
    let mut oldest = inspector.oldest_pending.lock();

    match *oldest {
        // The clock alone also jumps when a laptop wakes up.
        Some((first, seen_us, seen)) if first == pending.first && pending.count() > 0 => {
            age(now_us, seen_us) > 10 * MINUTE && seen.elapsed() > 10 * SECOND
        }
        _ => {
            *oldest = (pending.count() > 0).then(|| (pending.first, now_us, Instant::now()));
            false
        }
    }
}
