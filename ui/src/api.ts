// Requests to the node. Every failure is a Failure with the kind that the node gives it.
import { signal } from '@preact/signals';
import type { ReplyWarning } from './api-types.ts';
import { type Warned, announce, inHeaders, remark } from './heard.ts';

let token = '';

export const setToken = (value: string): void => {
  token = value;
};

export const getToken = (): string => token;

/** A failure with the node's own name for it, as in `crates/api/src/error.rs`. */
export class Failure extends Error {
  readonly kind: string;
  readonly hint: string | null;

  constructor(kind: string, message: string, hint: string | null = null) {
    super(message);
    this.name = 'Failure';
    this.kind = kind;
    this.hint = hint;
  }
}

/** The node itself has not answered. In its replies, `unreachable` is about a store or another computer. */
export class Silence extends Failure {
  constructor(message: string) {
    super('unreachable', message);
  }
}

export const failureOf = (error: unknown): Failure => {
  if (error instanceof Failure) return error;
  return new Failure('page', error instanceof Error ? error.message : String(error));
};

type ErrorBody = { error?: { kind?: string; message?: string; hint?: string | null } };

const fromBody = (text: string, status: number, kind = 'failed'): Failure => {
  try {
    const { error } = JSON.parse(text) as ErrorBody;
    if (error?.kind) return new Failure(error.kind, error.message ?? '', error.hint ?? null);
  } catch {
    // The reply is not from the node, or was cut off.
  }
  return new Failure(status === 401 ? 'unauthorised' : kind, text.slice(0, 200) || `HTTP ${status}`);
};

/** Since when the node does not answer; null while it does. */
export const goneSince = signal<Date | null>(null);

/** What the node is away for, if it said so before. */
export const awaited = signal<string | null>(null);

let clockOffset = -Infinity;
/** A reply's time is too early by its delay, so a lower offset is believed only if a clock must have been set. */
const MAX_DELAY = 10_000;

const readClock = (reply: Response): void => {
  const time = reply.headers.get('wizefs-time');
  const offset = Number(time) - Date.now();
  if (time && (offset > clockOffset || offset < clockOffset - MAX_DELAY)) clockOffset = offset;
};

/** The time by the node's clock, in milliseconds. It is 0 before the first listing. */
export const nodeTime = (): number => Math.max(0, Date.now() + clockOffset);

const heads = (more: Record<string, string>): Record<string, string> =>
  token ? { ...more, authorization: `Bearer ${token}` } : more;

export type Request = {
  method?: string;
  body?: BodyInit;
  json?: unknown;
  headers?: Record<string, string>;
  signal?: AbortSignal;
  keepalive?: boolean;
  /** What a status means if the reply does not say it. */
  kinds?: Record<number, string>;
  /** The caller shows the warnings of the reply. */
  showsWarnings?: boolean;
  /** A refusal is the answer, and nobody is asked to sign in. */
  isFinal?: boolean;
};

let signIn: (need: string) => Promise<boolean> = () => Promise.resolve(false);

/** Set what a request waits for if the node wants a sign-in. The request is repeated if that says true. */
export const onRefusal = (ask: typeof signIn): void => {
  signIn = ask;
};

const hear = (path: string, { method = 'GET', showsWarnings }: Request, warnings: ReplyWarning[] = []): void => {
  if (showsWarnings) return;
  if (method === 'GET') remark(path, warnings);
  else announce(warnings);
};

/** Send a request. The reply has a good status. */
export const request = async (path: string, options: Request = {}): Promise<Response> => {
  const { json, headers = {}, kinds, showsWarnings: _, isFinal, ...rest } = options;
  const body = json === undefined ? rest.body : JSON.stringify(json);
  let reply: Response;
  try {
    reply = await fetch(path, { ...rest, ...(body === undefined ? {} : { body }), headers: heads(headers) });
  } catch (error) {
    if (rest.signal?.aborted) throw new Failure('cancelled', 'cancelled');
    goneSince.value ??= new Date();
    throw new Silence(failureOf(error).message);
  }
  if (goneSince.value) awaited.value = null;
  goneSince.value = null;
  readClock(reply);
  const need = reply.headers.get('wizefs-sign-in');
  if (need && !isFinal && (await signIn(need))) return request(path, { ...options, isFinal: true });
  if (!reply.ok) throw fromBody(await reply.text(), reply.status, kinds?.[reply.status]);
  hear(`${path}#headers`, options, inHeaders(reply));
  return reply;
};

/** Ask for one JSON document. */
export const ask = async <T>(path: string, options: Request = {}): Promise<T & Warned> => {
  const reply = (await (await request(path, options)).json()) as T & Warned;
  hear(path, options, reply?.warning_list);
  return reply;
};

export const post = async <T>(path: string, json?: unknown): Promise<T> => ask<T>(path, { method: 'POST', json });

/** The pieces of a body between two marks, as they come. */
export const pieces = async function* pieces(reply: Response, mark: string): AsyncGenerator<string> {
  const reader = reply.body?.getReader();
  const decoder = new TextDecoder();
  let text = '';
  for (;;) {
    const { done, value } = (await reader?.read()) ?? { done: true, value: undefined };
    if (done) break;
    text += decoder.decode(value, { stream: true });
    const found = text.split(mark);
    text = found.pop() ?? '';
    yield* found;
  }
  if (text) yield text;
};

/** Ask for JSON lines. A line that reports a failure ends them with that failure. */
export const lines = async function* lines<T>(path: string, options: Request = {}): AsyncGenerator<T> {
  for await (const line of pieces(await request(path, options), '\n')) {
    const value = JSON.parse(line) as T & ErrorBody & Warned;
    if (value.error?.kind) throw fromBody(line, 500);
    if (value.warning_list) hear(path, options, value.warning_list);
    yield value as Awaited<T>;
  }
};

export const all = async <T>(path: string, options: Request = {}): Promise<T[]> => {
  const found: T[] = [];
  for await (const line of lines<T>(path, options)) found.push(line);
  return found;
};

/** Send a file, with progress, which `fetch` does not report. Returns the text of the reply. */
export const upload = (
  path: string,
  content: Blob | FormData,
  options: { headers?: Record<string, string>; sent?: (bytes: number) => void; signal?: AbortSignal } = {},
): Promise<string> =>
  new Promise((resolve, reject) => {
    if (options.signal?.aborted) throw new Failure('cancelled', 'cancelled');
    const sending = new XMLHttpRequest();
    sending.open('PUT', path);
    for (const [name, value] of Object.entries(heads(options.headers ?? {}))) sending.setRequestHeader(name, value);
    sending.upload.addEventListener('progress', (event) => options.sent?.(event.loaded));
    sending.addEventListener('load', () => {
      if (sending.status < 300) resolve(sending.responseText);
      else reject(fromBody(sending.responseText, sending.status));
    });
    sending.addEventListener('error', () => reject(new Silence('the upload was interrupted')));
    sending.addEventListener('abort', () => reject(new Failure('cancelled', 'cancelled')));
    options.signal?.addEventListener('abort', () => sending.abort());
    sending.send(content);
  });

/** The address of a file in a bucket. */
export const fileUrl = (bucket: string, path: string): string => `/v1/buckets/${bucket}/files/${path}`;
