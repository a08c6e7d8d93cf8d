// A log with the keys of the vectors in docs/FORMAT.md. It has entries that no node writes, or of which no node makes a proof.
import { ed25519 } from '@noble/curves/ed25519.js';
import { secp256k1 } from '@noble/curves/secp256k1.js';
import { blake3 } from '@noble/hashes/blake3.js';
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';

const lines = readFileSync(new URL('../../../ledger/testdata/vectors.txt', import.meta.url), 'utf8');
const vectors = new Map(lines.split('\n').map((line) => line.split(' ')));
export const vector = (name) => Buffer.from(vectors.get(name), 'hex');

/** A number is one byte. */
export const join = (...parts) =>
  Buffer.concat(parts.map((part) => Buffer.from(typeof part === 'number' ? [part] : part)));
export const sha256 = (...parts) =>
  createHash('sha256')
    .update(join(...parts))
    .digest();
const base64 = (...parts) => join(...parts).toString('base64');
export const uint = (width, value) => Buffer.from(value.toString(16).padStart(2 * width, '0'), 'hex').toReversed();
export const counted = (bytes) => join(uint(4, Buffer.from(bytes).length), bytes);

export const KEY = vector('log-key.vkey').toString();
const ORIGIN = KEY.split('+')[0];
const BUCKET = vector('create.txid');
const AUTHOR = vector('wallet.public');

/** A transaction with this body, signed by the wallet of the vectors. */
export const authored = (body, { version = 1, chain = vector('chain-id'), envelope = 0 } = {}) => {
  const unsigned = join(
    version,
    chain,
    envelope,
    AUTHOR,
    uint(8, 1),
    uint(8, 1_700_000_000_000_000),
    Buffer.alloc(16),
    body,
  );
  return join(unsigned, secp256k1.sign(join('wizefs tx v1\0', unsigned), vector('wallet.secret')));
};

/** A content and its attributes. The options make it odd. */
export const stateOf = (text, { kind = 0, size = text.length, first = text, mode = 0o644, evidence = 0 } = {}) => {
  const hashes = evidence === 2 ? join(0) : join(1, blake3(Buffer.from(first)), sha256(text));
  return join(kind, uint(8, size), hashes, uint(4, mode), Buffer.alloc(16), evidence);
};

export const linkTo = (target) => join(1, counted(target), uint(4, 0o777), Buffer.alloc(16), 0);

/** The body of a put. */
export const put = (state, { cause = 0, op = 1, path = 'a.txt' } = {}) =>
  join(3, BUCKET, uint(8, 1), cause, 0, 0, op, counted(path), state);

export const keyId = (name, type, key) => sha256(name, '\n', type, key).subarray(0, 4);
export const keyLine = (name, type, key) => `${name}+${keyId(name, type, key).toString('hex')}+${base64(type, key)}`;

/** The first entries of a tree that make its left half, and the others. */
const halvesOf = (entries) => {
  const half = 2 ** Math.floor(Math.log2(entries.length - 1));
  return [entries.slice(0, half), entries.slice(half)];
};

/** RFC 6962, section 2.1: the root, the path of an entry, and the proof that the tree continues its first entries. */
const rootOf = (entries) =>
  entries.length === 1 ? sha256(0, entries[0]) : sha256(1, ...halvesOf(entries).map(rootOf));

const pathOf = (entries, index) => {
  if (entries.length === 1) return [];
  const [left, right] = halvesOf(entries);
  return index < left.length
    ? [...pathOf(left, index), rootOf(right)]
    : [...pathOf(right, index - left.length), rootOf(left)];
};

const growthOf = (entries, size, isKnown = true) => {
  if (size === entries.length) return isKnown ? [] : [rootOf(entries)];
  const [left, right] = halvesOf(entries);
  if (size <= left.length) return [...growthOf(left, size, isKnown), rootOf(right)];
  return [...growthOf(right, size - left.length, false), rootOf(left)];
};

/** A log with these entries. `body` and `growth` are about its first ones. */
export const logOf = (entries) => {
  const body = (size) => `${ORIGIN}\n${size}\n${base64(rootOf(entries.slice(0, size)))}\n`;
  const [newest, seed] = [body(entries.length), vector('log-key.seed')];
  const signature = base64(keyId(ORIGIN, 1, ed25519.getPublicKey(seed)), ed25519.sign(Buffer.from(newest), seed));
  const proof = (index) => {
    const path = pathOf(entries, index).map((hash) => `${base64(hash)}\n`);
    return `c2sp.org/tlog-proof@v1\nextra ${base64(entries[index])}\nindex ${index}\n${path.join('')}\n${newest}\n\u2014 ${ORIGIN} ${signature}\n`;
  };
  return { body, growth: (size) => growthOf(entries, size), proof };
};

/** The proof of an entry, as the first of two. */
export const proofOf = (entry) => logOf([entry, 'another entry']).proof(0);

const bit = (key, at) => (key[at >> 3] >> (7 - (at & 7))) & 1;

/** The hash of some rows of the state. Each row gets the siblings on its way up. */
const subtree = (rows, depth) => {
  if (rows.length === 0) return Buffer.from('SPARSE_MERKLE_PLACEHOLDER_HASH__');
  if (rows.length === 1) return sha256('JMT::LeafNode', rows[0].key, sha256(rows[0].value));
  const halves = [0, 1].map((side) =>
    subtree(
      rows.filter(({ key }) => bit(key, depth) === side),
      depth + 1,
    ),
  );
  for (const { key, siblings } of rows) siblings.push(halves[1 - bit(key, depth)]);
  return sha256('JMT::IntrnalNode', ...halves);
};

/** The proof of a state in which a.txt has this content. */
export const stateProofOf = (state) => {
  const rows = [
    [join('b', BUCKET), join(1, counted('docs'), 1, AUTHOR, 0, 0)],
    [join('e', BUCKET, BUCKET, 'a.txt'), join(1, Buffer.alloc(32), 0, 0, 0, state)],
  ].map(([row, value]) => ({ row, value, key: sha256('wizefs state v1\0', row), siblings: [] }));
  const coinbase = join(1, vector('chain-id'), 2, uint(8, 2), Buffer.alloc(32), subtree(rows, 0), Buffer.alloc(28));
  const proven = rows.flatMap(({ row, value, siblings }) =>
    [`row ${base64(row)} value ${base64(value)}`].concat(siblings.map((one) => base64(one))),
  );
  const head = [
    'wizefs.invalid/state-proof@v1',
    'block 1',
    `bucket ${BUCKET.toString('hex')}`,
    `path ${base64('a.txt')}`,
  ];
  return `${[...head, ...proven].join('\n')}\n\n${proofOf(coinbase)}`;
};

export const seedOf = (name) => sha256(name);
export const witnessKey = (name) => keyLine(name, 4, ed25519.getPublicKey(seedOf(name)));
/** Another key for the log of this key. */
export const strangerFor = (key) => keyLine(key.split('+')[0], 1, ed25519.getPublicKey(seedOf('stranger')));
export const ML_DSA_KEY = readFileSync(
  new URL('../../../ledger/testdata/mldsa-witness.txt', import.meta.url),
  'utf8',
).split('\n')[0];

/** The line with which a witness signs a checkpoint. With `shift`, the signature is for another time. */
export const cosignature = (name, body, time, shift = 0) => {
  const signature = ed25519.sign(Buffer.from(`cosignature/v1\ntime ${time + shift}\n${body}`), seedOf(name));
  return `\u2014 ${name} ${base64(keyId(name, 4, ed25519.getPublicKey(seedOf(name))), uint(8, time).toReversed(), signature)}\n`;
};

/** The text with the signatures of these witnesses under its first checkpoint. */
export const cosigned = (text, names, shift = 0) =>
  text.replace(
    /(wizefs\.invalid\/\w{64}\n\d+\n\S+\n)\n\u2014 .*\n/,
    (note, body) => note + names.map((name) => cosignature(name, body, 7, shift)).join(''),
  );
