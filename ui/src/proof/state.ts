// A proof of the state: what was at a path after a block (docs/FORMAT.md, sections 6 and 8).
import { Reader, base64, decimal, hash, hex, join, need, same, text } from './bytes.ts';
import { type Entry, logProof, verifierKey } from './log.ts';

/** `txid` recorded what is there; null if nothing is, or only a directory. */
export type Standing = {
  block: number;
  bucket: string;
  path: string;
  isThere: boolean;
  txid: string | null;
  sha256: string | null;
  head: Entry['head'];
};

type Row = { row: Uint8Array; value: Uint8Array | null; leaf: [Uint8Array, Uint8Array] | null; siblings: Uint8Array[] };

const keyOf = (row: Uint8Array): Uint8Array => hash(text.encode('wizefs state v1\0'), row);

const bit = (key: Uint8Array, at: number): number => ((key[at >> 3] ?? 0) >> (7 - (at & 7))) & 1;

const rootOf = ({ leaf, siblings }: Row, key: Uint8Array): Uint8Array => {
  let root = leaf
    ? hash(text.encode('JMT::LeafNode'), leaf[0], leaf[1])
    : text.encode('SPARSE_MERKLE_PLACEHOLDER_HASH__');
  siblings.forEach((sibling, up) => {
    const isRight = bit(key, siblings.length - 1 - up) === 1;
    root = hash(text.encode('JMT::IntrnalNode'), ...(isRight ? [sibling, root] : [root, sibling]));
  });
  return root;
};

/** The value of this row in the state with this root; null if there is none. */
export const prove = (found: Row | undefined, row: Uint8Array, root: Uint8Array): Uint8Array | null => {
  need(found && same(found.row, row), 'badState');
  const key = keyOf(row);
  if (found.leaf && !found.value) {
    const [other] = found.leaf;
    need(!same(other, key), 'badState');
    need(
      found.siblings.every((_, at) => bit(other, at) === bit(key, at)),
      'badState',
    );
  }
  need(same(rootOf(found, key), root), 'badState');
  return found.value;
};

const rowOf = (line: string): Row => {
  const [word, row = '', kind, first = '', second = ''] = line.split(' ');
  need(word === 'row', 'malformed');
  const bytes = base64(row);
  const value = kind === 'value' ? base64(first) : null;
  need(value || kind === 'empty' || kind === 'other', 'malformed');
  const other = kind === 'other' ? ([base64(first), base64(second)] as [Uint8Array, Uint8Array]) : null;
  need(!other || other.every((part) => part.length === 32), 'malformed');
  return { row: bytes, value, leaf: value ? [keyOf(bytes), hash(value)] : other, siblings: [] };
};

const rowsOf = (lines: string[]): Row[] => {
  const rows: Row[] = [];
  for (const line of lines) {
    if (line.startsWith('row ')) rows.push(rowOf(line));
    else {
      const sibling = base64(line);
      need(sibling.length === 32 && rows.length > 0, 'malformed');
      rows.at(-1)?.siblings.push(sibling);
    }
  }
  return rows;
};

/** The state root before a block, which its coinbase repeats. */
const stateBefore = (entry: Entry, block: number): Uint8Array => {
  const reader = new Reader(entry.bytes);
  need(reader.u8() === 1 && `wizefs.invalid/${hex(reader.take(32))}` === entry.head.origin, 'otherLog');
  need(reader.u8() === 2 && reader.u64() === BigInt(block) + 1n, 'badState');
  reader.take(32);
  const root = reader.take(32);
  reader.take(28);
  reader.end();
  return root;
};

const isClosed = (value: Uint8Array): boolean => {
  const reader = new Reader(value);
  need(reader.u8() === 1, 'malformed');
  reader.bytes();
  reader.take(65);
  reader.option(() => reader.u32());
  const closed = reader.u8();
  reader.end();
  return closed === 1;
};

type Found = { txid: string; directory: Uint8Array | null; sha256: string | null };

const entryOf = (value: Uint8Array): Found => {
  const reader = new Reader(value);
  need(reader.u8() === 1, 'malformed');
  const txid = hex(reader.take(32));
  if (reader.u8() === 1) return { txid, directory: reader.take(32), sha256: null };
  const put = reader.option(() => hex(reader.take(32)));
  reader.u8();
  if (reader.u8() !== 0) return { txid: put ?? txid, directory: null, sha256: null };
  reader.u64();
  const hashes = reader.option(() => [reader.take(32), reader.take(32)] as const);
  return { txid: put ?? txid, directory: null, sha256: hashes && hex(hashes[1]) };
};

const componentsOf = (path: Uint8Array): Uint8Array[] => {
  const found: Uint8Array[] = [];
  let start = 0;
  path.forEach((byte, at) => {
    if (byte === 47) {
      found.push(path.subarray(start, at));
      start = at + 1;
    }
  });
  return [...found, path.subarray(start)];
};

export const isStateProof = (proof: string): boolean => proof.startsWith('wizefs.invalid/state-proof@v1\n');

export const idOf = (digits: string): Uint8Array => {
  need(/^[0-9a-f]{64}$/.test(digits), 'malformed');
  return Uint8Array.from(digits.match(/../g) ?? [], (pair) => Number.parseInt(pair, 16));
};

type Parts = { block: number; subject: string[]; rows: Row[]; root: Uint8Array; head: Entry['head'] };

/** What all proofs of the state have. `words` begin the lines that say what the proof is about. */
export const partsOf = (proof: string, words: string[], trusted: ReturnType<typeof verifierKey> | null): Parts => {
  need(isStateProof(proof), 'malformed');
  const cut = proof.indexOf('\n\n');
  const lines = proof.slice(0, cut).split('\n').slice(1);
  const [height = '', ...subject] = ['block', ...words].map((word) => {
    const line = lines.shift() ?? '';
    need(line.startsWith(`${word} `), 'malformed');
    return line.slice(word.length + 1);
  });
  const block = decimal(height);
  const coinbase = logProof(proof.slice(cut + 2), trusted);
  return { block, subject, rows: rowsOf(lines), root: stateBefore(coinbase, block), head: coinbase.head };
};

export const stateProof = (proof: string, trusted: ReturnType<typeof verifierKey> | null): Standing => {
  const {
    block,
    subject: [bucket = '', encoded = ''],
    rows,
    root,
    head,
  } = partsOf(proof, ['bucket', 'path'], trusted);
  const [id, path] = [idOf(bucket), base64(encoded)];
  const known = prove(rows.shift(), join(text.encode('b'), id), root);
  need(known, 'badState');
  const names = isClosed(known) ? [] : componentsOf(path);
  let [directory, found]: [Uint8Array, Found | null] = [id, null];
  for (const [at, name] of names.entries()) {
    const value = prove(rows.shift(), join(text.encode('e'), id, directory, name), root);
    const entry = value && entryOf(value);
    const isLast = at === names.length - 1;
    found = isLast ? entry : null;
    if (isLast || !entry?.directory) break;
    ({ directory } = entry as Found & { directory: Uint8Array });
  }
  need(rows.length === 0, 'badState');
  const standing = { txid: found?.txid ?? null, sha256: found?.sha256 ?? null, isThere: found !== null };
  return { block, bucket, path: new TextDecoder().decode(path), ...standing, head };
};
