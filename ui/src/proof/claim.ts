// What one proof claims, and the verdict on one file (docs/FORMAT.md, "Verdicts"). A new kind of proof is added here.
import { need, same, unlessRefused } from './bytes.ts';
import type { Cause, Content, Measured } from './content.ts';
import { type Growth, continues, growthOf, isGrowth } from './growth.ts';
import { type Head, checkpoint, isLogProof, logProof } from './log.ts';
import { type Standing, isStateProof, stateProof } from './state.ts';
import { MOST_SAVED_NOTE, decode, tidy } from './text.ts';
import { type TimeLine, timeLinesOf } from './time-line.ts';
import { type Owned, isTokenProof, tokenProof } from './token.ts';
import { type Recorded, fileOf, movesOf, takesAway } from './transaction.ts';

/** What a proof says was there. An `exchanged` or `unknown` one says nothing. */
export type Subject =
  | Content
  | { kind: 'token'; sha256: string }
  | { kind: 'checkpoint'; growth: Growth }
  | { kind: 'folder' | 'nothing' | 'moved' | 'exchanged' | 'unknown' };

/** A proof whose hashes lead to its checkpoint. Who has signed that is a question for a policy. */
export type Claim = {
  head: Head;
  subject: Subject;
  times: TimeLine[];
  /** The lines of a state proof beside a transaction. They must be valid, but confirm nothing. */
  timesOfState?: TimeLine[];
  cause?: Cause;
  recorded?: Recorded;
  standing?: Standing;
  owned?: Owned;
};

/** Only `match` gets a tick. With `missing`, the proof needs a file. With `uncompared`, no file can be compared with it. */
export type Verdict = 'match' | 'differs' | 'missing' | 'uncompared';

export const isProof = (text: string): boolean => isLogProof(text) || isStateProof(text) || isGrowth(text);

const WITHOUT_CONTENT = { mkdir: 'folder', remove: 'nothing', rmdir: 'nothing', rename: 'moved' } as const;

const subjectOf = ({ op, content }: Recorded): Subject =>
  content ?? { kind: op in WITHOUT_CONTENT ? WITHOUT_CONTENT[op as keyof typeof WITHOUT_CONTENT] : 'exchanged' };

export const claimOf = (proof: string): Claim => {
  if (isGrowth(proof)) {
    const growth = growthOf(proof);
    return { head: growth.head, subject: { kind: 'checkpoint', growth }, times: [] };
  }
  if (isTokenProof(proof)) {
    const owned = tokenProof(proof);
    return {
      head: owned.head,
      subject: { kind: 'token', sha256: owned.sha256 },
      times: timeLinesOf(owned.head),
      owned,
    };
  }
  if (isStateProof(proof)) {
    const standing = stateProof(proof);
    const { head, entry } = standing;
    const times = timeLinesOf(head);
    if (entry && 'content' in entry) return { head, subject: entry.content, times, cause: entry.cause, standing };
    return { head, subject: { kind: entry ? 'folder' : 'nothing' }, times, standing };
  }
  const entry = logProof(proof);
  const recorded = fileOf(entry);
  const times = timeLinesOf(entry.head);
  if (!recorded) return { head: entry.head, subject: { kind: 'unknown' }, times };
  return { head: entry.head, subject: subjectOf(recorded), times, cause: recorded.cause, recorded };
};

const isStated = ({ entry, path }: Standing, recorded: Recorded): boolean => {
  if (!entry) return takesAway(recorded, path);
  if (entry.txid !== recorded.txid) return false;
  if ('content' in entry) return recorded.content !== null;
  return recorded.op === 'mkdir' ? entry.hasMode : movesOf(recorded).some(([to]) => to === path);
};

/** Whether a state proof is about the transaction of this claim, in the same log. */
export const fits = ({ head, recorded }: Claim, { standing }: Claim): boolean => {
  if (!recorded || !standing) return false;
  const { origin, size, root } = standing.head;
  const isSameLog = origin === head.origin && size === head.size && same(root, head.root);
  return isSameLog && standing.bucket === recorded.bucket && isStated(standing, recorded);
};

/** The claim of a proof together with its state proof. */
export const withState = (claim: Claim, state: Claim): Claim => {
  need(state.standing && fits(claim, state), 'badState');
  const content = state.standing.entry && claim.recorded?.content;
  return { ...claim, subject: content ?? state.subject, standing: state.standing, timesOfState: state.times };
};

/** `vouch` refuses a checkpoint with a wrong signature. */
const isContinued = async (growth: Growth, file: File, vouch: (head: Head) => unknown): Promise<boolean> => {
  const saved = new Uint8Array(await file.slice(0, MOST_SAVED_NOTE).arrayBuffer());
  const found = unlessRefused(() => {
    const old = checkpoint(tidy(decode(saved)));
    vouch(old);
    return continues(growth, old);
  });
  return found ?? false;
};

/** What else decides a comparison: the salts that may open a commitment, and the check of a kept checkpoint's signatures. */
export type Means = { salts: Uint8Array[]; vouch: (head: Head) => unknown };

const isIt = async (subject: Subject, given: Measured, { salts, vouch }: Means): Promise<boolean> => {
  if (subject.kind === 'token') return (await given.sha256()) === subject.sha256;
  if (subject.kind === 'checkpoint') return isContinued(subject.growth, given.file, vouch);
  // A browser gives a page only regular files, so no file is a link, a folder or nothing.
  if (!('hashes' in subject) || !subject.hashes) return false;
  const { size, hashes, kind } = subject;
  if (await given.isStored(size, hashes, kind === 'encrypted')) return true;
  for (const salt of kind === 'encrypted' ? salts : []) if (await given.isCommitted(hashes.sha256, salt)) return true;
  return false;
};

/** Whether an opening contradicts the proof. */
export const refusesOpening = ({ kind }: Subject): boolean => !['encrypted', 'token', 'checkpoint'].includes(kind);

export const compare = async (subject: Subject, given: Measured | null, means: Means): Promise<Verdict> => {
  const { kind } = subject;
  // A missing file has no name here, so it may be the new one of a move as well as the old one.
  if (['unknown', 'exchanged', 'moved'].includes(kind) || ('hashes' in subject && !subject.hashes)) return 'uncompared';
  if (means.salts.length > 0 && refusesOpening(subject)) return 'uncompared';
  if (!given) return kind === 'nothing' ? 'match' : 'missing';
  if (await isIt(subject, given, means)) return 'match';
  return kind === 'encrypted' && means.salts.length === 0 ? 'uncompared' : 'differs';
};
