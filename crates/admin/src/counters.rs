//! Counters of a running node, for `/metrics`.

use crate::api::VerifySummary;
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, SystemTime};
use wizefs_fs::meter::Histogram;

/// Counters of a running node.
#[derive(Default)]
pub(crate) struct Counters {
    /// Replies by service, method and code, and how long they took.
    pub(crate) requests: Mutex<BTreeMap<Request, Arc<Histogram>>>,
    pub(crate) verified: Mutex<Verified>,
}

/// Requests that are counted together. There are few of them, because unknown methods share one name.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Request {
    pub(crate) service: &'static str,
    pub(crate) method: &'static str,
    pub(crate) code: u16,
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
pub(crate) struct Verified {
    pub(crate) runs: u64,
    pub(crate) ok: u64,
    pub(crate) damaged: u64,
    pub(crate) missing: u64,
    pub(crate) foreign: u64,
    pub(crate) pending: u64,
    pub(crate) bytes: u64,
    pub(crate) last: Option<SystemTime>,
}

impl Counters {
    /// Count a request that was answered.
    pub(crate) fn answered(&self, service: &'static str, method: &str, code: u16, took: Duration) {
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
