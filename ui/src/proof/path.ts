// Paths in the ledger (docs/FORMAT.md, section 1). They need not be UTF-8, so a string here has one character for each byte.
import { need } from './bytes.ts';

const MOST_PATH = 16_383;
const MOST_NAME = 255;

const isName = (name: string): boolean =>
  !['', '.', '..'].includes(name) && name.length <= MOST_NAME && !name.includes('\0');

export const charsOf = (bytes: Uint8Array): string => String.fromCharCode(...bytes);

export const pathOf = (bytes: Uint8Array): string => {
  need(bytes.length <= MOST_PATH, 'malformed');
  const path = charsOf(bytes);
  need(path === '' || path.split('/').every(isName), 'malformed');
  return path;
};

export const bytesOf = (path: string): Uint8Array => Uint8Array.from(path, (char) => char.charCodeAt(0));

/** Bytes that are not UTF-8 are shown as U+FFFD. */
export const readable = (path: string): string => new TextDecoder().decode(bytesOf(path));

/** Whether a path is this folder, or in it. */
export const isBelow = (path: string, folder: string): boolean => `${path}/`.startsWith(`${folder}/`);
