//! The list of features. Each has a folder with its state, logic, routes and task.
//!
//! A feature calls methods of [`Node`], and sees none of its locks. The core calls no feature.

pub(crate) mod dav;
pub(crate) mod export;
pub(crate) mod mail;
pub(crate) mod sites;
pub(crate) mod tokens;
pub(crate) mod ui;
pub(crate) mod values;
pub(crate) mod witnesses;

use crate::http::openapi::Routes;
use crate::node::Node;
use crate::root::Root;
use std::sync::Arc;
use tokio::task::JoinHandle;

/// What the features of one node keep in memory.
pub(crate) struct Features {
    dav: dav::State,
    export: export::State,
    mail: mail::State,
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
            ui: ui::State::default(),
            values: values::State::default(),
            witnesses: witnesses::State::default(),
        }
    }
}

/// The routes of the features on the main address.
pub(crate) fn routes() -> Routes {
    let others =
        [export::routes(), sites::routes(), tokens::routes(), ui::routes(), values::routes(), witnesses::routes()];
    others.into_iter().fold(mail::routes(), Routes::merge)
}

/// Start the tasks of the features. They end when the node stops.
pub(crate) fn spawn(node: &Arc<Node>) -> Vec<JoinHandle<()>> {
    vec![
        tokio::spawn(mail::carry_mail(Arc::clone(node))),
        tokio::spawn(ui::sample_until_stopped(Arc::clone(node))),
        tokio::spawn(witnesses::ask_until_stopped(Arc::clone(node))),
    ]
}

/// The last work of the features, when the changes of a node that stops are sealed.
pub(crate) fn finish(node: &Node) {
    witnesses::Witnesses::of(node).last_round();
}
