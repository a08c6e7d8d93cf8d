// The folder that some changes give (docs/FORMAT.md, "What the ledger accepts" and "The folder").
import { need } from '../bytes.ts';
import type { Content } from '../content.ts';
import type { Change } from '../transaction.ts';
import type { Actor } from './records.ts';

/** A change or a note. `before` and `after` are the contents at its path. */
export type Event = {
  index: number;
  txid: string;
  time: Date;
  actors: Actor[];
  op: string;
  number: number;
  path: string;
  from?: string | null;
  cause?: string;
  note?: string;
  before?: Content | undefined;
  after?: Content | undefined;
  /** Whether `before` is the entry that the change names. */
  priorFits?: boolean;
  /** Of a put: the index of the first put of this content. */
  origin?: number;
};

/** The index of a move that the exporter of a part states. It is in no log, so no witness confirms it. */
export const UNLOGGED = Infinity;

export const isDeparture = (op: string): boolean => op === 'remove' || op === 'rmdir';

const MARKS = ['foreign', 'accepted', 'recovered'] as const;
/** wizefs has not seen this content being written. That stays until the content changes. */
export type Mark = (typeof MARKS)[number];

export const markOf = ({ op, cause }: Event): Mark | undefined =>
  op === 'accept' ? 'accepted' : MARKS.find((mark) => mark === cause);

/** `txid` has last set or moved it. A folder has `names`, and anything else a `leaf`. */
export type Entry = {
  txid: string;
  names?: Map<string, Entry>;
  leaf?: { content: Content; put: Event; cause: string; mark: Mark | undefined };
};

const MOST_PATH = 16_383;

/** Contents are the same if these texts are. A file without hashes has none. */
const identityOf = (content: Content): string | null => {
  if (content.kind === 'link') return `link ${content.target}`;
  return content.hashes && `${content.kind} ${content.size} ${content.hashes.blake3} ${content.hashes.sha256}`;
};

/** A part may imply a folder by another change than the bucket. */
const isGap = (entry: Entry | undefined, named: string | null): boolean =>
  named !== null && !entry?.names && entry?.txid !== named;

export class Folder {
  readonly #top = new Map<string, Entry>();
  /** Whether each number was above all before it, and each `prior` and `source` the entry that was there. */
  priorsFit = true;
  /** The paths at which a change names an earlier one that is not shown. */
  readonly gaps = new Set<string>();

  #at(path: string): Entry | undefined {
    let found: Entry | undefined = { txid: '', names: this.#top };
    for (const name of path.split('/')) found = found?.names?.get(name);
    return found;
  }

  #set(path: string, entry: Omit<Entry, 'txid'> | undefined, txid: string): void {
    if (!entry && !this.#at(path)) return;
    const above = path.split('/');
    const last = above.pop() ?? '';
    let names = this.#top;
    for (const name of above) {
      const below = names.get(name)?.names ?? new Map<string, Entry>();
      if (below !== names.get(name)?.names) names.set(name, { txid, names: below });
      names = below;
    }
    if (entry) names.set(last, { ...entry, txid });
    else names.delete(last);
  }

  apply({ op, path, from, content, cause, prior, source }: Change, event: Event): void {
    const { txid } = event;
    const [old, moved] = [this.#at(path), from === null ? undefined : this.#at(from)];
    this.priorsFit &&= prior === (old?.txid ?? null) && source === (moved?.txid ?? null);
    event.priorFits = prior === old?.txid;
    if (op !== 'mkdir' && op !== 'rmdir' && isGap(old, prior)) this.gaps.add(path);
    if (from !== null && isGap(moved, source)) this.gaps.add(from);

    if (content) {
      const identity = identityOf(content);
      const put = identity && old?.leaf && identity === identityOf(old.leaf.content) ? old.leaf.put : event;
      const mark = markOf(event) ?? (put === event ? undefined : old?.leaf?.mark);
      event.origin = put.index;
      this.#set(path, { leaf: { content, put, mark, cause: op === 'accept' ? 'accepted' : cause } }, txid);
    } else if (op === 'mkdir') {
      if (path) this.#set(path, { names: old?.names ?? new Map() }, txid);
    } else if (from === null) {
      this.#set(path, undefined, txid);
    } else if (op === 'exchange' || moved) {
      this.#set(from, op === 'exchange' ? old : undefined, txid);
      this.#set(path, moved, txid);
    }
    event.before = old?.leaf?.content;
    event.after = this.#at(path)?.leaf?.content;
  }

  entries(): [string, Entry][] {
    const found = [...this.#top];
    for (const [path, { names }] of found) {
      need(path.length <= MOST_PATH, 'malformed');
      for (const [name, below] of names ?? []) found.push([`${path}/${name}`, below]);
    }
    return found;
  }
}
