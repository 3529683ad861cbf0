import { readJournal, stateOfEntry } from '../../../../shared/workflow/journal.ts';
import type { OwnedGroups } from '../../core/queue/owned-groups.ts';
import type { AttemptRow, InstanceRow } from '../../store/status-store.ts';
import { causeIn, toCause } from './problem.ts';

/** A run that is tried again, or has a durable step that is. It is stored, so that the next owner follows it too. */
export interface RetriedRun {
  id: string;
  nodeGroup: string;
  type: string;
  /** The failing step, with the times at which its first and last failure were seen. A journal has no such times. */
  step?: { name: string; tries: number; firstAt: number; lastAt: number } | undefined;
}

/** Failures in a row. */
export interface Failures {
  count: number;
  firstAt: number;
  lastAt: number;
  cause: string;
  /** Whether the runner has asked for the later tries. */
  isRequested: boolean;
}

const [maxTypes, maxRunsOfType, maxStored] = [2_000, 10, 100];

/** Follows some retried runs of each type. Those that end make room for others. */
export class RetriedRuns {
  readonly #groups: Pick<OwnedGroups, 'groups'>;
  readonly #byType = new Map<string, Map<string, RetriedRun>>();

  constructor(groups: Pick<OwnedGroups, 'groups'>) {
    this.#groups = groups;
  }

  follow({ id, nodeGroup, type, step }: RetriedRun): void {
    const name = `${nodeGroup} ${type}`;
    const runs = this.#byType.get(name) ?? new Map<string, RetriedRun>();
    if (runs.has(id) ? step : runs.size < maxRunsOfType) runs.set(id, { id, nodeGroup, type, step });
    if (this.#byType.size < maxTypes) this.#byType.set(name, runs);
  }

  /** Returns the runs of the owned groups, by group and type, and then by id. The caller deletes those that have recovered. */
  byType(): ReadonlyMap<string, Map<string, RetriedRun>> {
    for (const [name, runs] of this.#byType) {
      const [first] = runs.values();
      if (!first || !this.#groups.groups.has(first.nodeGroup)) this.#byType.delete(name);
    }
    return this.#byType;
  }

  toStore(partition: number): RetriedRun[] {
    const stored: RetriedRun[] = [];
    for (const runs of this.#byType.values())
      for (const run of runs.values()) {
        if (stored.length === maxStored || this.#groups.groups.get(run.nodeGroup)?.partition !== partition) break;
        stored.push({ ...run });
      }
    return stored;
  }
}

/** Returns the failed attempts since the last sleep. */
export function attemptFailures(attempts: readonly AttemptRow[]): Failures | undefined {
  const failed = attempts
    .slice(attempts.findLastIndex(({ outcome }) => outcome === 'SLEEPS') + 1)
    .filter(({ outcome = 'SUCCESS' }) => ['EXCEPTION', 'LATER', 'LOST'].includes(outcome));
  const [first, last] = [failed[0], failed.at(-1)];
  if (!first || !last) return undefined;
  const cause = `attempt ${last.attempt} failed: ${causeIn({ ...last, state: 'FAILED' })}`;
  const isRequested = failed.slice(-2).some(({ outcome }) => outcome === 'LATER');
  return { isRequested, count: failed.length, firstAt: first.endedAt, lastAt: last.endedAt, cause };
}

/** Returns the failed tries of a durable step, and notes their times in `retried`. */
export function stepFailures(run: InstanceRow, retried: RetriedRun, now: number): Failures | undefined {
  const { entries = [] } = readJournal(run.runState?.checkpoint) ?? {};
  const failing = entries.filter((entry) => stateOfEntry(entry) === 'RETRYING' && entry.tries);
  const entry = failing.find(({ name }) => name === retried.step?.name) ?? failing[0];
  if (entry === undefined) return undefined;
  const { name, tries = 0, error } = entry;
  const before = retried.step?.name === name ? retried.step : undefined;
  const times = { firstAt: before?.firstAt ?? now, lastAt: before?.tries === tries ? before.lastAt : now };
  retried.step = { name, tries, ...times };
  return {
    isRequested: entry.isLater === true,
    count: tries,
    ...times,
    cause: `try ${tries} of step ${name} failed: ${toCause(error?.message ?? '')}`,
  };
}
