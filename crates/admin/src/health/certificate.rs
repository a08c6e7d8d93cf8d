//! Reloads the TLS certificate, and warns before it expires.

use super::Inspector;
use std::time::Duration;
use wizefs_api::clock::{DAY, timestamp};
use wizefs_api::error::Result;
use wizefs_api::problem::{Code, Problem};
use wizefs_runner::{Pace, Worker, only_if};

const INTERVAL: Duration = Duration::from_secs(5);
/// A certificate is a problem from this long before it expires.
const RENEW_BEFORE: Duration = DAY.saturating_mul(14);

pub type Reload = Box<dyn Fn() -> Result<()> + Send + Sync>;

pub static RELOADER: Worker<Inspector> = Worker {
    name: "certificate",
    pace: Pace::every(INTERVAL),
    backoff: |_| INTERVAL..=INTERVAL,
    due: |inspector, _| Ok(only_if(inspector.reload_certificate.get().is_some())),
    run: |inspector, _| inspector.reload_certificate.get().map_or(Ok(()), |reload| reload()),
    problem: |_, error| Problem::task_failed("certificate", "the node keeps its old TLS certificate", error),
    finish: None,
};

/// Call `reload` now, and then regularly.
pub fn watch(inspector: &Inspector, reload: Reload) -> Result<()> {
    inspector.reload_certificate.get_or_init(|| reload)()?;
    inspector.runner.start(RELOADER.name)
}

pub(super) fn inspect(inspector: &Inspector, now_us: u64) -> Option<Problem> {
    let expires_us = inspector.live_config.listeners().certificate_expires_us?;
    if Duration::from_micros(expires_us.saturating_sub(now_us)) > RENEW_BEFORE {
        return None;
    }

    let has_expired = expires_us < now_us;
    let verb = if has_expired { "expired" } else { "expires" };
    let message = format!("the TLS certificate {verb} at {}", timestamp(expires_us));
    let remedy = format!(
        "replace cert.pem and key.pem in {}; the node reloads them",
        inspector.root.path().join("tls").display()
    );
    Some(Problem { level: has_expired.into(), ..Problem::new(Code::CERTIFICATE_EXPIRES, "", message, remedy) })
}
