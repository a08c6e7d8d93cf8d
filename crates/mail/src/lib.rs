//! Contacts, conversations and boxes, as files in two ordinary buckets.
//!
//! The files are the only state. Each step is final before the next one begins, and does no harm if it is repeated. So a killed node
//! loses and doubles nothing.
//!
//! A letter travels in three steps:
//!
//! 1. `send` seals it into `messages/.outbox`, and then stores its note.
//! 2. `outbox` posts it to the recipient's box, stores the postmark, and then removes it from the outbox.
//! 3. `receive` stores the files, the note and a receipt. Only then is the letter deleted from the box.
//!
//! The box and the recipient know a repeated letter by its id. Note and files are one sealed file, so that they arrive and are
//! taken back together.

mod attachments;
mod box_client;
mod boxes;
mod calls;
mod contacts;
mod conversation;
mod courier;
pub(crate) mod format;
mod host;
mod identity;
mod outbox;
mod parts;
mod public_routes;
mod receive;
mod roles;
mod routes;
mod send;
mod store;

pub(crate) use contacts::PASSPHRASE;
pub(super) use courier::carry_mail;
pub(crate) use public_routes::{is_public, serve_public};
pub(super) use routes::routes;

use crate::node::Node;
use parking_lot::Mutex;
use std::collections::BTreeMap;
use tokio::sync::{Notify, watch};

/// What the node keeps in memory about mail. The locks are taken in this order, and before all others of the node.
#[derive(Default)]
pub(super) struct State {
    /// One message is sealed at a time, so that the outbox has them in order.
    sealing: Mutex<()>,
    /// The same for the steps of calls, which must not wait for a large file.
    calling: Mutex<()>,
    /// One change of contacts or conversations at a time. Nobody waits for the network or for a large file with it.
    turn: Mutex<()>,
    /// One change of the keys or the card at a time.
    identity: Mutex<()>,
    host: host::Host,
    /// One bucket gets its role at a time.
    creating: Mutex<()>,
    errands: Mutex<BTreeMap<courier::Errand, courier::Attempts>>,
    /// Why the errands are unknown, or old letters stay in their boxes.
    planning_error: Mutex<Option<crate::error::Error>>,
    /// When strangers were removed, by address. What they wrote before that is deleted from the box too.
    dismissed: Mutex<BTreeMap<String, jiff::Timestamp>>,
    /// Changes when a contact is added or removed.
    contacts_changed: watch::Sender<()>,
    /// Wakes the courier.
    work: Notify,
}

/// The mail of a node.
pub(crate) struct Mail<'a> {
    node: &'a Node,
    state: &'a State,
}

impl<'a> Mail<'a> {
    pub(crate) fn of(node: &'a Node) -> Mail<'a> {
        Mail { node, state: &node.features().mail }
    }

    /// Report a change in a conversation to watchers and to the courier.
    fn mail_changed(&self, who: &str, id: Option<&str>) {
        self.node.report_message(who, id);
        self.state.work.notify_one();
    }
}
