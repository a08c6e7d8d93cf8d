// Four computers switch to voting by stake, on loopback.
import assert from 'node:assert/strict';
import { after, before } from 'node:test';
import { Node, launch, look, open, test, until } from './node.mjs';

let browser;
before(async () => {
  browser = await launch();
});
after(() => browser.close());

const click = (within, name) => within.getByRole('button', { name, exact: true }).click();
const visit = (page, name) => page.getByRole('navigation').getByRole('link', { name }).click();

/** Send the dialog that is open, and wait until it has closed. */
const submit = async (page) => {
  await page.locator('dialog [type=submit]').click();
  await page.locator('dialog').waitFor({ state: 'detached' });
};

const agree = async (page) => {
  await click(page, 'Agree');
  await page.getByLabel('I have compared the code').check();
  await submit(page);
};

const lists = (node, id) => node.json('agree').requests.some((request) => request.short_id === id);

/** Agree on the command line, once the request has arrived there. */
const agreeOn = async (node, id) => {
  await until('the request arrives', () => lists(node, id));
  node.run('agree', id, '-y');
};

const lockCoins = async (page, others) => {
  await page.getByText('How to switch').click();
  for (const [name, node] of Object.entries(others)) {
    await click(page, 'Send coins to a computer');
    await page.getByLabel('To which computer?').selectOption({ label: name });
    await submit(page);
    await until(`${name} has coins`, () => node.json('stake').coins >= 1000);
    node.run('stake', '1000');
  }
  await page.getByText('court: 1,000 coins').waitFor();
  assert.deepEqual(await look(page, 'stake-steps'), []);
  await click(page, 'Lock coins');
  await submit(page);
};

const agreeToSwitch = async (page, others) => {
  await visit(page, 'Status');
  await page.getByRole('link', { name: 'Switch to voting by stake' }).click();
  const id = await page.getByRole('region', { name: 'Open requests' }).locator('code').textContent();
  await agree(page);
  await click(page, 'Withdraw');
  await page.getByText('Agreed: nobody yet').waitFor();
  for (const node of Object.values(others)) await agreeOn(node, id);
  await click(page, 'Agree');
  assert.deepEqual(await look(page, 'stake-agree'), []);
  await page.getByLabel('I have compared the code').check();
  await submit(page);
  await page.getByText('Any one computer may fail or lie').waitFor();
};

const addFolderWithReader = async (page, office, lab) => {
  await visit(page, 'Folders');
  await page.getByText('All computers of this ledger see the name of the folder').waitFor();
  await click(page, 'New folder');
  await page.getByLabel('Name of the new folder').fill('case');
  await click(page, 'Create');
  await page.getByRole('heading', { name: 'case' }).waitFor();
  await visit(page, 'Computers');
  const row = page.getByRole('row', { name: /^case/ });
  await row.getByText('No readers').waitFor();
  await click(row, 'Choose readers');
  await page.getByRole('checkbox', { name: 'lab' }).check();
  await submit(page);
  await row.getByText('lab: no copy yet').waitFor();
  assert.deepEqual(office.json('bucket', 'readers', 'case').readers, ['lab']);
  await until('lab knows that it may read', () => lab.code('mount', 'case') === 0);
  await row.getByRole('cell', { name: 'lab Choose readers', exact: true }).waitFor();
};

const requestRemoval = async (page) => {
  const card = page.getByRole('listitem').filter({ has: page.getByRole('heading', { name: 'court', exact: true }) });
  await card.getByText('More').click();
  await click(card, 'Remove computer');
  await click(page, 'Remove court');
  await page.getByRole('link', { name: 'Show the request' }).click();
  await page.getByRole('heading', { name: 'Change the computers or their weights' }).waitFor();
};

test('four computers switch to stake, name a reader, and agree to a request', async (t) => {
  const [office, lab, vault, court] = [new Node(), new Node(), new Node(), new Node()];
  t.after(() => [court, vault, lab, office].forEach((node) => node.end()));
  const others = { lab, vault, court };
  const page = await open(browser, office.link());
  const asked = [];
  page.on('request', (request) => asked.push(request.url()));
  await visit(page, 'Status');
  await page.getByText('Version', { exact: true }).waitFor();
  await visit(page, 'Computers');
  await page.getByText('No other computer has').waitFor();
  assert.doesNotMatch(asked.join(), /v1\/(stake|requests)/);
  for (const [name, node] of Object.entries(others)) {
    const [, ...words] = office.run('invite', '--at', '127.0.0.1:0').trim().split(/\s+/);
    node.run(...words, '--as', name);
  }
  await lockCoins(page, others);
  await agreeToSwitch(page, others);
  await page.getByText(office.run('nodes', '--policy').trim()).waitFor();
  await addFolderWithReader(page, office, lab);

  const { request } = lab.json('agree', '--allowance', '2G');
  await agreeOn(vault, request.short_id);
  await agree(page);
  await page.getByText('Each computer may add 2 GiB').waitFor();
  await requestRemoval(page);
  assert.deepEqual(await look(page, 'stake'), []);

  for (const node of [vault, court]) node.run('stop');
  await page.getByText('These computers are missing: vault, court').waitFor();
  await visit(page, 'Status');
  await page.locator('.banner').getByText('These computers are missing: vault, court').waitFor();
});
