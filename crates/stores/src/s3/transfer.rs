//! Sends one request. It may take any time while bytes move, because a pack needs minutes on a slow line.

use super::S3;
use crate::store::MAX_OBJECT;
use bytes::Bytes;
use http_body::{Frame, SizeHint};
use parking_lot::Mutex;
use reqwest::header::HeaderMap;
use reqwest::{RequestBuilder, StatusCode};
use std::convert::Infallible;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::{Duration, Instant};
use url::Url;
use wizefs_api::error::{Error, Kind};
use wizefs_web::WebClient;

/// A request ends when no byte has moved for this long. The kernel may need much of it for what it has taken.
const TIMEOUT: Duration = Duration::from_secs(30);
/// How often a request looks whether it must end.
const TICK: Duration = Duration::from_millis(100);
/// The bytes that are handed to the connection at once.
const CHUNK: usize = 64 << 10;

pub struct Reply {
    pub status: StatusCode,
    pub headers: HeaderMap,
    pub body: Vec<u8>,
}

impl Reply {
    pub(super) fn header(&self, name: &str) -> Option<&str> {
        self.headers.get(name)?.to_str().ok()
    }

    /// A field of the XML that explains an error.
    pub(super) fn field(&self, name: &str) -> Option<String> {
        let text = str::from_utf8(self.body.get(..8192).unwrap_or(&self.body)).ok()?;
        Some(text.split_once(&format!("<{name}>"))?.1.split_once('<')?.0.trim().to_owned())
    }
}

/// Why a request has no reply.
pub(super) enum Failure {
    Broken(reqwest::Error),
    Stalled,
    Stopped,
    TooLarge,
}

impl Failure {
    pub(super) fn error(self, web: &WebClient, server: &Url) -> Error {
        let text = match self {
            Failure::Broken(error) => {
                let error = web.unreachable(server, &error.without_url());
                // rustls' error is hidden behind several others, which pass on only its text.
                let is_of_certificate = error.message.contains("certificate");
                return if is_of_certificate {
                    error.hint("if its certificate is private, give it with --ca FILE")
                } else {
                    error
                };
            }
            Failure::Stalled => format!("has not answered for {} s", TIMEOUT.as_secs()),
            Failure::Stopped => "has not answered in time".to_owned(),
            Failure::TooLarge => "sends more than any object has".to_owned(),
        };
        Error::new(Kind::Unreachable, format!("{} {text}", server.authority())).hint("try again later")
    }
}

/// A body that notes when the connection takes more of it.
struct Upload {
    rest: Bytes,
    moved: Arc<Mutex<Instant>>,
}

impl http_body::Body for Upload {
    type Data = Bytes;
    type Error = Infallible;

    fn poll_frame(mut self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<Option<Result<Frame<Bytes>, Infallible>>> {
        *self.moved.lock() = Instant::now();
        let count = self.rest.len().min(CHUNK);
        Poll::Ready((count > 0).then(|| Ok(Frame::data(self.rest.split_to(count)))))
    }

    fn size_hint(&self) -> SizeHint {
        SizeHint::with_exact(self.rest.len() as u64)
    }
}

async fn receive(request: RequestBuilder, moved: &Mutex<Instant>) -> Result<Reply, Failure> {
    let mut reply = request.send().await.map_err(Failure::Broken)?;
    let mut body = Vec::with_capacity(MAX_OBJECT.min(reply.content_length().unwrap_or(0) as usize));
    while let Some(chunk) = reply.chunk().await.map_err(Failure::Broken)? {
        *moved.lock() = Instant::now();
        if body.len() + chunk.len() > MAX_OBJECT {
            return Err(Failure::TooLarge);
        }
        body.extend_from_slice(&chunk);
    }
    Ok(Reply { status: reply.status(), headers: std::mem::take(reply.headers_mut()), body })
}

impl S3 {
    pub(super) fn send(&self, request: RequestBuilder, body: Option<&Bytes>) -> Result<Reply, Failure> {
        let moved = Arc::new(Mutex::new(Instant::now()));
        let request = match body {
            Some(bytes) => request.body(reqwest::Body::wrap(Upload { rest: bytes.clone(), moved: Arc::clone(&moved) })),
            None => request,
        };
        let watch = async {
            while !(self.stop)() {
                if moved.lock().elapsed() > TIMEOUT {
                    return Failure::Stalled;
                }
                tokio::time::sleep(TICK).await;
            }
            Failure::Stopped
        };
        self.web.block_on(async {
            tokio::select! {
                biased;
                failure = watch => Err(failure),
                reply = receive(request, &moved) => reply,
            }
        })
    }
}
