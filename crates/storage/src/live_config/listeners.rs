//! Where the node listens, and how these addresses are protected.

use super::LiveConfig;
use std::net::SocketAddr;

/// What the server has opened. A node that serves one command has no listeners.
#[derive(Debug, Clone, Default)]
pub struct Listeners {
    pub rest: Option<SocketAddr>,
    pub grpc: Option<SocketAddr>,
    pub chain: Option<SocketAddr>,
    pub keys: Option<SocketAddr>,
    pub sites: Option<SocketAddr>,
    /// The fingerprint of the certificate, if clients on TCP use TLS.
    pub fingerprint: Option<String>,
    pub certificate_expires_us: Option<u64>,
    /// Whether clients on TCP need a token.
    pub token: bool,
}

impl LiveConfig {
    /// The listeners as they are now.
    pub fn listeners(&self) -> Listeners {
        self.listeners.lock().clone()
    }

    pub fn set_certificate_expiry(&self, time: jiff::Timestamp) {
        self.listeners.lock().certificate_expires_us = Some(time.as_microsecond().unsigned_abs());
    }

    /// Set the address of REST.
    pub fn set_rest(&self, address: SocketAddr) {
        self.listeners.lock().rest = Some(address);
    }

    /// Set the address of gRPC.
    pub fn set_grpc(&self, address: SocketAddr) {
        self.listeners.lock().grpc = Some(address);
    }

    /// Set the separate address of the chain routes.
    pub fn set_chain(&self, address: SocketAddr) {
        self.listeners.lock().chain = Some(address);
    }

    /// Note the address of the listener for keys and values.
    pub fn set_keys(&self, address: SocketAddr) {
        self.listeners.lock().keys = Some(address);
    }

    /// Set the address of the listener that has only sites.
    pub fn set_sites(&self, address: SocketAddr) {
        self.listeners.lock().sites = Some(address);
    }

    /// Set the fingerprint of the certificate for clients on TCP.
    pub fn set_fingerprint(&self, fingerprint: String) {
        self.listeners.lock().fingerprint = Some(fingerprint);
    }

    /// Remember that clients on TCP need a token.
    pub fn set_token(&self) {
        self.listeners.lock().token = true;
    }
}
