//! The process that serves: a node, its listeners, and how it stops.
//!
//! Signal handlers are installed and everything is written to the disk before the node reports that it serves. After SIGTERM, it
//! serves until programs have left its mounts. When it stops, the socket closes first. Then requests in progress are answered, buckets are unmounted (those in use are detached), and the
//! remaining changes are settled and sealed.

pub mod background;
pub mod dav;
pub mod grpc;
mod http;
mod port;
mod renewal;
pub mod rest;
pub mod signals;
mod supervisor;
mod tls;
pub mod trace;
pub mod ui;
mod users;

use axum::serve::ListenerExt;
use background::Reporter;
use http::auth::Guard;
use http::connections::{PATIENCE, Protocol, accept, reached, send_at_once};
use std::io::Write;
use std::net::SocketAddr;
use std::os::unix::fs::OpenOptionsExt;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio::net::{TcpListener, TcpSocket, UnixListener};
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::sync::watch;
use tokio_rustls::TlsAcceptor;
use wizefs_admin::verify;
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_api::when::When;
use wizefs_datadir::config::{Config, Listen};
use wizefs_datadir::root::{Root, RootLock, locked, socket, trial};
use wizefs_datadir::users::Users;
use wizefs_fs::meter::HASHED_BYTES;
use wizefs_monitoring::failed_start;
use wizefs_node::{Node, workers};
use wizefs_storage::access::Caller;
use wizefs_storage::access::sessions::Sessions;
use wizefs_storage::mounts::ending::Stop;
use wizefs_storage::mounts::in_place::uncovered;
use wizefs_storage::run_mode::RunMode;

/// How often the node reports that a long recovery continues.
const STILL: Duration = Duration::from_secs(3);
/// How long the start waits for the buckets that are mounted at each start. A folder may need minutes of recovery.
const MOUNT_TIMEOUT: Duration = Duration::from_secs(30);

/// The mount that a node makes when it starts.
#[derive(Debug, Clone)]
pub struct FirstMount {
    /// The bucket.
    pub bucket: BucketName,
    /// Its options.
    pub request: api::MountRequest,
    /// Only for a mount of the past.
    pub when: Option<When>,
    /// Whether a unit or a line of fstab asks for it.
    pub is_for_system: bool,
}

/// Run the node of a root until it is asked to stop, or until its last mount is gone. Returns the signal that ended it.
///
/// # Errors
/// [`Kind::RootLocked`], [`Kind::PortTaken`], and whatever prevents opening the root or mounting `first`. `reporter` has already
/// reported it.
pub fn run(config: &Config, first: Option<FirstMount>, reporter: &Reporter) -> Result<Option<u8>> {
    // The kernel says which permissions new files in a mount get. The node's own files have explicit modes.
    rustix::process::umask(rustix::fs::Mode::empty());
    let prepared = prepare(config, first.as_ref(), reporter);
    let has_opened = prepared.is_ok();
    let result = prepared.and_then(|(runtime, node)| {
        node.health.note_start();
        let served = runtime.block_on(serve(config, &node, first, reporter));
        node.runner.shut_down();
        runtime.shutdown_timeout(PATIENCE);
        // Closing first hashes files that were written a moment ago, so it may need more time.
        let _patience = supervisor::more_time_while(|| HASHED_BYTES.load(Ordering::Relaxed));
        let closed = expect_unmounted(&node).and(node.close());
        note_failure(&node.root, closed.as_ref().err());
        node.health.note_clean_stop();
        tracing::info!("ended");
        served.and_then(|signal| closed.map(|()| signal))
    });
    if let Err(error) = &result {
        reporter.failed(error);
        let is_of_settings = matches!(error.kind, Kind::PortTaken | Kind::ConfigOpen | Kind::ConfigParse);
        if is_of_settings || !has_opened && error.kind != Kind::RootLocked {
            failed_start::announce(&Root::new(&config.root), error);
        }
    }
    result
}

/// Fail if a bucket is still mounted, although the node has unmounted all.
fn expect_unmounted(node: &Node) -> Result<()> {
    let Some(name) = node.catalog.bucket_names().into_iter().find(|name| node.buckets.bucket_state(name).1) else {
        return Ok(());
    };
    Err(Error::new(Kind::Fuse, format!("{name} could not be unmounted")))
}

/// Leave for `wizefs stop` why the end has failed. On a full disk, an empty file says that it has.
fn note_failure(root: &Root, failure: Option<&Error>) {
    let path = root.stop_failure();
    let noted = match failure {
        None => std::fs::remove_file(path)
            .or_else(|e| if e.kind() == std::io::ErrorKind::NotFound { Ok(()) } else { Err(e) }),
        Some(error) => {
            let file = std::fs::File::options().write(true).create(true).truncate(true).mode(0o600).open(path);
            file.and_then(|mut file| file.write_all(error.message.as_bytes()))
        }
    };
    if let Err(error) = noted {
        tracing::warn!(%error, "cannot note how the node has ended");
    }
}

fn prepare(
    config: &Config,
    first: Option<&FirstMount>,
    reporter: &Reporter,
) -> Result<(tokio::runtime::Runtime, Arc<Node>)> {
    let role = if first.is_some() { RunMode::Mounts } else { RunMode::Service };
    let root = Root::new(&config.root);
    if config.site_listen != Listen::Off || config.peer_listen != Listen::Off {
        trial::expect_original(root.path())?;
    }
    root.create()?;
    reporter.phase("waiting for the root folder");
    // Wait for a command that ends soon, but not for a node that serves.
    let lock = RootLock::wait(&root, || matches!(socket::connect(root.path()), Ok(None)))?;
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .enable_all()
        .thread_name("rest")
        .build()
        .map_err(|e| Error::io(Kind::Internal, "cannot start", &e))?;
    let node = Node::open(config, lock, role, &|phase| reporter.phase(phase))?;
    wizefs_storage::migrations::news::tell(&root, |text| reporter.note(text));
    // For the bucket that is mounted first, the mount command reports it.
    for (name, folder) in
        node.mounts.uncovered().iter().filter(|(name, _)| first.is_none_or(|first| first.bucket != *name))
    {
        reporter.note(&uncovered(name, folder));
    }
    Ok((runtime, node))
}

const GRPC_TAKEN: &str = "choose another address with --grpc-listen ADDR:PORT, or --grpc-listen off";
/// Connections that the kernel queues until they are accepted. tokio's default is 128: with that, a quarter of a thousand
/// simultaneous clients were reset on a busy machine.
const QUEUE: u32 = 4096;

fn bound(address: SocketAddr) -> std::io::Result<TcpListener> {
    let socket = if address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
    // A restarted node can use the address at once, while the kernel still remembers connections of the previous one.
    socket.set_reuseaddr(true)?;
    socket.bind(address)?;
    socket.listen(QUEUE)
}

/// Listen on the configured address. `note` gets the actual address, with the port that the kernel chose.
fn listener(listen: Listen, hint: Option<&str>, note: impl FnOnce(SocketAddr)) -> Result<Option<TcpListener>> {
    let Listen::On(address) = listen else { return Ok(None) };
    let listener = bound(address).map_err(|e| {
        let error = taken(address, &e);
        match hint {
            Some(hint) => error.hint(hint),
            None => error,
        }
    })?;
    if let Ok(address) = listener.local_addr() {
        note(address);
    }
    Ok(Some(listener))
}

async fn serve(
    config: &Config,
    node: &Arc<Node>,
    first: Option<FirstMount>,
    reporter: &Reporter,
) -> Result<Option<u8>> {
    let mut signals = Signals::install()?;
    let tcp = listener(config.listen, None, |address| node.live_config.set_rest(address))?;
    let protection = Protection::of(config, node)?;
    let chain = listener(config.chain_listen, None, |address| node.live_config.set_chain(address))?;
    let keys = listener(config.key_listen, None, |address| node.live_config.set_keys(address))?;
    let sites = listener(config.site_listen, None, |address| node.live_config.set_sites(address))?;
    let grpc = listener(config.grpc_listen, Some(GRPC_TAKEN), |address| node.live_config.set_grpc(address))?;
    let state: Arc<rest::RouteState> = Arc::default();
    node.cluster.begin_peering(port::opener(node, &state)).await?;
    let unix = socket::listen_on(node.root.path())?;
    let unix = unix.set_nonblocking(true).and_then(|()| UnixListener::from_std(unix));
    let unix = unix.map_err(|e| Error::io(Kind::Root, "cannot listen on node.sock", &e))?;

    let stopping = node.runner.stopping();
    let (ended, end) = watch::channel(false);
    let alive = tokio::spawn(supervisor::live());
    let grpc = match grpc {
        None => None,
        Some(tcp) => {
            let calls = grpc::router(node, protection.guard(config.grpc_listen))?;
            let tls = protection.tls.as_ref().map(tls::for_grpc);
            Some(tokio::spawn(accept(tcp.tap_io(send_at_once), Protocol::Http2, calls, tls, end.clone())))
        }
    };
    let own = tokio::spawn(accept(unix, Protocol::Http1, rest::router(Arc::clone(node), &state), None, end.clone()));
    let rest = |tcp: TcpListener, router, tls| {
        tokio::spawn(accept(tcp.tap_io(send_at_once), Protocol::Http1, router, tls, end.clone()))
    };
    let (tls, guard) = (|| protection.tls.clone(), |listen| protection.guard(listen));
    let public = tcp.map(|tcp| rest(tcp, rest::public_router(Arc::clone(node), &state, guard(config.listen)), tls()));
    let chain = chain.map(|tcp| rest(tcp, rest::chain_router(Arc::clone(node), guard(config.chain_listen)), tls()));
    let keys = keys.map(|tcp| rest(tcp, rest::key_router(Arc::clone(node), guard(config.key_listen)), tls()));
    // Sites are for everybody, and a proxy in front of this port adds TLS.
    let sites = sites.map(|tcp| rest(tcp, rest::site_router(Arc::clone(node), guard(Listen::Off)), None));

    let mail = workers::spawn(node);
    let result = match begin(node, first, reporter).await {
        Ok(ready) => {
            reporter.ready(ready);
            Ok(wait_for_end(node, &mut signals, stopping).await)
        }
        Err(error) => Err(error),
    };
    supervisor::stopping();
    node.runner.request_stop();
    socket::remove(node.root.path());
    ended.send_replace(true);
    for task in [Some(own), public, chain, keys, sites, grpc, Some(mail)].into_iter().flatten() {
        if task.await.is_err() {
            tracing::error!("a listener failed");
        }
    }
    finish(node, Stop::after(*result.as_ref().unwrap_or(&None))).await;
    alive.abort();
    result
}

/// Unmount everything, and seal the changes of programs while this node is still connected with the others.
async fn finish(node: &Arc<Node>, stop: Stop) {
    let last = Arc::clone(node);
    if tokio::task::spawn_blocking(move || last.mounts.unmount_all(stop)).await.is_err() {
        tracing::error!("unmounting failed");
    }
    let last = Arc::clone(node);
    let settle = move || {
        last.settle();
        workers::finish(&last);
    };
    if tokio::task::spawn_blocking(settle).await.is_err() {
        tracing::error!("the last changes were not sealed");
    }
    node.cluster.end_peering().await;
}

/// Mount `first`, if there is one, and then the buckets that are wanted at each start. Returns the reply for the command that
/// started this node.
async fn begin(node: &Arc<Node>, first: Option<FirstMount>, reporter: &Reporter) -> Result<serde_json::Value> {
    let mounted = match first {
        Some(first) => Some(mount_first(Arc::clone(node), first, reporter).await?),
        None => None,
    };
    workers::start_workers(node)?;
    let own = Arc::clone(node);
    let mounting = tokio::task::spawn_blocking(move || {
        own.lifecycle.mount_all(&|name| verify::look_for_changes(&own.verifier, name));
    });
    if !node.live_config.settings().mount.is_empty() {
        reporter.phase("mounting the buckets that are wanted at each start");
    }
    // What is not mounted by then is in the status.
    drop(tokio::time::timeout(MOUNT_TIMEOUT, mounting).await);
    match mounted {
        Some(mounted) => to_json(&api::Warned::of(mounted)),
        None => to_json(&node.health.status(Caller::node())?),
    }
}

async fn mount_first(node: Arc<Node>, first: FirstMount, reporter: &Reporter) -> Result<api::Mounted> {
    let FirstMount { bucket, request, when, is_for_system } = first;
    reporter.phase(&format!("mounting {bucket}"));
    let working = match when {
        Some(_) => format!("reading the history of {bucket}"),
        None => format!("recovering what an earlier node left in {bucket}"),
    };
    let mut mounting = tokio::task::spawn_blocking(move || {
        if let Some(when) = when {
            return node.past_mounts.mount(&bucket, &when.to_string(), &request);
        }
        let mounted = if is_for_system {
            node.mounts.mount_for_system(&bucket, &request)?
        } else {
            node.mounts.mount_with_defaults(&bucket, &request)?
        };
        verify::look_for_changes(&node.verifier, &bucket);
        Ok(node.mounts.with_bypasses(mounted))
    });
    loop {
        match tokio::time::timeout(STILL, &mut mounting).await {
            Ok(Ok(mounted)) => return mounted,
            Ok(Err(e)) => return Err(Error::new(Kind::Internal, format!("mounting failed: {e}"))),
            Err(_) => reporter.phase(&working),
        }
    }
}

fn to_json(value: &impl serde::Serialize) -> Result<serde_json::Value> {
    serde_json::to_value(value).map_err(|e| Error::new(Kind::Internal, format!("cannot write the answer: {e}")))
}

fn taken(address: SocketAddr, error: &std::io::Error) -> Error {
    if error.kind() == std::io::ErrorKind::AddrInUse {
        return Error::new(Kind::PortTaken, format!("another program already listens on {address}"));
    }
    Error::io(Kind::PortTaken, format!("cannot listen on {address}"), error)
}

/// The signals that a node handles: those that end it, then SIGHUP, SIGUSR1 and SIGUSR2.
struct Signals {
    ends: [(u8, Signal); 3],
    hangup: Signal,
    asked: Signal,
    louder: Signal,
}

impl Signals {
    fn install() -> Result<Signals> {
        let install =
            |kind: SignalKind| signal(kind).map_err(|e| Error::io(Kind::Internal, "cannot watch for signals", &e));
        Ok(Signals {
            ends: [
                (libc::SIGINT as u8, install(SignalKind::interrupt())?),
                (libc::SIGTERM as u8, install(SignalKind::terminate())?),
                (libc::SIGQUIT as u8, install(SignalKind::quit())?),
            ],
            hangup: install(SignalKind::hangup())?,
            asked: install(SignalKind::user_defined1())?,
            louder: install(SignalKind::user_defined2())?,
        })
    }

    /// Wait for the next signal that ends the node. A hangup ends it only if there is no trace file to reopen.
    async fn next(&mut self, node: &Arc<Node>) -> u8 {
        let [(a, int), (b, term), (c, quit)] = &mut self.ends;
        loop {
            tokio::select! {
                _ = int.recv() => return *a,
                _ = term.recv() => return *b,
                _ = quit.recv() => return *c,
                _ = self.hangup.recv() => {
                    if !trace::reopen() {
                        return libc::SIGHUP as u8;
                    }
                }
                _ = self.asked.recv() => {
                    let node = Arc::clone(node);
                    // The loop does not wait for it.
                    drop(tokio::task::spawn_blocking(move || log_status(&node)));
                }
                _ = self.louder.recv() => tracing::info!("tracing: {}", trace::step()),
            }
        }
    }
}

/// Log one line about the node. The level is `warn`, so that a node in the foreground shows the line too.
fn log_status(node: &Node) {
    match node.inspector.status() {
        Ok(api::Status { ledger, buckets, .. }) => {
            let mounted = buckets.iter().filter(|bucket| bucket.state == api::MountState::Mounted).count();
            tracing::warn!(
                height = ledger.height,
                transactions = ledger.transactions,
                pending = ledger.pending,
                unsettled = ledger.unsettled,
                buckets = buckets.len(),
                mounted,
                "the node runs"
            );
        }
        Err(e) => tracing::warn!("cannot read the status of the node: {e}"),
    }
}

async fn wait_for_end(node: &Arc<Node>, signals: &mut Signals, mut stopping: watch::Receiver<bool>) -> Option<u8> {
    let number = tokio::select! {
        number = signals.next(node) => number,
        () = reached(&mut stopping) => return None,
    };

    if Stop::after(Some(number)) == Stop::BySystem {
        tracing::info!("waiting until programs have left the mounts");
        let own = Arc::clone(node);
        // A logout sends SIGTERM and SIGHUP, so only the user can end the wait.
        let interrupted = async { while Stop::after(Some(signals.next(node).await)) == Stop::BySystem {} };
        tokio::select! {
            _ = tokio::task::spawn_blocking(move || own.mounts.wait_for_programs(None)) => {}
            () = interrupted => {}
        }
    }
    Some(number)
}

/// How TCP connections are protected: the token that clients must send, and the names and certificate of the node.
struct Protection {
    token: Option<String>,
    names: Vec<String>,
    users: Option<Vec<u32>>,
    owners: Vec<u32>,
    sessions: Arc<Sessions>,
    named: Arc<Users>,
    tls: Option<TlsAcceptor>,
}

impl Protection {
    fn of(config: &Config, node: &Node) -> Result<Protection> {
        let token = config.token_file.as_deref().map(tls::token).transpose()?;
        if token.is_some() {
            node.live_config.set_token();
        }
        let tls = match config.tls {
            false => None,
            true => Some(renewal::acceptor(node, &names_of(config))?),
        };
        let users = users::allowed(&node.root, &config.users)?;
        node.live_config.set_habits(config.mount.clone(), node.live_config.verify_every(), users.clone());
        Ok(Protection {
            token,
            names: config.names.clone(),
            users,
            owners: config.owners.iter().map(|name| users::user_id(name.trim())).collect::<Result<_>>()?,
            sessions: Arc::clone(node.access.sessions()),
            named: Arc::clone(node.access.users()),
            tls,
        })
    }

    fn guard(&self, listen: Listen) -> Arc<Guard> {
        let reachable = matches!(listen, Listen::On(address) if !address.ip().to_canonical().is_loopback());
        // The kernel knows no users of other machines. An address that these can reach has a token, or is open on purpose.
        let users = self.users.clone().filter(|_| !reachable);
        let guard = Guard::new(self.token.as_deref(), self.names.clone(), reachable).for_owners(self.owners.clone());
        Arc::new(guard.for_users(users, Arc::clone(&self.sessions)).for_named(Arc::clone(&self.named)))
    }
}

/// The names and addresses in the certificate. Clients compare the address that they connect to with them.
fn names_of(config: &Config) -> Vec<String> {
    let addresses =
        [config.listen, config.grpc_listen, config.chain_listen, config.key_listen].into_iter().filter_map(|listen| {
            match listen {
                Listen::On(address) if !address.ip().is_unspecified() => Some(address.ip().to_string()),
                _ => None,
            }
        });
    config.names.iter().cloned().chain(addresses).collect()
}

/// The error of `wizefs node` if another node serves the root.
pub fn already_running(config: &Config) -> Error {
    locked(&Root::new(&config.root))
}
