import type pg from 'pg';
import { formatDuration } from '../../../../../shared/time/duration.ts';
import type { Clock } from '../../../../../shared/time/clock.ts';
import { ClockEstimate } from '../../../../../shared/time/clock-estimate.ts';
import type { StoreHealth, StoreWarning } from '../../store-health.ts';
import type { DurabilitySetting } from '../../durability-settings.ts';
import { acksNotDurable } from './durability.ts';
import type { Lanes } from './lanes.ts';
import { PgFailure } from '../pg-errors.ts';
import { anyNoteText } from './promotion-note.ts';
import { acksNotReplicated, standbyMissing } from './replication.ts';

/** Limits beyond which there is a warning. */
export interface WarningLimits {
  /**
   * Maximum age of a transaction of another session, in milliseconds. An older one keeps vacuum from cleaning the
   * queues.
   */
  longSnapshotMs: number;
  /** Maximum difference between the clocks of this host and of the server, in milliseconds. */
  clockOffsetMs: number;
}

export const warningLimits: WarningLimits = { longSnapshotMs: 60_000, clockOffsetMs: 5_000 };

/** SQLSTATEs of a missing database, schema or table. */
const goneStates = ['3D000', '3F000', '42P01'];
const readTimeoutMs = 2_000;
/** Interval between checks for warnings. */
const warningsEveryMs = 5_000;

/** Reads the health of the server. Costs one small read each time, and a check of its sessions every few seconds. */
export class ServerHealth {
  /** Id of the store, once it is open. */
  storeId: string | undefined;
  readonly #lanes: Lanes;
  readonly #clock: Clock;
  readonly #limits: WarningLimits;
  readonly #demanded: boolean;
  readonly #acceptOff: readonly DurabilitySetting[];
  readonly #serverClock = new ClockEstimate();
  #warnings: StoreWarning[] = [];
  #warnedAt = -Infinity;

  constructor(
    lanes: Lanes,
    clock: Clock,
    requireSyncReplica: boolean,
    limits = warningLimits,
    acceptOff: readonly DurabilitySetting[] = [],
  ) {
    this.#lanes = lanes;
    this.#clock = clock;
    this.#demanded = requireSyncReplica;
    this.#acceptOff = acceptOff;
    this.#limits = limits;
  }

  /**
   * Never rejects. AWAY means that the server cannot be reached or accepts no writes; the store keeps trying. FAILED
   * means that the server answers, but does not have the store that was opened.
   */
  async read(): Promise<StoreHealth> {
    let away = this.#lanes.away;
    const { storeId } = this;
    let foundId = storeId;
    let stall: string | undefined;
    if (away === undefined) {
      try {
        // The first measurement may include the time to connect.
        if (this.#serverClock.offsetFrom(this.#clock) === undefined) await this.#measure();
        foundId = await this.#measure();
        stall = await standbyMissing((text) => this.#lanes.read(text, undefined, readTimeoutMs));
        if (this.#clock.monotonic() - this.#warnedAt >= warningsEveryMs) await this.#checkSessions();
      } catch (error) {
        if (!(error instanceof PgFailure)) throw error;
        away = error;
      }
    }
    const known = { freeBytes: undefined, clockOffsetMs: this.#serverClock.offsetFrom(this.#clock) ?? 0 };
    if (storeId !== undefined && (foundId !== storeId || goneStates.includes(away?.sqlState ?? ''))) {
      const message = `store ${this.#lanes.server} is gone: its database or schema was dropped or replaced; restore it, or restart this process to begin anew`;
      return { state: 'FAILED', message, ...known, warnings: [] };
    }
    const message = stall === undefined ? away?.message : `store ${this.#lanes.server}: ${stall}`;
    if (message !== undefined) return { state: 'AWAY', message, ...known, warnings: [] };
    return { state: 'OK', message: '', ...known, warnings: [...this.#clockWarning(), ...this.#warnings] };
  }

  /** Measures the server's clock. Returns the id that an open store has there. */
  async #measure(): Promise<string | undefined> {
    const id = this.storeId === undefined ? 'NULL' : '(SELECT store_id FROM lts.meta)';
    const sent = this.#clock.monotonic();
    const { rows } = await this.#lanes.read<{ now: number; id: string | null }>(
      `SELECT (extract(epoch FROM clock_timestamp()) * 1000)::bigint AS now, ${id} AS id`,
      undefined,
      readTimeoutMs,
    );
    this.#serverClock.addSample(rows[0]?.now ?? 0, sent, this.#clock.monotonic());
    return rows[0]?.id ?? undefined;
  }

  async #checkSessions(): Promise<void> {
    const warnings: StoreWarning[] = [];
    const query = <R extends pg.QueryResultRow>(text: string): Promise<pg.QueryResult<R>> =>
      this.#lanes.read<R>(text, undefined, readTimeoutMs);
    const losable = await acksNotDurable(query, this.#acceptOff);
    if (losable !== undefined) warnings.push({ reason: 'ACKS_NOT_DURABLE', message: losable });
    const unsafe = await acksNotReplicated(query, this.#demanded);
    if (unsafe !== undefined) warnings.push(unsafe);
    const { rows } = await this.#lanes.read<{ pid: number; name: string; age: number }>(
      `SELECT pid, application_name AS name, (extract(epoch FROM clock_timestamp() - xact_start) * 1000)::bigint AS age FROM pg_stat_activity
       WHERE datname = current_database() AND backend_type = 'client backend' AND pid <> pg_backend_pid() AND backend_xmin IS NOT NULL
         AND xact_start < clock_timestamp() - $1 * interval '1 ms' ORDER BY xact_start LIMIT 3`,
      [this.#limits.longSnapshotMs],
      readTimeoutMs,
    );
    for (const { pid, name, age } of rows) {
      const message = `session ${pid} (${name === '' ? 'no application_name' : name}) has held a snapshot for ${formatDuration(Math.round(age / 1000) * 1000)}: vacuum cannot clean the queues, which get slow; end it, or SELECT pg_terminate_backend(${pid})`;
      warnings.push({ reason: 'LONG_SNAPSHOT', message });
    }
    this.#warnings = warnings;
    this.#warnedAt = this.#clock.monotonic();
    void this.#checkPrimary().catch(() => undefined);
  }

  /** Connections that stay open learn nothing of a promotion, so a new one is made if there may have been one. */
  async #checkPrimary(): Promise<void> {
    const lanes = this.#lanes;
    if (lanes.mayMissPromotion || (await lanes.read(anyNoteText, undefined, readTimeoutMs)).rows.length > 0)
      await lanes.checkPrimary();
  }

  #clockWarning(): StoreWarning[] {
    const ms = this.#serverClock.offsetFrom(this.#clock) ?? 0;
    if (Math.abs(ms) <= this.#limits.clockOffsetMs) return [];
    return [
      {
        reason: 'CLOCK_OFFSET',
        message: `the clock of the database's host is ${Math.abs(ms)} ms ${ms > 0 ? 'ahead of' : 'behind'} this host's; set both by NTP`,
      },
    ];
  }
}
