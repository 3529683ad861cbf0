import type { Job__Output } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import { RefusedWork } from './refused-work.ts';
import { isId, timeOfId } from '../../../../shared/ids.ts';
import { runNamedIn } from '../../../../shared/workflow/step-elsewhere.ts';
import { areRerunAlone, type ObstacleStore } from './done-work.ts';
import { runsAround } from '../queue/runs-around.ts';
import { withReruns } from '../../store/find-runs.ts';

/** Time within which two trackers may accept reruns without seeing each other's. A later one was forced. */
const concurrentMs = 10_000;

/**
 * Refuses a step from another group, or one inside it, if it was rerun here by its own id at the same moment as its
 * workflow. The owners of two groups share no repair locks, so both reruns may have been accepted.
 */
export async function refuseRacingStep(store: ObstacleStore, job: Job__Output): Promise<void> {
  const workflowId = job.parent?.instance_id ?? ((job.root_run && runNamedIn(job.task_id)) || '');
  const earlier = isId(workflowId) ? await store.status.findInstance({ id: job.repeats }) : undefined;
  if (earlier?.nodeGroup !== job.node_group || !(await areRerunAlone(store, [earlier]))) return;
  const reruns = await withReruns(store, [earlier]);
  if (reruns.some(({ id }) => id === job.instance_id)) return;
  const alone = reruns.at(-1) ?? earlier;
  const around = await runsAround(store, workflowId);
  if (around.every(({ nodeGroup }) => nodeGroup === job.node_group)) return;
  const starts = [timeOfId(job.instance_id), ...around.map(({ createdAt }) => createdAt)];
  if (starts.some((at) => Math.abs(alone.createdAt - at) < concurrentMs))
    throw new RefusedWork(
      'END_CAUSE_STEP_RETRIED_ALONE',
      `this step was retried separately: its work runs or has run by itself, as ${alone.id}`,
    );
}
