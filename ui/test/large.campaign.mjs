// Journeys 7 and 8, the large ones: many files and transactions, a full disk, and a page that nobody looks at.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, truncateSync, writeFileSync } from 'node:fs';
import { after, before } from 'node:test';
import { join } from 'node:path';
import { Node, choose, launch, look, open, test, turn, until } from './node.mjs';

const FILES = Number(process.env.WIZEFS_UI_FILES ?? 20_000);
const MIB = 1024 * 1024;

let browser;
before(async () => {
  browser = await launch();
});
after(() => browser.close());

/** Bytes of the page's script that are in use. */
const heap = async (page) => {
  const devtools = await page.context().newCDPSession(page);
  await devtools.send('HeapProfiler.collectGarbage');
  return (await devtools.send('Runtime.getHeapUsage')).usedSize;
};

test('a large folder and its ledger are shown in parts', async (t) => {
  const node = new Node();
  t.after(() => node.end());
  const folder = join(node.home, 'scans');
  mkdirSync(folder);
  for (let number = 0; number < FILES; number += 1)
    writeFileSync(join(folder, `scan-${String(number).padStart(6, '0')}.txt`), `scan ${number}`);
  node.run('create', 'scans', '--from', folder);

  const page = await open(browser, node.link());
  await page.getByRole('link', { name: 'scans' }).waitFor();
  const began = performance.now();
  await page.getByRole('link', { name: 'scans' }).click();
  await page.getByRole('link', { name: 'scan-000000.txt' }).waitFor();
  t.diagnostic(`first rows after ${Math.round(performance.now() - began)} ms`);
  await page.getByText(`${FILES.toLocaleString('en')} entries`).waitFor();
  const rows = () =>
    page
      .locator('tbody tr')
      .filter({ has: page.locator('a') })
      .count();
  assert.ok((await rows()) <= 1000, 'only rows near the view are there');

  // The last row is there as soon as somebody scrolls to it.
  await page.keyboard.press('End');
  await page.getByRole('link', { name: `scan-${String(FILES - 1).padStart(6, '0')}.txt` }).waitFor();
  assert.ok((await rows()) <= 1000);
  await page.getByLabel('Filter by name').fill('scan-0177');
  await page.getByText('100 entries').waitFor();

  await choose(page, 'Ledger');
  await page.getByText(new RegExp(`${FILES / 1000},\\d+ entries in all`)).waitFor();
  await page
    .getByRole('link', { name: /scan-\d+.txt/ })
    .first()
    .waitFor();
  await page.keyboard.press('End');
  await page.getByText('folder added').waitFor();
  const used = await heap(page);
  t.diagnostic(`the page's script uses ${Math.round(used / MIB)} MiB`);
  assert.ok(used < 100 * MIB);
});

test('nothing is asked while nobody looks at the page', async (t) => {
  const node = new Node();
  t.after(() => node.end());
  node.run('create', 'case');
  const page = await open(browser);
  const unanswered = new Set();
  page.on('request', (request) => unanswered.add(request));
  for (const end of ['requestfinished', 'requestfailed']) page.on(end, (request) => unanswered.delete(request));
  await page.clock.install();
  await page.goto(node.link());
  await page.getByRole('link', { name: 'case' }).waitFor();
  const requests = [];
  page.on('request', (request) => requests.push(request.url()));
  for (const place of ['Folders', 'Status', 'Computers', 'Ledger']) {
    await choose(page, place);
    await page.getByRole('heading', { name: place, level: 1 }).waitFor();
    await page.clock.runFor(10_000);
    await turn(page, 'hidden');
    await until('what was asked before is answered', async () => {
      const wasQuiet = unanswered.size === 0;
      // An answer may lead to another request.
      await page.clock.runFor(10_000);
      return wasQuiet && unanswered.size === 0;
    });
    requests.length = 0;
    node.run('put', node.file(`${place}.txt`, place), 'case');
    await page.clock.runFor(600_000);
    assert.deepEqual(requests, [], `${place} while hidden`);
    await turn(page, 'visible');
    await page.clock.runFor(5000);
    await until(`${place} asks again`, () => requests.length > 0);
  }
});

/** A small disk of its own, or nothing if this user may not mount. */
const disk = (node) => {
  const [image, folder] = [join(node.home, 'disk.img'), join(node.home, 'disk')];
  writeFileSync(image, '');
  truncateSync(image, 64 * MIB);
  mkdirSync(folder);
  try {
    execFileSync('mkfs.ext4', ['-q', image], { stdio: 'pipe' });
    execFileSync('mount', ['-o', 'loop', image, folder], { stdio: 'pipe' });
    return folder;
  } catch {
    return null;
  }
};

test('a full disk is said in words, and removing a file helps', async (t) => {
  const node = new Node();
  const small = disk(node);
  if (!small) {
    node.end();
    t.skip('SKIPPED: this test mounts a small disk, as root');
    return;
  }
  t.after(() => {
    node.run('stop');
    execFileSync('umount', [small]);
    node.end();
  });
  node.run('create', 'case', '--from', small);
  const page = await open(browser, node.link());
  await page.getByRole('link', { name: 'case' }).click();
  const add = (name, mebibytes) =>
    page
      .getByLabel('Add files')
      .and(page.locator('input'))
      .setInputFiles(node.file(name, Buffer.alloc(mebibytes * MIB, name)));
  await add('first.bin', 30);
  await page.getByText('1 file uploaded').first().waitFor();
  await add('second.bin', 40);
  await page.getByText('The disk is full. Removing files still works').waitFor();
  assert.deepEqual(await look(page, 'full'), []);
  await page.getByRole('region', { name: 'Upload' }).getByRole('button', { name: 'Close' }).click();

  await page.getByRole('link', { name: 'first.bin' }).click();
  await page.locator('aside summary', { hasText: 'More' }).click();
  await page.getByRole('button', { name: 'Delete', exact: true }).click();
  await page.getByRole('button', { name: 'Delete first.bin' }).click();
  await page.getByRole('link', { name: 'first.bin' }).waitFor({ state: 'detached' });
  await add('second.bin', 40);
  await page.getByRole('link', { name: 'second.bin' }).waitFor();
  assert.equal(node.json('verify', 'case').damaged, 0);
});
