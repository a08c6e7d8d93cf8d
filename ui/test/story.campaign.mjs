// Set up, back up, ransomware, restore, new machine: on each machine, the only command is the one that opens the page.
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Node, launch, look, open, saved, test, until } from './node.mjs';

/** Enough for a mass change. */
const NAMES = Array.from({ length: 210 }, (_, number) => `letter-${number}.txt`);

const click = (within, name) => within.getByRole('button', { name, exact: true }).last().click();
const visit = (page, name) => page.getByRole('navigation').getByRole('link', { name }).click();
const expectLetters = (folder) =>
  assert.deepEqual(
    NAMES.map((name) => readFileSync(join(folder, name), 'utf8')),
    NAMES,
  );

const setUpAlerts = async (page, node) => {
  await visit(page, 'Status');
  await click(page, 'Set up alerts');
  await page.getByLabel('How to tell you').selectOption('command');
  await page.getByLabel('Shell command').fill(`cat >>'${node.home}/alerts'`);
  assert.deepEqual(await look(page, 'story-alerts'), []);
  await click(page, 'Save');
  await click(page, 'Send a test');
  await page.getByText('The test is sent').waitFor();
  assert.match(node.read('alerts'), /test/);
};

/** The recovery file goes to the other machine, as if it were on a stick. */
const backUp = async (page, node, other) => {
  mkdirSync(join(node.home, 'Disk'));
  await visit(page, 'Backup');
  await click(page, 'Set up backup');
  const dialog = page.getByRole('dialog');
  await click(dialog, 'Choose a folder…');
  await click(dialog, 'Disk');
  await dialog.getByText(join(node.home, 'Disk'), { exact: true }).waitFor();
  assert.deepEqual(await look(page, 'story-picker'), []);
  await click(dialog, 'Use this folder');
  await click(dialog, 'Set up backup');
  await saved(page, node, 'Save the recovery file');
  await click(dialog, 'Close');

  await click(page, 'Add another backup');
  await dialog.getByLabel('Folder or S3 URL').fill(join(other.home, 'stick'));
  await dialog.locator('[name=name]').fill('stick');
  await click(dialog, 'Add another backup');
  const recovery = await saved(page, other, 'Save the recovery file');
  await click(dialog, 'Close');
  await page.getByRole('region', { name: 'stick' }).getByText('Last upload:').waitFor();
  await page.getByText('The backup is up to date').waitFor();
  assert.deepEqual(await look(page, 'story-stores'), []);

  await click(page, 'Rehearse a restore');
  await dialog.getByLabel('Recovery file').setInputFiles(recovery);
  await click(dialog, 'Rehearse');
  await dialog.getByText('The rehearsal has worked. Folders: 1. Files that match the ledger: 210').waitFor();
  assert.deepEqual(await look(page, 'story-rehearsal'), []);
  await click(dialog, 'Close');
  return recovery;
};

const undoRansomware = async (page, node, folder) => {
  for (const name of NAMES) {
    writeFileSync(join(folder, name), `encrypted ${name}`);
    renameSync(join(folder, name), join(folder, `${name}.locked`));
  }
  await visit(page, 'Status');
  const problem = page.locator('[data-problem=mass-change]');
  await problem.waitFor();
  await until('the alert has come', () => node.read('alerts').includes('mass-change'));
  assert.deepEqual(await look(page, 'story-problem'), []);
  await click(problem, 'Undo these changes');
  const dialog = page.getByRole('dialog');
  await dialog.getByText('210 files will be restored').waitFor();
  await dialog.getByLabel('Delete newer files too').check();
  await dialog.getByText('210 files will be deleted').waitFor();
  assert.deepEqual(await look(page, 'story-undo'), []);
  await dialog.locator('button.main').click();
  await dialog.getByRole('button', { name: 'Undo' }).waitFor();
  await click(dialog, 'Close');
  await click(problem, 'Acknowledge');
  await problem.waitFor({ state: 'hidden' });
  expectLetters(folder);
  assert.ok(!existsSync(join(folder, `${NAMES[0]}.locked`)));
};

const restoreMachine = async (page, recovery) => {
  await page.getByRole('button', { name: 'Restore from a backup' }).waitFor();
  assert.deepEqual(await look(page, 'story-empty'), []);
  await click(page, 'Restore from a backup');
  const dialog = page.getByRole('dialog');
  await dialog.getByLabel('Recovery file').setInputFiles(recovery);
  assert.deepEqual(await look(page, 'story-rescue'), []);
  await click(dialog, 'Restore');
  await dialog.getByText('Restored. Folders: 1. Files that match the ledger: 210').waitFor();
  await dialog.getByRole('button', { name: 'Show my folders', disabled: false }).waitFor();
  assert.deepEqual(await look(page, 'story-rescued'), []);
  await click(dialog, 'Show my folders');
  await page.getByText('Mounted at').waitFor();
};

test('an owner needs no terminal', async (t) => {
  const browser = await launch();
  const [old, replacement] = [new Node(), new Node()];
  t.after(() => browser.close().finally(() => [replacement, old].forEach((node) => node.end())));
  for (const name of NAMES) old.file(`Documents/${name}`, name);
  const folder = join(old.home, 'Documents');

  const page = await open(browser, old.link());
  await click(page, 'Record Documents');
  await page.getByText('210 files recorded').first().waitFor();
  await setUpAlerts(page, old);
  const recovery = await backUp(page, old, replacement);
  await undoRansomware(page, old, folder);
  await visit(page, 'Backup');
  await click(page, 'Back up now');
  await page.getByRole('button', { name: 'Back up now', disabled: false }).waitFor();
  await page.getByText('The backup is up to date').waitFor();

  // The machine is lost.
  await page.close();
  old.run('stop');
  for (const lost of [old.root, folder, join(old.home, 'Disk')]) rmSync(lost, { recursive: true });

  const next = await open(browser, replacement.link());
  await restoreMachine(next, recovery);
  expectLetters(folder);
  await next.getByRole('link', { name: 'Documents', exact: true }).click();
  await next.getByRole('link', { name: NAMES[0] }).click();
  await next
    .getByRole('region', { name: 'Versions' })
    .getByText(/restored/i)
    .first()
    .waitFor();
  assert.deepEqual(await look(next, 'story-versions'), []);
});
