// A call on any screen: it rings, goes on above the page, and says why it has ended.
import type { JSX } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import type { RecentCall } from '../api-types.ts';
import { alertOf } from '../calls/alert.ts';
import { Call, type End, decline, lastEnd, present, silence, silenced } from '../calls/call.ts';
import { isInWindow } from '../calls/devices.ts';
import { incoming, recentCalls } from '../calls/recent.ts';
import { safe } from '../format.ts';
import { Mark, useWork } from '../parts.tsx';
import { link, route } from '../route.ts';
import { access } from '../session.ts';
import { words } from '../texts/calls.ts';
import { t } from '../texts.ts';
import { CallTrouble, Clock, InBrowser, Live, useSessionCheck } from './call-parts.tsx';

const conversationOf = (who: string): string => link('messages', encodeURIComponent(who));

export const Calls = (): JSX.Element => {
  const call = present.value;
  const isSettling = (who: string): boolean => call?.who === who && ['starting', 'ringing'].includes(call.phase.value);
  const offer = incoming.value.find(({ id, who }) => !silenced.value.includes(id) && !isSettling(who));
  useEffect(dismissNews, [route.value]);
  // Nothing stays on when the session ends.
  useEffect(() => () => present.value?.hangUp(), [access.value]);
  return (
    <>
      {call && <Going call={call} />}
      {lastEnd.value && !offer && <Ended end={lastEnd.value} />}
      {offer && <Ringing key={offer.id} offer={offer} />}
    </>
  );
};

/** It is a dialog, so that it lies above other dialogs. No button has the focus, because the user may be typing. */
const Ringing = ({ offer }: { offer: RecentCall }): JSX.Element => {
  const box = useRef<HTMLDialogElement>(null);
  const { busy, failure, run } = useWork();
  const title = words.call.isCalling(safe(offer.who));
  const end = lastEnd.value;
  useEffect(() => {
    dismissNews();
    box.current?.showModal();
    box.current?.querySelector('h2')?.focus();
    return alertOf(title, offer.id);
  }, []);
  return (
    <dialog ref={box} class="ringing" onCancel={() => silence(offer.id)} aria-label={title}>
      <h2 tabIndex={-1}>{title}</h2>
      <p>{offer.theirs?.video ? words.call.video : words.call.voice}</p>
      {present.value && <p>{words.call.endsOther(safe(present.value.who))}</p>}
      <CallTrouble failure={failure ?? (end?.who === offer.who && typeof end.why === 'object' ? end.why : null)} />
      <div class="row">
        {isInWindow ? (
          <InBrowser who={offer.who} label={words.call.answerInBrowser} />
        ) : (
          <>
            <button type="button" class="main" disabled={busy} onClick={() => Call.answer(offer, false)}>
              {words.call.answer}
            </button>
            <button type="button" disabled={busy} onClick={() => Call.answer(offer, true)}>
              {words.call.answerVideo}
            </button>
          </>
        )}
        <button type="button" class="danger" disabled={busy} onClick={() => run(() => decline(offer))}>
          {words.call.decline}
        </button>
      </div>
    </dialog>
  );
};

const Progress = ({ call }: { call: Call }): JSX.Element => {
  const phase = call.phase.value;
  const known = recentCalls.value.find(({ id }) => id === call.id.value);
  if (phase === 'connected')
    return (
      <Mark state="ok">
        <a href={`${conversationOf(call.who)}/code`}>{words.call.encrypted(safe(call.who))}</a>
      </Mark>
    );
  if (phase === 'ringing' && known?.problem) return <Mark state="warn">{words.call.waits(safe(known.problem))}</Mark>;
  const hasArrived = phase === 'ringing' && known?.delivery === 'received';
  return <Mark state="busy">{words.phases[hasArrived ? 'arrived' : phase]}</Mark>;
};

const Going = ({ call }: { call: Call }): JSX.Element => {
  const { busy, failure, run } = useWork();
  const { who, connection } = call;
  const camera = call.camera.value;
  const isMuted = call.isMuted.value;
  const isThere = connection && ['connected', 'interrupted'].includes(call.phase.value);
  const isStarting = call.phase.value === 'starting';
  const title = words.call.with(safe(who));
  useSessionCheck();
  useEffect(() => {
    const warn = (event: Event): void => event.preventDefault();
    addEventListener('beforeunload', warn);
    return () => removeEventListener('beforeunload', warn);
  }, []);
  return (
    <section class="banner call" aria-label={title}>
      <p>
        <b>
          {title} {isThere && <Clock />}
        </b>
        <span role="status">
          <Progress call={call} />
        </span>
      </p>
      <div class="row">
        <button type="button" aria-pressed={isMuted} disabled={isStarting} onClick={() => call.setMuted(!isMuted)}>
          {words.call.mute}
        </button>
        <button
          type="button"
          aria-pressed={camera !== null}
          disabled={busy || isStarting}
          onClick={() => run(() => call.setCamera(!camera))}
        >
          {words.call.camera}
        </button>
        <button type="button" class="danger" onClick={() => call.hangUp()}>
          {words.call.hangUp}
        </button>
      </div>
      <CallTrouble failure={failure} />
      <div class="pictures">
        {isThere && <Live key="sound" kind="audio" stream={() => connection.received('audio')} label={safe(who)} />}
        {isThere && call.seesThem.value && (
          <Live key="theirs" kind="video" stream={() => connection.received('video')} label={safe(who)} />
        )}
        {camera && <Live key={camera.id} kind="own" stream={() => camera} label={t.mail.you} />}
      </div>
    </section>
  );
};

const dismiss = (): void => {
  lastEnd.value = null;
};

/** A failure stays, because its sentence may lead to another screen. */
const dismissNews = (): void => {
  if (lastEnd.value?.why === 'hungUp') dismiss();
};

const Ended = ({ end: { who, why } }: { end: End }): JSX.Element => (
  <section class="banner call" aria-label={words.call.with(safe(who))}>
    {typeof why === 'string' ? (
      <p role="status">
        <b>{words.ends[why](safe(who))}</b>
      </p>
    ) : (
      <CallTrouble failure={why} />
    )}
    <div class="row">
      {(why === 'noAnswer' || why === 'declined') && (
        <a class="button" href={`${conversationOf(who)}/record`} onClick={dismiss}>
          {words.call.leaveRecording}
        </a>
      )}
      <button type="button" onClick={dismiss}>
        {t.close}
      </button>
    </div>
  </section>
);
