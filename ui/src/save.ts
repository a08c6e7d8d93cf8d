// Gives the browser something to store among the downloads.
import type { DownloadAddress } from './api-types.ts';
import { post } from './api.ts';
import { named } from './path.ts';

/** What an address gives. With an empty name, the node names the file. */
export const save = (url: string, name: string): void => {
  const anchor = document.createElement('a');
  anchor.href = url;
  anchor.download = name;
  anchor.click();
};

/** Something that the page made. */
export const saveAs = (name: string, content: BlobPart, media = 'application/octet-stream'): void => {
  const url = URL.createObjectURL(new Blob([content], { type: media }));
  save(url, name);
  setTimeout(() => URL.revokeObjectURL(url), 60_000);
};

/** A file, now or `at` a WHEN. The browser cannot send a token with a download, so the node makes an address that works once. */
export const download = async (bucket: string, path: string, at?: string): Promise<void> =>
  save((await post<DownloadAddress>('/v1/downloads', { bucket, at, ...named(path) })).url, '');

/** Entries of a folder as one zip archive. Without paths, it has all of them. */
export const downloadArchive = async (bucket: string, folder: string, paths: string[]): Promise<void> =>
  save(
    (await post<DownloadAddress>('/v1/archives', { bucket, folder: named(folder), paths: paths.map(named) })).url,
    '',
  );
