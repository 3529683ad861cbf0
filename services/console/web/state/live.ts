import { type Signal, signal } from '@preact/signals';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { type Patch, patched } from '../../live/patch.ts';
import { type Failure, send } from './call.ts';
import type { Method, Request, Response } from './calls.ts';
import { narrowAnswer, narrowRequest } from './namespace.ts';
import { session } from './session.ts';

/** Latest result of a call that is polled while it is on screen. */
export interface Watched<T> {
  data: T | undefined;
  /** Error of the latest poll, if it failed. */
  failure: Failure | undefined;
  /** Time of the first failure since the last good answer. */
  failedAt: number;
  /** Whether the data belongs to the former request, because the new one has no answer yet. */
  isOld: boolean;
}

interface Watch {
  call: [Method, unknown];
  /** Number of components that use the watch. */
  subscribers: number;
  result: Signal<Watched<unknown>>;
  /** Last answer as JSON, to detect its repetition on a new stream. */
  text: string;
}

/** An event of the stream: a whole answer, or a patch of the previous one. */
interface Answer {
  data?: unknown;
  error?: Failure;
  patch?: Patch;
}

type Connection = { state: 'connecting' | 'live' | 'paused' } | { state: 'away'; since: number };

/** State of the event stream. */
export const connection = signal<Connection>({ state: 'connecting' });

const emptyResult: Watched<unknown> = { data: undefined, failure: undefined, failedAt: 0, isOld: false };
const watches = new Map<string, Watch>();
// Clear on logout, so that the next user of this tab sees no old data.
session.subscribe((who) => who === undefined && watches.clear());
/** Maximum watches kept. Unused ones stay cached, so that "back" shows them at once. */
const maxKeptWatches = 60;

let source: EventSource | undefined;
let sourceKeys = '';
let retry: ReturnType<typeof setTimeout> | undefined;
let isConnectScheduled = false;
let isPaused = false;

function applyAnswer(watch: Watch, answer: Answer): void {
  const text = JSON.stringify(answer);
  if (watch.text === text) return;
  watch.text = text;
  const { data, error } = answer;
  const before = watch.result.value;
  // The session was ended elsewhere. Requesting it again shows the login.
  if (error?.reason === 'TOKEN_INVALID') void send('GET', 'session').catch(() => undefined);
  watch.result.value =
    error === undefined
      ? { ...emptyResult, data: narrowAnswer(...watch.call, data) }
      : { ...before, failure: error, failedAt: before.failure === undefined ? Date.now() : before.failedAt };
}

/** Opens the page's single event stream, for all current watches. */
function connect(): void {
  isConnectScheduled = false;
  clearTimeout(retry);
  retry = undefined;
  const used = [...watches].filter(([, { subscribers }]) => subscribers > 0).slice(0, 20);
  const keys = used.map(([key]) => key).join('\n');
  const isNeeded = used.length > 0 && !document.hidden && !isPaused;
  if (isNeeded && keys === sourceKeys && source !== undefined && source.readyState !== EventSource.CLOSED) return;
  let former = source;
  source = undefined;
  sourceKeys = keys;
  if (!isNeeded) return former?.close();
  const opened = new EventSource(
    `events?${new URLSearchParams({ at: location.pathname + location.search, watch: JSON.stringify(used.map(([, { call }]) => call)) })}`,
  );
  source = opened;
  // Close the former stream only now. The console drops unwatched polls, so shared ones would restart.
  opened.onopen = () => {
    former?.close();
    // Otherwise each stream would keep all earlier ones in memory, with their answers.
    former = undefined;
    connection.value = { state: 'live' };
  };
  opened.onerror = () => onLost(opened, former);
  for (const [index, [, watch]] of used.entries()) {
    let last: Answer = {};
    opened.addEventListener(String(index), (event) => {
      const answer = JSON.parse((event as MessageEvent<string>).data) as Answer;
      last = answer.patch === undefined ? answer : (patched(last, answer.patch) as Answer);
      applyAnswer(watch, last);
    });
  }
}

/** Handles a lost stream. The browser reconnects by itself, except after a response that is not an event stream. */
function onLost(lost: EventSource, former: EventSource | undefined): void {
  former?.close();
  if (lost !== source) return;
  if (connection.value.state !== 'away') connection.value = { state: 'away', since: Date.now() };
  if (lost.readyState !== EventSource.CLOSED) return;
  // Check whether the user must log in again.
  void send('GET', 'session').catch(() => undefined);
  retry ??= setTimeout(connect, 2_000);
}

/** Schedules one reconnect for all watches of a new page, before the browser paints it. */
function scheduleConnect(): void {
  if (isConnectScheduled) return;
  isConnectScheduled = true;
  queueMicrotask(connect);
}
document.addEventListener('visibilitychange', scheduleConnect);

/** Pauses or resumes live updates. */
export function pause(paused: boolean): void {
  isPaused = paused;
  connection.value = { state: paused ? 'paused' : 'connecting' };
  scheduleConnect();
}

/** Reconnects, which requests all data again. */
export function refresh(): void {
  source?.close();
  source = undefined;
  isPaused = false;
  scheduleConnect();
}

function watchOf(key: string, call: [Method, unknown]): Watch {
  const known = watches.get(key);
  if (known !== undefined) return known;
  for (const [old, { subscribers }] of watches) {
    if (watches.size < maxKeptWatches) break;
    if (subscribers === 0) watches.delete(old);
  }
  const made: Watch = { call, subscribers: 0, result: signal(emptyResult), text: '' };
  watches.set(key, made);
  return made;
}

/** Loads the answers embedded in the document, so that the page has them before it watches. */
export function loadPrefetched(): void {
  const answers = JSON.parse(document.querySelector('#first')?.textContent ?? '{}') as Record<string, Answer>;
  for (const [key, answer] of Object.entries(answers))
    applyAnswer(watchOf(key, JSON.parse(key) as [Method, unknown]), answer);
}

/** Polls a call while the component is mounted. An undefined request makes no call. A cached answer comes first. */
export function useWatch<M extends Method>(
  method: M,
  request: Request<M> | undefined,
  // A growing log would leave many large pages behind.
  { isCached = method !== 'AdminService/ListLogs' } = {},
): Watched<Response<M>> {
  const call: [Method, unknown] = [method, request && narrowRequest(method, request)];
  const key = request === undefined ? '' : JSON.stringify(call);
  const last = useRef<unknown>(undefined);
  // Subscribe before the page is painted, so that answers can arrive meanwhile.
  useLayoutEffect(() => {
    if (key === '') return undefined;
    const watch = watchOf(key, JSON.parse(key) as [Method, unknown]);
    watch.subscribers += 1;
    scheduleConnect();
    return () => {
      watch.subscribers -= 1;
      if (watch.subscribers === 0 && !isCached) watches.delete(key);
      scheduleConnect();
    };
  }, [key]);
  if (key === '') return emptyResult as Watched<Response<M>>;
  const result = watchOf(key, call).result.value;
  if (result.data !== undefined) last.current = result.data;
  return (
    result.data === undefined && last.current !== undefined ? { ...result, data: last.current, isOld: true } : result
  ) as Watched<Response<M>>;
}
