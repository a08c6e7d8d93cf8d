// How far an upload is, and the one question that it may have.
import type { JSX } from 'preact';
import { useEffect } from 'preact/hooks';
import { number, safe, size } from './format.ts';
import { Dialog, Said, Trouble } from './parts.tsx';
import { t } from './texts.ts';
import { cancel, reply, uploading } from './upload.ts';

/** How long the end of an upload is shown, in milliseconds. A failure stays until it is closed. */
const NOTICE_TIME = 10_000;

export const UploadBar = (): JSX.Element | null => {
  const now = uploading.value;
  useEffect(() => {
    if (!now || now.done < now.files || now.failures.length > 0) return undefined;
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
      {now.failures.slice(0, 5).map(({ path, failure }) => (
        <div key={path} class="failed">
          <b>{safe(path)}</b>
          <Trouble failure={failure} />
        </div>
      ))}
      <button type="button" class="plain" onClick={cancel}>
        {isDone ? t.close : t.cancel}
      </button>
      {now.asked !== null && (
        <Dialog title={t.nameTaken} close={() => reply('skip')}>
          <p>{t.nameTakenText(safe(now.asked))}</p>
          <div class="row">
            <button type="button" class="main" onClick={() => reply('replace')}>
              {t.replaceAll}
            </button>
            <button type="button" onClick={() => reply('both')}>
              {t.keepBoth}
            </button>
            <button type="button" onClick={() => reply('skip')}>
              {t.skipAll}
            </button>
          </div>
        </Dialog>
      )}
    </section>
  );
};
