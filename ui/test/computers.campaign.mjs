// Journey 10: several computers keep one history, on loopback.
import assert from 'node:assert/strict';
import { after, before } from 'node:test';
import { Node, hold, launch, look, open, test, until } from './node.mjs';

let browser;
before(async () => {
  browser = await launch();
});
after(() => browser.close());

/** Join on the page of the other computer. */
const joinThere = async (node, line) => {
  const page = await open(browser, node.link());
  await page.getByRole('link', { name: 'Computers' }).click();
  const form = page.getByRole('region', { name: 'Does another computer already have your folders?' });
  await form.getByLabel('Invitation').fill('wizefs join somebody');
  await form.getByText('This is not an invitation').waitFor();
  assert.deepEqual(await look(page, 'join'), []);
  await form.getByLabel('Invitation').fill(line);
  await form.getByLabel('Name of this computer').fill('lab');
  await hold(page, 'GET', async () => {
    await form.getByRole('button', { name: 'Join' }).click();
    await form.getByText('Fetching the ledger').waitFor();
  });
  await page.getByRole('heading', { name: 'lab', exact: true }).waitFor();
  await page.close();
};

test('a second computer joins, gets copies, and takes a folder over', async (t) => {
  const [office, lab, vault] = [new Node(), new Node(), new Node()];
  t.after(() => [lab, vault, office].forEach((node) => node.end()));
  office.run('create', 'case', '--mount');
  office.run('put', office.file('report.txt', 'what was agreed'), 'case');
  const page = await open(browser, office.link());
  await page.getByRole('link', { name: 'Computers' }).click();
  await page.getByText('No other computer has').waitFor();
  assert.deepEqual(await look(page, 'computers-alone'), []);

  await page.getByRole('button', { name: 'Add a computer' }).click();
  const dialog = page.getByRole('dialog');
  await dialog.getByText('The other computer is not in this network').click();
  await dialog.getByLabel('Name or address').fill('127.0.0.1:0');
  await dialog.getByRole('button', { name: 'Create invitation' }).click();
  const line = await dialog.locator('code').textContent();
  assert.deepEqual(await look(page, 'computers-invite'), []);
  await joinThere(lab, line);
  await dialog.getByRole('button', { name: 'Close' }).click();
  const card = (name) => page.getByRole('listitem').filter({ has: page.getByRole('heading', { name, exact: true }) });
  await card('lab').getByText('Up to date').waitFor();
  const [, ...words] = office.run('invite', '--at', '127.0.0.1:0').trim().split(/\s+/);
  vault.run(...words, '--as', 'vault');
  await card('vault').getByText('Up to date').waitFor();
  await page.getByText('Everything is final').waitFor();

  const row = page.getByRole('row', { name: /^case/ });
  await row.getByText('(this computer)').waitFor();
  await row.getByRole('cell', { name: 'lab vault', exact: true }).waitFor();
  assert.deepEqual(await look(page, 'computers'), []);
  await row.getByRole('button', { name: 'Hand over' }).click();
  await page.getByLabel('To which computer?').selectOption('lab');
  assert.deepEqual(await look(page, 'hand-over'), []);
  await page.getByRole('dialog').getByRole('button', { name: 'Hand over' }).click();
  await row.getByRole('cell', { name: 'lab', exact: true }).waitFor();
  await until('lab knows that it is the home', () => lab.json('list').buckets[0].home === undefined);
  lab.run('put', lab.file('answer.txt', 'agreed'), 'case');

  lab.run('stop');
  await card('lab').getByText('Offline').waitFor();
  await row.getByRole('button', { name: 'Take over' }).click();
  await page.route('**/home', async (route) => {
    const reply = await (await route.fetch()).json();
    await route.fulfill({ json: { ...reply, missing: 1, lacking: [{ path: 'case/scan.tif' }] } });
  });
  await page.getByRole('dialog').getByRole('button', { name: 'Take over' }).click();
  const missing = page.getByRole('dialog', { name: 'case was taken over, but 1 file is missing' });
  await missing.getByText('case/scan.tif').waitFor();
  assert.deepEqual(await look(page, 'taken-without'), []);
  await missing.getByRole('button', { name: 'Close' }).click();
  await row.getByText('(this computer)').waitFor();
  vault.run('stop');
  await page.getByText('Too few computers can be reached').waitFor();
  assert.deepEqual(await look(page, 'computers-away'), []);
});
