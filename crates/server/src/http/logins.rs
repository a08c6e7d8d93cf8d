//! Where a request comes from: whether through a proxy, and what is logged if its token is refused.

use super::remote::Remote;
use axum::http::{Request, Version, header};
use parking_lot::Mutex;
use std::sync::Arc;
use std::time::Instant;
use wizefs_api::clock::MINUTE;

const PROXY_FIELDS: [&str; 6] =
    ["x-forwarded-for", "x-real-ip", "forwarded", "x-forwarded-host", "x-forwarded-proto", "via"];
/// A client that guesses must not fill the disk.
const LINES_PER_MINUTE: u32 = 60;

/// Whether a proxy has passed the request on. A bare `proxy_pass` of nginx adds no field, but speaks HTTP/1.0 and closes.
pub(super) fn is_proxied<B>(request: &Request<B>) -> bool {
    let headers = request.headers();
    let closes = headers.get(header::CONNECTION).is_some_and(|field| field == "close");
    closes && request.version() == Version::HTTP_10 || PROXY_FIELDS.iter().any(|name| headers.contains_key(*name))
}

/// When the current minute began, and the number of failures in it.
#[derive(Debug, Default)]
pub(super) struct FailedLogins(Mutex<Option<(Instant, u32)>>);

impl FailedLogins {
    pub(super) fn log<B>(&self, request: &Request<B>, reason: &str) {
        let mut minute = self.0.lock();
        minute.take_if(|(begun, _)| begun.elapsed() > MINUTE);
        let (_, count) = minute.get_or_insert_with(|| (Instant::now(), 0));
        *count = count.saturating_add(1);
        if *count > LINES_PER_MINUTE {
            return;
        }

        let client = request.extensions().get::<Arc<Remote>>().map(|remote| remote.address().to_string());
        // A proxy appends its own client to what that client has claimed.
        let forwarded =
            request.headers().get("x-forwarded-for").and_then(|field| field.to_str().ok()?.rsplit(',').next());
        let forwarded_for = forwarded.map(str::trim).filter(|address| address.parse::<std::net::IpAddr>().is_ok());
        tracing::warn!(client, forwarded_for, reason, "failed login");

        if *count == LINES_PER_MINUTE {
            tracing::warn!("further failed logins of this minute are not logged");
        }
    }
}
