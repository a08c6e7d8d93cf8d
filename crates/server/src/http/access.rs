//! Gives each handler its [`Caller`], and ends the transfers of a token that has changed. Each route, rpc and WebDAV method declares its
//! [`Need`].

use axum::body::Body;
use axum::body::HttpBody;
use axum::extract::{FromRequestParts, Request};
use axum::http::Extensions;
use axum::http::request::Parts;
use axum::response::Response;
use futures_util::{StreamExt, stream};
use http_body_util::{BodyStream, StreamBody};
use std::future::ready;
use std::sync::Arc;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::{Permissions, User};
use wizefs_node::Node;
use wizefs_storage::access::caller::Caller;

/// The caller that its listener has found for a request.
///
/// # Errors
/// [`Kind::Unauthorised`] if the request has passed no listener.
pub(crate) fn caller_of(extensions: &Extensions) -> Result<&Caller> {
    extensions.get().ok_or_else(|| Error::new(Kind::Unauthorised, "the request has no known caller"))
}

/// Gives a handler its caller.
pub(crate) struct Asker(pub(crate) Caller);

impl<S: Sync> FromRequestParts<S> for Asker {
    type Rejection = Error;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Asker> {
        caller_of(&parts.extensions).cloned().map(Asker)
    }
}

/// Cut off a download or a stream of events when the token of its caller is removed, expires or changes.
pub(crate) fn watch(node: &Node, caller: &Caller, reply: Response) -> Response {
    let is_in_memory = reply.body().size_hint().exact().is_some();
    if is_in_memory { reply } else { reply.map(|body| watched(node, caller, body)) }
}

/// The same for the body of a request, so that its file is not stored.
pub(crate) fn watch_upload(node: &Node, caller: &Caller, request: Request) -> Request {
    if request.body().is_end_stream() { request } else { request.map(|body| watched(node, caller, body)) }
}

fn watched(node: &Node, caller: &Caller, body: Body) -> Body {
    let Some(user) = caller.token().cloned() else { return body };

    let users = Arc::clone(node.access.users());
    let is_valid = move || {
        // Another last day ends nothing until it has passed.
        let limits = |user: &User| Permissions { until: None, ..user.permissions.clone() };
        users.named(&user.name).is_some_and(|now| !now.removed && !now.expired && limits(&now) == limits(&user))
    };

    // `None` stands for the end, which is checked too.
    let frames = BodyStream::new(body).map(Some).chain(stream::iter([None]));
    let refusal = || Some(Err(axum::Error::new("the permissions of the token have changed")));
    Body::new(StreamBody::new(frames.filter_map(move |frame| ready(if is_valid() { frame } else { refusal() }))))
}
