// Reads DER, strictly and without recursion. Only time stamps and certificates have it.
import { hex, need } from './bytes.ts';

/** `all` begins with the tag, and `body` behind the length. */
export type Der = { tag: number; all: Uint8Array; body: Uint8Array };

export const BOOLEAN = 0x01;
export const INTEGER = 0x02;
export const BITS = 0x03;
export const OCTETS = 0x04;
export const OID = 0x06;
export const UTC_TIME = 0x17;
export const TIME = 0x18;
export const SEQUENCE = 0x30;
export const SET = 0x31;
/** The tags of the field [0]. Add n for the field [n]. */
export const PLAIN_FIELD = 0x80;
export const FIELD = 0xa0;

export const wellFormed: (condition: unknown) => asserts condition = (condition) => need(condition, 'badTime');

const unsigned = (bytes: Uint8Array): number => bytes.reduce((sum, byte) => sum * 256 + byte, 0);

const firstIn = (bytes: Uint8Array): Der => {
  const [tag = 0, short = 0] = bytes;
  const start = short < 128 ? 2 : short - 126;
  const length = short < 128 ? short : unsigned(bytes.subarray(2, start));
  const isShortest = short < 128 || (length >= 128 && bytes[2] !== 0);
  wellFormed((tag & 31) !== 31 && isShortest && start + length <= bytes.length);
  return { tag, all: bytes.subarray(0, start + length), body: bytes.subarray(start, start + length) };
};

/** The elements in some bytes, which are read one after the other. */
export class Fields {
  #rest: Uint8Array;

  constructor(bytes: Uint8Array) {
    this.#rest = bytes;
  }

  /** The next element, if there is one and it has this tag. Without a tag, any element is taken. */
  optional(tag?: number): Der | null {
    if (this.#rest.length === 0 || (tag !== undefined && this.#rest[0] !== tag)) return null;
    const found = firstIn(this.#rest);
    this.#rest = this.#rest.subarray(found.all.length);
    return found;
  }

  take(tag?: number): Der {
    const found = this.optional(tag);
    wellFormed(found);
    return found;
  }

  /** The fields of the next element. */
  enter(tag = SEQUENCE): Fields {
    return new Fields(this.take(tag).body);
  }

  /** An object identifier, as the hexadecimal digits of its bytes. */
  oid(): string {
    return hex(this.take(OID).body);
  }

  /** A boolean that is false if it is left out. */
  flag(): boolean {
    const value = hex(this.optional(BOOLEAN)?.body ?? Uint8Array.of(0));
    wellFormed(value === '00' || value === 'ff');
    return value === 'ff';
  }

  end(): void {
    wellFormed(this.#rest.length === 0);
  }
}

/** The one element that these bytes are. */
export const only = (bytes: Uint8Array, tag: number): Der => {
  const fields = new Fields(bytes);
  const found = fields.take(tag);
  fields.end();
  return found;
};

/** The fields of the one sequence that these bytes are. */
export const sequence = (bytes: Uint8Array): Fields => new Fields(only(bytes, SEQUENCE).body);

/** The elements of a list. If a tag is given, all must have it. */
export const listOf = ({ body }: Der, tag?: number): Der[] => {
  const fields = new Fields(body);
  const found: Der[] = [];
  for (let one = fields.optional(tag); one; one = fields.optional(tag)) found.push(one);
  fields.end();
  return found;
};

/** The bytes of an integer that is not negative, without a leading zero. */
export const magnitude = ({ body }: Der): Uint8Array => {
  const [first = 128, second = 128] = body;
  wellFormed(first < 128 && (first > 0 || second >= 128));
  return body.subarray(first === 0 ? 1 : 0);
};

/** An integer below 2^32. */
export const small = (integer: Der): number => {
  const bytes = magnitude(integer);
  wellFormed(bytes.length <= 4);
  return unsigned(bytes);
};

/** The bytes of a bit string that has only whole bytes. */
export const wholeBytes = ({ body }: Der): Uint8Array => {
  wellFormed(body[0] === 0);
  return body.subarray(1);
};

/** A time in UTC: the seconds since 1970, and the microseconds after them, rounded up. */
export const timeOf = ({ tag, body }: Der): { seconds: number; micros: number } => {
  wellFormed((tag === TIME || tag === UTC_TIME) && body.length <= 64);
  const digits = String.fromCharCode(...body);
  const century = tag === TIME ? '' : digits < '5' ? '20' : '19';
  const found = /^(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)(\d\d)(?:\.(\d{1,6})(\d*))?Z$/.exec(century + digits);
  wellFormed(found);
  const [, year, month, day, hour, minute, second, fraction = '', finer = ''] = found;
  const written = `${year}-${month}-${day}T${hour}:${minute}:${second}.000Z`;
  const date = new Date(written);
  // `Date` takes 30 February for a day in March.
  wellFormed(date.toJSON() === written);
  return { seconds: date.getTime() / 1000, micros: Number(fraction.padEnd(6, '0')) + Number(/[1-9]/.test(finer)) };
};
