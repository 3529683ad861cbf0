import type { DecodedJob } from '../run/decoded-job.ts';
import type { JobContext } from '../run/job-context.ts';
import { earlierRuns } from './find-instance.ts';

/**
 * Returns a text that a run shares with the runs that it repeats, as far as these are kept.
 *
 * @param otherId another run of the group, in place of that of the context
 */
export async function firstRunOf(context: JobContext, otherId?: string): Promise<string> {
  const { fields, isPart, repeats, taskId } = context.job as DecodedJob;
  const earlierId = otherId ?? repeats;
  let id = earlierId || (isPart && fields.parent?.instance_id) || context.instanceId;
  if (context.hasCalls)
    for await (const { job } of earlierRuns(context, { node_group: fields.node_group, repeats: earlierId }))
      id = job?.repeats || id;
  return isPart && otherId === undefined ? `${id}/${taskId}` : id;
}
