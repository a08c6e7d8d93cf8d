// What calls and recordings both show.
import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { type Failure, ask } from '../api.ts';
import type { Problem } from '../calls/devices.ts';
import { Mark, Trouble } from '../parts.tsx';
import { link } from '../route.ts';
import { notice } from '../session.ts';
import { words } from '../texts/calls.ts';

export const CallTrouble = ({ failure }: { failure: Failure | null }): JSX.Element => {
  const text: string | undefined = words.problems[failure?.kind as Problem];
  if (!text || failure?.message) return <Trouble failure={failure} text={text} isOpen={!text} />;
  return (
    <div class="trouble" role="alert">
      <p>
        <Mark state="bad">{text}</Mark>
      </p>
    </div>
  );
};

/** While devices are on, the page asks this often whether its session has ended, in milliseconds. */
const SESSION_CHECK = 2000;

export const useSessionCheck = (): void =>
  useEffect(() => {
    const timer = setInterval(() => ask('/v1/trace').catch(notice), SESSION_CHECK);
    return () => clearInterval(timer);
  }, []);

export const minutes = (seconds: number): string =>
  `${Math.floor(seconds / 60)}:${String(Math.floor(seconds % 60)).padStart(2, '0')}`;

/** The time since it appeared. */
export const Clock = (): JSX.Element => {
  const [seconds, setSeconds] = useState(0);
  useEffect(() => {
    const began = performance.now();
    const timer = setInterval(() => setSeconds((performance.now() - began) / 1000), 250);
    return () => clearInterval(timer);
  }, []);
  return <span role="timer">{minutes(seconds)}</span>;
};

type LiveProps = { kind: 'audio' | 'video' | 'own'; stream: () => MediaStream; label: string };

/** Sound has its own element, because a video element stays silent until a picture comes. */
export const Live = ({ kind, stream, label }: LiveProps): JSX.Element => {
  const player = useRef<HTMLVideoElement & HTMLAudioElement>(null);
  useEffect(() => {
    if (player.current) player.current.srcObject = stream();
  }, []);
  if (kind === 'audio') return <audio ref={player} autoPlay aria-label={label} />;
  return <video ref={player} class={kind} autoPlay playsInline muted aria-label={label} />;
};

/** The window of wizefs opens such a link in the browser, with a new ticket. */
export const InBrowser = ({ who, label }: { who: string; label: string }): JSX.Element => (
  <a class="button" href={`/ui/${link('messages', encodeURIComponent(who))}`} target="_blank" rel="noreferrer">
    {label}
  </a>
);
