// Walks evidence/log.txt, and collects what it says about one bucket (docs/FORMAT.md, "The excerpt").
import { Reader, base64, decimal, fromHex, hash, hex, need, unlessRefused } from '../bytes.ts';
import { type Head, hashOf, node } from '../log.ts';
import { bytesOf, charsOf, readable } from '../path.ts';
import { type TimeLine, withLine } from '../time-line.ts';
import { type Change, changeOf } from '../transaction.ts';
import { claimedTime } from '../witnesses.ts';
import { type Event, Folder, UNLOGGED, isDeparture } from './folder.ts';
import { type Actor, type Signed, actorsOf, noteOf, signedOf } from './records.ts';
import { Signers } from './signers.ts';

/** `time` is what it claims. */
export type Statement = TimeLine & { name: string; time: number | null };

/** A checkpoint that voters or a main chain have signed. `name` and `time` are what the tables say. */
export type Dated = { name: string; time: number; confirmed: Head };

/** The last complete subtree of a log, and those before it. */
type Subtree = { count: number; root: Uint8Array; before: Subtree | undefined };

const CREATE = 1;
const FILE = 3;
const ENCRYPTED = 4;
const MOST_LINE = 1_000_000;

const numberOf = (bigEndian: string): number => Number(`0x${hex(bytesOf(bigEndian))}`);

export class Excerpt {
  readonly #origin: string;
  readonly #bucket: string;
  /** The log at the end of each line. */
  readonly #ends = new Map<number, Subtree>();
  readonly #who = new Map<string, Actor[]>();
  size = 0;
  name = '';
  isEncrypted = false;
  /** Whether the package has format 1. */
  isOld = false;
  created = { index: 0, time: new Date(0) };
  readonly dates: Dated[] = [];
  readonly signers = new Signers();
  /** The last change, or else the creation. Its index is `UNLOGGED` once something has been moved in. */
  last: { index: number; time: Date } | null = null;
  hasMoves = false;
  readonly statements = new Map<string, Statement>();
  readonly events: Event[] = [];
  /** The highest number of a change, and how many were passed over on the way to it. */
  highest = 0;
  passedOver = 0;
  readonly notes = new Set<number>();
  readonly folder = new Folder();

  constructor(origin: string, bucket: string) {
    this.#origin = origin;
    this.#bucket = bucket;
  }

  walk(line: string): void {
    const [, entry, skipped, root = ''] = /^entry (\S+)$|^skip (\S+) (\S+)$/.exec(line) ?? [];
    need(line.length <= MOST_LINE, 'malformed');
    const [, kind, seconds = '', signature] = /^(voters|anchor) (\S+) (.*)$/.exec(line) ?? [];
    if (kind) {
      this.dates.push({
        name: `(${kind})`,
        time: decimal(seconds),
        confirmed: withLine(this.headAt(this.size), `${signature}\n`),
      });
      return;
    }

    if (line.startsWith('moved ')) return this.#takeMove(new Reader(base64(line.slice('moved '.length))));

    const count = entry ? 1 : decimal(skipped ?? '');
    need(/^10*$/.test(count.toString(2)) && this.size % count === 0, 'malformed');
    const signed = entry ? signedOf(base64(entry), this.#origin) : null;
    if (signed) this.#take(signed);
    let top: Subtree = {
      count,
      root: signed ? fromHex(signed.txid) : hashOf(root),
      before: this.#ends.get(this.size),
    };
    while (top.before?.count === top.count)
      top = { count: 2 * top.count, root: node(top.before.root, top.root), before: top.before.before };
    this.size += count;
    need(Number.isSafeInteger(this.size), 'malformed');
    this.#ends.set(this.size, top);
  }

  headAt(size: number): Head {
    const top = this.#ends.get(size);
    need(top, 'badTime');
    let { root } = top;
    for (let { before } = top; before; { before } = before) root = node(before.root, root);
    const body = `${this.#origin}\n${size}\n${btoa(charsOf(root))}\n`;
    return { origin: this.#origin, size, root, body, signatures: [] };
  }

  #take(signed: Signed): void {
    const { txid, tag, body, key, value, author, time } = signed;
    const [kind, end] = [key.slice(0, -8), key.slice(-8)];
    const isStatement = key.startsWith('\xfftime/') && value.length > 0;
    this.signers.take(signed, this.size);

    if (txid === this.#bucket) {
      need(tag === CREATE && !this.last, 'malformed');
      this.name = readable(charsOf(body.bytes()));
      this.isEncrypted = body.u8() === ENCRYPTED;
      body.end();
      this.created = { index: this.size, time };
      this.last = this.created;
      this.signers.addAuthor(author, this.size);
    } else if (tag === FILE) {
      const change = changeOf(body);
      body.end();
      if (change.bucket !== this.#bucket) return;
      this.#apply(change, this.#event(signed, change), this.size);
    } else if (isStatement) {
      const [, name] = /^\xfftime\/([a-z0-9._-]{1,64})\/$/.exec(kind) ?? [];
      need(name && !this.statements.has(key), 'badTime');
      const confirmed = this.headAt(numberOf(end));
      this.statements.set(key, { name, confirmed, statement: value, time: claimedTime(value) });
    } else if (kind === '\xffwho/' && end === charsOf(hash(value).subarray(0, 8))) {
      this.#who.set(hex(author) + end, unlessRefused(() => actorsOf(value)) ?? []);
    } else if (kind === `\xffnote/${charsOf(fromHex(this.#bucket))}`) {
      const note = unlessRefused(() => noteOf(value));
      if (!note) return;
      this.#event(signed, { op: 'note', ...note });
      this.notes.add(numberOf(end));
    }
  }

  #takeMove(reader: Reader): void {
    const [txid, author, who, time] = [hex(reader.take(32)), reader.take(64), charsOf(reader.take(8)), reader.time()];
    const change = changeOf(reader);
    reader.end();
    need(this.last && change.bucket === this.#bucket && change.path !== '' && change.from === null, 'malformed');
    const event = { ...change, index: UNLOGGED, txid, time, actors: this.#who.get(hex(author) + who) ?? [] };
    this.events.push(event);
    this.hasMoves = true;
    this.#apply(change, event, isDeparture(change.op) ? 0 : UNLOGGED);
  }

  /** A witness must confirm the entry `index` to confirm the folder after this change. */
  #apply(change: Change, event: Event, index: number): void {
    this.folder.apply(change, event);
    this.folder.priorsFit &&= change.number > this.highest;
    this.passedOver += Math.max(0, change.number - this.highest - 1);
    this.highest = Math.max(this.highest, change.number);
    this.last = { index: Math.max(this.last?.index ?? 0, index), time: event.time };
  }

  #event({ txid, time, author, who }: Signed, said: Pick<Event, 'op' | 'number' | 'path'>): Event {
    need(this.last, 'malformed');
    const event = { ...said, index: this.size, txid, time, actors: this.#who.get(hex(author) + who) ?? [] };
    this.events.push(event);
    this.signers.addAuthor(author, this.size);
    return event;
  }
}
