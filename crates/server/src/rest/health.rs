//! `/v1/problems` and `/v1/alerts`. A token cannot silence a problem, and only the owner can see and change the hooks.

use crate::http::access::Asker;
use crate::http::answer;
use crate::http::auth::{InPerson, Owner};
use crate::http::body::Sent;
use crate::http::openapi::{Changes, Routes, about};
use axum::extract::State;
use axum::response::Response;
use std::sync::Arc;
use wizefs_api::{self as api, Acknowledgement, Alerts, AlertsChange, ProblemList};
use wizefs_node::Node;
use wizefs_storage::access::caller::Need;

pub(crate) fn routes() -> Routes {
    let problems = |summary| about(summary).reply::<ProblemList>();
    let hooks = |summary| about(summary).reply::<Alerts>();
    Routes::new()
        .get("/v1/problems", Need::Monitor, list, problems("What needs attention"))
        .get("/v1/safety", Need::Monitor, safety, about("Whether the files are safe").reply::<api::Safety>())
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

async fn list(State(node): State<Arc<Node>>, Asker(caller): Asker) -> Response {
    answer(move || Ok(node.health.list_for(&caller))).await
}

async fn safety(State(node): State<Arc<Node>>, Asker(caller): Asker) -> Response {
    answer(move || node.health.safety(&caller)).await
}

async fn acknowledge(State(node): State<Arc<Node>>, _: InPerson, sent: Sent) -> Response {
    answer(move || node.health.acknowledge(&sent.json()?)).await
}

async fn alerts(State(node): State<Arc<Node>>, _: Owner) -> Response {
    answer(move || node.health.alerts()).await
}

async fn configure(State(node): State<Arc<Node>>, _: Owner, sent: Sent) -> Response {
    answer(move || node.health.configure(&sent.json()?)).await
}

async fn test_notify(State(node): State<Arc<Node>>, _: Owner) -> Response {
    answer(move || node.health.test_notify().and_then(|()| node.health.alerts())).await
}

async fn test_heartbeat(State(node): State<Arc<Node>>, _: Owner) -> Response {
    answer(move || node.health.test_heartbeat().and_then(|()| node.health.alerts())).await
}
