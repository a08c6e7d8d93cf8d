// The names in certificates, and the constraints that an issuer puts on them (RFC 5280, 4.2.1.10).
import { type Der, FIELD, Fields, SEQUENCE, SET, listOf, only } from './der.ts';
import { bytesOf, charsOf } from './path.ts';

/** A name, in the form in which it is compared. A distinguished name has one line for each of its parts. */
export type Name = { tag: number; text: string };

const COMMON_NAME = '550403';
const TITLES = [COMMON_NAME, '55040a', '55040b'];
const MAIL_ADDRESS = '2a864886f70d010901';
const BMP_STRING = 0x1e;
/** The tags of a GeneralName. */
const MAIL = 0x81;
const HOST = 0x82;
const DIRECTORY = 0xa4;
const URI = 0x86;
const ADDRESS = 0x87;

const lower = (text: string): string => text.replace(/[A-Z]+/g, (letters) => letters.toLowerCase());

/** A string in a certificate that is not UTF-8 is a TeletexString, which issuers fill with Windows-1252. */
const textOf = (tag: number, body: Uint8Array): string => {
  if (tag === BMP_STRING) return new TextDecoder('utf-16be').decode(body);
  try {
    return new TextDecoder('utf-8', { fatal: true }).decode(body);
  } catch {
    return new TextDecoder('windows-1252').decode(body);
  }
};

const attributesOf = (name: Der): [id: string, text: string][][] =>
  listOf(name, SET).map((set) =>
    listOf(set, SEQUENCE).map((attribute) => {
      const fields = new Fields(attribute.body);
      const id = fields.oid();
      const { tag, body } = fields.take();
      return [id, textOf(tag, body)];
    }),
  );

/** The last common name of a subject, or else its organisation or unit. It is empty if there is none. */
export const titleOf = (subject: Der): string => {
  const attributes = new Map(attributesOf(subject).flat());
  return TITLES.flatMap((id) => attributes.get(id) ?? [])[0] ?? '';
};

/** Case, repeated spaces and the type of a string do not count. */
export const directoryName = (name: Der): Name => {
  const sets = attributesOf(name).map((set) => set.map(([id, text]) => [id, lower(text).match(/[^ \t\n\f\r]+/g)]));
  return { tag: DIRECTORY, text: sets.map((set) => `${JSON.stringify(set)}\n`).join('') };
};

export const generalName = ({ tag, body }: Der): Name => {
  if (tag === DIRECTORY) return directoryName(only(body, SEQUENCE));
  return { tag, text: [MAIL, HOST, URI].includes(tag) ? lower(charsOf(body)) : charsOf(body) };
};

/** Whether a name is in a subtree of its kind. Null if names of that kind cannot be compared. */
const isWithin = ({ tag, text }: Name, base: string): boolean | null => {
  const isHost = (host?: string): boolean | null =>
    host === undefined ? null : host === base || (base.startsWith('.') && host.endsWith(base));
  const isInNetwork = (byte: number, at: number): boolean =>
    !((byte ^ base.charCodeAt(at)) & base.charCodeAt(text.length + at));

  if (tag === DIRECTORY) return text.startsWith(base);
  if (tag === HOST) return !base || isHost(text) || text.endsWith(`.${base}`);
  if (tag === MAIL) return text === base || isHost(text.split('@').at(-1));
  if (tag === URI) return isHost(text.split(/[:/]/)[3]);
  return tag === ADDRESS ? base.length === 2 * text.length && bytesOf(text).every(isInNetwork) : null;
};

/** Whether the names of a certificate keep the name constraints of an issuer. */
export const areAllowed = (subject: Der, stated: Name[], isSigner: boolean, constraints: Der[]): boolean => {
  // A subject may contain a mail address, and its common name may stand for a host.
  const names = [...stated];
  const lacksHost = isSigner && stated.every(({ tag }) => tag !== HOST);
  for (const [id, text] of attributesOf(subject).flat()) {
    if (id === MAIL_ADDRESS) names.push({ tag: MAIL, text: lower(text) });
    if (id === COMMON_NAME && lacksHost && /^[\w-]+(\.[\w-]+)+$/.test(text))
      names.push({ tag: HOST, text: lower(text) });
  }

  return constraints.every((list) => {
    const subtrees = listOf(list, SEQUENCE).map(({ body }) => generalName(new Fields(body).take()));
    return names.every((name) => {
      const within = subtrees.filter(({ tag }) => tag === name.tag).map(({ text }) => isWithin(name, text));
      return within.length === 0 || (!within.includes(null) && within.includes(true) === (list.tag === FIELD));
    });
  });
};
