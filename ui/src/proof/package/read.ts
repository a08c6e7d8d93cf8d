// Checks all of a package that does not depend on whom somebody trusts (docs/FORMAT.md, section 14).
import { base64, hex, need, same } from '../bytes.ts';
import { continues, growthOf, isGrowth } from '../growth.ts';
import { type Head, logProof } from '../log.ts';
import { bytesOf, charsOf } from '../path.ts';
import { MOST_SAVED_NOTE, decode, tidy } from '../text.ts';
import { type TimeLine, timeLinesOf } from '../time-line.ts';
import { isStamp } from '../witnesses.ts';
import { type Flaw, type Listing, PROOF, type Step, blaming, demand, linesIn } from './bag.ts';
import { shownPath, usualName } from './cells.ts';
import { Exceptions } from './exceptions.ts';
import { Excerpt } from './excerpt.ts';
import { Inventory } from './inventory.ts';
import { bytesIn } from './member.ts';
import { type Export, exportOf, signedOf } from './records.ts';
import { type Files, type Listed, Tables } from './tables.ts';

type Signed = {
  head: Head;
  /** The lines of the proof. They must be valid, but confirm nothing. */
  times: TimeLine[];
  bucket: string;
  record: Export;
  author: Uint8Array;
  exported: Date;
  /** Whether the record is in the log, and not in export.sig. */
  isLogged: boolean;
};

/** A package whose parts fit together. Its statements and the signatures of its checkpoint are not checked yet. */
export type Package = Signed & {
  exporter: string;
  isExporterKnown: boolean;
  stamp: { reply: Uint8Array; stamped: Uint8Array } | undefined;
  excerpt: Excerpt;
  tables: Tables;
  last: { index: number; time: Date };
  withheld: number;
  withheldNotes: number;
  isComplete: boolean;
  listed: Listed[];
  /** The files of the folder that have no row. */
  unlisted: string[];
  stated: Exceptions;
};

/** `read` counts only if there are no differences. */
export type Outcome = { read: Package | undefined; differences: Flaw[]; notCovered: string[] };

export const LOG = 'evidence/log.txt';
export const STAMP = 'export.tsr';
const GROWTH = 'export.growth';
const SIGNATURE = 'export.sig';
const TAGS = 'tagmanifest-sha256.txt';
const MANIFEST = 'manifest-sha256.txt';
const FILES = 'files.csv';
const NAMES = 'evidence/names.txt';
const STATED = 'evidence/stated.txt';
/** No longer file is hashed beside others, because each may be in memory as a whole. */
const SMALL = 1 << 20;
const AT_ONCE = 16;
/** Two paths in base64 are shorter. */
const MOST_NAMES_LINE = 90_000;

/** The files that must be in data/. They are all if the whole of files.csv follows from the history. */
type Contents = {
  files: Map<string, { sha256: string; size?: number }>;
  isWhole: boolean;
  /** What the history says of the files without a row, under their usual names. */
  unlisted?: Map<string, string>;
};

const proofIn = async (file: Blob): Promise<string> => tidy(decode(await bytesIn(file.slice(0, MOST_SAVED_NOTE))));

/** The manifest stands in for the rows that could not be derived. If it was changed too, the history does. */
const compareContents = async (files: Inventory, contents: Contents, step: Step): Promise<void> => {
  const recorded = files.differs(MANIFEST) || files.differs(TAGS) ? contents.unlisted : undefined;
  for (const [name, sha256] of contents.isWhole ? [] : (recorded ?? (await files.manifest(MANIFEST))[0])) {
    if (!contents.files.has(name.normalize())) contents.files.set(name, { sha256 });
  }

  // Opening a file takes as long as reading this much.
  const opening = SMALL / 8;
  const total = [...contents.files.values()].reduce((sum, { size = 0 }) => sum + size + opening, 0);
  let done = 0;
  const running: Promise<void>[] = [];
  for (const [name, { sha256, size }] of contents.files) {
    const before = done;
    running.push(files.compare(name, sha256, size, (part) => step('files', (before + part * (size ?? 0)) / total)));
    if ((size ?? Infinity) > SMALL || running.length === AT_ONCE) await Promise.all(running.splice(0));
    done += (size ?? 0) + opening;
  }
  await Promise.all(running);
};

const excerptIn = async (file: Blob, origin: string, bucket: string, step: Step): Promise<Excerpt> => {
  const excerpt = new Excerpt(origin, bucket);
  let read = 0;
  for await (const line of linesIn(file, LOG)) {
    if (read > 0) excerpt.walk(line);
    else if (line === 'wizefs.invalid/excerpt@v1') excerpt.isOld = true;
    else need(line === 'wizefs.invalid/excerpt@v2', 'malformed');
    read += line.length + 1;
    await step('log', read / file.size);
  }
  return excerpt;
};

const namesIn = async (file: Blob): Promise<Map<string, string>> => {
  const names = new Map<string, string>();
  for await (const line of linesIn(file, NAMES)) {
    need(line.length <= MOST_NAMES_LINE, 'malformed');
    const [stored, plain, more] = line.split(' ').map((encoded) => charsOf(base64(encoded)));
    need(stored !== undefined && plain !== undefined && more === undefined && !names.has(stored), 'malformed');
    names.set(stored, plain);
  }
  return names;
};

/** The tag manifest has the files that the format names, and no other. Those in evidence/time are copies from the log. */
const compareTags = async (
  files: Inventory,
  tags: Map<string, string>,
  { statements, isEncrypted, isOld }: Excerpt,
): Promise<void> => {
  const copies = new Map<string, BlobPart>();
  for (const { name, confirmed, statement } of statements.values()) {
    if (!isStamp(statement)) continue;
    copies.set(`evidence/time/${confirmed.size}.txt`, confirmed.body);
    copies.set(`evidence/time/${confirmed.size}-${name}.tsr`, statement.slice());
  }
  for (const [name, copy] of copies) await files.compareDerived(name, new Blob([copy]));

  const wanted = new Set([
    MANIFEST,
    FILES,
    'audit.csv',
    LOG,
    'bagit.txt',
    'bag-info.txt',
    'report.html',
    ...copies.keys(),
  ]);
  if (!isOld) wanted.add(STATED);
  if (isEncrypted && files.has(NAMES)) wanted.add(NAMES);
  for (const name of tags.keys()) if (!wanted.has(name)) files.note('added', name);
  for (const name of wanted) await files.attempt(() => demand(files.expect(name) && tags.has(name), 'untrue', TAGS));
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

const signedIn = async (files: Inventory): Promise<Signed> => {
  const { bytes, head } = logProof(await proofIn(await files.read(PROOF)));
  const isLogged = !files.has(SIGNATURE);
  const times = timeLinesOf(head);

  return blaming(isLogged ? PROOF : SIGNATURE, 'malformed', async () => {
    const stated = isLogged
      ? bytes
      : base64(/^extra (.*)\n$/.exec(await proofIn(await files.read(SIGNATURE)))?.[1] ?? '');
    const { key, value, author, time } = signedOf(stated, head.origin);
    need(key.slice(0, -32) === '\xffexport/', 'malformed');
    return {
      head,
      times,
      record: exportOf(value),
      bucket: hex(bytesOf(key.slice(-32))),
      author,
      exported: time,
      isLogged,
    };
  });
};

const stampIn = async (files: Inventory, { stamp }: Export): Promise<Package['stamp']> => {
  if (typeof stamp !== 'string') {
    demand(!files.has(STAMP), 'added', STAMP);
    return undefined;
  }
  await files.compare(STAMP, stamp);
  return {
    reply: await bytesIn((await files.read(STAMP)).slice(0, SMALL)),
    stamped: await bytesIn(await files.read(TAGS)),
  };
};

const isBeginning = async (excerpt: Excerpt, file: Blob, head: Head): Promise<boolean> => {
  const proof = await proofIn(file);
  need(isGrowth(proof), 'malformed');
  const growth = growthOf(proof);
  const isSame = growth.head.size === head.size && same(growth.head.root, head.root);
  return isSame && continues(growth, excerpt.headAt(excerpt.size));
};

/** Find the contents in the rows of files.csv, and compare the manifest with them. */
const takeRows = async (
  files: Inventory,
  { listed, wrong, unlisted }: Files,
  isComplete: boolean,
  { isEncrypted }: Excerpt,
  contents: Contents,
): Promise<void> => {
  const inBag = listed.filter(({ file }) => file);
  for (const { file, sha256, size } of inBag)
    contents.files.set(file.normalize(), { sha256, size: Number.parseInt(size, 10) });

  const isDerived = !wrong && contents.files.size === inBag.length;
  contents.isWhole = isDerived && (unlisted.length === 0 || !isComplete);
  if (contents.isWhole)
    return files.compareDerived(MANIFEST, new Blob([inBag.map(({ file, sha256 }) => `${sha256}  ${file}\n`).join('')]));

  files.note('untrue', FILES, wrong);
  const recorded = new Map<string, string>();
  for (const [path, { leaf }] of unlisted) {
    if (!leaf || leaf.content.kind === 'link' || !leaf.content.hashes) continue;
    // Its row was taken out.
    if (isDerived) await files.attempt(() => files.expect(usualName(path)));
    recorded.set(usualName(path), leaf.content.hashes.sha256);
  }
  if (!isEncrypted) contents.unlisted = recorded;
};

const readHistory = async (
  files: Inventory,
  tags: Map<string, string>,
  contents: Contents,
  step: Step,
): Promise<Package> => {
  const parsed = <T>(name: string, parse: (file: Blob) => Promise<T>): Promise<T> =>
    blaming(name, 'malformed', async () => parse(await files.read(name)));
  const signed = await blaming(PROOF, 'malformed', () => signedIn(files));
  const { head, record, bucket } = signed;
  await files.compare(TAGS, record.sha256);
  const stamp = await files.attempt(() => stampIn(files, record));

  const excerpt = await parsed(LOG, (file) => excerptIn(file, head.origin, bucket, step));
  const { last, signers } = excerpt;
  demand(last, 'malformed', LOG);
  demand(!excerpt.hasMoves || (record.part && signed.isLogged), 'malformed', LOG);
  await files.attempt(async () =>
    demand(await parsed(GROWTH, (file) => isBeginning(excerpt, file, head)), 'notInLog', LOG),
  );

  const tables = new Tables(
    excerpt,
    excerpt.isEncrypted && files.has(NAMES) ? await parsed(NAMES, namesIn) : new Map(),
  );
  await files.attempt(() => parsed('audit.csv', (file) => tables.compareAudit(file, step)));
  const [withheld, withheldNotes] = withheldIn(excerpt, record);
  const isComplete = !record.part && withheld === 0;
  await compareTags(files, tags, excerpt);
  const rows =
    (await files.attempt(() => parsed(FILES, (file) => tables.compareFiles(file, step)))) ??
    (await blaming(FILES, 'malformed', () => tables.withoutRows()));
  await takeRows(files, rows, isComplete, excerpt, contents);

  const stated = new Exceptions();
  if (!excerpt.isOld) await parsed(STATED, (file) => stated.read(linesIn(file, STATED)));
  const unlisted = rows.unlisted
    .flatMap(([path, { leaf }]) => (leaf && !record.part ? shownPath(path) : []))
    .toSorted();

  // Outside a trusted log, only the exporter's key vouches for the record.
  const exporter = signers.walletOf(signed.author);
  const isExporterKnown = signers.authors.has(exporter) || signers.names.has(exporter);
  demand(signed.isLogged || isExporterKnown, 'notInLog', SIGNATURE);
  const history = { excerpt, tables, last, withheld, withheldNotes, isComplete, listed: rows.listed, unlisted };
  return { ...signed, ...history, exporter, isExporterKnown, stamp, stated };
};

/** A difference does not end the check. If the history cannot be read, the files are still compared with the manifests. */
export const readPackage = async (listing: Listing, step: Step): Promise<Outcome> => {
  const files = new Inventory(listing);
  const [tags, isWellFormed] = await files.manifest(TAGS);
  for (const [name, sha256] of tags) await files.compare(name, sha256, undefined, () => step('list', 1));
  for (const name of [PROOF, GROWTH, ...[STAMP, SIGNATURE].filter((one) => files.has(one))])
    await files.attempt(() => files.expect(name));

  const contents: Contents = { files: new Map(), isWhole: false };
  const read = await files.attempt(() => readHistory(files, tags, contents, step));
  if (!isWellFormed) files.note('untrue', TAGS);
  await compareContents(files, contents, step);
  return { read, ...(await files.finish()) };
};
