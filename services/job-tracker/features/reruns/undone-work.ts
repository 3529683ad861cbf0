/*
 * Reviews the steps and the failure handler that have followed a failure. One that undoes work, or does not say
 * whether it does, is an obstacle to going on. `undoes` counts from the definition that ran and from the current one, so that it can be
 * set after the failure. If they disagree, true wins.
 */
import { cancelledSuffix, type Failure, failureInput } from '../../../../shared/definitions/failure.ts';
import { decodeJob } from '../../../../shared/grpc/codecs/job-codec.ts';
import type { FailureHandler } from '../../../../shared/grpc/generated/lts/v1/FailureHandler.ts';
import type { Job, Job__Output } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import type { Step } from '../../../../shared/grpc/generated/lts/v1/Step.ts';
import { declaredUndoes, followsFailure } from '../../../../shared/workflow/undoes.ts';
import { obstacle, type PlanRow } from '../../../../shared/rerun/plan.ts';
import type { ObstacleStore } from '../../core/history/done-work.ts';
import { hasParts } from '../../core/queue/part-pages.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';
import { outermostIfHandled } from '../failure-handlers/handled-runs.ts';
import { wantsCleanUp } from '../failure-handlers/handler-job.ts';
import { jobOf } from '../waiting/run-state.ts';

/** A job or the job of a step, as its schedule has it now. Missing without a schedule. */
export type CurrentJob = Job | null | undefined;

/** The failure handlers of the catalog. */
export interface HandlerEntries {
  entries(kind: 'handler'): ReadonlyMap<string, { value: FailureHandler }>;
}

const undoneText = 'may have undone earlier work; if it has, retry with --from-start';
const undeclaredText =
  'does not state in undoes whether it has undone earlier work; if it has, retry with --from-start';

export async function currentJobOf(
  store: WithStatus<'findSchedule'>,
  row: InstanceRow,
): Promise<Job__Output | undefined> {
  const bytes = row.scheduledAt > 0 ? (await store.status.findSchedule(row.nodeGroup, row.taskId))?.job : undefined;
  return bytes && decodeJob(bytes);
}

export function currentStep(current: CurrentJob, name: string | undefined): Step | undefined {
  return current?.workflow?.steps?.find((step) => step.name === name);
}

/**
 * Reviews the begun steps that come after the point from which a run goes on.
 *
 * @param hasFailed whether a step has failed, or was cut off by a failure
 */
export function reviewLaterSteps(
  runId: string,
  steps: readonly Step[],
  hasFailed: (name: string) => boolean,
  current: CurrentJob,
): { rows: PlanRow[]; names: string[] } {
  const [rows, names]: [PlanRow[], string[]] = [[], []];
  for (const step of steps) {
    const { name = '' } = step;
    const declared = [step, currentStep(current, name) ?? {}].map(declaredUndoes);
    const fact = `step ${name} of run ${runId} has run`;
    if (declared.includes(true)) rows.push(...obstacle('CHANGED', `${fact}, and ${undoneText}`));
    else if (followsFailure(step, hasFailed))
      rows.push(...obstacle('UNDECLARED', !declared.includes(false) && `${fact}, and ${undeclaredText}`));
    else continue;
    names.push(name);
  }
  return { rows, names };
}

/**
 * Returns an obstacle for each begun step that names an undone step whose work a rerun would keep.
 *
 * @param keepsWork whether the rerun keeps work of a step
 */
export async function reviewUndoneSteps(
  runId: string,
  steps: readonly Step[],
  keepsWork: (name: string) => Promise<boolean>,
  current: CurrentJob,
): Promise<PlanRow[]> {
  const rows: PlanRow[] = [];
  for (const step of steps) {
    const kept: string[] = [];
    for (const name of undoneStepsOf(step, current)) if (await keepsWork(name)) kept.push(name);
    if (kept.length === 0) continue;
    const text = `${undoneFact(runId, step, kept)}; retry with ${fromStepOptions(kept)} or --from-start`;
    rows.push(...obstacle('CHANGED', text, { from_steps: kept }));
  }
  return rows;
}

/** Returns the steps that a step names as undone, in the definition that ran or in the current one. */
export function undoneStepsOf(step: Step, current: CurrentJob): string[] {
  return [...new Set([step, currentStep(current, step.name)].flatMap((each) => each?.undone_steps ?? []))];
}

export function undoneFact(runId: string, { name }: Step, kept: readonly string[]): string {
  return `step ${name} of run ${runId} has run, and undoes ${kept.join(', ')}, which would not run again`;
}

export function fromStepOptions(names: readonly string[]): string {
  return names.map((name) => `--from-step ${name}`).join(' ');
}

/**
 * Reviews the failure handler or the cancel handler of a run, if the run has work that a rerun would keep.
 *
 * @param catalog undefined for a part, whose handlers are announced
 */
export async function reviewHandler(
  store: ObstacleStore,
  catalog: HandlerEntries | undefined,
  row: InstanceRow,
): Promise<PlanRow[]> {
  const hasWork = async (): Promise<boolean> =>
    Boolean(row.runState?.checkpoint) || hasParts(store, row, ['SUCCEEDED']);
  // Its job may still wait for the parts to stop, and then runs before the retry.
  if (wantsCleanUp(row) && (await outermostIfHandled(store, row)))
    return obstacle('CHANGED', (await hasWork()) && `its cancel handler ${row.type}${cancelledSuffix} ${undoneText}`);
  const handler = await store.status.findInstance({ nodeGroup: row.nodeGroup, taskId: `failure:${row.id}` });
  if (!handler || !(await hasWork())) return [];
  const entries = [...(catalog?.entries('handler').values() ?? [])]
    .map(({ value }) => value)
    .filter((each) => each.node_group === row.nodeGroup && each.handler_type === handler.type);
  const entry = entries.find(({ type }) => type === row.type) ?? entries.find(({ type }) => type === '*');
  const failure = JSON.parse(jobOf(handler).inputs[failureInput] ?? '{}') as Partial<Failure>;
  const subject = `its failure handler ${handler.type} (${handler.id})`;
  if (failure.undoes || entry?.undoes) return obstacle('CHANGED', `${subject} ${undoneText}`);
  const isHarmless = failure.undoes === false || entry?.undoes === false || entry?.type === '*';
  return obstacle('UNDECLARED', !isHarmless && `${subject} ${undeclaredText}`);
}
