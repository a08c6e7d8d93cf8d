// The texts: every kind of failure has one, and names are shown so that they cannot deceive.
import assert from 'node:assert/strict';
import { execSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { load } from '../checker.mjs';

const { en } = await load('texts/en.ts');
const { namesOf } = await load('actors.ts');
const { decode, encode, named, pathOf } = await load('path.ts');

test('every kind of failure of the node has a sentence', () => {
  const source = readFileSync(new URL('../../../crates/api/src/error.rs', import.meta.url), 'utf8');
  const kinds = [...source.matchAll(/row\(Kind::\w+, "([a-z-]+)"/g)].map(([, name]) => name);
  assert.ok(kinds.length > 35, `only ${kinds.length} kinds`);
  assert.deepEqual(
    kinds.filter((kind) => !(kind in en.kinds)),
    [],
  );
});

test('the command of an alert is read back, whatever its address contains', async () => {
  const { alertOf, commandOf } = await load('alert-ways.ts');
  for (const target of ['https://push.example/a?b=1&c=$HOME', "o'brien@example.org"]) {
    for (const way of ['push', 'mail', 'command'])
      assert.deepEqual(alertOf(commandOf({ way, target })), { way, target });
    const word = commandOf({ way: 'mail', target }).split(' -- ')[1];
    assert.equal(execSync(`printf %s ${word}`, { encoding: 'utf8' }), target);
  }
  assert.equal(alertOf(`${commandOf({ way: 'push', target: 'a' })}; echo 'b'`).way, 'command');
  assert.deepEqual(alertOf(''), { way: 'off', target: '' });
});

test('paths keep their bytes', () => {
  for (const path of ['a/b c.txt', 'ä/%41#?.txt', '\u202e']) assert.equal(decode(encode(path)), path);
  assert.equal(pathOf({ path: 'a\u{fffd}', path_b64: Buffer.from([0x61, 0xff]).toString('base64') }), 'a%FF');
  for (const path of ['a%FF', 'a%20b']) assert.equal(pathOf(named(path)), path);
  assert.equal(decode('a%FF'), 'a\u{fffd}');
});

test('who made a change is said in words', () => {
  const ann = { via: 'mount', uid: 1000, user: 'ann', login: 1000 };
  const cases = {
    'ann (soffice.bin)': [{ ...ann, program: 'soffice.bin' }],
    'root (cp, login ann)': [{ ...ann, uid: 0, user: 'root', login_user: 'ann', program: 'cp' }],
    'scanner (token)': [{ via: 'rest', user: 'scanner' }],
    'ann@lab': [{ ...ann, node: 'lab' }],
    'user 0 (login user 7)': [{ via: 'mount', uid: 0, login: 7 }],
    'somebody (WebDAV)': [{ via: 'dav' }],
    'ann, others': [ann, { ...ann, via: 'ui' }, { via: 'others' }],
  };
  for (const [words, actors] of Object.entries(cases)) assert.equal(namesOf(actors, en.who), words);
});
