// The second day: a list that people know, what has happened, and the four jobs of an office in five clicks each.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { after, before } from 'node:test';
import { Node, drop, launch, look, open, test, until } from './node.mjs';

let browser;
before(async () => {
  browser = await launch();
});
after(() => browser.close());

const NAME = 'Prüfung 2026';
const BUCKET = 'Prufung-2026';
const costs = (rent) => Buffer.from(`Konto;Betrag\r\nBüro;12\r\nMiete;${rent}`, 'latin1');

const button = (within, name) => within.getByRole('button', { name, exact: true }).first();
const link = (within, name) => within.getByRole('link', { name, exact: true }).first();
const tick = (page, name, modifiers = []) => page.getByLabel(`Select ${name}`, { exact: true }).click({ modifiers });
const inDialog = async (page, name) => {
  await button(page.getByRole('dialog'), name).click();
  await page.getByRole('dialog').waitFor({ state: 'detached' });
};
const expectRows = (page, names) =>
  until(
    `the rows are ${names}`,
    async () => (await page.locator('.files tbody a').allTextContents()).join() === names.join(),
  );
const downloaded = async (page, target) => {
  const [download] = await Promise.all([page.waitForEvent('download'), target.click()]);
  return { name: download.suggestedFilename(), path: await download.path() };
};

/** A folder that was recorded in the interface. The page shows all folders. */
const office = async (t) => {
  const node = new Node();
  t.after(() => node.end());
  const names = ['Invoices/1.txt', 'Invoices/=2.txt', 'Old/a.zip', 'scan 2.pdf', 'Scan 10.png', 'Übersicht.txt'];
  for (const name of names) node.file(`${NAME}/${name}`, name);
  node.file(`${NAME}/costs.csv`, costs(900));
  const page = await open(browser, node.link());
  await button(page, `Record ${NAME}`).click();
  await page.getByText('7 files recorded').first().waitFor();
  await link(page, 'Folders').click();
  await page.getByText('Mounted at').waitFor();
  return { node, page, at: (path) => join(node.home, NAME, path) };
};

test('a list is sorted, and several entries are downloaded, moved, renamed and deleted', async (t) => {
  const { node, page, at } = await office(t);
  await link(page, NAME).click();
  await expectRows(page, ['Invoices', 'Old', 'costs.csv', 'scan 2.pdf', 'Scan 10.png', 'Übersicht.txt']);
  await button(page, 'Size').click();
  await expectRows(page, ['Old', 'Invoices', 'costs.csv', 'Übersicht.txt', 'Scan 10.png', 'scan 2.pdf']);
  await button(page, 'Name').click();
  await expectRows(page, ['Invoices', 'Old', 'costs.csv', 'scan 2.pdf', 'Scan 10.png', 'Übersicht.txt']);

  await tick(page, 'Invoices');
  await tick(page, 'costs.csv', ['Shift']);
  await page.getByText('3 selected').waitFor();
  assert.deepEqual(await look(page, 'selected'), []);
  const archive = await downloaded(page, button(page, 'Download'));
  assert.equal(archive.name, `${NAME}.zip`);
  execFileSync('unzip', ['-q', archive.path, '-d', join(node.home, 'out')]);
  assert.deepEqual(readdirSync(join(node.home, 'out')).toSorted(), ['Invoices', 'Old', 'costs.csv']);
  assert.deepEqual(readFileSync(join(node.home, 'out/costs.csv')), costs(900));

  // A name that is taken stops only its own entry.
  writeFileSync(at('Old/costs.csv'), 'of last year');
  await tick(page, 'Old');
  await button(page, 'Move').click();
  await button(page.getByRole('dialog'), 'Old').click();
  await button(page, 'Move here').click();
  await page.getByText('costs.csv already exists').waitFor();
  assert.deepEqual(await look(page, 'move'), []);
  await inDialog(page, 'Skip');
  assert.equal(readFileSync(at('Old/costs.csv'), 'utf8'), 'of last year');
  assert.ok(existsSync(at('Old/Invoices/1.txt')) && existsSync(at('costs.csv')));

  await tick(page, 'Old');
  await button(page, 'Rename').click();
  await page.getByLabel('New name').fill('2025');
  await inDialog(page, 'Rename');
  symlinkSync('nowhere', at('2025/Invoices/link'));
  await tick(page, '2025');
  await tick(page, 'scan 2.pdf');
  await button(page, 'Delete').click();
  await page.getByText('A folder is deleted with everything in it').waitFor();
  await inDialog(page, 'Delete 2 entries');
  await expectRows(page, ['costs.csv', 'Scan 10.png', 'Übersicht.txt']);
  assert.equal(node.code('verify', BUCKET), 0);

  await page.locator('#search').fill('SCAN');
  await page.keyboard.press('Enter');
  await link(page, 'scan 2.pdf').click();
  await page.getByRole('heading', { name: 'Deleted files' }).waitFor();
});

test('a deletion is one request that spares a changed file, and several files for a passphrase are called an archive', async (t) => {
  const { page, at } = await office(t);
  await link(page, NAME).click();
  for (const name of ['costs.csv', 'scan 2.pdf', 'Invoices']) await tick(page, name);
  await button(page, 'Delete').click();
  writeFileSync(at('scan 2.pdf'), 'a new scan!');
  const changes = [];
  page.on('request', (sent) => sent.method() !== 'GET' && changes.push(sent.url()));
  await button(page, 'Delete 3 entries').click();
  await page.getByText('Failed: scan 2.pdf').waitFor();
  await inDialog(page, 'Close');
  assert.equal(changes.length, 1);
  await expectRows(page, ['Old', 'scan 2.pdf', 'Scan 10.png', 'Übersicht.txt']);

  for (const name of ['scan 2.pdf', 'Old']) await tick(page, name);
  symlinkSync('a.zip', at('Old/link'));
  await button(page, 'Share').click();
  await page.getByLabel('Share with').selectOption({ label: 'Somebody without wizefs' });
  await button(page, 'Encrypt and share').click();
  await page.getByRole('dialog').getByText('Old/link was left out').waitFor();
  await page.keyboard.press('Escape');
  assert.equal((await downloaded(page, button(page, 'Save the encrypted file'))).name, 'scan 2.pdf.zip.age');
});

test('rows are dragged and have a menu, and a range survives sorting', async (t) => {
  const { node, page, at } = await office(t);
  writeFileSync(at('Old/costs.csv'), 'of last year');
  await link(page, NAME).click();
  await link(page, 'costs.csv').dragTo(link(page, 'Old/'));
  await inDialog(page, 'Keep both');
  assert.deepEqual(readFileSync(at('Old/costs (2).csv')), costs(900));
  await drop(page, link(page, 'Old/'), [node.file('new.txt', 'new')]);
  await until('the upload is in the subfolder', () => existsSync(at('Old/new.txt')));

  await page.getByLabel('Actions for scan 2.pdf').click();
  assert.deepEqual(await look(page, 'row-menu'), []);
  await button(page, 'Rename').click();
  await page.getByLabel('New name').fill('2026/scan.pdf');
  await inDialog(page, 'Rename');
  assert.ok(existsSync(at('2026/scan.pdf')));

  await tick(page, '2026');
  await button(page, 'Name').click();
  await expectRows(page, ['Old', 'Invoices', '2026', 'Übersicht.txt', 'Scan 10.png']);
  await tick(page, 'Scan 10.png', ['Shift']);
  await page.getByText('3 selected').waitFor();

  await page.reload();
  await page.setViewportSize({ width: 390, height: 780 });
  assert.ok((await link(page, '2026/').boundingBox()).y < 780 / 3);
  await link(page, 'Übersicht.txt').click();
  await button(page, 'Full view').click();
  assert.equal((await page.getByRole('dialog').boundingBox()).width, 390);
  assert.deepEqual(await look(page, 'full-view'), []);
});

test('a failed upload is retried, and an answer counts only for its own upload', async (t) => {
  const { node, page, at } = await office(t);
  await link(page, NAME).click();
  const add = (...names) =>
    page.locator('input[aria-label="Add files"]').setInputFiles(names.map((name) => node.file(name, 'new')));
  await page.route('**/files/later.txt*', (route) => route.abort(), { times: 1 });
  await add('later.txt');
  await button(page, 'Retry').click();
  await link(page, 'later.txt').waitFor();
  await page.getByText('1 file uploaded').first().waitFor();

  await add('costs.csv', 'scan 2.pdf');
  await page.getByLabel('Apply to all').check();
  const held = new Promise((resolve) => void page.route('**/files/costs.csv*', resolve, { times: 1 }));
  await inDialog(page, 'Replace');
  await add('Scan 10.png');
  await (await held).continue();
  await inDialog(page, 'Skip');
  await page.getByText('2 files uploaded, 1 skipped').first().waitFor();
  assert.deepEqual(
    ['costs.csv', 'Scan 10.png'].map((name) => readFileSync(at(name), 'utf8')),
    ['new', 'Scan 10.png'],
  );
});

test('the first screen says whether the files are safe, and no failure or typed text is lost', async (t) => {
  const { node, page } = await office(t);
  const tiles = page.getByRole('list', { name: 'Are my files safe?' });
  const says = async (...texts) => {
    for (const text of texts) await tiles.getByText(text).waitFor();
  };
  await button(tiles, 'Check all').click();
  await says('On for 1 folder', 'Passed', 'No backup yet', 'Not confirmed yet');
  node.run('unmount', BUCKET);
  await says('Off for 1 folder');
  await button(tiles, 'Resume').click();
  await says('On for 1 folder');

  for (const name of [NAME, 'costs.csv']) await link(page, name).click();
  await page.getByLabel('A note').fill('half a thought');
  await page.route('**/v1/shares', (route) => route.fulfill({ status: 500, body: 'the shares are unreadable' }));
  await link(page, 'Messages').click();
  await page.getByText('the shares are unreadable').waitFor();
  await page.goBack();
  assert.equal(await page.getByLabel('A note').inputValue(), 'half a thought');
});

test('what a colleague does meanwhile is not replaced or downloaded, and a failed download is shown', async (t) => {
  const { node, page, at } = await office(t);
  await link(page, NAME).click();
  await page.locator('input[aria-label="Add files"]').setInputFiles(node.file('costs.csv', 'mine'));
  await page.getByRole('dialog').waitFor();
  writeFileSync(at('costs.csv'), 'theirs');
  utimesSync(at('costs.csv'), 1, 1);
  await inDialog(page, 'Replace');
  await page.locator('.upload .trouble').waitFor();
  assert.equal(readFileSync(at('costs.csv'), 'utf8'), 'theirs');
  await button(page.locator('.upload'), 'Close').click();

  await page.route('**/v1/archives', async (route) => {
    assert.equal(route.request().postDataJSON().paths.length, 6);
    const response = await route.fetch();
    node.run('remove', 'costs.csv', BUCKET);
    await route.fulfill({ response });
  });
  await tick(page, 'all');
  await button(page, 'Download').click();
  await page.getByRole('alert').getByText('costs.csv').first().waitFor();
});

test('a share returns to its mountpoint after it was unmounted', async (t) => {
  const node = new Node();
  t.after(() => node.end());
  const page = await open(browser, node.link());
  mkdirSync(join(node.home, 'share'));
  node.run('create', 'docs');
  node.run('put', node.file('a.txt', 'shared'), 'docs');
  node.run('mount', 'docs', join(node.home, 'share'), '--at-start');
  await page.reload();
  await page.locator('.card summary', { hasText: 'More' }).click();
  for (const name of ['Unmount', 'Mount']) await button(page, name).click();
  await page.getByText('Mounted at').waitFor();
  assert.equal(node.read('share/a.txt'), 'shared');
});

test('a text keeps its bytes and its draft, and two versions stand side by side', async (t) => {
  const { node, page, at } = await office(t);
  for (const name of [NAME, 'costs.csv']) await link(page, name).click();
  await page.locator('pre', { hasText: 'Büro;12' }).waitFor();
  await button(page, 'Edit').click();
  const field = page.getByRole('textbox', { name: 'Content of' });
  await field.fill('Ж');
  await page.getByText('which has no Ж').waitFor();
  assert.ok(await button(page, 'Save').isDisabled());
  await field.fill('Konto;Betrag\nBüro;12\nMiete;950\nStrom;7 €');
  await link(page, 'Status').click();
  node.run('put', node.file('costs.csv', costs(920)), BUCKET);
  await page.goBack();
  await button(page, 'Overwrite their changes').click();
  await page.locator('pre', { hasText: 'Strom;7 €' }).waitFor();
  assert.deepEqual(readFileSync(at('costs.csv')), costs('950\r\nStrom;7 \x80'));
  const compare = page.getByRole('button', { name: /^Compare: / });
  await until('three versions', async () => (await compare.count()) === 3);
  await page.evaluate(() => scrollTo(0, 0));
  assert.deepEqual(await look(page, 'folder'), []);

  await compare.first().click();
  await page.locator('del', { hasText: 'Miete;920' }).waitFor();
  assert.deepEqual(await page.locator('ins').allTextContents(), ['Miete;950', 'Strom;7 €']);
  assert.deepEqual(await page.locator('mark').allTextContents(), ['920', '950']);
  assert.deepEqual(await look(page, 'compare'), []);
  await page.getByLabel('Compare the version of').selectOption({ index: 1 });
  await page.locator('del', { hasText: 'Miete;900' }).waitFor();
});

test('an upload keeps dates and empty folders, and its notice goes by itself', async (t) => {
  const { node, page, at } = await office(t);
  const [file, date] = [node.file('given/old.txt', 'old'), new Date('2019-03-04T05:06:07Z')];
  utimesSync(file, date, date);
  mkdirSync(join(node.home, 'given/below/empty'), { recursive: true });
  await link(page, NAME).click();
  await link(page, 'costs.csv').waitFor();
  await drop(page, page.getByRole('region', { name: 'Files' }), [join(node.home, 'given')]);
  await page.getByText('1 file uploaded').first().waitFor();
  assert.deepEqual(statSync(at('given/old.txt')).mtime, date);
  assert.deepEqual(readdirSync(at('given/below/empty')), []);
  await page.getByRole('region', { name: 'Upload' }).waitFor({ state: 'detached' });

  await link(page, 'Folders').click();
  await page.getByLabel(`More for ${NAME}`).click();
  await button(page, 'Rename').click();
  await page.getByLabel('New name').fill('Договоры');
  await inDialog(page, 'Rename');
  await link(page, 'Договоры').click();
  await page.reload();
  await page.getByRole('heading', { name: 'Договоры' }).waitFor();
});

test('the changes of a folder are shown for a period and a person, and saved as a table', async (t) => {
  const { node, page } = await office(t);
  const { token } = node.json('user', 'add', 'scanner');
  const url = `http://${node.json('status').node.rest}/v1/buckets/${BUCKET}/files/March%202026`;
  assert.ok((await fetch(url, { method: 'PUT', body: 'scan', headers: { authorization: `Bearer ${token}` } })).ok);
  node.run('put', node.file('costs.csv', costs(950)), BUCKET, '-m', 'The rent has gone up');
  for (const name of [NAME, 'Activity']) await link(page, name).click();
  await page.locator('.day li', { hasText: 'costs.csv' }).getByText('The rent has gone up').waitFor();
  assert.deepEqual(await look(page, 'activity'), []);
  assert.doesNotMatch(await page.locator('main').innerText(), /block|coin/);
  const rows = async () =>
    readFileSync((await downloaded(page, button(page, 'Export CSV'))).path, 'utf8').split('\r\n');
  assert.match((await rows()).at(-2), /^[-\d]+T[:\d]+Z,put,costs\.csv,,32,[0-9a-f]{64},.+,The rent has gone up,\d+,/);

  await page.getByLabel('Person').selectOption('scanner (token)');
  await page.getByRole('status').getByText('1 change').waitFor();
  const [head, only, end] = await rows();
  assert.deepEqual([head.slice(0, 6), only.split(',')[2], end], ['\u{feff}time,', "'March 2026", '']);
  await page.getByLabel('Period').selectOption('chosen');
  await page.getByLabel('Last day').fill('2020-01-01');
  await page.getByText('0 changes').waitFor();
});

test('each of the four jobs of an office takes at most five clicks', async (t) => {
  const { node, page: first, at } = await office(t);
  await first.close();
  node.run('stop');
  /** Do a job from the first screen. Its last click may download something. */
  const job = async (clicks, downloads = false) => {
    const page = await open(browser, node.link());
    const targets = clicks(page);
    assert.ok(targets.length <= 5);
    const last = downloads ? targets.pop() : null;
    for (const target of targets) await target.click();
    return { page, file: last && (await downloaded(page, last)).path };
  };

  // Carry on after a restart.
  await (await job(() => [])).page.getByText('Mounted at').waitFor();
  writeFileSync(at('costs.csv'), costs(950));
  node.run('sync');

  const week = await job((page) => [link(page, NAME), link(page, 'Activity')]);
  await week.page.locator('.day li').first().getByText('costs.csv').waitFor();

  const evidence = await job(
    (page) => [page.getByLabel(`More for ${NAME}`), button(page, 'Export as evidence'), page.locator('dialog .main')],
    true,
  );
  writeFileSync(join(node.home, 'key'), node.run('key'));
  execFileSync('cp', [evidence.file, join(node.home, 'case.zip')]);
  assert.equal(node.code('verify', 'case.zip', '--export', '--policy', 'key'), 0);

  // Get the file of yesterday.
  const old = await job(
    (page) => [
      link(page, NAME),
      link(page, 'costs.csv'),
      page.getByRole('button', { name: /^Preview: / }).nth(1),
      button(page.getByRole('dialog'), 'Download'),
    ],
    true,
  );
  assert.deepEqual(readFileSync(old.file), costs(900));
});

test('the owner and the recipient of a proof see the same fingerprint', async (t) => {
  const { node, page, at } = await office(t);
  const { key, fingerprint } = node.json('key');
  for (const name of [NAME, 'costs.csv']) await link(page, name).click();
  await button(page, 'Create proof').click();
  await page.getByText('Your ledger key').click();
  await page.getByText(fingerprint).waitFor();
  await inDialog(page, 'Close');
  node.run('proof', `${BUCKET}/costs.csv`, '-o', 'costs.csv.tlog-proof');
  await link(page, 'Check a proof').click();
  await page
    .locator('#proof-files')
    .setInputFiles([at('costs.csv'), join(node.home, 'costs.csv.tlog-proof'), node.file('key', key)]);
  await page.getByText(`Fingerprint of the key: ${fingerprint}`).waitFor();
});
