//! The requests of shards. A shard is identified by its link key, which opens no other route.

use super::guards::Caller;
use crate::error::{Error, Kind, Result};
use crate::features::shards::MainChain;
use crate::features::shards::wire::{Accepted, Application, JOIN_ROUTE, MAX_QUESTION, Question, route_of};
use crate::http::blocking;
use crate::http::handler::post;
use crate::node::Node;
use axum::body::{Body, to_bytes};
use axum::extract::{DefaultBodyLimit, Path, State};
use axum::response::{IntoResponse, Response};
use axum::{Extension, Json, Router};
use std::sync::Arc;

/// Maximum size of the request of an invited chain, in bytes.
const MAX_APPLICATION: usize = 16 << 10;

type Shared = State<Arc<Node>>;

pub(super) fn router() -> Router<Arc<Node>> {
    let joining = post(join).layer(DefaultBodyLimit::max(MAX_APPLICATION));
    Router::new().route(JOIN_ROUTE, joining).route(&route_of("{name}"), post(answer))
}

async fn join(
    State(node): Shared,
    Extension(caller): Extension<Caller>,
    Json(application): Json<Application>,
) -> Result<Json<Accepted>> {
    blocking(move || MainChain::of(&node).admit(&application, caller.key)).await.map(Json)
}

async fn answer(
    State(node): Shared,
    Extension(caller): Extension<Caller>,
    Path(name): Path<String>,
    body: Body,
) -> Result<Response> {
    // The body is read only then, so a shard has at most one in memory.
    let (name, mut turn) = MainChain::of(&node).turn(&name, &caller.key).await?;
    let text = to_bytes(body, MAX_QUESTION).await.unwrap_or_default();
    let question = serde_json::from_slice::<Question>(&text);
    let question = question.map_err(|_| Error::new(Kind::Unsupported, "it does not know this question"))?;
    if !question.is_cheap() {
        turn.pace(text.len()).await;
    }
    // A request that is cancelled keeps its turn until its work has ended.
    let reply = blocking(move || (MainChain::of(&node).answer(&name, question), turn).0).await?;
    Ok(Json(reply).into_response())
}
