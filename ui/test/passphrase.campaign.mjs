// Journey 11: a folder that only a passphrase opens, or its recovery file.
import assert from 'node:assert/strict';
import { readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { after, before } from 'node:test';
import { join } from 'node:path';
import { Node, launch, look, open, test } from './node.mjs';

let browser;
before(async () => {
  browser = await launch();
});
after(() => browser.close());

/** Nothing that is stored names the file, or contains what is in it. */
const isUnreadable = (node) => {
  const stored = readdirSync(join(node.root, 'buckets'), { recursive: true, withFileTypes: true }).filter((entry) =>
    entry.isFile(),
  );
  assert.ok(stored.length > 0);
  for (const { parentPath, name } of stored) {
    assert.ok(!name.includes('plan'), name);
    assert.ok(!readFileSync(join(parentPath, name)).includes('nobody may know'), name);
  }
};

const choose = async (page, passphrase) => {
  await page.getByLabel('New passphrase').fill(passphrase);
  await page.getByLabel('Confirm passphrase').fill(passphrase);
};

const lock = async (page) => {
  await page.getByRole('link', { name: 'Folders', exact: true }).first().click();
  await page.locator('li summary', { hasText: 'More' }).click();
  await page.getByRole('button', { name: 'Lock', exact: true }).click();
  await page.getByText('Locked: only its passphrase opens it').waitFor();
};

/** Give the passphrase that the dialog asks for. */
const unlock = async (dialog, passphrase) => {
  await dialog.getByLabel('Passphrase').fill(passphrase);
  await dialog.getByRole('button', { name: 'Unlock' }).click();
};

/** Make the encrypted folder `secret`, and return where its recovery file is. */
const encrypt = async (page) => {
  await page.getByRole('button', { name: 'New folder' }).click();
  await page.getByLabel('Name of the new folder').fill('secret');
  await page.getByLabel('Encrypt it').check();
  await page.getByLabel('New passphrase').fill('correct horse');
  await page.getByLabel('Confirm passphrase').fill('correct');
  await page.getByText('The passphrases do not match').waitFor();
  assert.ok(await page.getByRole('button', { name: 'Create' }).isDisabled());
  const weak = page.getByText('This is easy to guess');
  assert.equal(await weak.count(), 0);
  await page.getByLabel('New passphrase').fill('horse');
  await weak.waitFor();
  assert.deepEqual(await look(page, 'encrypt'), []);
  await choose(page, 'correct horse');
  await page.getByRole('button', { name: 'Create' }).click();
  await page.getByRole('heading', { name: 'A recovery file for secret' }).waitFor();
  const coming = page.waitForEvent('download');
  await page.getByRole('button', { name: 'Save a recovery file' }).click();
  const recovery = await (await coming).path();
  await page.getByText('secret.recovery is in your downloads').waitFor();
  await page.getByRole('button', { name: 'Show the key to print it' }).click();
  await page.getByText(readFileSync(recovery, 'utf8').trim()).waitFor();
  assert.deepEqual(await look(page, 'recovery'), []);
  await page.getByRole('link', { name: 'Open secret' }).click();
  await page.getByText('This folder is empty').waitFor();
  return recovery;
};

test('a folder is encrypted, locked, unlocked, and gets another passphrase', async (t) => {
  const node = new Node();
  t.after(() => node.end());
  const page = await open(browser, node.link());
  const recovery = await encrypt(page);
  writeFileSync(node.mnt('secret', 'plan.txt'), 'what nobody may know');
  await page.getByRole('link', { name: 'plan.txt' }).waitFor();

  await lock(page);
  assert.deepEqual(await look(page, 'locked'), []);
  isUnreadable(node);
  const dialog = page.getByRole('dialog');
  await page.getByRole('button', { name: 'Unlock' }).click();
  await unlock(dialog, 'wrong horse');
  await dialog.getByText('The passphrase is missing or wrong').waitFor();
  assert.deepEqual(await look(page, 'unlock'), []);
  await unlock(dialog, 'correct horse');
  await dialog.waitFor({ state: 'detached' });

  await page.locator('li summary', { hasText: 'More' }).click();
  await page.getByRole('button', { name: 'Change passphrase' }).click();
  await choose(dialog, 'battery staple');
  for (const [old, answer] of [
    ['wrong horse', 'missing or wrong'],
    ['correct horse', 'opens with the new passphrase'],
  ]) {
    await dialog.getByLabel('Current passphrase').fill(old);
    await dialog.getByRole('button', { name: 'Change passphrase' }).click();
    await dialog.getByText(answer).waitFor();
  }
  await dialog.getByRole('button', { name: 'Close' }).click();

  // Then the new one is forgotten, too.
  await lock(page);
  await page.getByRole('link', { name: 'secret' }).click();
  await page.getByText('Locked: only its passphrase opens it').waitFor();
  assert.deepEqual(await look(page, 'closed'), []);
  await page.getByRole('button', { name: 'Unlock' }).click();
  await unlock(dialog, 'correct horse');
  await dialog.getByText('The passphrase is missing or wrong').waitFor();
  await dialog.getByRole('button', { name: 'Forgot passphrase' }).click();
  await choose(dialog, 'third time lucky');
  await dialog.getByLabel('Recovery file').setInputFiles(node.file('other.txt', 'not a recovery file'));
  await dialog.getByRole('button', { name: 'Unlock' }).click();
  await dialog.getByText('This is not the recovery file of this folder').waitFor();
  assert.deepEqual(await look(page, 'forgotten'), []);
  await dialog.getByLabel('Recovery file').setInputFiles(recovery);
  await dialog.getByRole('button', { name: 'Unlock' }).click();
  await page.getByRole('link', { name: 'plan.txt' }).click();
  await page.getByText('what nobody may know').waitFor();
  assert.equal(node.json('verify', 'secret').damaged, 0);
});

test('a printed key is typed back, and a typing error is refused', async (t) => {
  const node = new Node();
  t.after(() => node.end());
  const page = await open(browser, node.link());
  await encrypt(page);
  const { key } = node.json('bucket', 'recovery', 'secret', '--passfile', node.file('pass', 'correct horse'));
  await lock(page);
  const dialog = page.getByRole('dialog');
  await page.getByRole('button', { name: 'Unlock' }).click();
  await dialog.getByRole('button', { name: 'Forgot passphrase' }).click();
  await choose(dialog, 'third time lucky');
  await dialog.getByLabel('Or type the key').fill(key.slice(0, -1) + (key.endsWith('Q') ? 'P' : 'Q'));
  await dialog.getByRole('button', { name: 'Unlock' }).click();
  await dialog.getByText('The key has a typing error').waitFor();
  assert.deepEqual(await look(page, 'typed-key'), []);
  await dialog.getByLabel('Or type the key').fill(key.toLowerCase().replaceAll('-', ' \n'));
  await dialog.getByRole('button', { name: 'Unlock' }).click();
  await dialog.waitFor({ state: 'detached' });
  assert.equal(node.json('verify', 'secret').damaged, 0);
});

test('an own folder is copied, and the copy is encrypted', async (t) => {
  const node = new Node();
  t.after(() => node.end());
  const own = node.file('letters/plan.txt', 'what nobody may know');
  const page = await open(browser, node.link());
  await page.getByLabel('Encrypt it').check();
  const record = page.getByRole('button', { name: 'Make an encrypted copy of letters' });
  assert.ok(await record.isDisabled());
  await choose(page, 'correct horse');
  await record.click();
  await page.getByRole('link', { name: 'Skip for now' }).click();
  await page.getByText('1 file recorded').first().waitFor();
  await page.getByRole('link', { name: 'Open letters' }).click();
  await page.getByRole('link', { name: 'plan.txt' }).waitFor();
  isUnreadable(node);
  assert.equal(readFileSync(own, 'utf8'), 'what nobody may know');
});

test('an open page drops the names and the text of a folder that is locked', async (t) => {
  const node = new Node();
  t.after(() => node.end());
  node.run('create', 'staff', '--encrypt', '--passfile', node.file('pass', 'four odd words together'), '--mount');
  node.run('put', node.file('bob.txt', 'Salary 84,000'), 'staff');
  node.run('put', node.file('dismissal.txt', 'x'), 'staff');
  const page = await open(browser, `${node.link()}/file/staff/bob.txt`);
  const secrets = [page.getByText('Salary 84,000'), page.getByText('dismissal.txt')];
  await Promise.all(secrets.map((secret) => secret.waitFor()));

  node.run('unmount', 'staff');
  await Promise.all(secrets.map((secret) => secret.waitFor({ state: 'detached' })));
  assert.deepEqual(await look(page, 'locked-elsewhere'), []);
});
