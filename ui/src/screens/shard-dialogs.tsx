// The dialogs in which anchoring begins and ends.
import type { ComponentChildren, JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { LeftShard, ShardStatus } from '../api-types.ts';
import { type Failure, Silence, ask } from '../api.ts';
import { Tick } from '../form.tsx';
import { safe } from '../format.ts';
import { Dialog, Mark, Trouble, useWork } from '../parts.tsx';
import { t } from '../texts.ts';
import { words } from '../texts/shards.ts';
import { words as stake } from '../texts/stake.ts';
import { invitationIn, isForShard } from './join.tsx';
import { Requested, requestIn } from './requests.tsx';

/** Whether the main chain has not answered, or has too few computers. */
export const isAway = (failure: { kind: string }): boolean =>
  failure.kind === 'not-final' || (failure.kind === 'unreachable' && !(failure instanceof Silence));

/** Under stake on either side, the first try makes a request. */
const NotJoined = ({ failure }: { failure: Failure | null }): JSX.Element => {
  const shortId = requestIn(failure);
  if (shortId)
    return (
      <p class="banner" role="status">
        {stake.requests.made(shortId)}. {words.join.afterRequest}
      </p>
    );
  return <Trouble failure={failure} text={failure && isAway(failure) ? words.join.isAway : undefined} isOpen />;
};

type JoinProps = { shard?: ShardStatus; done: () => void; close: () => void };

/** A history that is a `shard` already keeps its name, and may take the place of the anchored one. */
export const JoinMain = ({ shard, done, close }: JoinProps): JSX.Element => {
  const { busy, failure, run } = useWork();
  const [text, setText] = useState('');
  const [name, setName] = useState('');
  const [again, setAgain] = useState(false);
  const invitation = invitationIn(text);
  const fits = !!invitation && isForShard(invitation);
  const send = (event: Event): void => {
    event.preventDefault();
    const json = { invitation, name: shard?.name ?? (name.trim() || null), again };
    // The history may be admitted although its first anchor fails.
    run(() => ask('/v1/main', { method: 'PUT', json }).then(close).finally(done));
  };
  const title = shard ? words.join.anew : words.join.title;
  return (
    <Dialog title={title} close={close}>
      <form onSubmit={send} autocomplete="off">
        {shard && <p>{words.join.anewText}</p>}
        <p>{words.join.text}</p>
        <label>
          {words.join.line}
          <input value={text} required spellcheck={false} onInput={(event) => setText(event.currentTarget.value)} />
        </label>
        <p role="status">
          {text.trim() && !fits && <Mark state="bad">{invitation ? words.join.isForComputer : t.noInvitation}</Mark>}
        </p>
        {shard ? (
          <Tick label={words.join.again} is={again} set={setAgain} />
        ) : (
          <label>
            {words.join.name}
            <input
              value={name}
              pattern="[A-Za-z0-9][A-Za-z0-9._\-]*"
              onInput={(event) => setName(event.currentTarget.value)}
            />
          </label>
        )}
        <p>
          <small>{shard ? words.join.againMeans : words.join.means}</small>
        </p>
        <NotJoined failure={failure} />
        <div class="row">
          <button type="submit" class="main" disabled={busy || !fits}>
            {title}
          </button>
          <button type="button" onClick={close}>
            {t.cancel}
          </button>
        </div>
      </form>
    </Dialog>
  );
};

type Ending = { done: (reply: LeftShard) => void; close: () => void };
type ConfirmProps = Ending & { title: string; url: string; afterRequest?: string; children: ComponentChildren };

const Confirm = ({ title, url, afterRequest, done, close, children }: ConfirmProps): JSX.Element => {
  const { busy, failure, run } = useWork();
  const end = (): void =>
    run(async () => {
      done(await ask<LeftShard>(url, { method: 'DELETE' }));
      close();
    });
  const shortId = requestIn(failure);
  if (shortId) return <Requested title={title} shortId={shortId} afterwards={afterRequest} close={close} />;
  return (
    <Dialog title={title} close={close}>
      {children}
      <Trouble failure={failure} isOpen />
      <div class="row">
        <button type="button" class="danger" disabled={busy} onClick={end}>
          {title}
        </button>
        <button type="button" onClick={close}>
          {t.cancel}
        </button>
      </div>
    </Dialog>
  );
};

/** The main chain ends one of its shards. */
export const End = ({ name, ...ending }: Ending & { name: string }): JSX.Element => (
  <Confirm title={words.end.title(safe(name))} url={`/v1/shards/${encodeURIComponent(name)}`} {...ending}>
    <p>{words.end.text(safe(name))}</p>
  </Confirm>
);

/** A shard leaves its main chain. */
export const Leave = ({ shard, ...ending }: Ending & { shard: ShardStatus }): JSX.Element => (
  <Confirm title={words.leave.title} url="/v1/main" afterRequest={words.leave.afterRequest} {...ending}>
    <p>{words.leave.text}</p>
    {shard.unanchored > 0 && (
      <p>
        <Mark state="warn">{words.leave.anchorFirst}</Mark>
      </p>
    )}
  </Confirm>
);
