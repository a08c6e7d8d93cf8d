//! Routes for witnesses.

use crate::http::auth::InPerson;
use crate::http::body::Sent;
use crate::http::openapi::{Changes, Routes, about};
use crate::http::{answer, segment};
use axum::extract::State;
use axum::http::Uri;
use axum::response::Response;
use std::sync::Arc;
use wizefs_api as api;
use wizefs_node::Node;
use wizefs_storage::access::caller::Need;

pub(crate) fn routes() -> Routes {
    let listed = |summary| about(summary).reply::<api::Witnesses>();
    let adding = listed("Add a witness, and ask it").body::<api::NewWitness>();
    let cosigning = about("Begin or end to cosign another log");
    Routes::new()
        .get(
            "/v1/witnesses",
            Need::Owner,
            list,
            listed("The witnesses that this node asks, and the logs that it cosigns"),
        )
        .post("/v1/witnesses", Need::Owner, Changes::NoBucket, ask, listed("Ask all witnesses now"))
        .put("/v1/witnesses/{name}", Need::Owner, Changes::NoBucket, add, adding)
        .delete("/v1/witnesses/{name}", Need::Owner, Changes::NoBucket, remove, listed("Stop asking a witness"))
        .get(
            "/v1/log/policy",
            Need::ReadSome,
            policy,
            about("A C2SP tlog-policy with the log, its nodes and its cosigners").reply::<api::NodePolicy>(),
        )
        .post(
            "/v1/witnessed",
            Need::Owner,
            Changes::NoBucket,
            cosign,
            cosigning.body::<api::WitnessFor>().reply::<api::WitnessedLog>(),
        )
}

fn name_in(uri: &Uri) -> String {
    String::from_utf8_lossy(&segment(uri, 2)).to_lowercase()
}

async fn list(State(node): State<Arc<Node>>) -> Response {
    answer(move || node.witnesses.list()).await
}

async fn ask(State(node): State<Arc<Node>>) -> Response {
    answer(move || {
        node.witnesses.ask_now(&node.witnesses.all()?)?;
        let unsent = node.offsite.secure_log();
        Ok(api::Warned::new(node.witnesses.list()?, unsent))
    })
    .await
}

async fn add(State(node): State<Arc<Node>>, _: InPerson, uri: Uri, sent: Sent) -> Response {
    answer(move || node.witnesses.add(&name_in(&uri), &sent.json_or_default()?)).await
}

async fn remove(State(node): State<Arc<Node>>, _: InPerson, uri: Uri) -> Response {
    answer(move || node.witnesses.remove(&name_in(&uri))).await
}

async fn policy(State(node): State<Arc<Node>>) -> Response {
    answer(move || Ok(api::NodePolicy { v: api::V, policy: node.witnesses.policy()? })).await
}

async fn cosign(State(node): State<Arc<Node>>, _: InPerson, sent: Sent) -> Response {
    answer(move || node.mail.witness_for(&sent.json()?)).await
}
