//! Connects to a web server, with or without TLS.

use crate::error::{Error, Kind, Result};
use axum::body::Body;
use axum::http::Uri;
use axum::http::uri::Scheme;
use hyper::client::conn::http1::{self, SendRequest};
use hyper_util::rt::TokioIo;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::sync::Arc;
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::crypto::ring;
use tokio_rustls::rustls::pki_types::ServerName;
use tokio_rustls::rustls::{ClientConfig, RootCertStore};

/// Where a host can be reached. `localhost` and the names below it are this machine, which not every resolver knows.
fn is_this_machine(host: &str) -> bool {
    let host = host.trim_end_matches('.').to_ascii_lowercase();
    host == "localhost" || host.ends_with(".localhost")
}

fn failed(base: &Uri, why: impl std::fmt::Display) -> Error {
    let host = base.host().unwrap_or_default();
    Error::new(Kind::Unreachable, format!("cannot reach {host}: {why}")).hint("check the address and the network")
}

/// Connect to the host of `base`. `tls` keeps the trusted certificates for the next call.
pub(crate) async fn connect(base: &Uri, tls: &mut Option<TlsConnector>) -> Result<SendRequest<Body>> {
    let (host, is_tls) = (base.host().unwrap_or_default(), base.scheme() == Some(&Scheme::HTTPS));
    let bare = host.trim_start_matches('[').trim_end_matches(']');
    let port = base.port_u16().unwrap_or(if is_tls { 443 } else { 80 });
    let addresses: Vec<SocketAddr> = if is_this_machine(host) {
        [IpAddr::V4(Ipv4Addr::LOCALHOST), IpAddr::V6(Ipv6Addr::LOCALHOST)].map(|ip| SocketAddr::new(ip, port)).into()
    } else {
        tokio::net::lookup_host((bare, port)).await.map_err(|e| failed(base, e))?.collect()
    };
    let mut last = failed(base, "the name has no address");
    for address in addresses {
        match TcpStream::connect(address).await {
            Err(e) => last = failed(base, format!("{address}: {}", crate::error::plain(&e))),
            Ok(stream) if !is_tls => return begin(base, TokioIo::new(stream)).await,
            Ok(stream) => {
                let name = ServerName::try_from(bare.to_owned()).map_err(|e| failed(base, e))?;
                let connector = match tls {
                    Some(tls) => tls.clone(),
                    None => tls.insert(connector()?).clone(),
                };
                let stream = connector.connect(name, stream).await.map_err(|e| failed(base, e))?;
                return begin(base, TokioIo::new(stream)).await;
            }
        }
    }
    Err(last)
}

async fn begin(
    base: &Uri,
    io: impl hyper::rt::Read + hyper::rt::Write + Unpin + Send + 'static,
) -> Result<SendRequest<Body>> {
    let (sender, connection) = http1::handshake(io).await.map_err(|e| failed(base, e))?;
    tokio::spawn(async move {
        if let Err(e) = connection.await {
            tracing::debug!(error = %e, "the connection to a web server ended");
        }
    });
    Ok(sender)
}

/// TLS with the certificates that this machine trusts.
fn connector() -> Result<TlsConnector> {
    let mut roots = RootCertStore::empty();
    let found = rustls_native_certs::load_native_certs();
    roots.add_parsable_certificates(found.certs);
    if roots.is_empty() {
        let error = Error::new(Kind::Unreachable, "this machine trusts no certificates");
        return Err(error.hint("install them: apt install ca-certificates"));
    }
    let config = ClientConfig::builder_with_provider(Arc::new(ring::default_provider()))
        .with_safe_default_protocol_versions()
        .map_err(|e| Error::new(Kind::Internal, format!("cannot use TLS: {e}")))?;
    Ok(TlsConnector::from(Arc::new(config.with_root_certificates(roots).with_no_client_auth())))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_below_localhost_are_this_machine() {
        assert!(["localhost", "blog.localhost", "Blog.LOCALHOST."].into_iter().all(is_this_machine));
        assert!(!["localhost.example", "mylocalhost", "example.org"].into_iter().any(is_this_machine));
    }
}
