//! The names in certificates, and the constraints that an issuer puts on them (RFC 5280, 4.2.1.10).

use super::Result;
use super::asn1::{Element, SEQUENCE};
use encoding_rs::{UTF_16BE, WINDOWS_1252};

const COMMON_NAME: &[u8] = b"\x55\x04\x03";
const ORGANISATION: &[u8] = b"\x55\x04\x0a";
const UNIT: &[u8] = b"\x55\x04\x0b";
const MAIL_ADDRESS: &[u8] = b"\x2a\x86\x48\x86\xf7\x0d\x01\x09\x01";
const BMP_STRING: u8 = 0x1e;
/// The tags of a `GeneralName`.
const MAIL: u8 = 0x81;
const HOST: u8 = 0x82;
const DIRECTORY: u8 = 0xa4;
const URI: u8 = 0x86;
const ADDRESS: u8 = 0x87;
const PERMITTED: u8 = 0xa0;

/// The identifier and the text of one part of a distinguished name.
pub(super) type Attribute = (Vec<u8>, String);

/// A name, in the form in which it is compared.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Name {
    Directory(Vec<Vec<Attribute>>),
    /// The tag and the bytes of any other `GeneralName`.
    Other(u8, Vec<u8>),
}

fn attributes_in(set: Element<'_>) -> Result<Vec<Attribute>> {
    let mut found: Vec<Attribute> = Vec::new();
    for attribute in set.parts()? {
        let value = attribute.at(&[1])?;
        let text = match str::from_utf8(value.body) {
            _ if value.tag == BMP_STRING => UTF_16BE.decode_without_bom_handling(value.body).0,
            Ok(text) => text.into(),
            Err(_) => WINDOWS_1252.decode_without_bom_handling(value.body).0,
        };
        found.push((attribute.id()?.to_vec(), text.into_owned()));
    }
    Ok(found)
}

/// The last common name of a subject, or else its organisation or unit.
pub(super) fn title(subject: Element<'_>) -> Result<Option<String>> {
    let attributes = subject.parts()?.into_iter().map(attributes_in).collect::<Result<Vec<_>>>()?.concat();
    let last = |wanted: &[u8]| attributes.iter().rfind(|(id, _)| id == wanted);
    Ok([COMMON_NAME, ORGANISATION, UNIT].into_iter().find_map(last).map(|(_, text)| text.clone()))
}

fn is_host_name(text: &str) -> bool {
    let is_label =
        |label: &str| !label.is_empty() && label.chars().all(|c| c.is_ascii_alphanumeric() || "-_".contains(c));
    text.contains('.') && text.split('.').all(is_label)
}

impl Name {
    /// A distinguished name. Case, repeated spaces and the type of a string do not count.
    pub(super) fn directory(name: Element<'_>) -> Result<Name> {
        let mut sets = name.of(SEQUENCE)?.parts()?.into_iter().map(attributes_in).collect::<Result<Vec<_>>>()?;
        for (_, text) in sets.iter_mut().flatten() {
            *text = text.to_ascii_lowercase().split_ascii_whitespace().collect::<Vec<_>>().join(" ");
        }
        Ok(Name::Directory(sets))
    }

    pub(super) fn general(name: Element<'_>) -> Result<Name> {
        match name.tag {
            DIRECTORY => Name::directory(name.at(&[0])?),
            MAIL | HOST | URI => Ok(Name::Other(name.tag, name.body.to_ascii_lowercase())),
            tag => Ok(Name::Other(tag, name.body.to_vec())),
        }
    }

    fn tag(&self) -> u8 {
        match self {
            Name::Directory(_) => DIRECTORY,
            Name::Other(tag, _) => *tag,
        }
    }

    /// Whether it is in a subtree of its kind. None if names of that kind cannot be compared.
    fn is_within(&self, subtree: &Name) -> Option<bool> {
        let (name, base) = match (self, subtree) {
            (Name::Directory(name), Name::Directory(base)) => return Some(name.starts_with(base)),
            (Name::Other(_, name), Name::Other(_, base)) => (name, base),
            _ => return None,
        };
        let is_host = |host: &[u8]| host == base || (base.starts_with(b".") && host.ends_with(base));

        match self.tag() {
            HOST => Some(base.is_empty() || is_host(name) || name.ends_with(&[b".", &base[..]].concat())),
            MAIL => Some(name == base || is_host(name.rsplit(|byte| *byte == b'@').next()?)),
            URI => Some(is_host(name.split(|byte| b":/".contains(byte)).nth(3)?)),
            ADDRESS if base.len() != 2 * name.len() => Some(false),
            ADDRESS => Some((0..name.len()).all(|at| (name[at] ^ base[at]) & base[name.len() + at] == 0)),
            _ => None,
        }
    }
}

/// Whether the names of a certificate keep the name constraints of an issuer. The first name is its subject.
pub(super) fn are_allowed(mut names: Vec<Name>, is_signer: bool, constraints: &[Element<'_>]) -> Result<bool> {
    // A subject may contain a mail address, and its common name may stand for a host.
    let lacks_host = is_signer && names.iter().all(|name| name.tag() != HOST);
    if let Some(Name::Directory(subject)) = names.first().cloned() {
        for (id, text) in subject.concat() {
            if id == MAIL_ADDRESS {
                names.push(Name::Other(MAIL, text.into()));
            } else if id == COMMON_NAME && lacks_host && is_host_name(&text) {
                names.push(Name::Other(HOST, text.into()));
            }
        }
    }

    for list in constraints {
        let subtrees = list.parts()?.into_iter().map(|one| Name::general(one.at(&[0])?)).collect::<Result<Vec<_>>>()?;
        for name in &names {
            let of_kind = subtrees.iter().filter(|subtree| subtree.tag() == name.tag());
            let Some(within) = of_kind.map(|subtree| name.is_within(subtree)).collect::<Option<Vec<bool>>>() else {
                return Ok(false);
            };
            if !within.is_empty() && within.contains(&true) != (list.tag == PERMITTED) {
                return Ok(false);
            }
        }
    }
    Ok(true)
}
