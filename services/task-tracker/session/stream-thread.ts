import { MessageChannel, type MessagePort, receiveMessageOnPort } from 'node:worker_threads';
import { LtsError, messageOf } from '../../../shared/errors/lts-error.ts';
import { startThread } from '../../../shared/start-thread.ts';
import type { ThreadSettings, ToMain, ToStream } from './messages.ts';
import type { WorkerStart } from './stream-thread-entry.ts';

/** Receives the messages of the stream thread. */
export interface StreamListener {
  take(message: ToMain): void;
  /** Called when the thread ends unexpectedly. */
  died(error: LtsError): void;
}

/** The side of a worker that has its streams, as the runners' side sees it. */
export interface StreamSide {
  post(message: ToStream): void;
  /** Processes waiting messages if an abort is among them. Cheap when there is none. */
  catchUp(): void;
  end(): Promise<void>;
}

/** A worker's handle on the stream thread, which all workers of this process share. */
export class StreamThread implements StreamSide {
  readonly #port: MessagePort;
  readonly #thread: SharedThread;
  readonly #listener: StreamListener;
  readonly #aborts = new Int32Array(new SharedArrayBuffer(4));
  #abortsSeen = 0;

  constructor(settings: ThreadSettings, listener: StreamListener) {
    this.#listener = listener;
    const { port1, port2 } = new MessageChannel();
    this.#port = port1;
    port1.on('message', (message: ToMain) => listener.take(message));
    this.#thread = SharedThread.join(listener, { port: port2, settings, aborts: this.#aborts });
  }

  post(message: ToStream): void {
    this.#port.postMessage(message);
  }

  catchUp(): void {
    const aborts = Atomics.load(this.#aborts, 0);
    if (aborts === this.#abortsSeen) return;
    this.#abortsSeen = aborts;
    for (let next = receiveMessageOnPort(this.#port); next !== undefined; next = receiveMessageOnPort(this.#port))
      this.#listener.take(next.message as ToMain);
  }

  async end(): Promise<void> {
    this.#port.close();
    await this.#thread.leave(this.#listener);
  }
}

/** The stream thread. It starts with the first worker of the process and ends with the last one. */
class SharedThread {
  static #current: SharedThread | undefined;
  readonly #worker = startThread(new URL('stream-thread-entry.js', import.meta.url), { execArgv: [] });
  readonly #listeners = new Set<StreamListener>();

  private constructor() {
    this.#worker.on('error', (error) => this.#died(messageOf(error)));
    this.#worker.on('exit', (code) => this.#died(`it exited with code ${code}`));
  }

  static join(listener: StreamListener, start: WorkerStart): SharedThread {
    const thread = (SharedThread.#current ??= new SharedThread());
    thread.#listeners.add(listener);
    thread.#worker.postMessage(start, [start.port]);
    return thread;
  }

  async leave(listener: StreamListener): Promise<void> {
    if (!this.#listeners.delete(listener) || this.#listeners.size > 0) return;
    this.#forget();
    await this.#worker.terminate();
  }

  #died(why: string): void {
    this.#forget();
    const listeners = [...this.#listeners];
    this.#listeners.clear();
    for (const listener of listeners) listener.died(new LtsError('INTERNAL', `the stream thread died: ${why}`));
  }

  /** Detaches this thread, so that later workers get a new one. */
  #forget(): void {
    if (SharedThread.#current === this) SharedThread.#current = undefined;
  }
}
