// Gives the browser something to store among the downloads.
import type { DownloadAddress, DownloadState, ReplyWarning } from './api-types.ts';
import { Failure, ask, failureOf, post } from './api.ts';
import { announce } from './heard.ts';
import { report } from './unshown.ts';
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

const POLL_INTERVAL = 1000;
/** An address works for a minute. */
const POLLS_UNTIL_BEGUN = 60;

/** Download from an address that works once, and wait for the end. The browser does not say why that fails, so the node is asked. */
export const downloadFrom = async ({ url }: { url: string }): Promise<ReplyWarning[]> => {
  save(url, '');
  for (let polls = 0; ; polls += 1) {
    await new Promise((resolve) => {
      setTimeout(resolve, POLL_INTERVAL);
    });
    const address = `/v1/downloads/results/${url.split('/').at(-1)}`;
    const { running, warning_list: warnings = [] } = await ask<DownloadState>(address, { showsWarnings: true });
    if (running === false) return warnings;
    if (!running && polls >= POLLS_UNTIL_BEGUN)
      throw new Failure('cancelled', 'the browser has not begun the download');
  }
};

/** The same in the background. */
export const saveFrom = (address: { url: string }): void => {
  downloadFrom(address).then(announce, (error: unknown) => {
    const failure = failureOf(error);
    // The frame already shows that the node does not answer, and the download may have finished.
    if (failure.kind !== 'unreachable') report(failure);
  });
};

/** A file, now or `at` a WHEN. The browser cannot send a token with a download, so the node makes an address that works once. */
export const download = async (bucket: string, path: string, at?: string): Promise<void> =>
  saveFrom(await post<DownloadAddress>('/v1/downloads', { bucket, at, ...named(path) }));

/** Entries of a folder as one zip archive. Without paths, it has all of them. */
export const downloadArchive = async (bucket: string, folder: string, paths: string[]): Promise<void> =>
  saveFrom(await post<DownloadAddress>('/v1/archives', { bucket, folder: named(folder), paths: paths.map(named) }));
