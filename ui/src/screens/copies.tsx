// Which computer has which folder, and moving a folder to another one.
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { BucketCopies, BucketStatus, Buckets, CopyLine, CopyList, Handed, NodeLine } from '../api-types.ts';
import { ask, post } from '../api.ts';
import { safe } from '../format.ts';
import { labelOf } from '../labels.ts';
import { useData, useProgress } from '../live.ts';
import { Dialog, Mark, Trouble, useWork } from '../parts.tsx';
import { t } from '../texts.ts';
import { words } from '../texts/stake.ts';
import { Readers } from './readers.tsx';
import { Requested, requestIn } from './requests.tsx';

export const Copies = ({ nodes, isStaked }: { nodes: NodeLine[]; isStaked: boolean }): JSX.Element => {
  const { data, failure, reload } = useData(
    () => ask<CopyList>('/v1/nodes/copies'),
    [nodes.map((node) => [node.name, node.reachable])],
  );
  const buckets = data?.buckets ?? [];
  useProgress(
    buckets.some(({ copies }) => copies.some(({ state }) => state === 'copying')),
    reload,
  );
  return (
    <section aria-label={t.whichWhere}>
      <h2>{t.whichWhere}</h2>
      <Trouble failure={failure} again={reload} />
      {data && buckets.length === 0 && <p>{t.noSharedFolder}</p>}
      {isStaked && buckets.length > 0 && <p>{words.readers.explained}</p>}
      {buckets.length > 0 && (
        <table class="boxed tight">
          <thead>
            <tr>
              <th scope="col">{t.folder}</th>
              <th scope="col">{t.changedOn}</th>
              <th scope="col">{isStaked ? words.readers.column : t.copiesOn}</th>
              <th scope="col">
                <span class="unseen">{t.more}</span>
              </th>
            </tr>
          </thead>
          <tbody>
            {buckets.map((bucket) => (
              <Row key={bucket.bucket} bucket={bucket} nodes={nodes} isStaked={isStaked} done={reload} />
            ))}
          </tbody>
        </table>
      )}
    </section>
  );
};

const CopyState = ({ copy }: { copy: CopyLine }): JSX.Element => {
  switch (copy.state) {
    case 'complete':
      return <Mark state="ok">{copy.node}</Mark>;
    case 'copying':
      return <Mark state="busy">{t.beingCopied(copy.node)}</Mark>;
    default:
      return <Mark state="none">{t.notAsked(copy.node)}</Mark>;
  }
};

const Holders = ({ copies }: { copies: CopyLine[] }): JSX.Element => (
  <>
    {copies.length === 0 && t.noCopy}
    {copies.map((copy) => (
      <div key={copy.node}>
        <CopyState copy={copy} />
      </div>
    ))}
  </>
);

type RowProps = { bucket: BucketCopies; nodes: NodeLine[]; isStaked: boolean; done: () => void };

const Row = ({ bucket, nodes, isStaked, done }: RowProps): JSX.Element => {
  const [hands, setHands] = useState(false);
  const [taken, setTaken] = useState<Handed | null>(null);
  const home = nodes.find((node) => node.name === bucket.home);
  const others = nodes.filter((node) => node !== home && node.reachable);
  // Under stake, a folder is taken only from a computer that was removed.
  const isOrphan = isStaked ? !home : !home?.reachable;
  return (
    <tr>
      <th scope="row">{labelOf(bucket.bucket)}</th>
      <td>
        {home ? home.name : t.hasLeft}
        {home?.own && <small> {t.thatIsHere}</small>}
      </td>
      <td>
        {isStaked ? (
          <Readers bucket={bucket} nodes={nodes} show={(copy) => <CopyState copy={copy} />} done={done} />
        ) : (
          <Holders copies={bucket.copies} />
        )}
      </td>
      <td class="num">
        {home?.own && others.length > 0 && (
          <button type="button" onClick={() => setHands(true)}>
            {t.handOver}
          </button>
        )}
        {isOrphan && (
          <button type="button" onClick={() => setHands(true)}>
            {t.takeOver}
          </button>
        )}
        {hands && home?.own && <HandOver bucket={bucket} others={others} close={() => setHands(false)} done={done} />}
        {hands && !home?.own && (
          <TakeOver
            bucket={bucket}
            own={nodes.find((node) => node.own)?.name ?? ''}
            close={() => setHands(false)}
            done={(reply) => {
              setTaken(reply);
              done();
            }}
          />
        )}
        {taken && taken.missing > 0 && <Missing taken={taken} close={() => setTaken(null)} />}
      </td>
    </tr>
  );
};

/** A connected folder is disconnected for the move, and connected again as a copy. */
const hand = async (name: string, node: string): Promise<void> => {
  const { buckets } = await ask<Buckets>('/v1/buckets');
  const isConnected = buckets.some((bucket: BucketStatus) => bucket.origin === name && bucket.state === 'mounted');
  if (isConnected) await post(`/v1/buckets/${name}/unmount`);
  try {
    await ask(`/v1/buckets/${name}/home`, { method: 'PUT', json: { node } });
  } finally {
    if (isConnected) await post(`/v1/buckets/${name}/mount`, {});
  }
};

type HandOverProps = { bucket: BucketCopies; others: NodeLine[]; close: () => void; done: () => void };

const HandOver = ({ bucket, others, close, done }: HandOverProps): JSX.Element => {
  const { busy, failure, run } = useWork();
  const [chosen, setChosen] = useState(others[0]?.name ?? '');
  const send = (event: Event): void => {
    event.preventDefault();
    run(async () => {
      await hand(bucket.bucket, chosen);
      close();
      done();
    });
  };
  const shortId = requestIn(failure);
  if (shortId) return <Requested title={t.handOverTitle(labelOf(bucket.bucket))} shortId={shortId} close={close} />;
  return (
    <Dialog title={t.handOverTitle(labelOf(bucket.bucket))} close={close}>
      <form onSubmit={send}>
        <label>
          {t.handTo}
          <select value={chosen} onChange={(event) => setChosen(event.currentTarget.value)}>
            {others.map((node) => (
              <option key={node.name} value={node.name}>
                {node.name}
              </option>
            ))}
          </select>
        </label>
        <p>{t.handOverText(chosen)}</p>
        <Trouble failure={failure} />
        <div class="row">
          <button type="submit" class="main" disabled={busy}>
            {busy ? t.handingOver : t.handOver}
          </button>
          <button type="button" onClick={close}>
            {t.cancel}
          </button>
        </div>
      </form>
    </Dialog>
  );
};

type TakeOverProps = { bucket: BucketCopies; own: string; close: () => void; done: (reply: Handed) => void };

/** The computer that changed a folder is lost, so this one continues with the copy. */
const TakeOver = ({ bucket, own, close, done }: TakeOverProps): JSX.Element => {
  const { busy, failure, run } = useWork();
  const take = (): void =>
    run(async () => {
      const json = { node: own, force: true };
      const reply = await ask<Handed>(`/v1/buckets/${bucket.bucket}/home`, { method: 'PUT', json });
      close();
      done(reply);
    });
  const shortId = requestIn(failure);
  if (shortId) return <Requested title={t.takeOverTitle(labelOf(bucket.bucket))} shortId={shortId} close={close} />;
  return (
    <Dialog title={t.takeOverTitle(labelOf(bucket.bucket))} close={close}>
      <p>{t.takeOverText(bucket.home ?? t.hasLeft)}</p>
      <Trouble failure={failure} />
      <div class="row">
        <button type="button" class="danger" disabled={busy} onClick={take}>
          {t.takeOver}
        </button>
        <button type="button" onClick={close}>
          {t.cancel}
        </button>
      </div>
    </Dialog>
  );
};

/** The files that had not been copied when a folder was taken over. */
const Missing = ({ taken, close }: { taken: Handed; close: () => void }): JSX.Element => (
  <Dialog title={t.takenWithout(labelOf(taken.bucket), taken.missing)} close={close}>
    <ul>
      {taken.lacking?.map(({ path }) => (
        <li key={path}>{safe(path)}</li>
      ))}
    </ul>
  </Dialog>
);
