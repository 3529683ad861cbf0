import { RunParts } from '../../services/task-tracker/parts/run-parts.ts';
import type { TaskFacts } from '../../services/task-tracker/run/run.ts';
import type { Job__Output } from '../../shared/grpc/generated/lts/v1/Job.ts';
import { Random } from './random.ts';
import { ownerCalls, type Surroundings } from './sim-calls.ts';

/** How many parts the run of a job adds. Follows from its id, so that each attempt adds the same ones. */
export function partCount(id: string): number {
  // Ids of jobs have a count in this place, those of parts a hash.
  if (id.slice(15, 17) !== '00') return 0;
  const random = new Random(Number.parseInt(id.slice(-8), 16) + 1);
  return random.chance(0.12) ? random.int(1, 4) : 0;
}

/** Runs the parts of a job with `runParts` of the worker library. Resolves when the tracker reports that all have ended. */
export async function runParts(
  around: Surroundings,
  { instanceId, fencingToken, attempt, scheduledTime }: TaskFacts,
  { node_group: nodeGroup, task_id: taskId }: Job__Output,
  signal: AbortSignal,
  onWaiting: () => void,
): Promise<void> {
  const root = { task_id: taskId, scheduled_time: scheduledTime };
  const owner = { instanceId, fencingToken, attempt, nodeGroup, isPart: false, repeats: '', root, signal };
  const { batches } = new RunParts({ ...owner, onWaiting, warn: () => undefined }, ownerCalls(around));
  const parts = Array.from({ length: partCount(instanceId) }, (_, i) => ({
    name: `part-${i}`,
    type: ['', 'mail'][i % 2] ?? '',
  }));
  await batches.run('parts', parts);
}
