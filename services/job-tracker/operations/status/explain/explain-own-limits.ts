/* Explains a ready run that waits for a limit of its type or of its batch. */
import type { WaitCause } from '../../../../../shared/grpc/generated/lts/v1/WaitCause.ts';
import { counted } from '../../../../../shared/text/counted.ts';
import type { Clock } from '../../../../../shared/time/clock.ts';
import { roughDuration } from '../../../../../shared/time/duration.ts';
import { batchOf } from '../../../../../shared/workflow/batches.ts';
import type { GroupWorkers } from '../../../core/dispatch/group-workers.ts';
import type { GroupQueue } from '../../../core/queue/owned-groups.ts';
import type { ReachedLimit } from '../../../core/queue/start-gate.ts';
import { splitPause } from '../../../store/group-limits.ts';
import type { ReadyRow } from '../../../store/queue-rows.ts';
import type { InstanceRow } from '../../../store/status-store.ts';

const reason = 'WAIT_REASON_TYPE_LIMIT';

export function explainTypeLimit(
  group: GroupQueue,
  type: string,
  workers: GroupWorkers,
  clock: Clock,
): WaitCause | undefined {
  const { name, types } = group;
  const [gate, limit] = [types.limited.get(type), types.reachedLimit(type, clock)];
  if (gate === undefined || limit === undefined) return undefined;
  if (splitPause(gate.limits).isPaused)
    return {
      reason,
      message: `type ${type} is paused; "lts queue resume ${name} --type ${type}" lets its jobs start again`,
    };
  const value = `${gate.limits[limit]}, ${sourceOf(group, type, workers, limit)}`;
  const command = `lts queue limit ${name} --type ${type}`;
  if (limit === 'maxRunning')
    return {
      reason,
      message: `${counted(types.busyOf(type), 'job')} of type ${type} running, and its max_running is ${value}; change it with "${command} --max-running N"`,
    };
  const inMs = gate.msToNext(clock);
  return {
    reason,
    message: `the next job of type ${type} starts in ${roughDuration(inMs)}, because its starts_per_second is ${value}; change it with "${command} --starts-per-second N"`,
    until: clock.now() + inMs,
  };
}

/** Explains a run whose key has a ready job of a type that is at its limit. That job has a place in the key. */
export function explainTypeInKey(
  group: GroupQueue,
  run: InstanceRow,
  workers: GroupWorkers,
  clock: Clock,
): WaitCause | undefined {
  const { ready, types } = group;
  const isBlocking = ({ type, policy }: ReadyRow): boolean =>
    policy.limitKey === run.limitKey && types.reachedLimit(type, clock) !== undefined;
  const row = types.limited.size > 0 ? [...ready.rows(), ...ready.further.rows].find(isBlocking) : undefined;
  const cause = row && explainTypeLimit(group, row.type, workers, clock);
  return (
    cause && { reason, message: `it waits behind jobs of its key that have the type ${row.type}: ${cause.message}` }
  );
}

function sourceOf({ gate, types }: GroupQueue, type: string, workers: GroupWorkers, limit: ReachedLimit): string {
  if (new Map(gate.limits.types).get(type)?.[limit] !== undefined) return 'as an operator has set it';
  const value = types.limited.get(type)?.limits[limit];
  const strictest = workers.all.values().find(({ declared }) => declared.get(type)?.limits[limit] === value);
  return `as worker ${strictest?.identity.nodeId} declares it`;
}

export function explainBatchLimit({ places }: GroupQueue, part: InstanceRow): WaitCause | undefined {
  if (part.attempts > 0 || part.maxParallel === undefined || places.begun(part).size < part.maxParallel)
    return undefined;
  return {
    reason: 'WAIT_REASON_MAX_PARALLEL',
    message: `the max_parallel of batch ${batchOf(part)} is ${part.maxParallel}, and as many of its parts have begun and not ended`,
  };
}
