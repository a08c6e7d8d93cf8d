// The computers that keep one history together: which there are, whether they can be reached, and how one is added.
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { NodeLine, NodeList, StakeReply, Status } from '../api-types.ts';
import { ask, post } from '../api.ts';
import { number } from '../format.ts';
import { type Loaded, useData, useProgress } from '../live.ts';
import { Dialog, Mark, More, Title, Trouble, useWork } from '../parts.tsx';
import { t } from '../texts.ts';
import { words } from '../texts/stake.ts';
import { Copies } from './copies.tsx';
import { Invite } from './invite.tsx';
import { Join } from './join.tsx';
import { Requested, Requests, requestIn } from './requests.tsx';
import { Shards } from './shards.tsx';
import { Abstains, Stake, StandsStill } from './stake.tsx';

export const Computers = (): JSX.Element => {
  const { data, failure, reload } = useData(() => ask<NodeList>('/v1/nodes'), []);
  const { data: status, reload: reloadStatus } = useData(() => ask<Status>('/v1/status'), []);
  const [invites, setInvites] = useState(false);
  // Nothing tells the page that a computer was switched off.
  useProgress(true, reload);
  const nodes = data?.nodes ?? [];
  const stake = useStake(nodes);
  const isStaked = !!stake.data?.is_staked;
  const sees = isStaked ? words.stake.inviteSees : t.inviteSees;
  const texts = { title: t.addComputer, text: t.inviteText, line: t.inviteLine, sees };
  return (
    <>
      <header class="head">
        <Title>{t.screens.computers}</Title>
        <button type="button" class="main" onClick={() => setInvites(true)}>
          {t.addComputer}
        </button>
      </header>
      <Trouble failure={failure} again={reload} />
      {data && nodes.length < 2 && (
        <>
          <p class="empty">{t.onlyThisComputer}</p>
          {status && !status.shard && !status.offsite && <Join />}
        </>
      )}
      {nodes.length > 1 && <Several nodes={nodes} loaded={stake} pending={status?.ledger.pending ?? 0} done={reload} />}
      {data && status && <Shards status={status} isStaked={isStaked} reload={reloadStatus} />}
      {invites && <Invite url="/v1/nodes/invite" texts={texts} mayRoam={!isStaked} close={() => setInvites(false)} />}
    </>
  );
};

/** The stake, loaded again when a computer comes or goes. A lone node asks nothing. */
const useStake = (nodes: NodeLine[]): Loaded<StakeReply | null> => {
  const isShared = nodes.length > 1;
  const loaded = useData(async () => (isShared ? ask<StakeReply>('/v1/stake') : null), [isShared]);
  useEffect(() => {
    if (loaded.data) loaded.reload();
  }, [nodes.map((node) => node.reachable).join()]);
  return loaded;
};

type SeveralProps = { nodes: NodeLine[]; loaded: Loaded<StakeReply | null>; pending: number; done: () => void };

const Several = ({ nodes, loaded, pending, done }: SeveralProps): JSX.Element | null => {
  const { data: stake, failure, reload } = loaded;
  if (!stake && !failure) return null;
  const isStaked = !!stake?.is_staked;
  const moves = stake?.is_staked ? stake.has_quorum : hasMajority(nodes);
  return (
    <>
      <p class="big">{moves ? <Finality pending={pending} /> : <TooFew stake={stake} />}</p>
      {isStaked && !moves && <p>{words.stake.keptHere}</p>}
      {stake?.abstains && <Abstains stake={stake} reload={reload} />}
      <Requests own={nodes.find((node) => node.own)?.name ?? ''} />
      <ul class="cards">
        {nodes.map((node) => (
          <Card key={node.number} node={node} mayMark={!isStaked || node.own} done={done} />
        ))}
      </ul>
      <Copies nodes={nodes} isStaked={isStaked} />
      <Trouble failure={failure} again={reload} />
      {stake && <Stake stake={stake} nodes={nodes} reload={reload} />}
      {!moves && <GoOnAlone isStaked={isStaked} done={done} />}
    </>
  );
};

/** Before the switch to stake, a change is final when most of the computers with a vote have it. */
const hasMajority = (nodes: NodeLine[]): boolean => {
  const voters = nodes.filter((node) => node.role !== 'follower' && node.role !== 'wallet');
  return voters.filter((node) => node.reachable).length * 2 > voters.length;
};

const TooFew = ({ stake }: { stake: StakeReply | null }): JSX.Element =>
  stake?.is_staked ? <StandsStill stake={stake} /> : <Mark state="warn">{t.tooFewComputers}</Mark>;

const Finality = ({ pending }: { pending: number }): JSX.Element => {
  if (pending > 0) return <Mark state="busy">{t.notFinalYet(pending, number(pending))}</Mark>;
  return <Mark state="ok">{t.allFinal}</Mark>;
};

const StateOf = ({ node }: { node: NodeLine }): JSX.Element => {
  if (node.own) return <Mark state="ok">{t.thisComputer}</Mark>;
  if (!node.reachable && node.roaming) return <>{t.isAway}</>;
  if (!node.reachable) return <Mark state="bad">{t.isAway}</Mark>;
  if (node.behind) return <Mark state="busy">{t.isBehind(node.behind, number(node.behind))}</Mark>;
  return <Mark state="ok">{t.hasHistory}</Mark>;
};

const Card = ({ node, mayMark, done }: { node: NodeLine; mayMark: boolean; done: () => void }): JSX.Element => {
  const [leaves, setLeaves] = useState(false);
  const { busy, failure, run } = useWork();
  const mark = (roaming: boolean): void =>
    run(async () => {
      await ask(`/v1/nodes/${encodeURIComponent(node.name)}/roaming`, { method: 'PUT', json: { roaming } });
      done();
    });
  return (
    <li class="card">
      <h2>{node.name}</h2>
      <p>
        <StateOf node={node} />
      </p>
      <p class="where">{node.address ? <code>{node.address}</code> : t.noAddressYet}</p>
      <label class="tick">
        <input
          type="checkbox"
          checked={node.roaming}
          disabled={busy || !mayMark}
          onChange={(event) => mark(event.currentTarget.checked)}
        />
        {t.isRoaming}
      </label>
      <Trouble failure={failure} />
      <div class="row">
        <More label={t.moreOf(node.name)}>
          <button type="button" onClick={() => setLeaves(true)}>
            {t.takeAway}
          </button>
        </More>
      </div>
      {leaves && <TakeAway node={node} close={() => setLeaves(false)} done={done} />}
    </li>
  );
};

type TakeAwayProps = { node: NodeLine; close: () => void; done: () => void };

const TakeAway = ({ node, close, done }: TakeAwayProps): JSX.Element => {
  const { busy, failure, run } = useWork();
  const leave = (): void =>
    run(async () => {
      await ask(`/v1/nodes/${encodeURIComponent(node.name)}`, { method: 'DELETE' });
      close();
      done();
    });
  const shortId = requestIn(failure);
  if (shortId) return <Requested title={t.takeAwayTitle(node.name)} shortId={shortId} close={close} />;
  return (
    <Dialog title={t.takeAwayTitle(node.name)} close={close}>
      <p>{t.takeAwayText(node.name)}</p>
      <Trouble failure={failure} />
      <div class="row">
        <button type="button" class="danger" disabled={busy} onClick={leave}>
          {t.takeAwayTitle(node.name)}
        </button>
        <button type="button" onClick={close}>
          {t.cancel}
        </button>
      </div>
    </Dialog>
  );
};

/** When most computers are lost for good, this one can continue with the history that it has. */
const GoOnAlone = ({ isStaked, done }: { isStaked: boolean; done: () => void }): JSX.Element => {
  const { busy, failure, run } = useWork();
  const [asks, setAsks] = useState(false);
  const recover = (): void =>
    run(async () => {
      await post('/v1/nodes/recover');
      setAsks(false);
      done();
    });
  return (
    <section class="card">
      <h2>{t.lostForGood}</h2>
      <p>{t.lostForGoodText}</p>
      <button type="button" onClick={() => setAsks(true)}>
        {t.goOnAlone}
      </button>
      {asks && (
        <Dialog title={t.goOnAlone} close={() => setAsks(false)}>
          <p>{t.goOnAloneText}</p>
          {isStaked && <p>{words.stake.endsVoting}</p>}
          <Trouble failure={failure} />
          <div class="row">
            <button type="button" class="danger" disabled={busy} onClick={recover}>
              {t.goOnAlone}
            </button>
            <button type="button" onClick={() => setAsks(false)}>
              {t.cancel}
            </button>
          </div>
        </Dialog>
      )}
    </section>
  );
};
