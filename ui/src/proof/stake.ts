// The line with which the voters of a chain certify a checkpoint (docs/FORMAT.md, "The stake key and its line").
import { ed25519 } from '@noble/curves/ed25519.js';
import { Reader, fromHex, hash, hex, join, need, same, text } from './bytes.ts';
import { type Head, isChainOf } from './log.ts';

const HEADER_BYTES = 239;

/** `percent` is the signers' share of the weight. `entry` says where the proven entry is, seen from that block. */
export type Certified = { block: bigint; time: Date; percent: bigint; entry: 'in' | 'earlier' | 'before-switch' };

/** `since` is the size of the log when they began. */
type Voters = { id: Uint8Array; since: bigint; list: [key: Uint8Array, weight: bigint][] };
type Votes = { round: Uint8Array; signatures: [place: number, signature: Uint8Array][] };
/** `next` is the hash of the voters after the block. */
type Block = { chain: Uint8Array; height: Uint8Array; id: Uint8Array; next: Uint8Array };

/** A stake key has this before the hash of the first voters. */
export const STAKE_PREFIX = text.encode('wizefs stake v1\0');
const PRECOMMIT = 3;
const STAKED = 3;

const votersOf = (reader: Reader): Voters => {
  const start = reader.rest();
  reader.u64();
  const since = reader.u64();
  const list: Voters['list'] = reader.list(() => [reader.take(32), reader.u64()]);
  return { id: hash(start.subarray(0, 20 + 40 * list.length)), since, list };
};

const votesOf = (reader: Reader): Votes => ({
  round: reader.take(4),
  signatures: reader.list(() => [reader.u8(), reader.take(64)]),
});

/** The share of the weight that has signed the block, in percent. It must be more than two thirds. */
const shareOf = (voters: Voters, { round, signatures }: Votes, { chain, height, id, next }: Block): bigint => {
  const value = hash(text.encode('wizefs value v1\0'), id, next);
  const step = join(chain, voters.id, height, round, Uint8Array.of(PRECOMMIT));
  const message = join(text.encode('wizefs vote v1\0'), step, Uint8Array.of(1), value, Uint8Array.of(0));
  let [last, signed] = [-1, 0n];
  for (const [place, signature] of signatures) {
    const voter = voters.list[place];
    need(place > last && voter && ed25519.verify(signature, message, voter[0], { zip215: false }), 'malformed');
    [last, signed] = [place, signed + voter[1]];
  }
  const total = voters.list.reduce((sum, [, weight]) => sum + weight, 0n);
  need(3n * signed > 2n * total, 'malformed');
  return (100n * signed) / total;
};

/** The header of a block under stake that ends the log with this head. `first` is the index of its first entry. */
const headerOf = (bytes: Uint8Array, head: Head): { height: Uint8Array; time: Date; first: bigint } => {
  const reader = new Reader(bytes);
  need(reader.u8() === 1 && isChainOf(reader, head.origin), 'otherLog');
  const height = reader.take(8);
  reader.take(32);
  const time = reader.time();
  reader.take(64);
  const first = reader.u64();
  reader.u32();
  need(reader.u64() === BigInt(head.size) && same(reader.take(32), head.root), 'otherLog');
  reader.take(32 + 1);
  need(reader.u8() === STAKED, 'malformed');
  return { height, time, first };
};

/** The changes of voters that were found valid. Each date in a package repeats them. */
const validChanges = new Set<string>();

/** What a line says, after its key id. Throws `Refused` unless it is valid for this stake key. */
export const certifiedBy = (key: Uint8Array, line: Uint8Array, head: Head): Certified => {
  const reader = new Reader(line);
  const chain = fromHex(head.origin.slice(-64));
  let voters = votersOf(reader);
  const { since } = voters;
  need(same(join(STAKE_PREFIX, voters.id), key), 'malformed');
  for (let changes = reader.u32(); changes > 0; changes -= 1) {
    const start = reader.rest();
    const [height, id, votes, after] = [reader.take(8), reader.take(32), votesOf(reader), votersOf(reader)];
    const change = hex(hash(chain, voters.id, start.subarray(0, start.length - reader.rest().length)));
    if (!validChanges.has(change)) shareOf(voters, votes, { chain, height, id, next: after.id });
    validChanges.add(change);
    voters = after;
  }
  const [header, next] = [reader.take(HEADER_BYTES), reader.take(32)];
  const { height, time, first } = headerOf(header, head);
  const percent = shareOf(voters, votesOf(reader), { chain, height, id: hash(header), next });
  reader.end();
  const { index } = head;
  const entry = index === undefined ? 'earlier' : index < since ? 'before-switch' : index < first ? 'earlier' : 'in';
  return { block: new Reader(height).u64(), time, percent, entry };
};

/** Whether a checkpoint has something like the line of a stake key. Nothing in that line is checked. */
export const claimsStake = ({ origin, signatures }: Head): boolean =>
  signatures.some(({ name, signature }) => name === origin && signature.length > HEADER_BYTES);
