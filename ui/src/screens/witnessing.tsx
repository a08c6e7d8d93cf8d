// "Be a witness for somebody else": the logs that this node cosigns.
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { Contacts, Status, WitnessFor, WitnessedLog, Witnesses } from '../api-types.ts';
import { ask, failureOf, post } from '../api.ts';
import { Ask, type Fields, Tick } from '../form.tsx';
import { safe } from '../format.ts';
import { useData } from '../live.ts';
import { Command, Dialog, Mark, Trouble } from '../parts.tsx';
import { t } from '../texts.ts';

const witnessFor = (json: WitnessFor): Promise<WitnessedLog> => post('/v1/witnessed', json);

export const Witnessing = (): JSX.Element => {
  const { data, failure, reload } = useData(() => ask<Witnesses>('/v1/witnesses'), []);
  const { data: status } = useData(() => ask<Status>('/v1/status'), []);
  const [isAdding, setIsAdding] = useState(false);
  const [shown, setShown] = useState<WitnessedLog | null>(null);
  const show = (log: WitnessedLog): void => {
    setShown(log);
    reload();
  };
  const words = t.witnessing;
  const logs = data?.logs ?? [];
  const isUnreachable = !!status && !status.node.sites;
  return (
    <section class="card">
      <h2>{words.title}</h2>
      <p>{words.explained}</p>
      {logs.length > 0 && isUnreachable && <Unreachable />}
      {logs.length > 0 && (
        <ul class="results">
          {logs.map((log) => (
            <One key={log.log} log={log} show={show} reload={reload} />
          ))}
        </ul>
      )}
      <Trouble failure={failure} />
      <div class="row">
        <button type="button" onClick={() => setIsAdding(true)}>
          {words.begin}
        </button>
      </div>
      {isAdding && <Begin isUnreachable={isUnreachable} done={show} close={() => setIsAdding(false)} />}
      {shown && !isAdding && (
        <ForOwner
          log={shown}
          close={() => {
            setShown(null);
            // Cosigning has no event, and the owner may have asked by now.
            reload();
          }}
        />
      )}
    </section>
  );
};

const Unreachable = (): JSX.Element => (
  <>
    <p>
      <Mark state="warn">{t.witnessing.unreachable}</Mark>
    </p>
    <Command text="wizefs stop; wizefs node --site-listen 0.0.0.0:8080" />
  </>
);

type OneProps = { log: WitnessedLog; show: (log: WitnessedLog) => void; reload: () => void };

const One = ({ log, show, reload }: OneProps): JSX.Element => {
  const [asks, setAsks] = useState<'again' | 'end' | null>(null);
  const close = (): void => setAsks(null);
  const words = t.witnessing;
  const name = safe(log.name);
  const again = async (): Promise<void> => {
    const begun = await witnessFor({ who: log.name, again: true });
    close();
    show(begun);
  };
  const end = (): Promise<void> => witnessFor({ who: log.name, end: true }).then(reload);
  const action = (label: string, act: () => void): JSX.Element => (
    <button type="button" class="plain" aria-label={`${label}: ${name}`} onClick={act}>
      {label}
    </button>
  );
  return (
    <li>
      <b>{name}</b>
      <p>
        {log.size > 0 ? <Mark state="ok">{words.signed(log.size)}</Mark> : <Mark state="none">{words.notAsked}</Mark>}
      </p>
      {log.conflict && (
        <p>
          <Mark state="warn">{words.conflict}</Mark> <code>{safe(log.conflict)}</code>
        </p>
      )}
      <div class="actions">
        {action(words.showKey, () => show(log))}
        {action(words.again, () => setAsks('again'))}
        {action(words.end, () => setAsks('end'))}
      </div>
      {asks === 'again' && (
        <Ask title={`${words.again}: ${name}`} action={words.again} isFinal send={again} close={close}>
          <p>{words.againText}</p>
        </Ask>
      )}
      {asks === 'end' && (
        <Ask title={`${words.end}: ${name}`} action={words.end} isFinal send={end} close={close}>
          <p>{words.endText}</p>
        </Ask>
      )}
    </li>
  );
};

/** What the owner of the log needs to add this witness. */
const ForOwner = ({ log, close }: { log: WitnessedLog; close: () => void }): JSX.Element => (
  <Dialog title={t.witnessing.isWitness(safe(log.name))} close={close}>
    <p>{t.witnessing.giveThese}</p>
    <h3>{t.witnesses.address}</h3>
    <Command text={log.url} />
    <h3>{t.witnessing.key}</h3>
    <Command text={log.key} />
  </Dialog>
);

/** Stands for a log whose owner is no contact. No contact can have this name. */
const BY_KEY = '+';

type BeginProps = { isUnreachable: boolean; done: (log: WitnessedLog) => void; close: () => void };

const Begin = ({ isUnreachable, done, close }: BeginProps): JSX.Element => {
  const { data } = useData(() => ask<Contacts>('/v1/contacts'), [], false);
  const [who, setWho] = useState('');
  const [hadOtherKey, setHadOtherKey] = useState(false);
  const [again, setAgain] = useState(false);
  const send = async (field: Fields): Promise<void> => {
    try {
      done(await witnessFor({ who: field('key') || who, at: field('at').trim() || null, again }));
    } catch (error) {
      if (failureOf(error).kind === 'refused') setHadOtherKey(true);
      throw error;
    }
  };
  // Only a card has the key of a log, and only a contact with a card has an address.
  const contacts = data?.contacts.filter(({ request, address }) => !request && address) ?? [];
  const words = t.witnessing;
  return (
    <Ask title={words.begin} action={words.beginNow} send={send} close={close}>
      {isUnreachable && <Unreachable />}
      <label>
        {words.forWhom}
        <select value={who} required onChange={(event) => setWho(event.currentTarget.value)}>
          <option value="" />
          {contacts.map(({ name }) => (
            <option key={name} value={name}>
              {safe(name)}
            </option>
          ))}
          <option value={BY_KEY}>{words.noContact}</option>
        </select>
      </label>
      {who === BY_KEY && (
        <label>
          {words.keyOfLog}
          <input name="key" required spellcheck={false} />
        </label>
      )}
      <label>
        {words.reachedAt}
        <input name="at" type="url" placeholder="https://example.org" required={isUnreachable} />
      </label>
      {hadOtherKey && <Tick label={words.newKey} is={again} set={setAgain} />}
    </Ask>
  );
};
