//! The layout of a reply, field by field: RFC 3161, RFC 5652 and RFC 5035, as far as openssl reads them.

use super::asn1::{BITS, BOOLEAN, Element, GENERALIZED_TIME, INTEGER, OBJECT_ID, OCTETS, SEQUENCE, SET};
use Layout::{Any, Fields, List, OneOf, Optional, Value};

const NULL: u8 = 0x05;
const TEXT: u8 = 0x0c;

pub(super) enum Layout {
    Any,
    Value(u8),
    Fields(u8, &'static [Layout]),
    List(u8, &'static Layout),
    Optional(&'static Layout),
    /// The first one that takes the tag.
    OneOf(&'static [Layout]),
}

const ALGORITHM: Layout = Fields(SEQUENCE, &[Value(OBJECT_ID), Optional(&Any)]);
const HASH: Layout = Fields(SEQUENCE, &[Value(OBJECT_ID), Optional(&Value(NULL))]);
const ATTRIBUTE: Layout = Fields(SEQUENCE, &[Value(OBJECT_ID), List(SET, &Any)]);
const EXTENSION: Layout = Fields(SEQUENCE, &[Value(OBJECT_ID), Optional(&Value(BOOLEAN)), Value(OCTETS)]);
/// The types of text in a name.
const WORDS: Layout =
    OneOf(&[Value(TEXT), Value(0x12), Value(0x13), Value(0x14), Value(0x16), Value(0x1c), Value(0x1e), Value(BITS)]);
const NAME: Layout = List(SEQUENCE, &List(SET, &Fields(SEQUENCE, &[Value(OBJECT_ID), WORDS])));
const CERTIFIED: Layout = Fields(
    SEQUENCE,
    &[
        Optional(&Fields(0xa0, &[Value(INTEGER)])),
        Value(INTEGER),
        ALGORITHM,
        NAME,
        Fields(SEQUENCE, &[Any, Any]),
        NAME,
        Fields(SEQUENCE, &[ALGORITHM, Value(BITS)]),
        Optional(&Value(0x81)),
        Optional(&Value(0x82)),
        Optional(&Fields(0xa3, &[List(SEQUENCE, &EXTENSION)])),
    ],
);
const SIGNER: Layout = Fields(
    SEQUENCE,
    &[
        Value(INTEGER),
        Fields(SEQUENCE, &[NAME, Value(INTEGER)]),
        HASH,
        List(0xa0, &ATTRIBUTE),
        ALGORITHM,
        Value(OCTETS),
        Optional(&List(0xa1, &ATTRIBUTE)),
    ],
);
const SIGNED_DATA: Layout = Fields(
    SEQUENCE,
    &[
        Value(INTEGER),
        List(SET, &HASH),
        Fields(SEQUENCE, &[Value(OBJECT_ID), Fields(0xa0, &[Value(OCTETS)])]),
        List(0xa0, &Fields(SEQUENCE, &[CERTIFIED, ALGORITHM, Value(BITS)])),
        Optional(&List(0xa1, &Fields(SEQUENCE, &[Value(SEQUENCE), ALGORITHM, Value(BITS)]))),
        Fields(SET, &[SIGNER]),
    ],
);
pub(super) const REPLY: Layout = Fields(
    SEQUENCE,
    &[
        Fields(SEQUENCE, &[Value(INTEGER), Optional(&List(SEQUENCE, &Value(TEXT))), Optional(&Value(BITS))]),
        Fields(SEQUENCE, &[Value(OBJECT_ID), Fields(0xa0, &[SIGNED_DATA])]),
    ],
);
pub(super) const INFO: Layout = Fields(
    SEQUENCE,
    &[
        Value(INTEGER),
        Value(OBJECT_ID),
        Fields(SEQUENCE, &[HASH, Value(OCTETS)]),
        Value(INTEGER),
        Value(GENERALIZED_TIME),
        Optional(&Fields(SEQUENCE, &[Optional(&Value(INTEGER)), Optional(&Value(0x80)), Optional(&Value(0x81))])),
        Optional(&Value(BOOLEAN)),
        Optional(&Value(INTEGER)),
        Optional(&Fields(0xa0, &[OneOf(&[Fields(0xa4, &[NAME]), Any])])),
        Optional(&List(0xa1, &EXTENSION)),
    ],
);
const ISSUER_AND_SERIAL: Layout = Fields(SEQUENCE, &[Fields(SEQUENCE, &[Fields(0xa4, &[NAME])]), Value(INTEGER)]);
const POLICY: Layout = Fields(SEQUENCE, &[Value(OBJECT_ID), Optional(&Value(SEQUENCE))]);
/// The value of a signing-certificate attribute.
pub(super) const NAMED_CERTIFICATES: Layout = Fields(
    SEQUENCE,
    &[
        List(SEQUENCE, &Fields(SEQUENCE, &[Optional(&HASH), Value(OCTETS), Optional(&ISSUER_AND_SERIAL)])),
        Optional(&List(SEQUENCE, &POLICY)),
    ],
);

impl Layout {
    pub(super) fn fits(&self, element: Element<'_>) -> bool {
        self.takes(element.tag)
            && match self {
                Any | Value(_) => is_encoded_well(element),
                Fields(_, fields) => element.parts().is_ok_and(|parts| fit_in_order(fields, &parts)),
                List(_, each) => element.parts().is_ok_and(|parts| parts.into_iter().all(|part| each.fits(part))),
                Optional(layout) => layout.fits(element),
                OneOf(all) => all.iter().find(|one| one.takes(element.tag)).is_some_and(|one| one.fits(element)),
            }
    }

    fn takes(&self, given: u8) -> bool {
        match self {
            Any => true,
            Value(tag) | Fields(tag, _) | List(tag, _) => *tag == given,
            Optional(layout) => layout.takes(given),
            OneOf(all) => all.iter().any(|one| one.takes(given)),
        }
    }
}

fn fit_in_order(fields: &[Layout], parts: &[Element<'_>]) -> bool {
    let mut parts = parts.iter().peekable();
    let are_there = fields.iter().all(|field| match parts.next_if(|part| field.takes(part.tag)) {
        Some(part) => field.fits(*part),
        None => matches!(field, Optional(_)),
    });
    are_there && parts.next().is_none()
}

fn is_encoded_well(Element { tag, body, .. }: Element<'_>) -> bool {
    match tag {
        BOOLEAN => body.len() == 1,
        INTEGER => !matches!(body, [] | [0, 0..0x80, ..] | [0xff, 0x80..=0xff, ..]),
        BITS => matches!(body, [0..8, ..]),
        NULL => body.is_empty(),
        OBJECT_ID => {
            let mut numbers = body.split_inclusive(|byte| *byte < 0x80);
            matches!(body, [.., 0..0x80]) && numbers.all(|number| !number.starts_with(&[0x80]))
        }
        _ => true,
    }
}
