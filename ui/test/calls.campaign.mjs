// Two people on two hosts record, call and hang up: directly, through a relay, and when something is wrong.
import assert from 'node:assert/strict';
import { after, before } from 'node:test';
import { HUB, SECRET, decoded, network, noHosts, talk } from './network.mjs';
import { look, press, test as anyTest, turn, until } from './node.mjs';

let net;
if (noHosts) process.stdout.write(`${noHosts}\n`);
else {
  before(async () => {
    net = await network();
  });
  after(() => net?.end());
}

/** A test with the pages of Ann and Bob. At its end, all devices are off and all connections closed. */
const test = (name, journey, options = {}) =>
  noHosts ||
  anyTest(name, async (t) => {
    const ann = await talk(net.ann.chromium, net.ann.node, 'bob');
    const bob = await talk(net.bob.chromium, net.bob.node, 'ann', options);
    t.after(() => Promise.all([ann, bob].map((page) => page.context().close())));
    await journey(ann, bob, t);
    for (const page of [ann, bob]) await isOff(page);
    assert.deepEqual([...ann.problems, ...bob.problems], []);
  });

const isOff = (page) =>
  until('the devices are off', () =>
    page.evaluate(() => {
      const { tracks, peers } = globalThis.seen;
      return tracks.every((one) => one.readyState === 'ended') && peers.every((one) => one.signalingState === 'closed');
    }),
  );

const click = (page, name, role = 'button') => page.getByRole(role, { name, exact: true }).last().click();
const says = (page, text) => page.getByText(text).last().waitFor();
const rings = (page, who = 'ann') => page.getByRole('dialog', { name: `${who} is calling` }).waitFor();
const isSilent = (page) => page.getByRole('dialog').waitFor({ state: 'detached' });
const live = (page) =>
  page.evaluate(() => globalThis.seen.tracks.filter((one) => one.readyState === 'live').map(({ kind }) => kind));
const steps = (node, who) => node.json('chat', who).messages.filter(({ call }) => call);

const flows = async (page) => {
  await until('sound and picture are decoded', async () => {
    const { frames, sound } = await decoded(page);
    return frames > 0 && sound > 0;
  });
  await page.waitForFunction(() => document.querySelector('video.video')?.videoWidth > 0);
  await page.waitForFunction(() => document.querySelector('.call audio')?.paused === false);
};

const connect = async (ann, bob) => {
  await click(ann, 'Video call');
  await click(bob, 'Answer with video');
};

const duration = async (player) => {
  await until('the player knows the duration', () => player.evaluate(({ readyState }) => readyState > 0));
  return player.evaluate((one) => one.duration);
};

test('a recording plays at the contact, and is kept until it is sent or discarded', async (ann, bob) => {
  for (const [kind, player] of Object.entries({ voice: 'audio', video: 'video' })) {
    await press(ann, kind === 'voice' ? 'Voice message' : 'Video message');
    await until('two seconds are recorded', async () => (await ann.getByRole('timer').textContent()) > '0:01');
    if (kind === 'video') assert.deepEqual(await look(ann, 'recording'), []);
    await press(ann, 'Stop');
    await says(ann, 'Your recording is not sent yet');
    assert.deepEqual(await live(ann), []);
    if (kind === 'voice') assert.deepEqual(await look(ann, 'recorded'), []);
    await ann.getByRole('region').getByRole('button', { name: 'Send' }).click();
    for (const page of [bob, ann]) {
      await click(page, `Play the ${kind} message`);
      const seconds = await duration(page.locator(`li ${player}`));
      assert.ok(seconds > 0 && seconds < Infinity, `${seconds} seconds`);
    }
  }
  assert.deepEqual(await look(bob, 'recordings'), []);
  await click(ann, 'Voice message');
  await until('a second is recorded', async () => (await ann.getByRole('timer').textContent()) > '0:00');
  await click(ann, 'Folders', 'link');
  await isOff(ann);
  await ann.goBack();
  await click(ann, 'Discard');
  await ann.getByRole('button', { name: 'Voice message', exact: true }).waitFor();
  assert.equal(net.bob.node.json('chat', 'ann').messages.length, 2);
});

test('a call rings on every screen, and sound and picture flow after two notes', async (ann, bob) => {
  await click(bob, 'Settings', 'link');
  await click(bob, 'Add a relay');
  const second = await talk(net.bob.chromium, net.bob.node, 'ann', { locale: 'de-DE' });
  await press(ann, 'Call');
  await rings(bob);
  await second.getByRole('dialog', { name: 'ann ruft an' }).waitFor();
  assert.deepEqual(await bob.evaluate(() => [globalThis.seen.peers.length, globalThis.seen.tracks.length]), [0, 0]);
  await click(bob, 'Answer with video');
  await isSilent(second);
  await second.context().close();
  await click(bob, 'Cancel');
  await flows(ann);
  assert.deepEqual(await live(ann), ['audio']);
  await press(ann, 'Camera');
  await flows(bob);
  assert.equal((await decoded(bob)).isRelayed, false);
  assert.deepEqual(await look(bob, 'call'), []);
  await click(bob, 'End-to-end encrypted. Verify ann', 'link');
  await says(bob, net.bob.node.json('contact', 'list').contacts[0].code);
  await click(ann, 'Camera');
  await bob.locator('video.video').waitFor({ state: 'detached' });
  assert.deepEqual(await live(ann), ['audio']);
  await click(ann, 'Mute');
  assert.equal(await ann.evaluate(() => globalThis.seen.tracks[0].enabled), false);
  await press(bob, 'Hang up');
  await says(ann, 'bob has hung up');
  assert.deepEqual(
    steps(net.ann.node, 'bob').map(({ call }) => call.step),
    ['offer', 'answer'],
  );
  assert.match(net.bob.node.run('chat', 'ann'), /ann\n {4}I am calling you\n/);
});

test('a call that is declined, cancelled or not answered stays in the conversation', async (ann, bob) => {
  await click(ann, 'Video call');
  await rings(bob);
  await click(bob, 'Decline');
  await says(ann, 'bob has declined the call');
  await bob.getByText('Declined').waitFor();
  await ann.clock.install();
  await click(ann, 'Call');
  await says(ann, 'The call has arrived');
  await ann.clock.fastForward(60_000);
  await says(ann, 'No answer from bob');
  await says(bob, 'Missed call');
  await isSilent(bob);
  assert.deepEqual(await look(ann, 'no-answer'), []);
  await click(ann, 'Leave a message', 'link');
  await ann.locator('button:focus', { hasText: 'Voice message' }).waitFor();

  // The user hangs up while the browser asks for the devices, and allows them afterwards.
  await ann.evaluate(() => Object.assign(globalThis.seen, { ...Promise.withResolvers() }));
  await ann.evaluate(() => void (globalThis.seen.prompt = globalThis.seen.promise));
  await click(ann, 'Video call');
  await until('the devices are on', async () => (await live(ann)).length === 2);
  await click(ann, 'Hang up');
  await ann.evaluate(() => globalThis.seen.resolve());
  await isOff(ann);
  await click(ann, 'Call');
  await rings(bob);
  await says(ann, 'The call has arrived');
  await ann.reload();
  await isSilent(bob);
});

test('a hidden tab rings if its user allows that, and a hidden caller is connected', async (ann, bob) => {
  await click(bob, 'Settings', 'link');
  await bob.getByLabel('Ring in this browser').check();
  await turn(bob, 'hidden');
  await click(ann, 'Video call');
  await turn(ann, 'hidden');
  await until('a notification is shown', () =>
    bob.evaluate(() => globalThis.seen.notes[0]?.title === 'ann is calling'),
  );
  await turn(bob, 'visible');
  await click(bob, 'Answer with video');
  await flows(bob);
  await ann.reload();
  await bob.getByText(/ann has hung up|The connection was lost/).waitFor();
});

test('the end of the session switches the devices off, and a recording stays', async (ann) => {
  await click(ann, 'Video message');
  await until('a second is recorded', async () => (await ann.getByRole('timer').textContent()) > '0:00');
  await ann.route('**/v1/**', (route) => route.fulfill({ status: 401, headers: { 'wizefs-sign-in': 'any' } }));
  await says(ann, 'This tab keeps what you have typed or recorded');
  await isOff(ann);
  await ann.unrouteAll();
  await ann.goto(net.ann.node.link());
  await click(ann, 'Discard');
});

test('two calls at once become one', async (ann, bob) => {
  let waiting = 0;
  for (const page of [ann, bob]) {
    await page.route('**/v1/messages/*', async (route) => {
      if (route.request().postDataJSON()?.call.step === 'offer') waiting += 1;
      await until('both have an offer', () => waiting === 2 || route.request().method() === 'GET');
      await route.continue();
    });
  }
  await Promise.all([ann, bob].map((page) => page.getByRole('button', { name: 'Video call' }).dispatchEvent('click')));
  for (const page of [ann, bob]) await flows(page);
  for (const page of [ann, bob]) await isSilent(page);
  await click(ann, 'Hang up');
});

test('a key that is not the signed one ends the call', async (ann, bob) => {
  await ann.route('**/v1/messages/bob', (route) => {
    const other = `fingerprint:sha-256 ${Array(32).fill('AB').join(':')}`;
    route.continue({
      postData: route
        .request()
        .postData()
        .replaceAll(/fingerprint:sha-256 [0-9A-F:]+/g, other),
    });
  });
  await connect(ann, bob);
  await says(bob, 'did not match its signed call');
  await ann.getByRole('alert').waitFor();
  for (const page of [ann, bob]) assert.equal((await decoded(page)).frames, 0);
});

test(
  'a denied microphone and a missing camera each get a sentence',
  async (_, bob, t) => {
    for (const name of ['Voice message', 'Call']) {
      await click(bob, name);
      await says(bob, 'Allow this page to use the microphone');
      await bob.reload();
    }
    await bob.goto('about:blank');
    const browser = await net.bob.browser('--use-fake-device-for-media-stream=device-count=0');
    t.after(() => browser.close());
    const page = await talk(browser, net.bob.node, 'ann');
    const offer = { call: { step: 'offer', sdp: 'v=0', video: true } };
    net.ann.shell(
      `curl -sf --unix-socket ${net.ann.node.root}/node.sock -d '${JSON.stringify(offer)}' x/v1/messages/bob`,
    );
    await click(page, 'Answer with video');
    await page.getByRole('dialog').getByText('No camera was found').waitFor();
    assert.deepEqual(await look(page, 'ringing'), []);
    await click(page, 'Answer');
    await says(page, 'does not understand the other one');
    await click(page, 'Decline');
    await isSilent(page);
    await isOff(page);
    await bob.goBack();
  },
  { permissions: [] },
);

test('between two homes, a call needs the relay of the caller', async (ann, bob, t) => {
  net.isolate(true);
  t.after(() => net.isolate(false));
  await connect(ann, bob);
  for (const page of [ann, bob]) await says(page, 'Your computers cannot reach each other');
  assert.deepEqual(await look(ann, 'no-route'), []);

  await click(ann, 'Settings', 'link');
  await click(ann, 'Add a relay');
  await ann.getByLabel('Its address').fill(HUB);
  await ann.getByLabel('Its secret').fill(SECRET);
  await ann.getByLabel('Always use it').check();
  assert.deepEqual(await look(ann, 'relay'), []);
  await click(ann, 'Save');
  await says(ann, `All calls go through turn:${HUB}.`);
  await ann.goBack();
  await click(ann, 'Call');
  await says(ann, 'Your relay does not answer');

  await net.startRelay();
  await connect(ann, bob);
  for (const page of [ann, bob]) await flows(page);
  assert.equal((await decoded(ann)).isRelayed, true);
  assert.ok(!steps(net.bob.node, 'ann').at(-2).call.sdp.includes(net.ann.address));
  await click(bob, 'Hang up');

  // A relay that refuses the login does not stop a call that has a direct way.
  net.ann.node.file('root/node.conf', JSON.stringify({ relay: { url: HUB, 'secret-file': 'wrong' } }));
  net.ann.node.file('root/wrong', 'south');
  net.isolate(false);
  await connect(ann, bob);
  await flows(bob);
  await click(bob, 'Hang up');
});

// This is the last test, because the others need the contact.
test('removing the contact hangs up', async (ann, bob) => {
  await connect(ann, bob);
  for (const page of [ann, bob]) await flows(page);
  await ann.getByText('Verify contact').click();
  await click(ann, 'Remove the contact');
  await click(ann.getByRole('dialog'), 'Remove the contact');
  await says(bob, 'ann has hung up');
});
