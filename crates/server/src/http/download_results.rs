//! How downloads have ended. A browser does not tell a page why one has failed, so the page asks the node.

use super::access::watch;
use axum::body::Body;
use axum::response::Response;
use futures_util::TryStreamExt;
use parking_lot::Mutex;
use std::collections::VecDeque;
use std::sync::{Arc, OnceLock};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::warning::Warning;
use wizefs_api::{self as api, DownloadState, V, Warned};
use wizefs_node::Node;
use wizefs_storage::access::caller::Caller;

/// The number of downloads that are remembered.
const MAX_RESULTS: usize = 256;

/// The body of a running download holds a second reference.
#[derive(Default)]
struct Outcome {
    failure: OnceLock<Error>,
    warnings: OnceLock<Vec<Warning>>,
}

/// By the hash of the download's id, oldest first.
static RESULTS: Mutex<VecDeque<(blake3::Hash, Arc<Outcome>)>> = Mutex::new(VecDeque::new());

/// Remember how this reply ends. It ends early if the token of its caller changes.
pub(crate) async fn track(node: &Node, caller: &Caller, id: &[u8], reply: impl Future<Output = Response>) -> Response {
    let outcome = Arc::<Outcome>::default();
    {
        let mut results = RESULTS.lock();
        if results.len() == MAX_RESULTS {
            results.pop_front();
        }
        results.push_back((blake3::hash(id), Arc::clone(&outcome)));
    }

    let reply = watch(node, caller, reply.await);
    if let Some(error) = reply.extensions().get::<Error>() {
        outcome.failure.get_or_init(|| error.clone());
        return reply;
    }
    let warnings = api::warnings_in_fields(reply.headers());
    if !warnings.is_empty() {
        outcome.warnings.get_or_init(|| warnings);
    }

    let note = move |error: &axum::Error| {
        outcome.failure.get_or_init(|| cause_of(error));
    };
    reply.map(|body| Body::from_stream(body.into_data_stream().inspect_err(note)))
}

fn cause_of(error: &axum::Error) -> Error {
    let mut causes = std::iter::successors(std::error::Error::source(error), |cause| cause.source());
    match causes.find_map(|cause| cause.downcast_ref::<Error>()) {
        Some(cause) => cause.clone(),
        None => Error::new(Kind::Failed, error.to_string()),
    }
}

/// Keep the warnings of a download that has no place for them.
pub(crate) fn warn(id: &[u8], warnings: Vec<Warning>) {
    let hash = blake3::hash(id);
    if let Some((_, outcome)) = RESULTS.lock().iter().find(|(known, _)| *known == hash) {
        outcome.warnings.get_or_init(|| warnings);
    }
}

/// Whether the download is still running, and its warnings.
///
/// # Errors
/// The one that has ended the download.
pub(crate) fn state(id: &[u8]) -> Result<Warned<DownloadState>> {
    let hash = blake3::hash(id);
    let results = RESULTS.lock();
    let outcome = results.iter().find(|(known, _)| *known == hash).map(|(_, outcome)| outcome);

    let running = outcome.map(|outcome| Arc::strong_count(outcome) > 1);
    if let Some(error) = outcome.and_then(|outcome| outcome.failure.get()) {
        return Err(error.clone());
    }
    let warnings = outcome.and_then(|outcome| outcome.warnings.get().cloned());
    Ok(Warned::plain(DownloadState { v: V, running }).listing(warnings.unwrap_or_default()))
}
