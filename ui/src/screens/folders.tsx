// The folders of this node: one card for each, with one state.
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type {
  BucketStatus,
  Buckets,
  CheckSummary,
  Checked,
  NotImported,
  NotRecording,
  Review,
  Status,
  VersionsState,
} from '../api-types.ts';
import { ask, goneSince, post } from '../api.ts';
import { Ask } from '../form.tsx';
import { number, safe, size } from '../format.ts';
import { Icon } from '../icons.tsx';
import { labelOf, loadBuckets, plainLabelOf, setLabel } from '../labels.ts';
import { type Loaded, useData, useProgress } from '../live.ts';
import { FromOthers, hasOthers, loadStatus } from '../others.tsx';
import { Dialog, Mark, More, NodeText, Time, Title, Trouble, useWork } from '../parts.tsx';
import { may } from '../role.ts';
import { link } from '../route.ts';
import { t } from '../texts.ts';
import { useLater } from '../use-later.ts';
import { AddFolder, isAdding } from './add-folder.tsx';
import { DeletedFolders } from './deleted-folders.tsx';
import { Keeping } from './keeping.tsx';
import { Safety } from './safety.tsx';
import { ProblemLine, useProblems } from './problems.tsx';
import { ChangePassphrase, Unlock, inBase64 } from './passphrase.tsx';
import { LeftOut, LoginQuestion, Stopped, connect } from './recording.tsx';
import { rescuing } from '../rescuing.ts';
import type { Safety as Answers } from '../api-types.ts';

const Export = (props: { bucket: string; isEncrypted: boolean; close: () => void }): JSX.Element | null => {
  const later = useLater();
  return later && <later.Export path="" {...props} />;
};

export const Folders = (): JSX.Element => {
  const { data, failure, reload } = useData(loadBuckets, []);
  const status = useData(loadStatus, []);
  useProgress(!!data?.buckets.some((bucket) => bucket.checking || bucket.importing?.progress), reload);
  if (may('owner') && (data?.buckets.length === 0 || isAdding.value))
    return (
      <>
        <Overview folders={null} status={status} reload={reload} />
        {data?.buckets.length === 0 && !isAdding.value && !hasOthers.value && <FromBackup />}
        <AddFolder />
        {data && !isAdding.value && <DeletedFolders current={data.buckets} onChanged={reload} />}
      </>
    );
  return (
    <>
      <header class="head">
        <Title>{t.folders}</Title>
        {may('owner') && (
          <a class="button" href={link('add')}>
            {t.addFolder}
          </a>
        )}
      </header>
      <Trouble failure={failure} again={reload} />
      {data && <FromOthers />}
      {may('monitor') && (
        <Overview folders={failure || goneSince.value ? null : data} status={status} reload={reload} />
      )}
      <ul class="cards">
        {data?.buckets.map((bucket) => (
          <Card
            key={bucket.origin}
            bucket={bucket}
            stopped={data.not_recording?.find((one) => one.bucket === bucket.origin && one.reason !== 'elsewhere')}
            left={data.not_imported?.find((one) => one.bucket === bucket.origin)}
            bypass={data.mounted_elsewhere?.find((one) => one.bucket === bucket.origin)?.folder}
            kept={status.data?.buckets.find((one) => one.origin === bucket.origin)}
            reload={() => {
              reload();
              status.reload();
            }}
          />
        ))}
      </ul>
      {may('owner') && data && <DeletedFolders current={data.buckets} onChanged={reload} />}
      {may('owner') && data && <LoginQuestion />}
    </>
  );
};

type OverviewProps = { folders: Buckets | null; status: Loaded<Status>; reload: () => void };

/** An answer that could not be renewed is not shown. */
const Overview = ({ folders, status, reload }: OverviewProps): JSX.Element => {
  const isShown = may('owner') && !!folders;
  const safety = useData(async () => (isShown ? ask<Answers>('/v1/safety') : null), [isShown]);
  const list = useProblems(status.reload);
  // Both are loaded again without an event: the problems at intervals, and the folders while a check runs.
  useEffect(safety.reload, [folders, list.data]);
  return (
    <>
      <ProblemLine list={list} />
      {folders && <Trouble failure={status.failure ?? safety.failure} again={status.reload} />}
      {safety.data && !safety.failure && !list.failure && <Safety answers={safety.data} reload={reload} />}
    </>
  );
};

/** The other way to begin, on a computer without folders. */
const FromBackup = (): JSX.Element => (
  <section class="banner" aria-label={t.fromBackup}>
    <p>{t.fromBackupWhy}</p>
    <button type="button" onClick={() => (rescuing.value = { step: 'asking' })}>
      {t.fromBackup}
    </button>
  </section>
);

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

type CardProps = Facts & { kept: BucketStatus | undefined; reload: () => void };

const Card = ({ bucket, stopped, left, bypass, kept, reload }: CardProps): JSX.Element => {
  const { busy, failure, run } = useWork();
  const [asks, setAsks] = useState<'delete' | 'passphrase' | 'export' | 'label' | null>(null);
  const close = (): void => setAsks(null);
  const { origin, kind, state } = bucket;
  const act = (work: () => Promise<unknown>) => (): void => run(() => work().then(reload));
  const request = (what: string, json?: unknown) => act(() => post(`/v1/buckets/${origin}/${what}`, json));
  const button = (question: typeof asks, label: string): JSX.Element => (
    <button type="button" onClick={() => setAsks(question)}>
      {label}
    </button>
  );
  const isConnected = state === 'mounted';
  const isEncrypted = typeof bucket.locked === 'boolean';
  return (
    <li class="card">
      <Description bucket={bucket} stopped={stopped} left={left} bypass={bypass} />
      {kept && <Keeping folder={kept} done={reload} />}
      <Trouble failure={failure} />
      {may('owner') && (
        <div class="row">
          <FindingsLink bucket={bucket} />
          <MainAction bucket={bucket} isStopped={!!stopped} busy={busy} act={act} reload={reload} />
          <More label={t.moreOf(labelOf(origin))}>
            {isConnected && (
              <button
                type="button"
                disabled={busy}
                onClick={request('unmount?not_at_start=true&unless_configured=true')}
              >
                {isEncrypted ? t.lock : t.disconnect}
              </button>
            )}
            {button('label', t.rename)}
            {isEncrypted && button('passphrase', t.changePassphrase)}
            {isEncrypted && (
              <a class="button" href={link('recovery', origin, 'folders')}>
                {t.saveRecovery}
              </a>
            )}
            <a class="button" href={link('versions', origin)}>
              {t.keeping.title}
            </a>
            {!bucket.locked && button('export', t.evidence.title)}
            {kind === 'lz' && (
              <button type="button" disabled={busy} onClick={request('compact')}>
                {t.compact}
              </button>
            )}
            {!bucket.home && button('delete', t.deleteFolder)}
          </More>
        </div>
      )}
      {asks === 'label' && <Rename bucket={origin} close={close} />}
      {asks === 'export' && <Export bucket={origin} isEncrypted={isEncrypted} close={close} />}
      {asks === 'passphrase' && <ChangePassphrase bucket={origin} close={close} />}
      {asks === 'delete' && <Delete bucket={bucket} versions={kept?.versions} close={close} done={reload} />}
    </li>
  );
};

const Rename = ({ bucket, close }: { bucket: string; close: () => void }): JSX.Element => (
  <Ask title={t.rename} action={t.rename} send={(field) => setLabel(bucket, field('label').trim())} close={close}>
    <label>
      {t.newName}
      <input name="label" defaultValue={plainLabelOf(bucket)} />
    </label>
    <p>
      <small>{t.labelText(bucket)}</small>
    </p>
  </Ask>
);

type MainProps = {
  bucket: BucketStatus;
  isStopped: boolean;
  busy: boolean;
  act: (work: () => Promise<unknown>) => () => void;
  reload: () => void;
};

/** What the state of a folder calls for. */
const MainAction = ({ bucket, isStopped, busy, act, reload }: MainProps): JSX.Element | null => {
  const { origin, importing } = bucket;
  const goOn = (key = {}): Promise<unknown> =>
    post('/v1/buckets?detached=true&mount=true', { origin, from: importing?.from, ...key });
  const open = importing ? { open: (passphrase: string) => goOn({ passphrase: inBase64(passphrase) }) } : {};
  if (bucket.locked) return <Unlock bucket={origin} done={reload} {...open} />;
  if (importing)
    return importing.progress ? null : (
      <button type="button" disabled={busy} onClick={act(() => goOn())}>
        {t.tryAgain}
      </button>
    );
  return (
    <>
      <button
        type="button"
        disabled={busy || !!bucket.checking}
        onClick={act(() => post(`/v1/buckets/${origin}/verify`))}
      >
        {t.checkNow}
      </button>
      {bucket.state !== 'mounted' && (
        <button type="button" class={isStopped ? 'main' : ''} disabled={busy} onClick={act(() => connect(origin))}>
          {t.connect}
        </button>
      )}
    </>
  );
};

const Description = ({ bucket, stopped, left, bypass }: Facts): JSX.Element => {
  const { origin, kind, state, mountpoint } = bucket;
  // Nobody changes a copy, or an archive that can only be read.
  const isRecording = state === 'mounted' || kind === 'zip' || !!bucket.home;
  return (
    <>
      <h2>
        <Icon name={kind === 'loopback' ? 'folders' : 'archive'} />
        <a href={link('folders', origin)}>{labelOf(origin)}</a>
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
          <FolderState bucket={bucket} isRecording={isRecording && !left && !bucket.problem} />
        </p>
      )}
      {left && <LeftOut left={left} />}
      {bucket.home && <p>{t.copyOf(bucket.home)}</p>}
      {bucket.problem && (
        <NodeText>
          <p class="bad">{safe(bucket.problem)}</p>
        </NodeText>
      )}
      {may('owner') && state === 'mounted' && (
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

type DeleteProps = {
  bucket: BucketStatus;
  versions: VersionsState | null | undefined;
  close: () => void;
  done: () => void;
};

/** Deleting wants the name typed, and says for how long it can be undone. */
const Delete = ({ bucket, versions, close, done }: DeleteProps): JSX.Element => {
  const { busy, failure, run } = useWork();
  const [typed, setTyped] = useState('');
  const { data } = useData(() => ask<Checked>(`/v1/buckets/${bucket.origin}/check`), []);
  const files = t.files(bucket.files, number(bucket.files));
  const isNamed = [bucket.origin, labelOf(bucket.origin)].some((name) => name.normalize() === typed.normalize());
  const send = (event: Event): void => {
    event.preventDefault();
    run(async () => {
      await ask(`/v1/buckets/${bucket.origin}?unmount=true`, { method: 'DELETE' });
      close();
      done();
    });
  };
  return (
    <Dialog title={t.deleteTitle(labelOf(bucket.origin))} close={close}>
      <form onSubmit={send}>
        {data?.adopted && <p>{t.deleteKeeps(data.backing)}</p>}
        {data && <p>{t.removed.keptFor(data.days_after_deletion)}</p>}
        {versions?.hold && (
          <p>
            <Mark state="warn">{t.keeping.heldStays}</Mark>
          </p>
        )}
        <label>
          {t.typeName(labelOf(bucket.origin))}
          <input
            value={typed}
            onInput={(event) => setTyped(event.currentTarget.value)}
            autocomplete="off"
            spellcheck={false}
          />
        </label>
        <Trouble failure={failure} />
        <div class="row">
          <button type="submit" class="danger" disabled={busy || !isNamed || !!versions?.hold}>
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
