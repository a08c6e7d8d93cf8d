//! Gives all handlers one type, because axum's services and futures are compiled again for each type of handler.

use axum::extract::Request;
use axum::handler::Handler;
use axum::response::Response;
use axum::routing::{self, MethodRouter};
use futures_util::future::BoxFuture;
use std::sync::Arc;
use wizefs_node::Node;

pub(crate) type Reply = BoxFuture<'static, Response>;

/// An async function whose parameters are extractors.
pub(crate) trait NodeHandler<T>: Handler<T, Arc<Node>, Future = Reply> {}

impl<T, H: Handler<T, Arc<Node>, Future = Reply>> NodeHandler<T> for H {}

#[derive(Clone)]
pub(super) struct BoxedHandler(Arc<dyn Fn(Request, Arc<Node>) -> Reply + Send + Sync>);

impl BoxedHandler {
    pub(super) fn new<T: 'static>(handler: impl NodeHandler<T>) -> BoxedHandler {
        BoxedHandler(Arc::new(move |request, node| handler.clone().call(request, node)))
    }
}

impl Handler<(), Arc<Node>> for BoxedHandler {
    type Future = Reply;

    fn call(self, request: Request, node: Arc<Node>) -> Reply {
        (self.0)(request, node)
    }
}

/// As [`routing::get`].
pub(crate) fn get<T: 'static>(handler: impl NodeHandler<T>) -> MethodRouter<Arc<Node>> {
    routing::get(BoxedHandler::new(handler))
}

/// As [`routing::post`].
pub(crate) fn post<T: 'static>(handler: impl NodeHandler<T>) -> MethodRouter<Arc<Node>> {
    routing::post(BoxedHandler::new(handler))
}
