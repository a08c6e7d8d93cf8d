//! Fetches the owner's address while all is well. A service that misses these requests knows that something is wrong, even if the
//! machine is dead.

use crate::Health;
use std::time::Duration;
use wizefs_api::clock::{MINUTE, SECOND, age};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::problem::{Action, Code, Problem};
use wizefs_runner::{ONLY, Pace, Worker, only_if, postponed};
use wizefs_web::{WebClient, web_url};

const TIMEOUT: Duration = Duration::from_secs(15);

pub static HEARTBEAT: Worker<Health> = Worker {
    name: "heartbeat",
    pace: Pace::every(SECOND),
    backoff: |_| 10 * SECOND..=5 * MINUTE,
    due: |health, now_us| health.is_heartbeat_due(now_us).map(only_if),
    run: |health, _| health.beat_if_well(),
    problem: |_, error| {
        let test = Action::TestAlerts { heartbeat: true };
        let remedy = format!("check the address and the network, and try it: {test}");
        Problem::new(Code::HEARTBEAT_FAILED, "", format!("the heartbeat is not delivered: {error}"), remedy)
            .offering([test])
    },
    finish: None,
};

impl Health {
    fn is_heartbeat_due(&self, now_us: u64) -> Result<bool> {
        let settings = self.settings()?;
        let last_us = self.runner.last_success(HEARTBEAT.name, ONLY).unwrap_or(0);
        Ok(settings.heartbeat.is_some() && age(now_us, last_us) >= settings.heartbeat_every * SECOND)
    }

    fn beat_if_well(&self) -> Result<()> {
        // The book is cheap to read. But only a new inspection shows that the node itself does not hang.
        let is_well = || self.kept.lock().book.is_well();
        if !is_well() {
            return Err(postponed());
        }
        self.list();
        if is_well() { self.beat() } else { Err(postponed()) }
    }

    pub fn test_heartbeat(&self) -> Result<()> {
        self.beat()?;
        self.runner.report(HEARTBEAT.name, ONLY, Ok(()));
        Ok(())
    }

    /// No error has the path of the address, because that is its secret.
    fn beat(&self) -> Result<()> {
        let Some(url) = self.settings()?.heartbeat.as_deref().and_then(web_url) else {
            return Err(Error::new(Kind::Refused, "no address is set").hint("wizefs heartbeat --help has examples"));
        };
        let failed = |why: &str| Error::new(Kind::Failed, format!("{} {why}", url.authority()));
        let web = WebClient::proxied(&url, TIMEOUT)?;
        let mut stopping = self.runner.stopping();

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
