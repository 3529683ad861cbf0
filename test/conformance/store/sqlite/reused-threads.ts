import { EventEmitter } from 'node:events';
import { MessageChannel, type MessagePort, Worker } from 'node:worker_threads';
import type {
  CallMessage,
  StartThread,
  ThreadMessage,
  ThreadStart,
} from '../../../../services/job-tracker/store/sqlite/threads/store-thread.ts';
import { sized } from '../../../kit/sized.ts';
import type { Lease } from './reused-thread-entry.ts';

/** Threads without a store, by the role that they have loaded. */
const idle = new Map<string, Worker[]>();

/** The use of a thread by one store. The thread is kept only if that store has closed in order. */
class LeasedThread extends EventEmitter {
  readonly #worker: Worker;
  readonly #pool: Worker[];
  readonly #port: MessagePort;
  #closeCall: number | undefined;
  #isClosed = false;

  constructor({ role, data }: ThreadStart) {
    super();
    this.#pool = idle.get(role) ?? [];
    idle.set(role, this.#pool);
    this.#worker = this.#pool.pop() ?? new Worker(new URL('reused-thread-entry.js', import.meta.url));
    for (const event of ['error', 'exit']) this.#worker.on(event, (value) => this.emit(event, value));
    this.#worker.ref();
    const { port1, port2: port } = new MessageChannel();
    this.#port = port1;
    port1.on('messageerror', (error) => this.emit('messageerror', error));
    port1.on('message', (message: ThreadMessage<unknown>) => {
      if ('value' in message && message.call === this.#closeCall) this.#isClosed = true;
      this.emit('message', message);
    });
    this.#worker.postMessage({ role, data, port } satisfies Lease, [port]);
  }

  postMessage(message: CallMessage, transfer: ArrayBuffer[]): void {
    if (message.name === 'close') this.#closeCall = message.call;
    this.#port.postMessage(message, transfer);
  }

  async terminate(): Promise<unknown> {
    this.#port.close();
    if (!this.#isClosed) return this.#worker.terminate();
    this.#worker.removeAllListeners('error').removeAllListeners('exit').unref();
    this.#pool.push(this.#worker);
    return this.emit('exit', 0);
  }
}

/**
 * Runs stores in the threads of closed ones, since loading the code into two new threads takes longer than most tests.
 * `npm run test:long` starts new threads, as trackers do.
 */
export const reusedThreads: { startThread?: StartThread } = sized(
  { startThread: (start: ThreadStart) => new LeasedThread(start) },
  {},
);
