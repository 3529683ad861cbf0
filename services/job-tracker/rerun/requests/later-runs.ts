import { decodeJob } from '../../../../shared/grpc/codecs/job-codec.js';
import { type RunPeriod, withPeriods } from '../../schedule/periods/run-periods.js';
import type { InstanceRow, WithStatus } from '../../store/status-store.js';
import { runsEachPeriodOnce } from './rival-runs.js';

type Store = WithStatus<'findInstance' | 'listInstances' | 'findSchedule' | 'findJobs' | 'findPastPeriods'>;

const pageRows = 1_000;

/** Runs of one schedule, from the newest one down to `reached`. */
interface ScheduleRuns {
  /** Sequence number of the newest run, by period or scheduled time. */
  newest: Map<string, number>;
  /** The keys of `newest` by sequence number. */
  keys: Map<number, string>;
  reached: number | undefined;
}

/**
 * Finds out whether a task has run again since one of its runs ended: under its task_id or, for a schedule, for the
 * same scheduled time, or the same period if it runs once for each. Plain jobs with periods are compared by
 * them too. It caches its reads, so use it for one step only.
 */
export class LaterRuns {
  readonly #store: Store;
  readonly #schedules = new Map<string, Promise<ScheduleRuns>>();

  constructor(store: Store) {
    this.#store = store;
  }

  /** Runs that only wait count as well. */
  async has({ id, nodeGroup, taskId, scheduledAt, seq }: InstanceRow): Promise<boolean> {
    const { status } = this.#store;
    const isPlain = scheduledAt === 0;
    if (isPlain && !decodeJob((await status.findJobs([id]))[0] ?? Buffer.alloc(0)).data_period)
      return ((await status.findInstance({ nodeGroup, taskId }))?.seq ?? 0) > seq;
    const name = `${taskId} ${isPlain}`;
    const before =
      this.#schedules.get(name) ?? Promise.resolve({ newest: new Map(), keys: new Map(), reached: Infinity });
    const runs = before.then((read) => this.#readTo(seq, read, { nodeGroup, taskId }, isPlain));
    this.#schedules.set(name, runs);
    const { newest, keys } = await runs;
    return (newest.get(keys.get(seq) ?? `${scheduledAt}`) ?? 0) > seq;
  }

  async #readTo(
    seq: number,
    { newest, keys, reached }: ScheduleRuns,
    task: Pick<InstanceRow, 'nodeGroup' | 'taskId'>,
    isPlain: boolean,
  ): Promise<ScheduleRuns> {
    let place = reached;
    while (place !== undefined && place > seq) {
      const before = place === Infinity ? undefined : place;
      const page = await this.#store.status.listInstances({ ...task, states: [], before, limit: pageRows });
      const runs: (InstanceRow & Partial<RunPeriod>)[] =
        isPlain || (await runsEachPeriodOnce(this.#store, task))
          ? await withPeriods(this.#store, page.rows)
          : page.rows;
      for (const { seq: each, scheduledAt, period } of runs) {
        const ofPeriod = period ? [`${period.from} ${period.until}`] : [];
        for (const key of ofPeriod) keys.set(each, key);
        for (const key of [...ofPeriod, `${scheduledAt}`]) if (!newest.has(key)) newest.set(key, each);
      }
      place = page.nextBefore;
    }
    return { newest, keys, reached: place };
  }
}
