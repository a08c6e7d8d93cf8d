// The one list of all that limits a package (docs/FORMAT.md, "Exceptions").
import { en } from '../../texts/en-package.ts';
import { decimal, need } from '../bytes.ts';
import { secondsOf } from '../times.ts';
import { timeCell } from './cells.ts';
import { type Event, UNLOGGED, markOf } from './folder.ts';
import type { Package } from './read.ts';
import type { earliestOf } from './tables.ts';

type Code = keyof typeof en.exceptions;
export type Exception = { code: Code; count: number; items: string[] };

/** The texts have the order of the list. */
const CODES = Object.keys(en.exceptions) as Code[];
/** The reasons that an exporter may give for a missing content. */
const REASONS: Code[] = ['excluded', 'trashed', 'damaged', 'not-kept'];
const DAY = 86_400;

export class Exceptions {
  readonly #found = new Map<Code, Exception>();

  add(code: Code, count = 0, items: string[] = []): void {
    const found = this.#found.get(code) ?? { code, count: 0, items: [] };
    found.count += count;
    for (const item of items) found.items.push(item);
    this.#found.set(code, found);
  }

  /** Add items, each of which counts once. */
  list(code: Code, items: string[]): void {
    if (items.length > 0) this.add(code, items.length, items);
  }

  items(code: Code): string[] {
    return this.#found.get(code)?.items ?? [];
  }

  all(): Exception[] {
    return CODES.flatMap((code) => this.#found.get(code) ?? []);
  }

  /** Add the lines of evidence/stated.txt. */
  async read(lines: AsyncIterable<string>): Promise<void> {
    for await (const line of lines) {
      const [, name, isItem, rest = ''] = /^([a-z-]+)(:?) (.*)$/s.exec(line) ?? [];
      const code = CODES.find((known) => known === name);
      need(code, 'malformed');
      this.add(code, isItem ? 0 : decimal(rest), isItem ? [rest] : []);
    }
  }
}

/** Go through the creation, the changes and the notes. Returns the changes that did not come through wizefs, by their origin. */
const addRows = (
  all: Exceptions,
  { excerpt, tables }: Package,
  trusted: ReturnType<typeof earliestOf>,
): Map<number, string> => {
  const creation: Event = { ...excerpt.created, op: 'create', path: excerpt.name, txid: '', actors: [], number: 0 };
  const outside = new Map<number, string>();
  let lastSecond = 0;
  for (const event of [creation, ...excerpt.events]) {
    const { op, index, origin = index, cause = op, actors } = event;
    if (index === UNLOGGED) {
      all.add('moves', 1);
      continue;
    }
    const second = secondsOf(event.time);
    const item = (): string => `${op} ${tables.shown(event.path)}: ${timeCell(second)}`;

    const confirmed = trusted(index)?.time;
    if (confirmed === undefined) all.add('unconfirmed', 1);
    else if (Math.abs(confirmed - second) > DAY)
      all.list(confirmed > second ? 'confirmed-late' : 'dated-ahead', [`${item()} / ${timeCell(confirmed)}`]);
    if (second + 1 < lastSecond) all.list('backwards', [item()]);
    if (op !== 'note') lastSecond = second;

    if (markOf(event) && !outside.has(origin)) outside.set(origin, item());
    if (actors.length === 0 && ['note', 'mount', 'put'].includes(cause)) all.add('no-author', 1);
  }
  return outside;
};

/** The exceptions, and whether the content of a file is missing. `trusted` gives the time that the reader believes. */
export const exceptionsOf = (read: Package, trusted: ReturnType<typeof earliestOf>): [Exception[], boolean] => {
  const { excerpt, tables, stated, withheld, withheldNotes } = read;
  const all = new Exceptions();
  const outside = addRows(all, read, trusted);

  const arrivals = excerpt.events.filter(({ index, after }) => index === UNLOGGED && after);
  const movedIn = new Set(arrivals.map(({ path }) => tables.shown(path)));
  const missing: string[] = [];
  for (const { path, file, kind, entry } of read.listed) {
    if (kind === 'file' && !file) missing.push(path);
    if (entry.leaf?.put.index === UNLOGGED) movedIn.add(path);
    if (!entry.leaf?.mark) continue;
    all.list(entry.leaf.mark, [path]);
    outside.delete(entry.leaf.put.index);
  }
  const explained = new Set(REASONS.flatMap((code) => stated.items(code)));
  all.list(
    'left-out',
    missing.filter((path) => !explained.has(path)),
  );

  if (excerpt.isOld) all.add('old-format');
  if (read.record.part) all.add('part');
  if (excerpt.isEncrypted) all.add('encrypted');
  if (withheld > 0) all.add('withheld', withheld);
  if (withheldNotes > 0) all.add('withheld-notes', withheldNotes);
  all.list('moved-in', [...movedIn].toSorted());
  all.list('unlisted', read.unlisted);
  all.list('gaps', Array.from(excerpt.folder.gaps, (path) => tables.shown(path)).toSorted());
  all.list(
    'outside-changes',
    [...outside].toSorted(([a], [b]) => a - b).map(([, item]) => item),
  );
  for (const { code, count, items } of stated.all()) all.add(code, count, items);
  return [all.all(), missing.length + stated.items('unprovable').length > 0];
};
