// Journeys 5 and 6: damage is found and named, and a proof convinces somebody who has no wizefs.
import assert from 'node:assert/strict';
import { closeSync, copyFileSync, openSync, readFileSync, writeFileSync, writeSync } from 'node:fs';
import { after, before } from 'node:test';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { Node, launch, look, open, test } from './node.mjs';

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
  await page.getByRole('link', { name: 'See it' }).click();
  await page.getByRole('heading', { name: 'What was found' }).waitFor();
  assert.deepEqual(await look(page, 'findings'), []);
  await page.getByRole('link', { name: 'photo.jpg' }).click();
  await page.getByText(/Bytes 1,310,720 to 1,327,103 are not what was recorded in block \d+/).waitFor();
  assert.deepEqual(await look(page, 'range'), []);

  const wrong = node.file('wrong.jpg', 'not the photo');
  const copy = page.getByLabel('I have the right copy').and(page.locator('input'));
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
  await page.getByRole('button', { name: 'Make a proof' }).click();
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
  await alone.getByText('Whose log is it?').waitFor();
  await alone.getByText('I have a key from the owner of the log').click();
  await alone.getByLabel('Key of the log').fill(vkey);
  await alone.getByRole('button', { name: 'Use this key' }).click();
  await alone.getByText('The log is signed with the key that you gave').waitFor();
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
  await plain.locator('#proof-files').setInputFiles(join(node.home, 'report.tlog-proof'));
  await plain.getByText('report.txt is exactly what was recorded').waitFor();
});

test('any file can be looked up by its content', async (t) => {
  const node = new Node();
  t.after(() => node.end());
  node.run('create', 'case');
  const report = node.file('report.txt', 'what was agreed');
  node.run('put', report, 'case');
  const page = await open(browser, node.link());
  const { drop } = await import('./node.mjs');
  await drop(page, page.getByRole('search'), [node.file('copy-of-it.txt', 'what was agreed')]);
  await page.getByRole('link', { name: 'report.txt' }).waitFor();
  assert.deepEqual(await look(page, 'search'), []);
  await drop(page, page.getByRole('search'), [node.file('other.txt', 'something else')]);
  await page.getByText('No file with this content was ever recorded here').waitFor();
});
