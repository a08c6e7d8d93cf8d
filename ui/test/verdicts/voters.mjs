// Made-up voters, who certify the checkpoint of any proof (docs/FORMAT.md, "The stake key and its line").
import { ed25519 } from '@noble/curves/ed25519.js';
import { join, keyId, keyLine, seedOf, sha256, uint, vector } from './forged.mjs';

export const HEIGHT = 912;
/** The time of all made-up blocks. */
export const TIME = new Date().toISOString().replace(/\.\d+/, '');
export const OTHER_HASH = sha256('another');

const list = (items) => join(uint(4, items.length), ...items);

/** Voters with these weights. Their keys follow from `name`. They began when the log had the size `since`. */
export const votersOf = (name, weights = [1, 1, 1, 1], since = 1) => {
  const seeds = weights.map((_, at) => seedOf(`${name} ${at}`));
  const members = seeds.map((seed, at) => join(ed25519.getPublicKey(seed), uint(8, weights[at])));
  const bytes = join(uint(8, 0), uint(8, since), list(members));
  return { seeds, bytes, hash: sha256(bytes) };
};

export const FIRST = votersOf('first');

const originOf = (key) => key.split('+')[0];
const keyOf = (first, prefix = 'wizefs stake v1\0') => join(prefix, first.hash);

/** The stake key for the log of this key. */
export const stakeKey = (key, first = FIRST, prefix = undefined) => keyLine(originOf(key), 0xff, keyOf(first, prefix));

/** The voters at `places` sign. `signed` replaces fields of their message, and `by` the voters whose keys sign. */
const certificateOf = (voters, block, { places = [0, 1, 2], signed = {}, by = voters } = {}) => {
  const usual = { voters: voters.hash, round: 5, kind: 3, validRound: 0, ...block };
  const said = { ...usual, ...signed };
  const value = sha256('wizefs value v1\0', said.hash, said.next);
  const step = join(uint(8, said.height), uint(4, said.round), said.kind);
  const message = join('wizefs vote v1\0', said.chain, said.voters, step, 1, value, said.validRound);
  const signatures = places.map((place) => join(place, ed25519.sign(message, by.seeds[place % by.seeds.length])));
  return join(uint(4, usual.round), list(signatures));
};

const headerOf = ({ version = 1, chain, first, size, root, kind = 3 }) => {
  const start = join(version, chain, uint(8, HEIGHT), OTHER_HASH, uint(8, Date.parse(TIME) * 1000));
  const log = join(uint(8, first), uint(4, size - first), uint(8, size), root);
  return join(start, vector('wallet.public'), log, OTHER_HASH, 0, kind, uint(8, 0));
};

/** The first checkpoint in a text, and the index of the proven entry if there is one. */
export const headIn = (text) => {
  const [, origin, chain, size, root] = text.match(/^(wizefs\.invalid\/(\w{64}))\n(\d+)\n(\S+)\n\n/m);
  const index = Number(text.match(/^index (\d+)$/m)?.[1] ?? 1);
  return { origin, chain: Buffer.from(chain, 'hex'), size: Number(size), root: Buffer.from(root, 'base64'), index };
};

/**
 * The stake line for the checkpoint in a text. By default, its block begins with the proven entry.
 *
 * Each of `changes` has the voters `after` it, the options of its certificate, and `isLeftOut`. `header` replaces fields of the header,
 * and `votes` are the options of the last certificate. `next` are the voters after the block, and `owner` those whose key the line names.
 */
export const stakeLine = (text, { first = FIRST, owner = first, changes = [], header, votes, next, edit } = {}) => {
  const { origin, chain, size, root, index } = headIn(text);
  let voters = first;
  const steps = changes.flatMap(({ after, isLeftOut, ...options }, at) => {
    const block = { chain, height: 100 + at, hash: sha256(`block ${at}`), next: after.hash };
    const step = join(uint(8, block.height), block.hash, certificateOf(voters, block, options), after.bytes);
    voters = after;
    return isLeftOut ? [] : [step];
  });
  const bytes = headerOf({ chain, first: index, size, root, ...header });
  const block = { chain, height: HEIGHT, hash: sha256(bytes), next: (next ?? voters).hash };
  const body = join(first.bytes, list(steps), bytes, block.next, certificateOf(voters, block, votes));
  return `\u2014 ${origin} ${join(keyId(origin, 0xff, keyOf(owner)), edit?.(body) ?? body).toString('base64')}\n`;
};
