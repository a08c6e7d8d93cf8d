//! Routes for operators: `/healthz`, `/readyz`, `/metrics`, `/v1/trace`.

use crate::http::access::Asker;
use crate::http::body::Sent;
use crate::http::openapi::{Changes, Routes, about};
use crate::trace;
use axum::extract::State;
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use std::sync::Arc;
use wizefs_api as api;
use wizefs_api::response::json;
use wizefs_monitoring::metrics;
use wizefs_node::Node;
use wizefs_runner::blocking::blocking;
use wizefs_storage::access::caller::Need;

pub(super) fn routes() -> Routes {
    let set = about("Change the log level").body::<api::TraceRequest>().reply::<api::Trace>();
    Routes::new()
        .get("/healthz", Need::Any, healthz, about("Whether the process answers").media("text/plain"))
        .get("/readyz", Need::Any, readyz, about("Whether the node accepts writes").media("text/plain"))
        .get("/metrics", Need::Metrics, scrape, about("Metrics for Prometheus").media(metrics::MEDIA_TYPE))
        .get("/v1/trace", Need::Owner, filter, about("The log level").reply::<api::Trace>())
        .put("/v1/trace", Need::Owner, Changes::NoBucket, set_filter, set)
}

/// The process answers.
async fn healthz() -> &'static str {
    "ok\n"
}

/// The node accepts writes, its mounts answer, and those that are wanted are there.
async fn readyz(State(node): State<Arc<Node>>, Asker(caller): Asker) -> Response {
    let may_know_why = caller.allows(&node.access, Need::Monitor, None);
    match blocking(move || Ok(node.inspector.problem().or_else(|| node.mounts.problem()))).await {
        Ok(None) => "ready\n".into_response(),
        Ok(Some(_)) if !may_know_why => (StatusCode::SERVICE_UNAVAILABLE, "not ready\n").into_response(),
        Ok(Some(problem)) => (StatusCode::SERVICE_UNAVAILABLE, format!("{problem}\n")).into_response(),
        Err(error) => error.into_response(),
    }
}

async fn scrape(State(node): State<Arc<Node>>, Asker(caller): Asker) -> Response {
    match blocking(move || metrics::text(&node.health, node.health.status(&caller)?)).await {
        Ok(text) => ([(header::CONTENT_TYPE, metrics::MEDIA_TYPE)], text).into_response(),
        Err(error) => error.into_response(),
    }
}

async fn filter() -> Response {
    json(&api::Trace { v: api::V, filter: trace::filter() })
}

async fn set_filter(body: Sent) -> Response {
    match body.json().and_then(|wanted: api::TraceRequest| trace::set_filter(&wanted.filter)) {
        Ok(()) => filter().await,
        Err(error) => error.into_response(),
    }
}
