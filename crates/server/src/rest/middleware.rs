//! The checks that every request passes before its route: whether the client is allowed, and whether the node still answers.

use super::site_pages;
use crate::dav;
use crate::http::auth::Guard;
use crate::http::remote::Process;
use crate::http::{access, body};
use axum::Router;
use axum::extract::{Request, State};
use axum::http::{Method, header};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::{IntoResponse, Response};
use std::sync::Arc;
use std::time::Instant;
use wizefs_api::error::{Error, Kind};
use wizefs_node::Node;
use wizefs_storage::access::caller::{Caller, Need};

/// The checks for clients on TCP.
struct Public {
    node: Arc<Node>,
    guard: Arc<Guard>,
    service: &'static str,
}

/// The routes for `node.sock`, and for a command that is the node itself.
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

async fn check(State(public): State<Arc<Public>>, request: Request, next: Next) -> Response {
    let Public { node, guard, service } = &*public;
    // The host decides first, so that no site reaches a route of the node.
    if *service == "rest"
        && let Some(name) = guard.site(request.headers())
    {
        return match guard.login(&request, "rest").map(|caller| caller.require(&node.access, Need::Read, None)) {
            Err(refusal) => *refusal,
            Ok(Err(error)) => error.into_response(),
            Ok(Ok(())) => site(Arc::clone(node), Some(name), request).await,
        };
    }
    let (start, method) = (Instant::now(), request.method().clone());
    let via = if dav::is_dav(request.uri().path()) { "dav" } else { "rest" };
    let reply = match guard.check(&request, via) {
        Err(refusal) => {
            body::discard(request).await;
            *refusal
        }
        Ok(caller) => {
            let request = access::watch_upload(node, &caller, body::paced(request));
            access::watch(node, &caller, pass(node, &caller, request, next).await)
        }
    };
    node.counters.answered(service, method.as_str(), reply.status().as_u16(), start.elapsed());
    reply
}

/// Answer a request for a site, and count it.
pub(super) async fn site(node: Arc<Node>, name: Option<String>, request: Request) -> Response {
    let (start, method) = (Instant::now(), request.method().clone());
    let reply = site_pages::serve(Arc::clone(&node), name, request).await;
    node.counters.answered("site", method.as_str(), reply.status().as_u16(), start.elapsed());
    reply
}

/// Whether the ledger names the caller for what a request records. A reader is not the author of the outside edits that it finds.
fn is_attributed(request: &Request) -> bool {
    !request.method().is_safe() || request.uri().path().split('/').nth(4) == Some("export")
}

async fn pass_command(State(node): State<Arc<Node>>, request: Request, next: Next) -> Response {
    let process = request.extensions().get::<Process>().copied().unwrap_or_else(Process::own);
    pass(&node, &process.caller(), request, next).await
}

/// Serve a request for its caller. Refuse it while the node stops, so that the client asks the next node.
async fn pass(node: &Node, caller: &Caller, mut request: Request, next: Next) -> Response {
    if node.runner.is_stopping() {
        return Error::new(Kind::Stopping, "the node is stopping").into_response();
    }
    // RFC 9110, 14.2: ranges are only defined for GET. A client that sends HEAD wants to know the size.
    if request.method() == Method::HEAD {
        request.headers_mut().remove(header::RANGE);
    }
    request.extensions_mut().insert(caller.clone());
    if is_attributed(&request) { caller.attributing(next.run(request)).await } else { next.run(request).await }
}
