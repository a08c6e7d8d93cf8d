// Requests: changes that take effect when enough computers agree.
import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import type { Agreed, RequestLine, RequestList } from '../api-types.ts';
import { type Failure, ask } from '../api.ts';
import { Ask } from '../form.tsx';
import { safe } from '../format.ts';
import { useData } from '../live.ts';
import { Dialog, Mark, Trouble, useWork } from '../parts.tsx';
import { link, route } from '../route.ts';
import { words } from '../texts/stake.ts';

export const titleOf = ({ kind }: RequestLine): string => words.requests.kinds[kind] ?? words.requests.otherKind;

export const linkTo = (shortId: string): string => link('computers', 'request', shortId);

/** The short id of the request that the node has made in place of a change, from the command that agrees to it. */
export const requestIn = (failure: Failure | null): string | null =>
  failure?.kind === 'not-final' ? (/\bwizefs agree ([\da-f]{8,})\b/.exec(failure.hint ?? '')?.[1] ?? null) : null;

type RequestedProps = { title: string; shortId: string; afterwards?: string | undefined; close: () => void };

/** Takes the place of a dialog whose change has become a request. */
export const Requested = ({ title, shortId, afterwards, close }: RequestedProps): JSX.Element => (
  <Dialog title={title} close={close}>
    <p role="status">{words.requests.made(shortId)}.</p>
    {afterwards && <p>{afterwards}</p>}
    <a class="button main" href={linkTo(shortId)} onClick={close}>
      {words.requests.show}
    </a>
  </Dialog>
);

export const Requests = ({ own }: { own: string }): JSX.Element => {
  const { data, failure, reload } = useData(() => ask<RequestList>('/v1/requests'), []);
  const [last, setLast] = useState<Agreed | null>(null);
  const answered = (reply: Agreed): void => {
    setLast(reply);
    reload();
  };
  return (
    <>
      <Trouble failure={failure} again={reload} />
      <p role="status">{last?.is_done && <Mark state="ok">{words.requests.isDone(last.request.short_id)}</Mark>}</p>
      {!!data?.requests.length && (
        <section aria-label={words.requests.title}>
          <h2>{words.requests.title}</h2>
          <ul class="requests">
            {data.requests.map((request) => (
              <Card key={request.id} request={request} mayAgree={request.waiting.includes(own)} answered={answered} />
            ))}
          </ul>
        </section>
      )}
    </>
  );
};

/** The whole text of a request. A dishonest member may have chosen parts of it, so nothing in it stays invisible. */
const Wording = ({ request }: { request: RequestLine }): JSX.Element => (
  <>
    <p class="note written" lang="en">
      {safe(request.text)}
    </p>
    <p class="big">
      {words.requests.code}: <code>{request.short_id}</code>
    </p>
  </>
);

const answer = (request: RequestLine, method: 'PUT' | 'DELETE'): Promise<Agreed> =>
  ask<Agreed>(`/v1/requests/${request.id}`, { method });

type CardProps = { request: RequestLine; mayAgree: boolean; answered: (reply: Agreed) => void };

const Card = ({ request, mayAgree, answered }: CardProps): JSX.Element => {
  const { busy, failure, run } = useWork();
  const [asks, setAsks] = useState(false);
  const heading = useRef<HTMLHeadingElement>(null);
  const isWanted = route.value.rest[1] === request.short_id;
  useEffect(() => {
    if (isWanted) heading.current?.focus();
  }, [isWanted]);
  return (
    <li class="card">
      <h3 ref={heading} tabIndex={-1}>
        {titleOf(request)}
      </h3>
      <Wording request={request} />
      <p>{words.requests.agreed(request.agreed.join(', ') || words.requests.nobody)}</p>
      <p>{words.requests.waiting(request.waiting.join(', '))}</p>
      <Trouble failure={failure} isOpen />
      <div class="row">
        {request.own && <Mark state="ok">{words.requests.ownAgreed}</Mark>}
        {request.own && (
          <button type="button" disabled={busy} onClick={() => run(() => answer(request, 'DELETE').then(answered))}>
            {words.requests.takeBack}
          </button>
        )}
        {!request.own && mayAgree && (
          <button type="button" class="main" onClick={() => setAsks(true)}>
            {words.requests.agree}
          </button>
        )}
      </div>
      {asks && <Agree request={request} answered={answered} close={() => setAsks(false)} />}
    </li>
  );
};

type AgreeProps = { request: RequestLine; answered: (reply: Agreed) => void; close: () => void };

const Agree = ({ request, answered, close }: AgreeProps): JSX.Element => (
  <Ask
    title={titleOf(request)}
    action={words.requests.agree}
    send={() => answer(request, 'PUT').then(answered)}
    close={close}
  >
    <Wording request={request} />
    <p>{words.requests.compare}</p>
    <p>{request.kind === 'switch' ? words.requests.switchIsFinal : words.requests.isFinal}</p>
    <label class="tick">
      <input type="checkbox" required />
      {words.requests.compared}
    </label>
  </Ask>
);
