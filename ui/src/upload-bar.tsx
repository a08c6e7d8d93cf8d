// How far an upload is, and the one question that it may have.
import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { number, safe, size } from './format.ts';
import { Said, Trouble } from './parts.tsx';
import { t } from './texts.ts';
import { cancel, reply, retry, uploading } from './upload.ts';
import { Conflict } from './conflict.tsx';
import { announce } from './heard.ts';

/** How long the end of an upload is shown, in milliseconds. A failure stays until it is closed. */
const NOTICE_TIME = 10_000;

/** It scrolls, so the keyboard must reach it. */
const Names = ({ names }: { names: string[] }): JSX.Element => (
  <ul class="names" tabIndex={0}>
    {[...new Set(names)].map((name) => (
      <li key={name}>{safe(name)}</li>
    ))}
  </ul>
);

/** A dialog would take the keys of somebody who is typing, so it then waits behind a button. */
const UnlessTyping = ({ children }: { children: ComponentChildren }): ComponentChildren => {
  const [waits, setWaits] = useState(
    () => !!document.activeElement?.matches('textarea, input:not([type=file]):read-write'),
  );
  if (!waits) return children;
  return (
    <button type="button" class="main" onClick={() => setWaits(false)}>
      {t.nameTaken}
    </button>
  );
};

export const UploadBar = (): JSX.Element | null => {
  const now = uploading.value;
  useEffect(() => {
    if (!now || now.done < now.files) return undefined;
    announce(now.warnings);
    if (now.failures.length > 0) return undefined;
    const timer = setTimeout(() => {
      if (uploading.value === now) uploading.value = null;
    }, NOTICE_TIME);
    return () => clearTimeout(timer);
  }, [now]);
  if (!now) return null;
  const isDone = now.done === now.files;
  const stored = now.done - now.skipped - now.failures.length;
  const text = isDone
    ? t.uploaded(t.files(stored, number(stored)), now.skipped, now.failures.length)
    : t.uploadingNow(number(now.done), number(now.files), size(now.sent), size(now.bytes));
  return (
    <section class="upload" aria-label={t.upload}>
      <Said text={text} done={isDone} />
      <p aria-hidden="true">{text}</p>
      {!isDone && <progress max={Math.max(now.bytes, 1)} value={now.sent} aria-label={t.upload} />}
      {[...new Set(now.failures.map(({ failure }) => failure.kind))].map((kind) => {
        const alike = now.failures.filter(({ failure }) => failure.kind === kind);
        return (
          <div key={kind} class="failed">
            <Trouble failure={alike[0]?.failure ?? null} />
            <Names names={alike.map(({ job }) => job.path)} />
          </div>
        );
      })}
      {isDone && now.failures.length > 0 && (
        <button type="button" class="main" onClick={retry}>
          {t.tryAgain}
        </button>
      )}
      <button type="button" class="plain" onClick={cancel}>
        {isDone ? t.close : t.cancel}
      </button>
      {now.asked && (
        <UnlessTyping key={now.asked}>
          <Conflict
            bucket={now.asked.batch.bucket}
            name={safe(now.asked.path)}
            hasMore={now.asked.batch.count > 1}
            mayReplace
            reply={reply}
          />
        </UnlessTyping>
      )}
    </section>
  );
};
