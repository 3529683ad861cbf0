/**
 * Gives each worker process one run of each schedule with @reboot.
 *
 * The id of the run follows from the task and the process, so the store refuses a second one, whichever owner asks. Nothing
 * else is stored: a new owner asks again for all workers, and so makes up for what the former one has left undone. The id
 * has the time of the start, and no run is made for one whose first run the retention may have removed. Only that process
 * may take the run, since its successor has one of its own. If the process stays away, the run is cancelled.
 */
import { messageOf } from '../../../../../shared/errors/lts-error.ts';
import { derivedId, isId, timeOfId } from '../../../../../shared/ids.ts';
import { LogThrottle } from '../../../../../shared/log/log-throttle.ts';
import type { Logger } from '../../../../../shared/log/logger.ts';
import { isReboot, neverAt } from '../../../../../shared/schedule/never.ts';
import { planFromText } from '../../../../../shared/schedule/schedule-plan.ts';
import { mayRun } from '../../../core/dispatch/choose-worker.ts';
import type { Worker } from '../../../core/dispatch/worker.ts';
import type { OwnedGroups } from '../../../core/queue/owned-groups.ts';
import type { ScheduleRow } from '../../../store/schedule-store.ts';
import type { WithStatus } from '../../../store/status-store.ts';
import { type AbandonedRunDeps, AbandonedRuns } from './abandoned-runs.ts';
import type { ScheduleControl } from './schedule-control.ts';

export interface WorkerStartDeps extends AbandonedRunDeps {
  store: AbandonedRunDeps['store'] & WithStatus<'listNextSchedules'>;
  groups: OwnedGroups;
  schedules: ScheduleControl;
  retentionMs: number;
  log: Logger;
}

/** Time by which a start may precede the schedule, since an application may start its worker and then apply its schedules. */
const leadMs = 60_000;
const passIntervalMs = { usual: 60_000, afterFailure: 5_000 };
const pageSize = 1_000;

export class WorkerStarts {
  readonly #deps: WorkerStartDeps;
  readonly #throttle: LogThrottle;
  /** The tasks whose run a worker has got. */
  readonly #served = new WeakMap<Worker, Set<string>>();
  readonly #abandoned: AbandonedRuns;
  #nextPassAt = 0;
  #running: Promise<void> = Promise.resolve();
  #isQueued = false;

  constructor(deps: WorkerStartDeps) {
    this.#deps = deps;
    this.#abandoned = new AbandonedRuns(deps);
    this.#throttle = new LogThrottle(deps.clock);
  }

  /** Call this about every second. */
  tick(): void {
    if (this.#deps.groups.partitions.size > 0 && this.#deps.clock.monotonic() >= this.#nextPassAt) this.check();
  }

  scheduleChanged(row: ScheduleRow): void {
    if (runsAtStarts(row)) this.check();
  }

  /** Makes the missing runs, after the pass that is under way. */
  check(): void {
    if (this.#isQueued) return;
    this.#isQueued = true;
    this.#running = this.#running.then(() => this.#pass()).catch(this.#failed);
  }

  async #pass(): Promise<void> {
    const { store, groups, clock } = this.#deps;
    this.#isQueued = false;
    this.#nextPassAt = clock.monotonic() + passIntervalMs.usual;
    const atStarts: ScheduleRow[] = [];
    for (let sched: number | undefined = 0; sched !== undefined;) {
      const rows: ScheduleRow[] = await store.status.listNextSchedules('', { nextAt: neverAt, sched }, pageSize);
      for (const row of rows.filter(runsAtStarts)) {
        if (!groups.isOpen(groups.partitionOf(row.nodeGroup))) continue;
        const workers = [...this.#deps.directory.ofGroup(row.nodeGroup).all].filter(({ confirmed }) => confirmed);
        await Promise.all(workers.map((worker) => this.#serve(row, worker).catch(this.#failed)));
        atStarts.push(row);
      }
      const last = rows[pageSize - 1];
      sched = last?.nextAt === neverAt ? last.sched : undefined;
    }
    await this.#abandoned.pass(atStarts, this.#failed);
  }

  async #serve({ nodeGroup, taskId, type, policy, updatedAt }: ScheduleRow, worker: Worker): Promise<void> {
    const { schedules, clock, retentionMs } = this.#deps;
    const { processId, startedAt, identity } = worker;
    const served = this.#served.get(worker) ?? new Set<string>();
    if (processId === '' || served.has(taskId) || startedAt < updatedAt - leadMs) return;
    if (worker.coordinator || !worker.runs(type) || !mayRun(policy.placement ?? {}, worker)) return;
    // The other half is a margin for the worker's clock.
    const maxAgeMs = retentionMs / 2;
    // A process that was already too old at its first connection, or whose id has no time, gets its run only from
    // this owner.
    const idTime = !isId(processId) || startedAt - timeOfId(processId) > maxAgeMs ? startedAt : timeOfId(processId);
    if (clock.now() - idTime > maxAgeMs) return;
    const instanceId = derivedId(`start of ${processId} for ${nodeGroup}/${taskId}`, idTime);
    const pin = { node_id: identity.nodeId, process_id: processId };
    await schedules.trigger({
      nodeGroup,
      taskId,
      instanceId,
      pin,
      extParams: {},
      payload: undefined,
      scheduledTime: 0,
    });
    this.#served.set(worker, served.add(taskId));
  }

  readonly #failed = (error: unknown): void => {
    this.#nextPassAt = this.#deps.clock.monotonic() + passIntervalMs.afterFailure;
    if (this.#throttle.shouldLog(messageOf(error)))
      this.#deps.log.warn('store.failed', { operation: '@reboot', error });
  };
}

function runsAtStarts({ nextAt, plan }: ScheduleRow): boolean {
  const times = nextAt === neverAt ? planFromText(plan).times : undefined;
  return times?.kind === 'cron' && isReboot(times.expression);
}
