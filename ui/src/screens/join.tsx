// This computer joins the history of another one, with the line that is shown there.
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { Buckets, JoinBegun, Status } from '../api-types.ts';
import { type Failure, ask, awaited, post } from '../api.ts';
import { useData } from '../live.ts';
import { Command, Mark, Trouble, useWork } from '../parts.tsx';
import { link } from '../route.ts';
import { t } from '../texts.ts';
import { words as shards } from '../texts/shards.ts';
import { words } from '../texts/stake.ts';
import { requestIn } from './requests.tsx';

/** HOST:PORT/TOKEN, alone or in the command. Nothing else gets into a line that somebody pastes into a terminal. */
const LINE = /^(?:wizefs join )?((?:[\w.-]+|\[[\da-f:.]+\]):\d{1,5}\/[1-9A-HJ-NP-Za-km-z]{40,60})$/i;

export const invitationIn = (text: string): string | null => LINE.exec(text.trim().replace(/\s+/g, ' '))?.[1] ?? null;

const BASE58 = '123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz';

/** The first byte of the token is 2 for a shard, and 1 for a computer. */
export const isForShard = (invitation: string): boolean => {
  const digits = invitation.slice(invitation.lastIndexOf('/') + 1).split('');
  let value = digits.reduce((sum, digit) => sum * 58n + BigInt(BASE58.indexOf(digit)), 0n);
  while (value > 255n) value >>= 8n;
  return value === 2n;
};

/** Which node had begun to join. When another one answers and is still alone, it has failed. */
type Begun = { host: string; pid: number | null };

export const Join = (): JSX.Element => {
  const { data: status } = useData(() => ask<Status>('/v1/status'), []);
  const { data } = useData(() => ask<Buckets>('/v1/buckets'), []);
  const [begun, setBegun] = useState<Begun | null>(null);
  const pid = status?.node.pid ?? null;
  const hasFailed = begun !== null && pid !== begun.pid;
  return (
    <section class="card" aria-label={t.joinOthers}>
      <h2>{t.joinOthers}</h2>
      {begun && !hasFailed && (
        <p role="status">
          <Mark state="busy">{t.isJoining(begun.host)}</Mark>
        </p>
      )}
      {hasFailed && (
        <p role="alert">
          <Mark state="bad">{t.joinFailed(begun.host)}</Mark>
        </p>
      )}
      {data && data.buckets.length > 0 && (
        <>
          <p>
            {t.joinNeedsNone} <a href={link('folders')}>{t.folders}</a>
          </p>
          <p>{shards.join.keepsFolders}</p>
        </>
      )}
      {data?.buckets.length === 0 && (!begun || hasFailed) && <Line begun={(host) => setBegun({ host, pid })} />}
    </section>
  );
};

/** Under stake, the first try makes a request to which the others must agree. */
const NotJoined = ({ failure }: { failure: Failure | null }): JSX.Element => {
  const shortId = requestIn(failure);
  if (!shortId) return <Trouble failure={failure} />;
  return (
    <p class="banner" role="status">
      {words.requests.made(shortId)}. {words.requests.joinAgain}
    </p>
  );
};

const Line = ({ begun }: { begun: (host: string) => void }): JSX.Element => {
  const { busy, failure, run } = useWork();
  const [text, setText] = useState('');
  const [name, setName] = useState('');
  const found = invitationIn(text);
  const invitation = found && !isForShard(found) ? found : null;
  const send = (event: Event): void => {
    event.preventDefault();
    run(async () => {
      const { host } = await post<JoinBegun>('/v1/nodes/join', {
        invitation,
        ...(name.trim() ? { name: name.trim() } : {}),
      });
      awaited.value = t.isJoining(host);
      begun(host);
    });
  };
  const isByHand = failure?.kind === 'unsupported' && invitation;
  return (
    <form class="narrow" onSubmit={send}>
      <p>{t.joinText}</p>
      <label>
        {t.joinLine}
        <input
          value={text}
          required
          autocomplete="off"
          spellcheck={false}
          onInput={(event) => setText(event.currentTarget.value)}
        />
      </label>
      <p role="status">
        {text.trim() && !invitation && <Mark state="bad">{found ? shards.join.isForShard : t.noInvitation}</Mark>}
      </p>
      <label>
        {t.nameOfComputer}
        <input
          value={name}
          autocomplete="off"
          pattern="[A-Za-z0-9][A-Za-z0-9._\-]*"
          onInput={(event) => setName(event.currentTarget.value)}
        />
      </label>
      {isByHand ? (
        <>
          <p>{t.joinByHand}</p>
          <Command text={`wizefs join ${invitation}`} />
        </>
      ) : (
        <NotJoined failure={failure} />
      )}
      <p>
        <small>{t.joinMeans}</small>
      </p>
      <button type="submit" class="main" disabled={busy || !invitation}>
        {t.join}
      </button>
    </form>
  );
};
