//! `/v1/users`: tokens with names, and whether names are recorded.

use crate::api;
use crate::config::file::{self, Setting};
use crate::error::Result;
use crate::http::auth::Owner;
use crate::http::body::Sent;
use crate::http::openapi::{Changes, Routes, about};
use crate::http::{answer, segment};
use crate::node::Node;
use axum::extract::State;
use axum::http::Uri;
use axum::response::Response;
use std::sync::Arc;

pub(super) fn routes() -> Routes {
    let listed = |summary| about(summary).reply::<api::Users>();
    let switching = listed("Begin or end to record who makes a change").body::<api::RecordWho>();
    Routes::new()
        .get("/v1/users", list, listed("The tokens with names, and whether names are recorded"))
        .put("/v1/users", Changes::NoBucket, record, switching)
        .put("/v1/users/{name}", Changes::NoBucket, add, about("Make a token with a name").reply::<api::UserToken>())
        .delete("/v1/users/{name}", Changes::NoBucket, remove, listed("End a token, and its sessions"))
}

fn name_in(uri: &Uri) -> String {
    String::from_utf8_lossy(&segment(uri, 2)).to_lowercase()
}

fn users(node: &Node) -> Result<api::Users> {
    Ok(api::Users { v: api::V, record_who: node.attribution().is_on(), users: node.users().list()? })
}

async fn list(State(node): State<Arc<Node>>) -> Response {
    answer(move || users(&node)).await
}

async fn record(State(node): State<Arc<Node>>, _: Owner, sent: Sent) -> Response {
    answer(move || {
        let api::RecordWho { record_who } = sent.json()?;
        file::change(node.root().path(), &[Setting::RecordWho(record_who)])?;
        node.attribution().switch(record_who);
        users(&node)
    })
    .await
}

async fn add(State(node): State<Arc<Node>>, _: Owner, uri: Uri) -> Response {
    let name = name_in(&uri);
    answer(move || Ok(api::UserToken { v: api::V, token: node.users().add(&name)?, name })).await
}

async fn remove(State(node): State<Arc<Node>>, _: Owner, uri: Uri) -> Response {
    let name = name_in(&uri);
    answer(move || {
        node.users().remove(&name)?;
        node.sessions().end_of(&name);
        users(&node)
    })
    .await
}
