// The log: where an entry stands, and who signed its head (docs/FORMAT.md, sections 5 and 8).
import { ed25519 } from '@noble/curves/ed25519.js';
import { base64, decimal, hash, hex, join, need, same, text } from './bytes.ts';

/** `keys` are the ids of keys that signed, when none of them was given to us. */
export type Head = { origin: string; size: number; root: Uint8Array; isTrusted: boolean; keys: string[] };
export type Entry = { bytes: Uint8Array; txid: string; index: number; head: Head };

const node = (left: Uint8Array, right: Uint8Array): Uint8Array => hash(Uint8Array.of(1), left, right);

/** RFC 9162, section 2.1.3.2. */
export const rootFromPath = (index: number, size: number, leaf: Uint8Array, path: Uint8Array[]): Uint8Array => {
  need(index < size, 'notInLog');
  let [first, last, root] = [BigInt(index), BigInt(size) - 1n, leaf];
  for (const sibling of path) {
    need(last !== 0n, 'notInLog');
    if (first % 2n === 1n || first === last) {
      root = node(sibling, root);
      while (first % 2n === 0n && first !== 0n) [first, last] = [first / 2n, last / 2n];
    } else {
      root = node(root, sibling);
    }
    [first, last] = [first / 2n, last / 2n];
  }
  need(last === 0n, 'notInLog');
  return root;
};

type Key = { origin: string; id: string; key: Uint8Array };

/** The verifier key of a log, as `wizefs status --json` shows it. */
export const verifierKey = (line: string): Key => {
  const [origin = '', id = '', ...rest] = line.trim().split('+');
  need(rest.length > 0, 'badKey');
  const key = base64(rest.join('+'));
  need(key.length === 33 && key[0] === 1, 'badKey');
  const expected = hash(text.encode(origin), Uint8Array.of(10), key).subarray(0, 4);
  need(hex(expected) === id, 'badKey');
  return { origin, id, key: key.subarray(1) };
};

/** The head of a log. With a key, its signature must be there and hold. */
export const checkpoint = (note: string, trusted: Key | null): Head => {
  const cut = note.lastIndexOf('\n\n');
  need(cut > 0 && note.endsWith('\n'), 'malformed');
  const body = note.slice(0, cut + 1);
  const [origin = '', size = '', root = ''] = body.split('\n');
  need(!trusted || trusted.origin === origin, 'otherLog');
  const keys: string[] = [];
  let isTrusted = false;
  for (const line of note.slice(cut + 2, -1).split('\n')) {
    const [dash, who, blob = ''] = line.split(' ');
    need(dash === '\u2014' && who && blob, 'malformed');
    const raw = base64(blob);
    const id = hex(raw.subarray(0, 4));
    keys.push(id);
    if (trusted && who === origin && id === trusted.id) {
      need(ed25519.verify(raw.subarray(4), text.encode(body), trusted.key), 'badLogSignature');
      isTrusted = true;
    }
  }
  need(!trusted || isTrusted, 'badLogSignature');
  const head = { origin, size: decimal(size), root: base64(root), isTrusted, keys };
  need(head.root.length === 32, 'malformed');
  return head;
};

/** A C2SP tlog-proof: the entry is in the log with this head. */
export const logProof = (proof: string, trusted: Key | null): Entry => {
  const cut = proof.indexOf('\n\n');
  const [first, extra = '', place = '', ...path] = proof.slice(0, cut).split('\n');
  need(first === 'c2sp.org/tlog-proof@v1', 'notProof');
  need(extra.startsWith('extra ') && place.startsWith('index '), 'malformed');
  const bytes = base64(extra.slice(6));
  const index = decimal(place.slice(6));
  const head = checkpoint(proof.slice(cut + 2), trusted);
  const leaf = hash(Uint8Array.of(0), bytes);
  const siblings = path.map(base64);
  need(
    siblings.every((sibling) => sibling.length === 32),
    'malformed',
  );
  need(same(rootFromPath(index, head.size, leaf, siblings), head.root), 'notInLog');
  return { bytes: join(bytes), txid: hex(leaf), index, head };
};
