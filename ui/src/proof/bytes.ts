// Reading the files and transactions of a proof, strictly: each has exactly one spelling (docs/FORMAT.md, section 1).
import { ripemd160 } from '@noble/hashes/legacy.js';
import { sha256 } from '@noble/hashes/sha2.js';

/** Why a proof is not valid. The reason is a key of the texts. */
export type Why =
  | 'notProof'
  | 'malformed'
  | 'notInLog'
  | 'otherLog'
  | 'badLogSignature'
  | 'badOpening'
  | 'badAuthor'
  | 'badState'
  | 'badTime';

export class Refused extends Error {
  readonly why: Why;

  constructor(why: Why) {
    super(why);
    this.name = 'Refused';
    this.why = why;
  }
}

export const need: (condition: unknown, why: Why) => asserts condition = (condition, why) => {
  if (!condition) throw new Refused(why);
};

/** The value, or null if it is refused. */
export const unlessRefused = <T>(read: () => T): T | null => {
  try {
    return read();
  } catch (error) {
    if (error instanceof Refused) return null;
    throw error;
  }
};

export const text = new TextEncoder();
export const hash = (...parts: Uint8Array[]): Uint8Array => sha256(join(...parts));

export const join = (...parts: Uint8Array[]): Uint8Array => {
  const whole = new Uint8Array(parts.reduce((length, part) => length + part.length, 0));
  let at = 0;
  for (const part of parts) {
    whole.set(part, at);
    at += part.length;
  }
  return whole;
};

export const hex = (bytes: Uint8Array): string =>
  Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('');

export const fromHex = (digits: string): Uint8Array => {
  need(/^[0-9a-f]{64}$/.test(digits), 'malformed');
  return Uint8Array.from(digits.match(/../g) ?? [], (pair) => Number.parseInt(pair, 16));
};

export const same = (a: Uint8Array, b: Uint8Array): boolean =>
  a.length === b.length && a.every((byte, at) => byte === b[at]);

export const base64 = (encoded: string): Uint8Array => {
  let plain = '';
  try {
    plain = atob(encoded);
  } catch {
    need(false, 'malformed');
  }
  need(btoa(plain) === encoded, 'malformed');
  return Uint8Array.from(plain, (char) => char.charCodeAt(0));
};

/** A decimal number without leading zeros, which a double holds exactly. */
export const decimal = (digits: string): number => {
  need(/^(0|[1-9][0-9]{0,14})$/.test(digits), 'malformed');
  return Number(digits);
};

/** The latest time that a `Date` holds. */
const LATEST = 8.64e15;

/** Bytes that are read one field after the other. */
export class Reader {
  readonly #bytes: Uint8Array;
  readonly #view: DataView;
  #at = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  }

  take(length: number): Uint8Array {
    need(this.#at + length <= this.#bytes.length, 'malformed');
    this.#at += length;
    return this.#bytes.subarray(this.#at - length, this.#at);
  }

  u8(): number {
    return this.take(1)[0] ?? 0;
  }

  u32(): number {
    this.take(4);
    return this.#view.getUint32(this.#at - 4, true);
  }

  u64(): bigint {
    this.take(8);
    return this.#view.getBigUint64(this.#at - 8, true);
  }

  /** Microseconds since 1970. */
  time(): Date {
    return new Date(Math.min(Number(this.u64() / 1000n), LATEST));
  }

  bytes(): Uint8Array {
    return this.take(this.u32());
  }

  /** One byte 0, or 1 and a value. */
  option<T>(read: () => T): T | null {
    const tag = this.u8();
    need(tag < 2, 'malformed');
    return tag === 1 ? read() : null;
  }

  list<T>(read: () => T): T[] {
    return Array.from({ length: this.u32() }, read);
  }

  /** What is not read yet. */
  rest(): Uint8Array {
    return this.#bytes.subarray(this.#at);
  }

  end(): void {
    need(this.#at === this.#bytes.length, 'malformed');
  }
}

const ALPHABET = '123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz';

export const keyHash = (key: Uint8Array): Uint8Array => ripemd160(sha256(key));

/** The address of a public key. */
export const address = (key: Uint8Array): string => addressOf(keyHash(key));

/** The hash of a key in Base58, with a checksum. */
export const addressOf = (hashed: Uint8Array): string => {
  const payload = join(Uint8Array.of(0), hashed);
  let value = BigInt(`0x${hex(join(payload, hash(hash(payload)).subarray(0, 4)))}`);
  let encoded = '';
  while (value > 0n) {
    encoded = `${ALPHABET[Number(value % 58n)] ?? ''}${encoded}`;
    value /= 58n;
  }
  return `1${encoded}`;
};
