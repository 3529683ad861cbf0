/*
 * Erases the runs of the owned groups that have `erase_after`.
 *
 * A round reads the ends from the group's watermark up to the cutoff, and then moves the watermark. After a crash in
 * between, the next owner reads them again. Spared runs do not hold it: a rarer round starts at the oldest of them.
 */
import { messageOf } from '../../../../shared/errors/lts-error.ts';
import { finalStates } from '../../../../shared/job/run-states.ts';
import { LogThrottle } from '../../../../shared/log/log-throttle.ts';
import type { Logger } from '../../../../shared/log/logger.ts';
import type { Catalog, DocumentKind } from '../../store/catalog/catalog.ts';
import type { OwnedGroups } from '../../core/queue/owned-groups.ts';
import type { StoreClock } from '../../core/queue/store-clock.ts';
import { minSteadyMs } from '../../core/recover/retention.ts';
import { runPages } from '../../store/find-runs.ts';
import { type EraseDeps, eraseDuplicates, eraseRuns, runsPerCall } from './erase-runs.ts';

export interface EarlyErasureDeps extends EraseDeps {
  groups: OwnedGroups;
  catalog: Catalog;
  clock: StoreClock;
  log: Logger;
}

interface Watermark {
  /** Runs that ended earlier are erased or spared. */
  readUntil: number;
  /** End of the oldest spared run, and when to read from there again. */
  spared?: { since: number; recheckAt: number } | undefined;
  /** Ignored duplicates are erased up to this arrival. */
  seq: number;
}

/** By group. */
const watermarks: DocumentKind<Watermark> = 'erasure-watermark';

export const erasureRoundMs = 30_000;
const recheckMs = 10 * 60_000;

export class EarlyErasure {
  readonly #deps: EarlyErasureDeps;
  readonly #throttle: LogThrottle;
  readonly #running = new Set<string>();

  constructor(deps: EarlyErasureDeps) {
    this.#deps = deps;
    this.#throttle = new LogThrottle(deps.clock);
  }

  /** Reads nothing if no group has the setting. Skips groups whose last round still runs. Never rejects. */
  async round(): Promise<void> {
    for (const group of this.#deps.groups.groups.keys()) {
      const until = this.#cutoffOf(group);
      if (until === 0 || this.#running.has(group)) continue;
      this.#running.add(group);
      await this.#erase(group, until).catch((error: unknown) => {
        if (this.#throttle.shouldLog(messageOf(error)))
          this.#deps.log.warn('store.failed', { operation: 'erase', error });
      });
      this.#running.delete(group);
    }
  }

  /** Returns 0 if nothing may be erased. Like the retention, it trusts no clock that was just set. */
  #cutoffOf(group: string): number {
    const { groups, clock } = this.#deps;
    const afterMs = groups.groups.get(group)?.gate.limits.eraseAfterMs;
    return afterMs === undefined || clock.steadyMs < Math.min(minSteadyMs, afterMs) ? 0 : clock.now() - afterMs;
  }

  async #erase(nodeGroup: string, until: number): Promise<void> {
    const { store, catalog, clock } = this.#deps;
    const stored = await catalog.find(watermarks, nodeGroup);
    const { readUntil = 0, seq: after = 0, spared } = stored?.value ?? {};
    const isRecheck = spared !== undefined && spared.recheckAt <= clock.now();
    const from = Math.min(isRecheck ? spared.since : readUntil, readUntil, until);
    const waiting = isRecheck ? undefined : spared;
    let since = waiting?.since ?? Infinity;
    for await (const rows of runPages(store, { nodeGroup, states: finalStates, from, until }, runsPerCall)) {
      const runs = rows.filter(({ erased }) => !erased);
      // The setting may have been a mistake, and be changed by now.
      if (this.#cutoffOf(nodeGroup) < until) return;
      if (runs.length === 0) continue;
      const owed = new Set(await store.status.findOwed(runs.map(({ id }) => id)));
      const free = runs.filter(({ id }) => !owed.has(id));
      const verdicts = await eraseRuns(this.#deps, free, { nodeGroup, reaches: (group) => group === nodeGroup });
      for (const run of runs) if (verdicts[free.indexOf(run)]?.kind !== 'erased') since = Math.min(since, run.endedAt);
    }
    const seq = await eraseDuplicates(this.#deps, nodeGroup, after, until);
    const next = since < Infinity ? { since, recheckAt: waiting?.recheckAt ?? clock.now() + recheckMs } : undefined;
    await catalog.put(watermarks, nodeGroup, { readUntil: until, seq, spared: next }, stored);
  }
}
