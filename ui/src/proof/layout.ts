// The layout of a time stamp, field by field: RFC 3161, RFC 5652 and RFC 5035, as far as openssl reads them.
import {
  BITS,
  BOOLEAN,
  type Der,
  FIELD,
  INTEGER,
  OCTETS,
  OID,
  PLAIN_FIELD,
  SEQUENCE,
  SET,
  TIME,
  listOf,
} from './der.ts';

const NULL = 0x05;
const TEXT = 0x0c;

/** Without a tag, it takes any element. `holds` may throw `Refused`. */
type Layout = { tag?: number; isOptional?: boolean; holds: (element: Der) => boolean };

const isEncodedWell = ({ tag, body }: Der): boolean => {
  const [first = -1, second = -1] = body;
  const isPadded = body.length > 1 && (second < 128 ? first === 0 : first === 255);
  const beginsNumberWithZero = (byte: number, at: number): boolean => byte === 128 && (body[at - 1] ?? 0) < 128;
  if (tag === BOOLEAN) return body.length === 1;
  if (tag === INTEGER) return body.length > 0 && !isPadded;
  if (tag === BITS) return first >= 0 && first < 8;
  if (tag === OID) return (body.at(-1) ?? 128) < 128 && !body.some(beginsNumberWithZero);
  return tag !== NULL || body.length === 0;
};

const takes = (layout: Layout, { tag }: Der): boolean => (layout.tag ?? tag) === tag;
export const fits = (layout: Layout, element: Der): boolean => takes(layout, element) && layout.holds(element);

const ANY: Layout = { holds: isEncodedWell };
const value = (tag: number): Layout => ({ ...ANY, tag });
const optional = (layout: Layout): Layout => ({ ...layout, isOptional: true });
const list = (tag: number, each: Layout): Layout => ({
  tag,
  holds: (all) => listOf(all).every((it) => fits(each, it)),
});
const fields = (tag: number, ...layouts: Layout[]): Layout => ({
  tag,
  holds: (element) => {
    const parts = listOf(element);
    for (const layout of layouts) {
      const part = parts[0] && takes(layout, parts[0]) ? parts.shift() : undefined;
      if (part ? !layout.holds(part) : !layout.isOptional) return false;
    }
    return parts.length === 0;
  },
});
const sequence = (...layouts: Layout[]): Layout => fields(SEQUENCE, ...layouts);

const [ID, NUMBER] = [value(OID), value(INTEGER)];
const ALGORITHM = sequence(ID, optional(ANY));
const HASH = sequence(ID, optional(value(NULL)));
const ATTRIBUTE = sequence(ID, list(SET, ANY));
const EXTENSION = sequence(ID, optional(value(BOOLEAN)), value(OCTETS));
/** The types of text in a name. */
const WORDS: Layout = { holds: ({ tag }) => [TEXT, 0x12, 0x13, 0x14, 0x16, 0x1c, 0x1e, BITS].includes(tag) };
const NAME = list(SEQUENCE, list(SET, sequence(ID, WORDS)));
const DIRECTORY = fields(FIELD + 4, NAME);

const CERTIFIED = sequence(
  optional(fields(FIELD, NUMBER)),
  NUMBER,
  ALGORITHM,
  NAME,
  sequence(ANY, ANY),
  NAME,
  sequence(ALGORITHM, value(BITS)),
  optional(value(PLAIN_FIELD + 1)),
  optional(value(PLAIN_FIELD + 2)),
  optional(fields(FIELD + 3, list(SEQUENCE, EXTENSION))),
);

const SIGNER = sequence(
  NUMBER,
  sequence(NAME, NUMBER),
  HASH,
  list(FIELD, ATTRIBUTE),
  ALGORITHM,
  value(OCTETS),
  optional(list(FIELD + 1, ATTRIBUTE)),
);

const SIGNED_DATA = sequence(
  NUMBER,
  list(SET, HASH),
  sequence(ID, fields(FIELD, value(OCTETS))),
  list(FIELD, sequence(CERTIFIED, ALGORITHM, value(BITS))),
  optional(list(FIELD + 1, sequence(value(SEQUENCE), ALGORITHM, value(BITS)))),
  fields(SET, SIGNER),
);

export const REPLY = sequence(
  sequence(NUMBER, optional(list(SEQUENCE, value(TEXT))), optional(value(BITS))),
  sequence(ID, fields(FIELD, SIGNED_DATA)),
);

export const INFO = sequence(
  NUMBER,
  ID,
  sequence(HASH, value(OCTETS)),
  NUMBER,
  value(TIME),
  optional(sequence(optional(NUMBER), optional(value(PLAIN_FIELD)), optional(value(PLAIN_FIELD + 1)))),
  optional(value(BOOLEAN)),
  optional(NUMBER),
  optional(fields(FIELD, { holds: (name) => !takes(DIRECTORY, name) || DIRECTORY.holds(name) })),
  optional(list(FIELD + 1, EXTENSION)),
);

const ISSUER_AND_SERIAL = sequence(sequence(DIRECTORY), NUMBER);

/** The value of a signing-certificate attribute. */
export const NAMED_CERTIFICATES = sequence(
  list(SEQUENCE, sequence(optional(HASH), value(OCTETS), optional(ISSUER_AND_SERIAL))),
  optional(list(SEQUENCE, sequence(ID, optional(value(SEQUENCE))))),
);
