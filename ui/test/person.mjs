// A person at the interface, for tests/it/journey. Each line of input is one step, as JSON.
// Each line of output is its answer: null, or the text with which the interface has refused it.
import { readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { launch, open } from './node.mjs';

const click = (within, name) => within.getByRole('button', { name, exact: true }).last().click();

const visit = (page, place) =>
  page.evaluate((hash) => {
    location.hash = hash;
  }, `#/${place}`);

/** Press a button, and keep what it downloads. */
const save = async (page, name, file) => {
  const [download] = await Promise.all([page.waitForEvent('download'), click(page, name)]);
  const failure = await download.failure();
  if (failure) return `the download has failed: ${failure}`;
  await download.saveAs(file);
  return null;
};

const steps = {
  async create(page, { bucket, isNew, passphrase }) {
    if (isNew) {
      await click(page, 'New folder');
      await page.getByLabel('Name of the new folder').fill(bucket);
      await click(page, 'Create');
    } else if (passphrase) {
      await page.getByLabel('Encrypt it').check();
      await page.getByLabel('New passphrase').fill(passphrase);
      await page.getByLabel('Confirm passphrase').fill(passphrase);
      await click(page, `Make an encrypted copy of ${bucket}`);
    } else await click(page, `Record ${bucket}`);
    await page.getByRole('heading', { name: bucket }).first().waitFor();
    await visit(page, 'folders');
    await page.getByText('Mounted at').waitFor();
  },

  async unlock(page, { passphrase }) {
    await click(page, 'Unlock');
    await page.getByRole('dialog').getByLabel('Passphrase').fill(passphrase);
    await click(page.getByRole('dialog'), 'Unlock');
    await page.getByText('Mounted at').waitFor();
  },

  async store(page, { bucket, folder, name, isNewFolder, file }) {
    if (isNewFolder) {
      await visit(page, `folders/${bucket}`);
      await click(page, 'New folder');
      await page.getByRole('dialog').getByLabel('Name').fill(folder);
      await click(page.getByRole('dialog'), 'Create');
      await page.getByRole('link', { name: `${folder}/` }).waitFor();
    }
    await visit(page, `folders/${bucket}/${encodeURIComponent(folder)}`);
    await page.getByRole('heading', { name: folder || bucket, exact: true }).waitFor();
    const chosen = { name, mimeType: 'application/octet-stream', buffer: readFileSync(file) };
    await page.getByLabel('Add files').and(page.locator('input')).setInputFiles(chosen);
    const stored = page.getByText(/^1 file uploaded$/).first();
    const question = page.getByRole('dialog', { name: 'File conflict' });
    await stored.or(question).first().waitFor();
    if (await question.isVisible()) await click(question, 'Replace');
    await stored.waitFor();
  },

  async fetch(page, { bucket, path, file }) {
    await visit(page, `file/${bucket}/${path}`);
    return save(page, 'Download', file);
  },

  async remove(page, { bucket, path }) {
    await visit(page, `file/${bucket}/${path}`);
    await page.locator('aside summary', { hasText: 'More' }).click();
    await click(page, 'Delete');
    await page.getByRole('dialog').locator('button.danger').click();
    await page.getByRole('dialog').waitFor({ state: 'detached' });
  },

  async prove(page, { bucket, path, file }) {
    await visit(page, `file/${bucket}/${path}`);
    await click(page, 'Create proof');
    return save(page, 'Save as one page', file);
  },

  async erase(page, { bucket }) {
    const card = page.locator('li.card', { has: page.getByRole('link', { name: bucket, exact: true }) });
    await card.locator('summary', { hasText: 'More' }).click();
    const button = card.getByRole('button', { name: 'Remove from wizefs' });
    if ((await button.count()) === 0) return card.innerText();
    await button.click();
    await page.getByLabel(`Type ${bucket}`).fill(bucket);
    await page.getByRole('dialog').locator('button.danger').click();
    await card.waitFor({ state: 'detached' });
    return null;
  },
};

/** What the page says when it refuses something. */
const refusal = async (page, { step }) => {
  // The panel of a deleted file can say that the file is gone before the dialog has closed.
  const trouble = page.locator(step === 'remove' ? '.trouble:not(aside > .trouble)' : '.trouble').first();
  await trouble.waitFor();
  return trouble.textContent();
};

const browser = await launch();
try {
  for await (const line of createInterface({ input: process.stdin })) {
    const details = JSON.parse(line);
    const page = await open(browser, details.link);
    await page.locator('h1').waitFor();
    const outcomes = [steps[details.step](page, details), refusal(page, details)];
    const answer = await Promise.race(outcomes).catch(async (error) => {
      throw new Error(`the page says: ${await page.locator('body').innerText()}`, { cause: error });
    });
    await page.context().close();
    process.stdout.write(`${JSON.stringify(answer ?? null)}\n`);
  }
} finally {
  await browser.close();
}
