import type { Edge__Output } from '../../../../shared/grpc/generated/lts/v1/Edge.js';
import type { Instance__Output } from '../../../../shared/grpc/generated/lts/v1/Instance.js';
import type { Step__Output } from '../../../../shared/grpc/generated/lts/v1/Step.js';
import { readSteps } from '../../../../shared/workflow/changed-steps.js';
import { planSteps, type StepState } from '../../../../shared/workflow/plan-steps.js';
import { proxiedStep } from '../../../../shared/workflow/step-elsewhere.js';
import { formatRows } from '../../output/columns.js';
import { hasEnded, stateOf } from '../../runs/instances.js';
import type { Target } from '../../target.js';

const pageSize = 1_000;

/** A step as the command shows it. */
export interface ShownStep {
  name: string;
  state: string;
  /** Id of the step's run. Empty if it has not begun. */
  instance_id: string;
  message: string;
  /** Preceding steps, each with the awaited outcome unless that is success. */
  after: string[];
  /** Length of the longest path from a first step. */
  depth: number;
}

/** Reads the steps of a workflow run, in topological order. */
export async function stepsOf(target: Target, run: Instance__Output): Promise<ShownStep[]> {
  const { workflow, rerun } = run.job ?? {};
  if (!workflow) return [];
  const all: Instance__Output[] = [];
  let token = '';
  do {
    const request = { parent: run.instance_id, page_size: pageSize, page_token: token };
    const page = await target.call('AdminService/ListInstances', request);
    all.push(...page.instances);
    token = page.next_page_token;
  } while (token !== '');
  const { parts, begun, rerun: decided } = readSteps(all, rerun);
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
      state: part === undefined ? plannedStateName(state, step, hasEnded(run)) : stateOf(part),
      instance_id: part?.instance_id ?? '',
      message: part?.message ?? ends.get(name)?.result ?? '',
      after: step.after.map(
        (edge, i) => `${step.any && i === 0 && step.after.length > 1 ? 'any of ' : ''}${edgeText(edge)}`,
      ),
      depth,
    };
  });
}

/** Formats the steps as a tree. A step with several predecessors appears under the last of them. */
export function formatSteps(steps: readonly ShownStep[]): string {
  return formatRows({
    head: ['step', 'after', 'state', 'run', 'message'],
    rows: steps.map(({ name, state, instance_id: id, message, after, depth }) => [
      `${'  '.repeat(depth)}${name}`,
      after.join(', '),
      state,
      id,
      message,
    ]),
  });
}

function plannedStateName(state: StepState, { disabled }: Step__Output, isOver: boolean): string {
  if (state === 'ASSUMED') return disabled ? 'DISABLED' : 'MARKED SUCCEEDED';
  return isOver && state !== 'FAILED' ? 'SKIPPED' : state;
}

function edgeText({ step, when, conditions }: Edge__Output): string {
  const end = when === 'EDGE_WHEN_FAILURE' ? ' failed' : when === 'EDGE_WHEN_ALWAYS' ? ' ended' : '';
  return `${step}${end}${conditions.length > 0 ? ' if …' : ''}`;
}
