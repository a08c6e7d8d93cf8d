// Texts as people save and mail them, and the proof in a saved page (docs/FORMAT.md, "Saved forms").

/** UTF-8, unless a byte-order mark says otherwise. */
const encodingOf = (bytes: Uint8Array): string => {
  if (bytes[0] === 0xff && bytes[1] === 0xfe) return 'utf-16le';
  return bytes[0] === 0xfe && bytes[1] === 0xff ? 'utf-16be' : 'utf-8';
};

export const decode = (bytes: Uint8Array): string => new TextDecoder(encodingOf(bytes)).decode(bytes);

const BLANKS = ' \t\u00a0\ufeff';

const trim = (line: string): string => {
  let start = 0;
  let end = line.length;
  while (start < end && BLANKS.includes(line.charAt(start))) start += 1;
  while (start < end && BLANKS.includes(line.charAt(end - 1))) end -= 1;
  return line.slice(start, end);
};

/** The lines of a text, without blanks around them. */
export const linesOf = (saved: string): string[] => saved.split(/\r\n|\r|\n/).map(trim);

/** The one spelling of a proof. Signatures are checked afterwards, so this makes no false text valid. */
export const tidy = (saved: string): string => {
  const lines = linesOf(saved).filter((line, at, all) => line !== '' || Boolean(all[at - 1]));
  if (lines.at(-1) === '') lines.pop();
  return lines.map((line) => `${line}\n`).join('');
};

/** The texts in a page that was made for one file. A missing one is empty. */
export type Page = { proof: string; state: string; open: string };

export const pageOf = (read: (name: keyof Page) => string | undefined): Page => ({
  proof: tidy(read('proof') ?? ''),
  state: tidy(read('state') ?? ''),
  open: tidy(read('open') ?? ''),
});

/** In such a page, each special character is written as a number. */
const unescaped = (value: string): string =>
  value.replace(/&#(\d{1,5});/g, (_, code: string) => String.fromCharCode(Number(code)));

export const inPage = (text: string): Page | null => {
  // `\s` keeps this script, which is in the page too, from being taken for a proof.
  const start = text.startsWith('<') ? text.search(/id="given"\sdata-proof="/) : -1;
  const end = text.indexOf('">', start);
  if (start < 0 || end < 0) return null;
  const tag = text.slice(start, end);
  return pageOf((name) => unescaped(tag.split(` data-${name}="`)[1]?.split('"')[0] ?? ''));
};

/** The longest checkpoint, in bytes. */
export const MOST_NOTE = 1 << 20;
/** No file with a checkpoint is longer, also in UTF-16. */
export const MOST_SAVED_NOTE = 4 * MOST_NOTE;
