import { randomUUID } from 'node:crypto';
import type pg from 'pg';
import { LtsError } from '../../../../../shared/errors/lts-error.ts';
import type { Logger } from '../../../../../shared/log/logger.ts';
import { Outage } from '../../../../../shared/log/outage.ts';
import { Listeners } from '../../../../../shared/registry/listeners.ts';
import { oneTimeEvent } from '../../../../../shared/one-time-event.ts';
import type { RegistryState } from '../../../../../shared/registry/registry.ts';
import type { Clock, Timer } from '../../../../../shared/time/clock.ts';
import { withDeadline } from '../../../../../shared/time/deadline.ts';
import { every } from '../../../../../shared/time/every.ts';
import { Connection, requireWritable, serverName } from '../connections/connection.ts';
import { failureOf } from '../pg-errors.ts';

export interface SessionOptions {
  url: string;
  pooled: boolean;
  /** Name in application_name. */
  who: string;
  sessionTimeoutMs: number;
  /** Interval between beats, for tests. Default: a tenth of the timeout, 250 ms at most. */
  beatMs?: number;
  clock: Clock;
  log: Logger;
}

/** A member or a place in an election, as its session wants it. */
export interface WantedEntry {
  key: number;
  list: string;
  data: string;
}

export interface StoredEntry extends WantedEntry {
  session: string;
  sequence: number;
}

/** The answer to a beat. A missing document has the version 0, and data are in base64. */
export interface Beat {
  is_new: boolean;
  entries: StoredEntry[];
  documents: { path: string; version: number; data: string | null }[];
}

/** The side of a session that knows what to keep and to watch. */
export interface SessionUser {
  /** Returns the entries to keep, and the known version of each watched document. */
  wanted(): { entries: WantedEntry[]; versions: Record<string, number> };
  /** Takes an answer, and returns whether it differs from the one before. */
  take(beat: Beat): boolean;
  /** Called after anything that may have changed who leads. */
  settle(): void;
}

const maxBeatMs = 250;
/** After a change, beats follow each other faster for a while: it is often the first step of a handover. */
const [hurriedBeatMs, hurriedForMs] = [25, 1_000];
const startTimeoutMs = 15_000;

/**
 * The lease of one process, and its connection. Each call is one statement that leaves nothing in the server's session,
 * so a pooler may stand in between.
 *
 * A beat (functions/shared/registry_beat.sql) renews the lease on the server's clock, stores the entries as they
 * should be, and reads those of all. So a lost beat needs no repair. A session ends only when another one deletes it,
 * and that one must itself have renewed without a gap for a whole timeout. After an outage of the server all leases
 * have run out, but each process has that long to return and keeps its place; one that has died is removed then.
 *
 * - CONNECTED: the last statement was answered, and the lease has more than a third left, by this process's clock.
 * - SUSPENDED: it was not, or less is left. Nobody leads.
 * - LOST: the lease has run out by this process's clock, or a beat has found the session deleted and made it again.
 */
export class Session {
  readonly id = randomUUID();
  readonly states: Listeners<RegistryState>;
  readonly #options: SessionOptions;
  readonly #user: SessionUser;
  readonly #outage: Outage;
  readonly #server: string;
  readonly #beatMs: number;
  readonly #firstContact = oneTimeEvent();
  #connection: Connection | undefined;
  /** The end of the last statement. They are sent one by one. */
  #turn: Promise<unknown> = Promise.resolve();
  /** The end of the last query. Each takes its turn only then, so a beat waits for one of them at most. */
  #lastQuery: Promise<unknown> = Promise.resolve();
  #beats = 0;
  /** Monotonic time at which the last answered beat was sent. */
  #renewedAt = Number.NEGATIVE_INFINITY;
  #hurriedUntil = 0;
  #failure: string | undefined = 'no attempt has ended yet';
  #announced: RegistryState = 'LOST';
  #ticks: Timer | undefined;
  #wake = new AbortController();
  #nextBeat = Promise.withResolvers<void>();
  #closing: Promise<void> | undefined;

  constructor(options: SessionOptions, user: SessionUser) {
    this.#options = options;
    this.#outage = new Outage(options.log, options.clock);
    this.#user = user;
    this.#server = serverName(options.url);
    this.#beatMs = options.beatMs ?? Math.min(maxBeatMs, options.sessionTimeoutMs / 10);
    this.states = new Listeners(options.log);
  }

  get state(): RegistryState {
    if (this.#closing !== undefined) return 'CLOSED';
    const used = (this.#options.clock.monotonic() - this.#renewedAt) / this.#options.sessionTimeoutMs;
    if (used >= 1) return 'LOST';
    return used >= 2 / 3 || this.#failure !== undefined ? 'SUSPENDED' : 'CONNECTED';
  }

  /** Resolves at the first answer. Rejects with REGISTRY_UNAVAILABLE at the deadline, while it continues to try. */
  async start(): Promise<void> {
    const { clock } = this.#options;
    if (this.#ticks === undefined) {
      this.#ticks = every(clock, this.#beatMs, () => this.#announce());
      void this.#run();
    }
    await withDeadline(this.#firstContact.promise, startTimeoutMs, 'the first beat', clock).catch(() => {
      throw this.#unavailable();
    });
  }

  /** Sends a beat soon, and resolves when it has ended. Resolves at once while the server does not answer. */
  beatSoon(): Promise<void> {
    this.#wake.abort();
    return this.state === 'CONNECTED' ? this.#nextBeat.promise : Promise.resolve();
  }

  /** Runs one statement. Rejects with REGISTRY_UNAVAILABLE, at once unless the state is CONNECTED. */
  async query<R extends pg.QueryResultRow>(text: string, values: readonly unknown[]): Promise<R[]> {
    if (this.state !== 'CONNECTED') throw this.#unavailable();
    const sent = this.#lastQuery.then(() => this.#send<R>(text, values));
    this.#lastQuery = sent.catch(() => undefined);
    return sent.catch((error: unknown) => {
      this.#fail(error);
      throw this.#unavailable();
    });
  }

  /** Deletes the session with its entries. If the server does not answer, others do that after the timeout. */
  close(): Promise<void> {
    this.#closing ??= this.#lastQuery
      .then(() => this.#send('DELETE FROM lts.registry_session WHERE session = $1', [this.id]))
      .catch(() => undefined)
      .then(() => this.#connection?.close());
    this.#ticks?.cancel();
    this.#wake.abort();
    this.#firstContact.reject(this.#unavailable());
    this.#announce();
    return this.#closing;
  }

  async #run(): Promise<void> {
    const { clock } = this.#options;
    while (this.#closing === undefined) {
      const ended = this.#nextBeat;
      [this.#nextBeat, this.#wake] = [Promise.withResolvers<void>(), new AbortController()];
      await this.#beat().catch((error: unknown) => this.#fail(error));
      ended.resolve();
      const pauseMs = clock.monotonic() < this.#hurriedUntil ? hurriedBeatMs : this.#beatMs;
      await clock.sleep(pauseMs, this.#wake.signal).catch(() => undefined);
    }
    this.#nextBeat.resolve();
  }

  async #beat(): Promise<void> {
    const { clock, sessionTimeoutMs } = this.#options;
    if (this.#connection?.isLost !== false)
      await withDeadline(this.#connect(), sessionTimeoutMs / 4, 'an attempt to connect', clock);
    if (this.#closing !== undefined) return;
    const { entries, versions } = this.#user.wanted();
    const sentAt = clock.monotonic();
    const values = [this.id, ++this.#beats, sessionTimeoutMs, JSON.stringify(entries), JSON.stringify(versions)];
    const [beat] = await this.#send<Beat>('SELECT * FROM lts.registry_beat($1, $2, $3, $4, $5)', values);
    if (beat === undefined || this.#closing !== undefined) return;
    if (beat.is_new) {
      [this.#renewedAt, this.#failure] = [Number.NEGATIVE_INFINITY, 'the session was deleted'];
      this.#announce();
    }
    [this.#renewedAt, this.#failure] = [sentAt, undefined];
    if (this.#user.take(beat)) this.#hurriedUntil = clock.monotonic() + hurriedForMs;
    this.#announce();
    this.#firstContact.resolve();
  }

  /** Attempts may overlap, so that one that hangs does not use up the lease. The first that succeeds is kept. */
  async #connect(): Promise<void> {
    const { clock, sessionTimeoutMs, url, pooled, who } = this.#options;
    const options = { url, pooled, who, what: 'registry', statementTimeoutMs: sessionTimeoutMs };
    const connection = await Connection.make(options, clock, requireWritable);
    if (this.#closing !== undefined || this.#connection?.isLost === false) void connection.close();
    else this.#connection = connection;
  }

  /** Gives up the connection at any failure, so that the next beat looks for the server that accepts writes. */
  #send<R extends pg.QueryResultRow>(text: string, values: readonly unknown[]): Promise<R[]> {
    const { clock, sessionTimeoutMs } = this.#options;
    const connection = this.#connection;
    const sent = this.#turn.then(async () => {
      if (connection === undefined) throw this.#unavailable();
      try {
        const answer = connection.query<R>(text, values);
        return (await withDeadline(answer, sessionTimeoutMs / 2, 'a statement', clock)).rows;
      } catch (error) {
        connection.destroy(error);
        throw error;
      }
    });
    this.#turn = sent.catch(() => undefined);
    return sent;
  }

  #fail(error: unknown): void {
    this.#failure = failureOf(this.#server, error, false).message;
    this.#announce();
    if (this.#outage.isOngoing) this.#outage.count('failures');
  }

  #announce(): void {
    const { state } = this;
    const isChange = state !== this.#announced;
    this.#announced = state;
    if (isChange) {
      const { log } = this.#options;
      const fields = { server: this.#server, cause: this.#cause };
      if (state === 'CONNECTED') log.info('registry.connected', { server: this.#server, ...this.#outage.end() });
      else if (state !== 'CLOSED') this.#outage.warn(state === 'LOST' ? 'registry.lost' : 'registry.suspended', fields);
      this.states.emit(state);
    }
    this.#user.settle();
  }

  get #cause(): string {
    return this.#failure ?? 'the lease was not renewed in time';
  }

  #unavailable(): LtsError {
    if (this.#closing !== undefined) return new LtsError('REGISTRY_UNAVAILABLE', 'the registry is closed');
    const message = `the registry in PostgreSQL does not answer (${this.state}): ${this.#cause}`;
    return new LtsError('REGISTRY_UNAVAILABLE', message);
  }
}
