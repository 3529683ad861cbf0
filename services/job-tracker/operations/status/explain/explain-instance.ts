import { cleanUpPrefix } from '../../../../../shared/definitions/failure.ts';
import { neverAt } from '../../../../../shared/schedule/never.ts';
import type { ExplainInstanceResponse } from '../../../../../shared/grpc/generated/lts/v1/ExplainInstanceResponse.ts';
import type { WaitCause } from '../../../../../shared/grpc/generated/lts/v1/WaitCause.ts';
import { readGivenFields } from '../../../../../shared/grpc/codecs/job-codec.ts';
import type { Clock } from '../../../../../shared/time/clock.ts';
import { roughDuration } from '../../../../../shared/time/duration.ts';
import { placementOf } from '../../../core/admit/placement-of.ts';
import { rowsAhead } from '../../../core/dispatch/claiming-rows.ts';
import type { GroupWorkers } from '../../../core/dispatch/group-workers.ts';
import type { WorkerDirectory } from '../../../core/dispatch/worker-directory.ts';
import type { Ownership } from '../../../core/ownership/ownership.ts';
import type { OwnedGroups } from '../../../core/queue/owned-groups.ts';
import type { QueueStore } from '../../../store/queue-store.ts';
import type { ScheduleRow } from '../../../store/schedule-store.ts';
import type { StoreHealth } from '../../../store/store-health.ts';
import { partsTask } from '../../../store/task-key.ts';
import type { InstanceRow } from '../../../store/status-store.ts';
import type { Scheduler } from '../../../features/schedules/firing/scheduler.ts';
import type { Calendars } from '../../../features/schedules/calendars/calendars.ts';
import type { AnnouncedHandlers } from '../../../features/failure-handlers/announced-handlers.ts';
import { explainCalendar } from './explain-calendar.ts';
import { explainBatchLimit, explainTypeInKey, explainTypeLimit } from './explain-own-limits.ts';
import { explainKey } from './explain-key.ts';
import { explainParts, explainShardLimit } from './explain-parts.ts';
import { explainSeparation } from './explain-separation.ts';
import { explainWorkflow } from './explain-workflow.ts';
import { explain, holdingLimit, maxCountedJobs } from './explain.ts';
import {
  checkTarget,
  findInstance,
  type FindDeps,
  newestOf,
  requireNoOtherOwner,
  type Target,
} from '../../../core/reads/find-instance.ts';
import { mainKeyOf } from '../../../store/key-store.ts';
import { ruleFor } from '../../../store/run-marks.ts';

export interface ExplainDeps extends FindDeps {
  store: QueueStore;
  directory: WorkerDirectory;
  scheduler: Pick<Scheduler, 'unheldRuns'>;
  calendars: Calendars;
  announcedHandlers: Pick<AnnouncedHandlers, 'awaitedBy'>;
}

/** Explains why the instance, or the newest one of the task, does not run or does not end. */
export async function explainTarget(deps: ExplainDeps, request: Target): Promise<ExplainInstanceResponse> {
  const { store, ownership, groups, directory, scheduler, clock } = deps;
  const cause = explainStore(await store.health()) ?? (ownership.serving ? undefined : explainTracker(ownership, ''));
  if (cause !== undefined)
    return { instance_id: request.instance_id, state: 'INSTANCE_STATE_UNSPECIFIED', causes: [cause] };
  checkTarget(request);
  const { instance_id: id, node_group: named, task_id: taskId } = request;
  const schedule = id === '' ? await store.status.findSchedule(named, taskId) : undefined;
  const row = await (schedule === undefined ? findInstance(deps, request) : newestOf(deps, request));
  if (schedule !== undefined && (row === undefined || row.endedAt !== 0)) {
    const byCalendar = await explainCalendar(deps.calendars, schedule, clock.now());
    return { ...explainSchedule(schedule, clock.now()), ...(byCalendar && { causes: [byCalendar] }) };
  }
  const instance = row as InstanceRow;
  const { nodeGroup, state } = instance;
  requireNoOtherOwner(deps, nodeGroup);
  if (!groups.isOpen(groups.partitionOf(nodeGroup)))
    return {
      instance_id: instance.id,
      state: `INSTANCE_STATE_${state}`,
      causes: [explainTracker(ownership, nodeGroup)],
    };
  const cancelled = deps.announcedHandlers.awaitedBy(instance);
  if (cancelled !== undefined)
    return { instance_id: instance.id, state: `INSTANCE_STATE_${state}`, causes: [explainCleanUp(cancelled)] };
  const unheldRuns = scheduler.unheldRuns(nodeGroup, instance.taskId);
  const answer = await explainInstance(store, instance, groups, directory.ofGroup(nodeGroup), unheldRuns, clock);
  const run = groups.executions.get(instance.id);
  const job = instance.job && readGivenFields(instance.job);
  const waits = run?.finishing ? groups.runningParts.has(run.id) : run?.waitsForParts && run.stopping === undefined;
  if (!job || run === undefined || waits !== true) return answer;
  const explainPart = (part: string): Promise<ExplainInstanceResponse> =>
    explainTarget(deps, { instance_id: part, task_id: '', node_group: nodeGroup });
  const causes = job.workflow
    ? await explainWorkflow(store, instance, job, run, explainPart)
    : [
        ...(answer.causes ?? []),
        ...(await explainParts(store, instance, job.sharding ? 'shard' : 'part', explainPart)),
        ...explainShardLimit(job),
      ];
  return causes.length === 0 ? answer : { ...answer, causes };
}

function explainCleanUp(runId: string): WaitCause {
  return {
    reason: 'WAIT_REASON_SAME_TASK_RUNNING',
    message: `it waits until the parts of run ${runId} have stopped, and any cancel handler of it (task ${cleanUpPrefix}${runId}) has ended`,
  };
}

/** Explains a store that stops all work. Returns undefined if it works. */
function explainStore({ state, message }: Pick<StoreHealth, 'state' | 'message'>): WaitCause | undefined {
  if (state === 'LOCKED') return { reason: 'WAIT_REASON_STORE_LOCKED', message };
  return state === 'AWAY' || state === 'FAILED' ? { reason: 'WAIT_REASON_STORE_AWAY', message } : undefined;
}

/** Explains why this tracker runs nothing of the group. The empty group stands for all. */
function explainTracker(ownership: Pick<Ownership, 'trouble' | 'notOwner'>, nodeGroup: string): WaitCause {
  const error = ownership.notOwner(nodeGroup);
  if (ownership.trouble?.reason === 'STORE_LOCKED')
    return { reason: 'WAIT_REASON_STORE_LOCKED', message: ownership.trouble.message };
  return {
    reason: error.reason === 'LOADING' ? 'WAIT_REASON_LOADING' : 'WAIT_REASON_NOT_OWNER',
    message: error.message,
  };
}

/** Explains why the schedule has no live run. */
export function explainSchedule(
  { id, taskId, nodeGroup, state, nextAt }: ScheduleRow,
  now: number,
): ExplainInstanceResponse {
  const cause: WaitCause =
    state === 'SUSPENDED'
      ? {
          reason: 'WAIT_REASON_SUSPENDED',
          message: `schedule ${taskId} of group ${nodeGroup} is suspended; resume it with "lts schedule resume"`,
        }
      : nextAt === undefined
        ? {
            reason: 'WAIT_REASON_SAME_TASK_RUNNING',
            message: `schedule ${taskId} waits for the end of its current run, from which its next time counts`,
          }
        : nextAt === neverAt
          ? {
              reason: 'WAIT_REASON_NOT_DUE',
              message: `schedule ${taskId} has no times: it starts as a follower, by hand, or with @reboot when a worker with its runner starts`,
            }
          : {
              reason: 'WAIT_REASON_NOT_DUE',
              message: `schedule ${taskId} fires next in ${roughDuration(Math.max(nextAt - now, 0))}`,
              until: nextAt,
            };
  return { instance_id: id, state: 'INSTANCE_STATE_WAITING', causes: [cause] };
}

/** Explains one instance. */
export async function explainInstance(
  store: Pick<QueueStore, 'status'>,
  instance: InstanceRow,
  groups: OwnedGroups,
  workers: GroupWorkers,
  unheldRuns: readonly string[],
  clock: Clock,
): Promise<ExplainInstanceResponse> {
  const { nodeGroup, taskId, parent } = instance;
  const before = instance.state === 'READY' ? await store.status.countBefore(nodeGroup, instance, maxCountedJobs) : 0;
  const group = groups.groups.get(nodeGroup);
  const limit = holdingLimit(group, clock);
  const key = instance.waitsFor === 'key' && instance.limitKey;
  const [keyRow, main] = key ? await store.status.findKeys(nodeGroup, [key, mainKeyOf(key)], maxCountedJobs) : [];
  const byKey = keyRow && main && explainKey(nodeGroup, keyRow, group?.keyLimits ?? {}, clock.now(), main);
  const waitsForPlace = byKey?.reason === 'WAIT_REASON_KEY_TURN' || byKey?.reason === 'WAIT_REASON_KEY_RUNNING';
  const causes = explain({
    instance,
    byKey: (waitsForPlace && group && explainTypeInKey(group, instance, workers, clock)) || byKey,
    placement: ruleFor({
      placement: instance.job && placementOf(readGivenFields(instance.job)),
      marks: instance.marks,
    }),
    apart: explainSeparation(group?.ready.aside.find(instance.seq), workers),
    workers,
    limit,
    ownLimit: group && (explainTypeLimit(group, instance.type, workers, clock) ?? explainBatchLimit(group, instance)),
    before,
    ahead: group && rowsAhead(group.ready, instance),
    ending: groups.isHalted(nodeGroup, parent === undefined ? taskId : partsTask(parent)),
    unheldRuns,
    refused: groups.executions.get(instance.id)?.refused,
    waitsForParts: groups.executions.get(instance.id)?.waitsForParts,
    stopping: (id) => {
      const stop = groups.executions.get(id)?.stopping;
      const monotonic = clock.monotonic();
      // The code of a run whose end is under way has stopped.
      if (groups.executions.get(id)?.finishing === true) return undefined;
      return stop && { forMs: monotonic - stop.since, leftMs: Math.max(stop.until - monotonic, 0) };
    },
    now: clock.now(),
  });
  return { instance_id: instance.id, state: `INSTANCE_STATE_${instance.state}`, causes };
}
