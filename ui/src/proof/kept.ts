// The verdict on a checkpoint that somebody kept, against today's log.
import { unlessRefused } from './bytes.ts';
import { continues, growthOf } from './growth.ts';
import { type Head, checkpoint } from './log.ts';
import { judgementOf, policyOf } from './policy.ts';
import { decode, tidy } from './text.ts';

export type Kept =
  | { verdict: 'continued'; size: number }
  | { verdict: 'notCheckpoint' | 'altered' | 'otherLog' | 'shorter' | 'rewritten' };

/** A checkpoint that the log does not continue accuses the log only if it is as the log has signed it. */
const accusation = (old: Head, vkey: string, verdict: 'shorter' | 'rewritten'): Kept => {
  const policy = policyOf(vkey);
  if (policy.logs[0]?.name !== old.origin) return { verdict: 'otherLog' };
  return { verdict: unlessRefused(() => judgementOf(policy, old).signer) === 'trusted' ? verdict : 'altered' };
};

/** `since` asks the node for the proof of growth. It returns null if the log has fewer entries. */
export const compareKept = async (
  saved: Uint8Array,
  vkey: string,
  since: (size: number) => Promise<string | null>,
): Promise<Kept> => {
  const old = unlessRefused(() => checkpoint(tidy(decode(saved))));
  if (!old) return { verdict: 'notCheckpoint' };
  const proof = await since(old.size);
  if (proof === null) return accusation(old, vkey, 'shorter');
  const growth = growthOf(proof);
  return continues(growth, old) ? { verdict: 'continued', size: growth.head.size } : accusation(old, vkey, 'rewritten');
};
