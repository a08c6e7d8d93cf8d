//! `/v1/sessions` and `/v1/downloads`: how a browser gets a token, and files without one.

use super::files::{self, FetchQuery};
use crate::http::access::Asker;
use crate::http::auth::bearer;
use crate::http::body::Sent;
use crate::http::openapi::{Changes, Routes, about};
use crate::http::remote::Remote;
use crate::http::{download_results, segment};
use axum::extract::{Extension, State};
use axum::http::{HeaderMap, Uri};
use axum::response::{IntoResponse, Response};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use std::sync::Arc;
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::bucket_path;
use wizefs_api::response::json;
use wizefs_node::Node;
use wizefs_storage::access::caller::Need;
use wizefs_storage::access::sessions::Download;

pub(super) fn routes() -> Routes {
    let open = about("Open a session with a ticket").body::<api::OpenSession>().reply::<api::Session>();
    let download = about("Make an address at which a file can be fetched once, without a token");
    Routes::new()
        .post(
            "/v1/sessions",
            Need::Any,
            Changes::NoBucket,
            ticket,
            about("Make a ticket, which opens one session").reply::<api::Ticket>(),
        )
        .delete(
            "/v1/sessions",
            Need::Owner,
            Changes::NoBucket,
            end,
            about("End all sessions of browsers").reply::<api::SessionsEnded>(),
        )
        .delete(
            "/v1/sessions/own",
            Need::Any,
            Changes::NoBucket,
            end_own,
            about("End the session of this request").reply::<api::SessionsEnded>(),
        )
        .post("/v1/sessions/open", Need::Any, Changes::NoBucket, begin, open)
        .post(
            "/v1/downloads",
            Need::ReadSome,
            Changes::NoBucket,
            offer,
            download.body::<api::DownloadRequest>().reply::<api::DownloadAddress>(),
        )
        .get("/v1/downloads/{id}", Need::Any, fetch, files::about_content("Fetch a file from such an address"))
        .get(
            "/v1/downloads/results/{id}",
            Need::Any,
            result,
            about("The state of a download, or the error that has ended it").reply::<api::DownloadState>(),
        )
}

fn reply<T: serde::Serialize>(made: Result<T>) -> Response {
    made.map_or_else(IntoResponse::into_response, |value| json(&value))
}

async fn ticket(State(node): State<Arc<Node>>, Asker(caller): Asker) -> Response {
    reply(node.access.sessions().ticket(caller.actor().clone()).map(|ticket| api::Ticket { v: api::V, ticket }))
}

async fn end(State(node): State<Arc<Node>>) -> Response {
    json(&api::SessionsEnded { v: api::V, ended: node.access.sessions().end_all() })
}

async fn end_own(State(node): State<Arc<Node>>, headers: HeaderMap) -> Response {
    json(&api::SessionsEnded { v: api::V, ended: node.access.sessions().end(bearer(&headers).as_bytes()) })
}

async fn begin(
    State(node): State<Arc<Node>>,
    Asker(caller): Asker,
    remote: Option<Extension<Arc<Remote>>>,
    sent: Sent,
) -> Response {
    let sessions = node.access.sessions();
    reply(sent.json().and_then(|asked: api::OpenSession| {
        if asked.end_all && sessions.was_used(&asked.ticket) {
            match sessions.token_of_ticket(&asked.ticket) {
                Some(name) => sessions.end_of(&name),
                None => drop(sessions.end_all()),
            }
            return Ok(api::Session { v: api::V, token: None });
        }
        let may_use = |asker: &api::Actor| {
            caller.is_owner() || remote.as_ref().is_some_and(|remote| remote.may_use_link_of(asker))
        };
        sessions.open(&asked.ticket, &may_use).map(|token| api::Session { v: api::V, token: Some(token) })
    }))
}

async fn offer(State(node): State<Arc<Node>>, Asker(caller): Asker, sent: Sent) -> Response {
    crate::http::answer(move || {
        let asked: api::DownloadRequest = sent.json()?;
        caller.require(&node.access, Need::ReadFiles, Some(&asked.bucket))?;

        let bytes = match &asked.path.path_b64 {
            Some(text) => STANDARD.decode(text).map_err(|_| Error::new(Kind::BadPath, "the path is not base64"))?,
            None => asked.path.text().as_bytes().to_vec(),
        };
        let download = Download { bucket: asked.bucket, path: bucket_path(&bytes)?, at: asked.at, caller };
        let id = node.access.sessions().offer(download)?;
        Ok(api::DownloadAddress { v: api::V, url: format!("/v1/downloads/{id}") })
    })
    .await
}

async fn fetch(State(node): State<Arc<Node>>, uri: Uri, headers: HeaderMap) -> Response {
    let id = String::from_utf8_lossy(&segment(&uri, 2)).into_owned();
    let Some(Download { bucket, path, at, caller }) = node.access.sessions().take_download(&id) else {
        let error = Error::new(Kind::NotFound, "this address works once, and only for a minute");
        return error.hint("start the download again").into_response();
    };
    let content = files::content_at(
        Arc::clone(&node),
        caller.clone(),
        (bucket, path),
        headers,
        FetchQuery { at, check_first: false },
    );
    download_results::track(&node, &caller, id.as_bytes(), content).await
}

async fn result(uri: Uri) -> Response {
    reply(download_results::state(&segment(&uri, 3)))
}
