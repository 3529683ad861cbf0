import { LtsError } from '../../../../shared/errors/lts-error.ts';
import { journalOf } from '../../core/queue/stored-journal.ts';
import { isCompletedWithoutParts } from '../../../../shared/job/ends/end-cause.ts';
import type { Job__Output } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import type { Rerun } from '../../../../shared/grpc/generated/lts/v1/Rerun.ts';
import type { RetryJobsRequest__Output } from '../../../../shared/grpc/generated/lts/v1/RetryJobsRequest.ts';
import { readJournal } from '../../../../shared/workflow/journal.ts';
import {
  forceReasonsOf,
  listed,
  obstacle,
  type PlanRow,
  remark,
  withoutAdvice,
} from '../../../../shared/rerun/plan.ts';
import { enclosingRunOf } from '../../core/reads/enclosing-run.ts';
import { storedSteps } from '../../core/reads/stored-steps.ts';
import { withRepeated, withReruns } from '../../store/find-runs.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';
import { durableRerunOf } from './durable-rerun.ts';
import { type EditedShards, editedShards } from './edited-shards.ts';
import { editedSteps } from './edited-steps.ts';
import { lateSuccess } from './late-success.ts';
import { supersededPart } from './later-parts.ts';
import { type OptionalRerun, optionalRerunOf } from './optional-steps.ts';
import { cutPart, repeatedCode } from './repeated-code.ts';
import { choosesSteps, rerunOf } from './rerun-of.ts';
import { addedPartsObstacle, addersIn } from '../../core/history/adding-parts.ts';
import { hasSavedWork, type ObstacleStore } from '../../core/history/done-work.ts';
import {
  gapObstacle,
  hasFailedForGap,
  isWorkDeleted,
  ofStep,
  proxyObstacle,
  reviewStep,
  runnerObstacles,
  stepsOf,
  unconfirmedReplay,
} from './rerun-obstacles.ts';
import { jobOf } from '../waiting/run-state.ts';
import { reviewUndoneAround } from './undone-around.ts';
import { currentJobOf, currentStep, type HandlerEntries, reviewHandler } from './undone-work.ts';
import { withdrawnRerun } from '../../core/history/withdrawn-rerun.ts';
import { cutOff, maxParts, WorkRows } from './work-rows.ts';
import { hasParts } from '../../core/queue/part-pages.ts';
import { findRejections, overruledIn, rejectionRows } from './rejections.ts';
import { unfinishedUndos } from './unfinished-undos.ts';

type Store = ObstacleStore & WithStatus<'findSchedule' | 'listInstances' | 'countMessages'>;

/** The fields that tie a new run to the ended one, and the rows of its plan. */
export interface RerunPlan {
  again: Pick<Job__Output, 'repeats' | 'rerun'> & Pick<EditedShards, 'sharding'>;
  rows: PlanRow[];
}

/** Decides what the rerun of an ended run keeps, and finds what needs force. */
export async function planRerun(
  { store, catalog }: { store: Store; catalog: HandlerEntries },
  row: InstanceRow,
  request: RetryJobsRequest__Output,
): Promise<RerunPlan> {
  if (row.erased) throw new LtsError('RUN_ERASED', `run ${row.id} was erased, so it cannot run again`);
  const job = jobOf(row);
  const around = await enclosingRunOf(store, row);
  const rows = [...(await repeatedWork(store, row, request.only_failed)), ...(await unfinishedUndos(store, row))];
  const isChosen = choosesSteps(request);
  const undone = around ? await reviewUndoneAround(store, row, request.only_failed || isChosen) : [];
  const mayGoOn = forceReasonsOf(undone).length === 0;
  rows.push(...undone, ...remark('NOTE', around && (await aloneWarning(store, around, mayGoOn))));
  const journal = await journalOf(store, row);
  const hasSteps = journal !== undefined;
  const keeps = (request.only_failed || isChosen) && (hasSteps || (await canGoOn(store, row, job)));
  if (!keeps) return { again: { repeats: '', rerun: null }, rows: rows.concat(await wholeRun(store, row, request)) };
  await refuseErasedWork(store, row);
  const isDeleted = await isWorkDeleted(store, row);
  if (row.state === 'SUCCEEDED' && job.followers.length > 0 && request.from_steps.length === 0)
    rows.push(
      ...remark('RUNS', 'its downstream schedules start again, except those that run once for each data period'),
    );
  const stored = job.workflow ? await storedSteps(store, row, job.rerun) : undefined;
  const durable = journal && durableRerunOf(row, journal, request);
  const isNamedSuccess = row.state === 'SUCCEEDED' && request.instance_id !== '' && !isChosen;
  const optional = job.workflow && isNamedSuccess ? await optionalRerunOf(store, row) : undefined;
  const chosen = durable ? durable.rerun : (optional?.rerun ?? rerunOf(job, stored?.rerun ?? {}, request));
  const rejections = stored
    ? await findRejections(store, row, [...request.succeeded_steps, ...request.skipped_steps])
    : {};
  const rerun = chosen && { ...chosen, overruled: overruledIn(chosen, { ...stored?.overruled, ...rejections }) };
  const { sharding, obstacle: ofShards } = await editedShards(store, row, job);
  const edits = [...obstacle('CHANGED', ofShards), ...(await editedSteps(store, row, rerun))];
  const handler = await reviewHandler(store, catalog, row);
  const own = job.workflow
    ? await reviewSteps(store, row, { rerun, isChosen, optional }, handler)
    : [...(await runnerObstacles(store, row)), ...handler];
  const found = rows.concat(
    isDeleted || (await hasFailedForGap(store, row)) ? gapObstacle : [],
    remark('NOTE', sharding && 'the retry keeps the shards of the ended run, not those of the edit'),
    edits,
    rejectionRows(rejections),
    durable?.obstacles ?? [],
    own,
    await repeatedCode(store, row, job, hasSteps),
    remark('UNCERTAIN', !isChosen && row.state !== 'SUCCEEDED' && (await cutPart(store, row))),
  );
  const work = new WorkRows(
    store,
    found,
    forceReasonsOf(edits).length > 0,
    maxParts[request.instance_id ? 'named' : 'inBulk'],
  );
  return {
    again: { repeats: isDeleted ? '' : row.id, rerun, ...(sharding && { sharding }) },
    rows: [...(await work.of(row, '', rerun, await currentJobOf(store, row))), ...found],
  };
}

async function refuseErasedWork(store: Store, row: InstanceRow): Promise<void> {
  const erased = (await withRepeated(store, row)).find((run) => run.erased);
  if (erased)
    throw new LtsError(
      'RUN_ERASED',
      `run ${row.id} repeats the erased run ${erased.id}, so it can only run again with --from-start`,
    );
}

/** Returns the rows of a rerun that keeps nothing. */
async function wholeRun(store: Store, row: InstanceRow, request: RetryJobsRequest__Output): Promise<PlanRow[]> {
  const rows = [...listed('RUNS', 'run', [row.taskId]), ...cutOff([row], ''), ...(await leftMessages(store, row))];
  const withSaved = (text: string): PlanRow[] => rows.concat(listed('RUNS', 'saved_work', [row.taskId], { text }));
  const checkpoint = row.runState?.checkpoint;
  if (readJournal(checkpoint)) return withSaved('its durable steps all run again, with new idempotency keys');
  if (request.only_failed || row.state === 'SUCCEEDED') return rows;
  // A filter may have very many plain jobs, which cost one read each.
  const isPlain = !checkpoint && !jobOf(row).repeats && !jobOf(row).workflow && !(await hasParts(store, row));
  if (isPlain || !(await hasSavedWork(store, row.id))) return rows;
  return withSaved('the work that it has saved runs again too');
}

/** A rerun from the start gets no messages. The senders of `sendOrStart` rely on each being processed. */
async function leftMessages(store: Store, { id, state, passesMessages }: InstanceRow): Promise<PlanRow[]> {
  if (!passesMessages || state === 'SUCCEEDED') return [];
  const { unread, received } = await store.status.countMessages(id);
  const count = unread + received;
  return obstacle(
    'CHANGED',
    count > 0 && `a run from the start gets none of its ${count} messages; leave out --from-start to keep them`,
  );
}

/** Finds work that the rerun would repeat or miss, and of which the run itself shows nothing. */
async function repeatedWork(store: Store, row: InstanceRow, keepsWork: boolean): Promise<PlanRow[]> {
  const done =
    (await lateSuccess(store, row)) ??
    (await supersededPart(store, row)) ??
    (await addedPartsObstacle(store, row)) ??
    (await proxyObstacle(store, row, keepsWork)) ??
    (keepsWork && (await withdrawnRerun(store, row)));
  return [...obstacle('REPEATS', done), ...obstacle('UNKNOWN', !keepsWork && unconfirmedReplay(row))];
}

/** A shard or part can go on alone only from a checkpoint, and not if it has added parts, since they belong to its run. */
async function canGoOn(store: Store, { id, parent, runState }: InstanceRow, job: Job__Output): Promise<boolean> {
  if (parent === undefined || job.parent?.step) return true;
  return Boolean(runState?.checkpoint) && !(await addersIn(store, parent)).some((adder) => adder.id === id);
}

/** @param mayGoOn whether the run around may go on where it was, since none of the work before is undone */
async function aloneWarning(store: Store, runId: string, mayGoOn: boolean): Promise<string> {
  const run = await store.status.findInstance({ id: runId });
  const newest = (await withReruns(store, run ? [run] : [])).at(-1);
  const advice = `; to resume that run: lts job retry ${newest?.id ?? runId}`;
  return `it belongs to run ${runId}, which does not get the new result${mayGoOn && !isCompletedWithoutParts(newest?.endCause) ? advice : ''}`;
}

/** Finds why a workflow cannot go on from its failed steps. Throws NOT_CHANGEABLE if it has none. */
async function reviewSteps(
  store: Store,
  row: InstanceRow,
  { rerun, isChosen, optional }: { rerun: Rerun | null; isChosen: boolean; optional: OptionalRerun | undefined },
  handler: PlanRow[],
): Promise<PlanRow[]> {
  const current = await currentJobOf(store, row);
  const { resumed, unknown, unfinished, later, keptUndone, redoesWork, keepsAny } = await stepsOf(
    store,
    row,
    rerun,
    current,
  );
  for (const [name, id] of optional?.runs ?? []) resumed.set(name, id);
  if (!isChosen && row.state === 'SUCCEEDED' && resumed.size === 0 && !optional) {
    const [name, id] = [...unfinished][0] ?? [];
    const alone = id
      ? `; if no other step has done the work of step ${name}, finish it with "lts job retry ${id}"`
      : '';
    const from =
      name &&
      id &&
      !(await hasSavedWork(store, id)) &&
      (await stepsOf(store, row, { ...rerun, from_steps: [name] }, current));
    const isHarmless = from && forceReasonsOf([...from.later, ...from.keptUndone]).length === 0;
    const onwards = isHarmless ? `; or, to run the steps after it too, use --from-step ${name} on this run` : '';
    throw new LtsError(
      'NOT_CHANGEABLE',
      `run ${row.id} succeeded, because the workflow continued after its failed steps${alone}${onwards}`,
    );
  }
  const lost = unknown ?? rerun?.resumed_steps?.find((name) => !resumed.has(name));
  const reviews = [...(keepsAny ? later : []), ...handler].flatMap((each) =>
    each.force_reason && isChosen && redoesWork ? remark('NOTE', withoutAdvice(each.text)) : each,
  );
  const after = [...keptUndone, ...reviews];
  const advice = (name: string): string =>
    forceReasonsOf(after).length > 0 ? '' : `; if all of its work is done, use --succeeded-step ${name}`;
  const rows = [lost ? ofStep(lost, gapObstacle, advice(lost)) : [], remark('RUNS', optional?.warning)];
  for (const [name, id] of resumed)
    rows.push(ofStep(name, await reviewStep(store, id, currentStep(current, name)?.job), advice(name)));
  rows.push(after);
  for (const [name, id] of unfinished)
    if (rerun?.from_steps?.includes(name) && (await hasSavedWork(store, id)))
      rows.push(remark('RUNS', `step ${name} starts over, and repeats the work that it has saved`));
  return rows.flat();
}
