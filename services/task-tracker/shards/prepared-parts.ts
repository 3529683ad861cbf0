import type { Instance__Output } from '../../../shared/grpc/generated/lts/v1/Instance.js';
import { secretsOf } from '../../../shared/job/built-in-jobs.js';
import { type CopyContext, copyParts, readWhole } from '../parts/copy-parts.js';
import { DoNotRetry } from '../run/outcome.js';

/**
 * Adds the parts that the hook `before` has added in an earlier run, since a retry that keeps shards does not call it.
 * Resolves when they have ended, because the hook may have waited for them.
 */
export async function takeOverPrepared(context: CopyContext, earlierId: string): Promise<void> {
  const ids: string[] = [];
  // The list begins with the newest parts, which are those of `after`.
  let isPrepared = false;
  for await (const part of context.parts.list([], { instanceId: earlierId, withJobs: true, byArrival: true })) {
    const { job } = part;
    isPrepared ||= Boolean(job?.shard);
    if (!job || !isPrepared || job.shard || job.parent?.added_by) continue;
    if (secretsOf(job).size === 0) ids.push(part.instance_id);
    else await requireSucceeded(context, part);
  }
  if (ids.length === 0) return;
  await copyParts(context, earlierId, ids.toReversed());
  await context.parts.wait({});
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
