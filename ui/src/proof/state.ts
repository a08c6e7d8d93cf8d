// A proof of the state: what was at a path after a block (docs/FORMAT.md, sections 6 and 8).
import { Reader, base64, decimal, fromHex, hash, hex, join, need, same, text } from './bytes.ts';
import { type Cause, type Content, causeOf, contentOf } from './content.ts';
import { type Entry, type Head, hashOf, isChainOf, logProof, split } from './log.ts';
import { bytesOf, pathOf } from './path.ts';

/** What is at a path. `txid` recorded the content, or last set or moved the folder. An implied folder has no mode. */
type Found = { txid: string } & ({ content: Content; cause: Cause } | { folder: Uint8Array; hasMode: boolean });

/** The entry of `head` is the coinbase. */
export type Standing = { block: number; bucket: string; path: string; entry: Found | null; head: Head };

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

/** The number of words in the line of each kind of row. */
const WORDS = new Map([
  ['empty', 3],
  ['value', 4],
  ['other', 5],
]);

const rowOf = (line: string): Row => {
  const words = line.split(' ');
  const [, row = '', kind = '', first = '', second = ''] = words;
  need(words.length === WORDS.get(kind), 'malformed');
  const bytes = base64(row);
  const value = kind === 'value' ? base64(first) : null;
  const other: Row['leaf'] = kind === 'other' ? [hashOf(first), hashOf(second)] : null;
  return { row: bytes, value, leaf: value ? [keyOf(bytes), hash(value)] : other, siblings: [] };
};

const rowsOf = (lines: string[]): Row[] => {
  const rows: Row[] = [];
  for (const line of lines) {
    if (line.startsWith('row ')) rows.push(rowOf(line));
    else {
      need(rows.length > 0, 'malformed');
      rows.at(-1)?.siblings.push(hashOf(line));
    }
  }
  return rows;
};

/** The state root before a block, which its coinbase repeats. */
const stateBefore = (entry: Entry, block: number): Uint8Array => {
  const reader = new Reader(entry.bytes);
  need(reader.u8() === 1 && isChainOf(reader, entry.head.origin), 'otherLog');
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
  need([1, 2, 3, 4].includes(reader.u8()), 'malformed');
  reader.take(64);
  reader.option(() => reader.u32());
  const closed = reader.u8();
  reader.end();
  need(closed <= 1, 'malformed');
  return closed === 1;
};

const nodeOf = (reader: Reader, txid: string): Found => {
  const tag = reader.u8();
  need(tag <= 1, 'malformed');
  if (tag === 1) return { txid, folder: reader.take(32), hasMode: reader.option(() => reader.u32()) !== null };
  const put = reader.option(() => hex(reader.take(32)));
  return { txid: put ?? txid, cause: causeOf(reader), content: contentOf(reader) };
};

const entryOf = (value: Uint8Array): Found => {
  const reader = new Reader(value);
  need(reader.u8() === 1, 'malformed');
  const found = nodeOf(reader, hex(reader.take(32)));
  reader.end();
  return found;
};

/** Later versions are proofs too, and are refused. */
export const isStateProof = (proof: string): boolean => proof.startsWith('wizefs.invalid/state-proof@');

type Parts = { block: number; subject: string[]; rows: Row[]; root: Uint8Array; head: Head };

/** What all proofs of the state have. `words` begin the lines that say what the proof is about. */
export const partsOf = (proof: string, words: string[]): Parts => {
  const [[first, ...lines], rest] = split(proof);
  need(first === 'wizefs.invalid/state-proof@v1', 'notProof');
  const [height = '', ...subject] = ['block', ...words].map((word) => {
    const line = lines.shift() ?? '';
    need(line.startsWith(`${word} `), 'malformed');
    return line.slice(word.length + 1);
  });
  const block = decimal(height);
  const coinbase = logProof(rest);
  return {
    block,
    subject,
    rows: rowsOf(lines),
    root: stateBefore(coinbase, block),
    head: coinbase.head,
  };
};

export const stateProof = (proof: string): Standing => {
  const { block, subject, rows, root, head } = partsOf(proof, ['bucket', 'path']);
  const [bucket = '', encoded = ''] = subject;
  const id = fromHex(bucket);
  const path = pathOf(base64(encoded));
  need(path !== '', 'malformed');
  const known = prove(rows.shift(), join(text.encode('b'), id), root);
  need(known, 'badState');
  let entry: Found | null = isClosed(known) ? null : { txid: bucket, folder: id, hasMode: false };
  for (const name of path.split('/')) {
    const folder: Uint8Array | null = entry && 'folder' in entry ? entry.folder : null;
    const value: Uint8Array | null =
      folder && prove(rows.shift(), join(text.encode('e'), id, folder, bytesOf(name)), root);
    entry = value && entryOf(value);
  }
  need(rows.length === 0, 'badState');
  return { block, bucket, path, entry, head };
};
