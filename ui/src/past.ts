// Requests about the past of a folder, and about what it keeps.
import { signal } from '@preact/signals';
import type { BucketStatus, LogLine, Moment, Progress, Status } from './api-types.ts';
import { Failure, type Request, all, ask, failureOf, lines } from './api.ts';
import { local } from './format.ts';
import { useData } from './live.ts';
import { may } from './role.ts';
import { link } from './route.ts';
import { t } from './texts.ts';

/** The address of a route about a path. The top folder has no slash. */
export const routeOf = (bucket: string, route: string, path: string): string =>
  `/v1/buckets/${bucket}/${route}${path && `/${path}`}`;

/** A WHEN as a query. */
export const atQuery = (at: string): string => `at=${encodeURIComponent(at)}`;

/** The place of a folder as it was, or of a file in it. */
export const pastLink = (bucket: string, at: string, path: string, isFile = false): string =>
  link(isFile ? 'past-file' : 'past', bucket, encodeURIComponent(at).replaceAll('%3A', ':'), path);

/** Ask for long work, whose last line is its result. `watch` gets the lines before. */
export const work = async <T extends object, Line = { progress: Progress }>(
  path: string,
  options: Request,
  watch: (line: Line) => void,
): Promise<T> => {
  for await (const line of lines<object>(path, options)) {
    if ('progress' in line) watch(line as Line);
    else return line as T;
  }
  throw new Failure('interrupted', 'the reply ended before its result');
};

/** The node has one kind for every WHEN that it refuses, so the time itself tells them apart. */
const explained = async (failure: Failure, bucket: string, at: string): Promise<Failure> => {
  if (failure.kind !== 'usage' || !/^\d{4}-/.test(at)) return failure;
  const time = Date.parse(at);
  if (time > Date.now()) return new Failure('in-future', failure.message);

  const [creation] = await all<LogLine>(`${routeOf(bucket, 'log', '')}?from=0&n=1`);
  if (creation && time < Date.parse(creation.time)) {
    return new Failure('before-folder', t.past.begins(local(creation.time)));
  }
  return failure;
};

/** The moment that a WHEN means. `watch` hears how much of a long history is read. */
export const momentOf = (bucket: string, at: string, watch: (entries: number) => void): Promise<Moment> =>
  work<Moment>(`/v1/buckets/${bucket}/moment?${atQuery(at)}`, {}, ({ progress }) => watch(progress.files)).catch(
    async (error: unknown) => {
      throw await explained(failureOf(error), bucket, at);
    },
  );

/** A folder with what it keeps; null until that is known. */
export const useFolder = (bucket: string): { folder: BucketStatus | null; reload: () => void } => {
  const { data, reload } = useData(() => ask<Status>('/v1/status'), []);
  return { folder: data?.buckets.find(({ origin }) => origin === bucket) ?? null, reload };
};

/** Nothing can be brought back into an archive that can only be read. */
export const canRestore = (folder: BucketStatus | null): boolean => may('write') && !!folder && folder.kind !== 'zip';

/** What somebody wants back. */
export type Wanted = {
  bucket: string;
  path: string;
  at: string;
  /** The time that the person has seen for `at`. An undo has none. */
  time: string | null;
  isFolder: boolean;
  /** The place to show when the question is closed after a change. */
  next: string;
  /** The changes after `at` are to be undone. With `all`, newer files are removed unless the person objects. */
  undoes?: 'all' | 'edits';
  /** Only the changes of these accounts are undone. */
  by?: string[];
  /** Restore these deleted files instead of a moment, or all of them if the list is empty. */
  deleted?: string[];
  /** With `deleted`: the id of the group to restore. */
  group?: string;
};

/** The question is asked above all screens, because the row that it came from may be gone before its Undo is wanted. */
export const wanted = signal<Wanted | null>(null);
