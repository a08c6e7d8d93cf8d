//! Serves the port for the other nodes of a chain, with TLS and HTTP/2. The port is open from the first invitation on.

mod guards;
mod places;
mod routes;
mod shards;
mod versions;

use crate::http::connections::reached;
use crate::rest::RouteState;
use axum::Extension;
use axum::extract::Request;
use guards::Caller;
use hyper::body::Incoming;
use hyper::server::conn::http2;
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use hyper_util::service::TowerToHyperService;
use places::{Holder, Place, Places};
use routes::router;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::Weak;
use std::time::Duration;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio::time::timeout;
use tokio_rustls::TlsAcceptor;
use tower::ServiceExt;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_node::Node;
use wizefs_peer::{Paced, PeerKeys, Port, Traffic, bind, key_in};
use wizefs_replication::cluster::Open;

/// Maximum number of requests at once on a connection. Its other requests wait.
const MOST_STREAMS: u32 = 200;
/// Timeout for the TLS handshake.
const PATIENCE: Duration = Duration::from_secs(10);
/// Interval between keep-alive pings on a connection.
const KEEP_ALIVE: Duration = Duration::from_secs(20);

/// Listen for the other nodes, on the caller's runtime.
///
/// # Errors
/// [`Kind::PortTaken`]; the node's key cannot be used.
async fn listen(node: Weak<Node>, state: Arc<RouteState>, keys: Arc<PeerKeys>, at: SocketAddr) -> Result<Port> {
    let taken = |e: std::io::Error| {
        let error = Error::io(Kind::PortTaken, format!("cannot listen for other nodes on {at}"), &e);
        error.hint("choose another address with --peer-listen ADDR:PORT")
    };
    let listener = bind(at).and_then(|listener| listener.set_nonblocking(true).map(|()| listener));
    let listener = listener.and_then(TcpListener::from_std).map_err(taken)?;
    let address = listener.local_addr().map_err(taken)?;
    let (end, ended) = watch::channel(false);
    tokio::spawn(accept(listener, keys.acceptor()?, node, state, ended));
    tracing::info!(%address, "listening for other nodes");
    Ok(Port { address, _end: end })
}

/// As [`listen`], as a function that the cluster calls when it needs the port.
pub(crate) fn opener(node: &Arc<Node>, state: &Arc<RouteState>) -> Open {
    let (node, state) = (Arc::downgrade(node), Arc::clone(state));
    Box::new(move |keys, at| Box::pin(listen(Weak::clone(&node), Arc::clone(&state), keys, at)))
}

async fn accept(
    listener: TcpListener,
    tls: TlsAcceptor,
    node: Weak<Node>,
    state: Arc<RouteState>,
    mut ended: watch::Receiver<bool>,
) {
    let places = Places::default();
    loop {
        let accepted = tokio::select! {
            accepted = listener.accept() => accepted,
            () = reached(&mut ended) => return,
        };
        let (stream, from) = match accepted {
            Ok(accepted) => accepted,
            Err(error) => {
                // The usual cause is a temporary lack of file descriptors.
                tracing::warn!(%error, "cannot accept a connection of another node");
                tokio::time::sleep(Duration::from_millis(100)).await;
                continue;
            }
        };
        let Some(node) = node.upgrade() else { continue };
        let (place, lost) = places.take(Holder::stranger(from.ip()));
        let (tls, state, mut ended) = (tls.clone(), Arc::clone(&state), ended.clone());
        tokio::spawn(async move {
            tokio::select! {
                () = serve(stream, from, &tls, node, state, place) => {}
                _ = lost => tracing::debug!(%from, "a connection gives way to a newer one"),
                () = reached(&mut ended) => {}
            }
        });
    }
}

/// Count a connection for its node, or among the strangers.
fn seat(node: &Node, caller: Caller, place: &Place) {
    let is_node = caller.known(node).is_ok();
    place.pass_to(if is_node { Holder::Node(caller.key) } else { Holder::stranger(caller.from.ip()) });
}

async fn serve(
    stream: TcpStream,
    from: SocketAddr,
    tls: &TlsAcceptor,
    node: Arc<Node>,
    state: Arc<RouteState>,
    place: Place,
) {
    if let Err(error) = stream.set_nodelay(true) {
        tracing::debug!(%error, "cannot set TCP_NODELAY");
    }
    let mut stream = match timeout(PATIENCE, tls.accept(Paced::new(stream))).await {
        Ok(Ok(stream)) => stream,
        Ok(Err(error)) => return tracing::debug!(%error, %from, "no TLS"),
        Err(_) => return tracing::debug!(%from, "no TLS in time"),
    };
    let key = stream.get_ref().1.peer_certificates().and_then(|certificates| key_in(certificates.first()?));
    let Some(key) = key else { return };
    if stream.get_ref().1.server_name() == Some(Traffic::Files.server_name()) {
        stream.get_mut().0.start_pacing();
    }
    let (caller, place) = (Caller { key, from }, Arc::new(place));
    seat(&node, caller, &place);
    let routes = router(Arc::clone(&node), state).layer(Extension(caller));
    // A machine may join or leave while it is connected.
    let service = TowerToHyperService::new(routes.map_request(move |request: Request<Incoming>| {
        seat(&node, caller, &place);
        request
    }));
    let mut http = http2::Builder::new(TokioExecutor::new());
    http.timer(TokioTimer::new()).keep_alive_interval(KEEP_ALIVE).adaptive_window(true);
    http.max_concurrent_streams(MOST_STREAMS);
    if let Err(error) = http.serve_connection(TokioIo::new(stream), service).await {
        tracing::debug!(%error, %from, "a connection of another node ended early");
    }
}
