// X.509 certificates, and the path from the signer of a time stamp to a root (RFC 5280).
import { Refused, hex, same } from './bytes.ts';
import {
  BITS,
  type Der,
  FIELD,
  Fields,
  INTEGER,
  OCTETS,
  OID,
  PLAIN_FIELD,
  SEQUENCE,
  SET,
  listOf,
  only,
  sequence,
  small,
  timeOf,
  wellFormed,
  wholeBytes,
} from './der.ts';
import { Lacking, type Signed, verifies } from './signature.ts';

type Extension = { isCritical: boolean; value: Uint8Array };

export type Certificate = {
  signed: Signed;
  issuer: Der;
  subject: Der;
  /** The first and the last second in which it is valid. */
  from: number;
  until: number;
  key: Der;
  extensions: Map<string, Extension>;
};

const COMMON_NAME = '550403';
const KEY_USAGE = '551d0f';
const OTHER_NAMES = '551d11';
const BASIC_CONSTRAINTS = '551d13';
const NAME_CONSTRAINTS = '551d1e';
const PURPOSES = '551d25';
const UNDERSTOOD = new Set([KEY_USAGE, OTHER_NAMES, BASIC_CONSTRAINTS, PURPOSES]);
const TIME_STAMPING = '2b06010505070308';
/** Bits in the first byte of a key usage: digitalSignature or nonRepudiation, and keyCertSign. */
const SIGNS_DATA = 0xc0;
const SIGNS_CERTIFICATES = 0x04;
const BMP_STRING = 0x1e;
/** The most certificates between a signer and its root. */
const MOST_BETWEEN = 6;

export const extensionsOf = (list: Der | null): Map<string, Extension> => {
  const found = new Map<string, Extension>();
  for (const { body } of list ? listOf(list, SEQUENCE) : []) {
    const fields = new Fields(body);
    const id = fields.oid();
    wellFormed(!found.has(id));
    found.set(id, { isCritical: fields.flag(), value: fields.take(OCTETS).body });
    fields.end();
  }
  return found;
};

export const certificateOf = (bytes: Uint8Array): Certificate => {
  const outer = sequence(bytes);
  const [content, algorithm, signature] = [outer.take(SEQUENCE), outer.take(SEQUENCE), outer.take(BITS)];
  outer.end();
  const fields = new Fields(content.body);
  fields.optional(FIELD);
  fields.take(INTEGER);
  wellFormed(same(fields.take(SEQUENCE).all, algorithm.all));
  const [issuer, validity] = [fields.take(SEQUENCE), fields.enter()];
  const [from, until] = [timeOf(validity.take()).seconds, timeOf(validity.take()).seconds];
  const [subject, key] = [fields.take(SEQUENCE), fields.take(SEQUENCE)];
  fields.optional(PLAIN_FIELD + 1);
  fields.optional(PLAIN_FIELD + 2);
  const more = fields.optional(FIELD + 3);
  fields.end();
  const signed = { text: content.all, algorithm, signature: wholeBytes(signature) };
  return { signed, issuer, subject, from, until, key, extensions: extensionsOf(more && only(more.body, SEQUENCE)) };
};

/** The last common name of the subject. It is empty if there is none. */
export const commonName = ({ subject }: Certificate): string => {
  for (const { body } of listOf(subject, SET)
    .flatMap((part) => listOf(part, SEQUENCE))
    .toReversed()) {
    const fields = new Fields(body);
    if (fields.oid() !== COMMON_NAME) continue;
    const name = fields.take();
    return new TextDecoder(name.tag === BMP_STRING ? 'utf-16be' : 'utf-8').decode(name.body);
  }
  return '';
};

/** Whether its extended key usage includes time stamps. Null if it has none. */
export const isForTimeStamps = ({ extensions }: Certificate): boolean | null => {
  const purposes = extensions.get(PURPOSES);
  return purposes ? listOf(only(purposes.value, SEQUENCE), OID).some(({ body }) => hex(body) === TIME_STAMPING) : null;
};

const mayBeUsed = ({ extensions }: Certificate, bits: number): boolean => {
  const usage = extensions.get(KEY_USAGE);
  return !usage || ((only(usage.value, BITS).body[1] ?? 0) & bits) !== 0;
};

/** How many issuers may be below it. It is -1 if the certificate is no issuer. */
const mostBelow = ({ extensions }: Certificate): number => {
  const constraints = extensions.get(BASIC_CONSTRAINTS);
  const fields = constraints && sequence(constraints.value);
  if (!fields?.flag()) return -1;
  const length = fields.optional(INTEGER);
  fields.end();
  return length ? small(length) : Infinity;
};

/** Name constraints are not evaluated, so a certificate that has them leads nowhere. */
const isUsable = ({ from, until, extensions }: Certificate, time: number): boolean =>
  from <= time &&
  time <= until &&
  [...extensions].every(([id, { isCritical }]) => id !== NAME_CONSTRAINTS && (!isCritical || UNDERSTOOD.has(id)));

const maySign = (signer: Certificate, time: number): boolean =>
  isUsable(signer, time) && mostBelow(signer) < 0 && mayBeUsed(signer, SIGNS_DATA);

const mayIssue = (issuer: Certificate, below: number, time: number): boolean =>
  isUsable(issuer, time) &&
  below <= mostBelow(issuer) &&
  mayBeUsed(issuer, SIGNS_CERTIFICATES) &&
  isForTimeStamps(issuer) !== false;

/** What cannot be read or checked is no step of a path. */
const holds = async (check: () => boolean | Promise<boolean>): Promise<boolean> => {
  try {
    return await check();
  } catch (error) {
    if (error instanceof Refused || error instanceof Lacking) return false;
    throw error;
  }
};

const hasIssuedOne = async (issuer: Certificate, certificates: Certificate[]): Promise<boolean> => {
  for (const { issuer: name, signed } of certificates) {
    if (same(name.all, issuer.subject.all) && (await holds(() => verifies(issuer.key, signed)))) return true;
  }
  return false;
};

/**
 * The root to which a path leads from the signer at this time, if any. Of a root, only its name and its key count.
 * The search goes up level by level and takes each certificate once, so a hostile stamp cannot make it long.
 */
export const rootOf = async (
  signer: Certificate,
  others: Certificate[],
  roots: Certificate[],
  time: number,
): Promise<Certificate | null> => {
  const unused = new Set(others);
  let level = (await holds(() => maySign(signer, time))) ? [signer] : [];
  for (let below = 0; below <= MOST_BETWEEN && level.length > 0; below += 1) {
    for (const root of roots) {
      if (!root.extensions.has(NAME_CONSTRAINTS) && (await hasIssuedOne(root, level))) return root;
    }
    const above: Certificate[] = [];
    for (const issuer of unused) {
      if ((await holds(() => mayIssue(issuer, below, time))) && (await hasIssuedOne(issuer, level))) above.push(issuer);
    }
    for (const issuer of above) unused.delete(issuer);
    level = above;
  }
  return null;
};
