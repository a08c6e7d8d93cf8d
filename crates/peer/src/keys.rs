//! The keys by which nodes recognize one another, and TLS with these keys. They are raw public keys (RFC 7250), so
//! nothing expires, and no certificate authority is needed. The chain lists the key of each node.

use sha2::{Digest, Sha256};
use std::path::Path;
use std::sync::Arc;
use tokio_rustls::rustls::client::AlwaysResolvesClientRawPublicKeys;
use tokio_rustls::rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use tokio_rustls::rustls::crypto::{CryptoProvider, ring, verify_tls13_signature_with_raw_key};
use tokio_rustls::rustls::pki_types::{
    CertificateDer, PrivatePkcs8KeyDer, ServerName, SubjectPublicKeyInfoDer, UnixTime,
};
use tokio_rustls::rustls::server::AlwaysResolvesServerRawPublicKeys;
use tokio_rustls::rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use tokio_rustls::rustls::sign::CertifiedKey;
use tokio_rustls::rustls::version::TLS13;
use tokio_rustls::rustls::{
    ClientConfig, DigitallySignedStruct, DistinguishedName, Error as TlsError, ServerConfig, SignatureScheme,
};
use tokio_rustls::{TlsAcceptor, TlsConnector};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_datadir::root::Root;
use wizefs_ledger::LogKey;

/// DER prefix of an Ed25519 public key (RFC 8410).
const PUBLIC: [u8; 12] = [0x30, 0x2a, 0x30, 0x05, 0x06, 0x03, 0x2b, 0x65, 0x70, 0x03, 0x21, 0x00];
/// DER prefix of an Ed25519 private key (RFC 8410).
const PRIVATE: [u8; 16] =
    [0x30, 0x2e, 0x02, 0x01, 0x00, 0x30, 0x05, 0x06, 0x03, 0x2b, 0x65, 0x70, 0x04, 0x22, 0x04, 0x20];

/// The keys of one node, derived from one seed in `wallets/node.key`.
#[derive(Debug, Clone)]
pub struct PeerKeys {
    /// Key for TLS.
    peer: LogKey,
    /// Key for cosignatures of checkpoints.
    pub cosigner: LogKey,
}

/// Which key the other side must have.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Expected {
    /// Exactly this key.
    Key([u8; 32]),
    /// A key whose SHA-256 begins with these bytes.
    Digest([u8; 16]),
}

/// Get the beginning of a key's SHA-256, which invitations contain.
pub(crate) fn digest(key: &[u8; 32]) -> [u8; 16] {
    let mut digest = [0; 16];
    digest.copy_from_slice(&Sha256::digest(key)[..16]);
    digest
}

impl PeerKeys {
    /// Load the keys of this root, or create them if they are missing.
    ///
    /// # Errors
    /// [`Kind::ConfigParse`] for a damaged file, [`Kind::ConfigSave`].
    pub fn of(root: &Root) -> Result<PeerKeys> {
        PeerKeys::at(&root.wallets().join("node.key"))
    }

    /// Load the keys from this file, or create it if it is missing.
    pub(super) fn at(path: &Path) -> Result<PeerKeys> {
        let seed = match path.exists() {
            true => LogKey::load(path).map_err(wizefs_datadir::wallets::failed)?,
            false => {
                let made = LogKey::generate().and_then(|key| key.save(path).map(|()| key));
                made.map_err(|e| Error::new(Kind::ConfigSave, format!("cannot make the node's key: {e}")))?
            }
        };
        Ok(PeerKeys { peer: seed.derived("peer"), cosigner: seed.derived("cosigner") })
    }

    /// Get the keys with which a shard connects to its main chain.
    pub(super) fn of_link(link: LogKey) -> PeerKeys {
        PeerKeys { cosigner: link.derived("cosigner"), peer: link }
    }

    /// Get the public key by which other nodes recognize this one.
    pub fn public(&self) -> [u8; 32] {
        self.peer.public()
    }

    fn certified(&self) -> Result<Arc<CertifiedKey>> {
        let private = [&PRIVATE[..], &*self.peer.seed()].concat();
        let key = ring::sign::any_eddsa_type(&PrivatePkcs8KeyDer::from(private)).map_err(unusable)?;
        let public = CertificateDer::from([&PUBLIC[..], &self.public()].concat());
        Ok(Arc::new(CertifiedKey::new(vec![public], key)))
    }

    /// Create the server side of TLS. It accepts any key, because the routes decide what each key may do.
    ///
    /// # Errors
    /// [`Kind::Internal`] if the keys cannot be used for TLS.
    pub fn acceptor(&self) -> Result<TlsAcceptor> {
        let provider = wizefs_web::tls_provider();
        let anybody = Arc::new(Pinned { expected: None, provider: Arc::clone(&provider) });
        let config =
            ServerConfig::builder_with_provider(provider).with_protocol_versions(&[&TLS13]).map_err(unusable)?;
        let own = Arc::new(AlwaysResolvesServerRawPublicKeys::new(self.certified()?));
        let mut config = config.with_client_cert_verifier(anybody).with_cert_resolver(own);
        config.alpn_protocols = vec![b"h2".to_vec()];
        Ok(TlsAcceptor::from(Arc::new(config)))
    }

    /// Create the client side of TLS. It accepts only a node with the expected key.
    ///
    /// # Errors
    /// [`Kind::Internal`] if the keys cannot be used for TLS.
    pub fn connector(&self, expected: Expected) -> Result<TlsConnector> {
        let provider = wizefs_web::tls_provider();
        let pinned = Arc::new(Pinned { expected: Some(expected), provider: Arc::clone(&provider) });
        let config =
            ClientConfig::builder_with_provider(provider).with_protocol_versions(&[&TLS13]).map_err(unusable)?;
        let own = Arc::new(AlwaysResolvesClientRawPublicKeys::new(self.certified()?));
        let mut config = config.dangerous().with_custom_certificate_verifier(pinned).with_client_cert_resolver(own);
        config.alpn_protocols = vec![b"h2".to_vec()];
        Ok(TlsConnector::from(Arc::new(config)))
    }
}

fn unusable(error: TlsError) -> Error {
    Error::new(Kind::Internal, format!("the node's key cannot be used for TLS: {error}"))
}

/// Get the Ed25519 key from what TLS calls a certificate.
pub fn key_in(certificate: &CertificateDer<'_>) -> Option<[u8; 32]> {
    certificate.strip_prefix(&PUBLIC)?.try_into().ok()
}

/// Accepts one key, or any key. In both cases the other side must prove that it has the private key.
#[derive(Debug)]
struct Pinned {
    expected: Option<Expected>,
    provider: Arc<CryptoProvider>,
}

impl Pinned {
    fn judge(&self, certificate: &CertificateDer<'_>) -> std::result::Result<(), TlsError> {
        let key = key_in(certificate).ok_or_else(|| TlsError::General("not an Ed25519 key".into()))?;
        let is_expected = match self.expected {
            None => true,
            Some(Expected::Key(expected)) => key == expected,
            Some(Expected::Digest(expected)) => digest(&key) == expected,
        };
        if is_expected { Ok(()) } else { Err(TlsError::General("another node answers at this address".into())) }
    }

    fn holds(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> std::result::Result<HandshakeSignatureValid, TlsError> {
        let key = SubjectPublicKeyInfoDer::from(certificate.as_ref());
        verify_tls13_signature_with_raw_key(message, &key, signature, &self.provider.signature_verification_algorithms)
    }
}

const OLDER: &str = "TLS 1.2 is not supported";

impl ServerCertVerifier for Pinned {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        _: &[u8],
        _: UnixTime,
    ) -> std::result::Result<ServerCertVerified, TlsError> {
        self.judge(certificate).map(|()| ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        _: &[u8],
        _: &CertificateDer<'_>,
        _: &DigitallySignedStruct,
    ) -> std::result::Result<HandshakeSignatureValid, TlsError> {
        Err(TlsError::General(OLDER.into()))
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> std::result::Result<HandshakeSignatureValid, TlsError> {
        self.holds(message, certificate, signature)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        vec![SignatureScheme::ED25519]
    }

    fn requires_raw_public_keys(&self) -> bool {
        true
    }
}

impl ClientCertVerifier for Pinned {
    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        &[]
    }

    fn verify_client_cert(
        &self,
        certificate: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: UnixTime,
    ) -> std::result::Result<ClientCertVerified, TlsError> {
        self.judge(certificate).map(|()| ClientCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        _: &[u8],
        _: &CertificateDer<'_>,
        _: &DigitallySignedStruct,
    ) -> std::result::Result<HandshakeSignatureValid, TlsError> {
        Err(TlsError::General(OLDER.into()))
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> std::result::Result<HandshakeSignatureValid, TlsError> {
        self.holds(message, certificate, signature)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        vec![SignatureScheme::ED25519]
    }

    fn requires_raw_public_keys(&self) -> bool {
        true
    }
}
