//! The list of features. Each has a folder with its state, logic, routes and task.
//!
//! A feature calls methods of [`Node`], and sees none of its locks. The core calls no feature.

pub(crate) mod dav;
pub(crate) mod evidence;
pub(crate) mod export;
pub(crate) mod health;
pub(crate) mod mail;
pub(crate) mod offsite;
pub(crate) mod shards;
pub(crate) mod sites;
pub(crate) mod tokens;
pub(crate) mod ui;
pub(crate) mod values;
pub(crate) mod witnesses;

use crate::api::Status;
use crate::error::Result;
use crate::http::openapi::Routes;
use crate::node::Node;
use crate::node::health::mass_changes;
use crate::problem::Problem;
use crate::root::{Root, trial};
use crate::runner::Worker;
use crate::verify::scheduled;
use std::sync::Arc;
use tokio::task::JoinHandle;

/// The workers of a node that serves, in the order of their last rounds.
static WORKERS: [&Worker<Node>; 15] = [
    &witnesses::ASKER,
    &shards::ANCHORER,
    &offsite::SENDER,
    &offsite::CHECKER,
    &scheduled::CHECKER,
    &crate::node::MOUNT_WATCHER,
    &crate::verify::MOUNTER,
    &crate::node::OWN_PATH_WATCHER,
    &crate::node::HISTORY_MOUNTER,
    &crate::node::snapshots::FIRST_SNAPSHOTS,
    &mass_changes::DETECTOR,
    &ui::SAMPLER,
    &health::INSPECTOR,
    &health::NOTIFIER,
    &health::HEARTBEAT,
];

/// What the features of one node keep in memory.
pub(crate) struct Features {
    dav: dav::State,
    export: export::State,
    health: health::State,
    mail: mail::State,
    offsite: offsite::State,
    shards: shards::State,
    sites: sites::State,
    ui: ui::State,
    values: values::State,
    witnesses: witnesses::State,
}

impl Features {
    /// Remove what a crash left, and start with empty states.
    pub(crate) fn open(root: &Root) -> Features {
        sites::sweep(root);
        offsite::sweep(root);
        Features {
            dav: dav::State::new(),
            export: export::State::default(),
            health: health::State::open(root),
            mail: mail::State::default(),
            offsite: offsite::State::default(),
            shards: shards::State::default(),
            sites: sites::State::default(),
            ui: ui::State::default(),
            values: values::State::default(),
            witnesses: witnesses::State::default(),
        }
    }
}

/// The routes of the features on the main address.
pub(crate) fn routes() -> Routes {
    let others = [
        export::routes(),
        health::routes(),
        offsite::routes(),
        shards::routes(),
        sites::routes(),
        tokens::routes(),
        ui::routes(),
        values::routes(),
        witnesses::routes(),
    ];
    others.into_iter().fold(mail::routes(), Routes::merge)
}

/// Start to carry mail. The task ends when the node stops.
pub(crate) fn spawn(node: &Arc<Node>) -> JoinHandle<()> {
    tokio::spawn(mail::carry_mail(Arc::clone(node)))
}

/// A trial only looks after its mounts.
fn workers(node: &Node) -> impl Iterator<Item = &'static Worker<Node>> {
    let is_trial = trial::is_trial(node.root().path());
    let is_local =
        |name: &str| [crate::node::MOUNT_WATCHER.name, crate::verify::MOUNTER.name, ui::SAMPLER.name].contains(&name);
    WORKERS.into_iter().filter(move |worker| !is_trial || is_local(worker.name))
}

pub(crate) fn start_workers(node: &Node) -> Result<()> {
    mass_changes::request_all(node);
    // The charts begin with the start.
    node.runner().wake(&ui::SAMPLER);
    workers(node).try_for_each(|worker| node.runner().start(worker))
}

/// The last work of the features, when the changes of a node that stops are sealed.
pub(crate) fn finish(node: &Node) {
    for worker in workers(node) {
        node.runner().finish(worker, node);
    }
}

/// Add the features to a status, and return their problems.
fn inspect(node: &Node, status: &mut Status) -> Vec<Problem> {
    let results = [
        ("witness", "no witness is asked", witnesses::Witnesses::of(node).inspect(status)),
        ("shard", "nothing is anchored", shards::Shards::of(node).inspect(status)),
        ("offsite", "nothing is sent offsite", offsite::Offsite::of(node).inspect(status)),
    ];

    let mut found = mail::Mail::of(node).problems();
    for (area, consequence, result) in results {
        match result {
            Ok(problems) => found.extend(problems),
            Err(error) => {
                let problem = Problem::unreadable(area, area, consequence, &error);
                status.node.problem.get_or_insert(problem.message.clone());
                found.push(problem);
            }
        }
    }
    found
}
