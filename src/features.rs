//! The list of features. Each has a folder with its state, logic, routes and task.
//!
//! A feature calls methods of [`Node`], and sees none of its locks. The core calls no feature.

pub(crate) mod dav;
pub(crate) mod export;
pub(crate) mod mail;
pub(crate) mod offsite;
pub(crate) mod shards;
pub(crate) mod sites;
pub(crate) mod tokens;
pub(crate) mod ui;
pub(crate) mod values;
pub(crate) mod witnesses;

use crate::http::blocking;
use crate::http::openapi::Routes;
use crate::node::Node;
use crate::root::Root;
use std::sync::Arc;
use std::time::Duration;
use tokio::task::JoinHandle;

/// How often a node looks whether a witness or an anchor is due.
const TICK: Duration = Duration::from_secs(5);

/// What the features of one node keep in memory.
pub(crate) struct Features {
    dav: dav::State,
    export: export::State,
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
        Features {
            dav: dav::State::new(),
            export: export::State::default(),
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

/// Start the tasks of the features. They end when the node stops.
pub(crate) fn spawn(node: &Arc<Node>) -> Vec<JoinHandle<()>> {
    vec![
        tokio::spawn(mail::carry_mail(Arc::clone(node))),
        tokio::spawn(ui::sample_until_stopped(Arc::clone(node))),
        tokio::spawn(confirm_until_stopped(Arc::clone(node))),
        tokio::spawn(offsite::send_until_stopped(Arc::clone(node))),
    ]
}

/// Have the witnesses and the main chain confirm the log when that is due, until the node stops. Neither waits for the other.
async fn confirm_until_stopped(node: Arc<Node>) {
    let mut stopping = node.stopping();
    while tokio::time::timeout(TICK, stopping.wait_for(|is_stopping| *is_stopping)).await.is_err() {
        let (witnessed, shard) = (Arc::clone(&node), Arc::clone(&node));
        let asked = blocking(move || witnesses::Witnesses::of(&witnessed).due_round());
        let (asked, anchored) = tokio::join!(asked, blocking(move || shards::Shards::of(&shard).due_round()));
        if let Err(error) = asked.and(anchored) {
            // `status` reports this too, and it would fill the log.
            tracing::debug!(%error, "the log is not confirmed");
        }
    }
}

/// The last work of the features, when the changes of a node that stops are sealed.
pub(crate) fn finish(node: &Node) {
    witnesses::Witnesses::of(node).last_round();
    shards::Shards::of(node).last_round();
    offsite::Offsite::of(node).last_round();
}
