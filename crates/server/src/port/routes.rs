//! The requests of other nodes. A node is identified by the key that TLS has verified.

use super::guards::{self, Caller, hash_in};
use crate::http::forward::{LIMITED_PREFIX, LIMITS_FIELD};
use crate::http::handler::{get, post};
use crate::http::{rest_of, segment};
use crate::rest::RouteState;
use crate::rest::home_router;
use axum::body::{Body, Bytes};
use axum::extract::{DefaultBodyLimit, Path, Query, Request, State};
use axum::http::Uri;
use axum::middleware::from_fn_with_state;
use axum::response::{IntoResponse, Response};
use axum::routing::any;
use axum::{Extension, Json, Router};
use serde::Deserialize;
use std::convert::Infallible;
use std::net::SocketAddr;
use std::ops::ControlFlow;
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tokio::sync::mpsc;
use tower::ServiceExt;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_cluster::{Message, PeerError, blocks_after, unpack_lane};
use wizefs_fs::BucketPath;
use wizefs_ledger::{Hash, TreePath};
use wizefs_node::Node;
use wizefs_peer::copying::{Outline, decode, encode};
use wizefs_peer::{Admitted, Asking, BULK_QUERY, PART_BYTES, PROTOCOL, Part, Traffic, VOTES_ROUTE, Version, Wanted};
use wizefs_runner::blocking::blocking;

/// Maximum size of a request from another node, in bytes. The largest ones contain a block.
const MOST: usize = 32 << 20;
/// Maximum size of a request for the metadata of paths, in bytes.
const MAX_PATHS: usize = 9 << 20;
/// How long a node that has left is still heard, so that it can fetch its last block.
const FAREWELL: Duration = Duration::from_secs(15);
/// Maximum size of a request from a machine that is not on the chain, in bytes.
const MOST_OF_STRANGERS: usize = 16 << 10;
/// Maximum number of hashes in one inventory.
const MOST_HASHES: usize = 500;
/// Maximum number of pieces of the chain that wait for the network.
const AHEAD: usize = 4;

pub(super) fn router(node: Arc<Node>, state: Arc<RouteState>) -> Router {
    // Most connections pass no request on, and need no such routes.
    let home = Arc::new(OnceLock::new());
    let without_stake = Router::new()
        .route("/peer/raft/vote", post(vote))
        .route("/peer/raft/catch-up", post(catch_up))
        .route("/peer/tx", post(lane))
        .route("/peer/block", post(new_block))
        .route("/peer/block/{hash}", get(block))
        .route("/peer/mine", post(mine))
        .route("/peer/copied/{bucket}", post(copy))
        .route("/peer/newest", get(newest))
        .route("/peer/leave", post(leave))
        .route("/peer/stranded", get(stranded))
        .route("/peer/renumber", post(renumber))
        .route("/peer/progress", get(progress))
        .route("/peer/members", get(members))
        .route("/peer/lane", get(left_over))
        .layer(DefaultBodyLimit::max(MOST))
        .route(
            "/peer/home/{*rest}",
            any(move |State(node): Shared, Extension(caller): Extension<Caller>, request| {
                at_home(node, Arc::clone(&state), caller, Arc::clone(&home), request)
            }),
        )
        .route_layer(from_fn_with_state(Arc::clone(&node), guards::without_stake));
    let readers = Router::new()
        .route("/peer/content/{bucket}/{*path}", get(content))
        .route("/peer/outline/{bucket}/{*path}", get(outline))
        .route("/peer/metadata/{bucket}", post(metadata).layer(DefaultBodyLimit::max(MAX_PATHS)))
        .route("/peer/compare/{bucket}/{number}", post(compare))
        .route("/peer/copied/{bucket}", get(copied))
        .route("/peer/keeping/{bucket}", get(keeping))
        .merge(super::versions::settings_router())
        .route_layer(from_fn_with_state(Arc::clone(&node), guards::reader));
    // A former reader needs these before it drops its copy.
    let last_copy = super::versions::holdings_router()
        .route("/peer/lacking/{bucket}/{contents_only}", get(lacking))
        .route_layer(from_fn_with_state(Arc::clone(&node), guards::reader_or_trusted));
    let members = Router::new()
        .route("/peer/tx/{id}", get(transaction))
        .route("/peer/inv", get(inventory))
        .route("/peer/blocks", get(blocks))
        .route("/peer/final", get(final_blocks))
        .route("/peer/copies", get(copies))
        .route("/peer/cosign", post(cosign))
        .route(VOTES_ROUTE, post(votes))
        .merge(without_stake)
        .merge(readers)
        .merge(last_copy)
        .route_layer(from_fn_with_state(Arc::clone(&node), guards::single))
        .route("/peer/version", post(version))
        .route_layer(from_fn_with_state(Arc::clone(&node), guards::member));
    let strangers = Router::new()
        .route("/peer/join", post(join))
        .route("/peer/join/chain", post(chain))
        .route("/peer/join/end", post(joined))
        .layer(DefaultBodyLimit::max(MOST_OF_STRANGERS));
    let master = Router::new()
        .route("/peer/raft/append", post(append).layer(DefaultBodyLimit::max(MOST)))
        .route_layer(from_fn_with_state(Arc::clone(&node), guards::without_stake))
        .route_layer(from_fn_with_state(Arc::clone(&node), guards::member_or_master));
    members.merge(master).merge(strangers).merge(super::shards::router()).with_state(node)
}

type Shared = State<Arc<Node>>;

async fn version(State(node): Shared, Extension(caller): Extension<Caller>, Json(theirs): Json<Version>) -> Response {
    let met = caller.known(&node).and_then(|number| {
        let links = node.agreement.links();
        // The node listens on this port, at the address from which it connects.
        let address = (theirs.port != 0).then(|| SocketAddr::new(caller.from.ip(), theirs.port));
        links.meet(number, address, &theirs)?;
        node.agreement.running_consensus().inspect(|consensus| consensus.note_greeting(number));
        Ok(Json(links.version(number)))
    });
    met.into_response()
}

/// Take the packets of the voting by stake, until their sender ends, or is no node any more.
async fn votes(State(node): Shared, Extension(caller): Extension<Caller>, uri: Uri, body: Body) -> Result<()> {
    let traffic = if uri.query() == Some(BULK_QUERY) { Traffic::Files } else { Traffic::Messages };
    let number = caller.number(&node)?;
    let Some(voting) = node.agreement.voting() else {
        // This node may have missed the switch.
        node.cluster.look_for_blocks();
        return Err(Error::new(Kind::Stopping, "this node does not vote at the moment"));
    };
    let has_left = async {
        while caller.known(&node).is_ok() {
            tokio::time::sleep(FAREWELL).await;
        }
        tokio::time::sleep(FAREWELL).await;
    };
    tokio::select! {
        () = voting.receive(number, traffic, body, || node.agreement.links().expect_single(number).is_ok()) => Ok(()),
        () = has_left => Ok(()),
    }
}

async fn append(State(node): Shared, Extension(caller): Extension<Caller>, body: Bytes) -> Response {
    answer(&node, caller, Message::Append(body.to_vec())).await
}

async fn vote(State(node): Shared, Extension(caller): Extension<Caller>, body: Bytes) -> Response {
    answer(&node, caller, Message::Vote(body.to_vec())).await
}

async fn catch_up(State(node): Shared, Extension(caller): Extension<Caller>, body: Bytes) -> Response {
    answer(&node, caller, Message::CatchUp(body.to_vec())).await
}

async fn new_block(State(node): Shared, Extension(caller): Extension<Caller>, body: Bytes) -> Response {
    answer(&node, caller, Message::Block(body.to_vec())).await
}

/// The node whose message another node passes on, because it does not reach the master itself.
#[derive(Deserialize)]
struct Author {
    author: Option<u64>,
}

impl Author {
    fn of(&self, message: Message) -> Message {
        match self.author {
            Some(author) => Message::Passed(author, Box::new(message)),
            None => message,
        }
    }
}

async fn mine(State(node): Shared, Extension(caller): Extension<Caller>, Query(author): Query<Author>) -> Response {
    answer(&node, caller, author.of(Message::Mine)).await
}

async fn copied(State(node): Shared, Path(bucket): Path<String>) -> Response {
    blocking(move || node.copier.copied_or_kept(&hash_in(&bucket)?)).await.map(Json).into_response()
}

async fn lacking(State(node): Shared, Path((bucket, contents_only)): Path<(String, bool)>) -> Response {
    let found = blocking(move || encode(&node.holders.own_lacking(&hash_in(&bucket)?, contents_only)?));
    found.await.into_response()
}

async fn keeping(State(node): Shared, Path(bucket): Path<String>) -> Response {
    blocking(move || encode(&node.versions.keeping(&hash_in(&bucket)?)?)).await.into_response()
}

async fn copy(State(node): Shared, Path(bucket): Path<String>) -> Response {
    blocking(move || node.local_copies.keep_copy(&hash_in(&bucket)?)).await.into_response()
}

async fn copies(State(node): Shared) -> Response {
    blocking(move || node.holders.own_copies()).await.map(Json).into_response()
}

async fn cosign(State(node): Shared, note: String) -> Response {
    blocking(move || node.agreement.cosign(&note)).await.into_response()
}

async fn leave(State(node): Shared, Extension(caller): Extension<Caller>) -> Response {
    let left = blocking(move || {
        let number = caller.number(&node)?;
        let nodes = node.ledger.nodes().unwrap_or_default();
        // The caller has checked what it leaves behind.
        nodes.get(number).map_or(Ok(()), |own| node.cluster.unlist(own.name.as_str()).map(drop))
    });
    left.await.into_response()
}

async fn stranded(State(node): Shared) -> Response {
    blocking(move || node.holders.withdrawing(None, || node.roles.stranded_here())).await.map(Json).into_response()
}

async fn renumber(State(node): Shared, Extension(caller): Extension<Caller>) -> Response {
    blocking(move || node.cluster.renumber(caller.number(&node)?)).await.into_response()
}

async fn progress(State(node): Shared) -> Response {
    let progress = blocking(move || node.agreement.links().own_progress(node.members.own_number().unwrap_or_default()));
    progress.await.map(Json).into_response()
}

async fn newest(State(node): Shared, Extension(caller): Extension<Caller>, Query(author): Query<Author>) -> Response {
    answer(&node, caller, author.of(Message::Newest)).await
}

async fn members(State(node): Shared, Extension(caller): Extension<Caller>) -> Response {
    answer(&node, caller, Message::Members).await
}

async fn left_over(State(node): Shared, Extension(caller): Extension<Caller>) -> Response {
    answer(&node, caller, Message::GetLane).await
}

async fn lane(
    State(node): Shared,
    Extension(caller): Extension<Caller>,
    Query(author): Query<Author>,
    body: Bytes,
) -> Response {
    match unpack_lane(&body) {
        Some(lane) => answer(&node, caller, author.of(Message::Lane(lane))).await,
        None => Error::new(Kind::Usage, "not a list of transactions").into_response(),
    }
}

async fn block(State(node): Shared, Extension(caller): Extension<Caller>, Path(hash): Path<String>) -> Response {
    match hash_in(&hash) {
        Ok(hash) => answer(&node, caller, Message::GetBlock(hash)).await,
        Err(error) => error.into_response(),
    }
}

#[derive(Deserialize)]
struct After {
    after: u64,
}

async fn blocks(State(node): Shared, Query(query): Query<After>) -> Response {
    // This also works while this node does not take part in sealing.
    let blocks = blocking(move || blocks_after(&node.ledger, query.after).map_err(Error::from));
    blocks.await.into_response()
}

async fn final_blocks(State(node): Shared, Query(query): Query<After>) -> Response {
    blocking(move || encode(&node.agreement.links().final_blocks(query.after)?)).await.into_response()
}

/// List the hashes of the blocks above a height.
async fn inventory(State(node): Shared, Query(query): Query<After>) -> Response {
    let hashes = blocking(move || {
        let heights = (query.after.saturating_add(1)..=node.ledger.tip().header.height).take(MOST_HASHES);
        let blocks = heights.filter_map(|height| node.ledger.block(height).transpose());
        blocks.map(|block| Ok(block?.hash().to_string())).collect::<Result<Vec<_>>>()
    });
    hashes.await.map(Json).into_response()
}

/// Send a final transaction.
async fn transaction(State(node): Shared, Path(id): Path<String>) -> Response {
    let found = blocking(move || {
        let logged = node.ledger.transaction(&hash_in(&id)?)?;
        let found = logged.filter(|logged| logged.block.is_some()).and_then(|logged| logged.transaction);
        found.map(|found| found.to_bytes()).ok_or_else(|| Error::new(Kind::NotFound, "there is no such transaction"))
    });
    found.await.into_response()
}

/// Send a part of a file as a bao slice, if this node has the requested content.
async fn content(
    State(node): Shared,
    Extension(caller): Extension<Caller>,
    uri: Uri,
    Query(part): Query<Part>,
) -> Response {
    let made = blocking(move || {
        let (bucket, path) = file_in(&uri)?;
        let Part { size, blake3, first, last } = part;
        if first > last || last >= size || last - first >= PART_BYTES {
            return Err(Error::new(Kind::Usage, "not a part of this file"));
        }
        node.holders.with_content(caller.known(&node)?, &bucket, &path, Wanted { size, blake3 }, |content| {
            content.slice(first, last)
        })
    });
    made.await.into_response()
}

/// The bucket and the path that follow the name of a route.
fn file_in(uri: &Uri) -> Result<(Hash, BucketPath)> {
    let path = BucketPath::new(rest_of(uri, 3)).map_err(|_| Error::new(Kind::Usage, "not a path in a bucket"))?;
    Ok((hash_in(&String::from_utf8_lossy(&segment(uri, 2)))?, path))
}

/// Whether the hashes of an outline are wanted.
#[derive(Deserialize)]
struct Hashes {
    hashes: bool,
}

/// Describe a file, so that another node can leave out its holes and the parts that it has.
async fn outline(
    State(node): Shared,
    Extension(caller): Extension<Caller>,
    uri: Uri,
    Query(wanted): Query<Wanted>,
    Query(Hashes { hashes }): Query<Hashes>,
) -> Response {
    let made = blocking(move || {
        let (bucket, path) = file_in(&uri)?;
        encode(
            &node
                .holders
                .with_content(caller.known(&node)?, &bucket, &path, wanted, |content| Outline::of(content, hashes))?,
        )
    });
    made.await.into_response()
}

async fn metadata(State(node): Shared, Path(bucket): Path<String>, paths: Bytes) -> Response {
    let found =
        blocking(move || encode(&node.holders.metadata(&hash_in(&bucket)?, &decode::<Vec<TreePath>>(&paths)?)?));
    found.await.into_response()
}

async fn compare(
    State(node): Shared,
    Extension(caller): Extension<Caller>,
    Path((bucket, number)): Path<(String, u64)>,
) -> Response {
    let compared = hash_in(&bucket).and_then(|bucket| {
        caller.expect_home(&node, &bucket)?;
        encode(&node.copier.compare(&bucket, number))
    });
    compared.into_response()
}

/// Serve a client of another node, because this node is the home of the bucket.
async fn at_home(
    node: Arc<Node>,
    state: Arc<RouteState>,
    caller: Caller,
    home: Arc<OnceLock<Router>>,
    mut request: Request,
) -> Response {
    let number = match caller.number(&node) {
        Ok(number) => number,
        Err(error) => return error.into_response(),
    };
    if node.ledger.has_strangers() {
        return Error::new(Kind::Unauthorised, "no machine of this chain does that for another one")
            .without_hint()
            .into_response();
    }
    request.extensions_mut().insert(crate::http::forward::Forwarder(number));
    let sender = node.ledger.nodes().and_then(|nodes| nodes.list.into_iter().find(|known| known.number == number));
    let sender = sender.map(|it| it.name.to_string()).unwrap_or_default();
    let client = match crate::http::forward::stated_caller(request.headers(), sender) {
        Ok(client) => client,
        Err(error) => return error.into_response(),
    };
    let path = request.uri().path_and_query().and_then(|path| path.as_str().strip_prefix("/peer/home"));
    match path.and_then(|path| path.trim_start_matches(LIMITED_PREFIX).parse::<Uri>().ok()) {
        Some(uri) => *request.uri_mut() = uri,
        None => return Error::new(Kind::Usage, "the address of the request is malformed").into_response(),
    }
    request.extensions_mut().insert(client.clone());
    let served = home.get_or_init(|| home_router(&node, &state)).clone().oneshot(request);
    match client.attributing(served).await {
        Ok(reply) => ([(LIMITS_FIELD, "1")], reply).into_response(),
        Err(never) => match never {},
    }
}

async fn answer(node: &Arc<Node>, caller: Caller, message: Message) -> Response {
    let number =
        if matches!(message, Message::Append(_)) { caller.number_as_master(node) } else { caller.number(node) };
    let number = match number {
        Ok(number) => number,
        Err(error) => return error.into_response(),
    };
    if let Err(error) = node.agreement.links().expect_voice(&message) {
        return error.into_response();
    }
    let Some(cluster) = node.agreement.running_consensus() else {
        return Error::new(Kind::Stopping, "this node does not take part at the moment").into_response();
    };
    match cluster.answer(number, message).await {
        Ok(reply) => reply.into_response(),
        Err(PeerError::Unreachable(text) | PeerError::Refused(text)) => Error::new(Kind::Refused, text).into_response(),
    }
}

/// Answer the first request of an invited machine. It is not a node yet.
async fn join(State(node): Shared, Extension(caller): Extension<Caller>, Json(asking): Json<Asking>) -> Response {
    let judged = blocking(move || {
        if asking.protocol != PROTOCOL {
            let text =
                format!("this machine has wizefs {}, the other one {}", env!("CARGO_PKG_VERSION"), asking.program);
            return Err(Error::new(Kind::Refused, text).hint("install the same version on both"));
        }
        node.cluster.admit(&asking, &caller.key)
    });
    judged.await.map(Json).into_response()
}

/// Send the whole chain.
async fn chain(State(node): Shared, Extension(caller): Extension<Caller>, Json(asking): Json<Asking>) -> Response {
    let admitted = {
        let node = Arc::clone(&node);
        blocking(move || node.cluster.admit(&asking, &caller.key)).await
    };
    if let Err(error) = admitted {
        return error.into_response();
    }
    let (sender, receiver) = mpsc::channel::<Bytes>(AHEAD);
    tokio::task::spawn_blocking(move || {
        let send = |piece: Vec<u8>| {
            let length = (piece.len() as u32).to_be_bytes();
            sender.blocking_send([&length[..], &piece].concat().into()).is_ok()
        };
        let mut is_heard = true;
        let exported = node.ledger.export(&mut |piece| {
            is_heard = send(piece);
            if is_heard { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        });
        match exported {
            // An empty piece marks the end. Without it, the receiver knows that something is missing.
            Ok(()) if is_heard => drop(send(Vec::new())),
            Ok(()) => {}
            Err(error) => tracing::warn!(%error, "the chain was not sent completely"),
        }
    });
    let pieces = futures_util::stream::unfold(receiver, |mut receiver| async {
        receiver.recv().await.map(|piece| (Ok::<_, Infallible>(piece), receiver))
    });
    Body::from_stream(pieces).into_response()
}

/// Make a machine a node, after it has received the chain.
async fn joined(State(node): Shared, Extension(caller): Extension<Caller>, Json(asking): Json<Asking>) -> Response {
    let admitted = blocking(move || {
        let admitted: Admitted = node.cluster.add_node(&asking, &caller.key)?;
        node.agreement.links().found(admitted.number, SocketAddr::new(caller.from.ip(), admitted.port));
        Ok(admitted)
    });
    admitted.await.map(Json).into_response()
}
