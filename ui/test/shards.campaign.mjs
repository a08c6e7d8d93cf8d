// A history becomes the shard of another one, and leaves again, on loopback.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before } from 'node:test';
import { Node, choose, launch, look, open, saved, test } from './node.mjs';

let browser;
before(async () => {
  browser = await launch();
});
after(() => browser.close());

const click = (within, name) => within.getByRole('button', { name, exact: true }).click();
const visit = (page, name) => page.getByRole('navigation').getByRole('link', { name }).click();
const part = (page) => page.getByRole('region', { name: 'Shards' });
const card = (page, name) => page.getByRole('listitem').filter({ has: page.getByRole('heading', { name }) });
const ticks = (page) => part(page).locator('.mark.ok').count();
const invitation = (node, ...kind) => node.run('invite', ...kind, '--at', '127.0.0.1:0').trim();

const computersOf = async (node) => {
  const page = await open(browser, node.link());
  await visit(page, 'Computers');
  return page;
};

/** Choose something that must be confirmed with a button of the same name. */
const confirm = async (page, name) => {
  await click(page.getByRole('dialog'), name);
  await page.getByRole('dialog').getByRole('button', { name, exact: true }).waitFor({ state: 'detached' });
};

const join = async (main, shard, office) => {
  await click(main, 'Invite a shard');
  await main.getByText('The other computer is not in this network').click();
  await main.getByLabel('Name or address').fill('127.0.0.1:0');
  await click(main, 'Create invitation');
  const line = await main.locator('dialog code').textContent();
  await click(main, 'Close');
  await main.getByLabel('Invitation').fill(line);
  await main.getByText('This invitation is for a shard').waitFor();
  await main.getByLabel('Invitation').clear();

  await click(shard, 'Become a shard');
  await shard.getByLabel('Invitation from the main chain').fill(invitation(office));
  await shard.getByText('This invitation adds a computer').waitFor();
  await shard.getByLabel('Invitation from the main chain').fill(line);
  await shard.getByLabel('Name of this shard').fill('lab');
  assert.deepEqual(await look(shard, 'shard-join'), []);
  await confirm(shard, 'Become a shard');
  await shard.getByText('This ledger is the shard lab').waitFor();
};

const anchor = async (shard) => {
  await click(shard, 'Anchor now');
  await shard.getByText('All changes are anchored').waitFor();
};

/** The node anchors by itself after a minute, so a slow machine could miss this state. The page gets a status that has it. */
const seeUnanchored = async (shard) => {
  await shard.route('**/v1/status', async (route) => {
    const status = await (await route.fetch()).json();
    const behind = { unanchored: 2, unanchored_since: status.shard.anchored, old_keys: 1 };
    await route.fulfill({ json: { ...status, shard: { ...status.shard, ...behind } } });
  });
  await shard.getByText('2 changes are not anchored yet').waitFor();
  await shard.getByText('A replaced wallet key can still spend').waitFor();
  assert.equal(await ticks(shard), 0);
  await shard.unrouteAll({ behavior: 'wait' });
};

const endAndReturn = async (main, shard, office) => {
  await card(main, 'lab').locator('summary').click();
  await click(main, 'End the anchoring');
  await confirm(main, 'End the anchoring of lab');
  await card(main, 'lab').getByText('Ended').waitFor();
  await click(shard, 'Anchor now');
  await shard.getByText('The main chain does not anchor this ledger').waitFor();
  assert.equal(await ticks(shard), 0);
  await click(shard, 'Use a new invitation');
  await shard.getByLabel('Invitation from the main chain').fill(invitation(office, '--shard'));
  await confirm(shard, 'Use a new invitation');
  await anchor(shard);
};

const goOnWithoutMain = async (shard, lab) => {
  lab.run('put', lab.file('late.txt', 'while the office is away'), 'case');
  await click(shard, 'Anchor now');
  await shard.getByText('The main chain could not be reached').waitFor();
  await shard.getByText('There is no list while').waitFor();
  await shard.getByText('Not anchored since').waitFor();
  assert.equal(await ticks(shard), 0);
  await part(shard).getByRole('alert').scrollIntoViewIfNeeded();
  assert.deepEqual(await look(shard, 'shard-away'), []);

  await shard.evaluate(() => {
    location.hash = '#/file/case/late.txt';
  });
  await click(shard, 'Create proof');
  await shard.locator('dialog .warn', { hasText: 'anchor' }).waitFor();
  await click(shard.getByRole('dialog'), 'Close');

  await visit(shard, 'Computers');
  await click(shard, 'Leave the main chain');
  await shard.getByText('Choose Anchor now first').waitFor();
  await confirm(shard, 'Leave the main chain');
  await shard.getByText(/still lists lab/).waitFor();
  await click(shard.getByRole('dialog'), 'Close');
  await choose(shard, 'Ledger');
  for (const words of ['left the main chain', 'joined a main chain']) await shard.getByText(words).first().waitFor();
};

test('a history with a folder becomes a shard, is anchored, and leaves', async (t) => {
  const [office, lab] = [new Node(), new Node()];
  t.after(() => [lab, office].forEach((node) => node.end()));
  lab.run('create', 'case');
  lab.run('put', lab.file('report.txt', 'what was agreed'), 'case');
  const [main, shard] = [await computersOf(office), await computersOf(lab)];
  await join(main, shard, office);
  await seeUnanchored(shard);
  await anchor(shard);
  await card(shard, 'lab').getByText('This ledger').waitFor();
  assert.equal(readFileSync(await saved(shard, lab, 'Save it as a file'), 'utf8'), office.run('shards', '--policy'));

  lab.run('shards', '--show', 'case');
  await card(main, 'lab').getByText('Shown folders: case').waitFor();
  await card(main, 'lab').scrollIntoViewIfNeeded();
  assert.deepEqual(await look(main, 'shards'), []);
  await endAndReturn(main, shard, office);
  await choose(main, 'Ledger');
  const sentences = [/admitted a shard: lab/, /anchored a shard: lab, \d+ entries/, /shows: lab/, /of a shard: lab/];
  for (const sentence of sentences) await main.getByText(sentence).first().waitFor();
  await main.close();

  office.run('stop');
  await goOnWithoutMain(shard, lab);
  assert.deepEqual(shard.problems, []);
});
