// The node's list of problems. The page only shows it, and judges nothing.
import type { JSX } from 'preact';
import { useEffect } from 'preact/hooks';
import type { NodeProblem, ProblemList } from '../api-types.ts';
import { ask, post } from '../api.ts';
import { safe } from '../format.ts';
import { type Loaded, useData } from '../live.ts';
import { Mark, NodeText, type State, Time, Trouble, useWork } from '../parts.tsx';
import { may } from '../role.ts';
import { link } from '../route.ts';
import { t } from '../texts.ts';
import { WITNESSES } from './witnesses.tsx';

const RELOAD_MILLISECONDS = 10_000;
/** A node that hangs must not leave its last answer on the screen. */
const TIMEOUT_MILLISECONDS = 20_000;

/** Problems begin and end without an event, so the list is also loaded at intervals. */
export const useProblems = (alsoReload?: () => void): Loaded<ProblemList> => {
  const loaded = useData(
    () => ask<ProblemList>('/v1/problems', { signal: AbortSignal.timeout(TIMEOUT_MILLISECONDS) }),
    [],
  );
  useEffect(() => {
    const timer = setInterval(() => {
      loaded.reload();
      alsoReload?.();
    }, RELOAD_MILLISECONDS);
    return () => clearInterval(timer);
  }, []);
  return loaded;
};

const stateOf = ({ severity }: NodeProblem): State => (severity === 'error' ? 'bad' : 'warn');

export const ProblemTitle = ({ problem }: { problem: NodeProblem }): JSX.Element => {
  const titles: Record<string, string> = t.health.titles;
  return <Mark state={stateOf(problem)}>{titles[problem.code] ?? problem.code}</Mark>;
};

export const isOfBackup = ({ area, code, subject }: NodeProblem): boolean =>
  area === 'offsite' || (code === 'replica-damaged' && ['', 'offsite'].includes(subject));

/** The screen on which a problem can be repaired. */
const placeOf = ({ code, area, subject }: NodeProblem): string | null => {
  if (code === 'files-differ') return link('findings', subject);
  if (code === 'mass-change') return link('activity', subject);
  if (area === 'versions' || code === 'files-excluded') return link('versions', subject);
  if (area === 'buckets') return link('folders');
  if (area === 'witness') return WITNESSES;
  if (code === 'token-without-role') return link('settings');
  if (area === 'mail') return link('messages');
  if (area === 'offsite') return link('backup');
  return ['cluster', 'shard'].includes(area) ? link('computers') : null;
};

/** Without `reload`, the problem is acknowledged already. */
const Item = ({ problem, reload }: { problem: NodeProblem; reload?: () => void }): JSX.Element => {
  const { code, subject } = problem;
  const { busy, failure, run } = useWork();
  const advice = t.health.advice[code];
  const place = may('owner') && placeOf(problem);
  const acknowledge = (): void => run(() => post('/v1/problems/acknowledge', { code, subject }).then(reload));

  return (
    <li data-problem={code}>
      <div class="finding">
        <span>
          <ProblemTitle problem={problem} />{' '}
          {place ? <a href={place}>{safe(subject) || t.past.open}</a> : safe(subject)}
        </span>
        {may('owner') && reload && problem.can_acknowledge && (
          <button type="button" disabled={busy} onClick={acknowledge}>
            {t.health.acknowledge}
          </button>
        )}
      </div>
      {advice && <p>{advice}</p>}
      <NodeText>
        <p>{safe(problem.message)}</p>
        <small>
          {t.health.remedy} {safe(problem.remedy)}
        </small>
      </NodeText>
      <small>
        {t.health.since} <Time of={problem.since} />
      </small>
      <Trouble failure={failure} />
    </li>
  );
};

const Headline = ({ list: { data, failure } }: { list: Loaded<ProblemList> }): JSX.Element | null => {
  // An older answer must not stay green.
  if (failure) return <Mark state="warn">{t.health.unknown}</Mark>;
  if (!data) return null;

  const [worst] = data.problems;
  if (!worst) return <Mark state="ok">{t.nodeWorks}</Mark>;
  return <Mark state={stateOf(worst)}>{t.health.count(data.problems.length)}</Mark>;
};

export const Problems = ({ list }: { list: Loaded<ProblemList> }): JSX.Element => {
  const { problems = [], acknowledged = [] } = list.data ?? {};
  return (
    <>
      <p class="big">
        <Headline list={list} />
      </p>
      {problems.length > 0 && (
        <ul class="results">
          {problems.map((problem) => (
            <Item key={problem.code + problem.subject} problem={problem} reload={list.reload} />
          ))}
        </ul>
      )}
      {acknowledged.length > 0 && (
        <details>
          <summary>{t.health.acknowledged(acknowledged.length)}</summary>
          <ul class="results">
            {acknowledged.map((problem) => (
              <Item key={problem.code + problem.subject} problem={problem} />
            ))}
          </ul>
        </details>
      )}
    </>
  );
};

/** The line on the first screen. */
export const ProblemLine = ({ list }: { list: Loaded<ProblemList> }): JSX.Element | null => {
  if (!list.failure && !list.data?.problems.length) return null;
  return (
    <p>
      <Headline list={list} /> <a href={link('status')}>{t.health.show}</a>
    </p>
  );
};
