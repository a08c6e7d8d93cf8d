// What happens in the node, as it happens. Nothing is asked while the page is hidden, except for calls.
import { signal } from '@preact/signals';
import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { type Failure, goneSince, pieces, request } from './api.ts';
import { access, notice, untilOpen } from './session.ts';
import { dismiss, report } from './unshown.ts';

/** Changes at most twice a second while something happens. */
export const news = signal(0);

/** Changes at once when a conversation may have changed. */
export const letters = signal(0);

/** The present time, for relative times on the screen. */
export const now = signal(Date.now());

let stream: AbortController | null = null;

const pause = (milliseconds: number): Promise<void> =>
  new Promise((resolve) => {
    setTimeout(resolve, milliseconds);
  });

/** Wait until somebody looks at the page. */
const inView = async (): Promise<void> => {
  while (document.visibilityState !== 'visible') {
    await new Promise((resolve) => {
      document.addEventListener('visibilitychange', resolve, { once: true });
    });
  }
};

let rung = false;
const ring = (): void => {
  if (rung) return;
  rung = true;
  setTimeout(() => {
    rung = false;
    now.value = Date.now();
    news.value += 1;
  }, 500);
};

/** The node sends a sign of life every 15 seconds. */
const MAX_SILENCE = 45_000;

const listen = async (ended: AbortSignal): Promise<void> => {
  const line = new AbortController();
  const cut = (): void => line.abort();
  let watchdog: number | undefined;
  const expectMore = (): void => {
    clearTimeout(watchdog);
    watchdog = setTimeout(cut, MAX_SILENCE);
  };
  ended.addEventListener('abort', cut);

  try {
    const reply = await request('/v1/events', { signal: line.signal });
    expectMore();
    // What has happened before is loaded again.
    ring();
    letters.value += 1;
    for await (const event of pieces(reply, '\n\n')) {
      expectMore();
      if (event.includes('event:')) ring();
      if (/^event: ?message$/m.test(event)) letters.value += 1;
    }
  } finally {
    clearTimeout(watchdog);
    ended.removeEventListener('abort', cut);
  }
};

const follow = async (): Promise<void> => {
  const own = new AbortController();
  stream?.abort();
  stream = own;
  while (!own.signal.aborted) {
    try {
      await listen(own.signal);
    } catch (error) {
      const { kind } = notice(error);
      if (kind === 'unauthorised' || kind === 'cancelled') return;
    }
    if (!own.signal.aborted) goneSince.value ??= new Date();
    await pause(1000);
  }
};

let hiddenListeners = 0;

const look = (): void => {
  const isWanted = (document.visibilityState === 'visible' || hiddenListeners > 0) && access.value === 'open';
  if (isWanted && !stream) void follow();
  if (!isWanted) {
    stream?.abort();
    stream = null;
  }
};

/** Keep the events open while the page is hidden. Returns what ends that. */
export const listenHidden = (): (() => void) => {
  hiddenListeners += 1;
  look();
  return () => {
    hiddenListeners -= 1;
    look();
  };
};

export const followNode = (): void => {
  document.addEventListener('visibilitychange', look);
  access.subscribe(look);
  setInterval(() => {
    if (document.visibilityState === 'visible') now.value = Date.now();
  }, 10_000);
};

/** Load again every second while something in the data is still going on, whose progress has no events. */
export const useProgress = (isGoing: boolean, reload: () => void): void => {
  useEffect(() => {
    if (!isGoing) return undefined;
    const timer = setInterval(() => {
      if (document.visibilityState === 'visible') reload();
    }, 1000);
    return () => clearInterval(timer);
  }, [isGoing]);
};

type Loader = { isLoading: boolean; isStale: boolean; isOver: boolean };
type State<T> = { loader: Loader | null; data: T | null; failure: Failure | null };
export type Loaded<T> = { data: T | null; failure: Failure | null; reload: () => void };

/** A load takes at most a quarter of the time: what is slow is asked for less often. */
const REST = 3;
const MOST_REST = 5000;

/** Load until nothing has happened since. One request runs at a time. */
const keepFresh = async <T>(
  loader: Loader,
  load: () => Promise<T>,
  show: (data: T | null, failure: Failure | null) => void,
): Promise<void> => {
  loader.isLoading = true;
  while (loader.isStale && !loader.isOver) {
    await inView();
    await untilOpen();
    loader.isStale = false;
    const began = performance.now();
    const [data, failure] = await load().then(
      (found): [T | null, Failure | null] => [found, null],
      (error: unknown): [T | null, Failure | null] => [null, notice(error)],
    );
    if (!loader.isOver) show(data, failure);
    await pause(Math.min((performance.now() - began) * REST, MOST_REST));
  }
  loader.isLoading = false;
};

/** These say that optional data does not apply, or that the node is away, which the frame shows already. */
const EXPECTED = new Set([
  'not-found',
  'file-missing',
  'bucket-unknown',
  'unauthorised',
  'passphrase',
  'unreachable',
  'stopping',
]);

/**
 * Data of the node, loaded when one of `needs` changes, and unless `isLive` is false again when something has happened.
 * If the caller does not read `failure`, the frame shows it.
 */
export const useData = <T>(load: () => Promise<T>, needs: readonly unknown[], isLive = true): Loaded<T> => {
  const [state, setState] = useState<State<T>>({ loader: null, data: null, failure: null });
  const [again, setAgain] = useState(0);
  const loader = useMemo<Loader>(() => ({ isLoading: false, isStale: false, isOver: false }), [JSON.stringify(needs)]);
  useEffect(
    () => () => {
      loader.isOver = true;
    },
    [loader],
  );
  useEffect(() => {
    loader.isStale = true;
    if (loader.isLoading) return;
    void keepFresh(loader, load, (data, failure) => {
      // After a failure, what was there before stays, unless it is gone or the user may no longer see it.
      const keeps = failure && !['passphrase', 'unauthorised', 'bucket-unknown', 'file-missing'].includes(failure.kind);
      setState((old) => ({ loader, data: keeps && old.loader === loader ? old.data : data, failure }));
    });
  }, [loader, again, isLive ? news.value : 0]);
  const reload = (): void => setAgain((value) => value + 1);
  const isShown = state.loader === loader;
  const failure = isShown ? state.failure : null;

  const isHandled = useRef(false);
  useEffect(() => {
    if (!failure || isHandled.current || EXPECTED.has(failure.kind)) return undefined;
    report(failure);
    return () => dismiss(failure);
  }, [failure]);

  return {
    data: isShown ? state.data : null,
    get failure() {
      isHandled.current = true;
      return failure;
    },
    reload,
  };
};
