//! Fetches the owner's address while all is well. A service that misses these requests knows that something is wrong, even if the
//! machine is dead.

use super::Health;
use crate::clock::{MINUTE, SECOND, age};
use crate::error::{Error, Kind, Result};
use crate::node::Node;
use crate::problem::Action;
use crate::problem::{Code, Problem};
use crate::runner::{ONLY, Pace, Worker, only_if, postponed};
use crate::web::{WebClient, web_url};
use std::time::Duration;

const TIMEOUT: Duration = Duration::from_secs(15);

pub(in crate::features) static HEARTBEAT: Worker<Node> = Worker {
    name: "heartbeat",
    pace: Pace::every(SECOND),
    backoff: |_| 10 * SECOND..=5 * MINUTE,
    due: |node, now_us| Health::of(node).is_heartbeat_due(now_us).map(only_if),
    run: |node, _| Health::of(node).beat_if_well(),
    problem: |_, error| {
        let test = Action::TestAlerts { heartbeat: true };
        let remedy = format!("check the address and the network, and try it: {test}");
        Problem::new(Code::HEARTBEAT_FAILED, "", format!("the heartbeat is not delivered: {error}"), remedy)
            .offering([test])
    },
    finish: None,
};

impl Health<'_> {
    fn is_heartbeat_due(&self, now_us: u64) -> Result<bool> {
        let settings = self.settings()?;
        let last_us = self.node.runner().last_success(&HEARTBEAT, ONLY).unwrap_or(0);
        Ok(settings.heartbeat.is_some() && age(now_us, last_us) >= settings.heartbeat_every * SECOND)
    }

    fn beat_if_well(&self) -> Result<()> {
        // The book is cheap to read. But only a new inspection shows that the node itself does not hang.
        let is_well = || self.state.kept.lock().book.is_well();
        if !is_well() {
            return Err(postponed());
        }
        self.list();
        if is_well() { self.beat() } else { Err(postponed()) }
    }

    pub(super) fn test_heartbeat(&self) -> Result<()> {
        self.beat()?;
        self.node.runner().report(&HEARTBEAT, ONLY, Ok(()));
        Ok(())
    }

    /// No error has the path of the address, because that is its secret.
    fn beat(&self) -> Result<()> {
        let Some(url) = self.settings()?.heartbeat.as_deref().and_then(web_url) else {
            return Err(Error::new(Kind::Refused, "no address is set").hint("wizefs heartbeat --help has examples"));
        };
        let failed = |why: &str| Error::new(Kind::Failed, format!("{} {why}", url.authority()));
        let web = WebClient::proxied(&url, TIMEOUT)?;
        let mut stopping = self.node.stopping();

        let status = web.block_on(async {
            tokio::select! {
                reply = web.get(&url) => reply.map(|reply| reply.status()).map_err(|error| web.unreachable(&url, &error)),
                () = tokio::time::sleep(TIMEOUT) => Err(failed("does not answer in time")),
                _ = stopping.wait_for(|is_stopping| *is_stopping) => Err(postponed()),
            }
        })?;
        if status.is_success() { Ok(()) } else { Err(failed(&format!("answers with the status {status}"))) }
    }
}
