//! The web interface: its files, and what it needs from the node besides the routes of the commands.

mod archive;
pub(crate) mod assets;
mod doctor;
mod folder_picker;
mod join;
mod labels;
mod relay;
mod rescue;
mod routes;
mod samples;

pub(crate) use rescue::failure_of;
pub(super) use routes::routes;
pub(super) use samples::SAMPLER;

use crate::http::offers::Offers;
use crate::node::Node;

#[derive(Default)]
pub(crate) struct State {
    samples: samples::State,
    archives: Offers<archive::Selection>,
    rehearsing: parking_lot::Mutex<()>,
}

/// The interface of a node.
pub(crate) struct Ui<'a> {
    node: &'a Node,
    state: &'a State,
}

impl<'a> Ui<'a> {
    pub(crate) fn of(node: &'a Node) -> Ui<'a> {
        Ui { node, state: &node.features().ui }
    }
}
