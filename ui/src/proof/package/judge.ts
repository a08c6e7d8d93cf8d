// The verdict on a package, by the keys and roots that somebody has given (docs/FORMAT.md, section 14).
import type { Evidence, Trust } from '../check.ts';
import { type Confirmation, type Witnessed, ofStamp, witnessOf, witnessesOf } from '../witnesses.ts';
import { PROOF, type Step, blaming } from './bag.ts';
import { LOG, type Package, STAMP } from './read.ts';

export type Judged = {
  verdict: 'untrusted' | 'partial' | 'match';
  trust: Trust;
  missing: string[];
  /** What was found of each statement, under the name that the tables give its witness. */
  witnesses: Map<string, Witnessed[]>;
  /** The time of the package. */
  confirmed: Confirmation | undefined;
  /** The stamp of the tag manifest. */
  sealed: Witnessed | null;
};

/** Throws `Flaw` if a signature or a statement is wrong. */
export const judge = async (read: Package, evidence: Evidence, step: Step): Promise<Judged> => {
  const { head, times, stamp, statements, last, listed } = read;
  const { believed } = evidence;
  const trust = await blaming(PROOF, 'badSignature', () => evidence.trustOf(head));
  await blaming(PROOF, 'badTime', () => witnessesOf(times, believed));
  const sealed = stamp && (await blaming(STAMP, 'badTime', () => ofStamp(stamp.reply, stamp.stamped, believed)));
  const witnesses = new Map<string, Witnessed[]>();
  let confirmed: Confirmation | undefined;
  for (const [at, statement] of statements.entries()) {
    await step('times', at / statements.length);
    const found = await blaming(LOG, 'badTime', () => witnessOf(statement, believed));
    const own = witnesses.get(statement.name) ?? [];
    own.push(found);
    witnesses.set(statement.name, own);
    const covers = found.doubt === null && statement.confirmed.size > last.index;
    if (covers && (!confirmed || found.time < confirmed.time)) confirmed = found;
  }
  const missing = listed.filter(({ kind, file }) => kind === 'file' && !file).map(({ path }) => path);
  const verdict = trust.signer === 'trusted' ? (missing.length > 0 ? 'partial' : 'match') : 'untrusted';
  return { verdict, trust, missing, witnesses, confirmed, sealed };
};
