// The line with which the checkpoint of a shard carries the proof of its anchor (docs/FORMAT.md, "The anchor line").
import { hash, hex, need, same, text, unlessRefused } from './bytes.ts';
import { type Head, type Signature, checkpoint, logProof } from './log.ts';
import { signedOf } from './package/records.ts';

/** `main` is the checkpoint of the main chain, which a policy must judge. */
export type Anchor = { shard: string; restarts: number; time: Date; main: Head };

const SHARD = 26;
const ANCHOR = 1;

const utf8 = (bytes: Uint8Array): string => {
  const decoded = new TextDecoder().decode(bytes);
  need(same(text.encode(decoded), bytes), 'malformed');
  return decoded;
};

const anchorIn = ({ name, signature }: Signature, head: Head): Anchor => {
  const { bytes, head: main } = logProof(utf8(signature));
  const { tag, body, time } = signedOf(bytes, name, new Set([SHARD]));
  const shard = utf8(body.bytes());
  need(main.origin === name && tag === SHARD && /^\w[\w.-]{0,254}$/.test(shard) && body.u8() === ANCHOR, 'malformed');
  const restarts = body.u32();
  const { origin, size, root } = checkpoint(utf8(body.bytes()));
  body.take(32 * body.u32());
  body.end();
  need(origin === head.origin && size === head.size && same(root, head.root), 'otherLog');
  return { shard, restarts, time, main };
};

const idOf = (name: string): string =>
  hex(hash(text.encode(`${name}\n`), Uint8Array.of(255), text.encode('wizefs anchor v1\0')).subarray(0, 4));

/** Whether a checkpoint has something like such a line. Nothing in that line is checked. */
export const claimsAnchor = ({ signatures }: Head): boolean => signatures.some(({ name, id }) => id === idOf(name));

/** The anchors of a checkpoint in the logs that `isNamed` accepts. If one of them is not valid, the checkpoint is refused. */
export const anchorsOf = (head: Head, isNamed: (origin: string) => boolean): Anchor[] =>
  head.signatures
    .filter(({ name, id }) => isNamed(name) && id === idOf(name))
    .map((line) => {
      const anchor = unlessRefused(() => anchorIn(line, head));
      need(anchor, 'badLogSignature');
      return anchor;
    });
