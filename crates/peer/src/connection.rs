//! Opens connections to other nodes, and shares them among callers.

use crate::PeerKeys;
use crate::keys::Expected;
use crate::pacing::Paced;
use axum::body::Body;
use futures_util::future::select_ok;
use hyper::client::conn::http2::{self, SendRequest};
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use parking_lot::Mutex;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::net::{TcpStream, lookup_host};
use tokio::time::{sleep, timeout};
use tokio_rustls::rustls::pki_types::ServerName;
use wizefs_api::error::{Error, Kind, Result};

/// Timeout for each step of opening a connection: the name, TCP and TLS. At a round trip of a second, a packet may be lost in each.
const CONNECT: Duration = Duration::from_secs(5);
/// Delay between the attempts at the addresses of one name, as in RFC 8305.
const NEXT_ADDRESS: Duration = Duration::from_millis(250);
/// Interval between keep-alive pings on a connection.
const KEEP_ALIVE: Duration = Duration::from_secs(4);
/// Timeout for the answer to a ping.
const KEEP_ALIVE_TIMEOUT: Duration = Duration::from_secs(8);

pub(crate) type Sender = SendRequest<Body>;

/// What a connection carries. Files have their own, so that no vote or block waits behind them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Traffic {
    Messages,
    Files,
}

impl Traffic {
    /// The name in the TLS handshake, by which the other side knows it.
    pub fn server_name(self) -> &'static str {
        match self {
            Traffic::Messages => "wizefs.invalid",
            Traffic::Files => "files.wizefs.invalid",
        }
    }
}

fn unreachable(address: impl std::fmt::Display, what: &str) -> Error {
    Error::new(Kind::Unreachable, format!("{address} {what}")).without_hint()
}

/// Connect to the node at `HOST:PORT`, if it has the expected key. Of several addresses behind a name, the first one at which that
/// node answers is used, and returned.
pub(super) async fn connect(
    name: &str,
    keys: &PeerKeys,
    expected: Expected,
    traffic: Traffic,
) -> Result<(Sender, SocketAddr)> {
    let found = timeout(CONNECT, lookup_host(name)).await.map_err(|_| unreachable(name, "cannot be looked up"))?;
    let found = found.map_err(|e| Error::io(Kind::Unreachable, format!("cannot reach {name}"), &e).without_hint())?;
    let attempt = |(address, turn): (SocketAddr, u32)| {
        Box::pin(async move {
            if turn > 0 {
                sleep(NEXT_ADDRESS * turn).await;
            }
            let shown = if name == address.to_string() { name.to_owned() } else { format!("{name} ({address})") };
            connect_to(address, &shown, keys, expected, traffic).await.map(|sender| (sender, address))
        })
    };
    let attempts: Vec<_> = found.zip(0..).map(attempt).collect();
    if attempts.is_empty() {
        return Err(unreachable(name, "has no address"));
    }
    select_ok(attempts).await.map(|(connected, _)| connected)
}

async fn connect_to(
    address: SocketAddr,
    shown: &str,
    keys: &PeerKeys,
    expected: Expected,
    traffic: Traffic,
) -> Result<Sender> {
    wizefs_datadir::root::trial::expect_not_isolated()?;
    let failed = |what: &str| unreachable(shown, what);
    let stream = timeout(CONNECT, TcpStream::connect(address)).await.map_err(|_| failed("does not answer"))?;
    let stream = stream.and_then(|stream| stream.set_nodelay(true).map(|()| stream));
    let stream =
        stream.map_err(|e| Error::io(Kind::Unreachable, format!("cannot reach {shown}"), &e).without_hint())?;
    let mut stream = Paced::new(stream);
    if traffic == Traffic::Files {
        stream.start_pacing();
    }
    let name = ServerName::try_from(traffic.server_name()).map_err(|e| failed(&e.to_string()))?;
    let spoken = timeout(CONNECT, keys.connector(expected)?.connect(name, stream)).await;
    let stream = spoken.map_err(|_| failed("does not answer, or does not speak TLS"))?;
    let stream = stream.map_err(|e| failed(&format!("is not the expected node: {e}")))?;
    let mut http = http2::Builder::new(TokioExecutor::new());
    http.timer(TokioTimer::new()).keep_alive_interval(KEEP_ALIVE).keep_alive_timeout(KEEP_ALIVE_TIMEOUT);
    http.adaptive_window(true);
    let (sender, connection) = http.handshake(TokioIo::new(stream)).await.map_err(|e| failed(&e.to_string()))?;
    tokio::spawn(async move {
        if let Err(error) = connection.await {
            tracing::debug!(%error, "a connection to another node ended");
        }
    });
    Ok(sender)
}

/// A connection that is opened when it is needed, and then used by all callers.
#[derive(Default)]
pub(super) struct Shared {
    sender: Mutex<Option<Sender>>,
    /// When and why the last attempt failed. Locked during an attempt.
    failure: tokio::sync::Mutex<Option<(Instant, Error)>>,
}

impl Shared {
    /// Get the connection, if it is open.
    pub(super) fn get(&self) -> Option<Sender> {
        self.sender.lock().clone().filter(|sender| !sender.is_closed())
    }

    pub(super) fn set(&self, sender: Option<Sender>) {
        *self.sender.lock() = sender;
    }

    /// Open the connection. Callers that arrive during an attempt share its result. If the caller stops waiting, the attempt
    /// continues, and the next caller gets the connection.
    pub(super) async fn open(
        self: &Arc<Shared>,
        attempt: impl Future<Output = Result<Sender>> + Send + 'static,
    ) -> Result<Sender> {
        let shared = Arc::clone(self);
        let asked = Instant::now();
        let opened = tokio::spawn(async move {
            let mut failure = shared.failure.lock().await;
            if let Some(sender) = shared.get() {
                return Ok(sender);
            }
            if let Some((_, error)) = failure.as_ref().filter(|(failed, _)| *failed > asked) {
                return Err(error.clone());
            }
            let result = attempt.await;
            match &result {
                Ok(sender) => shared.set(Some(sender.clone())),
                Err(error) => *failure = Some((Instant::now(), error.clone())),
            }
            result
        });
        opened.await.map_err(|e| Error::new(Kind::Internal, e.to_string()))?
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::atomic::{AtomicUsize, Ordering};

    #[tokio::test(start_paused = true)]
    async fn callers_do_not_queue_up_for_a_node_that_is_silent() {
        let shared = Arc::<Shared>::default();
        let attempts = Arc::new(AtomicUsize::new(0));
        let call = || {
            let attempts = Arc::clone(&attempts);
            shared.open(async move {
                attempts.fetch_add(1, Ordering::Relaxed);
                sleep(CONNECT).await;
                Err(unreachable("lab", "does not answer"))
            })
        };
        let results = futures_util::future::join_all((0..20).map(|_| call())).await;
        assert!(results.iter().all(Result::is_err));
        assert_eq!(attempts.load(Ordering::Relaxed), 1);
        assert!(call().await.is_err());
        assert_eq!(attempts.load(Ordering::Relaxed), 2, "a later caller tries again");
    }
}
