//! The certificates that are trusted for time stamps.

use super::asn1::Element;
use super::certificate::Certificate;
use tokio_rustls::rustls::pki_types::CertificateDer;
use tokio_rustls::rustls::pki_types::pem::PemObject;
use wizefs_datadir::text_file;

/// A trusted certificate.
#[derive(Debug, Clone)]
pub struct Root {
    pub der: Vec<u8>,
    pub is_built_in: bool,
}

#[derive(Debug, Clone)]
pub struct Roots(pub Vec<Root>);

impl Roots {
    /// They are part of the program, because a stamp must still be checked when a system has dropped its root.
    pub fn built_in() -> Roots {
        let mut roots = Roots(Vec::new());
        roots.add(include_bytes!("roots.pem")).expect("invariant: a test reads these roots");
        roots.0.iter_mut().for_each(|root| root.is_built_in = true);
        roots
    }

    /// The certificates in a file, as PEM. The error begins with "it".
    pub fn to_pem(file: &[u8]) -> std::result::Result<String, &'static str> {
        use base64::Engine;
        let block = |one: &CertificateDer<'_>| {
            let text = base64::engine::general_purpose::STANDARD.encode(one);
            let lines: Vec<_> = text.as_bytes().chunks(64).map(String::from_utf8_lossy).collect();
            format!("-----BEGIN CERTIFICATE-----\n{}\n-----END CERTIFICATE-----\n", lines.join("\n"))
        };
        Roots(Vec::new()).add(file)?;
        Ok(certificates_in(file)?.iter().map(block).collect())
    }

    /// Trust the certificates in a file. The error begins with "it".
    pub fn add(&mut self, file: &[u8]) -> std::result::Result<(), &'static str> {
        for certificate in certificates_in(file)? {
            Certificate::parse(&certificate).map_err(|_| DAMAGED)?;
            self.0.push(Root { der: certificate.to_vec(), is_built_in: false });
        }
        Ok(())
    }
}

const DAMAGED: &str = "it has a damaged certificate";

/// The certificates in PEM as people save it, or the one in DER.
fn certificates_in(file: &[u8]) -> std::result::Result<Vec<CertificateDer<'static>>, &'static str> {
    if Element::parse(file).is_ok_and(|element| element.tag == super::asn1::SEQUENCE) {
        return Ok(vec![CertificateDer::from(file.to_vec())]);
    }
    // Of files that were joined, each may have a byte-order mark, or lack its last newline.
    let text = text_file::trimmed(file).replace('\u{feff}', "").replace("----------BEGIN", "-----\n-----BEGIN");
    let found: Vec<_> =
        CertificateDer::pem_slice_iter(text.as_bytes()).collect::<std::result::Result<_, _>>().map_err(|_| DAMAGED)?;
    if found.is_empty() { Err("it has no certificate in DER, or in PEM that is saved as UTF-8") } else { Ok(found) }
}
