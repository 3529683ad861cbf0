import type { AttemptOutcome } from '../../services/job-tracker/store/instance-state.ts';
import type { Job } from '../../shared/grpc/generated/lts/v1/Job.ts';
import type { Workflow } from '../../shared/grpc/generated/lts/v1/Workflow.ts';
import { encodeJob } from '../../shared/grpc/codecs/job-codec.ts';
import { makeSharding } from './sim-shards.ts';
import { makeWorkflow } from './sim-workflows.ts';
import { makeKeyFields } from './key-checks.ts';
import { makePlacement } from './placements.ts';
import type { Random } from './random.ts';

/** The behaviour of one attempt of a job. */
export interface RunPlan {
  durationMs: number;
  outcome: Exclude<AttemptOutcome, 'LOST' | 'CANCELLED' | 'INTERRUPTED'>;
  retryInMs: number;
  /** Default: the outcome. */
  message?: string;
  /** Whether it continues when it is asked to stop. */
  stubborn: boolean;
  /** Set if it kills its worker instead of ending. */
  kills?: true;
}

/** A job of the load, with everything that its client knows. */
export interface SimJob {
  id: string;
  taskId: string;
  nodeGroup: string;
  bytes: Buffer;
  atMostOnce: boolean;
  needFeedback: boolean;
  /** Plans of the attempts. Later attempts succeed at once. */
  plans: readonly RunPlan[];
  /** Set if it adds no parts, whatever its id. */
  hasNoParts?: true;
  /** A signal without which each attempt goes to sleep. */
  awaits?: string;
}

/** Fields of a job whose work is in its steps. */
function ofWorkflow(workflow: Workflow): Job {
  return { max_retry_times: 0, retry_policy: null, execution_timeout: 0, type: 'lts.workflow', workflow };
}

/** Makes a job with a random mixture of all options. */
export function makeJob(
  random: Random,
  id: string,
  nodeGroup: string,
  submitNodeGroup: string,
  now: number,
  tasks: number,
): SimJob {
  const placement = makePlacement(id, nodeGroup);
  const sharding = makeSharding(id, (placement?.nodes ?? []).length > 0);
  const workflow = sharding === undefined && placement === undefined ? makeWorkflow(id, nodeGroup) : undefined;
  // The run of a job with shards or steps always goes on elsewhere.
  const atMostOnce = random.chance(0.15) && sharding === undefined && workflow === undefined;
  const taskId = random.chance(0.4)
    ? `shared-${random.int(1, tasks)}`
    : random.chance(0.03)
      ? `cycle-${random.int(1, 4)}`
      : `own-${id}`;
  const needFeedback = random.chance(0.7);
  const bytes = encodeJob({
    instance_id: id,
    task_id: taskId,
    node_group: nodeGroup,
    type: random.pick(['', 'mail', 'report']),
    payload: random.chance(0.03) ? Buffer.alloc(5_000) : Buffer.from(id),
    priority: random.pick([1, 100, 100, 100]),
    trigger_time: random.chance(0.25) ? now + random.int(1, 15_000) : 0,
    max_retry_times: atMostOnce ? 0 : random.int(0, 3),
    retry_policy: {
      ...random.pick([{ law: 'RETRY_LAW_FIXED' }, { law: 'RETRY_LAW_EXPONENTIAL', max_delay: 8_000 }] as const),
      delay: random.int(1, 4_000),
      jitter: needFeedback ? 0.5 : 0,
    },
    need_feedback: needFeedback,
    submit_node_group: needFeedback ? submitNodeGroup : '',
    replace_on_exist: random.chance(0.3),
    execution_timeout: random.chance(0.15) ? random.int(1_000, 10_000) : 0,
    on_worker_loss: atMostOnce ? 'ON_WORKER_LOSS_FAIL' : 'ON_WORKER_LOSS_REQUEUE',
    ...makeKeyFields(id),
    placement: placement ?? null,
    sharding: sharding ?? null,
    ...(random.chance(0.2) && workflow === undefined ? { max_lost: random.int(1, 2) } : {}),
    ...(workflow === undefined ? {} : ofWorkflow(workflow)),
  });
  const plans = Array.from({ length: random.int(0, 4) }, () => ({
    durationMs: random.chance(0.12) ? random.between(2_000, 20_000) : random.between(0, 800),
    outcome: random.pick(['SUCCESS', 'SUCCESS', 'SUCCESS', 'FAILED', 'LATER', 'EXCEPTION'] as const),
    retryInMs: random.int(0, 3_000),
    stubborn: random.chance(0.35),
  }));
  return { id, taskId, nodeGroup, bytes, atMostOnce, needFeedback, plans: atMostOnce ? plans : plans.map(withSleeps) };
}

/** Turns half of the requested retries into sleeps. */
export function withSleeps(plan: RunPlan): RunPlan {
  return plan.outcome === 'LATER' && plan.retryInMs % 2 === 0 ? { ...plan, outcome: 'SLEEPS' } : plan;
}

/** Returns the message of an attempt. That of a success names the attempt, so that no other run can have produced it. */
export function messageOf(id: string, attempt: number, outcome: string, stepType: string | undefined): string {
  if (outcome !== 'SUCCESS') return outcome;
  // Steps with `for_each` need a list.
  return stepType === 'mail' ? '[0,1,2]' : `SUCCESS of ${id}/${attempt}`;
}
