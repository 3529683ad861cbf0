import { maxRepeats } from '../../../shared/job/repeats.ts';
import { failForDeletedRun } from '../run/noted-cause.ts';
import { PartSurvey } from '../../../shared/workflow/part-survey.ts';
import { journalPrefix, readJournal } from '../../../shared/workflow/journal.ts';
import { wholeJournal } from '../../../shared/workflow/journal-chunks.ts';
import { batchOf } from '../../../shared/workflow/batches.ts';
import { DoNotRetry } from '../run/outcome.ts';
import type { RunnerContext } from '../run/runner.ts';
import { copiedPartOf, type CopyContext, PartCopies, readWhole } from './copy-parts.ts';
import { refuseStoredWaits } from './refused-runs.ts';

type Context = CopyContext & Pick<RunnerContext, 'log' | 'save'>;

/**
 * Lets a retry go on from the checkpoint of a run that has added parts. The tracker withholds such a checkpoint, because
 * the runner would not add the parts again. So they are copied first, and the checkpoint is saved when all are stored.
 *
 * @param isWithheld whether the tracker has seen such a checkpoint, so that the runner must not begin without its run
 */
export async function resumeEarlier(
  context: Context,
  earlierId: string,
  isWithheld: boolean,
  depth = 1,
): Promise<void> {
  const earlier = await readWhole(context, earlierId);
  if (!earlier && isWithheld) failForDeletedRun(context.signal);
  const checkpoint = earlier?.run_state?.checkpoint;
  if (earlier?.job?.node_group !== context.job.nodeGroup || earlier.state === 'INSTANCE_STATE_SUCCEEDED') return;
  // That run may be a retry too, which has ended before it had the checkpoint.
  const { repeats } = earlier.job;
  if (!checkpoint)
    return repeats && depth < maxRepeats ? resumeEarlier(context, repeats, isWithheld, depth + 1) : undefined;
  // A durable run names its parts, and must never begin without its steps.
  const isDurable = checkpoint.startsWith(journalPrefix);
  // Another payload may need other parts.
  if (!isDurable && !context.job.payload.equals(earlier.job.payload)) return;
  const [copies, survey] = [new PartCopies(), new PartSurvey()];
  for await (const part of context.parts.list([], { instanceId: earlierId, withJobs: true, byArrival: true })) {
    if (batchOf(part.job?.parent)) continue;
    copies.take(copiedPartOf(part));
    if (part.job && !part.job.parent?.added_by) survey.add(part.job);
  }
  const obstacle = survey.obstacle(checkpoint);
  if (obstacle && isDurable)
    throw new DoNotRetry(`the earlier run cannot be resumed: ${obstacle}; finish its work by hand`);
  if (obstacle) return context.log.warn(`the runner begins without its checkpoint, because ${obstacle}`);
  if (survey.count > 0) await checkJournal(context, earlierId, checkpoint);
  await copies.add(context, earlierId);
  await context.save(JSON.parse(checkpoint));
}

/** Checks the journal of the earlier run, if it has one, before its failed parts run again. */
async function checkJournal({ calls, signal }: Context, earlierId: string, checkpoint: string): Promise<void> {
  const stored = readJournal(checkpoint);
  if (stored === undefined) return;
  const journal = await wholeJournal(stored, async (first, last) => {
    const { chunks } = await calls.call(signal, 'JobService/ReadJournal', { instance_id: earlierId, first, last });
    return chunks;
  });
  if (journal) refuseStoredWaits(journal);
}
