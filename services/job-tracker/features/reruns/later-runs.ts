import { hash } from 'node:crypto';
import { decodeJob } from '../../../../shared/grpc/codecs/job-codec.ts';
import type { Job__Output } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import { periodOfRow } from '../../core/reads/run-periods.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';
import { runsEachPeriodOnce } from './rival-runs.ts';

type Store = WithStatus<'findInstance' | 'listInstances' | 'findSchedule' | 'findJobs' | 'findPastPeriods'>;

const pageRows = 1_000;
/** The key of each submitted single job that is live or has succeeded. */
const anyWork = '*';

/** Runs of one task, from the newest one down to `reached`. */
interface TaskRuns {
  /** Sequence number of the newest run, by the key of its work. */
  newest: Map<string, number>;
  reached: number | undefined;
}

/** Returns a text that is equal for two single jobs of a task if they do the same work: by their period, or else their data. */
export function workKeyOf(row: InstanceRow, job: Job__Output): string {
  const { period } = periodOfRow(job, row);
  if (period) return `${period.from} ${period.until}`;
  const params = Object.entries(job.ext_params).toSorted(([a], [b]) => (a < b ? -1 : 1));
  return hash(
    'sha256',
    Buffer.concat([
      Buffer.from(JSON.stringify([row.type, params, job.workflow, job.script, job.web_call, job.grpc_call])),
      job.payload,
    ]),
  );
}

/**
 * Finds out whether the work of an ended run has run again. For a single job, that is a later one of its task with the
 * same `workKeyOf`. For a schedule, it is a run for the same scheduled time, or for the same period if it runs once for
 * each. It caches its reads, so use it for one step only.
 */
export class LaterRuns {
  readonly #store: Store;
  readonly #counts: (run: InstanceRow) => boolean;
  readonly #tasks = new Map<string, Promise<TaskRuns>>();

  /** @param counts whether a later run counts */
  constructor(store: Store, counts: (run: InstanceRow) => boolean) {
    this.#store = store;
    this.#counts = counts;
  }

  /**
   * Returns `same` if its work has run again, or waits to. Returns `other` if its task has only got a job with other data,
   * which has not failed: that may be a correction, or work for another customer.
   */
  async find(row: InstanceRow): Promise<'same' | 'other' | undefined> {
    const { nodeGroup, taskId, scheduledAt, seq } = row;
    const isSingle = scheduledAt === 0;
    // Each run of `sendOrStart` has other messages.
    if (row.passesMessages) return undefined;
    if (isSingle && ((await this.#store.status.findInstance({ nodeGroup, taskId }))?.seq ?? 0) <= seq) return undefined;
    const readsJobs = isSingle || (await runsEachPeriodOnce(this.#store, row));
    const [key = ''] = (await this.#keysOf([row], readsJobs))[0] ?? [];
    const name = `${taskId} ${isSingle}`;
    const before = this.#tasks.get(name) ?? Promise.resolve({ newest: new Map(), reached: Infinity });
    const runs = before.then((read) => this.#search(row, key, read, readsJobs));
    this.#tasks.set(name, runs);
    const { newest } = await runs;
    if ((newest.get(key) ?? 0) > seq) return 'same';
    return isSingle && (newest.get(anyWork) ?? 0) > seq ? 'other' : undefined;
  }

  /** Reads on until it has found the key, or has reached the run. */
  async #search(row: InstanceRow, key: string, { newest, reached }: TaskRuns, readsJobs: boolean): Promise<TaskRuns> {
    const { nodeGroup, taskId, seq } = row;
    let place = reached;
    while (place !== undefined && place > seq && !newest.has(key)) {
      const before = place === Infinity ? undefined : place;
      const page = await this.#store.status.listInstances({ nodeGroup, taskId, states: [], before, limit: pageRows });
      const runs = page.rows.filter(this.#counts);
      for (const [at, keys] of (await this.#keysOf(runs, readsJobs)).entries())
        for (const each of keys) if (!newest.has(each)) newest.set(each, runs[at]?.seq ?? 0);
      place = page.nextBefore;
    }
    return { newest, reached: place };
  }

  /** Returns the keys of the work of each run, the most exact first. A sample does the work of no other run. */
  async #keysOf(runs: readonly InstanceRow[], readsJobs: boolean): Promise<string[][]> {
    if (!readsJobs) return runs.map(({ scheduledAt }) => [`${scheduledAt}`]);
    const keys: string[][] = [];
    while (keys.length < runs.length)
      for (const bytes of await this.#store.status.findJobs(runs.slice(keys.length).map(({ id }) => id))) {
        const [run, job] = [runs[keys.length] as InstanceRow, decodeJob(bytes)];
        const ofTime = run.scheduledAt > 0 ? [`${run.scheduledAt}`] : [];
        const ofWork = run.scheduledAt === 0 || job.data_period ? [workKeyOf(run, job)] : [];
        const mayCorrect =
          ofTime.length === 0 &&
          !job.data_period &&
          job.repeats === '' &&
          (run.endedAt === 0 || run.state === 'SUCCEEDED');
        keys.push(job.sample ? [run.id] : [...ofWork, ...ofTime, ...(mayCorrect ? [anyWork] : [])]);
      }
    return keys;
  }
}
