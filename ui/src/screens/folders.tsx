// The folders of this node: one card for each, with one state.
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type {
  BucketStatus,
  BucketsReply,
  CheckSummary,
  Checked,
  NotImported,
  NotRecording,
  Review,
} from '../api-types.ts';
import { ask, post } from '../api.ts';
import { number, safe, size } from '../format.ts';
import { useData, useProgress } from '../live.ts';
import { Dialog, Mark, More, Time, Title, Trouble, useWork } from '../parts.tsx';
import { link } from '../route.ts';
import { t } from '../texts.ts';
import { AddFolder } from './add-folder.tsx';
import { ChangePassphrase, Unlock, inBase64 } from './passphrase.tsx';
import { LeftOut, LoginQuestion, Stopped, connect } from './recording.tsx';

export const Folders = (): JSX.Element => {
  const { data, failure, reload } = useData(() => ask<BucketsReply>('/v1/buckets'), []);
  useProgress(!!data?.buckets.some((bucket) => bucket.checking || bucket.importing?.progress), reload);
  if (data?.buckets.length === 0) return <AddFolder />;
  return (
    <>
      <header class="head">
        <Title>{t.folders}</Title>
        <a class="button" href={link('add')}>
          {t.addFolder}
        </a>
      </header>
      <Trouble failure={failure} again={reload} />
      {data && <p>{t.checkExplained}</p>}
      <ul class="cards">
        {data?.buckets.map((bucket) => (
          <Card
            key={bucket.origin}
            bucket={bucket}
            stopped={data.not_recording?.find((one) => one.bucket === bucket.origin)}
            left={data.not_imported?.find((one) => one.bucket === bucket.origin)}
            bypass={data.mounted_elsewhere?.find((one) => one.bucket === bucket.origin)?.folder}
            reload={reload}
          />
        ))}
      </ul>
      {data && <LoginQuestion />}
    </>
  );
};

/** `bypass` is an adopted folder whose changes do not pass through its mount. */
type Facts = {
  bypass: string | undefined;
  bucket: BucketStatus;
  stopped: NotRecording | undefined;
  left: NotImported | undefined;
};

/** What the last check has found: what needs attention first. */
const Differences = ({ origin, checked }: { origin: string; checked: CheckSummary }): JSX.Element | null => {
  const { data, failure } = useData(() => ask<Review>(`/v1/buckets/${origin}/changes`), [origin, checked], false);
  if (!data && !failure) return null;
  const count = (change: string): number => data?.changes.filter((one) => one.change === change).length ?? 0;
  const all = checked.damaged + checked.missing + checked.foreign;
  const [removed, edits] = [count('removed'), count('new') + count('changed')];
  // Those whose names are not known any more count as damage.
  const damaged = Math.min(checked.damaged, all - removed - edits);
  if (damaged > 0) return <Mark state="bad">{t.damagedFiles(damaged, number(damaged))}</Mark>;
  if (all === checked.missing) return <Mark state="bad">{t.missingFiles(all, number(all))}</Mark>;
  return <Mark state="warn">{t.foreignFiles(all, number(all))}</Mark>;
};

/** What is known of the files. A folder that is not recording may have changed since its check, so it is never green. */
const FolderState = ({ bucket, isRecording }: { bucket: BucketStatus; isRecording: boolean }): JSX.Element => {
  const { checked, checking, importing } = bucket;
  if (importing?.progress && !importing.failure) {
    const { files, bytes } = importing.progress;
    return <Mark state="busy">{t.importing(t.files(files, number(files)), size(bytes))}</Mark>;
  }
  if (importing)
    return (
      <Mark state="bad">
        {t.importFailed}
        {importing.failure && `: ${importing.failure}`}
      </Mark>
    );
  if (bucket.locked) return <Mark state="none">{t.isLocked}</Mark>;
  if (checking) return <Mark state="busy">{t.checking(t.files(checking.files, number(checking.files)))}</Mark>;
  if (!checked) return <Mark state="none">{t.neverChecked}</Mark>;
  const { damaged, missing, foreign, time } = checked;
  return (
    <>
      {damaged + missing + foreign > 0 ? (
        <Differences origin={bucket.origin} checked={checked} />
      ) : isRecording ? (
        <Mark state="ok">{t.allMatches}</Mark>
      ) : (
        t.lastChecked
      )}{' '}
      <small>
        <Time of={time} />
      </small>
    </>
  );
};

const Card = ({ bucket, stopped, left, bypass, reload }: Facts & { reload: () => void }): JSX.Element => {
  const { busy, failure, run } = useWork();
  const [deletes, setDeletes] = useState(false);
  const [changes, setChanges] = useState(false);
  const { origin, kind, state, importing } = bucket;
  const act = (work: () => Promise<unknown>) => (): void => run(() => work().then(reload));
  const request = (what: string, json?: unknown) => act(() => post(`/v1/buckets/${origin}/${what}`, json));
  const isConnected = state === 'mounted';
  const isEncrypted = typeof bucket.locked === 'boolean';
  const goOn = (key = {}): Promise<unknown> =>
    post('/v1/buckets?detached=true&mount=true', { origin, from: importing?.from, ...key });
  const open = importing ? { open: (passphrase: string) => goOn({ passphrase: inBase64(passphrase) }) } : {};
  return (
    <li class="card">
      <Description bucket={bucket} stopped={stopped} left={left} bypass={bypass} />
      <Trouble failure={failure} />
      <div class="row">
        <FindingsLink bucket={bucket} />
        {importing && !importing.progress && !bucket.locked && (
          <button type="button" disabled={busy} onClick={act(() => goOn())}>
            {t.tryAgain}
          </button>
        )}
        {!importing && !bucket.locked && (
          <button type="button" disabled={busy || !!bucket.checking} onClick={request('verify')}>
            {t.checkNow}
          </button>
        )}
        {bucket.locked && <Unlock bucket={origin} done={reload} {...open} />}
        {!importing && !isConnected && !bucket.locked && (
          <button type="button" class={stopped ? 'main' : ''} disabled={busy} onClick={act(() => connect(origin))}>
            {t.connect}
          </button>
        )}
        <More label={t.moreOf(origin)}>
          {isConnected && (
            <button type="button" disabled={busy} onClick={request('unmount?not_at_start=true')}>
              {isEncrypted ? t.lock : t.disconnect}
            </button>
          )}
          {isEncrypted && (
            <button type="button" onClick={() => setChanges(true)}>
              {t.changePassphrase}
            </button>
          )}
          {isEncrypted && (
            <a class="button" href={link('recovery', origin, 'folders')}>
              {t.saveRecovery}
            </a>
          )}
          {kind === 'lz' && (
            <button type="button" disabled={busy} onClick={request('compact')}>
              {t.compact}
            </button>
          )}
          {!bucket.home && (
            <button type="button" onClick={() => setDeletes(true)}>
              {t.deleteFolder}
            </button>
          )}
        </More>
      </div>
      {changes && <ChangePassphrase bucket={origin} close={() => setChanges(false)} />}
      {deletes && <Delete bucket={bucket} close={() => setDeletes(false)} done={reload} />}
    </li>
  );
};

const Description = ({ bucket, stopped, left, bypass }: Facts): JSX.Element => {
  const { origin, kind, state, mountpoint } = bucket;
  // Nobody changes a copy, or an archive that can only be read.
  const isRecording = state === 'mounted' || kind === 'zip' || !!bucket.home;
  return (
    <>
      <h2>
        <a href={link('folders', origin)}>{origin}</a>
        {kind !== 'loopback' && <small> {t.archive}</small>}
      </h2>
      <p>
        {t.files(bucket.files, number(bucket.files))}, {size(bucket.bytes)}
      </p>
      {stopped && (
        <p>
          <Stopped why={stopped} />
        </p>
      )}
      {!(stopped && bucket.locked) && (
        <p>
          <FolderState bucket={bucket} isRecording={isRecording && !left} />
        </p>
      )}
      {left && <LeftOut left={left} />}
      {bucket.home && <p>{t.copyOf(bucket.home)}</p>}
      {bucket.problem && <p class="bad">{safe(bucket.problem)}</p>}
      {state === 'mounted' && (
        <p class="where">
          {t.connected} <code>{safe(mountpoint ?? '')}</code>
        </p>
      )}
      {bypass && (
        <p class="where">
          <Mark state="warn">{t.workThere}</Mark> <code>{safe(bypass)}</code>
        </p>
      )}
      {!isRecording && !stopped && !bucket.locked && !bucket.importing && <p class="where">{t.notConnected}</p>}
    </>
  );
};

const FindingsLink = ({ bucket: { origin, checked } }: { bucket: BucketStatus }): JSX.Element | null =>
  checked && checked.damaged + checked.missing + checked.foreign > 0 ? (
    <a class="button" href={link('findings', origin)}>
      {t.seeIt}
    </a>
  ) : null;

type DeleteProps = { bucket: BucketStatus; close: () => void; done: () => void };

/** Deleting wants the name typed, and says what goes. */
const Delete = ({ bucket, close, done }: DeleteProps): JSX.Element => {
  const { busy, failure, run } = useWork();
  const [typed, setTyped] = useState('');
  const { data } = useData(() => ask<Checked>(`/v1/buckets/${bucket.origin}/check`), []);
  const files = t.files(bucket.files, number(bucket.files));
  const send = (event: Event): void => {
    event.preventDefault();
    run(async () => {
      await ask(`/v1/buckets/${bucket.origin}?unmount=true`, { method: 'DELETE' });
      close();
      done();
    });
  };
  return (
    <Dialog title={t.deleteTitle(bucket.origin)} close={close}>
      <form onSubmit={send}>
        <p>{data?.adopted ? t.deleteKeeps(data.backing) : t.deleteErases(files)}</p>
        <label>
          {t.typeName(bucket.origin)}
          <input
            value={typed}
            onInput={(event) => setTyped(event.currentTarget.value)}
            autocomplete="off"
            spellcheck={false}
          />
        </label>
        <Trouble failure={failure} />
        <div class="row">
          <button type="submit" class="danger" disabled={busy || typed !== bucket.origin}>
            {data?.adopted ? t.release : t.deleteFiles(files)}
          </button>
          <button type="button" onClick={close}>
            {t.cancel}
          </button>
        </div>
      </form>
    </Dialog>
  );
};
