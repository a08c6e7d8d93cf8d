// A person sets up an offsite store, and a new machine gets everything back with the saved file.
import assert from 'node:assert/strict';
import { readdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { after, before } from 'node:test';
import { Node, launch, look, open, saved, test } from './node.mjs';

let browser;
before(async () => {
  browser = await launch();
});
after(() => browser.close());

const click = (within, name) => within.getByRole('button', { name, exact: true }).click();
const visit = (page, name) => page.getByRole('navigation').getByRole('link', { name }).click();
const part = (page) => page.getByRole('region', { name: 'Backup' });

const setUp = async (page, node, store) => {
  await page.getByText('No backup yet').waitFor();
  await page.getByRole('link', { name: 'Set up backup' }).click();
  await click(page, 'Set up backup');
  const dialog = page.getByRole('dialog');
  await dialog.getByLabel('Folder or S3 URL').fill('http://127.0.0.1:1/archive/office');
  await dialog.getByLabel('Access key ID').fill('ID');
  await dialog.getByLabel('Secret access key').fill('secret');
  await click(dialog, 'Set up backup');
  await dialog.getByText('The backup destination is unreachable').waitFor();
  assert.deepEqual(await look(page, 'offsite-add'), []);
  await dialog.getByLabel('Folder or S3 URL').fill(store);
  await click(dialog, 'Set up backup');
  await dialog.getByText('You cannot restore without this file').waitFor();
  assert.ok(await dialog.getByRole('button', { name: 'Close', exact: true }).last().isDisabled());
  const recovery = await saved(page, node, 'Save the recovery file');
  assert.deepEqual(await look(page, 'offsite-recovery'), []);
  await dialog.getByRole('button', { name: 'Close', exact: true }).last().click();
  return recovery;
};

test('a store is set up in one form, and its recovery file brings everything back', async (t) => {
  const node = new Node();
  t.after(() => node.end());
  node.run('create', 'case');
  node.run('put', node.file('report.txt', 'what was agreed'), 'case');
  const [page, store] = [await open(browser, node.link()), join(node.home, 'store')];
  const recovery = await setUp(page, node, store);
  await part(page).getByText('The backup is up to date').waitFor();
  await part(page).getByText('Last upload:').waitFor();
  await part(page).getByText('on the same disk').waitFor();

  renameSync(store, `${store}.away`);
  node.run('put', node.file('later.txt', 'what came later'), 'case');
  await click(page, 'Back up now');
  await part(page).getByText('there is no store in').first().waitFor();
  assert.equal(await part(page).locator('.mark.ok').count(), 0);
  await visit(page, 'Folders');
  await page.getByRole('link', { name: 'Show the problems' }).click();
  await page.getByText('The backup has failed').waitFor();
  assert.deepEqual(await look(page, 'offsite-behind'), []);
  await page.locator('[data-problem=backup-failed]').getByRole('link').click();
  renameSync(`${store}.away`, store);
  await click(page, 'Back up now');
  await part(page).getByText('The backup is up to date').waitFor();

  rmSync(join(store, 'packs', readdirSync(join(store, 'packs'))[0]));
  await click(page, 'Test backup');
  await part(page).getByText('All of them were uploaded again').waitFor();
  await click(page, 'Test backup');
  await part(page).getByText('found no damage').scrollIntoViewIfNeeded();
  await part(page).getByText('Last successful test:').locator('time').waitFor();
  assert.deepEqual(await look(page, 'offsite'), []);
  await click(page, 'Turn off backup');
  await click(page.getByRole('dialog'), 'Turn off backup');
  await part(page).getByText('No backup yet').waitFor();

  const root = ['--root', join(node.home, 'new')];
  node.run(...root, 'offsite', 'rescue', recovery);
  node.run(...root, 'stop');
  assert.equal(node.run(...root, 'get', 'later.txt', 'case', '-'), 'what came later');
});

test('a removed folder is restored, and erased only after a question that names the backup', async (t) => {
  const node = new Node();
  t.after(() => node.end());
  node.run('create', 'case');
  node.run('put', node.file('report.txt', 'what was agreed'), 'case');
  const page = await open(browser, node.link());
  node.run('offsite', 'add', join(node.home, 'store'), '--recovery', join(node.home, 'rescue'));

  const dialog = page.getByRole('dialog');
  const remove = async () => {
    await page.getByLabel('More for case').click();
    await click(page, 'Remove from wizefs');
    await page.getByLabel('Type case to confirm').fill('case');
    await click(page, 'Remove 1 file');
    await page.getByRole('heading', { name: 'Removed folders' }).waitFor();
  };
  await remove();
  await click(page, 'Restore folder');
  await dialog.getByRole('button', { name: 'Restore folder' }).click();
  await page.getByRole('link', { name: 'case', exact: true }).waitFor();

  await remove();
  await click(page, 'Erase now');
  await dialog.getByText('on this computer and in its backups').waitFor();
  assert.deepEqual(await look(page, 'offsite-deleted'), []);
  await dialog.getByRole('button', { name: 'Erase now' }).click();
  await page.getByRole('heading', { name: 'Removed folders' }).waitFor({ state: 'detached' });
});
