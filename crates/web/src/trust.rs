//! Which servers TLS accepts: those that this machine trusts, and those of the certificates that the user has named.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use tokio_rustls::rustls::client::WebPkiServerVerifier;
use tokio_rustls::rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use tokio_rustls::rustls::pki_types::pem::PemObject;
use tokio_rustls::rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use tokio_rustls::rustls::{self, ClientConfig, DigitallySignedStruct, RootCertStore, SignatureScheme};
use url::Url;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_datadir::text_file;

const MAX_CERTIFICATES: usize = 16;

/// Private certificates, each as the Base64 of its DER.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Certificates(pub Vec<String>);

impl Certificates {
    /// Read a file in PEM or DER. A private key in it is left out.
    pub fn parse(bytes: &[u8], from: &str) -> Result<Certificates> {
        let text = text_file::trimmed(bytes);
        let mut found: Vec<CertificateDer<'_>> = CertificateDer::pem_slice_iter(text.as_bytes()).flatten().collect();
        if found.is_empty() {
            found.push(bytes.into());
        }
        found.retain(|certificate| webpki::anchor_from_trusted_cert(certificate).is_ok());

        if found.is_empty() || found.len() > MAX_CERTIFICATES {
            let error = Error::new(Kind::Usage, format!("{from} has {} certificates", found.len()));
            return Err(error.hint("give only the certificate of the server or of its CA, as PEM in UTF-8, or as DER"));
        }
        Ok(Certificates(found.iter().map(|certificate| STANDARD.encode(certificate)).collect()))
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// A damaged one trusts nobody, and the connection then says so.
    fn decoded(&self) -> Vec<CertificateDer<'static>> {
        self.0.iter().flat_map(|text| STANDARD.decode(text)).map(CertificateDer::from).collect()
    }
}

/// Also accepts a server that presents one of the named certificates. webpki refuses most self-signed ones, because they are marked as a CA.
#[derive(Debug)]
struct Pinned {
    certificates: Vec<CertificateDer<'static>>,
    usual: Arc<WebPkiServerVerifier>,
}

impl ServerCertVerifier for Pinned {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        if self.certificates.iter().any(|pinned| pinned.as_ref() == certificate.as_ref()) {
            return Ok(ServerCertVerified::assertion());
        }
        self.usual.verify_server_cert(certificate, intermediates, name, ocsp, now)
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        self.usual.verify_tls12_signature(message, certificate, signature)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        self.usual.verify_tls13_signature(message, certificate, signature)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.usual.supported_verify_schemes()
    }
}

fn unusable(error: impl std::fmt::Display) -> Error {
    Error::new(Kind::Internal, format!("cannot use TLS: {error}"))
}

/// Plain HTTP works without any certificate, but its server or its proxy may lead to HTTPS.
pub(super) fn tls(server: &Url, may_upgrade: bool, private: &Certificates) -> Result<ClientConfig> {
    let mut roots = RootCertStore::empty();
    let (usable, _) = roots.add_parsable_certificates(private.decoded());
    if may_upgrade || server.scheme() == "https" {
        roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
    }
    if roots.is_empty() && server.scheme() == "https" {
        let error = Error::new(Kind::Unreachable, "this machine trusts no certificates");
        return Err(error.hint("install them: apt install ca-certificates"));
    }

    let provider = crate::tls_provider();
    let config = ClientConfig::builder_with_provider(Arc::clone(&provider));
    let config = config.with_safe_default_protocol_versions().map_err(unusable)?;
    if usable == 0 {
        return Ok(config.with_root_certificates(roots).with_no_client_auth());
    }

    let usual = WebPkiServerVerifier::builder_with_provider(Arc::new(roots), provider).build().map_err(unusable)?;
    let verifier = Arc::new(Pinned { certificates: private.decoded(), usual });
    Ok(config.dangerous().with_custom_certificate_verifier(verifier).with_no_client_auth())
}
