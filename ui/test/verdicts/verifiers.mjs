// Gives cases to the three verifiers, and reads their answers: the verdict, and for a match the signer and the warnings.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { copyFileSync, mkdirSync, mkdtempSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { open, program } from '../node.mjs';
import { STAMPED, stampOf } from './stamps.mjs';

const NAMES = {
  proof: 'p',
  state: 'p.state',
  open: 'p.open',
  policy: 'keys',
  slice: 'p.slice',
  ca: 'ca.pem',
  witnesses: 'bob.key',
};

/** Write the files of a case into a new folder. Returns their paths. That of the file may lead to nothing. */
export const laidOut = (home, { texts, slice, file, fileName = 'given' }) => {
  const folder = mkdtempSync(join(home, 'case-'));
  const paths = { file: join(folder, fileName) };
  for (const [part, content] of Object.entries({ ...texts, slice })) {
    if (content !== undefined) writeFileSync((paths[part] = join(folder, NAMES[part])), content);
  }
  if (typeof file === 'string' || Buffer.isBuffer(file)) writeFileSync(paths.file, file);
  else if (file?.folder) mkdirSync(paths.file);
  else if (file) {
    writeFileSync(join(folder, file.link), 'what the link leads to');
    symlinkSync(file.link, paths.file);
  }
  return paths;
};

/** A state proof alone is found under the name of its proof. */
const proofIn = ({ proof, state }) => proof ?? state.replace(/\.state$/, '');

const CLOCKS = {
  alone: /only the owner's clock says when/i,
  between: /nobody confirms the .* between/i,
  wrong: /so it was wrong/,
};
const clockIn = (text) => Object.keys(CLOCKS).find((name) => CLOCKS[name].test(text)) ?? null;

/** The first time that has a tick, and the warning about the owner's clock. */
const timesIn = (text) => {
  const [, what, time, who] = text.match(/✓ (it existed|this was recorded) by (\S+), says ([^\t\n]*)/i) ?? [];
  const by = who?.replace(/ \(under the root that you gave, fingerprint[ \da-f]{30}\)$/, '');
  const isFromOwner = /! it existed by .* came with the owner's key/i.test(text);
  return {
    isFromOwner,
    confirmed: time ? `${time} ${by}` : null,
    isRemoval: /recorded/.test(what),
    clock: clockIn(text),
  };
};

const ENTRIES = { in: 'in that block', earlier: 'in an earlier block', 'before-switch': 'from before the switch' };

/** What the page says of the voters, in the form of the JSON of the other verifiers. */
export const certifiedIn = (text) => {
  const [, block, time, percent] = text.match(/Block (\d+) of (\S+) is signed by (\d+) % of the stake/) ?? [];
  const entry = Object.keys(ENTRIES).find((name) => text.includes(`The entry is ${ENTRIES[name]}`));
  return block && { block: Number(block), time, percent: Number(percent), entry };
};

/** The anchor in the JSON of the command or of Python. */
export const anchorOf = (anchor) =>
  anchor
    ? { shard: anchor.shard, restarts: anchor.restarts, time: anchor.time, isCertified: Boolean(anchor.certified) }
    : undefined;

/** The same in the words of the page. */
export const anchorIn = (text) => {
  const [, shard, time] = text.match(/in the shard (\S+), anchored on (\S+)/) ?? [];
  const restarts = Number(text.match(/Restarts of this shard: (\d+)/)?.[1] ?? 0);
  return shard && { shard, restarts, time, isCertified: !text.includes('by the clock of the main chain') };
};

/** What a text for people says beside its verdict. */
const warnings = (text) => ({
  hasTick: text.includes('✓'),
  isForeign: text.includes('from outside wizefs'),
  isRecovered: text.includes('after a crash'),
  hidesClock: /\d\d:\d\d:\d\d/.test(text) && !text.includes("owner's clock"),
  ...timesIn(text),
});

const ADVICE = [/one member can fool/, /comes from a shard/, /key of the (log|ledger) is not enough/i];
/** What a verifier says about the choice of keys. */
const adviceIn = (text) => ADVICE.filter((words) => words.test(text)).map(String);

const COMMAND_FAILURES = [
  [26, /nothing was compared/, 'uncompared'],
  [26, /differs from the proven|, but \S+ (exists|is not)|does not continue/, 'differs'],
  [26, /does not exist/, 'missing'],
  [26, /./, 'invalid'],
  [11, /given: No such file/i, 'missing'],
  [2, /keys: line \d+/, 'bad-policy'],
];

const byCommand = (node, { range, paths, isStaked }) => {
  const options = Object.entries({
    proof: proofIn(paths),
    policy: paths.policy,
    open: paths.open,
    ca: paths.ca,
    witnesses: paths.witnesses,
    range,
  });
  const words = options.flatMap(([name, value]) => (value ? [`--${name}`, value] : []));
  const env = { ...node.env, WIZEFS_ROOT: join(node.home, 'no root') };
  const verify = (...more) => spawnSync(program, ['verify', paths.file, ...words, ...more], { env, encoding: 'utf8' });
  const { status, stdout, stderr } = verify();
  const { certified, anchor } = JSON.parse((isStaked && verify('--json').stdout) || '{}');
  const failure = COMMAND_FAILURES.find(([code, text]) => code === status && text.test(stderr));
  const verdict = status === 0 || status === 27 ? 'match' : (failure?.[2] ?? `${status}: ${stderr}`);
  const untrusted = stderr.includes('too few witnesses') ? 'too-few-witnesses' : 'unchecked';
  return {
    verdict,
    signer: status === 0 ? 'trusted' : untrusted,
    certified,
    anchor: anchorOf(anchor),
    ...warnings(stdout),
    advice: adviceIn(stderr),
  };
};

/** Whether openssl accepts a stamp with these options. */
export const opensslAccepts = (node, options, root) => {
  const files = { data: 'a', in: stampOf('a', options), CAfile: root.pem };
  const words = Object.entries(files).flatMap(([name, content]) => [`-${name}`, node.file(name, content)]);
  const rules = ['-partial_chain', '-auth_level', '2', '-attime', String(Date.parse(STAMPED) / 1000)];
  return spawnSync('openssl', ['ts', '-verify', ...words, ...rules]).status === 0;
};

/** One process answers all calls of a checker, because Python starts slowly. */
export const askPython = (checker, calls) => {
  // The second one has the modules of Debian's packages, even if the first one is a different Python.
  const python = ['python3', '/usr/bin/python3'].find(
    (name) => spawnSync(name, ['-c', 'import cryptography']).status === 0,
  );
  assert.ok(python, 'python3 with the package cryptography is required');
  const script = `import json, sys, ${checker}\nfor words in json.load(sys.stdin): ${checker}.main(words)`;
  const cwd = fileURLToPath(new URL('../../../tests/it', import.meta.url));
  const printed = execFileSync(python, ['-B', '-c', script], { cwd, input: JSON.stringify(calls), encoding: 'utf8' });
  return printed
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
};

const byPython = (cases) => {
  const calls = cases.map(({ paths }) => [
    '--json',
    ...(paths.open ? ['--open', paths.open] : []),
    ...(paths.ca ? ['--ca', paths.ca] : []),
    ...(paths.witnesses ? ['--witnesses', paths.witnesses] : []),
    paths.policy ?? '-',
    paths.file,
    proofIn(paths),
  ]);
  return askPython('proof_checker', calls).map((answer, at) => {
    const { verdict, signer, why, cause, op, kind, confirmed, clock, certified, anchor } = answer;
    return {
      verdict,
      signer,
      certified,
      anchor: anchorOf(anchor),
      // It prints no ticks, and refuses each signer that is not trusted.
      hasTick: cases[at].needsStake ? !why : verdict === 'match',
      isForeign: cause === 'foreign' || op === 'accept',
      isRecovered: cause === 'recovered',
      hidesClock: false,
      isFromOwner: Boolean(confirmed?.from_owner),
      confirmed: confirmed?.trusted && !confirmed.from_owner ? `${confirmed.time} ${confirmed.by}` : null,
      isRemoval: kind === 'nothing',
      clock: clockIn(clock ?? ''),
    };
  });
};

/** Give files to a checker page. Returns the verdict, the signer and the text of each row. */
export const rowsAfter = async (page, files) => {
  await page.setInputFiles('#proof-files', files);
  await page.waitForFunction(() => document.querySelector('.verdict').hasChildNodes());
  return page.evaluate(() =>
    [...document.querySelectorAll('.verdict [data-verdict]')].map(({ dataset: { verdict, signer }, childNodes }) => ({
      verdict,
      signer,
      text: [...childNodes].map(({ textContent }) => textContent).join('\t'),
    })),
  );
};

export const startOver = (page) => page.evaluate(() => document.querySelector('#checker > button').click());

const byPage = async (page, { file, paths: { file: path, ...parts } }) => {
  await startOver(page);
  const rows = await rowsAfter(page, [...(file === null ? [] : [path]), ...Object.values(parts)]);
  const shown = rows.map(({ text }) => text).join('\n');
  const said = { ...warnings(shown), advice: adviceIn(shown), certified: certifiedIn(shown), anchor: anchorIn(shown) };
  // A policy that cannot be read has a row of its own. The file is still compared, but nobody is trusted.
  const isBadPolicy =
    rows.some(({ verdict }) => verdict === 'badPolicy') && rows.every(({ signer }) => signer !== 'trusted');
  if (isBadPolicy) return { verdict: 'bad-policy', hasTick: false };
  return { verdict: rows.map(({ verdict }) => verdict).join(' and '), signer: rows[0].signer, ...said };
};

export const checkerPage = (browser, node) => {
  const path = join(mkdtempSync(join(node.home, 'page-')), 'check.html');
  // As in `open`: while the page is being worked on, the built one of a folder.
  if (process.env.WIZEFS_UI) copyFileSync(join(process.env.WIZEFS_UI, 'check.html'), path);
  else node.run('ui', '--save-checker', path);
  return open(browser, pathToFileURL(path).href);
};

/** Each verifier, with what it does not support, and its answers to some cases. */
export const verifiers = (browser, node) => [
  { name: 'command', lacks: [], answer: (cases) => cases.map((one) => byCommand(node, one)) },
  { name: 'Python checker', lacks: ['slices'], answer: byPython },
  {
    name: 'page',
    lacks: ['slices', 'links and folders', 'names'],
    answer: async (cases) => {
      const page = await checkerPage(browser, node);
      const answers = [];
      for (const one of cases) answers.push(await byPage(page, one));
      assert.deepEqual(page.problems, []);
      await page.context().close();
      return answers;
    },
  },
];
