// Proofs and packages of a shard, on which the command, the saved page and the Python checker must agree.
import assert from 'node:assert/strict';
import { after, before } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { Node, launch, open, test } from './node.mjs';
import { madeShard, ofAnchorLines, ofAnchoredKinds, ofAnchoredPackages } from './verdicts/anchors.mjs';
import { packageVerifiers } from './verdicts/package-verifiers.mjs';
import { checkerPage, laidOut, rowsAfter, startOver, verifiers } from './verdicts/verifiers.mjs';

let browser;
let main;
let lab;
let made;
before(async () => {
  browser = await launch();
  [main, lab] = [new Node(), new Node()];
  made = madeShard(main, lab);
});
after(() => browser.close().finally(() => [lab, main].forEach((node) => node.end())));

const expectAgreement = async (t, all, cases) => {
  const wrong = [];
  for (const { name, answer } of all) {
    for (const [at, given] of (await answer(cases)).entries()) {
      const wanted = { anchor: undefined, ...cases[at].says };
      const found = Object.fromEntries(Object.keys(wanted).map((key) => [key, given[key]]));
      if (!isDeepStrictEqual(found, wanted))
        wrong.push(`${name}: ${cases[at].name}: ${JSON.stringify({ found, wanted })}`);
    }
  }
  t.diagnostic(`${cases.length} cases`);
  assert.ok(wrong.length === 0, wrong.join('\n'));
};

const expectOfProofs = (t, cases) => {
  const laid = cases.map((one) => Object.assign({ paths: laidOut(lab.home, one), isStaked: true }, one));
  return expectAgreement(t, verifiers(browser, lab), laid);
};

test('all verifiers agree on each kind of proof of a shard', (t) => expectOfProofs(t, ofAnchoredKinds(made)));
test('all verifiers agree on anchor lines', (t) => expectOfProofs(t, ofAnchorLines(made)));
test('all verifiers agree on the package of a shard', (t) =>
  expectAgreement(t, packageVerifiers(browser, lab), ofAnchoredPackages(lab, made)));

test('on the page, keys in several files count as in one', async () => {
  const page = await checkerPage(browser, lab);
  const cases = ofAnchorLines(made).filter(({ texts }) => /^\S+\n\S+$/.test(texts.policy ?? ''));
  assert.ok(cases.length > 5);
  for (const { name, texts, file, says } of cases) {
    const keys = texts.policy.split('\n').map((key, at) => lab.file(`key ${at}`, key));
    const paths = laidOut(lab.home, { texts: { proof: texts.proof }, file });
    await startOver(page);
    const [{ verdict, signer, text }] = await rowsAfter(page, [...Object.values(paths), ...keys]);
    assert.deepEqual(
      [verdict, signer, text.includes('in the shard')],
      [says.verdict, says.signer, 'anchor' in says],
      name,
    );
  }
  await page.context().close();
});

test('the German page names the shard and its restarts', async () => {
  const english = await checkerPage(browser, lab);
  const page = await open(browser, english.url(), { locale: 'de-DE' });
  const paths = laidOut(
    lab.home,
    ofAnchorLines(made).find(({ name }) => name === 'restarts'),
  );
  const [{ text }] = await rowsAfter(page, Object.values(paths));
  assert.match(text, /im Shard vault, verankert am 2023-11-14T22:13:20Z.*Neuanfänge dieses Shards: 2/);
  await Promise.all([english, page].map((one) => one.context().close()));
});
