import { LtsError } from '../../../../shared/errors/lts-error.ts';
import type { GroupQueue } from './owned-groups.ts';

/**
 * Limits how many jobs of a group may wait. The limit of the group counts before that of the tracker. A full backlog
 * accepts nothing more.
 */
export class Backlog {
  readonly #limit: number;

  /** @param limit the limit for groups without one of their own */
  constructor(limit: number) {
    this.#limit = limit;
  }

  /** Returns how many more jobs may come. 0 or less means that the backlog is full. */
  room(group: GroupQueue): number {
    return this.#limitOf(group) - sizeOf(group);
  }

  /** Whether a key with few jobs may still add one although the backlog is full. So no key locks the others out. */
  hasReserve(group: GroupQueue): boolean {
    return sizeOf(group) < 2 * this.#limitOf(group);
  }

  /** Explains why a scheduled time does not run while the backlog is full. */
  describeFull(group: GroupQueue): string {
    return `the backlog of group ${group.name} is full: ${sizeOf(group)} jobs wait, the limit is ${this.#limitOf(group)}`;
  }

  /** Makes the error for callers while the backlog is full. */
  refusal(group: GroupQueue): LtsError {
    return new LtsError(
      'BACKLOG_FULL',
      `group ${group.name} has ${sizeOf(group)} jobs waiting, the limit is ${this.#limitOf(group)}; add workers, wait, or raise it with "lts queue limit ${group.name} --backlog N"`,
    );
  }

  #limitOf(group: GroupQueue): number {
    return group.gate.limits.backlog ?? this.#limit;
  }
}

/** Counts the jobs that wait, including those that are being committed. */
function sizeOf({ waiting, readyCount, admitting, held }: GroupQueue): number {
  return waiting + readyCount + admitting + held;
}
