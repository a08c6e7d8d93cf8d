// A person behind a proxy signs in with a token, and sees only what its role allows.
import assert from 'node:assert/strict';
import { Node, launch, look, open, press, saved, test } from './node.mjs';

const office = async (t) => {
  const browser = await launch();
  const node = new Node();
  t.after(() => browser.close().finally(() => node.end()));
  for (const bucket of ['case', 'payroll']) {
    node.run('create', bucket);
    node.run('put', node.file('a.txt', 'the text'), bucket);
  }

  const link = node.link();
  const page = await open(browser, link.split('#')[0], { extraHTTPHeaders: { 'x-forwarded-for': '127.0.0.9' } });
  page.on('response', (reply) => reply.status() === 403 && page.problems.push(`refused: ${reply.url()}`));
  const signIn = async (token) => {
    await page.getByLabel('Token').fill(token);
    await press(page, 'Sign in');
  };
  return { browser, node, link, page, signIn };
};

const menuOf = (page) => page.locator('nav.menu a').allTextContents();

test('an auditor reads and proves one folder, and can write after the owner allows it', async (t) => {
  const { browser, node, link, page, signIn } = await office(t);
  const owner = await open(browser, `${link}/settings`);
  await owner.getByRole('button', { name: 'Add a user' }).click();
  const dialog = owner.getByRole('dialog');
  await dialog.getByLabel('Name').fill('auditor');
  await dialog.getByLabel('Role').selectOption('read');
  await dialog.getByLabel('Only some folders').check();
  await dialog.getByLabel('case').check();
  assert.deepEqual(await look(owner, 'user-add'), []);
  await press(owner, 'Create token');
  const token = await dialog.locator('code').textContent();
  await press(owner, 'Close');

  await signIn('a wrong one');
  await page.getByText('This token is wrong').waitFor();
  assert.deepEqual(await look(page, 'sign-in'), []);
  await signIn(token);
  await page.getByRole('link', { name: 'case' }).waitFor();
  assert.doesNotMatch(await page.locator('body').innerText(), /payroll|Add folder|Messages|Status/);

  await page.getByRole('link', { name: 'case' }).click();
  await page.getByRole('link', { name: 'a.txt' }).click();
  await page.getByText('the text').waitFor();
  const changing = page.getByRole('button', { name: /^(Add files|Edit|Delete|Rename|Give)/, includeHidden: true });
  assert.equal(await changing.count(), 0);
  await page.getByRole('button', { name: 'Create proof', exact: true }).click();
  await saved(page, node, 'Save as one page');
  await page.keyboard.press('Escape');
  assert.deepEqual(await look(page, 'role-read'), []);

  await owner.getByRole('button', { name: 'Permissions' }).click();
  await dialog.getByLabel('Role').selectOption('write');
  await press(owner, 'Save');
  await owner.getByText('Read and write · case').waitFor();
  await page.reload();
  await page.getByLabel('Add files').and(page.locator('input')).setInputFiles(node.file('b.txt', 'new'));
  await page
    .getByText(/^1 file uploaded$/)
    .first()
    .waitFor();
  assert.deepEqual(page.problems, []);
});

test('a monitor sees only the status, and signs out', async (t) => {
  const { node, page, signIn } = await office(t);
  await signIn(node.json('user', 'add', 'nagios', '--role', 'monitor').token);
  await page.getByText('No problems').waitFor();
  assert.deepEqual(await menuOf(page), ['Status', 'Settings']);

  await page.getByRole('link', { name: 'Settings' }).click();
  await page.getByText('Signed in as nagios').waitFor();
  assert.deepEqual(await look(page, 'role-settings'), []);
  await press(page, 'Sign out');
  await page.getByLabel('Token').waitFor();
});

/** Begin to set up a backup, restart the node at its address, and send the form. */
const sendAfterRestart = async ({ node, link }, page) => {
  await press(page, 'Backup', 'link');
  await press(page, 'Set up backup');
  await page.getByLabel('Folder or S3 URL').fill(`${node.home}/store`);
  node.run('stop');
  node.run('node', '--listen', new URL(link).host);
  await page.getByLabel('Folder or S3 URL').evaluate((field) => field.form.requestSubmit());
};

test('after a restart, the browser of the owner goes on without a sign-in', async (t) => {
  const place = await office(t);
  const page = await open(place.browser, place.link);
  await sendAfterRestart(place, page);
  await page.getByText('You cannot restore without this file').waitFor();
});

test('after a restart, another browser is asked to sign in, and keeps what was typed', async (t) => {
  const place = await office(t);
  const { node, page, signIn } = place;
  const token = node.json('user', 'add', 'ann', '--role', 'owner').token;
  await signIn(token);
  await sendAfterRestart(place, page);
  await page.getByText('This tab keeps what you have typed').waitFor();
  await page.getByLabel('Access token').fill(token);
  await page.getByLabel('Access token').press('Enter');
  await page.getByText('You cannot restore without this file').waitFor();
  assert.equal(node.json('offsite').store, `${node.home}/store`);
});
