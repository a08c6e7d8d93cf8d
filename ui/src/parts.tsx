// Small parts that every screen uses.
import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { type Failure, Silence, goneSince } from './api.ts';
import { ago, exact, local, safeText } from './format.ts';
import { now } from './live.ts';
import { notice } from './session.ts';
import { language, t } from './texts.ts';
import { unread } from './unread.ts';
import { report } from './unshown.ts';
import { Icon } from './icons.tsx';

/** `now` only ticks now and then, so a new time can be later than it. */
const sinceNow = (time: string): string => ago(time, Math.max(now.value, Date.now()));

export const Time = ({ of }: { of: string }): JSX.Element => (
  <time dateTime={of} title={exact(of)}>
    {sinceNow(of)}
  </time>
);

/** A time that somebody may have to name to others: as it is on the clock, and how long ago that was. */
export const Moment = ({ of }: { of: string }): JSX.Element => (
  <time dateTime={of} title={exact(of)}>
    {local(of)} <small>({sinceNow(of)})</small>
  </time>
);

export type State = 'ok' | 'bad' | 'warn' | 'none' | 'busy';
const MARKS: Record<State, string> = { ok: '✓', bad: '✗', warn: '!', none: '–', busy: '…' };

/** A state is a word with a mark, never a colour alone. */
export const Mark = ({ state, children }: { state: State; children: ComponentChildren }): JSX.Element => (
  <span class={`mark ${state}`}>
    <span aria-hidden="true">{MARKS[state]}</span> {children}
  </span>
);

/** The title of a screen. It gets the focus, so that screen readers begin there. It is also the title of the window. */
export const Title = ({ children }: { children: ComponentChildren }): JSX.Element => {
  const title = useRef<HTMLHeadingElement>(null);
  useEffect(() => title.current?.focus({ preventScroll: true }), []);
  const isGone = goneSince.value !== null;
  const count = unread.value > 0 ? `(${unread.value}) ` : '';
  useEffect(() => {
    document.title = isGone ? t.nodeGone : `${count}${title.current?.textContent} - wizefs`;
  });
  return (
    <h1 ref={title} tabIndex={-1}>
      {children}
    </h1>
  );
};

/** What the node has said, which is English. In another language, it is a detail below the translated text. */
export const NodeText = ({ children }: { children: ComponentChildren }): JSX.Element =>
  language === 'en' ? (
    <div>{children}</div>
  ) : (
    <details>
      <summary>{t.details}</summary>
      <div lang="en">{children}</div>
    </details>
  );

/** A failure in words, with what the node said below. `text` takes the place of the usual sentence for its kind. */
export const Trouble = ({
  failure,
  text,
  again,
  isOpen,
}: {
  failure: Failure | null;
  text?: string | undefined;
  again?: () => void;
  isOpen?: boolean;
}): JSX.Element | null => {
  if (!failure || failure.kind === 'cancelled') return null;
  const kind = failure instanceof Silence ? 'silent' : failure.kind;
  const known = text ?? t.kinds[kind as keyof typeof t.kinds] ?? t.kinds.failed;
  return (
    <div class="trouble" role="alert">
      <p>
        <Mark state="bad">{known}</Mark>
      </p>
      <details open={isOpen && language === 'en'}>
        <summary>{t.details}</summary>
        <p class="copy" lang="en">
          {safeText(failure.message)} <code>{failure.kind}</code>
        </p>
        {failure.hint && (
          <p class="copy" lang="en">
            {safeText(failure.hint)}
          </p>
        )}
      </details>
      {again && (
        <button type="button" onClick={again}>
          {t.tryAgain}
        </button>
      )}
    </div>
  );
};

/** Something that a button starts: while it runs, the button waits, and a failure is kept until the next time. */
export const useWork = (): { busy: boolean; failure: Failure | null; run: (work: () => Promise<unknown>) => void } => {
  const [busy, setBusy] = useState(false);
  const [failure, setFailure] = useState<Failure | null>(null);
  const isClosed = useRef(false);
  useEffect(
    () => () => {
      isClosed.current = true;
    },
    [],
  );

  const run = (work: () => Promise<unknown>): void => {
    setBusy(true);
    setFailure(null);
    work()
      .catch((error: unknown) => (isClosed.current ? report : setFailure)(notice(error)))
      .finally(() => setBusy(false));
  };
  return { busy, failure, run };
};

type DialogProps = { title: string; close: () => void; children: ComponentChildren };

/** A question. The browser keeps the focus inside, closes it with Escape, and gives the focus back. */
export const Dialog = ({ title, close, children }: DialogProps): JSX.Element => {
  const box = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => {
    const { current } = box;
    if (current?.isConnected) current.showModal();
    current?.querySelector<HTMLElement>('input, select, textarea')?.focus();
    return () => current?.close();
  }, []);
  return (
    <dialog ref={box} onCancel={close} aria-label={title}>
      <header>
        <h2>{title}</h2>
        <button type="button" class="plain" onClick={close}>
          {t.close}
        </button>
      </header>
      {children}
    </dialog>
  );
};

/** What screen readers hear of something that goes on: at most every five seconds, and its end. */
export const Said = ({ text, done }: { text: string; done: boolean }): JSX.Element => {
  const [said, say] = useState(text);
  const latest = useRef(text);
  latest.current = text;
  useEffect(() => {
    say(text);
    if (done) return undefined;
    const timer = setInterval(() => say(latest.current), 5000);
    return () => clearInterval(timer);
  }, [done, done && text]);
  return (
    <p class="unseen" role="status">
      {said}
    </p>
  );
};

export const CopyButton = ({ text, label }: { text: string; label: string }): JSX.Element => {
  const [result, setResult] = useState<string | null>(null);
  const copy = async (): Promise<void> => {
    try {
      await navigator.clipboard.writeText(text);
      setResult(t.copied);
    } catch {
      // Browsers have no clipboard for a page that came over plain HTTP.
      setResult(t.notCopied);
    }
  };
  return (
    <button type="button" onClick={copy}>
      {result ?? label}
    </button>
  );
};

/** A command for those who like to type. */
export const Command = ({ text }: { text: string }): JSX.Element => (
  <p class="command">
    <code>{safeText(text)}</code> <CopyButton text={text} label={t.copy} />
  </p>
);

type MoreProps = { label: string; isSmall?: boolean; children: ComponentChildren };

/** A menu of less frequent actions. Escape and a click elsewhere close it. */
export const More = ({ label, isSmall, children }: MoreProps): JSX.Element => {
  const box = useRef<HTMLDetailsElement>(null);
  const close = (): void => {
    if (box.current) box.current.open = false;
  };
  const leave = (event: FocusEvent): void => {
    if (!box.current?.contains(event.relatedTarget as Node | null)) close();
  };
  const key = (event: KeyboardEvent): void => {
    if (event.key !== 'Escape' || !box.current?.open) return;
    event.stopPropagation();
    close();
    box.current.querySelector('summary')?.focus();
  };
  return (
    // The element is a button and its list by itself; the handlers only close it.
    <details class="more" ref={box} onFocusOut={leave} onKeyDown={key}>
      <summary aria-label={label}>{isSmall ? <Icon name="more" /> : t.more}</summary>
      <div onClick={close}>{children}</div>
    </details>
  );
};
