//! Counters of a running node, for `/metrics`.

use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, SystemTime};
use wizefs_api::VerifySummary;
use wizefs_fs::meter::Histogram;

/// Counters of a running node.
#[derive(Default)]
pub struct Counters {
    /// Replies by service, method and code, and how long they took.
    pub requests: Mutex<BTreeMap<Request, Arc<Histogram>>>,
    pub verified: Mutex<Verified>,
}

/// Requests that are counted together. There are few of them, because unknown methods share one name.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Request {
    pub service: &'static str,
    pub method: &'static str,
    pub code: u16,
}

/// Methods of HTTP and calls of gRPC that are counted by name.
const METHODS: [&str; 15] = [
    "GET",
    "HEAD",
    "POST",
    "PUT",
    "DELETE",
    "PROPFIND",
    "Create",
    "Delete",
    "Mount",
    "Unmount",
    "Put",
    "Get",
    "Remove",
    "PutStream",
    "GetStream",
];

/// What all runs of `verify` have found together.
#[derive(Debug, Default, Clone, Copy)]
pub struct Verified {
    pub runs: u64,
    pub ok: u64,
    pub damaged: u64,
    pub missing: u64,
    pub foreign: u64,
    pub pending: u64,
    pub bytes: u64,
    pub last: Option<SystemTime>,
}

impl Counters {
    /// Count a request that was answered.
    pub fn answered(&self, service: &'static str, method: &str, code: u16, took: Duration) {
        let method = METHODS.into_iter().find(|known| *known == method).unwrap_or("other");
        let request = Request { service, method, code };
        let histogram = Arc::clone(self.requests.lock().entry(request).or_default());
        histogram.observe(took);
    }

    /// Count a finished run of `verify`.
    pub(crate) fn verified(&self, found: &VerifySummary) {
        let mut all = self.verified.lock();
        all.runs += 1;
        all.ok += found.ok;
        all.damaged += found.damaged;
        all.missing += found.missing;
        all.foreign += found.foreign;
        all.pending += found.pending;
        all.bytes += found.bytes;
        all.last = Some(SystemTime::now());
    }
}
