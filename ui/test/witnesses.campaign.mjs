// Somebody else confirms the time: from the warning in a proof to a tick in the checker.
import assert from 'node:assert/strict';
import { Node, authorityIn, choose, launch, look, open, press, saved, test } from './node.mjs';

test('a witness is added, confirms a proof, fails and is removed', async (t) => {
  const [browser, node] = [await launch(), new Node()];
  t.after(() => browser.close().finally(() => node.end()));
  const { url, ca } = await authorityIn(t, node);
  const file = node.file('plan.txt', 'the plan');
  node.run('create', 'docs');
  node.run('put', file, 'docs');
  const page = await open(browser, node.link());
  const makeProof = async () => {
    for (const name of ['Folders', 'docs', 'plan.txt']) await press(page, name, 'link');
    await page.getByText('the plan').waitFor();
    await press(page, 'Create proof');
  };

  await makeProof();
  await page.getByText('Nobody else confirms this date').waitFor();
  assert.deepEqual(await look(page, 'proof-unconfirmed'), []);
  await press(page, 'Set up trusted timestamps', 'link');
  await page.getByRole('button', { name: 'Add DigiCert' }).waitFor();
  assert.deepEqual(await look(page, 'witnesses-none'), []);
  await press(page, 'Add another witness');
  await page.getByLabel('Name', { exact: true }).fill('office');
  await page.getByLabel('Address', { exact: true }).fill(url);
  await page.getByLabel('Root certificate').setInputFiles(ca);
  assert.deepEqual(await look(page, 'witness-add'), []);
  await press(page, 'Add');
  await page.getByText('Has confirmed everything').waitFor();

  await makeProof();
  await page.getByText('A witness confirms the time').waitFor();
  const proof = await saved(page, node, 'Save as one page');
  await press(page, 'Close');
  await press(page, 'Check a proof', 'link');
  await page.locator('#proof-files').setInputFiles([file, proof]);
  await page.getByText('anybody can have made it').waitFor();
  await page.getByText("Only the owner's clock says when").waitFor();
  await page.locator('#proof-files').setInputFiles(ca);
  await page.getByText(/^✓ It existed by \S+, says Test Authority \(under the root that you gave/).waitFor();
  assert.deepEqual(await look(page, 'check-witnessed'), []);
  await choose(page, 'Ledger');
  await page.getByText('recorded a confirmation of the time').first().waitFor();
  assert.deepEqual(await look(page, 'ledger-witnessed'), []);

  node.file('authority/behaviour', 'error');
  node.run('put', file, 'docs/copy.txt');
  await press(page, 'Settings', 'link');
  await press(page, 'Ask now');
  await page.getByText('The last request has failed').waitFor();
  assert.deepEqual(await look(page, 'witnesses'), []);
  await press(page, 'Status', 'link');
  await page.getByText('A witness does not confirm the time').waitFor();
  assert.deepEqual(await look(page, 'status-witness'), []);
  await press(page, 'Settings', 'link');
  await press(page, 'Remove office');
  await press(page, 'Remove');
  await page.getByText('Only the clock of this computer says').waitFor();
});

test('a certificate that a proof is about is compared, and is not trusted', async (t) => {
  const [browser, node] = [await launch(), new Node()];
  t.after(() => browser.close().finally(() => node.end()));
  const { url, ca } = await authorityIn(t, node);
  node.run('create', 'docs');
  node.run('put', ca, 'docs');
  node.run('witness', 'add', 'office', url, '--ca', ca);
  node.run('proof', 'docs/ca.pem', '-o', 'proof');
  const page = await open(browser, node.link());
  await press(page, 'Check a proof', 'link');
  await page.locator('#proof-files').setInputFiles([ca, node.file('p', node.read('proof'))]);
  await page.getByText('ca.pem is exactly what was recorded').waitFor();
  await page.getByText('anybody can have made it').waitFor();
  assert.equal(await page.getByText(/You trust\b[: ]|It existed by/).count(), 0);
});

test('a node becomes the witness of a contact, starts again and stops', async (t) => {
  const [browser, ann, bob] = [await launch(), new Node(), new Node()];
  t.after(() => browser.close().finally(() => [ann, bob].forEach((node) => node.end())));
  ann.run('create', 'docs');
  bob.run('node', '--site-listen', '127.0.0.1:0');
  bob.run('contact', 'add', 'ann', ann.file('ann.card', ann.json('contact', 'card').card));
  const page = await open(browser, bob.link());
  const addBob = async () => {
    const dialog = page.getByRole('dialog', { name: 'You are a witness for ann' });
    await dialog.waitFor();
    const [url, key] = await dialog.locator('code').allTextContents();
    ann.run('witness', 'add', 'bob', url, '--key', key);
    return key;
  };

  await press(page, 'Settings', 'link');
  await press(page, 'Become a witness');
  await page.getByLabel('For whom?').selectOption({ label: 'Somebody who is not a contact' });
  await page.getByLabel('The key of their ledger').fill('no+key');
  await press(page, 'Begin');
  await page.getByText('this is not the verifier key of a log').waitFor();
  assert.deepEqual(await look(page, 'witnessing-begin'), []);
  await page.getByLabel('For whom?').selectOption('ann');
  await press(page, 'Begin');
  const first = await addBob();
  assert.deepEqual(await look(page, 'witnessing-key'), []);
  await press(page, 'Close');
  await page.getByText(/\d+ entries confirmed/).scrollIntoViewIfNeeded();
  assert.deepEqual(await look(page, 'witnessing'), []);

  await press(page, 'Start again: ann');
  await press(page, 'Start again');
  assert.notEqual(await addBob(), first);
  await press(page, 'Close');
  await press(page, 'Stop: ann');
  await press(page, 'Stop');
  await page.getByRole('button', { name: 'Stop: ann' }).waitFor({ state: 'detached' });
  assert.deepEqual(bob.json('witness', 'list').logs, []);
});
