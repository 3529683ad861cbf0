import type { Execution, OwnedGroups } from '../queue/owned-groups.js';

/**
 * Knows which attempts have neither reported progress nor saved a checkpoint for a time. One that waits for its parts
 * has stalled if some are on workers, and all of those have. So sleeps, approvals and signals stall nothing.
 */
export class StalledRuns {
  readonly #groups: Pick<OwnedGroups, 'executions'>;
  readonly #stallMs: number;
  /** Monotonic times. */
  readonly #quietSince = new WeakMap<Execution, number>();

  constructor(groups: Pick<OwnedGroups, 'executions'>, stallMs: number) {
    this.#groups = groups;
    this.#stallMs = stallMs;
  }

  /**
   * Returns for each stalled run the attempt that hangs: its own, or that of a part.
   *
   * @param known ids of the runs that were reported, perhaps by a former owner
   */
  find(now: number, known: ReadonlySet<string>): Map<string, Execution> {
    const { executions } = this.#groups;
    const [stalled, moving] = [new Map<string, Execution>(), new Set<string>()];
    for (const execution of executions.values()) {
      const { id, hasProgressed, waitsForParts, progressText } = execution;
      const isNew = !this.#quietSince.has(execution);
      if (isNew || hasProgressed) this.#quietSince.set(execution, isNew && known.has(id) ? -Infinity : now);
      execution.hasProgressed = false;
      if (waitsForParts) continue;
      // A stream outside its windows says so once.
      const hangs =
        now - (this.#quietSince.get(execution) ?? now) >= this.#stallMs && !progressText.includes('; rests until ');
      for (let run: Execution | undefined = execution; run; run = executions.get(run.policy.parent ?? ''))
        if (!hangs) moving.add(run.id);
        else if (!stalled.has(run.id) || known.has(id)) stalled.set(run.id, execution);
    }
    for (const id of moving) stalled.delete(id);
    return stalled;
  }
}
