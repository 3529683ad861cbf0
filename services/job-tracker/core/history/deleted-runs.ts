/* Decides whether a rerun still needs a run of its chain that the retention has deleted. */
import { decodeJob } from '../../../../shared/grpc/codecs/job-codec.ts';
import { earlierRunGone, maxRepeats } from '../../../../shared/job/repeats.ts';
import { isForDeletedRun } from '../../../../shared/job/ends/end-cause.ts';
import { withRepeated } from '../../store/find-runs.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';
import { RefusedWork } from './refused-work.ts';

type Store = WithStatus<'findInstance' | 'listAttempts'>;

/** Whether one of these runs, newest first, has slept, or has failed for the deleted run and was rerun by force. */
export async function isBeyondDeleted(store: Store, runs: readonly InstanceRow[]): Promise<boolean> {
  for (const run of runs) {
    if (run !== runs[0] && isForDeletedRun(run.endCause)) return true;
    if ((await store.status.listAttempts(run.id)).some(({ outcome }) => outcome === 'SLEEPS')) return true;
  }
  return false;
}

/** Throws RefusedWork if a deleted run may have had parts that this one lacks. */
export async function requireKeptChain(store: Store, own: InstanceRow): Promise<void> {
  const runs = await withRepeated(store, own);
  const hasGap = runs.length < maxRepeats && decodeJob(runs.at(-1)?.job ?? Buffer.alloc(0)).repeats !== '';
  if (hasGap && !(await isBeyondDeleted(store, runs)))
    throw new RefusedWork('END_CAUSE_EARLIER_RUN_DELETED', earlierRunGone);
}
