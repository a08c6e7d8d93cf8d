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

use axum::http::Uri;
use axum::response::{IntoResponse, Response};
use percent_encoding::percent_decode_str;
use serde::{Deserialize, Serialize};
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_api::response::json;
use wizefs_runner::blocking::{Work, blocking};

/// The largest JSON body, in bytes. The content of a `put` is streamed instead.
const JSON_LIMIT: usize = 2 << 20;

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
pub(crate) fn warn_if_weak<T>(reply: T, passphrase: Option<&[u8]>) -> api::Warned<T> {
    api::Warned::new(reply, passphrase.and_then(wizefs_datadir::passphrase::weakness))
}

/// Parse the JSON body of a request. The content type is ignored, because curl sends that of a form.
fn parse<T: for<'a> Deserialize<'a>>(body: &[u8]) -> Result<T> {
    wizefs_datadir::text_file::json(body)
        .map_err(|e| Error::new(Kind::Usage, format!("the body is not the JSON that is expected: {e}")))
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
pub(crate) fn bucket_at(uri: &Uri, number: usize) -> Result<BucketName> {
    BucketName::new(&String::from_utf8_lossy(&segment(uri, number)))
}

/// The bucket and the path of `/v1/buckets/BUCKET/WHAT/PATH`.
pub(crate) fn target(uri: &Uri) -> Result<(BucketName, wizefs_fs::BucketPath)> {
    Ok((bucket_at(uri, 2)?, wizefs_api::name::bucket_path(&rest_of(uri, 4))?))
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
