import { LtsError } from '../../../shared/errors/lts-error.js';
import { isCompletedWithoutParts } from '../../../shared/job/ends/end-cause.js';
import type { Job__Output } from '../../../shared/grpc/generated/lts/v1/Job.js';
import type { Rerun } from '../../../shared/grpc/generated/lts/v1/Rerun.js';
import type { RetryJobsRequest__Output } from '../../../shared/grpc/generated/lts/v1/RetryJobsRequest.js';
import { readJournal } from '../../../shared/workflow/journal.js';
import { enclosingRunOf } from '../status/enclosing-run.js';
import { storedSteps } from '../status/stored-steps.js';
import { withRetries } from '../store/find-runs.js';
import type { InstanceRow, WithStatus } from '../store/status-store.js';
import { durableRerunOf } from './durable-rerun.js';
import { type EditedShards, editedShards } from './edited-shards.js';
import { editedSteps } from './edited-steps.js';
import { lateSuccess } from './late-success.js';
import { supersededPart } from './later-parts.js';
import { type OptionalRetry, optionalRetryOf } from './optional-steps.js';
import { cutPart, repeatedCode } from './repeated-code.js';
import { choosesSteps, rerunOf } from './rerun-of.js';
import { addedPartsObstacle, addersIn, reviewAdders } from '../queue/rerun/adding-parts.js';
import { hasSavedWork, type ObstacleStore } from '../queue/rerun/done-work.js';
import {
  gapObstacle,
  hasFailedForGap,
  isWorkDeleted,
  joinReviews,
  listObstacles,
  proxyObstacle,
  refuseUnforced,
  reviewOf,
  reviewStep,
  runnerObstacles,
  stepsOf,
  unconfirmedReplay,
  withoutAdvice,
} from './retry-obstacles.js';
import { jobOf } from '../manage/run-state.js';
import { currentJobOf, currentStep, type HandlerEntries, type Review, reviewHandler } from './undone-work.js';
import { withdrawnRetry } from '../queue/rerun/withdrawn-retry.js';

type Store = ObstacleStore & WithStatus<'findSchedule' | 'listInstances'>;

/** The fields that tie a new run to the ended one, and a warning for the caller, which may be empty. */
export interface RetryPlan {
  again: Pick<Job__Output, 'repeats' | 'rerun'> & Pick<EditedShards, 'sharding'>;
  warning: string;
}

/**
 * Decides what the retry of an ended run keeps. Throws NOT_CHANGEABLE if it would build on work that was undone, or repeat
 * work that may be done.
 */
export async function planRetry(
  { store, catalog }: { store: Store; catalog: HandlerEntries },
  row: InstanceRow,
  request: RetryJobsRequest__Output,
): Promise<RetryPlan> {
  const job = jobOf(row);
  const around = await enclosingRunOf(store, row);
  const done = request.force ? undefined : await repeatedWork(store, row, request.only_failed);
  if (done) refuseUnforced(done);
  const warnings = around === undefined ? [] : [await aloneWarning(store, around)];
  const journal = readJournal(row.runState?.checkpoint);
  const hasSteps = journal !== undefined;
  const keeps = (request.only_failed || choosesSteps(request)) && (hasSteps || (await canGoOn(store, row, job)));
  if (!keeps && hasSteps) warnings.push('its durable steps all run again, with new keys; --only-failed keeps them');
  else if (!keeps && (await dropsWork(store, row, request)))
    warnings.push('the work that it has saved runs again too; --only-failed keeps that');
  if (!keeps) return { again: { repeats: '', rerun: null }, warning: warnings.join('; ') };
  const isDeleted = await isWorkDeleted(store, row);
  if (row.state === 'SUCCEEDED' && job.followers.length > 0 && request.from_steps.length === 0)
    warnings.push('its followers start again, except those that run once for each data period');
  const isChosen = choosesSteps(request);
  const decided = job.workflow ? (await storedSteps(store, row, job.rerun)).rerun : {};
  const durable = journal && durableRerunOf(row, journal, request);
  const isNamedSuccess = row.state === 'SUCCEEDED' && request.instance_id !== '' && !isChosen;
  const optional = job.workflow && isNamedSuccess ? await optionalRetryOf(store, row) : undefined;
  const rerun = durable ? durable.rerun : (optional?.rerun ?? rerunOf(job, decided, request));
  const { sharding, obstacle: ofShards } = await editedShards(store, row, job);
  const edits = await editedSteps(store, row, rerun);
  const handler = await reviewHandler(store, catalog, row);
  const own = job.workflow
    ? await reviewSteps(store, row, { rerun, isChosen, optional }, handler)
    : joinReviews([reviewOf(await runnerObstacles(store, row)), handler, await reviewAdders(store, row)]);
  const gap = isDeleted || (await hasFailedForGap(store, row)) ? [gapObstacle] : [];
  const obstacles = gap.concat(ofShards ?? [], edits.obstacles, durable?.obstacles ?? [], own.obstacles);
  if (obstacles.length > 0 && !request.force) refuseUnforced(listObstacles(obstacles));
  if (obstacles.length > 0) warnings.push(`forced in spite of: ${listObstacles(obstacles.map(withoutAdvice))}`);
  if (sharding) warnings.push('it keeps the shards of the ended run, which the schedule has no longer');
  const cut = isChosen || row.state === 'SUCCEEDED' ? undefined : await cutPart(store, row);
  const repeated = await repeatedCode(store, row, job, hasSteps);
  return {
    again: { repeats: isDeleted ? '' : row.id, rerun, ...(sharding && { sharding }) },
    warning: warnings.concat(edits.warnings, own.warnings, repeated ?? [], cut ?? []).join('; '),
  };
}

/** Whether a full retry repeats work that has not failed. A filter spares plain jobs the reads, since it may have very many. */
async function dropsWork(store: Store, row: InstanceRow, request: RetryJobsRequest__Output): Promise<boolean> {
  const { workflow, sharding } = jobOf(row);
  const isChecked = request.instance_id !== '' || row.scheduledAt > 0 || Boolean(workflow ?? sharding);
  return isChecked && !request.only_failed && row.state !== 'SUCCEEDED' && hasSavedWork(store, row.id);
}

/** Returns a text if the retry would repeat work of which the run itself shows nothing. */
async function repeatedWork(store: Store, row: InstanceRow, keepsWork: boolean): Promise<string | undefined> {
  const done =
    (await lateSuccess(store, row)) ??
    (await supersededPart(store, row)) ??
    (await addedPartsObstacle(store, row)) ??
    (await proxyObstacle(store, row, keepsWork));
  return done ?? (keepsWork ? withdrawnRetry(store, row) : unconfirmedReplay(row));
}

/** A shard or part can go on alone only from a checkpoint, and not if it has added parts, since they belong to its run. */
async function canGoOn(store: Store, { id, parent, runState }: InstanceRow, job: Job__Output): Promise<boolean> {
  if (parent === undefined || job.parent?.step) return true;
  return Boolean(runState?.checkpoint) && !(await addersIn(store, parent)).some((adder) => adder.id === id);
}

async function aloneWarning(store: Store, runId: string): Promise<string> {
  const run = await store.status.findInstance({ id: runId });
  const newest = (await withRetries(store, run ? [run] : [])).at(-1);
  const advice = `; to go on with that: lts job retry ${newest?.id ?? runId} --only-failed`;
  return `it belongs to run ${runId}, which does not get the new result${isCompletedWithoutParts(newest?.endCause) ? '' : advice}`;
}

/** Finds why a workflow cannot go on from its failed steps. Throws NOT_CHANGEABLE if it has none. */
async function reviewSteps(
  store: Store,
  row: InstanceRow,
  { rerun, isChosen, optional }: { rerun: Rerun | null; isChosen: boolean; optional: OptionalRetry | undefined },
  handler: Review,
): Promise<Review> {
  const current = await currentJobOf(store, row);
  const { resumed, unknown, unfinished, later, redoesWork } = await stepsOf(store, row, rerun, current);
  for (const [name, id] of optional?.runs ?? []) resumed.set(name, id);
  if (!isChosen && row.state === 'SUCCEEDED' && resumed.size === 0 && !optional) {
    const [name, id] = [...unfinished][0] ?? [];
    const alone = id
      ? `; if nothing has made up for step ${name}, finish it with "lts job retry ${id} --only-failed"`
      : '';
    throw new LtsError('NOT_CHANGEABLE', `run ${row.id} succeeded, and has gone on from its failures${alone}`);
  }
  const lost = unknown ?? rerun?.resumed_steps?.find((name) => !resumed.has(name));
  const reviews = [reviewOf(lost ? [stepObstacle(lost, gapObstacle)] : [], optional ? [optional.warning] : [])];
  for (const [name, id] of resumed) {
    const { obstacles, warnings } = await reviewStep(store, id, currentStep(current, name)?.job);
    reviews.push(
      reviewOf(
        obstacles.map((reason) => stepObstacle(name, reason)),
        warnings,
      ),
    );
  }
  const after = joinReviews([later, handler]);
  reviews.push(
    isChosen && redoesWork ? reviewOf([], after.obstacles.map(withoutAdvice).concat(after.warnings)) : after,
  );
  for (const [name, id] of unfinished)
    if (rerun?.from_steps?.includes(name) && (await hasSavedWork(store, id)))
      reviews.push(reviewOf([], [`step ${name} starts over, and repeats the work that it has saved`]));
  return joinReviews(reviews);
}

function stepObstacle(name: string, reason: string): string {
  return `step ${name} cannot go on: ${reason}; if all of its work is done, use --succeeded-step ${name}`;
}
