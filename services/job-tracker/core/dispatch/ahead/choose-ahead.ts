/*
 * Which runs are sent to a busy worker ahead of a free slot, so that the slot does not stay empty from a result until the
 * next commit. Such an attempt is stored like any other. If it finds no slot in time, its worker returns it, and it is undone.
 *
 * Nothing is sent ahead past a run that could start on the next free slot. So a run that needs a slot waits only until the
 * workers have got through what they hold.
 */
import { riskOf } from '../../queue/loss-risk.ts';
import type { GroupQueue } from '../../queue/owned-groups.ts';
import { withTypeRules } from '../../../store/common/open-rules.ts';
import type { ReadyRow } from '../../../store/queue-rows.ts';
import { ruleFor } from '../../../store/run-marks.ts';
import type { GroupWorkers } from '../group-workers.ts';
import type { StartingRun } from '../reservation.ts';
import type { Worker } from '../worker.ts';

/** Whether a limit or a pause applies to the type. A task that waits on a worker would escape it. */
export function isLimited({ gate, types }: GroupQueue, type: string): boolean {
  return gate.isLimited || types.limited.has(type);
}

/** Returns the first ready row that only waits for a slot. Undefined also if no worker has room for a task ahead. */
export function nextForSlot({ ready }: GroupQueue, workers: GroupWorkers): ReadyRow | undefined {
  if (ready.size === 0 || workers.findAhead(() => true) === undefined) return undefined;
  const first = ready.first() as ReadyRow;
  if (ruleFor(first.policy) === undefined && !workers.isHeld?.(first.type) && workers.canRun(first.type)) return first;
  for (const row of ready.firstRows()) if (workers.candidates(row).length > 0) return row;
  return undefined;
}

/** Returns the worker that gets the run ahead, if any. Call it only if no free slot can take the run. */
export function workerAhead(group: GroupQueue, workers: GroupWorkers, run: StartingRun): Worker | undefined {
  const { type, policy, attempts = 0, retryTimes = 0 } = run;
  const mayGoAhead =
    workers.runTimes.isShort(type) &&
    // After a loss, only an attempt with a slot of its own shows whether this run is the cause.
    attempts === retryTimes &&
    (policy.limitKey ?? policy.maxParallel ?? policy.startWithinMs ?? ruleFor(policy)) === undefined &&
    !isLimited(group, type) &&
    group.ready.aside.size + group.ready.parked.size === 0;
  return mayGoAhead ? workers.findAhead((worker) => worker.runs(type) && survivesLoss(run, worker)) : undefined;
}

/** Whether the run could lose an attempt, under the rules that it would get from this worker. */
function survivesLoss({ type, policy, attempts }: StartingRun, worker: Worker): boolean {
  const filled = attempts ? policy : withTypeRules(policy, worker.declared.get(type)?.rules);
  return riskOf({ type, policy: filled }) === undefined;
}

/** Counts the tasks that wait on these workers for a slot. Views show them as ready. */
export function heldBy(workers: Iterable<Worker>): number {
  let held = 0;
  for (const { executions, info } of workers) {
    if (executions.ahead === 0) continue;
    let busy = 0;
    for (const { waitsForParts } of executions) if (!waitsForParts) busy++;
    held += Math.min(executions.ahead, Math.max(0, busy - info.workThreads));
  }
  return held;
}
