// Tokens: all that the ledger has, and how a file gets one.
import type { JSX } from 'preact';
import type { Buckets, Token, TokenChanged, Tokens as Page } from '../api-types.ts';
import { ask, post } from '../api.ts';
import { Ask, Choose, type Fields } from '../form.tsx';
import { safe, short } from '../format.ts';
import { digest } from '../hash.ts';
import { useData } from '../live.ts';
import { Mark, Title, Trouble, useWork } from '../parts.tsx';
import { decode, last, named } from '../path.ts';
import { go, link } from '../route.ts';
import { t } from '../texts.ts';

export const titleOf = (token: Token): string => safe(token.name) || short(token.sha256);

export const ownerOf = (token: Token): string =>
  token.wallet ? t.tokens.yours(token.wallet) : t.tokens.ownedBy(safe(token.owner_name ?? token.owner));

/** `after` is the last token of the page before. */
export const Tokens = ({ after }: { after: string }): JSX.Element => {
  const { data, failure, reload } = useData(() => ask<Page>(`/v1/tokens?n=120${after && `&after=${after}`}`), [after]);
  const { busy, failure: unread, run } = useWork();
  return (
    <>
      <header class="head">
        <Title>{t.screens.tokens}</Title>
        <Choose label={t.tokens.lookUp} take={([file]) => run(async () => go('token', await digest(file)))} />
      </header>
      <p>{t.tokens.explained}</p>
      {busy && <Mark state="busy">{t.hashing}</Mark>}
      <Trouble failure={failure ?? unread} again={reload} />
      {data?.tokens.length === 0 && (
        <div class="empty">
          <p>{t.tokens.howTo}</p>
          <a class="button" href={link('folders')}>
            {t.chooseInFolders}
          </a>
        </div>
      )}
      <ul class="cards">
        {data?.tokens.map((token) => (
          <li key={token.sha256} class="card">
            <h2>
              <a href={link('token', token.sha256)}>{titleOf(token)}</a>
            </h2>
            <p>{ownerOf(token)}</p>
            <p class="where">{t.tokens.seatsTaken(token.users.length, token.seats)}</p>
          </li>
        ))}
      </ul>
      {data?.next && (
        <a class="button" href={link('tokens', data.next)}>
          {t.tokens.next}
        </a>
      )}
    </>
  );
};

/** A link to the token of this content, if it has one. */
export const TokenLink = ({ sha256 }: { sha256: string }): JSX.Element | null => {
  const { data } = useData(() => ask<Token>(`/v1/tokens/${sha256}`), [sha256], false);
  return (
    data && (
      <p>
        <a href={link('token', sha256)}>{t.tokens.hasToken(titleOf(data))}</a>. {ownerOf(data)}
      </p>
    )
  );
};

export const Mint = ({ bucket, path, close }: { bucket: string; path: string; close: () => void }): JSX.Element => {
  const { data } = useData(() => ask<Buckets>('/v1/buckets'), [], false);
  const isEncrypted = data?.buckets.some(({ origin, locked }) => origin === bucket && typeof locked === 'boolean');
  const send = async (field: Fields): Promise<void> => {
    const wanted = {
      bucket,
      ...named(path),
      title: field('title'),
      seats: Number(field('seats')),
      open: field('open') !== '',
    };
    go('token', (await post<TokenChanged>('/v1/tokens', wanted)).sha256);
  };
  return (
    <Ask title={t.tokens.mint} action={t.tokens.mintNow} send={send} close={close}>
      <p>{t.tokens.mintText}</p>
      <label>
        {t.tokens.title}
        <input name="title" required defaultValue={decode(last(path))} />
      </label>
      <label>
        {t.tokens.seats}
        <input name="seats" type="number" required min={0} max={64} defaultValue="1" />
      </label>
      {isEncrypted && (
        <label class="tick">
          <input type="checkbox" name="open" required />
          {t.tokens.reveals}
        </label>
      )}
    </Ask>
  );
};
