// The Status screen shows the node's list of problems, and is green only while that is known to be empty.
import assert from 'node:assert/strict';
import { chmodSync } from 'node:fs';
import { join } from 'node:path';
import { Node, launch, look, open, test } from './node.mjs';

test('problems appear without a reload, and end after a repair or an acknowledgement', async (t) => {
  const browser = await launch();
  const node = new Node();
  t.after(() => browser.close().finally(() => node.end()));
  node.run('create', 'case');
  const page = await open(browser, node.link());
  const green = page.getByText('No problems');

  node.run('verify', '--every', '0');
  chmodSync(join(node.root, 'wallets'), 0o755);
  await page.getByText('2 problems need attention').waitFor();
  assert.deepEqual(await look(page, 'problems-line'), []);

  await page.getByRole('link', { name: 'Show the problems' }).click();
  await page.getByText('Other users can read the keys').waitFor();
  await page.getByRole('button', { name: 'Turn checks on' }).waitFor();
  assert.equal(await green.count(), 0);
  assert.deepEqual(await look(page, 'problems'), []);

  await page.getByRole('button', { name: 'Acknowledge' }).click();
  await page.getByText('1 acknowledged problem').waitFor();
  await page.getByRole('button', { name: 'Close them' }).click();
  await page.getByRole('dialog').getByText('can no longer read the keys').waitFor();
  assert.deepEqual(await look(page, 'problems-remedy'), []);
  await page.getByRole('dialog').getByRole('button', { name: 'Close them' }).click();
  await green.waitFor();

  // The node hangs.
  await page.route('**/v1/problems', () => {});
  await page.getByText('The state of wizefs is unknown').waitFor({ timeout: 120_000 });
  await page.unrouteAll();
  await green.waitFor({ timeout: 120_000 });

  node.run('stop');
  await page.getByText('The state of wizefs is unknown').waitFor();
  assert.equal(await green.count(), 0);
});
