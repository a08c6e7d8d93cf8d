//! The checks that every request passes before its route: whether the client is allowed, and whether the node still answers.

use crate::api::{Actor, UserRole};
use crate::error::{Error, Kind};
use crate::features::{dav, sites};
use crate::http::access::{Access, Need};
use crate::http::auth::Guard;
use crate::http::body;
use crate::http::caller::Process;
use crate::node::Node;
use crate::{acting, who};
use axum::Router;
use axum::extract::{Request, State};
use axum::http::{Method, header};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::{IntoResponse, Response};
use std::sync::Arc;
use std::time::Instant;

/// The checks for clients on TCP.
struct Public {
    node: Arc<Node>,
    guard: Arc<Guard>,
    service: &'static str,
}

/// The routes without checks.
pub(super) fn private(routes: Router<Arc<Node>>, node: Arc<Node>) -> Router {
    routes.layer(from_fn_with_state(Arc::clone(&node), pass_command)).with_state(node)
}

/// The routes with checks: requests that are not allowed are refused, slow bodies are interrupted, and each reply is counted for
/// `service`.
pub(super) fn public(routes: Router<Arc<Node>>, node: Arc<Node>, guard: Arc<Guard>, service: &'static str) -> Router {
    let public = Arc::new(Public { node: Arc::clone(&node), guard, service });
    // One layer for everything, because every layer costs some allocations for each request.
    routes.layer(from_fn_with_state(public, check)).with_state(node)
}

async fn check(State(public): State<Arc<Public>>, mut request: Request, next: Next) -> Response {
    let Public { node, guard, service } = &*public;
    // The host decides first, so that no site reaches a route of the node.
    if *service == "rest"
        && let Some(name) = guard.site(request.headers())
    {
        if let Some(refusal) = guard.login(node, &mut request) {
            return refusal;
        }
        return match Access::of(request.extensions()).require(Need::Read, None) {
            Err(error) => error.into_response(),
            Ok(()) => site(Arc::clone(node), Some(name), request).await,
        };
    }
    let (start, method) = (Instant::now(), request.method().clone());
    let reply = match guard.refusal(node, &mut request) {
        Some(refusal) => {
            body::discard(request).await;
            refusal
        }
        None => {
            let via = if dav::is_dav(request.uri().path()) { "dav" } else { "rest" };
            let client = needs_client(&request).then(|| guard.client(&request, via));
            let access = Access::of(request.extensions());
            let request = access.watch_upload(body::paced(request));
            access.watch(pass(node, client, request, next).await)
        }
    };
    node.counters().answered(service, method.as_str(), reply.status().as_u16(), start.elapsed());
    reply
}

/// Answer a request for a site, and count it.
pub(super) async fn site(node: Arc<Node>, name: Option<String>, request: Request) -> Response {
    let (start, method) = (Instant::now(), request.method().clone());
    let reply = sites::serve(Arc::clone(&node), name, request).await;
    node.counters().answered("site", method.as_str(), reply.status().as_u16(), start.elapsed());
    reply
}

/// Whether the client of a request is looked up: if it has limits, may lead to a transaction, or reads the owner's secrets.
fn needs_client(request: &Request) -> bool {
    let path = request.uri().path();
    let has_limits = Access::of(request.extensions()).role().is_some_and(|role| role != UserRole::Owner);
    has_limits || !request.method().is_safe() || path.split('/').nth(4) == Some("export") || path == "/v1/alerts"
}

async fn pass_command(State(node): State<Arc<Node>>, request: Request, next: Next) -> Response {
    let process = request.extensions().get::<Process>().copied();
    let client = needs_client(&request).then(|| process.unwrap_or_else(Process::own).actor());
    pass(&node, client, request, next).await
}

/// Serve a request for its client. Refuse it while the node stops, so that the client asks the next node.
async fn pass(node: &Node, client: Option<Actor>, mut request: Request, next: Next) -> Response {
    if node.is_stopping() {
        return Error::new(Kind::Stopping, "the node is stopping").into_response();
    }
    // RFC 9110, 14.2: ranges are only defined for GET. A client that sends HEAD wants to know the size.
    if request.method() == Method::HEAD {
        request.headers_mut().remove(header::RANGE);
    }
    let Some(client) = client else { return next.run(request).await };
    let actors = who::client(&client);
    request.extensions_mut().insert(client);
    acting::scope(actors, next.run(request)).await
}
