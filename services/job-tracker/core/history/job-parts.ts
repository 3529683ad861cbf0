/* What a part that is a job of its own takes over in a rerun. Its name identifies it, and it goes on as a step does. */
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import { readGivenFields } from '../../../../shared/grpc/codecs/job-codec.ts';
import type { Job__Output } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import { batchOf } from '../../../../shared/workflow/batches.ts';
import { requireSameBatch } from '../queue/find-part.ts';
import { withReruns } from '../../store/find-runs.ts';
import type { InstanceRow } from '../../store/status-store.ts';
import { mayHaveDoneWork, type ObstacleStore, runElsewhere } from './done-work.ts';
import { inheritedBy } from './inherited.ts';
import type { Findings } from './known-result.ts';
import { repeatedState } from './repeated-state.ts';

/**
 * Returns the result of the earlier part, or else the link by which the new one keeps its steps and its own parts. Throws
 * INVALID_ARGUMENT if a rerun of that part by its own id is live or half done.
 */
export async function takeOverJobPart(store: ObstacleStore, job: Job__Output, earlier: InstanceRow): Promise<Findings> {
  requireSameBatch(earlier, batchOf(job.parent) ?? '');
  const found = { warnings: [], earlierWait: earlier.waitNumber ?? 0 };
  const result = await resultOf(store, earlier);
  if (result !== undefined) return { ...found, known: { kind: 'result', result } };
  const repeating = { ...found, repeats: earlier.id };
  const { node_group, payload, root_run } = job;
  const state = await repeatedState(store, { repeats: earlier.id, node_group, payload, root_run, rerun: null });
  const inherited = await inheritedBy(store, { repeats: earlier.id, node_group }, state);
  return { ...repeating, known: state ? { kind: 'state', state } : { kind: 'nothing' }, inherited };
}

async function resultOf(store: ObstacleStore, part: InstanceRow): Promise<string | undefined> {
  if (part.state === 'SUCCEEDED') return part.message;
  // It may have been cancelled before it had reported the result that it had taken over.
  const { known_result: known } = readGivenFields(part.job ?? Buffer.alloc(0));
  if (known !== undefined) return known;
  const there = await runElsewhere(store, part);
  if (there?.state === 'SUCCEEDED') return there.message;
  if (there?.endedAt === 0) throw stillRuns(there.id);
  const own = there ? [part, there] : [part];
  const reruns = (await withReruns(store, own)).filter((run) => !own.includes(run));
  const succeeded = reruns.find(({ state }) => state === 'SUCCEEDED');
  if (succeeded) return succeeded.message;
  for (const { id, endedAt } of reruns.toReversed()) {
    if (endedAt === 0) throw stillRuns(id);
    if (await mayHaveDoneWork(store, id))
      throw new LtsError(
        'INVALID_ARGUMENT',
        `a separate retry of this part has done some of its work; finish that retry first with "lts job retry ${reruns.at(-1)?.id}"`,
      );
  }
  return undefined;
}

function stillRuns(id: string): LtsError {
  return new LtsError(
    'INVALID_ARGUMENT',
    `this part is already being retried as run ${id}; retry the parent when that run ends`,
  );
}
