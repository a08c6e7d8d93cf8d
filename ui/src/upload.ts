// Uploads. They go on while other screens are shown, four files at a time.
import { signal } from '@preact/signals';
import { Failure, ask, failureOf, fileUrl, upload } from './api.ts';
import { encode, join } from './path.ts';

export type Answer = 'replace' | 'both' | 'skip';
export type Item = { file: File; path: string };
/** The paths of the folders that have nothing in them come apart from the files. */
export type Tree = { items: Item[]; emptyFolders: string[] };
type Job = Item & { bucket: string; folder: string };
export type Uploading = {
  files: number;
  done: number;
  skipped: number;
  bytes: number;
  sent: number;
  /** The file whose name is taken: the answer is for all such files. */
  asked: string | null;
  failures: { path: string; failure: Failure }[];
};

export const uploading = signal<Uploading | null>(null);

const AT_ONCE = 4;
/** Of a larger file it is found out before it is sent whether its name is taken. */
const LARGE = 1 << 20;

let answer: Answer | null = null;
let hearAnswer: ((answer: Answer) => void) | null = null;
let waiting: Promise<Answer> | null = null;
let stop = new AbortController();

const change = (by: (old: Uploading) => Partial<Uploading>): void => {
  const old = uploading.value;
  if (old) uploading.value = { ...old, ...by(old) };
};

/** Ask once, however many files wait for the answer. */
const askPerson = (path: string): Promise<Answer> => {
  if (answer) return Promise.resolve(answer);
  waiting ??= new Promise((resolve) => {
    hearAnswer = resolve;
    change(() => ({ asked: path }));
  });
  return waiting;
};

export const reply = (given: Answer): void => {
  answer = given;
  change(() => ({ asked: null }));
  hearAnswer?.(given);
};

const numbered = (path: string, count: number): string => {
  const dot = path.lastIndexOf('.');
  const hasEnding = dot > path.lastIndexOf('/') + 1;
  return hasEnding ? `${path.slice(0, dot)} (${count})${path.slice(dot)}` : `${path} (${count})`;
};

const isTaken = async (bucket: string, path: string): Promise<boolean> => {
  try {
    await ask(`/v1/buckets/${bucket}/entries/${path}`);
    return true;
  } catch (error) {
    if (failureOf(error).kind === 'file-missing') return false;
    throw error;
  }
};

const send = async (bucket: string, path: string, file: File, isNew: boolean): Promise<void> => {
  let before = 0;
  if (isNew && file.size > LARGE && (await isTaken(bucket, path)))
    throw new Failure('precondition', 'the name is taken');
  const count = (bytes: number): void => {
    const more = Math.min(bytes, file.size) - before;
    before += more;
    change((old) => ({ sent: old.sent + more }));
  };
  const headers: Record<string, string> = isNew ? { 'if-none-match': '*' } : {};
  try {
    await upload(`${fileUrl(bucket, path)}?modified=${file.lastModified}`, file, {
      headers,
      sent: count,
      signal: stop.signal,
    });
    count(file.size);
  } catch (error) {
    count(0);
    throw error;
  }
};

const store = async ({ bucket, folder, file, path }: Job): Promise<void> => {
  const target = (name: string): string => join(folder, encode(name));
  for (let count = 1; ; count += 1) {
    try {
      await send(bucket, target(count === 1 ? path : numbered(path, count)), file, true);
      return;
    } catch (error) {
      if (failureOf(error).kind !== 'precondition') throw error;
    }
    const given = await askPerson(path);
    if (given === 'skip') {
      change((old) => ({ skipped: old.skipped + 1, sent: old.sent + file.size }));
      return;
    }
    if (given === 'replace') {
      await send(bucket, target(path), file, false);
      return;
    }
  }
};

/** Files that wait for their turn, the next one last. */
let left: Job[] = [];
let running: Promise<void> | null = null;

const work = async (): Promise<void> => {
  for (let job = left.pop(); job && !stop.signal.aborted; job = left.pop()) {
    const { path } = job;
    try {
      await store(job);
    } catch (error) {
      const failure = failureOf(error);
      change((old) => ({ failures: [...old.failures, { path, failure }] }));
    }
    change((old) => ({ done: old.done + 1 }));
  }
};

const workAll = async (): Promise<void> => {
  // Files may be added while the last ones are sent.
  while (left.length > 0) await Promise.all(Array.from({ length: AT_ONCE }, work));
  running = null;
};

/** Store files below a folder of a bucket, after those that are already on their way. Paths are plain text. */
export const start = async (bucket: string, folder: string, items: Item[]): Promise<void> => {
  if (items.length === 0) throw new Failure('no-files', 'there is no file to store');
  // Those that were cancelled end first.
  if (stop.signal.aborted) await running;
  const bytes = items.reduce((sum, item) => sum + item.file.size, 0);
  const jobs = items.map((item) => ({ ...item, bucket, folder }));
  left = [...jobs.toReversed(), ...left];
  if (running) {
    change((old) => ({ files: old.files + items.length, bytes: old.bytes + bytes }));
    return running;
  }
  uploading.value = { files: items.length, bytes, done: 0, skipped: 0, sent: 0, asked: null, failures: [] };
  [answer, waiting, stop] = [null, null, new AbortController()];
  running = workAll();
  return running;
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
