// What bringing something back would do, and what stands in its way.
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { DiffLine, Entries, Restored, Skipped as SkippedPath } from '../api-types.ts';
import { ask, lines } from '../api.ts';
import { Tick } from '../form.tsx';
import { local, number, safe, size } from '../format.ts';
import { useData } from '../live.ts';
import { Mark } from '../parts.tsx';
import { type Wanted, routeOf } from '../past.ts';
import { decode } from '../path.ts';
import { t } from '../texts.ts';
import type { Warned } from '../heard.ts';
import { Warnings } from './warnings.tsx';
import { care } from '../texts/care.ts';

/** The most names in one list, and the most differences that are read to fill the lists. */
const MOST_NAMES = 50;
const MOST_LINES = 5000;

const Names = ({ names, more }: { names: string[]; more?: boolean }): JSX.Element => (
  // It scrolls, so the keyboard must reach it.
  <ul class="names" tabIndex={0}>
    {names.slice(0, MOST_NAMES).map((name) => (
      <li key={name}>{safe(name)}</li>
    ))}
    {(more || names.length > MOST_NAMES) && (
      <li>{more ? t.restore.andOthers : t.andMore(number(names.length - MOST_NAMES))}</li>
    )}
  </ul>
);

const aimOf = ({ time, undoes, deleted, by }: Wanted, name: string): string => {
  if (deleted) return t.restore.deletedAim;
  if (time === null) return t.restore.undoAim(name);
  if (by?.length) return care.remedies.undoAim(name, safe(by.join(', ')), local(time));
  return undoes ? t.restore.undoFromAim(name, local(time)) : t.restore.aim(name, local(time));
};

/** What comes back, and for one file what it replaces. */
export const Aim = ({ what, name }: { what: Wanted; name: string }): JSX.Element => (
  <p>
    {aimOf(what, name)} {!what.isFolder && what.time !== null && <Replaced what={what} />}
  </p>
);

const Replaced = ({ what: { bucket, path } }: { what: Wanted }): JSX.Element => {
  const { data, failure } = useData(() => ask<Entries>(`${routeOf(bucket, 'entries', path)}?n=1`), [bucket, path]);
  const entry = data?.entries.find((one) => one.path === decode(path));
  if (failure?.kind === 'file-missing') return <>{t.restore.replacesNothing}</>;
  return <>{entry && t.restore.replaces(size(entry.size), local(entry.modified))}</>;
};

type Changes = { older: string[]; newer: string[]; isCut: boolean };

const changesSince = async ({ bucket, path, at }: Wanted): Promise<Changes> => {
  const changes: Changes = { older: [], newer: [], isCut: false };
  const reading = new AbortController();
  const url = `${routeOf(bucket, 'diff', path)}?from=${encodeURIComponent(at)}`;
  for await (const line of lines<DiffLine>(url, { signal: reading.signal })) {
    const slash = (line.before ?? line.after)?.kind === 'directory' ? '/' : '';
    if (line.change !== 'added') changes.older.push(`${line.from ?? line.path}${slash}`);
    if (line.change === 'added' || line.change === 'moved') changes.newer.push(`${line.path}${slash}`);
    changes.isCut = changes.older.length + changes.newer.length >= MOST_LINES;
    if (changes.isCut) break;
  }
  reading.abort();
  return changes;
};

/** The names come from the history. The numbers of the plan also count what differs on the disk. */
const ChangesSince = ({ what }: { what: Wanted }): JSX.Element => {
  const { data } = useData(() => changesSince(what), [what], false);
  const list = (title: string, names: string[] | null = null): JSX.Element | false =>
    !!names?.length && (
      <details open={names.length <= 5}>
        <summary>{title}</summary>
        <Names names={names} more={!!data?.isCut} />
      </details>
    );
  // The history of the folder also has the changes of other accounts, which stay.
  if (what.by?.length) return <>{list(care.remedies.allSince, data && [...new Set([...data.older, ...data.newer])])}</>;
  return (
    <>
      {list(t.restore.whatReturns, data?.older)}
      {list(t.restore.whatIsNewer, data?.newer)}
    </>
  );
};

const reasonOf = ({ kind }: SkippedPath): string => (kind in t.restore.why ? kind : 'other');

/** What stays as it is: each reason once, with what to do about it. */
export const Skipped = ({ skipped }: { skipped: SkippedPath[] }): JSX.Element | null => {
  if (skipped.length === 0) return null;
  return (
    <div class="trouble">
      <p>
        <Mark state="bad">{t.restore.cannot(skipped.length)}</Mark>
      </p>
      {Object.entries(t.restore.why).map(([reason, text]) => {
        const own = skipped.filter((one) => reasonOf(one) === reason);
        const names = own.map(({ path, problem }) => (reason === 'other' ? `${path}: ${problem}` : (path ?? '')));
        return (
          own.length > 0 && (
            <div key={reason}>
              <p>{text}</p>
              <Names names={names} />
            </div>
          )
        );
      })}
    </div>
  );
};

type PlanProps = {
  what: Wanted;
  plan: Restored & Warned;
  agree: (planId: string) => void;
  again: () => void;
  close: () => void;
};

export const Plan = ({ what, plan, agree, again, close }: PlanProps): JSX.Element => {
  const [givesUp, setGivesUp] = useState(false);
  const { restored, removed, folders, skipped, lost } = plan;
  const hasWork = restored + removed + folders > 0;
  const label = what.time === null || what.undoes ? t.restore.undo : t.restore.goOn;
  return (
    <>
      <p role="status">
        <b>
          {what.isFolder && restored > 0 && `${t.restore.returning(restored)} `}
          {removed > 0 && `${t.restore.removing(removed)} `}
          {folders > 0 && t.restore.folders(folders)}
          {!hasWork && skipped.length === 0 && t.restore.nothingToDo}
        </b>
      </p>
      <Warnings of={plan.warning_list} />
      {what.isFolder && !what.deleted && what.time !== null && <ChangesSince what={what} />}
      <Skipped skipped={skipped} />
      {lost > 0 && (
        <div class="trouble">
          <p>
            <Mark state="bad">{t.restore.lost(lost)}</Mark>
          </p>
          <Names names={plan.lost_paths?.map(({ path }) => path ?? '') ?? []} />
          <p>{t.restore.lostText}</p>
          <Tick label={t.restore.giveUp} is={givesUp} set={setGivesUp} />
        </div>
      )}
      {hasWork && lost + plan.not_undone === 0 && <p>{t.restore.canUndo}</p>}
      <div class="row">
        {hasWork && (
          <button
            type="button"
            class={lost > 0 ? 'danger' : 'main'}
            disabled={lost > 0 && !givesUp}
            onClick={() => agree(plan.plan_id ?? '')}
          >
            {skipped.length > 0 ? t.restore.goOnWithRest : label}
          </button>
        )}
        {skipped.length + lost > 0 && (
          <button type="button" onClick={again}>
            {t.checkAgain}
          </button>
        )}
        <button type="button" onClick={close}>
          {t.cancel}
        </button>
      </div>
    </>
  );
};
