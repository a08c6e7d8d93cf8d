// The packages on which the command, the saved page and the Python checker must agree, and an auditor's way through the page.
import assert from 'node:assert/strict';
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { after, before } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { Node, authorityIn, drop, launch, look, open, press, test } from './node.mjs';
import { ofArchives } from './verdicts/archives.mjs';
import { Copy } from './verdicts/copy.mjs';
import { ofFalseTimes, ofOwners, ofStrangers } from './verdicts/false-packages.mjs';
import { packageVerifiers, verdictAfter } from './verdicts/package-verifiers.mjs';
import { madePackages, witnessedPackages } from './verdicts/packages.mjs';
import { ofStakedPackages } from './verdicts/stake.mjs';
import { checkerPage, startOver } from './verdicts/verifiers.mjs';

let browser;
let node;
let made;
before(async () => {
  browser = await launch();
  node = new Node();
  made = madePackages(node);
});
after(() => browser.close().finally(() => node.end()));

const USUAL = {
  verdict: 'match',
  signer: 'trusted',
  certified: undefined,
  isComplete: true,
  isPart: false,
  isEncrypted: false,
  withheld: 0,
  withheldNotes: 0,
  missing: [],
  unlisted: [],
  foreign: 0,
  recovered: 0,
  isConfirmed: false,
  unchecked: [],
  notCovered: [],
  isLogged: true,
  members: [],
};

/** What is wrong with an answer. `first` is that of the first verifier, whose time, hash and exceptions all must name. */
const mistakesIn = (answer, { says, flaw, differences }, first) => {
  const { confirmed, exceptions, sentences, sha256 } = first;
  const wanted = says ? { ...USUAL, ...says, confirmed, exceptions, sha256 } : { verdict: 'invalid' };
  const found = {
    ...answer,
    isConfirmed: answer.confirmed !== null,
    codes: answer.exceptions?.map(({ code }) => code).join(' '),
  };
  if (says && 'sentences' in answer) wanted.sentences = sentences;
  if (differences && 'differences' in answer) wanted.differences = differences;
  if ('hasTick' in answer) {
    wanted.hasTick = wanted.verdict === 'match';
    if (flaw && !flaw.test(answer.text)) return [`the reason is not ${flaw}`];
  }
  const keys = found.verdict === wanted.verdict ? Object.keys(wanted) : ['verdict'];
  return keys
    .filter((key) => !isDeepStrictEqual(found[key], wanted[key]))
    .map((key) => `${key} is ${JSON.stringify(found[key])}, not ${JSON.stringify(wanted[key])}`);
};

const expectAgreement = async (t, cases) => {
  const wrong = [];
  let first;
  for (const { name, lacks, answer } of packageVerifiers(browser, node)) {
    const answers = await answer(cases);
    first ??= answers;
    for (const [at, one] of cases.entries()) {
      const mistakes = lacks.includes(one.needs) ? [] : mistakesIn(answers[at], one, first[at]);
      if (mistakes.length > 0)
        wrong.push(`${name}: ${one.name}: ${mistakes.join('; ')}: ${JSON.stringify(answers[at].text?.slice(0, 300))}`);
    }
  }
  t.diagnostic(`${cases.length} cases`);
  assert.ok(wrong.length === 0, wrong.join('\n'));
};

test('all verifiers agree on each package that wizefs makes', (t) => expectAgreement(t, Object.values(made)));
test('all verifiers refuse a package that a stranger has changed', (t) => expectAgreement(t, ofStrangers(node, made)));
test('all verifiers agree on archives that were packed again', (t) => expectAgreement(t, ofArchives(node)));
test('all verifiers see through a dishonest owner', (t) => expectAgreement(t, ofOwners(node, made)));
test('all verifiers agree on the stake line of a package', (t) => expectAgreement(t, ofStakedPackages(node, made)));
test('all verifiers agree on the witnesses of a package', async (t) => {
  const [own, friend] = [new Node(), new Node()];
  t.after(() => [own, friend].forEach((one) => one.end()));
  const witnessed = witnessedPackages(own, friend, await authorityIn(t, own));
  await expectAgreement(t, [...Object.values(witnessed), ...ofFalseTimes(own, witnessed)]);
});

test('an auditor is led from an archive to the verdict', async () => {
  const { folder, policy } = made.plain;
  const page = await checkerPage(browser, node);
  const field = page.getByLabel('folder of an evidence package');
  const { sha256 } = node.json('export', 'docs', 'case.zip');
  await drop(page, page.locator('.zone'), [join(node.home, 'case.zip'), policy]);
  await page.getByText('✓ This is exactly the folder docs').waitFor();
  await page.getByText(`Package hash: ${sha256}`).waitFor();
  await page.evaluate(() => (window.print = () => (document.title = 'printed')));
  await press(page, 'Print this verdict');
  assert.equal(await page.title(), 'printed');
  await startOver(page);
  node.run('export', 'docs', 'locked.zip', '--aes', '--passfile', 'pass');
  assert.match((await verdictAfter(page, join(node.home, 'locked.zip'))).text, /is encrypted/);
  await startOver(page);
  assert.equal((await verdictAfter(page, join(folder, 'data'))).verdict, 'noPackage');
  await startOver(page);

  // Windows unpacks an archive into one more folder.
  cpSync(folder, join(node.home, 'unpacked/case'), { recursive: true });
  await drop(page, field, [join(node.home, 'unpacked')]);
  await page.getByText('anybody can have made it').waitFor();
  await page.setInputFiles('#proof-files', policy);
  await page.getByText('✓ This is exactly the folder docs after change 4, with 3 files').waitFor();
  assert.deepEqual(await look(page, 'package'), []);
  await page.context().close();
});

test('the interface checks packages too, and does not trust a key that comes in one', async () => {
  const page = await open(browser, node.link());
  await press(page, 'Check a proof', 'link');
  const copy = new Copy(node, made.plain.folder);
  copy.write('bag-info.txt', node.read('keys'));
  copy.list();
  copy.sign();
  assert.equal((await verdictAfter(page, copy.folder)).verdict, 'untrusted');
  assert.deepEqual(await look(page, 'check-package'), []);
  await page.context().close();
});
