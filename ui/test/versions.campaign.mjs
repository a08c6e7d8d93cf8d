// Earlier versions are opened, proven and brought back, and a folder says what it keeps.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import {
  chmodSync,
  closeSync,
  existsSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { join } from 'node:path';
import { after, before } from 'node:test';
import { Node, hold, launch, look, open, press, saved, test, until } from './node.mjs';
import { noise } from './seed.mjs';

let browser;
before(async () => {
  browser = await launch();
});
after(() => browser.close());

const PASSPHRASE = 'several long words in a row';

/** A node with the connected folder `case`. */
const withCase = (t, ...options) => {
  const node = new Node();
  t.after(() => node.end());
  node.file('pass', PASSPHRASE);
  mkdirSync(join(node.home, 'own'));
  node.run('create', 'case', '--mount', ...options);
  return node;
};

const place = (node, path) => join(node.json('list').buckets[0].mountpoint, path);
const read = (node, path) => readFileSync(place(node, path), 'utf8');

/** Write files as a program does. Returns the block after which they are there. */
const write = (node, files) => {
  for (const [path, content] of Object.entries(files)) {
    const file = place(node, path);
    mkdirSync(join(file, '..'), { recursive: true });
    writeFileSync(file, content);
  }
  return node.json('sync').height;
};

const visit = async (node, hash, options) => {
  const page = await open(browser, node.link(), options);
  await page.locator('h1').waitFor();
  await go(page, hash);
  return page;
};

const go = (page, hash) =>
  page.evaluate((wanted) => {
    location.hash = wanted;
  }, `#/${hash}`);

const button = (within, name) => within.getByRole('button', { name, exact: typeof name === 'string' });
const says = (within, text) => within.getByText(text).first().waitFor();
/** The row of a history that has put this many bytes. */
const rowOf = (page, bytes) => page.locator('aside ol > li', { hasText: `, ${bytes} B` }).last();

const KINDS = {
  plain: [],
  encrypted: ['--encrypt', '--passfile', 'pass'],
  adopted: ['--from', 'own'],
  lz: ['--kind', 'lz'],
};

for (const [kind, options] of Object.entries(KINDS))
  test(`a version of a renamed file is opened, proven, brought back and undone: ${kind}`, async (t) => {
    const node = withCase(t, ...options);
    write(node, { 'draft.txt': 'first' });
    renameSync(place(node, 'draft.txt'), place(node, 'ä #1.txt'));
    write(node, { 'ä #1.txt': 'the second' });
    const page = await visit(node, `file/case/${encodeURIComponent('ä #1.txt')}`);
    const dialog = page.getByRole('dialog');
    const check = async (name) => kind === 'plain' && assert.deepEqual(await look(page, name), []);
    await says(rowOf(page, 10), 'the current version');
    assert.equal(await button(rowOf(page, 10), /^Restore:/).count(), 0);
    await check('history');

    await button(rowOf(page, 5), /^Preview/).click();
    await dialog.locator('pre', { hasText: 'first' }).waitFor();
    assert.equal(await button(dialog, 'Edit').count(), 0);
    await check('version');
    const copy = await saved(page, node, 'Download');
    assert.equal(readFileSync(copy, 'utf8'), 'first');
    await press(page, 'Close');

    await button(rowOf(page, 5), /^Details/).click();
    await button(rowOf(page, 5), /^Create proof/).click();
    const proof = await saved(page, node, 'Save as one page');
    assert.equal(node.code('verify', copy, '--proof', proof), 0);
    assert.notEqual(node.code('verify', node.file('second', 'the second'), '--proof', proof), 0);
    await press(page, 'Close');

    await button(rowOf(page, 5), /^Restore:/).click();
    await says(dialog, 'This replaces the current file (10 B');
    await says(dialog, 'so you can undo this');
    await check('bring-back');
    await press(page, 'Restore now');
    await says(dialog, 'ä #1.txt was restored');
    assert.equal(read(node, 'ä #1.txt'), 'first');
    await press(page, 'Undo');
    await says(dialog, 'Later changes stay');
    await press(page, 'Undo');
    await says(dialog, 'Restore undone');
    assert.equal(read(node, 'ä #1.txt'), 'the second');
    assert.deepEqual(page.problems, []);
  });

test('a folder is seen as it was, and all of it comes back', async (t) => {
  const node = withCase(t);
  write(node, { 'a.txt': 'good', 'letters/b.txt': 'dear' });
  write(node, { 'c.txt': 'the last good one' });
  write(node, { 'a.txt': 'locked up', 'PAY.txt': 'pay' });
  rmSync(place(node, 'letters'), { recursive: true });
  const page = await visit(node, 'file/case/c.txt');
  const dialog = page.getByRole('dialog');
  await button(rowOf(page, 17), /^Details/).click();
  await rowOf(page, 17).getByRole('link', { name: 'View folder at this time' }).click();
  await page.getByRole('link', { name: 'letters/' }).click();
  await page.getByRole('link', { name: 'b.txt' }).click();
  await page.reload();
  await page.locator('pre', { hasText: 'dear' }).waitFor();
  await says(page, /^Viewing \d+ \w+ \d{4}/);
  assert.equal(await button(page, /Add files|Edit|New folder/).count(), 0);
  assert.deepEqual(await look(page, 'past'), []);
  await press(page, 'Create proof');
  await dialog.getByLabel('Also prove that it was still').check();
  const proof = await saved(page, node, 'Save as one page');
  assert.match(readFileSync(proof, 'utf8'), /data-state="[^"]/);
  assert.equal(node.code('verify', node.file('b.txt', 'dear'), '--proof', proof), 0);
  await page.goBack();
  await page.goBack();

  await page.getByRole('link', { name: 'a.txt' }).waitFor();
  await press(page, 'Restore folder');
  await says(dialog, '2 files will be restored');
  await says(dialog, 'Newer files and folders that stay: 1');
  await says(dialog, 'PAY.txt');
  assert.deepEqual(await look(page, 'plan'), []);
  await dialog.getByLabel('Delete newer files too').check();
  await says(dialog, '1 file will be deleted');
  assert.equal(read(node, 'a.txt'), 'locked up');
  await hold(page, 'POST', async () => {
    await press(page, 'Restore now');
    await dialog.getByRole('progressbar').waitFor();
  });
  await says(dialog, 'case was restored');
  assert.deepEqual(await look(page, 'brought-back'), []);
  assert.deepEqual([read(node, 'a.txt'), read(node, 'letters/b.txt')], ['good', 'dear']);
  assert.ok(!existsSync(place(node, 'PAY.txt')));
  await press(page, 'Undo');
  await says(dialog, 'Later changes stay');
  await press(page, 'Undo');
  await says(dialog, 'Restore undone');
  await press(page, 'Done');
  await page.getByRole('link', { name: 'PAY.txt' }).waitFor();

  await press(page, 'View past state…');
  for (const [time, sentence] of [
    ['2999-01-01T08:02', 'That time is in the future'],
    ['2001-01-01T08:02', 'That time is before wizefs began to record this folder'],
  ]) {
    await dialog.getByLabel('Date and time').fill(time);
    await press(page, 'Show');
    await says(dialog, sentence);
  }
  assert.deepEqual(await look(page, 'as-it-was'), []);
  await press(page, 'Cancel');
  await press(page, 'View past state…');
  await press(page, 'Show');
  await says(page, /^Viewing/);
  assert.match(page.url(), /#\/past\/case\/\d{4}-\d\d-\d\dT\d\d:\d\dZ$/);
  await go(page, 'past/case/2999-01-01T08:02Z');
  await says(page, 'That time is in the future');
  assert.equal(await button(page, 'Restore folder').count(), 0);
});

test('a restore warns of a newer journal and of undone permissions', async (t) => {
  const node = withCase(t);
  write(node, { 'shop.db': 'one' });
  chmodSync(place(node, 'shop.db'), 0o644);
  const good = write(node, {});
  chmodSync(place(node, 'shop.db'), 0o600);
  write(node, { 'shop.db': 'two', 'shop.db-wal': 'three' });

  const page = await visit(node, `past/case/${good}`);
  const dialog = page.getByRole('dialog');
  await press(page, 'Restore folder');
  await says(dialog, 'corrupt without its journal');
  await says(dialog, 'Later changes of owners or permissions are undone');
  assert.deepEqual(await look(page, 'restore-warnings'), []);

  await press(page, 'Restore now');
  await says(dialog, 'Files restored');
  await says(dialog, 'corrupt without its journal');
  await says(dialog, 'shop.db-wal');
});

test('what cannot come back is explained, and no bytes are given up unasked', async (t) => {
  const node = withCase(t);
  const good = write(node, { 'erased.txt': 'one', 'open.txt': 'two', 'edited.txt': 'three', 'fine.txt': 'four' });
  write(node, { 'erased.txt': 'one more', 'open.txt': 'two more', 'fine.txt': 'four more' });
  node.run('forget', '--content', 'case/erased.txt', '-y');
  const page = await visit(node, 'file/case/erased.txt');
  const dialog = page.getByRole('dialog');
  await says(rowOf(page, 3), 'content not kept');
  assert.deepEqual(await rowOf(page, 3).getByRole('button').allTextContents(), ['Details']);

  const file = openSync(place(node, 'open.txt'), 'a');
  try {
    writeSync(file, 'and more');
    await go(page, `past/case/${good}`);
    await press(page, 'Restore folder');
    await says(dialog, 'The content of that time is not kept');
    await says(dialog, 'A program is writing to it');
    // This edit comes after the person has seen the plan, and is too large to become a version.
    const edited = join(node.root, 'buckets/case/data/edited.txt');
    writeFileSync(edited, 'only here');
    truncateSync(edited, 2 ** 40);
    await press(page, 'Restore the rest');
    await says(dialog, 'Something has changed since');
    assert.deepEqual([statSync(edited).size, read(node, 'fine.txt')], [2 ** 40, 'four more']);

    await press(page, 'Retry');
    await says(dialog, 'would be permanently lost');
    assert.ok(await button(dialog, 'Restore the rest').isDisabled());
    assert.deepEqual(await look(page, 'refusals'), []);
    await dialog.getByLabel('Discard these contents').check();
    await press(page, 'Restore the rest');
    await says(dialog, 'Some files were not restored');
    assert.equal(await dialog.locator('.mark.ok').count(), 0);
    assert.deepEqual([read(node, 'edited.txt'), read(node, 'fine.txt')], ['three', 'four']);
  } finally {
    closeSync(file);
  }
});

test('a version that came from outside can be opened and brought back', async (t) => {
  const node = withCase(t);
  writeFileSync(join(node.root, 'buckets/case/data/a.txt'), 'outside');
  chmodSync(place(node, 'a.txt'), 0o600);
  node.run('sync');
  node.run('put', node.file('a.txt', 'mine'), 'case');
  const page = await visit(node, 'file/case/a.txt');
  await says(rowOf(page, 7), 'Nobody vouches for this version');
  assert.deepEqual(await rowOf(page, 7).getByRole('button').allTextContents(), [
    'Preview',
    'Compare',
    'Restore',
    'Details',
  ]);
  await button(rowOf(page, 7), /^Restore:/).click();
  await says(page.getByRole('dialog'), 'nobody vouches for them');
  assert.deepEqual(await look(page, 'foreign-restore'), []);
});

test('deleted files and folders are found and brought back', async (t) => {
  const node = withCase(t, ...KINDS.encrypted);
  write(node, { 'old/a.txt': 'first', 'old/inner/b.txt': 'inside' });
  const page = await visit(node, 'file/case/old/a.txt');
  const dialog = page.getByRole('dialog');
  await page.locator('aside summary', { hasText: 'More' }).click();
  await button(page, 'Delete').click();
  await says(dialog, 'You can restore it under Deleted files, for at least 30 days');
  await press(page, 'Delete a.txt');
  await page.locator('aside').waitFor({ state: 'detached' });
  renameSync(place(node, 'old'), place(node, 'new'));
  rmSync(place(node, 'new/inner'), { recursive: true });

  await go(page, 'folders/case/new');
  await page.getByRole('link', { name: 'Deleted files' }).click();
  await page.getByRole('link', { name: 'inner/b.txt' }).waitFor();
  await page.getByRole('link', { name: 'a.txt' }).click();
  await button(rowOf(page, 5), /^Restore:/).waitFor();
  assert.deepEqual(await look(page, 'deleted'), []);
  await button(rowOf(page, 5), /^Restore:/).click();
  await says(dialog, 'nothing is replaced');
  await press(page, 'Restore now');
  await press(page, 'Done');
  await page.locator('pre', { hasText: 'first' }).waitFor();

  await go(page, 'deleted/case/new');
  await press(page, 'Restore all');
  await press(page, 'Restore now');
  await says(dialog, 'Files restored');
  assert.equal(read(node, 'new/inner/b.txt'), 'inside');
});

test('a machine that is alone repairs a damaged and a missing file', async (t) => {
  const node = withCase(t);
  write(node, { 'a.txt': 'right', 'b.txt': 'there' });
  const data = join(node.root, 'buckets/case/data');
  writeFileSync(join(data, 'a.txt'), 'wrong');
  rmSync(join(data, 'b.txt'));
  const page = await visit(node, 'findings/case');
  await press(page, 'Check now');
  await button(page.locator('li', { hasText: 'b.txt' }), 'Repair').click();
  await page.locator('li', { hasText: 'b.txt' }).waitFor({ state: 'detached' });
  await page.getByRole('link', { name: 'a.txt' }).click();
  await button(page.locator('aside'), 'Repair').click();
  await says(page, 'The recorded content is restored');
  await page.locator('pre', { hasText: 'right' }).waitFor();
  assert.equal(node.code('verify', 'case'), 0);
});

test('an older folder is invited to keep versions, and its settings and hold are changed', async (t) => {
  const node = withCase(t, '--versions', 'off');
  write(node, { 'a.txt': 'first' });
  node.run('stop');
  rmSync(join(node.root, 'versions'), { recursive: true });
  const kept = () => node.json('bucket', 'versions', 'case');
  const page = await visit(node, 'folders');
  const dialog = page.getByRole('dialog');
  await says(page, 'This folder keeps no versions yet');
  assert.deepEqual(await look(page, 'invitation'), []);
  await hold(page, 'PUT', async () => {
    await press(page, 'Keep versions');
    await says(page, 'Working:');
  });
  await until('versions are on', () => kept().mode === 'on' && kept().bytes > 0);

  await go(page, 'versions/case');
  await page.getByLabel('Use at most').fill('0.001');
  await press(page, 'Save');
  await press(page, 'Lower the limits');
  await says(page, 'of 1 MiB are used');
  node.run('put', node.file('large.bin', noise(3 << 20)), 'case');
  await says(page, 'Some versions are not kept');
  await press(page, 'Exclude files');
  await dialog.getByLabel('Patterns').fill('node_modules\n[bad');
  await press(page, 'Exclude files');
  await says(dialog, 'pattern 2');
  await dialog.getByLabel('Patterns').fill('node_modules\n\n*.iso');
  assert.deepEqual(await look(page, 'exclude-files'), []);
  await press(page, 'Exclude files');
  await button(page, 'Include again: node_modules').click();
  await button(page, 'Include again: node_modules').waitFor({ state: 'detached' });
  assert.equal(node.run('bucket', 'exclude', 'case').trim(), '*.iso');
  await press(page, 'Start legal hold');
  await dialog.getByLabel('Reason').fill('Case 17');
  await press(page, 'Start legal hold');
  await says(page, 'Under a hold: Case 17');
  assert.deepEqual(await look(page, 'versions'), []);
  for (const screen of ['folders/case', 'status', 'folders']) {
    await go(page, screen);
    await page.getByRole('heading', { level: 1, name: screen.split('/').at(-1) }).waitFor();
    await says(page, 'Some versions are not kept');
  }
  assert.deepEqual(await look(page, 'not-kept'), []);
  await page.locator('summary', { hasText: 'More' }).click();
  await button(page, 'Remove from wizefs').click();
  await says(dialog, /You can restore it with its versions/);
  await says(dialog, 'until its hold is ended');

  await go(page, 'versions/case');
  await press(page, 'End legal hold');
  await press(page, 'End legal hold');
  await button(page, 'Start legal hold').waitFor();
  await page.getByLabel('What this computer keeps').selectOption('off');
  await press(page, 'Save');
  await says(dialog, 'This erases all versions');
  assert.equal(kept().mode, 'on');
  await press(page, 'Erase versions');
  await says(page, 'No versions are kept');
  await go(page, 'ledger');
  await says(page, 'began a legal hold: Case 17');
  await says(page, 'ended a legal hold');
  await go(page, 'file/case/a.txt');
  await page.locator('aside summary', { hasText: 'More' }).click();
  await button(page, 'Delete').click();
  await says(dialog, 'Without another copy, it is lost');
});

test('on a copy, and in German, the past is seen and brought back', async (t) => {
  const lab = new Node();
  t.after(() => lab.end());
  const office = withCase(t);
  const good = write(office, { 'a.txt': 'first' });
  const [, ...words] = office.run('invite', '--at', '127.0.0.1:0').trim().split(/\s+/);
  lab.run(...words, '--as', 'lab');
  const isCopied = (text) =>
    lab.code('get', 'a.txt', 'case', text) === 0 && readFileSync(join(lab.home, text), 'utf8') === text;
  await until('the copy has the file', () => isCopied('first'));
  write(office, { 'a.txt': 'second' });
  const page = await visit(lab, `past-file/case/${good}/a.txt`, { locale: 'de-DE' });
  await page.locator('pre', { hasText: 'first' }).waitFor();
  assert.deepEqual(await look(page, 'past-de'), []);
  await press(page, 'Ordner wiederherstellen');
  await press(page, 'Jetzt wiederherstellen');
  await says(page, 'case wurde wiederhergestellt');
  assert.equal(read(office, 'a.txt'), 'first');
});

/** Save a file as Word does. */
const saveInWord = (node, name, content) => {
  const [file, lock, fresh, backup] = [name, `~$${name}`, '~WRD0001.tmp', '~WRL0002.tmp'].map((it) => place(node, it));
  writeFileSync(lock, 'lock');
  node.run('sync');
  writeFileSync(fresh, content);
  renameSync(file, backup);
  renameSync(fresh, file);
  for (const litter of [backup, lock]) rmSync(litter);
  node.run('sync');
};

test('the activity shows a save once, folds a burst, and undoes from there', async (t) => {
  const node = withCase(t);
  const invoices = Object.fromEntries([1, 2, 3, 4, 5, 6].map((number) => [`bills/${number}.txt`, `${number}`]));
  write(node, { ...invoices, 'Report.docx': 'first' });
  saveInWord(node, 'Report.docx', 'second');
  rmSync(place(node, 'bills'), { recursive: true });
  write(node, { 'READ_ME.txt': 'pay' });

  const page = await visit(node, 'activity/case');
  const rows = page.locator('.day > ol > li');
  await rows.getByText('deleted 7 files and folders').waitFor();
  await rows.getByText('2 changes to lock files and temporary files').waitFor();
  assert.doesNotMatch(await page.locator('.day').innerText(), /~WR|~\$/);
  const save = rows.filter({ hasText: /saved Report\.docx/ });
  assert.equal(await save.count(), 1);
  await save.getByText(/\d steps/).click();
  await says(save, '~WRL0002.tmp');
  assert.deepEqual(await look(page, 'activity-stories'), []);

  await button(save, /^Undo from here/).click();
  await says(page.getByRole('dialog'), 'all later changes in case');
  await says(page.getByRole('dialog'), '7 files will be restored');
  assert.deepEqual(await look(page, 'activity-undo'), []);
  await press(page, 'Undo');
  await press(page, 'Done');
  assert.deepEqual([read(node, 'Report.docx'), read(node, 'bills/6.txt')], ['first', '6']);
  assert.ok(!existsSync(place(node, 'READ_ME.txt')));

  await go(page, 'file/case/Report.docx');
  await button(rowOf(page, 6), /^Restore:/).waitFor();
  assert.doesNotMatch(await page.locator('aside').innerText(), /~WR/);
  assert.deepEqual(await look(page, 'document'), []);
  await page.getByLabel(/Also show the temporary steps/).check();
  await says(page.locator('aside'), '~WRL0002.tmp');
});

test('chosen files come back from all subfolders and from the trash', async (t) => {
  const node = withCase(t);
  write(node, { 'a/1.txt': '1', 'a/b/2.txt': '2', '3.txt': '3', '.Trash-1000/info/3.txt.trashinfo': 'Path=3.txt' });
  mkdirSync(place(node, '.Trash-1000/files'));
  renameSync(place(node, '3.txt'), place(node, '.Trash-1000/files/3.txt'));
  rmSync(place(node, 'a'), { recursive: true });

  const page = await visit(node, 'deleted/case');
  await page.locator('tr', { hasText: '3.txt' }).getByText('in the trash').waitFor();
  for (const name of ['a/b/2.txt', '3.txt']) await page.getByLabel(`Select ${name}`).check();
  assert.deepEqual(await look(page, 'deleted-many'), []);
  await press(page, 'Restore 2 selected');
  await press(page, 'Restore now');
  await press(page, 'Done');
  assert.deepEqual([read(node, 'a/b/2.txt'), read(node, '3.txt')], ['2', '3']);
  await until(
    'one file is left',
    async () => (await page.locator('.files tbody a').allTextContents()).join() === 'a/1.txt',
  );
});

test('one click restores what one program has deleted, and its undo leaves later saves', async (t) => {
  const node = withCase(t);
  write(node, { 'cache.bin': 'litter', 'scan.pdf': 'contract', 'offer.txt': 'old' });
  execFileSync('rm', [place(node, 'cache.bin')]);
  rmSync(place(node, 'scan.pdf'));
  // A file that takes the name at once counts as a save of the removed one.
  const removed = Date.now();
  await until('the removal is older than a save takes', () => Date.now() > removed + 3000);
  write(node, { 'scan.pdf': 'ticket' });

  const page = await visit(node, 'deleted/case');
  await page.locator('tr', { hasText: 'scan.pdf' }).getByText('name in use again').waitFor();
  assert.deepEqual(await look(page, 'deleted-groups'), []);
  await button(page.getByRole('listitem').filter({ hasText: 'scan.pdf' }), 'Restore this file').click();
  await says(page.getByRole('dialog'), 'come back under a new name');
  assert.deepEqual(await look(page, 'deleted-beside'), []);
  await press(page, 'Restore now');
  await says(page.getByRole('dialog'), 'Files restored');
  const names = () => readdirSync(place(node, '')).toSorted();
  assert.deepEqual([names().length, read(node, names()[1]), read(node, 'scan.pdf')], [3, 'contract', 'ticket']);

  write(node, { 'offer.txt': 'new' });
  await press(page, 'Undo');
  await says(page.getByRole('dialog'), '1 file will be deleted');
  await press(page, 'Undo');
  await until('the restored file is gone', () => names().length === 2);
  assert.equal(read(node, 'offer.txt'), 'new');
});

test('the settings say what was dropped for room', async (t) => {
  const node = withCase(t);
  node.run('bucket', 'versions', 'case', '--space', '2M', '--days', '0', '--yes');
  for (let save = 0; save < 12; save++) write(node, { 'a.bin': noise(200_000 + save) });
  await says(await visit(node, 'versions/case'), /Old versions dropped: [1-9]/);
});
