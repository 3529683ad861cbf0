/* Explains why the ready runs of a group do not start, for its queue and for its problems. */
import type { WaitCause } from '../../../../../shared/grpc/generated/lts/v1/WaitCause.ts';
import { stuckMs } from '../../../../../shared/job/limit-fields.ts';
import type { Clock } from '../../../../../shared/time/clock.ts';
import type { GroupWorkers } from '../../../core/dispatch/group-workers.ts';
import { oldestReadyAt } from '../../../core/queue/oldest-ready.ts';
import type { GroupQueue } from '../../../core/queue/owned-groups.ts';
import { splitPause } from '../../../store/group-limits.ts';
import type { ReadyRow } from '../../../store/queue-rows.ts';
import { ruleFor } from '../../../store/run-marks.ts';
import { explainTypeLimit } from './explain-own-limits.ts';
import { explainSeparation } from './explain-separation.ts';
import { explainReady, holdingLimit } from './explain.ts';

/** Returns the cause for a group that is paused, or whose oldest ready run has waited for long. */
export function explainGroup(group: GroupQueue, workers: GroupWorkers, clock: Clock): WaitCause | undefined {
  const { isPaused, maxRunning } = splitPause(group.gate.limits);
  if (isPaused || maxRunning === 0) return holdingLimit(group, clock);
  if (clock.now() - (oldestReadyAt(group) ?? Infinity) <= stuckMs) return undefined;
  const stuck = stuckRun(group, workers, clock, false);
  if (stuck !== undefined) return stuck.cause;
  const firstRows = [...group.ready.firstRows(), ...group.ready.further.rows];
  return firstRows
    .values()
    .map(({ type }) => explainTypeLimit(group, type, workers, clock))
    .find(Boolean);
}

/**
 * Finds a ready run that has waited for long, and not for a limit of its type.
 *
 * @param hasStalled whether all running attempts of the group have
 */
export function stuckRun(
  group: GroupQueue,
  workers: GroupWorkers,
  clock: Clock,
  hasStalled: boolean,
): { since: number; first: ReadyRow | undefined; cause: WaitCause | undefined } | undefined {
  const [aside] = group.ready.aside.firstRows();
  const { since, first } =
    group.types.limited.size === 0
      ? { since: oldestReadyAt(group), first: group.ready.first() ?? aside }
      : oldestWithoutLimit(group, workers, clock, hasStalled);
  if (since === undefined || clock.now() - since <= stuckMs) return undefined;
  const causes = first && explainReady({ ...first, nodeGroup: group.name }, ruleFor(first.policy), workers);
  return { since, first, cause: causes?.[0] ?? holdingLimit(group, clock) ?? explainSeparation(aside, workers) };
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
