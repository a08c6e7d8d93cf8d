// After the first folder was chosen: files are counted while they are recorded, and what can be done next.
import type { JSX } from 'preact';
import type { BucketStatus, Buckets, Settings, Status } from '../api-types.ts';
import { ask } from '../api.ts';
import { number, size } from '../format.ts';
import { labelOf } from '../labels.ts';
import { useData, useProgress } from '../live.ts';
import { Mark, Said, Title, Trouble, useWork } from '../parts.tsx';
import { link } from '../route.ts';
import { t } from '../texts.ts';
import { Checkpoint } from './checkpoint.tsx';
import { LeftOut, Stopped } from './recording.tsx';

const text = (bucket: BucketStatus): string => {
  const files = bucket.importing?.progress?.files ?? bucket.files;
  const bytes = bucket.importing?.progress?.bytes ?? bucket.bytes;
  const counted = t.files(files, number(files));
  return bucket.importing ? t.importing(counted, size(bytes)) : t.imported(counted, size(bytes));
};

export const Begun = ({ bucket: name }: { bucket: string }): JSX.Element => {
  const { data, failure, reload } = useData(() => ask<Buckets>('/v1/buckets'), []);
  const { data: status } = useData(() => ask<Status>('/v1/status'), []);
  const bucket = data?.buckets.find((one) => one.origin === name);
  const isDone = !!bucket && !bucket.importing;
  const stopped = data?.not_recording?.find((one) => one.bucket === name && one.reason === 'failed');
  const left = data?.not_imported?.find((one) => one.bucket === name);
  useProgress(!isDone, reload);
  return (
    <>
      <Title>{labelOf(name)}</Title>
      <Trouble failure={failure} again={reload} />
      {bucket && (
        <>
          <Said text={text(bucket)} done={isDone} />
          <p class="big" aria-hidden="true">
            <Mark state={!isDone ? 'busy' : (stopped ?? left) ? 'warn' : 'ok'}>{text(bucket)}</Mark>
          </p>
          {left && <LeftOut left={left} />}
          {stopped && (
            <p>
              <Stopped why={stopped} />
            </p>
          )}
          {bucket.importing?.failure && (
            <p>
              <Mark state="bad">{bucket.importing.failure}</Mark>
            </p>
          )}
          {!isDone && (
            <p>
              <small>{t.mayClose}</small>
            </p>
          )}
        </>
      )}
      <h2>{t.offers}</h2>
      <p>
        <a class="button main" href={link('folders', name)}>
          {t.openFolder(labelOf(name))}
        </a>
      </p>
      {status && <Checkpoint status={status} done={reload} />}
      <LoginOffer />
    </>
  );
};

/** Shown after the first folder was added. */
const LoginOffer = (): JSX.Element | null => {
  const { data, reload } = useData(() => ask<Settings>('/v1/settings'), []);
  const { busy, failure, run } = useWork();
  if (!data || data.login === null) return null;
  const change = (login: boolean): void =>
    run(async () => {
      await ask('/v1/settings', { method: 'PATCH', json: { login } });
      reload();
    });
  return (
    <section class="card" aria-label={t.startAtLogin}>
      <label class="tick">
        <input
          type="checkbox"
          checked={data.login}
          disabled={busy}
          onChange={(event) => change(event.currentTarget.checked)}
        />
        {t.startAtLogin}
      </label>
      <p>
        <small>{t.loginWhy}</small>
      </p>
      <Trouble failure={failure} />
    </section>
  );
};
