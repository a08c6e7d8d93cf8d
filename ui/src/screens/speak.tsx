// The buttons of a conversation that use the microphone, and the recording until it is sent.
import type { JSX } from 'preact';
import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import type { Contact, FileAt } from '../api-types.ts';
import { Call, present } from '../calls/call.ts';
import { isInWindow, problem } from '../calls/devices.ts';
import { type Draft, LONGEST, type Running, discard, drafts, record, recorded, sendDraft } from '../calls/recording.ts';
import { useWork } from '../parts.tsx';
import { route } from '../route.ts';
import { access } from '../session.ts';
import { words } from '../texts/calls.ts';
import { t } from '../texts.ts';
import { CallTrouble, Clock, InBrowser, Live, minutes, useSessionCheck } from './call-parts.tsx';

type Props = { contact: Contact; folder: FileAt; reload: () => void };

export const Speak = ({ contact: { name: who, box }, folder, reload }: Props): JSX.Element => {
  const { busy, failure, run } = useWork();
  const [running, setRunning] = useState<Running | null>(null);
  const isShown = useRef(true);
  const row = useRef<HTMLDivElement>(null);
  const isCalling = present.value !== null;
  const draft = drafts.value.get(who);
  // A recording stops when its screen goes or is hidden, and has nothing of a call.
  const mustStop = isCalling || access.value !== 'open';
  useEffect(() => (mustStop ? running?.stop() : running?.stop), [running, mustStop]);
  useEffect(
    () => () => {
      isShown.current = false;
    },
    [],
  );
  useEffect(() => {
    if (route.value.rest[1] === 'record') row.current?.querySelector('button')?.focus();
  }, [route.value]);
  const begin = async (video: boolean): Promise<void> => {
    const begun = await record(who, video, () => setRunning(null));
    if (isShown.current) setRunning(begun);
    else begun.stop();
  };
  const dial = async (video: boolean): Promise<void> => {
    if (!box) throw problem('noBox');
    Call.dial(who, video);
  };
  const actions = [
    [words.record.voice, () => begin(false)],
    [words.record.video, () => begin(true)],
    [words.call.start, () => dial(false)],
    [words.call.startVideo, () => dial(true)],
  ] as const;
  if (running) return <Recording running={running} />;
  return (
    <>
      {draft && (
        <Unsent key={draft.name} who={who} draft={draft} send={() => sendDraft(who, draft, folder).then(reload)} />
      )}
      <div class="row" ref={row}>
        {actions.slice(draft ? 2 : 0).map(([label, act]) =>
          isInWindow ? (
            <InBrowser key={label} who={who} label={label} />
          ) : (
            <button key={label} type="button" disabled={busy || isCalling} onClick={() => run(act)}>
              {label}
            </button>
          ),
        )}
      </div>
      <CallTrouble failure={failure} />
    </>
  );
};

/** A part that appears takes the focus, because the button that had it is gone. */
const useFocus = (): { current: HTMLButtonElement | null } => {
  const button = useRef<HTMLButtonElement>(null);
  useEffect(() => {
    button.current?.focus();
    button.current?.scrollIntoView({ block: 'center' });
  }, []);
  return button;
};

const Recording = ({ running: { stream, stop } }: { running: Running }): JSX.Element => {
  useSessionCheck();
  return (
    <section class="banner call" aria-label={words.record.running}>
      <p>
        <b>
          {words.record.running} <Clock />
        </b>
        <small>{words.record.atMost(minutes(LONGEST))}</small>
      </p>
      <div class="row">
        <button ref={useFocus()} type="button" class="danger" onClick={stop}>
          {words.record.stop}
        </button>
      </div>
      <div class="pictures">
        {stream.getVideoTracks().length > 0 && <Live kind="own" stream={() => stream} label={t.mail.you} />}
      </div>
    </section>
  );
};

const Unsent = ({ who, draft, send }: { who: string; draft: Draft; send: () => Promise<void> }): JSX.Element => {
  const { busy, failure, run } = useWork();
  const url = useMemo(() => URL.createObjectURL(draft.content), []);
  useEffect(() => () => URL.revokeObjectURL(url), []);
  const Player = recorded(draft.name) === 'video' ? 'video' : 'audio';
  return (
    <section class="card" aria-label={words.record.unsent}>
      <b>{words.record.unsent}</b>
      <Player class="preview" src={url} controls aria-label={words.record.unsent} />
      <CallTrouble failure={failure} />
      <div class="row">
        <button ref={useFocus()} type="button" class="main" disabled={busy} onClick={() => run(send)}>
          {t.send}
        </button>
        <button type="button" disabled={busy} onClick={() => discard(who)}>
          {words.record.discard}
        </button>
      </div>
    </section>
  );
};
