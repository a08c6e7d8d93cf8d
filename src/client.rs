//! How commands reach a node: over the socket of the running one, or through the router of a node inside the command.
//!
//! Both have the same routes and types.

mod content;
mod mixed;
mod version;
mod waiting;

pub(crate) use mixed::Part;
pub(crate) use waiting::say_on;

use crate::terminal::Progress;
use crate::terminal::interrupt::{self, interrupted};
use axum::Router;
use axum::body::{Body, Bytes};
use axum::http::{HeaderValue, Method, Request, Response, StatusCode, header};
use http_body_util::BodyExt;
use parking_lot::Mutex;
use rustix::process::Pid;
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::future::Future;
use std::io::Read;
use std::os::unix::net::UnixStream;
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::time::Duration;
use tokio::runtime::Runtime;
use tokio_util::sync::CancellationToken;
use tower::ServiceExt;
use version::Accepted;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::{ErrorBody, NOTE_FIELD, Working, note_text, warnings_in, warnings_in_fields};
use wizefs_datadir::config::Config;
use wizefs_datadir::root::{Root, RootLock, lock_holder, socket};
use wizefs_node::Node;
use wizefs_server::rest;
use wizefs_storage::mounts::in_place::uncovered;
use wizefs_storage::run_mode::RunMode;

/// How long a node inside the command may take to stop after an interrupt.
const SETTLE_PATIENCE: Duration = Duration::from_secs(30);

/// A connection to a node.
pub struct Client {
    runtime: Runtime,
    transport: Transport,
    root: Root,
    /// The process that was reached.
    node: Option<Pid>,
    /// What each request says about its change.
    note: Mutex<Option<HeaderValue>>,
    accepted: Mutex<Accepted>,
}

enum Transport {
    /// A node runs and listens here. The first connection is kept for the first request.
    Socket(Mutex<Option<UnixStream>>),
    /// This process is the node for the moment.
    Own { node: Arc<Node>, router: Router },
}

impl Client {
    /// Reach the running node, or open the root in this process; waits at most 10 s for another command to end.
    ///
    /// # Errors
    /// [`Kind::RootLocked`] after 10 s, and everything that prevents a node from opening its root.
    pub fn open(config: &Config) -> Result<Client> {
        let root = Root::new(&config.root);
        if let Some(client) = Client::running(config)? {
            return Ok(client);
        }
        root.create()?;
        let mut found = None;
        let lock = RootLock::wait(&root, || {
            found = Client::running(config).transpose();
            found.is_none()
        });
        match (found, lock) {
            (Some(client), _) => client,
            (None, Err(e)) => Err(e),
            (None, Ok(lock)) => Client::own(Node::open(config, lock, RunMode::Command, &|_| ())?),
        }
    }

    /// Reach a node that this process has opened.
    pub(crate) fn own(node: Arc<Node>) -> Result<Client> {
        let root = node.root.clone();
        let router = rest::router(Arc::clone(&node), &Arc::default());
        Ok(Client {
            runtime: runtime()?,
            transport: Transport::Own { node, router },
            root,
            node: None,
            note: Mutex::default(),
            accepted: Mutex::new(Accepted::SameVersion { checked: None }),
        })
    }

    /// Reach the running node. Returns `None` if there is none. If it has another version, each request fails with
    /// [`Kind::Unsupported`] before it is sent.
    ///
    /// # Errors
    /// [`Kind::Unauthorised`] if it belongs to another user.
    pub fn running(config: &Config) -> Result<Option<Client>> {
        let root = Root::new(&config.root);
        let Some(stream) = socket::connect(root.path())? else { return Ok(None) };
        let node = process_behind(&stream);
        let transport = Transport::Socket(Mutex::new(Some(stream)));
        let accepted = Mutex::new(Accepted::SameVersion { checked: None });
        Ok(Some(Client { runtime: runtime()?, transport, root, node, note: Mutex::default(), accepted }))
    }

    /// Whether this process had to be the node itself.
    pub(crate) fn is_own(&self) -> bool {
        matches!(self.transport, Transport::Own { .. })
    }

    /// Messages for the user about the state of the root, if this process had to be the node itself.
    pub fn notes(&self) -> Vec<String> {
        match &self.transport {
            Transport::Own { node, .. } => {
                node.mounts.uncovered().iter().map(|(name, folder)| uncovered(name, folder)).collect()
            }
            Transport::Socket(_) => Vec::new(),
        }
    }

    /// Let the next requests carry a note about their changes.
    pub(crate) fn set_note(&self, text: &str) -> Result<()> {
        let field = HeaderValue::from_bytes(note_text(text)?.as_bytes());
        *self.note.lock() = Some(field.map_err(|e| Error::new(Kind::Usage, format!("cannot send this note: {e}")))?);
        Ok(())
    }

    /// Send a request with an optional JSON body, and decode the JSON reply.
    ///
    /// # Errors
    /// The error in the reply; [`Kind::Unreachable`] if the node goes away.
    pub fn call<T: DeserializeOwned>(&self, method: Method, uri: &str, body: Option<&impl Serialize>) -> Result<T> {
        decode(&self.whole(request(method, uri, json_body(body)?)?)?)
    }

    /// Send a GET request, and decode the JSON reply.
    ///
    /// # Errors
    /// As [`Client::call`].
    pub fn get<T: DeserializeOwned>(&self, uri: &str) -> Result<T> {
        self.call(Method::GET, uri, None::<&()>)
    }

    /// Send a request, and decode the reply line by line as it arrives. If a line reports an error, this ends with that error.
    ///
    /// # Errors
    /// As [`Client::call`], and what `each` returns.
    pub fn lines<T: DeserializeOwned>(
        &self,
        method: Method,
        uri: &str,
        body: Option<&impl Serialize>,
        mut each: impl FnMut(T, &[u8]) -> Result<()>,
    ) -> Result<()> {
        self.each_line(request(method, uri, json_body(body)?)?, &mut |line| each(decode_line(line)?, line))
    }

    /// Send a request for long work, show its progress, and return its result.
    pub(crate) fn work<T: DeserializeOwned>(
        &self,
        method: Method,
        uri: &str,
        body: Option<&impl Serialize>,
        bar: &Progress,
    ) -> Result<T> {
        let mut result = None;
        self.lines(method, uri, body, |line, _| {
            match line {
                Working::Progress { progress } => bar.set(progress.bytes, progress.files),
                Working::Done(done) => result = Some(done),
            }
            Ok(())
        })?;
        result.ok_or_else(ended_early)
    }

    fn each_line(&self, request: Request<Body>, each: &mut dyn FnMut(&[u8]) -> Result<()>) -> Result<()> {
        let lost = if_lost(&request);
        self.block_on(async {
            let begun = async {
                let mut reply = self.send(request).await?.into_body();
                next_chunk(&mut reply).await.map(|first| (reply, first)).map_err(lost)
            };
            let (mut reply, mut next) = self.noticing_hashes(begun).await?;

            let mut text = Vec::new();
            while let Some(chunk) = next {
                text.extend_from_slice(&chunk);
                let mut start = 0;
                while let Some(length) = text[start..].iter().position(|b| *b == b'\n') {
                    each(&text[start..start + length])?;
                    start += length + 1;
                }
                text.drain(..start);
                next = next_chunk(&mut reply).await.map_err(lost)?;
            }
            if text.is_empty() { Ok(()) } else { Err(lost(ended_early())) }
        })
    }

    /// Send a GET request for a reply that is not JSON.
    ///
    /// # Errors
    /// As [`Client::call`].
    pub fn text(&self, uri: &str) -> Result<Vec<u8>> {
        let mut bytes = Vec::new();
        let collect = |chunk: &[u8]| {
            bytes.extend_from_slice(chunk);
            Ok(())
        };
        self.download(uri, |_| (), collect)?;
        Ok(bytes)
    }

    /// Send text, and decode the JSON reply.
    ///
    /// # Errors
    /// As [`Client::call`].
    pub(crate) fn post_text<T: DeserializeOwned>(&self, uri: &str, text: &str) -> Result<T> {
        decode(&self.whole(request(Method::POST, uri, Body::from(text.to_owned()))?)?)
    }

    /// Send `content` as the body, and decode the JSON reply. `count` gets the size of each piece that was read. After an
    /// interrupt, this does not wait for more content, and the node does not store the incomplete file.
    ///
    /// # Errors
    /// As [`Client::call`].
    pub(crate) fn upload<T: DeserializeOwned>(
        &self,
        uri: &str,
        content: impl Read + Send + 'static,
        count: impl Fn(u64) + Send + 'static,
    ) -> Result<T> {
        let cancelled = CancellationToken::new();
        let _at_the_end = cancelled.clone().drop_guard();
        let pieces = content::read_aside(content, count).map_err(|e| Error::io(Kind::Internal, "cannot start", &e))?;
        let unread = Arc::default();
        let body = Body::from_stream(content::pieces_until(pieces, cancelled, Arc::clone(&unread)));
        let stored = request(Method::PUT, uri, body).and_then(|request| self.whole(request));
        // The node only knows that the content stopped, so report the error from here.
        match unread.lock().take() {
            Some(e) => Err(Error::io(Kind::FileMissing, "cannot read the content to store", &e).without_hint()),
            None => decode(&stored?),
        }
    }

    /// Fetch `uri`, and pass the body to `each` in pieces. Returns the headers of the reply. Before the first piece, `expect`
    /// gets the length of the body, if it is known.
    ///
    /// # Errors
    /// As [`Client::call`], and what `each` returns.
    pub(crate) fn download(
        &self,
        uri: &str,
        expect: impl FnOnce(Option<u64>),
        mut each: impl FnMut(&[u8]) -> Result<()>,
    ) -> Result<axum::http::HeaderMap> {
        self.block_on(async {
            let (head, mut body) = self.send(request(Method::GET, uri, Body::empty())?).await?.into_parts();
            let length = head.headers.get(header::CONTENT_LENGTH).and_then(|value| value.to_str().ok());
            expect(length.and_then(|text| text.parse().ok()));
            while let Some(chunk) = next_chunk(&mut body).await? {
                each(&chunk)?;
            }
            Ok(head.headers)
        })
    }

    /// Send a GET request until `done` accepts the reply: at once, and again after each event of the node with the name `event`.
    ///
    /// # Errors
    /// As [`Client::call`]; [`Kind::Unreachable`] if the node stops before that.
    pub(crate) fn watch<T: DeserializeOwned>(
        &self,
        uri: &str,
        event: &str,
        mut done: impl FnMut(T) -> bool,
    ) -> Result<()> {
        let wanted = format!("event: {event}");
        self.block_on(async {
            // Subscribe first, so that no event between two requests is missed.
            let mut events = self.send(request(Method::GET, "/v1/events", Body::empty())?).await?.into_body();
            let mut text = Vec::new();
            loop {
                let reply = self.send(request(Method::GET, uri, Body::empty())?).await?;
                if done(decode(&reply.into_body().collect().await.map_err(broken)?.to_bytes())?) {
                    return Ok(());
                }
                let mut heard = false;
                while !heard {
                    text.extend_from_slice(&next_chunk(&mut events).await?.ok_or_else(ended_early)?);
                    let whole = text.iter().rposition(|b| *b == b'\n').map_or(0, |end| end + 1);
                    heard = text.drain(..whole).as_slice().split(|b| *b == b'\n').any(|line| line == wanted.as_bytes());
                }
            }
        })
    }

    /// Wait until the node that this client reached no longer serves the root. Another node may already have taken over.
    ///
    /// # Errors
    /// [`Kind::Busy`] if the node is still there after 10 s.
    pub(crate) fn wait_for_end(&self) -> Result<()> {
        let holder = || lock_holder(&self.root).and_then(|pid| Pid::from_raw(pid.try_into().ok()?));
        let is_next = || self.node.is_some() && holder().is_some() && holder() != self.node;
        if self.is_own() || RootLock::wait_until_free(&self.root, is_next)? {
            return Ok(());
        }
        let text = format!("the node of {} has not stopped after 10 s", self.root.path().display());
        Err(Error::new(Kind::Busy, text)
            .hint("it may still be recording changes, and then ends by itself; see node.log"))
    }

    /// Close the connection. If this process was the node, it settles and seals the changes of the command.
    ///
    /// # Errors
    /// The node in this process could not seal.
    pub fn close(self) -> Result<()> {
        match self.transport {
            Transport::Socket(_) => Ok(()),
            Transport::Own { node, router } => {
                drop(router);
                // An interrupted request still has its worker; it stops at its next step.
                self.runtime.shutdown_timeout(SETTLE_PATIENCE);
                node.close()
            }
        }
    }

    /// The whole reply to a request.
    fn whole(&self, request: Request<Body>) -> Result<Bytes> {
        // Uploads show their own progress.
        let is_upload = request.method() == Method::PUT;
        let lost = if_lost(&request);
        let asked = async {
            let reply = self.send(request).await?;
            Ok(reply.into_body().collect().await.map_err(broken).map_err(lost)?.to_bytes())
        };
        if is_upload { self.block_on(asked) } else { self.block_on(self.noticing_hashes(asked)) }
    }

    async fn send(&self, mut request: Request<Body>) -> Result<Response<Body>> {
        if let Some(note) = self.note.lock().clone() {
            request.headers_mut().insert(NOTE_FIELD, note);
        }
        let reply = match &self.transport {
            Transport::Own { router, .. } => match router.clone().oneshot(request).await {
                Ok(reply) => reply,
                Err(never) => match never {},
            },
            Transport::Socket(first) => {
                let kept = first.lock().take();
                self.send_over_socket(kept, request).await?
            }
        };
        if reply.status().is_success() {
            waiting::hear(warnings_in_fields(reply.headers()));
            return Ok(reply);
        }
        let status = reply.status();
        let bytes = reply.into_body().collect().await.map_err(broken)?.to_bytes();
        Err(failure(status, &bytes))
    }

    async fn send_over_socket(&self, kept: Option<UnixStream>, request: Request<Body>) -> Result<Response<Body>> {
        let stream = match kept {
            Some(stream) => stream,
            None => socket::connect(self.root.path())?.ok_or_else(gone)?,
        };
        let node = process_behind(&stream);
        let stream = asynchronous(stream).map_err(|e| Error::io(Kind::Unreachable, "cannot use node.sock", &e))?;
        let io = hyper_util::rt::TokioIo::new(stream);
        let handshake = hyper::client::conn::http1::handshake(io).await;
        let (mut sender, connection) = handshake.map_err(|e| ended_before_answer(&e))?;
        tokio::spawn(async move {
            if let Err(e) = connection.await {
                tracing::debug!(error = %e, "the connection to the node ended");
            }
        });
        self.check_version(&mut sender, node).await?;

        let repeatable = is_repeatable(&request);
        let reply = sender.send_request(request).await;
        let reply = reply.map_err(|e| if repeatable { ended_before_answer(&e) } else { unknown_result(broken(e)) })?;
        Ok(reply.map(Body::new))
    }

    /// Run `work` until it ends or a signal arrives. Dropping it stops it in the node too.
    fn block_on<T>(&self, work: impl Future<Output = Result<T>>) -> Result<T> {
        self.run(pin!(work))
    }

    /// This takes a `dyn`, because tokio's code is compiled again for each type of future.
    fn run<T>(&self, work: Pin<&mut dyn Future<Output = Result<T>>>) -> Result<T> {
        self.runtime.block_on(async {
            tokio::select! {
                result = work => result,
                signal = interrupted() => Err(signal),
                never = self.notice_stopped() => never,
            }
        })
    }
}

fn runtime() -> Result<Runtime> {
    interrupt::runtime().map_err(|e| Error::io(Kind::Internal, "cannot start", &e))
}

fn process_behind(stream: &UnixStream) -> Option<Pid> {
    rustix::net::sockopt::socket_peercred(stream).ok().map(|peer| peer.pid)
}

fn asynchronous(stream: UnixStream) -> std::io::Result<tokio::net::UnixStream> {
    stream.set_nonblocking(true)?;
    tokio::net::UnixStream::from_std(stream)
}

fn request(method: Method, uri: &str, body: Body) -> Result<Request<Body>> {
    Request::builder()
        .method(method)
        .uri(uri)
        .header(header::HOST, "localhost")
        .header(header::CONTENT_TYPE, "application/json")
        .body(body)
        .map_err(|e| Error::new(Kind::Usage, format!("cannot ask the node for {uri}: {e}")))
}

fn json_body(body: Option<&impl Serialize>) -> Result<Body> {
    let Some(body) = body else { return Ok(Body::empty()) };
    let bytes =
        serde_json::to_vec(body).map_err(|e| Error::new(Kind::Usage, format!("cannot send this to the node: {e}")))?;
    Ok(Body::from(bytes))
}

async fn next_chunk(body: &mut Body) -> Result<Option<Bytes>> {
    loop {
        match body.frame().await {
            None => return Ok(None),
            Some(frame) => {
                if let Ok(data) = frame.map_err(broken)?.into_data() {
                    return Ok(Some(data));
                }
            }
        }
    }
}

fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Result<T> {
    waiting::hear(warnings_in(bytes));
    serde_json::from_slice(bytes)
        .map_err(|e| Error::new(Kind::Internal, format!("the node's answer cannot be understood: {e}")))
}

pub(crate) fn decode_line<T: DeserializeOwned>(line: &[u8]) -> Result<T> {
    match serde_json::from_slice::<ErrorBody>(line) {
        Ok(body) => Err(body.into()),
        Err(_) => decode(line),
    }
}

/// The error in a reply that is not a success.
fn failure(status: StatusCode, body: &[u8]) -> Error {
    match serde_json::from_slice::<ErrorBody>(body) {
        Ok(body) => body.into(),
        Err(_) => Error::new(Kind::Internal, format!("the node answered {status}")),
    }
}

fn broken(error: impl std::fmt::Display) -> Error {
    Error::new(Kind::Unreachable, format!("the connection to the node was lost: {error}")).hint("see node.log")
}

/// Say of a lost answer that the request may have been carried out.
fn unknown_result(lost: Error) -> Error {
    let error = Error::new(lost.kind, format!("the result is unknown, because {lost}"));
    error.hint("wizefs log shows what was changed, and node.log why the answer was lost")
}

/// What to add to the error if the answer to this request is lost.
fn if_lost(request: &Request<Body>) -> fn(Error) -> Error {
    if request.method() == Method::GET { |lost| lost } else { unknown_result }
}

/// Whether a request may be sent twice, so that another node can be asked if this one dies.
fn is_repeatable(request: &Request<Body>) -> bool {
    // A file or a bucket may have the name of an action.
    let segments: Vec<&str> = request.uri().path().split('/').skip(1).collect();
    let is_action =
        matches!(segments[..], ["v1", "sync"] | ["v1", "buckets", _, "mount" | "unmount" | "sync" | "backing"]);
    request.method() == Method::GET || (request.method() == Method::POST && is_action)
}

/// The node was killed or stopped before it answered. The caller asks the next node, as after [`Kind::Stopping`] from a node.
fn ended_before_answer(error: &hyper::Error) -> Error {
    Error::new(Kind::Stopping, format!("the node ended without an answer: {error}"))
}

pub(crate) fn ended_early() -> Error {
    broken("the answer is incomplete")
}

fn gone() -> Error {
    Error::new(Kind::Unreachable, "no node is running")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_change_is_not_repeated_because_of_the_name_of_its_file() {
        let is_repeated = |method, uri| is_repeatable(&request(method, uri, Body::empty()).unwrap());
        assert!(
            is_repeated(Method::POST, "/v1/buckets/docs/mount?at_start=true") && is_repeated(Method::POST, "/v1/sync")
        );
        assert!(is_repeated(Method::POST, "/v1/buckets/docs/backing"));
        assert!(!is_repeated(Method::DELETE, "/v1/buckets/docs/files/sync"));
        assert!(!is_repeated(Method::DELETE, "/v1/buckets/mount"));
    }

    #[test]
    fn a_line_with_an_error_is_that_error() {
        let error = Error::new(Kind::Busy, "docs is busy");
        let line = serde_json::to_vec(&ErrorBody::from(&error)).unwrap();
        assert_eq!(decode_line::<serde_json::Value>(&line).unwrap_err(), error);
        assert_eq!(decode_line::<u32>(b"7").unwrap(), 7);
    }
}
