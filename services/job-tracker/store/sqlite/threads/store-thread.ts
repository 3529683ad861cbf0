import type { EventEmitter } from 'node:events';
import { LtsError, messageOf } from '../../../../../shared/errors/lts-error.ts';
import { startThread } from '../../../../../shared/start-thread.ts';
import type { Clock, Timer } from '../../../../../shared/time/clock.ts';
import type { FailureMessage } from '../store-failure.ts';

/** A call into a store thread. */
export interface CallMessage {
  call: number;
  name: string;
  args: readonly unknown[];
}

/** The answer to a call, or a notice. */
export type ThreadMessage<N> =
  | { call: number; value: unknown }
  | { call: number; failure: FailureMessage }
  | { notice: N };

/** A thread's end of its channel. */
export interface ThreadPort {
  on(event: 'message', listener: (message: CallMessage) => void): unknown;
  postMessage(message: ThreadMessage<unknown>, transfer: ArrayBuffer[]): void;
}

/** The role of a thread, with its options. */
export interface ThreadStart {
  role: 'writer' | 'reader';
  data: unknown;
}

const startWorker: StartThread = (workerData) =>
  startThread(new URL('thread-entry.js', import.meta.url), { workerData });

/** Starts a thread. Returns the parts of a Worker that a store uses. */
export type StartThread = (
  start: ThreadStart,
) => EventEmitter & { postMessage(message: CallMessage, transfer: ArrayBuffer[]): void; terminate(): Promise<unknown> };

interface Pending {
  resolve(value: unknown): void;
  reject(error: ThreadFailure): void;
  timer: Timer;
}

/** A call that failed; `rolledBack` as in CommitFailed. */
export class ThreadFailure extends LtsError {
  readonly rolledBack: boolean;

  constructor({ reason, message, rolledBack }: FailureMessage, cause?: unknown) {
    super(reason, message, { cause });
    this.rolledBack = rolledBack;
  }
}

/** The calls that a thread serves. */
export type Served = Record<string, (...args: never[]) => unknown>;

/**
 * Calls a worker thread. It answers in the order of the calls. When the thread ends or a deadline passes, the outcome
 * of open calls is unknown: they reject with STORE_FAILED and rolledBack false.
 */
export class StoreThread<S extends Served, N> {
  readonly #worker: ReturnType<StartThread>;
  readonly #clock: Clock;
  readonly #deadlineMs: number;
  readonly #pending = new Map<number, Pending>();
  #calls = 0;
  #dead: string | undefined;
  #exited: Promise<void>;

  constructor(options: {
    thread: ThreadStart;
    start: StartThread | undefined;
    clock: Clock;
    deadlineMs: number;
    onNotice: (notice: N) => void;
    onDeath: (message: string) => void;
  }) {
    this.#clock = options.clock;
    this.#deadlineMs = options.deadlineMs;
    this.#worker = (options.start ?? startWorker)(options.thread);
    this.#worker.on('message', (message: ThreadMessage<N>) =>
      'notice' in message ? options.onNotice(message.notice) : this.#settle(message),
    );
    let reason = 'it ended';
    this.#worker.on('error', (error) => (reason = messageOf(error)));
    this.#worker.on('messageerror', (error) => (reason = messageOf(error)));
    this.#exited = new Promise((resolve) =>
      this.#worker.on('exit', () => {
        this.#dead ??= `the store's thread has ended: ${reason}`;
        options.onDeath(this.#dead);
        this.#failAll(this.#dead);
        resolve();
      }),
    );
  }

  call<K extends keyof S & string>(
    name: K,
    args: Parameters<S[K]>,
    transfer: ArrayBuffer[] = [],
  ): Promise<ReturnType<S[K]>> {
    if (this.#dead !== undefined) return Promise.reject(unknownOutcome(this.#dead));
    const call = ++this.#calls;
    return new Promise((resolve, reject) => {
      this.#worker.postMessage({ call, name, args } satisfies CallMessage, transfer);
      const timer = this.#clock.after(this.#deadlineMs, () => {
        this.#pending.delete(call);
        reject(unknownOutcome(`the store did not answer ${name} within ${this.#deadlineMs} ms`));
      });
      this.#pending.set(call, { resolve: resolve as (value: unknown) => void, reject, timer });
    });
  }

  /** Ends the thread, even if it is busy. It was asked to close before. */
  async end(): Promise<void> {
    this.#dead ??= 'the store is closed';
    await this.#worker.terminate();
    await this.#exited;
  }

  #settle(message: { call: number; value: unknown } | { call: number; failure: FailureMessage }): void {
    const pending = this.#pending.get(message.call);
    if (pending === undefined) return;
    this.#pending.delete(message.call);
    pending.timer.cancel();
    if ('failure' in message) pending.reject(new ThreadFailure(message.failure));
    else pending.resolve(message.value);
  }

  #failAll(message: string): void {
    for (const pending of this.#pending.values()) {
      pending.timer.cancel();
      pending.reject(unknownOutcome(message));
    }
    this.#pending.clear();
  }
}

function unknownOutcome(message: string): ThreadFailure {
  return new ThreadFailure({ reason: 'STORE_FAILED', message, rolledBack: false });
}
