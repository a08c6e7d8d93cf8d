// Each warning, each problem and each action, given to the command line and to the page.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, renameSync } from 'node:fs';
import { createServer, get } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { Node, launch, look, open, program, test } from './node.mjs';

const askSocket = async (socketPath, path) => text((await once(get({ socketPath, path }), 'response'))[0]);

/** The manual's table has each code, as a test of the node ensures. */
const CODES = [
  ...readFileSync(new URL('../../docs/MONITORING.md', import.meta.url), 'utf8').matchAll(
    /^\| `([a-z-]+)` \| (?:error|warning)/gm,
  ),
].map(([, code]) => code);

/** A reply of /v1/problems with everything in it. */
const everything = ({ warning_list, actions, commands }) => ({
  v: 1,
  acknowledged: [],
  warning_list,
  problems: CODES.map((code, at) => ({
    code,
    subject: 'docs',
    severity: 'warning',
    area: 'buckets',
    since: '2026-01-01T00:00:00Z',
    message: `the message of ${code}`,
    remedy: commands[at % actions.length],
    actions: [actions[at % actions.length]],
    can_acknowledge: true,
  })),
});

/** What `wizefs problems` prints if the node gives this reply. */
const printedFor = async (node, reply) => {
  const [socket, real] = ['node.sock', 'real.sock'].map((name) => join(node.root, name));
  renameSync(socket, real);
  const server = createServer(async ({ url }, response) => {
    response.setHeader('content-type', 'application/json');
    response.end(url === '/v1/problems' ? JSON.stringify(reply) : await askSocket(real, url));
  }).listen(socket);
  await once(server, 'listening');
  const printed = await new Promise((resolve) => {
    execFile(program, ['problems'], { env: node.env }, (_, stdout, stderr) => resolve(stdout + stderr));
  });
  await once(server.close(), 'close');
  renameSync(real, socket);
  return printed;
};

/** The sentence of each warning, and the texts of each problem. */
const shownFor = async (page, link, reply) => {
  await page.route('**/v1/problems', (route) => route.fulfill({ json: reply }));
  await page.goto(`${link}/status`);
  await page.locator('[data-problem]').first().waitFor();
  await page.locator('[data-warning]').first().waitFor();
  const warnings = await page
    .locator('[data-warning] > .mark')
    .evaluateAll((marks) => marks.map((mark) => [mark.parentElement.dataset.warning, mark.textContent]));
  const problems = await page.locator('[data-problem]').evaluateAll((items) =>
    items.map((item) => {
      const [title, advice, button] = ['.mark', ':scope > p:nth-of-type(2)', '[data-action]'].map(
        (part) => item.querySelector(part)?.textContent,
      );
      return { code: item.dataset.problem, title, advice, button };
    }),
  );
  return { warnings, problems };
};

test('both front ends show each warning and each problem, and the page translates them', async (t) => {
  const browser = await launch();
  const node = new Node();
  t.after(() => browser.close().finally(() => node.end()));
  node.run('create', 'docs');
  node.run('node');
  const samples = JSON.parse(await askSocket(join(node.root, 'node.sock'), '/test/samples'));
  const reply = everything(samples);
  assert.ok(samples.warning_list.length > 100 && CODES.length > samples.actions.length);

  const printed = await printedFor(node, reply);
  const expected = [...reply.warning_list, ...reply.problems].flatMap(({ message, hint, remedy }) => [
    message,
    hint ?? remedy ?? '',
  ]);
  assert.deepEqual(
    expected.filter((words) => !printed.includes(words)),
    [],
  );

  const page = await open(browser);
  const english = await shownFor(page, node.link(), reply);
  const german = await shownFor(await open(browser, null, { locale: 'de-DE' }), node.link(), reply);
  const codes = reply.warning_list.map(({ code }) => code);
  for (const { warnings, problems } of [english, german]) {
    assert.deepEqual(
      warnings.map(([code]) => code),
      codes,
    );
    const fallback = new Map(warnings).get('other');
    const isWrong = ([code, sentence]) =>
      /undefined|[{}]/.test(sentence) || (sentence === fallback) !== (code === 'other');
    assert.deepEqual(warnings.filter(isWrong), []);
    assert.deepEqual(
      problems.filter(({ title, advice, button }) => title && advice && button).map(({ code }) => code),
      CODES,
    );
  }
  assert.deepEqual(
    german.warnings.filter(([, sentence], at) => sentence === english.warnings[at][1]),
    [],
  );
  assert.deepEqual(await look(page, 'all-warnings'), []);
});
