// One token: who owns the content, who may use it, and how that came about.
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { Contacts, Token, TokenEvent, TokenEvents, TokenReceiver, Wallets } from '../api-types.ts';
import { Failure, ask, post, request } from '../api.ts';
import { Ask, type Fields, Until, untilOf } from '../form.tsx';
import { local, safe, size } from '../format.ts';
import { labelOf } from '../labels.ts';
import { useData } from '../live.ts';
import { Mark, Moment, Title, Trouble, useWork } from '../parts.tsx';
import { pathOf } from '../path.ts';
import { link } from '../route.ts';
import { saveAs } from '../save.ts';
import { OWN } from '../sentence.tsx';
import { t } from '../texts.ts';
import { ownerOf, titleOf } from './tokens.tsx';

/** What the owner is about to do. `to` is the user whose loan ends. */
type Step = { op: 'give' | 'lend' | 'burn' | 'end'; to?: string };
type Person = { name: string; address: string; sealed?: boolean };

const loadPeople = async (): Promise<Person[]> => {
  const { wallets } = await ask<Wallets>('/v1/wallets');
  // The contacts may be locked. Addresses are shown then.
  const { contacts } = await ask<Contacts>('/v1/contacts').catch(() => ({ contacts: [] }));
  return [...wallets, ...contacts.flatMap(({ name, address }) => (address ? [{ name, address }] : []))];
};

export const OneToken = ({ id }: { id: string }): JSX.Element => {
  const { data, failure, reload } = useData(() => ask<Token>(`/v1/tokens/${id}`), [id]);
  const people = useData(loadPeople, [], false).data ?? [];
  const [step, setStep] = useState<Step | null>(null);
  const isMissing = failure?.kind === 'not-found';
  const token = isMissing ? null : data;
  return (
    <>
      <header class="head">
        <nav aria-label={t.path} class="crumbs">
          <a href={link('tokens')}>{t.screens.tokens}</a>
          {token ? <Title>{titleOf(token)}</Title> : <Title>{isMissing ? t.tokens.none : t.loading}</Title>}
        </nav>
      </header>
      {isMissing ? (
        <p>
          {t.tokens.noneText} {t.tokens.howTo}
        </p>
      ) : (
        <Trouble failure={failure} again={reload} />
      )}
      {token && (
        <>
          <Facts token={token} begin={setStep} />
          <Users token={token} begin={setStep} />
        </>
      )}
      <History id={id} people={people} />
      {token && step && <Change token={token} step={step} people={people} close={() => setStep(null)} done={reload} />}
    </>
  );
};

type PartProps = { token: Token; begin: (step: Step) => void };

const Facts = ({ token, begin }: PartProps): JSX.Element => {
  const { failure, run } = useWork();
  const prove = async (): Promise<void> =>
    saveAs(`${titleOf(token)}.token`, await (await request(`/v1/tokens/${token.sha256}/proof`)).text());
  return (
    <section class="card">
      <h2>{ownerOf(token)}</h2>
      {token.status === 'pending' && (
        <p>
          <Mark state="busy">{t.notFinal}</Mark>
        </p>
      )}
      <dl>
        <div>
          <dt>{t.tokens.minted}</dt>
          <dd>{token.minted && <Moment of={token.minted} />}</dd>
        </div>
        {token.bucket && token.path && (
          <div>
            <dt>{t.tokens.mintedFrom}</dt>
            <dd>
              <a href={link('file', token.bucket, pathOf(token))}>
                {labelOf(token.bucket)}/{safe(token.path)}
              </a>
              , {size(token.size)}
            </dd>
          </div>
        )}
        <div>
          <dt>{t.tokens.address}</dt>
          <dd>
            <code>{token.owner}</code>
          </dd>
        </div>
        <div>
          <dt>{t.tokens.hash}</dt>
          <dd>
            <code>{token.sha256}</code>
          </dd>
        </div>
      </dl>
      <Trouble failure={failure} />
      <div class="row">
        <button type="button" class="main" onClick={() => run(prove)}>
          {t.tokens.prove}
        </button>
        {token.wallet && (
          <button type="button" onClick={() => begin({ op: 'give' })}>
            {t.tokens.give.title}
          </button>
        )}
        {token.wallet && (
          <button type="button" onClick={() => begin({ op: 'burn' })}>
            {t.tokens.burn.title}
          </button>
        )}
      </div>
      <p>
        <small>{t.tokens.proofText}</small>
      </p>
    </section>
  );
};

const Users = ({ token, begin }: PartProps): JSX.Element => (
  <section class="card">
    <h2>{t.tokens.users}</h2>
    <p>{t.tokens.seatsTaken(token.users.length, token.seats)}</p>
    {token.users.map(({ address, name, until, expired }) => (
      <p key={address} class="command">
        <Mark state={expired ? 'warn' : 'ok'}>
          {(expired ? t.tokens.expired : t.tokens.mayUse)(safe(name ?? address), local(until))}
        </Mark>
        {token.wallet && (
          <button type="button" onClick={() => begin({ op: 'end', to: address })}>
            {t.tokens.end.title}
          </button>
        )}
      </p>
    ))}
    {token.wallet && token.seats > 0 && (
      <button type="button" onClick={() => begin({ op: 'lend' })}>
        {t.tokens.lend.title}
      </button>
    )}
  </section>
);

type ChangeProps = { token: Token; step: Step; people: Person[]; close: () => void; done: () => void };

const Change = ({ token, step: { op, to }, people, close, done }: ChangeProps): JSX.Element => {
  const [warnedOf, setWarnedOf] = useState<string | null>(null);
  const send = async (field: Fields): Promise<void> => {
    const typed = field('to').trim();
    if (op === 'give' && typed !== warnedOf) {
      const address = `/v1/token-receivers/${encodeURIComponent(typed)}`;
      const receiver = await ask<TokenReceiver>(address, { showsWarnings: true });
      setWarnedOf(receiver.can_use ? null : typed);
      if (!receiver.can_use) throw new Failure('other-chain', receiver.warning_list?.[0]?.message ?? '');
    }
    const wanted = {
      give: { to: typed },
      lend: { to: typed, until: untilOf(field) },
      end: { to, end: true },
      burn: {},
    }[op];
    await post(`/v1/tokens/${token.sha256}/${op === 'end' ? 'lend' : op}`, {
      ...wanted,
      passphrase: field('passphrase') || null,
    });
    done();
  };
  const { title, text } = t.tokens[op];
  return (
    <Ask title={titleOf(token)} action={title} isFinal={op === 'give' || op === 'burn'} send={send} close={close}>
      <p>{text}</p>
      {(op === 'give' || op === 'lend') && (
        <label>
          {t.tokens.toWhom}
          <input name="to" required list="people" spellcheck={false} onInput={() => setWarnedOf(null)} />
        </label>
      )}
      <datalist id="people">
        {people
          .filter(({ address }) => address !== token.owner)
          .map(({ name }) => (
            <option key={name} value={name} />
          ))}
      </datalist>
      {warnedOf && (
        <label key={warnedOf} class="tick">
          <input type="checkbox" required />
          {t.tokens.giveAnyway(safe(warnedOf))}
        </label>
      )}
      {op === 'lend' && <Until label={t.tokens.lastDay} required />}
      {people.some(({ name, sealed }) => sealed && name === token.wallet) && (
        <label>
          {t.passphrase}
          <input name="passphrase" type="password" required />
        </label>
      )}
    </Ask>
  );
};

const sentence = (happened: TokenEvent, people: Person[]): string => {
  const who = (address: string): string => {
    const name = people.find((person) => person.address === address)?.name;
    return name === OWN ? t.mail.you : (name ?? address);
  };
  if (happened.event === 'UpdateUser') {
    const { user, expires } = happened.args;
    return expires ? t.tokens.wasLent(who(user), local(expires * 1000)) : t.tokens.wasEnded(who(user));
  }
  const { from, to } = happened.args;
  if (!to) return t.tokens.wasBurnt;
  return from ? t.tokens.wasGiven(who(to)) : t.tokens.wasMinted(who(to));
};

const History = ({ id, people }: { id: string; people: Person[] }): JSX.Element | null => {
  const { data } = useData(() => ask<TokenEvents>(`/v1/tokens/${id}/events`), [id]);
  if (!data?.events.length) return null;
  return (
    <section>
      <h2>{t.history}</h2>
      <ol class="line">
        {data.events.map((event) => (
          <li key={event.txid}>
            <Moment of={event.time} />
            <br />
            <a href={link('ledger', 'transaction', event.txid)}>{sentence(event, people)}</a>
          </li>
        ))}
      </ol>
    </section>
  );
};
