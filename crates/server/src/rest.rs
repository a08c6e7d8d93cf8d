//! REST: routes on the one [`Node`], for programs on TCP and for the command line on `node.sock`.
//!
//! Handlers only translate: request types in, a blocking call of the node on a worker thread, reply types out.

mod buckets;
mod chain;
mod deleted;
mod events;
pub mod export;
mod files;
mod health;
mod history;
mod mail;
mod mail_public;
mod middleware;
mod monitoring;
mod mounts;
mod nodes;
mod notes;
mod offsite;
mod past;
mod proofs;
mod restore;
mod sessions;
mod shards;
pub mod site_pages;
mod sites;
mod stake;
pub(crate) mod tokens;
mod ui;
mod users;
mod v0;
mod v0_put;
mod values;
mod versions;
mod visible;
mod wallets;
mod witnesses;
mod witnesses_public;

use crate::dav;
use crate::http::answer;
use crate::http::auth::Guard;
use crate::http::forward::Sender;
use crate::http::offers::Offers;
use crate::http::openapi;
use crate::http::openapi::{Changes, Routes, about};
use axum::Extension;
use axum::Router;
use axum::extract::{Request, State};
use axum::http::{Uri, header};
use axum::response::{IntoResponse, Response};
use std::sync::{Arc, LazyLock};
use wizefs_api as api;
use wizefs_api::error::{Error, Kind};
use wizefs_api::name::BucketName;
use wizefs_api::problem::Action;
use wizefs_api::response::json;
use wizefs_node::Node;
use wizefs_storage::access::caller::Need;

/// What the routes of one node keep in memory. All its listeners share it, and each request has it as an extension.
#[derive(Default)]
pub struct RouteState {
    pub(crate) dav: dav::State,
    exports: Offers<export::Request>,
    archives: Offers<crate::ui::archive::Selection>,
}

/// All routes with their descriptions.
fn routes() -> Routes {
    Routes::new()
        .get("/openapi.json", Need::Any, openapi, about("This document").reply::<serde_json::Value>())
        .post("/v1/stop", Need::Owner, Changes::NoBucket, stop, about("End the node").reply::<api::Stopping>())
        .post(
            "/v1/stay",
            Need::Owner,
            Changes::NoBucket,
            stay,
            about("Let the node stay after its last mount is gone").reply::<api::Staying>(),
        )
        .merge(monitoring::routes())
        .merge(openapi::failures())
        .merge(buckets::routes())
        .merge(deleted::routes())
        .merge(mounts::routes())
        .merge(events::routes())
        .merge(files::routes())
        .merge(history::routes())
        .merge(notes::routes())
        .merge(users::routes())
        .merge(restore::routes())
        .merge(past::routes())
        .merge(versions::routes())
        .merge(wallets::routes())
        .merge(sessions::routes())
        .merge(v0::routes())
        .merge(nodes::routes())
        .merge(stake::routes())
        .merge(mail::routes())
        .merge(export::routes())
        .merge(health::routes())
        .merge(offsite::routes())
        .merge(shards::routes())
        .merge(sites::routes())
        .merge(tokens::routes())
        .merge(ui::routes())
        .merge(values::routes())
        .merge(witnesses::routes())
        .merge(proofs::routes())
        .merge(chain::routes())
}

/// These are on no port, and not in the OpenAPI document.
fn private_routes() -> Routes {
    Routes::new()
        .get(api::VERSION_ROUTE, Need::Any, version, about("The version of the program"))
        .post("/test/run-due", Need::Owner, Changes::NoBucket, run_due, about("Do the work that is due"))
        .get("/test/samples", Need::Owner, samples, about("One warning and one action of each kind"))
}

/// All routes, for callers that need no further check: the socket's owner and this process itself.
pub fn router(node: Arc<Node>, state: &Arc<RouteState>) -> Router {
    let routes = all(&node, state, Sender::Client).merge(private_routes().router(&node, Sender::Client));
    middleware::private(routes, node)
}

/// All routes for TCP. Requests that a foreign web page caused are refused, and slow ones are cut off.
pub(crate) fn public_router(node: Arc<Node>, state: &Arc<RouteState>, guard: Arc<Guard>) -> Router {
    middleware::public(all(&node, state, Sender::Client), node, guard, "rest")
}

/// The routes for requests that other nodes pass on.
pub(crate) fn home_router(node: &Arc<Node>, state: &Arc<RouteState>) -> Router {
    all(node, state, Sender::Peer).with_state(Arc::clone(node))
}

fn all(node: &Arc<Node>, state: &Arc<RouteState>, sender: Sender) -> Router<Arc<Node>> {
    let others = move |State(node): State<Arc<Node>>,
                       Extension(state): Extension<Arc<RouteState>>,
                       request: Request| async move {
        match dav::is_dav(request.uri().path()) {
            true => dav::serve(node, &state.dav, sender, request).await.into_response(),
            false => unknown_route(request.uri().clone()).await.into_response(),
        }
    };
    routes().router(node, sender).fallback(others).layer(Extension(Arc::clone(state)))
}

/// Published sites, the card, the boxes and the witness, for everybody.
pub(crate) fn site_router(node: Arc<Node>, guard: Arc<Guard>) -> Router {
    let serve = move |request: Request| {
        let (node, guard) = (Arc::clone(&node), Arc::clone(&guard));
        async move {
            match request.uri().path() {
                path if mail_public::is_public(path) => mail_public::serve_public(node, request).await,
                path if wizefs_audit::witnesses::is_public(path) => witnesses_public::serve_public(node, request).await,
                _ => middleware::site(node, guard.site(request.headers()), request).await,
            }
        }
    };
    Router::new().fallback(serve)
}

/// The predecessor's chain routes alone, as its own service had them.
pub(crate) fn chain_router(node: Arc<Node>, guard: Arc<Guard>) -> Router {
    let routes = chain::routes()
        .get("/", Need::Any, chain::home, about("A greeting with the chain's id").reply::<String>())
        .router(&node, Sender::Client)
        .fallback(unknown_route);
    middleware::public(routes, node, guard, "chain")
}

/// The routes for keys and values alone, as the predecessor's separate service had them.
pub(crate) fn key_router(node: Arc<Node>, guard: Arc<Guard>) -> Router {
    let routes = values::listener_routes().router(&node, Sender::Client).fallback(unknown_route);
    middleware::public(routes, node, guard, "key")
}

/// The OpenAPI document of all routes, made once.
async fn openapi() -> Response {
    static DOCUMENT: LazyLock<String> = LazyLock::new(|| routes().document().to_json().unwrap_or_default());
    ([(header::CONTENT_TYPE, "application/json")], DOCUMENT.as_str()).into_response()
}

async fn version() -> &'static str {
    api::PROGRAM_VERSION
}

async fn stop(State(node): State<Arc<Node>>) -> Response {
    node.runner.request_stop();
    json(&api::Stopping { v: api::V, stopping: true })
}

async fn stay(State(node): State<Arc<Node>>) -> Response {
    node.mounts.stay();
    json(&api::Staying { v: api::V, staying: true })
}

async fn unknown_route(uri: Uri) -> Error {
    Error::new(Kind::NotFound, format!("there is nothing at {}", uri.path()))
}

/// A test that has moved the clock of this process calls this instead of waiting. No request can move that clock.
async fn run_due(State(node): State<Arc<Node>>) -> Response {
    answer(move || {
        node.run_due();
        Ok(())
    })
    .await
}

async fn samples() -> Response {
    answer(|| {
        let actions = Action::samples(&BucketName::new("docs")?);
        let commands = Vec::from_iter(actions.iter().map(ToString::to_string));
        Ok(serde_json::json!({"warning_list": wizefs_api::warning::samples(), "actions": actions, "commands": commands}))
    })
    .await
}
