//! Passes requests that change a bucket to the node that is its home.

use super::access::caller_of;
use super::body::Upload;
use super::{JSON_LIMIT, bucket_at, v0_failure};
use axum::body::HttpBody;
use axum::body::{Body, to_bytes};
use axum::extract::Request;
use axum::http::{HeaderMap, Method, Uri, Version, header};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use futures_util::{StreamExt, stream};
use parking_lot::Mutex;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use std::task::Poll;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_api::{Actor, ErrorBody, Permissions};
use wizefs_node::Node;
use wizefs_peer::Undelivered;
use wizefs_runner::blocking::blocking;
use wizefs_storage::access::caller::Caller;
use wizefs_storage::chain::attribution;

/// Fields about the connection with the client, or about the client's rights on this node.
const OWN_FIELDS: [header::HeaderName; 8] = [
    header::AUTHORIZATION,
    header::CONNECTION,
    header::COOKIE,
    header::EXPECT,
    header::HOST,
    header::TRANSFER_ENCODING,
    header::UPGRADE,
    header::TE,
];
/// The field that names the client of a request that is passed on: a [`Stated`] as JSON, in base64. Only the port for nodes reads it.
const ACTOR_FIELD: &str = "wizefs-actor";
/// 0.3.0 puts this before the path of a request with limits. The limits themselves are in [`ACTOR_FIELD`].
pub(crate) const LIMITED_PREFIX: &str = "/limited";
/// Marks the replies of a home. Without it, 0.3.0 takes a 404 for a sign that the home knows no limits.
pub(crate) const LIMITS_FIELD: &str = "wizefs-limits";

/// The caller of a request, as a node states it to the home of a bucket.
#[derive(Serialize, Deserialize)]
struct Stated {
    #[serde(flatten)]
    actor: Actor,
    /// The owner of that node has none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    limits: Option<Permissions>,
}

/// The caller for whom the node of this name has passed a request on.
///
/// # Errors
/// [`Kind::Unauthorised`] if that node has stated none.
pub(crate) fn stated_caller(headers: &HeaderMap, node: String) -> Result<Caller> {
    let json = headers.get(ACTOR_FIELD).and_then(|field| STANDARD.decode(field).ok());
    let Some(Stated { actor, limits }) = json.and_then(|json| serde_json::from_slice(&json).ok()) else {
        return Err(Error::new(Kind::Unauthorised, "the request does not say for whom it was passed on"));
    };
    Ok(Caller::forwarded(Actor { node: Some(node), ..actor }, limits))
}

/// State the caller, in place of what the client has said about itself.
async fn name_caller(caller: Caller, headers: &mut HeaderMap) -> Result<()> {
    let stated =
        blocking(move || Ok(Stated { actor: attribution::describe_client(caller.actor()), limits: caller.limits()? }));
    let json = serde_json::to_vec(&stated.await?).map_err(malformed)?;
    headers.insert(ACTOR_FIELD, STANDARD.encode(json).parse().map_err(malformed)?);
    Ok(())
}

/// Another node, on which a bucket is changed.
pub(crate) struct Home {
    node: Arc<Node>,
    /// For whom this node asks.
    caller: Caller,
    bucket: BucketName,
    number: u64,
    name: String,
}

impl Home {
    /// The home of a bucket. `None` if this node serves the request itself.
    pub(crate) async fn of(node: &Arc<Node>, caller: &Caller, bucket: &BucketName) -> Result<Option<Home>> {
        if !node.members.has_others() {
            return Ok(None);
        }
        let node = Arc::clone(node);
        let (caller, bucket) = (caller.clone(), bucket.clone());
        blocking(move || {
            let home = node.catalog.home_elsewhere(&bucket)?;
            if home.is_some() {
                node.cluster.expect_home(&node.readers.known(&bucket)?)?;
            }
            Ok(home.map(|(number, name)| Home { node, caller, bucket, number, name }))
        })
        .await
    }

    /// Pass a request on, and return the reply of the home.
    pub(crate) async fn forward(self, mut request: Request) -> Result<Response> {
        let path = request.uri().path_and_query().map_or("/", |path| path.as_str());
        *request.uri_mut() = format!("https://wizefs.invalid/peer/home{path}").parse::<Uri>().map_err(malformed)?;
        *request.version_mut() = Version::HTTP_2;
        remove_own(request.headers_mut());
        name_caller(self.caller.clone(), request.headers_mut()).await?;
        let only_reads = request.method().is_safe();
        let reply = self.node.agreement.links().forward(self.number, request).await;
        let mut reply = match reply {
            Ok(reply) => reply.map(Body::new),
            Err(Undelivered::NotSent(error)) if error.kind != Kind::Unreachable => return Err(error),
            Err(Undelivered::AnswerLost) if !only_reads => return Err(self.unknown_result()),
            Err(_) => return Err(self.away()),
        };
        reply.headers_mut().remove(LIMITS_FIELD);
        *reply.version_mut() = Version::default();
        remove_own(reply.headers_mut());
        if reply.status().is_success() {
            // The client may read the file here next. The change is made, whatever happens to the copy.
            if let Err(error) = blocking(move || self.node.local_copies.expect_update(&self.bucket)).await {
                tracing::debug!(%error, "the copy does not have a change yet");
            }
        }
        Ok(reply)
    }

    /// As [`Home::forward`]. If that fails, read the rest of the body, because a client that still sends would miss the reason.
    async fn forward_upload(self, request: Request) -> Result<Response> {
        if request.body().is_end_stream() {
            return self.forward(request).await;
        }
        let (head, body) = request.into_parts();
        let headers = head.headers.clone();
        let unsent = Arc::new(Mutex::new(Some(body.into_data_stream().fuse())));
        let source = Arc::clone(&unsent);
        let sent = stream::poll_fn(move |context| match &mut *source.lock() {
            Some(pieces) => pieces.poll_next_unpin(context),
            None => Poll::Ready(Some(Err(axum::Error::new("the upload was given up")))),
        });
        let error = match self.forward(Request::from_parts(head, Body::from_stream(sent))).await {
            Ok(reply) => return Ok(reply),
            Err(error) => error,
        };
        let rest = unsent.lock().take().map(Body::from_stream).unwrap_or_default();
        Upload::of_body(rest).of_client(&headers).refuse(error).await
    }

    /// Call a `/v1` route of the home, for a client that uses another protocol.
    pub(crate) async fn call<T: DeserializeOwned>(self, method: Method, path: &str, body: Body) -> Result<T> {
        let unknown = self.unknown_result();
        let request = Request::builder().method(method).uri(path).body(body).map_err(malformed)?;
        let (head, body) = self.forward(request).await?.into_parts();
        let Ok(json) = to_bytes(body, JSON_LIMIT).await else { return Err(unknown) };
        if head.status.is_success() {
            return serde_json::from_slice(&json).map_err(|_| unknown);
        }
        Err(serde_json::from_slice::<ErrorBody>(&json).map_or(unknown, Error::from))
    }

    fn unknown_result(&self) -> Error {
        let Home { bucket, name, .. } = self;
        let text = format!("{bucket} is changed on {name}, whose answer was lost, so the result is unknown");
        Error::new(Kind::Unreachable, text)
            .hint(format!("when {name} is reachable, wizefs log {bucket} shows the result"))
    }

    fn away(&self) -> Error {
        let Home { bucket, name, .. } = self;
        let text = format!("{bucket} is changed on {name}, which is not reachable: nothing was changed");
        Error::new(Kind::Unreachable, text)
            .hint(format!("try again when it is back; if {name} is gone for good: wizefs hand {bucket} NODE --force"))
    }
}

/// Who sends a request that changes a bucket.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Sender {
    /// A client of this node.
    Client,
    /// Another node, for one of its clients. Such a request is not passed on again.
    Peer,
}

/// The number of the node that has passed a request on.
#[derive(Clone, Copy)]
pub(crate) struct Forwarder(pub(crate) u64);

async fn admit_peer(node: &Arc<Node>, name: &BucketName, forwarder: Option<Forwarder>, is_restore: bool) -> Result<()> {
    node.catalog.refuse_private(name)?;
    // The route itself reports an unknown bucket.
    let Some(bucket) = node.ledger.bucket_named(name.as_str())? else {
        return Ok(());
    };
    let node = Arc::clone(node);
    let number = forwarder.map_or(0, |forwarder| forwarder.0);
    blocking(move || {
        node.readers.expect_reader(&bucket.id, number)?;
        if is_restore { node.readers.expect_whole_past(&bucket, number) } else { Ok(()) }
    })
    .await
}

/// Serve a request at the home of the bucket that it changes. `here` serves it on this node.
pub(crate) async fn at_home<F: Future<Output = Response>>(
    node: &Arc<Node>,
    sender: Sender,
    bucket: &BucketName,
    request: Request,
    here: impl FnOnce(Request) -> F,
) -> Result<Response> {
    let is_restore = request.method() == Method::POST && super::segment(request.uri(), 3) == b"restore";
    let caller = caller_of(request.extensions())?.clone();
    let home = match sender {
        Sender::Client => Home::of(node, &caller, bucket).await,
        Sender::Peer => admit_peer(node, bucket, request.extensions().get().copied(), is_restore).await.map(|()| None),
    };
    match home {
        Ok(Some(home)) => home.forward_upload(request).await,
        Ok(None) => Ok(here(request).await),
        Err(error) => Upload::of_body(request.into_body()).refuse(error).await,
    }
}

/// [`at_home`] in front of a route that has the name of its bucket in the path segment with this number.
pub(super) async fn route_at_home(
    node: Arc<Node>,
    sender: Sender,
    segment: usize,
    request: Request,
    next: Next,
) -> Response {
    // The route itself refuses a name that is not valid.
    let Ok(bucket) = bucket_at(request.uri(), segment) else { return next.run(request).await };
    let is_v0 = v0_failure::is_used_at(request.uri().path());
    let reply = at_home(&node, sender, &bucket, request, |request| next.run(request)).await;
    reply.unwrap_or_else(|error| if is_v0 { v0_failure::failure(&error) } else { error.into_response() })
}

fn malformed(problem: impl std::fmt::Display) -> Error {
    Error::new(Kind::Usage, format!("the address of the request is malformed: {problem}"))
}

fn remove_own(fields: &mut HeaderMap) {
    OWN_FIELDS.iter().for_each(|name| drop(fields.remove(name)));
}
