//! `/v1/problems` and `/v1/alerts`. A token cannot silence a problem, and only the owner can see and change the hooks.

use super::Health;
use crate::api::{Acknowledgement, Alerts, AlertsChange, ProblemList};
use crate::http::access::{Caller, Need};
use crate::http::answer;
use crate::http::auth::{InPerson, Owner};
use crate::http::body::Sent;
use crate::http::openapi::{Changes, Routes, about};
use crate::node::Node;
use axum::extract::State;
use axum::response::Response;
use std::sync::Arc;

pub(crate) fn routes() -> Routes {
    let problems = |summary| about(summary).reply::<ProblemList>();
    let hooks = |summary| about(summary).reply::<Alerts>();
    Routes::new()
        .get("/v1/problems", Need::Monitor, list, problems("What needs attention"))
        .get("/v1/safety", Need::Monitor, safety, about("Whether the files are safe").reply::<crate::api::Safety>())
        .post(
            "/v1/problems/acknowledge",
            Need::Owner,
            Changes::NoBucket,
            acknowledge,
            problems("Accept a problem").body::<Acknowledgement>(),
        )
        .get("/v1/alerts", Need::Owner, alerts, hooks("The hooks that hear of problems"))
        .patch(
            "/v1/alerts",
            Need::Owner,
            Changes::NoBucket,
            configure,
            hooks("Change the hooks").body::<AlertsChange>(),
        )
        .post(
            "/v1/alerts/notify",
            Need::Owner,
            Changes::NoBucket,
            test_notify,
            hooks("Run the command with a test message"),
        )
        .post(
            "/v1/alerts/heartbeat",
            Need::Owner,
            Changes::NoBucket,
            test_heartbeat,
            hooks("Send one heartbeat, even with problems"),
        )
}

async fn list(State(node): State<Arc<Node>>, caller: Caller) -> Response {
    answer(move || Ok(Health::of(&node).list_for(&caller))).await
}

async fn safety(State(node): State<Arc<Node>>, caller: Caller) -> Response {
    answer(move || Health::of(&node).safety(&caller)).await
}

async fn acknowledge(State(node): State<Arc<Node>>, _: InPerson, sent: Sent) -> Response {
    answer(move || Health::of(&node).acknowledge(&sent.json()?)).await
}

async fn alerts(State(node): State<Arc<Node>>, _: Owner) -> Response {
    answer(move || Health::of(&node).alerts()).await
}

async fn configure(State(node): State<Arc<Node>>, _: Owner, sent: Sent) -> Response {
    answer(move || Health::of(&node).configure(&sent.json()?)).await
}

async fn test_notify(State(node): State<Arc<Node>>, _: Owner) -> Response {
    answer(move || Health::of(&node).test_notify().and_then(|()| Health::of(&node).alerts())).await
}

async fn test_heartbeat(State(node): State<Arc<Node>>, _: Owner) -> Response {
    answer(move || Health::of(&node).test_heartbeat().and_then(|()| Health::of(&node).alerts())).await
}
