import type { Job__Output } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import { chunkBytesOf } from '../queue/stored-journal.ts';
import { decodeJob } from '../../../../shared/grpc/codecs/job-codec.ts';
import { builtInTypes } from '../../../../shared/job/built-in-jobs.ts';
import { batchOf } from '../../../../shared/workflow/batches.ts';
import { hasParts, partPages } from '../queue/part-pages.ts';
import type { Inherited, RunPolicy } from '../../store/queue-rows.ts';
import type { RunState } from '../../store/run-state-store.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';
import { withMarks } from '../../store/run-marks.ts';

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
 * Chunks and messages are copied in any case.
 */
export async function stateLeftBy(
  { id, runState, state, endedAt, type, marks }: InstanceRow,
  losesCheckpoint: () => Promise<boolean>,
): Promise<RunState | undefined> {
  if (runState === undefined || endedAt === 0 || state === 'SUCCEEDED' || type === builtInTypes.wait) return undefined;
  if (type === builtInTypes.workflow)
    return Object.keys(runState.signals).length > 0 ? { ...runState, checkpoint: '' } : undefined;
  const checkpoint = runState.checkpoint === '' || (await losesCheckpoint()) ? '' : runState.checkpoint;
  return { ...runState, checkpoint, earlier: { id, bytes: marks?.hasChunks && chunkBytesOf({ id, runState }) } };
}

/** Returns the policy of a rerun: with what it inherits, and with the mark of a journal that has chunks. */
export function policyOfRerun(
  policy: RunPolicy,
  state: RunState | undefined,
  inherited: Inherited | undefined,
): RunPolicy {
  const marked = state?.earlier?.bytes === undefined ? policy : withMarks(policy, { hasChunks: true });
  return inherited ? { ...marked, inherited } : marked;
}
