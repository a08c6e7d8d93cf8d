// A token from its registration to its end.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { load } from './checker.mjs';
import { Node, choose, launch, look, open, press, saved, test } from './node.mjs';

const { tokenProof } = await load('proof/token.ts');

const refusesEveryChange = (proof) => {
  assert.equal(tokenProof(proof).lent.length, 1);
  for (let at = 0; at < proof.indexOf('\n\n'); at += 13) {
    const changed = proof.slice(0, at) + (proof[at] === '1' ? '2' : '1') + proof.slice(at + 1);
    assert.throws(() => tokenProof(changed), { name: 'Refused' }, `character ${at}`);
  }
};

test('a file is registered, lent, proven, given away and its token destroyed', async (t) => {
  const [browser, node] = [await launch(), new Node()];
  t.after(() => browser.close().finally(() => node.end()));
  const song = node.file('song.txt', 'la la la');
  node.run('create', 'works');
  node.run('put', song, 'works');
  const page = await open(browser, node.link());
  const confirm = async (name) => {
    await press(page, name);
    await page.getByRole('dialog').waitFor({ state: 'detached' });
  };
  await choose(page, 'Ownership');
  for (const name of ['Choose a file in your folders', 'works', 'song.txt']) await press(page, name, 'link');
  await page.getByText('la la la').waitFor();
  await page.getByLabel('More for song.txt').click();
  await press(page, 'Register as mine');
  await page.getByLabel('Title').fill('Evening song');
  await confirm('Register');
  await choose(page, 'Wallet');
  await press(page, 'Change the key');
  await confirm('Change the key');
  const { address } = node.json('wallet', 'new', 'radio');

  await choose(page, 'Ownership');
  await page.getByText('You own it').waitFor();
  assert.deepEqual(await look(page, 'tokens'), []);
  await press(page, 'Evening song', 'link');
  await press(page, 'Lend');
  await page.getByLabel('To whom?').fill('nobody');
  await page.getByLabel('Last day').fill('2090-02-01');
  await press(page, 'Lend');
  await page.getByRole('alert').getByText('nobody').first().waitFor();
  assert.deepEqual(await look(page, 'lend'), []);
  await page.getByLabel('To whom?').fill('radio');
  await confirm('Lend');
  await page.getByText('Lent to radio until 1 Feb 2090, 23:59:59').waitFor();
  assert.deepEqual(await look(page, 'token'), []);

  const proof = await saved(page, node, 'Save a proof of ownership');
  refusesEveryChange(readFileSync(proof, 'utf8'));
  await press(page, 'Check a proof', 'link');
  await page.locator('#proof-files').setInputFiles([song, proof]);
  await page
    .getByText(`the token Evening song belonged to ${node.json('wallet', 'show', 'default').address}`)
    .waitFor();
  await page.getByText(`Lent to ${address} until 1 February 2090`).waitFor();
  await page.locator('#proof-files').setInputFiles(node.file('other.txt', 'la la lb'));
  await page.getByText('other.txt is not what was recorded').waitFor();

  await choose(page, 'Ownership');
  await page.getByLabel('Find the owner of a file').setInputFiles(song);
  await press(page, 'End the loan');
  await confirm('End the loan');
  await page.getByText('Loans: 0 of').waitFor();
  await press(page, 'Transfer ownership');
  await page.getByLabel('To whom?').fill('radio');
  await confirm('Transfer ownership');
  assert.equal(node.json('token', 'show', song).owner, address);
  await press(page, 'Destroy the token');
  await confirm('Destroy the token');
  await page.getByRole('heading', { name: 'This content has no token' }).waitFor();
  await page.getByText('Token destroyed').waitFor();
});
