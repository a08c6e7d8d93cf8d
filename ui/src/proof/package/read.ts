// Checks all of a package that does not depend on whom somebody trusts (docs/FORMAT.md, section 14).
import { digest } from '../../hash.ts';
import { address, base64, hash, hex, need, same, text } from '../bytes.ts';
import { continues, growthOf, isGrowth } from '../growth.ts';
import { type Head, logProof } from '../log.ts';
import { bytesOf, charsOf } from '../path.ts';
import { MOST_SAVED_NOTE, decode, tidy } from '../text.ts';
import { type TimeLine, timeLinesOf } from '../time-line.ts';
import { isStamp } from '../witnesses.ts';
import { Bag, PROOF, type Step, blaming, demand, linesIn } from './bag.ts';
import { Excerpt, type Statement } from './excerpt.ts';
import { type Export, exportOf, signedOf } from './records.ts';
import { type Listed, Tables } from './tables.ts';

/** A package whose parts fit together. Its statements and the signatures of its checkpoint are not checked yet. */
export type Package = {
  head: Head;
  /** The lines of the proof. They must be valid, but confirm nothing. */
  times: TimeLine[];
  record: Export;
  author: string;
  exported: Date;
  stamp: { reply: Uint8Array; stamped: Uint8Array } | null;
  name: string;
  isEncrypted: boolean;
  created: Date;
  last: { index: number; time: Date };
  statements: Statement[];
  withheld: number;
  withheldNotes: number;
  isComplete: boolean;
  listed: Listed[];
  /** The files of the folder that have no row. */
  unlisted: string[];
};

export const LOG = 'evidence/log.txt';
export const STAMP = 'export.tsr';
const GROWTH = 'export.growth';
const TAGS = 'tagmanifest-sha256.txt';
const MANIFEST = 'manifest-sha256.txt';
const NAMES = 'evidence/names.txt';
/** No longer file is hashed beside others, because each may be in memory as a whole. */
const SMALL = 1 << 20;
const AT_ONCE = 16;
/** Two paths in base64 are shorter. */
const MOST_NAMES_LINE = 90_000;

/** `size` is kept, because a browser blocks the page while it asks the disk for it. */
type Named = { name: string; sha256: string; file: File; size: number };

const bytesIn = async (file: Blob): Promise<Uint8Array> => new Uint8Array(await file.arrayBuffer());
const proofIn = async (file: File): Promise<string> => tidy(decode(await bytesIn(file.slice(0, MOST_SAVED_NOTE))));

/** Take the files that a manifest names. */
const namedIn = async (bag: Bag, manifest: File, own: string, step: Step): Promise<Named[]> => {
  const found: Named[] = [];
  let read = 0;
  for await (const line of linesIn(manifest, own)) {
    const [, sha256, name] = /^([0-9a-f]{64}) {2}(.+)$/.exec(line) ?? [];
    demand(sha256 && name, 'malformed', own);
    const file = bag.take(name);
    found.push({ name, sha256, file, size: file.size });
    read += line.length;
    await step('list', read / manifest.size);
  }
  return found;
};

const compareHashes = async (all: Named[], step: Step): Promise<void> => {
  // Opening a file takes as long as reading this much.
  const weightOf = ({ size }: Named): number => size + SMALL / 8;
  const total = all.reduce((sum, one) => sum + weightOf(one), 0);
  let done = 0;
  const compare = async (one: Named): Promise<void> => {
    const found = await digest(one.file, (part) => step('files', (done + part * one.size) / total));
    demand(found === one.sha256, 'changed', one.name);
    done += weightOf(one);
  };
  const small = all.filter(({ size }) => size <= SMALL);
  for (let at = 0; at < small.length; at += AT_ONCE) await Promise.all(small.slice(at, at + AT_ONCE).map(compare));
  for (const one of all) if (one.size > SMALL) await compare(one);
};

const excerptIn = async (file: File, origin: string, bucket: string, step: Step): Promise<Excerpt> => {
  const excerpt = new Excerpt(origin, bucket);
  let read = 0;
  for await (const line of linesIn(file, LOG)) {
    if (read > 0) excerpt.walk(line);
    else need(line === 'wizefs.invalid/excerpt@v1', 'malformed');
    read += line.length + 1;
    await step('log', read / file.size);
  }
  return excerpt;
};

const namesIn = async (file: File | undefined): Promise<Map<string, string>> => {
  const names = new Map<string, string>();
  for await (const line of linesIn(file ?? new Blob(), NAMES)) {
    need(line.length <= MOST_NAMES_LINE, 'malformed');
    const [stored, plain, more] = line.split(' ').map((encoded) => charsOf(base64(encoded)));
    need(stored !== undefined && plain !== undefined && more === undefined && !names.has(stored), 'malformed');
    names.set(stored, plain);
  }
  return names;
};

/** The tag manifest has the files that the format names, and no other. Those in evidence/time are copies from the log. */
const compareTags = (tags: Named[], { statements, isEncrypted }: Excerpt): void => {
  const always = [MANIFEST, 'files.csv', 'audit.csv', LOG, 'bagit.txt', 'bag-info.txt', 'report.html'];
  const expected = new Map<string, Uint8Array | null>(always.map((name) => [name, null]));
  for (const { name, confirmed, statement } of statements.values()) {
    if (!isStamp(statement)) continue;
    expected.set(`evidence/time/${confirmed.size}.txt`, text.encode(confirmed.body));
    expected.set(`evidence/time/${confirmed.size}-${name}.tsr`, statement);
  }
  for (const { name, sha256 } of tags) {
    const copy = expected.get(name);
    demand(expected.delete(name) || (isEncrypted && name === NAMES), 'added', name);
    demand(!copy || hex(hash(copy)) === sha256, 'untrue', name);
  }
  const [absent] = expected.keys();
  demand(!absent, 'absent', absent ?? '');
};

/** The numbers of changes and of notes. */
const withheldIn = (
  { highest, passedOver, notes, folder }: Excerpt,
  { change, note, part }: Export,
): [number, number] => {
  const present = [...notes].filter((number) => number > 0);
  demand(highest <= change && present.every((number) => number <= note), 'untrue', PROOF);
  if (part) return [0, 0];
  return [Math.max(passedOver + change - highest, folder.priorsFit ? 0 : 1), note - present.length];
};

const exportIn = async (
  file: File,
): Promise<Pick<Package, 'head' | 'times' | 'record' | 'author' | 'exported'> & { bucket: string }> => {
  const { bytes, head } = logProof(await proofIn(file));
  const { key, value, author, time } = signedOf(bytes, head.origin);
  need(key.slice(0, -32) === '\xffexport/', 'malformed');
  const [times, record, bucket] = [timeLinesOf(head), exportOf(value), hex(bytesOf(key.slice(-32)))];
  return { head, times, record, bucket, author: address(author), exported: time };
};

const isBeginning = async (excerpt: Excerpt, file: File, head: Head): Promise<boolean> => {
  const proof = await proofIn(file);
  need(isGrowth(proof), 'malformed');
  const growth = growthOf(proof);
  const isSame = growth.head.size === head.size && same(growth.head.root, head.root);
  return isSame && continues(growth, excerpt.headAt(excerpt.size));
};

/** What is quickly checked comes first. Throws the first `Flaw`. */
export const readPackage = async (files: [string, File][], step: Step): Promise<Package> => {
  const bag = new Bag(files);
  const { bucket, ...signed } = await blaming(PROOF, 'malformed', () => exportIn(bag.take(PROOF)));
  const { head, record } = signed;
  const growth = bag.take(GROWTH);
  const manifest = await bag.checked(TAGS, record.sha256);
  const reply = typeof record.stamp === 'string' ? await bag.checked(STAMP, record.stamp) : null;
  const tags = await namedIn(bag, manifest, TAGS, step);
  await compareHashes(tags, () => step('list', 0));
  const tag = (wanted: string): File => {
    const found = tags.find(({ name }) => name === wanted);
    demand(found, 'absent', wanted);
    return found.file;
  };
  const data = await namedIn(bag, tag(MANIFEST), MANIFEST, step);
  bag.end();

  const excerpt = await blaming(LOG, 'malformed', () => excerptIn(tag(LOG), head.origin, bucket, step));
  const { name, isEncrypted, created, last } = excerpt;
  demand(last, 'malformed', LOG);
  demand(await blaming(GROWTH, 'malformed', () => isBeginning(excerpt, growth, head)), 'notInLog', LOG);
  compareTags(tags, excerpt);
  const [withheld, withheldNotes] = withheldIn(excerpt, record);
  const isComplete = !record.part && withheld === 0;

  const names = await blaming(NAMES, 'malformed', () => namesIn(tags.find((one) => one.name === NAMES)?.file));
  const tables = new Tables(excerpt, names);
  await tables.compareAudit(tag('audit.csv'), step);
  const [listed, unlisted] = await blaming(LOG, 'malformed', () =>
    tables.compareFiles(tag('files.csv'), isComplete, step),
  );
  const inBag = listed.filter(({ file }) => file);
  demand(inBag.length === data.length, 'untrue', MANIFEST);
  inBag.forEach(({ file, sha256, size }, at) => {
    const one = data[at];
    demand(one?.name === file && one.sha256 === sha256, 'untrue', `${MANIFEST}:${at + 1}`);
    demand(String(one.size) === size, 'changed', file);
  });
  await compareHashes(data, step);

  const stamp = reply && { reply: await bytesIn(reply.slice(0, SMALL)), stamped: await bytesIn(manifest) };
  const statements = [...excerpt.statements.values()];
  return {
    ...signed,
    stamp,
    name,
    isEncrypted,
    created,
    last,
    statements,
    withheld,
    withheldNotes,
    isComplete,
    listed,
    unlisted,
  };
};
