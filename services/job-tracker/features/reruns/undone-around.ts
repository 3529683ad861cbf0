/* Reviews the retry of a step, shard or part by its own id against the steps that have undone work around it. */
import type { Step } from '../../../../shared/grpc/generated/lts/v1/Step.ts';
import type { Workflow } from '../../../../shared/grpc/generated/lts/v1/Workflow.ts';
import { obstacle, type PlanRow, withoutAdvice } from '../../../../shared/rerun/plan.ts';
import { stepOfPart } from '../../../../shared/workflow/changed-steps.ts';
import { withFollowers } from '../../../../shared/workflow/order-steps.ts';
import { forEachOfRun, withItemSteps } from '../../../../shared/workflow/step-items.ts';
import { declaredUndoes } from '../../../../shared/workflow/undoes.ts';
import { jobOf } from '../waiting/run-state.ts';
import { enclosingRunOf } from '../../core/reads/enclosing-run.ts';
import { type StepPart, storedSteps } from '../../core/reads/stored-steps.ts';
import { withReruns } from '../../store/find-runs.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';
import { hasSavedWork, type ObstacleStore } from '../../core/history/done-work.ts';
import {
  type CurrentJob,
  currentJobOf,
  currentStep,
  fromStepOptions,
  reviewLaterSteps,
  undoneFact,
  undoneStepsOf,
} from './undone-work.ts';

type Store = ObstacleStore & WithStatus<'findSchedule'>;

/** A run around the retried one, with the name of its step or part that leads there. */
interface Level {
  run: InstanceRow;
  name: string;
}

/**
 * Returns an obstacle for each step that may have undone work on which the retried run builds.
 *
 * @param keepsWork whether the retry keeps the work that the run itself has saved
 */
export async function reviewUndoneAround(store: Store, row: InstanceRow, keepsWork: boolean): Promise<PlanRow[]> {
  const levels = await levelsAround(store, row);
  let current: CurrentJob = levels[0] && (await currentJobOf(store, levels[0].run));
  const rows: PlanRow[] = [];
  for (const level of levels) {
    const { workflow } = jobOf(level.run);
    if (workflow) rows.push(...(await reviewLevel(store, level, current, keepsWork || level !== levels.at(-1))));
    if (!workflow || !forEachOfRun(workflow)) current = currentStep(current, level.name)?.job;
  }
  return rows;
}

/** Lists the stored runs around a run, the outermost first. */
async function levelsAround(store: Store, row: InstanceRow): Promise<Level[]> {
  const id = await enclosingRunOf(store, row);
  const run = id === undefined ? undefined : await store.status.findInstance({ id });
  // A run is stored before its steps. Ids that a caller has made up could form a cycle.
  if (run === undefined || run.seq >= row.seq) return [];
  const name = stepOfPart(row.parent === undefined ? row.taskId.slice(run.id.length + 1) : row.taskId);
  return [...(await levelsAround(store, run)), { run, name }];
}

/** @param keepsWork whether the retry keeps saved work of the step `name` */
async function reviewLevel(
  store: Store,
  { run, name }: Level,
  current: CurrentJob,
  keepsWork: boolean,
): Promise<PlanRow[]> {
  const job = jobOf(run);
  const { steps = [] } = withItemSteps<Workflow>(job.workflow ?? {});
  const undoing = steps.filter((step) => [step, currentStep(current, step.name) ?? {}].some(declaredUndoes));
  // An undo must be able to finish, and so must the steps after it.
  if (
    withFollowers(
      steps,
      undoing.map((step) => step.name ?? ''),
    ).has(name)
  )
    return [];
  const { parts, begun } = await storedSteps(store, run, job.rerun);
  const own = parts.get(name);
  const buildsOn = async (undone: string): Promise<boolean> =>
    undone === name
      ? keepsWork && own !== undefined && hasSavedWork(store, own.id)
      : begun.has(undone) && withFollowers(steps, [undone]).has(name);
  const [rows, unnamed]: [PlanRow[], Step[]] = [[], []];
  for (const step of steps) {
    const undo = parts.get(step.name ?? '');
    if (undo === undefined || step.name === name || isBeside(steps, name, step)) continue;
    const [named, kept]: [string[], string[]] = [undoneStepsOf(step, current), []];
    if (named.length === 0) unnamed.push(step);
    for (const each of named)
      if ((await buildsOn(each)) && !(await isRedone(store, parts.get(each), undo))) kept.push(each);
    if (kept.length === 0) continue;
    const newest = (await withReruns(store, [run])).at(-1) ?? run;
    const advice = `run that workflow again from ${kept.join(', ')}; use "lts job retry ${newest.id} ${fromStepOptions(kept)}"`;
    rows.push(...obstacle('CHANGED', `${undoneFact(run.id, step, kept)}; ${advice}`));
  }
  let buildsOnAny = false;
  for (const each of begun.keys()) buildsOnAny ||= await buildsOn(each);
  if (!buildsOnAny) return rows;
  const later = reviewLaterSteps(run.id, unnamed, (each) => begun.get(each)?.end !== 'SUCCEEDED', current).rows;
  const advice = `if it has, use "lts job retry ${run.id} --from-start"`;
  return [...rows, ...later.map((row) => ({ ...row, text: `${withoutAdvice(row.text)}; ${advice}` }))];
}

/** Whether a step handles a failure beside an undo, as a notice does. The undo of a failed fallback comes after it. */
function isBeside(steps: readonly Step[], name: string, undo: Step): boolean {
  const edges = steps.find((step) => step.name === name)?.after ?? [];
  const isBefore = undo.on_any_failure === true || withFollowers(steps, [name]).has(undo.name ?? '');
  return !isBefore && edges.some(({ when }) => when === 'EDGE_WHEN_FAILURE');
}

/** Whether an undone step has succeeded in a run that began after the undo had ended. */
async function isRedone(store: Store, undone: StepPart | undefined, undo: StepPart): Promise<boolean> {
  const last = (await withReruns(store, [undo.row])).at(-1) ?? undo.row;
  const runs = await withReruns(store, undone ? [undone.row] : []);
  const isLater = ({ seq, createdAt }: InstanceRow): boolean => seq > last.seq && createdAt >= last.endedAt;
  return last.endedAt > 0 && runs.some((run) => run.state === 'SUCCEEDED' && isLater(run));
}
