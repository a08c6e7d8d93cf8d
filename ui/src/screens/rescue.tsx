// Restoring an empty computer from a backup, and rehearsing that. Both take what a person has after a fire.
import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { ErrorBody, NewRescue, Progress, RescueBegun, Rescued } from '../api-types.ts';
import { Failure, ask, awaited, post } from '../api.ts';
import { Tick } from '../form.tsx';
import { number, safe, size } from '../format.ts';
import type { Warned } from '../heard.ts';
import { Dialog, Mark, Moment, NodeText, Said, Trouble, useWork } from '../parts.tsx';
import { work } from '../past.ts';
import { rescuing } from '../rescuing.ts';
import { t } from '../texts.ts';
import { care } from '../texts/care.ts';
import { words as offsite } from '../texts/offsite.ts';
import { FolderField, expanded } from './folder-field.tsx';
import { INSIDE, KeyFields, RecoveryField, recoveryIn } from './offsite-add.tsx';
import { Warnings } from './warnings.tsx';

const words = care.rescue;
const POLL_INTERVAL = 500;

type FormProps = {
  action: string;
  send: (request: NewRescue) => Promise<unknown>;
  close: () => void;
  children?: ComponentChildren;
};

const Form = ({ action, send, close, children }: FormProps): JSX.Element => {
  const { busy, failure, run } = useWork();
  const [from, setFrom] = useState<string | null>(null);
  const [hasKey, setHasKey] = useState(false);
  const submit = (event: Event): void => {
    event.preventDefault();
    const form = new FormData(event.currentTarget as HTMLFormElement);
    const field = (name: string): string | null => (form.get(name) as string | null)?.trim() ?? null;
    run(async () => {
      const recovery = (await recoveryIn(form)) ?? '';
      await send({ recovery, from: from && (await expanded(from)), key_id: field('id'), key_secret: field('secret') });
    });
  };
  return (
    <form onSubmit={submit} autocomplete="off">
      <RecoveryField />
      <Tick label={words.elsewhere} is={from !== null} set={(is) => setFrom(is ? '' : null)} />
      {from !== null && <FolderField label={offsite.add.address} value={from} set={setFrom} inside={INSIDE} ifThere />}
      <Tick label={words.key} is={hasKey} set={setHasKey} />
      {hasKey && <KeyFields isRequired />}
      {children}
      <Trouble failure={failure} text={failure?.kind === 'unauthorised' ? words.refused : undefined} isOpen />
      <div class="row">
        <button type="submit" class="main" disabled={busy}>
          {action}
        </button>
        <button type="button" onClick={close}>
          {t.cancel}
        </button>
      </div>
    </form>
  );
};

const Working = ({ text }: { text: string }): JSX.Element => (
  <>
    <Said text={text} done={false} />
    <p aria-hidden="true">
      <Mark state="busy">{text}</Mark>
    </p>
    <progress aria-label={text} />
  </>
);

type Result = Rescued & Warned;

const Verdict = ({ result }: { result: Result }): JSX.Element => {
  const { buckets, files, whole, lacks, gap, incomplete, trial } = result;
  if (whole) return <Mark state="ok">{(trial ? words.rehearsed : words.done)(number(buckets), number(files))}</Mark>;
  const lacksAny = lacks.length > 0 || !!gap || incomplete;
  return lacksAny ? <Mark state="bad">{words.notAll}</Mark> : <Mark state="warn">{words.differs}</Mark>;
};

const Outcome = ({ result }: { result: Result }): JSX.Element => {
  const { lacks, gap, store } = result;
  return (
    <div role="status">
      <p>
        <Verdict result={result} />
      </p>
      <p class="copy">
        <code>{safe(store)}</code>
      </p>
      <p>
        {words.asOf} <Moment of={result.time} />
      </p>
      {lacks.length > 0 && (
        <>
          <p>{words.lacks}</p>
          <ul class="names" tabIndex={0} lang="en">
            {lacks.map((line) => (
              <li key={line}>{safe(line)}</li>
            ))}
          </ul>
        </>
      )}
      {gap && (
        <>
          <p>{words.gap}</p>
          <NodeText>{safe(gap)}</NodeText>
        </>
      )}
      <Warnings of={result.warning_list} />
    </div>
  );
};

export const Rehearsal = ({ close }: { close: () => void }): JSX.Element => {
  const [place, setPlace] = useState<string | null>(null);
  const [progress, setProgress] = useState<Progress | null>(null);
  const [result, setResult] = useState<Result | null>(null);
  // Closing the dialog stops the rehearsal.
  const [closed] = useState(() => new AbortController());
  useEffect(() => () => closed.abort(), []);
  const send = async (request: NewRescue): Promise<void> => {
    const json = { ...request, place: place && (await expanded(place)) };
    const options = { method: 'POST', json, signal: closed.signal, showsWarnings: true };
    setProgress({ files: 0, bytes: 0 });
    try {
      setResult(await work<Result>('/v1/offsite/rehearse', options, (line) => setProgress(line.progress)));
    } catch (error) {
      if (!closed.signal.aborted) throw error;
    } finally {
      setProgress(null);
    }
  };
  return (
    <Dialog title={words.rehearse} close={close}>
      {result ? (
        <Outcome result={result} />
      ) : (
        <>
          <p>{words.rehearseWhy}</p>
          <Form action={words.beginRehearsal} send={send} close={close}>
            <Tick label={words.otherDisk} is={place !== null} set={(is) => setPlace(is ? '' : null)} />
            {place !== null && <FolderField label={words.place} value={place} set={setPlace} />}
            {progress && <Working text={words.working(size(progress.bytes))} />}
          </Form>
        </>
      )}
    </Dialog>
  );
};

type Step = { progress: Progress } | ErrorBody | Result;

/** Null while the old node still has the address, or nobody has. */
const stepAt = async (url: string): Promise<Step | null> => {
  const reply = await fetch(url).catch(() => null);
  return reply?.ok ? ((await reply.json()) as Step) : null;
};

const hasNode = (): Promise<boolean> =>
  ask('/v1/me', { isFinal: true }).then(
    () => true,
    // A restored node may want a token.
    (error: unknown) => error instanceof Failure && error.kind === 'unauthorised',
  );

const Following = ({ url }: { url: string }): JSX.Element => {
  const [opened, setOpened] = useState(0);
  const [step, setStep] = useState<Step>({ progress: { files: 0, bytes: 0 } });
  const [isBack, setBack] = useState(false);
  const isDone = 'lacks' in step;
  useEffect(() => {
    if (isBack) return undefined;
    const look = async (): Promise<void> => {
      if (isDone) return setBack(await hasNode());
      const next = await stepAt(url);
      if (next) setStep((last) => ('lacks' in last ? last : next));
    };
    const timer = setInterval(look, POLL_INTERVAL);
    return () => clearInterval(timer);
  }, [isDone, isBack]);

  // The page behind has no node meanwhile, so the dialog opens again.
  return (
    <Dialog key={opened} title={t.fromBackup} close={() => (isBack ? location.reload() : setOpened(opened + 1))}>
      <Standing url={url} step={step} isBack={isBack} />
    </Dialog>
  );
};

const Standing = ({ url, step, isBack }: { url: string; step: Step; isBack: boolean }): JSX.Element => {
  if ('progress' in step)
    return (
      <>
        <Working text={words.working(size(step.progress.bytes))} />
        <p>{words.staysOn}</p>
      </>
    );
  if ('error' in step) {
    const { kind, message, hint } = step.error;
    return (
      <Trouble failure={new Failure(kind, message, hint)} again={() => void fetch(url, { method: 'POST' })} isOpen />
    );
  }
  return (
    <>
      <Outcome result={step} />
      <p>{words.setAlerts}</p>
      <div class="row">
        <button type="button" class="main" disabled={!isBack} onClick={() => location.reload()}>
          {words.toFolders}
        </button>
        {!isBack && <Mark state="busy">{words.starting}</Mark>}
      </div>
    </>
  );
};

const close = (): void => {
  rescuing.value = null;
};

const begin = async (request: NewRescue): Promise<void> => {
  const { url } = await post<RescueBegun>('/v1/offsite/rescue', request);
  rescuing.value = { step: 'working', url };
  awaited.value = words.isAway;
};

export const Rescuing = (): JSX.Element | null => {
  const now = rescuing.value;
  if (!now) return null;
  if (now.step === 'working') return <Following url={now.url} />;
  return (
    <Dialog title={t.fromBackup} close={close}>
      <p>{words.why}</p>
      <Form action={words.begin} send={begin} close={close} />
    </Dialog>
  );
};
