// "Are my files safe?": the node's four answers on the first screen, each with its next step.
import type { ComponentChildren, JSX } from 'preact';
import type { Safety as Answers, SafetyAnswer } from '../api-types.ts';
import { post } from '../api.ts';
import { Mark, Time, Trouble, useWork } from '../parts.tsx';
import { link } from '../route.ts';
import { t } from '../texts.ts';
import { connect } from './recording.tsx';
import { WITNESSES } from './witnesses.tsx';

const titles: Record<string, string> = t.health.titles;
const answers: Record<string, string | ((count: number) => string)> = t.safety.answers;

const textOf = ({ code, count, message }: SafetyAnswer): string => {
  const text = answers[code] ?? titles[code] ?? message;
  return typeof text === 'string' ? text : text(count);
};

type TileProps = { title: string; answer: SafetyAnswer; children: ComponentChildren };

const Tile = ({ title, answer, children }: TileProps): JSX.Element => (
  <li class="tile">
    <small>{title}</small>
    <p>
      <Mark state={answer.state}>
        {textOf(answer)} {answer.time && <Time of={answer.time} />}
      </Mark>
    </p>
    {children}
  </li>
);

const bucketsOf = ({ actions }: SafetyAnswer): string[] => actions.flatMap((it) => ('bucket' in it ? it.bucket : []));

type StepProps = { answer: SafetyAnswer; reload: () => void };
type ForAllProps = StepProps & { label: string; work: (name: string) => Promise<unknown> };

const ForAll = ({ label, answer, work, reload }: ForAllProps): JSX.Element => {
  const { busy, failure, run } = useWork();
  const begin = (): void => run(() => Promise.all(bucketsOf(answer).map((name) => work(name))).finally(reload));
  return (
    <>
      <button type="button" class="plain" disabled={busy} onClick={begin}>
        {label}
      </button>
      <Trouble failure={failure} />
    </>
  );
};

const RecordingStep = ({ answer, reload }: StepProps): JSX.Element => {
  if (answer.code in titles) return <a href={link('status')}>{t.safety.fix}</a>;
  if (answer.actions.length > 0)
    return <ForAll label={t.safety.resume} answer={answer} work={connect} reload={reload} />;
  if (answer.state === 'warn') return <small>{t.safety.seeBelow}</small>;
  return <a href={link('ledger')}>{t.safety.seeChanges}</a>;
};

const verify = (name: string): Promise<unknown> => post(`/v1/buckets/${name}/verify`);

const CheckStep = ({ answer, reload }: StepProps): JSX.Element => {
  if (answer.code in titles) return <a href={link('status')}>{t.safety.fix}</a>;
  if (answer.code === 'locked') return <small>{t.safety.seeBelow}</small>;
  if (answer.code === 'differences') return <a href={link('findings', ...bucketsOf(answer))}>{t.safety.fix}</a>;
  return <ForAll label={t.safety.checkAll} answer={answer} work={verify} reload={reload} />;
};

export const Safety = ({ answers: all, reload }: { answers: Answers; reload: () => void }): JSX.Element => {
  const { recording, check, backup, time } = all;
  const needsWitness = time.actions.some((action) => action.do === 'add-witness');
  return (
    <ul class="tiles" aria-label={t.safety.title}>
      <Tile title={t.safety.recording} answer={recording}>
        <RecordingStep answer={recording} reload={reload} />
      </Tile>
      <Tile title={t.safety.check} answer={check}>
        <CheckStep answer={check} reload={reload} />
      </Tile>
      <Tile title={t.screens.backup} answer={backup}>
        <a href={link('backup')}>{backup.code === 'no-backup' ? t.safety.addBackup : t.safety.manageBackup}</a>
      </Tile>
      <Tile title={t.safety.time} answer={time}>
        <a href={WITNESSES}>{needsWitness ? t.safety.addWitness : t.safety.manageWitnesses}</a>
      </Tile>
    </ul>
  );
};
