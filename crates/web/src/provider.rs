//! The cryptography of all TLS connections.

use std::sync::Arc;
use tokio_rustls::rustls::crypto::{CryptoProvider, ring};

#[expect(deprecated, reason = "it lacks a post-quantum key exchange, but aws-lc would be a second C library to build")]
pub fn tls_provider() -> Arc<CryptoProvider> {
    Arc::new(ring::default_provider())
}
