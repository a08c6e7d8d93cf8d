//! Tells a client that a reply lacks the newest changes. A streamed reply sends its headers at once, so the wait comes before it.

use axum::http::{HeaderName, HeaderValue};
use axum::response::AppendHeaders;
use std::sync::Arc;
use wizefs_api::name::BucketName;
use wizefs_api::{warning, warning_fields};
use wizefs_fs::BucketPath;
use wizefs_node::Node;
use wizefs_runner::blocking::blocking;

/// Call `OpenBuckets::wait_for_queued`, and return the header for its warning.
pub(crate) async fn wait_for_queued(
    node: &Arc<Node>,
    scope: Option<(BucketName, BucketPath)>,
) -> AppendHeaders<Vec<(HeaderName, HeaderValue)>> {
    let node = Arc::clone(node);
    let waited =
        blocking(move || Ok(node.buckets.wait_for_queued(scope.as_ref().map(|(name, path)| (name, path))).0)).await;
    let behind = waited.unwrap_or_else(|error| Some(warning::behind(&error)));
    AppendHeaders(warning_fields(behind.as_slice()))
}
