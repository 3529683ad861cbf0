/* The parts that the hook `before` adds. Once a shard exists, no attempt and no retry calls that hook again. */
import type { Instance__Output } from '../../../shared/grpc/generated/lts/v1/Instance.js';
import { secretsOf } from '../../../shared/job/built-in-jobs.js';
import { type CopyContext, PartCopies, readWhole } from '../parts/copy-parts.js';
import { DoNotRetry } from '../run/outcome.js';

/** Adds those of an earlier run. Resolves when they have ended, because the hook may have waited for them. */
export async function takeOverPrepared(context: CopyContext, earlierId: string): Promise<void> {
  const copies = new PartCopies();
  for await (const part of preparedParts(context, earlierId))
    if (part.job?.parent?.added_by || secretsOf(part.job ?? {}).size === 0) copies.take(part);
    else await requireSucceeded(context, part);
  if (copies.isEmpty) return;
  await copies.add(context, earlierId);
  await context.parts.wait({});
}

export async function countPrepared(context: CopyContext, runId: string): Promise<number> {
  let count = 0;
  for await (const { job } of preparedParts(context, runId)) if (!job?.parent?.added_by) count++;
  return count;
}

/** Lists the parts from before the last shard, newest first. The later ones are those of `after`. */
async function* preparedParts({ parts }: CopyContext, instanceId: string): AsyncIterable<Instance__Output> {
  let hasShard = false;
  for await (const part of parts.list([], { instanceId, withJobs: true, byArrival: true }))
    if (part.job?.shard) hasShard = true;
    else if (hasShard) yield part;
}

/** A worker cannot read the hidden values of a part, so only a retry by its own id can repeat it. */
async function requireSucceeded(context: CopyContext, part: Instance__Output): Promise<void> {
  let last = part;
  for (let id = part.instance_id; id !== '' && last.state !== 'INSTANCE_STATE_SUCCEEDED'; id = last.retried_as)
    last = (await readWhole(context, id)) ?? { ...last, retried_as: '' };
  if (last.state !== 'INSTANCE_STATE_SUCCEEDED')
    throw new DoNotRetry(
      `part ${part.job?.task_id} of the hook before has hidden values; finish it with "lts job retry ${last.instance_id}", then retry this run`,
    );
}
