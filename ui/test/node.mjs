// A real node with a root of its own, and a real browser, for one journey.
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { test as plainTest } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { chromium } from 'playwright-core';

export const program = process.env.WIZEFS ?? 'wizefs';
/** Where pictures of the screens go. Without it, none are taken. */
const pictures = process.env.WIZEFS_PICTURES;

const axe = readFileSync(join(dirname(fileURLToPath(import.meta.url)), '../node_modules/axe-core/axe.min.js'), 'utf8');
/** The last one is the desk at 200 % zoom. */
const SIZES = { phone: [390, 844], tablet: [768, 1024], desk: [1280, 800], zoom: [640, 400] };

/** The longest wait, in milliseconds. It ends a test that hangs; it does not measure speed. */
const TIMEOUT = 180_000;
/** The same for a whole test, and for a command, which may record 100,000 files. */
const TEST_TIMEOUT = 900_000;
/** The nodes that have not ended. */
const running = new Set();
const openPages = new Set();

/** A test whose failure shows what each page says, and the end of each node.log. */
export const test = (name, journey) =>
  plainTest(name, { timeout: TEST_TIMEOUT }, async (t) => {
    try {
      await journey(t);
    } catch (error) {
      for (const page of openPages) error.stack += `\nthe page says: ${await page.innerText('body').catch(String)}`;
      for (const node of running) error.stack += node.endOfLog();
      throw error;
    } finally {
      openPages.clear();
    }
  });

/** Wait for something that the page does not show. */
export const until = async (what, happened) => {
  const deadline = performance.now() + TIMEOUT;
  while (!(await happened())) {
    assert.ok(performance.now() < deadline, `this did not happen: ${what}`);
    await pause(100);
  }
};

export class Node {
  constructor() {
    running.add(this);
    this.home = mkdtempSync(join(tmpdir(), 'wizefs-ui-'));
    this.root = join(this.home, 'root');
    const inherited = Object.entries(process.env).filter(([name]) => !name.startsWith('WIZEFS_'));
    this.env = {
      ...Object.fromEntries(inherited),
      HOME: this.home,
      WIZEFS_ROOT: this.root,
      LC_ALL: 'C.UTF-8',
      WIZEFS_LISTEN: '127.0.0.1:0',
      WIZEFS_GRPC_LISTEN: 'off',
      WIZEFS_STAMP_BITS: '8',
      XDG_CONFIG_HOME: join(this.home, '.config'),
    };
  }

  /** Run a command; returns what it prints. */
  run(...args) {
    return execFileSync(program, args, {
      env: this.env,
      cwd: this.home,
      encoding: 'utf8',
      stdio: ['ignore', 'pipe', 'pipe'],
      timeout: TEST_TIMEOUT,
    });
  }

  /** Run a command that may fail; returns its exit code. */
  code(...args) {
    try {
      this.run(...args);
      return 0;
    } catch (error) {
      return error.status;
    }
  }

  json(...args) {
    return JSON.parse(this.run(...args, '--json'));
  }

  link() {
    return this.json('ui', '--print').url;
  }

  file(path, content) {
    const place = join(this.home, path);
    mkdirSync(dirname(place), { recursive: true });
    writeFileSync(place, content);
    return place;
  }

  read(path) {
    return readFileSync(join(this.home, path), 'utf8');
  }

  mnt(bucket, path = '') {
    return join(this.root, 'mnt', bucket, path);
  }

  endOfLog() {
    const log = join(this.root, 'node.log');
    if (!existsSync(log)) return `\nthere is no ${log}`;
    return `\nthe end of ${log}:\n${readFileSync(log, 'utf8').split('\n').slice(-30).join('\n')}`;
  }

  end() {
    running.delete(this);
    if (existsSync(join(this.root, 'node.sock'))) this.run('stop');
    rmSync(this.home, { recursive: true, force: true });
  }
}

/** A time-stamp authority in the home of a node, which ends with the test. `ca` is the path of its root, and `root` its text. */
export const authorityIn = async (t, node) => {
  const script = fileURLToPath(new URL('../../tests/it/authority.py', import.meta.url));
  const server = spawn('python3', [script, join(node.home, 'authority'), 'p256'], {
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  t.after(() => server.stdin.end());
  const { value: url } = await createInterface({ input: server.stdout })[Symbol.asyncIterator]().next();
  assert.ok(url, 'the authority has not started');
  return { url, ca: join(node.home, 'authority/ca.pem'), root: node.read('authority/ca.pem') };
};

export const browserProgram = fileURLToPath(new URL('chromium.sh', import.meta.url));

export const launch = (executablePath = browserProgram, more = []) =>
  chromium.launch({
    executablePath,
    args: [
      ...more,
      '--disable-gpu',
      '--disable-quic',
      '--no-first-run',
      '--disable-background-networking',
      '--disable-component-update',
      '--disable-sync',
    ],
  });

/** A page that fails the test when the browser complains. */
export const open = async (browser, url, options = {}) => {
  const context = await browser.newContext({
    locale: 'en-GB',
    timezoneId: 'Europe/Berlin',
    acceptDownloads: true,
    ...options,
  });
  // While the interface is being worked on: built files of a folder instead of those in the program.
  if (process.env.WIZEFS_UI) {
    await context.route(/\/ui\/[a-z]+\.[a-z]+$/, (route) =>
      route.fulfill({ path: join(process.env.WIZEFS_UI, new URL(route.request().url()).pathname.split('/').at(-1)) }),
    );
  }
  const page = await context.newPage();
  page.setDefaultTimeout(TIMEOUT);
  openPages.add(page);
  page.on('close', () => openPages.delete(page));
  page.problems = [];
  // The browser reports each failed request by itself; what the page makes of them is tested.
  page.on('console', (message) => {
    if (message.type() === 'error' && !message.text().startsWith('Failed to load resource'))
      page.problems.push(message.text());
  });
  page.on('pageerror', (error) => page.problems.push(String(error)));
  if (url) await page.goto(url);
  return page;
};

/** Hold back the requests with this method while `during` runs, so that a brief state stays on the screen. */
export const hold = async (page, method, during) => {
  let isHeld = true;
  await page.route('**/v1/**', async (route) => {
    if (route.request().method() === method) await until('the request is released', () => !isHeld);
    await route.continue();
  });
  await during().finally(() => {
    isHeld = false;
  });
};

/** Drop files or folders of the disk, as a person does with the mouse. */
export const drop = async (page, target, files) => {
  const box = await target.boundingBox();
  const [x, y] = [box.x + box.width / 2, box.y + box.height / 2];
  const devtools = await page.context().newCDPSession(page);
  const data = { items: [], files, dragOperationsMask: 1 };
  for (const type of ['dragEnter', 'dragOver', 'drop'])
    await devtools.send('Input.dispatchDragEvent', { type, x, y, data });
};

/** Make the page `hidden` or `visible`. A browser without a screen never hides one by itself. */
export const turn = (page, state) =>
  page.evaluate((now) => {
    Object.defineProperty(document, 'visibilityState', { configurable: true, get: () => now });
    document.dispatchEvent(new Event('visibilitychange'));
  }, state);

/** Press a key until the element has the focus. */
export const reach = async (page, element, key = 'Tab') => {
  await element.waitFor();
  for (let steps = 0; steps < 60; steps += 1) {
    if (await element.evaluate((one) => one === document.activeElement)) return;
    await page.keyboard.press(key);
  }
  assert.fail(`the keyboard does not reach ${element}`);
};

/** A new screen or dialog takes the focus after it is drawn. Wait for that. */
const drawn = async (page) => {
  for (let frames = 0; frames < 2; frames += 1)
    await page.evaluate(() => new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve))));
};

/** Use a button or a link with the keyboard alone. */
export const press = async (page, name, role = 'button') => {
  // One locator for both cases, because a dialog may still be closing.
  const within = page.locator('dialog, body:not(:has(dialog))');
  const element = within.getByRole(role, { name, exact: true, disabled: false }).first();
  await element.waitFor();
  await drawn(page);
  await reach(page, element);
  await element.press('Enter');
};

/** Choose a place in the menu, which may be under "More". */
export const choose = async (page, name) => {
  const menu = page.getByRole('navigation', { name: 'Main' });
  await menu.waitFor();
  if ((await menu.getByRole('link', { name }).count()) === 0) await menu.getByRole('button').press('Enter');
  await press(page, name, 'link');
};

/** Press a button that saves a file. Returns the path of that file in the home of the node. */
export const saved = async (page, node, name, role) => {
  const [download] = await Promise.all([page.waitForEvent('download'), press(page, name, role)]);
  const path = join(node.home, 'Downloads', download.suggestedFilename());
  await download.saveAs(path);
  return path;
};

/** What is cut off, or scrolls sideways. */
const overflowing = () =>
  [...document.querySelectorAll('body *')]
    .filter((element) => {
      const { overflowX, position } = getComputedStyle(element);
      const scrolls =
        ['auto', 'scroll'].includes(overflowX) || element.matches('.unseen, .skip, input, textarea, select');
      return (
        !scrolls && position !== 'absolute' && element.clientWidth > 0 && element.scrollWidth > element.clientWidth + 1
      );
    })
    .map((element) => `${element.tagName}.${element.className} ${element.textContent.slice(0, 40)}`);

const findings = async (page) => {
  const found = await page.evaluate(() =>
    globalThis.axe.run(document, { runOnly: ['wcag2a', 'wcag2aa', 'wcag21aa', 'wcag22aa', 'best-practice'] }),
  );
  return found.violations.map(({ id, nodes }) => `${id}: ${nodes.map((node) => node.html.slice(0, 120)).join(' | ')}`);
};

/** Pictures in three sizes, light and dark, and everything that is wrong with them. */
export const look = async (page, name) => {
  const wrong = [];
  await page.evaluate(axe);
  for (const [size, [width, height]] of Object.entries(SIZES)) {
    await page.setViewportSize({ width, height });
    for (const colorScheme of ['light', 'dark']) {
      await page.emulateMedia({ colorScheme, reducedMotion: 'reduce' });
      if (pictures) await page.screenshot({ path: join(pictures, `${name}-${size}-${colorScheme}.png`) });
      // Colours do not depend on the size, and the tablet has the menu of the phone.
      const isNew = size === 'desk' || (size === 'phone' && colorScheme === 'light');
      if (isNew) wrong.push(...(await findings(page)).map((finding) => `${name} ${size} ${colorScheme}: ${finding}`));
    }
    wrong.push(...(await page.evaluate(overflowing)).map((text) => `${name} ${size}: cut off or too wide: ${text}`));
  }
  await page.setViewportSize({ width: 1280, height: 800 });
  await page.emulateMedia({ colorScheme: 'light' });
  return [...wrong, ...page.problems];
};
