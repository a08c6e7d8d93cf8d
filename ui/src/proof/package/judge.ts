// The verdict on a package, by the keys and roots that somebody has given (docs/FORMAT.md, section 14).
import type { Evidence, Trust } from '../check.ts';
import type { Head } from '../log.ts';
import { secondsOf } from '../times.ts';
import { type Confirmation, type Witnessed, ofStamp, witnessOf, witnessesOf } from '../witnesses.ts';
import { PROOF, type Step, blaming } from './bag.ts';
import { type Exception, exceptionsOf } from './exceptions.ts';
import type { Dated, Statement } from './excerpt.ts';
import { LOG, type Package, STAMP } from './read.ts';
import { earliestOf } from './tables.ts';

export type Judged = {
  verdict: 'untrusted' | 'partial' | 'match';
  trust: Trust;
  exceptions: Exception[];
  /** What was found of each statement, under the name that the tables give its witness. */
  witnesses: Map<string, Witnessed[]>;
  /** What the tables call the voters and the main chain, if no key confirms some of their dates. */
  uncheckedDates: Set<string>;
  /** What trusted witnesses say of the last change, the earliest first. */
  confirming: Confirmation[];
  /** The stamp of the tag manifest. */
  sealed: Witnessed | undefined;
};

/** Judge the signer, and the dates of voters and main chains. Returns the trusted dates too. */
const judgeChain = async (read: Package, evidence: Evidence, step: Step): Promise<[Trust, Dated[], Set<string>]> => {
  const { head, excerpt, last } = read;
  const trusted: Dated[] = [];
  const unchecked = new Set<string>();
  for (const [at, dated] of excerpt.dates.entries()) {
    await step('times', at / excerpt.dates.length);
    const { certified, anchor } = await blaming(LOG, 'badTime', () => evidence.datesOf(dated.confirmed));
    const signed = dated.name === '(voters)' ? certified : anchor;
    if (signed && secondsOf(signed.time) <= dated.time) trusted.push(dated);
    else unchecked.add(dated.name);
  }

  const ofLastChange = (one: Head): Head => ({ ...one, index: last.index });
  const headsWith = (index: number): Head[] =>
    trusted.flatMap(({ confirmed }) => (confirmed.size > index ? ofLastChange(confirmed) : []));
  const substitutes = read.isExporterKnown && !excerpt.hasMoves ? headsWith(excerpt.signers.lastNeeded) : [];
  const trust = await blaming(PROOF, 'badSignature', () =>
    evidence.datedTrustOf(ofLastChange(head), headsWith(last.index), substitutes),
  );

  const own = evidence.datesOf(head);
  for (const signed of [own.certified, own.anchor]) {
    if (signed) trusted.push({ name: '', time: secondsOf(signed.time), confirmed: head });
  }
  return [trust, trusted, unchecked];
};

/** Throws `Flaw` if a signature or a statement is wrong. */
export const judge = async (read: Package, evidence: Evidence, step: Step): Promise<Judged> => {
  const { times, stamp, excerpt, last } = read;
  const { believed } = evidence;
  const [trust, dates, uncheckedDates] = await judgeChain(read, evidence, step);
  await blaming(PROOF, 'badTime', () => witnessesOf(times, believed));
  const sealed = stamp && (await blaming(STAMP, 'badTime', () => ofStamp(stamp.reply, stamp.stamped, believed)));

  const witnesses = new Map<string, Witnessed[]>();
  const trusted: Statement[] = [];
  const confirming: Confirmation[] = [];
  for (const [at, statement] of [...excerpt.statements.values()].entries()) {
    await step('times', at / excerpt.statements.size);
    const found = await blaming(LOG, 'badTime', () => witnessOf(statement, believed));
    const own = witnesses.get(statement.name) ?? [];
    own.push(found);
    witnesses.set(statement.name, own);
    if (found.doubt) continue;
    if (!found.isFromOwner) trusted.push(statement);
    if (statement.confirmed.size > last.index) confirming.push(found);
  }
  confirming.sort((a, b) => a.time - b.time);

  const [exceptions, isPartial] = exceptionsOf(read, earliestOf([...trusted, ...dates]));
  const verdict = trust.signer === 'trusted' ? (isPartial ? 'partial' : 'match') : 'untrusted';
  return { verdict, trust, exceptions, witnesses, uncheckedDates, confirming, sealed };
};
