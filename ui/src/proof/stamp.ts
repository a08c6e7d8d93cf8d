// An RFC 3161 time stamp: who has signed which time for some bytes (docs/FORMAT.md, "Confirmed times").
import { sha1 } from '@noble/hashes/legacy.js';
import { sha256 } from '@noble/hashes/sha2.js';
import { hex, join, need, same, unlessRefused } from './bytes.ts';
import {
  type Certificate,
  type NoPath,
  certificateOf,
  extensionsOf,
  hasOnePurpose,
  isForTimeStamps,
  namesOf,
  rootOf,
} from './certificate.ts';
import {
  type Der,
  FIELD,
  Fields,
  INTEGER,
  OCTETS,
  OID,
  PLAIN_FIELD,
  SEQUENCE,
  SET,
  TIME,
  listOf,
  only,
  sequence,
  small,
  timeOf,
  wellFormed,
} from './der.ts';
import { INFO, NAMED_CERTIFICATES, REPLY, fits } from './layout.ts';
import { generalName, titleOf } from './names.ts';
import { hashNamed, verifies } from './signature.ts';

const SIGNED_DATA = '2a864886f70d010702';
const TST_INFO = '2a864886f70d0109100104';
const CONTENT_TYPE = '2a864886f70d010903';
const MESSAGE_DIGEST = '2a864886f70d010904';
const SIGNING_CERTIFICATE = '2a864886f70d010910020c';
const SIGNING_CERTIFICATE_V2 = '2a864886f70d010910022f';
const MOST_BYTES = 16 << 10;
const MOST_CERTIFICATES = 16;

/** `info` is the TSTInfo, and `signer` the SignerInfo. */
type Token = { info: Uint8Array; hashes: Der; certificates: Der[]; signer: Der };

const tokenOf = (reply: Uint8Array): Token => {
  wellFormed(reply.length <= MOST_BYTES);
  const outer = sequence(reply);
  wellFormed(small(outer.enter().take(INTEGER)) <= 1);
  const token = outer.enter();
  wellFormed(token.oid() === SIGNED_DATA);
  const data = sequence(token.take(FIELD).body);
  data.take(INTEGER);
  const hashes = data.take(SET);
  const content = data.enter();
  wellFormed(content.oid() === TST_INFO);
  const info = only(content.take(FIELD).body, OCTETS).body;
  const certificates = listOf(data.take(FIELD)).filter(({ tag }) => tag === SEQUENCE);
  wellFormed(certificates.length <= MOST_CERTIFICATES);
  data.optional(FIELD + 1);
  const signer = only(data.take(SET).body, SEQUENCE);
  for (const fields of [outer, token, data, content]) fields.end();
  return { info, hashes, certificates, signer };
};

const microsOf = (accuracy: Der | null): number => {
  const fields = new Fields(accuracy?.body ?? new Uint8Array());
  const next = (tag: number): number => {
    const part = fields.optional(tag);
    return part ? small(part) : 0;
  };
  const micros = next(INTEGER) * 1e6 + next(PLAIN_FIELD) * 1e3 + next(PLAIN_FIELD + 1);
  fields.end();
  return micros;
};

/** `made` is the second of the stamp, and `latest` the last one that its accuracy allows. `authority` is the name that it states. */
type Info = { version: number; made: number; latest: number; authority: Der | null; isCritical: boolean };

/** Without the stamped bytes, it is only read. */
const infoOf = (info: Uint8Array, stamped: Uint8Array | null): Info => {
  const fields = sequence(info);
  const version = small(fields.take(INTEGER));
  fields.oid();
  const imprint = fields.enter();
  fields.take(INTEGER);
  const { seconds, micros } = timeOf(fields.take(TIME));
  wellFormed(seconds >= 0);
  const accuracy = microsOf(fields.optional(SEQUENCE));
  // The ordering and the nonce say nothing about the time.
  fields.flag();
  fields.optional(INTEGER);
  const authority = fields.optional(FIELD);
  const extensions = extensionsOf(fields.optional(FIELD + 1));
  fields.end();
  if (stamped) {
    need(same(hashNamed(imprint.take(SEQUENCE)).of(stamped), imprint.take(OCTETS).body), 'badTime');
  }
  const isCritical = [...extensions.values()].some((extension) => extension.isCritical);
  return { version, authority, isCritical, made: seconds, latest: seconds + Math.ceil((micros + accuracy) / 1e6) };
};

/** The one value of a signed attribute; null if the attribute is not there. */
const valueOf = (attributes: Der, id: string, tag: number): Der | null => {
  const all = listOf(attributes, SEQUENCE).map(({ body }) => new Fields(body));
  const [found, second] = all.filter((fields) => fields.oid() === id);
  wellFormed(!second);
  return found ? only(found.take(SET).body, tag) : null;
};

/** An entry of a signing-certificate attribute. */
type Named = { hasHashOf: (certificate: Uint8Array) => boolean; issuerAndSerial: Der | null };

/** The signing-certificate attributes that are there. `named` reads one of their entries. */
const namingIn = (attributes: Der): { value: Der; entries: Der[]; named: (entry: Der) => Named }[] =>
  [SIGNING_CERTIFICATE, SIGNING_CERTIFICATE_V2].flatMap((id) => {
    const value = valueOf(attributes, id, SEQUENCE);
    const named = (entry: Der): Named => {
      const fields = new Fields(entry.body);
      const algorithm = id === SIGNING_CERTIFICATE_V2 && fields.optional(SEQUENCE);
      const usual = id === SIGNING_CERTIFICATE ? sha1 : sha256;
      const [hash, digest] = [algorithm ? hashNamed(algorithm).of : usual, fields.take(OCTETS).body];
      return { hasHashOf: (bytes) => same(hash(bytes), digest), issuerAndSerial: fields.optional() };
    };
    return value ? [{ value, entries: listOf(new Fields(value.body).take(SEQUENCE)), named }] : [];
  });

/** The certificate whose hash is the first entry of each signing-certificate attribute. */
const signerAmong = (certificates: Der[], attributes: Der): Certificate => {
  const names = namingIn(attributes).map(({ entries: [first], named }) => {
    wellFormed(first);
    return named(first);
  });
  const found = certificates.find(({ all }) => names.every(({ hasHashOf }) => hasHashOf(all)));
  need(names.length > 0 && found, 'badTime');
  return certificateOf(found.all);
};

const isNamed = ({ hasHashOf, issuerAndSerial }: Named, { bytes, id }: Certificate): boolean => {
  if (!issuerAndSerial) return hasHashOf(bytes);
  const fields = new Fields(issuerAndSerial.body);
  return hasHashOf(bytes) && same(id, join(fields.enter().take().body, fields.take().all));
};

/** Whether each field has its form, and all that name a hash or a certificate agree. Other verifiers insist on that. */
const isRegular = (reply: Uint8Array, token: Token, signer: Certificate, all: Certificate[]): boolean => {
  const [, id, hash, attributes] = listOf(token.signer);
  wellFormed(id && hash && attributes);
  const others = all.filter(({ bytes }) => !same(bytes, signer.bytes));
  const namesRightly = ({ value, entries, named }: ReturnType<typeof namingIn>[number]): boolean =>
    fits(NAMED_CERTIFICATES, value) &&
    entries.every((entry, at) => (at === 0 ? [signer] : others).some((one) => isNamed(named(entry), one)));
  return (
    fits(REPLY, only(reply, SEQUENCE)) &&
    fits(INFO, only(token.info, SEQUENCE)) &&
    listOf(token.hashes).map(hashNamed).includes(hashNamed(hash)) &&
    same(id.body, signer.id) &&
    namingIn(attributes).every(namesRightly)
  );
};

/** The certificate that has signed the TSTInfo. */
const signerOf = async ({ info, certificates, signer }: Token): Promise<Certificate> => {
  const fields = new Fields(signer.body);
  fields.take(INTEGER);
  // The name of the certificate is not signed here, so its hash in the attributes counts instead.
  fields.take();
  const [named, attributes, algorithm] = [fields.take(SEQUENCE), fields.take(FIELD), fields.take(SEQUENCE)];
  const signature = fields.take(OCTETS).body;
  fields.optional(FIELD + 1);
  fields.end();
  const [type, digested] = [valueOf(attributes, CONTENT_TYPE, OID), valueOf(attributes, MESSAGE_DIGEST, OCTETS)];
  const certificate = signerAmong(certificates, attributes);
  need(type && hex(type.body) === TST_INFO && digested && isForTimeStamps(certificate), 'badTime');
  const digest = hashNamed(named);
  need(same(digest.of(info), digested.body), 'badTime');
  // The signature covers the attributes with the tag of a set.
  const text = join(Uint8Array.of(SET), attributes.all.subarray(1));
  need(await verifies(certificate.key, { text, algorithm, signature, digest }), 'badTime');
  return certificate;
};

/** The time that a stamp would confirm, if it is right. */
export const timeInStamp = (reply: Uint8Array): number => infoOf(tokenOf(reply).info, null).latest;

/** Why a stamp with a right signature confirms nothing. It is a key of the texts. */
export type Unfit = NoPath | 'version' | 'purpose' | 'name' | 'layout';

/** The rules of RFC 3161, 2.3 and 2.4.2. */
const breachOf = ({ version, authority, isCritical }: Info, signer: Certificate): Unfit | null => {
  if (version !== 1) return 'version';
  if (!hasOnePurpose(signer)) return 'purpose';
  const stated = authority && generalName(new Fields(authority.body).take());
  if (stated && !namesOf(signer).some(({ tag, text }) => tag === stated.tag && text === stated.text)) return 'name';
  return isCritical ? 'extension' : null;
};

/** The bytes existed by `time`, in seconds since 1970, if there is a root. */
export type Stamp = { time: number; by: string; root: Certificate | Unfit };

/** Throws `Refused` if the stamp is wrong, and `Lacking` if it cannot be checked. */
export const checkStamp = async (reply: Uint8Array, stamped: Uint8Array, roots: Certificate[]): Promise<Stamp> => {
  const token = tokenOf(reply);
  const info = infoOf(token.info, stamped);
  const signer = await signerOf(token);
  const others = token.certificates.flatMap(({ all }) => unlessRefused(() => certificateOf(all)) ?? []);
  const root = breachOf(info, signer) ?? (await rootOf(signer, others, roots, info.made));
  const stands = typeof root === 'string' || unlessRefused(() => isRegular(reply, token, signer, [...others, root]));
  return { time: info.latest, by: titleOf(signer.subject), root: stands ? root : 'layout' };
};
