// One set of cases, on which the command, the saved page and the Python checker must give the verdict that the case states.
import assert from 'node:assert/strict';
import { after, before } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { Node, authorityIn, launch, test } from './node.mjs';
import { AUTHORITIES } from './verdicts/authorities.mjs';
import { ofDamage, ofForms, ofKinds, ofPolicies } from './verdicts/cases.mjs';
import { forgedKinds, madeKinds } from './verdicts/kinds.mjs';
import { ofStakeLines, ofStakePolicies, ofStakedKinds } from './verdicts/stake.mjs';
import { ofAuthorities, ofEarlierCheckpoints, ofForgedTimes, ofStampedKinds, ofWitnessed } from './verdicts/times.mjs';
import { checkerPage, laidOut, opensslAccepts, rowsAfter, verifiers } from './verdicts/verifiers.mjs';
import { stakeKey } from './verdicts/voters.mjs';

let browser;
let node;
let kinds;
before(async () => {
  browser = await launch();
  node = new Node();
  kinds = await madeKinds(browser, node);
});
after(() => browser.close().finally(() => node.end()));

/** What a verifier must answer. If it lacks what the case needs, it must only give no tick. */
const expected = (
  { verdict, signer, needs, file, isForeign = false, isRecovered = false, times, isStaked, needsStake = false, voters },
  lacks,
) => {
  if (lacks.includes(needs) && (needs !== 'links and folders' || file?.link)) return { hasTick: false };
  if (verdict === 'match' && isStaked) return { verdict, signer, hasTick: !needsStake, ...voters };
  if (verdict === 'match' && times) return { verdict, signer, hasTick: true, isRemoval: false, ...times };
  return verdict === 'match'
    ? { verdict, signer, hasTick: true, isForeign, isRecovered, hidesClock: false, confirmed: null }
    : { verdict, hasTick: false };
};

const expectAgreement = async (t, given) => {
  const all = given.map((one) => Object.assign({ paths: laidOut(node.home, one) }, one));
  const wrong = [];
  const adviceOfCommand = new Map();
  for (const { name, lacks, answer } of verifiers(browser, node)) {
    // A browser gives a page no folder. check.campaign.mjs shows what the page says to one.
    const cases = all.filter(({ file, needs }) => !(file?.folder && lacks.includes(needs)));
    const answers = await answer(cases);
    cases.forEach((one, at) => {
      const wanted = expected(one, lacks);
      if (name === 'command') adviceOfCommand.set(one, answers[at].advice);
      if (name === 'page' && wanted.verdict === 'match') wanted.advice = adviceOfCommand.get(one);
      const found = Object.fromEntries(Object.keys(wanted).map((key) => [key, answers[at][key]]));
      if (!isDeepStrictEqual(found, wanted)) wrong.push(`${name}: ${one.name}: ${JSON.stringify({ found, wanted })}`);
    });
  }
  t.diagnostic(`${all.length} cases`);
  assert.ok(wrong.length === 0, wrong.join('\n'));
};

test('all verifiers agree on each proof that wizefs makes', (t) => expectAgreement(t, ofKinds(kinds)));
test('all verifiers agree on other entries of a log, and on unknown ones', (t) =>
  expectAgreement(t, ofKinds(forgedKinds())));
test('all verifiers agree on keys, witnesses and quorums', (t) => expectAgreement(t, ofPolicies(kinds)));
test('all verifiers refuse a damaged proof', (t) => expectAgreement(t, ofDamage(kinds)));
test('all verifiers read texts as people save them', (t) => expectAgreement(t, ofForms(kinds)));
test('all verifiers agree on time stamps and cosigned times', (t) => expectAgreement(t, ofForgedTimes()));
test('all verifiers agree with openssl on which authorities to trust', async (t) => {
  const differing = AUTHORITIES.filter(
    ({ options, root, isTrusted }) => opensslAccepts(node, options, root) !== isTrusted,
  );
  assert.deepEqual(
    differing.map(({ name }) => name),
    [],
  );
  await expectAgreement(t, ofAuthorities());
});
test('all verifiers agree on earlier checkpoints', (t) => expectAgreement(t, ofEarlierCheckpoints()));
test('all verifiers agree on the time of each kind of proof', (t) => expectAgreement(t, ofStampedKinds(kinds)));
test('all verifiers agree on the line of a stake key', (t) => expectAgreement(t, ofStakeLines(kinds)));
test('all verifiers agree on policies with a stake key', (t) => expectAgreement(t, ofStakePolicies(kinds)));
test('all verifiers agree on the stake line of each kind of proof', (t) => expectAgreement(t, ofStakedKinds(kinds)));
test('on the page, a typed stake key overrules a log key in a file', async () => {
  const { key, texts, right } = kinds.file;
  const paths = laidOut(node.home, { texts: { proof: texts.proof, policy: key }, file: right });
  const page = await checkerPage(browser, node);
  assert.equal((await rowsAfter(page, Object.values(paths)))[0].signer, 'trusted');
  await page.getByText('I have a key').click();
  await page.getByLabel('stake key').fill(stakeKey(key));
  await page.getByRole('button', { name: 'Use this key' }).click();
  await page.locator('[data-signer=unchecked]').getByText('The key of the ledger is not enough').waitFor();
  await page.context().close();
});
test('all verifiers agree on what an authority has confirmed to a node', async (t) => {
  const own = new Node();
  t.after(() => own.end());
  await expectAgreement(t, ofWitnessed(own, await authorityIn(t, own)));
});
