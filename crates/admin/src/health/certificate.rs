//! Reloads the TLS certificate, and warns before it expires.

use crate::clock::{DAY, timestamp};
use crate::error::Result;
use crate::node::Node;
use crate::problem::{Code, Problem};
use crate::runner::{Pace, Worker, only_if};
use std::time::Duration;

const INTERVAL: Duration = Duration::from_secs(5);
/// A certificate is a problem from this long before it expires.
const RENEW_BEFORE: Duration = DAY.saturating_mul(14);

pub(crate) type Reload = Box<dyn Fn(&Node) -> Result<()> + Send + Sync>;

pub(in crate::node) static RELOADER: Worker<Node> = Worker {
    name: "certificate",
    pace: Pace::every(INTERVAL),
    backoff: |_| INTERVAL..=INTERVAL,
    due: |node, _| Ok(only_if(node.health.reload_certificate.get().is_some())),
    run: |node, _| node.health.reload_certificate.get().map_or(Ok(()), |reload| reload(node)),
    problem: |_, error| Problem::task_failed("certificate", "the node keeps its old TLS certificate", error),
    finish: None,
};

/// Call `reload` now, and then regularly.
pub(crate) fn watch(node: &Node, reload: Reload) -> Result<()> {
    node.health.reload_certificate.get_or_init(|| reload)(node)?;
    node.runner.start(&RELOADER)
}

pub(super) fn inspect(node: &Node, now_us: u64) -> Option<Problem> {
    let expires_us = node.listeners().certificate_expires_us?;
    if Duration::from_micros(expires_us.saturating_sub(now_us)) > RENEW_BEFORE {
        return None;
    }

    let has_expired = expires_us < now_us;
    let verb = if has_expired { "expired" } else { "expires" };
    let message = format!("the TLS certificate {verb} at {}", timestamp(expires_us));
    let remedy =
        format!("replace cert.pem and key.pem in {}; the node reloads them", node.root.path().join("tls").display());
    Some(Problem { level: has_expired.into(), ..Problem::new(Code::CERTIFICATE_EXPIRES, "", message, remedy) })
}
