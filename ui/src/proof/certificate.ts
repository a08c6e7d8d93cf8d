// X.509 certificates, and the path from the signer of a time stamp to a root (RFC 5280).
import { Refused, hex, join, same, unlessRefused } from './bytes.ts';
import {
  BITS,
  type Der,
  FIELD,
  Fields,
  INTEGER,
  OCTETS,
  PLAIN_FIELD,
  SEQUENCE,
  listOf,
  only,
  sequence,
  small,
  timeOf,
  wellFormed,
  wholeBytes,
} from './der.ts';
import { type Name, areAllowed, directoryName, generalName } from './names.ts';
import { Lacking, type Signed, verifies } from './signature.ts';

type Extension = { isCritical: boolean; value: Uint8Array };

export type Certificate = {
  bytes: Uint8Array;
  signed: Signed;
  /** The bytes of its issuer and of its serial number. */
  id: Uint8Array;
  /** Its issuer and its subject, as they are compared. */
  issuer: string;
  name: Name;
  isVersion1: boolean;
  isBuiltIn?: boolean;
  subject: Der;
  /** The first and the last second in which it is valid. */
  from: number;
  until: number;
  key: Der;
  extensions: Map<string, Extension>;
};

const KEY_USAGE = '551d0f';
const OTHER_NAMES = '551d11';
const BASIC_CONSTRAINTS = '551d13';
const NAME_CONSTRAINTS = '551d1e';
const PURPOSES = '551d25';
/** What may be critical: these, the places of revocation lists, and policies, of which any is accepted. */
const UNDERSTOOD = /^551d(0f|11|13|1e|25|1f|20|21|24|36)$/;
const ANY_PURPOSE = '551d2500';
const TIME_STAMPING = '2b06010505070308';
/** Bits of a key usage: digitalSignature or nonRepudiation, and keyCertSign. */
const SIGNS_DATA = 0xc000;
const SIGNS_CERTIFICATES = 0x0400;
/** A stamp with many certificates of one name must not make the search long. */
const MAX_SIGNATURES = 64;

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
  const isVersion1 = !fields.optional(FIELD);
  const serial = fields.take(INTEGER);
  wellFormed(same(fields.take(SEQUENCE).all, algorithm.all));
  const [issuer, validity] = [fields.take(SEQUENCE), fields.enter()];
  const [from, until] = [timeOf(validity.take()).seconds, timeOf(validity.take()).seconds];
  const [subject, key] = [fields.take(SEQUENCE), fields.take(SEQUENCE)];
  fields.optional(PLAIN_FIELD + 1);
  fields.optional(PLAIN_FIELD + 2);
  const more = fields.optional(FIELD + 3);
  fields.end();
  const signed = { text: content.all, algorithm, signature: wholeBytes(signature) };
  return {
    bytes,
    signed,
    id: join(issuer.all, serial.all),
    issuer: directoryName(issuer).text,
    name: directoryName(subject),
    isVersion1,
    subject,
    from,
    until,
    key,
    extensions: extensionsOf(more && only(more.body, SEQUENCE)),
  };
};

/** The elements in an extension. There are none if it is absent. */
const listIn = ({ extensions }: Certificate, id: string): Der[] => {
  const found = extensions.get(id);
  return found ? listOf(only(found.value, SEQUENCE)) : [];
};

const purposesOf = (certificate: Certificate): string[] => listIn(certificate, PURPOSES).map(({ body }) => hex(body));

export const namesOf = (certificate: Certificate): Name[] => [
  certificate.name,
  ...listIn(certificate, OTHER_NAMES).map(generalName),
];

export const isForTimeStamps = (certificate: Certificate): boolean => purposesOf(certificate).includes(TIME_STAMPING);

const keyUsageOf = ({ extensions }: Certificate): number | null => {
  const usage = extensions.get(KEY_USAGE);
  if (!usage) return null;
  const [, high = 0, low = 0] = only(usage.value, BITS).body;
  return 256 * high + low;
};

/** RFC 3161, 2.3: it has one purpose, which is critical, and its key does nothing but sign. */
export const hasOnePurpose = (signer: Certificate): boolean => {
  const bits = keyUsageOf(signer) ?? SIGNS_DATA;
  return (
    bits > 0 &&
    !(bits & ~SIGNS_DATA) &&
    purposesOf(signer).length === 1 &&
    !!signer.extensions.get(PURPOSES)?.isCritical
  );
};

const isSelfIssued = ({ issuer, name }: Certificate): boolean => issuer === name.text;

/** `below` counts the other issuers below it. */
const mayIssue = (issuer: Certificate, below: number, root: Certificate): boolean => {
  // Public roots rely on this limit when they certify the issuers of other companies.
  const purposes = root.isBuiltIn ? purposesOf(issuer) : [];
  if (purposes.length > 0 && !purposes.includes(ANY_PURPOSE) && !isForTimeStamps(issuer)) return false;

  const usage = keyUsageOf(issuer);
  if (usage !== null && !(usage & SIGNS_CERTIFICATES)) return false;
  // Old roots lack basic constraints.
  const constraints = issuer.extensions.get(BASIC_CONSTRAINTS);
  if (!constraints) return issuer === root && (usage !== null || (issuer.isVersion1 && isSelfIssued(issuer)));

  const fields = sequence(constraints.value);
  const isIssuer = fields.flag();
  const length = fields.optional(INTEGER);
  return isIssuer && (!length || below <= small(length));
};

/** Why there is no path. It is a key of the texts. */
export type NoPath = 'root' | 'expired' | 'extension' | 'issuer' | 'constraints' | Lacking['why'];

/** Check a path whose signatures hold. It begins with the signer, and ends with the root. */
const validated = (path: Certificate[], root: Certificate, time: number): Certificate | NoPath => {
  for (const { from, until, extensions } of path) {
    if (time < from || time > until) return 'expired';
    if ([...extensions].some(([id, { isCritical }]) => isCritical && !UNDERSTOOD.test(id))) return 'extension';
  }

  const below = path.slice(0, 1);
  for (const issuer of path.slice(1)) {
    if (!mayIssue(issuer, below.length - 1, root)) return 'issuer';
    const constraints = listIn(issuer, NAME_CONSTRAINTS);
    const keepsThem = (one: Certificate, at: number): boolean =>
      areAllowed(one.subject, namesOf(one), at === 0, constraints);
    if (constraints.length > 0 && !below.every(keepsThem)) return 'constraints';
    // An issuer that only renews its own key does not count.
    if (!isSelfIssued(issuer)) below.push(issuer);
  }
  return root;
};

/** The root to which a path leads from the signer at this time. */
export const rootOf = async (
  signer: Certificate,
  others: Certificate[],
  roots: Certificate[],
  time: number,
): Promise<Certificate | NoPath> => {
  let why: NoPath = 'root';
  let signatures = 0;
  const hasIssued = (issuer: Certificate, { signed }: Certificate): Promise<boolean> =>
    verifies(issuer.key, signed).catch((error: unknown) => {
      if (error instanceof Lacking) ({ why } = error);
      else if (!(error instanceof Refused)) throw error;
      return false;
    });

  const extend = async (before: Certificate[], last: Certificate): Promise<Certificate | null> => {
    const path = [...before, last];
    if (roots.includes(last)) {
      const found = unlessRefused(() => validated(path, last, time)) ?? 'extension';
      if (typeof found !== 'string') return found;
      why = found;
      return null;
    }

    for (const issuer of [...roots, ...others]) {
      if (issuer.name.text !== last.issuer || path.some(({ bytes }) => same(bytes, issuer.bytes))) continue;
      signatures += 1;
      const root = signatures <= MAX_SIGNATURES && (await hasIssued(issuer, last)) && (await extend(path, issuer));
      if (root) return root;
    }
    return null;
  };
  return (await extend([], roots.find(({ bytes }) => same(bytes, signer.bytes)) ?? signer)) ?? why;
};
