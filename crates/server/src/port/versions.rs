//! The requests with which versions and their settings move between the machines that may have a bucket.

use super::guards::{Caller, hash_in};
use crate::http::handler::post;
use axum::body::Bytes;
use axum::extract::{DefaultBodyLimit, Path, State};
use axum::{Extension, Router};
use std::sync::Arc;
use wizefs_api::error::Result;
use wizefs_node::Node;
use wizefs_peer::copying::{Item, decode, encode};
use wizefs_runner::blocking::blocking;

/// Maximum size of a list of versions, in bytes.
const MAX_LIST: usize = 5 << 20;

type Shared = State<Arc<Node>>;

pub(super) fn holdings_router() -> Router<Arc<Node>> {
    Router::new()
        .route("/peer/holdings/{bucket}", post(holdings).layer(DefaultBodyLimit::max(MAX_LIST)))
        .route("/peer/fetch/{bucket}/{begin}", post(fetch))
}

pub(super) fn settings_router() -> Router<Arc<Node>> {
    Router::new()
        .route("/peer/settings/{bucket}/true", post(settings))
        .route("/peer/marks/{bucket}", post(marks).layer(DefaultBodyLimit::max(MAX_LIST)))
}

async fn holdings(State(node): Shared, Path(bucket): Path<String>, body: Bytes) -> Result<Vec<u8>> {
    blocking(move || encode(&node.holders.own_holdings(&hash_in(&bucket)?, &decode::<Vec<Item>>(&body)?)?)).await
}

async fn settings(
    State(node): Shared,
    Extension(caller): Extension<Caller>,
    Path(bucket): Path<String>,
    body: Bytes,
) -> Result<()> {
    blocking(move || node.holders.take_settings(&hash_in(&bucket)?, caller.known(&node)?, decode(&body)?)).await
}

async fn marks(
    State(node): Shared,
    Extension(caller): Extension<Caller>,
    Path(bucket): Path<String>,
    body: Bytes,
) -> Result<()> {
    blocking(move || node.holders.take_marks(&hash_in(&bucket)?, caller.known(&node)?, &decode::<Vec<_>>(&body)?)).await
}

async fn fetch(State(node): Shared, Path((bucket, begin)): Path<(String, bool)>) -> Result<Vec<u8>> {
    encode(&node.downloads.fetches_versions(&hash_in(&bucket)?, begin))
}
