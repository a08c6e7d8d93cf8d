//! Checks the [`Need`] of a route before its handler runs.

use super::access::caller_of;
use super::body::Upload;
use super::handler::{BoxedHandler, NodeHandler};
use super::{bucket_at, v0_failure};
use axum::extract::Request;
use axum::handler::Handler;
use axum::response::{IntoResponse, Response};
use futures_util::future::BoxFuture;
use std::convert::Infallible;
use std::sync::Arc;
use wizefs_api::error::{Error, Result};
use wizefs_node::Node;
use wizefs_storage::access::caller::Need;

#[derive(Clone, Copy)]
pub(super) struct Gate {
    need: Need,
    /// The segment of the path that names the bucket.
    segment: Option<usize>,
}

/// A handler behind its gate. A layer would cost allocations for each request.
#[derive(Clone)]
pub(super) struct Gated(Gate, BoxedHandler);

pub(super) fn bucket_segment(route: &str) -> Option<usize> {
    route.split('/').skip(1).position(|part| part == "{bucket}")
}

impl Gate {
    pub(super) fn new(need: Need, route: &str) -> Gate {
        Gate { need, segment: bucket_segment(route) }
    }

    pub(super) fn before<T: 'static>(self, handler: impl NodeHandler<T>) -> Gated {
        Gated(self, BoxedHandler::new(handler))
    }

    pub(super) fn check(self, node: &Node, request: &Request) -> Result<()> {
        // A name that is not valid needs access to all buckets. Such a client gets the route's own error.
        let bucket = self.segment.and_then(|segment| bucket_at(request.uri(), segment).ok());
        caller_of(request.extensions())?.require(&node.access, self.need, bucket.as_ref())
    }
}

impl Handler<(), Arc<Node>> for Gated {
    type Future = BoxFuture<'static, Response>;

    fn call(self, request: Request, node: Arc<Node>) -> Self::Future {
        match self.0.check(&node, &request) {
            Ok(()) => self.1.call(request, node),
            Err(error) => refuse(request, error),
        }
    }
}

/// Answer with an error. The body is read first, because a client that still sends would miss the reason.
pub(crate) fn refuse(request: Request, error: Error) -> BoxFuture<'static, Response> {
    Box::pin(async move {
        let (head, body) = request.into_parts();
        let Err(error) = Upload::of_body(body).of_client(&head.headers).refuse::<Infallible>(error).await;
        if v0_failure::is_used_at(head.uri.path()) { v0_failure::failure(&error) } else { error.into_response() }
    })
}
