// The node's list of problems. The page only shows it, and judges nothing.
import type { JSX } from 'preact';
import { useEffect } from 'preact/hooks';
import type { NodeProblem, ProblemList } from '../api-types.ts';
import { ask } from '../api.ts';
import { type Loaded, useData } from '../live.ts';
import { Mark, type State } from '../parts.tsx';
import { link } from '../route.ts';
import { t } from '../texts.ts';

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

export const Headline = ({ list: { data, failure } }: { list: Loaded<ProblemList> }): JSX.Element | null => {
  // An older answer must not stay green.
  if (failure) return <Mark state="warn">{t.health.unknown}</Mark>;
  if (!data) return null;

  const [worst] = data.problems;
  if (!worst) return <Mark state="ok">{t.nodeWorks}</Mark>;
  return <Mark state={stateOf(worst)}>{t.health.count(data.problems.length)}</Mark>;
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
