import type pg from 'pg';
import type { Clock } from '../../../../../shared/time/clock.ts';
import { readAddress } from '../../../../../shared/postgres/address.ts';
import { OnlyFormerPrimary } from './choose-primary.ts';
import { Connection, knownPoolers, requireWritable } from './connection.ts';
import { Lane, type LaneOptions } from './lane.ts';
import type { PgFailure } from '../pg-errors.ts';

/** Address of the server, and options of the calls. */
export interface LanesOptions {
  url: string;
  pooled: boolean;
  /** Id of the node or the process, shown in application_name. */
  who: string;
  clock: Clock;
  /** Timeout of every call. */
  answerTimeoutMs: number;
  /** The statement that the connection for commits prepares. */
  commitText?: string | undefined;
}

/** Maximum time of a read. Its caller does not wait longer. */
const readTimeoutMs = 8_000;
/** Number of simultaneous status reads. */
const readerCount = 3;
/**
 * Part of the deadline after which the server gives up a statement. As it does so before the client, the client learns
 * that nothing is stored.
 */
const serverTimeoutShare = 0.8;

/**
 * The connections of one store: one for commits and calls of the owner, in their order; a few for reads, so that they
 * never delay commits; one for background writes.
 */
export class Lanes {
  readonly commits: Lane;
  readonly background: Lane;
  /** Set if the opening has met a pooler, which may accept the options of a session. */
  hasMetPooler = false;
  readonly #reads: Lane[];
  readonly #options: LanesOptions;

  constructor(options: LanesOptions) {
    this.#options = options;
    const lane = (what: string, isPatient: boolean, maxMs = Infinity): Lane => {
      const answerTimeoutMs = Math.min(options.answerTimeoutMs, maxMs);
      return new Lane({
        ...options,
        what,
        prepared: what === 'commit' ? options.commitText : undefined,
        answerTimeoutMs,
        isPatient,
        statementTimeoutMs: Math.round(answerTimeoutMs * serverTimeoutShare),
        onReadOnly: () => this.#renew(),
      } satisfies LaneOptions);
    };
    this.commits = lane('commit', true);
    this.background = lane('low', true);
    this.#reads = Array.from({ length: readerCount }, () => lane('read', false, readTimeoutMs));
  }

  get server(): string {
    return this.commits.server;
  }

  /** The error that keeps the server from being used now, or undefined. */
  get away(): PgFailure | undefined {
    return this.#all.find((lane) => lane.away !== undefined)?.away;
  }

  /** Runs a read beside the commits, on the connection with the fewest calls. */
  read<R extends pg.QueryResultRow>(
    text: string,
    values?: readonly unknown[],
    timeoutMs?: number,
  ): Promise<pg.QueryResult<R>> {
    const min = this.#reads.reduce((a, b) => (b.depth < a.depth ? b : a));
    return min.query<R>(text, values, timeoutMs);
  }

  get isPooled(): boolean {
    return this.#options.pooled || this.hasMetPooler || knownPoolers.has(this.server);
  }

  /** Whether another server can become the primary while the connections stay open. */
  get mayMissPromotion(): boolean {
    return this.isPooled || readAddress(this.#options.url).hosts.length > 1;
  }

  /**
   * Connects once more, so that the process learns of a promotion and leaves the former primary. Rejects only if it
   * reaches none but that.
   */
  async checkPrimary(): Promise<void> {
    const options = { ...this.#options, what: 'check', statementTimeoutMs: 0 };
    try {
      await (await Connection.make(options, options.clock, requireWritable)).close();
    } catch (error) {
      if (!(error instanceof OnlyFormerPrimary)) return;
      this.#renew();
      throw error;
    }
  }

  async close(): Promise<void> {
    await Promise.all(this.#all.map((lane) => lane.close()));
  }

  get #all(): Lane[] {
    return [this.commits, this.background, ...this.#reads];
  }

  /** Replaces every connection, because after a failover all of them lead to the old server. */
  #renew(): void {
    for (const lane of this.#all) lane.renew();
  }
}
