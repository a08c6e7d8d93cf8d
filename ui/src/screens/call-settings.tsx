// The settings for calls: whether a hidden tab rings, and the relay.
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { Relay } from '../api-types.ts';
import { ask } from '../api.ts';
import { isInWindow } from '../calls/devices.ts';
import { ringsHidden, setRingsHidden } from '../calls/recent.ts';
import { AskButton, type Fields, Tick } from '../form.tsx';
import { safe } from '../format.ts';
import { Mark, Trouble, useWork } from '../parts.tsx';
import { words } from '../texts/calls.ts';
import { t } from '../texts.ts';

const Ring = (): JSX.Element => {
  const [permission, setPermission] = useState(globalThis.Notification?.permission);
  const change = (isOn: boolean): void => {
    setRingsHidden(isOn);
    if (isOn) void globalThis.Notification?.requestPermission().then(setPermission);
  };
  if (!isSecureContext) return <p>{words.problems.needsTls}</p>;
  return (
    <>
      <Tick label={words.settings.ring} is={ringsHidden.value} set={change} />
      <p>
        <small>{words.settings.ringText}</small>
      </p>
      {ringsHidden.value && permission !== 'granted' && (
        <p>
          <Mark state="warn">{words.settings.noNotifications}</Mark>
        </p>
      )}
    </>
  );
};

export const CallSettings = ({ relay, reload }: { relay: Relay | null; reload: () => void }): JSX.Element => {
  const { busy, failure, run } = useWork();
  const save = (field: Fields): Promise<void> => {
    const json = { url: field('url'), secret: field('secret'), always: field('always') !== '' };
    return ask('/v1/relay', { method: 'PUT', json }).then(reload);
  };
  const remove = (): Promise<void> => ask('/v1/relay', { method: 'DELETE' }).then(reload);
  const { settings } = words;
  return (
    <section class="card">
      <h2>{settings.title}</h2>
      {!isInWindow && <Ring />}
      <h3>{settings.relay}</h3>
      {!relay && <p>{settings.noRelay}</p>}
      {relay?.url && <p>{(relay.always ? settings.usedAlways : settings.used)(safe(relay.url))}</p>}
      {relay?.problem && (
        <p>
          <Mark state="bad">{safe(relay.problem)}</Mark>
        </p>
      )}
      <Trouble failure={failure} isOpen />
      <div class="row">
        <AskButton title={relay ? settings.change : settings.add} action={t.save} send={save}>
          <p>{settings.relayText}</p>
          <label>
            {settings.address}
            <input
              name="url"
              required
              spellcheck={false}
              placeholder="turn:example.org:3478"
              defaultValue={relay?.url}
            />
          </label>
          <label>
            {relay ? settings.newSecret : settings.secret}
            <input name="secret" type="password" required={!relay} autocomplete="off" />
          </label>
          <label class="tick">
            <input name="always" type="checkbox" defaultChecked={relay?.always} />
            {settings.always}
          </label>
        </AskButton>
        {relay && (
          <button type="button" disabled={busy} onClick={() => run(remove)}>
            {settings.remove}
          </button>
        )}
      </div>
    </section>
  );
};
