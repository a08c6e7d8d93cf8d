// Who uses this page. The node's own account gets a session by itself; others need a link of `wizefs ui`, or a token.
import { signal } from '@preact/signals';
import type { Me } from './api-types.ts';
import { Failure, ask, failureOf, getToken, onRefusal, post, setToken } from './api.ts';
import { me } from './role.ts';

const KEPT = 'wizefs-session';

/** `used`: somebody has used this link before. `owner`: the session goes on, but a request needs that of the owner. */
export type Access = 'asking' | 'open' | 'closed' | 'used' | 'owner';
export const access = signal<Access>('asking');

/** Whether the page has been open, so that its screen may have something typed. */
export const hasScreen = signal(false);
access.subscribe((now) => {
  if (now === 'open') hasScreen.value = true;
});

let usedTicket = '';

const keep = (token: string): void => {
  setToken(token);
  if (token) sessionStorage.setItem(KEPT, token);
  else sessionStorage.removeItem(KEPT);
};

/** Other tabs of this page, which may have a token. */
const tabs = new BroadcastChannel(KEPT);
tabs.addEventListener('message', (event: MessageEvent<{ wanted?: boolean; token?: string }>) => {
  if (event.data.wanted && getToken()) tabs.postMessage({ token: getToken() });
});

const askOtherTabs = (): Promise<string> =>
  new Promise((resolve) => {
    const hear = (event: MessageEvent<{ token?: string }>): void => {
      if (event.data.token) resolve(event.data.token);
    };
    tabs.addEventListener('message', hear);
    tabs.postMessage({ wanted: true });
    setTimeout(() => {
      tabs.removeEventListener('message', hear);
      resolve('');
    }, 300);
  });

const isIn = async (): Promise<boolean> => {
  try {
    me.value = await ask<Me>('/v1/me', { isFinal: true });
    return true;
  } catch (error) {
    if (failureOf(error).kind === 'unauthorised') return false;
    throw error;
  }
};

const useTicket = async (ticket: string): Promise<void> => {
  try {
    const { token } = await post<{ token: string }>('/v1/sessions/open', { ticket });
    keep(token);
  } catch (error) {
    const { kind } = failureOf(error);
    if (kind === 'refused') usedTicket = ticket;
    else if (kind !== 'unauthorised') throw error;
  }
};

/** The node knows the account of this browser from the kernel, so it may need no sign-in, even after a restart. */
const openOwnSession = async (): Promise<void> => {
  const { ticket } = await ask<{ ticket: string }>('/v1/sessions', { method: 'POST', isFinal: true });
  await useTicket(ticket);
  await isIn();
};

/** Whether the node lets this page in, if possible as its owner. */
const enter = async (): Promise<boolean> => {
  if (!(await isIn())) return false;
  if (!me.value?.is_owner && !me.value?.name) await openOwnSession();
  return true;
};

/** Wait until the page is not asking for a sign-in. */
export const untilOpen = (): Promise<void> =>
  new Promise((resolve) => {
    const stop = access.subscribe((now) => {
      if (now !== 'open') return;
      resolve();
      queueMicrotask(() => stop());
    });
  });

/** A refused request waits for this, and is then repeated. So its screen stays, with all that was typed. */
const recover = async (need: string): Promise<boolean> => {
  const isEntered = await enter();
  if (!isEntered) access.value = 'closed';
  else if (need === 'owner' && !me.value?.is_owner) access.value = 'owner';
  await untilOpen();
  return true;
};

let recovering: Promise<boolean> | null = null;
onRefusal((need) => {
  recovering ??= recover(need).finally(() => {
    recovering = null;
  });
  return recovering;
});

/**
 * Take the ticket out of the address, before anything else can read it there, and open the session. `place` is shown then, unless
 * the address names one behind the ticket.
 */
export const begin = async (place = ''): Promise<void> => {
  const [, ticket, named] = /^#ticket=([0-9a-f]+)(\/.*)?$/.exec(location.hash) ?? [];
  if (ticket) history.replaceState(null, '', location.pathname + (named ? `#${named}` : place));
  setToken(sessionStorage.getItem(KEPT) ?? '');
  if (ticket) await useTicket(ticket);
  if (await (usedTicket ? isIn() : enter())) {
    access.value = usedTicket ? 'used' : 'open';
    return;
  }
  keep(usedTicket ? '' : await askOtherTabs());
  if (getToken() && (await isIn())) access.value = 'open';
  else access.value = usedTicket ? 'used' : 'closed';
};

/** Open a session with a token. The browser keeps only the session, which ends by itself. */
export const signIn = async (token: string): Promise<void> => {
  const earlier = getToken();
  keep('');
  const headers = { authorization: `Bearer ${token.trim()}` };
  const { ticket } = await ask<{ ticket: string }>('/v1/sessions', { method: 'POST', headers, isFinal: true }).catch(
    (error: unknown) => {
      keep(earlier);
      throw error;
    },
  );
  await useTicket(ticket);

  const before = me.value;
  if (!(await isIn())) return;
  // The page must forget what another user has seen. The owner may see it.
  if (before && before.name !== me.value?.name && !me.value?.is_owner) location.reload();
  else access.value = 'open';
};

/** End the session of this browser. The reload drops all that the page has seen. */
export const signOut = async (): Promise<void> => {
  await ask('/v1/sessions/own', { method: 'DELETE', isFinal: true });
  keep('');
  location.reload();
};

/** Go on although the link was used before, or without being the owner. */
export const goOn = (): void => {
  access.value = 'open';
};

/** End the sessions of all browsers. */
export const endAll = async (): Promise<void> => {
  if (usedTicket) await post('/v1/sessions/open', { ticket: usedTicket, end_all: true });
  else await ask('/v1/sessions', { method: 'DELETE' });
  usedTicket = '';
  keep('');
  access.value = (await isIn()) ? 'open' : 'closed';
};

/** For an upload, which is not repeated. A store that refuses a key is `unauthorised` too, so the node is asked. */
const closeIfEnded = async (): Promise<void> => {
  // If the node does not answer, the page says so already.
  const isOpen = await isIn().catch(() => true);
  if (!isOpen) access.value = 'closed';
};

/** What a screen does with a failure: a session that has ended leads to the page that says so. */
export const notice = (error: unknown): Failure => {
  const failure = failureOf(error);
  if (failure.kind === 'unauthorised') void closeIfEnded();
  return failure;
};
