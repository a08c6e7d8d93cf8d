// Texts are read and written as people save them, and compared line by line.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from '../checker.mjs';

const { foreignCharacter, linesOf, readText, writeText } = await load('text-file.ts');
const { sideBySide } = await load('side-by-side.ts');

const SAVED = {
  'UTF-8': (text) => Buffer.from(text),
  'UTF-8 with a mark': (text) => Buffer.from(`\u{feff}${text}`),
  'UTF-16LE': (text) => Buffer.from(`\u{feff}${text}`, 'utf16le'),
  'UTF-16BE': (text) => Buffer.from(`\u{feff}${text}`, 'utf16le').swap16(),
  'Windows-1252': (text) => Buffer.from(text, 'latin1'),
};

const edited = (bytes, edit) => {
  const file = readText(bytes);
  return Buffer.from(writeText(file, edit(linesOf(file.text).join('\n'))));
};

test('a change leaves all other bytes as they are', () => {
  for (const [name, save] of Object.entries(SAVED)) {
    for (const text of ['Büro\r\nx\r\n', 'Büro\nx', 'Büro\rx\r', 'Büro\r\n\n\r\nx\n\rz\r\n', 'x ü']) {
      for (const [old, now] of [
        ['x', 'x'],
        ['x', 'xä'],
      ]) {
        const found = edited(save(text), (draft) => draft.replace(old, now));
        assert.deepEqual(found, save(text.replace(old, now)), `${name}: ${JSON.stringify(text)}`);
      }
    }
  }
});

test('among mixed line ends, a new line ends as the one before it', () => {
  const found = edited(Buffer.from('a\nb\nc\r\nd\ne'), (draft) => draft.replace('a\n', '').replace('c', 'c\nnew'));
  assert.equal(found.toString(), 'b\nc\r\nnew\r\nd\ne');
  assert.equal(edited(Buffer.from('a\rb\nc\n'), (draft) => draft.replace('b', '')).toString(), 'a\r\rc\n');
});

test('what is no text is not read, and what an encoding lacks is named', () => {
  for (const bytes of [
    [0x61, 0],
    [0xe4, 0x01],
    [0xff, 0xfe, 0x00, 0xd8],
    [0xef, 0xbb, 0xbf, 0xe4],
  ])
    assert.equal(readText(Uint8Array.from(bytes)), null, String(bytes));
  assert.equal(readText(Buffer.from('aü').subarray(0, 2), false).text, 'a');
  assert.equal(foreignCharacter(readText(Uint8Array.of(0xe4)), 'ä\nЖ'), 'Ж');
  assert.equal(foreignCharacter(readText(Buffer.from('ä')), 'Ж'), undefined);
});

const shown = (pair) =>
  typeof pair === 'number' ? pair : [pair.old?.text, pair.now?.text].join(pair.differs ? '>' : '=');

test('two texts show their differences with three lines around them', () => {
  const [old, now] = ['abcdefghijklmnop', 'abcdeXYghijklmno'].map((letters) => Array.from(letters).join('\n'));
  assert.equal(sideBySide(old, now).map(shown).join(' '), '2 c=c d=d e=e f>X >Y g=g h=h i=i 3 m=m n=n o=o p>');
  assert.deepEqual(sideBySide('a\r\nb', 'a\nb'), []);
});
