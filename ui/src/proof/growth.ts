// Whether today's log continues one of which somebody kept a checkpoint (docs/FORMAT.md, "Proof of growth").
import { decimal, same } from './bytes.ts';
import { type Head, checkpoint, hashOf, node, split } from './log.ts';

/** A proof that the log with this head continues its first `old` entries. */
export type Growth = { old: number; path: Uint8Array[]; head: Head };

export const isGrowth = (proof: string): boolean => /^old \d+\n/.test(proof) && proof.includes('\nwizefs.invalid/');

export const growthOf = (proof: string): Growth => {
  const [[first = '', ...path], note] = split(proof);
  return { old: decimal(first.slice('old '.length)), path: path.map(hashOf), head: checkpoint(note) };
};

/** RFC 9162, section 2.1.4.2. */
export const continues = ({ old: size, path: given, head: now }: Growth, old: Head): boolean => {
  if (old.origin !== now.origin || old.size !== size) return false;
  if (old.size === 0) return given.length === 0;
  if (old.size === now.size) return given.length === 0 && same(old.root, now.root);
  let [first, last] = [BigInt(old.size) - 1n, BigInt(now.size) - 1n];
  const isPower = (first & (first + 1n)) === 0n;
  const path = isPower ? [old.root, ...given] : given;
  while (first % 2n === 1n) [first, last] = [first / 2n, last / 2n];
  const [start, ...rest] = path;
  if (!start || old.size > now.size) return false;
  let [before, after] = [start, start];
  for (const sibling of rest) {
    if (last === 0n) return false;
    if (first % 2n === 1n || first === last) {
      [before, after] = [node(sibling, before), node(sibling, after)];
      while (first % 2n === 0n && first !== 0n) [first, last] = [first / 2n, last / 2n];
    } else {
      after = node(after, sibling);
    }
    [first, last] = [first / 2n, last / 2n];
  }
  return last === 0n && same(before, old.root) && same(after, now.root);
};
