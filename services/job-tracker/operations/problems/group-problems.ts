/** Problems of a group that its owner sees in memory. */
import type { Clock } from '../../../../shared/time/clock.ts';
import { formatInstant } from '../../../../shared/problems/problem-texts.ts';
import { roughDuration } from '../../../../shared/time/duration.ts';
import type { GroupWorkers } from '../../core/dispatch/group-workers.ts';
import type { Worker } from '../../core/dispatch/worker.ts';
import type { GroupQueue } from '../../core/queue/owned-groups.ts';
import { stuckRun } from '../status/explain/explain-group.ts';
import { holdingLimit } from '../status/explain/explain.ts';
import { stateOf } from '../status/nodes/node-list.ts';
import { splitPause, timedPauseEnd } from '../../store/group-limits.ts';
import { readDemand } from '../../store/demand.ts';
import type { Finding, Problem } from './problem.ts';

/** The reasons for waiting that no running worker will end. */
const workerReasons: readonly string[] = [
  'WAIT_REASON_NO_WORKER',
  'WAIT_REASON_NO_RUNNER',
  'WAIT_REASON_WORKERS_DRAINED',
  'WAIT_REASON_NO_NODE_FITS',
];

/** @param hasStalled whether all running attempts of the group have */
export function queueFindings(
  group: GroupQueue,
  workers: GroupWorkers,
  clock: Clock,
  before: readonly Problem[],
  hasStalled: boolean,
): Finding[] {
  const { name, readyCount: count } = group;
  const { isPaused, maxRunning } = splitPause(group.gate.limits);
  const found = [...waitFindings(group, workers, clock, hasStalled), ...pausedTypes(group)];
  if (!isPaused && maxRunning !== 0) {
    const movesAtLimit = !hasStalled && holdingLimit(group, clock)?.reason === 'WAIT_REASON_MAX_RUNNING';
    return movesAtLimit ? found.filter(({ kind }) => kind !== 'BACKLOG_OLD') : found;
  }
  // A pause solves nothing, so open problems stay, muted.
  const open = found.filter(({ kind }) => before.some((each) => each.kind === kind && each.node_group === name));
  const pausedUntil = timedPauseEnd(group.gate.limits);
  const values = pausedUntil ? { paused_until: formatInstant(pausedUntil, '') } : {};
  return [{ kind: 'PAUSED', node_group: name, count, values }, ...open];
}

function waitFindings(group: GroupQueue, workers: GroupWorkers, clock: Clock, hasStalled: boolean): Finding[] {
  const { name, readyCount: count } = group;
  const stuck = stuckRun(group, workers, clock, hasStalled);
  if (stuck === undefined) return [];
  const { since, first, cause: { reason = '', message = '' } = {} } = stuck;
  // The rate may have a start left at this moment.
  if (reason === 'WAIT_REASON_START_RATE' || (reason === '' && group.gate.limits.startsPerSecond !== undefined))
    return [];
  const found = {
    node_group: name,
    count,
    cause: message,
    values: { reason: String(reason) },
    instance_id: first?.id ?? '',
  };
  return [
    { ...found, kind: 'BACKLOG_OLD', since },
    ...(workerReasons.includes(String(reason)) ? [{ ...found, kind: 'NO_WORKER' } as const] : []),
  ];
}

/** Finds the paused types for which jobs wait. */
function pausedTypes({ name, ready, types }: GroupQueue): Finding[] {
  if (types.limited.size === 0) return [];
  const demands = [...ready.demands, ...(ready.whole ? [] : ready.further.known)];
  return [...new Set(demands.map((demand) => readDemand(demand).type))]
    .filter((type) => types.isPaused(type))
    .map((type) => ({ kind: 'TYPE_PAUSED', node_group: name, subject: type }));
}

export function workerFindings(worker: Worker): Finding[] {
  const state = stateOf(worker);
  if (state !== 'NODE_STATE_LOST' && state !== 'NODE_STATE_BLOCKED') return [];
  const blockedMs = worker.session?.blockedMs;
  const cause =
    blockedMs === undefined
      ? 'its connection to the tracker is lost'
      : `the thread that runs its jobs has been blocked for ${roughDuration(blockedMs)}`;
  return [{ kind: 'NODE_SICK', node_group: worker.group, subject: worker.identity.nodeId, cause, values: { state } }];
}
