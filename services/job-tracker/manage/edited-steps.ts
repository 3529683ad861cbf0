/* A retry has the current steps of its schedule. These checks find the edits that do not fit the work which it keeps. */
import { isDeepStrictEqual } from 'node:util';
import { LtsError } from '../../../shared/errors/lts-error.js';
import { decodeJob } from '../../../shared/grpc/codecs/job-codec.js';
import type { Step } from '../../../shared/grpc/generated/lts/v1/Step.js';
import { withFollowers } from '../../../shared/workflow/order-steps.js';
import { storedSteps } from '../status/stored-steps.js';
import type { InstanceRow, WithStatus } from '../store/status-store.js';
import { shardedWorkOf } from './edited-shards.js';
import { jobOf } from './run-state.js';

/** The steps of a schedule, compared with those of one of its runs. */
export interface EditedSteps {
  steps: readonly Step[];
  added: string[];
  /** Names of the steps with another payload, parameter or question, at any depth. */
  changed: string[];
  /** Names of the steps that had shards, at any depth, and now have other ones. */
  resharded: string[];
}

function dataOf({ job }: Step): unknown {
  return [job?.payload, job?.ext_params, job?.wait?.text, job?.workflow?.steps?.map(dataOf)];
}

function isResharded({ name, job: old }: Step, steps: readonly Step[] = []): boolean {
  const job = steps.find((step) => step.name === name)?.job;
  if (!old || !job) return false;
  if (old.sharding) return !isDeepStrictEqual(shardedWorkOf(old), shardedWorkOf(job));
  return old.workflow?.steps?.some((inner) => isResharded(inner, job.workflow?.steps)) ?? false;
}

function hasApproval({ job }: Step): boolean {
  return Boolean(job?.wait?.approval || job?.workflow?.steps?.some(hasApproval));
}

export async function editedSteps(store: WithStatus<'findSchedule'>, row: InstanceRow): Promise<EditedSteps> {
  const current = row.scheduledAt > 0 ? (await store.status.findSchedule(row.nodeGroup, row.taskId))?.job : undefined;
  const steps = (current && decodeJob(current).workflow?.steps) ?? [];
  const oldSteps = jobOf(row).workflow?.steps ?? [];
  const known = new Map(oldSteps.map((step) => [step.name, dataOf(step)]));
  const resharded = oldSteps.filter((step) => isResharded(step, steps)).map(({ name }) => name);
  const edits: EditedSteps = { steps, added: [], changed: [], resharded };
  for (const step of steps)
    if (!known.has(step.name)) edits.added.push(step.name);
    else if (!isDeepStrictEqual(known.get(step.name), dataOf(step))) edits.changed.push(step.name);
  return edits;
}

/** Throws NOT_CHANGEABLE if a new step comes before one that has succeeded. */
export async function refuseNewSteps(
  store: WithStatus<'listByIds'>,
  row: InstanceRow,
  { steps, added }: EditedSteps,
): Promise<void> {
  if (added.length === 0) return;
  const { begun } = await storedSteps(store, row, jobOf(row).rerun);
  const name = [...withFollowers(steps, added)].find((each) => begun.get(each)?.end === 'SUCCEEDED');
  if (name !== undefined)
    throw new LtsError(
      'NOT_CHANGEABLE',
      `step ${name} has succeeded, and would run again after a new step of the schedule; undo that edit first, or confirm with --from-step ${name}`,
    );
}

/** Returns a text if a kept approval would cover work that its approver has not seen. */
export function staleApproval({ steps, added, changed }: EditedSteps, kept: ReadonlySet<string>): string | undefined {
  for (const { name = '' } of steps.filter((step) => kept.has(step.name ?? '') && hasApproval(step))) {
    const covered = withFollowers(steps, [name]);
    const edited = [...changed, ...added].find((each) => covered.has(each));
    if (edited !== undefined)
      return `step ${edited} of the schedule was edited after the approval ${name}; ask again with --from-step ${name}`;
  }
  return undefined;
}
