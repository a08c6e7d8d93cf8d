//! Gives each handler its [`Caller`], and ends the transfers of a token that has changed. Each route, rpc and WebDAV method declares its
//! [`Need`].

pub(crate) use crate::node::access::{Caller, Need};

use crate::api::{Permissions, User};
use crate::error::{Error, Kind, Result};
use crate::node::Node;
use axum::body::{Body, HttpBody};
use axum::extract::{FromRequestParts, Request};
use axum::http::Extensions;
use axum::http::request::Parts;
use axum::response::Response;
use futures_util::{StreamExt, stream};
use http_body_util::{BodyStream, StreamBody};
use std::future::ready;
use std::sync::Arc;

/// The caller that its listener has found for a request.
///
/// # Errors
/// [`Kind::Unauthorised`] if the request has passed no listener.
pub(crate) fn caller_of(extensions: &Extensions) -> Result<&Caller> {
    extensions.get().ok_or_else(|| Error::new(Kind::Unauthorised, "the request has no known caller"))
}

impl<S: Sync> FromRequestParts<S> for Caller {
    type Rejection = Error;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Caller> {
        caller_of(&parts.extensions).cloned()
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

    let users = Arc::clone(node.users());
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
