//! Measures what many shards cost a node of their main chain.
//!
//! `cargo bench --bench shards [-- SHARDS [SECONDS [NODES]]]`, by default 1,000 shards, 60 seconds and a cluster of three nodes. Each shard
//! is a ledger in memory, and anchors once within that time, as a real one does: it connects, asks for its position, offers the anchor,
//! and checks its proof. The shards are spread evenly over the time, so few share a block. All call the first node, which flatters it least.
//! `TMPDIR` chooses the disk.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use http_body_util::{BodyExt, Full};
use hyper::body::Bytes;
use hyper::client::conn::http2::{self, SendRequest};
use hyper_util::rt::{TokioExecutor, TokioIo};
use serde_json::{Value, json};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;
use wizefs_datadir::root::Root;
use wizefs_ledger::shard::{ProvenAnchor, ShardOp, ShardStatement};
use wizefs_ledger::store::memory::MemoryStore;
use wizefs_ledger::{Draft, Label, Ledger, LogKey, OpenOptions, Pair, Statement, Wallet};
use wizefs_peer::Expected;
use wizefs_peer::PeerKeys;

/// Any error is printed and ends the run.
type Result<T> = std::result::Result<T, Box<dyn std::error::Error + Send + Sync>>;

/// Ticks per second in which the kernel reports processor time.
const TICKS: f64 = 100.0;
/// The changes of a shard before each anchor.
const CHANGES: u64 = 20;

/// A node of the main chain. It is stopped when this is dropped.
struct Node(PathBuf);

impl Node {
    fn run(&self, line: &str) -> Result<String> {
        let mut command = Command::new(env!("CARGO_BIN_EXE_wizefs"));
        command.env("WIZEFS_LISTEN", "off").env("WIZEFS_GRPC_LISTEN", "off").arg("--root").arg(&self.0);
        let ran = command.args(line.split_whitespace()).output()?;
        if !ran.status.success() {
            return Err(format!("wizefs {line}: {}", String::from_utf8_lossy(&ran.stderr)).into());
        }
        Ok(String::from_utf8(ran.stdout)?.trim().trim_start_matches("wizefs join ").to_owned())
    }

    fn processor_seconds(&self) -> Result<f64> {
        let pid = std::fs::read_to_string(self.0.join("node.lock"))?;
        let stat = std::fs::read_to_string(format!("/proc/{}/stat", pid.trim()))?;
        let times = stat.rsplit(')').next().unwrap_or_default().split_whitespace().skip(11).take(2);
        Ok(times.map(str::parse::<f64>).sum::<std::result::Result<f64, _>>()? / TICKS)
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        drop(self.run("stop"));
    }
}

struct Shard {
    name: Label,
    ledger: Ledger,
    keys: PeerKeys,
    address: String,
    host: Expected,
}

async fn ask(sender: &mut SendRequest<Full<Bytes>>, route: &str, question: &Value) -> Result<Value> {
    let request = hyper::Request::post(format!("https://wizefs.invalid/peer/shard/{route}"));
    let request = request.header("content-type", "application/json").body(Full::new(question.to_string().into()))?;
    let reply = sender.send_request(request).await?.into_body().collect().await?.to_bytes();
    let reply: Value = serde_json::from_slice(&reply)?;
    if reply["error"].is_null() { Ok(reply) } else { Err(reply.to_string().into()) }
}

impl Shard {
    async fn join(number: usize, folder: &Path, invitation: &str) -> Result<Shard> {
        let (address, token) = invitation.rsplit_once('/').ok_or("no invitation")?;
        let token = bs58::decode(token).into_vec()?;
        let root = Root::new(&folder.join(format!("shard{number}")));
        root.create()?;
        let options =
            OpenOptions { stamp_bits: 0, create: true, ..OpenOptions::new(Wallet::generate()?, LogKey::generate()?) };
        let shard = Shard {
            name: Label::new(format!("shard{number}"))?,
            ledger: Ledger::open_store(Arc::new(MemoryStore::default()), options)?,
            keys: PeerKeys::of(&root)?,
            address: address.to_owned(),
            host: Expected::Digest(token[1..17].try_into()?),
        };
        let (key, wallet) = (shard.ledger.vkey(), shard.ledger.own().address().to_string());
        let application =
            json!({"secret": token[17..], "name": shard.name.as_str(), "key": key, "wallet": wallet, "again": false});
        ask(&mut shard.connect().await?, "join", &application).await?;
        shard.grow()?;
        shard.anchor().await?;
        shard.grow().map(|()| shard)
    }

    fn grow(&self) -> Result<()> {
        let pair = Pair::setting(b"key", Some(b"value"))?.remove(0);
        let drafts = (0..CHANGES).map(|time_us| Draft { time_us, statement: Statement::KeyValue(pair.clone()) });
        self.ledger.submit_own(drafts.collect(), &[])?;
        self.ledger.seal(u64::MAX)?;
        Ok(())
    }

    async fn connect(&self) -> Result<SendRequest<Full<Bytes>>> {
        let stream = tokio::net::TcpStream::connect(&self.address).await?;
        stream.set_nodelay(true)?;
        let stream = self.keys.connector(self.host)?.connect("wizefs.invalid".try_into()?, stream).await?;
        let (sender, connection) = http2::handshake(TokioExecutor::new(), TokioIo::new(stream)).await?;
        tokio::spawn(connection);
        Ok(sender)
    }

    /// Returns the seconds that it took, and the bytes of its transaction.
    async fn anchor(&self) -> Result<(f64, usize)> {
        let (begun, route) = (Instant::now(), format!("of/{}", self.name));
        let mut sender = self.connect().await?;
        let old =
            ask(&mut sender, &route, &json!({"ask": "position"})).await?["answer"]["size"].as_u64().ok_or("no size")?;
        let statement = ShardStatement::new(self.name.clone(), ShardOp::Anchor(self.ledger.anchor(0, old, None)?));
        let reply =
            ask(&mut sender, &route, &json!({"ask": "state", "statement": STANDARD.encode(statement.to_bytes())}))
                .await?;
        let proven = reply["answer"]["proof"].as_str().and_then(ProvenAnchor::parse);
        let proven =
            proven.filter(|anchor| anchor.checkpoint.size == self.ledger.size()).ok_or("it is not anchored")?;
        Ok((begun.elapsed().as_secs_f64(), proven.proof.bytes.len()))
    }
}

async fn measure(count: usize, seconds: u64, size: usize) -> Result<()> {
    let folder = tempfile::tempdir()?;
    let nodes: Vec<Node> = (0..size).map(|number| Node(folder.path().join(format!("main{number}")))).collect();
    for (number, node) in nodes.iter().enumerate().skip(1) {
        node.run(&format!("join {} --as main{number}", nodes[0].run("invite --at 127.0.0.1:0")?))?;
    }
    let mut shards = Vec::new();
    for number in 0..count {
        shards.push(Shard::join(number, folder.path(), &nodes[0].run("invite --shard --at 127.0.0.1:0")?).await?);
    }
    let before = nodes.iter().map(Node::processor_seconds).collect::<Result<Vec<_>>>()?;
    let (begun, period, mut running) = (Instant::now(), Duration::from_secs(seconds), tokio::task::JoinSet::new());
    for (number, shard) in (0..).zip(shards) {
        running.spawn(async move {
            tokio::time::sleep_until(begun + period * number / u32::try_from(count)?).await;
            shard.anchor().await
        });
    }
    let mut anchors = running.join_all().await.into_iter().collect::<Result<Vec<_>>>()?;
    let took = begun.elapsed().as_secs_f64();
    anchors.sort_by(|one, other| one.0.total_cmp(&other.0));
    let ((median, bytes), (slowest, _)) = (anchors[count / 2], anchors[count - 1]);
    println!("{count} anchors of {bytes} bytes in {took:.1} s: median {median:.3} s, slowest {slowest:.3} s");
    for (number, (node, before)) in nodes.iter().zip(before).enumerate() {
        println!("node {number} of {size}: {:.3} of a core", (node.processor_seconds()? - before) / took);
    }
    let begun = Instant::now();
    let lines = nodes[0].run("shards")?.lines().count();
    println!("wizefs shards prints {lines} lines in {:.2} s", begun.elapsed().as_secs_f64());
    Ok(())
}

fn main() -> Result<()> {
    let given: Vec<String> = std::env::args().skip(1).filter(|word| word != "--bench").collect();
    let number = |at: usize, default: usize| given.get(at).map_or(Ok(default), |word| word.parse());
    let work = measure(number(0, 1000)?, number(1, 60)? as u64, number(2, 3)?);
    tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(work)
}
