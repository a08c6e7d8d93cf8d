// A folder leaves as a package of evidence, which is checked with the key that the dialog gives.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before } from 'node:test';
import { Node, authorityIn, choose, launch, look, open, press, saved, test } from './node.mjs';

let browser;
before(async () => {
  browser = await launch();
});
after(() => browser.close());

const withCase = (t, ...options) => {
  const node = new Node();
  t.after(() => node.end());
  node.file('pass', 'several long words in a row');
  node.file('own/plan.txt', 'the plan');
  node.file('own/letters/offer.txt', 'my offer');
  node.run('create', 'case', '--from', 'own', ...options);
  node.run('mount', 'case', node.mnt('case'), ...(options.includes('--encrypt') ? ['--passfile', 'pass'] : []));
  return node;
};

const place = (node, path) => join(node.json('list').buckets[0].mountpoint, path);

const ask = async (page, name) => {
  await page.getByLabel(`More for ${name}`, { exact: true }).click();
  await press(page, 'Export as evidence');
  await page.getByRole('button', { name: 'Save the key' }).waitFor();
};

/** Returns the folder of the package. */
const unpack = (node, archive, passphrase = '') => {
  const folder = mkdtempSync(join(node.home, 'unpacked-'));
  execFileSync('7z', ['x', `-p${passphrase}`, `-o${folder}`, archive], { stdio: 'pipe' });
  return join(folder, readdirSync(folder)[0]);
};

const content = (bag, path) => readFileSync(join(bag, 'data', path), 'utf8');
const verdict = (node, bag, key) => node.code('verify', bag, '--export', '--policy', key);

test('a folder is exported, and a part of it with a passphrase', async (t) => {
  const node = withCase(t);
  const page = await open(browser, node.link());
  await ask(page, 'case');
  await page.getByText('No witness confirms the time').waitFor();
  assert.deepEqual(await look(page, 'export'), []);
  const whole = unpack(node, await saved(page, node, 'Export'));
  await page.getByText('The package is saved').waitFor();
  const key = await saved(page, node, 'Save the key');
  assert.equal(content(whole, 'plan.txt'), 'the plan');
  assert.equal(verdict(node, whole, key), 0);
  await press(page, 'Close');

  const { url, ca } = await authorityIn(t, node);
  node.run('witness', 'add', 'office', url, '--ca', ca);
  for (const name of ['case', 'letters/']) await press(page, name, 'link');
  await ask(page, 'case/letters');
  await page.getByText('The export asks office to confirm the time').waitFor();
  await page.getByLabel('Encrypt it').check();
  const field = page.getByLabel('Passphrase', { exact: true });
  assert.match(await field.inputValue(), /^([a-z2-9]{4}-){3}[a-z2-9]{4}$/);
  assert.deepEqual(await look(page, 'export-passphrase'), []);
  await field.fill('ä'.repeat(50));
  await page.getByText('at most 99 bytes').waitFor();
  assert.ok(await page.getByRole('button', { name: 'Export', exact: true }).isDisabled());
  const longest = 'long words '.repeat(9);
  await field.fill(longest);
  const archive = await saved(page, node, 'Export');
  await page.getByText('Copy the passphrase now').waitFor();
  assert.deepEqual(await look(page, 'export-begun'), []);
  assert.throws(() => unpack(node, archive, 'another one'));
  const part = unpack(node, archive, longest);
  assert.equal(content(part, 'letters/offer.txt'), 'my offer');
  assert.ok(!existsSync(join(part, 'data/plan.txt')));
  assert.equal(verdict(node, part, key), 0);
  await press(page, 'Close');
  await choose(page, 'Ledger');
  await page.getByText('exported as evidence').first().waitFor();
});

test('the past is exported, also if a content is not kept', async (t) => {
  const node = withCase(t);
  const { height } = node.json('sync');
  for (const path of ['plan.txt', 'letters/offer.txt']) writeFileSync(place(node, path), 'something else');
  node.run('sync');
  node.run('forget', '--content', 'case/plan.txt', '-y');
  const page = await open(browser, node.link());
  await page.locator('h1').waitFor();
  await page.evaluate((at) => (location.hash = `#/past/case/${at}`), height);
  await page.getByText('Viewing').waitFor();
  await ask(page, 'case');
  await page.getByText('It has the files as they were on').waitFor();
  await press(page, 'Export');
  await page.getByText('This content is not kept').waitFor();
  assert.deepEqual(await look(page, 'export-lacking'), []);
  const bag = unpack(node, await saved(page, node, 'Export without them'));
  await page.getByText('without some files').waitFor();
  assert.equal(content(bag, 'letters/offer.txt'), 'my offer');
  assert.ok(!existsSync(join(bag, 'data/plan.txt')));
  assert.equal(verdict(node, bag, await saved(page, node, 'Save the key')), 1);
});

test('the package of an encrypted folder is encrypted unless that is unticked', async (t) => {
  const node = withCase(t, '--encrypt', '--passfile', 'pass');
  const page = await open(browser, node.link());
  await ask(page, 'case');
  await page.getByText('the package has its plain names and contents').waitFor();
  const passphrase = await page.getByLabel('Passphrase', { exact: true }).inputValue();
  assert.equal(content(unpack(node, await saved(page, node, 'Export'), passphrase), 'plan.txt'), 'the plan');
  await press(page, 'Close');
  await page.getByLabel('More for case').click();
  await press(page, 'Lock');
  await page.getByText('Locked: only its passphrase').waitFor();
  assert.equal(await page.getByText('Export as evidence').count(), 0);
});

test('the owner hears that the folder has a change from outside, and the package marks it', async (t) => {
  const node = withCase(t);
  node.file('own/letters/late.txt', 'written past the mount');
  assert.equal(node.code('verify', 'case'), 26);
  const page = await open(browser, node.link());
  await ask(page, 'case');
  const bag = unpack(node, await saved(page, node, 'Export'));
  await page.getByText('for example at letters/late.txt').waitFor();
  assert.deepEqual(await look(page, 'export-differs'), []);
  assert.equal(content(bag, 'letters/late.txt'), 'written past the mount');
  assert.match(readFileSync(join(bag, 'report.html'), 'utf8'), /Files from outside wizefs/);
});
