//! Finds the problems of the core: the ledger, the disks, the buckets and the cluster.

mod backings;
mod buckets;
pub(crate) mod certificate;
pub(crate) mod check_times;
pub(crate) mod incidents;
pub(crate) mod mass_changes;
mod tokens;

pub(crate) use backings::has_backing;
pub(super) use backings::inspect_identity;
pub(crate) use buckets::differing_files;

use super::cluster::Cluster;
use super::copies::Copies;
use super::{Node, Role};
use crate::api::Status;
use crate::clock::{MINUTE, SECOND, age, timestamp};
use crate::error::Result;
use crate::name::BucketName;
use crate::problem::Action;
use crate::problem::{Code, Problem};
use crate::root;
use parking_lot::Mutex;
use std::os::unix::fs::MetadataExt;
use std::sync::OnceLock;
use std::sync::atomic::AtomicU64;
use std::time::{Duration, Instant};
use wizefs_ledger::Space;

const CHECK_DISK: &str = "dmesg may show what is wrong with the disk. The node continues by itself when it works again";

#[derive(Default)]
pub(super) struct State {
    probes: backings::Probes,
    reload_certificate: OnceLock<certificate::Reload>,
    /// Held while a file about mass changes is read and written.
    mass_changes: Mutex<()>,
    /// The size of the log when all buckets were last queued for a look at mass changes.
    requested_size: AtomicU64,
    /// Held while the time of a check is written.
    check_times: Mutex<()>,
    /// Held while the file of incidents is read and written.
    incidents: Mutex<()>,
    /// The number of the oldest pending transaction, and when it was first seen: by the clock, and as an instant.
    oldest_pending: Mutex<Option<(u64, u64, Instant)>>,
}

/// What keeps this machine from accepting writes, the most important first. `/readyz` asks this, so it reads no bucket's disk.
pub(crate) fn blockers(node: &Node) -> Vec<Problem> {
    let mut found = Vec::new();

    if let Some(why) = node.ledger.poisoned() {
        let message = format!("the ledger is damaged and accepts no changes: {why}");
        let remedy = format!("see the damage and its repair: {}", Action::VerifyLedger);
        found.push(Problem::new(Code::LEDGER_DAMAGED, "", message, remedy).offering([Action::VerifyLedger]));
    }
    if let Some(why) = node.ledger.failing() {
        found.push(Problem::new(
            Code::DISK_FAILING,
            "",
            format!("the disk holding the ledger fails: {why}"),
            CHECK_DISK,
        ));
    }

    found.extend(Cluster::of(node).exclusion());

    let full = match node.ledger.space() {
        Space::Full => Some("the disk of the ledger is full"),
        Space::Reserve => Some("the disk of the ledger is almost full: you can only remove files"),
        Space::Ample if has_no_room(node) => Some("the disk of the root folder is full"),
        Space::Ample => None,
    };
    if let Some(message) = full {
        found.push(Problem::new(Code::DISK_SPACE, "", message, "free some space").fatal());
    }

    for (bucket, message) in node.unanswered() {
        found.push(Problem::new(Code::BUCKET_HANGS, bucket, message, CHECK_DISK));
    }
    found
}

/// Whether the disk of a bucket is known not to answer. Work on all buckets leaves that one out.
pub(crate) fn is_hanging(node: &Node, name: &BucketName) -> bool {
    node.health.probes.is_hanging(name)
}

/// Ask the disk of a bucket something that it answers at once, unless it hangs. `None` then, and it is known to hang.
pub(crate) fn ask_disk<T: Send + 'static>(
    node: &Node,
    name: &BucketName,
    question: impl FnOnce() -> T + Send + 'static,
) -> Result<Option<T>> {
    node.health.probes.ask(name, question)
}

/// The ledger has a reserve, so it still works when no more files can be stored.
fn has_no_room(node: &Node) -> bool {
    /// With less free space than this, the disk counts as full.
    const ROOM: u64 = 64 << 10;

    // `root::problems` reports this error.
    let Ok(disk) = rustix::fs::statvfs(node.root.path()) else { return false };
    // Some blocks are reserved for the superuser.
    let blocks = if rustix::process::geteuid().is_root() { disk.f_bfree } else { disk.f_bavail };
    blocks.saturating_mul(disk.f_frsize) < ROOM
}

/// The problems of the core that `blockers` does not have.
pub(crate) fn inspect(node: &Node, status: &Status) -> Vec<Problem> {
    let mut found = root::problems::inspect(&node.root);
    let now_us = node.runner.now_us();

    // The cluster may know a better cause.
    if let Some(error) = node.sealer.failure().filter(|_| status.node.problem.is_none()) {
        found.push(Problem::task_failed("sealer", "changes stay pending, because no block can be sealed", &error));
    }

    let head_us = node.ledger.tip().header.time_us;
    if Duration::from_micros(head_us.saturating_sub(now_us)) > MINUTE {
        let message = format!("the newest block is from the future: {}", timestamp(head_us));
        let remedy = "set the clock on each machine: sudo timedatectl set-ntp true. If it is right now, new blocks may keep that time until it has come";
        found.push(Problem::new(Code::CLOCK_WRONG, "", message, remedy));
    }

    found.extend(replaced_program(node));
    found.extend(node.users.problems());
    found.extend(tokens::inspect(node, status));
    found.extend(certificate::inspect(node, now_us));
    found.extend(Cluster::of(node).problems());
    match Copies::of(node).inspect(status) {
        Ok(problems) => found.extend(problems),
        Err(error) => {
            found.push(Problem::unreadable("cluster", "cluster", "the state of the copies is unknown", &error))
        }
    }
    found.extend(buckets::inspect(node, status));
    found.extend(incidents::inspect(node));

    if let Err(error) = crate::config::file::check(node.root.path()) {
        found.push(Problem::unreadable("node", "settings", "the node cannot start again", &error));
    }
    if let Err(error) = expect_keys(node) {
        let remedy = "restore that file from your newest copy before the node stops, because it cannot start without it. \
            The offsite store has it too: wizefs --root DIR offsite rescue FILE --trial";
        found.push(Problem::new(Code::KEYS_DAMAGED, "", error.message, remedy));
    }
    if is_stuck(node, now_us) && status.node.problem.is_none() {
        let message = "changes have been pending for more than ten minutes, so they are neither final nor backed up";
        found.push(Problem::new(Code::CHAIN_STALLED, "", message, format!("see node.log; {CHECK_DISK}")));
    }
    found
}

/// Removing files frees no room while they are kept, so the remedy for a full disk must say what does.
pub(crate) fn name_deleted_bytes(node: &Node, found: &mut [Problem], status: &Status) {
    if !found.iter().any(|problem| problem.is(Code::DISK_SPACE)) {
        return;
    }
    let hints = status.buckets.iter().filter_map(|bucket| bucket.versions.as_ref()?.how_to_free(&bucket.origin));
    let has_deleted_buckets = node.deleted_buckets().is_ok_and(|deleted| !deleted.buckets.is_empty());
    let of_buckets = "deleted buckets take room until wizefs bucket erase; wizefs list --deleted shows them";
    for hint in hints.chain(has_deleted_buckets.then(|| of_buckets.to_owned())) {
        for problem in found.iter_mut().filter(|problem| problem.is(Code::DISK_SPACE)) {
            problem.remedy = format!("{}; {hint}", problem.remedy);
        }
    }
}

/// An upgrade does not restart the node, because that interrupts the programs in its mounts.
fn replaced_program(node: &Node) -> Option<Problem> {
    let program = std::fs::metadata("/proc/self/exe").ok()?;
    if program.nlink() > 0 || node.role == Role::Command {
        return None;
    }

    let message = "wizefs was upgraded, but the node still runs the old program";
    let remedy =
        "restart it when nobody works in its folders: systemctl restart wizefs-node, or wizefs stop; wizefs node";
    Some(Problem::new(Code::RESTART_NEEDED, "", message, remedy))
}

/// Fail unless the root has the keys with which the node runs.
pub(crate) fn expect_keys(node: &Node) -> Result<()> {
    super::keys::expect_saved(node)
}

/// Whether the oldest pending change does not move. A disk that hangs gives no error.
fn is_stuck(node: &Node, now_us: u64) -> bool {
    let pending = node.ledger.pending();
    let mut oldest = node.health.oldest_pending.lock();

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
