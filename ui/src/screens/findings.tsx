// What the last check of a folder has found: changes from outside, which can be accepted together, and damage.
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { Accepted, ChangeKind, Findings as Found, ForeignChange, Review } from '../api-types.ts';
import { Failure, ask, post } from '../api.ts';
import { number, safe } from '../format.ts';
import { useData, useProgress } from '../live.ts';
import { Dialog, Mark, type State, Time, Trouble, useWork } from '../parts.tsx';
import { pathOf } from '../path.ts';
import { link } from '../route.ts';
import { t } from '../texts.ts';
import { Saved, repair } from './damage.tsx';
import { Crumbs } from './files.tsx';

const STATES: Record<ChangeKind, [State, string]> = {
  damaged: ['bad', t.isDamaged],
  removed: ['bad', t.isMissing],
  changed: ['warn', t.isForeign],
  new: ['warn', t.isNew],
};

/** The most paths on the screen, and in one request. */
const MOST = 1000;

/** What was renamed must leave its old name before it gets the new one. */
const ORDER: ChangeKind[] = ['removed', 'changed', 'new'];

/** Accept all of them, or fail with those that are left. */
const accept = async (bucket: string, changes: ForeignChange[]): Promise<void> => {
  const left: string[] = [];
  // The removal of a folder takes its contents along, so they must not come in a later request.
  const removed = changes.filter(({ change }) => change === 'removed').toReversed();
  const paths = [...removed, ...changes.filter(({ change }) => change !== 'removed')].toSorted(
    (a, b) => ORDER.indexOf(a.change) - ORDER.indexOf(b.change),
  );
  for (let from = 0; from < paths.length; from += MOST) {
    const reply = await post<Accepted>(`/v1/buckets/${bucket}/accept`, { paths: paths.slice(from, from + MOST) });
    left.push(...reply.left.map(({ problem }) => safe(problem)));
  }
  if (left.length > 0) throw new Failure('not-accepted', left.join('; '));
};

const load = async (bucket: string): Promise<Found & Review> => {
  const found = await ask<Found>(`/v1/buckets/${bucket}/findings`);
  return { ...found, ...(await ask<Review>(`/v1/buckets/${bucket}/changes`)) };
};

export const Findings = ({ bucket }: { bucket: string }): JSX.Element => {
  const { data, failure, reload } = useData(() => load(bucket), [bucket]);
  const { busy, failure: undone, run } = useWork();
  useProgress(!!data?.checking, reload);
  const act = (work: () => Promise<unknown>): void => run(() => work().finally(reload));
  const [saved, setSaved] = useState<(string | null)[]>([]);
  // One file that cannot be repaired does not hold up the others.
  const repairAll = (some: ForeignChange[]): void =>
    act(async () => {
      const failures: unknown[] = [];
      setSaved([]);
      for (const one of some) {
        await repair(bucket, pathOf(one)).then(
          (place) => setSaved((old) => [...new Set([...old, place])]),
          (error: unknown) => failures.push(error),
        );
      }
      if (failures.length > 0) throw failures[0];
    });
  const changes = data?.changes ?? [];
  const damaged = changes.filter((one) => one.change === 'damaged');
  const edits = changes.filter((one) => one.change !== 'damaged');
  const checked = data?.checked;
  const unnamed = checked ? checked.damaged + checked.missing + checked.foreign - changes.length : 0;
  return (
    <>
      <header class="head">
        <Crumbs bucket={bucket} folder="" title={t.findings} />
        <button
          type="button"
          disabled={busy || !!data?.checking}
          onClick={() => act(() => post(`/v1/buckets/${bucket}/verify`))}
        >
          {t.checkNow}
        </button>
      </header>
      <Trouble failure={failure ?? undone} again={reload} isOpen={!!undone} />
      {data && <Summary found={data} isClean={changes.length === 0 && unnamed <= 0} />}
      {unnamed > 0 && (
        <p>
          <Mark state="bad">{t.unnamedFindings(number(unnamed))}</Mark>
        </p>
      )}
      {damaged.length > 0 && <p>{t.whatToDo}</p>}
      {damaged.length > 1 && (
        <button type="button" class="main" disabled={busy} onClick={() => repairAll(damaged)}>
          {t.restore.repairAll}
        </button>
      )}
      {saved.map((place) => (
        <p key={place} role="status">
          <Saved place={place} />
        </p>
      ))}
      <List bucket={bucket} changes={damaged} busy={busy} act={act} repairAll={repairAll} />
      {edits.length > 0 && <AcceptAll edits={edits} busy={busy} agree={(seen) => act(() => accept(bucket, seen))} />}
      <List bucket={bucket} changes={edits} busy={busy} act={act} repairAll={repairAll} />
    </>
  );
};

const Summary = ({ found: { checked, checking }, isClean }: { found: Found; isClean: boolean }): JSX.Element => (
  <p>
    {checking ? (
      <Mark state="busy">{t.checking(t.files(checking.files, number(checking.files)))}</Mark>
    ) : checked ? (
      <>
        {t.checkedEntries(t.entries(checked.files, number(checked.files)))} <Time of={checked.time} />
        {isClean && <>. {t.nothingOpen}</>}
      </>
    ) : (
      <Mark state="none">{t.neverChecked}</Mark>
    )}
  </p>
);

type AllProps = { edits: ForeignChange[]; busy: boolean; agree: (seen: ForeignChange[]) => void };

/** The question is about the list as it was when it was asked. */
const AcceptAll = ({ edits, busy, agree }: AllProps): JSX.Element => {
  const [asked, setAsked] = useState<ForeignChange[] | null>(null);
  const count = (change: ChangeKind): string => number((asked ?? edits).filter((one) => one.change === change).length);
  const sum = t.changesSum(count('changed'), count('new'), count('removed'));
  const close = (): void => setAsked(null);
  return (
    <section class="card" aria-label={t.changesAreMine}>
      <p>{sum}</p>
      <button type="button" class="main" disabled={busy} onClick={() => setAsked(edits)}>
        {t.changesAreMine}
      </button>
      {asked && (
        <Dialog title={t.changesAreMine} close={close}>
          <p>{sum}</p>
          <p>{t.acceptText}</p>
          <div class="row">
            <button
              type="button"
              class="main"
              onClick={() => {
                close();
                agree(asked);
              }}
            >
              {t.signThem}
            </button>
            <button type="button" onClick={close}>
              {t.cancel}
            </button>
          </div>
        </Dialog>
      )}
    </section>
  );
};

type ListProps = {
  bucket: string;
  changes: ForeignChange[];
  busy: boolean;
  act: (work: () => Promise<unknown>) => void;
  repairAll: (some: ForeignChange[]) => void;
};

const List = ({ bucket, changes, busy, act, repairAll }: ListProps): JSX.Element => (
  <ul class="results">
    {changes.slice(0, MOST).map((one) => {
      const [state, text] = STATES[one.change];
      const path = pathOf(one);
      const isRemoved = one.change === 'removed';
      return (
        <li key={path} class="finding">
          <span>
            <Mark state={state}>{text}</Mark>{' '}
            {isRemoved ? safe(one.path ?? '') : <a href={link('file', bucket, path)}>{safe(one.path ?? '')}</a>}
          </span>
          {(isRemoved || one.change === 'damaged') && (
            <button type="button" class="plain" disabled={busy} onClick={() => repairAll([one])}>
              {t.restore.repair}
            </button>
          )}
          <button type="button" class="plain" disabled={busy} onClick={() => act(() => accept(bucket, [one]))}>
            {isRemoved ? t.signGone : t.signIt}
          </button>
          <button
            type="button"
            class="plain"
            disabled={busy}
            onClick={() => act(() => post(`/v1/buckets/${bucket}/verify/${path}`))}
          >
            {t.checkAgain}
          </button>
        </li>
      );
    })}
    {changes.length > MOST && <li>{t.andMore(number(changes.length - MOST))}</li>}
  </ul>
);
