// One call, from the first click to its end. Letters carry offer and answer, and the node says what became of them.
import { signal } from '@preact/signals';
import type { Boxes, Messages, RecentCall, Settings, Call as Step } from '../api-types.ts';
import { Failure, ask } from '../api.ts';
import { listenHidden } from '../live.ts';
import { notice } from '../session.ts';
import { Connection } from './connection.ts';
import { capture, problem, release } from './devices.ts';
import { hasCalled, incoming, recentCalls } from './recent.ts';

/** How long the caller waits for an answer, in milliseconds. */
const RINGING = 60_000;

export type Phase = 'starting' | 'ringing' | 'connecting' | 'connected' | 'interrupted';
/** How a call has ended, unless this page has hung up. */
export type End = { who: string; why: 'hungUp' | 'declined' | 'noAnswer' | Failure };

export const present = signal<Call | null>(null);
export const lastEnd = signal<End | null>(null);
/** Offers that ring no more in this page. */
export const silenced = signal<string[]>([]);

export const silence = (id: string): void => {
  if (!silenced.value.includes(id)) silenced.value = [...silenced.value, id];
};

const send = async (who: string, call: Step, re?: string): Promise<string> => {
  // An end must also leave when the page closes.
  const options = { method: 'POST', json: { call, re }, keepalive: call.step === 'end' };
  return (await ask<Messages>(`/v1/messages/${encodeURIComponent(who)}`, options)).messages[0]?.id ?? '';
};

export const decline = async ({ who, id }: RecentCall): Promise<void> => {
  await send(who, { step: 'end' }, id);
  silence(id);
};

export class Call {
  readonly who: string;
  readonly phase = signal<Phase>('starting');
  /** The id of the offer, when the other side can know of this call. */
  readonly id = signal('');
  readonly isMuted = signal(false);
  readonly camera = signal<MediaStream | null>(null);
  readonly seesThem = signal(false);
  connection: Connection | null = null;
  #microphone: MediaStream | null = null;
  #isOver = false;
  /** What is undone at the end. */
  readonly #undo: (() => void)[] = [];

  private constructor(who: string) {
    present.value?.hangUp();
    this.who = who;
    lastEnd.value = null;
    present.value = this;
    hasCalled.value = true;
    this.#undo.push(
      listenHidden(),
      recentCalls.subscribe(() => this.#follow()),
    );
  }

  static dial(who: string, video: boolean): void {
    const call = new Call(who);
    call.#run(async () => {
      if ((await ask<Boxes>('/v1/boxes')).used.length === 0) throw problem('noOwnBox');
      const [connection, own] = await call.#open(video, null);
      await call.#tell({ step: 'offer', video, ...(await connection.offer(own)) }, 'ringing');
      setTimeout(() => call.phase.value === 'ringing' && call.hangUp('noAnswer'), RINGING);
    });
  }

  static answer({ who, id, theirs }: RecentCall, video: boolean): void {
    const call = new Call(who);
    call.seesThem.value = theirs?.video ?? false;
    call.#run(async () => {
      const [connection, own] = await call.#open(video, theirs ?? null);
      const sdp = await connection.answer(theirs?.sdp ?? '', own);
      await call.#tell({ step: 'answer', video, sdp }, 'connecting', id).catch((error: unknown) => {
        throw error instanceof Failure && error.kind === 'refused' ? problem('over', error.message) : error;
      });
      connection.expect();
    });
  }

  /** Without a connection, only a letter can tell the other side. */
  hangUp(why?: End['why']): void {
    if (!this.#isOver && this.id.value && this.phase.value !== 'connected') this.#cancel(this.id.value);
    this.#end(why);
  }

  setMuted(isMuted: boolean): void {
    this.isMuted.value = isMuted;
    for (const track of this.#microphone?.getTracks() ?? []) track.enabled = !isMuted;
  }

  async setCamera(isOn: boolean): Promise<void> {
    const stream = isOn ? await this.#capture(false, true) : null;
    release(this.camera.value);
    this.camera.value = stream;
    await this.connection?.setCamera(stream?.getVideoTracks()[0] ?? null);
  }

  #run(work: () => Promise<void>): void {
    work().catch((error: unknown) => this.hangUp(notice(error)));
  }

  #goOn(): void {
    if (this.#isOver) throw new Failure('cancelled', 'cancelled');
  }

  /** The browser may ask its user for longer than the call lasts. */
  async #capture(audio: boolean, video: boolean): Promise<MediaStream> {
    this.#goOn();
    const stream = await capture({ audio, video });
    if (this.#isOver) release(stream);
    this.#goOn();
    this.#undo.push(() => release(stream));
    return stream;
  }

  /** The devices come first, because a browser offers usable addresses only to a page that may use them. */
  async #open(video: boolean, offer: Step | null): Promise<[Connection, MediaStream]> {
    const own = await this.#capture(true, video);
    this.#microphone = new MediaStream(own.getAudioTracks());
    this.camera.value = video ? new MediaStream(own.getVideoTracks()) : null;
    const { relay = null } = await ask<Settings>('/v1/settings');
    this.#goOn();
    this.connection = new Connection(relay, offer, {
      connected: (isConnected) => {
        if (isConnected || this.phase.value === 'connected')
          this.phase.value = isConnected ? 'connected' : 'interrupted';
      },
      camera: (isOn) => {
        this.seesThem.value = isOn;
      },
      // The other side finds out by itself, and says why.
      ended: (why) => this.#end(why ? problem(why) : 'hungUp'),
    });
    return [this.connection, own];
  }

  async #tell(step: Step, next: Phase, offer?: string): Promise<void> {
    this.#goOn();
    const sent = await send(this.who, step, offer);
    if (offer) silence(offer);
    if (this.#isOver) this.#cancel(offer ?? sent);
    this.#goOn();
    this.id.value = offer ?? sent;
    if (this.phase.value === 'starting') this.phase.value = next;
    this.#follow();
  }

  #cancel(id: string): void {
    // The node refuses this if the call is over anyway.
    send(this.who, { step: 'end' }, id).catch(notice);
  }

  #follow(): void {
    const known = recentCalls.value.find(({ id }) => id === this.id.value);
    if (!known || this.#isOver) return;
    const { state, theirs, mine, delivery } = known;
    if (state === 'declined') this.#end('declined');
    else if (state === 'ended' || state === 'missed') this.#end(mine && state === 'missed' ? 'noAnswer' : 'hungUp');
    else if (delivery === 'failed') this.#end(problem('notDelivered', known.problem ?? ''));
    else if (this.phase.value === 'ringing' && theirs) {
      this.phase.value = 'connecting';
      this.seesThem.value = theirs.video ?? false;
      this.#run(async () => this.connection?.accept(theirs.sdp ?? ''));
    } else if (this.phase.value === 'ringing') {
      // Both have called at once. The smaller id wins.
      const other = incoming.value.find(({ who }) => who === this.who);
      if (other) silence(other.id);
      if (other && other.id < known.id) Call.answer(other, this.camera.value !== null);
    }
  }

  #end(why?: End['why']): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.connection?.close();
    for (const undo of this.#undo) undo();
    present.value = null;
    lastEnd.value = why ? { who: this.who, why } : null;
  }
}

addEventListener('pagehide', () => present.value?.hangUp());
