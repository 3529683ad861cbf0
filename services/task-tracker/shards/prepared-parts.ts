/* The parts that the hook `before` adds. Once a shard exists, no attempt and no retry calls that hook again. */
import { secretsOf } from '../../../shared/job/built-in-jobs.ts';
import { type CopiedPart, copiedPartOf, type CopyContext, PartCopies, readWhole } from '../parts/copy-parts.ts';
import { DoNotRetry } from '../run/outcome.ts';

/** The facts of a listed part. */
interface Listed extends CopiedPart {
  name: string;
  hasHidden: boolean;
  /** Whether the run itself has added it before its last shard. Later ones are those of `after`. */
  isPrepared: boolean;
}

/**
 * Adds those of an earlier run. In place of a succeeded part that has added parts, it adds these, so that the part is not
 * called again. Resolves when they have ended, because the hook may have waited for them.
 */
export async function takeOverPrepared(context: CopyContext, earlierId: string): Promise<void> {
  const parts = await listParts(context, earlierId);
  const adders = new Set(parts.map(({ addedBy }) => addedBy));
  const [skipped, copied] = [new Set<string>(), [] as Listed[]];
  for (const part of parts.toReversed()) {
    if (!part.isPrepared && !skipped.has(part.addedBy)) continue;
    if (part.hasSucceeded && adders.has(part.id)) skipped.add(part.id);
    else if (part.hasHidden) await requireSucceeded(context, part);
    else copied.push(part);
  }
  if (copied.length === 0) return;
  const copies = new PartCopies();
  for (const part of copied.toReversed()) copies.take({ ...part, addedBy: '' });
  await copies.add(context, earlierId);
  await context.parts.wait();
}

/** Lists all parts of a run, newest first. */
async function listParts({ parts }: CopyContext, instanceId: string): Promise<Listed[]> {
  const listed: Listed[] = [];
  let hasShard = false;
  for await (const part of parts.list([], { instanceId, withJobs: true, byArrival: true })) {
    const [facts, { job }] = [copiedPartOf(part), part];
    listed.push({
      ...facts,
      name: job?.task_id ?? '',
      hasHidden: secretsOf(job ?? {}).size > 0,
      isPrepared: hasShard && !job?.shard && facts.addedBy === '',
    });
    hasShard ||= Boolean(job?.shard);
  }
  return listed;
}

/** A worker cannot read the hidden values of a part, so only a retry by its own id can repeat it. */
async function requireSucceeded(context: CopyContext, { id, name }: Listed): Promise<void> {
  let last = await readWhole(context, id);
  while (last?.retried_as && last.state !== 'INSTANCE_STATE_SUCCEEDED')
    last = await readWhole(context, last.retried_as);
  if (last?.state !== 'INSTANCE_STATE_SUCCEEDED')
    throw new DoNotRetry(
      `part ${name} of the hook before has hidden values; finish it with "lts job retry ${last?.instance_id ?? id}", then retry this run`,
    );
}
