//! What all routes share: connections, access, bodies, replies and the OpenAPI document. It has no route.
//!
//! [`client`] sends requests to other web servers.

pub(crate) mod access;
pub(crate) mod auth;
pub(crate) mod behind;
pub(crate) mod body;
pub(crate) mod connections;
pub(crate) mod content;
pub(crate) mod content_stream;
pub(crate) mod download_results;
pub(crate) mod form;
pub(crate) mod forward;
pub(crate) mod gate;
pub(crate) mod handler;
mod hot_files;
mod logins;
pub(crate) mod offers;
pub(crate) mod openapi;
pub(crate) mod places;
mod proxies;
pub(crate) mod ranges;
pub(crate) mod remote;
mod strict;
pub(crate) mod v0_failure;

use crate::api;
use crate::error::{Error, Kind, Result};
use axum::http::{StatusCode, Uri, header};
use axum::response::{IntoResponse, Response};
use percent_encoding::percent_decode_str;
use serde::{Deserialize, Serialize};
use std::any::Any;

/// The largest JSON body, in bytes. The content of a `put` is streamed instead.
const JSON_LIMIT: usize = 2 << 20;

/// One type for the work of all requests, so that the code which runs it is compiled once.
type Work<T> = Box<dyn FnOnce() -> Result<T> + Send>;

/// Run a blocking call of the node on a worker thread and answer with its result as JSON.
pub(crate) fn answer<T: Serialize>(
    work: impl FnOnce() -> Result<T> + Send + 'static,
) -> impl Future<Output = Response> {
    respond(Box::new(move || work().map(|value| json(&value))))
}

async fn respond(work: Work<Response>) -> Response {
    blocking(work).await.into_response()
}

/// `reply` with a warning if the request has chosen a weak passphrase.
pub(crate) fn warn_if_weak<T>(reply: T, passphrase: Option<&[u8]>) -> crate::api::Warned<T> {
    crate::api::Warned::new(reply, passphrase.and_then(crate::passphrase::weakness))
}

/// Run a blocking call of the node on a worker thread.
pub(crate) fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T> + Send + 'static,
) -> impl Future<Output = Result<T>> {
    unboxed(Box::new(move || Ok(Box::new(work()?))))
}

async fn unboxed<T: 'static>(work: Work<Box<dyn Any + Send>>) -> Result<T> {
    Ok(*on_worker(work).await?.downcast().expect("invariant: the work has boxed a value of this type"))
}

/// This is not generic, because tokio's code for a task is compiled again for each type that it runs.
async fn on_worker(work: Work<Box<dyn Any + Send>>) -> Result<Box<dyn Any + Send>> {
    let done = tokio::task::spawn_blocking(wizefs_fs::Actors::carry(work)).await;
    done.map_err(|e| Error::new(Kind::Internal, format!("a request failed: {e}")))?
}

/// Parse the JSON body of a request. The content type is ignored, because curl sends that of a form.
fn parse<T: for<'a> Deserialize<'a>>(body: &[u8]) -> Result<T> {
    crate::text_file::json(body)
        .map_err(|e| Error::new(Kind::Usage, format!("the body is not the JSON that is expected: {e}")))
}

pub(crate) fn json(value: &impl Serialize) -> Response {
    match serde_json::to_string(value) {
        Ok(text) => ([(header::CONTENT_TYPE, "application/json")], text + "\n").into_response(),
        Err(e) => Error::new(Kind::Internal, format!("cannot write the answer: {e}")).into_response(),
    }
}

impl IntoResponse for Error {
    fn into_response(self) -> Response {
        let status = StatusCode::from_u16(self.kind.http()).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
        failure(&self, status)
    }
}

pub(crate) fn failure(error: &Error, status: StatusCode) -> Response {
    if error.kind == Kind::Internal {
        tracing::warn!(kind = error.kind.name(), "{error}");
    } else if status.is_server_error() {
        // The message may name an encrypted file, so only the client gets it.
        tracing::warn!(kind = error.kind.name(), "a request has failed");
    }
    let mut reply = json(&api::ErrorBody::from(error));
    *reply.status_mut() = status;
    reply.extensions_mut().insert(error.clone());
    reply
}

/// The decoded bytes of the path segment with this number. Segments may contain bytes that are not UTF-8, which the framework's
/// own extractor refuses.
pub(crate) fn segment(uri: &Uri, number: usize) -> Vec<u8> {
    let raw = uri.path().split('/').nth(number + 1).unwrap_or_default();
    percent_decode_str(raw).collect()
}

/// Everything from the path segment with this number on, decoded, without a slash at the end.
pub(crate) fn rest_of(uri: &Uri, number: usize) -> Vec<u8> {
    let raw = uri.path().splitn(number + 2, '/').nth(number + 1).unwrap_or_default();
    let bytes: Vec<u8> = percent_decode_str(raw).collect();
    bytes.strip_suffix(b"/").map(<[u8]>::to_vec).unwrap_or(bytes)
}

/// The bucket named in the path segment with this number.
pub(crate) fn bucket_at(uri: &Uri, number: usize) -> Result<crate::name::BucketName> {
    crate::name::BucketName::new(&String::from_utf8_lossy(&segment(uri, number)))
}

/// The bucket and the path of `/v1/buckets/BUCKET/WHAT/PATH`.
pub(crate) fn target(uri: &Uri) -> Result<(crate::name::BucketName, wizefs_fs::BucketPath)> {
    Ok((bucket_at(uri, 2)?, crate::name::bucket_path(&rest_of(uri, 4))?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn segments_are_bytes() {
        let uri: Uri = "/v1/buckets/docs/files/a%2Fb/%FF?x=1".parse().unwrap();
        assert_eq!(segment(&uri, 2), b"docs");
        assert_eq!(rest_of(&uri, 4), b"a/b/\xff");
        assert_eq!(rest_of(&uri, 9), b"");
        let uri: Uri = "/v1/buckets/docs/entries/sub/".parse().unwrap();
        assert_eq!(rest_of(&uri, 4), b"sub");
    }
}
