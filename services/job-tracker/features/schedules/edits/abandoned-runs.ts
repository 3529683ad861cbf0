import { decodeJob } from '../../../../../shared/grpc/codecs/job-codec.ts';
import type { Clock } from '../../../../../shared/time/clock.ts';
import type { WorkerDirectory } from '../../../core/dispatch/worker-directory.ts';
import { partPages } from '../../../core/queue/part-pages.ts';
import type { GuardedRuns } from '../firing/guarded-runs.ts';
import { runPages } from '../../../store/find-runs.ts';
import type { ScheduleRow } from '../../../store/schedule-store.ts';
import type { InstanceRow, WithStatus } from '../../../store/status-store.ts';
import { isManual } from '../../../store/task-key.ts';
import type { Cancellation } from '../../../core/complete/cancellation.ts';

export interface AbandonedRunDeps {
  store: WithStatus<'listInstances' | 'listByIds' | 'findInstance'>;
  directory: WorkerDirectory;
  guarded: GuardedRuns;
  cancellation: Cancellation;
  clock: Clock;
}

/** Absence of a worker after which the runs that wait for it are cancelled. */
const maxAbsenceMs = 300_000;

/**
 * Cancels runs whose only worker stays away: those of a start, which no other process may take, and manual ones on a named
 * node, which would hold up their schedule for ever.
 */
export class AbandonedRuns {
  readonly #deps: AbandonedRunDeps;
  /** Monotonic time since which the worker of a run is away, by run id. */
  #absences = new Map<string, number>();

  constructor(deps: AbandonedRunDeps) {
    this.#deps = deps;
  }

  /** @param atStarts the owned schedules with @reboot */
  async pass(atStarts: readonly ScheduleRow[], onError: (error: unknown) => void): Promise<void> {
    const { store, guarded } = this.#deps;
    const ids = [...guarded.all()]
      .flatMap(({ runs }) => runs.filter(({ taskKey, phase }) => phase === 'active' && isManual(taskKey)))
      .map(({ id }) => id);
    for (const { nodeGroup, taskId } of atStarts)
      for await (const runs of runPages(store, { nodeGroup, taskId, states: ['WAITING', 'READY'] }))
        ids.push(...runs.map(({ id }) => id));
    const absences = new Map<string, number>();
    for (const id of ids) await this.#check(id, absences).catch(onError);
    this.#absences = absences;
  }

  async #check(id: string, absences: Map<string, number>): Promise<void> {
    const { store, directory, cancellation, clock } = this.#deps;
    const run = await store.status.findInstance({ id });
    const pin = run?.job && decodeJob(run.job).pin;
    if (!run || !pin) return;
    const isPresent = [...directory.ofGroup(run.nodeGroup).all].some(
      ({ confirmed, drained, processId, identity }) =>
        confirmed && (pin.process_id ? processId === pin.process_id : identity.nodeId === pin.node_id && !drained),
    );
    const queued = isPresent ? [] : await this.#queuedOf(run);
    if (queued.length === 0) return;
    const since = this.#absences.get(id) ?? clock.monotonic();
    absences.set(id, since);
    if (clock.monotonic() - since < maxAbsenceMs) return;
    const message = pin.process_id
      ? `the process of ${pin.node_id} for whose start it was made is gone`
      : `its node ${pin.node_id} is gone or drained; trigger the schedule again`;
    const request = { node_group: run.nodeGroup, task_id: '', message, _message: 'message' } as const;
    await Promise.all(queued.map((row) => cancellation.cancel({ ...request, instance_id: row.id })));
  }

  /** Returns what waits for the worker: the run, or its shards. Any worker can cut a run, and end it after them. */
  async #queuedOf(run: InstanceRow): Promise<InstanceRow[]> {
    if (!run.job || !decodeJob(run.job).sharding) return run.state === 'WAITING' || run.state === 'READY' ? [run] : [];
    const shards: InstanceRow[] = [];
    for await (const page of partPages(this.#deps.store, run, ['READY'])) shards.push(...page);
    return shards;
  }
}
