/** Counts the failed steps of workflows that have succeeded all the same, which their state and result do not show. */
import { LRUCache } from 'lru-cache';
import { readGivenFields } from '../../../shared/grpc/codecs/job-codec.js';
import type { Instance } from '../../../shared/grpc/generated/lts/v1/Instance.js';
import type { Workflow } from '../../../shared/grpc/generated/lts/v1/Workflow.js';
import { builtInTypes } from '../../../shared/job/built-in-jobs.js';
import { planSteps, type StepState } from '../../../shared/workflow/plan-steps.js';
import { withItemSteps } from '../../../shared/workflow/step-items.js';
import type { InstanceRow, WithStatus } from '../store/status-store.js';
import { storedSteps } from './stored-steps.js';

type StepCounts = Pick<Instance, 'failed_steps' | 'skipped_steps'>;
type Store = WithStatus<'findJobs' | 'listByIds'>;

/** Counts by the id of a run. They never change after its end. */
const cache = new LRUCache<string, StepCounts>({ max: 20_000 });

/** Returns the counts of a run. Empty unless it is a workflow that has succeeded with a failed step. */
export async function stepCountsOf(store: Store, run: InstanceRow): Promise<StepCounts> {
  if (run.type !== builtInTypes.workflow || run.state !== 'SUCCEEDED') return {};
  const counts = cache.get(run.id) ?? (await readCounts(store, run));
  cache.set(run.id, counts);
  return counts;
}

async function readCounts(store: Store, run: InstanceRow): Promise<StepCounts> {
  const [bytes] = await store.status.findJobs([run.id]);
  if (!bytes?.length) return {};
  const job = readGivenFields(bytes);
  const { begun, rerun } = await storedSteps(store, run, job.rerun);
  const states = [...planSteps(withItemSteps<Workflow>(job.workflow ?? {}), begun, rerun).states.values()];
  const count = (state: StepState): number => states.filter((each) => each === state).length;
  return count('FAILED') === 0 ? {} : { failed_steps: count('FAILED'), skipped_steps: count('SKIPPED') };
}
