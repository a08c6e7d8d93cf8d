//! The requests of shards. A shard is identified by its link key, which opens no other route.

use super::guards::Caller;
use crate::http::handler::post;
use axum::body::{Body, to_bytes};
use axum::extract::{DefaultBodyLimit, Path, State};
use axum::response::{IntoResponse, Response};
use axum::{Extension, Json, Router};
use std::sync::Arc;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_audit::shards::wire::{Accepted, Application, JOIN_ROUTE, MAX_QUESTION, Question, route_of};
use wizefs_node::Node;
use wizefs_runner::blocking::blocking;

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
    blocking(move || node.main_chain.admit(&application, caller.key)).await.map(Json)
}

async fn answer(
    State(node): Shared,
    Extension(caller): Extension<Caller>,
    Path(name): Path<String>,
    body: Body,
) -> Result<Response> {
    // The body is read only then, so a shard has at most one in memory.
    let (name, mut turn) = node.main_chain.turn(&name, &caller.key).await?;
    let text = to_bytes(body, MAX_QUESTION).await.unwrap_or_default();
    let question = serde_json::from_slice::<Question>(&text);
    let question = question.map_err(|_| Error::new(Kind::Unsupported, "it does not know this question"))?;
    if !question.is_cheap() {
        turn.pace(text.len()).await;
    }
    // A request that is cancelled keeps its turn until its work has ended.
    let reply = blocking(move || (node.main_chain.answer(&name, question), turn).0).await?;
    Ok(Json(reply).into_response())
}
