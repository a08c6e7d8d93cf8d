//! Walks through DER. Each element keeps its original bytes, because signatures cover those.

use super::{Fault, MALFORMED, Result};
use der::asn1::AnyRef;
use der::{Decode, Reader, SliceReader};
use jiff::Timestamp;
use jiff::tz::Offset;

pub(super) const BOOLEAN: u8 = 0x01;
pub(super) const INTEGER: u8 = 0x02;
pub(super) const BITS: u8 = 0x03;
pub(super) const OCTETS: u8 = 0x04;
pub(super) const OBJECT_ID: u8 = 0x06;
pub(super) const GENERALIZED_TIME: u8 = 0x18;
pub(super) const SEQUENCE: u8 = 0x30;
pub(super) const SET: u8 = 0x31;

#[derive(Debug, Clone, Copy)]
pub(super) struct Element<'a> {
    pub(super) tag: u8,
    /// With tag and length.
    pub(super) all: &'a [u8],
    pub(super) body: &'a [u8],
}

impl From<der::Error> for Fault {
    fn from(_: der::Error) -> Fault {
        MALFORMED
    }
}

impl<'a> Element<'a> {
    /// Read exactly one element.
    pub(super) fn parse(all: &'a [u8]) -> Result<Element<'a>> {
        Ok(Element { tag: *all.first().ok_or(MALFORMED)?, all, body: AnyRef::from_der(all)?.value() })
    }

    /// This element, if it has this tag.
    pub(super) fn of(self, tag: u8) -> Result<Element<'a>> {
        if self.tag == tag { Ok(self) } else { Err(MALFORMED) }
    }

    /// The elements in this one, in their order.
    pub(super) fn parts(self) -> Result<Vec<Element<'a>>> {
        let mut reader = SliceReader::new(self.body)?;
        let mut parts = Vec::new();
        while !reader.is_finished() {
            parts.push(Element::parse(reader.tlv_bytes()?)?);
        }
        Ok(parts)
    }

    /// The element at these places, one for each level.
    pub(super) fn at(self, places: &[usize]) -> Result<Element<'a>> {
        places.iter().try_fold(self, |element, place| element.parts()?.get(*place).copied().ok_or(MALFORMED))
    }

    /// The object identifier with which this element begins.
    pub(super) fn id(self) -> Result<&'a [u8]> {
        Ok(self.at(&[0])?.of(OBJECT_ID)?.body)
    }

    /// The bytes of a bit string that has only whole bytes.
    pub(super) fn bits(self) -> Result<&'a [u8]> {
        self.of(BITS)?.body.strip_prefix(&[0]).ok_or(MALFORMED)
    }

    /// An integer below 2^31 that is not negative.
    pub(super) fn small_number(self) -> Result<u32> {
        match self.body {
            [0..0x80, rest @ ..] if rest.len() < 4 => {
                Ok(self.body.iter().fold(0, |sum, byte| sum << 8 | u32::from(*byte)))
            }
            _ => Err(MALFORMED),
        }
    }

    /// A `GeneralizedTime`. Crate `der` refuses its fraction of a second.
    pub(super) fn time(self) -> Result<Timestamp> {
        let text = str::from_utf8(self.of(GENERALIZED_TIME)?.body).ok().and_then(|text| text.strip_suffix('Z'));
        let (whole, fraction) = text.map(|text| text.split_once('.').unwrap_or((text, "0"))).ok_or(MALFORMED)?;
        let is_digits = |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
        if whole.len() != 14 || !is_digits(whole) || !is_digits(fraction) {
            return Err(MALFORMED);
        }
        let iso = format!("{}T{}.{}", &whole[..8], &whole[8..], &fraction[..fraction.len().min(9)]);
        let time = iso.parse().and_then(|civil| Offset::UTC.to_timestamp(civil));
        time.map_err(|_| MALFORMED)
    }
}
