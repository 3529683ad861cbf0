import { RunParts } from '../../services/task-tracker/parts/run-parts.ts';
import type { TaskFacts } from '../../services/task-tracker/run/run.ts';
import { runWorkflow, type WorkflowContext } from '../../services/task-tracker/workflow/run-workflow.ts';
import type { Job__Output } from '../../shared/grpc/generated/lts/v1/Job.ts';
import type { Step } from '../../shared/grpc/generated/lts/v1/Step.ts';
import type { Workflow } from '../../shared/grpc/generated/lts/v1/Workflow.ts';
import { decodeJob } from '../../shared/grpc/codecs/job-codec.ts';
import { type BegunStep, planSteps } from '../../shared/workflow/plan-steps.ts';
import { proxiedStep } from '../../shared/workflow/step-elsewhere.ts';
import { withItemSteps } from '../../shared/workflow/step-items.ts';
import type { RunPlan } from './jobs.ts';
import { Random } from './random.ts';
import { ownerCalls, type Surroundings } from './sim-calls.ts';
import type { Tables } from './store/rows.ts';

const ends = ['EDGE_WHEN_UNSPECIFIED', 'EDGE_WHEN_SUCCESS', 'EDGE_WHEN_FAILURE', 'EDGE_WHEN_ALWAYS'] as const;

/** Returns the workflow of a job, or undefined for most jobs. It follows only from the id. */
export function makeWorkflow(id: string, nodeGroup: string, deep = true): Workflow | undefined {
  const random = new Random(Number.parseInt(id.slice(-8), 16) + 3);
  if (deep && !random.chance(0.05)) return undefined;
  const steps = Array.from({ length: random.int(1, 5) }, (_, i): Step => {
    const before = Array.from({ length: i }, (_each, at) => at).filter(() => random.chance(0.4));
    const hasItems = before.length === 1 && random.chance(0.5);
    return {
      name: `step-${i}`,
      job: jobOfStep(random, id, nodeGroup, deep),
      after: before.map((at) => ({ step: `step-${at}`, when: random.pick(ends) })),
      any: random.chance(0.2),
      optional: random.chance(0.2),
      disabled: random.chance(0.1),
      for_each: hasItems ? { step: `step-${before[0]}`, max_parallel: random.int(0, 2) } : null,
    };
  });
  if (random.chance(0.3))
    steps.push({ name: 'alarm', job: jobOfStep(random, id, nodeGroup, deep), on_any_failure: true });
  return { steps, max_parallel: random.pick([0, 0, 1, 2]) };
}

function jobOfStep(random: Random, id: string, nodeGroup: string, deep: boolean): NonNullable<Step['job']> {
  if (deep && random.chance(0.1)) return { type: 'lts.workflow', workflow: makeWorkflow(id, nodeGroup, false) ?? null };
  if (random.chance(0.1)) return { sharding: { count: 2 } };
  // Some worlds have no other group.
  const isElsewhere = random.chance(0.15) && nodeGroup !== 'group-1';
  return { type: random.pick(['', 'mail']), ...(isElsewhere ? { node_group: 'group-1' } : {}) };
}

/**
 * Returns the plan of a step's job. It is derived from the id, so that an attempt after a loss ends in the same way.
 */
export function planOfStep(id: string): RunPlan {
  const random = new Random(Number.parseInt(id.slice(-8), 16) + 4);
  const durationMs = random.between(0, 800);
  return { durationMs, outcome: random.chance(0.2) ? 'FAILED' : 'SUCCESS', retryInMs: 0, stubborn: false };
}

/** Runs a workflow with the code of the worker library. Resolves with whether it has succeeded. */
export async function runSimulated(
  around: Surroundings,
  { instanceId, fencingToken, attempt, scheduledTime }: TaskFacts,
  job: Job__Output,
  signal: AbortSignal,
  onWaiting: () => void,
): Promise<boolean> {
  const { node_group: nodeGroup, task_id: taskId, repeats } = job;
  const calls = ownerCalls(around);
  const root = job.root_run ?? { task_id: taskId, scheduled_time: scheduledTime };
  const warn = (): void => undefined;
  const owner = { instanceId, fencingToken, nodeGroup, taskId, isPart: false, repeats, root, signal, onWaiting, warn };
  const context = {
    ...{ parts: new RunParts(owner, calls), calls, signal, instanceId, attempt, idleWhen: () => undefined },
    ...{ root, dueAt: scheduledTime, log: { info: () => undefined }, progress: () => undefined },
  };
  const outcome = await runWorkflow(context as unknown as WorkflowContext, job);
  return (outcome as { outcome: string }).outcome === 'ATTEMPT_OUTCOME_SUCCESS';
}

/** Finds workflows whose steps did not run as the rule says for their results. */
export function* wrongWorkflows({ rows }: Tables): Generator<string> {
  for (const { id, type, state, job, message } of rows.values()) {
    if (message.startsWith('not started: its start_within')) continue;
    const { workflow: given, rerun } = type === 'lts.workflow' ? decodeJob(job) : {};
    if (!given || proxiedStep(decodeJob(job)) !== undefined) continue;
    const workflow = withItemSteps(given);
    const begun = new Map<string, BegunStep>();
    for (const row of rows.values())
      if (row.policy.parent === id)
        begun.set(decodeJob(row.job).task_id, {
          end: row.endedAt === 0 ? undefined : row.state === 'SUCCEEDED' ? 'SUCCEEDED' : 'FAILED',
          result: row.message,
        });
    for (const name of begun.keys()) {
      const others = new Map([...begun].filter(([other]) => other !== name));
      const before = planSteps(workflow, others, rerun).states.get(name);
      if (before !== 'READY') yield `step ${name} of ${id} began while it was ${before}`;
    }
    const { over, failures } = planSteps(workflow, begun, rerun);
    if ((state === 'SUCCEEDED' || state === 'FAILED') && !over) yield `workflow ${id} is ${state} before its last step`;
    if (state === (failures.length > 0 ? 'SUCCEEDED' : 'FAILED'))
      yield `workflow ${id} is ${state}, with ${failures.length} failures`;
  }
}
