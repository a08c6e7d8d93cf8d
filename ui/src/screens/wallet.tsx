// Wallets: balance, sending, and what came and went. Private keys never reach this page.
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { LogLine, Sent, Wallet as OneWallet, Wallets } from '../api-types.ts';
import { all, ask, post } from '../api.ts';
import { Ask, type Fields } from '../form.tsx';
import { number } from '../format.ts';
import { useData } from '../live.ts';
import { Command, Dialog, Mark, More, Time, Title, Trouble, useWork } from '../parts.tsx';
import { link } from '../route.ts';
import { Sentence } from '../sentence.tsx';
import { t } from '../texts.ts';
import { isAddress } from '../address.ts';
import { Weakness } from './passphrase.tsx';

export const Wallet = ({ name }: { name: string }): JSX.Element => {
  const { data, failure, reload } = useData(() => ask<Wallets>('/v1/wallets'), []);
  const [makes, setMakes] = useState(false);
  const { busy, failure: unsealed, run } = useWork();
  const shown = name || data?.wallets[0]?.name;
  return (
    <>
      <header class="head">
        <Title>{t.screens.wallet}</Title>
        <div class="row">
          <button type="button" onClick={() => setMakes(true)}>
            {t.newWallet}
          </button>
          <More label={t.moreOf(t.screens.wallet)}>
            <button type="button" disabled={busy} onClick={() => run(() => post('/v1/mine'))}>
              {t.sealNow}
            </button>
          </More>
        </div>
      </header>
      <p>{t.coinsExplained}</p>
      <Trouble failure={failure ?? unsealed} again={reload} />
      <ul class="cards">
        {data?.wallets.map((wallet) => (
          <Card key={wallet.name} wallet={wallet} done={reload} />
        ))}
      </ul>
      {shown && <Came key={shown} name={shown} coins={data?.wallets.map((wallet) => wallet.balance) ?? []} />}
      {makes && <NewWallet close={() => setMakes(false)} done={reload} />}
    </>
  );
};

const Card = ({ wallet, done }: { wallet: OneWallet; done: () => void }): JSX.Element => {
  const [sends, setSends] = useState(false);
  const [rotates, setRotates] = useState(false);
  const [isRotated, setRotated] = useState(false);
  const rotate = (field: Fields): Promise<void> =>
    post(`/v1/wallets/${wallet.name}/rotate`, { passphrase: field('passphrase') || null }).then(() => setRotated(true));
  return (
    <li class="card">
      <h2>
        <a href={link('wallet', wallet.name)}>{wallet.name}</a>
      </h2>
      <p class="big">{t.coins(wallet.balance)}</p>
      <p>
        <code>{wallet.address}</code>
      </p>
      {wallet.sealed && (
        <p>
          <small>{t.hasPassphrase}</small>
        </p>
      )}
      <div class="row">
        <button type="button" disabled={wallet.balance === 0} onClick={() => setSends(true)}>
          {t.send}
        </button>
        <button type="button" onClick={() => void navigator.clipboard.writeText(wallet.address)}>
          {t.copyAddress}
        </button>
        <button type="button" onClick={() => setRotates(true)}>
          {t.rotate}
        </button>
      </div>
      <p role="status">{isRotated && <Mark state="ok">{t.rotated}</Mark>}</p>
      {isRotated && <Command text={`wizefs wallet export ${wallet.name} -o new.key`} />}
      {rotates && (
        <Ask title={t.rotate} action={t.rotate} isFinal send={rotate} close={() => setRotates(false)}>
          <p>{t.rotateText}</p>
          {wallet.sealed && (
            <label>
              {t.passphrase}
              <input name="passphrase" type="password" required />
            </label>
          )}
        </Ask>
      )}
      {sends && <Send wallet={wallet} close={() => setSends(false)} done={done} />}
    </li>
  );
};

/** First the form, then what it means in numbers, then the coins go. */
const Send = ({ wallet, close, done }: { wallet: OneWallet; close: () => void; done: () => void }): JSX.Element => {
  const [to, setTo] = useState('');
  const [amount, setAmount] = useState('');
  const [passphrase, setPassphrase] = useState('');
  const { busy, failure, run } = useWork();
  const coins = /^[1-9]\d{0,14}$/.test(amount) ? Number(amount) : 0;
  const rest = wallet.balance - coins;
  const isValid = isAddress(to) && coins > 0 && rest >= 0;
  const send = (event: Event): void => {
    event.preventDefault();
    run(async () => {
      const given = wallet.sealed ? { passphrase } : {};
      await post<Sent>(`/v1/wallets/${wallet.name}/send`, { to, amount: coins, ...given });
      close();
      done();
    });
  };
  return (
    <Dialog title={t.sendFrom(wallet.name)} close={close}>
      <form onSubmit={send}>
        <Receiver to={to} setTo={setTo} />
        <label>
          {t.amount}
          <input
            value={amount}
            required
            inputmode="numeric"
            onInput={(event) => setAmount(event.currentTarget.value)}
          />
        </label>
        {wallet.sealed && (
          <label>
            {t.passphrase}
            <input
              type="password"
              value={passphrase}
              required
              onInput={(event) => setPassphrase(event.currentTarget.value)}
            />
          </label>
        )}
        <p role="status">
          {coins > 0 &&
            (rest < 0 ? (
              <Mark state="bad">{t.tooMuch(number(wallet.balance))}</Mark>
            ) : (
              t.remains(number(coins), number(rest))
            ))}
        </p>
        <Trouble failure={failure} />
        <div class="row">
          <button type="submit" class="main" disabled={busy || !isValid}>
            {t.sendCoins(number(coins))}
          </button>
          <button type="button" onClick={close}>
            {t.cancel}
          </button>
        </div>
      </form>
    </Dialog>
  );
};

const Receiver = ({ to, setTo }: { to: string; setTo: (to: string) => void }): JSX.Element => (
  <>
    <label>
      {t.receiver}
      <input
        value={to}
        required
        autocomplete="off"
        spellcheck={false}
        onInput={(event) => setTo(event.currentTarget.value.trim())}
      />
    </label>
    {to && !isAddress(to) && (
      <p role="status">
        <Mark state="bad">{t.noAddress}</Mark>
      </p>
    )}
  </>
);

const NewWallet = ({ close, done }: { close: () => void; done: () => void }): JSX.Element => {
  const [name, setName] = useState('');
  const [passphrase, setPassphrase] = useState('');
  const { busy, failure, run } = useWork();
  const make = (event: Event): void => {
    event.preventDefault();
    run(async () => {
      await post<OneWallet>('/v1/wallets', { name, ...(passphrase ? { passphrase } : {}) });
      close();
      done();
    });
  };
  return (
    <Dialog title={t.newWallet} close={close}>
      <form onSubmit={make}>
        <label>
          {t.name}
          <input value={name} required autocomplete="off" onInput={(event) => setName(event.currentTarget.value)} />
        </label>
        <label>
          {t.passphraseIfWanted}
          <input
            type="password"
            value={passphrase}
            autocomplete="new-password"
            onInput={(event) => setPassphrase(event.currentTarget.value)}
          />
        </label>
        <Weakness passphrase={passphrase} />
        <p>
          <small>{t.passphraseLost}</small>
        </p>
        <Trouble failure={failure} />
        <button type="submit" class="main" disabled={busy}>
          {t.newWallet}
        </button>
      </form>
    </Dialog>
  );
};

/** Looked up again when somebody's coins have changed, because the whole ledger is searched. */
const Came = ({ name, coins }: { name: string; coins: number[] }): JSX.Element => {
  const { data, failure } = useData(() => all<LogLine>(`/v1/wallets/${name}/log?n=100`), [name, coins], false);
  return (
    <section aria-label={t.cameAndWent}>
      <h2>{t.cameAndWentOf(name)}</h2>
      <Trouble failure={failure} />
      {data?.length === 0 && <p>{t.nothingYet}</p>}
      <ol class="line">
        {data?.map((line) => (
          <li key={line.txid}>
            <Time of={line.time} />: <Sentence line={line} />
            {line.to?.map((receiver) => (
              <p key={receiver.address}>
                <small>
                  {t.coins(receiver.amount)} → <code>{receiver.address}</code>
                </small>
              </p>
            ))}
          </li>
        ))}
      </ol>
    </section>
  );
};
