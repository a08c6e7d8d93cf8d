// The history says who made a change and why, and the settings give users their tokens.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { after, before } from 'node:test';
import { Node, choose, launch, look, open, press, test } from './node.mjs';

let browser;
before(async () => {
  browser = await launch();
});
after(() => browser.close());

const ME = userInfo().username;

const withCase = (t, ...options) => {
  const node = new Node();
  t.after(() => node.end());
  node.file('pass', 'several long words in a row');
  node.run('create', 'case', '--mount', ...options);
  return node;
};

const copy = (node, path, content) => {
  execFileSync('cp', [node.file('source', content), node.mnt('case', path)]);
  node.run('sync');
};

const follow = async (page, ...names) => {
  for (const name of names) await press(page, name, 'link');
};

const rows = (page) => page.getByRole('region', { name: 'Versions' }).getByRole('listitem');

test('a history names who made each change, and takes notes', async (t) => {
  const node = withCase(t);
  copy(node, 'a.csv', '1 kg');
  copy(node, 'a.csv', '1000 g');
  const page = await open(browser, node.link());
  await follow(page, 'case', 'a.csv');
  await rows(page).first().getByText(`by ${ME} (cp`).waitFor();
  const field = page.getByLabel('A note, such as');
  await field.fill('ä'.repeat(513));
  await page.getByText('at most 1,024 bytes').waitFor();
  assert.ok(await page.getByRole('button', { name: 'Add the note' }).isDisabled());
  await field.fill('Unit <b>corrected</b>');
  await page.getByText('cannot be edited').waitFor();

  // The note stays with the change that was the last one when it was begun.
  copy(node, 'a.csv', '1001 grams');
  await rows(page).first().getByText('10 B').waitFor();
  await press(page, 'Add the note');
  await rows(page).filter({ hasText: '6 B' }).getByText('note: Unit <b>corrected</b>').waitFor();
  await field.fill('From the old scales');
  await page.getByLabel('It is about').selectOption({ index: (await rows(page).count()) - 1 });
  await page.getByRole('button', { name: 'Add the note' }).scrollIntoViewIfNeeded();
  assert.deepEqual(await look(page, 'note-new'), []);
  await field.press('Enter');
  await rows(page).last().getByText('From the old scales').scrollIntoViewIfNeeded();
  assert.deepEqual(await look(page, 'notes'), []);

  await choose(page, 'Ledger');
  await page.getByText(`a.csv in case: note: From the old scales, by ${ME}`).waitFor();
  assert.equal(await page.getByText('recorded who makes changes').count(), 0);
  assert.deepEqual(await look(page, 'ledger-who'), []);

  await page.getByRole('row', { name: 'From the old scales' }).getByRole('link').last().click();
  await page.getByRole('heading', { name: /Entry/ }).waitFor();
  await page.getByText(`From the old scales, by ${ME}`).waitFor();
  await press(page, 'Erase entry');
  await page.getByText('This erases the text of this note').waitFor();
  await press(page, 'Erase permanently');
  await page.getByRole('dialog').waitFor({ state: 'detached' });
  await choose(page, 'Ledger');
  await page.getByText('erased a name or a note').waitFor();
  assert.equal(await page.getByText('From the old scales').count(), 0);

  // A record of names is in the block of the first change that needs it.
  await follow(page, 'Folders', 'case', 'a.csv');
  await rows(page).last().getByRole('button', { name: 'Details' }).click();
  await rows(page).last().getByRole('link', { name: 'block' }).click();
  await page.getByRole('listitem').filter({ hasText: 'recorded who makes changes' }).last().getByRole('link').click();
  await page.getByText(`recorded who makes changes: ${ME} (cp`).waitFor();
  await press(page, 'Erase entry');
  await page.getByText('This erases these names').waitFor();
  await press(page, 'Erase permanently');
  await page.getByRole('dialog').waitFor({ state: 'detached' });
  await follow(page, 'Folders', 'case', 'a.csv');
  await rows(page).last().getByText('4 B').waitFor();
  assert.equal(await page.getByText(`by ${ME} (cp`).count(), 0);
});

test('a note does not hide what a deleted folder had', async (t) => {
  const node = withCase(t);
  mkdirSync(node.mnt('case', 'old'));
  for (const name of ['a.txt', 'b.txt']) writeFileSync(node.mnt('case', `old/${name}`), name);
  node.run('sync');
  rmSync(node.mnt('case', 'old/a.txt'));
  node.run('note', 'case/old/a.txt', 'Not needed');
  rmSync(node.mnt('case', 'old'), { recursive: true });
  node.run('note', 'case/old', 'Nor is the rest');
  node.run('sync');
  const page = await open(browser, node.link());
  await follow(page, 'case', 'Deleted files');
  for (const name of ['a.txt', 'b.txt']) await page.getByRole('link', { name }).waitFor();
});

test('an encrypted folder offers no note', async (t) => {
  const node = withCase(t, '--encrypt', '--passfile', 'pass');
  copy(node, 'a.csv', '1 kg');
  const page = await open(browser, node.link());
  await follow(page, 'case', 'a.csv');
  await rows(page).first().getByText(`by ${ME}`).waitFor();
  await rows(page).first().getByText('Preview').waitFor();
  assert.equal(await page.getByLabel('A note, such as').count(), 0);
});

test('a user gets a token, is named in the history, and is removed', async (t) => {
  const node = withCase(t);
  const page = await open(browser, node.link());
  const store = async (token, name) => {
    const url = new URL(`/v1/buckets/case/files/${name}`, page.url());
    return (await fetch(url, { method: 'PUT', headers: { authorization: `Bearer ${token}` }, body: name })).ok;
  };
  const add = async () => {
    await press(page, 'Add a user');
    await page.getByRole('dialog').getByLabel('Name').fill('scanner');
    await press(page, 'Create token');
  };
  await follow(page, 'Settings');
  await add();
  const token = await page.getByRole('dialog', { name: 'Access token of scanner' }).locator('code').textContent();
  assert.deepEqual(await look(page, 'user-token'), []);
  await press(page, 'Close');
  await page.getByRole('button', { name: 'Remove the user scanner' }).scrollIntoViewIfNeeded();
  assert.deepEqual(await look(page, 'users'), []);
  assert.ok(await store(token, 'named.txt'));
  await page.getByRole('checkbox', { name: 'Record who', checked: true }).click();
  await page.getByRole('checkbox', { name: 'Record who', checked: false, disabled: false }).waitFor();
  assert.ok(await store(token, 'nameless.txt'));

  await press(page, 'Remove the user scanner');
  await press(page, 'Remove');
  await page.getByRole('listitem').filter({ hasText: 'scanner' }).getByText('Removed').waitFor();
  await add();
  await page.getByText('A user has this name, or had it before').waitFor();
  assert.deepEqual(await look(page, 'user-again'), []);
  await press(page, 'Cancel');
  await choose(page, 'Ledger');
  await page.getByText('named.txt in case: content recorded, 9 B, by scanner (token)').waitFor();
  await page.getByText('nameless.txt in case: content recorded, 12 B', { exact: true }).waitFor();
});
