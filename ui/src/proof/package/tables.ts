// Derives the two tables from an excerpt, and compares them with those of the package (docs/FORMAT.md, "Tables").
import { fromHex, unlessRefused } from '../bytes.ts';
import { type Content, commitmentOf } from '../content.ts';
import { Flaw, type Step, demand, linesIn } from './bag.ts';
import { cellsOf, isNameOf, pathCell, rowOf, shownPath, textCell, timeCell } from './cells.ts';
import type { Excerpt, Statement } from './excerpt.ts';
import { type Entry, type Event, UNLOGGED, isDeparture } from './folder.ts';
import type { Actor } from './records.ts';

const AUDIT =
  'change,time,confirmed_by_time,witness,user,uid,program,via,operation,path,from,size,sha256,previous_sha256,cause,note,txid';
const FILES = 'path,file,kind,size,sha256,target,salt,change,time,confirmed_by_time,witness,cause';

/** What files.csv says of an entry. `file` is empty unless the package has its content. */
export type Listed = { path: string; file: string; kind: string; size: string; sha256: string; entry: Entry };

/** `wrong` is the first row that does not follow from the history, or 0. `unlisted` are the plain paths of the entries without a row. */
export type Files = { listed: Listed[]; wrong: number; unlisted: [string, Entry][] };

type Confirmed = { size: number; time: number; name: string };

/** Gives the earliest of some times for each entry. */
export const earliestOf = (
  all: Pick<Statement, 'name' | 'time' | 'confirmed'>[],
): ((index: number) => Confirmed | undefined) => {
  // For each size, the earliest time of that or a larger one. The largest is first.
  const earliest: Confirmed[] = [];
  for (const { confirmed, time, name } of all.toSorted((a, b) => b.confirmed.size - a.confirmed.size)) {
    const best = earliest.at(-1);
    if (time !== null && (!best || time < best.time || (time === best.time && name < best.name)))
      earliest.push({ size: confirmed.size, time, name });
  }
  return (index) => earliest.findLast(({ size }) => size > index);
};

const userOf = ({ user, node, login_user: login }: Actor): string =>
  `${user ?? ''}${typeof node === 'string' ? `@${node}` : ''}${typeof login === 'string' ? ` (login ${login})` : ''}`;

/** The rows of a table after the names of its columns, each with its number. */
async function* rowsIn(file: Blob, name: string, columns: string, step: Step): AsyncGenerator<[string, number]> {
  let [count, read] = [0, 0];
  for await (const row of linesIn(file, name)) {
    count += 1;
    read += row.length;
    await step('tables', read / file.size);
    if (count > 1) yield [row, count];
    else if (row !== `\ufeff${columns}\r`) yield ['', count];
  }
  demand(count > 0, 'untrue', name);
}

export class Tables {
  readonly #excerpt: Excerpt;
  readonly #names: Map<string, string>;
  readonly #confirmed: ReturnType<typeof earliestOf>;

  constructor(excerpt: Excerpt, names: Map<string, string>) {
    this.#excerpt = excerpt;
    this.#names = names;
    this.#confirmed = earliestOf([...excerpt.statements.values(), ...excerpt.dates]);
  }

  #plain(stored: string): string {
    return this.#names.get(stored) ?? stored;
  }

  shown(stored: string): string {
    return shownPath(this.#plain(stored));
  }

  #when({ number, time, index }: Event): string[] {
    const found = this.#confirmed(index);
    const confirmed = found ? [timeCell(found.time), textCell(found.name)] : ['', ''];
    return [String(number || ''), timeCell(time.getTime() / 1000), ...confirmed];
  }

  #size(content: Content | undefined): string {
    if (!content || content.kind === 'link') return '';
    if (!this.#excerpt.isEncrypted || !content.size) return String(content.size);
    const [records, rest] = [content.size / 4096n, content.size % 4096n];
    return records && rest <= 4040n ? String(4040n * (records - 1n) + rest) : '';
  }

  #sha256(content: Content | undefined): string {
    return (content && content.kind !== 'link' && !this.#excerpt.isEncrypted && content.hashes?.sha256) || '';
  }

  #auditRow(event: Event): string {
    const { op, path, from, before, after, actors } = event;
    const joined = (cell: (actor: Actor) => string): string => (actors.some(cell) ? actors.map(cell).join('; ') : '');
    const isMove = event.index === UNLOGGED;
    const move = isDeparture(op) ? 'move-out' : 'move-in';
    const other = from ?? (after?.kind === 'link' ? after.target : '');
    return rowOf(
      [
        ...this.#when(event),
        textCell(joined(userOf)),
        joined(({ uid }) => String(uid ?? '')),
        textCell(joined(({ program }) => program ?? '')),
        textCell(joined(({ via }) => via)),
        isMove ? move : op,
        pathCell(this.#plain(path)),
        other && pathCell(this.#plain(other)),
        this.#size(after),
        this.#sha256(after),
        this.#excerpt.isOld || event.priorFits ? this.#sha256(before) : '',
        event.cause ?? '',
        textCell(event.note ?? ''),
        isMove ? '' : event.txid,
      ],
      this.#excerpt.isOld,
    );
  }

  async compareAudit(file: Blob, step: Step): Promise<void> {
    const events = this.#excerpt.events.values();
    for await (const [row, place] of rowsIn(file, 'audit.csv', AUDIT, step)) {
      const event = events.next().value;
      if (!event || row !== this.#auditRow(event)) throw new Flaw('untrue', 'audit.csv', place);
    }
    demand(events.next().done, 'untrue', 'audit.csv');
  }

  /** The entries that count, each with its plain path, under the cell of that path. */
  #entries(): Map<string, [string, Entry]> {
    const found = new Map<string, [string, Entry]>();
    for (const [stored, entry] of this.#excerpt.folder.entries()) {
      if (this.#excerpt.isEncrypted && (stored === 'wizefs.key' || (entry.names && stored.endsWith('~')))) continue;
      const path = this.#plain(stored);
      const cell = pathCell(path);
      demand(!found.has(cell), 'malformed', 'evidence/names.txt');
      found.set(cell, [path, entry]);
    }
    return found;
  }

  /** The cells after the path. The exporter chooses the name in the bag, and opens the commitment. Null if he has done so wrongly. */
  #fileCells(given: string[], path: string, { leaf }: Entry): string[] | null {
    if (!leaf) return ['', 'folder', ...Array<string>(9).fill('')];
    const [, file = '', , , sha256 = '', , salt = ''] = given;
    const { content } = leaf;
    const end = [...this.#when(leaf.put), leaf.cause];
    if (content.kind === 'link') return ['', 'link', '', '', pathCell(this.#plain(content.target)), '', ...end];
    if (file && !(content.hashes && isNameOf(file, path))) return null;
    const first = [file, 'file', this.#size(content)];
    if (!file || !this.#excerpt.isEncrypted) return [...first, this.#sha256(content), '', '', ...end];
    const isOpened = unlessRefused(() => commitmentOf(fromHex(salt), sha256)) === content.hashes?.sha256;
    return isOpened ? [...first, sha256, '', salt, ...end] : null;
  }

  async compareFiles(table: Blob, step: Step): Promise<Files> {
    const entries = this.#entries();
    const listed: Listed[] = [];
    let wrong = 0;
    for await (const [row, place] of rowsIn(table, 'files.csv', FILES, step)) {
      const given = cellsOf(row);
      const [path = ''] = given;
      const entry = entries.get(path);
      const cells = entry && this.#fileCells(given, ...entry);
      entries.delete(path);
      if (!cells || row !== rowOf([path, ...cells], this.#excerpt.isOld)) wrong ||= place;
      if (!cells) continue;

      const [file = '', kind = '', size = '', sha256 = ''] = cells;
      listed.push({ path: shownPath(entry[0]), file, kind, size, sha256, entry: entry[1] });
    }
    return { listed, wrong, unlisted: [...entries.values()] };
  }

  /** The result if files.csv cannot be read. */
  withoutRows(): Files {
    return { listed: [], wrong: 1, unlisted: [...this.#entries().values()] };
  }
}
