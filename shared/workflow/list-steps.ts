import type { Edge__Output } from '../grpc/generated/lts/v1/Edge.ts';
import type { Instance__Output } from '../grpc/generated/lts/v1/Instance.ts';
import type { ListInstancesRequest } from '../grpc/generated/lts/v1/ListInstancesRequest.ts';
import type { ListInstancesResponse__Output } from '../grpc/generated/lts/v1/ListInstancesResponse.ts';
import type { Step__Output } from '../grpc/generated/lts/v1/Step.ts';
import { readSteps } from './changed-steps.ts';
import { planSteps, type StepState } from './plan-steps.ts';
import { proxiedStep } from './step-elsewhere.ts';
import { withItemSteps } from './step-items.ts';

const pageSize = 1_000;

/** A step of a workflow run. */
export interface ListedStep {
  name: string;
  /**
   * State of the step's run, such as EXECUTING or FAILED. Without a run: WAITING, READY, SKIPPED, DISABLED, MARKED
   * SUCCEEDED, or FAILED if it cannot get its input.
   */
  state: string;
  /** Id of the step's newest run. Empty if it has not begun. */
  instance_id: string;
  /** Result or error of the step, or the rejection that a user has passed over. */
  message: string;
  /** Preceding steps for display, each with the awaited outcome unless that is success. */
  after: string[];
  /** Length of the longest path from a first step. */
  depth: number;
}

/** Reads the steps of a workflow run, in topological order. Those of an item run are its items. Any other run has none. */
export async function listSteps(
  list: (request: ListInstancesRequest) => Promise<ListInstancesResponse__Output>,
  run: Instance__Output,
): Promise<ListedStep[]> {
  if (!run.job?.workflow) return [];
  const { rerun, node_group: group } = run.job;
  const workflow = withItemSteps(run.job.workflow);
  const all: Instance__Output[] = [];
  let token = '';
  do {
    const page = await list({ node_group: group, parent: run.instance_id, page_size: pageSize, page_token: token });
    all.push(...page.instances);
    token = page.next_page_token;
  } while (token !== '');
  const { parts, begun, rerun: decided, overruled } = readSteps(all, rerun);
  const rejections = new Map(Object.entries(overruled));
  const { states, ends } = planSteps(workflow, begun, decided);
  const byName = new Map(workflow.steps.map((step) => [step.name, step]));
  const depths = new Map<string, number>();
  return [...states].map(([name, state]) => {
    const step = byName.get(name) as Step__Output;
    const depth = Math.max(-1, ...step.after.map((edge) => depths.get(edge.step) ?? 0)) + 1;
    depths.set(name, depth);
    // A proxy has no parts: its step is a job of another group, and ends as it does.
    const part = proxiedStep(run.job ?? {}) === undefined ? parts.get(name) : run;
    return {
      name,
      state: part?.state.replace('INSTANCE_STATE_', '') ?? plannedStateName(state, step, run.ended_at > 0),
      instance_id: part?.instance_id ?? '',
      message: part?.message ?? ends.get(name)?.result ?? rejections.get(name) ?? '',
      after: afterTexts(step),
      depth,
    };
  });
}

function plannedStateName(state: StepState, { disabled }: Step__Output, isOver: boolean): string {
  if (state === 'ASSUMED') return disabled ? 'DISABLED' : 'MARKED SUCCEEDED';
  return isOver && state !== 'FAILED' ? 'SKIPPED' : state;
}

function afterTexts({ after, any, for_each: each, on_any_failure: onAnyFailure }: Step__Output): string[] {
  if (onAnyFailure) return ['any failure'];
  return after.map((edge, i) => {
    const first = any && i === 0 && after.length > 1 ? 'any of ' : '';
    return `${first}${edge.step === each?.step ? 'each item of ' : ''}${edgeText(edge)}`;
  });
}

function edgeText({ step, when, conditions }: Edge__Output): string {
  const end = when === 'EDGE_WHEN_FAILURE' ? ' failed' : when === 'EDGE_WHEN_ALWAYS' ? ' ended' : '';
  return `${step}${end}${conditions.length > 0 ? ' if …' : ''}`;
}
