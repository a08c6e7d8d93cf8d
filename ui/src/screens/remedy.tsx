// The button for an action of the node. It shows what will happen, before anything does.
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { Findings, Integrity, PacksChecked, RemedyAction, TransactionDetails } from '../api-types.ts';
import { Failure, all, ask, post } from '../api.ts';
import { Ask } from '../form.tsx';
import { number, safe } from '../format.ts';
import { labelOf } from '../labels.ts';
import { useData } from '../live.ts';
import { Trouble, useWork } from '../parts.tsx';
import { wanted, work } from '../past.ts';
import { link } from '../route.ts';
import { t } from '../texts.ts';
import { care } from '../texts/care.ts';
import { saveRecovery } from './offsite-add.tsx';
import { connect } from './recording.tsx';
import { WITNESSES } from './witnesses.tsx';

type Kind = RemedyAction['do'];
type Of<K extends Kind> = Extract<RemedyAction, { do: K }>;

/** These have a screen of their own, which shows what they would change, or asks for more. */
const placeOf = (action: RemedyAction): string | null => {
  switch (action.do) {
    case 'accept':
      return link('findings', action.bucket);
    case 'set-versions':
      return link('versions', action.bucket);
    case 'add-backup':
      return link('backup');
    case 'add-witness':
      return WITNESSES;
    case 'take-over':
      return link('computers');
    default:
      return null;
  }
};

const verifyLedger = async (): Promise<void> => {
  const { ok, problems } = await ask<Integrity>('/v1/integrity');
  if (!ok) throw new Failure('ledger-damaged', problems[0]?.problem ?? '');
};

const verifyVersions = async (bucket: string): Promise<void> => {
  const { problem } = await work<PacksChecked>(`/v1/buckets/${bucket}/packs/verify`, { method: 'POST' }, () => {});
  if (problem) throw new Failure('not-kept', problem);
};

const carryOut = (action: RemedyAction): Promise<unknown> => {
  const folder = 'bucket' in action ? `/v1/buckets/${action.bucket}` : '';
  switch (action.do) {
    case 'repair':
    case 'verify':
    case 'sync':
      return post(`${folder}/${action.do}`);
    case 'verify-versions':
      return verifyVersions(action.bucket);
    case 'verify-ledger':
      return verifyLedger();
    case 'verify-every':
      return ask('/v1/settings', { method: 'PATCH', json: { verify_every: action.days } });
    case 'mount':
      return connect(action.bucket);
    case 'keep-versions':
      return all(`${folder}/versions`, { method: 'PUT', json: { mode: 'on' } });
    case 'fix':
      return post('/v1/doctor/fix');
    case 'save-recovery':
      return saveRecovery();
    case 'back-up':
      return all('/v1/offsite/sync?list=true', { method: 'POST' });
    case 'check-backup':
      return all(`/v1/offsite/check?read=${action.read}`, { method: 'POST' });
    case 'ask-witnesses':
      return post('/v1/witnesses');
    case 'anchor':
      return post('/v1/main/anchor');
    case 'test-alerts':
      return post(`/v1/alerts/${action.heartbeat ? 'heartbeat' : 'notify'}`);
    default:
      return Promise.reject(new Failure('unsupported', action.do));
  }
};

/** A locked folder is unlocked on the first screen. */
const unlessLocked = (error: unknown): void => {
  if (!(error instanceof Failure && error.kind === 'passphrase')) throw error;
  location.hash = link('folders');
};

/** The most files in the preview of a repair. */
const MOST_NAMES = 50;

const Differing = ({ bucket }: { bucket: string }): JSX.Element => {
  const { data, failure } = useData(() => ask<Findings>(`/v1/buckets/${bucket}/findings`), [bucket], false);
  const paths = data?.findings.map(({ path }) => path ?? '') ?? [];
  return (
    <>
      <Trouble failure={failure} />
      {paths.length > 0 && (
        <ul class="names" tabIndex={0}>
          {paths.slice(0, MOST_NAMES).map((path) => (
            <li key={path}>{safe(path)}</li>
          ))}
          {paths.length > MOST_NAMES && <li>{t.andMore(number(paths.length - MOST_NAMES))}</li>}
        </ul>
      )}
    </>
  );
};

/** The dialog of a restore has its own plan. */
const restore = async ({ bucket, at, by }: Of<'restore'>): Promise<void> => {
  const { time } = (await ask<TransactionDetails>(`/v1/transactions/${at}`)).line;
  wanted.value = { bucket, path: '', at, by, time, isFolder: true, next: link('status') };
};

const subjectOf = (action: RemedyAction): string => {
  if ('bucket' in action) return labelOf(action.bucket);
  return 'days' in action ? number(action.days) : '';
};

type Props = { action: RemedyAction; isMain: boolean; changed: () => void };

export const Remedy = ({ action, isMain, changed }: Props): JSX.Element | null => {
  const [asks, setAsks] = useState(false);
  const { busy, failure, run } = useWork();
  // A newer node may have more actions, whose commands the problem still shows.
  const [label, preview] = (care.actions as Record<Kind, [string, string?] | undefined>)[action.do] ?? [];
  if (!label) return null;

  const place = placeOf(action);
  if (place)
    return (
      <a class={isMain ? 'button main' : 'button'} href={place} data-action={action.do}>
        {label}
      </a>
    );
  const begin = (): void => (action.do === 'restore' ? run(() => restore(action)) : setAsks(true));
  const send = (): Promise<void> => carryOut(action).catch(unlessLocked).then(changed);
  return (
    <>
      <button type="button" class={isMain ? 'main' : ''} disabled={busy} onClick={begin} data-action={action.do}>
        {label}
      </button>
      <Trouble failure={failure} />
      {asks && (
        <Ask title={label} action={label} send={send} close={() => setAsks(false)}>
          <p>{preview?.replace('{}', () => subjectOf(action))}</p>
          {action.do === 'repair' && <Differing bucket={action.bucket} />}
        </Ask>
      )}
    </>
  );
};
