//! Sends openraft's calls to other nodes as messages.

use std::future::Future;
use std::sync::Arc;
use std::time::Duration;

use borsh::{BorshDeserialize, BorshSerialize};
use openraft::error::{RPCError, RaftError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::{Backoff, RPCOption, RaftNetwork, RaftNetworkFactory};
use openraft::raft::{AppendEntriesRequest, AppendEntriesResponse, SnapshotResponse, VoteRequest, VoteResponse};
use openraft::storage::Snapshot;
use openraft::{EmptyNode, EntryPayload, OptionalSend, SnapshotMeta, Vote};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, timeout};
use wizefs_ledger::Hash;

use crate::blocks::Blocks;
use crate::contacts::Contacts;
use crate::fetch::FETCHED_SINGLY;
use crate::log::{pack, unpack};
use crate::message::{Message, PeerError, Peers, refused};
use crate::runtime::{Entry, Ordered, Types, UpTo};
use crate::unsynced::Unsynced;

/// Maximum size of the blocks that are sent together with entries of raft's log, in bytes.
pub(crate) const ATTACHED_BYTES: usize = 256 << 10;
/// The pauses after failed calls to a node grow from the first to the second.
const BACKOFF: (Duration, Duration) = (Duration::from_millis(50), Duration::from_millis(250));

type Append = AppendEntriesRequest<Types>;

/// The content of [`Message::CatchUp`].
#[derive(Serialize, Deserialize)]
pub(crate) struct CatchUp {
    pub(crate) vote: Vote<u64>,
    pub(crate) meta: SnapshotMeta<u64, EmptyNode>,
    pub(crate) up_to: UpTo,
}

/// What follows openraft's request in [`Message::Append`].
#[derive(BorshSerialize, BorshDeserialize)]
pub(crate) struct Attachment {
    /// The round trip between the master and the receiver.
    pub(crate) round_trip_ms: u64,
    /// The time since a majority last followed the master.
    pub(crate) since_majority_ms: u64,
    /// Encoded blocks that the entries order.
    pub(crate) blocks: Vec<Vec<u8>>,
}

/// Decode the content of [`Message::Append`].
pub(crate) fn unpack_append(bytes: &[u8]) -> Result<(Append, Attachment), PeerError> {
    let (rpc, mut rest) = postcard::take_from_bytes(bytes).map_err(refused)?;
    Ok((rpc, BorshDeserialize::deserialize(&mut rest).map_err(refused)?))
}

/// Get the blocks that these entries order.
pub(crate) fn ordered_by(entries: &[Entry]) -> Vec<Ordered> {
    let ordered = entries.iter().filter_map(|entry| match entry.payload {
        EntryPayload::Normal(ordered) => Some(ordered),
        _ => None,
    });
    ordered.collect()
}

#[derive(Clone)]
pub(crate) struct Network {
    pub(crate) peers: Arc<dyn Peers>,
    pub(crate) blocks: Arc<Blocks>,
    pub(crate) contacts: Arc<Contacts>,
    pub(crate) unsynced: Arc<Unsynced>,
    pub(crate) heartbeat: Duration,
}

/// The connection to one node.
#[derive(Clone)]
pub(crate) struct Way {
    to: u64,
    network: Network,
    /// Whether the node did not answer the last entries or heartbeat. Then it gets no blocks, because it may lack the space.
    has_failed: bool,
    /// The pause before the next call, if the last one has failed.
    pause: Option<Duration>,
    greetings: watch::Receiver<()>,
}

impl RaftNetworkFactory<Types> for Network {
    type Network = Way;

    async fn new_client(&mut self, to: u64, _: &EmptyNode) -> Way {
        Way { to, network: self.clone(), has_failed: false, pause: None, greetings: self.contacts.greetings(to) }
    }
}

impl Way {
    /// Pause after a failed call, but only until the node greets. openraft's own pause cannot be ended early.
    async fn back_off(&mut self) {
        if let Some(pause) = self.pause {
            drop(timeout(pause, self.greetings.changed()).await);
        }
        self.greetings.mark_unchanged();
    }

    fn note_result<T>(&mut self, result: &Result<T, Unreachable>) {
        let longer = self.pause.map_or(BACKOFF.0, |pause| BACKOFF.1.min(pause * 2));
        self.pause = result.is_err().then_some(longer);
    }

    async fn call<T: DeserializeOwned>(&self, message: Message) -> Result<T, Unreachable> {
        if self.network.contacts.is_withdrawn() {
            return Err(Unreachable::new(&refused("this node has withdrawn")));
        }
        let reply = self.network.peers.ask(self.to, message).await.map_err(|error| Unreachable::new(&error))?;
        unpack(&reply).map_err(|error| Unreachable::new(&error))
    }

    /// Choose the blocks that are sent with these entries. A node that is far behind fetches them instead.
    fn blocks_for(&self, entries: &[Entry]) -> Vec<Vec<u8>> {
        if self.has_failed || entries.len() > FETCHED_SINGLY {
            return Vec::new();
        }
        let mut room = ATTACHED_BYTES;
        let small = ordered_by(entries).into_iter().filter_map(|block| self.network.blocks.proposed(&Hash(block.hash)));
        let fitting = small.map_while(|bytes| {
            room = room.checked_sub(bytes.len())?;
            Some(bytes)
        });
        fitting.collect()
    }

    async fn append(self, rpc: Append) -> Result<AppendEntriesResponse<u64>, Unreachable> {
        let contacts = &self.network.contacts;
        let attachment = Attachment {
            round_trip_ms: contacts.round_trip_to(self.to).as_millis() as u64,
            since_majority_ms: contacts.since_majority().as_millis() as u64,
            blocks: self.blocks_for(&rpc.entries),
        };
        let mut bytes = pack(&rpc);
        borsh::to_writer(&mut bytes, &attachment).map_err(|error| Unreachable::new(&error))?;
        let sent = Instant::now();
        let reply = self.call(Message::Append(bytes)).await?;
        if rpc.entries.is_empty() {
            contacts.note_heartbeat(self.to, sent.elapsed());
        }
        if !matches!(reply, AppendEntriesResponse::HigherVote(_)) {
            contacts.note_follower(self.to);
        }
        Ok(reply)
    }
}

impl RaftNetwork<Types> for Way {
    /// openraft sends nothing else to a node until it has answered. So this sends heartbeats meanwhile, which name no entry.
    async fn append_entries(
        &mut self,
        rpc: Append,
        _: RPCOption,
    ) -> Result<AppendEntriesResponse<u64>, RPCError<u64, EmptyNode, RaftError<u64>>> {
        self.back_off().await;
        if let Some(committed) = rpc.leader_commit
            && let Err(error) = self.network.unsynced.sync_through(committed.index).await
        {
            let failed = Err(Unreachable::new(&error));
            self.note_result(&failed);
            return failed.map_err(RPCError::Unreachable);
        }
        let vote = rpc.vote;
        let mut answer = std::pin::pin!(self.clone().append(rpc));
        let mut heartbeats = JoinSet::new();
        self.has_failed = true;
        loop {
            tokio::select! {
                biased;
                reply = &mut answer => {
                    self.has_failed = reply.is_err();
                    self.note_result(&reply);
                    // The heartbeats that are on their way end by themselves, unless the node does not answer.
                    if reply.is_ok() {
                        heartbeats.detach_all();
                    }
                    return reply.map_err(RPCError::Unreachable);
                }
                () = sleep(self.network.heartbeat) => {
                    let heartbeat = Append { vote, prev_log_id: None, entries: Vec::new(), leader_commit: None };
                    heartbeats.spawn(self.clone().append(heartbeat));
                }
            }
        }
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote<u64>,
        snapshot: Snapshot<Types>,
        cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        _: RPCOption,
    ) -> Result<SnapshotResponse<u64>, StreamingError<Types, openraft::error::Fatal<u64>>> {
        let catch_up = CatchUp { vote, meta: snapshot.meta, up_to: *snapshot.snapshot };
        let reply = tokio::select! {
            closed = cancel => return Err(StreamingError::Closed(closed)),
            reply = async {
                self.back_off().await;
                self.call(Message::CatchUp(pack(&catch_up))).await
            } => reply,
        };
        self.note_result(&reply);
        reply.map_err(StreamingError::Unreachable)
    }

    async fn vote(
        &mut self,
        rpc: VoteRequest<u64>,
        _: RPCOption,
    ) -> Result<VoteResponse<u64>, RPCError<u64, EmptyNode, RaftError<u64>>> {
        let sent = Instant::now();
        let reply: VoteResponse<u64> = self.call(Message::Vote(pack(&rpc))).await.map_err(RPCError::Unreachable)?;
        self.network.contacts.note_vote(self.to, sent.elapsed());
        if reply.vote_granted {
            self.network.contacts.note_follower(self.to);
        }
        Ok(reply)
    }

    /// See [`Way::back_off`].
    fn backoff(&self) -> Backoff {
        Backoff::new(std::iter::repeat(Duration::ZERO))
    }
}
