// The place where a proof is checked, without any library: the same in the interface and in the page that works from a disk.
import { type Given, NOTHING, type Verdict, check, sort } from './check.ts';
import { type Child, element, line, receive, safe } from '../dom.ts';
import type { ProofTexts } from '../texts/en.ts';

const times = (date: Date, t: ProofTexts, language: string): string => {
  const local = date.toLocaleString(language, { dateStyle: 'long', timeStyle: 'medium' });
  return t.localAndUtc(
    local,
    date
      .toISOString()
      .replace('T', ' ')
      .replace(/\.\d+Z$/, ''),
  );
};

const facts = (verdict: Verdict, given: Given, t: ProofTexts, language: string): Child[] => {
  if (!('logSize' in verdict)) return [];
  const { recorded, owned, state } = verdict;
  const name = safe(given.file?.name ?? recorded?.path ?? state?.path ?? '');
  const found: Child[] = [];
  if (verdict.kind === 'match') found.push(line('ok', '✓', t.matches(name)));
  if (verdict.kind === 'other') found.push(line('bad', '✗', t.other(name)));
  if (verdict.kind === 'fact' && recorded) found.push(line('ok', '✓', t.fact(t.ops[recorded.op], safe(recorded.path))));
  if (recorded) {
    found.push(element('p', {}, t.recordedAt(times(recorded.time, t, language))));
    const size = verdict.logSize.toLocaleString(language);
    found.push(element('p', {}, t.recordedAs(safe(recorded.path), recorded.author, verdict.index ?? 0, size)));
  }
  if (owned && verdict.kind === 'match') {
    found.push(element('p', {}, t.owned(safe(owned.title), owned.owner, owned.block)));
    found.push(...owned.lent.map(({ user, until }) => element('p', {}, t.lent(user, times(until, t, language)))));
  }
  if (state) {
    const [mark, sign] = state.isCurrent || !recorded ? (['ok', '✓'] as const) : (['warn', '!'] as const);
    const text = state.isThere ? (state.isCurrent ? t.wasCurrent : t.wasOther) : t.wasAbsent;
    found.push(line(mark, sign, text(safe(state.path), state.block)));
  }
  found.push(verdict.isTrusted ? line('ok', '✓', t.trusted) : line('warn', '!', t.untrusted(verdict.keys.join(', '))));
  found.push(element('p', {}, element('small', {}, t.limits)));
  return found;
};

const sentence = (verdict: Verdict, given: Given, t: ProofTexts, language: string): Child[] => {
  switch (verdict.kind) {
    case 'nothing':
      return [];
    case 'needsProof':
      return [line('warn', '!', t.needsProof(safe(given.file?.name ?? '')))];
    case 'needsFile':
      return [line('warn', '!', t.needsFile)];
    case 'refused':
      return [line('bad', '✗', t.refused), element('p', {}, t.why[verdict.why])];
    default:
      return facts(verdict, given, t, language);
  }
};

const keyField = (t: ProofTexts, choose: (key: string) => void): HTMLElement => {
  const input = element('textarea', { rows: '3', spellcheck: 'false' }) as HTMLTextAreaElement;
  const button = element('button', { type: 'button' }, t.takeKey);
  button.addEventListener('click', () => choose(input.value));
  return element('details', {}, element('summary', {}, t.haveKey), element('label', {}, t.keyOfLog, input), button);
};

/** What was put in, so that nobody has to guess what is missing. */
const listOf = (given: Given, t: ProofTexts): HTMLElement => {
  const rows = [
    [t.theFile, given.file && safe(given.file.name)],
    [t.theProof, given.proof && t.isThere],
    [t.theState, given.state && t.isThere],
    [t.theKey, given.key && t.isThere],
  ];
  const shown = rows.filter(([, value]) => value).map(([name, value]) => element('li', {}, `${name}: ${value}`));
  return element('ul', { class: 'given' }, ...shown);
};

/** Build the checker in `place`. Nothing that is dropped leaves the page. */
export const showChecker = (place: HTMLElement, t: ProofTexts, language: string, first: Given = NOTHING): void => {
  let given = first;
  const input = element('input', { type: 'file', multiple: '', id: 'proof-files' }) as HTMLInputElement;
  const label = element('label', { for: 'proof-files' }, t.drop);
  const zone = element('div', { class: 'zone' }, label, input);
  const progress = element('progress', { max: '1', hidden: '', 'aria-label': t.reading }) as HTMLProgressElement;
  const result = element('div', { role: 'status', class: 'verdict' });
  const list = element('div', {});
  const look = async (): Promise<void> => {
    progress.hidden = false;
    const now = given;
    const verdict = await check(now, (part) => {
      progress.value = part;
    });
    progress.hidden = true;
    if (now !== given) return;
    again.hidden = given === NOTHING;
    list.replaceChildren(listOf(given, t));
    result.replaceChildren(...sentence(verdict, given, t, language));
  };
  const add = async (files: Iterable<File>): Promise<void> => {
    for (const file of files) given = await sort(given, file);
    await look();
  };
  const failed = (error: unknown): void => {
    progress.hidden = true;
    result.replaceChildren(line('bad', '✗', t.unreadable), element('p', {}, String(error)));
  };
  input.addEventListener('change', () => {
    add(Array.from(input.files ?? [])).catch(failed);
    input.value = '';
  });
  receive(zone, (files) => add(files).catch(failed));
  const again = element('button', { type: 'button' }, t.startOver);
  again.addEventListener('click', () => {
    given = NOTHING;
    look().catch(failed);
  });
  again.hidden = first === NOTHING;
  const key = keyField(t, (text) => {
    given = { ...given, key: text.trim() || null };
    look().catch(failed);
  });
  place.replaceChildren(element('p', {}, t.stays), zone, list, progress, result, key, again);
  if (first !== NOTHING) look().catch(failed);
};
