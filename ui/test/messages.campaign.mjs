// Two people exchange cards, messages and files, and a third one has only a browser.
import { armor } from 'age-encryption';
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before } from 'node:test';
import { Node, choose, launch, look, open, press, saved, test } from './node.mjs';
import { noise } from './seed.mjs';

let browser;
before(async () => {
  browser = await launch();
});
after(() => browser.close());

const person = async (t, content = 'the plan') => {
  const node = new Node();
  t.after(() => node.end());
  node.run('create', 'docs');
  node.run('put', node.file('plan.txt', content), 'docs');
  const page = await open(browser, node.link());
  // Stamps and keys from passphrases are slow on purpose.
  return [node, page];
};

const toMessages = (page) => press(page, 'Messages', 'link');

const addContact = async (page, name) => {
  await page.getByLabel('A short name').fill(name);
  await press(page, 'Add');
  await page.getByRole('heading', { name, level: 1, exact: true }).waitFor();
};

const give = async (page, label) => {
  for (const name of ['Folders', 'docs', 'plan.txt']) await press(page, name, 'link');
  await press(page, 'Share');
  await page.getByLabel('Share with').selectOption({ label });
};

/** Ann is on another screen when Bob's message comes. */
const sendUnseen = async (bob, ann) => {
  await press(ann, 'Folders', 'link');
  await bob.keyboard.press('Control+Enter');
  await ann.locator('.badge', { hasText: '1' }).waitFor();
  await ann.waitForFunction(() => document.title.startsWith('(1)'));
  await ann.goBack();
  await ann.locator('.badge').waitFor({ state: 'detached' });
};

test('a first message goes by hand, and the next ones through a mailbox, with files', async (t) => {
  const [[annNode, ann], [bobNode, bob], host] = [await person(t), await person(t), new Node()];
  t.after(() => host.end());
  host.run('node', '--site-listen', '127.0.0.1:0');
  const takeBox = async (page, name) => {
    await toMessages(page);
    await press(page, 'Use a mailbox');
    await page.getByLabel('The line that it prints').fill(host.run('box', 'add', name));
    await press(page, 'Save');
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    await page.getByText('It is kept at').waitFor();
  };
  await toMessages(bob);
  await press(bob, 'My card');
  await bob.getByLabel('Your name').fill('Bob');
  const card = await saved(bob, bobNode, 'Save the card');
  await takeBox(ann, 'ann');
  await press(ann, 'Add a contact');
  await ann
    .getByLabel('The card that')
    .setInputFiles(annNode.file('notepad.card', Buffer.from(`\ufeff${readFileSync(card)}`, 'utf16le')));
  await addContact(ann, 'bob');
  await ann.getByLabel('Your message').fill('Hello <b>Bob</b> \u202e0091');
  await press(ann, 'Send');
  const letter = await saved(ann, annNode, 'Save the encrypted file');

  await takeBox(bob, 'bob');
  await bob.getByLabel('Open an encrypted file').setInputFiles(letter);
  await press(bob, 'Add as a contact');
  await addContact(bob, 'ann');
  await bob.getByText('Hello <b>Bob</b> \\u{202e}0091', { exact: true }).waitFor();
  await press(bob, 'Attach a file');
  await press(bob, 'docs/');
  await bob.getByRole('button', { name: 'plan.txt' }).waitFor();
  assert.deepEqual(await look(bob, 'attach'), []);
  await bob.getByLabel('Store another file here').setInputFiles(bobNode.file('offer.txt', 'my offer'));
  await bob.getByRole('dialog').waitFor({ state: 'detached' });
  await bob.getByLabel('Your message').fill('Here is the offer. May I see the plan?');
  await sendUnseen(bob, ann);
  await press(ann, 'offer.txt', 'link');
  await ann.getByText('my offer').waitFor();

  await give(ann, 'bob');
  await ann.getByLabel('Expiration date').fill('2090-02-01');
  assert.deepEqual(await look(ann, 'give'), []);
  await press(ann, 'Encrypt and share');
  await ann.getByText('signed receipt. Shared until 1 Feb 2090').waitFor();
  await bob.getByRole('link', { name: 'plan.txt' }).waitFor();
  assert.deepEqual(await look(ann, 'conversation'), []);
  await press(ann, 'End sharing');
  await press(ann, 'End sharing');
  await bob.getByRole('link', { name: 'plan.txt' }).waitFor({ state: 'detached' });
  const { sha256 } = annNode.json('token', 'mint', 'docs/plan.txt');
  await choose(ann, 'Ownership');
  await press(ann, 'plan.txt', 'link');
  await press(ann, 'Transfer ownership');
  await ann.getByLabel('To whom?').fill('bob');
  await press(ann, 'Transfer ownership');
  await ann.getByText('This person has another ledger').waitFor();
  assert.equal(annNode.json('token', 'show', sha256).owner_name, 'default');
  await ann.getByLabel('Give it to bob anyway').check();
  await press(ann, 'Transfer ownership');
  await ann.getByRole('dialog', { name: 'Warning' }).getByText('you cannot take it back').waitFor();
  assert.equal(annNode.json('token', 'show', sha256).owner_name, 'bob');

  const german = await open(browser, annNode.link(), { locale: 'de-DE' });
  await press(german, 'Nachrichten', 'link');
  await german.getByText('Die Freigabe endete').waitFor();
  assert.deepEqual(await look(german, 'messages'), []);
});

test('somebody with only a browser opens a file that is sealed with a passphrase', async (t) => {
  const content = noise(200_000);
  const [node, page] = await person(t, content);
  await give(page, 'Somebody without wizefs');
  await page.getByLabel('Passphrase that').fill('Grüße aus Köln');
  await press(page, 'Encrypt and share');
  await page.getByText('Tell them the passphrase').waitFor();
  const [onePage, sealed] = [
    await saved(page, node, 'Save as one page'),
    await saved(page, node, 'Save the encrypted file'),
  ];
  assert.deepEqual(await look(page, 'sealed'), []);
  node.run('stop');

  const reader = await open(browser, `file://${onePage}`, { offline: true });
  const answers = async (passphrase, text) => {
    await reader.getByLabel('The passphrase').fill(passphrase);
    await reader.keyboard.press('Enter');
    await reader.getByText(text).waitFor();
  };
  await answers('wrong', 'The passphrase is wrong');
  await answers('Grüße aus Köln'.normalize('NFD'), 'plan.txt is open');
  assert.deepEqual(await look(reader, 'opener'), []);
  assert.ok(readFileSync(await saved(reader, node, 'Save plan.txt', 'link')).equals(content));

  node.run('ui', '--save-opener', 'open.html');
  await reader.goto(`file://${node.home}/open.html`);
  const mailed = `\ufeff\n${armor.encode(readFileSync(sealed))}`.replaceAll('\n', ' \r\n');
  const cut = node.file('cut.age', readFileSync(sealed).subarray(0, -1));
  for (const [file, text] of [
    [sealed, 'plan.txt is open'],
    [cut, 'The file is damaged'],
    [node.file('mailed.txt', Buffer.from(mailed, 'utf16le')), 'is open'],
    [onePage, 'not an encrypted file'],
  ]) {
    await reader.getByLabel('Drop the encrypted file').setInputFiles(file);
    await answers('Grüße aus Köln', text);
  }
});
