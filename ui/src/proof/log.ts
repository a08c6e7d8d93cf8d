// The log: where an entry stands, and the head that is signed (docs/FORMAT.md, sections 5 and 8).
import { type Reader, base64, decimal, hash, hex, need, same, text, unlessRefused } from './bytes.ts';
import { MOST_NOTE } from './text.ts';

export type Signature = { name: string; id: string; signature: Uint8Array };
/** `body` is the text that the signatures cover. A policy judges them. `index` is that of the proven entry, if there is one. */
export type Head = {
  origin: string;
  size: number;
  root: Uint8Array;
  body: string;
  signatures: Signature[];
  index?: number;
};
export type Entry = { bytes: Uint8Array; txid: string; head: Head & { index: number } };

export const node = (left: Uint8Array, right: Uint8Array): Uint8Array => hash(Uint8Array.of(1), left, right);

/** Whether the next bytes are the id of the chain with this origin. */
export const isChainOf = (reader: Reader, origin: string): boolean =>
  `wizefs.invalid/${hex(reader.take(32))}` === origin;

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

/** A line that cannot be read is nobody's signature. */
export const signatureOf = (line: string): Signature[] => {
  need(line.startsWith('\u2014 '), 'malformed');
  const [, name = '', ...encoded] = line.split(' ');
  const raw = unlessRefused(() => base64(encoded.join(' ')));
  return raw && raw.length >= 4 ? [{ name, id: hex(raw.subarray(0, 4)), signature: raw.subarray(4) }] : [];
};

export const hashOf = (line: string): Uint8Array => {
  const found = base64(line);
  need(found.length === 32, 'malformed');
  return found;
};

/** A checkpoint in a C2SP signed note. */
export const checkpoint = (note: string): Head => {
  const bytes = text.encode(note);
  need(bytes.length <= MOST_NOTE && bytes.every((byte) => byte >= 32 || byte === 10), 'malformed');
  const cut = note.lastIndexOf('\n\n');
  need(cut > 0 && note.endsWith('\n'), 'malformed');
  const body = note.slice(0, cut + 1);
  const [origin = '', size = '', root = ''] = body.split('\n');
  const signatures = note
    .slice(cut + 2, -1)
    .split('\n')
    .flatMap(signatureOf);
  return { origin, size: decimal(size), root: hashOf(root), body, signatures };
};

/** The lines before the first empty one, and the text after it. */
export const split = (proof: string): [string[], string] => {
  const cut = proof.indexOf('\n\n');
  need(cut > 0, 'malformed');
  return [proof.slice(0, cut).split('\n'), proof.slice(cut + 2)];
};

/** Later versions are proofs too, and are refused. */
export const isLogProof = (proof: string): boolean => proof.startsWith('c2sp.org/tlog-proof@');

/** A C2SP tlog-proof: the entry is in the log with this head. */
export const logProof = (proof: string): Entry => {
  const [[first, extra = '', place = '', ...path], note] = split(proof);
  need(first === 'c2sp.org/tlog-proof@v1', 'notProof');
  need(extra.startsWith('extra ') && place.startsWith('index '), 'malformed');
  const bytes = base64(extra.slice(6));
  const index = decimal(place.slice(6));
  const head = { ...checkpoint(note), index };
  const leaf = hash(Uint8Array.of(0), bytes);
  need(same(rootFromPath(index, head.size, leaf, path.map(hashOf)), head.root), 'notInLog');
  return { bytes, txid: hex(leaf), head };
};
