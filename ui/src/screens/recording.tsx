// Whether a folder is recording, why it is not, and what its import has left out.
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { NotImported, NotRecording, Settings, Status } from '../api-types.ts';
import { ask, post } from '../api.ts';
import { number, safe } from '../format.ts';
import { useData } from '../live.ts';
import { Mark, Trouble, useWork } from '../parts.tsx';
import { t } from '../texts.ts';

/** Connect a folder, now and whenever wizefs starts. An own folder is connected over itself, so that programs keep using its path. */
export const connect = (bucket: string, key: { passphrase?: string } = {}): Promise<unknown> =>
  post(`/v1/buckets/${bucket}/mount?at_start=true`, key);

/** Whether programs may be changing files that wizefs does not see. Nobody can change a locked folder. */
export const missesChanges = (status: Status): boolean =>
  !!status.not_recording?.some(({ reason }) => reason !== 'passphrase');

export const Stopped = ({ why }: { why: NotRecording }): JSX.Element => (
  <>
    <Mark state={why.reason === 'mounting' ? 'busy' : why.reason === 'failed' ? 'bad' : 'warn'}>{t.notRecording}</Mark>
    <br />
    {why.reason === 'elsewhere' ? safe(why.message) : t.whyNotRecording[why.reason]}
    {why.reason === 'failed' && <> {safe(why.message)}</>}
  </>
);

export const LeftOut = ({ left }: { left: NotImported }): JSX.Element => (
  <details>
    <summary>
      <Mark state="bad">{t.notImported(left.count, number(left.count))}</Mark>
    </summary>
    <ul class="results">
      {left.unread.map(({ path, problem }) => (
        <li key={path}>
          {safe(path ?? '')}: <small>{safe(problem)}</small>
        </li>
      ))}
    </ul>
  </details>
);

const DECLINED = 'wizefs-no-login';

/** Asks once, when a folder is connected at each start and nothing starts wizefs. */
export const LoginQuestion = (): JSX.Element | null => {
  const { data, reload } = useData(() => ask<Settings>('/v1/settings'), []);
  const { busy, failure, run } = useWork();
  const [isDeclined, setDeclined] = useState(localStorage.getItem(DECLINED) !== null);
  if (isDeclined || data?.login !== false || data.mount.length === 0) return null;
  const agree = (): void => run(() => ask('/v1/settings', { method: 'PATCH', json: { login: true } }).then(reload));
  const decline = (): void => {
    localStorage.setItem(DECLINED, 'true');
    setDeclined(true);
  };
  return (
    <section class="card" aria-label={t.startAtLogin}>
      <p>{t.loginWhy}</p>
      <Trouble failure={failure} />
      <div class="row">
        <button type="button" class="main" disabled={busy} onClick={agree}>
          {t.startAtLogin}
        </button>
        <button type="button" onClick={decline}>
          {t.noThanks}
        </button>
      </div>
    </section>
  );
};
