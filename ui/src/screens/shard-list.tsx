// The shards as their main chain knows them.
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { ShardLine, ShardList, ShardStatus } from '../api-types.ts';
import { ask } from '../api.ts';
import { number, safe } from '../format.ts';
import { useData } from '../live.ts';
import { Mark, More, Time, Trouble } from '../parts.tsx';
import { t } from '../texts.ts';
import { words } from '../texts/shards.ts';
import { End, isAway } from './shard-dialogs.tsx';

/** The list on a shard. Each load calls the main chain, so only a new anchor or a new problem repeats it. */
export const AllShards = ({ shard }: { shard: ShardStatus }): JSX.Element => {
  const { data, failure, reload } = useData(() => ask<ShardList>('/v1/shards'), [], false);
  const state = `${shard.anchored} ${shard.problem?.kind}`;
  const [loadedFor, setLoadedFor] = useState(state);
  useEffect(() => {
    if (state !== loadedFor) reload();
    setLoadedFor(state);
  }, [state]);
  return (
    <>
      <h3>{words.list.title}</h3>
      {!data && !failure && (
        <p>
          <Mark state="busy">{words.list.isLoading}</Mark>
        </p>
      )}
      {failure && (isAway(failure) || failure.kind === 'refused') ? (
        <p class="command">
          <Mark state="none">{isAway(failure) ? words.list.isAway : words.list.isRefused}</Mark>
          <button type="button" onClick={reload}>
            {t.tryAgain}
          </button>
        </p>
      ) : (
        <Trouble failure={failure} again={reload} />
      )}
      {data && !failure && <ShardCards shards={data.shards} own={shard.name} />}
    </>
  );
};

/** Only the main chain can end a shard, so only it gives `ended`. */
type Props = { own?: string; ended?: () => void };

export const ShardCards = ({ shards, ...rest }: Props & { shards: ShardLine[] }): JSX.Element => (
  <ul class="cards shards">
    {shards.map((shard) => (
      <Card key={shard.name} shard={shard} {...rest} />
    ))}
  </ul>
);

/** No tick, because the main chain does not know what a shard has changed since. */
export const LastAnchor = ({ of }: { of: ShardLine | ShardStatus }): JSX.Element | null =>
  of.anchored ? (
    <p>
      {words.list.last} <Time of={of.anchored} />
      <br />
      {words.list.size(t.entries(of.transactions, number(of.transactions)))}
    </p>
  ) : null;

export const Restarts = ({ count }: { count: number }): JSX.Element | null =>
  count > 0 ? (
    <p>
      <Mark state="warn">{words.list.restarts(count)}</Mark>
    </p>
  ) : null;

const Card = ({ shard, own, ended }: Props & { shard: ShardLine }): JSX.Element => {
  const [asks, setAsks] = useState(false);
  const name = safe(shard.name);
  const Heading = own ? 'h4' : 'h3';
  return (
    <li class="card">
      <Heading>{name}</Heading>
      {shard.name === own && <p class="where">{words.list.isOwn}</p>}
      {shard.ended && (
        <p>
          <Mark state="none">{words.list.hasEnded}</Mark>
        </p>
      )}
      {shard.anchored ? <LastAnchor of={shard} /> : <p>{words.own.never}</p>}
      <Restarts count={shard.restarts} />
      {shard.buckets.length > 0 && <p>{words.list.folders(safe(shard.buckets.map((one) => one.name).join(', ')))}</p>}
      {shard.url && (
        <p class="where">
          {words.list.at} <code>{safe(shard.url)}</code>
        </p>
      )}
      {ended && !shard.ended && (
        <div class="row">
          <More label={t.moreOf(name)}>
            <button type="button" onClick={() => setAsks(true)}>
              {words.end.action}
            </button>
          </More>
        </div>
      )}
      {asks && ended && <End name={shard.name} done={ended} close={() => setAsks(false)} />}
    </li>
  );
};
