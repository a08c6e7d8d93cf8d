//! `/key`: keys and values, with the routes and bodies of hraftd, which the predecessor used.
//!
//! `curl -XPOST localhost:11000/key -d '{"user1": "batman"}'`. Every node answers requests and accepts new values.

use crate::http::body::{QueryParams, Sent};
use crate::http::openapi::{Changes, Routes, about};
use crate::http::{answer, rest_of};
use axum::extract::State;
use axum::http::{StatusCode, Uri};
use axum::response::{IntoResponse, Response};
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use std::collections::BTreeMap;
use std::sync::Arc;
use utoipa::{IntoParams, ToSchema};
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::response::json;
use wizefs_node::Node;
use wizefs_runner::blocking::blocking;
use wizefs_storage::access::caller::Need;

/// Keys and their values.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(transparent)]
struct Pairs(BTreeMap<String, String>);

pub(crate) fn routes() -> Routes {
    let newest = "The value of a key; empty when it has none";
    let ignored = "As POST /key: the path is ignored";
    Routes::new()
        .get("/key", Need::Owner, no_key, about("Refused: name a key").reply::<Pairs>())
        .post(
            "/key",
            Need::Owner,
            Changes::NoBucket,
            store,
            about("Give keys new values; final on reply").body::<Pairs>(),
        )
        .get("/key/", Need::Owner, no_key, about("Refused: name a key").reply::<Pairs>())
        .post("/key/", Need::Owner, Changes::NoBucket, store, about(ignored).body::<Pairs>())
        .post("/key/{*key}", Need::Owner, Changes::NoBucket, store, about(ignored).body::<Pairs>())
        .get("/key/{*key}", Need::Owner, fetch, about(newest).query::<Level>().reply::<Pairs>())
        .delete("/key/{*key}", Need::Owner, Changes::NoBucket, remove, about("Remove a key").reply::<()>())
        .post(
            "/join",
            Need::Owner,
            Changes::NoBucket,
            join,
            about("Refused: machines join by wizefs invite").body::<Joining>(),
        )
        .get(
            "/check",
            Need::Monitor,
            check,
            about("Whether this node is the master, and a majority follows it").reply::<MasterCheck>(),
        )
}

/// The routes of `--key-listen`.
pub(crate) fn listener_routes() -> Routes {
    routes().get("/status", Need::Owner, status, about("The nodes").reply::<Status>()).post(
        "/state",
        Need::Monitor,
        Changes::NoBucket,
        ping,
        about("Free storage in MiB and uptime in seconds").text().reply::<Pong>(),
    )
}

#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(default)]
struct Level {
    /// `linearizable`: include everything that was final on any node before the request. Otherwise this node answers
    /// from its own state.
    level: String,
}

/// Get the key from the address of a request.
fn key_in(uri: &Uri) -> Vec<u8> {
    rest_of(uri, 1)
}

async fn no_key() -> Response {
    (StatusCode::BAD_REQUEST, one(String::new(), String::new())).into_response()
}

/// Format `{"KEY":"VALUE"}`, without an end of line.
fn one(key: String, value: String) -> String {
    serde_json::to_string(&BTreeMap::from([(key, value)])).unwrap_or_default()
}

async fn fetch(State(node): State<Arc<Node>>, uri: Uri, QueryParams(query): QueryParams<Level>) -> Response {
    let key = key_in(&uri);
    let name = String::from_utf8_lossy(&key).into_owned();
    let found = blocking(move || match query.level.as_str() {
        "" | "default" | "stale" | "consistent" | "linearizable" => {
            node.values.value(&key, matches!(query.level.as_str(), "consistent" | "linearizable"))
        }
        other => Err(Error::new(Kind::Usage, format!("{other:?} is not a level: leave it out, or use linearizable"))),
    });
    match found.await {
        Ok(value) => one(name, String::from_utf8_lossy(&value.unwrap_or_default()).into_owned()).into_response(),
        Err(error) => error.into_response(),
    }
}

async fn store(State(node): State<Arc<Node>>, sent: Sent) -> Response {
    let stored = async {
        let Pairs(pairs) = sent.json()?;
        let pairs: Vec<_> = pairs.iter().map(|(key, value)| (key.as_bytes(), Some(value.as_bytes()))).collect();
        if pairs.is_empty() { Ok(()) } else { node.values.set_values(&pairs).await }
    };
    empty(stored.await)
}

async fn remove(State(node): State<Arc<Node>>, uri: Uri) -> Response {
    let key = key_in(&uri);
    // No client can have given such a key a value, because those keys are text.
    if key.first() == Some(&0xFF) {
        return Error::new(Kind::Refused, "keys that begin with the byte FF belong to wizefs").into_response();
    }
    empty(node.values.set_values(&[(&key, None)]).await)
}

fn empty(done: Result<()>) -> Response {
    done.map_or_else(IntoResponse::into_response, |()| StatusCode::OK.into_response())
}

/// The request with which a new node joins hraftd.
#[derive(Debug, Deserialize, ToSchema)]
struct Joining {
    /// Its address.
    #[serde(rename = "addr")]
    _address: String,
    /// Its name.
    #[serde(rename = "id")]
    _id: String,
}

/// Refuse, because access to this service must not be enough to become a node of the chain.
async fn join(sent: Sent) -> Response {
    match sent.json::<Joining>() {
        Err(error) => error.into_response(),
        Ok(_) => {
            let error = Error::new(Kind::Unauthorised, "a machine joins with an invitation, not with this request");
            error.hint("wizefs invite prints the command for the other machine").into_response()
        }
    }
}

#[derive(Debug, Serialize, ToSchema)]
struct MasterCheck {
    /// `true` or `false`, as text.
    check: String,
}

async fn check(State(node): State<Arc<Node>>) -> Response {
    json(&MasterCheck { check: node.agreement.is_master().to_string() })
}

#[derive(Debug, Default, Serialize, ToSchema)]
struct Member {
    id: String,
    address: String,
}

#[derive(Debug, Serialize, ToSchema)]
struct Status {
    me: Member,
    leader: Member,
    followers: Vec<Member>,
}

async fn status(State(node): State<Arc<Node>>) -> Response {
    answer(move || {
        let member =
            |line: &api::NodeLine| Member { id: line.name.clone(), address: line.address.clone().unwrap_or_default() };
        let nodes = node.agreement.nodes().nodes;
        let is_leader = |line: &&api::NodeLine| line.role == api::NodeRole::Master;
        let me = nodes.iter().find(|line| line.own).map(member);
        Ok(Status {
            me: me.unwrap_or_default(),
            leader: nodes.iter().find(is_leader).map(member).unwrap_or_default(),
            followers: nodes.iter().filter(|line| !is_leader(line)).map(member).collect(),
        })
    })
    .await
}

#[derive(Serialize, ToSchema)]
#[serde(rename_all = "PascalCase")]
struct Pong {
    /// MiB.
    free_storage: u64,
    /// Seconds.
    uptime: u64,
}

/// Send the state of the node to clients that know the password.
async fn ping(State(node): State<Arc<Node>>, sent: Sent) -> Response {
    let known = api::hex(&Sha256::digest(b"pingraft"));
    let text = sent.bytes().unwrap_or_default();
    if !String::from_utf8_lossy(&text).to_ascii_lowercase().contains(&known) {
        return (StatusCode::FORBIDDEN, json(&"auth required")).into_response();
    }
    answer(move || {
        let (free, uptime) = node.inspector.free_space()?;
        Ok(Pong { free_storage: free >> 20, uptime: uptime.as_secs() })
    })
    .await
}
