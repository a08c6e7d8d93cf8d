// Before the switch: when voting by stake is worth it, and the steps that lead there.
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { NodeLine, StakeLine, StakeReply } from '../api-types.ts';
import { Mark } from '../parts.tsx';
import { t } from '../texts.ts';
import { words } from '../texts/stake.ts';
import { GiveCoins, GiveUp, LockCoins } from './stake-coins.tsx';

/** With fewer voters, one of them would have a third. */
const FEWEST = 4;

const stakeOf = (node: StakeLine): number => (node.returns ? 0 : node.locked);

type Props = { stake: StakeReply; nodes: NodeLine[]; reload: () => void };

export const Steps = ({ stake, nodes, reload }: Props): JSX.Element => {
  const voters = stake.nodes.filter((node) => node.may_vote);
  const [hasBegun] = useState(voters.some((node) => node.locked > 0));
  return (
    <>
      <p>{words.stake.why}</p>
      <details open={hasBegun}>
        <summary>{words.stake.how}</summary>
        <p>{words.stake.needs}</p>
        {voters.length < FEWEST ? (
          <p>
            <Mark state="none">{words.stake.tooFew(voters.length)}</Mark>
          </p>
        ) : (
          <ol class="steps">
            <li>
              <p>{words.stake.giveStep}</p>
              <p>{words.coins.free(t.coins(stake.coins))}</p>
              <GiveCoins stake={stake} nodes={nodes} reload={reload} />
            </li>
            <li>
              <p>{words.stake.lockStep}</p>
              <Locked voters={voters} />
              <div class="row">
                <LockCoins stake={stake} reload={reload} />
                <GiveUp stake={stake} reload={reload} />
              </div>
            </li>
            <li>
              <p>{words.stake.agreeStep}</p>
            </li>
          </ol>
        )}
      </details>
    </>
  );
};

/** Who has locked how much, and what still keeps the request from appearing. */
const Locked = ({ voters }: { voters: StakeLine[] }): JSX.Element => {
  const total = voters.reduce((sum, node) => sum + stakeOf(node), 0);
  const heavy = voters.every(stakeOf) ? voters.find((node) => stakeOf(node) * 3 >= total) : undefined;
  return (
    <>
      {voters.map((node) => (
        <div key={node.name}>
          <Mark state={stakeOf(node) > 0 ? 'ok' : 'none'}>
            {node.name}: {stakeOf(node) > 0 ? t.coins(node.locked) : words.stake.notLocked}
          </Mark>
        </div>
      ))}
      {heavy && (
        <p>
          <Mark state="warn">{words.stake.tooHeavy(heavy.name)}</Mark>
        </p>
      )}
    </>
  );
};
