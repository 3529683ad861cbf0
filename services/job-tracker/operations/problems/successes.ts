import { lruCache } from '../../../../shared/lru-cache.ts';
import type { GroupSet } from '../../../../shared/access/group-set.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import type { RunCounter } from '../statistics/run-counter.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';
import { newestRuns } from '../../store/find-runs.ts';
import { maxAheadMs } from './problem.ts';

interface SuccessDeps {
  store: WithStatus<'listInstances'>;
  counter: Pick<RunCounter, 'lastSuccesses'>;
  clock: Clock;
}

/** A search begins this long before the last one, since a success that waits for its followers is stored late. */
const overlapMs = 60_000;
/** Interval at which a question is asked again although the counter has seen no success. */
const recheckMs = 300_000;

/** Looks for successes in the store, but only in groups in which this tracker has counted one since the last look. */
export class Successes {
  readonly #deps: SuccessDeps;
  /** The last search, by the key of its question: it found no success between `after` and `at`. */
  readonly #searched = lruCache<string, { after: number; at: number }>(100_000);

  constructor(deps: SuccessDeps) {
    this.#deps = deps;
  }

  /** Whether a run of one of these groups has succeeded here since this time. */
  anySince(groups: GroupSet, time: number): boolean {
    for (const [group, at] of this.#deps.counter.lastSuccesses()) if (at >= time && groups.has(group)) return true;
    return false;
  }

  /** Returns a run that has succeeded after a time. Searches at most once in `intervalMs` for one key. */
  async find(
    key: string,
    filter: { nodeGroup: string; taskId: string; type?: string },
    after: number,
    intervalMs: number,
  ): Promise<InstanceRow | undefined> {
    const { store, counter, clock } = this.#deps;
    const now = clock.now();
    const last = this.#searched.get(key);
    if (last !== undefined && Math.abs(now - last.at) < intervalMs) return undefined;
    const isKnown = last !== undefined && last.at <= now && last.after <= after;
    const countedAt = counter.lastSuccesses().get(filter.nodeGroup) ?? 0;
    if (isKnown && now - last.at < recheckMs && countedAt < last.at) return undefined;
    const from = Math.max(after + 1, isKnown ? last.at - overlapMs : 0);
    const [run] = await newestRuns(store, { ...filter, states: ['SUCCEEDED'], from, until: now + maxAheadMs }, 1);
    // A result says nothing about the rest of the range, because a run that arrived earlier may have ended later.
    this.#searched.set(key, { after: run === undefined ? after : Infinity, at: now });
    return run;
  }

  /** Whether five minutes have passed since this was last true for the key. */
  isTurnOf(key: string): boolean {
    const now = this.#deps.clock.now();
    if (Math.abs(now - (this.#searched.get(key)?.at ?? 0)) < recheckMs) return false;
    this.#searched.set(key, { after: 0, at: now });
    return true;
  }

  /** Forgets all searches, since other owners may have stored successes that this tracker has not counted. */
  forget(): void {
    this.#searched.clear();
  }
}
