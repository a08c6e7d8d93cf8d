//! Connections to other nodes. Each node has one for messages and one for files, which are opened when they are needed.

use crate::connection::{Sender, Shared, Traffic};
use crate::discovery::{Candidates, unknown_address};
use crate::fitness::{Fitness, Impairment};
use crate::instances::Instances;
use crate::names::Names;
use crate::{PROTOCOL, PeerKeys, Version, expect_supported};
use axum::body::Body;
use axum::http::{Method, Request, Response, StatusCode, header};
use http_body_util::{BodyExt, Limited};
use hyper::body::Incoming;
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::timeout;
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_cluster::{LongestLog, Message, PeerError, Peers, Reply};
use wizefs_datadir::root::Root;
use wizefs_ledger::{BucketId, Ledger, RULES};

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

/// The copies on a node, by bucket id, each with the position in the log up to which it is complete.
pub type CopyPositions = BTreeMap<String, Option<u64>>;

/// Why a request that changes something has no answer.
#[derive(Debug)]
pub enum Undelivered {
    /// It has not left this node.
    NotSent(Error),
    /// It has left, and the other node may have carried it out.
    AnswerLost,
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
pub(super) async fn look_up(sender: &mut Sender, method: Method, path: &str, body: Vec<u8>) -> Result<Vec<u8>> {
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

/// The most requests of one node that are served at a time under stake.
const MAX_SERVED: usize = 16;

struct Serving(Arc<Semaphore>);

impl Default for Serving {
    fn default() -> Serving {
        Serving(Arc::new(Semaphore::new(MAX_SERVED)))
    }
}

/// One other node.
#[derive(Default)]
pub(super) struct Link {
    pub(super) messages: Arc<Shared>,
    pub(super) files: Arc<Shared>,
    /// Where it has last proven its key.
    pub(super) address: Mutex<Option<SocketAddr>>,
    pub(super) candidates: Mutex<Candidates>,
    /// Locked while the node is searched for.
    pub(super) searching: tokio::sync::Mutex<()>,
    /// When the node last answered.
    heard: Mutex<Option<Instant>>,
    /// Height of its last block, as it last reported.
    height: Mutex<Option<u64>>,
    /// The newest rules that its program knows, as it last reported.
    rules: Mutex<u32>,
    fitness: Mutex<Fitness>,
    /// The highest block that it ever reported.
    pub(super) highest: Mutex<u64>,
    /// Held while `highest` is written to the ledger.
    pub(super) saving_height: Mutex<()>,
    /// Whether it reported that it was set back to an old copy of its root.
    pub(super) is_set_back: AtomicBool,
    /// Whether it remembers a block of this node that this node does not have.
    pub(super) has_warned: AtomicBool,
    pub(super) instances: Mutex<Instances>,
    /// Held by each of its requests under stake, while that is served.
    serving: Serving,
    /// When the node last did not send a file that it was asked for.
    doubted: Mutex<Option<Instant>>,
}

/// The connections to all other nodes.
pub struct Links {
    root: Root,
    /// Loaded on first use, because a node that is alone has no keys.
    keys: Mutex<Option<Arc<PeerKeys>>>,
    pub(super) ledger: Arc<Ledger>,
    pub(super) links: Mutex<BTreeMap<u64, Arc<Link>>>,
    pub(super) names: Names,
    pub(super) successors: crate::successors::Successors,
    /// Where this node listens for the others.
    listen: Mutex<Option<SocketAddr>>,
    /// Number of bytes of files that arrived from other nodes.
    received: AtomicU64,
    /// See [`Version`].
    instance: u64,
    /// Set if this root was replaced by an old copy: its height when that was noticed. Then this node neither votes nor confirms blocks.
    pub(super) set_back_at: Mutex<Option<u64>>,
    /// Whether this node does not use its vote under stake, because it was set back.
    pub abstains: AtomicBool,
    /// Whether the consensus of this node cannot write, as when its disk hangs.
    pub has_trouble: AtomicBool,
    /// The key and the number of the node that has last sent entries of raft's log.
    pub last_master: Mutex<Option<([u8; 32], u64)>>,
    /// Set while this node votes although it was set back, because the others have no majority without it.
    pub(super) longest_log: Mutex<Option<LongestLog>>,
}

impl Links {
    /// Create the connections, with the addresses that were known when the node last ran.
    pub fn new(root: Root, ledger: Arc<Ledger>) -> Arc<Links> {
        let links = Arc::new(Links {
            root,
            keys: Mutex::default(),
            names: Names::load(&ledger),
            successors: Mutex::default(),
            ledger,
            links: Mutex::default(),
            listen: Mutex::default(),
            received: AtomicU64::new(0),
            instance: now_us(),
            set_back_at: Mutex::default(),
            abstains: AtomicBool::new(false),
            has_trouble: AtomicBool::new(false),
            last_master: Mutex::default(),
            longest_log: Mutex::default(),
        });
        links.load_addresses();
        links
    }

    /// Get this node's own keys.
    ///
    /// # Errors
    /// They cannot be read or made.
    pub fn keys(&self) -> Result<Arc<PeerKeys>> {
        let mut keys = self.keys.lock();
        if let Some(keys) = &*keys {
            return Ok(Arc::clone(keys));
        }
        Ok(Arc::clone(keys.insert(Arc::new(PeerKeys::of(&self.root)?))))
    }

    /// Set where this node listens for the others.
    pub fn set_listen(&self, address: SocketAddr) {
        *self.listen.lock() = Some(address);
    }

    /// Note that bytes of a file have arrived.
    pub(super) fn count(&self, bytes: usize) {
        self.received.fetch_add(bytes as u64, Ordering::Relaxed);
    }

    /// Get the number of bytes of files that have arrived since the node started.
    pub fn received(&self) -> u64 {
        self.received.load(Ordering::Relaxed)
    }

    pub(super) fn link(&self, number: u64) -> Arc<Link> {
        Arc::clone(self.links.lock().entry(number).or_default())
    }

    /// Wait until a further request of a node may be served, so that it cannot take all threads of this one.
    pub async fn wait_for_turn(&self, number: u64) -> Option<OwnedSemaphorePermit> {
        Arc::clone(&self.link(number).serving.0).acquire_owned().await.ok()
    }

    /// Whether a node answered lately, and the height that it last reported.
    pub fn heard(&self, number: u64) -> (bool, Option<u64>) {
        let link = self.link(number);
        let is_reachable = link.heard.lock().is_some_and(|heard| heard.elapsed() < LATELY);
        (is_reachable, *link.height.lock())
    }

    pub fn fitness(&self, number: u64) -> Fitness {
        *self.link(number).fitness.lock()
    }

    /// Get the newest rules that the program of a node knows, as it last reported; 0 if it has not reported any.
    pub fn rules_of(&self, number: u64) -> u32 {
        *self.link(number).rules.lock()
    }

    /// Note that a node was silent, or sent wrong bytes, when it was asked for a file.
    pub fn doubt(&self, number: u64) {
        *self.link(number).doubted.lock() = Some(Instant::now());
    }

    /// Whether a node recently did not send a file that it was asked for.
    pub fn is_doubted(&self, number: u64) -> bool {
        self.link(number).doubted.lock().is_some_and(|since| since.elapsed() < DOUBT)
    }

    /// Describe this node to the one with this number.
    pub fn version(&self, to: u64) -> Version {
        let listen = *self.listen.lock();
        let shared = self.heard(to).1.unwrap_or(u64::MAX).min(self.ledger.synced_height());
        Version {
            shared_block: self.hash_at(shared).map(|hash| (shared, hash)),
            protocol: PROTOCOL,
            rules: RULES,
            chain: self.ledger.chain_id().to_string(),
            height: self.ledger.synced_height(),
            time_us: now_us(),
            port: listen.map_or(0, |listen| listen.port()),
            addresses: self.addresses(),
            listen: listen.filter(|listen| !listen.ip().is_unspecified()),
            names: self.names.all(),
            instance: self.instance,
            known_height: self.highest(to),
            set_back: self.is_set_back() || self.abstains.load(Ordering::Acquire),
            impairment: Impairment::of(&self.ledger, self.has_trouble.load(Ordering::Relaxed)),
        }
    }

    /// A ledger that cannot be read is reported elsewhere.
    fn hash_at(&self, height: u64) -> Option<String> {
        Some(self.ledger.block(height).ok()??.hash().to_string())
    }

    /// Refuse to compare positions with a node whose log is another one.
    fn expect_same_history(&self, number: u64) -> Result<()> {
        if self.fitness(number).has_other_history {
            return Err(Error::new(Kind::Refused, "it has another history").without_hint());
        }
        Ok(())
    }

    /// Check and save what another node reported about itself. `address` is where it listens, if that is known.
    pub fn meet(&self, number: u64, address: Option<SocketAddr>, version: &Version) -> Result<()> {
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
        let link = self.link(number);
        let name = self.ledger.nodes().and_then(|nodes| Some(nodes.get(number)?.name.to_string()));
        let supported = expect_supported(name.as_deref().unwrap_or("the other machine"), version.rules);
        link.fitness.lock().is_too_old = supported.is_err();
        supported?;
        if link.instances.lock().heard(version.instance, Instant::now()) {
            tracing::error!(node = number, "two copies of its root are running: neither can take part");
        }
        self.expect_single(number)?;
        if let Some((height, hash)) = &version.shared_block
            && let Some(own) = self.hash_at(*height)
        {
            link.fitness.lock().has_other_history = own != *hash;
        }
        let is_comparable = !self.fitness(number).has_other_history;
        // A new block is reported when it is synced, which is a moment before it becomes the tip.
        let own_height = self.ledger.tip().header.height.max(self.ledger.synced_height());
        if is_comparable && version.known_height > own_height {
            self.note_warning(number);
        }
        link.is_set_back.store(version.set_back, Ordering::Release);
        // What a copy of a root has does not show that the original was set back.
        if is_comparable && !version.set_back {
            self.reported(number, version.height);
        }
        *link.rules.lock() = version.rules;
        link.fitness.lock().impairment = version.impairment;
        *link.heard.lock() = Some(Instant::now());
        *link.height.lock() = Some(version.height);
        if let Some(address) = address {
            self.found(number, address);
        }
        self.learn_addresses(number, version);
        Ok(())
    }

    /// Ask a node for its version, which shows that it is reachable. If it is not at its address, search for it.
    pub async fn greet(self: &Arc<Links>, number: u64) -> Result<()> {
        if let Some(mut sender) = self.link(number).messages.get() {
            return self.introduce(number, &mut sender).await;
        }
        // A new connection begins with a greeting.
        match self.sender(number).await {
            Err(error) if error.kind == Kind::Unreachable && self.search(number).await? => Ok(()),
            opened => opened.map(drop),
        }
    }

    /// Exchange versions with a node.
    pub(super) async fn introduce(&self, number: u64, sender: &mut Sender) -> Result<()> {
        let own = self.version(number);
        let version = timeout(SOON, ask(sender, "/peer/version", &own)).await;
        let version: Version =
            version.map_err(|_| Error::new(Kind::Unreachable, "the node does not answer").without_hint())??;
        // The other node has read its clock at some time between the question and the answer.
        let off = own.time_us.saturating_sub(version.time_us).max(version.time_us.saturating_sub(now_us()));
        let off = Duration::from_micros(off);
        self.link(number).fitness.lock().skew = off;
        if off > CLOCK_OFF {
            tracing::warn!(node = number, "its clock differs from this one's by {:.1} s", off.as_secs_f64());
        }
        self.meet(number, None, &version)
    }

    fn address_of(&self, number: u64) -> Result<String> {
        let address = *self.link(number).address.lock();
        address.map(|address| address.to_string()).ok_or_else(|| unknown_address(number))
    }

    /// Get the connection for messages to a node.
    pub(super) async fn sender(self: &Arc<Links>, number: u64) -> Result<Sender> {
        let link = self.link(number);
        if let Some(sender) = link.messages.get() {
            return Ok(sender);
        }
        let links = Arc::clone(self);
        link.messages.open(async move { links.reach_at(number, &links.likely_addresses(number)).await }).await
    }

    /// Get the connection for the contents of files, and for other large transfers.
    pub(super) async fn file_sender(self: &Arc<Links>, number: u64) -> Result<Sender> {
        // The nodes greet one another on the other connection.
        self.sender(number).await?;
        let link = self.link(number);
        if let Some(sender) = link.files.get() {
            return Ok(sender);
        }
        let links = Arc::clone(self);
        let attempt = async move { Ok(links.connect(number, &links.address_of(number)?, Traffic::Files).await?.0) };
        link.files.open(attempt).await
    }

    /// Send the request of a client to another node.
    pub async fn forward(
        self: &Arc<Links>,
        node: u64,
        request: Request<Body>,
    ) -> Result<Response<Incoming>, Undelivered> {
        let mut sender = self.file_sender(node).await.map_err(Undelivered::NotSent)?;
        // Only a request that hyper gives back is certain not to have left.
        sender.try_send_request(request).await.map_err(|mut failure| match failure.take_message() {
            Some(_) => Undelivered::NotSent(Error::new(Kind::Unreachable, "the connection to the node is closed")),
            None => Undelivered::AnswerLost,
        })
    }

    /// Ask another node to remove this one from the chain. The inner result is its answer.
    pub async fn leave(self: &Arc<Links>, node: u64) -> Result<Result<()>, Undelivered> {
        let mut sender = self.sender(node).await.map_err(Undelivered::NotSent)?;
        match send(&mut sender, Method::POST, "/peer/leave", Vec::new()).await {
            Err(error) if error.kind == Kind::Unreachable => Err(Undelivered::AnswerLost),
            answer => Ok(answer.map(drop)),
        }
    }

    /// Ask another node what would be lost without it. It first waits for the copies of its buckets.
    pub async fn stranded<T: serde::de::DeserializeOwned>(self: &Arc<Links>, node: u64) -> Result<T> {
        let reply = read(send(&mut self.sender(node).await?, Method::GET, "/peer/stranded", Vec::new()).await?).await?;
        serde_json::from_slice(&reply).map_err(|e| Error::new(Kind::Failed, e.to_string()))
    }

    /// Ask another node for a new number, because this one was set back.
    pub async fn renumber(self: &Arc<Links>, node: u64) -> Result<()> {
        let mut sender = self.sender(node).await?;
        read(send(&mut sender, Method::POST, "/peer/renumber", Vec::new()).await?).await.map(drop)
    }

    /// Ask another node to cosign a checkpoint. Returns the line to add.
    pub async fn cosign(self: &Arc<Links>, node: u64, note: String) -> Result<String> {
        let mut sender = self.sender(node).await?;
        let line = look_up(&mut sender, Method::POST, "/peer/cosign", note.into_bytes()).await?;
        String::from_utf8(line).map_err(|_| Error::new(Kind::Failed, "a cosignature is not text"))
    }

    /// Ask another node up to which position in the log it has all files of a bucket. `None` while some are missing.
    pub async fn copied(self: &Arc<Links>, node: u64, bucket: &BucketId) -> Result<Option<u64>> {
        let mut sender = self.sender(node).await?;
        self.expect_same_history(node)?;
        let reply = look_up(&mut sender, Method::GET, &format!("/peer/copied/{bucket}"), Vec::new()).await?;
        serde_json::from_slice(&reply).map_err(|e| Error::new(Kind::Failed, e.to_string()))
    }

    /// Ask another node to keep a copy of a bucket.
    pub async fn ask_to_copy(self: &Arc<Links>, node: u64, bucket: &BucketId) -> Result<()> {
        let mut sender = self.sender(node).await?;
        look_up(&mut sender, Method::POST, &format!("/peer/copied/{bucket}"), Vec::new()).await.map(drop)
    }

    /// Ask another node which copies it has: for each, what [`Links::copied`] returns.
    pub async fn copies(self: &Arc<Links>, node: u64) -> Result<CopyPositions> {
        let mut sender = self.sender(node).await?;
        self.expect_same_history(node)?;
        let reply = look_up(&mut sender, Method::GET, "/peer/copies", Vec::new()).await?;
        serde_json::from_slice(&reply).map_err(|e| Error::new(Kind::Failed, e.to_string()))
    }

    async fn exchange(self: &Arc<Links>, to: u64, message: Message) -> Result<Reply> {
        self.expect_single(to)?;
        let mut sender = self.sender(to).await?;
        let election = self.expect_voice_to_send(&message)?;
        let (method, path, body) = request_of(message)?;
        let reply = read(send(&mut sender, method, &path, body).await?).await?;
        election.map_or(Ok(()), |election| election.check(&reply))?;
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
pub struct Ways(pub Arc<Links>);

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
