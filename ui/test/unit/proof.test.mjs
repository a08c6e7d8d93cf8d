// The checker against the vectors of docs/FORMAT.md.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { load } from '../checker.mjs';

const lines = readFileSync(new URL('../../../ledger/testdata/vectors.txt', import.meta.url), 'utf8')
  .trim()
  .split('\n');
const vectors = Object.fromEntries(lines.map((line) => line.split(' ')));
const bytes = (name) => Uint8Array.from(Buffer.from(vectors[name], 'hex'));
const text = (name) => Buffer.from(vectors[name], 'hex').toString();
const { address, fileOf, hex, policyOf, rootFromPath } = await load(
  'proof/bytes.ts',
  'proof/log.ts',
  'proof/policy.ts',
  'proof/transaction.ts',
);

const entry = (name) => {
  const head = {
    origin: `wizefs.invalid/${vectors['chain-id']}`,
    size: 1,
    root: new Uint8Array(32),
  };
  return { bytes: bytes(name), txid: '', head: { ...head, index: 0 } };
};

/** An entry is refused, or is of no known kind. */
const isNotRead = (changed) => {
  try {
    return fileOf(changed) === null;
  } catch (error) {
    return error.name === 'Refused';
  }
};

test('an address and a verifier key are read as the vectors say', () => {
  assert.equal(address(bytes('wallet.public')), text('wallet.address'));
  const vkey = text('log-key.vkey');
  assert.equal(policyOf(vkey).logs[0].name, `wizefs.invalid/${vectors['chain-id']}`);
  assert.throws(() => policyOf(`\n${vkey.replace('+9', '+8')}`), { name: 'BadPolicy', line: 2 });
});

test('a transaction about a file is read, and no other byte passes', () => {
  const recorded = fileOf(entry('put.bytes'));
  assert.deepEqual([recorded.op, recorded.path, recorded.content.size], ['put', 'a/b.txt', 5n]);
  assert.equal(recorded.author, text('wallet.address'));
  assert.equal(fileOf(entry('create.bytes')), null);
  for (let at = 0; at < bytes('put.bytes').length; at += 7) {
    const changed = entry('put.bytes');
    changed.bytes[at] ^= 1;
    assert.ok(isNotRead(changed), `byte ${at}`);
  }
});

test('a path of a wrong length does not lead to a root', () => {
  const leaf = new Uint8Array(32);
  assert.equal(hex(rootFromPath(0, 1, leaf, [])), hex(leaf));
  assert.throws(() => rootFromPath(0, 1, leaf, [leaf]), { why: 'notInLog' });
  assert.throws(() => rootFromPath(0, 2, leaf, []), { why: 'notInLog' });
  assert.throws(() => rootFromPath(1, 1, leaf, []), { why: 'notInLog' });
});
