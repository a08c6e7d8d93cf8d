// Uploads. They go on while other screens are shown, four files at a time.
import { signal } from '@preact/signals';
import { Failure, ask, failureOf, fileUrl, nodeTime, upload } from './api.ts';
import { encode, join, pathOf } from './path.ts';
import { notice } from './session.ts';
import type { Entries, Entry } from './api-types.ts';
import type { ReplyWarning } from './api-types.ts';
import type { Warned } from './heard.ts';

export type Answer = 'replace' | 'both' | 'skip';
export type Item = { file: File; path: string };
/** The paths of the folders that have nothing in them come apart from the files. */
export type Tree = { items: Item[]; emptyFolders: string[] };
/** The files that were chosen together. An answer for all counts only for them. */
type Batch = { bucket: string; folder: string; count: number; answer: Answer | null; answeredAt?: number };
type Job = Item & { batch: Batch };
export type Uploading = {
  files: number;
  done: number;
  skipped: number;
  bytes: number;
  sent: number;
  /** The file whose name is taken. */
  asked: Job | null;
  failures: { job: Job; failure: Failure }[];
  warnings: ReplyWarning[];
};

export const uploading = signal<Uploading | null>(null);

const AT_ONCE = 4;
/** Of a larger file it is found out before it is sent whether its name is taken. */
const LARGE = 1 << 20;

let hearAnswer: ((answer: Answer) => void) | null = null;
let lastQuestion: Promise<Answer> = Promise.resolve('skip');
let stop = new AbortController();

const change = (by: (old: Uploading) => Partial<Uploading>): void => {
  const old = uploading.value;
  if (old) uploading.value = { ...old, ...by(old) };
};

/** Ask about one file after the other. */
const askPerson = (job: Job): Promise<Answer> => {
  const question = (resolve: (answer: Answer) => void): void => {
    const known = stop.signal.aborted ? 'skip' : job.batch.answer;
    if (known) return resolve(known);
    hearAnswer = resolve;
    return change(() => ({ asked: job }));
  };
  lastQuestion = lastQuestion.then(() => new Promise(question));
  return lastQuestion;
};

export const reply = (answer: Answer, isForAll: boolean): void => {
  const batch = uploading.value?.asked?.batch;
  if (batch && isForAll) {
    batch.answer = answer;
    batch.answeredAt = nodeTime();
  }
  change(() => ({ asked: null }));
  hearAnswer?.(answer);
};

const numbered = (path: string, count: number): string => {
  const dot = path.lastIndexOf('.');
  const hasEnding = dot > path.lastIndexOf('/') + 1;
  return hasEnding ? `${path.slice(0, dot)} (${count})${path.slice(dot)}` : `${path} (${count})`;
};

/** What is at a path: a file, or the first entry of a folder. Null if the name is free. */
const entriesAt = async (bucket: string, path: string): Promise<Entry[] | null> => {
  try {
    return (await ask<Entries>(`/v1/buckets/${bucket}/entries/${path}?n=1`, { signal: stop.signal })).entries;
  } catch (error) {
    if (failureOf(error).kind === 'file-missing') return null;
    throw error;
  }
};

/** The file that the user has agreed to replace, and when. */
type Replaced = { entry: Entry | undefined; seenAt: number };

const conditionsFor = (path: string, replaced?: Replaced): Record<string, string> => {
  if (!replaced) return { 'if-none-match': '*' };
  const { entry } = replaced;
  const hasTag = entry?.blake3 && ['ok', 'recorded'].includes(entry.state ?? 'ok') && pathOf(entry) === path;
  return hasTag ? { 'if-match': `"${entry.blake3}"` } : {};
};

/** A browser reports a file that has changed since it was chosen like a broken connection. */
const expectReadable = (file: File): Promise<unknown> =>
  file
    .slice(0, 1)
    .arrayBuffer()
    .catch((error: unknown) => Promise.reject(new Failure('unreadable-file', String(error))));

const send = async ({ batch: { bucket, folder }, file }: Job, path: string, replaced?: Replaced): Promise<void> => {
  let before = 0;
  if (!replaced && file.size > LARGE && (await entriesAt(bucket, path)))
    throw new Failure('precondition', 'the name is taken');
  const count = (bytes: number): void => {
    const more = Math.min(bytes, file.size) - before;
    before += more;
    change((old) => ({ sent: old.sent + more }));
  };
  const headers = conditionsFor(path, replaced);
  const existing = folder ? folder.split('/').length : 0;
  const query = `modified=${file.lastModified}&existing=${existing}${replaced ? `&seen_ms=${replaced.seenAt}` : ''}`;
  try {
    const stored = await upload(`${fileUrl(bucket, path)}?${query}`, file, {
      headers,
      sent: count,
      signal: stop.signal,
    });
    count(file.size);
    const { warning_list: warnings } = JSON.parse(stored) as Warned;
    if (warnings) change((old) => ({ warnings: [...old.warnings, ...warnings] }));
  } catch (error) {
    count(0);
    await expectReadable(file);
    throw error;
  }
};

const store = async (job: Job): Promise<void> => {
  const { file, path } = job;
  const { bucket, folder } = job.batch;
  const target = (name: string): string => join(folder, encode(name));
  for (let count = 1; ; count += 1) {
    try {
      await send(job, target(count === 1 ? path : numbered(path, count)));
      return;
    } catch (error) {
      if (failureOf(error).kind !== 'precondition') throw error;
    }
    const { answer, answeredAt = 0 } = job.batch;
    const entries = count === 1 && (answer ?? 'replace') === 'replace' ? await entriesAt(bucket, target(path)) : null;
    const seenAt = answer ? answeredAt : nodeTime();
    const given = count === 1 ? await askPerson(job) : 'both';
    if (given === 'skip') {
      change((old) => ({ skipped: old.skipped + 1, sent: old.sent + file.size }));
      return;
    }
    if (given === 'replace') {
      await send(job, target(path), { entry: entries?.[0], seenAt });
      return;
    }
  }
};

/** Files that wait for their turn, the next one last. */
let left: Job[] = [];
let running: Promise<void> | null = null;

const work = async (): Promise<void> => {
  for (let job = left.pop(); job && !stop.signal.aborted; job = left.pop()) {
    try {
      await store(job);
    } catch (error) {
      const failed = { job, failure: notice(error) };
      change((old) => ({ failures: [...old.failures, failed] }));
    }
    change((old) => ({ done: old.done + 1 }));
  }
};

const workAll = async (): Promise<void> => {
  // Files may be added while the last ones are sent.
  while (left.length > 0) await Promise.all(Array.from({ length: AT_ONCE }, work));
  running = null;
};

const enqueue = async (jobs: Job[]): Promise<void> => {
  // Those that were cancelled end first.
  if (stop.signal.aborted) await running;
  if (!running) stop = new AbortController();

  // Failures stay until they are retried or closed.
  if (!running && !uploading.value?.failures.length)
    uploading.value = { files: 0, bytes: 0, done: 0, skipped: 0, sent: 0, asked: null, failures: [], warnings: [] };
  change((old) => ({
    files: old.files + jobs.length,
    bytes: old.bytes + jobs.reduce((sum, { file }) => sum + file.size, 0),
  }));

  left = [...jobs.toReversed(), ...left];
  running ??= workAll();
  return running;
};

/** Store files below a folder of a bucket, after those that are already on their way. Paths are plain text. */
export const start = async (bucket: string, folder: string, items: Item[]): Promise<void> => {
  if (items.length === 0) throw new Failure('no-files', 'there is no file to store');
  const batch: Batch = { bucket, folder, count: items.length, answer: null };
  return enqueue(items.map((item) => ({ ...item, batch })));
};

/** Upload the failed files again. A name may have been taken since, so earlier answers do not count. */
export const retry = (): Promise<void> => {
  const jobs = uploading.value?.failures.map(({ job }) => job) ?? [];
  for (const { batch } of jobs) batch.answer = null;
  uploading.value = null;
  return enqueue(jobs);
};

export const cancel = (): void => {
  left = [];
  uploading.value = null;
  stop.abort();
  hearAnswer?.('skip');
};

const readAll = (folder: FileSystemDirectoryEntry): Promise<FileSystemEntry[]> => {
  const reader = folder.createReader();
  const found: FileSystemEntry[] = [];
  return new Promise((resolve, reject) => {
    // A browser gives a hundred at a time, and nothing at the end.
    const next = (): void =>
      reader.readEntries((some) => {
        if (some.length === 0) resolve(found);
        else {
          found.push(...some);
          next();
        }
      }, reject);
    next();
  });
};

const walk = async (entry: FileSystemEntry, found: Tree): Promise<void> => {
  if (entry.isFile) {
    const file = await new Promise<File>((resolve, reject) => {
      (entry as FileSystemFileEntry).file(resolve, reject);
    });
    found.items.push({ file, path: entry.fullPath.slice(1) });
    return;
  }
  const entries = await readAll(entry as FileSystemDirectoryEntry);
  if (entries.length === 0) found.emptyFolders.push(entry.fullPath.slice(1));
  for (const below of entries) await walk(below, found);
};

/** The files that were dropped, with those in folders. */
export const dropped = async (data: DataTransfer): Promise<Tree> => {
  // The list is empty after the first wait.
  const entries = Array.from(data.items, (item) => item.webkitGetAsEntry()).filter((entry) => entry !== null);
  const found: Tree = { items: entries.length === 0 ? chosen(data.files) : [], emptyFolders: [] };
  for (const entry of entries) await walk(entry, found);
  return found;
};

/** The files that were chosen. */
export const chosen = (files: Iterable<File>): Item[] =>
  Array.from(files, (file) => ({ file, path: file.webkitRelativePath || file.name }));

addEventListener('beforeunload', (event) => {
  const now = uploading.value;
  if (now && now.done < now.files) event.preventDefault();
});
