//! `/v1/users`: tokens with names, and whether names are recorded.

use crate::http::access::Asker;
use crate::http::auth::Owner;
use crate::http::body::Sent;
use crate::http::openapi::{Changes, Routes, about};
use crate::http::{answer, segment};
use axum::extract::State;
use axum::http::Uri;
use axum::response::Response;
use std::sync::Arc;
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_datadir::config::file::{self, Setting};
use wizefs_node::Node;
use wizefs_storage::access::Presence;
use wizefs_storage::access::caller::Need;

pub(super) fn routes() -> Routes {
    let listed = |summary| about(summary).reply::<api::Users>();
    let switching = listed("Begin or end to record who makes a change").body::<api::RecordWho>();
    let adding = about("Make a token with a name").optional_body::<api::Permissions>();
    let setting = listed("Replace the permissions of a token").body::<api::Permissions>();
    Routes::new()
        .get("/v1/me", Need::Any, me, about("The name and the permissions of the client").reply::<api::Me>())
        .get("/v1/users", Need::Owner, list, listed("The tokens with names, and whether names are recorded"))
        .put("/v1/users", Need::Owner, Changes::NoBucket, record, switching)
        .put("/v1/users/{name}", Need::Owner, Changes::NoBucket, add, adding.reply::<api::UserToken>())
        .put("/v1/users/{name}/permissions", Need::Owner, Changes::NoBucket, set, setting)
        .delete("/v1/users/{name}", Need::Owner, Changes::NoBucket, remove, listed("End a token, and its sessions"))
}

fn name_in(uri: &Uri) -> String {
    String::from_utf8_lossy(&segment(uri, 2)).to_lowercase()
}

fn users(node: &Node) -> Result<api::Users> {
    Ok(api::Users { v: api::V, record_who: node.chain.attribution().is_on(), users: node.access.users().list()? })
}

async fn list(State(node): State<Arc<Node>>) -> Response {
    answer(move || users(&node)).await
}

async fn record(State(node): State<Arc<Node>>, _: Owner, sent: Sent) -> Response {
    answer(move || {
        let api::RecordWho { record_who } = sent.json()?;
        file::change(node.root.path(), &[Setting::RecordWho(record_who)])?;
        node.chain.attribution().switch(record_who);
        users(&node)
    })
    .await
}

async fn me(Asker(caller): Asker) -> Response {
    answer(move || {
        let name = caller.token().map(|token| token.name.clone());
        let is_owner = caller.presence() == Presence::Owner;
        let unlimited = api::Permissions { role: api::UserRole::Owner, ..api::Permissions::default() };
        Ok(api::Me { v: api::V, name, permissions: caller.limits()?.unwrap_or(unlimited), is_owner })
    })
    .await
}

/// A mistyped bucket is refused, because the token would get a later bucket of that name.
fn permissions_in(node: &Node, user: &str, sent: &Sent) -> Result<(api::Permissions, api::BucketIds)> {
    let permissions: api::Permissions = sent.json_or_default()?;
    let earlier = node.access.users().named(user).map(|user| user.bucket_ids).unwrap_or_default();

    let mut ids = api::BucketIds::new();
    for name in &permissions.buckets {
        let present = node.readers.known(name).map(|bucket| bucket.id.to_string());
        let id = match (earlier.get(name), present) {
            (Some(id), Ok(present)) if *id != present => {
                let error =
                    Error::new(Kind::Refused, format!("the token of {user} is for an earlier bucket called {name}"));
                return Err(error.hint("add a new token for the present one, or name only other buckets with --bucket"));
            }
            (Some(id), _) => id.clone(),
            (None, present) => present?,
        };
        ids.insert(name.clone(), id);
    }
    Ok((permissions, ids))
}

async fn add(State(node): State<Arc<Node>>, _: Owner, uri: Uri, sent: Sent) -> Response {
    let name = name_in(&uri);
    answer(move || {
        let token = node.access.users().add(&name, permissions_in(&node, &name, &sent)?)?;
        Ok(api::UserToken { v: api::V, token, name })
    })
    .await
}

async fn set(State(node): State<Arc<Node>>, _: Owner, uri: Uri, sent: Sent) -> Response {
    answer(move || {
        let name = name_in(&uri);
        // The default role could be more than the token has.
        if sent.json_or_default::<serde_json::Value>()?["role"].is_null() {
            return Err(Error::new(Kind::Usage, "the token needs a role").without_hint());
        }
        node.access.users().set(&name, permissions_in(&node, &name, &sent)?)?;
        node.access.sessions().void_downloads();
        Ok(api::Warned::new(users(&node)?, node.offsite.secure_restriction()))
    })
    .await
}

async fn remove(State(node): State<Arc<Node>>, _: Owner, uri: Uri) -> Response {
    let name = name_in(&uri);
    answer(move || {
        node.access.users().remove(&name)?;
        node.access.sessions().end_of(&name);
        node.access.sessions().void_downloads();
        Ok(api::Warned::new(users(&node)?, node.offsite.secure_restriction()))
    })
    .await
}
