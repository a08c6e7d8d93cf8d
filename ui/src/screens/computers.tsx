// The computers that keep one history together: which there are, whether they can be reached, and how one is added.
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { Invited, NodeLine, NodeList, StatusReply } from '../api-types.ts';
import { ask, post } from '../api.ts';
import { number } from '../format.ts';
import { useData, useProgress } from '../live.ts';
import { Command, Dialog, Mark, More, Time, Title, Trouble, useWork } from '../parts.tsx';
import { t } from '../texts.ts';
import { Copies } from './copies.tsx';
import { Join } from './join.tsx';

export const Computers = (): JSX.Element => {
  const { data, failure, reload } = useData(() => ask<NodeList>('/v1/nodes'), []);
  const { data: status } = useData(() => ask<StatusReply>('/v1/status'), []);
  const [invites, setInvites] = useState(false);
  // Nothing tells the page that a computer was switched off.
  useProgress(true, reload);
  const nodes = data?.nodes ?? [];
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
          <Join />
        </>
      )}
      {nodes.length > 1 && (
        <>
          <p class="big">
            <Agreement nodes={nodes} pending={status?.ledger.pending ?? 0} />
          </p>
          <ul class="cards">
            {nodes.map((node) => (
              <Card key={node.number} node={node} done={reload} />
            ))}
          </ul>
          <Copies nodes={nodes} />
          {!hasMajority(nodes) && <GoOnAlone done={reload} />}
        </>
      )}
      {invites && <Invite close={() => setInvites(false)} />}
    </>
  );
};

/** A change is final when most of the computers with a vote have it. */
const hasMajority = (nodes: NodeLine[]): boolean => {
  const voters = nodes.filter((node) => node.role !== 'follower' && node.role !== 'wallet');
  return voters.filter((node) => node.reachable).length * 2 > voters.length;
};

const Agreement = ({ nodes, pending }: { nodes: NodeLine[]; pending: number }): JSX.Element => {
  if (!hasMajority(nodes)) return <Mark state="warn">{t.tooFewComputers}</Mark>;
  if (pending > 0) return <Mark state="busy">{t.notFinalYet(pending, number(pending))}</Mark>;
  return <Mark state="ok">{t.allFinal}</Mark>;
};

const StateOf = ({ node }: { node: NodeLine }): JSX.Element => {
  if (node.own) return <Mark state="ok">{t.thisComputer}</Mark>;
  if (!node.reachable) return <Mark state="bad">{t.isAway}</Mark>;
  if (node.behind) return <Mark state="busy">{t.isBehind(node.behind, number(node.behind))}</Mark>;
  return <Mark state="ok">{t.hasHistory}</Mark>;
};

const Card = ({ node, done }: { node: NodeLine; done: () => void }): JSX.Element => {
  const [leaves, setLeaves] = useState(false);
  return (
    <li class="card">
      <h2>{node.name}</h2>
      <p>
        <StateOf node={node} />
      </p>
      <p class="where">{node.address ? <code>{node.address}</code> : t.noAddressYet}</p>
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

/** The line that the other computer needs. Each is for one computer. */
const Invite = ({ close }: { close: () => void }): JSX.Element => {
  const { busy, failure, run } = useWork();
  const [at, setAt] = useState('');
  const [made, setMade] = useState<Invited | null>(null);
  const invite = (event: Event): void => {
    event.preventDefault();
    run(async () => setMade(await post<Invited>('/v1/nodes/invite', at.trim() ? { at: at.trim() } : {})));
  };
  return (
    <Dialog title={t.addComputer} close={close}>
      {made ? (
        <>
          <p>{t.inviteLine}</p>
          <Command text={`wizefs join ${made.invitation}`} />
          <p>
            {t.inviteOnce} <Time of={made.until} />.
          </p>
          <p>
            <small>{t.inviteSees}</small>
          </p>
        </>
      ) : (
        <form onSubmit={invite}>
          <p>{t.inviteText}</p>
          <details>
            <summary>{t.inviteAddress}</summary>
            <label>
              {t.inviteAt}
              <input
                value={at}
                placeholder="office.example"
                autocomplete="off"
                spellcheck={false}
                onInput={(event) => setAt(event.currentTarget.value)}
              />
            </label>
          </details>
          <Trouble failure={failure} />
          <div class="row">
            <button type="submit" class="main" disabled={busy}>
              {t.makeInvitation}
            </button>
          </div>
        </form>
      )}
    </Dialog>
  );
};

/** When most computers are lost for good, this one can continue with the history that it has. */
const GoOnAlone = ({ done }: { done: () => void }): JSX.Element => {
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
