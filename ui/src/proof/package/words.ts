// The verdict on a package in words. Only a package that matches, and whose log is trusted, gets ticks.
import { element, safe } from '../../dom.ts';
import type { PackageTexts } from '../../texts/en-package.ts';
import type { Evidence } from '../check.ts';
import { type Words, bad, ok, plain, signer, warn } from '../rows.ts';
import { doubtOf, identityOf, secondsOf, showConfirmed, utc } from '../times.ts';
import type { Witnessed } from '../witnesses.ts';
import { Flaw, type Listing, type Step, topsOf } from './bag.ts';
import type { Exception } from './exceptions.ts';
import { type Judged, judge } from './judge.ts';
import { type Outcome, type Package, readPackage } from './read.ts';
import { type Directory, isSupported, listingOf } from './zip.ts';

type All = Words & { p: PackageTexts };

/** A folder or an archive that somebody has chosen. It is read once, also if keys are added later. */
export type Chosen = { name: string; source: Listing | Directory; outcome?: Promise<Outcome>; readAt?: Date };

export const chosenOf = (listed: File[]): Chosen => ({
  name: listed[0]?.webkitRelativePath.split('/')[0] ?? '',
  source: { items: listed.map((content) => ({ names: [content.webkitRelativePath], content })), hasStrayBytes: false },
});

/** The most items of one exception that are shown. */
const MAX_SHOWN = 100;

const list = (items: string[]): HTMLElement => {
  const made = element('ul', {});
  for (const item of items) made.append(element('li', {}, safe(item)));
  return made;
};

const timeOf = (date: Date): string => utc(secondsOf(date));

const ofContents = (
  { excerpt, listed, record, isComplete }: Package,
  { verdict, trust, exceptions }: Judged,
  { p, language }: All,
): HTMLElement[] => {
  const name = safe(excerpt.name);
  const files = p.files(listed.filter(({ file }) => file).length);
  if (verdict === 'untrusted')
    return [warn(trust.signer === 'unchecked' ? p.untrusted : p.unmet), plain(p.claims(name, files))];
  const contents = exceptions.some(({ code }) => code === 'moved-in') ? p.asSigned : p.recorded;
  if (verdict === 'partial') return [warn(p.partial), plain(contents(name, files))];
  return [
    ok(isComplete ? p.exactly(name, record.change.toLocaleString(language), files) : contents(name, files)),
    ok(excerpt.hasMoves ? p.tablesWithMoves : p.tables),
  ];
};

/** Unless voters have agreed to the names of the nodes, the owner has chosen them. */
const ofSigners = (
  { excerpt: { signers }, exporter, isLogged }: Package,
  { trust }: Judged,
  { p }: All,
): HTMLElement[] => {
  const nameOf = (wallet: string): string => {
    const member = trust.certified && [...(signers.names.get(wallet) ?? [])].join(' / ');
    return member ? p.member(safe(member), wallet) : wallet;
  };
  const said = plain(p.signers([...signers.authors].map(nameOf).join(', '), nameOf(exporter)));
  return isLogged && !trust.isEarlier ? [said] : [said, warn(p.unlogged)];
};

/** Any dropped file may be a key, so the tick can rest on another one than the user means. */
const ofUnusedKeys = ({ policies }: Evidence, { trust }: Judged, { p }: All): HTMLElement[] => {
  const used = new Set([trust, trust.voters, trust.anchor?.trust].flatMap((one) => one?.by ?? []));
  const unused = policies.filter((one) => trust.signer === 'trusted' && one.policy?.logs.length && !used.has(one));
  return unused.map(({ item }) => warn(p.unusedKey(safe(item.name))));
};

/** The owner chooses the name of a witness in the tables, so this says who is behind it. */
const ofWitness = ([name, found]: [string, Witnessed[]], { t: { times: t }, p }: All): HTMLElement[] => {
  const identities = new Map(
    found.filter((one) => one.doubt === null).map((one) => [identityOf(one, t), one.isFromOwner]),
  );
  const said = Array.from(identities, ([who, isFromOwner]) =>
    isFromOwner ? warn(`${p.witness(name, who)}, ${p.fromOwner}`) : plain(p.witness(name, who)),
  );

  const doubted = found.filter((one) => one.doubt !== null);
  const [first] = doubted;
  return first ? [...said, warn(p.unchecked(name, doubted.length, found.length)), plain(doubtOf(first, t))] : said;
};

const ofTimes = ({ excerpt, last, exported }: Package, judged: Judged, words: All): HTMLElement[] => {
  const { verdict, confirming, witnesses, uncheckedDates, sealed } = judged;
  const { p, t } = words;
  const independent = confirming.find(({ isFromOwner }) => !isFromOwner);
  const shown = confirming.filter((one, at) => at === 0 || one === independent);
  return [
    plain(p.ownersClock(timeOf(excerpt.created.time), timeOf(last.time), timeOf(exported))),
    ...shown.flatMap((one) => showConfirmed(one, t.times.existed, verdict === 'match', t.times)),
    ...(sealed?.doubt === null ? [plain(p.sealed(utc(sealed.time), identityOf(sealed, t.times)))] : []),
    ...[...witnesses].flatMap((one) => ofWitness(one, words)),
    ...[...uncheckedDates].map((name) => warn(p.uncheckedDates(name))),
  ];
};

const ofException = ({ code, count, items }: Exception, { p }: All): HTMLElement => {
  const more = items.length > MAX_SHOWN ? [p.more(items.length - MAX_SHOWN)] : [];
  const said = warn(count > 0 ? `${p.exceptions[code]}: ${count}` : p.exceptions[code]);
  return element('div', { 'data-exception': code }, said, list([...items.slice(0, MAX_SHOWN), ...more]));
};

const ofFlaws = (flaws: Flaw[], { p }: All): HTMLElement[] => [
  bad(p.invalid),
  plain(p.nothingConfirmed),
  list(flaws.map(({ why, file, row }) => p.why[why](row > 0 ? p.row(file, row) : file))),
];

const ofPrinting = (readAt: Date, { p }: All): HTMLElement[] => {
  const button = element('button', { type: 'button' }, p.print);
  button.addEventListener('click', () => print());
  return [plain(p.checked(timeOf(readAt))), button];
};

const outcomeOf = async ({ source }: Chosen, step: Step): Promise<Outcome> =>
  readPackage('entries' in source ? await listingOf(source, step) : source, step);

export const showPackage = async (chosen: Chosen, evidence: Evidence, step: Step, words: All): Promise<HTMLElement> => {
  const { t, p } = words;
  const { source } = chosen;
  const section = (marks: Record<string, string>, ...lines: HTMLElement[]): HTMLElement =>
    element('section', { class: 'findings', ...marks }, element('h2', {}, safe(chosen.name) || p.nameless), ...lines);
  if ('items' in source && topsOf(source.items).length === 0)
    return section({ 'data-verdict': 'noPackage' }, warn(p.noPackage));
  if ('entries' in source && !isSupported(source))
    return section({ 'data-verdict': 'unreadable' }, warn(p.unsupported));

  const readAt = (chosen.readAt ??= new Date());
  try {
    const { read, differences, notCovered } = await (chosen.outcome ??= outcomeOf(chosen, step));
    const litter = notCovered.length > 0 ? [warn(p.notCovered(notCovered.length)), list(notCovered)] : [];
    if (!read || differences.length > 0)
      return section(
        { 'data-verdict': 'invalid' },
        ...ofFlaws(differences, words),
        ...litter,
        ...ofPrinting(readAt, words),
      );

    const judged = await judge(read, evidence, step);
    const { verdict, trust, exceptions } = judged;
    return section(
      { 'data-verdict': verdict, 'data-signer': trust.signer },
      ...ofContents(read, judged, words),
      element('p', {}, `${p.hash} `, element('code', {}, read.record.sha256)),
      ...signer(trust, read, verdict === 'match', t),
      ...ofUnusedKeys(evidence, judged, words),
      ...ofSigners(read, judged, words),
      ...ofTimes(read, judged, words),
      element('h3', {}, p.exceptionsTitle),
      ...(exceptions.length > 0 ? exceptions.map((one) => ofException(one, words)) : [plain(p.none)]),
      ...litter,
      element('h3', {}, p.notShown),
      list('items' in source ? [...p.limits, p.hiddenLinks] : p.limits),
      ...ofPrinting(readAt, words),
    );
  } catch (error) {
    if (error instanceof Flaw)
      return section({ 'data-verdict': 'invalid' }, ...ofFlaws([error], words), ...ofPrinting(readAt, words));
    if (error instanceof DOMException) return section({ 'data-verdict': 'unreadable' }, bad(p.unreadable));
    throw error;
  }
};
