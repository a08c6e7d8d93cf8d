// The changes of a folder in a period, with their notes, and the same as a table.
import { namesOf, personOf } from './actors.ts';
import type { LogLine } from './api-types.ts';
import { lines } from './api.ts';
import { pathCell, rowOf, textCell, timeCell } from './proof/package/cells.ts';
import type { who } from './texts/en-who.ts';

/** From and before these times, in milliseconds. */
export type Period = { start: number; end: number };
export type Change = { line: LogLine; notes: LogLine[] };

/** Clocks differ and can be wrong, so the reading ends only after this many older entries in a row. */
const MAX_OLDER = 1000;

/** The newest first. A note about a change outside of the period is a change of its own. */
export const changesIn = async (url: string, { start, end }: Period, most = Infinity): Promise<Change[]> => {
  const reading = new AbortController();
  const found = new Map<string, Change>();
  const notes = new Map<number, LogLine[]>();
  let older = 0;
  try {
    for await (const line of lines<LogLine>(url, { signal: reading.signal })) {
      const time = Date.parse(line.time);
      const number = line.change ?? 0;
      older = time < start ? older + 1 : 0;
      if (older > MAX_OLDER || found.size >= most) break;
      const isNote = line.op === 'note';
      if (isNote && number) notes.set(number, [line, ...(notes.get(number) ?? [])]);
      if (time < start || time >= end || line.op === 'who' || line.op === 'snapshot') continue;
      const own = isNote ? [] : (notes.get(number) ?? []);
      for (const note of own) found.delete(note.txid);
      found.set(line.txid, { line, notes: own });
    }
  } finally {
    reading.abort();
  }
  return [...found.values()];
};

export const peopleOf = ({ line }: Change, words: typeof who): string[] =>
  line.by?.map((actor) => personOf(actor, words)) ?? [];

const COLUMNS = ['time', 'operation', 'path', 'from', 'size', 'sha256', 'who', 'cause', 'note', 'block', 'txid'];

const nameCell = (text: string | null | undefined, base64: string | null | undefined): string =>
  base64 ? pathCell(atob(base64)) : textCell(text ?? '');

/** CSV with the oldest change first. Its cells are written as in a package. */
export const tableOf = (changes: Change[], words: typeof who): string => {
  const rows = changes
    .toReversed()
    .map(({ line, notes }) => [
      timeCell(Date.parse(line.time) / 1000),
      line.op,
      nameCell(line.path, line.path_b64),
      nameCell(line.from, line.from_b64),
      String(line.size ?? ''),
      line.sha256 ?? '',
      textCell(namesOf(line.by ?? [], words)),
      line.cause ?? '',
      textCell((['note', 'hold'].includes(line.op) ? [line] : notes).map(({ target }) => target).join(' | ')),
      String(line.block ?? ''),
      line.txid,
    ]);
  return `\u{feff}${[COLUMNS, ...rows].map((row) => `${rowOf(row)}\n`).join('')}`;
};
