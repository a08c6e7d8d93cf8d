//! Reads an X.509 certificate (RFC 5280), and says what it may be used for.

use super::asn1::{BITS, BOOLEAN, Element, GENERALIZED_TIME, INTEGER, OCTETS, SEQUENCE};
use super::names::{self, Name};
use super::signature::Signed;
use super::{MALFORMED, Result};
use jiff::Timestamp;
use std::ops::RangeInclusive;

/// Begins the identifier of a standard extension. One more byte follows.
const STANDARD: &[u8] = b"\x55\x1d";
const KEY_USAGE: u8 = 15;
const ALTERNATIVE_NAMES: u8 = 17;
const BASIC_CONSTRAINTS: u8 = 19;
pub(super) const NAME_CONSTRAINTS: u8 = 30;
const PURPOSES: u8 = 37;
/// The extensions that may be critical. 31 is about revocation, and the last four about policies, of which any is accepted.
const UNDERSTOOD: [u8; 10] =
    [KEY_USAGE, ALTERNATIVE_NAMES, BASIC_CONSTRAINTS, NAME_CONSTRAINTS, PURPOSES, 31, 32, 33, 36, 54];
const TIME_STAMPING: &[u8] = b"\x2b\x06\x01\x05\x05\x07\x03\x08";
const ANY_PURPOSE: &[u8] = b"\x55\x1d\x25\x00";
/// Bits of a key usage: `digitalSignature` or `nonRepudiation`, and `keyCertSign`.
const SIGNS: u16 = 0xc000;
const KEY_CERT_SIGN: u16 = 0x0400;
const UTC_TIME: u8 = 0x17;

struct Extension<'a> {
    id: &'a [u8],
    is_critical: bool,
    value: &'a [u8],
}

pub(super) struct Certificate<'a> {
    pub(super) der: &'a [u8],
    pub(super) signed: Signed<'a>,
    /// The bytes of its issuer and of its serial number.
    pub(super) id: [&'a [u8]; 2],
    pub(super) issuer: Name,
    pub(super) subject: Name,
    /// What people call the subject.
    pub(super) title: Option<String>,
    /// In seconds since 1970.
    pub(super) validity: RangeInclusive<i64>,
    /// Its `SubjectPublicKeyInfo`.
    pub(super) key: Element<'a>,
    is_version_1: bool,
    extensions: Vec<Extension<'a>>,
}

fn second_of(time: Element<'_>) -> Result<i64> {
    let century: &[u8] = match time.tag {
        UTC_TIME if time.body.first() < Some(&b'5') => b"20",
        UTC_TIME => b"19",
        // This means that it never expires, and is later than any `Timestamp`.
        GENERALIZED_TIME if time.body.starts_with(b"99991231") => return Ok(Timestamp::MAX.as_second()),
        GENERALIZED_TIME => b"",
        _ => return Err(MALFORMED),
    };
    Ok(Element { tag: GENERALIZED_TIME, body: &[century, time.body].concat(), ..time }.time()?.as_second())
}

fn extensions_in(list: Element<'_>) -> Result<Vec<Extension<'_>>> {
    let mut found: Vec<Extension<'_>> = Vec::new();
    for one in list.parts()? {
        let id = one.id()?;
        let (is_critical, value) = match one.parts()?[..] {
            _ if found.iter().any(|earlier| earlier.id == id) => return Err(MALFORMED),
            [_, value] => (false, value),
            [_, flag, value] => (flag.of(BOOLEAN)?.body != [0], value),
            _ => return Err(MALFORMED),
        };
        found.push(Extension { id, is_critical, value: value.of(OCTETS)?.body });
    }
    Ok(found)
}

impl<'a> Certificate<'a> {
    pub(super) fn parse(der: &'a [u8]) -> Result<Certificate<'a>> {
        let [content, algorithm, signature] = Element::parse(der)?.of(SEQUENCE)?.parts()?[..] else {
            return Err(MALFORMED);
        };
        let fields = content.of(SEQUENCE)?.parts()?;
        let is_version_1 = fields.first().is_none_or(|first| first.tag != 0xa0);
        let [serial, named, issuer, validity, subject, key, ref optional @ ..] = fields[usize::from(!is_version_1)..]
        else {
            return Err(MALFORMED);
        };
        if named.all != algorithm.all {
            return Err(MALFORMED);
        }

        let extensions = match optional.iter().find(|field| field.tag == 0xa3) {
            Some(field) => extensions_in(field.at(&[0])?)?,
            None => Vec::new(),
        };
        Ok(Certificate {
            der,
            signed: Signed { text: content.all, algorithm, hash: None, signature: signature.bits()? },
            id: [issuer.all, serial.all],
            issuer: Name::directory(issuer)?,
            subject: Name::directory(subject)?,
            title: names::title(subject)?,
            validity: second_of(validity.at(&[0])?)?..=second_of(validity.at(&[1])?)?,
            key,
            is_version_1,
            extensions,
        })
    }

    fn find(&self, number: u8) -> Option<&Extension<'a>> {
        self.extensions.iter().find(|one| one.id.strip_prefix(STANDARD) == Some(&[number]))
    }

    /// The elements in an extension. There are none if it is absent.
    pub(super) fn list(&self, number: u8) -> Result<Vec<Element<'a>>> {
        match self.find(number) {
            Some(extension) => Element::parse(extension.value)?.of(SEQUENCE)?.parts(),
            None => Ok(Vec::new()),
        }
    }

    /// The subject, and its alternative names.
    pub(super) fn names(&self) -> Result<Vec<Name>> {
        let alternatives = self.list(ALTERNATIVE_NAMES)?.into_iter().map(Name::general);
        std::iter::once(Ok(self.subject.clone())).chain(alternatives).collect()
    }

    pub(super) fn has_unknown_critical_extension(&self) -> bool {
        let is_understood = |id: &[u8]| matches!(id.strip_prefix(STANDARD), Some([last]) if UNDERSTOOD.contains(last));
        self.extensions.iter().any(|one| one.is_critical && !is_understood(one.id))
    }

    fn key_usage(&self) -> Result<Option<u16>> {
        let Some(extension) = self.find(KEY_USAGE) else { return Ok(None) };
        let body = Element::parse(extension.value)?.of(BITS)?.body;
        Ok(Some(u16::from_be_bytes([1, 2].map(|at| body.get(at).copied().unwrap_or_default()))))
    }

    pub(super) fn may_stamp(&self) -> Result<bool> {
        Ok(self.list(PURPOSES)?.iter().any(|purpose| purpose.body == TIME_STAMPING))
    }

    /// RFC 3161, 2.3: it has one purpose, which is critical, and its key does nothing but sign.
    pub(super) fn has_one_purpose(&self) -> Result<bool> {
        let only_signs = self.key_usage()?.is_none_or(|bits| bits != 0 && bits & !SIGNS == 0);
        Ok(only_signs && self.list(PURPOSES)?.len() == 1 && self.find(PURPOSES).is_some_and(|one| one.is_critical))
    }

    /// Whether an issuer is limited to other purposes.
    pub(super) fn excludes_stamps(&self) -> Result<bool> {
        let purposes = self.list(PURPOSES)?;
        Ok(!purposes.is_empty() && !purposes.iter().any(|purpose| [TIME_STAMPING, ANY_PURPOSE].contains(&purpose.body)))
    }

    /// Whether it may issue a certificate, with so many other issuers below it.
    pub(super) fn may_issue(&self, below: usize, is_root: bool) -> Result<bool> {
        let usage = self.key_usage()?;
        if usage.is_some_and(|bits| bits & KEY_CERT_SIGN == 0) {
            return Ok(false);
        }
        // Old roots lack basic constraints.
        if self.find(BASIC_CONSTRAINTS).is_none() {
            return Ok(is_root && (usage.is_some() || (self.is_version_1 && self.issuer == self.subject)));
        }

        let is_true = |flag: Element<'_>| flag.tag == BOOLEAN && flag.body != [0];
        Ok(match self.list(BASIC_CONSTRAINTS)?[..] {
            [flag] => is_true(flag),
            [flag, length] => is_true(flag) && below <= length.of(INTEGER)?.small_number()? as usize,
            _ => false,
        })
    }
}

/// When a certificate in DER expires.
pub fn expiry(certificate: &[u8]) -> Result<Timestamp> {
    Timestamp::from_second(*Certificate::parse(certificate)?.validity.end()).map_err(|_| MALFORMED)
}
