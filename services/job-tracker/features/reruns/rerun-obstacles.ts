/* Finds the reasons for which a rerun that keeps work could build on work that was undone, or repeat work that is done. */
import { journalPrefix } from '../../../../shared/workflow/journal.ts';
import { decodeJob } from '../../../../shared/grpc/codecs/job-codec.ts';
import { journalOf } from '../../core/queue/stored-journal.ts';
import { cutBatchPart } from './repeated-code.ts';
import { batchOf, isJobPart } from '../../../../shared/workflow/batches.ts';
import type { Rerun } from '../../../../shared/grpc/generated/lts/v1/Rerun.ts';
import type { Workflow } from '../../../../shared/grpc/generated/lts/v1/Workflow.ts';
import { PartSurvey } from '../../../../shared/workflow/part-survey.ts';
import { readJournal } from '../../../../shared/workflow/journal.ts';
import { withFollowers } from '../../../../shared/workflow/order-steps.ts';
import { planWorkflowRerun } from '../../../../shared/rerun/plan-workflow.ts';
import { proxiedStep } from '../../../../shared/workflow/step-elsewhere.ts';
import { forEachOfRun, withItemSteps } from '../../../../shared/workflow/step-items.ts';
import { obstacle, type PlanRow, remark, withoutAdvice } from '../../../../shared/rerun/plan.ts';
import { isCompletedWithoutParts, isForDeletedRun, isUnknownEnd } from '../../../../shared/job/ends/end-cause.ts';
import { leaseMsOf } from '../../core/dispatch/polling/poll-incarnation.ts';
import { reviewAdders } from '../../core/history/adding-parts.ts';
import { mayHaveCutHook } from '../../core/history/cut-hooks.ts';
import {
  hasSavedWork,
  areRerunAlone,
  mayHaveDoneWork,
  type ObstacleStore,
  runElsewhere,
  succeededAlone,
} from '../../core/history/done-work.ts';
import { hasParts, partOutlines, partPages, withJobs } from '../../core/queue/part-pages.ts';
import { storedSteps } from '../../core/reads/stored-steps.ts';
import { withRepeated, withReruns } from '../../store/find-runs.ts';
import type { InstanceRow, PartOutline } from '../../store/status-store.ts';
import { lateSuccess, lateSuccessOfParts } from './late-success.ts';
import { jobOf } from '../waiting/run-state.ts';
import {
  type CurrentJob,
  currentStep,
  fromStepOptions,
  reviewHandler,
  reviewLaterSteps,
  reviewUndoneSteps,
  undoneStepsOf,
} from './undone-work.ts';
import { durableObstacles } from './durable-rerun.ts';
import { undoingSteps } from '../../../../shared/workflow/undoes.ts';
import type { Step } from '../../../../shared/grpc/generated/lts/v1/Step.ts';

export const gapObstacle: PlanRow[] = obstacle(
  'UNKNOWN',
  'the retention has deleted the run whose succeeded work it should keep; finish that work by hand (a forced retry keeps the work that the stored runs show as done, and runs all other work)',
);

/** Returns why a run that is no workflow cannot go on where it was, apart from its durable steps. */
export async function runnerObstacles(store: ObstacleStore, row: InstanceRow): Promise<PlanRow[]> {
  const isCut = await mayHaveCutHook(store, row, jobOf(row));
  return [
    obstacle(
      'UNKNOWN',
      isCut && `run ${row.id} may have been interrupted in a before or after hook that had already done its work`,
    ),
    obstacle(
      'REPEATS',
      isCompletedWithoutParts(row.endCause) &&
        `the runner of run ${row.id} has completed, and would repeat its work outside of parts; retry any partly done parts by their ids instead`,
    ),
    obstacle(
      'REPEATS',
      row.endCause === 'END_CAUSE_RESULT_TOO_LARGE' &&
        !row.runState?.checkpoint?.startsWith(journalPrefix) &&
        `the runner of run ${row.id} has done its work, and would repeat it; only its result was too large`,
    ),
    obstacle('UNKNOWN', unconfirmedReplay(row)),
    obstacle('UNKNOWN', await cutBatchPart(store, row)),
    obstacle('REPEATS', await lateSuccessOfParts(store, row)),
    obstacle('REPEATS', await lostCheckpoint(store, row)),
    await reviewAdders(store, row),
    await reviewJobParts(store, row),
  ].flat();
}

/** Limits for the review of failed parts that are jobs, each of which takes about ten reads. */
const maxReviewedParts = 1_000;
const reviewsAtOnce = 20;

/** Reviews the failed parts that are jobs of their own, as the failed steps of a workflow are. Stops at an obstacle. */
async function reviewJobParts(store: ObstacleStore, run: InstanceRow): Promise<PlanRow[]> {
  let reviewed = 0;
  for await (const rows of partPages(store, run, ['FAILED', 'LOST', 'CANCELLED'])) {
    const parts = rows.filter((part) => isJobPart(part) && part.attempts > 0);
    while (parts.length > 0) {
      if (reviewed >= maxReviewedParts)
        return remark(
          'NOTE',
          `only ${maxReviewedParts} of its failed parts were checked for work that they have undone`,
        );
      const next = parts.splice(0, reviewsAtOnce);
      reviewed += next.length;
      const found = (await Promise.all(next.map(({ id }) => reviewJobPart(store, id)))).find(
        (obstacles) => obstacles.length > 0,
      );
      if (found) return found;
    }
  }
  return [];
}

async function reviewJobPart(store: ObstacleStore, id: string): Promise<PlanRow[]> {
  const part = await store.status.findInstance({ id });
  // A cancel can come between the success of a job in another group and its proxy's next poll. The rerun keeps that result.
  if (part === undefined || (await runElsewhere(store, part))?.state === 'SUCCEEDED') return [];
  const obstacles = (await reviewStep(store, id, undefined)).filter((row) => row.force_reason);
  return obstacles.map((row) => ({ ...row, text: `part ${part.taskId} cannot be resumed: ${row.text}` }));
}

/** Returns a text if the runner may have recorded work as done that it has missed. A new run would succeed without it. */
export function unconfirmedReplay({ id, hasReplayMark, runState }: InstanceRow): string | undefined {
  return (
    (hasReplayMark ?? readJournal(runState?.checkpoint)?.unconfirmed?.[0]) &&
    `the runner of run ${id} may have worked with incomplete results of its parts; check what it did after its last wait, make it add all parts of that run again, and leave out --from-start`
  );
}

/** Whether a rerun has failed for a deleted run. In a workflow with steps, `stepsOf` finds the steps that have. */
export async function hasFailedForGap(store: ObstacleStore, row: InstanceRow): Promise<boolean> {
  return isForDeletedRun(row.endCause) && !(jobOf(row).workflow && (await hasParts(store, row)));
}

/** Whether all that is left of a chain of runs are reruns that never began. */
export async function isWorkDeleted(store: ObstacleStore, row: InstanceRow): Promise<boolean> {
  const isEmpty = (run: InstanceRow): boolean =>
    run.attempts === 0 && !run.runState?.checkpoint && jobOf(run).repeats !== '';
  return isEmpty(row) && (await withRepeated(store, row)).every(isEmpty);
}

/** Returns why the proxy of a failed step cannot be rerun alone. Its rerun begins anew, unlike that of its job. */
export async function proxyObstacle(
  store: ObstacleStore,
  row: InstanceRow,
  keepsWork: boolean,
): Promise<string | undefined> {
  const job = jobOf(row);
  if (!proxiedStep(job) || row.state === 'SUCCEEDED') return undefined;
  const there = await runElsewhere(store, row);
  const repeats = keepsWork
    ? job.repeats !== '' || (await mayHaveDoneWork(store, row.id))
    : there && (await areRerunAlone(store, [there]));
  if (!repeats) return undefined;
  return `the step may repeat work that it has done in another group; retry its workflow${there ? `, or its job in that group, ${there.id}` : ''}`;
}

/** The effect of a rerun on the steps of a workflow. */
export interface RerunSteps {
  /** The runs of the steps that would go on, by name. */
  resumed: Map<string, string>;
  /** Whether the rerun keeps work of any step. */
  keepsAny: boolean;
  /** A step that would run, although only a deleted run knew its outcome. */
  unknown: string | undefined;
  /** The review of the steps that have followed the failures. */
  later: PlanRow[];
  /** The obstacles for kept steps that a later step names as undone. They stay whatever else runs again. */
  keptUndone: PlanRow[];
  /** The runs of the failed steps that do not go on, by name. They stay failed, or start over. */
  unfinished: Map<string, string>;
  /** Whether the caller has said which work no longer counts: a step before the handlers is named, or nothing is kept. */
  redoesWork: boolean;
}

export async function stepsOf(
  store: ObstacleStore,
  row: InstanceRow,
  rerun: Rerun | null,
  current: CurrentJob,
): Promise<RerunSteps> {
  const job = jobOf(row);
  const { steps = [] } = withItemSteps<Workflow>(job.workflow ?? {});
  const { parts, begun } = await storedSteps(store, row, job.rerun);
  const plan = planWorkflowRerun(steps, begun, rerun);
  const decided = new Set([...(rerun?.succeeded_steps ?? []), ...(rerun?.skipped_steps ?? [])]);
  const resumed = [...parts].filter(([name]) => plan.get(name) === 'RESUME' && !decided.has(name));
  // A handler that is kept or goes on still has the failure that it is for.
  const undoing = undoingSteps(steps, begun);
  const repeated = steps.filter(
    ({ name = '' }) => parts.has(name) && (plan.get(name) === 'WHOLE' || undoing.has(name)),
  );
  const [naming, others] = [true, false].map((names) =>
    repeated.filter((step) => undoneStepsOf(step, current).length > 0 === names),
  ) as [Step[], Step[]];
  const later = reviewLaterSteps(row.id, others, (name) => begun.get(name)?.end !== 'SUCCEEDED', current);
  const unfinished = [...parts].filter(([name]) => begun.get(name)?.end === 'FAILED' && plan.get(name) !== 'RESUME');
  const aftermath = withFollowers(steps, [...later.names, ...naming.map(({ name = '' }) => name)]);
  const keepsWork = async (name: string): Promise<boolean> => {
    if (!begun.has(name)) return false;
    if (decided.has(name) || plan.get(name) === 'KEEP') return true;
    const id = parts.get(name)?.id;
    return plan.get(name) === 'RESUME' && id !== undefined && hasSavedWork(store, id);
  };
  let keepsAny = false;
  for (const name of begun.keys()) keepsAny ||= await keepsWork(name);
  return {
    keepsAny,
    resumed: new Map(resumed.map(([name, { id }]) => [name, id])),
    unknown: [...begun].find(
      ([name, { cause }]) =>
        plan.get(name) === 'RESUME' && !decided.has(name) && !parts.has(name) && isForDeletedRun(cause),
    )?.[0],
    later: later.rows,
    keptUndone: await reviewUndoneSteps(row.id, naming, keepsWork, current),
    unfinished: new Map(unfinished.map(([name, { id }]) => [name, id])),
    redoesWork:
      (rerun?.from_steps ?? []).some((name) => begun.get(name)?.end === 'SUCCEEDED' && !aftermath.has(name)) ||
      [...plan].every(([name, again]) => again === 'WHOLE' || decided.has(name)),
  };
}

/** Reviews whether the failed run of a step can go on where it was, at any depth. */
export async function reviewStep(store: ObstacleStore, id: string, current: CurrentJob): Promise<PlanRow[]> {
  const row = await store.status.findInstance({ id });
  if (row === undefined || (await succeededAlone(store, row))) return [];
  if (await hasFailedForGap(store, row)) return gapObstacle;
  if (isUnknownEnd(row.endCause)) return obstacle('UNKNOWN', row.message || row.endCause);
  if (row.endCause === 'END_CAUSE_STEP_RETRIED_ALONE' && !proxiedStep(jobOf(row)))
    return obstacle('REPEATS', row.message || row.endCause);
  const alone = await workAlone(store, row);
  if (alone !== undefined) return obstacle('REPEATS', alone);
  const job = jobOf(row);
  if (proxiedStep(job)) {
    const there = await runElsewhere(store, row);
    return there ? reviewStep(store, there.id, current) : [];
  }
  if (!job.workflow)
    return [
      ...durableObstacles(await journalOf(store, row)),
      ...(await runnerObstacles(store, row)),
      ...(row.handlers ? await reviewHandler(store, undefined, row) : []),
    ];
  const { resumed, later, keptUndone, unknown } = await stepsOf(store, row, null, current);
  const reviews = [unknown ? gapObstacle : []];
  for (const [name, inner] of resumed)
    reviews.push(
      await reviewStep(store, inner, forEachOfRun(job.workflow) ? current : currentStep(current, name)?.job),
    );
  // The options of the outer retry would repeat the work of all other steps or items too.
  const undone = [...keptUndone, ...later].map(({ from_steps: steps = [], ...each }) => {
    const options = steps.length > 0 ? fromStepOptions(steps) : '--from-start';
    const advice = `to do that work again, first finish "lts job retry ${id} ${options}", then retry the run around it`;
    return { ...each, text: `${withoutAdvice(each.text)}; ${advice}` };
  });
  return [...reviews, undone].flat();
}

/** Names a step in the obstacles that it has, and adds advice to them. */
export function ofStep(name: string, rows: readonly PlanRow[], advice: string): PlanRow[] {
  return rows.map((row) =>
    row.force_reason ? { ...row, text: `step ${name} cannot be resumed: ${row.text}${advice}` } : row,
  );
}

/** Returns a text if a step has done work of which its workflow does not know: too late, or in reruns by its own id. */
async function workAlone(store: ObstacleStore, step: InstanceRow): Promise<string | undefined> {
  const runs = await withReruns(store, [step]);
  for (const run of runs) {
    if (run.endedAt === 0 || run.state === 'SUCCEEDED')
      return `it was retried separately as run ${run.id}, which is still live or has succeeded`;
    const late = await lateSuccess(store, run);
    if (late !== undefined) return late;
  }
  for (const { id } of runs.slice(1))
    if (await mayHaveDoneWork(store, id))
      return `a separate retry has done part of its work, which "lts job retry ${runs.at(-1)?.id}" finishes`;
  return undefined;
}

/** Returns a text if a run that is no workflow would begin without its checkpoint. */
async function lostCheckpoint(store: ObstacleStore, row: InstanceRow): Promise<string | undefined> {
  const checkpoint = row.state === 'SUCCEEDED' ? '' : row.runState?.checkpoint;
  if (!checkpoint) return undefined;
  const survey = new PartSurvey();
  for await (const parts of partOutlines(store, row.id)) {
    // Only built-in jobs have hidden values.
    const builtIn: PartOutline[] = [];
    for (const part of parts.filter((each) => !each.addedBy && batchOf(each) === undefined))
      if (part.type.startsWith('lts.')) builtIn.push(part);
      else survey.add({ task_id: part.taskId });
    for await (const { job } of withJobs(store, builtIn)) survey.add(decodeJob(job));
  }
  if (survey.count === 0) return undefined;
  if (jobOf(row).sharding) return `run ${row.id} would begin without its checkpoint, because it has shards`;
  const wasPolled = leaseMsOf((await store.status.listAttempts(row.id)).at(-1)?.incarnation ?? '') !== undefined;
  const why = wasPolled ? 'only the Node.js library takes over parts' : survey.obstacle(checkpoint);
  return why && `run ${row.id} would begin without its checkpoint, because ${why}`;
}
