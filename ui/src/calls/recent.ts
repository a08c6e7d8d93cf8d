// The calls of the last minutes, as the node has checked them, and the switch that lets a hidden tab hear of them.
import { computed, effect, signal } from '@preact/signals';
import type { RecentCall, RecentCalls } from '../api-types.ts';
import { ask } from '../api.ts';
import { letters, listenHidden } from '../live.ts';
import { may } from '../role.ts';
import { access, notice } from '../session.ts';

const RINGS = 'wizefs-rings';
/** No event says that an offer has become too old. In milliseconds. */
const AGAIN = 5000;

export const recentCalls = signal<RecentCall[]>([]);

export const incoming = computed(() => recentCalls.value.filter(({ mine, state }) => !mine && state === 'ringing'));

/** Whether this page has something of a call to show. It loads the screens for that only then. */
export const hasCalled = signal(false);

/** The switch "Ring in this browser". */
export const ringsHidden = signal(localStorage.getItem(RINGS) !== null);

export const setRingsHidden = (isOn: boolean): void => {
  if (isOn) localStorage.setItem(RINGS, '');
  else localStorage.removeItem(RINGS);
  ringsHidden.value = isOn;
};

let isLoading = false;
let isStale = false;
let timer: ReturnType<typeof setTimeout> | undefined;

const load = async (): Promise<void> => {
  isStale = true;
  if (isLoading) return;
  isLoading = true;
  clearTimeout(timer);
  while (isStale) {
    isStale = false;
    try {
      recentCalls.value = (await ask<RecentCalls>('/v1/calls')).calls;
    } catch (error) {
      notice(error);
      recentCalls.value = [];
    }
  }
  isLoading = false;
  if (incoming.value.length > 0) hasCalled.value = true;
  if (recentCalls.value.some(({ state }) => state === 'ringing')) timer = setTimeout(load, AGAIN);
};

/** Only one tab listens while it is hidden, because a browser has few connections for one node. */
const listenInOneTab = (): (() => void) => {
  const wanted = new AbortController();
  const listen = (): Promise<void> =>
    new Promise((resolve) => {
      if (wanted.signal.aborted) return resolve();
      const end = listenHidden();
      return wanted.signal.addEventListener('abort', () => resolve(end()));
    });
  navigator.locks?.request(RINGS, { signal: wanted.signal }, listen).catch(() => undefined);
  return () => wanted.abort();
};

export const followCalls = (): void => {
  letters.subscribe((count) => count > 0 && may('owner') && void load());
  addEventListener('storage', () => {
    ringsHidden.value = localStorage.getItem(RINGS) !== null;
  });
  effect(() => (ringsHidden.value && access.value === 'open' ? listenInOneTab() : undefined));
  const isRinging = computed(() => incoming.value.length > 0);
  effect(() => (isRinging.value ? listenHidden() : undefined));
};
