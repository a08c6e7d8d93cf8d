//! Starts and ends the background work of a node that serves.

use crate::Node;
use std::sync::Arc;
use tokio::task::JoinHandle;
use wizefs_admin::health::certificate::RELOADER;
use wizefs_admin::verify::{MOUNTER, scheduled};
use wizefs_api::error::Result;
use wizefs_audit::{shards, witnesses};
use wizefs_datadir::root::trial;
use wizefs_storage::files::first_snapshots::FIRST_SNAPSHOTS;
use wizefs_storage::history::mass_changes;
use wizefs_storage::history_mounts::HISTORY_MOUNTER;
use wizefs_storage::mounts::ending::MOUNT_WATCHER;
use wizefs_storage::mounts::own_path::OWN_PATH_WATCHER;
use wizefs_storage::versions::keeper::KEEPER;

/// Give each worker its service. The cluster adds its own. Returns those of a node that serves, in the order of their last rounds.
pub(crate) fn add_all(node: &Node) -> Vec<&'static str> {
    let runner = &node.runner;
    // These two start with the node and with TLS.
    runner.add(&KEEPER, &node.versions);
    runner.add(&RELOADER, &node.inspector);

    vec![
        runner.add(&witnesses::ASKER, &node.witnesses),
        runner.add(&shards::ANCHORER, &node.shards),
        runner.add(&wizefs_backup::SENDER, &node.offsite),
        runner.add(&wizefs_backup::CHECKER, &node.offsite),
        runner.add(&scheduled::CHECKER, &node.verifier),
        runner.add(&MOUNT_WATCHER, &node.mounts),
        runner.add(&MOUNTER, &node.verifier),
        runner.add(&OWN_PATH_WATCHER, &node.mounts),
        runner.add(&HISTORY_MOUNTER, &node.history_mounts),
        runner.add(&FIRST_SNAPSHOTS, &node.files),
        runner.add(&mass_changes::DETECTOR, &node.history),
        runner.add(&wizefs_interface::SAMPLER, &node.ui),
        runner.add(&wizefs_monitoring::INSPECTOR, &node.health),
        runner.add(&wizefs_monitoring::NOTIFIER, &node.health),
        runner.add(&wizefs_monitoring::HEARTBEAT, &node.health),
    ]
}

/// Start to carry mail. The task ends when the node stops.
pub fn spawn(node: &Arc<Node>) -> JoinHandle<()> {
    tokio::spawn(wizefs_mail::carry_mail(Arc::clone(&node.mail)))
}

/// A trial only looks after its mounts.
fn workers(node: &Node) -> impl Iterator<Item = &'static str> {
    let is_trial = trial::is_trial(node.root.path());
    let is_local = |name: &str| [MOUNT_WATCHER.name, MOUNTER.name, wizefs_interface::SAMPLER.name].contains(&name);
    node.serving_workers.iter().copied().filter(move |worker| !is_trial || is_local(worker))
}

pub fn start_workers(node: &Node) -> Result<()> {
    mass_changes::request_all(&node.history);
    // The charts begin with the start.
    node.runner.wake(wizefs_interface::SAMPLER.name);
    workers(node).try_for_each(|worker| node.runner.start(worker))
}

/// The last work of the workers, when the changes of a node that stops are sealed.
pub fn finish(node: &Node) {
    for worker in workers(node) {
        node.runner.finish(worker);
    }
}
