// Voting by stake: the weights, the allowance and the key for auditors.
import type { JSX } from 'preact';
import type { Agreed, NodeLine, StakeLine, StakeReply } from '../api-types.ts';
import { post } from '../api.ts';
import { AskButton, type Fields } from '../form.tsx';
import { number, size } from '../format.ts';
import { CopyButton, Mark, Time } from '../parts.tsx';
import { t } from '../texts.ts';
import { words } from '../texts/stake.ts';
import { linkTo } from './requests.tsx';
import { GiveCoins, GiveUp, LockCoins } from './stake-coins.tsx';
import { Steps } from './stake-steps.tsx';

const MIB = 1024 * 1024;

type Props = { stake: StakeReply; nodes: NodeLine[]; reload: () => void };

export const Stake = (props: Props): JSX.Element => (
  <section class="card" aria-label={words.stake.title}>
    <h2>{words.stake.title}</h2>
    {props.stake.is_staked ? <Voting {...props} /> : <Steps {...props} />}
  </section>
);

/** The voters without which no change becomes final. */
export const StandsStill = ({ stake }: { stake: StakeReply }): JSX.Element => {
  const missing = stake.nodes.filter((node) => node.weight > 0 && (node.own ? stake.abstains : !node.reachable));
  return <Mark state="warn">{words.stake.standsStill(missing.map((node) => node.name).join(', '))}</Mark>;
};

const Voting = ({ stake, nodes, reload }: Props): JSX.Element => (
  <>
    <p>{words.stake.rule}</p>
    <p>
      {stake.may_fail > 0 ? (
        <Mark state="ok">{words.stake.mayFail(stake.may_fail)}</Mark>
      ) : (
        <Mark state="warn">{words.stake.noneMayFail}</Mark>
      )}
    </p>
    <Weights stake={stake} />
    <p>{words.coins.free(t.coins(stake.coins))}</p>
    <div class="row">
      <GiveCoins stake={stake} nodes={nodes} reload={reload} />
      <LockCoins stake={stake} reload={reload} />
      <GiveUp stake={stake} reload={reload} />
    </div>
    <Allowance allowance={stake.allowance} />
    {stake.key && <Key line={stake.key} />}
  </>
);

const Weights = ({ stake }: { stake: StakeReply }): JSX.Element => {
  const total = stake.nodes.reduce((sum, node) => sum + node.weight, 0);
  return (
    <table class="tight">
      <thead>
        <tr>
          <th scope="col">{words.stake.computer}</th>
          <th scope="col">{words.stake.weight}</th>
          <th scope="col">{words.stake.today}</th>
        </tr>
      </thead>
      <tbody>
        {stake.nodes.map((node) => (
          <tr key={node.name}>
            <th scope="row">
              {node.name}
              {node.own && <small> {t.thatIsHere}</small>}
            </th>
            <td>
              {node.weight > 0
                ? `${number(node.weight)} (${Math.round((node.weight * 100) / total)}\u00a0%)`
                : words.stake.noVote}
              <Uncounted node={node} />
            </td>
            <td>{node.today < stake.allowance ? size(node.today) : <Mark state="warn">{size(node.today)}</Mark>}</td>
          </tr>
        ))}
      </tbody>
    </table>
  );
};

/** Coins that are locked, and have no weight. */
const Uncounted = ({ node }: { node: StakeLine }): JSX.Element | null => {
  if (node.locked <= node.weight) return null;
  return (
    <div>
      <small>
        {node.returns ? (
          <>
            {words.stake.returns} <Time of={node.returns} />
          </>
        ) : (
          words.stake.notCounted(number(node.locked - node.weight))
        )}
      </small>
    </div>
  );
};

const requestAllowance = async (field: Fields): Promise<void> => {
  const { request } = await post<Agreed>('/v1/requests', { allowance: Number(field('allowance')) * MIB });
  location.hash = linkTo(request.short_id);
};

const Allowance = ({ allowance }: { allowance: number }): JSX.Element => (
  <>
    <h3>{words.allowance.title}</h3>
    <p>{words.allowance.text(size(allowance))}</p>
    <AskButton title={words.allowance.request} action={words.allowance.send} send={requestAllowance}>
      <label>
        {words.allowance.field}
        <input
          name="allowance"
          type="number"
          min={1}
          max={2 ** 30}
          defaultValue={String(Math.ceil(allowance / MIB))}
          required
        />
      </label>
      <p>{words.allowance.needsOthers}</p>
    </AskButton>
  </>
);

const Key = ({ line }: { line: string }): JSX.Element => (
  <>
    <h3>{words.key.title}</h3>
    <p>{words.key.text}</p>
    <p class="command">
      <code>{line}</code> <CopyButton text={line} label={words.key.copy} />
    </p>
  </>
);

/** A copy of a root folder does not vote, because it could contradict a vote of the original. */
export const Abstains = ({ stake, reload }: { stake: StakeReply; reload: () => void }): JSX.Element => (
  <section class="card" aria-label={words.abstaining.title}>
    <h2>{words.abstaining.title}</h2>
    <p>{words.abstaining.why}</p>
    {!stake.has_quorum && (
      <AskButton
        title={words.abstaining.vote}
        action={words.abstaining.vote}
        isFinal
        send={() => post('/v1/stake/vote').then(reload)}
      >
        <p>{words.abstaining.risk}</p>
      </AskButton>
    )}
  </section>
);
