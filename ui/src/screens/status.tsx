// Can the node work? What was kept outside, how the day went, and what wizefs doctor finds.
import type { JSX } from 'preact';
import type { Doctor, DoctorCheck, NodeProblem, Sample, Samples } from '../api-types.ts';
import { ask, post } from '../api.ts';
import { number, safe, size } from '../format.ts';
import { useData } from '../live.ts';
import { FromOthers, loadStatus } from '../others.tsx';
import { Mark, NodeText, type State, Time, Title, Trouble, useWork } from '../parts.tsx';
import { t } from '../texts.ts';
import { Chart } from '../chart.tsx';
import { may } from '../role.ts';
import { Alerts } from './alerts.tsx';
import { Checkpoint } from './checkpoint.tsx';
import { Problems } from './problem-list.tsx';
import { useProblems } from './problems.tsx';

export const Status = (): JSX.Element => {
  const { data, failure, reload } = useData(loadStatus, []);
  const node = data?.node;
  const ledger = data?.ledger;
  const list = useProblems();
  return (
    <>
      <Title>{t.screens.status}</Title>
      <Trouble failure={failure} again={reload} />
      <Problems list={list} />
      <FromOthers />
      {may('owner') && <Alerts />}
      {node && ledger && (
        <dl>
          <div>
            <dt>{t.version}</dt>
            <dd>{node.version}</dd>
          </div>
          <div>
            <dt>{t.runsSince}</dt>
            <dd>{node.since && <Time of={node.since} />}</dd>
          </div>
          <div>
            <dt>{t.transactions}</dt>
            <dd>{number(ledger.transactions)}</dd>
          </div>
          <div>
            <dt>{t.waitingNow}</dt>
            <dd>{number(ledger.pending + ledger.unsettled)}</dd>
          </div>
        </dl>
      )}
      {data && <Checkpoint status={data} done={reload} />}
      <Day />
      {may('owner') && list.data && <DoctorList listed={list.data.problems} />}
    </>
  );
};

const Day = (): JSX.Element => {
  const { data, failure } = useData(() => ask<Samples>('/v1/samples'), []);
  const samples = data?.samples ?? [];
  const charts: [string, (sample: Sample) => number, (value: number) => string][] = [
    [t.recordedChart, (sample) => sample.transactions, number],
    [t.waitingChart, (sample) => sample.pending + sample.unsettled, number],
    [t.memoryChart, (sample) => sample.memory, size],
    [t.diskChart, (sample) => sample.free, size],
  ];
  return (
    <section aria-label={t.lastDay}>
      <h2>{t.lastDay}</h2>
      <Trouble failure={failure} />
      <div class="charts">
        {charts.map(([title, value, show]) => (
          <Chart
            key={title}
            title={title}
            points={samples.map((sample) => ({ time: sample.time, value: value(sample) }))}
            show={show}
          />
        ))}
      </div>
    </section>
  );
};

const STATES: Record<string, State> = { ok: 'ok', fixed: 'ok', warning: 'warn', error: 'bad' };

/** The subject in the language of the page, and then what the node says about it. */
const Findings = ({ checks }: { checks: DoctorCheck[] }): JSX.Element => (
  <ul class="results">
    {checks.map((check) => (
      <li key={check.check + check.message}>
        <Mark state={STATES[check.status] ?? 'none'}>
          {t.checks[check.check as keyof typeof t.checks] ?? check.check}
        </Mark>
        <NodeText>
          {safe(check.message)}
          {check.hint && (
            <>
              <br />
              <small>{safe(check.hint)}</small>
            </>
          )}
        </NodeText>
      </li>
    ))}
  </ul>
);

/** The checks of the installation. Problems that are `listed` above are not repeated. */
const DoctorList = ({ listed }: { listed: NodeProblem[] }): JSX.Element => {
  const keys = listed.map(({ code, subject }) => code + subject);
  const { data, failure, reload } = useData(() => ask<Doctor>('/v1/doctor'), keys, false);
  const { busy, failure: unfixed, run } = useWork();
  const fix = (): void =>
    run(async () => {
      await post('/v1/doctor/fix');
      reload();
    });
  const checks = data?.checks ?? [];
  const bad = checks.filter((check) => STATES[check.status] !== 'ok');
  const unlisted = bad.filter((check) => !listed.some(({ message }) => message === check.message));
  const fine = checks.filter((check) => STATES[check.status] === 'ok');
  return (
    <section aria-label={t.doctor}>
      <h2>{t.doctor}</h2>
      <Trouble failure={failure ?? unfixed} again={reload} />
      {unlisted.length > 0 && <Findings checks={unlisted} />}
      {bad.length > 0 && (
        <button type="button" disabled={busy} onClick={fix}>
          {t.fix}
        </button>
      )}
      {fine.length > 0 && (
        <details>
          <summary>{t.checksFine(fine.length)}</summary>
          <Findings checks={fine} />
        </details>
      )}
    </section>
  );
};
