//! Tells the user why a command waits for a running node, once that takes unusually long.

use super::{Client, Transport, decode, request};
use crate::terminal::Terminal;
use axum::body::Body;
use axum::http::Method;
use http_body_util::BodyExt;
use rustix::process::Pid;
use std::future::pending;
use std::sync::OnceLock;
use std::time::Duration;
use wizefs_api::Status;
use wizefs_api::quantity::count;
use wizefs_api::warning::Warning;

/// How often to check whether the process of the node is stopped.
const LOOK: Duration = Duration::from_secs(2);
/// If a reply takes longer than this, the node is asked what it is doing.
const PATIENCE: Duration = Duration::from_secs(5);

static OUT: OnceLock<Terminal> = OnceLock::new();

/// Set where to print the warnings of replies, and why a command waits.
pub(crate) fn say_on(out: Terminal) {
    OUT.get_or_init(|| out);
}

/// Show the warnings of a reply.
pub(super) fn hear(warnings: Vec<Warning>) {
    OUT.get().inspect(|out| out.hear(warnings));
}

impl Client {
    /// Print a message if a signal has stopped the process of the node, because it does not answer then. Never returns.
    pub(super) async fn notice_stopped(&self) -> ! {
        let (Some(out), Some(pid)) = (OUT.get(), self.node) else { pending::<!>().await };
        loop {
            tokio::time::sleep(LOOK).await;
            if is_stopped(pid) {
                let pid = pid.as_raw_nonzero();
                out.note(&format!("waiting for the node (pid {pid}), which a signal has stopped"));
                out.hint(&format!("kill -CONT {pid} lets it continue"));
                pending::<!>().await;
            }
        }
    }

    /// Wait for a reply, and say so if that takes long because the node hashes files.
    pub(super) async fn noticing_hashes<T>(&self, reply: impl Future<Output = T>) -> T {
        tokio::select! {
            reply = reply => reply,
            never = self.notice_hashing() => never,
        }
    }

    async fn notice_hashing(&self) -> ! {
        let (Some(out), Transport::Socket(_)) = (OUT.get(), &self.transport) else { pending::<!>().await };
        tokio::time::sleep(PATIENCE).await;
        if let Some(unsettled) = self.unsettled().await.filter(|unsettled| *unsettled > 0) {
            out.note(&format!("waiting until the node has hashed {}", count(unsettled, "changed file")));
        }
        pending().await
    }

    /// How many changed files the node has not recorded yet, if it says so.
    async fn unsettled(&self) -> Option<u64> {
        let asked = self.send(request(Method::GET, "/v1/status", Body::empty()).ok()?);
        let bytes = asked.await.ok()?.into_body().collect().await.ok()?.to_bytes();
        Some(decode::<Status>(&bytes).ok()?.ledger.unsettled)
    }
}

fn is_stopped(pid: Pid) -> bool {
    let stat = std::fs::read_to_string(format!("/proc/{}/stat", pid.as_raw_nonzero())).unwrap_or_default();
    // The name of the program, in parentheses, may have any characters.
    let state = stat.rsplit_once(')').and_then(|(_, rest)| rest.trim_start().chars().next());
    matches!(state, Some('T' | 't'))
}
