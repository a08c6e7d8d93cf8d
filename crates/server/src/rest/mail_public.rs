//! The card and the boxes on the listener for strangers. Everything here is public or sealed.

use crate::http::auth::bearer;
use crate::http::body::{Upload, paced};
use crate::http::content_stream;
use axum::body::Body;
use axum::extract::{Query, Request};
use axum::http::{HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use std::sync::Arc;
use tokio::sync::Semaphore;
use tokio::time::{Instant, sleep_until};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::response::json;
use wizefs_mail::format::box_protocol::{self, Listing, Posting, WAIT};
use wizefs_mail::format::card;
use wizefs_node::Node;
use wizefs_runner::blocking::blocking;

/// The most letters on their way at once. Strangers have their own places, so that they cannot take those of the owner.
static UPLOADS: Semaphore = Semaphore::const_new(64);
/// The most worker threads for the other requests.
static WORKERS: Semaphore = Semaphore::const_new(16);

/// Whether a path is served here.
pub(crate) fn is_public(path: &str) -> bool {
    path == card::PATH || path.starts_with(box_protocol::PATH)
}

/// Answer a request, and count it.
pub(crate) async fn serve_public(node: Arc<Node>, request: Request) -> Response {
    let (start, method) = (Instant::now(), request.method().clone());
    let mut reply = route(Arc::clone(&node), request).await.unwrap_or_else(|error| failed(&error));
    reply.headers_mut().insert(header::X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
    reply.headers_mut().insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
    node.counters.answered("site", method.as_str(), reply.status().as_u16(), start.elapsed());
    reply
}

/// Strangers learn no path of this machine.
fn failed(error: &Error) -> Response {
    let status = StatusCode::from_u16(error.kind.http()).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
    if status == StatusCode::INTERNAL_SERVER_ERROR {
        tracing::warn!(kind = error.kind.name(), "a box does not work: {error}");
    }
    let text = match error.kind {
        Kind::Usage | Kind::NotFound | Kind::TooLarge | Kind::Unauthorised => &error.message,
        _ => status.canonical_reason().unwrap_or_default(),
    };
    (status, format!("{text}\n")).into_response()
}

async fn on_worker<T: Send + 'static>(work: impl FnOnce() -> Result<T> + Send + 'static) -> Result<T> {
    // The place goes with the work, which continues if the client hangs up.
    let place = WORKERS.acquire().await;
    blocking(move || (work(), place).0).await
}

async fn route(node: Arc<Node>, request: Request) -> Result<Response> {
    if node.runner.is_stopping() {
        return Err(Error::new(Kind::Stopping, "the node is stopping"));
    }
    let (method, uri, secret) = (request.method().clone(), request.uri().clone(), bearer(request.headers()).to_owned());
    let below = uri.path().strip_prefix(box_protocol::PATH).unwrap_or_default();
    let (id, part) = below.split_once('/').unwrap_or((below, ""));
    let (id, letter) = (id.to_owned(), part.to_owned());
    let posting = Query::<Posting>::try_from_uri(&uri).map(|query| query.0);
    let posting = posting.map_err(|_| Error::new(Kind::Usage, "the query must name the letter and its size"));
    Ok(match (method.as_str(), part) {
        ("GET" | "HEAD", _) if uri.path() == card::PATH => {
            on_worker(move || node.mail.public_card()).await?.into_response()
        }
        ("GET", "") => {
            let seen = uri.query().and_then(|query| query.strip_prefix("seen="));
            json(&list(&node, &id, &secret, seen).await?)
        }
        ("GET", "stamp") => json(&on_worker(move || node.mail.box_challenge(&id, &posting?)).await?),
        ("GET", _) => {
            let content = on_worker(move || node.mail.box_fetch(&id, &secret, &letter)).await?;
            let head = [(header::CONTENT_TYPE, "application/octet-stream")];
            (head, Body::from_stream(content_stream::rest(content.all()))).into_response()
        }
        ("POST", "") if !id.is_empty() => {
            let posting = posting?;
            node.mail.admit_posting(&id, &posting)?;
            let place = UPLOADS.try_acquire().map_err(|_| Error::new(Kind::Overloaded, "too many letters at once"))?;
            let mut body = Upload::of_body(paced(request).into_body());
            json(&blocking(move || (node.mail.box_take(&id, &posting, &mut body), place).0).await?)
        }
        ("DELETE", _) if !part.is_empty() => {
            on_worker(move || node.mail.box_delete(&id, &secret, &letter)).await?.into_response()
        }
        _ => StatusCode::METHOD_NOT_ALLOWED.into_response(),
    })
}

/// The list of a box, as soon as it differs from the one with the tag `seen`. Waiting takes no thread.
async fn list(node: &Arc<Node>, id: &str, secret: &str, seen: Option<&str>) -> Result<Listing> {
    let (end, mut news, mut stopping) = (Instant::now() + WAIT, node.mail.box_news(), node.runner.stopping());
    loop {
        let (node, id, secret) = (Arc::clone(node), id.to_owned(), secret.to_owned());
        let listing = on_worker(move || node.mail.box_list(&id, &secret)).await?;
        if seen != Some(&listing.tag) {
            return Ok(listing);
        }
        tokio::select! {
            _ = news.changed() => {}
            () = sleep_until(end) => return Ok(listing),
            _ = stopping.wait_for(|stopping| *stopping) => return Ok(listing),
        }
    }
}
