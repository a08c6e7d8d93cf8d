// Ann and Bob, each with a node and a browser on an own host. A third host joins them by a bridge, and keeps their boxes.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync } from 'node:fs';
import { join } from 'node:path';
import { Node, browserProgram, launch, open, program, until } from './node.mjs';

export const HUB = '10.77.0.1';
export const SECRET = 'north';
const env = { ...process.env, PATH: `${process.env.PATH}:/usr/sbin:/sbin` };

/** Why no hosts can be made here, if that is so. */
export const noHosts = (() => {
  try {
    execFileSync('unshare', ['--net', 'ip', 'link', 'add', 'hub', 'type', 'bridge'], { env, stdio: 'ignore' });
    return null;
  } catch {
    return 'SKIPPED: calls, because network namespaces need root and iproute2';
  }
})();

/** A network namespace. It ends with this process at the latest. */
class Host {
  static async make(ends) {
    const host = new Host();
    host.holder = spawn('unshare', ['--net', 'sh', '-c', 'echo; exec cat'], { stdio: ['pipe', 'pipe', 'inherit'] });
    ends.push(() => host.holder.stdin.end());
    await once(host.holder.stdout, 'data');
    host.enter = `--net=/proc/${host.holder.pid}/ns/net`;
    host.shell('ip link set lo up');
    host.node = new Node();
    ends.push(() => host.node.end());
    return host;
  }

  shell(line) {
    return execFileSync('nsenter', [this.enter, 'sh', '-ec', line], { env, encoding: 'utf8' });
  }

  start(...flags) {
    execFileSync('nsenter', [this.enter, program, 'node', '--quiet', ...flags], { env: this.node.env });
  }

  browser(...flags) {
    const script = this.node.file('browser', `#!/bin/sh\nexec nsenter ${this.enter} "${browserProgram}" "$@"\n`);
    chmodSync(script, 0o755);
    return launch(script, ['--deny-permission-prompts', ...flags]);
  }
}

/** Runs in the page, and lets a test see the devices, connections and notifications of that page. */
const watch = () => {
  const seen = { tracks: [], peers: [], notes: [] };
  globalThis.seen = seen;
  const { mediaDevices } = navigator;
  const capture = mediaDevices?.getUserMedia.bind(mediaDevices);
  if (!capture) return;
  mediaDevices.getUserMedia = async (wanted) => {
    const stream = await capture(wanted);
    seen.tracks.push(...stream.getTracks());
    await seen.prompt;
    return stream;
  };
  for (const [name, all] of Object.entries({ RTCPeerConnection: seen.peers, Notification: seen.notes })) {
    const construct = (kind, given) => all[all.push(new kind(...given)) - 1];
    globalThis[name] = new Proxy(globalThis[name], { construct });
  }
};

/** A page with the conversation with `other`. */
export const talk = async (browser, node, other, options = {}) => {
  const page = await open(browser, null, { permissions: ['microphone', 'camera', 'notifications'], ...options });
  await page.context().addInitScript(watch);
  await page.goto(`${node.link()}/messages/${other}`);
  await page.getByRole('heading', { name: other, level: 1 }).waitFor();
  return page;
};

/** What the newest connection of a page has decoded. */
export const decoded = (page) =>
  page.evaluate(async () => {
    const all = [...((await globalThis.seen.peers.at(-1)?.getStats())?.values() ?? [])];
    const of = (kind) => all.find((stats) => stats.type === 'inbound-rtp' && stats.kind === kind);
    const pair = all.find(({ id }) => all.some((stats) => stats.selectedCandidatePairId === id));
    const ends = all.filter(({ id }) => [pair?.localCandidateId, pair?.remoteCandidateId].includes(id));
    const isRelayed = ends.some(({ candidateType }) => candidateType === 'relay');
    return { frames: of('video')?.framesDecoded ?? 0, sound: of('audio')?.totalAudioEnergy ?? 0, isRelayed };
  });

const startRelay = async (hub, ends) => {
  const flags = [
    '-n --no-cli --no-tls --no-dtls --use-auth-secret --realm=wizefs.invalid --no-stdout-log --simple-log',
    `--static-auth-secret=${SECRET} --listening-ip=${HUB} --relay-ip=${HUB}`,
  ];
  const files = ['log-file', 'pidfile', 'userdb'].map((name) => `--${name}=${join(hub.node.home, name)}`);
  const relay = spawn('nsenter', [hub.enter, 'turnserver', ...flags.join(' ').split(' '), ...files], {
    stdio: 'ignore',
  });
  ends.push(() => relay.kill());
  await until('the relay listens', () => hub.shell('ss -Hlun').includes(':3478'));
};

/** As at home: others see another address than the browser knows, and can only reply. */
const behindRouter = (hub, host, isOn) => {
  const outside = `${host.address}0`;
  hub.shell(`ip route replace ${outside} via ${host.address}`);
  const rules = `table ip router {
    chain leaving { type nat hook postrouting priority 100; oif eth0 meta l4proto udp snat to ${outside}; }
    chain arriving { type filter hook input priority 0; iif eth0 meta l4proto udp ct state new drop; }
  }`;
  host.shell(isOn ? `echo '${rules}' | nft -f -` : 'nft flush ruleset');
};

export const network = async () => {
  const ends = [];
  const end = async () => {
    for (const one of ends.toReversed()) await one();
  };
  try {
    const [hub, ann, bob] = [await Host.make(ends), await Host.make(ends), await Host.make(ends)];
    hub.shell(`ip link add hub type bridge; ip address add ${HUB}/24 dev hub; ip link set hub up`);
    hub.start('--site-listen', `${HUB}:8080`);
    for (const [number, [name, host]] of Object.entries({ ann, bob }).entries()) {
      host.address = `10.77.0.${number + 2}`;
      hub.shell(`ip link add ${name} type veth peer eth0 netns ${host.holder.pid}; ip link set ${name} master hub up`);
      host.shell(`ip address add ${host.address}/24 dev eth0; ip link set eth0 up; ip route add default via ${HUB}`);
      host.start();
      host.node.run('box', 'use', '--insecure', hub.node.json('box', 'add', name).line);
      host.node.run('contact', 'card', '-o', join(hub.node.home, name));
      host.chromium = await host.browser('--use-fake-device-for-media-stream');
      ends.push(() => host.chromium.close());
    }
    ann.node.run('contact', 'add', 'bob', join(hub.node.home, 'bob'));
    bob.node.run('contact', 'add', 'ann', join(hub.node.home, 'ann'));
    const isolate = (isOn) => [ann, bob].forEach((host) => behindRouter(hub, host, isOn));
    return { hub, ann, bob, isolate, startRelay: () => startRelay(hub, ends), end };
  } catch (error) {
    await end();
    throw error;
  }
};
