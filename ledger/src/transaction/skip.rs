//! `skip`: a statement that only uses up a sequence number. Its author puts it in the place of one that came too late.
//!
//! Programs match [`Body`] exhaustively, so it gets no further variant. In memory, a skip is the removal of the empty key, which
//! no other bytes decode to. In a transaction it has its own tag.

use std::io::{self, Read, Write};

use borsh::{BorshDeserialize, BorshSerialize};

use super::{Body, Pair};

/// The tag of the body, which has no fields.
pub(super) const TAG: u8 = 6;

impl Body {
    /// The statement that changes nothing.
    pub(crate) const SKIP: Body = Body::KeyValue(Pair { key: Vec::new(), left: 0, before: 0, value: None });

    /// Whether it states nothing, in place of a statement that came too late.
    pub fn is_skip(&self) -> bool {
        *self == Body::SKIP
    }
}

pub(super) fn write_body<W: Write>(body: &Body, writer: &mut W) -> io::Result<()> {
    if body.is_skip() { TAG.serialize(writer) } else { body.serialize(writer) }
}

pub(super) fn read_body<R: Read>(reader: &mut R) -> io::Result<Body> {
    match u8::deserialize_reader(reader)? {
        TAG => Ok(Body::SKIP),
        tag => borsh::de::EnumExt::deserialize_variant(reader, tag),
    }
}
