// SHA-256 of a file in the page: the browser's own for what fits into memory, in pieces for the rest.
import { sha256 } from '@noble/hashes/sha2.js';

/** The browser hashes only what is in memory as a whole. */
const AT_ONCE = 512 << 20;
const PIECE = 8 << 20;

export const hex = (bytes: Uint8Array): string =>
  Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('');

/** The hashing waits for what this returns. */
type Progress = (part: number) => unknown;
type Hashing = { update: (bytes: Uint8Array) => unknown; digest: () => Uint8Array };

export const inPieces = async (hash: Hashing, file: Blob, progress: Progress): Promise<string> => {
  for (let at = 0; at < file.size; at += PIECE) {
    hash.update(new Uint8Array(await file.slice(at, at + PIECE).arrayBuffer()));
    await progress(Math.min(1, (at + PIECE) / file.size));
  }
  return hex(hash.digest());
};

export const digest = async (file: Blob, progress: Progress = () => {}): Promise<string> => {
  // A page that was not loaded safely has no cryptography of the browser.
  const own = (globalThis.crypto as Crypto | undefined)?.subtle as SubtleCrypto | undefined;
  if (own && file.size <= AT_ONCE) {
    const found = new Uint8Array(await own.digest('SHA-256', await file.arrayBuffer()));
    await progress(1);
    return hex(found);
  }
  return inPieces(sha256.create(), file, progress);
};
