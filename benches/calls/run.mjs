// How soon a call rings and has a picture: WIZEFS=PROGRAM node benches/calls/run.mjs [ROUNDS], as root, after `npm ci` in ui/.
//
// The peer is the same two browsers without letters: this script hands over offer and answer.
import { execFile } from "node:child_process";
import { setTimeout as pause } from "node:timers/promises";
import { promisify } from "node:util";
import { decoded, network, talk } from "../../ui/test/network.mjs";
import { program } from "../../ui/test/node.mjs";

const rounds = Number(process.argv[2] ?? 10);
const button = (page, name) => page.getByRole("button", { name, exact: true });

/** The seconds from `begin` until `isDone`. */
const time = async (begin, isDone) => {
  const began = performance.now();
  await begin();
  while (!(await isDone())) await pause(20);
  return (performance.now() - began) / 1000;
};

const bothSee = async (pages) =>
  (await Promise.all(pages.map(decoded))).every(({ frames }) => frames > 0);

const withLetters = async (ann, bob) => {
  const press = (page, name) => () => button(page, name).dispatchEvent("click");
  await button(ann, "Video call").hover();
  const rings = await time(press(ann, "Video call"), () =>
    bob.getByRole("dialog").isVisible(),
  );
  const picture = await time(press(bob, "Answer with video"), () =>
    bothSee([ann, bob]),
  );
  await press(ann, "Hang up")();
  await button(bob, "Close").click();
  return { rings, picture };
};

/** Runs in a page. Makes an offer, or the answer to one. */
const describe = async (offer) => {
  const stream = await navigator.mediaDevices.getUserMedia({
    audio: true,
    video: true,
  });
  const peer = new RTCPeerConnection({ bundlePolicy: "max-bundle" });
  if (offer) await peer.setRemoteDescription(offer);
  for (const track of stream.getTracks()) peer.addTrack(track, stream);
  const gathered = new Promise((resolve) =>
    peer.addEventListener("icecandidate", (e) => e.candidate || resolve()),
  );
  await peer.setLocalDescription();
  await gathered;
  return peer.localDescription.toJSON();
};

const withoutLetters = async (ann, bob) => {
  let offer;
  const call = async () => {
    offer = await ann.evaluate(describe, null);
  };
  const answer = async () =>
    ann.evaluate(
      (sdp) => globalThis.seen.peers.at(-1).setRemoteDescription(sdp),
      await bob.evaluate(describe, offer),
    );
  const times = {
    rings: await time(call, () => true),
    picture: await time(answer, () => bothSee([ann, bob])),
  };
  for (const page of [ann, bob]) {
    await page.evaluate(() =>
      globalThis.seen.tracks.forEach((track) => track.stop()),
    );
    await page.evaluate(() => globalThis.seen.peers.at(-1).close());
  }
  return times;
};

const measure = async (name, once) => {
  const all = [];
  for (let round = 0; round < rounds; round += 1) {
    await pause(2000);
    all.push(await once());
  }
  const cells = ["rings", "picture"].map((what) => {
    const sorted = all.map((times) => times[what]).toSorted((a, b) => a - b);
    return `${sorted[rounds >> 1].toFixed(2)} (${sorted.at(-1).toFixed(2)})`;
  });
  process.stdout.write(`| ${name} | ${cells.join(" | ")} |\n`);
};

const net = await network();
try {
  const ann = await talk(net.ann.chromium, net.ann.node, "bob");
  const bob = await talk(net.bob.chromium, net.bob.node, "ann");
  process.stdout.write(
    "| seconds: median (slowest) | until it rings | from Answer to both pictures |\n|---|--:|--:|\n",
  );
  await measure("without letters", () => withoutLetters(ann, bob));
  await measure("idle", () => withLetters(ann, bob));

  const { node } = net.ann;
  node.run("create", "docs");
  net.ann.shell(`head -c 300M /dev/urandom > ${node.home}/large`);
  node.run("put", "large", "docs");
  const send = () =>
    promisify(execFile)(program, ["chat", "bob", "--with", "docs/large"], {
      env: node.env,
    });
  const newestFile = () =>
    node.json("chat", "bob").messages.findLast(({ files }) => files.length > 0);
  let delay = 0;
  await measure("while 300 MiB are sent at full speed", async () => {
    const sent = send();
    // The call meets the file at each stage: sealing, posting, fetching.
    await pause((delay += 500) % 4000);
    const times = await withLetters(ann, bob);
    await sent;
    while (newestFile().state !== "received") await pause(500);
    return times;
  });
  net.ann.shell(
    "tc qdisc add dev eth0 root tbf rate 20mbit burst 32k latency 50ms",
  );
  await send();
  await measure("while a file fills a line of 20 Mbit/s", () =>
    withLetters(ann, bob),
  );
} finally {
  await net.end();
}
