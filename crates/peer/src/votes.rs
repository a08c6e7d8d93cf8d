//! Carries the packets of the voting by stake. A node keeps one request open to each other one, whose body is a stream of packets.
//! Large blocks have a second one, on the connection for files, so that votes overtake them.

use crate::{Links, Traffic};
use axum::body::{Body, Bytes};
use axum::http::Request;
use futures_util::{Stream, StreamExt, TryStreamExt, stream};
use parking_lot::Mutex;
use std::collections::{BTreeMap, VecDeque};
use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;
use tokio::runtime::Handle;
use tokio::sync::{Notify, mpsc};
use tokio::task::JoinSet;
use tokio_util::codec::LengthDelimitedCodec;
use tokio_util::io::StreamReader;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_cluster::stake::{MAX_PACKET, Packet};

/// The route that takes the packets.
pub const VOTES_ROUTE: &str = "/peer/vote";
/// The most bytes that wait for one node. The oldest packets give way, because the engine repeats what is still needed.
const MAX_QUEUED: usize = 8 << 20;
/// The query of the request for large blocks.
pub const BULK_QUERY: &str = "bulk";
/// Pause after a node was not reached.
const RETRY: Duration = Duration::from_millis(200);

/// The packets in the body of a request, each with its size. The stream ends at the first one that is malformed or too long.
pub fn packets_in(body: Body) -> impl Stream<Item = (Packet, usize)> + Unpin {
    let reader = StreamReader::new(body.into_data_stream().map_err(std::io::Error::other));
    let frames = LengthDelimitedCodec::builder().max_frame_length(MAX_PACKET).new_read(reader);
    frames.scan((), |(), frame| {
        std::future::ready(frame.ok().and_then(|frame| Some((Packet::from_bytes(&frame)?, frame.len()))))
    })
}

/// The packets for one node, each behind its length.
#[derive(Default)]
struct Queue {
    /// With the sum of their sizes.
    frames: Mutex<(VecDeque<Bytes>, usize)>,
    filled: Notify,
}

impl Queue {
    fn push(&self, frame: Bytes) {
        let (frames, size) = &mut *self.frames.lock();
        *size += frame.len();
        frames.push_back(frame);
        while *size > MAX_QUEUED {
            *size -= frames.pop_front().map_or(0, |oldest| oldest.len());
        }
        self.filled.notify_one();
    }

    async fn wait(&self) {
        while self.frames.lock().0.is_empty() {
            self.filled.notified().await;
        }
    }

    fn take(&self) -> VecDeque<Bytes> {
        std::mem::take(&mut *self.frames.lock()).0
    }
}

/// Sends packets without waiting, so that a slow node delays no other one. Dropping it ends its requests.
pub struct Outbox {
    links: Arc<Links>,
    runtime: Handle,
    /// Gets the number of a node that cannot be reached.
    note_down: Arc<dyn Fn(u64) + Send + Sync>,
    queues: BTreeMap<(u64, Traffic), Arc<Queue>>,
    tasks: JoinSet<()>,
}

impl Outbox {
    pub fn new(links: Arc<Links>, runtime: Handle, note_down: impl Fn(u64) + Send + Sync + 'static) -> Outbox {
        Outbox { links, runtime, note_down: Arc::new(note_down), queues: BTreeMap::new(), tasks: JoinSet::new() }
    }

    pub fn send(&mut self, to: &[u64], packet: &Packet) {
        let bytes = packet.to_bytes();
        let frame = Bytes::from([&(bytes.len() as u32).to_be_bytes()[..], &bytes].concat());
        let traffic = if packet.is_bulk() { Traffic::Files } else { Traffic::Messages };
        for node in to.iter().copied() {
            let queue = self.queues.entry((node, traffic)).or_insert_with(|| {
                let queue = Arc::<Queue>::default();
                let sent = keep_sending(
                    Arc::clone(&self.links),
                    node,
                    traffic,
                    Arc::clone(&queue),
                    Arc::clone(&self.note_down),
                );
                self.tasks.spawn_on(sent, &self.runtime);
                queue
            });
            queue.push(frame.clone());
        }
    }
}

async fn keep_sending(
    links: Arc<Links>,
    node: u64,
    traffic: Traffic,
    queue: Arc<Queue>,
    note_down: Arc<dyn Fn(u64) + Send + Sync>,
) {
    loop {
        queue.wait().await;
        let Err(error) = send_until_it_ends(&links, node, traffic, &queue).await;
        tracing::debug!(%error, node, "it takes no votes");
        note_down(node);
        queue.take();
        tokio::time::sleep(RETRY).await;
    }
}

async fn send_until_it_ends(links: &Arc<Links>, node: u64, traffic: Traffic, queue: &Queue) -> Result<Infallible> {
    let ended = |why: String| Error::new(Kind::Unreachable, why);
    let (mut sender, route) = match traffic {
        Traffic::Messages => (links.sender(node).await?, VOTES_ROUTE.to_owned()),
        Traffic::Files => (links.file_sender(node).await?, format!("{VOTES_ROUTE}?{BULK_QUERY}")),
    };
    let (pieces, mut receiver) = mpsc::channel::<Bytes>(1);
    let body = Body::from_stream(stream::poll_fn(move |context| receiver.poll_recv(context)).map(Ok::<_, Infallible>));
    let request = Request::post(format!("https://wizefs.invalid{route}")).body(body);
    let reply = sender.send_request(request.map_err(|error| ended(error.to_string()))?);
    let feed = async {
        loop {
            queue.wait().await;
            if pieces.send(Vec::from(queue.take()).concat().into()).await.is_err() {
                return "the connection is closed".to_owned();
            }
        }
    };
    // The other node answers only when it takes no more.
    Err(ended(tokio::select! {
        why = feed => why,
        reply = reply => reply.map_or_else(|error| error.to_string(), |reply| reply.status().to_string()),
    }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_oldest_packets_give_way_when_a_node_takes_none() {
        let queue = Queue::default();
        (0..20).for_each(|number| queue.push(vec![number; 1 << 20].into()));
        assert_eq!(queue.take().iter().map(|frame| frame[0]).collect::<Vec<_>>(), (12..20).collect::<Vec<_>>());
    }

    #[tokio::test]
    async fn a_stream_ends_at_a_packet_that_is_malformed_or_too_long() {
        let status = [&9u32.to_be_bytes()[..], &[0; 9]].concat();
        for bad in [&[0, 0, 0, 1, 7][..], &(MAX_PACKET as u32 + 1).to_be_bytes(), &[0, 0]] {
            let body = Body::from([&status[..], &status, bad, &status].concat());
            assert_eq!(packets_in(body).count().await, 2, "{bad:?}");
        }
    }
}
