//! Connections to other nodes. Each node has one, which is opened when it is needed and shared by all messages.

use super::instances::Instances;
use super::keys::Expected;
use super::{PROTOCOL, PeerKeys, Version};
use crate::api;
use crate::error::{Error, Kind, Result};
use crate::root::Root;
use axum::body::Body;
use axum::http::{Method, Request, Response, StatusCode, header};
use http_body_util::{BodyExt, Limited};
use hyper::body::Incoming;
use hyper::client::conn::http2::{self, SendRequest};
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU16, AtomicU64, Ordering};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};
use tokio::net::TcpStream;
use tokio::time::timeout;
use tokio_rustls::rustls::pki_types::ServerName;
use wizefs_cluster::{Message, PeerError, Peers, Reply};
use wizefs_ledger::{BucketId, Ledger, RULES, Row};

/// Timeout for opening a connection.
const CONNECT: Duration = Duration::from_secs(3);
/// Interval between keep-alive pings on a connection, and timeout for their answers.
const KEEP_ALIVE: Duration = Duration::from_secs(4);
/// Timeout for an answer to a message between voters, and to a machine that joins. It is long, because a node that is far
/// behind fetches blocks before it answers.
const ANSWER: Duration = Duration::from_secs(600);
/// Timeout for an answer for which the other node only has to look something up.
const SOON: Duration = Duration::from_secs(10);
/// A node that answered within this time counts as reachable.
const LATELY: Duration = Duration::from_secs(5);
/// Maximum size of an answer with several blocks, in bytes.
const MOST: usize = 64 << 20;
/// How long a node that was silent, or sent wrong bytes, is asked for files only after all others.
const DOUBT: Duration = Duration::from_secs(600);
/// This node logs a warning if the clock of another node differs by more than this.
const CLOCK_OFF: Duration = Duration::from_secs(1);

const ADDRESSES: &[u8] = b"peer/address/";

/// The copies on a node, by bucket id, each with the position in the log up to which it is complete.
pub(crate) type CopyPositions = BTreeMap<String, Option<u64>>;

pub(super) type Sender = SendRequest<Body>;

/// Make the private row with the address of a node.
pub(super) fn address_row(number: u64, address: SocketAddr) -> Row {
    ([ADDRESSES, &number.to_be_bytes()].concat(), Some(address.to_string().into_bytes()))
}

/// Connect to the node at an address, if it has the expected key. Also returns the resolved address.
pub(super) async fn connect(address: &str, keys: &PeerKeys, expected: Expected) -> Result<(Sender, SocketAddr)> {
    let failed = |what: &str| Error::new(Kind::Unreachable, format!("{address} {what}")).without_hint();
    let stream = timeout(CONNECT, TcpStream::connect(address)).await;
    let stream = stream.map_err(|_| failed("does not answer"))?;
    let stream =
        stream.map_err(|e| Error::io(Kind::Unreachable, format!("cannot reach {address}"), &e).without_hint())?;
    let found = stream.peer_addr().and_then(|found| stream.set_nodelay(true).map(|()| found));
    let found = found.map_err(|e| failed(&e.to_string()))?;
    let name = ServerName::try_from("wizefs.invalid").map_err(|e| failed(&e.to_string()))?;
    let spoken = timeout(CONNECT, keys.connector(expected)?.connect(name, stream)).await;
    let stream = spoken.map_err(|_| failed("does not speak TLS"))?;
    let stream = stream.map_err(|e| failed(&format!("is not the expected node: {e}")))?;
    let mut http = http2::Builder::new(TokioExecutor::new());
    http.timer(TokioTimer::new()).keep_alive_interval(KEEP_ALIVE).keep_alive_timeout(KEEP_ALIVE);
    http.adaptive_window(true);
    let (sender, connection) = http.handshake(TokioIo::new(stream)).await.map_err(|e| failed(&e.to_string()))?;
    tokio::spawn(async move {
        if let Err(error) = connection.await {
            tracing::debug!(%error, "a connection to another node ended");
        }
    });
    Ok((sender, found))
}

/// Send a request. Returns the body of the answer, which is not read yet.
pub(super) async fn send(sender: &mut Sender, method: Method, path: &str, body: Vec<u8>) -> Result<Incoming> {
    let failed = |e: &dyn std::fmt::Display| {
        Error::new(Kind::Unreachable, format!("the connection to the node failed: {e}")).without_hint()
    };
    let request = Request::builder().method(method).uri(format!("https://wizefs.invalid{path}"));
    let request = request.header(header::CONTENT_TYPE, "application/json");
    let request = request.body(Body::from(body)).map_err(|e| failed(&e))?;
    sender.ready().await.map_err(|e| failed(&e))?;
    let reply = timeout(ANSWER, sender.send_request(request)).await.map_err(|_| failed(&"no answer"))?;
    let reply = reply.map_err(|e| failed(&e))?;
    if reply.status() == StatusCode::OK {
        return Ok(reply.into_body());
    }
    let text = read(reply.into_body()).await?;
    match serde_json::from_slice::<api::ErrorBody>(&text) {
        Ok(body) => Err(body.into()),
        Err(_) => Err(Error::new(Kind::Refused, String::from_utf8_lossy(&text).trim().to_owned())),
    }
}

/// Send a question for which the other node only has to look something up, and read the whole answer.
async fn look_up(sender: &mut Sender, method: Method, path: &str, body: Vec<u8>) -> Result<Vec<u8>> {
    let answer = timeout(SOON, async { read(send(sender, method, path, body).await?).await });
    answer.await.map_err(|_| Error::new(Kind::Unreachable, "the node does not answer").without_hint())?
}

/// Read a whole answer.
pub(super) async fn read(body: Incoming) -> Result<Vec<u8>> {
    let whole = Limited::new(body, MOST).collect().await;
    let whole =
        whole.map_err(|e| Error::new(Kind::Unreachable, format!("the answer was interrupted: {e}")).without_hint())?;
    Ok(whole.to_bytes().to_vec())
}

/// Send a JSON request, and parse the JSON answer.
pub(super) async fn ask<T: serde::de::DeserializeOwned>(
    sender: &mut Sender,
    path: &str,
    body: &impl serde::Serialize,
) -> Result<T> {
    let body = serde_json::to_vec(body).map_err(|e| Error::new(Kind::Internal, e.to_string()))?;
    let reply = read(send(sender, Method::POST, path, body).await?).await?;
    serde_json::from_slice(&reply)
        .map_err(|e| Error::new(Kind::Failed, format!("the other node's answer cannot be understood: {e}")))
}

/// One other node.
#[derive(Default)]
pub(super) struct Link {
    /// Locked while a connection is being opened.
    sender: tokio::sync::Mutex<Option<Sender>>,
    address: Mutex<Option<SocketAddr>>,
    /// When the node last answered.
    heard: Mutex<Option<Instant>>,
    /// Height of its last block, as it last reported.
    height: Mutex<Option<u64>>,
    /// The newest rules that its program knows, as it last reported.
    rules: Mutex<u32>,
    /// The highest block that it ever reported.
    pub(super) highest: Mutex<u64>,
    /// Held while `highest` is written to the ledger.
    pub(super) saving_height: Mutex<()>,
    /// Whether it reported that it was set back to an old copy of its root.
    pub(super) is_set_back: AtomicBool,
    pub(super) instances: Mutex<Instances>,
    /// When the node last did not send a file that it was asked for.
    doubted: Mutex<Option<Instant>>,
}

/// The connections to all other nodes.
pub(crate) struct Links {
    root: Root,
    /// Loaded on first use, because a node that is alone has no keys.
    keys: Mutex<Option<Arc<PeerKeys>>>,
    pub(super) ledger: Arc<Ledger>,
    links: Mutex<BTreeMap<u64, Arc<Link>>>,
    /// This node's own port for other nodes.
    port: AtomicU16,
    /// Number of bytes of files that arrived from other nodes.
    received: AtomicU64,
    /// See [`Version`].
    instance: u64,
    /// Whether this root was replaced by an old copy. Then this node neither votes nor confirms blocks.
    pub(super) is_set_back: AtomicBool,
}

impl Links {
    /// Create the connections, with the addresses that were known when the node last ran.
    pub(crate) fn new(root: Root, ledger: Arc<Ledger>) -> Arc<Links> {
        let mut known = Vec::new();
        let scanned = ledger.local_scan(ADDRESSES, &mut |key, value| {
            let number = key[ADDRESSES.len()..].try_into().map(u64::from_be_bytes);
            let address = std::str::from_utf8(value).ok().and_then(|text| text.parse::<SocketAddr>().ok());
            known.extend(number.ok().zip(address));
            std::ops::ControlFlow::Continue(())
        });
        if let Err(error) = scanned {
            tracing::warn!(%error, "the addresses of the other nodes cannot be read");
        }
        let (keys, links, port) = (Mutex::default(), Mutex::default(), AtomicU16::new(0));
        let instance = now_us();
        let (received, is_set_back) = (AtomicU64::new(0), AtomicBool::new(false));
        let links = Arc::new(Links { root, keys, ledger, links, port, received, instance, is_set_back });
        for (number, address) in known {
            *links.link(number).address.lock() = Some(address);
        }
        links
    }

    /// Get this node's own keys.
    ///
    /// # Errors
    /// They cannot be read or made.
    pub(crate) fn keys(&self) -> Result<Arc<PeerKeys>> {
        let mut keys = self.keys.lock();
        if let Some(keys) = &*keys {
            return Ok(Arc::clone(keys));
        }
        Ok(Arc::clone(keys.insert(Arc::new(PeerKeys::of(&self.root)?))))
    }

    /// Set this node's own port for other nodes.
    pub(crate) fn set_port(&self, port: u16) {
        self.port.store(port, Ordering::Release);
    }

    /// Note that bytes of a file have arrived.
    pub(super) fn count(&self, bytes: usize) {
        self.received.fetch_add(bytes as u64, Ordering::Relaxed);
    }

    /// Get the number of bytes of files that have arrived since the node started.
    pub(crate) fn received(&self) -> u64 {
        self.received.load(Ordering::Relaxed)
    }

    pub(super) fn link(&self, number: u64) -> Arc<Link> {
        Arc::clone(self.links.lock().entry(number).or_default())
    }

    /// Save the address of a node.
    pub(crate) fn found(&self, number: u64, address: SocketAddr) {
        let link = self.link(number);
        if link.address.lock().replace(address) == Some(address) {
            return;
        }
        if let Err(error) = self.ledger.write_local(&[address_row(number, address)]) {
            tracing::debug!(%error, "cannot save the address of a node");
        }
    }

    /// Save addresses that another node reported, for nodes that this one does not reach. Their own address may be outdated.
    fn learn_addresses(&self, addresses: &BTreeMap<u64, SocketAddr>) {
        for (number, address) in addresses {
            if !self.heard(*number).0 {
                self.found(*number, *address);
            }
        }
    }

    /// Get the known addresses, by node number.
    pub(crate) fn addresses(&self) -> BTreeMap<u64, SocketAddr> {
        let links = self.links.lock();
        links.iter().filter_map(|(number, link)| Some((*number, (*link.address.lock())?))).collect()
    }

    /// Whether a node answered lately, and the height that it last reported.
    pub(crate) fn heard(&self, number: u64) -> (bool, Option<u64>) {
        let link = self.link(number);
        let is_reachable = link.heard.lock().is_some_and(|heard| heard.elapsed() < LATELY);
        (is_reachable, *link.height.lock())
    }

    /// Get the newest rules that the program of a node knows, as it last reported; 0 if it has not reported any.
    pub(crate) fn rules_of(&self, number: u64) -> u32 {
        *self.link(number).rules.lock()
    }

    /// Note that a node was silent, or sent wrong bytes, when it was asked for a file.
    pub(super) fn doubt(&self, number: u64) {
        *self.link(number).doubted.lock() = Some(Instant::now());
    }

    /// Whether a node recently did not send a file that it was asked for.
    pub(crate) fn is_doubted(&self, number: u64) -> bool {
        self.link(number).doubted.lock().is_some_and(|since| since.elapsed() < DOUBT)
    }

    /// Describe this node to the one with this number.
    pub(crate) fn version(&self, to: u64) -> Version {
        Version {
            protocol: PROTOCOL,
            rules: RULES,
            chain: self.ledger.chain_id().to_string(),
            height: self.ledger.synced_height(),
            time_us: now_us(),
            port: self.port.load(Ordering::Acquire),
            addresses: self.addresses(),
            instance: self.instance,
            known_height: self.highest(to),
            set_back: self.is_set_back(),
        }
    }

    /// Check and save what another node reported about itself. `address` is where it listens, if that is known.
    pub(crate) fn meet(&self, number: u64, address: Option<SocketAddr>, version: &Version) -> Result<()> {
        let refuse = |text: String| Err(Error::new(Kind::Refused, text));
        if version.protocol != PROTOCOL {
            return refuse(format!(
                "the nodes use protocol versions {PROTOCOL} and {}: update the older one",
                version.protocol
            ));
        }
        if version.chain != self.ledger.chain_id().to_string() {
            return refuse("the other node has another chain".to_owned());
        }
        let off = Duration::from_micros(version.time_us.abs_diff(now_us()));
        if off > CLOCK_OFF {
            tracing::warn!(node = number, "its clock differs from this one's by {:.1} s", off.as_secs_f64());
        }
        let link = self.link(number);
        if link.instances.lock().heard(version.instance, Instant::now()) {
            tracing::error!(node = number, "two copies of its root are running: neither can take part");
        }
        self.expect_single(number)?;
        if version.known_height > self.ledger.tip().header.height {
            self.set_back(true);
        }
        link.is_set_back.store(version.set_back, Ordering::Release);
        // What a copy of a root has does not show that the original was set back.
        if !version.set_back {
            self.reported(number, version.height);
        }
        *link.rules.lock() = version.rules;
        *link.heard.lock() = Some(Instant::now());
        *link.height.lock() = Some(version.height);
        if let Some(address) = address {
            self.found(number, address);
        }
        self.learn_addresses(&version.addresses);
        Ok(())
    }

    /// Ask a node for its version, which shows that it is reachable.
    pub(crate) async fn greet(self: &Arc<Links>, number: u64) -> Result<()> {
        let mut sender = self.sender(number).await?;
        self.introduce(number, &mut sender).await
    }

    /// Exchange versions with a node.
    async fn introduce(&self, number: u64, sender: &mut Sender) -> Result<()> {
        let version = timeout(SOON, ask(sender, "/peer/version", &self.version(number))).await;
        let version: Version =
            version.map_err(|_| Error::new(Kind::Unreachable, "the node does not answer").without_hint())??;
        self.meet(number, None, &version)
    }

    /// Get a connection to a node. If the caller stops waiting, the connection is still opened, and the next caller
    /// gets it.
    pub(super) async fn sender(self: &Arc<Links>, number: u64) -> Result<Sender> {
        let unknown =
            move || Error::new(Kind::Unreachable, format!("the address of node {number} is not known")).without_hint();
        let link = self.link(number);
        if let Ok(kept) = link.sender.try_lock()
            && let Some(sender) = kept.as_ref().filter(|sender| !sender.is_closed())
        {
            return Ok(sender.clone());
        }
        let links = Arc::clone(self);
        let connected = tokio::spawn(async move {
            let mut kept = link.sender.lock().await;
            if let Some(sender) = kept.as_ref().filter(|sender| !sender.is_closed()) {
                return Ok(sender.clone());
            }
            let address = (*link.address.lock()).ok_or_else(unknown)?;
            let key = links.ledger.nodes().and_then(|nodes| Some(nodes.get(number)?.peer_key)).ok_or_else(unknown)?;
            let keys = links.keys()?;
            let (mut sender, _) = connect(&address.to_string(), &keys, Expected::Key(key)).await?;
            links.introduce(number, &mut sender).await?;
            *kept = Some(sender.clone());
            Ok(sender)
        });
        connected.await.map_err(|e| Error::new(Kind::Internal, e.to_string()))?
    }

    /// Send the request of a client to another node.
    pub(crate) async fn forward(self: &Arc<Links>, node: u64, request: Request<Body>) -> Result<Response<Incoming>> {
        let failed = |e: hyper::Error| {
            Error::new(Kind::Unreachable, format!("the connection to the node failed: {e}")).without_hint()
        };
        let mut sender = self.sender(node).await?;
        sender.ready().await.map_err(failed)?;
        sender.send_request(request).await.map_err(failed)
    }

    /// Ask another node to remove this one from the chain.
    pub(crate) async fn leave(self: &Arc<Links>, node: u64) -> Result<()> {
        let mut sender = self.sender(node).await?;
        read(send(&mut sender, Method::POST, "/peer/leave", Vec::new()).await?).await.map(drop)
    }

    /// Ask another node for a new number, because this one was set back.
    pub(crate) async fn renumber(self: &Arc<Links>, node: u64) -> Result<()> {
        let mut sender = self.sender(node).await?;
        read(send(&mut sender, Method::POST, "/peer/renumber", Vec::new()).await?).await.map(drop)
    }

    /// Ask another node to cosign a checkpoint. Returns the line to add.
    pub(crate) async fn cosign(self: &Arc<Links>, node: u64, note: String) -> Result<String> {
        let mut sender = self.sender(node).await?;
        let line = look_up(&mut sender, Method::POST, "/peer/cosign", note.into_bytes()).await?;
        String::from_utf8(line).map_err(|_| Error::new(Kind::Failed, "a cosignature is not text"))
    }

    /// Ask another node up to which position in the log it has all files of a bucket. `None` while some are missing.
    pub(crate) async fn copied(self: &Arc<Links>, node: u64, bucket: &BucketId) -> Result<Option<u64>> {
        let mut sender = self.sender(node).await?;
        let reply = look_up(&mut sender, Method::GET, &format!("/peer/copied/{bucket}"), Vec::new()).await?;
        serde_json::from_slice(&reply).map_err(|e| Error::new(Kind::Failed, e.to_string()))
    }

    /// Ask another node to keep a copy of a bucket.
    pub(crate) async fn ask_to_copy(self: &Arc<Links>, node: u64, bucket: &BucketId) -> Result<()> {
        let mut sender = self.sender(node).await?;
        look_up(&mut sender, Method::POST, &format!("/peer/copied/{bucket}"), Vec::new()).await.map(drop)
    }

    /// Ask another node which copies it has: for each, what [`Links::copied`] returns.
    pub(crate) async fn copies(self: &Arc<Links>, node: u64) -> Result<CopyPositions> {
        let mut sender = self.sender(node).await?;
        let reply = look_up(&mut sender, Method::GET, "/peer/copies", Vec::new()).await?;
        serde_json::from_slice(&reply).map_err(|e| Error::new(Kind::Failed, e.to_string()))
    }

    async fn exchange(self: &Arc<Links>, to: u64, message: Message) -> Result<Reply> {
        self.expect_single(to)?;
        let mut sender = self.sender(to).await?;
        self.expect_voice(&message)?;
        let (method, path, body) = request_of(message)?;
        let reply = read(send(&mut sender, method, &path, body).await?).await?;
        *self.link(to).heard.lock() = Some(Instant::now());
        Ok(reply)
    }
}

/// Convert a message to a request. The routes of the port convert it back.
fn request_of(message: Message) -> Result<(Method, String, Vec<u8>)> {
    let post = |path: &str, body| Ok((Method::POST, path.to_owned(), body));
    match message {
        Message::Append(bytes) => post("/peer/raft/append", bytes),
        Message::Vote(bytes) => post("/peer/raft/vote", bytes),
        Message::CatchUp(bytes) => post("/peer/raft/catch-up", bytes),
        Message::Lane(lane) => post("/peer/tx", wizefs_cluster::pack_lane(&lane)),
        Message::Block(bytes) => post("/peer/block", bytes),
        Message::Mine => post("/peer/mine", Vec::new()),
        Message::GetBlock(hash) => Ok((Method::GET, format!("/peer/block/{hash}"), Vec::new())),
        Message::GetBlocks(after) => Ok((Method::GET, format!("/peer/blocks?after={after}"), Vec::new())),
        Message::Newest => Ok((Method::GET, "/peer/newest".to_owned(), Vec::new())),
        Message::Members => Ok((Method::GET, "/peer/members".to_owned(), Vec::new())),
        Message::GetLane => Ok((Method::GET, "/peer/lane".to_owned(), Vec::new())),
        Message::Passed(author, message) => {
            let (method, path, body) = request_of(*message)?;
            Ok((method, format!("{path}?author={author}"), body))
        }
    }
}

fn now_us() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_micros() as u64
}

/// Implements [`Peers`] with these connections.
pub(crate) struct Ways(pub(crate) Arc<Links>);

impl Peers for Ways {
    fn ask(
        &self,
        to: u64,
        message: Message,
    ) -> Pin<Box<dyn Future<Output = std::result::Result<Reply, PeerError>> + Send + '_>> {
        Box::pin(async move {
            self.0.exchange(to, message).await.map_err(|error| match error.kind {
                Kind::Unreachable => PeerError::Unreachable(error.message),
                _ => PeerError::Refused(error.message),
            })
        })
    }
}
