// What WebDAV does and the other routes do not: new folders, moving, and deleting folders.
import type { Entries, Entry } from './api-types.ts';
import { Failure, ask, failureOf, fileUrl, request } from './api.ts';
import { decode, join, pathOf } from './path.ts';

/** WebDAV often answers with a status alone. */
const kinds = { 404: 'file-missing', 405: 'file-exists', 412: 'file-exists', 423: 'busy', 507: 'no-space' };

const url = (bucket: string, path: string): string => `/dav/${bucket}/${path}`;

const entriesOf = async (bucket: string, path: string, query = ''): Promise<Entry[]> =>
  (await ask<Entries>(`/v1/buckets/${bucket}/entries/${path}${query}`)).entries;

const change = async (method: string, bucket: string, path: string, headers = {}): Promise<void> => {
  const reply = await request(url(bucket, path), { method, headers, kinds });
  // This status lists the entries for which it has failed.
  if (reply.status === 207) throw new Failure('failed', await reply.text());
};

export const makeFolder = (bucket: string, path: string): Promise<void> => change('MKCOL', bucket, path);

/** Make a folder and those above it, unless they are there. */
export const makeFolders = async (bucket: string, path: string): Promise<void> => {
  let made = '';
  for (const name of path.split('/')) {
    made = join(made, name);
    try {
      await makeFolder(bucket, made);
    } catch (error) {
      if (failureOf(error).kind !== 'file-exists') throw error;
      // The listing of a file is that file.
      const [first] = await entriesOf(bucket, made, '?n=1');
      if (first && decode(pathOf(first)) === decode(made)) throw error;
    }
  }
};

/** It never replaces anything. WebDAV does not see a link, and calls it missing. */
export const move = async (bucket: string, path: string, target: string): Promise<void> => {
  try {
    await change('MOVE', bucket, path, { destination: url(bucket, target), overwrite: 'F' });
  } catch (error) {
    if (failureOf(error).kind !== 'file-missing') throw error;
    await entriesOf(bucket, path, '?n=1');
    throw new Failure('only-in-mount', `WebDAV cannot move ${decode(path)}`);
  }
};

const fails = (work: Promise<unknown>, kind: string): Promise<boolean> =>
  work.then(
    () => false,
    (error: unknown) => failureOf(error).kind === kind || Promise.reject(error),
  );

/** A folder goes with all that is in it. WebDAV refuses one that has a link, so that is emptied entry by entry. */
export const remove = async (bucket: string, path: string, isFile: boolean): Promise<void> => {
  const asFile = request(fileUrl(bucket, path), { method: 'DELETE' });
  if (isFile) await asFile;
  if (!(await fails(asFile, 'not-a-file')) || !(await fails(change('DELETE', bucket, path), 'not-a-file'))) return;
  for (const entry of await entriesOf(bucket, path)) await remove(bucket, pathOf(entry), entry.kind !== 'directory');
  await change('DELETE', bucket, path);
};
