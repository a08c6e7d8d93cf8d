// The settings of a folder: what this computer keeps of it, its exclusions, and its hold.
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { VersionsMode, VersionsReply, VersionsRequest } from '../api-types.ts';
import { ask } from '../api.ts';
import { Ask } from '../form.tsx';
import { local, safe, size } from '../format.ts';
import { useData } from '../live.ts';
import { Mark, Trouble } from '../parts.tsx';
import { pastLink } from '../past.ts';
import { t } from '../texts.ts';
import { Exclusions } from './exclusions.tsx';
import { Crumbs } from './files.tsx';
import { useChange } from './keeping.tsx';

const GIB = 1024 ** 3;

type Props = { kept: VersionsReply; reload: () => void };

export const Versions = ({ bucket }: { bucket: string }): JSX.Element => {
  const { data, failure, reload } = useData(() => ask<VersionsReply>(`/v1/buckets/${bucket}/versions`), [bucket]);
  return (
    <>
      <header class="head">
        <Crumbs bucket={bucket} folder="" title={t.keeping.title} />
      </header>
      <p>{t.keeping.explained}</p>
      <Trouble failure={failure} again={reload} />
      {data && (
        <div class="narrow">
          <Summary kept={data} />
          <Limits kept={data} reload={reload} />
          <Exclusions bucket={bucket} />
          <Hold kept={data} reload={reload} />
        </div>
      )}
    </>
  );
};

const Summary = ({ kept }: { kept: VersionsReply }): JSX.Element => {
  const promise = { on: t.keeping.promise(kept.days), present: t.keeping.onlyPresent, off: t.keeping.none }[kept.mode];
  return (
    <div class="card">
      <p>
        {kept.problem ? (
          <Mark state="warn">{t.keeping.problem}</Mark>
        ) : (
          <Mark state={kept.mode === 'on' ? 'ok' : 'none'}>{promise}</Mark>
        )}
      </p>
      {kept.problem && (
        <p>
          {t.keeping.problemText}
          <br />
          <small>({safe(kept.problem)})</small>
        </p>
      )}
      {kept.mode !== 'off' && (
        <>
          <progress max={Math.max(kept.space, 1)} value={kept.bytes} aria-label={t.keeping.spaceUsed} />
          <p>{t.keeping.used(size(kept.bytes), size(kept.space), size(kept.replaced_bytes))}</p>
        </>
      )}
      {!kept.problem && kept.not_kept > 0 && <p>{t.keeping.withoutCopy(kept.not_kept)}</p>}
      {!!kept.deleted_bytes && <p>{t.keeping.deleted(size(kept.deleted_bytes))}</p>}
      {kept.complete_since_time && <p>{t.keeping.complete(local(kept.complete_since_time))}</p>}
      <Thinned kept={kept} />
    </div>
  );
};

/** What the folder has given up for room, and the snapshots that are left of that time. */
const Thinned = ({ kept: { bucket, dropped, snapshots, busy } }: { kept: VersionsReply }): JSX.Element => (
  <>
    {dropped && <p>{t.keeping.dropped(local(dropped.time), dropped.versions, dropped.second_copies)}</p>}
    {!!dropped?.months && (
      <p>
        <Mark state="warn">{t.keeping.lostMonths(dropped.months)}</Mark>
      </p>
    )}
    {busy && <p>{t.keeping.busy(busy.map(({ path }) => safe(path || bucket)).join(', '))}</p>}
    {snapshots && (
      <details>
        <summary>{t.keeping.snapshots(snapshots.length)}</summary>
        <ul class="names">
          {snapshots.toReversed().map(({ time, is_complete }) => (
            <li key={time}>
              <a href={pastLink(bucket, time, '')}>{local(time)}</a>{' '}
              {!is_complete && <Mark state="warn">{t.keeping.lacksFiles}</Mark>}
            </li>
          ))}
        </ul>
      </details>
    )}
  </>
);

/** Which warning these settings need, if they erase something or allow that. */
const erasure = (kept: VersionsReply, { mode, days, space }: VersionsRequest): VersionsMode | null => {
  if (kept.mode === 'off') return null;
  if (mode && mode !== 'on') return mode;
  const lowersSpace = (space ?? Infinity) < (kept.is_capped ? kept.space : Infinity);
  return kept.mode === 'on' && ((days ?? Infinity) < kept.days || lowersSpace) ? 'on' : null;
};

const Limits = ({ kept, reload }: Props): JSX.Element => {
  // Only what somebody has changed is sent, so the space can still follow the size of the disk.
  const [draft, setDraft] = useState<{ mode?: VersionsMode; days?: string; space?: string }>({});
  const [asks, setAsks] = useState<VersionsMode | null>(null);
  const { busy, state, change } = useChange(kept.bucket, () => {
    setDraft({});
    reload();
  });
  const mode = draft.mode ?? kept.mode;
  const request: VersionsRequest = {
    mode: mode === kept.mode ? null : mode,
    days: draft.days && mode === 'on' ? Number(draft.days) : null,
    space: draft.space && mode !== 'off' ? Math.round(Number(draft.space) * GIB) : null,
    ...(draft.space === '' && kept.is_capped && { automatic_space: true }),
  };
  const submit = (event: Event): void => {
    event.preventDefault();
    const warning = erasure(kept, request);
    if (warning) setAsks(warning);
    else change(request);
  };
  const field = (name: 'days' | 'space', value: number | ''): JSX.Element => (
    <label>
      {t.keeping[name]}
      <input
        type="number"
        required={name === 'days'}
        placeholder={name === 'space' ? t.keeping.noLimit : undefined}
        min={0}
        step={name === 'days' ? 1 : 'any'}
        value={draft[name] ?? value}
        onInput={(event) => setDraft({ ...draft, [name]: event.currentTarget.value })}
      />
    </label>
  );
  return (
    <>
      <form onSubmit={submit}>
        <Mode kept={kept} mode={mode} choose={(chosen) => setDraft({ ...draft, mode: chosen })} />
        {mode === 'on' && field('days', kept.days)}
        {mode !== 'off' && field('space', kept.is_capped ? Number((kept.space / GIB).toPrecision(3)) : '')}
        {state}
        <button type="submit" class="main" disabled={busy || Object.values(request).every((value) => value === null)}>
          {t.save}
        </button>
      </form>
      {asks && <Warning about={asks} agree={() => change(request)} close={() => setAsks(null)} />}
    </>
  );
};

type ModeProps = { kept: VersionsReply; mode: VersionsMode; choose: (mode: VersionsMode) => void };

const Mode = ({ kept, mode, choose }: ModeProps): JSX.Element => (
  <label>
    {t.keeping.mode}
    <select value={mode} onChange={(event) => choose(event.currentTarget.value as VersionsMode)}>
      {Object.entries(t.keeping.modes).map(([id, text]) => (
        <option key={id} value={id} disabled={!!kept.hold && id !== 'on' && id !== kept.mode}>
          {text}
        </option>
      ))}
    </select>
  </label>
);

type WarningProps = { about: VersionsMode; agree: () => void; close: () => void };

const Warning = ({ about, agree, close }: WarningProps): JSX.Element => {
  const title = about === 'on' ? t.keeping.lower : t.keeping.eraseTitle;
  return (
    <Ask title={title} action={title} isFinal send={async () => agree()} close={close}>
      <p>{t.keeping.erases[about]}</p>
      <p>{t.keeping.eraseText}</p>
    </Ask>
  );
};

const Hold = ({ kept: { bucket, hold, mode }, reload }: Props): JSX.Element => {
  const [asks, setAsks] = useState<'begin' | 'end' | null>(null);
  const close = (): void => setAsks(null);
  const url = `/v1/buckets/${bucket}/hold`;
  const begin = (reason: string): Promise<void> => ask(url, { method: 'PUT', json: { reason } }).then(reload);
  const end = (): Promise<void> => ask(url, { method: 'DELETE' }).then(reload);
  const { beginHold, endHold } = t.keeping;
  return (
    <section aria-label={t.keeping.hold}>
      <h2>{t.keeping.hold}</h2>
      {hold && (
        <p>
          <b>{t.keeping.isHeld(safe(hold.reason))}</b> <small>{t.keeping.heldSince(local(hold.time))}</small>
        </p>
      )}
      <p>{t.keeping.holdText}</p>
      {mode !== 'on' && (
        <p>
          <Mark state={hold ? 'warn' : 'none'}>{t.keeping.holdInVain}</Mark>
        </p>
      )}
      <button type="button" onClick={() => setAsks(hold ? 'end' : 'begin')}>
        {hold ? endHold : beginHold}
      </button>
      {asks === 'begin' && (
        <Ask title={beginHold} action={beginHold} send={(field) => begin(field('reason'))} close={close}>
          <label>
            {t.keeping.reason}
            <input name="reason" required />
          </label>
          <p>{t.keeping.reasonText}</p>
        </Ask>
      )}
      {asks === 'end' && (
        <Ask title={endHold} action={endHold} isFinal send={end} close={close}>
          <p>{t.keeping.endHoldText}</p>
        </Ask>
      )}
    </section>
  );
};
