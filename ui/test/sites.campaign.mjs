// Published sites in a real browser: generators' output works unchanged, and sites are apart from each other and from the node.
import assert from 'node:assert/strict';
import { after, before } from 'node:test';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Node, choose, drop, launch, look, open, press, test } from './node.mjs';

const outputs = join(dirname(fileURLToPath(import.meta.url)), '../../tests/data/sites');
let browser;
let node;
before(async () => {
  browser = await launch();
  node = new Node();
});
after(async () => {
  await browser.close();
  node.end();
});

/** Publish the output of a generator; returns the address of the site. */
const publish = (generator, ...more) => {
  if (generator === 'hugo') return node.json('publish', join(outputs, 'hugo'), 'hugo', ...more).url;
  node.run('create', generator, '--kind', 'zip', '--from', join(outputs, `${generator}.zip`));
  return node.json('publish', generator).url;
};

test('VitePress: scripts, clean addresses and the page for missing ones', async () => {
  const url = publish('vitepress');
  const page = await open(browser, url);
  await page.getByRole('link', { name: 'Guide' }).first().click();
  await page.getByRole('heading', { name: 'First page' }).waitFor();
  await page.waitForURL(`${url}guide/first`);
  await page.getByRole('link', { name: 'link', exact: true }).click();
  await page.getByRole('heading', { name: 'Second page' }).waitFor();
  await page.reload();
  await page.getByRole('heading', { name: 'Second page' }).waitFor();
  await page.goto(`${url}nothing`);
  await page.getByText('PAGE NOT FOUND').waitFor();
  assert.deepEqual(page.problems, []);
});

test('Docusaurus: scripts, clean addresses and the page for missing ones', async () => {
  const url = publish('docusaurus');
  const page = await open(browser, url);
  await page.getByRole('main').getByRole('link', { name: 'Docs' }).click();
  await page.getByRole('heading', { name: 'First page' }).waitFor();
  await page.reload();
  await page.getByRole('link', { name: 'link', exact: true }).click();
  await page.getByRole('heading', { name: 'Second page' }).waitFor();
  await page.goto(`${url}nothing`);
  await page.getByRole('heading', { name: 'Page Not Found' }).waitFor();
  assert.deepEqual(page.problems, []);
});

test('Hugo: with --base, a site that was built for its public address works here', async () => {
  const url = publish('hugo', '--base', 'https://blog.example/');
  const page = await open(browser, url);
  assert.equal(await page.evaluate(() => document.documentElement.dataset.script), 'ran');
  assert.equal(await page.evaluate(() => getComputedStyle(document.body).color), 'rgb(1, 2, 3)');
  await page.getByRole('link', { name: 'Grüße aus Köln' }).click();
  await page.getByRole('link', { name: 'erste' }).click();
  await page.getByRole('heading', { name: 'First post' }).waitFor();
  await page.locator('#home').click();
  await page.waitForURL(url);
  assert.deepEqual(page.problems, []);
});

/** Runs in the page. */
const installWorker = () =>
  navigator.serviceWorker.register('/worker.js').then(
    () => 'installed',
    () => 'refused',
  );

test('a site reaches neither the node nor another site', async () => {
  for (const name of ['ann', 'bob']) {
    node.file(`${name}/index.html`, `<title>${name}</title><a href="/~ann/">ann</a>`);
    node.file(`${name}/worker.js`, '');
    node.run('publish', join(node.home, name), name);
  }
  const { url } = node.json('publish', join(node.home, 'bob'), 'bob');
  const port = new URL(url).port;
  const page = await open(browser, `http://ann.localhost:${port}/`);
  await page.evaluate(() => {
    document.cookie = 'secret=1; path=/';
    document.cookie = 'shared=1; path=/; domain=localhost';
    localStorage.setItem('secret', '1');
  });
  assert.equal(await page.evaluate(() => document.cookie), 'secret=1');
  const reach = (address) =>
    page.evaluate(
      (to) =>
        fetch(to, { mode: 'no-cors' }).then(
          () => 'reached',
          () => 'refused',
        ),
      address,
    );
  for (const address of [
    `http://localhost:${port}/v1/status`,
    `http://127.0.0.1:${port}/v1/buckets`,
    `http://bob.localhost:${port}/`,
  ]) {
    assert.equal(await reach(address), 'refused', address);
  }
  assert.equal(await page.evaluate(() => fetch('/v1/status').then((reply) => reply.status)), 404);
  assert.equal(await page.evaluate(installWorker), 'refused');

  await page.goto(url);
  assert.equal(await page.evaluate(() => document.cookie + localStorage.length), '0');
  await page.getByRole('link', { name: 'ann' }).click();
  await page.waitForURL(`http://ann.localhost:${port}/`);
  assert.equal(await page.evaluate(() => document.cookie), 'secret=1');
});

test('a dropped folder becomes a site, is replaced, and is stopped', async (t) => {
  const own = new Node();
  t.after(() => own.end());
  own.run('create', 'case');
  const page = await open(browser, own.link());
  await choose(page, 'Sites');
  await drop(page, page.getByText('Drop the folder of a site'), [join(outputs, 'hugo')]);
  await page.getByLabel('Name of the site').fill('case');
  await press(page, 'Publish');
  await page.getByText('A folder with this name already exists').waitFor();
  await page.getByLabel('Name of the site').fill('my-blog');
  await press(page, 'Publish');
  await page.getByText('Some of its links lead to https://blog.example/').waitFor();
  await page.getByRole('link', { name: 'my-blog.localhost' }).waitFor();
  assert.deepEqual(await look(page, 'sites'), []);
  await press(page, 'Make them lead to this copy');
  await press(page, 'Replace my-blog');
  await page.getByText('Some of its links').waitFor({ state: 'detached' });
  const same = own.json('publish', join(outputs, 'hugo'), 'my-blog', '--base', 'https://blog.example/');
  assert.deepEqual([same.stored, same.removed], [0, 0], 'the command makes the same site');

  for (const path of ['index.html', 'a/"ä" 100%.txt', '.git/config']) own.file(`My Blög/${path}`, '<h1>Second</h1>');
  await page.getByLabel('Choose a folder').setInputFiles(join(own.home, 'My Blög'));
  await page.getByRole('heading', { name: 'Publish 2 files' }).waitFor();
  assert.deepEqual(await look(page, 'publish'), []);
  await press(page, 'Replace my-blog');
  await page.getByRole('dialog').waitFor({ state: 'detached' });
  assert.deepEqual(own.run('get', 'SHA256SUMS', 'my-blog', '-').match(/(?<= {2}).*/g), [
    'a/"ä" 100%.txt',
    'index.html',
  ]);
  const [site] = await Promise.all([page.context().waitForEvent('page'), press(page, same.url, 'link')]);
  await site.getByRole('heading', { name: 'Second' }).waitFor();
  await press(page, 'Unpublish');
  await page.getByText('Not shown').waitFor();
  assert.equal((await site.reload()).status(), 404);
});
