// "Bring back": first what it would do, then the work, then what it has done, with Undo.
import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import type { Progress, RestorePlan, Restored } from '../api-types.ts';
import { Failure } from '../api.ts';
import { Tick } from '../form.tsx';
import { safe, size } from '../format.ts';
import { Dialog, Mark, Said, Trouble } from '../parts.tsx';
import { type Wanted, atQuery, routeOf, wanted, work } from '../past.ts';
import { labelOf } from '../labels.ts';
import { decode, last, named, pathOf } from '../path.ts';
import { notice } from '../session.ts';
import { t } from '../texts.ts';
import { Aim, Plan, Skipped } from './restore-plan.tsx';
import type { Warned } from '../heard.ts';
import { Warnings } from './warnings.tsx';

type Line = { progress: Progress; plan?: RestorePlan | null };

/** One request: a dry run, or the work itself. `plan` comes before the first change. */
type Run = { isDry: boolean; progress?: Progress; plan?: RestorePlan; result?: Restored & Warned; failure?: Failure };

type Runner = { run: Run; start: (isDry: boolean, removes: boolean, planId?: string) => void; stop: () => void };

const explained = (error: unknown, request: AbortSignal, awaitsStart: boolean): Failure => {
  if (request.aborted) return new Failure('interrupted', 'it was stopped');
  const failure = notice(error);
  // A forced restore is refused only if its plan is not the agreed one.
  return awaitsStart && failure.kind === 'busy' ? new Failure('other-plan', failure.message) : failure;
};

const queryOf = ({ at, time, deleted, group, undoes, by = [] }: Wanted, removes: boolean): string => {
  if (deleted) return group ? `deleted=true&group=${group}` : 'deleted=true';
  if (time === null) return `undo=${at}`;
  const accounts = by.length > 0 ? `&by=${encodeURIComponent(by.join(','))}` : '';
  return `${atQuery(at)}${accounts}&delete=${removes}&skip_temporary=${!!undoes}&follow=${!!undoes}`;
};

const useRun = (what: Wanted): Runner => {
  const { bucket, path, deleted } = what;
  const [run, setRun] = useState<Run>({ isDry: true });
  const current = useRef<AbortController | null>(null);
  const stop = (): void => current.current?.abort();
  useEffect(() => stop, []);
  const start = (isDry: boolean, removes: boolean, planId = ''): void => {
    stop();
    const own = new AbortController();
    current.current = own;
    const add = (news: Partial<Run>): void => {
      if (current.current === own) setRun((old) => ({ ...old, ...news }));
    };
    setRun({ isDry });
    // With force, the node lists what it skips. It follows only the plan that the person has agreed to.
    const query = `${queryOf(what, removes)}&force=true&${isDry ? 'dry_run=true' : `plan_id=${planId}`}`;
    let awaitsStart = !isDry;
    work<Restored, Line>(
      `${routeOf(bucket, 'restore', path)}?${query}`,
      {
        method: 'POST',
        showsWarnings: true,
        signal: own.signal,
        ...(deleted && { json: { paths: deleted.map(named) } }),
      },
      ({ progress, plan }) => {
        if (plan) awaitsStart = false;
        add(plan ? { progress, plan } : { progress });
      },
    ).then(
      (result) => add({ result }),
      (error: unknown) => add({ failure: explained(error, own.signal, awaitsStart) }),
    );
  };
  return { run, start, stop };
};

export const Restore = (): JSX.Element | null =>
  wanted.value && <Question key={JSON.stringify(wanted.value)} what={wanted.value} />;

const Question = ({ what }: { what: Wanted }): JSX.Element => {
  const isUndo = what.time === null;
  const { run, start, stop } = useRun(what);
  const [removes, setRemoves] = useState(isUndo || what.undoes === 'all');
  const [hasChanged, setChanged] = useState(isUndo);
  useEffect(() => start(true, removes), [removes]);
  useEffect(() => setChanged((old) => old || !!run.plan), [run.plan]);
  const name = what.path ? safe(decode(last(what.path))) : labelOf(what.bucket);
  const isOver = !!(run.result ?? run.failure);
  const isWorking = !run.isDry && !isOver;
  const close = (): void => {
    wanted.value = null;
    if (hasChanged) location.hash = what.next;
  };
  const again = (): void => start(true, removes);
  const title = isUndo || what.undoes ? t.restore.undoTitle(name) : t.restore.title(name);
  const mayRemove = run.isDry && what.isFolder && !isUndo && !what.deleted;
  // Escape closes a dialog whatever the page wants, so each step has a new one.
  return (
    <Dialog key={`${run.isDry} ${isWorking}`} title={title} close={isWorking ? stop : close}>
      {run.isDry && <Aim what={what} name={name} />}
      {mayRemove && <Tick label={t.restore.removeNewer} is={removes} set={setRemoves} />}
      {!isOver && <Working run={run} />}
      {run.failure && run.plan && <p role="alert">{t.restore.interrupted}</p>}
      <Trouble failure={run.failure ?? null} again={again} isOpen={run.failure?.kind !== 'interrupted'} />
      {run.isDry && run.result ? (
        <Plan what={what} plan={run.result} agree={(id) => start(false, removes, id)} again={again} close={close} />
      ) : (
        <>
          {run.result && <Outcome result={run.result} name={name} what={what} />}
          <div class="row">
            {isOver && !isUndo && <Undo what={what} done={run.result ?? run.plan?.result} />}
            <button type="button" onClick={isWorking ? stop : close}>
              {isWorking ? t.restore.stop : isOver ? t.restore.finish : t.cancel}
            </button>
          </div>
        </>
      )}
    </Dialog>
  );
};

const Working = ({ run: { progress, plan } }: { run: Run }): JSX.Element => {
  const bytes = progress?.bytes ?? 0;
  const text = plan ? t.restore.writing(size(bytes), size(plan.bytes)) : t.restore.comparing(progress?.files ?? 0);
  return (
    <>
      <Said text={text} done={false} />
      <p aria-hidden="true">
        <Mark state="busy">{text}</Mark>
      </p>
      <progress aria-label={text} {...(plan ? { max: Math.max(plan.bytes, 1), value: bytes } : {})} />
    </>
  );
};

/** With these warnings, the files are still as they were. */
const HARMLESS = new Set([
  'former-name',
  'earlier-snapshot',
  'later-access-undone',
  'newest-not-final',
  'undo-inexact',
]);

type OutcomeProps = { result: Restored & Warned; name: string; what: Wanted };

/** There is no tick if anything was skipped, and "as it was" is said only if that is the whole truth. */
const Outcome = ({ result, name, what }: OutcomeProps): JSX.Element => {
  const isExact =
    !what.deleted && !what.by?.length && (result.warning_list ?? []).every(({ code }) => HARMLESS.has(code));
  const success = !isExact
    ? t.restore.doneNearly
    : what.time === null || what.undoes
      ? t.restore.undone
      : t.restore.done(name);
  return (
    <div role="status">
      <p class="big">
        {result.skipped.length > 0 ? <Mark state="bad">{t.restore.notAll}</Mark> : <Mark state="ok">{success}</Mark>}
      </p>
      <p>{t.restore.counts(result.restored, result.removed)}</p>
      <Skipped skipped={result.skipped} />
      <Warnings of={result.warning_list} />
    </div>
  );
};

const Undo = ({ what, done }: { what: Wanted; done: Restored | undefined }): JSX.Element | null => {
  if (typeof done?.undo !== 'number') return null;
  const path = pathOf(done.undo_path);
  const isFolder = what.isFolder || decode(path) !== decode(what.path);
  const undo = (): void => {
    wanted.value = { bucket: what.bucket, path, isFolder, at: String(done.undo), time: null, next: what.next };
  };
  return (
    <button type="button" onClick={undo}>
      {t.restore.undo}
    </button>
  );
};
