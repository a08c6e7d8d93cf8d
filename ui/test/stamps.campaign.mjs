// No verifier gives a tick to a time stamp that openssl refuses.
import assert from 'node:assert/strict';
import { Node, launch, test } from './node.mjs';
import { FULL, malformedStamps } from './verdicts/malformed.mjs';
import { ROOT } from './verdicts/stamps.mjs';
import { withStamps } from './verdicts/times.mjs';
import { laidOut, opensslAccepts, verifiers } from './verdicts/verifiers.mjs';

test('each verifier refuses each generated stamp that openssl refuses', async (t) => {
  const browser = await launch();
  const node = new Node();
  t.after(() => browser.close().finally(() => node.end()));
  const refused = Object.entries(malformedStamps()).filter(([, options]) => !opensslAccepts(node, options, ROOT));
  assert.ok(opensslAccepts(node, FULL, ROOT) && refused.length > 400);

  const cases = withStamps([['right', FULL], ...refused]);
  for (const one of cases) one.paths = laidOut(node.home, one);
  const ticks = {};
  for (const { name, answer } of verifiers(browser, node)) {
    const answers = await answer(cases);
    ticks[name] = cases.filter((_, at) => answers[at].confirmed).map((one) => one.name);
  }
  assert.deepEqual(ticks, { command: ['right'], 'Python checker': ['right'], page: ['right'] });
});
