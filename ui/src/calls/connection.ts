// The connection between two browsers. It accepts only the key whose fingerprint is in the signed description of the other side.
import type { Call, Relay } from '../api-types.ts';
import { type Problem, problem } from './devices.ts';

/** All candidates go into one letter. These are the longest waits for them, and after the first one of a relay, in milliseconds. */
const GATHERING = 3000;
const AFTER_RELAY = 150;
/** The longest time without a connection, in milliseconds. */
const TIMEOUT = 15_000;

export type Listener = {
  /** Sound and picture flow, or have stopped for now. */
  connected: (isConnected: boolean) => void;
  camera: (isOn: boolean) => void;
  /** Without a problem, the other side has hung up. */
  ended: (problem: Problem | null) => void;
};

/**
 * A relay passes on only what comes from the addresses in the answer. So a browser behind a router asks the caller's relay for its
 * public address, which needs no login.
 */
const stunOf = (offer: Call | null): RTCIceServer[] => {
  const [, secure, host, port = ''] =
    /^turn(s?):([\w.-]+|\[[\da-f:.]+\])(:\d+)?(\?.*)?$/.exec(offer?.relay ?? '') ?? [];
  return host ? [{ urls: `stun:${host}${secure ? '' : port}` }] : [];
};

const configuration = (relay: Relay | null, offer: Call | null): RTCConfiguration => {
  const { url: urls = '', username, credential, always } = relay ?? {};
  return {
    bundlePolicy: 'max-bundle',
    iceServers: username && credential ? [{ urls, username, credential }] : stunOf(offer),
    iceTransportPolicy: always ? 'relay' : 'all',
  };
};

export class Connection {
  readonly #peer: RTCPeerConnection;
  /** It carries the state of the camera, and closes when the other side hangs up. */
  readonly #channel: RTCDataChannel;
  readonly #relay: Relay | null;
  readonly #listener: Listener;
  #hasRelay = false;
  #hasRoute = false;
  #wasConnected = false;
  #timer: ReturnType<typeof setTimeout> | undefined;

  /** `offer` is that of the other side, if it has called. */
  constructor(relay: Relay | null, offer: Call | null, listener: Listener) {
    if (!('RTCPeerConnection' in globalThis)) throw problem('oldBrowser');
    if (relay?.always && relay.problem) throw problem('deadRelay', relay.problem);
    this.#relay = relay;
    this.#listener = listener;
    this.#peer = new RTCPeerConnection(configuration(relay, offer));
    this.#channel = this.#peer.createDataChannel('call', { negotiated: true, id: 0 });
    this.#channel.addEventListener('open', () => this.#tellCamera());
    this.#channel.addEventListener('message', ({ data }) => listener.camera(data === 'camera'));
    this.#channel.addEventListener('close', () => this.#wasConnected && this.#closed());
    this.#peer.addEventListener('iceconnectionstatechange', () => {
      this.#hasRoute ||= this.#peer.iceConnectionState === 'connected';
    });
    this.#peer.addEventListener('connectionstatechange', () => this.#changed());
  }

  /** The other side's sound or picture. */
  received(kind: 'audio' | 'video'): MediaStream {
    const track = this.#transceiver(kind)?.receiver.track;
    return new MediaStream(track ? [track] : []);
  }

  /** It always has a place for a picture, so that the camera needs no further letter. */
  async offer(own: MediaStream): Promise<Pick<Call, 'sdp' | 'relay'>> {
    for (const kind of ['audio', 'video']) this.#peer.addTransceiver(kind);
    const sdp = await this.#describe(own);
    return { sdp, relay: this.#hasRelay ? (this.#relay?.url ?? null) : null };
  }

  async answer(sdp: string, own: MediaStream): Promise<string> {
    await this.#take({ type: 'offer', sdp });
    for (const transceiver of this.#peer.getTransceivers()) transceiver.direction = 'sendrecv';
    return this.#describe(own);
  }

  async accept(sdp: string): Promise<void> {
    await this.#take({ type: 'answer', sdp });
    this.expect();
  }

  /** From now on, the other side should be there. */
  expect(): void {
    clearTimeout(this.#timer);
    if (this.#peer.connectionState !== 'connected') this.#timer = setTimeout(() => this.#fail(), TIMEOUT);
  }

  async setCamera(track: MediaStreamTrack | null): Promise<void> {
    await this.#transceiver('video')?.sender.replaceTrack(track);
    this.#tellCamera();
  }

  close(): void {
    clearTimeout(this.#timer);
    this.#peer.close();
  }

  #transceiver(kind: string): RTCRtpTransceiver | undefined {
    return this.#peer.getTransceivers().find(({ receiver }) => receiver.track.kind === kind);
  }

  #tellCamera(): void {
    if (this.#channel.readyState === 'open')
      this.#channel.send(this.#transceiver('video')?.sender.track ? 'camera' : '');
  }

  #take(description: RTCSessionDescriptionInit): Promise<void> {
    return this.#peer.setRemoteDescription(description).catch((error: unknown) => {
      throw problem('malformed', String(error));
    });
  }

  async #describe(own: MediaStream): Promise<string> {
    await Promise.all(own.getTracks().map((track) => this.#transceiver(track.kind)?.sender.replaceTrack(track)));
    const gathered = new Promise((resolve) => {
      setTimeout(resolve, GATHERING);
      this.#peer.addEventListener('icecandidate', ({ candidate }) => {
        this.#hasRelay ||= candidate?.type === 'relay';
        const isEnough = this.#relay ? this.#hasRelay : candidate?.type === 'srflx';
        if (!candidate || isEnough) setTimeout(resolve, candidate ? AFTER_RELAY : 0);
      });
    });
    await this.#peer.setLocalDescription();
    await gathered;
    if (this.#relay?.always && !this.#hasRelay) throw problem('deadRelay');
    return this.#peer.localDescription?.sdp ?? '';
  }

  #changed(): void {
    const state = this.#peer.connectionState;
    if (state === 'failed') return this.#fail();
    this.#wasConnected ||= state === 'connected';
    if (this.#wasConnected) this.expect();
    return this.#listener.connected(state === 'connected');
  }

  #closed(): void {
    this.#listener.ended(['disconnected', 'failed'].includes(this.#peer.iceConnectionState) ? 'lost' : null);
  }

  #fail(): void {
    // With a route, only the keys can have failed.
    const isRefused = this.#hasRoute && this.#peer.connectionState === 'failed';
    const withRelay = this.#peer.localDescription?.type === 'offer' ? 'relayRefuses' : 'callBack';
    const noRoute = this.#relay ? (this.#hasRelay ? withRelay : 'deadRelay') : 'noRoute';
    this.#listener.ended(this.#wasConnected ? 'lost' : isRefused ? 'wrongKey' : noRoute);
  }
}
