// Every kind of proof, with the verdicts that docs/FORMAT.md demands. A new kind is one more entry here.
//
// A kind has `texts` (proof, state, open), the verifier `key` of its log, a `right` file, and `verdicts` for the right file, a wrong
// one, and none. A file is its content, `{ link }` or `{ folder }`. `needs` names what a verifier must support to see the right one.
// `fileName` is the name under which the file is given.
import {
  appendFileSync,
  chmodSync,
  existsSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  renameSync,
  rmdirSync,
  symlinkSync,
} from 'node:fs';
import { join as place } from 'node:path';
import { open, press, saved } from '../node.mjs';
import {
  KEY,
  authored,
  counted,
  join,
  linkTo,
  proofOf,
  put,
  sha256,
  stateOf,
  stateProofOf,
  uint,
  vector,
} from './forged.mjs';

/** More than one chunk of BLAKE3, and no power of two of them. */
export const RIGHT = 'what was agreed\n'.repeat(200);
export const WRONG = `W${RIGHT.slice(1)}`;

const CONTENT = ['match', 'differs', 'missing'];
const ABSENCE = ['differs', 'differs', 'match'];
const NO_CONTENT = ['uncompared', 'uncompared', 'uncompared'];
const OTHER_CONTENT = ['differs', 'differs', 'missing'];
export const INVALID = ['invalid', 'invalid', 'invalid'];
const OLD_NAME = { fileName: 'renamed', verdicts: ['uncompared', 'uncompared', 'match'], needs: 'names' };
const FOLDER = { right: { folder: true }, verdicts: CONTENT, needs: 'links and folders' };

/** Make things happen in a node. */
const live = (node) => {
  const at = (path) => node.mnt('docs', path);
  const store = (path, content = RIGHT) => node.run('put', node.file('source', content), path);
  node.file('pass', 'several long words');
  node.run('create', 'docs', '--mount');
  node.run('create', 'safe', '--encrypt', '--passfile', 'pass', '--mount');
  node.run('witness', '-o', 'kept');
  for (const name of ['file', 'foreign', 'accepted', 'removed', 'erased', 'renamed', 'implied/a', 'again', 'same'])
    store(`docs/${name}`);
  store('docs/empty', '');
  store('safe/file');
  for (const name of ['folder', 'moved', 'gone']) mkdirSync(at(name));
  symlinkSync('file', at('link'));
  node.run('sync');
  for (const name of ['foreign', 'accepted']) appendFileSync(place(node.root, 'buckets/docs/data', name), 'edited');
  node.run('accept', 'docs/accepted');
  // The change of the mode records the content, which did not come through the mount.
  for (const name of ['foreign', 'again']) chmodSync(at(name), 0o400);
  renameSync(at('renamed'), at('new name'));
  renameSync(at('moved'), at('new place'));
  renameSync(at('same'), at('implied/same'));
  rmdirSync(at('gone'));
  node.run('remove', 'removed', 'docs');
  node.run('forget', '--yes', node.json('remove', 'erased', 'docs').txid);
  node.run('token', 'mint', 'docs/file');
};

const pageOf = async (browser, node, path) => {
  const page = await open(browser, node.link());
  await page.getByRole('link', { name: 'docs' }).waitFor();
  await page.evaluate((to) => (location.hash = `#/file/${to}`), path);
  await press(page, 'Create proof');
  const text = readFileSync(await saved(page, node, 'Save as one page'), 'utf8');
  await page.context().close();
  return { proof: text };
};

/** The stored form of the only file in an encrypted bucket. */
const storedIn = (node) => {
  const folder = place(node.root, 'buckets/safe/data');
  return readFileSync(
    place(
      folder,
      readdirSync(folder).find((name) => !name.includes('.')),
    ),
  );
};

/** Proofs as the command and the interface make them. */
export const madeKinds = async (browser, node) => {
  live(node);
  const read = (name, ...encoding) =>
    existsSync(place(node.home, name)) ? readFileSync(place(node.home, name), ...encoding) : undefined;
  let count = 0;
  const made = (...args) => {
    const name = `made-${(count += 1)}`;
    node.run(...args, '-o', name);
    const [proof, state, opening] = ['', '.state', '.open'].map((ending) => read(name + ending, 'utf8'));
    return { texts: { proof: proof ?? state, state: proof && state, open: opening }, slice: read(`${name}.slice`) };
  };
  const proof = (...args) => made('proof', ...args);
  const stateAlone = (...args) => {
    const { state, open: opening } = proof(...args, '--state').texts;
    return { texts: { proof: state, open: opening } };
  };
  const [edited, kept] = [`${RIGHT}edited`, read('kept', 'utf8')];
  const link = { right: { link: 'file' }, wrong: { link: 'other' }, verdicts: CONTENT, needs: 'links and folders' };
  const kinds = {
    file: proof('docs/file'),
    'file with state': proof('docs/file', '--state'),
    'state of a file': stateAlone('docs/file'),
    'empty file': { ...proof('docs/empty'), right: '' },
    'first put': proof('docs/again', '--first'),
    'renamed file': proof('docs/new name', '--state'),
    'foreign file': { ...proof('docs/foreign', '--state'), right: edited, isForeign: true },
    'state of a foreign file': { ...stateAlone('docs/foreign'), right: edited, isForeign: true },
    'accepted file': { ...proof('docs/accepted'), right: edited, isForeign: true },
    link: { ...proof('docs/link'), ...link },
    'state of a link': { ...stateAlone('docs/link'), ...link },
    'link, given a file': { ...proof('docs/link', '--state'), right: 'file', verdicts: OTHER_CONTENT },
    folder: { ...proof('docs/folder'), ...FOLDER },
    'implied folder': { ...proof('docs/implied', '--state'), ...FOLDER },
    'moved folder with state': { ...proof('docs/new place', '--state'), ...FOLDER },
    rename: { ...proof('docs/renamed'), ...OLD_NAME },
    'rename, under another name': { ...proof('docs/renamed'), verdicts: NO_CONTENT },
    'move that keeps the name': { ...proof('docs/same'), fileName: 'same', verdicts: NO_CONTENT },
    'moved folder': { ...proof('docs/new place'), ...FOLDER, fileName: 'new place', verdicts: NO_CONTENT },
    'rename, given a folder': { ...proof('docs/renamed'), ...FOLDER, ...OLD_NAME },
    'rename with state': { ...proof('docs/renamed', '--state'), verdicts: ABSENCE },
    removal: { ...proof('docs/removed'), verdicts: ABSENCE },
    'removal with state': { ...proof('docs/removed', '--state'), verdicts: ABSENCE },
    'removed folder': { ...proof('docs/gone'), verdicts: ABSENCE },
    'erased removal': { ...proof('docs/erased', '--state'), verdicts: ABSENCE },
    'never there': { ...proof('docs/file/never', '--state'), verdicts: ABSENCE },
    'encrypted file': proof('safe/file', '--state', '--open'),
    'state of an encrypted file': stateAlone('safe/file', '--open'),
    'encrypted file, not opened': { ...proof('safe/file'), verdicts: ['uncompared', 'uncompared', 'missing'] },
    'stored encrypted file': {
      ...proof('safe/file'),
      right: storedIn(node),
      verdicts: ['match', 'uncompared', 'missing'],
    },
    'part of a file': {
      ...proof('docs/file', '--range', '0-9'),
      range: '0-9',
      right: RIGHT.slice(0, 10),
      needs: 'slices',
    },
    ownership: made('token', 'proof', 'docs/file'),
    growth: {
      ...proof('--since', kept.split('\n')[1]),
      right: kept,
      wrong: kept.replace(/\n\S{44}\n/, `\n${'A'.repeat(43)}=\n`),
    },
    page: { texts: await pageOf(browser, node, 'docs/file') },
    'page of an encrypted file': { texts: await pageOf(browser, node, 'safe/file') },
  };
  return complete(kinds, node.json('status').ledger.vkey);
};

const complete = (kinds, key) =>
  Object.fromEntries(
    Object.entries(kinds).map(([name, kind]) => [
      name,
      { key, right: RIGHT, wrong: WRONG, verdicts: CONTENT, ...kind },
    ]),
  );

const logged = (entry, verdicts = NO_CONTENT) => ({ texts: { proof: proofOf(entry) }, verdicts });
const oddPut = (state, change, verdicts) => logged(authored(put(stateOf(RIGHT, state), change)), verdicts);
const OTHERS = [
  'create',
  'delete',
  'undelete',
  'transfer',
  'coinbase',
  'mint',
  'mint-opened',
  'lend',
  'give',
  'burn',
  'rotate',
  'erased',
  'exchange',
];

/** Entries that a proof can show, although `wizefs proof` never chooses them. */
export const forgedKinds = () => {
  const file = put(stateOf(RIGHT));
  const node = join(uint(8, 1), counted('a'), vector('wallet.public'), Buffer.alloc(64), 1, uint(8, 0));
  const kinds = {
    // It shows that the others fail for their oddity, and not for a mistake in forging them.
    'forged file': oddPut({}, {}, CONTENT),
    'state of a forged file': { texts: { proof: stateProofOf(stateOf(RIGHT)) } },
    ...Object.fromEntries(OTHERS.map((name) => [name, logged(vector(`${name}.bytes`))])),
    hand: logged(authored(join(4, Buffer.alloc(32), vector('wallet.public')))),
    copies: logged(authored(join(5, Buffer.alloc(32), 2))),
    nodes: logged(authored(join(16, uint(4, 1), uint(8, 0), uint(8, 1), uint(4, 1), node))),
    'value with the hash of the file': logged(authored(join(21, counted('key'), 0, 0, 1, counted(sha256(RIGHT))))),
    'link with the hash of the file': logged(authored(put(linkTo(sha256(RIGHT)))), OTHER_CONTENT),
    'open file': oddPut({ evidence: 2 }),
    'open encrypted file': oddPut({ evidence: 2, kind: 2 }),
    'state of an open file': { texts: { proof: stateProofOf(stateOf(RIGHT, { evidence: 2 })) }, verdicts: NO_CONTENT },
    'recovered file': { ...oddPut({}, { cause: 3 }, CONTENT), isRecovered: true },
    'name that is not UTF-8': oddPut({}, { path: Buffer.of(0xff, 0x1b) }, CONTENT),
    'file with another size': oddPut({ size: 1 }, {}, OTHER_CONTENT),
    'file with another BLAKE3': oddPut({ first: WRONG }, {}, OTHER_CONTENT),
    'unknown version': logged(authored(file, { version: 2 })),
    'unknown envelope': logged(authored(file, { envelope: 3 })),
    'unknown body': logged(authored(join(17, file.subarray(1)))),
    'unknown operation': oddPut({}, { op: 8 }),
    'unknown cause': oddPut({}, { cause: 5 }),
    'unknown content': oddPut({ kind: 3 }),
    'unknown evidence': oddPut({ evidence: 3 }),
    'unknown mode': oddPut({ mode: 0o10000 }),
    'unknown field': logged(authored(join(file, 0))),
    'path that leaves the bucket': oddPut({}, { path: '../a.txt' }),
    'state of an unknown content': { texts: { proof: stateProofOf(stateOf(RIGHT, { kind: 3 })) }, verdicts: INVALID },
    'transaction of another chain': logged(authored(file, { chain: Buffer.alloc(32) }), INVALID),
    'wrong signature of the author': logged(
      join(authored(file).subarray(0, -64), authored(join(1)).subarray(-64)),
      INVALID,
    ),
  };
  return complete(kinds, KEY);
};
