// What is recorded at a path, and its comparison with a file (docs/FORMAT.md, sections 2 and 9).
import { blake3 } from '@noble/hashes/blake3.js';
import { digest, inPieces } from '../hash.ts';
import { type Reader, base64, fromHex, hash, hex, need, text } from './bytes.ts';
import { charsOf } from './path.ts';

export type Hashes = { blake3: string; sha256: string };
/** For an encrypted file, size and BLAKE3 are those of the stored file, and `sha256` is a commitment. A target is written as a path is. */
export type Content =
  { kind: 'file' | 'encrypted'; size: bigint; hashes: Hashes | null } | { kind: 'link'; target: string };

const CAUSES = ['mount', 'put', 'import', 'recovered', 'foreign'] as const;
export type Cause = (typeof CAUSES)[number];

/** The evidence of a file that was recorded without hashes. */
const OPEN_WRITERS = 2;
const MOST_TARGET = 4095;
export const OPENING = 'wizefs.invalid/opened-content@v1\n';

export const causeOf = (reader: Reader): Cause => {
  const cause = CAUSES[reader.u8()];
  need(cause, 'malformed');
  return cause;
};

export const skipMode = (reader: Reader): void => need(reader.u32() <= 0o7777, 'malformed');

const bare = (reader: Reader): Content => {
  const tag = reader.u8();
  need(tag <= 2, 'malformed');
  if (tag === 1) {
    const target = reader.bytes();
    need(target.length > 0 && target.length <= MOST_TARGET, 'malformed');
    return { kind: 'link', target: charsOf(target) };
  }
  const size = reader.u64();
  const hashes = reader.option(() => ({ blake3: hex(reader.take(32)), sha256: hex(reader.take(32)) }));
  return { kind: tag === 0 ? 'file' : 'encrypted', size, hashes };
};

/** A content and the attributes that follow it. */
export const contentOf = (reader: Reader): Content => {
  const content = bare(reader);
  skipMode(reader);
  reader.take(4 + 4 + 8);
  const evidence = reader.u8();
  need(evidence <= OPEN_WRITERS, 'malformed');
  need(content.kind === 'link' || (content.hashes === null) === (evidence === OPEN_WRITERS), 'malformed');
  return content;
};

/** The salt in a file that opens a commitment. */
export const saltOf = (opening: string): Uint8Array => {
  need(opening.startsWith(OPENING), 'badOpening');
  const salt = base64(opening.slice(OPENING.length, -1));
  need(salt.length === 32, 'badOpening');
  return salt;
};

export const commitmentOf = (salt: Uint8Array, sha256: string): string =>
  hex(hash(text.encode('wizefs commitment v1\0'), salt, fromHex(sha256)));

/** A file that somebody gave. Each of its hashes is computed at most once. */
export class Measured {
  readonly file: File;
  progress: (part: number) => void = () => {};
  #sha256: Promise<string> | undefined;
  #blake3: Promise<string> | undefined;

  constructor(file: File) {
    this.file = file;
  }

  sha256(): Promise<string> {
    return (this.#sha256 ??= digest(this.file, this.progress));
  }

  blake3(): Promise<string> {
    return (this.#blake3 ??= inPieces(blake3.create(), this.file, this.progress));
  }

  /** Whether it has these bytes, as they are stored. */
  async isStored(size: bigint, hashes: Hashes, isEncrypted: boolean): Promise<boolean> {
    if (BigInt(this.file.size) !== size) return false;
    return (isEncrypted || (await this.sha256()) === hashes.sha256) && (await this.blake3()) === hashes.blake3;
  }

  async isCommitted(commitment: string, salt: Uint8Array): Promise<boolean> {
    return commitmentOf(salt, await this.sha256()) === commitment;
  }
}
