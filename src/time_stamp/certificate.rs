//! The certificate of an authority, and the roots that vouch for it.

use super::asn1::{Element, OCTETS};
use super::{Fault, MALFORMED, Result, signature};
use crate::text_file;
use encoding_rs::UTF_16BE;
use jiff::Timestamp;
use std::time::Duration;
use tokio_rustls::rustls::pki_types::pem::PemObject;
use tokio_rustls::rustls::pki_types::{CertificateDer, TrustAnchor, UnixTime};
use webpki::{EndEntityCert, KeyUsage, VerifiedPath};

const COMMON_NAME: &[u8] = b"\x55\x04\x03";
const KEY_USAGE: &[u8] = b"\x55\x1d\x0f";
const NAME_CONSTRAINTS: &[u8] = b"\x55\x1d\x1e";
const EXTENDED_KEY_USAGE: &[u8] = b"\x55\x1d\x25";
const TIME_STAMPING: &[u8] = b"\x2b\x06\x01\x05\x05\x07\x03\x08";
const BMP_STRING: u8 = 0x1e;
/// Bits of a key usage: `digitalSignature` or `nonRepudiation`, and `keyCertSign`.
const SIGNS: u8 = 0xc0;
const KEY_CERT_SIGN: u8 = 0x04;

pub(super) struct Certificate<'a>(pub(super) Element<'a>);

impl<'a> Certificate<'a> {
    /// A field of the signed part, counted from the serial number. The version before it is optional.
    fn field(&self, place: usize) -> Result<Element<'a>> {
        self.0.at(&[0, place + usize::from(self.0.at(&[0, 0])?.tag == 0xa0)])
    }

    /// Its `SubjectPublicKeyInfo`.
    pub(super) fn key(&self) -> Result<Element<'a>> {
        self.field(5)
    }

    pub(super) fn common_name(&self) -> Option<String> {
        let mut names = self.field(4).ok()?.parts().ok()?.into_iter().flat_map(|set| set.parts().unwrap_or_default());
        let name = names.rfind(|name| name.id() == Ok(COMMON_NAME))?.at(&[1]).ok()?;
        Some(match name.tag {
            BMP_STRING => UTF_16BE.decode_without_bom_handling(name.body).0.into_owned(),
            _ => String::from_utf8_lossy(name.body).into_owned(),
        })
    }

    fn extension(&self, id: &[u8]) -> Result<Option<Element<'a>>> {
        let Some(all) = self.0.at(&[0])?.parts()?.into_iter().find(|field| field.tag == 0xa3) else { return Ok(None) };
        let Some(found) = all.at(&[0])?.parts()?.into_iter().find(|one| one.id() == Ok(id)) else { return Ok(None) };
        Element::parse(found.parts()?.last().ok_or(MALFORMED)?.of(OCTETS)?.body).map(Some)
    }

    pub(super) fn may_stamp(&self) -> Result<bool> {
        let usages = self.extension(EXTENDED_KEY_USAGE)?.map(Element::parts).transpose()?;
        Ok(usages.into_iter().flatten().any(|usage| usage.body == TIME_STAMPING))
    }

    /// Whether its key usage has one of these bits, or is not limited. webpki does not look at that.
    fn allows(&self, bits: u8) -> bool {
        let has_one = |usage: Element<'_>| usage.body.get(1).is_some_and(|first| first & bits != 0);
        self.extension(KEY_USAGE).is_ok_and(|usage| usage.is_none_or(has_one))
    }

    /// webpki checks name constraints only for the names of servers.
    fn may_issue(&self) -> bool {
        self.allows(KEY_CERT_SIGN) && matches!(self.extension(NAME_CONSTRAINTS), Ok(None))
    }
}

/// When a certificate in DER expires.
pub(crate) fn expiry(certificate: &[u8]) -> Result<Timestamp> {
    const UTC_TIME: u8 = 0x17;

    let end = Certificate(Element::parse(certificate)?).field(3)?.at(&[1])?;
    if end.tag != UTC_TIME {
        return end.time();
    }
    let century: &[u8] = if end.body.first() < Some(&b'5') { b"20" } else { b"19" };
    Element { tag: super::asn1::GENERALIZED_TIME, body: &[century, end.body].concat(), ..end }.time()
}

/// The certificates that are trusted for time stamps.
#[derive(Debug, Clone)]
pub(crate) struct Roots(Vec<TrustAnchor<'static>>);

impl Roots {
    /// They are part of the program, because a stamp must still be checked when a system has dropped its root.
    pub(crate) fn built_in() -> Roots {
        let mut roots = Roots(Vec::new());
        roots.add(include_bytes!("roots.pem")).expect("invariant: a test reads these roots");
        roots
    }

    /// The certificates in a file, as PEM. The error begins with "it".
    pub(crate) fn to_pem(file: &[u8]) -> std::result::Result<String, &'static str> {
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
    pub(crate) fn add(&mut self, file: &[u8]) -> std::result::Result<(), &'static str> {
        for certificate in certificates_in(file)? {
            self.0.push(webpki::anchor_from_trusted_cert(&certificate).map_err(|_| DAMAGED)?.to_owned());
        }
        Ok(())
    }

    /// Check that `others` lead from a certificate to a root, at the time of its stamp.
    pub(super) fn check_path(
        &self,
        certificate: &Certificate<'_>,
        others: &[Element<'_>],
        time: Timestamp,
    ) -> Result<()> {
        let own = CertificateDer::from(certificate.0.all);
        let others: Vec<_> = others.iter().map(|one| CertificateDer::from(one.all)).collect();
        let time = UnixTime::since_unix_epoch(Duration::from_secs(time.as_second().unsigned_abs()));
        // The issuers of real authorities often name no usage.
        let usage = KeyUsage::required_if_present(TIME_STAMPING);
        let schemes = signature::of_certificates();
        let usable = |path: &VerifiedPath<'_>| {
            let may_issue =
                |der: CertificateDer<'_>| Element::parse(&der).is_ok_and(|one| Certificate(one).may_issue());
            let is_usable =
                certificate.allows(SIGNS) && path.intermediate_certificates().all(|one| may_issue(one.der()));
            is_usable.then_some(()).ok_or(webpki::Error::UnknownIssuer)
        };
        let checked = EndEntityCert::try_from(&own).and_then(|own| {
            own.verify_for_usage(&schemes, &self.0, &others, time, usage, None, Some(&usable)).map(drop)
        });
        checked.map_err(|error| {
            Fault::Unchecked(match error {
                webpki::Error::CertExpired { .. } | webpki::Error::CertNotValidYet { .. } => {
                    "has a certificate that was not valid at its time"
                }
                _ => "has a certificate that leads to no trusted root",
            })
        })
    }
}

const DAMAGED: &str = "it has a damaged certificate";

/// The certificates in PEM as people save it, or the one in DER.
fn certificates_in(file: &[u8]) -> std::result::Result<Vec<CertificateDer<'static>>, &'static str> {
    if Element::parse(file).is_ok_and(|element| element.tag == super::SEQUENCE) {
        return Ok(vec![CertificateDer::from(file.to_vec())]);
    }
    let text = text_file::trimmed(file);
    let found: Vec<_> =
        CertificateDer::pem_slice_iter(text.as_bytes()).collect::<std::result::Result<_, _>>().map_err(|_| DAMAGED)?;
    if found.is_empty() { Err("it has no certificate in PEM or DER") } else { Ok(found) }
}
