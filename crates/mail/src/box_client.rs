//! Requests to a box. Its host is not trusted: every reply has a limit in bytes and in time, and a redirect may only lead to HTTPS.

use crate::format::box_protocol::{
    BoxAddress, Challenge, Listed, Listing, PART_BYTES, PATH, Postmark, Puzzle, WAIT, id_of,
};
use crate::format::is_hex;
use bytes::Bytes;
use http_body::Frame;
use http_body_util::{BodyExt, Limited, StreamBody};
use parking_lot::Mutex;
use reqwest::{Body, Method, Response, StatusCode};
use serde::de::DeserializeOwned;
use std::io::{self, Read};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{Notify, watch};
use tokio::time::{sleep, timeout};
use url::Url;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_fs::{Pieces, Verified};
use wizefs_web::{WebClient, cause, is_upgrade, location, pause_after, web_url};

/// How long connecting may take.
const CONNECTING: Duration = Duration::from_secs(10);
/// How long a small request may take, and a pause in a download.
const PATIENCE: Duration = Duration::from_secs(20);
/// How long an upload may stand still. At its end, the host writes all of it to its disk.
const STORING: Duration = Duration::from_secs(120);
/// How long a busy host is waited for, in one request. The courier tries again later.
const MAX_WAIT: Duration = Duration::from_secs(10);
/// The longest reply with JSON, in bytes.
const JSON_BYTES: usize = 2 << 20;

/// The way to one box. Its methods block, and end early when the node stops.
pub(crate) struct BoxClient {
    address: BoxAddress,
    /// It changes if the host leads to HTTPS.
    host: Mutex<Url>,
    web: WebClient,
    stopping: watch::Receiver<bool>,
    cancelled: Option<watch::Receiver<()>>,
    /// Notified for each piece that is sent.
    progress: Arc<Notify>,
}

impl BoxClient {
    pub(crate) fn new(address: BoxAddress, stopping: watch::Receiver<bool>) -> Result<BoxClient> {
        let odd =
            || Error::new(Kind::Unreachable, format!("{} is not the address of a host", address.host)).without_hint();
        let host = web_url(&address.host).ok_or_else(odd)?;
        let web = WebClient::proxied(&host, CONNECTING)?;
        Ok(BoxClient { address, host: Mutex::new(host), web, stopping, cancelled: None, progress: Arc::default() })
    }

    /// Requests also end with [`Kind::Stopping`] when this signal changes or ends.
    pub(crate) fn until(self, signal: watch::Receiver<()>) -> BoxClient {
        BoxClient { cancelled: Some(signal), ..self }
    }

    /// Post a sealed letter. `claim` is the secret that takes it back.
    ///
    /// # Errors
    /// [`Kind::TooLarge`] if it will never fit; [`Kind::NoSpace`] while the box is full.
    pub(crate) fn post(&self, claim: &str, letter: &Verified, until: Option<i64>) -> Result<Postmark> {
        let (id, size) = (id_of(claim), letter.size());
        let until = until.map(|until| format!("&until={until}")).unwrap_or_default();
        let stamped = || {
            let query = format!("?letter={id}&size={size}");
            let offer: Challenge =
                self.json(self.ask(Method::GET, &format!("/stamp{query}"), "", &Body::default, PATIENCE)?)?;
            let stamp = Puzzle::new(&offer.challenge, &self.address.id, &id).solve()?;
            Ok::<_, Error>((format!("{query}&stamp={stamp}{until}"), offer.parts && size > PART_BYTES))
        };
        let (query, takes_parts) = stamped()?;
        let mut reply = self.ask(Method::POST, &query, "", &|| self.body(letter.all()), STORING);
        // A web server may also just hang up on a request that is too large.
        if takes_parts && reply.as_ref().is_err_and(|error| matches!(error.kind, Kind::TooLarge | Kind::Failed)) {
            letter.check()?;
            let (query, _) = stamped()?;
            reply = (0..size).step_by(PART_BYTES as usize).try_fold(Body::default(), |_, at| {
                let part = || self.body(letter.pieces(at, size.min(at + PART_BYTES) - 1));
                self.ask(Method::POST, &format!("{query}&at={at}"), "", &part, STORING)
            });
        }
        // The box itself has said that it has room.
        self.json(reply.map_err(|error| match error.kind {
            Kind::TooLarge => self.failed(Kind::Unreachable, "is behind a web server that refuses so large a request"),
            _ => error,
        })?)
    }

    fn body(&self, mut pieces: Pieces) -> Body {
        let progress = Arc::clone(&self.progress);
        let next = move || {
            progress.notify_one();
            pieces.next_piece().map(|piece| piece.map(Bytes::from_owner).map(Frame::data)).transpose()
        };
        Body::wrap(StreamBody::new(futures_util::stream::iter(std::iter::from_fn(next))))
    }

    /// List the letters. With the tag of an earlier list, wait a while for a change.
    pub(crate) fn list(&self, secret: &str, seen: &str) -> Result<Listing> {
        let patience = if seen.is_empty() { PATIENCE } else { WAIT + PATIENCE };
        let listing: Listing =
            self.json(self.ask(Method::GET, &format!("?seen={seen}"), secret, &Body::default, patience)?)?;
        let is_valid = is_hex(&listing.tag, 64) && listing.letters.iter().all(|listed| is_hex(&listed.letter, 64));
        if is_valid { Ok(listing) } else { Err(self.failed(Kind::Unreachable, "sends a malformed list")) }
    }

    /// Begin to fetch a letter.
    pub(crate) fn fetch(&self, secret: &str, listed: &Listed) -> Result<Download<'_>> {
        let body = self.ask(Method::GET, &format!("/{}", listed.letter), secret, &Body::default, PATIENCE)?;
        Ok(Download { client: self, body, piece: Bytes::new(), left: listed.size, failure: None })
    }

    /// Delete a letter, with the secret of the box or with the claim of its sender.
    pub(crate) fn delete(&self, secret: &str, letter: &str) -> Result<()> {
        self.ask(Method::DELETE, &format!("/{letter}"), secret, &Body::default, PATIENCE).map(drop)
    }

    fn send(&self, method: Method, below: &str, secret: &str, body: Body, patience: Duration) -> Result<Response> {
        let url = self.host.lock().join(&format!("{PATH}{}{below}", self.address.id)).map_err(|e| self.broken(&e))?;
        let mut request = self.web.request(method, url.clone()).body(body);
        if !secret.is_empty() {
            request = request.bearer_auth(secret);
        }
        self.within(patience, async { request.send().await })?.map_err(|e| match e.is_connect() {
            true => self.web.unreachable(&url, &e),
            false => self.failed(Kind::Failed, &format!("did not get the request: {}", cause(&e))),
        })
    }

    /// Send a request, and again if the host is busy or leads to HTTPS.
    fn ask(
        &self,
        method: Method,
        below: &str,
        secret: &str,
        body: &dyn Fn() -> Body,
        patience: Duration,
    ) -> Result<Body> {
        let (mut tries, mut waited) = (0, Duration::ZERO);
        let reply = loop {
            let reply = self.send(method.clone(), below, secret, body(), patience)?;
            let to = location(&reply).filter(|to| reply.status().is_redirection() && is_upgrade(reply.url(), to));
            match (to, pause_after(&reply, tries)) {
                (Some(to), _) => *self.host.lock() = to,
                (None, Some(pause)) if waited.saturating_add(pause) <= MAX_WAIT => {
                    (tries, waited) = (tries + 1, waited + pause);
                    self.within(PATIENCE, async { sleep(pause).await })?;
                }
                _ => break reply,
            }
        };
        Err(match reply.status() {
            StatusCode::OK => return Ok(reply.into()),
            StatusCode::NOT_FOUND => self.failed(Kind::NotFound, "does not exist"),
            StatusCode::PAYLOAD_TOO_LARGE => self.failed(Kind::TooLarge, "is too small for this message"),
            StatusCode::INSUFFICIENT_STORAGE => self.failed(Kind::NoSpace, "is full"),
            status => self.failed(Kind::Unreachable, &format!("answers {status}")),
        })
    }

    fn json<T: DeserializeOwned>(&self, body: Body) -> Result<T> {
        let bytes =
            self.within(PATIENCE, Limited::new(body, JSON_BYTES).collect())?.map_err(|e| self.broken(&cause(&*e)))?;
        serde_json::from_slice(&bytes.to_bytes()).map_err(|_| self.failed(Kind::Unreachable, "is not one of wizefs"))
    }

    /// Wait for `work`, unless nothing is sent for the time `patience`.
    fn within<T>(&self, patience: Duration, work: impl Future<Output = T>) -> Result<T> {
        let mut stopping = self.stopping.clone();
        let cancelled = async { Some(self.cancelled.clone()?.changed().await) };
        let silence = async { while timeout(patience, self.progress.notified()).await.is_ok() {} };
        self.web.block_on(async {
            tokio::select! {
                biased;
                _ = stopping.wait_for(|stopping| *stopping) => Err(Error::new(Kind::Stopping, "the node is stopping")),
                Some(_) = cancelled => Err(Error::new(Kind::Stopping, "the request was cancelled")),
                done = work => Ok(done),
                () = silence => Err(self.failed(Kind::Unreachable, "does not answer in time")),
            }
        })
    }

    fn failed(&self, kind: Kind, what: &str) -> Error {
        Error::new(kind, format!("the box at {} {what}", self.address.host)).without_hint()
    }

    fn broken(&self, why: &dyn std::fmt::Display) -> Error {
        self.failed(Kind::Unreachable, &format!("is not reachable: {why}"))
    }
}

/// A letter on its way from the box.
pub(crate) struct Download<'a> {
    client: &'a BoxClient,
    body: Body,
    piece: Bytes,
    left: u64,
    /// Why the transfer broke off. The letter itself may be intact then.
    pub(crate) failure: Option<Error>,
}

impl Download<'_> {
    fn next_piece(&mut self) -> Result<Bytes> {
        let frame = self.client.within(PATIENCE, self.body.frame())?;
        let frame = frame.ok_or_else(|| self.client.broken(&"the letter ends early"))?;
        let piece = frame.map_err(|e| self.client.broken(&cause(&e)))?.into_data().unwrap_or_default();
        let left = self.left.checked_sub(piece.len() as u64);
        self.left = left.ok_or_else(|| self.client.failed(Kind::Unreachable, "sends more than it announced"))?;
        Ok(piece)
    }
}

impl Read for Download<'_> {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        while self.piece.is_empty() && self.left > 0 {
            self.piece = self.next_piece().map_err(|error| io::Error::other(self.failure.insert(error).clone()))?;
        }
        let count = out.len().min(self.piece.len());
        out[..count].copy_from_slice(&self.piece.split_to(count));
        Ok(count)
    }
}
