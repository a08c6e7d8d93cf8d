// The offsite store: what it has, and since when.
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { ErrorFields, OffsiteChecked, OffsiteStatus, OffsiteStore, Progress, Status } from '../api-types.ts';
import { all, lines } from '../api.ts';
import { Ask, Tick } from '../form.tsx';
import { safe, safeText, size } from '../format.ts';
import { useData, useProgress } from '../live.ts';
import { Mark, Moment, NodeText, Title, Trouble, useWork } from '../parts.tsx';
import { t } from '../texts.ts';
import { words } from '../texts/offsite.ts';
import { StoreForm, type Subject, problemOf } from './offsite-add.tsx';
import { ProblemTitle, isOfBackup } from './problems.tsx';
import { missesChanges } from './recording.tsx';
import { loadStatus } from '../others.tsx';
import { care } from '../texts/care.ts';
import { Rehearsal } from './rescue.tsx';

type Props = { status: Status; isStale: boolean; reload: () => void };

export const Backup = (): JSX.Element => {
  const { data, failure, reload } = useData(loadStatus, []);
  return (
    <>
      <Title>{t.screens.backup}</Title>
      <Trouble failure={failure} again={reload} />
      {data && <Offsite status={data} isStale={!!failure} reload={reload} />}
    </>
  );
};

const Offsite = ({ status, isStale, reload }: Props): JSX.Element => {
  const [edited, setEdited] = useState<Subject | null>(null);
  const [rehearses, setRehearses] = useState(false);
  const { offsite } = status;
  // An upload is no change of this history, so no event tells of it.
  useProgress(!!offsite, reload);
  return (
    <section aria-label={t.screens.backup}>
      {offsite ? (
        !isStale && <Store store={offsite} status={status} reload={reload} change={setEdited} />
      ) : (
        <>
          <p class="big">
            <Mark state="warn">{t.safety.answers['no-backup']}</Mark>
          </p>
          <p class="narrow">{words.store.why}</p>
          <button type="button" class="main" onClick={() => setEdited('first')}>
            {words.add.title}
          </button>
        </>
      )}
      {offsite && (
        <>
          <div class="row">
            <button type="button" onClick={() => setRehearses(true)}>
              {care.rescue.rehearse}
            </button>
            <button type="button" onClick={() => setEdited('further')}>
              {words.add.further}
            </button>
          </div>
          <p class="narrow">{words.add.rescue}</p>
        </>
      )}
      {rehearses && <Rehearsal close={() => setRehearses(false)} />}
      {edited && (
        <StoreForm
          of={edited}
          names={offsite?.stores?.map(({ name }) => name) ?? []}
          done={reload}
          close={() => setEdited(null)}
        />
      )}
    </section>
  );
};

type StandingProps = { store: OffsiteStatus; status: Status };

/** The tick needs all blocks, all contents, and no listed problem. */
const Standing = ({ store, status }: StandingProps): JSX.Element => {
  const { ledger, problems } = status;
  const listed = problems?.find(isOfBackup);
  const isAway = store.stores?.every(({ connected }) => !connected);
  if (store.problem) return <Mark state="bad">{problemOf(store.problem, store.store ?? '')}</Mark>;
  if (!store.time && !listed && !isAway) return <Mark state="busy">{words.store.isFirst}</Mark>;
  if (store.lacks.length > 0) return <Mark state="warn">{words.store.lacks}</Mark>;
  if (listed) return <ProblemTitle problem={listed} />;
  if (missesChanges(status)) return <Mark state="warn">{t.safety.answers.unrecorded}</Mark>;
  if (isAway) return <Mark state="warn">{words.store.awaitsDisk}</Mark>;
  if (store.block !== ledger.height || ledger.pending > 0) return <Mark state="busy">{words.store.isSending}</Mark>;
  if (ledger.unsettled > 0) return <Mark state="busy">{words.store.isWritten}</Mark>;
  return <Mark state="ok">{words.store.isComplete}</Mark>;
};

const Said = ({ problem }: { problem: ErrorFields }): JSX.Element => (
  <NodeText>
    <p>{safeText(problem.message)}</p>
    {problem.hint && <p>{safeText(problem.hint)}</p>}
  </NodeText>
);

const Facts = ({ store }: { store: OffsiteStatus }): JSX.Element => (
  <>
    {store.problem && <Said problem={store.problem} />}
    {store.lacks.length > 0 && (
      <NodeText>
        <ul>
          {store.lacks.map((line) => (
            <li key={line}>{safe(line)}</li>
          ))}
        </ul>
      </NodeText>
    )}
    {store.same_disk && (
      <p>
        <Mark state="warn">{words.store.sameDisk}</Mark>
      </p>
    )}
  </>
);

const Reach = ({ store, onlyThere }: { store: OffsiteStore; onlyThere: number }): JSX.Element => (
  <>
    <p class="copy">
      <code>{safe(store.store)}</code>
    </p>
    {store.time && (
      <p>
        {words.store.last} <Moment of={store.time} />
      </p>
    )}
    <p>
      {words.store.has(size(store.bytes))}. {onlyThere > 0 && words.store.onlyThere(size(onlyThere))}
    </p>
    <p>
      {words.store.tested} {store.tested ? <Moment of={store.tested} /> : words.store.notYet}
    </p>
  </>
);

const Findings = ({ checked: { damaged, lost, problem } }: { checked: OffsiteChecked }): JSX.Element => {
  if (damaged.length === 0) return <Mark state="ok">{words.store.isIntact}</Mark>;
  return (
    <>
      <Mark state="warn">{words.store.wasDamaged(damaged.length)}</Mark>{' '}
      {lost.length === 0 && !problem && words.store.isRepaired}
    </>
  );
};

interface RemovalProps {
  store: OffsiteStore;
  isOnly: boolean;
  reload: () => void;
  close: () => void;
}

const Removal = ({ store, isOnly, reload, close }: RemovalProps): JSX.Element => {
  const [hasFailed, setFailed] = useState(false);
  const [givesUp, setGivesUp] = useState(false);
  const send = async (): Promise<void> => {
    try {
      await all(`/v1/offsite?name=${encodeURIComponent(store.name)}&force=${givesUp}`, { method: 'DELETE' });
    } catch (error) {
      setFailed(true);
      throw error;
    }
    reload();
  };
  const title = isOnly ? words.remove.title : `${words.remove.title}: ${safe(store.name)}`;
  return (
    <Ask title={title} action={words.remove.title} isFinal send={send} close={close}>
      <p>{words.remove.text}</p>
      {hasFailed && <Tick label={words.remove.giveUp} is={givesUp} set={setGivesUp} />}
    </Ask>
  );
};

const Store = ({
  store,
  status,
  reload,
  change,
}: StandingProps & { reload: () => void; change: (store: OffsiteStore) => void }): JSX.Element => {
  const { busy, failure, run } = useWork();
  const [moved, setMoved] = useState(0);
  const [checked, setChecked] = useState<OffsiteChecked | null>(null);
  const [removed, setRemoved] = useState<OffsiteStore | null>(null);
  const stores = store.stores ?? [];
  const only = stores.length === 1 ? stores[0] : undefined;
  const buttons = (one: OffsiteStore): JSX.Element => (
    <>
      <button type="button" onClick={() => change(one)}>
        {words.add.change}
      </button>
      <button type="button" onClick={() => setRemoved(one)}>
        {words.remove.title}
      </button>
    </>
  );
  const work = (path: string): void =>
    run(async () => {
      setMoved(0);
      setChecked(null);
      for await (const line of lines<{ progress: Progress } | OffsiteChecked | OffsiteStatus>(path, {
        method: 'POST',
      })) {
        if ('progress' in line) setMoved(line.progress.bytes);
        else if ('damaged' in line) setChecked(line);
      }
      reload();
    });
  return (
    <div class="card">
      <p class="big" role="status">
        {(store.problem || !failure) && <Standing store={store} status={status} />}
      </p>
      <Facts store={store} />
      {only && <Reach store={only} onlyThere={store.only_there} />}
      <p role="status">{checked && !store.problem && <Findings checked={checked} />}</p>
      {!store.problem && (
        <Trouble failure={failure} text={failure ? problemOf(failure, store.store ?? '') : undefined} isOpen />
      )}
      <div class="row">
        <button type="button" class="main" disabled={busy} onClick={() => work('/v1/offsite/sync?list=true')}>
          {words.store.send}
        </button>
        <button type="button" disabled={busy} onClick={() => work('/v1/offsite/check?read=true')}>
          {words.store.check}
        </button>
        {only && buttons(only)}
        {busy && <Mark state="busy">{words.store.isWorking(size(moved))}</Mark>}
      </div>
      {!only &&
        stores.map((one) => (
          <section key={one.name} aria-label={safe(one.name)}>
            <h2>{one.connected ? safe(one.name) : `${safe(one.name)} (${words.store.isAway})`}</h2>
            {one.problem && one.problem.message !== store.problem?.message && <Said problem={one.problem} />}
            <Reach store={one} onlyThere={0} />
            <div class="row">{buttons(one)}</div>
          </section>
        ))}
      {removed && (
        <Removal store={removed} isOnly={only !== undefined} reload={reload} close={() => setRemoved(null)} />
      )}
    </div>
  );
};
