import type { Job__Output } from '../../../../shared/grpc/generated/lts/v1/Job.js';
import { decodeJob } from '../../../../shared/grpc/codecs/job-codec.js';
import { builtInTypes } from '../../../../shared/job/built-in-jobs.js';
import { batchOf } from '../../../../shared/workflow/batches.js';
import { hasParts, partPages } from '../../queue/part-pages.js';
import type { RunState } from '../../store/run-state-store.js';
import type { InstanceRow, WithStatus } from '../../store/status-store.js';

type Repeating = Pick<Job__Output, 'repeats' | 'node_group' | 'rerun' | 'payload'> &
  Partial<Pick<Job__Output, 'root_run'>>;

/** Returns the state with which a job begins: that of the run in `repeats`. If steps begin anew, only its unseen signals. */
export async function repeatedState(
  store: WithStatus<'findInstance' | 'listByIds'>,
  { repeats: id, node_group: group, rerun, payload, root_run: root }: Repeating,
): Promise<RunState | undefined> {
  if (id === '') return undefined;
  const earlier = await store.status.findInstance({ id });
  if (earlier?.nodeGroup !== group) return undefined;
  const losesCheckpoint = async (): Promise<boolean> => {
    if (!decodeJob(earlier.job ?? Buffer.alloc(0)).payload.equals(payload))
      return Boolean(root) || hasParts(store, earlier);
    // A batch finds its earlier parts by itself.
    for await (const parts of partPages(store, earlier)) if (!parts.every(batchOf)) return true;
    return false;
  };
  const state = await stateLeftBy(earlier, losesCheckpoint);
  if (!rerun?.from_steps.length || earlier.type !== builtInTypes.workflow) return state;
  const unseen = Object.entries(state?.signals ?? {}).filter(([name]) => earlier.unseenSignals?.includes(name));
  return unseen.length > 0 ? { checkpoint: '', signals: Object.fromEntries(unseen) } : undefined;
}

/**
 * Returns the state that a run without success leaves to its repetition. A wait leaves none, so a decision serves once.
 * A runner that has added parts leaves no checkpoint: it would not add them again, and succeed without them. The
 * worker's `resume-earlier.ts` takes over both. A step with another payload begins anew, as one that has succeeded does.
 */
export async function stateLeftBy(
  { runState, state, endedAt, type }: InstanceRow,
  losesCheckpoint: () => Promise<boolean>,
): Promise<RunState | undefined> {
  if (runState === undefined || endedAt === 0 || state === 'SUCCEEDED' || type === builtInTypes.wait) return undefined;
  if (runState.checkpoint !== '' && type !== builtInTypes.workflow && !(await losesCheckpoint())) return runState;
  return Object.keys(runState.signals).length > 0 ? { ...runState, checkpoint: '' } : undefined;
}
