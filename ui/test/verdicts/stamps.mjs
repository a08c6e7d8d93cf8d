// Certificates and RFC 3161 replies, also such as no authority makes. Their dates are fixed, and all signers have expired.
import { constants, createHash, generateKeyPairSync, sign } from 'node:crypto';
import { join } from './forged.mjs';

export const der = (tag, ...parts) => {
  const body = join(...parts);
  const { length } = body;
  return join(tag, length < 128 ? [length] : length < 256 ? [0x81, length] : [0x82, length >> 8, length & 255], body);
};
export const sequence = (...parts) => der(0x30, ...parts);
const integer = (value) => der(2, value);
export const oid = (digits) => der(6, Buffer.from(digits, 'hex'));
const pkcs = (digits) => oid(`2a864886f70d01${digits}`);
const digest = (hash, bytes) => createHash(hash).update(bytes).digest();
const NULL = der(5);
const TRUE = der(1, 0xff);
const TST_INFO = pkcs('09100104');

/** The identifiers of each hash, of RSA with it, and of ECDSA with it. */
const HASHES = {
  sha1: ['2b0e03021a', '0105', '2a8648ce3d0401'],
  sha256: ['608648016503040201', '010b', '2a8648ce3d040302'],
  sha384: ['608648016503040202', '010c', '2a8648ce3d040303'],
  sha512: ['608648016503040203', '010d', '2a8648ce3d040304'],
};
const hashNamed = (hash, isBare) => sequence(oid(HASHES[hash][0]), isBare ? [] : NULL);

/** The algorithm of a signature, and the function that makes one. With a `salt`, it is RSA-PSS. */
const signing = (key, hash, salt, isBare) => {
  const mask = sequence(pkcs('0108'), hashNamed(hash, isBare));
  const pss = salt && [
    pkcs('010a'),
    sequence(der(0xa0, hashNamed(hash, isBare)), der(0xa1, mask), der(0xa2, integer(salt))),
  ];
  const plain = key.asymmetricKeyType === 'rsa' ? [pkcs(HASHES[hash][1]), NULL] : [oid(HASHES[hash][2])];
  const options = salt ? { key, padding: constants.RSA_PKCS1_PSS_PADDING, saltLength: salt } : key;
  return [sequence(...(pss || plain)), (text) => sign(hash, text, options)];
};

export const extension = (id, value, isCritical) => sequence(oid(id), isCritical ? TRUE : [], der(4, value));
export const issuing = (...length) => extension('551d13', sequence(TRUE, ...length.map(integer)), true);
const purpose = (last) => extension('551d25', sequence(oid(`2b060105050703${last}`)), true);
export const FOR_STAMPS = purpose('08');
export const FOR_SERVERS = purpose('01');
export const SIGNS_DATA = extension('551d0f', der(3, 7, 0x80), true);
export const SIGNS_CERTIFICATES = extension('551d0f', der(3, 2, 0x04), true);
export const UNKNOWN_CRITICAL = extension('2a0304', NULL, true);
const HOST = extension('551d11', sequence(der(0x82, 'time.example')), false);

export const nameOf = (text, id = '550403') => sequence(der(0x31, sequence(oid(id), der(0x0c, text))));

/** `key` is a curve, or the bits of an RSA key. Without an `issuer`, the certificate signs itself. */
export const certificate = (common, issuer, extensions, options = {}) => {
  const { key = 'P-256', hash = 'sha256', salt, from = '200101000000Z', until = '250101000000Z' } = options;
  const { publicKey, privateKey } =
    typeof key === 'number'
      ? generateKeyPairSync('rsa', { modulusLength: key })
      : generateKeyPairSync('ec', { namedCurve: key });
  const name = nameOf(common, options.attribute);
  const [algorithm, signed] = signing(issuer?.privateKey ?? privateKey, hash, salt, options.isBare);
  const serial = integer(join(1, digest('sha256', name).subarray(0, 4)));
  const content = sequence(
    der(0xa0, integer(2)),
    serial,
    algorithm,
    issuer?.name ?? name,
    sequence(der(0x17, from), der(0x17, until)),
    name,
    publicKey.export({ type: 'spki', format: 'der' }),
    der(0xa3, sequence(...extensions)),
  );
  const bytes = sequence(content, algorithm, der(3, 0, signed(content)));
  const pem = `-----BEGIN CERTIFICATE-----\n${bytes.toString('base64').replace(/.{1,64}/g, '$&\n')}-----END CERTIFICATE-----\n`;
  return { name, serial, privateKey, issuer, bytes, pem };
};

export const ROOT = certificate('Test Root', null, [issuing(), SIGNS_CERTIFICATES]);
export const ISSUER = certificate('Test Issuer', ROOT, [issuing(0), SIGNS_CERTIFICATES]);
export const signerUnder = (issuer, options) =>
  certificate('Test Authority', issuer, [FOR_STAMPS, SIGNS_DATA, HOST], options);
export const SIGNER = signerUnder(ISSUER);

/** A certificate, and those above it up to its root. */
const chainOf = (one) => (one ? [one, ...chainOf(one.issuer)] : []);
const attribute = (id, value) => sequence(pkcs(id), der(0x31, value));
/** The signing-certificate attributes of RFC 2634 and RFC 5035. */
export const oldName = ({ bytes }) =>
  attribute('0910020c', sequence(sequence(sequence(der(4, digest('sha1', bytes))))));
export const newName = ({ bytes }) =>
  attribute('0910022f', sequence(sequence(sequence(der(4, digest('sha256', bytes))))));

/** The same with the issuer and the serial number of each certificate. */
export const fullNames = (...all) => {
  const idOf = ({ issuer, serial }) => sequence(sequence(der(0xa4, issuer.name)), serial);
  const entries = all.map((one) => sequence(der(4, digest('sha256', one.bytes)), idOf(one)));
  return attribute('0910022f', sequence(sequence(...entries)));
};

const same = (bytes) => bytes;

/** An hour after the forged transactions. */
export const STAMPED = '2023-11-14T23:13:20Z';

/**
 * The reply for some bytes. It carries the whole chain of its signer, with the root. The options make it odd.
 * `edits` change its parts, each before it is signed.
 */
export const stampOf = (stamped, options = {}) => {
  const { signer = SIGNER, time = STAMPED, hash = 'sha256', imprint = 'sha256', more = [], salt, status = 0 } = options;
  const { carried = chainOf(signer), names = [newName(signer)], type = TST_INFO, signers = 1 } = options;
  const { edits: { ofInfo = same, ofAttributes = same, ofReply = same } = {} } = options;
  const fields = sequence(
    integer(options.version ?? 1),
    oid('2a0304'),
    sequence(hashNamed(imprint), der(4, digest(imprint, stamped))),
    integer(1),
    der(0x18, time.replace(/[-:T]/g, '')),
    ...more,
  );
  const info = ofInfo(fields);
  const listed = [attribute('0903', type), attribute('0904', der(4, digest(hash, info))), ...names];
  const attributes = ofAttributes(der(0x31, ...listed.toSorted(Buffer.compare)));
  const [algorithm, signed] = signing(options.privateKey ?? signer.privateKey, hash, salt, options.isBare);
  const signerInfo = sequence(
    integer(1),
    sequence((signer.issuer ?? signer).name, signer.serial),
    hashNamed(hash),
    join(0xa0, attributes.subarray(1)),
    algorithm,
    der(4, signed(attributes)),
  );
  const signedData = sequence(
    integer(3),
    der(0x31, hashNamed(hash)),
    sequence(TST_INFO, der(0xa0, der(4, info))),
    der(0xa0, ...carried.map(({ bytes }) => bytes)),
    der(0x31, ...Array.from({ length: signers }, () => signerInfo)),
  );
  return ofReply(sequence(sequence(integer(status)), sequence(pkcs('0702'), der(0xa0, signedData))));
};
