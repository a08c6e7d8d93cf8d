// What goes wrong around a backup is put right in the page: a store that has moved or is gone, and a rescue that is interrupted.
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before } from 'node:test';
import { Node, launch, look, open, saved, test, until } from './node.mjs';

let browser;
before(async () => {
  browser = await launch();
});
after(() => browser.close());

const click = (within, name) => within.getByRole('button', { name, exact: true }).last().click();
const visit = (page, name) => page.getByRole('navigation').getByRole('link', { name }).click();

/** A node whose folder `work` has one file, with a store on the disk `Disk` of `owner`. */
const backedUp = (t, owner) => {
  const node = new Node();
  t.after(() => node.end());
  const home = (owner ?? node).home;
  const [store, recovery] = [join(home, 'Disk/wizefs-backup'), join(home, 'rescue')];
  mkdirSync(join(home, 'Disk'));
  node.file('work/report.txt', 'what was agreed');
  node.run('create', 'work', '--from', 'work', '--at-start');
  node.run('offsite', 'add', store, '--recovery', recovery);
  node.run('sync', '--offsite');
  return { node, store, recovery, report: join(node.home, 'work/report.txt') };
};

/** The page of a new machine, and an old one whose root is lost. */
const afterLoss = async (t) => {
  const replacement = new Node();
  t.after(() => replacement.end());
  const old = backedUp(t, replacement);
  old.node.run('stop');
  rmSync(old.node.root, { recursive: true });

  const page = await open(browser, replacement.link());
  await click(page, 'Restore from a backup');
  await page.getByLabel('Recovery file').setInputFiles(old.recovery);
  return { ...old, replacement, page, dialog: page.getByRole('dialog') };
};

test('a store is moved, given up and continued', async (t) => {
  const { node, store, recovery, report } = backedUp(t);
  // After a rescue, only the store has the first version.
  writeFileSync(report, 'what came later');
  node.run('sync', '--offsite');
  node.run('stop');
  for (const lost of [node.root, join(report, '..')]) rmSync(lost, { recursive: true });
  node.run('offsite', 'rescue', recovery);
  const page = await open(browser, node.link());
  const dialog = page.getByRole('dialog');
  await visit(page, 'Backup');

  renameSync(store, `${store}-new`);
  await click(page, 'Settings and recovery file');
  await dialog.getByLabel('Folder or S3 URL').fill(`${store}-new`);
  await dialog.getByLabel('may be away').fill('3');
  assert.deepEqual(await look(page, 'mishaps-change'), []);
  await click(dialog, 'Save');
  await dialog.locator('[data-warning=store-moved]').waitFor();
  await click(dialog, 'Close');
  const [changed] = node.json('offsite').stores;
  assert.deepEqual([changed.store, changed.away], [`${store}-new`, 3 * 86_400]);

  renameSync(`${store}-new`, store);
  await click(page, 'Turn off backup');
  await click(dialog, 'Turn off backup');
  await dialog.getByText('A backup or another computer cannot be reached').waitFor();
  await dialog.getByLabel('Download nothing').check();
  assert.deepEqual(await look(page, 'mishaps-give-up'), []);
  await click(dialog, 'Turn off backup');
  await dialog.locator('[data-warning=versions-only-in-store]').waitFor();
  await click(dialog, 'Close');

  await click(page, 'Set up backup');
  await dialog.getByLabel('Folder or S3 URL').fill(store);
  await dialog.getByLabel('Continue an earlier backup').check();
  await dialog.getByLabel('Recovery file').setInputFiles(recovery);
  await click(dialog, 'Set up backup');
  await dialog.getByLabel('Use it anyway').check();
  assert.deepEqual(await look(page, 'mishaps-take-over'), []);
  await click(dialog, 'Set up backup');
  await dialog.getByText('You cannot restore without this file').waitFor();
  node.run('offsite', 'check');
  assert.equal(node.json('offsite').stores[0].keep, null);
});

test('the forms of a second disk lose nothing', async (t) => {
  const { node, store, recovery } = backedUp(t);
  const second = join(node.home, 'second');
  node.run('offsite', 'add', second, '--as', 'two', '--away', '14d');
  node.run('sync', '--offsite');
  const page = await open(browser, node.link());
  const dialog = page.getByRole('dialog');
  await visit(page, 'Backup');

  await click(page, 'Rehearse a restore');
  await page.getByLabel('Recovery file').setInputFiles(recovery);
  await click(page, 'Rehearse');
  await page.getByText('is older than the present backup').waitFor();
  await click(dialog, 'Cancel');

  await click(page, 'Settings and recovery file');
  await dialog.getByLabel('old versions stay').fill('14');
  await dialog.getByLabel('Delete the older versions').waitFor();
  assert.equal(await dialog.locator('form:invalid').count(), 1);
  assert.deepEqual(await look(page, 'mishaps-shorter'), []);
  await click(dialog, 'Cancel');

  node.run('offsite', 'remove', 'two');
  await page.getByRole('region', { name: 'two' }).waitFor({ state: 'hidden' });
  await click(page, 'Add another backup');
  await dialog.getByLabel('Folder or S3 URL').fill(second);
  await dialog.locator('[name=name]').fill('main');
  await click(dialog, 'Add another backup');
  await dialog.getByText('Another backup has this name').waitFor();
  await dialog.locator('[name=name]').fill('two');
  await dialog.getByLabel('Continue an earlier backup').check();
  await click(dialog, 'Add another backup');
  await dialog.getByLabel('Use it anyway').check();
  await click(dialog, 'Add another backup');
  await saved(page, node, 'Save the recovery file');
  await click(dialog, 'Close');
  assert.deepEqual(
    node.json('offsite').stores.map(({ keep }) => keep),
    [null, null],
  );

  node.run('sync', '--offsite');
  node.run('offsite', 'remove', 'main');
  renameSync(second, `${store}-drawer`);
  node.code('sync', '--offsite');
  await page.getByText('No backup is connected').waitFor();
  assert.deepEqual(await look(page, 'mishaps-away'), []);
});

test('a disk that has left before its first upload is not called busy', async (t) => {
  const { node, store } = backedUp(t);
  node.run('offsite', 'add', store, '--away', '14d');
  renameSync(store, `${store}-drawer`);
  node.code('sync', '--offsite');

  const page = await open(browser);
  // A test cannot take the disk away at that very moment.
  const status = node.json('status');
  status.offsite = { ...status.offsite, time: null, block: null };
  await page.route('**/v1/status', (route) => route.fulfill({ json: status }));
  await page.goto(node.link());
  await visit(page, 'Backup');
  await page.getByText('No backup is connected').waitFor();
});

test('a rehearsal refuses the recovery file of a former backup', async (t) => {
  const { node, recovery } = backedUp(t);
  node.run('offsite', 'remove');
  node.run('offsite', 'add', 'second', '--recovery', 'second.rescue');
  const page = await open(browser, node.link());
  await visit(page, 'Backup');
  await click(page, 'Rehearse a restore');
  await page.getByLabel('Recovery file').setInputFiles(recovery);
  await click(page, 'Rehearse');
  await page.getByText('is older than the present backup').waitFor();
});

test('a surviving folder that differs from the backup gets no tick', async (t) => {
  const { page, dialog, report, replacement, store } = await afterLoss(t);
  writeFileSync(report, 'encrypted');
  renameSync(join(store, '..'), join(replacement.home, 'Stick'));
  await dialog.getByLabel('now at another place').check();
  await click(dialog, 'Choose a folder…');
  await click(dialog, 'Stick');
  await dialog.getByRole('button', { name: 'wizefs-backup' }).waitFor();
  await click(dialog, 'Use this folder');
  await click(dialog, 'Restore');

  await dialog.getByText('differ from the backup').waitFor();
  await dialog.getByRole('button', { name: 'Show my folders', disabled: false }).waitFor();
  assert.equal(await dialog.locator('.mark.ok').count(), 0);
  assert.deepEqual(await look(page, 'mishaps-survivor'), []);
});

/** The process that rescues a root for its page. */
const rescuerOf = ({ root }) =>
  readdirSync('/proc').find((pid) => {
    try {
      const words = readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0');
      return words.includes(root) && words.includes('--for-page');
    } catch {
      // It is no process, or has ended.
      return false;
    }
  });

test('an interrupted rescue continues with the page, and its warnings wait for the owner', async (t) => {
  const { page, dialog, report, replacement, store } = await afterLoss(t);
  writeFileSync(report, 'encrypted');
  const packs = join(store, 'packs');
  renameSync(packs, `${packs}.away`);
  writeFileSync(packs, '');
  await click(dialog, 'Restore');
  await dialog.getByRole('button', { name: 'Retry' }).waitFor();

  process.kill(Number(rescuerOf(replacement)), 'SIGTERM');
  await until('the rescue has ended', () => !rescuerOf(replacement));
  rmSync(packs);
  renameSync(`${packs}.away`, packs);
  renameSync(store, `${store}-new`);
  await page.goto(replacement.link());
  await page.getByText('Restoring from the backup has stopped').waitFor();
  await page.getByLabel('Folder of the backup').fill(`${store}-new`);
  await click(page, 'Continue');
  // The form is loading another page, during which `page.close()` may never end.
  await page.context().close();

  await until('the rescue is over', () => !rescuerOf(replacement));
  const next = await open(browser, replacement.link());
  await visit(next, 'Status');
  await next
    .locator('[data-problem=recovery-differs]')
    .getByText('that the backup lacks')
    .waitFor({ state: 'attached' });
});
