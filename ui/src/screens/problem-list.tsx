// The node's problems, each with its next step in words and a button for each of its actions.
import type { JSX } from 'preact';
import type { NodeProblem, ProblemList } from '../api-types.ts';
import { post } from '../api.ts';
import { safe } from '../format.ts';
import type { Loaded } from '../live.ts';
import { NodeText, Time, Trouble, useWork } from '../parts.tsx';
import { may } from '../role.ts';
import { link } from '../route.ts';
import { t } from '../texts.ts';
import { care } from '../texts/care.ts';
import { Headline, ProblemTitle } from './problems.tsx';
import { Remedy } from './remedy.tsx';
import { WITNESSES } from './witnesses.tsx';

/** The screen on which a problem can be repaired. */
const placeOf = ({ code, area, subject }: NodeProblem): string | null => {
  if (code === 'files-differ') return link('findings', subject);
  if (code === 'mass-change') return link('activity', subject);
  if (area === 'versions' || code === 'files-excluded') return link('versions', subject);
  if (area === 'buckets') return link('folders');
  if (area === 'witness') return WITNESSES;
  if (area === 'mail') return link('messages');
  if (area === 'offsite') return link('backup');
  if (code === 'token-cannot-write') return link('settings');
  return ['cluster', 'shard'].includes(area) ? link('computers') : null;
};

/** Without `reload`, the problem is acknowledged already. */
const Item = ({ problem, reload }: { problem: NodeProblem; reload?: () => void }): JSX.Element => {
  const { code, subject, actions = [] } = problem;
  const { busy, failure, run } = useWork();
  const advice: Record<string, string> = care.advice;
  const place = may('owner') && placeOf(problem);
  const acknowledge = (): void => run(() => post('/v1/problems/acknowledge', { code, subject }).then(reload));

  return (
    <li data-problem={code}>
      <p>
        <ProblemTitle problem={problem} /> {place ? <a href={place}>{safe(subject) || t.past.open}</a> : safe(subject)}
      </p>
      <NodeText>
        <p>{safe(problem.message)}</p>
      </NodeText>
      <p>{advice[code]}</p>
      {may('owner') && (
        <div class="row">
          {actions.map((action, at) => (
            <Remedy key={action.do} action={action} isMain={at === 0} changed={() => reload?.()} />
          ))}
          {reload && problem.can_acknowledge && (
            <button type="button" disabled={busy} onClick={acknowledge}>
              {t.health.acknowledge}
            </button>
          )}
        </div>
      )}
      <Trouble failure={failure} />
      <details>
        <summary>{care.remedies.byCommand}</summary>
        <p class="copy" lang="en">
          {safe(problem.remedy)}
        </p>
      </details>
      <small>
        {t.health.since} <Time of={problem.since} />
      </small>
    </li>
  );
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
