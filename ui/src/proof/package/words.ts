// The verdict on a package in words. Only a package that matches, and whose log is trusted, gets ticks.
import { element, safe } from '../../dom.ts';
import type { PackageTexts } from '../../texts/en-package.ts';
import type { Evidence } from '../check.ts';
import { type Words, bad, ok, plain, signer, times, warn } from '../rows.ts';
import { nameOf, ofClock, utc } from '../times.ts';
import type { Witnessed } from '../witnesses.ts';
import { Flaw, type Step, filesOf } from './bag.ts';
import { type Judged, judge } from './judge.ts';
import { type Package, readPackage } from './read.ts';

type All = Words & { p: PackageTexts };

/** A folder that somebody has chosen. It is read once, also if keys are added later. */
export type Chosen = { name: string; files: [string, File][] | null; read?: Promise<Package> };

export const chosenOf = (listed: File[]): Chosen => ({
  name: listed[0]?.webkitRelativePath.split('/')[0] ?? '',
  files: filesOf(listed),
});

const MOST_NAMES = 20;
/** What macOS and Windows leave in a folder that somebody looks at. */
const LITTER = /(^|\/)(\.DS_Store|\._[^/]*|Thumbs\.db|desktop\.ini)$/;

const list = (items: string[]): HTMLElement => element('ul', {}, ...items.map((item) => element('li', {}, item)));

/** A warning about some paths, if there are any. */
const about = (paths: string[], say: (count: string) => string, { language }: All): HTMLElement[] => {
  if (paths.length === 0) return [];
  const more = paths.length > MOST_NAMES ? ['…'] : [];
  return [warn(say(paths.length.toLocaleString(language))), list([...paths.slice(0, MOST_NAMES).map(safe), ...more])];
};

const ofContents = (read: Package, { verdict, missing }: Judged, words: All): HTMLElement[] => {
  const { p, language } = words;
  const { listed, record, withheld, withheldNotes } = read;
  const number = (count: number): string => count.toLocaleString(language);
  const [name, files] = [safe(read.name), p.files(listed.filter(({ file }) => file).length)];
  const caused = (wanted: string): string[] => listed.filter(({ cause }) => cause === wanted).map(({ path }) => path);
  const isExact = read.isComplete && missing.length === 0;
  const said = isExact ? p.exactly(name, number(record.change), files) : p.recorded(name, files);
  return [
    ...(verdict === 'untrusted' ? [warn(p.untrusted), plain(p.claims(name, files))] : []),
    ...about(missing, p.missing, words),
    ...(verdict === 'untrusted' ? [] : [(verdict === 'match' ? ok : plain)(said)]),
    ...(verdict === 'match' ? [ok(p.tables)] : []),
    ...(record.part ? [warn(p.part)] : []),
    ...(withheld > 0 ? [warn(p.withheld(number(withheld)))] : []),
    ...about(record.part ? [] : read.unlisted, p.unlisted, words),
    ...(withheldNotes > 0 ? [warn(p.withheldNotes(number(withheldNotes)))] : []),
    ...about(caused('foreign'), p.foreign, words),
    ...about(caused('accepted'), p.accepted, words),
    ...about(caused('recovered'), p.recovered, words),
    ...(read.isEncrypted ? [warn(p.encrypted)] : []),
  ];
};

/** The owner chooses the name of a witness in the tables, so this says who is behind it. */
const ofWitness = ([name, found]: [string, Witnessed[]], { t: { times: t }, p }: All): HTMLElement[] => {
  const doubted = found.filter((one) => one.doubt !== null);
  const [first] = doubted;
  if (!first) {
    const signers = new Set(found.flatMap((one) => (one.doubt === null ? nameOf(one.by, t) : [])));
    return [plain(p.witness(name, [...signers].join(', ')))];
  }
  const why =
    first.time === null ? t.unchecked[first.doubt] : t.unknown[first.doubt](utc(first.time), nameOf(first.by, t));
  return [warn(p.unchecked(name, doubted.length, found.length)), plain(why)];
};

const ofTimes = (
  read: Package,
  { verdict, trust, confirmed, witnesses, sealed }: Judged,
  words: All,
): HTMLElement[] => {
  const {
    t: { times: t },
    p,
  } = words;
  const said = confirmed && t.existed(utc(confirmed.time), nameOf(confirmed.by, t));
  return [
    plain(p.created(times(read.created, words))),
    plain(p.lastChange(times(read.last.time, words))),
    ...(said ? [(verdict === 'match' ? ok : plain)(said)] : []),
    ...(confirmed?.source ? [element('p', {}, element('small', {}, t.source(safe(confirmed.source))))] : []),
    ...ofClock(read.last.time, confirmed, trust, t),
    ...[...witnesses].flatMap((one) => ofWitness(one, words)),
    plain(p.exported(times(read.exported, words), read.author)),
    ...(sealed
      ? [sealed.doubt === null ? plain(p.sealed(utc(sealed.time), nameOf(sealed.by, t))) : warn(p.unsealed)]
      : []),
  ];
};

const ofFlaw = ({ why, file }: Flaw, { p }: All): HTMLElement[] => {
  const [, table, row] = /^(\w+\.csv|manifest-sha256\.txt):(\d+)$/.exec(file) ?? [];
  const reason = p.why[why](table && row ? p.row(table, row) : safe(file));
  return [bad(p.invalid), plain(reason), plain(why === 'added' && LITTER.test(file) ? p.litter : p.stopped)];
};

export const showPackage = async (chosen: Chosen, evidence: Evidence, step: Step, words: All): Promise<HTMLElement> => {
  const { t, p } = words;
  const section = (marks: Record<string, string>, ...lines: HTMLElement[]): HTMLElement =>
    element('section', { class: 'findings', ...marks }, element('h2', {}, safe(chosen.name) || p.nameless), ...lines);
  if (!chosen.files) return section({ 'data-verdict': 'noPackage' }, warn(p.noPackage));
  try {
    const read = await (chosen.read ??= readPackage(chosen.files, step));
    const judged = await judge(read, evidence, step);
    const { verdict, trust } = judged;
    return section(
      { 'data-verdict': verdict, 'data-signer': trust.signer },
      ...ofContents(read, judged, words),
      ...signer(trust, read, verdict === 'match', t),
      ...ofTimes(read, judged, words),
      element('h3', {}, p.notShown),
      list(p.limits),
    );
  } catch (error) {
    if (error instanceof Flaw) return section({ 'data-verdict': 'invalid' }, ...ofFlaw(error, words));
    if (error instanceof DOMException) return section({ 'data-verdict': 'unreadable' }, bad(p.unreadable));
    throw error;
  }
};
