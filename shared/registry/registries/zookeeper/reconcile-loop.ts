import type { Logger } from '../../../log/logger.ts';
import { backoffMs } from '../../../time/backoff.ts';
import type { Clock, Timer } from '../../../time/clock.ts';
import type { Connection } from './connection.ts';

export interface LoopOptions {
  /** Name of the reconciled object, for log lines. */
  what: string;
  /**
   * Establishes the desired state, or reads the actual one. It must work from any state and may be repeated at any
   * time.
   */
  step: (connection: Connection) => Promise<void>;
  clock: Clock;
  log: Logger;
  /** Minimum pause between two steps in milliseconds, for things that change often. Default 0. */
  restMs?: number;
}

const firstRetryMs = 50;
const maxRetryMs = 2_000;

/**
 * Runs one step at a time: at the beginning of each connected period, whenever it is poked (by a watch, say), and after
 * a failure. The connection is the generation: a step of an ended one fails at its next operation and is not repeated
 * on it. Pokes during a step lead to exactly one more.
 */
export class ReconcileLoop {
  readonly #options: LoopOptions;
  #connection: Connection | undefined;
  #running = false;
  #due = false;
  #stopped = false;
  #failures = 0;
  #retry: Timer | undefined;

  constructor(options: LoopOptions) {
    this.#options = options;
  }

  /** Called with the connection when a period begins, and with undefined when it ends. */
  attach(connection: Connection | undefined): void {
    this.#connection = connection;
    this.#retry?.cancel();
    this.#failures = 0;
    this.poke();
  }

  /** Requests a step. It is bound, so that the same function can serve as a watch callback each time. */
  readonly poke = (): void => {
    this.#due = true;
    if (!this.#running) void this.#run();
  };

  /** Stops the loop. No further step begins. */
  stop(): void {
    this.#stopped = true;
    this.#retry?.cancel();
    this.#connection?.forget(this.poke);
  }

  async #run(): Promise<void> {
    this.#running = true;
    try {
      while (this.#due && !this.#stopped && this.#connection?.open) {
        this.#due = false;
        await this.#step(this.#connection);
        if (this.#options.restMs !== undefined && !this.#stopped) await this.#options.clock.sleep(this.#options.restMs);
      }
    } finally {
      this.#running = false;
    }
  }

  async #step(connection: Connection): Promise<void> {
    try {
      await this.#options.step(connection);
      this.#failures = 0;
    } catch (error) {
      // The session reports the end of the connection, and the next period begins with a step anyway.
      if (this.#stopped || this.#connection !== connection || !connection.open) return;
      // Logs the first failure in a row, then every 20th.
      if (this.#failures % 20 === 0)
        this.#options.log.warn('registry.failed', { what: this.#options.what, failures: this.#failures + 1, error });
      this.#retry?.cancel();
      this.#retry = this.#options.clock.after(backoffMs(this.#failures++, firstRetryMs, maxRetryMs), this.poke);
    }
  }
}
