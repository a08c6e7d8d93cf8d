// The place where proofs are checked, without any library: the same in the interface and in the page that works from a disk.
import { type Child, element, line, receive, safe } from '../dom.ts';
import type { ProofTexts } from '../texts/en.ts';
import { type Row, check } from './check.ts';
import { type Item, itemOf } from './evidence.ts';
import { showRows } from './rows.ts';

const keyField = (t: ProofTexts, choose: (key: string) => void): HTMLElement => {
  const input = element('textarea', { rows: '3', spellcheck: 'false' }) as HTMLTextAreaElement;
  const button = element('button', { type: 'button' }, t.takeKey);
  button.addEventListener('click', () => choose(input.value));
  return element('details', {}, element('summary', {}, t.haveKey), element('label', {}, t.keyOfLog, input), button);
};

/** The keys, policies and roots that are believed. They have no row of their own, and would be unseen until a proof names their log. */
const listOf = (items: Item[], rows: Row[], t: ProofTexts): HTMLElement[] => {
  const compared = new Set(
    rows.map(({ file }) => (file?.role === 'file' || file?.role === 'roots' ? file.given : undefined)),
  );
  const names = items
    .filter(({ role, given }) => (role === 'policy' || role === 'roots') && !compared.has(given))
    .map(({ name }) => safe(name));
  return names.length > 0 ? [element('p', {}, `${t.roles.policy}: ${names.join(', ')}`)] : [];
};

/** Build the checker in `place`. Nothing that is dropped leaves the page. */
export const showChecker = (place: HTMLElement, t: ProofTexts, language: string, first: Item[] = []): void => {
  const input = element('input', { type: 'file', multiple: '', id: 'proof-files' }) as HTMLInputElement;
  const zone = element('div', { class: 'zone' }, element('label', { for: 'proof-files' }, t.drop), input);
  const progress = element('progress', { max: '1', hidden: '', 'aria-label': t.reading }) as HTMLProgressElement;
  const result = element('div', { role: 'status', class: 'verdict' });
  const list = element('div', {});
  const again = element('button', { type: 'button', hidden: '' }, t.startOver);
  let items: Item[] = [];
  let latest = Promise.resolve();
  const look = async (): Promise<Child[]> => {
    for (const { given } of items) if (given) given.progress = (part) => progress.setAttribute('value', String(part));
    again.hidden = items.length === 0;
    const rows = await check(items);
    list.replaceChildren(...listOf(items, rows, t));
    return showRows(rows, { t, language });
  };
  /** One change at a time. The old verdict goes at once, because it says nothing about the new files. */
  const change = (next: () => Item[] | Promise<Item[]>): void => {
    result.replaceChildren();
    progress.hidden = false;
    const run = async (): Promise<Child[]> => {
      items = await next();
      return look();
    };
    const mine: Promise<void> = latest
      .then(run)
      .catch((error: unknown) => [line('bad', '✗', t.unreadable), element('p', {}, safe(String(error)))])
      .then((shown) => {
        if (mine !== latest) return;
        progress.hidden = true;
        result.replaceChildren(...shown);
      });
    latest = mine;
  };
  const add = (files: File[]): void => change(async () => [...items, ...(await Promise.all(files.map(itemOf)))]);
  input.addEventListener('change', () => {
    add(Array.from(input.files ?? []));
    input.value = '';
  });
  receive(zone, add);
  again.addEventListener('click', () => change(() => []));
  const key = keyField(t, (text) => {
    const typed: Item[] = text.trim() ? [{ role: 'policy', text, name: t.typedKey, given: null }] : [];
    change(() => [...items.filter(({ role, given }) => role !== 'policy' || given), ...typed]);
  });
  place.replaceChildren(element('p', {}, t.stays), zone, list, progress, result, key, again);
  if (first.length > 0) change(() => first);
};
