// Time stamps with right signatures, each with one fault in one element.
import { ISSUER, SIGNER, der, extension, fullNames, nameOf, sequence, stampOf } from './stamps.mjs';

const NULL = der(5);

const elementsIn = (bytes) => {
  const found = [];
  for (let rest = bytes; rest.length > 0; rest = rest.subarray(found.at(-1).all.length)) {
    const start = rest[1] < 128 ? 2 : rest[1] - 126;
    const end = start + (start === 2 ? rest[1] : rest.readUIntBE(2, start - 2));
    found.push({ tag: rest[0], body: rest.subarray(start, end), all: rest.subarray(0, end) });
  }
  return found;
};

const hasParts = ({ tag }) => (tag & 0x20) !== 0;

const FAULTS = {
  missing: () => [],
  twice: ({ all }) => [all, all],
  empty: ({ tag }) => [der(tag)],
  'with another tag': ({ tag, body }) => [der(tag ^ 1, body)],
  'with more': (element) => [
    hasParts(element) ? der(element.tag, element.body, NULL) : der(element.tag, 0, element.body),
  ],
  'with another end': ({ tag, body }) => [der(tag, body.subarray(0, -1), (body.at(-1) ?? 0) ^ 0x80)],
};

/** The places of all elements in one. Certificates have their own table, and signed parts are edited before they are signed. */
const placesIn = (element, above = []) => {
  const isWhole = !hasParts(element) || /^1,1,0,(3,\d,\d|4,0,3)$/.test(above.join());
  return isWhole
    ? []
    : elementsIn(element.body).flatMap((part, at) => [[...above, at], ...placesIn(part, [...above, at])]);
};

const edited = ({ tag, body }, [first, ...rest], fault) => {
  const change = (part) => (rest.length > 0 ? edited(part, rest, fault) : fault(part));
  return der(tag, ...elementsIn(body).flatMap((part, at) => (at === first ? change(part) : part.all)));
};

/** A right stamp with each optional field. */
export const FULL = {
  names: [fullNames(SIGNER, ISSUER)],
  more: [
    sequence(der(2, 0)),
    der(1, 0xff),
    der(2, 7),
    der(0xa0, der(0xa4, nameOf('Test Authority'))),
    der(0xa1, extension('2a0304', NULL)),
  ],
};

/** The options of each stamp, by its name. */
export const malformedStamps = () => {
  const all = {};
  for (const part of ['ofInfo', 'ofAttributes', 'ofReply']) {
    let places;
    const look = (bytes) => {
      places = placesIn(elementsIn(bytes)[0]);
      return bytes;
    };
    stampOf('a', { ...FULL, edits: { [part]: look } });
    for (const place of places) {
      for (const [name, fault] of Object.entries(FAULTS)) {
        const edit = (bytes) => edited(elementsIn(bytes)[0], place, fault);
        all[`${part} ${place.join('.')} ${name}`] = { ...FULL, edits: { [part]: edit } };
      }
    }
  }
  return all;
};
