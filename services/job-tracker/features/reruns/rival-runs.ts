import { fixedPeriodOf } from '../../../../shared/calendar/data-period.ts';
import { repeatedSample } from '../schedules/edits/trigger-period.ts';
import { obstacle, type PlanRow, remark } from '../../../../shared/rerun/plan.ts';
import type { RunWithPeriod } from '../../core/reads/repairs/listed-periods.ts';
import { decodeJob } from '../../../../shared/grpc/codecs/job-codec.ts';
import type { ObstacleStore } from '../../core/history/done-work.ts';
import { haveSameData } from '../../core/history/same-data.ts';
import { isOncePerPeriod } from '../schedules/periods/periods.ts';
import { closesPeriod, samplesWithWork, withPeriods } from '../../core/reads/run-periods.ts';
import { isKindOfPeriods } from '../schedules/periods/slots.ts';
import { parseLedger } from '../schedules/periods/stored-ledger.ts';
import { runPages } from '../../store/find-runs.ts';
import { rerunIdOf } from '../../store/rerun-id.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';

type Store = ObstacleStore & WithStatus<'listInstances' | 'findSchedule' | 'findPastPeriods'>;
type Task = Pick<InstanceRow, 'nodeGroup' | 'taskId'>;

/** Whether the schedule of a task, live or ended, runs each period once. */
export async function runsEachPeriodOnce(
  { status }: WithStatus<'findSchedule' | 'findPastPeriods'>,
  { nodeGroup, taskId }: Task,
): Promise<boolean> {
  const schedule = await status.findSchedule(nodeGroup, taskId);
  if (schedule !== undefined) return isOncePerPeriod(schedule);
  return isKindOfPeriods(parseLedger((await status.findPastPeriods(nodeGroup, taskId))?.periods)?.kind ?? '');
}

/**
 * Compares an unsuccessful run with the others of its period, if its task runs each period once. It caches its reads, so
 * use it for one step only.
 */
export class RivalRuns {
  readonly #store: Store;
  /** By task and run: all runs of its period, newest first. */
  readonly #tasks = new Map<string, Promise<Map<string, RunWithPeriod[]>>>();

  constructor(store: Store) {
    this.#store = store;
  }

  /**
   * Returns a run whose work a rerun would repeat: a later one that closes the period, or an earlier half-done one. The
   * runs in its own chain of reruns are no rivals, and a sample is a rival only of other samples.
   */
  async of(row: InstanceRow): Promise<InstanceRow | undefined> {
    const all = (await this.#ofPeriod(row)) ?? [];
    const runs = isSampleIn(all, row) ? all : all.filter(({ isSample }) => !isSample);
    const earlier = runs.filter(
      (each) => each.seq < row.seq && each.endedAt > 0 && each.state !== 'SUCCEEDED' && !isRerunAs(each, row, runs),
    );
    const others = runs.filter((each) => each.seq > row.seq && !isRerunAs(row, each, runs));
    if (earlier.length > 0 && !(await closesPeriod(this.#store, row))) others.push(...earlier);
    for (const each of others) if (await closesPeriod(this.#store, each)) return each;
    return undefined;
  }

  /** Returns a sample that may have done part of the work of a run. */
  async sampleOf(row: InstanceRow): Promise<RunWithPeriod | undefined> {
    const runs = (await this.#ofPeriod(row)) ?? [];
    return isSampleIn(runs, row) ? undefined : (await samplesWithWork(this.#store, runs))[0];
  }

  /** Whether a run has left its period open, so that a backfill, trigger or leader may start it at any moment. */
  async isOpen(row: InstanceRow): Promise<boolean> {
    const runs = await this.#ofPeriod(row);
    for (const each of runs ?? []) if (await closesPeriod(this.#store, each)) return false;
    return runs !== undefined;
  }

  /** Whether this is the run of its period that a rerun of these states takes. Undefined if periods do not decide that. */
  async isOwed(row: InstanceRow, states: readonly InstanceRow['state'][]): Promise<boolean | undefined> {
    const runs = row.state === 'SUCCEEDED' ? undefined : await this.#ofPeriod(row);
    if (runs === undefined) return undefined;
    // A later run in another state, such as a cancelled repair, would not be rerun in its place.
    const selected = runs.filter(({ state }) => states.includes(state));
    if ((await this.of(row)) !== undefined) return false;
    return (await this.#wholeRun(row, selected))?.id === row.id || closesPeriod(this.#store, row);
  }

  /** Returns the newest run with the data of the schedule, or else the newest one. A trigger may have tried a sample. */
  async #wholeRun({ nodeGroup, taskId }: Task, runs: readonly RunWithPeriod[]): Promise<InstanceRow | undefined> {
    const { status } = this.#store;
    const schedule = runs.length > 1 ? await status.findSchedule(nodeGroup, taskId) : undefined;
    for (const run of schedule ? runs : []) {
      const hasRerun = runs.some(({ id }) => id === rerunIdOf(run));
      if (!hasRerun && haveSameData(schedule?.job, (await status.findJobs([run.id]))[0])) return run;
    }
    return runs.find(({ isSample }) => !isSample) ?? runs[0];
  }

  async #ofPeriod(row: InstanceRow): Promise<RunWithPeriod[] | undefined> {
    if (row.parent !== undefined) return undefined;
    const [job = Buffer.alloc(0)] = row.scheduledAt > 0 ? [] : await this.#store.status.findJobs([row.id]);
    if (row.scheduledAt === 0 && !decodeJob(job).data_period) return undefined;
    const read = this.#tasks.getOrInsertComputed(row.taskId, () => this.#read(row));
    return (await read).get(row.id);
  }

  async #read({ nodeGroup, taskId }: Task): Promise<Map<string, RunWithPeriod[]>> {
    const store = this.#store;
    const [byRun, byPeriod] = [new Map<string, RunWithPeriod[]>(), new Map<string, RunWithPeriod[]>()];
    if (!(await runsEachPeriodOnce(store, { nodeGroup, taskId }))) return byRun;
    const job = decodeJob((await store.status.findSchedule(nodeGroup, taskId))?.job ?? Buffer.alloc(0));
    for await (const rows of runPages(store, { nodeGroup, taskId, states: [] }))
      for (const run of await withPeriods(store, rows)) {
        // The rerun of a run from before the schedule had a period gets one.
        const given =
          run.scheduledAt > 0 && job.data_period && fixedPeriodOf(job.data_period, job.time_zone, run.nominal);
        const period = run.period ?? given;
        if (!period) continue;
        const key = `${period.from} ${period.until}`;
        const runs = byPeriod.getOrInsert(key, []);
        runs.push(run);
        byRun.set(run.id, runs);
      }
    return byRun;
  }
}

/** Says why a rival prevents a rerun. */
function rivalObstacle({ id, state, endedAt }: InstanceRow): string {
  return endedAt === 0 || state === 'SUCCEEDED'
    ? `run ${id} for the same period is ${state}, so a retry would repeat its work`
    : `run ${id} for the same period may have done part of its work; retry that one`;
}

function isSampleIn(runs: readonly RunWithPeriod[], { id }: InstanceRow): boolean {
  return runs.some((run) => run.id === id && run.isSample);
}

/** Returns the rows about the other runs of its period, for the rerun of a named run. */
export async function reviewRivals(rivals: RivalRuns, row: InstanceRow, outermost: InstanceRow): Promise<PlanRow[]> {
  const rival = await rivals.of(outermost);
  if (rival !== undefined) return obstacle('REPEATS', rivalObstacle(rival));
  const sample = await rivals.sampleOf(outermost);
  if (sample !== undefined) return remark('UNCERTAIN', repeatedSample(sample));
  // The other group may have another owner, which the lock does not hold up.
  const isOpen = row.nodeGroup !== outermost.nodeGroup && (await rivals.isOpen(outermost));
  return obstacle(
    'UNKNOWN',
    isOpen &&
      `a backfill or trigger could run its period at the same time; retry its workflow ${outermost.id}, which has done no work yet`,
  );
}

/** Whether a chain of reruns leads from one run to another. */
function isRerunAs(first: InstanceRow, last: InstanceRow, runs: readonly InstanceRow[]): boolean {
  const id = rerunIdOf(first);
  const next = runs.find((each) => each.id === id);
  return next !== undefined && (next.id === last.id || isRerunAs(next, last, runs));
}
