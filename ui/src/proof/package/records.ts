// The signed entries of an excerpt, and the records of who and why in them (docs/FORMAT.md, sections 2 and 13).
import { Reader, base64, hash, hex, need, text } from '../bytes.ts';
import { isChainOf } from '../log.ts';
import { charsOf } from '../path.ts';
import { signatureHolds } from '../transaction.ts';

/** A transfer has no `tag`. `who` is the end of the salt. `key` and `value` are empty unless it is a value of one part. */
export type Signed = {
  txid: string;
  author: Uint8Array;
  time: Date;
  who: string;
  tag: number | null;
  body: Reader;
  key: string;
  value: Uint8Array;
};

const VALUE = 21;
const BODIES = new Set([1, 2, 3, 4, 5, 6, 8, 16, 18, VALUE, 23]);

export const signedOf = (bytes: Uint8Array, origin: string, tags = BODIES): Signed => {
  const body = new Reader(bytes.subarray(0, -64));
  need(bytes.length <= 65_535 && body.u8() === 1 && isChainOf(body, origin), 'otherLog');
  const [envelope, author] = [body.u8(), body.take(64)];
  need(envelope <= 1 && signatureHolds(bytes, author), 'badAuthor');
  if (envelope === 0) body.u64();
  const [time, who, tag] = [body.time(), charsOf(body.take(16).subarray(8)), envelope === 0 ? body.u8() : null];
  need(tag === null || tags.has(tag), 'malformed');
  const txid = hex(hash(Uint8Array.of(0), bytes));
  const signed = { txid, author, time, who, tag, body, key: '', value: new Uint8Array() };
  if (tag !== VALUE) return signed;
  const [key, otherParts, value] = [body.bytes(), body.u8() + body.u8(), body.option(() => body.bytes())];
  body.end();
  return value && !otherParts ? { ...signed, key: charsOf(key), value } : signed;
};

const KINDS = {
  text: (value: unknown): value is string => typeof value === 'string' && !/\p{Cs}/u.test(value),
  number: (value: unknown): value is number => Number.isSafeInteger(value) && Number(value) >= 0,
  flag: (value: unknown): value is boolean => typeof value === 'boolean',
  list: (value: unknown): value is unknown[] => Array.isArray(value),
};
type Kinds = { text: string; number: number; flag: boolean; list: unknown[] };
type Shape = Record<string, keyof Kinds>;
type Fields<Needed extends Shape, Optional extends Shape> = { [Name in keyof Needed]: Kinds[Needed[Name]] } & {
  [Name in keyof Optional]?: Kinds[Optional[Name]] | null;
};

const fieldsOf = <Needed extends Shape, Optional extends Shape>(
  found: unknown,
  needed: Needed,
  optional: Optional,
): Fields<Needed, Optional> => {
  const fields = Object(found) as Record<string, unknown>;
  for (const [name, kind] of Object.entries({ ...needed, ...optional }))
    need(KINDS[kind](fields[name]) || (name in optional && (fields[name] ?? null) === null), 'malformed');
  return fields as Fields<Needed, Optional>;
};

const jsonOf = (value: Uint8Array): unknown => {
  try {
    return JSON.parse(new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(value));
  } catch {
    return null;
  }
};

const ACTOR = {
  uid: 'number',
  user: 'text',
  login: 'number',
  login_user: 'text',
  program: 'text',
  node: 'text',
} as const;
export type Actor = Fields<{ via: 'text' }, typeof ACTOR>;

export const actorsOf = (value: Uint8Array): Actor[] =>
  fieldsOf(jsonOf(value), { blind: 'text', by: 'list' }, {}).by.map((actor) => fieldsOf(actor, { via: 'text' }, ACTOR));

export const noteOf = (value: Uint8Array): { number: number; path: string; note: string } => {
  const note = fieldsOf(jsonOf(value), { path: 'text', change: 'number', text: 'text' }, { path_b64: 'text' });
  const path = typeof note.path_b64 === 'string' ? base64(note.path_b64) : text.encode(note.path);
  return { number: note.change, path: charsOf(path), note: note.text };
};

export type Export = Fields<{ change: 'number'; note: 'number'; sha256: 'text' }, { stamp: 'text'; part: 'flag' }>;

export const exportOf = (value: Uint8Array): Export =>
  fieldsOf(jsonOf(value), { change: 'number', note: 'number', sha256: 'text' }, { stamp: 'text', part: 'flag' });
