// The second day: folders are connected again, say when they are not, and what changed in the meantime is accepted together.
import assert from 'node:assert/strict';
import { appendFileSync, readFileSync, readdirSync, renameSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before } from 'node:test';
import { Node, launch, look, open, test } from './node.mjs';

let browser;
before(async () => {
  browser = await launch();
});
after(() => browser.close());

const press = (page, name) => page.getByRole('button', { name, exact: true }).click();

test('a folder is connected again, and its changes of the meantime are accepted together', async (t) => {
  const node = new Node();
  t.after(() => node.end());
  const files = ['a.txt', 'b.txt', 'old/c.txt'].map((name) => node.file(`Records/${name}`, name));
  const first = await open(browser, node.link());
  await press(first, 'Record Records');
  await first.getByText('3 files recorded').first().waitFor();
  await first.getByRole('link', { name: 'Folders' }).first().click();
  await first.getByText('Mounted at').waitFor();
  await press(first, 'Check now');
  await first.getByText('Everything matches').waitFor();
  node.run('stop');

  appendFileSync(files[0], ' and more');
  node.file('Records/new.txt', 'new');
  renameSync(join(node.home, 'Records/old'), join(node.home, 'Records/2026'));
  const page = await open(browser, node.link());
  await page.getByText('6 files were changed from outside').waitFor();
  await page.getByText('Mounted at').waitFor();
  assert.deepEqual(await look(page, 'meantime'), []);
  await page.getByRole('link', { name: 'Review changes' }).click();
  await page.getByText('Outside wizefs: 1 changed, 3 new, 2 removed.').waitFor();
  assert.deepEqual(await look(page, 'review'), []);
  await press(page, 'Accept all changes');
  await press(page, 'Accept and sign');
  await page.getByText('Nothing is left to decide').waitFor();
  assert.equal(node.code('verify', 'Records'), 0);

  node.run('unmount', 'Records');
  appendFileSync(files[1], ' and more');
  await page.getByRole('link', { name: 'Status' }).click();
  await page.getByText('The folder is not recording').waitFor();
  assert.deepEqual(await look(page, 'status-not-recording'), []);
  await page.getByRole('link', { name: 'Records' }).click();
  await page.getByRole('button', { name: 'Mount' }).waitFor();
  await page.getByText('Last checked').waitFor();
  assert.equal(await page.locator('.card .mark.ok').count(), 0);
  assert.deepEqual(await look(page, 'not-recording'), []);
  await page.getByRole('link', { name: 'Records' }).click();
  await page
    .getByRole('row', { name: /b.txt.*changed from outside/ })
    .getByRole('link')
    .click();
  await press(page, 'Create proof');
  await page.getByText('A proof would say that nobody vouches').waitFor();
  assert.deepEqual(await look(page, 'proof-of-changed'), []);

  node.run('unmount', 'Records', '--not-at-start');
  node.run('mount', 'Records');
  const later = await open(browser, node.link());
  await later.getByText(/Work only there.*Records$/).waitFor();
  assert.deepEqual(await look(later, 'mounted-elsewhere'), []);
});

test('an encrypted folder waits for its passphrase, and takes only the right copy of a file', async (t) => {
  const node = new Node();
  t.after(() => node.end());
  const passphrase = 'several long words in a row';
  node.run('create', 'safe', '--encrypt', '--passfile', node.file('pass', passphrase), '--at-start');
  const right = node.file('a.txt', 'right '.repeat(3000));
  const wrong = node.file('wrong.txt', 'wrong');
  node.run('put', right, 'safe');
  node.run('stop');
  const data = join(node.root, 'buckets/safe/data');
  const stored = readdirSync(data)
    .map((name) => join(data, name))
    .find((path) => statSync(path).size > 10_000);
  writeFileSync(stored, readFileSync(stored).fill('X', 9000, 9004));

  const page = await open(browser, node.link());
  await page.getByText('It waits for its passphrase').waitFor();
  await press(page, 'Unlock');
  await page.getByRole('dialog').getByLabel('Passphrase', { exact: true }).fill(passphrase);
  await page.keyboard.press('Enter');
  await press(page, 'Check now');
  await page.getByRole('link', { name: 'Review changes' }).click();
  await page.getByRole('link', { name: 'a.txt' }).click();
  await page.locator('aside ol li').first().waitFor();
  const choose = (label, file) => page.setInputFiles(`input[aria-label="${label}"]`, file);
  await choose('Compare a copy', wrong);
  await page.getByText('none of these').waitFor();
  await choose('Compare a copy', right);
  await page.locator('aside li.found').waitFor();
  await choose('Upload a good copy', wrong);
  await page.getByText('This copy is not what was recorded either').waitFor();
  assert.equal(node.code('verify', 'safe'), 26);
  await choose('Upload a good copy', right);
  await page.getByText('The recorded content is restored').waitFor();
  assert.deepEqual(await look(page, 'restored'), []);
  assert.equal(node.run('get', 'a.txt', 'safe', '-'), readFileSync(right, 'utf8'));
});
