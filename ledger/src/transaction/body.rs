//! The bytes of a [`Body`]: a tag, and the fields. They are not derived, because each kind of [`Action`] has its own tag.

use std::io::{self, Read, Write};

use borsh::de::EnumExt;
use borsh::{BorshDeserialize, BorshSerialize};

use super::Body;
use super::action::Action;

const CREATE_BUCKET: u8 = 1;
const DELETE_BUCKET: u8 = 2;
const FILE: u8 = 3;
const HAND: u8 = 4;
const COPIES: u8 = 5;
const SKIP: u8 = 6;
const UNDELETE_BUCKET: u8 = 8;
const NODES: u8 = 16;
const TOKEN: u8 = 18;
const KEY_VALUE: u8 = 21;
const ROTATE: u8 = 23;

impl Body {
    /// The tags that the stub of an erased transaction keeps: body, and file operation or 0.
    pub fn kind(&self) -> [u8; 2] {
        match self {
            Body::CreateBucket { .. } => [CREATE_BUCKET, 0],
            Body::DeleteBucket { .. } => [DELETE_BUCKET, 0],
            Body::UndeleteBucket { .. } => [UNDELETE_BUCKET, 0],
            Body::File(file) => [FILE, file.op.tag()],
            Body::Hand { .. } => [HAND, 0],
            Body::Copies { .. } => [COPIES, 0],
            Body::Skip => [SKIP, 0],
            Body::Nodes(_) => [NODES, 0],
            Body::Token(_) => [TOKEN, 0],
            Body::KeyValue(_) => [KEY_VALUE, 0],
            Body::Rotate(_) => [ROTATE, 0],
            Body::Action(action) => [action.tag(), 0],
        }
    }
}

impl BorshSerialize for Body {
    fn serialize<W: Write>(&self, writer: &mut W) -> io::Result<()> {
        match self {
            Body::CreateBucket { name, kind } => (CREATE_BUCKET, name, kind).serialize(writer),
            Body::DeleteBucket { bucket } => (DELETE_BUCKET, bucket).serialize(writer),
            Body::UndeleteBucket { bucket, name } => (UNDELETE_BUCKET, bucket, name).serialize(writer),
            Body::File(file) => (FILE, file).serialize(writer),
            Body::Hand { bucket, owner } => (HAND, bucket, owner).serialize(writer),
            Body::Copies { bucket, copies } => (COPIES, bucket, copies).serialize(writer),
            Body::Skip => SKIP.serialize(writer),
            Body::Nodes(nodes) => (NODES, nodes).serialize(writer),
            Body::Token(op) => (TOKEN, op).serialize(writer),
            Body::KeyValue(pair) => (KEY_VALUE, pair).serialize(writer),
            Body::Rotate(handover) => (ROTATE, handover).serialize(writer),
            Body::Action(action) => action.serialize(writer),
        }
    }
}

impl BorshDeserialize for Body {
    fn deserialize_reader<R: Read>(reader: &mut R) -> io::Result<Body> {
        Ok(match field(reader)? {
            CREATE_BUCKET => Body::CreateBucket { name: field(reader)?, kind: field(reader)? },
            DELETE_BUCKET => Body::DeleteBucket { bucket: field(reader)? },
            UNDELETE_BUCKET => Body::UndeleteBucket { bucket: field(reader)?, name: field(reader)? },
            FILE => Body::File(field(reader)?),
            HAND => Body::Hand { bucket: field(reader)?, owner: field(reader)? },
            COPIES => Body::Copies { bucket: field(reader)?, copies: field(reader)? },
            SKIP => Body::Skip,
            NODES => Body::Nodes(field(reader)?),
            TOKEN => Body::Token(field(reader)?),
            KEY_VALUE => Body::KeyValue(field(reader)?),
            ROTATE => Body::Rotate(field(reader)?),
            // This refuses the unknown tags too.
            tag => Body::Action(Action::deserialize_variant(reader, tag)?),
        })
    }
}

fn field<T: BorshDeserialize>(reader: &mut impl Read) -> io::Result<T> {
    T::deserialize_reader(reader)
}
