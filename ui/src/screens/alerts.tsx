// Who is told of problems: the setting, its form, and a test.
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { type Way, alertOf, commandOf } from '../alert-ways.ts';
import type { Alerts as Settings } from '../api-types.ts';
import { ask, post } from '../api.ts';
import { Ask, type Fields } from '../form.tsx';
import { safe } from '../format.ts';
import { useData } from '../live.ts';
import { Mark, Trouble, useWork } from '../parts.tsx';
import { me } from '../role.ts';
import { care } from '../texts/care.ts';

const words = care.alerts;
const URL = '/v1/alerts';
const TYPES: Record<Way, string> = { off: 'hidden', push: 'url', mail: 'email', command: 'text' };

type FormProps = { present: Settings; changed: () => void; close: () => void };

const Form = ({ present, changed, close }: FormProps): JSX.Element => {
  const saved = alertOf(present.notify ?? '');
  const [way, setWay] = useState<Way>(present.notify || present.heartbeat ? saved.way : 'push');
  const send = (field: Fields): Promise<void> => {
    const json = { notify: commandOf({ way, target: field('target') }), heartbeat: field('heartbeat').trim() };
    return ask(URL, { method: 'PATCH', json }).then(changed);
  };
  return (
    <Ask title={words.title} action={words.save} send={send} close={close}>
      <label>
        {words.how}
        <select value={way} onChange={(event) => setWay(event.currentTarget.value as Way)}>
          {Object.entries(words.ways).map(([value, label]) => (
            <option key={value} value={value}>
              {label}
            </option>
          ))}
        </select>
      </label>
      {way !== 'off' && (
        <div key={way}>
          <label>
            {words.targets[way]}
            <input
              name="target"
              type={TYPES[way] as 'text'}
              required
              spellcheck={false}
              defaultValue={way === saved.way ? saved.target : ''}
            />
          </label>
          <p>
            <small>{words.examples[way]}</small>
          </p>
        </div>
      )}
      <label>
        {words.heartbeat}
        <input name="heartbeat" type="url" spellcheck={false} defaultValue={present.heartbeat ?? ''} />
      </label>
      <p>
        <small>{words.heartbeatWhy}</small>
      </p>
    </Ask>
  );
};

const Present = ({ settings, reload }: { settings: Settings; reload: () => void }): JSX.Element => {
  const [changes, setChanges] = useState(false);
  const [isSent, setSent] = useState(false);
  const { busy, failure, run } = useWork();
  const { notify, heartbeat } = settings;
  const { way, target } = alertOf(notify ?? '');
  const isSet = !!(notify || heartbeat);
  const test = (): void =>
    run(async () => {
      setSent(false);
      if (notify) await post(`${URL}/notify`);
      if (heartbeat) await post(`${URL}/heartbeat`);
      setSent(true);
    });
  const changed = (): void => {
    setSent(false);
    reload();
  };
  return (
    <>
      {!isSet && (
        <p>
          <Mark state="warn">{words.none}</Mark>
        </p>
      )}
      {notify && (
        <p class="copy">
          {words.ways[way]}: <code>{safe(target)}</code>
        </p>
      )}
      {heartbeat && (
        <p class="copy">
          {words.heartbeatIs}: <code>{safe(heartbeat)}</code>
        </p>
      )}
      <div class="row">
        <button type="button" onClick={() => setChanges(true)}>
          {isSet ? words.change : words.set}
        </button>
        {isSet && (
          <button type="button" disabled={busy} onClick={test}>
            {words.test}
          </button>
        )}
        <span role="status">{isSent && <Mark state="ok">{words.isSent}</Mark>}</span>
      </div>
      <Trouble failure={failure} isOpen />
      {changes && <Form present={settings} changed={changed} close={() => setChanges(false)} />}
    </>
  );
};

const Loaded = (): JSX.Element => {
  const { data, failure, reload } = useData(() => ask<Settings>(URL), [], false);
  return data ? <Present settings={data} reload={reload} /> : <Trouble failure={failure} again={reload} />;
};

/** A session that is not the owner's is asked to sign in only if it wants to see them. */
export const Alerts = (): JSX.Element => {
  const [isWanted, setWanted] = useState(false);
  return (
    <section aria-label={words.title}>
      <h2>{words.title}</h2>
      <p class="narrow">{words.why}</p>
      {isWanted || me.value?.is_owner ? (
        <Loaded />
      ) : (
        <button type="button" onClick={() => setWanted(true)}>
          {words.asOwner}
        </button>
      )}
    </section>
  );
};
