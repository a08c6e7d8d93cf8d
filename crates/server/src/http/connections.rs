//! Connections of clients, with or without TLS, as HTTP/1 or HTTP/2.
//!
//! They are accepted while there is room. When the node stops, requests in progress are completed.

use super::remote::{Process, Remote};
use axum::Router;
use axum::serve::Listener;
use hyper::Request;
use hyper::body::Incoming;
use hyper::server::conn::{http1, http2};
use hyper::service::Service as _;
use hyper::service::service_fn;
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use hyper_util::server::graceful::{GracefulShutdown, Watcher};
use hyper_util::service::TowerToHyperService;
use std::convert::Infallible;
use std::io::Cursor;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite};
use tokio::net::{TcpStream, UnixStream};
use tokio::sync::{Semaphore, watch};
use tokio::time::timeout;
use tokio_rustls::TlsAcceptor;

/// How long requests in progress may take when the node stops.
pub(crate) const PATIENCE: Duration = Duration::from_secs(5);
/// A client must send the head of its request, or the start of TLS or HTTP/2, within this time.
const HEAD_PATIENCE: Duration = Duration::from_secs(10);
/// The most bytes and fields in a head; larger ones get 431.
const HEAD_BYTES: usize = 128 * 1024;
const HEAD_FIELDS: usize = 100;
/// The length of the preface of every HTTP/2 connection.
const PREFACE: usize = 24;
/// When the node stops, a connection that has sent nothing yet gets this long, because its request may be on the way.
const LAST_WORD: Duration = Duration::from_secs(1);
/// How often a silent HTTP/2 client is asked whether it is still there.
const KEEP_ALIVE: Duration = Duration::from_secs(60);
/// The most calls at once on an HTTP/2 connection.
const CALLS: u32 = 256;

/// The protocol of a listener.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Protocol {
    /// REST.
    Http1,
    /// gRPC: HTTP/2 without an upgrade.
    Http2,
}

impl Protocol {
    /// The most connections of a listener at once, so that descriptors are left for files.
    fn places(self) -> usize {
        let most = match self {
            Protocol::Http1 => 1024,
            Protocol::Http2 => 256,
        };
        let descriptors = rustix::process::getrlimit(rustix::process::Resource::Nofile).current;
        let quarter = descriptors.and_then(|all| usize::try_from(all / 4).ok());
        quarter.map_or(most, |quarter| quarter.clamp(1, most))
    }
}

/// A stream that may know which user is at its other end.
pub(crate) trait Accepted: AsyncRead + AsyncWrite + Unpin + Send + 'static {
    /// The other end, if the kernel can be asked about it.
    fn remote(&self) -> Option<Arc<Remote>>;

    /// The process at the other end, if the kernel names it.
    fn process(&self) -> Option<Process>;
}

impl Accepted for TcpStream {
    fn remote(&self) -> Option<Arc<Remote>> {
        Some(Arc::new(Remote::new(self.peer_addr().ok()?, self.local_addr().ok()?)))
    }

    fn process(&self) -> Option<Process> {
        None
    }
}

impl Accepted for UnixStream {
    /// Nobody else can open the socket.
    fn remote(&self) -> Option<Arc<Remote>> {
        None
    }

    fn process(&self) -> Option<Process> {
        let peer = self.peer_cred().ok()?;
        Some(Process { uid: peer.uid(), pid: peer.pid()?.unsigned_abs() })
    }
}

/// Serve connections until `end`; requests in progress are then completed.
pub(crate) async fn accept(
    mut listener: impl Listener<Io: Accepted>,
    protocol: Protocol,
    router: Router,
    tls: Option<TlsAcceptor>,
    mut end: watch::Receiver<bool>,
) {
    let graceful = GracefulShutdown::new();
    let places = Arc::new(Semaphore::new(protocol.places()));
    loop {
        // Further connections wait in the queue of the kernel.
        let accepted = async {
            let place = Arc::clone(&places).acquire_owned().await.ok();
            (listener.accept().await.0, place)
        };
        tokio::select! {
            // Clients that connected before the socket was removed are accepted first, and told that the node is stopping.
            biased;
            (stream, place) = accepted => {
                let (watcher, tls, end) = (graceful.watcher(), tls.clone(), end.clone());
                let service = Service { routes: TowerToHyperService::new(router.clone()), remote: stream.remote(), process: stream.process() };
                tokio::spawn(async move {
                    match tls {
                        None => serve(Box::new(stream), protocol, service, watcher, end).await,
                        Some(tls) => match timeout(HEAD_PATIENCE, tls.accept(stream)).await {
                            Ok(Ok(stream)) => serve(Box::new(stream), protocol, service, watcher, end).await,
                            Ok(Err(e)) => tracing::debug!(error = %e, "no TLS"),
                            Err(_) => tracing::debug!("no TLS in time"),
                        },
                    }
                    drop(place);
                });
            }
            () = reached(&mut end) => break,
        }
    }
    drop(listener);
    if timeout(PATIENCE, graceful.shutdown()).await.is_err() {
        tracing::warn!("requests were still under way at the end");
    }
}

/// A client's connection of any kind. One type for all, because hyper is compiled again for each type that it serves.
trait Connection: AsyncRead + AsyncWrite + Unpin + Send {}
impl<T: AsyncRead + AsyncWrite + Unpin + Send> Connection for T {}

async fn serve(
    stream: Box<dyn Connection>,
    protocol: Protocol,
    service: Service,
    watcher: Watcher,
    end: watch::Receiver<bool>,
) {
    let served = match protocol {
        Protocol::Http1 => {
            let served = first(stream, service, end).await;
            // Requests in progress are waited for until here.
            drop(watcher);
            served
        }
        Protocol::Http2 => match begun(stream).await {
            Some(stream) => watcher.watch(second(stream, service)).await,
            None => return tracing::debug!("no HTTP/2 in time"),
        },
    };
    if let Err(e) = served {
        tracing::debug!(error = %e, "a connection ended early");
    }
}

/// The routes for one connection. Each request says who has connected.
#[derive(Clone)]
struct Service {
    routes: TowerToHyperService<Router>,
    remote: Option<Arc<Remote>>,
    process: Option<Process>,
}

impl hyper::service::Service<Request<Incoming>> for Service {
    type Response = axum::response::Response;
    type Error = Infallible;
    type Future = <TowerToHyperService<Router> as hyper::service::Service<Request<Incoming>>>::Future;

    fn call(&self, mut request: Request<Incoming>) -> Self::Future {
        if let Some(remote) = &self.remote {
            request.extensions_mut().insert(Arc::clone(remote));
        }
        if let Some(process) = self.process {
            request.extensions_mut().insert(process);
        }
        self.routes.call(request)
    }
}

/// Serve a connection to its end. A client that has just connected when the node stops is heard first and gets an answer. hyper
/// would close the connection, and a client that has sent a file would not know whether it was stored.
async fn first(stream: Box<dyn Connection>, routes: Service, mut end: watch::Receiver<bool>) -> hyper::Result<()> {
    let asked = Arc::new(AtomicBool::new(false));
    let note = Arc::clone(&asked);
    let service = service_fn(move |request| {
        note.store(true, Ordering::Relaxed);
        routes.call(request)
    });
    let mut http = http1::Builder::new();
    http.timer(TokioTimer::new()).header_read_timeout(HEAD_PATIENCE).max_buf_size(HEAD_BYTES).max_headers(HEAD_FIELDS);
    let mut connection = std::pin::pin!(http.serve_connection(TokioIo::new(stream), service));
    tokio::select! {
        served = connection.as_mut() => return served,
        () = reached(&mut end) => {}
    }
    if !asked.load(Ordering::Relaxed)
        && let Ok(served) = timeout(LAST_WORD, connection.as_mut()).await
    {
        return served;
    }
    connection.as_mut().graceful_shutdown();
    connection.await
}

fn second(
    stream: Box<dyn Connection>,
    service: Service,
) -> http2::Connection<TokioIo<Box<dyn Connection>>, Service, TokioExecutor> {
    let mut http = http2::Builder::new(TokioExecutor::new());
    http.timer(TokioTimer::new()).keep_alive_interval(KEEP_ALIVE).max_concurrent_streams(CALLS);
    // Parts of large files need not wait for each other's acknowledgement.
    http.adaptive_window(true);
    http.serve_connection(TokioIo::new(stream), service)
}

/// The stream of a client that has sent the start of HTTP/2 in time. hyper itself would wait for that forever.
async fn begun(mut stream: Box<dyn Connection>) -> Option<Box<dyn Connection>> {
    let mut preface = [0; PREFACE];
    timeout(HEAD_PATIENCE, stream.read_exact(&mut preface)).await.ok()?.ok()?;
    let (reader, writer) = tokio::io::split(stream);
    Some(Box::new(tokio::io::join(Cursor::new(preface).chain(reader), writer)))
}

/// Wait until the value is true, or its sender is gone.
pub(crate) async fn reached(signal: &mut watch::Receiver<bool>) {
    drop(signal.wait_for(|reached| *reached).await);
}

/// Send small replies immediately instead of waiting for more data.
pub(crate) fn send_at_once(stream: &mut TcpStream) {
    if let Err(e) = stream.set_nodelay(true) {
        tracing::debug!(error = %e, "cannot set TCP_NODELAY");
    }
}
