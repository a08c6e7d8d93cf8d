//! Who may use a route of the port. The guards decide before the body of a request is read.

use crate::http::segment;
use axum::Extension;
use axum::extract::{Request, State};
use axum::middleware::Next;
use axum::response::Response;
use std::net::SocketAddr;
use std::sync::Arc;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_ledger::{BucketId, Hash};
use wizefs_node::Node;
use wizefs_peer::VOTES_ROUTE;
use wizefs_runner::blocking::blocking;

/// The machine that sent a request.
#[derive(Debug, Clone, Copy)]
pub(super) struct Caller {
    /// Its key.
    pub(super) key: [u8; 32],
    /// The address from which it connects.
    pub(super) from: SocketAddr,
}

impl Caller {
    /// Get its number, if it is one of the chain's nodes, and only one copy of it runs.
    pub(super) fn number(&self, node: &Node) -> Result<u64> {
        let number = self.known(node)?;
        node.agreement.links().expect_single(number).map(|()| number)
    }

    /// As [`Caller::number`], and a master keeps its number until it has no vote any more.
    pub(super) fn number_as_master(&self, node: &Node) -> Result<u64> {
        let mut last_master = node.agreement.links().last_master.lock();
        if self.known(node).is_ok() {
            return self.number(node).inspect(|number| *last_master = Some((self.key, *number)));
        }
        let is_in_office = |number: u64| {
            node.agreement
                .running_consensus()
                .is_some_and(|raft| raft.voters().contains(&number) && raft.master() == Some(number))
        };
        match *last_master {
            Some((key, number)) if key == self.key && is_in_office(number) => Ok(number),
            _ => self.known(node),
        }
    }

    pub(super) fn known(&self, node: &Node) -> Result<u64> {
        let nodes = node.ledger.nodes();
        let known =
            nodes.and_then(|nodes| nodes.list.iter().find(|known| known.peer_key == self.key).map(|n| n.number));
        known.ok_or_else(|| Error::new(Kind::Unauthorised, "this key is not on the chain").without_hint())
    }

    /// Among strangers, refuse all but the home of a bucket.
    pub(super) fn expect_home(&self, node: &Node, bucket: &BucketId) -> Result<()> {
        let Some(nodes) = node.ledger.nodes().filter(|_| node.ledger.has_strangers()) else { return Ok(()) };
        let bucket = node.ledger.bucket(bucket)?;
        let is_home = bucket.and_then(|it| nodes.of(&it.record.owner)).is_some_and(|home| home.peer_key == self.key);
        if is_home { Ok(()) } else { Err(Error::new(Kind::Unauthorised, "only the home of a bucket asks for that")) }
    }
}

pub(super) fn hash_in(text: &str) -> Result<Hash> {
    text.parse().map_err(|_| Error::new(Kind::Usage, "an id has 64 hexadecimal digits"))
}

pub(super) type Shared = State<Arc<Node>>;

/// Let the master pass, also if it has just left the chain. It may have the only vote, and must pass that on.
pub(super) async fn member_or_master(
    State(node): Shared,
    Extension(caller): Extension<Caller>,
    request: Request,
    next: Next,
) -> Result<Response> {
    match caller.number_as_master(&node) {
        Ok(_) => Ok(next.run(request).await),
        Err(error) => {
            if error.kind == Kind::Unauthorised {
                note_unknown(&node, caller, request).await;
            }
            Err(error)
        }
    }
}

/// An unknown caller may have joined the chain after the last block that this node has.
async fn note_unknown(node: &Node, caller: Caller, request: Request) {
    const MAX_GREETING: usize = 64 << 10;
    node.cluster.look_for_blocks();
    if request.uri().path() == "/peer/version"
        && node.cluster.is_left_behind()
        && let Ok(Ok(body)) =
            tokio::time::timeout(super::PATIENCE, axum::body::to_bytes(request.into_body(), MAX_GREETING)).await
        && let Ok(version) = serde_json::from_slice(&body)
    {
        node.agreement.links().note_successor(caller.key, caller.from.ip(), &version);
    }
}

/// Let only the nodes of the chain pass.
pub(super) async fn member(
    State(node): Shared,
    Extension(caller): Extension<Caller>,
    request: Request,
    next: Next,
) -> Result<Response> {
    let number = match caller.known(&node) {
        Ok(number) => number,
        Err(error) => {
            note_unknown(&node, caller, request).await;
            return Err(error);
        }
    };
    if !node.ledger.is_staked() || request.uri().path() == VOTES_ROUTE {
        return Ok(next.run(request).await);
    }
    let turn = node.agreement.links().wait_for_turn(number).await;
    // A request that is cancelled keeps its turn until its work has ended.
    let served = tokio::spawn(async move { (next.run(request).await, turn).0 });
    served.await.map_err(|e| Error::new(Kind::Internal, format!("it ended early: {e}")))
}

/// Refuse a node of which two copies run.
pub(super) async fn single(
    State(node): Shared,
    Extension(caller): Extension<Caller>,
    request: Request,
    next: Next,
) -> Result<Response> {
    caller.number(&node)?;
    Ok(next.run(request).await)
}

/// Close a route under stake, because it trusts the caller.
pub(super) async fn without_stake(State(node): Shared, request: Request, next: Next) -> Result<Response> {
    if node.ledger.is_staked() {
        return Err(Error::new(Kind::Unauthorised, "under stake, no machine does that for another one").without_hint());
    }
    Ok(next.run(request).await)
}

/// Let only the home and the readers of a private bucket pass. Its id follows the name of the route.
pub(super) async fn reader(
    State(node): Shared,
    Extension(caller): Extension<Caller>,
    request: Request,
    next: Next,
) -> Result<Response> {
    let bucket = hash_in(&String::from_utf8_lossy(&segment(request.uri(), 2)))?;
    if node.readers.is_private(&bucket)? {
        blocking(move || node.readers.expect_reader(&bucket, caller.number(&node)?)).await?;
    }
    Ok(next.run(request).await)
}

/// As [`reader`], but only on a chain with strangers. Otherwise, each member is trusted with a route that sends no content.
pub(super) async fn reader_or_trusted(
    State(node): Shared,
    caller: Extension<Caller>,
    request: Request,
    next: Next,
) -> Result<Response> {
    if node.ledger.has_strangers() {
        return reader(State(node), caller, request, next).await;
    }
    Ok(next.run(request).await)
}
