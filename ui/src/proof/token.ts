// A proof of ownership: the row of a token after a block, and the rows of its owner's keys (docs/FORMAT.md, section 8).
import { Reader, address, addressOf, fromHex, join, keyHash, need, text } from './bytes.ts';
import type { Head } from './log.ts';
import { isStateProof, partsOf, prove } from './state.ts';

export type Owned = {
  block: number;
  sha256: string;
  title: string;
  owner: string;
  lent: { user: string; until: Date }[];
  head: Head;
};

export const isTokenProof = (proof: string): boolean => isStateProof(proof) && /^.*\n.*\ntoken /.test(proof);

/** The key that has replaced the one with this row, if any. */
const successor = (value: Uint8Array): Uint8Array | null => {
  const reader = new Reader(value);
  need(reader.u8() === 1, 'malformed');
  reader.take(64);
  // A handover begins with the old key and the new one.
  return reader.option(() => reader.take(128).subarray(64));
};

export const tokenProof = (proof: string): Owned => {
  const {
    block,
    subject: [sha256 = ''],
    rows,
    root,
    head,
  } = partsOf(proof, ['token']);
  const value = prove(rows.shift(), join(text.encode('t'), fromHex(sha256)), root);
  need(value, 'badState');
  const reader = new Reader(value);
  need(reader.u8() === 1, 'malformed');
  reader.take(32);
  const owner = reader.take(64);
  reader.take(8 + 32);
  const title = new TextDecoder().decode(reader.bytes());
  const seats = reader.u8();
  const lent = reader.list(() => ({ user: addressOf(reader.take(20)), until: reader.time() }));
  need(lent.length <= seats, 'malformed');
  reader.end();
  for (let key: Uint8Array | null = owner; key;) {
    const record = prove(rows.shift(), join(text.encode('w'), keyHash(key)), root);
    key = record && successor(record);
  }
  need(rows.length === 0, 'badState');
  return { block, sha256, title, owner: address(owner), lent, head };
};
