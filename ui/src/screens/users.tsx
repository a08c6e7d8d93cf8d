// "Who makes changes": whether names are recorded, and the users who have a token.
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { UserToken, User, Users as Reply } from '../api-types.ts';
import { Failure, ask } from '../api.ts';
import { Ask, AskButton, type Fields } from '../form.tsx';
import { safe } from '../format.ts';
import { useData } from '../live.ts';
import { Command, Dialog, Mark, Time, Trouble, useWork } from '../parts.tsx';
import { t } from '../texts.ts';
import { PermissionFields, permissionsIn, summaryOf } from './permissions.tsx';

const URL = '/v1/users';

const urlOf = (name: string): string => `${URL}/${encodeURIComponent(name)}`;

export const Users = (): JSX.Element => {
  const { data, failure, reload } = useData(() => ask<Reply>(URL), []);
  const { busy, failure: unsaved, run } = useWork();
  const [isAdding, setIsAdding] = useState(false);
  const [added, setAdded] = useState<UserToken | null>(null);
  const record = (isWanted: boolean): void =>
    run(() => ask(URL, { method: 'PUT', json: { record_who: isWanted } }).then(reload));
  const add = async (field: Fields): Promise<void> => {
    const name = field('name');
    if (data?.users.some((user) => user.name === name)) throw new Failure('user-exists', name);
    setAdded(await ask<UserToken>(urlOf(name), { method: 'PUT', json: permissionsIn(field) }));
    reload();
  };
  const words = t.people;
  return (
    <section class="card">
      <h2>{words.title}</h2>
      <label class="tick">
        <input
          type="checkbox"
          checked={!!data?.record_who}
          disabled={busy || !data}
          onChange={(event) => record(event.currentTarget.checked)}
        />
        {words.record}
      </label>
      <p>
        <small>{words.recordText}</small>
      </p>
      <Trouble failure={unsaved ?? failure} />
      <h3>{words.users}</h3>
      <p>{words.usersText}</p>
      {!!data?.users.length && (
        <ul class="results">
          {data.users.map((user) => (
            <One key={user.name} user={user} reload={reload} />
          ))}
        </ul>
      )}
      <div class="row">
        <button type="button" onClick={() => setIsAdding(true)}>
          {words.add}
        </button>
      </div>
      {isAdding && (
        <Ask title={words.add} action={words.addNow} send={add} close={() => setIsAdding(false)}>
          <label>
            {t.name}
            <input
              name="name"
              required
              pattern="[a-z0-9_][a-z0-9._\-]{0,63}"
              autocapitalize="off"
              aria-describedby="user-name"
            />
          </label>
          <p id="user-name">
            <small>{t.witnesses.nameRule}</small>
          </p>
          <p>{words.nameText}</p>
          <PermissionFields before={{}} />
        </Ask>
      )}
      {added && !isAdding && <Token user={added} close={() => setAdded(null)} />}
    </section>
  );
};

const Token = ({ user, close }: { user: UserToken; close: () => void }): JSX.Element => (
  <Dialog title={t.people.tokenOf(safe(user.name))} close={close}>
    <p>
      <Mark state="warn">{t.people.tokenOnce}</Mark>
    </p>
    <Command text={user.token} />
    <p>{t.people.tokenText}</p>
  </Dialog>
);

const One = ({ user, reload }: { user: User; reload: () => void }): JSX.Element => {
  const [isAsked, setIsAsked] = useState(false);
  const remove = (): Promise<void> => ask(urlOf(user.name), { method: 'DELETE' }).then(reload);
  const words = t.people;
  const name = safe(user.name);
  const { permissions = {} } = user;
  const change = async (field: Fields): Promise<void> => {
    await ask(`${urlOf(user.name)}/permissions`, { method: 'PUT', json: permissionsIn(field) });
    reload();
  };
  return (
    <li>
      <div class="finding">
        <span>
          <b>{name}</b>{' '}
          <small>
            ({words.added} <Time of={user.added} />)
          </small>
          {!user.removed && (
            <>
              <br />
              {summaryOf(permissions)} {user.expired && <Mark state="warn">{words.expired}</Mark>}
            </>
          )}
        </span>
        {!user.removed && (
          <AskButton title={words.permissionsOf(name)} label={words.permissions} action={t.save} send={change}>
            <PermissionFields before={permissions} />
          </AskButton>
        )}
        {user.removed ? (
          <Mark state="none">{words.removed}</Mark>
        ) : (
          <button type="button" aria-label={words.removeOne(name)} onClick={() => setIsAsked(true)}>
            {words.remove}
          </button>
        )}
      </div>
      {isAsked && (
        <Ask title={words.removeOne(name)} action={words.remove} isFinal send={remove} close={() => setIsAsked(false)}>
          <p>{words.removeText}</p>
        </Ask>
      )}
    </li>
  );
};
