//! A node of the chain that lies. It has the key and the address of a real node, and sends wrong blocks, wrong bytes, or nothing.

use crate::agreement::{Finals, eventually, expect_agreement, put_finally};
use crate::cluster::{expect_votes, machines, put, status};
use crate::load::Random;
use crate::root::TestRoot;
use crate::seed::seed;
use http_body_util::{BodyExt, Full};
use hyper::body::{Bytes, Incoming};
use hyper::client::conn::http2::SendRequest;
use hyper::service::service_fn;
use hyper::{Request, Response};
use hyper_util::rt::{TokioExecutor, TokioIo};
use std::convert::Infallible;
use std::fs;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;
use tokio::net::{TcpListener, TcpSocket, TcpStream};
use tokio::runtime::Runtime;
use wizefs_datadir::root::Root;
use wizefs_peer::Expected;
use wizefs_peer::PeerKeys;

/// What the false node does with requests.
#[derive(Debug, Clone, Copy)]
enum Lie {
    /// It takes requests, and never answers. It only greets.
    Nothing,
    /// It answers with bytes that mean nothing, as many as were asked for.
    WrongBytes,
    /// It answers with blocks that were altered.
    WrongBlock,
}

/// A node that was replaced.
pub(crate) struct Liar {
    pub(crate) runtime: Runtime,
    pub(crate) keys: PeerKeys,
    address: SocketAddr,
    /// Requests that it got.
    asked: Arc<AtomicUsize>,
}

impl Liar {
    /// Take the place of a node, which is stopped.
    pub(crate) fn instead_of(root: &TestRoot) -> Liar {
        root.run_long("stop").expect(0);
        let conf: serde_json::Value = serde_json::from_slice(&fs::read(root.path("node.conf")).unwrap()).unwrap();
        let address = conf["peer-listen"].as_str().unwrap().parse().unwrap();
        let runtime = runtime();
        Liar { runtime, keys: PeerKeys::of(&Root::new(&root.path(""))).unwrap(), address, asked: Arc::default() }
    }

    /// Answer the other nodes, until the result is aborted.
    fn answer(&self, lie: Lie, blocks: Vec<u8>) -> tokio::task::JoinHandle<()> {
        let (tls, address, asked) = (self.keys.acceptor().unwrap(), self.address, Arc::clone(&self.asked));
        self.runtime.spawn(async move {
            let listener = TcpListener::bind(address).await.unwrap();
            let mut connections = tokio::task::JoinSet::new();
            while let Ok((stream, _)) = listener.accept().await {
                let (tls, blocks, asked) = (tls.clone(), blocks.clone(), Arc::clone(&asked));
                connections.spawn(async move {
                    let stream = tls.accept(stream).await.ok()?;
                    let service = service_fn(|request| reply(lie, request, blocks.clone(), Arc::clone(&asked)));
                    let http = hyper::server::conn::http2::Builder::new(TokioExecutor::new());
                    // The node ends the connection when it notices the lie.
                    http.serve_connection(TokioIo::new(stream), service).await.ok()
                });
            }
        })
    }

    /// Connect to a node.
    pub(crate) async fn connect(&self, to: SocketAddr, key: [u8; 32]) -> SendRequest<Full<Bytes>> {
        connect(&self.keys, to, key).await
    }
}

pub(crate) fn runtime() -> Runtime {
    tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build().unwrap()
}

/// Connect to a node with these keys.
pub(crate) async fn connect(keys: &PeerKeys, to: SocketAddr, key: [u8; 32]) -> SendRequest<Full<Bytes>> {
    let connector = keys.connector(Expected::Key(key)).unwrap();
    let stream = TcpStream::connect(to).await.unwrap();
    let stream = connector.connect("wizefs.invalid".try_into().unwrap(), stream).await.unwrap();
    let http = hyper::client::conn::http2::Builder::new(TokioExecutor::new());
    let (sender, connection) = http.handshake(TokioIo::new(stream)).await.unwrap();
    tokio::spawn(connection);
    sender
}

/// Connect to a node from another address of loopback, and say nothing.
pub(crate) async fn connect_silently(to: SocketAddr) -> TcpStream {
    let socket = TcpSocket::new_v4().unwrap();
    socket.bind("127.0.0.2:0".parse().unwrap()).unwrap();
    socket.connect(to).await.unwrap()
}

async fn reply(
    lie: Lie,
    request: Request<Incoming>,
    blocks: Vec<u8>,
    asked: Arc<AtomicUsize>,
) -> Result<Response<Full<Bytes>>, Infallible> {
    asked.fetch_add(1, Ordering::Relaxed);
    let uri = request.uri().clone();
    let size = uri.query().and_then(|query| query.strip_prefix("size=")?.split('&').next()?.parse().ok());
    let body = match lie {
        // Every node describes itself in the same way, so it gets its own description back.
        _ if uri.path() == "/peer/version" => request.into_body().collect().await.unwrap().to_bytes(),
        Lie::Nothing => std::future::pending().await,
        Lie::WrongBlock if uri.path().starts_with("/peer/block") => blocks.into(),
        Lie::WrongBytes | Lie::WrongBlock => vec![0x5a; size.unwrap_or(1000)].into(),
    };
    Ok(Response::new(Full::new(body)))
}

/// Send a request, and return status and body.
pub(crate) async fn ask(
    sender: &mut SendRequest<Full<Bytes>>,
    method: &str,
    path: &str,
    body: Vec<u8>,
) -> (u16, Vec<u8>) {
    let request = Request::builder().method(method).uri(format!("https://wizefs.invalid{path}"));
    let request = request.header("content-type", "application/json");
    let reply = sender.send_request(request.body(Full::new(body.into())).unwrap()).await.unwrap();
    let status = reply.status().as_u16();
    (status, reply.into_body().collect().await.unwrap().to_bytes().to_vec())
}

/// Change a few bytes.
fn altered(good: &[u8], random: &mut Random) -> Vec<u8> {
    let mut bad = good.to_vec();
    for _ in 0..=random.below(3) {
        let at = random.below(bad.len() as u64) as usize;
        bad[at] ^= 1 << random.below(8);
    }
    bad
}

/// Address and key of a node, as the chain and the node itself say.
pub(crate) fn place(root: &TestRoot) -> (SocketAddr, [u8; 32]) {
    let conf: serde_json::Value = serde_json::from_slice(&fs::read(root.path("node.conf")).unwrap()).unwrap();
    let key = PeerKeys::of(&Root::new(&root.path(""))).unwrap().public();
    (conf["peer-listen"].as_str().unwrap().parse().unwrap(), key)
}

#[test]
#[ignore = "long"]
fn campaign_a_node_that_sends_wrong_blocks_wrong_bytes_or_nothing_harms_nobody() {
    let roots = machines(&["office", "lab", "vault"]);
    let (all, mut finals) = (roots.iter().collect::<Vec<_>>(), Finals::default());
    expect_votes(all[0], 3);
    for (root, bucket) in all.iter().zip(["one", "two", "three"]) {
        eventually("a bucket", || root.run_long(&format!("create {bucket}")).code == 0);
        put_finally(root, bucket, "file");
    }
    // Lab lacks a file whose home is vault when vault is replaced.
    all[1].kill_node();
    put_finally(all[2], "three", "wanted");
    eventually("a copy", || all[0].run("get wanted three -").stdout == "wanted");
    let liar = Liar::instead_of(all[2]);
    let (address, key) = place(all[0]);
    let blocks = liar.runtime.block_on(async {
        let mut sender = liar.connect(address, key).await;
        ask(&mut sender, "GET", "/peer/blocks?after=3", Vec::new()).await.1
    });
    let mut random = Random::new(seed());
    all[1].run("node").expect(0);
    for lie in [Lie::Nothing, Lie::WrongBytes, Lie::WrongBlock] {
        let answering = liar.answer(lie, altered(&blocks, &mut random));
        let before = liar.asked.load(Ordering::Relaxed);
        put_finally(all[0], "one", &format!("{lie:?}"));
        put_finally(all[1], "two", &format!("{lie:?}"));
        eventually("a request to the liar", || liar.asked.load(Ordering::Relaxed) > before);
        eventually("the file from the other copy", || all[1].run("get wanted three -").stdout == "wanted");
        answering.abort();
        finals.notice(all[0]);
    }
    liar.runtime.block_on(send_nonsense(&liar, all[0], &blocks, &mut random));
    put_finally(all[1], "two", "afterwards");
    assert_eq!(status(all[0])["node"]["problem"], serde_json::Value::Null);
    liar.runtime.shutdown_timeout(Duration::from_secs(5));
    all[2].run("node").expect(0);
    expect_agreement(&all, &finals);
}

#[test]
fn a_node_lists_its_blocks_and_sends_each_block_and_transaction() {
    let roots = machines(&["office", "lab"]);
    roots[0].run_long("create docs").expect(0);
    let txid = put(&roots[0], "docs", "a").expect(0).json()["txid"].as_str().unwrap().to_owned();
    eventually("the file to be final", || roots[0].run_long("sync").code == 0);
    let (lab, (address, key)) = (Liar::instead_of(&roots[1]), place(&roots[0]));
    let mut sender = lab.runtime.block_on(lab.connect(address, key));
    let mut get = |path: &str| lab.runtime.block_on(ask(&mut sender, "GET", path, Vec::new()));
    let hashes: Vec<String> = serde_json::from_slice(&get("/peer/inv?after=0").1).unwrap();
    assert_eq!(status(&roots[0])["ledger"]["height"], hashes.len());
    let height = roots[0].run("log docs/a --json").expect(0).json_lines()[0]["block"].as_u64().unwrap();
    let block = get(&format!("/peer/block/{}", hashes[height as usize - 1])).1;
    let block = wizefs_ledger::MergedBlock::from_bytes(&block).unwrap();
    assert_eq!(block.transactions, [get(&format!("/peer/tx/{txid}")).1]);
    assert_eq!((get(&format!("/peer/tx/{}", hashes[0])).0, get("/peer/tx/7").0), (404, 400));
    assert_eq!(get(&format!("/peer/inv?after={}", u64::MAX)).1, b"[]");
}

/// Send altered blocks and bytes to each route of a node. It must refuse or ignore them.
async fn send_nonsense(liar: &Liar, node: &TestRoot, blocks: &[u8], random: &mut Random) {
    let (address, key) = place(node);
    let mut sender = liar.connect(address, key).await;
    for round in 0..20 {
        for path in ["raft/append", "raft/vote", "raft/catch-up", "tx", "block", "cosign", "version"] {
            // A list of blocks begins with its length, and a single block does not.
            let body = if path == "block" { altered(&blocks[4..], random) } else { altered(blocks, random) };
            let (status, reply) = ask(&mut sender, "POST", &format!("/peer/{path}"), body).await;
            let is_ignored = status == 200 && matches!(path, "block" | "tx" | "raft/vote");
            assert!((400..500).contains(&status) || is_ignored, "{round} {path}: {status} {reply:?}");
        }
    }
}
