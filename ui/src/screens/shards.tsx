// Shards: histories of their own that a main chain anchors. This history is a shard, or it may have some.
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { ErrorFields, LeftShard, NodePolicy, ShardList, ShardStatus, Status } from '../api-types.ts';
import { ask, post } from '../api.ts';
import { number, safe, safeText } from '../format.ts';
import { useData, useProgress } from '../live.ts';
import { CopyButton, Mark, Moment, Trouble, useWork } from '../parts.tsx';
import { saveAs } from '../save.ts';
import { t } from '../texts.ts';
import { words } from '../texts/shards.ts';
import { Invite } from './invite.tsx';
import { JoinMain, Leave, isAway } from './shard-dialogs.tsx';
import { AllShards, LastAnchor, Restarts, ShardCards } from './shard-list.tsx';

type Props = { status: Status; isStaked: boolean; reload: () => void };

export const Shards = ({ status, isStaked, reload }: Props): JSX.Element => {
  const { shard, ledger } = status;
  const [left, setLeft] = useState<LeftShard | null>(null);
  // An anchor is no change of this history, so no event tells of it.
  useProgress(!!shard, reload);
  const changed = (reply: LeftShard | null): void => {
    setLeft(reply);
    reload();
  };
  return (
    <section aria-label={words.shards.title}>
      <h2>{words.shards.title}</h2>
      <div role="status">{left && !shard && <p class="banner">{words.leave.isDone}.</p>}</div>
      {shard ? (
        <AsShard shard={shard} pending={ledger.pending} changed={changed} />
      ) : (
        <AsMain isStaked={isStaked} joined={() => changed(null)} />
      )}
    </section>
  );
};

const AsMain = ({ isStaked, joined }: { isStaked: boolean; joined: () => void }): JSX.Element => {
  const { data, failure, reload } = useData(() => ask<ShardList>('/v1/shards'), []);
  const [asks, setAsks] = useState<'invite' | 'join' | null>(null);
  const close = (): void => setAsks(null);
  // Right after joining, the list is already that of the main chain.
  const shards = data && !data.own ? data.shards : [];
  const isMain = shards.some((shard) => !shard.ended);
  const sees = isStaked ? `${words.invite.needsOthers} ${words.invite.sees}` : words.invite.sees;
  return (
    <>
      <p>{isMain ? words.shards.isMain : words.shards.why}</p>
      <div class="row">
        <button type="button" onClick={() => setAsks('invite')}>
          {words.invite.title}
        </button>
        {data && !isMain && (
          <button type="button" onClick={() => setAsks('join')}>
            {words.join.title}
          </button>
        )}
      </div>
      <Trouble failure={failure} again={reload} />
      {shards.length > 0 && (
        <>
          <ShardCards shards={shards} ended={reload} />
          <Key version={String(isStaked)} />
        </>
      )}
      {asks === 'invite' && <Invite url="/v1/shards" texts={{ ...words.invite, sees }} close={close} />}
      {asks === 'join' && <JoinMain done={joined} close={close} />}
    </>
  );
};

type AsShardProps = { shard: ShardStatus; pending: number; changed: (left: LeftShard | null) => void };

const AsShard = ({ shard, pending, changed }: AsShardProps): JSX.Element => {
  const { busy, failure, run } = useWork();
  const [asks, setAsks] = useState<'join' | 'leave' | null>(null);
  const close = (): void => setAsks(null);
  const reload = (): void => changed(null);
  const anchor = (): void => run(() => post('/v1/main/anchor').finally(reload));
  // A failure that the status has shown as its problem must not return when that problem ends.
  const [known, setKnown] = useState<unknown>(null);
  if (failure && shard.problem && known !== failure) setKnown(failure);
  return (
    <>
      <div class="card">
        <p>{words.own.is(safe(shard.name), safe(shard.main))}</p>
        <div role="status">
          <Standing shard={shard} pending={pending} />
        </div>
        {shard.problem && <Problem problem={shard.problem} />}
        {shard.unanchored_since && (
          <p>
            {words.own.since} <Moment of={shard.unanchored_since} />. {!shard.problem && words.own.soon}
          </p>
        )}
        <LastAnchor of={shard} />
        <Restarts count={shard.restarts} />
        {!shard.problem && known !== failure && <Trouble failure={failure} isOpen />}
        <div class="row">
          <button type="button" class="main" disabled={busy} onClick={anchor}>
            {words.own.anchor}
          </button>
          {shard.problem && (
            <button type="button" onClick={() => setAsks('join')}>
              {words.join.anew}
            </button>
          )}
          <button type="button" onClick={() => setAsks('leave')}>
            {words.leave.title}
          </button>
          {busy && <Mark state="busy">{words.own.isAnchoring}</Mark>}
        </div>
      </div>
      <AllShards shard={shard} />
      <Key version={shard.key} />
      {asks === 'join' && <JoinMain shard={shard} done={reload} close={close} />}
      {asks === 'leave' && <Leave shard={shard} done={changed} close={close} />}
    </>
  );
};

/** The tick needs an anchor that covers everything, and a last attempt that has worked. */
const Anchoring = ({ shard, pending }: { shard: ShardStatus; pending: number }): JSX.Element | null => {
  const { unanchored, problem } = shard;
  if (unanchored > 0)
    return <Mark state={problem ? 'warn' : 'busy'}>{words.own.unanchored(unanchored, number(unanchored))}</Mark>;
  if (!shard.anchored) return <Mark state="warn">{words.own.never}</Mark>;
  if (problem) return null;
  return pending > 0 ? <Mark state="busy">{words.own.notFinal}</Mark> : <Mark state="ok">{words.own.isAnchored}</Mark>;
};

const Standing = ({ shard, pending }: { shard: ShardStatus; pending: number }): JSX.Element => (
  <>
    <p class="big">
      <Anchoring shard={shard} pending={pending} />
    </p>
    {shard.old_keys > 0 && (
      <p>
        <Mark state="warn">{words.own.oldKeys(shard.old_keys)}</Mark>
      </p>
    )}
  </>
);

const Problem = ({ problem }: { problem: ErrorFields }): JSX.Element => {
  const other = problem.kind === 'refused' ? words.own.isRefused : words.own.hasFailed;
  return (
    <div class="trouble" role="alert">
      <p>
        <Mark state="bad">{isAway(problem) ? words.own.isAway : other}</Mark>
      </p>
      {isAway(problem) && <p>{words.own.isAwayText}</p>}
      {problem.kind === 'refused' && <p>{words.own.isRefusedText}</p>}
      <details open={!isAway(problem)}>
        <summary>{t.details}</summary>
        <p lang="en">{safeText(problem.message)}</p>
        {problem.hint && <p lang="en">{safeText(problem.hint)}</p>}
      </details>
    </div>
  );
};

/** The key changes when the main chain switches to stake, and `version` with it. */
const Key = ({ version }: { version: string }): JSX.Element => {
  const { data, failure, reload } = useData(() => ask<NodePolicy>('/v1/main/policy'), [version], false);
  return (
    <>
      <h3>{words.key.title}</h3>
      <p>{words.key.text}</p>
      <Trouble failure={failure} again={reload} />
      {data && (
        <p class="command">
          <code>{safeText(data.policy.trim())}</code> <CopyButton text={data.policy.trim()} label={words.key.copy} />
          <button type="button" onClick={() => saveAs('main-chain.vkey', data.policy)}>
            {words.key.save}
          </button>
        </p>
      )}
    </>
  );
};
