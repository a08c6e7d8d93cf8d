//! Request bodies: JSON with any content type, uploads as a stream that worker threads read, and limits for slow clients.

use axum::body::{Body, Bytes};
use axum::extract::{FromRequest, FromRequestParts, Query, Request};
use axum::http::request::Parts;
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::Response;
use futures_util::{StreamExt, TryStreamExt};
use http_body_util::BodyExt;
use parking_lot::Mutex;
use serde::de::DeserializeOwned;
use std::io::{self, Read};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;
use tokio_util::io::{StreamReader, SyncIoBridge};
use wizefs_api::error::{Error, Kind, Result};

/// The minimum speed of a body: a client that sends very slowly would occupy a place for nothing.
#[derive(Clone, Copy)]
struct Pace {
    /// A body may take this long ...
    grace: Duration,
    /// ... and one second more for each of these bytes that have arrived.
    bytes_per_second: u64,
}

const PACE: Pace = Pace { grace: Duration::from_secs(30), bytes_per_second: 1024 };

/// Why the content of a PUT is not a complete file, or cannot be stored as it is, with the status for that.
pub(crate) fn unfit(headers: &HeaderMap) -> Option<(Error, StatusCode)> {
    let no = |text: &str, status| Some((Error::new(Kind::Usage, text).without_hint(), status));
    if headers.contains_key(header::CONTENT_RANGE) {
        return no("a part of a file is not stored, only all of it: leave Content-Range out", StatusCode::BAD_REQUEST);
    }
    let mut encodings = headers.get_all(header::CONTENT_ENCODING).iter();
    if encodings.any(|encoding| !encoding.as_bytes().eq_ignore_ascii_case(b"identity")) {
        return no("a body is stored as it is: leave Content-Encoding out", StatusCode::UNSUPPORTED_MEDIA_TYPE);
    }
    None
}

/// A body that was read completely, or the reason why not. The content type is ignored, because curl sends JSON as a form.
pub(crate) struct Sent(Result<Bytes>);

impl Sent {
    /// The body of this request.
    pub(crate) async fn of(request: Request) -> Sent {
        Sent(Bytes::from_request(request, &()).await.map_err(|rejection| {
            let text = rejection.body_text();
            match rejection.status() {
                StatusCode::PAYLOAD_TOO_LARGE => Error::new(Kind::TooLarge, "the body of the request is too large"),
                _ if is_too_slow(&rejection) => Error::new(Kind::TooSlow, SLOW),
                _ => Error::new(Kind::Usage, format!("the body of the request cannot be read: {text}")),
            }
        }))
    }

    /// The JSON in it.
    pub(crate) fn json<T: DeserializeOwned>(&self) -> Result<T> {
        super::parse(self.0.as_ref().map_err(Error::clone)?)
    }

    /// As [`Sent::json`], for a request whose fields are all optional, so that it needs no body.
    pub(crate) fn json_or_default<T: DeserializeOwned + Default>(&self) -> Result<T> {
        if self.0.as_ref().is_ok_and(Bytes::is_empty) { Ok(T::default()) } else { self.json() }
    }

    /// The bytes in it.
    pub(crate) fn bytes(self) -> Result<Bytes> {
        self.0
    }
}

impl<S: Send + Sync> FromRequest<S> for Sent {
    type Rejection = std::convert::Infallible;

    async fn from_request(request: Request, _: &S) -> Result<Sent, Self::Rejection> {
        Ok(Sent::of(request).await)
    }
}

/// The query of a request. A mistake in it is reported like every other failure.
pub(crate) struct QueryParams<T>(pub(crate) T);

impl<S: Send + Sync, T: DeserializeOwned> FromRequestParts<S> for QueryParams<T> {
    type Rejection = Error;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<QueryParams<T>> {
        let asked = Query::try_from_uri(&parts.uri);
        asked.map(|Query(asked)| QueryParams(asked)).map_err(|e| Error::new(Kind::Usage, e.body_text().to_lowercase()))
    }
}

/// An upload as a worker thread reads it. It remembers whether it failed because of the client, and not because of a full or
/// broken disk.
pub(crate) struct Upload {
    reader: Box<dyn Read + Send>,
    failed: Arc<Mutex<Option<Error>>>,
    /// The client waits for the first read before it sends anything.
    waits: bool,
}

impl Upload {
    pub(crate) fn of_body(body: Body) -> Upload {
        Upload::of_stream(TryStreamExt::map_err(body.into_data_stream(), |e| broken_off(&e, &e.to_string())))
    }

    /// Must be called on a thread of the runtime.
    pub(crate) fn of_stream(
        stream: impl futures_util::Stream<Item = Result<Bytes>> + Send + Unpin + 'static,
    ) -> Upload {
        let failed = Arc::new(Mutex::new(None));
        let note = Arc::clone(&failed);
        let stream = stream.map_err(move |error| {
            *note.lock() = Some(error.clone());
            io::Error::other(error)
        });
        Upload { reader: Box::new(SyncIoBridge::new(StreamReader::new(stream))), failed, waits: false }
    }

    /// The upload of a request with these fields. With `Expect: 100-continue`, the client waits.
    pub(crate) fn of_client(mut self, headers: &HeaderMap) -> Upload {
        let expected = headers.get(header::EXPECT);
        self.waits = expected.is_some_and(|what| what.as_bytes().eq_ignore_ascii_case(b"100-continue"));
        self
    }

    /// Read the body to its end, for a request that is refused anyway.
    pub(crate) async fn refuse<T: Send + 'static>(self, error: Error) -> Result<T> {
        wizefs_runner::blocking::blocking(move || self.settle(Err(error))).await
    }

    /// The same, with a specific status.
    pub(crate) async fn refuse_as(self, (error, status): (Error, StatusCode)) -> Response {
        match self.refuse::<std::convert::Infallible>(error).await {
            Ok(never) => match never {},
            Err(error) => wizefs_api::response::failure(&error, status),
        }
    }

    /// Finish the upload. After a failure, read the rest, unless the client has not started to send. Otherwise a client that is
    /// still sending would take the closed connection for the answer. If the client caused the failure, report that.
    pub(crate) fn settle<T>(mut self, result: Result<T>) -> Result<T> {
        let failed = self.failed.lock().take();
        match (result, failed) {
            (Err(_), Some(client)) => Err(client),
            (Err(error), None) if self.waits => Err(error),
            (Err(error), None) => {
                if let Err(e) = io::copy(&mut self.reader, &mut io::sink()) {
                    tracing::debug!(error = %e, "the rest of a refused upload");
                }
                Err(error)
            }
            (done, _) => done,
        }
    }
}

impl Read for Upload {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        self.waits = false;
        self.reader.read(out)
    }
}

/// Read the body of a stranger's request for a while. A proxy that is still sending would turn the 401 into a 502.
pub(crate) async fn discard(request: Request) {
    const PAUSE: Duration = Duration::from_secs(2);

    if request.headers().contains_key(header::EXPECT) {
        return;
    }
    let mut body = paced(request).into_body();
    while let Ok(Some(Ok(_))) = tokio::time::timeout(PAUSE, body.frame()).await {}
}

const SLOW: &str = "the body of the request comes too slowly";

/// Whether a body has failed because of [`paced`].
pub(crate) fn is_too_slow(error: &(dyn std::error::Error + 'static)) -> bool {
    let mut causes = std::iter::successors(Some(error), |error| error.source());
    causes.any(|cause| cause.downcast_ref::<io::Error>().is_some_and(|e| e.kind() == io::ErrorKind::TimedOut))
}

/// The error for an upload that ended early. `text` describes its cause.
pub(crate) fn broken_off(cause: &(dyn std::error::Error + 'static), text: &str) -> Error {
    if is_too_slow(cause) {
        return Error::new(Kind::TooSlow, SLOW);
    }
    Error::new(Kind::Usage, format!("the upload broke off: {text}"))
}

/// The same request, with a body that fails if the client is too slow.
pub(crate) fn paced(request: Request) -> Request {
    request.map(|body| if http_body::Body::is_end_stream(&body) { body } else { PACE.of(body) })
}

impl Pace {
    fn of(self, body: Body) -> Body {
        let pieces =
            futures_util::stream::unfold((Some(body), None, 0_u64), move |(body, start, received)| async move {
                let mut body = body?;
                // The time starts when the body is first read, not while the request waits for a place.
                let start = start.unwrap_or_else(Instant::now);
                let end = start + self.grace + Duration::from_secs(received / self.bytes_per_second);
                match tokio::time::timeout_at(end, body.frame()).await {
                    Ok(None) => None,
                    Ok(Some(Ok(frame))) => {
                        let data = frame.into_data().unwrap_or_default();
                        let received = received + data.len() as u64;
                        Some((Ok(data), (Some(body), Some(start), received)))
                    }
                    Ok(Some(Err(e))) => Some((Err(io::Error::other(e)), (None, Some(start), received))),
                    Err(_) => Some((Err(io::Error::new(io::ErrorKind::TimedOut, SLOW)), (None, Some(start), received))),
                }
            });
        Body::from_stream(pieces.boxed())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::sync::mpsc;

    const TEST: Pace = Pace { grace: Duration::from_millis(20), bytes_per_second: 1 };

    fn on_runtime(work: impl Future<Output = ()>) {
        tokio::runtime::Builder::new_current_thread().enable_all().start_paused(true).build().unwrap().block_on(work);
    }

    /// A body whose pieces a test sends.
    fn by_hand() -> (mpsc::Sender<Bytes>, Body) {
        let (sender, receiver) = mpsc::channel::<Bytes>(1);
        let pieces = futures_util::stream::unfold(receiver, |mut receiver| async {
            Some((Ok::<_, io::Error>(receiver.recv().await?), receiver))
        });
        (sender, TEST.of(Body::from_stream(pieces.boxed())))
    }

    #[test]
    fn a_part_of_a_file_or_a_packed_one_is_not_stored() {
        fn check(name: &'static str, value: &'static str, expect: Option<u16>) {
            let headers = HeaderMap::from_iter([(
                header::HeaderName::from_static(name),
                header::HeaderValue::from_static(value),
            )]);
            assert_eq!(unfit(&headers).map(|(_, status)| status.as_u16()), expect, "{name}: {value}");
        }
        check("content-range", "bytes 900-999/1000", Some(400));
        check("content-encoding", "gzip", Some(415));
        check("content-encoding", "identity, gzip", Some(415));
        check("content-encoding", "Identity", None);
        check("content-type", "text/plain", None);
    }

    #[test]
    fn who_sends_nothing_is_cut_off() {
        on_runtime(async {
            let (_sender, mut body) = by_hand();
            let failure = body.frame().await.unwrap().unwrap_err();
            assert!(is_too_slow(&failure), "{failure}");
            assert!(is_too_slow(&tonic::Status::from_error(Box::new(failure))));
            assert!(body.frame().await.is_none(), "it ends with its failure");
        });
    }

    #[test]
    fn who_sends_enough_is_not() {
        on_runtime(async {
            let (sender, mut body) = by_hand();
            // First an hour's worth of bytes, so that there is time afterwards.
            sender.send(Bytes::from(vec![0; 3600])).await.unwrap();
            body.frame().await.unwrap().unwrap();
            tokio::time::sleep(TEST.grace * 2).await;
            sender.send(Bytes::from_static(b"x")).await.unwrap();
            assert_eq!(body.frame().await.unwrap().unwrap().into_data().unwrap(), Bytes::from_static(b"x"));
        });
    }
}
