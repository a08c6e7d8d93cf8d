// What a transaction says about a file, and its author's signature (docs/FORMAT.md, section 2).
import { secp256k1 } from '@noble/curves/secp256k1.js';
import { Reader, Refused, address, hex, join, need, text } from './bytes.ts';
import { type Cause, type Content, causeOf, contentOf, skipMode } from './content.ts';
import { type Entry, isChainOf } from './log.ts';
import { isBelow, pathOf } from './path.ts';

const OPS = ['put', 'remove', 'rename', 'exchange', 'mkdir', 'rmdir', 'accept'] as const;
export type Op = (typeof OPS)[number];

export type Change = {
  op: Op;
  cause: Cause;
  bucket: string;
  number: number;
  prior: string | null;
  source: string | null;
  /** Where the change ends. `from` is the other path of a rename or exchange. */
  path: string;
  from: string | null;
  content: Content | null;
};

export type Recorded = Change & { txid: string; index: number; author: string; time: Date };

export const signatureHolds = (bytes: Uint8Array, author: Uint8Array): boolean => {
  const message = join(text.encode('wizefs tx v1\0'), bytes.subarray(0, -64));
  try {
    return secp256k1.verify(bytes.subarray(-64), message, join(Uint8Array.of(4), author), { lowS: true });
  } catch {
    // The key is not a point, or the signature not two numbers.
    return false;
  }
};

export const changeOf = (reader: Reader): Change => {
  const bucket = hex(reader.take(32));
  const number = Number(reader.u64());
  const cause = causeOf(reader);
  const prior = reader.option(() => hex(reader.take(32)));
  const source = reader.option(() => hex(reader.take(32)));
  const op = OPS[reader.u8() - 1];
  need(op, 'malformed');
  const from = op === 'rename' || op === 'exchange' ? pathOf(reader.bytes()) : null;
  const path = pathOf(reader.bytes());
  need(path !== '' || op === 'mkdir', 'malformed');
  need(from === null ? !source : from !== '' && !isBelow(from, path) && !isBelow(path, from), 'malformed');
  const content = op === 'put' || op === 'accept' ? contentOf(reader) : null;
  if (op === 'mkdir') skipMode(reader);
  return { op, cause, bucket, number, prior, source, path, from, content };
};

const read = ({ bytes, txid, head }: Entry): Recorded => {
  const reader = new Reader(bytes);
  need(reader.u8() === 1, 'malformed');
  need(isChainOf(reader, head.origin), 'otherLog');
  need(reader.u8() === 0, 'malformed');
  const author = reader.take(64);
  reader.u64();
  const time = reader.time();
  reader.take(16);
  need(reader.u8() === 3, 'malformed');
  const change = changeOf(reader);
  reader.take(64);
  reader.end();
  need(signatureHolds(bytes, author), 'badAuthor');
  return { txid, index: head.index, author: address(author), time, ...change };
};

/** A transaction about a file in this log, signed by its author. Null if the entry is of another kind, or of an unknown one. */
export const fileOf = (entry: Entry): Recorded | null => {
  try {
    return read(entry);
  } catch (error) {
    if (error instanceof Refused && error.why === 'malformed') return null;
    throw error;
  }
};

/** The paths of a move, each new one with its old one. */
export const movesOf = ({ op, path, from }: Recorded): [string, string][] => {
  if (from === null) return [];
  const there: [string, string] = [path, from];
  return op === 'rename' ? [there] : [there, [from, path]];
};

/** Whether the change removes or moves away what is at a path, directly or with a folder above it. */
export const takesAway = (recorded: Recorded, path: string): boolean => {
  if (recorded.content) return path !== recorded.path && isBelow(path, recorded.path);
  if (recorded.op === 'remove' || recorded.op === 'rmdir') return isBelow(path, recorded.path);
  return movesOf(recorded).some(([, from]) => isBelow(path, from));
};
