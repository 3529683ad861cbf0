import type { InstanceRow, WithStatus } from '../store/status-store.js';

const pageRows = 1_000;

/** Runs of one schedule, from the newest one down to `reached`. */
interface ScheduleRuns {
  /** Sequence number of the newest run, by scheduled time. */
  newest: Map<number, number>;
  reached: number | undefined;
}

/**
 * Finds out whether a task has run again since one of its runs ended: under its task_id or, for a schedule, for the
 * same scheduled time. It caches its reads, so use it for one step only.
 */
export class LaterRuns {
  readonly #store: WithStatus<'findInstance' | 'listInstances'>;
  readonly #schedules = new Map<string, Promise<ScheduleRuns>>();

  constructor(store: WithStatus<'findInstance' | 'listInstances'>) {
    this.#store = store;
  }

  /** Runs that only wait count as well. */
  async has({ nodeGroup, taskId, scheduledAt, seq }: InstanceRow): Promise<boolean> {
    if (scheduledAt === 0) return ((await this.#store.status.findInstance({ nodeGroup, taskId }))?.seq ?? 0) > seq;
    const before = this.#schedules.get(taskId) ?? Promise.resolve({ newest: new Map(), reached: Infinity });
    const runs = before.then((read) => this.#readTo(seq, read, { nodeGroup, taskId }));
    this.#schedules.set(taskId, runs);
    return ((await runs).newest.get(scheduledAt) ?? 0) > seq;
  }

  async #readTo(
    seq: number,
    { newest, reached }: ScheduleRuns,
    task: Pick<InstanceRow, 'nodeGroup' | 'taskId'>,
  ): Promise<ScheduleRuns> {
    let place = reached;
    while (place !== undefined && place > seq) {
      const before = place === Infinity ? undefined : place;
      const page = await this.#store.status.listInstances({ ...task, states: [], before, limit: pageRows });
      for (const run of page.rows) if (!newest.has(run.scheduledAt)) newest.set(run.scheduledAt, run.seq);
      place = page.nextBefore;
    }
    return { newest, reached: place };
  }
}
