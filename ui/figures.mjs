// Measures the figures of the interface in docs/PERFORMANCE.md: WIZEFS=PROGRAM node ui/figures.mjs [load] [first] [large] [hidden]
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { Node, launch, open, turn } from './test/node.mjs';

const ROUNDS = 5;
const browser = await launch();
const print = (text) => process.stdout.write(`${text}\n`);

/** Print the median and the range of each value that `measure` returns. Each round has a page with an empty cache. */
const rounds = async (measure) => {
  const all = [];
  while (all.length < ROUNDS) {
    const page = await open(browser);
    all.push(await measure(page));
    await page.context().close();
  }
  for (const name of Object.keys(all[0])) {
    const values = all.map((round) => Math.round(round[name])).toSorted((a, b) => a - b);
    print(`${name}: ${values[ROUNDS >> 1]} (${values[0]} to ${values.at(-1)})`);
  }
};

/** The time on the clock of the page at which it shows this text. */
const shown = async (page, text) =>
  (
    await page.waitForFunction((wanted) => document.body?.textContent.includes(wanted) && performance.now(), text)
  ).jsonValue();

/** The memory of a process in MB, with its share of what several processes use. */
const memory = (pid) =>
  (Number(/^Pss: +(\d+)/m.exec(readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8'))[1]) * 1024) / 1e6;

const processorTime = (pid) =>
  readFileSync(`/proc/${pid}/stat`, 'utf8')
    .split(' ')
    .slice(13, 15)
    .reduce((sum, ticks) => sum + ticks * 10, 0);

const scans = (node, count) => {
  for (let number = 0; number < count; number += 1)
    node.file(`scans/scan-${String(number).padStart(6, '0')}.txt`, `scan ${number}`);
  return join(node.home, 'scans');
};

const load = (node) =>
  rounds(async (page) => {
    await page.goto(node.link(), { waitUntil: 'commit' });
    const question = await shown(page, 'Which folder');
    await pause(500);
    const entries = await page.evaluate(() => performance.getEntries().map((entry) => entry.toJSON()));
    return {
      'first contentful paint, ms': entries.find(({ name }) => name === 'first-contentful-paint').startTime,
      'first question, ms': question,
      'first load, bytes': entries.reduce((sum, { transferSize = 0 }) => sum + transferSize, 0),
    };
  });

const first = async (node) => {
  scans(node, 1000);
  const page = await open(browser);
  const began = performance.now();
  await page.goto(node.link());
  await page.getByRole('button', { name: 'Record scans' }).click();
  await shown(page, '1,000 files recorded');
  print(`from wizefs ui to 1,000 files recorded, with one click, ms: ${Math.round(performance.now() - began)}`);
  await page.context().close();
};

const large = async (node) => {
  node.run('create', 'scans', '--from', scans(node, 100_000));
  const devtools = await browser.newBrowserCDPSession();
  await rounds(async (page) => {
    await page.goto(node.link());
    const began = await page.getByRole('link', { name: 'scans' }).evaluate((link) => link.click() ?? performance.now());
    const rows = (await shown(page, 'scan-000000.txt')) - began;
    const { processInfo } = await devtools.send('SystemInfo.getProcessInfo');
    const { usedSize } = await (await page.context().newCDPSession(page)).send('Runtime.getHeapUsage');
    const tab = Math.max(...processInfo.filter(({ type }) => type === 'renderer').map(({ id }) => memory(id)));
    return {
      'first rows of 100,000, ms': rows,
      'memory of the script, MB': usedSize / 1e6,
      'memory of the whole tab, MB': tab,
    };
  });
};

const hidden = async (node) => {
  const url = node.link();
  const { pid } = node.json('status').node;
  const page = await open(browser, url);
  await shown(page, 'Which folder');
  await turn(page, 'hidden');
  await pause(2000);
  const [before, requests] = [processorTime(pid), []];
  page.on('request', (request) => requests.push(request));
  await pause(60_000);
  print(
    `a minute with a hidden page: ${requests.length} requests, ${processorTime(pid) - before} ms of the node's processor time`,
  );
};

const wanted = process.argv.slice(2);
for (const [name, measure] of Object.entries({ load, first, large, hidden })) {
  if (wanted.length > 0 && !wanted.includes(name)) continue;
  const node = new Node();
  await measure(node).finally(() => node.end());
}
await browser.close();
