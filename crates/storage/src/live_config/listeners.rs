//! Where the node listens, and how these addresses are protected.

use super::Node;
use std::net::SocketAddr;

/// What the server has opened. A node that serves one command has no listeners.
#[derive(Debug, Clone, Default)]
pub(crate) struct Listeners {
    pub(crate) rest: Option<SocketAddr>,
    pub(crate) grpc: Option<SocketAddr>,
    pub(crate) chain: Option<SocketAddr>,
    pub(crate) keys: Option<SocketAddr>,
    pub(crate) sites: Option<SocketAddr>,
    /// The fingerprint of the certificate, if clients on TCP use TLS.
    pub(crate) fingerprint: Option<String>,
    pub(crate) certificate_expires_us: Option<u64>,
    /// Whether clients on TCP need a token.
    pub(crate) token: bool,
}

impl Node {
    /// The listeners as they are now.
    pub(crate) fn listeners(&self) -> Listeners {
        self.listeners.lock().clone()
    }

    pub(crate) fn set_certificate_expiry(&self, time: jiff::Timestamp) {
        self.listeners.lock().certificate_expires_us = Some(time.as_microsecond().unsigned_abs());
    }

    /// Set the address of REST.
    pub(crate) fn set_rest(&self, address: SocketAddr) {
        self.listeners.lock().rest = Some(address);
    }

    /// Set the address of gRPC.
    pub(crate) fn set_grpc(&self, address: SocketAddr) {
        self.listeners.lock().grpc = Some(address);
    }

    /// Set the separate address of the chain routes.
    pub(crate) fn set_chain(&self, address: SocketAddr) {
        self.listeners.lock().chain = Some(address);
    }

    /// Note the address of the listener for keys and values.
    pub(crate) fn set_keys(&self, address: SocketAddr) {
        self.listeners.lock().keys = Some(address);
    }

    /// Set the address of the listener that has only sites.
    pub(crate) fn set_sites(&self, address: SocketAddr) {
        self.listeners.lock().sites = Some(address);
    }

    /// Set the fingerprint of the certificate for clients on TCP.
    pub(crate) fn set_fingerprint(&self, fingerprint: String) {
        self.listeners.lock().fingerprint = Some(fingerprint);
    }

    /// Remember that clients on TCP need a token.
    pub(crate) fn set_token(&self) {
        self.listeners.lock().token = true;
    }
}
