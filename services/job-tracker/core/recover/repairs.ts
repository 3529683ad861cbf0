import type { Logger } from '../../../../shared/log/logger.ts';
import type { Clock } from '../../../../shared/time/clock.ts';

/** The kinds of repairs, each with the fault that it fixes. */
export const repairKinds = {
  EXECUTION_ADOPTED: 'The store knew an attempt that memory did not.',
  EXECUTION_DROPPED: 'Memory knew an attempt that the store did not.',
  ATTEMPT_RESENT: 'A connected worker had lost an attempt that was sent to it; it was sent again under its number.',
  WORKER_ASKED: 'A connected worker had not sent its inventory; it was asked again.',
  TIMER: 'The timer was set to a later time than that of the next waiting row.',
  WAITING_COUNT: 'The count of waiting rows differed from the store.',
  READY_COUNT: 'The count of ready rows differed from the store.',
  EXECUTING_COUNT: 'The count of executing rows differed from the attempts themselves.',
  READY_ROWS: 'Ready rows of the store were missing in memory, which counted as complete.',
  FIRE: 'A schedule was due that memory did not know.',
  HELD_RUN: 'A run of a schedule waited for another run, but there was none.',
  STUCK_KEY: 'A key held runs, but had no run and no time that would release them.',
  FEEDBACK_REWOUND: 'A result that was due for delivery had been skipped.',
  ORPHAN_NODE: 'ZooKeeper had a node of this session that nothing used any more.',
} as const;

export type RepairKind = keyof typeof repairKinds;

/** Number of repairs since this process started. */
export interface RepairCount {
  kind: RepairKind;
  count: number;
  /** Wall time in milliseconds since 1970 UTC. */
  lastAt: number;
}

/** Counts and logs what this tracker repairs in itself. In a healthy system there is nothing to count. */
export class Repairs {
  readonly #clock: Clock;
  readonly #log: Logger;
  readonly #counts = new Map<RepairKind, RepairCount>();

  constructor(clock: Clock, log: Logger) {
    this.#clock = clock;
    this.#log = log;
  }

  readonly count = (kind: RepairKind, fields: Record<string, unknown>): void => {
    const lastAt = this.#clock.now();
    this.#counts.set(kind, { kind, count: (this.#counts.get(kind)?.count ?? 0) + 1, lastAt });
    this.#log.warn('repair.done', { kind, what: repairKinds[kind], ...fields });
  };

  all(): RepairCount[] {
    return [...this.#counts.values()];
  }
}
