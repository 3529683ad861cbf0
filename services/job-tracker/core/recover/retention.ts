import type { Logger } from '../../../../shared/log/logger.ts';
import type { QueueStore } from '../../store/queue-store.ts';
import type { StoreClock } from '../queue/store-clock.ts';
import type { WithAudit } from '../../store/audit-store.ts';
import type { WithStatus } from '../../store/status-store.ts';

/** Time between two rounds. Short, because removing much at once would delay commits. */
export const retentionRoundMs = 10_000;
/** Longest time for which old runs wait for those that came with them. Half of the retention applies if that is shorter. */
const maxWaitMs = 3_600_000;
/** Number of runs that one call removes. The store lets commits pass in between. */
const purgeAtOnce = 10_000;
/**
 * Minimum time for which the clock must run steadily after the start and after each jump. A shorter retention lowers
 * it.
 */
export const minSteadyMs = 3_600_000;

/** Share of the size limit at which removal starts, so that the next arrivals fit. */
const shrinkThreshold = 0.95;
/**
 * Minimum age of runs that are removed by size. It equals the shortest retention, because a submit may still be resent.
 */
const minKeptMs = 60_000;

/** Maximum number of audit records. */
const maxAuditRecords = 1_000_000;

export interface RetentionOptions {
  store: Pick<QueueStore, 'purge' | 'expire' | 'shrink' | 'forgetDeletedSchedules'> &
    WithStatus<'size' | 'oldestArrival'> &
    WithAudit<'forgetAudit'>;
  /** Records the last runs of schedules, before the retention deletes them. */
  keepLastRuns: (isMine: () => boolean) => Promise<void>;
  retentionMs: number;
  /** Retention of the audit. */
  auditMs: number;
  /** Size limit of the store. Undefined means none. */
  maxBytes: number | undefined;
  clock: Pick<StoreClock, 'now' | 'monotonic' | 'steadyMs'>;
  log: Logger;
  /** Whether this tracker runs the chores of the whole store. */
  isMine: () => boolean;
}

/**
 * Removes ended instances that are older than the retention, at whatever rate they come, because the store would grow
 * otherwise. It never trusts a clock that was just set or not observed yet: removed instances do not come back. While
 * the store exceeds its size limit, it removes the oldest ones regardless of the clock.
 */
export class Retention {
  readonly #options: RetentionOptions;
  /** Whether the log has reported that the store is too large. */
  #isTooLarge = false;
  /** Whether the size limit has removed runs, so that they may go before the retention. */
  #hasShrunk = false;
  /** Start and duration of the last sweep of the last runs. `at` is monotonic, and `time` by the clock. */
  #swept: { at: number; time: number; tookMs: number } | undefined;

  constructor(options: RetentionOptions) {
    this.#options = options;
  }

  /** Runs one round. Rejects if the store fails. */
  async round(): Promise<void> {
    const { retentionMs, maxBytes, clock, isMine } = this.#options;
    const mayPurge = (): boolean => isMine() && clock.steadyMs >= Math.min(minSteadyMs, retentionMs);
    if (mayPurge() || (maxBytes !== undefined && isMine())) await this.#keepLastRuns();
    await this.#purge(mayPurge);
    if (maxBytes !== undefined && isMine()) await this.#shrink(maxBytes);
  }

  /** Sweeps four times within the age at which runs are removed, but in at most a fifth of the time. */
  async #keepLastRuns(): Promise<void> {
    const { store, keepLastRuns, retentionMs, clock, isMine } = this.#options;
    const oldest = this.#hasShrunk ? await store.status.oldestArrival() : undefined;
    const keptMs = Math.min(retentionMs, clock.now() - (oldest ?? -Infinity));
    const [at, time, last] = [clock.monotonic(), clock.now(), this.#swept];
    // Runs age by the clock, which also goes on while the machine sleeps.
    const isRecent = last && Math.max(at - last.at, time - last.time) < Math.max(keptMs / 4, 5 * last.tookMs);
    if (isRecent) return;
    await keepLastRuns(isMine);
    this.#swept = isMine() ? { at, time, tookMs: clock.monotonic() - at } : undefined;
  }

  /** @param mayPurge asked before each call, because the clock may jump during a long round */
  async #purge(mayPurge: () => boolean): Promise<void> {
    const { store, retentionMs, auditMs, clock } = this.#options;
    const waitMs = Math.min(maxWaitMs, retentionMs / 2);
    // Commits that can delete get one round for it.
    const ageMs = retentionMs + (store.expire === undefined ? 0 : retentionRoundMs);
    for (let gone = purgeAtOnce; gone >= purgeAtOnce && mayPurge();)
      gone = await store.purge(clock.now() - ageMs, purgeAtOnce, waitMs, retentionMs);
    if (mayPurge()) await store.expire?.(clock.now() - retentionMs, waitMs, retentionMs);
    for (let gone = 1; gone > 0 && mayPurge();) gone = await store.forgetDeletedSchedules(clock.now() - retentionMs);
    for (let gone = 1; gone > 0 && mayPurge();)
      gone = await store.audit.forgetAudit(clock.now() - auditMs, maxAuditRecords);
  }

  async #shrink(maxBytes: number): Promise<void> {
    const { store, clock, log, isMine } = this.#options;
    let gone: number;
    do {
      gone = await store.shrink(maxBytes * shrinkThreshold, clock.now() - minKeptMs, purgeAtOnce);
      this.#hasShrunk ||= gone > 0;
    } while (gone > 0 && isMine());
    const bytes = await store.status.size();
    const isTooLarge = bytes > maxBytes;
    if (isTooLarge && !this.#isTooLarge) log.warn('store.too_large', { bytes, limit: maxBytes });
    this.#isTooLarge = isTooLarge;
  }
}
