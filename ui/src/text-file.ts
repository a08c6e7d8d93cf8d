// Texts as people save them. What is written back differs only where the text was changed.
import { diffArrays } from 'diff';

export type Encoding = 'utf-8' | 'utf-16le' | 'utf-16be' | 'windows-1252';
export type TextFile = { text: string; encoding: Encoding; hasMark: boolean };

const MARKS: [Encoding, number[]][] = [
  ['utf-8', [0xef, 0xbb, 0xbf]],
  ['utf-16le', [0xff, 0xfe]],
  ['utf-16be', [0xfe, 0xff]],
];

/** The control characters that no text has. */
const BINARY = /(?![\t\n\v\f\r\cZ])\p{Cc}/u;
/** With more changed lines than this, two texts count as entirely different. */
export const MAX_EDITS = 4000;

const decoded = (bytes: Uint8Array, encoding: Encoding, isWhole: boolean): string | null => {
  try {
    // The last character of a part may be cut in two.
    return new TextDecoder(encoding, { fatal: true }).decode(bytes, { stream: !isWhole });
  } catch {
    return null;
  }
};

/** Null if these bytes are no text. */
export const readText = (bytes: Uint8Array, isWhole = true): TextFile | null => {
  const marked = MARKS.find(([, mark]) => mark.every((byte, at) => bytes[at] === byte))?.[0];
  const text = decoded(bytes, marked ?? 'utf-8', isWhole);
  if (text !== null) return text.includes('\0') ? null : { text, encoding: marked ?? 'utf-8', hasMark: !!marked };
  const old = marked ? null : decoded(bytes, 'windows-1252', isWhole);
  return old === null || BINARY.test(old) ? null : { text: old, encoding: 'windows-1252', hasMark: false };
};

const LINE_END = /\r\n|\r|\n/g;

export const linesOf = (text: string): string[] => text.split(LINE_END);

/** A text field knows only one line end. So each line gets that of the line that it was, or of the one before it. */
const withLineEnds = (old: string, draft: string): string => {
  const ends = old.match(LINE_END) ?? [];
  const lines = linesOf(draft);
  if (new Set(ends).size <= 1) return lines.join(ends[0] ?? '\n');
  const oldLines = linesOf(old);
  const parts = diffArrays(oldLines, lines, { maxEditLength: MAX_EDITS }) ?? [
    { added: false, removed: true, count: oldLines.length },
    { added: true, removed: false, count: lines.length },
  ];
  const found: string[] = [];
  let at = 0;
  let replaced: string[] = [];
  for (const { added, removed, count } of parts) {
    const own = added ? replaced : ends.slice(at, at + count);
    if (!removed) for (let line = 0; line < count; line += 1) found.push(own[line] ?? found.at(-1) ?? ends[0] ?? '\n');
    replaced = removed ? own : [];
    if (!added) at += count;
  }
  // Around an empty line, CR and LF would become one line end.
  for (const [number, line] of lines.entries())
    if (!line && found[number - 1] === '\r' && found[number] === '\n') found[number] = '\r';
  return lines.map((line, number) => (number < lines.length - 1 ? line + found[number] : line)).join('');
};

const windowsBytes = (): Map<string, number> => {
  const all = Uint8Array.from({ length: 256 }, (_, byte) => byte);
  return new Map(Array.from(decoded(all, 'windows-1252', false) ?? '', (char, byte) => [char, byte]));
};

/** The first character that the encoding of this file does not have. */
export const foreignCharacter = ({ encoding }: TextFile, draft: string): string | undefined => {
  const known = encoding === 'windows-1252' ? windowsBytes() : null;
  return known ? Array.from(draft).find((char) => !known.has(char)) : undefined;
};

/** The bytes of a file with another text, which has no foreign character. */
export const writeText = ({ text: old, encoding, hasMark }: TextFile, draft: string): Uint8Array<ArrayBuffer> => {
  const text = (hasMark ? '\u{feff}' : '') + withLineEnds(old, draft);
  if (encoding === 'utf-8') return new TextEncoder().encode(text);
  if (encoding === 'windows-1252') {
    const known = windowsBytes();
    return Uint8Array.from(text, (char) => known.get(char) ?? 0);
  }
  const units = new DataView(new ArrayBuffer(2 * text.length));
  for (let at = 0; at < text.length; at += 1) units.setUint16(2 * at, text.charCodeAt(at), encoding === 'utf-16le');
  return new Uint8Array(units.buffer);
};
