// The coins of this computer: sending them to another one, locking them, and giving up the vote.
import type { JSX } from 'preact';
import type { NodeLine, StakeReply } from '../api-types.ts';
import { ask, post } from '../api.ts';
import { AskButton, type Fields } from '../form.tsx';
import { OWN } from '../sentence.tsx';
import { t } from '../texts.ts';
import { words } from '../texts/stake.ts';

/** What is offered on each computer, so that all get the same weight. */
const USUAL = 1000;

type Props = { stake: StakeReply; reload: () => void };

const Amount = ({ most }: { most: number }): JSX.Element => (
  <>
    <label>
      {t.amount}
      <input name="amount" type="number" min={1} max={most} defaultValue={String(Math.min(USUAL, most))} required />
    </label>
    <p>
      <small>{words.coins.free(t.coins(most))}</small>
    </p>
  </>
);

export const GiveCoins = ({ stake, nodes, reload }: Props & { nodes: NodeLine[] }): JSX.Element => {
  const send = (field: Fields): Promise<void> =>
    post(`/v1/wallets/${OWN}/send`, { to: field('to'), amount: Number(field('amount')) }).then(reload);
  return (
    <AskButton title={words.coins.give} action={t.send} disabled={stake.coins === 0} send={send}>
      <label>
        {t.handTo}
        <select name="to">
          {nodes
            .filter((node) => !node.own)
            .map((node) => (
              <option key={node.number} value={node.wallet}>
                {node.name}
              </option>
            ))}
        </select>
      </label>
      <Amount most={stake.coins} />
    </AskButton>
  );
};

export const LockCoins = ({ stake, reload }: Props): JSX.Element | null => {
  const own = stake.nodes.find((node) => node.own);
  if (!own?.may_vote) return null;
  const title = own.locked > 0 ? words.coins.lockMore : words.coins.lock;
  const send = (field: Fields): Promise<void> => post('/v1/stake', { amount: Number(field('amount')) }).then(reload);
  return (
    <AskButton title={title} action={words.coins.lock} disabled={stake.coins === 0} send={send}>
      <p>{words.coins.lockText}</p>
      <Amount most={stake.coins} />
    </AskButton>
  );
};

export const GiveUp = ({ stake, reload }: Props): JSX.Element | null => {
  const own = stake.nodes.find((node) => node.own);
  if (!own?.locked || own.returns) return null;
  const { giveUp, giveUpText, unlock, unlockText } = words.coins;
  const [title, text] = stake.is_staked ? [giveUp, giveUpText] : [unlock, unlockText];
  return (
    <AskButton title={title} action={title} isFinal send={() => ask('/v1/stake', { method: 'DELETE' }).then(reload)}>
      <p>{text}</p>
    </AskButton>
  );
};
