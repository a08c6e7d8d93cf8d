// Journeys 5 and 6: damage is found and named, and a proof convinces somebody who has no wizefs.
import assert from 'node:assert/strict';
import {
  chmodSync,
  closeSync,
  copyFileSync,
  cpSync,
  openSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { after, before } from 'node:test';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { Node, drop, launch, look, open, press, saved as download, test } from './node.mjs';
import { witnessKey } from './verdicts/forged.mjs';
import { FORMS } from './verdicts/cases.mjs';
import { checkerPage, rowsAfter, startOver } from './verdicts/verifiers.mjs';

let browser;
before(async () => {
  browser = await launch();
});
after(() => browser.close());

const changeByte = (path, at) => {
  const file = openSync(path, 'r+');
  writeSync(file, 'X', at);
  closeSync(file);
};

test('one changed byte is named, and goes when the file is restored', async (t) => {
  const node = new Node();
  t.after(() => node.end());
  node.run('create', 'case');
  const photo = node.file('photo.jpg', Buffer.alloc(5 << 20, 'p'));
  node.run('put', photo, 'case');
  changeByte(join(node.root, 'buckets/case/data/photo.jpg'), 1_310_720);

  const page = await open(browser, node.link());
  await page.getByText('Recorded, and not checked since').waitFor();
  await page.getByRole('button', { name: 'Check now' }).click();
  await page.getByText('1 file is damaged').waitFor();
  assert.deepEqual(await look(page, 'damaged'), []);
  await page.getByRole('link', { name: 'Review changes' }).click();
  await page.getByRole('heading', { name: 'Check results' }).waitFor();
  assert.deepEqual(await look(page, 'findings'), []);
  await page.getByRole('link', { name: 'photo.jpg' }).click();
  await page.getByText(/Bytes 1,310,720 to 1,327,103 are not what was recorded in block \d+/).waitFor();
  assert.deepEqual(await look(page, 'range'), []);

  const wrong = node.file('wrong.jpg', 'not the photo');
  const copy = page.getByLabel('Upload a good copy').and(page.locator('input'));
  await copy.setInputFiles(wrong);
  await page.getByText('This copy is not what was recorded either').waitFor();
  await copy.setInputFiles(photo);
  await page.getByRole('row', { name: /photo.jpg.*matches|photo.jpg.*recorded/ }).waitFor();
  await page.getByText('are not what was recorded').waitFor({ state: 'detached' });
  assert.equal(node.json('verify', 'case').damaged, 0);
});

test('a proof is checked from a disk, without the node', async (t) => {
  const node = new Node();
  t.after(() => node.end());
  node.run('create', 'case');
  const report = node.file('report.txt', 'what was agreed');
  node.run('put', report, 'case');
  const page = await open(browser, node.link());
  await page.getByRole('link', { name: 'case' }).click();
  await page.getByRole('link', { name: 'report.txt' }).click();
  await page.getByRole('button', { name: 'Create proof', exact: true }).click();
  assert.deepEqual(await look(page, 'proof'), []);
  const coming = page.waitForEvent('download');
  await page.getByRole('button', { name: 'Save as one page' }).click();
  const saved = join(node.home, 'report.proof.html');
  copyFileSync(await (await coming).path(), saved);
  node.run('proof', 'case/report.txt', '-o', 'report.tlog-proof', '--state');
  const { vkey } = node.json('status').ledger;
  node.run('ui', '--save-checker', 'check.html');
  node.run('stop');

  const alone = await open(browser, pathToFileURL(saved).href);
  const requests = [];
  alone.on('request', (request) => requests.push(request.url()));
  await alone.getByText('Now add the file').waitFor();
  const files = alone.locator('#proof-files');
  await files.setInputFiles(report);
  await alone.getByText('report.txt is exactly what was recorded').waitFor();
  await alone.getByText('It was the current version of report.txt').waitFor();
  await alone.getByText('Whose ledger is it?').waitFor();
  await alone.getByText('I have a key from the owner of the ledger').click();
  await alone.getByLabel('Key of the ledger').fill(vkey);
  await alone.getByRole('button', { name: 'Use this key' }).click();
  await alone.getByText('The ledger is signed with the key that you gave').waitFor();
  assert.deepEqual(await look(alone, 'checker'), []);
  await files.setInputFiles(node.file('changed/report.txt', 'what was agreeD'));
  await alone.getByText('report.txt is not what was recorded').waitFor();
  assert.deepEqual(requests, []);

  // The page without a proof says what is missing, and refuses one with a changed character.
  const plain = await open(browser, pathToFileURL(join(node.home, 'check.html')).href);
  await plain.locator('#proof-files').setInputFiles(report);
  await plain.getByText('Its proof is still missing').waitFor();
  await plain.locator('#proof-files').setInputFiles(saved);
  await plain.getByText('report.txt is exactly what was recorded').waitFor();
  const proof = readFileSync(join(node.home, 'report.tlog-proof'), 'utf8');
  const at = proof.indexOf('extra ') + 300;
  const other = proof[at] === 'A' ? 'B' : 'A';
  writeFileSync(join(node.home, 'bad.tlog-proof'), proof.slice(0, at) + other + proof.slice(at + 1));
  await plain.locator('#proof-files').setInputFiles(join(node.home, 'bad.tlog-proof'));
  await plain.getByText('This proof is not valid').waitFor();
  await plain.getByRole('button', { name: 'Start over' }).click();
  await plain.locator('#proof-files').setInputFiles([report, join(node.home, 'report.tlog-proof')]);
  await plain.getByText('report.txt is exactly what was recorded').waitFor();
});

test('each file has a row of its own, and none is left out', async (t) => {
  const node = new Node();
  t.after(() => node.end());
  node.run('create', 'case');
  const at = (name) => join(node.home, name);
  const key = node.file('log.vkey', node.json('status').ledger.vkey);
  const files = ['1.txt', '2.txt', '3.txt'].map((name) => node.file(name, name));
  for (const file of [...files, key]) node.run('put', file, 'case');
  for (const name of ['1.txt', '2.txt', '3.txt', 'log.vkey'])
    node.run('proof', `case/${name}`, '--state', '-o', `${name}.tlog-proof`);
  const proofs = files.map((file) => `${file}.tlog-proof`);
  const page = await checkerPage(browser, node);
  const expect = async (given, rows) => {
    await startOver(page);
    const found = await rowsAfter(page, given);
    assert.equal(found.length, rows.length, JSON.stringify(found));
    found.forEach(({ verdict, signer, text }, row) => assert.match(`${verdict} ${signer} ${text}`, rows[row]));
  };
  const altered = node.file('altered/1.txt', 'altered');
  const states = proofs.map((proof) => `${proof}.state`);
  await expect(
    [altered, files[1], files[2], ...proofs, ...states, key],
    [
      /^differs.* 1.txt is not/,
      /^match trusted.* 2.txt is exactly.*current/,
      /^match trusted.* 3.txt is exactly.*current/,
    ],
  );
  assert.deepEqual(await look(page, 'checker-rows'), []);
  // Files that have changed places each match a proof, but not their own.
  await expect(
    [node.file('swapped/1.txt', '2.txt'), node.file('swapped/2.txt', '1.txt'), proofs[0], proofs[1]],
    [/^differs/, /^differs/],
  );
  await expect(
    [node.file('copy', '3.txt'), node.file('stray', ''), ...proofs],
    [/^noneMatches.* stray/, /^missing.* 1.txt/, /^missing.* 2.txt/, /^match.* copy/],
  );
  await expect([files[0], files[1], proofs[0], proofs[2], files[2]], [/^noProof.* 2.txt/, /^match/, /^match/]);
  await expect(
    [node.file('a.slice', 'x'), node.file('a.open', 'wizefs.invalid/opened-content@v1\nAA==\n')],
    [/^slice/, /^opening/],
  );
  await expect(
    [node.file('part', '1'), proofs[0], node.file('1.txt.tlog-proof.slice', 'x')],
    [/^uncompared/, /^slice/],
  );
  // A key in place of the file is compared, and is not trusted.
  await expect([node.file('key/1.txt', readFileSync(key)), proofs[0]], [/^differs unchecked/]);
  await expect([key, at('log.vkey.tlog-proof')], [/^match unchecked/]);
  // A bare key does not weaken a policy.
  const strict = node.file('policy', `log ${readFileSync(key)}\nwitness a ${witnessKey('a')}\nquorum a\n`);
  await expect([files[0], proofs[0], key, strict], [/^match too-few-witnesses/]);
  // A policy that a proof names gives no trust, but keeps its quorum.
  const named = node.file('policy.tlog-proof', readFileSync(proofs[1]));
  await expect([files[0], proofs[0], key, strict, named], [/^differs too-few-witnesses/, /^match too-few-witnesses/]);
  assert.equal(await page.locator('p', { hasText: 'You trust:' }).textContent(), 'You trust: log.vkey');
  await expect([files[0], proofs[0], key], [/^match trusted/]);
  // The next pair is added to the last one.
  assert.deepEqual(
    (await rowsAfter(page, [proofs[1], files[1]])).map(({ verdict }) => verdict),
    ['match', 'match'],
  );
  await drop(page, page.locator('.zone'), [at('swapped')]);
  await page.getByText('swapped cannot be read').waitFor();
});

test('the dialog offers the date since which a file is unchanged, also in an encrypted folder', async (t) => {
  const node = new Node();
  t.after(() => node.end());
  node.run('create', 'safe', '--encrypt', '--passfile', node.file('pass', 'several long words'), '--mount');
  const report = node.file('report.txt', 'what was agreed');
  const { txid } = node.json('put', report, 'safe');
  chmodSync(node.mnt('safe', 'report.txt'), 0o400);
  const page = await open(browser, node.link());
  await page.getByRole('link', { name: 'safe' }).click();
  await page.getByRole('link', { name: 'report.txt' }).click();
  await press(page, 'Create proof');
  await page.getByLabel('Prove the earlier date').waitFor();
  const proven = async () =>
    node.json('verify', report, '--proof', await download(page, node, 'Save as one page')).txid;
  assert.notEqual(await proven(), txid);
  await page.getByLabel('Prove the earlier date').check();
  assert.deepEqual(await look(page, 'proof-first'), []);
  assert.equal(await proven(), txid);
  const names = [];
  page.on('download', (file) => names.push(file.suggestedFilename()));
  await Promise.all([page.waitForEvent('download', () => names.length === 3), press(page, 'Save as files')]);
  assert.deepEqual(names.toSorted(), ['log.vkey', 'report.txt.tlog-proof', 'report.txt.tlog-proof.open']);
});

const otherKeyId = (_, start, id) => `${start}${id === 'AAAA' ? 'BBBB' : 'AAAA'}`;

test('a kept checkpoint is read in each saved form, and a changed history is named', async (t) => {
  const node = new Node();
  t.after(() => node.end());
  const at = (name) => join(node.home, name);
  node.run('create', 'case');
  node.run('witness', '-o', 'first');
  cpSync(node.root, at('backup'), { recursive: true });
  node.run('put', node.file('a', 'a'), 'case');
  node.run('witness', '-o', 'second');
  rmSync(node.root, { recursive: true });
  renameSync(at('backup'), node.root);
  node.run('--root', 'other', 'create', 'case');
  node.run('--root', 'other', 'witness', '-o', 'foreign');
  const page = await open(browser, node.link());
  await press(page, 'Check a proof', 'link');
  const expect = async (content, text) => {
    await page.getByLabel('Compare a checkpoint').setInputFiles(node.file('kept', content));
    await page.locator('section.card .mark').getByText(text).waitFor();
    assert.equal(await page.locator('section.card .mark').count(), 1);
  };
  const first = readFileSync(at('first'), 'utf8');
  for (const save of Object.values(FORMS)) {
    await expect(save(first), 'The ledger continues it');
    await expect(save(readFileSync(at('second'), 'utf8')), 'Entries are missing');
  }
  assert.deepEqual(await look(page, 'checkpoint-missing'), []);
  await expect(first.replace(/\n\d+\n/, '\n2\n'), 'was changed after it was signed');
  await expect('a letter', 'not a checkpoint');
  await expect(first.replace(/\n\d+\n/, '\n2\n').replace(/(\u2014 \S+ )(.{4})/, otherKeyId), 'has no signature');
  await expect(readFileSync(at('foreign')), 'of another ledger');
  for (const name of ['b', 'c']) node.run('put', node.file(name, name), 'case');
  node.run('sync');
  await expect(readFileSync(at('second')), 'The ledger was rewritten');
});

test('any file can be looked up by its content', async (t) => {
  const node = new Node();
  t.after(() => node.end());
  node.run('create', 'case');
  const report = node.file('report.txt', 'what was agreed');
  node.run('put', report, 'case');
  const page = await open(browser, node.link());
  await drop(page, page.getByRole('search'), [node.file('copy-of-it.txt', 'what was agreed')]);
  await page.getByRole('link', { name: 'report.txt' }).waitFor();
  assert.deepEqual(await look(page, 'search'), []);
  await drop(page, page.getByRole('search'), [node.file('other.txt', 'something else')]);
  await page.getByText('No file with this content was ever recorded here').waitFor();
});
