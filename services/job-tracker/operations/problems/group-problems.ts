/** Problems of a group that its owner sees in memory. */
import type { Clock } from '../../../../shared/time/clock.ts';
import { formatInstant } from '../../../../shared/problems/problem-texts.ts';
import { roughDuration } from '../../../../shared/time/duration.ts';
import type { GroupWorkers } from '../../core/dispatch/group-workers.ts';
import type { Worker } from '../../core/dispatch/worker.ts';
import { oldestReadyAt } from '../../core/queue/oldest-ready.ts';
import type { GroupQueue } from '../../core/queue/owned-groups.ts';
import { explainSeparation } from '../status/explain/explain-separation.ts';
import { explainReady, holdingLimit } from '../status/explain/explain.ts';
import { stateOf } from '../status/nodes/node-list.ts';
import { splitPause, timedPauseEnd } from '../../store/group-limits.ts';
import { readDemand } from '../../store/demand.ts';
import type { ReadyRow } from '../../store/queue-rows.ts';
import type { Finding, Problem } from './problem.ts';
import { ruleFor } from '../../store/run-marks.ts';

/** Wait of the oldest ready run from which a group has a problem. */
const stuckMs = 10_000;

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
  const [aside] = group.ready.aside.firstRows();
  const { since, first } =
    group.types.limited.size === 0
      ? { since: oldestReadyAt(group), first: group.ready.first() ?? aside }
      : oldestWithoutLimit(group, workers, clock, hasStalled);
  if (since === undefined || clock.now() - since <= stuckMs) return [];
  const causes = first && explainReady({ ...first, nodeGroup: name }, ruleFor(first.policy), workers);
  const { reason = '', message = '' } =
    causes?.[0] ?? holdingLimit(group, clock) ?? explainSeparation(aside, workers) ?? {};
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

/** Returns the oldest ready row in memory whose wait no limit of its type explains. */
function oldestWithoutLimit(
  { ready, types }: GroupQueue,
  workers: GroupWorkers,
  clock: Clock,
  hasStalled: boolean,
): { since: number | undefined; first: ReadyRow | undefined } {
  const waitsForLimit = (type: string): boolean => {
    if (types.isPaused(type)) return true;
    const limit = types.reachedLimit(type, clock);
    if (limit !== undefined) return workers.canRun(type) && !(limit === 'maxRunning' && hasStalled);
    // The rate may have a start left at this moment.
    return types.limited.get(type)?.limits.startsPerSecond !== undefined && workers.peek(type) !== undefined;
  };
  const [first] = [...ready.aside.firstRows(), ...ready.firstRows(), ...ready.further.rows]
    .filter(({ type }) => !waitsForLimit(type))
    .toSorted((a, b) => a.dueAt - b.dueAt);
  return { since: first?.dueAt, first };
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
