//! Time stamps of RFC 3161: makes requests, and checks replies. FORMAT.md, "Confirmed times", has the rules.

mod asn1;
mod certificate;
mod layout;
mod names;
mod path;
mod roots;
mod signature;
#[cfg(test)]
mod tests;

pub use certificate::expiry;
pub use roots::Roots;

use asn1::{BOOLEAN, Element, INTEGER, OCTETS, SEQUENCE, SET};
use certificate::Certificate;
use jiff::{SignedDuration, Timestamp};
use names::Name;
use ring::digest::{Algorithm, SHA1_FOR_LEGACY_USE_ONLY, SHA256, digest};
use roots::Root;
use signature::{Signed, hash_named};

/// The largest reply, in bytes.
pub const MAX_REPLY: usize = 16 << 10;
const MAX_CERTIFICATES: usize = 16;
const SIGNED_DATA: &[u8] = b"\x2a\x86\x48\x86\xf7\x0d\x01\x07\x02";
const TST_INFO: &[u8] = b"\x2a\x86\x48\x86\xf7\x0d\x01\x09\x10\x01\x04";
const CONTENT_TYPE: &[u8] = b"\x2a\x86\x48\x86\xf7\x0d\x01\x09\x03";
const MESSAGE_DIGEST: &[u8] = b"\x2a\x86\x48\x86\xf7\x0d\x01\x09\x04";
const SIGNING_CERTIFICATE: &[u8] = b"\x2a\x86\x48\x86\xf7\x0d\x01\x09\x10\x02\x0c";
const SIGNING_CERTIFICATE_V2: &[u8] = b"\x2a\x86\x48\x86\xf7\x0d\x01\x09\x10\x02\x2f";
/// Each has the hash of its entries, unless these name another one.
const NAMING_ATTRIBUTES: [(&[u8], &Algorithm); 2] =
    [(SIGNING_CERTIFICATE, &SHA1_FOR_LEGACY_USE_ONLY), (SIGNING_CERTIFICATE_V2, &SHA256)];

/// Why a stamp confirms nothing. The text continues "the time stamp".
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fault {
    Wrong(&'static str),
    /// It may be right, but this program or its roots cannot tell.
    Unchecked(&'static str),
}

pub type Result<T> = std::result::Result<T, Fault>;

const MALFORMED: Fault = Fault::Wrong("is malformed");
const UNKNOWN_ALGORITHM: Fault = Fault::Unchecked("uses an algorithm that wizefs does not know");
pub const NO_ROOT: Fault = Fault::Unchecked("has a certificate that leads to no trusted root");

fn expect(holds: bool, otherwise: &'static str) -> Result<()> {
    holds.then_some(()).ok_or(Fault::Wrong(otherwise))
}

/// A number for one request. Its first byte makes it positive, and keeps its encoding at eight bytes.
#[derive(Debug, Clone, Copy)]
pub struct Nonce([u8; 8]);

impl Nonce {
    pub fn new(mut random: [u8; 8]) -> Nonce {
        random[0] = random[0] & 0x3f | 0x40;
        Nonce(random)
    }
}

/// The `TimeStampReq` for the SHA-256 of `text`. It asks for the certificates.
pub fn request(text: &[u8], nonce: Nonce) -> Vec<u8> {
    let head = b"\x30\x43\x02\x01\x01\x30\x31\x30\x0d\x06\x09\x60\x86\x48\x01\x65\x03\x04\x02\x01\x05\x00\x04\x20";
    [head, digest(&SHA256, text).as_ref(), b"\x02\x08", &nonce.0, b"\x01\x01\xff"].concat()
}

/// Why an authority has refused a request, as far as its reply says (RFC 3161, 2.4.2). None unless it is a refusal.
pub fn refusal(reply: &[u8]) -> Option<String> {
    const FAILURES: [(usize, &str); 8] = [
        (0, "badAlg"),
        (2, "badRequest"),
        (5, "badDataFormat"),
        (14, "timeNotAvailable"),
        (15, "unacceptedPolicy"),
        (16, "unacceptedExtension"),
        (17, "addInfoNotAvailable"),
        (25, "systemFailure"),
    ];

    let fields = Element::parse(reply).and_then(|reply| reply.at(&[0])?.parts()).ok()?;
    let status = fields.first()?.small_number().ok().filter(|status| *status > 1)?;
    let mut reasons = vec![format!("status {status}")];
    for field in &fields[1..] {
        if field.tag == SEQUENCE {
            let text = String::from_utf8_lossy(field.at(&[0]).ok()?.body);
            reasons.push(format!("{:?}", &text[..text.floor_char_boundary(200)]));
        } else {
            let is_set = |bit: usize| field.body.get(1 + bit / 8).is_some_and(|byte| byte & (0x80 >> (bit % 8)) != 0);
            reasons.extend(FAILURES.iter().filter(|(bit, _)| is_set(*bit)).map(|(_, name)| (*name).to_owned()));
        }
    }
    Some(reasons.join(", "))
}

/// A reply that has a token. Nothing in it is checked yet.
pub struct Stamp<'a> {
    reply: Element<'a>,
    info: Element<'a>,
    /// The time of the authority.
    made: Timestamp,
    accuracy: SignedDuration,
    signer: Element<'a>,
    certificates: Vec<&'a [u8]>,
}

impl<'a> Stamp<'a> {
    /// Read a `TimeStampResp`.
    pub fn parse(reply: &'a [u8]) -> Result<Stamp<'a>> {
        expect(reply.len() <= MAX_REPLY, "has more than 16 KiB")?;
        let reply = Element::parse(reply)?.of(SEQUENCE)?;
        expect(matches!(reply.at(&[0, 0])?.of(INTEGER)?.body, [0 | 1]), "was refused by the authority")?;
        let signed = reply.at(&[1, 1, 0])?;
        let is_token = reply.at(&[1])?.id()? == SIGNED_DATA && signed.at(&[2])?.id()? == TST_INFO;
        expect(is_token, "is another kind of signed document")?;
        let info = Element::parse(signed.at(&[2, 1, 0])?.of(OCTETS)?.body)?;
        let fields = signed.parts()?;
        let [signer] = fields.last().ok_or(MALFORMED)?.of(SET)?.parts()?[..] else {
            return Err(Fault::Wrong("has not exactly one signer"));
        };
        let certificates = fields.iter().find(|field| field.tag == 0xa0).map(|all| all.parts()).transpose()?;
        let certificates: Vec<_> =
            certificates.into_iter().flatten().filter(|one| one.tag == SEQUENCE).map(|one| one.all).collect();
        expect(certificates.len() <= MAX_CERTIFICATES, "has more than 16 certificates")?;
        let made = info.at(&[4])?.time()?;
        expect(made >= Timestamp::UNIX_EPOCH, "has a time before 1970")?;
        Ok(Stamp { reply, info, made, accuracy: accuracy(info)?, signer, certificates })
    }

    /// The text existed by this time, if the stamp is right.
    pub(crate) fn time(&self) -> Timestamp {
        let latest = self.made.saturating_add(self.accuracy).unwrap_or(Timestamp::MAX);
        let whole = Timestamp::from_second(latest.as_second() + i64::from(latest.subsec_nanosecond() > 0));
        whole.unwrap_or(Timestamp::MAX)
    }

    /// The name on the certificate that the stamp calls its signer's.
    pub(crate) fn authority(&self) -> Option<String> {
        self.certificate().ok()?.title
    }

    pub fn has_nonce(&self, nonce: Nonce) -> bool {
        optional(self.info, INTEGER).is_ok_and(|found| found.is_some_and(|found| found.body == nonce.0))
    }

    /// Check that a trusted authority has stamped `text`. Returns its root.
    pub fn check<'r>(&self, text: &[u8], roots: &'r Roots) -> Result<&'r Root> {
        let imprint = self.info.at(&[2, 1])?.of(OCTETS)?.body;
        expect(digest(hash_named(self.info.at(&[2, 0])?)?, text).as_ref() == imprint, "is about something else")?;
        let signer = self.check_signer()?;
        self.check_profile(&signer)?;
        let root = path::root_of(&signer, &self.certificates, roots, self.made.as_second())?;
        match self.is_regular(&signer, root) {
            Ok(true) => Ok(root),
            Ok(false) | Err(_) => Err(Fault::Unchecked("is not laid out as RFC 3161 says")),
        }
    }

    /// Whether each field has its form, and all that name a hash or a certificate agree. Other verifiers insist on that.
    fn is_regular(&self, signer: &Certificate<'_>, root: &Root) -> Result<bool> {
        let hashes = self.reply.at(&[1, 1, 0, 1])?.parts()?.into_iter().map(hash_named).collect::<Result<Vec<_>>>()?;
        let mut is_regular = layout::REPLY.fits(self.reply)
            && layout::INFO.fits(self.info)
            && hashes.contains(&hash_named(self.signer.at(&[2])?)?)
            && signer.id == [self.signer.at(&[1, 0])?.all, self.signer.at(&[1, 1])?.all];

        let others = self.certificates.iter().copied().chain([root.der.as_slice()]).filter(|der| *der != signer.der);
        for (id, usual) in NAMING_ATTRIBUTES {
            let Some(value) = self.attribute(id)? else { continue };
            is_regular &= layout::NAMED_CERTIFICATES.fits(value);
            for (place, entry) in value.at(&[0])?.parts()?.into_iter().enumerate() {
                let named = Named::read(entry, usual)?;
                is_regular &= if place == 0 { named.is(signer.der) } else { others.clone().any(|der| named.is(der)) };
            }
        }
        Ok(is_regular)
    }

    fn check_signer(&self) -> Result<Certificate<'a>> {
        let hash = hash_named(self.signer.at(&[2])?)?;
        let stated = |id| self.attribute(id)?.map(|value| value.body).ok_or(MALFORMED);
        let is_signed =
            stated(CONTENT_TYPE)? == TST_INFO && stated(MESSAGE_DIGEST)? == digest(hash, self.info.all).as_ref();
        expect(is_signed, "was changed after it was signed")?;
        let certificate = self.certificate()?;
        // The signature covers the attributes with the tag of a set.
        let attributes = [&[SET], &self.signer.at(&[3])?.all[1..]].concat();
        let signature = self.signer.at(&[5])?.of(OCTETS)?.body;
        signature::verify(
            certificate.key,
            &Signed { text: &attributes, algorithm: self.signer.at(&[4])?, hash: Some(hash), signature },
        )?;
        expect(certificate.may_stamp()?, "has a certificate that is not for time stamps")?;
        Ok(certificate)
    }

    /// The rules of RFC 3161, 2.3 and 2.4.2. Ledgers may hold stamps that break them, so those do not make a proof invalid.
    fn check_profile(&self, signer: &Certificate<'_>) -> Result<()> {
        if self.info.at(&[0])?.of(INTEGER)?.body != [1] {
            return Err(Fault::Unchecked("does not have version 1"));
        }
        if !signer.has_one_purpose()? {
            return Err(Fault::Unchecked("has a certificate whose only, critical purpose is not time stamping"));
        }
        if let Some(named) = optional(self.info, 0xa0)?
            && !signer.names()?.contains(&Name::general(named.at(&[0])?)?)
        {
            return Err(Fault::Unchecked("names another authority than its certificate"));
        }

        let extensions = optional(self.info, 0xa1)?.map(Element::parts).transpose()?.unwrap_or_default();
        if extensions.iter().any(|one| one.at(&[1]).is_ok_and(|second| second.tag == BOOLEAN && second.body != [0])) {
            return Err(Fault::Unchecked("has a critical extension that wizefs does not know"));
        }
        Ok(())
    }

    /// The value of a signed attribute.
    fn attribute(&self, id: &[u8]) -> Result<Option<Element<'a>>> {
        let all = self.signer.at(&[3])?.of(0xa0)?.parts()?;
        match all.into_iter().filter(|one| one.id() == Ok(id)).collect::<Vec<_>>()[..] {
            [] => Ok(None),
            [attribute] if attribute.at(&[1])?.parts()?.len() == 1 => attribute.at(&[1, 0]).map(Some),
            _ => Err(MALFORMED),
        }
    }

    /// The certificate whose hash is signed. Another one with the same key could have another name.
    fn certificate(&self) -> Result<Certificate<'a>> {
        let mut names = Vec::new();
        for (id, usual) in NAMING_ATTRIBUTES {
            let Some(value) = self.attribute(id)? else { continue };
            names.push(Named::read(value.at(&[0, 0])?, usual)?);
        }
        expect(!names.is_empty(), "does not name the certificate of its signer")?;
        let is_named = |one: &&&[u8]| names.iter().all(|named| named.has_hash_of(one));
        let found = self.certificates.iter().find(is_named);
        Certificate::parse(found.ok_or(Fault::Wrong("lacks the certificate of its signer"))?)
    }
}

/// An entry of a signing-certificate attribute.
struct Named<'a> {
    hash: &'static Algorithm,
    sum: &'a [u8],
    issuer_and_serial: Option<Element<'a>>,
}

impl<'a> Named<'a> {
    fn read(entry: Element<'a>, usual: &'static Algorithm) -> Result<Named<'a>> {
        let (hash, place) = match entry.at(&[0])? {
            named if named.tag == SEQUENCE => (hash_named(named)?, 1),
            _ => (usual, 0),
        };
        let issuer_and_serial = entry.parts()?.get(place + 1).copied();
        Ok(Named { hash, sum: entry.at(&[place])?.of(OCTETS)?.body, issuer_and_serial })
    }

    fn has_hash_of(&self, certificate: &[u8]) -> bool {
        digest(self.hash, certificate).as_ref() == self.sum
    }

    fn is(&self, certificate: &[u8]) -> bool {
        let has_id = |id: Element<'_>| -> Result<bool> {
            Ok(Certificate::parse(certificate)?.id == [id.at(&[0, 0, 0])?.all, id.at(&[1])?.all])
        };
        self.has_hash_of(certificate) && self.issuer_and_serial.is_none_or(|id| has_id(id) == Ok(true))
    }
}

/// The optional field of a `TSTInfo` that has this tag.
fn optional(info: Element<'_>, tag: u8) -> Result<Option<Element<'_>>> {
    Ok(info.parts()?.into_iter().skip(5).find(|field| field.tag == tag))
}

fn accuracy(info: Element<'_>) -> Result<SignedDuration> {
    let Some(accuracy) = optional(info, SEQUENCE)? else { return Ok(SignedDuration::ZERO) };
    let add = |sum: SignedDuration, part: Element<'_>| {
        let unit = match part.tag {
            INTEGER => SignedDuration::from_secs,
            0x80 => SignedDuration::from_millis,
            0x81 => SignedDuration::from_micros,
            _ => return Err(MALFORMED),
        };
        Ok(sum + unit(part.small_number()?.into()))
    };
    accuracy.parts()?.into_iter().try_fold(SignedDuration::ZERO, add)
}
