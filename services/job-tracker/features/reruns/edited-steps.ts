/*
 * A rerun has the current job of its schedule. These checks plan it with the old and with the current steps, and find the
 * work that only the old ones would keep.
 */
import { isDeepStrictEqual } from 'node:util';
import { decodeJob } from '../../../../shared/grpc/codecs/job-codec.ts';
import type { Job__Output as Job } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import type { Rerun } from '../../../../shared/grpc/generated/lts/v1/Rerun.ts';
import type { Step__Output as Step } from '../../../../shared/grpc/generated/lts/v1/Step.ts';
import { stepOfPart } from '../../../../shared/workflow/changed-steps.ts';
import { readJournal } from '../../../../shared/workflow/journal.ts';
import { withFollowers } from '../../../../shared/workflow/order-steps.ts';
import { type StepRerun, planWorkflowRerun } from '../../../../shared/rerun/plan-workflow.ts';
import { planSteps } from '../../../../shared/workflow/plan-steps.ts';
import { withItemSteps } from '../../../../shared/workflow/step-items.ts';
import { type EarlierSteps, withSteps } from '../../../../shared/rerun/repeated-steps.ts';
import { obstacle, type PlanRow, remark } from '../../../../shared/rerun/plan.ts';
import { hasSavedWork, type ObstacleStore, runElsewhere } from '../../core/history/done-work.ts';
import { hasParts } from '../../core/queue/part-pages.ts';
import { type StepPart, stepParts } from '../../core/reads/stored-steps.ts';
import { withRepeated } from '../../store/find-runs.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';
import { shardedWorkOf } from './edited-shards.ts';
import { jobOf } from '../waiting/run-state.ts';

/** One workflow, which may be nested, with its current steps. */
interface Level {
  run: InstanceRow;
  steps: readonly Step[];
  rerun?: Rerun | null;
  /** Names of the steps around it, outermost first. */
  path: string[];
}

/** A step whose work a rerun should keep, as it was defined when it ran. */
interface RanStep {
  step: Step;
  id: string;
  isDone: boolean;
}

/** The same step after the edit. */
interface EditedStep {
  /** Undefined if it is removed or disabled. */
  now: Step | undefined;
  again: StepRerun | undefined;
  /** An earlier step that runs again with another payload. */
  cause: string | undefined;
}

type Earlier = EarlierSteps<StepPart & { step: Step | undefined }>;

const undoAdvice = 'undo that edit first';

export async function editedSteps(
  store: ObstacleStore & WithStatus<'findSchedule'>,
  row: InstanceRow,
  rerun: Rerun | null,
): Promise<PlanRow[]> {
  const bytes = row.scheduledAt > 0 ? (await store.status.findSchedule(row.nodeGroup, row.taskId))?.job : undefined;
  if (!bytes) return [];
  const [job, current] = [jobOf(row), decodeJob(bytes)];
  if (kindOf(job) !== kindOf(current) && (await hasSavedWork(store, row.id)))
    return obstacle('CHANGED', `its saved work would run again because the schedule was edited; ${undoAdvice}`);
  const review = new EditReview(store, hasOtherSteps(current, job));
  await review.add({ run: row, steps: stepsIn(current), rerun, path: [] });
  return review.rows;
}

/** Returns the steps of a rerun with this job, their earlier ends, and their treatment. */
export async function plannedSteps(
  store: ObstacleStore,
  run: InstanceRow,
  job: Job,
  rerun: Rerun | null,
): Promise<{ steps: Step[]; earlier: Earlier; plan: ReadonlyMap<string, StepRerun> }> {
  const steps = stepsIn(job);
  const { earlier } = await readChain(store, { run, steps, rerun, path: [] });
  const edited = steps.filter((step) => differ(inputOf, earlier.get(step.name)?.part?.step ?? step, step));
  const repeated = [...(rerun?.from_steps ?? []), ...edited.map(({ name }) => name)];
  return { steps, earlier, plan: planOf(steps, earlier, { ...rerun, from_steps: repeated }) };
}

class EditReview {
  readonly rows: PlanRow[] = [];
  readonly #store: ObstacleStore;
  /** Whether the edit has added a step at any depth, which may be a removed one under another name. */
  readonly #hasNewSteps: boolean;

  constructor(store: ObstacleStore, hasNewSteps: boolean) {
    [this.#store, this.#hasNewSteps] = [store, hasNewSteps];
  }

  async add(level: Level): Promise<void> {
    const { run, steps, rerun } = level;
    if (isDeepStrictEqual(stepsIn(jobOf(run)), steps)) return;
    const { ran, earlier } = await readChain(this.#store, level);
    const plan = planOf(steps, earlier, rerun);
    const current = enabledSteps(steps);
    const repeated = ran
      .filter(({ step, isDone }) => isDone && differ(inputOf, step, current.get(step.name) ?? step))
      .map(({ step }) => step.name);
    const following = steps.flatMap(({ name, after }) =>
      after.some(({ step }) => repeated.includes(step)) ? name : [],
    );
    const outdated = withFollowers(steps, following);
    await this.#addApprovals(level, earlier, plan);
    for (const each of ran) {
      const { name } = each.step;
      const cause = outdated.has(name) ? repeated.find((one) => withFollowers(steps, [one]).has(name)) : undefined;
      const text = await this.#obstacleAt(level, each, { now: current.get(name), again: plan.get(name), cause });
      this.rows.push(...obstacle('CHANGED', text));
    }
  }

  async #obstacleAt(
    { run, path }: Level,
    { step, id, isDone }: RanStep,
    edited: EditedStep,
  ): Promise<string | undefined> {
    const [{ name }, { now, again = 'WHOLE', cause }] = [step, edited];
    const said = `step ${[...path, name].join('/')} has ${isDone ? 'succeeded' : 'saved work'}`;
    const hasWork = await hasSavedWork(this.#store, id);
    if (hasWork && this.#hasNewSteps && (!now || (isDone && hasOtherSteps(step.job, now.job))))
      return `${said}, and may run again under another name because the schedule was edited; ${undoAdvice}`;
    if (now === undefined) return undefined;
    if (cause && (hasWork || isDone)) return `${said} before an edit of step ${cause}; ${undoAdvice}`;
    if (hasWork && again === 'WHOLE')
      return `${said}, and would start over because the steps before it were edited; ${undoAdvice}`;
    const startsOver = hasWork && differ(inputOf, step, now) && (isDone || (await this.#hasOnlyCheckpoint(id)));
    if (startsOver) this.rows.push(...remark('RUNS', `step ${name} has another payload, so all of it runs again`));
    if (startsOver || again !== 'RESUME') return undefined;
    if (hasWork && differ((each) => basisOf(each, run.nodeGroup), step, now))
      return `${said}, such as shards or durable steps, that no longer fits the edited step; ${undoAdvice}`;
    await this.#addInner(id, step, now, [...path, name]);
    return undefined;
  }

  /** Whether the saved work of a step is just a position in its payload, which means nothing in another one. */
  async #hasOnlyCheckpoint(id: string): Promise<boolean> {
    const part = await this.#store.status.findInstance({ id });
    const run = part && ((await runElsewhere(this.#store, part)) ?? part);
    const checkpoint = run?.runState?.checkpoint;
    if (!checkpoint || readJournal(checkpoint) || kindOf(jobOf(run)) !== 'runner') return false;
    return !(await hasParts(this.#store, run, ['SUCCEEDED']));
  }

  /** Reviews the nested workflow or the items of a step that goes on. */
  async #addInner(id: string, step: Step, now: Step, path: string[]): Promise<void> {
    const isEdited = Boolean(step.for_each ?? step.job?.workflow) && !isDeepStrictEqual(step.job, now.job);
    const part = isEdited ? await this.#store.status.findInstance({ id }) : undefined;
    if (part === undefined) return;
    const run = (await runElsewhere(this.#store, part)) ?? part;
    if (!step.for_each) return this.add({ run, steps: stepsIn(now.job), path });
    // An item takes the place of the payload. A job inherits its empty fields, so a copy would lack them.
    const job = Object.assign(Object.create(now.job) as Job, { payload: step.job?.payload });
    return this.add({ run, steps: stepsIn(jobOf(run)).map((item) => ({ ...item, job })), path });
  }

  /** Finds the kept approvals that would cover work which their approvers have not seen. */
  async #addApprovals(
    { run, steps, path }: Level,
    earlier: Earlier,
    plan: ReadonlyMap<string, StepRerun>,
  ): Promise<void> {
    const known = enabledSteps(stepsIn(jobOf(run)));
    const changed = [...enabledSteps(steps).values()].filter((step) => {
      const old = known.get(step.name);
      return old === undefined || differ(dataOf, old, step);
    });
    const isKept = ({ name, job }: Step): boolean =>
      plan.get(name) === 'KEEP' || (Boolean(job?.workflow) && plan.get(name) === 'RESUME');
    for (const { name } of steps.filter((step) => isKept(step) && hasApproval(step))) {
      const covered = withFollowers(steps, [name]);
      const edited = changed.find((step) => covered.has(step.name));
      if (edited === undefined) continue;
      let repeatsWork = path.length > 0;
      for (const [each, { part }] of earlier)
        if (part && covered.has(each)) repeatsWork ||= await hasSavedWork(this.#store, part.id);
      const advice = repeatsWork ? undoAdvice : `ask again with --from-step ${name}`;
      this.rows.push(
        ...obstacle('CHANGED', `step ${edited.name} of the schedule was edited after the approval ${name}; ${advice}`),
      );
    }
  }
}

/**
 * Reads a run and those that it repeats. `earlier` is what the worker will find with the current steps. `ran` is what a
 * rerun would keep without the edit, and the work of steps that are removed or disabled, since they may come back.
 */
async function readChain(store: ObstacleStore, level: Level): Promise<{ ran: RanStep[]; earlier: Earlier }> {
  const { run, steps, rerun } = level;
  let [known, earlier]: [Earlier, Earlier] = [new Map(), new Map()];
  for (const each of (await withRepeated(store, run)).toReversed()) {
    const job = jobOf(each);
    const own = enabledSteps(stepsIn(job));
    const stored = await stepParts(store, each);
    const parts = stored.map((part) => ({ ...part, step: own.get(stepOfPart(part.job?.task_id ?? '')) }));
    known = withSteps([...own.values()], known, { parts, rerun: job.rerun });
    earlier = withSteps(steps, earlier, { parts, rerun: job.rerun });
  }
  const old = stepsIn(jobOf(run));
  const enabled = enabledSteps(old);
  const plan = planOf(old, new Map([...known].filter(([name]) => enabled.has(name))), rerun);
  const named = new Set([rerun?.from_steps, rerun?.succeeded_steps, rerun?.skipped_steps].flat());
  const ran = [...known].flatMap(([name, { part, end }]) => {
    const isDropped = named.has(name) || (enabled.has(name) && plan.get(name) === 'WHOLE');
    return part?.step && !isDropped ? { step: part.step, id: part.id, isDone: end === 'SUCCEEDED' } : [];
  });
  return { ran, earlier };
}

function enabledSteps(steps: readonly Step[]): ReadonlyMap<string, Step> {
  return new Map(steps.filter(({ disabled }) => !disabled).map((step) => [step.name, step]));
}

/** Plans as the worker will, once the steps have begun that had no run before. */
function planOf(steps: readonly Step[], earlier: Earlier, rerun: Level['rerun']): ReadonlyMap<string, StepRerun> {
  const { states } = planSteps({ steps: [...steps] }, earlier, rerun);
  const ready = [...states].flatMap(([name, state]) => (state === 'READY' ? name : []));
  return planWorkflowRerun(steps, earlier, rerun, ready);
}

function differ(valueOf: (step: Step) => unknown, first: Step, second: Step): boolean {
  return !isDeepStrictEqual(valueOf(first), valueOf(second));
}

function stepsIn(job: Job | null | undefined): Step[] {
  return job?.workflow ? withItemSteps(job.workflow).steps : [];
}

/** Whether a job has an enabled step, at any depth, that the other one lacks. */
function hasOtherSteps(job: Step['job'], other: Step['job'] | undefined): boolean {
  const known = enabledSteps(stepsIn(other));
  return [...enabledSteps(stepsIn(job))].some(
    ([name, step]) => !known.has(name) || hasOtherSteps(step.job, known.get(name)?.job),
  );
}

function kindOf({ workflow, sharding }: Job): string {
  return workflow ? 'workflow' : sharding ? 'shards' : 'runner';
}

/** The source of a step's payload. With another one, a succeeded step runs again. */
function inputOf({ job, input, for_each: each }: Step): unknown {
  return each ? [each.step, each.path] : input || job?.payload;
}

/** The fields on which the saved work of a failed step depends. Those of items are compared for each item. */
function basisOf(step: Step, group: string): unknown {
  const { job } = step;
  if (!job || step.for_each) return inputOf(step);
  return [inputOf(step), job.ext_params, job.node_group || group, kindOf(job), shardedWorkOf(job)];
}

/** The fields that an approver may have judged. */
function dataOf(step: Step): unknown {
  const { job, disabled } = step;
  return [inputOf(step), disabled, job?.ext_params, job?.wait?.text, job?.workflow?.steps?.map(dataOf)];
}

function hasApproval({ job }: Step): boolean {
  return Boolean(job?.wait?.approval || job?.workflow?.steps?.some(hasApproval));
}
