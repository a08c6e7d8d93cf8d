//! Fetches file contents from other nodes, as bao slices. Each group of 16 KiB is compared with the BLAKE3 hash from the
//! chain before it is used.

use crate::Links;
use crate::link::send;
use axum::http::Method;
use http_body_util::BodyExt;
use serde::{Deserialize, Serialize};
use std::collections::VecDeque;
use std::io::{self, Read};
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;
use tokio::runtime::Handle;
use tokio::task::JoinHandle;
use tokio::time::timeout;
use wizefs_api as api;
use wizefs_api::error::{Error, Kind};
use wizefs_api::url::segments;
use wizefs_evidence::proof_check::slice::{End, decode_beginning};
use wizefs_ledger::{BucketId, TreePath};

/// How long a node may take to begin its answer, before the next one is asked.
const PATIENCE: Duration = Duration::from_secs(5);
/// Maximum silence of a node in the middle of a slice, and before its answer if no other node is left to ask. It may have to
/// read the whole file first.
pub(super) const SILENCE: Duration = Duration::from_secs(30);
/// Maximum number of bytes that are requested at once. The next ones are requested while these are checked.
pub const PART_BYTES: u64 = 2 << 20;

/// The content that the chain has for a file.
#[derive(Debug, Clone, Copy, Deserialize)]
pub struct Wanted {
    /// Size in bytes.
    pub size: u64,
    /// BLAKE3.
    #[serde(with = "as_hex")]
    pub blake3: [u8; 32],
}

/// A request for a part of a file.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub struct Part {
    /// Size of the whole file.
    pub size: u64,
    /// BLAKE3 of the whole file.
    #[serde(with = "as_hex")]
    pub blake3: [u8; 32],
    /// Offset of the first byte.
    pub first: u64,
    /// Offset of the last byte.
    pub last: u64,
}

mod as_hex {
    use serde::{Deserialize, Deserializer, Serializer, de::Error};

    pub(super) fn serialize<S: Serializer>(bytes: &[u8; 32], serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&wizefs_api::hex(bytes))
    }

    pub(super) fn deserialize<'a, D: Deserializer<'a>>(deserializer: D) -> Result<[u8; 32], D::Error> {
        let text = String::deserialize(deserializer)?;
        wizefs_api::unhex(&text).ok_or_else(|| D::Error::custom("not 64 hexadecimal digits"))
    }
}

/// A node that may have a file.
#[derive(Debug, Clone)]
pub struct Holder {
    pub number: u64,
    pub name: String,
}

/// Why a slice did not arrive completely.
#[derive(Debug)]
enum Problem {
    /// The node did not begin to answer in time.
    Silent,
    Failed(Error),
}

/// A slice, or its beginning and the reason why the rest did not arrive.
type Received = (Vec<u8>, Option<Problem>);
/// Requests a part of the file from a node, which must begin to answer within this time.
type Ask<'a> = dyn Fn(u64, Part, Duration) -> JoinHandle<Received> + Send + 'a;
/// Notes that a node was silent or sent wrong bytes, so that it is asked last for the next files.
type Doubt<'a> = dyn Fn(u64) + Send + 'a;

/// A file that is being received from other nodes. Reading returns only bytes that match the chain. If a node stops in the
/// middle, or sends other bytes, the rest comes from the next one.
pub struct Arriving<'a> {
    ask: Box<Ask<'a>>,
    doubt: Box<Doubt<'a>>,
    runtime: Handle,
    wanted: Wanted,
    /// The parts of the file that are requested, in order.
    ranges: Vec<Range<u64>>,
    /// The position behind the last byte that has arrived and was checked.
    at: u64,
    /// The nodes that may have the file. The first one is being asked.
    holders: VecDeque<Holder>,
    /// Nodes that did not answer in time. They are asked again when no other node is left.
    silent: Vec<Holder>,
    /// Whether all nodes were asked once.
    has_time: bool,
    /// The next part, which was requested early, and its position.
    coming: Option<(u64, JoinHandle<Received>)>,
    /// Bytes that were received, but not read yet.
    piece: io::Cursor<Vec<u8>>,
    why: Error,
}

impl<'a> Arriving<'a> {
    /// Receive the file at `path` of a bucket in these `ranges`, each of which begins at a multiple of 16 KiB.
    pub fn new(
        links: &'a Arc<Links>,
        runtime: Handle,
        (bucket, path): (&BucketId, &TreePath),
        (wanted, ranges): (Wanted, Vec<Range<u64>>),
        holders: Vec<Holder>,
    ) -> Arriving<'a> {
        let (uri, on) = (format!("/peer/content/{bucket}/{}", segments(path.as_bytes())), runtime.clone());
        let ask = move |node, part: Part, patience| {
            let Part { size, blake3, first, last } = part;
            let uri = format!("{uri}?size={size}&blake3={}&first={first}&last={last}", api::hex(&blake3));
            on.spawn(receive(Arc::clone(links), (node, patience), uri))
        };
        Arriving::by((Box::new(ask), Box::new(|node| links.doubt(node))), runtime, (wanted, ranges), holders)
    }

    fn by(
        (ask, doubt): (Box<Ask<'a>>, Box<Doubt<'a>>),
        runtime: Handle,
        (wanted, ranges): (Wanted, Vec<Range<u64>>),
        holders: Vec<Holder>,
    ) -> Arriving<'a> {
        let why = Error::new(Kind::Unreachable, "no node that has the file is reachable").without_hint();
        let (holders, piece) = (holders.into(), io::Cursor::default());
        let (silent, has_time, coming) = (Vec::new(), false, None);
        Arriving { ask, doubt, runtime, wanted, ranges, at: 0, holders, silent, has_time, coming, piece, why }
    }

    /// Get the reason why reading failed.
    pub fn why(&self) -> Error {
        self.why.clone()
    }

    /// The first part to request at or behind a position.
    fn part_from(&self, at: u64) -> Option<Part> {
        let Wanted { size, blake3 } = self.wanted;
        let range = self.ranges.get(self.ranges.partition_point(|range| range.end <= at))?;
        let first = range.start.max(at);
        Some(Part { size, blake3, first, last: (first + PART_BYTES).min(range.end) - 1 })
    }

    /// Get the next checked bytes, with their position. `None` at the end.
    ///
    /// # Errors
    /// No node has the rest. [`Arriving::why`] says more.
    pub fn next_piece(&mut self) -> io::Result<Option<(u64, Vec<u8>)>> {
        while let Some(part) = self.part_from(self.at) {
            let Some(holder) = self.holders.front().cloned() else {
                if let Some(silent) = self.silent.pop() {
                    self.has_time = true;
                    self.holders.push_back(silent);
                    continue;
                }
                return Err(io::Error::new(io::ErrorKind::NotConnected, self.why.message.clone()));
            };
            let patience = if self.has_time { SILENCE } else { PATIENCE };
            let answer = match self.coming.take() {
                Some((at, answer)) if at == part.first => answer,
                _ => (self.ask)(holder.number, part, patience),
            };
            let received = self.runtime.block_on(answer);
            let (slice, problem) = received.unwrap_or_else(|e| {
                let error = Error::new(Kind::Internal, e.to_string());
                (Vec::new(), Some(Problem::Failed(error)))
            });
            if let Some(next) = self.part_from(part.last + 1).filter(|_| problem.is_none()) {
                self.coming = Some((next.first, (self.ask)(holder.number, next, patience)));
            }
            let (bytes, end) = decode_beginning(&slice, &part.blake3, part.size, part.first, part.last);
            self.at = part.first + bytes.len() as u64;
            if end != End::Whole {
                self.leave(&holder, end, problem);
            }
            if !bytes.is_empty() {
                return Ok(Some((part.first, bytes)));
            }
        }
        Ok(None)
    }

    /// Continue with the next node, because this one did not send what was requested.
    fn leave(&mut self, holder: &Holder, end: End, problem: Option<Problem>) {
        self.holders.pop_front();
        if let Some((_, answer)) = self.coming.take() {
            answer.abort();
        }
        let Holder { number, name } = holder;
        if end == End::Wrong {
            let text = format!("{name} sent wrong bytes at position {}", self.at);
            tracing::warn!(node = number, "{text}: they were refused");
            (self.doubt)(*number);
            self.why = Error::new(Kind::Damaged, text).without_hint();
            return;
        }
        let unreachable = |what: &str| Error::new(Kind::Unreachable, format!("{name} {what}")).without_hint();
        let problem = match problem {
            Some(Problem::Failed(problem)) => problem,
            Some(Problem::Silent) => {
                (self.doubt)(*number);
                if !self.has_time {
                    self.silent.push(holder.clone());
                }
                unreachable("does not answer")
            }
            None => unreachable("stopped sending"),
        };
        tracing::debug!(node = number, at = self.at, error = %problem, "the rest is fetched from another node");
        // A node without a copy does not say why the others failed.
        if self.why.kind != Kind::Damaged && matches!(problem.kind, Kind::Damaged | Kind::Unreachable | Kind::Busy) {
            self.why = problem;
        }
    }
}

impl Drop for Arriving<'_> {
    fn drop(&mut self) {
        if let Some((_, answer)) = self.coming.take() {
            answer.abort();
        }
    }
}

impl Read for Arriving<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        loop {
            let count = self.piece.read(buffer)?;
            if count > 0 || buffer.is_empty() {
                return Ok(count);
            }
            match self.next_piece()? {
                Some((_, piece)) => self.piece = io::Cursor::new(piece),
                None => return Ok(0),
            }
        }
    }
}

/// Receive one answer. What arrived before an interruption is kept.
async fn receive(links: Arc<Links>, (node, patience): (u64, Duration), uri: String) -> Received {
    let mut received = Vec::new();
    let asked = async {
        let mut sender = links.file_sender(node).await?;
        send(&mut sender, Method::GET, &uri, Vec::new()).await
    };
    let mut body = match timeout(patience, asked).await {
        Ok(Ok(body)) => body,
        Ok(Err(error)) => return (received, Some(Problem::Failed(error))),
        Err(_) => return (received, Some(Problem::Silent)),
    };
    let interrupted = || {
        let error = Error::new(Kind::Unreachable, "the transfer was interrupted").without_hint();
        Some(Problem::Failed(error))
    };
    loop {
        match timeout(SILENCE, body.frame()).await {
            Ok(Some(Ok(frame))) => {
                let Ok(bytes) = frame.into_data() else { continue };
                links.count(bytes.len());
                received.extend_from_slice(&bytes);
                // A slice has few hashes beside its bytes.
                if received.len() as u64 > 2 * PART_BYTES {
                    return (received, None);
                }
            }
            Ok(None) => return (received, None),
            Ok(Some(Err(_))) | Err(_) => return (received, interrupted()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use parking_lot::Mutex;
    use std::io::Write;

    const SIZE: usize = 5_000_000;

    /// How a node answers.
    #[derive(Clone, Copy)]
    enum Node {
        Good,
        /// It changes the byte at this position of each slice.
        Lies(usize),
        /// It stops after this number of bytes, when it has sent one whole part.
        Stops(usize),
        Away,
        /// It does not begin to answer in time, unless it has more time than the first node that is asked.
        Busy,
    }

    struct Fetched {
        content: io::Result<Vec<u8>>,
        why: Error,
        /// The nodes that were asked, and from which position.
        asked: Vec<(u64, u64)>,
        doubted: Vec<u64>,
    }

    fn fetch(nodes: &[Node], from: u64) -> Fetched {
        let runtime = tokio::runtime::Runtime::new().unwrap();
        let bytes = content();
        let mut file = tempfile::tempfile().unwrap();
        file.write_all(&bytes).unwrap();
        let asked = Mutex::new(Vec::new());
        let ask = |number: u64, part: Part, patience: Duration| {
            asked.lock().push((number, part.first));
            io::Seek::rewind(&mut &file).unwrap();
            let mut slice =
                wizefs_evidence::proof_check::slice::encode(&file, &part.blake3, part.size, part.first, part.last)
                    .unwrap();
            let away = Some(Problem::Failed(Error::new(Kind::Unreachable, "away")));
            let problem = match nodes[number as usize] {
                Node::Good => None,
                Node::Busy if patience > PATIENCE => None,
                Node::Busy => {
                    slice.clear();
                    Some(Problem::Silent)
                }
                Node::Lies(at) => {
                    slice[at] ^= 1;
                    None
                }
                Node::Stops(after) if part.first > 0 => {
                    slice.truncate(after);
                    away
                }
                Node::Stops(_) => None,
                Node::Away => {
                    slice.clear();
                    away
                }
            };
            runtime.spawn(async { (slice, problem) })
        };
        let holders = (0..nodes.len() as u64).map(|number| Holder { number, name: format!("node-{number}") }).collect();
        let wanted = Wanted { size: SIZE as u64, blake3: *blake3::hash(&bytes).as_bytes() };
        let doubted = Mutex::new(Vec::new());
        let doubt = |number| doubted.lock().push(number);
        let mut arriving = Arriving::by(
            (Box::new(ask), Box::new(doubt)),
            runtime.handle().clone(),
            (wanted, std::iter::once(from..wanted.size).collect()),
            holders,
        );
        let mut content = Vec::new();
        let read = arriving.read_to_end(&mut content).map(|_| content);
        let why = arriving.why();
        drop(arriving);
        Fetched { content: read, why, asked: asked.into_inner(), doubted: doubted.into_inner() }
    }

    fn content() -> Vec<u8> {
        (0..SIZE).map(|at| (at * 31 % 251) as u8).collect()
    }

    #[test]
    fn the_rest_of_a_file_comes_from_another_node() {
        let fetched = fetch(&[Node::Away, Node::Stops(1_000_000), Node::Good], 0);
        assert!(fetched.content.unwrap() == content());
        let (last, from) = *fetched.asked.iter().find(|(node, _)| *node == 2).unwrap();
        assert!(last == 2 && from > PART_BYTES + 900_000 && from % 16_384 == 0, "not fetched twice: {from}");
        assert!(fetch(&[Node::Good], 2 * 16_384).content.unwrap() == content()[2 * 16_384..]);
    }

    #[test]
    fn a_silent_node_is_asked_again_only_when_no_other_one_has_the_file() {
        let fetched = fetch(&[Node::Busy, Node::Good], 0);
        assert!(fetched.content.unwrap() == content());
        assert_eq!(fetched.asked.iter().filter(|(node, _)| *node == 0).count(), 1);
        assert_eq!(fetched.doubted, [0]);
        assert!(fetch(&[Node::Busy, Node::Away], 0).content.unwrap() == content());
    }

    #[test]
    fn wrong_bytes_are_refused_and_their_sender_is_named() {
        for at in [8, 100, 50_000, 2_000_000] {
            let fetched = fetch(&[Node::Lies(at), Node::Good], 0);
            assert!(fetched.content.unwrap() == content(), "{at}");
            let fetched = fetch(&[Node::Lies(at)], 0);
            assert!(fetched.content.is_err());
            assert_eq!((fetched.why.kind, &fetched.doubted[..]), (Kind::Damaged, &[0][..]));
            assert!(fetched.why.message.starts_with("node-0 sent wrong bytes"), "{}", fetched.why.message);
        }
        // The stated size is wrong, too.
        assert!(fetch(&[Node::Lies(0), Node::Good], 0).content.unwrap() == content());
    }

    #[test]
    fn without_a_node_that_has_it_a_file_does_not_end_early() {
        assert!(fetch(&[Node::Stops(70_000)], 0).content.is_err());
        assert_eq!(fetch(&[Node::Away], 0).why.message, "away");
        assert!(fetch(&[], 0).content.is_err());
    }
}
