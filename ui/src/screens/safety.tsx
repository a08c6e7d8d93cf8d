// "Are my files safe?": four answers on the first screen, each with its next step.
import type { ComponentChildren, JSX } from 'preact';
import type { BucketsReply, NodeProblem, StatusReply } from '../api-types.ts';
import { post } from '../api.ts';
import { Mark, type State, Time, Trouble, useWork } from '../parts.tsx';
import { link } from '../route.ts';
import { t } from '../texts.ts';
import { ProblemTitle, isOfBackup } from './problems.tsx';
import { connect, missesChanges } from './recording.tsx';
import { WITNESSES } from './witnesses.tsx';

type Props = { folders: BucketsReply; status: StatusReply; problems: NodeProblem[]; reload: () => void };
type TileProps = { title: string; answer: JSX.Element; children: ComponentChildren };

const Tile = ({ title, answer, children }: TileProps): JSX.Element => (
  <li class="tile">
    <small>{title}</small>
    <p>{answer}</p>
    {children}
  </li>
);

const said = (state: State, text: string, time?: string): JSX.Element => (
  <Mark state={state}>
    {text} {time && <Time of={time} />}
  </Mark>
);

const byTime = (one: string, other: string): number => Date.parse(one) - Date.parse(other);

type ForAllProps = { label: string; names: string[]; work: (name: string) => Promise<unknown>; reload: () => void };

const ForAll = ({ label, names, work, reload }: ForAllProps): JSX.Element => {
  const { busy, failure, run } = useWork();
  return (
    <>
      <button
        type="button"
        class="plain"
        disabled={busy}
        onClick={() => run(() => Promise.all(names.map((name) => work(name))).finally(reload))}
      >
        {label}
      </button>
      <Trouble failure={failure} />
    </>
  );
};

const Recording = ({ folders, problems, reload }: Props): JSX.Element => {
  const stopped = (folders.not_recording ?? []).filter(({ reason }) => reason !== 'elsewhere');
  const unmounted = stopped.filter(({ reason }) => reason !== 'passphrase').map(({ bucket }) => bucket);
  const mounted = folders.buckets.filter(({ state, home }) => state === 'mounted' && !home).length;
  const problem = problems.find(
    ({ code, severity }) =>
      severity === 'error' ||
      ['not-recording', 'stray-files', 'mount-differs', 'mass-change', 'files-excluded'].includes(code),
  );
  const isPartial =
    !!folders.mounted_elsewhere?.length ||
    !!folders.not_imported?.length ||
    folders.buckets.some(({ importing }) => importing);

  let answer = mounted > 0 ? said('ok', t.safety.on(mounted)) : said('none', t.safety.noneMounted);
  let step = <a href={link('ledger')}>{t.safety.seeChanges}</a>;
  if (stopped.length > 0 && problem?.severity !== 'error') {
    answer = said('warn', t.safety.off(stopped.length));
    step =
      unmounted.length > 0 ? (
        <ForAll label={t.safety.resume} names={unmounted} work={connect} reload={reload} />
      ) : (
        <small>{t.safety.seeBelow}</small>
      );
  } else if (problem) {
    answer = <ProblemTitle problem={problem} />;
    step = <a href={link('status')}>{t.safety.fix}</a>;
  } else if (isPartial) {
    answer = said('warn', t.safety.partial);
    step = <small>{t.safety.seeBelow}</small>;
  }

  return (
    <Tile title={t.safety.recording} answer={answer}>
      {step}
    </Tile>
  );
};

const verify = (name: string): Promise<unknown> => post(`/v1/buckets/${name}/verify`);

const LastCheck = ({ folders: { buckets }, problems, reload }: Props): JSX.Element => {
  const differing = buckets.find(({ checked }) => checked && checked.damaged + checked.missing + checked.foreign > 0);
  const problem = problems.find(
    ({ area, code }) => area === 'checks' || ['files-differ', 'versions-damaged', 'versions-missing'].includes(code),
  );
  const locked = buckets.filter((bucket) => bucket.locked).length;
  const times = buckets.flatMap(({ checked }) => checked?.time ?? []).toSorted(byTime);

  let answer = said('ok', t.safety.passed, times[0]);
  let step = (
    <ForAll label={t.safety.checkAll} names={buckets.map(({ origin }) => origin)} work={verify} reload={reload} />
  );
  if (differing) {
    answer = said('warn', t.safety.differences);
    step = <a href={link('findings', differing.origin)}>{t.safety.fix}</a>;
  } else if (problem) {
    answer = <ProblemTitle problem={problem} />;
    step = <a href={link('status')}>{t.safety.fix}</a>;
  } else if (locked > 0) answer = said('none', t.safety.locked(locked));
  else if (times.length < buckets.length) answer = said('none', t.safety.unchecked(buckets.length - times.length));

  return (
    <Tile title={t.safety.check} answer={answer}>
      {step}
    </Tile>
  );
};

const backupOf = ({ status, problems }: Props): JSX.Element => {
  const { offsite } = status;
  const problem = problems.find(isOfBackup);
  if (offsite?.problem) return said('bad', t.health.titles['backup-failed']);
  if (problem) return <ProblemTitle problem={problem} />;
  if (!offsite) return said('warn', t.safety.noBackup);
  if (offsite.lacks.length > 0) return said('warn', t.health.titles['backup-incomplete']);
  if (missesChanges(status)) return said('warn', t.safety.unrecorded);
  if (offsite.same_disk) return said('warn', t.safety.sameDisk);
  return offsite.tested ? said('ok', t.safety.tested, offsite.tested) : said('warn', t.safety.untested);
};

const timeOf = ({ status: { witnesses = [] }, problems }: Props): JSX.Element => {
  const problem = problems.find(({ code }) => code === 'witness-failed');
  const newest = witnesses
    .flatMap((witness) => witness.confirmed_time ?? [])
    .toSorted(byTime)
    .at(-1);
  if (problem) return <ProblemTitle problem={problem} />;
  if (!newest) return said('warn', t.safety.unconfirmed);
  if (witnesses.some(({ unconfirmed }) => unconfirmed === 0)) return said('ok', t.safety.confirmed, newest);
  return said('busy', t.safety.confirmedBefore, newest);
};

export const Safety = (props: Props): JSX.Element => (
  <ul class="tiles" aria-label={t.safety.title}>
    <Recording {...props} />
    <LastCheck {...props} />
    <Tile title={t.screens.backup} answer={backupOf(props)}>
      <a href={link('backup')}>{props.status.offsite ? t.safety.manageBackup : t.safety.addBackup}</a>
    </Tile>
    <Tile title={t.safety.time} answer={timeOf(props)}>
      <a href={WITNESSES}>{props.status.witnesses?.length ? t.safety.manageWitnesses : t.safety.addWitness}</a>
    </Tile>
  </ul>
);
