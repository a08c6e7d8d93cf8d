//! Serves a renewed certificate without a restart, which would take all mounts away.

use crate::tls;
use parking_lot::{Mutex, RwLock};
use std::sync::Arc;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::ServerConfig;
use tokio_rustls::rustls::server::{ClientHello, ResolvesServerCert};
use tokio_rustls::rustls::sign::CertifiedKey;
use wizefs_admin::health::certificate;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_datadir::root::Root;
use wizefs_node::Node;
use wizefs_storage::live_config::LiveConfig;

#[derive(Debug)]
struct Renewed {
    current: RwLock<Arc<dyn ResolvesServerCert>>,
    /// The content of `cert.pem` when that was last loaded.
    loaded: Mutex<Vec<u8>>,
}

impl ResolvesServerCert for Renewed {
    fn resolve(&self, hello: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        self.current.read().resolve(hello)
    }
}

impl Renewed {
    /// The old certificate stays until the new one and its key match.
    fn reload(&self, root: &Root, live_config: &LiveConfig) -> Result<()> {
        let path = root.path().join("tls/cert.pem");
        let content = std::fs::read(&path)
            .map_err(|e| Error::io(Kind::ConfigOpen, format!("cannot read {}", path.display()), &e))?;
        if content == *self.loaded.lock() {
            return Ok(());
        }

        let (acceptor, fingerprint) = tls::load(root)?;
        live_config.set_certificate_expiry(tls::expiry(root)?);
        tracing::info!(%fingerprint, "certificate");
        live_config.set_fingerprint(fingerprint);

        *self.current.write() = Arc::clone(&acceptor.config().cert_resolver);
        *self.loaded.lock() = content;
        Ok(())
    }
}

/// As [`tls::acceptor`], but it follows the files.
pub(super) fn acceptor(node: &Node, names: &[String]) -> Result<TlsAcceptor> {
    let mut config = ServerConfig::clone(tls::acceptor(&node.root, names)?.0.config());
    let renewed = Arc::new(Renewed { current: RwLock::new(config.cert_resolver), loaded: Mutex::default() });
    config.cert_resolver = Arc::<Renewed>::clone(&renewed);

    let (root, live_config) = (node.root.clone(), Arc::clone(&node.live_config));
    certificate::watch(&node.inspector, Box::new(move || renewed.reload(&root, &live_config)))?;
    Ok(TlsAcceptor::from(Arc::new(config)))
}
