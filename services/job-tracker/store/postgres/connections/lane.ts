import type pg from 'pg';
import { backoffMs } from '../../../../../shared/time/backoff.ts';
import type { Clock, Timer } from '../../../../../shared/time/clock.ts';
import { withDeadline } from '../../../../../shared/time/deadline.ts';
import { Connection, type ConnectionOptions, requireWritable, serverName } from './connection.ts';
import { failureOf, PgFailure } from '../pg-errors.ts';

/** Options of a lane. */
export interface LaneOptions extends ConnectionOptions {
  clock: Clock;
  /** Timeout of every call. */
  answerTimeoutMs: number;
  /** Whether calls wait while the server is away. Otherwise they are rejected. */
  isPatient: boolean;
  /** Called when the server accepts no writes, which concerns its other connections, too. */
  onReadOnly(): void;
}

/** Options for sending a statement. */
export interface Sending {
  /** Whether it is sent without waiting for those before it. */
  behind: boolean;
  /** Whether it is sent again when the server has rolled it back in favour of another one. */
  repeats: boolean;
}

interface Call {
  text: string;
  values: readonly unknown[] | undefined;
  /** Connection on which the call was sent. Undefined means that it was not sent. */
  on: Connection | undefined;
  /** Resolves when the server has answered, or the call can be sent again. */
  sent: Promise<void> | undefined;
  mayRepeat: boolean;
  repeats: number;
  /** Timeout for the wait and the answer together, and its start by the monotonic clock. */
  timeoutMs: number;
  since: number;
  timer: Timer | undefined;
  resolve(result: pg.QueryResult): void;
  reject(failure: PgFailure): void;
}

/** Maximum number of repetitions of a statement that the server rolled back in favour of another one. */
const maxRepeats = 5;
/** Share of its time that a call of an impatient lane may wait for its turn. */
const maxWaitShare = 0.75;
const firstPauseMs = 25;
const maxPauseMs = 2_000;
const closeTimeoutMs = 5_000;

/**
 * Runs calls on one connection, one after the other. A call is one statement and one transaction. It is sent after the
 * answer to the one before or, if the caller wants that, without waiting for it; each call still succeeds or fails
 * alone.
 *
 * When a call passes its deadline before it was sent, nothing of it is stored. When it was sent, its outcome is
 * unknown, and the connection is closed, since the answer might still arrive. A lost connection is replaced, with
 * backoff, until a server answers that accepts writes; then the waiting calls are sent.
 */
export class Lane {
  readonly server: string;
  /** Monotonic time at which the last successful call was sent. */
  lastSentAt = 0;
  readonly #options: LaneOptions;
  readonly #waiting: Call[] = [];
  readonly #closing = new AbortController();
  #connection: Connection | undefined;
  #work: Promise<void> | undefined;
  #away: PgFailure | undefined;

  constructor(options: LaneOptions) {
    this.#options = options;
    this.server = serverName(options.url);
  }

  /** Number of calls that wait or run. */
  get depth(): number {
    return this.#waiting.length;
  }

  /** The error that prevents a connection. Undefined means that there is one, or that none was needed so far. */
  get away(): PgFailure | undefined {
    return this.#away;
  }

  /** Runs one statement; without values also several, as one transaction. Rejects with PgFailure. */
  query<R extends pg.QueryResultRow>(
    text: string,
    values?: readonly unknown[],
    timeoutMs = this.#options.answerTimeoutMs,
    { behind, repeats }: Sending = { behind: false, repeats: true },
  ): Promise<pg.QueryResult<R>> {
    if (this.#closing.signal.aborted) return Promise.reject(this.#notOpen());
    if (this.#away !== undefined && !this.#options.isPatient) return Promise.reject(this.#unsent(this.#away));
    return new Promise((resolve, reject) => {
      const call: Call = {
        text,
        values,
        on: undefined,
        sent: undefined,
        mayRepeat: repeats,
        repeats: 0,
        timeoutMs,
        since: this.#options.clock.monotonic(),
        timer: undefined,
        resolve: resolve as (result: pg.QueryResult) => void,
        reject,
      };
      call.timer = this.#options.clock.after(timeoutMs, () => this.#giveUp(call));
      const connection = this.#usable;
      this.#waiting.push(call);
      if (behind && connection !== undefined && this.#runsAllBefore(call, connection))
        call.sent = this.#send(call, connection);
      this.#work ??= this.#run();
    });
  }

  /** Uses another connection from the next call on. Running calls are not interrupted. */
  renew(): void {
    const connection = this.#connection;
    this.#connection = undefined;
    if (connection !== undefined && !this.#runsOn(connection)) void connection.close();
  }

  /** Waits a few seconds for running calls, then closes. Calls that wait for a connection are rejected. */
  async close(): Promise<void> {
    this.#closing.abort();
    const closed = Promise.resolve(this.#work).then(async () => {
      await this.#connection?.close();
      this.#connection = undefined;
    });
    await withDeadline(closed, closeTimeoutMs, 'closing the store', this.#options.clock).catch((error: unknown) => {
      for (const { on } of this.#waiting) on?.destroy(error);
    });
  }

  async #run(): Promise<void> {
    for (let tries = 0; this.#waiting.length > 0 || this.#away !== undefined;) {
      // On an idle lane the call is sent before this function returns.
      const connection = this.#usable ?? (await this.#connect());
      const call = this.#waiting[0];
      if (connection !== undefined) {
        tries = 0;
        if (call !== undefined && this.#isTooLate(call)) this.#giveUp(call);
        else if (call !== undefined) await (call.sent ??= this.#send(call, connection));
      } else if (this.#closing.signal.aborted) {
        this.#rejectAll(this.#notOpen());
        break;
      } else await this.#sleep(tries++);
    }
    this.#work = undefined;
  }

  get #usable(): Connection | undefined {
    return this.#connection?.isLost === false ? this.#connection : undefined;
  }

  /** Returns undefined when no connection can be made now. */
  async #connect(): Promise<Connection | undefined> {
    this.#connection = undefined;
    if (this.#closing.signal.aborted) return undefined;
    try {
      this.#connection = await Connection.make(this.#options, this.#options.clock, requireWritable);
      this.#away = undefined;
    } catch (error) {
      this.#away = failureOf(this.server, error, false);
      // A wrong password does not become right by waiting.
      if (this.#away.kind === 'denied' || !this.#options.isPatient) this.#rejectAll(this.#unsent(this.#away));
    }
    return this.#connection;
  }

  async #send(call: Call, connection: Connection): Promise<void> {
    call.on = connection;
    try {
      const sentAt = this.#options.clock.monotonic();
      const result = await connection.query(call.text, call.values);
      this.lastSentAt = sentAt;
      this.#settle(call, () => call.resolve(result));
    } catch (error) {
      const failure = failureOf(this.server, error, true);
      if (failure.kind === 'read-only') this.#options.onReadOnly();
      if (connection.isLost || !failure.rolledBack || failure.kind === 'read-only') {
        // The outcome of later statements is unknown: the server may have started to accept writes in between.
        connection.destroy(
          failure.kind === 'read-only'
            ? new Error('the connection was given up, for the server takes no writes')
            : error,
        );
        this.#away = failure;
      }
      if (failure.kind !== 'repeat' || !call.mayRepeat || ++call.repeats > maxRepeats)
        return this.#settle(call, () => call.reject(failure));
      call.on = undefined;
      await this.#sleep(call.repeats);
      call.sent = undefined;
    } finally {
      // The connection was replaced in the meantime.
      if (connection !== this.#connection && !connection.isLost && !this.#runsOn(connection)) void connection.close();
    }
  }

  #runsOn(connection: Connection): boolean {
    return this.#waiting.some(({ on }) => on === connection);
  }

  /** Whether there are open calls, and all of them were sent on this connection. */
  #runsAllBefore(call: Call, connection: Connection): boolean {
    return this.#waiting.length > 1 && this.#waiting.every((each) => each === call || each.on === connection);
  }

  /**
   * A read that is sent just before its deadline costs the connection. With more reads than the server can answer, that would
   * be nearly each one, and none would be answered for as long as their callers repeat them.
   */
  #isTooLate({ sent, since, timeoutMs }: Call): boolean {
    const { isPatient, clock } = this.#options;
    return !isPatient && sent === undefined && clock.monotonic() - since > timeoutMs * maxWaitShare;
  }

  #giveUp(call: Call): void {
    const { timeoutMs } = call;
    if (call.on !== undefined) return call.on.destroy(new Error(`no answer within ${Math.round(timeoutMs)} ms`));
    const why = this.#away === undefined ? '; earlier calls took too long' : ` (${this.#away.message})`;
    const message = `store ${this.server}: no turn within ${Math.round(timeoutMs)} ms${why}`;
    this.#settle(call, () => call.reject(new PgFailure('STORE_FAILED', message, { rolledBack: true, kind: 'away' })));
  }

  #settle(call: Call, settle: () => void): void {
    call.timer?.cancel();
    const at = this.#waiting.indexOf(call);
    if (at < 0) return;
    this.#waiting.splice(at, 1);
    settle();
  }

  #rejectAll(failure: PgFailure): void {
    for (const call of [...this.#waiting]) this.#settle(call, () => call.reject(failure));
  }

  /** The failure of a call that was not sent, made from the failure of another one. */
  #unsent({ reason, message, kind, sqlState, cause }: PgFailure): PgFailure {
    return new PgFailure(reason, message, { rolledBack: true, kind, sqlState, cause });
  }

  #notOpen(): PgFailure {
    return new PgFailure('STORE_FAILED', `store ${this.server} is not open`, { rolledBack: true, kind: 'other' });
  }

  async #sleep(tries: number): Promise<void> {
    await this.#options.clock
      .sleep(backoffMs(tries, firstPauseMs, maxPauseMs), this.#closing.signal)
      .catch(() => undefined);
  }
}
