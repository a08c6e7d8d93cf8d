// What a transaction says about a file, and its author's signature (docs/FORMAT.md, section 2).
import { secp256k1 } from '@noble/curves/secp256k1.js';
import { Reader, address, hex, join, need, text } from './bytes.ts';
import type { Entry } from './log.ts';

export type Op = 'put' | 'remove' | 'rename' | 'exchange' | 'mkdir' | 'rmdir' | 'accept';
export type Recorded = {
  op: Op;
  author: string;
  time: Date;
  bucket: string;
  path: string;
  from: string | null;
  size: bigint | null;
  sha256: string | null;
  isLink: boolean;
};

const OPS: Record<number, Op> = {
  1: 'put',
  2: 'remove',
  3: 'rename',
  4: 'exchange',
  5: 'mkdir',
  6: 'rmdir',
  7: 'accept',
};

/** Bytes that are not UTF-8 are shown as U+FFFD. */
const pathOf = (reader: Reader): string => new TextDecoder().decode(reader.bytes());

const signatureHolds = (bytes: Uint8Array, author: Uint8Array): boolean => {
  const message = join(text.encode('wizefs tx v1\0'), bytes.subarray(0, -64));
  try {
    return secp256k1.verify(bytes.subarray(-64), message, join(Uint8Array.of(4), author), { lowS: true });
  } catch {
    // The key is not a point, or the signature not two numbers.
    return false;
  }
};

type Content = Pick<Recorded, 'size' | 'sha256' | 'isLink'>;

/** What is at a path: a file with its hashes, or a link; then its attributes. */
const content = (reader: Reader): Content => {
  const kind = reader.u8();
  need(kind < 2, 'malformed');
  const size = kind === 0 ? reader.u64() : null;
  const hashes = kind === 0 ? reader.option(() => [reader.take(32), reader.take(32)] as const) : null;
  if (kind === 1) reader.bytes();
  for (const length of [4, 4, 4, 8, 1]) reader.take(length);
  return { size, sha256: hashes && hex(hashes[1]), isLink: kind === 1 };
};

/** A transaction about a file in this log, signed by its author. */
export const fileOf = (entry: Entry): Recorded => {
  const reader = new Reader(entry.bytes);
  need(reader.u8() === 1, 'malformed');
  need(`wizefs.invalid/${hex(reader.take(32))}` === entry.head.origin, 'otherLog');
  need(reader.u8() === 0, 'notFile');
  const author = reader.take(64);
  reader.u64();
  const time = new Date(Number(reader.u64() / 1000n));
  reader.take(16);
  need(reader.u8() === 3, 'notFile');
  const bucket = hex(reader.take(32));
  reader.u64();
  reader.u8();
  reader.option(() => reader.take(32));
  reader.option(() => reader.take(32));
  const op = OPS[reader.u8()];
  need(op, 'malformed');
  const first = pathOf(reader);
  const isMove = op === 'rename' || op === 'exchange';
  const path = isMove ? pathOf(reader) : first;
  const none = { size: null, sha256: null, isLink: false };
  const found = op === 'put' || op === 'accept' ? content(reader) : none;
  if (op === 'mkdir') reader.u32();
  reader.take(64);
  reader.end();
  need(signatureHolds(entry.bytes, author), 'badAuthor');
  return { op, author: address(author), time, bucket, path, from: isMove ? first : null, ...found };
};
