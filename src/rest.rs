//! REST: routes on the one [`Node`], for programs on TCP and for the command line on `node.sock`.
//!
//! Handlers only translate: request types in, a blocking call of the node on a worker thread, reply types out.

mod auth;
pub(crate) mod body;
mod boxes;
mod buckets;
mod chain;
mod content;
pub(crate) mod content_stream;
mod dav;
mod desk;
mod events;
mod files;
mod form;
mod forward;
mod history;
mod hot_files;
mod mail;
mod middleware;
mod monitoring;
mod nodes;
mod openapi;
mod pages;
mod pairs;
mod proofs;
mod ranges;
mod sessions;
mod sites;
mod tokens;
pub(crate) mod ui;
mod v0;
mod v0_put;

use crate::api;
// The former names of `api` and `api::lines`, which other programs may use.
#[doc(hidden)]
pub use crate::api as wire;
#[doc(hidden)]
pub use crate::api::lines as stream;
use crate::error::{Error, Kind, Result};
use crate::node::Node;
pub use auth::Guard;
use axum::Router;
use axum::body::Bytes;
use axum::extract::{Request, State};
use axum::http::{StatusCode, Uri, header};
use axum::response::{IntoResponse, Response};
pub(crate) use forward::home_router;
use openapi::{Routes, about};
pub(crate) use pages::DAMAGED;
use parking_lot::Mutex;
use percent_encoding::percent_decode_str;
use serde::{Deserialize, Serialize};
use std::sync::{Arc, LazyLock};

/// The largest JSON body, in bytes. The content of a `put` is streamed instead.
const JSON_LIMIT: usize = 2 << 20;

/// All routes with their descriptions.
fn routes() -> Routes {
    Routes::new()
        .get("/openapi.json", openapi, about("This document").reply::<serde_json::Value>())
        .post("/v1/stop", stop, about("End the node").reply::<api::Stopping>())
        .post("/v1/stay", stay, about("Let the node stay after its last mount is gone").reply::<api::Staying>())
        .merge(monitoring::routes())
        .merge(openapi::failures())
        .merge(buckets::routes())
        .merge(events::routes())
        .merge(files::routes())
        .merge(history::routes())
        .merge(mail::routes())
        .merge(desk::routes())
        .merge(sessions::routes())
        .merge(sites::routes())
        .merge(tokens::routes())
        .merge(ui::routes())
        .merge(v0::routes())
        .merge(nodes::routes())
        .merge(pairs::routes())
        .merge(proofs::routes())
        .merge(chain::routes())
}

/// All routes, for callers that need no further check: the socket's owner and this process itself.
pub fn router(node: Arc<Node>) -> Router {
    middleware::private(all(&node), node)
}

/// All routes for TCP. Requests that a foreign web page caused are refused, and slow ones are cut off.
pub fn public_router(node: Arc<Node>, guard: Arc<Guard>) -> Router {
    middleware::public(all(&node), node, guard, "rest")
}

fn all(node: &Arc<Node>) -> Router<Arc<Node>> {
    let dav = dav::Dav::new(Arc::clone(node));
    let others = move |request: Request| {
        let dav = dav.clone();
        async move {
            match dav::is_dav(request.uri().path()) {
                true => dav::serve(dav, request).await,
                false => unknown_route(request.uri().clone()).await.into_response(),
            }
        }
    };
    routes().router().fallback(others)
}

/// Published sites, the card and the boxes, for everybody.
pub fn site_router(node: Arc<Node>, guard: Arc<Guard>) -> Router {
    let serve = move |request: Request| {
        let (node, guard) = (Arc::clone(&node), Arc::clone(&guard));
        async move {
            match boxes::is_mail(request.uri().path()) {
                true => boxes::serve(node, request).await,
                false => middleware::site(node, guard.site(request.headers()), request).await,
            }
        }
    };
    Router::new().fallback(serve)
}

/// The predecessor's chain routes alone, as its own service had them.
pub fn chain_router(node: Arc<Node>, guard: Arc<Guard>) -> Router {
    let routes = chain::routes()
        .get("/", chain::home, about("A greeting with the chain's id").reply::<String>())
        .router()
        .fallback(unknown_route);
    middleware::public(routes, node, guard, "chain")
}

/// The routes for keys and values alone, as the predecessor's separate service had them.
pub fn key_router(node: Arc<Node>, guard: Arc<Guard>) -> Router {
    let routes = pairs::routes().merge(pairs::more_routes()).router().fallback(unknown_route);
    middleware::public(routes, node, guard, "key")
}

/// The OpenAPI document of all routes, made once.
async fn openapi() -> Response {
    static DOCUMENT: LazyLock<String> = LazyLock::new(|| routes().document().to_json().unwrap_or_default());
    ([(header::CONTENT_TYPE, "application/json")], DOCUMENT.as_str()).into_response()
}

async fn stop(State(node): State<Arc<Node>>) -> Response {
    node.request_stop();
    json(&api::Stopping { v: api::V, stopping: true })
}

async fn stay(State(node): State<Arc<Node>>) -> Response {
    node.stay();
    json(&api::Staying { v: api::V, staying: true })
}

async fn unknown_route(uri: Uri) -> Error {
    Error::new(Kind::NotFound, format!("there is nothing at {}", uri.path()))
}

/// Run a blocking call of the node on a worker thread and answer with its result as JSON.
async fn answer<T: Serialize + Send + 'static>(work: impl FnOnce() -> Result<T> + Send + 'static) -> Response {
    match blocking(work).await {
        Ok(value) => json(&value),
        Err(error) => error.into_response(),
    }
}

/// Run a blocking call of the node on a worker thread.
pub(crate) async fn blocking<T: Send + 'static>(work: impl FnOnce() -> Result<T> + Send + 'static) -> Result<T> {
    let result = Arc::new(Mutex::new(None));
    let slot = Arc::clone(&result);
    on_worker(Box::new(move || *slot.lock() = Some(work()))).await?;
    result.lock().take().unwrap_or_else(|| Err(Error::new(Kind::Internal, "a request ended without a result")))
}

/// One type for all work, because tokio's code for a task is compiled again for each type that it runs.
async fn on_worker(work: Box<dyn FnOnce() + Send>) -> Result<()> {
    let done = tokio::task::spawn_blocking(work).await;
    done.map_err(|e| Error::new(Kind::Internal, format!("a request failed: {e}")))
}

/// Parse the JSON body of a request. The content type is ignored, because curl sends that of a form.
fn parse<T: for<'a> Deserialize<'a>>(body: &Bytes) -> Result<T> {
    crate::text_file::json(body)
        .map_err(|e| Error::new(Kind::Usage, format!("the body is not the JSON that is expected: {e}")))
}

fn json(value: &impl Serialize) -> Response {
    match serde_json::to_string(value) {
        Ok(text) => ([(header::CONTENT_TYPE, "application/json")], text + "\n").into_response(),
        Err(e) => Error::new(Kind::Internal, format!("cannot write the answer: {e}")).into_response(),
    }
}

impl IntoResponse for Error {
    fn into_response(self) -> Response {
        let status = StatusCode::from_u16(self.kind.http()).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
        failure(&self, status)
    }
}

fn failure(error: &Error, status: StatusCode) -> Response {
    if status.is_server_error() {
        tracing::warn!(kind = error.kind.name(), "{error}");
    }
    let mut reply = json(&api::ErrorBody::from(error));
    *reply.status_mut() = status;
    reply
}

/// The decoded bytes of the path segment with this number. Segments may contain bytes that are not UTF-8, which the framework's
/// own extractor refuses.
pub(crate) fn segment(uri: &Uri, number: usize) -> Vec<u8> {
    let raw = uri.path().split('/').nth(number + 1).unwrap_or_default();
    percent_decode_str(raw).collect()
}

/// Everything from the path segment with this number on, decoded, without a slash at the end.
pub(crate) fn rest_of(uri: &Uri, number: usize) -> Vec<u8> {
    let raw = uri.path().splitn(number + 2, '/').nth(number + 1).unwrap_or_default();
    let bytes: Vec<u8> = percent_decode_str(raw).collect();
    bytes.strip_suffix(b"/").map(<[u8]>::to_vec).unwrap_or(bytes)
}

/// The bucket named in the path segment with this number.
fn bucket_at(uri: &Uri, number: usize) -> Result<crate::name::BucketName> {
    crate::name::BucketName::new(&String::from_utf8_lossy(&segment(uri, number)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn segments_are_bytes() {
        let uri: Uri = "/v1/buckets/docs/files/a%2Fb/%FF?x=1".parse().unwrap();
        assert_eq!(segment(&uri, 2), b"docs");
        assert_eq!(rest_of(&uri, 4), b"a/b/\xff");
        assert_eq!(rest_of(&uri, 9), b"");
        let uri: Uri = "/v1/buckets/docs/entries/sub/".parse().unwrap();
        assert_eq!(rest_of(&uri, 4), b"sub");
    }
}
