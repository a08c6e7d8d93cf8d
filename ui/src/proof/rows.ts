// The rows of the checker in words. Only a file that was compared and matches gets ticks.
import { type Child, element, line, safe } from '../dom.ts';
import type { ProofTexts } from '../texts/en.ts';
import { claimsAnchor } from './anchor.ts';
import type { Finding, Row, Trust } from './check.ts';
import { type Claim, refusesOpening } from './claim.ts';
import type { Item } from './evidence.ts';
import { readable } from './path.ts';
import { claimsStake } from './stake.ts';
import { secondsOf, showTimes, utc } from './times.ts';

export type Words = { t: ProofTexts; language: string };
type Judged = Exclude<Finding, { verdict: 'invalid' }>;

export const plain = (text: string): HTMLElement => element('p', {}, text);
export const ok = (text: string): HTMLElement => line('ok', '✓', text);
export const bad = (text: string): HTMLElement => line('bad', '✗', text);
export const warn = (text: string): HTMLElement => line('warn', '!', text);
const shown = (path: string): string => safe(readable(path));
const namesOf = (items: Item[]): string => items.map(({ name }) => safe(name)).join(', ');

const times = (date: Date, { t, language }: Words): string => {
  const local = date.toLocaleString(language, { dateStyle: 'long', timeStyle: 'medium' });
  return t.localAndUtc(
    local,
    date
      .toISOString()
      .replace('T', ' ')
      .replace(/\.\d+Z$/, ''),
  );
};

/** Why no file, or not this one, can be compared with the proof. */
const limitOf = ({ subject }: Claim, t: ProofTexts): string | null => {
  if (subject.kind === 'link') return t.aboutLink(shown(subject.target));
  if ('hashes' in subject && !subject.hashes) return t.about.unhashed;
  return subject.kind in t.about ? t.about[subject.kind as keyof typeof t.about] : null;
};

/** Any member of a chain under stake can make a proof that its voters have not signed, so that gets no tick. */
const sayerOf = ({ needsStake }: Trust): typeof ok => (needsStake ? warn : ok);

const headline = ({ verdict, claim, trust }: Judged, file: Item | null, { t, language }: Words): HTMLElement[] => {
  const { subject, recorded, standing, head } = claim;
  const say = sayerOf(trust);
  const name = safe(file?.name ?? '');
  const limit = limitOf(claim, t);
  const isFile = limit === null || subject.kind === 'encrypted';
  const isLog = subject.kind === 'checkpoint';
  switch (verdict) {
    case 'match':
      if (file) return [say(isLog ? t.continued(name, head.size.toLocaleString(language)) : t.matches(name))];
      return recorded && !standing ? [say(t.fact(t.ops[recorded.op], shown(recorded.path)))] : [];
    case 'differs':
      if (isFile) return [bad(isLog ? t.notContinued(name) : t.other(name))];
      return [bad(t.otherKind(name)), plain(limit)];
    case 'missing':
      return [warn(isFile ? t.needsFile : limit)];
    default:
      return [warn(file ? t.uncompared(name) : t.nothingCompared), ...(limit ? [plain(limit)] : [])];
  }
};

const facts = ({ verdict, claim, trust }: Judged, words: Words): HTMLElement[] => {
  const isMatch = verdict === 'match';
  const { t, language } = words;
  const { recorded, owned, standing, cause, head, subject } = claim;
  const found: HTMLElement[] = [];
  const pathOf = (path: string): string => (subject.kind === 'encrypted' ? t.encryptedName : shown(path));
  if (cause === 'foreign') found.push(warn(t.foreign));
  if (cause === 'recovered') found.push(warn(t.recovered));
  if (recorded?.op === 'accept') found.push(warn(t.accepted));
  if (recorded) {
    const size = head.size.toLocaleString(language);
    found.push(plain(t.recordedAt(times(recorded.time, words))));
    found.push(plain(t.recordedAs(pathOf(recorded.path), recorded.author, recorded.index, size)));
  }
  if (owned && isMatch) {
    found.push(plain(t.owned(safe(owned.title), owned.owner, owned.block)));
    found.push(...owned.lent.map(({ user, until }) => plain(t.lent(user, times(until, words)))));
  }
  if (standing) {
    const { entry, path, block } = standing;
    if (isMatch) found.push(sayerOf(trust)((entry ? t.wasCurrent : t.wasAbsent)(pathOf(path), block)));
    else found.push(plain(t.stateOf(pathOf(path), block)));
  }
  return found;
};

const ofSigners = (
  { signer: found, by, hasPolicy, needsStake, certified, voters }: Trust,
  { head }: Pick<Claim, 'head'>,
  isMatch: boolean,
  t: ProofTexts,
): HTMLElement => {
  const names = namesOf((voters?.by ?? by).map(({ item }) => item));
  const say = isMatch ? ok : plain;
  if (certified) {
    const { entry, block, time, percent } = certified;
    return say(`${t.certified(block, utc(secondsOf(time)), percent, names)} ${t.entry[entry]}`);
  }
  if (found === 'trusted') return say(t.trusted(names));
  if (needsStake) return warn(t.needsStake);
  if (found === 'unchecked') {
    const ids = head.signatures.filter(({ name }) => name === head.origin).map(({ id }) => id);
    return warn(hasPolicy ? t.otherKey : t.untrusted(ids.join(', ')));
  }
  const hasOthers = by.some(({ policy }) => policy?.hasOtherWitnesses);
  return warn(hasOthers ? `${t.tooFewWitnesses(names)} ${t.otherWitnesses}` : t.tooFewWitnesses(names));
};

/** Who vouches for the log. A main chain does so for all its shards, so the name of this one is always there. */
export const signer = (trust: Trust, claim: Pick<Claim, 'head'>, isMatch: boolean, t: ProofTexts): HTMLElement[] => {
  const { anchor, by } = trust;
  const own = ofSigners(trust, claim, isMatch, t);
  const ofVoters = trust.certified && (trust.voters ?? trust).fingerprint;
  const key = ofVoters ? [warn(t.ofChain(ofVoters))] : [];
  if (trust.fingerprint && trust.fingerprint !== ofVoters) key.push(plain(`${t.fingerprint} ${trust.fingerprint}`));
  const hasOnlyLogKey = trust.signer === 'trusted' && by.length > 0 && !trust.certified;
  if (hasOnlyLogKey && claimsStake(claim.head)) key.push(warn(t.onlyLogKey));
  if (trust.signer === 'unchecked' && claimsAnchor(claim.head)) key.push(plain(t.ofShard));
  if (!anchor) return [own, ...key];

  const { certified } = anchor.trust;
  const [time, names] = [utc(secondsOf(anchor.time)), namesOf(anchor.trust.by.map(({ item }) => item))];
  return [
    ...(by.length > 0 ? [own, ...key] : []),
    (isMatch ? ok : plain)(t.anchored(anchor.shard, time, names)),
    plain(certified ? t.certified(certified.block, time, certified.percent, names) : t.mainClock),
    warn(t.ofChain(anchor.trust.fingerprint ?? '')),
    ...(anchor.restarts > 0 ? [warn(t.restarts(anchor.restarts))] : []),
  ];
};

const ofFinding = (finding: Finding, file: Item | null, words: Words): HTMLElement => {
  const { t } = words;
  const source = element('p', {}, element('small', {}, `${t.roles.proof}: ${namesOf(finding.items)}`));
  if (finding.verdict === 'invalid') {
    const lines = [bad(t.refused), plain(t.why[finding.why]), ...(file ? [plain(t.uncompared(safe(file.name)))] : [])];
    return element('div', { 'data-verdict': 'invalid' }, ...lines, source);
  }
  const { verdict, claim, trust, witnesses } = finding;
  const isMatch = verdict === 'match';
  const confirmed = showTimes(witnesses, claim, trust, isMatch, t.times);
  const lines = [...headline(finding, file, words), ...facts(finding, words), ...confirmed];
  if (refusesOpening(claim.subject) && finding.items.some(({ role }) => role === 'opening'))
    lines.push(warn(t.notEncrypted));
  const marks = { 'data-verdict': verdict, 'data-signer': trust.signer };
  return element('div', marks, ...lines, ...signer(trust, claim, isMatch, t), source);
};

const ofRow = (row: Row, words: Words): HTMLElement => {
  const { t } = words;
  if ('findings' in row) return element('li', {}, ...row.findings.map((one) => ofFinding(one, row.file, words)));
  const name = safe(row.file.name);
  const text = row.lone === 'badPolicy' ? t.badPolicy(name, row.line) : t.lone[row.lone](name);
  const isBad = ['badPolicy', 'badRoots', 'noneMatches', 'unreadable'].includes(row.lone);
  return element('li', { 'data-verdict': row.lone }, isBad ? bad(text) : warn(text));
};

export const isConfirmed = (row: Row): boolean =>
  'findings' in row && row.findings.every((one) => one.verdict === 'match' && !one.trust.needsStake);

/** A sum first, then the rows that need attention, then the others. */
export const showRows = (rows: Row[], words: Words): Child[] => {
  if (rows.length === 0) return [];
  const confirmed = rows.filter(isConfirmed);
  const ordered = [...rows.filter((row) => !isConfirmed(row)), ...confirmed];
  return [
    plain(words.t.sum(confirmed.length, rows.length)),
    element('ul', { class: 'findings' }, ...ordered.map((row) => ofRow(row, words))),
    element('p', {}, element('small', {}, words.t.limits)),
  ];
};
