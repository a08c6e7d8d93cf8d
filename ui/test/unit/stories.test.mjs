// Transactions become stories and bursts, and none is lost on the way.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from '../checker.mjs';

const { burstsOf, storiesOf } = await load('stories.ts');

/** Changes from rows of second, person, event and document, which are oldest first. */
const changesOf = (...rows) =>
  rows
    .map(([second, user, kind, document, blake3 = 'hash'], index) => {
      const time = new Date(second * 1000).toISOString();
      return {
        line: { txid: `${index}`, op: 'put', time, blake3, by: [{ user }], event: { kind, document } },
        notes: [],
      };
    })
    .toReversed();

const five = (second, user) => [1, 2, 3, 4, 5].map((document) => [second, user, 'deleted', second + document]);

const rowsOf = (rows) => burstsOf(storiesOf(changesOf(...rows))).map(({ length }) => length);

const told = (changes) => storiesOf(changes).map((story) => `${story.kind} ${story.changes.length}`);

test('the steps of one save are one story, and its lock file is another', () => {
  const kinds = ['temporary', 'temporary', 'saved', 'temporary', 'touched'];
  const changes = changesOf([0, 'ann', 'temporary', 9], ...kinds.map((kind) => [1, 'ann', kind, 1]));
  assert.deepEqual(told(changes), ['saved 5', 'temporary 1']);
});

test('two saves stay apart, but a put of an unfinished file is no save', () => {
  assert.deepEqual(told(changesOf([0, 'ann', 'created', 1], [1, 'ann', 'saved', 1])), ['saved 1', 'created 1']);
  assert.deepEqual(told(changesOf([0, 'ann', 'created', 1, null], [1, 'ann', 'saved', 1])), ['created 2']);
  assert.deepEqual(told(changesOf([0, 'ann', 'saved', 1], [1, 'bob', 'touched', 1])), ['touched 1', 'saved 1']);
});

test('a burst ends with a pause, another person or another kind of change', () => {
  const bursts = [...five(0, 'ann'), ...five(100, 'ann'), [101, 'ann', 'saved', 1], ...five(110, 'bob').slice(1)];
  assert.deepEqual(rowsOf(bursts), [1, 1, 1, 1, 1, 5, 5]);
});

test('a program that creates and deletes in turn makes one burst', () => {
  const turns = Array.from({ length: 40 }, (_, at) => [at, 'ann', at % 2 ? 'deleted' : 'created', at]);
  assert.deepEqual(rowsOf(turns), [40]);
});

test('the removal of a backup belongs to the save before it', () => {
  const word = ['temporary', 'temporary', 'saved', 'temporary'].map((kind) => [1, 'ann', kind, 1]);
  const changes = changesOf(...word, ...word);
  for (const [at, { line }] of changes.entries()) {
    Object.assign(line, at % 4 === 0 ? { op: 'remove', path: 'backup' } : { path: 'report' });
  }
  assert.deepEqual(told(changes), ['saved 4', 'saved 4']);
});
