// Settings of this browser and of the node. What can only be set where the node is started is shown to read.
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { Buckets, Settings as NodeSettings } from '../api-types.ts';
import { ask } from '../api.ts';
import { labelOf } from '../labels.ts';
import { useData } from '../live.ts';
import { Title, Trouble, useWork } from '../parts.tsx';
import { may, me } from '../role.ts';
import { endAll, signOut } from '../session.ts';
import { LANGUAGE, type Scheme, scheme, setScheme } from '../settings.ts';
import { LANGUAGES, language, t } from '../texts.ts';
import { CallSettings } from './call-settings.tsx';
import { Commands } from './commands.tsx';
import { Users } from './users.tsx';
import { Witnesses } from './witnesses.tsx';
import { Witnessing } from './witnessing.tsx';

const changeLanguage = (wanted: string): void => {
  localStorage.setItem(LANGUAGE, wanted);
  location.reload();
};

const SignedIn = ({ name }: { name: string }): JSX.Element => {
  const { busy, failure, run } = useWork();
  return (
    <div class="row">
      {t.people.signedIn(name)}
      <button type="button" disabled={busy} onClick={() => run(signOut)}>
        {t.people.signOut}
      </button>
      <Trouble failure={failure} />
    </div>
  );
};

const Look = (): JSX.Element => {
  const [colours, setColours] = useState(scheme());
  const change = (wanted: Scheme): void => {
    setScheme(wanted);
    setColours(wanted);
  };
  return (
    <section class="card">
      <h2>{t.thisBrowser}</h2>
      {me.value?.name && <SignedIn name={me.value.name} />}
      <label>
        {t.language}
        <select value={language} onChange={(event) => changeLanguage(event.currentTarget.value)}>
          {Object.entries(LANGUAGES).map(([tag, name]) => (
            <option key={tag} value={tag} lang={tag}>
              {name}
            </option>
          ))}
        </select>
      </label>
      <label>
        {t.colours}
        <select value={colours} onChange={(event) => change(event.currentTarget.value as Scheme)}>
          <option value="system">{t.asSystem}</option>
          <option value="light">{t.light}</option>
          <option value="dark">{t.dark}</option>
        </select>
      </label>
    </section>
  );
};

export const Settings = (): JSX.Element =>
  may('owner') ? (
    <AllSettings />
  ) : (
    <>
      <Title>{t.screens.settings}</Title>
      <Look />
    </>
  );

const AllSettings = (): JSX.Element => {
  const { data, failure, reload } = useData(() => ask<NodeSettings>('/v1/settings'), []);
  const { busy, failure: unsaved, run } = useWork();
  const change = (json: Partial<NodeSettings>): void =>
    run(async () => {
      await ask('/v1/settings', { method: 'PATCH', json });
      reload();
    });
  return (
    <>
      <Title>{t.screens.settings}</Title>
      <Look />
      <Trouble failure={failure ?? unsaved} again={reload} />
      {data && <CallSettings relay={data.relay ?? null} reload={reload} />}
      <Witnesses />
      <Witnessing />
      <Users />
      {data && <Start settings={data} busy={busy} change={change} />}
      {data && <Addresses settings={data} />}
      <section class="card">
        <h2>{t.sessions}</h2>
        <p>{t.sessionsText}</p>
        <button type="button" disabled={busy} onClick={() => run(endAll)}>
          {t.signOutAll}
        </button>
      </section>
      <Commands />
    </>
  );
};

type StartProps = { settings: NodeSettings; busy: boolean; change: (wanted: Partial<NodeSettings>) => void };

const Start = ({ settings, busy, change }: StartProps): JSX.Element => {
  const { data } = useData(() => ask<Buckets>('/v1/buckets'), []);
  const connected = settings.mount;
  // An encrypted folder waits for its passphrase.
  const offered = data?.buckets.filter((bucket) => typeof bucket.locked !== 'boolean') ?? [];
  const toggle = (name: string, wanted: boolean): void => {
    change({ mount: wanted ? [...connected, name] : connected.filter((other) => other !== name) });
  };
  return (
    <section class="card">
      <h2>{t.whenStarted}</h2>
      <label class="tick">
        <input
          type="checkbox"
          checked={settings.login === true}
          disabled={busy || settings.login === null}
          onChange={(event) => change({ login: event.currentTarget.checked })}
        />
        {t.startAtLogin}
      </label>
      <p>
        <small>{settings.login === null ? t.noLogin : t.loginWhy}</small>
      </p>
      <fieldset>
        <legend>{t.connectAtStart}</legend>
        {offered.map(({ origin }) => (
          <label key={origin} class="tick">
            <input
              type="checkbox"
              checked={connected.includes(origin)}
              disabled={busy}
              onChange={(event) => toggle(origin, event.currentTarget.checked)}
            />
            {labelOf(origin)}
          </label>
        ))}
      </fieldset>
      <label>
        {t.checkEvery}
        <select
          value={String(settings.verify_every)}
          disabled={busy}
          onChange={(event) => change({ verify_every: Number(event.currentTarget.value) })}
        >
          {[...new Set([0, 1, 7, 30, settings.verify_every])].map((days) => (
            <option key={days} value={String(days)}>
              {t.everyDays(days)}
            </option>
          ))}
        </select>
      </label>
    </section>
  );
};

const Addresses = ({ settings }: { settings: NodeSettings }): JSX.Element => (
  <section class="card">
    <h2>{t.thisNode}</h2>
    <dl>
      <div>
        <dt>{t.rootFolder}</dt>
        <dd>
          <code>{settings.root}</code>
        </dd>
      </div>
      <div>
        <dt>REST</dt>
        <dd>
          <code>{settings.rest ?? t.off}</code>
        </dd>
      </div>
      <div>
        <dt>gRPC</dt>
        <dd>
          <code>{settings.grpc ?? t.off}</code>
        </dd>
      </div>
      <div>
        <dt>{t.token}</dt>
        <dd>{settings.token ? t.on : t.off}</dd>
      </div>
      <div>
        <dt>{t.users}</dt>
        <dd>{settings.users ? [...new Set(settings.users)].join(', ') : t.everybody}</dd>
      </div>
    </dl>
    <p>
      <small>{t.changedInConf}</small>
    </p>
  </section>
);
