// Journeys 7 and 8: the ledger as it grows, coins, and the state of the node.
import assert from 'node:assert/strict';
import { copyFileSync } from 'node:fs';
import { after, before } from 'node:test';
import { Node, choose, launch, look, open, test, until } from './node.mjs';

let browser;
before(async () => {
  browser = await launch();
});
after(() => browser.close());

test('a file that is copied into the folder appears in the ledger by itself', async (t) => {
  const node = new Node();
  t.after(() => node.end());
  node.run('create', 'case', '--mount');
  const page = await open(browser, node.link());
  await choose(page, 'Ledger');
  await page.getByRole('heading', { name: 'Ledger' }).waitFor();
  copyFileSync(node.file('letter.txt', 'dear all'), node.mnt('case', 'letter.txt'));
  await page.getByRole('link', { name: 'letter.txt' }).waitFor();
  assert.deepEqual(await look(page, 'ledger'), []);
  await page.getByRole('button', { name: 'Check the whole ledger' }).click();
  await page.getByText(/All \d+ entries are as they were signed/).waitFor();

  await page.getByRole('list', { name: 'Newest blocks' }).getByRole('link').first().click();
  await page.getByRole('heading', { name: /block \d+/ }).waitFor();
  assert.deepEqual(await look(page, 'block'), []);
  await page.getByRole('link', { name: 'Details' }).last().click();
  await page.getByRole('heading', { name: /Entry/ }).waitFor();
  assert.deepEqual(await look(page, 'transaction'), []);
});

test('coins go to a second wallet, and mistakes are said before they happen', async (t) => {
  const node = new Node();
  t.after(() => node.end());
  node.run('create', 'case');
  const page = await open(browser, node.link());
  await choose(page, 'Wallet');
  await page.getByRole('button', { name: 'New wallet' }).click();
  await page.getByRole('dialog').getByLabel('Name').fill('savings');
  await page.getByRole('dialog').getByLabel('Passphrase').fill('correct horse');
  await page.getByRole('dialog').getByRole('button', { name: 'New wallet' }).click();
  await page.getByRole('link', { name: 'savings' }).waitFor();
  const { address } = node.json('wallet', 'show', 'savings');
  const card = page.getByRole('listitem').filter({ hasText: 'default' });
  await card.getByRole('button', { name: 'Send' }).click();
  const dialog = page.getByRole('dialog');
  await dialog.getByLabel('Address').fill(`${address.slice(0, -1)}${address.endsWith('x') ? 'y' : 'x'}`);
  await dialog.getByText('This is not an address').waitFor();
  await dialog.getByLabel('Address').fill(address);
  await dialog.getByLabel('Coins').fill('99999999');
  await dialog.getByText('That is more than').waitFor();
  assert.ok(await dialog.getByRole('button', { name: 'Send' }).isDisabled());
  assert.deepEqual(await look(page, 'send'), []);
  await dialog.getByLabel('Coins').fill('5');
  await dialog.getByText('You send 5').waitFor();
  await dialog.getByRole('button', { name: 'Send 5' }).click();
  await page.getByRole('listitem').filter({ hasText: 'savings' }).getByText('5 coins').waitFor();
  assert.equal(node.json('wallet', 'show', 'savings').balance, 5);
  assert.deepEqual(await look(page, 'wallet'), []);
});

test('status and settings, and another language', async (t) => {
  const node = new Node();
  t.after(() => node.end());
  node.run('create', 'case');
  const page = await open(browser, node.link());
  await page.getByRole('link', { name: 'Status' }).click();
  await page.getByText('No problems').waitFor();
  await page.getByText('checks passed').click();
  await page.getByText('only you can read them').waitFor();
  const coming = page.waitForEvent('download');
  await page.getByRole('button', { name: 'Download checkpoint' }).click();
  const checkpoint = await (await coming).path();
  await page.getByText(/Created, with \d+ entries/).waitFor();
  assert.deepEqual(await look(page, 'status'), []);

  node.run('put', node.file('later.txt', 'later'), 'case');
  await page.getByRole('link', { name: 'Check a proof' }).click();
  await page.getByLabel('Compare a checkpoint').and(page.locator('input')).setInputFiles(checkpoint);
  await page.getByText('The ledger continues it').waitFor();
  assert.deepEqual(await look(page, 'check'), []);

  await page.getByRole('link', { name: 'Settings' }).click();
  await page.getByLabel('case').click();
  await page.getByRole('checkbox', { name: 'case', checked: true }).waitFor();
  await page.getByLabel('Check all files').selectOption('7');
  await page.getByRole('combobox', { name: 'Check all files', disabled: false }).waitFor();
  assert.deepEqual(await look(page, 'settings'), []);
  node.run('stop');
  await page.getByText('wizefs is not responding').first().waitFor();
  assert.deepEqual(await look(page, 'gone'), []);

  const again = await open(browser, node.link(), { locale: 'de-DE' });
  await again.getByRole('link', { name: 'Ordner', exact: true }).click();
  await again.getByText('Andere Programme finden ihn unter').waitFor();
  await again.getByRole('link', { name: 'Einstellungen' }).click();
  await until('the setting is shown', async () => (await again.getByLabel('Alle Dateien prüfen').inputValue()) === '7');
  assert.deepEqual(await look(again, 'german'), []);
  await again.getByLabel('Sprache').selectOption('en');
  await again.getByRole('heading', { name: 'Settings' }).waitFor();
});
