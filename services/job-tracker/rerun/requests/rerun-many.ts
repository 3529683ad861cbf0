import type { StartCheck } from '../../../../shared/access/job-rights.js';
import { LtsError, toLtsError } from '../../../../shared/errors/lts-error.js';
import { quoted } from '../../../../shared/errors/quoted.js';
import { type Reason, reasons } from '../../../../shared/errors/reasons.js';
import type { Job__Output } from '../../../../shared/grpc/generated/lts/v1/Job.js';
import type { RetryJobsRequest__Output } from '../../../../shared/grpc/generated/lts/v1/RetryJobsRequest.js';
import type { RetriedJob } from '../../../../shared/grpc/generated/lts/v1/RetriedJob.js';
import type { SubmitResult } from '../../../../shared/grpc/generated/lts/v1/SubmitResult.js';
import { asRepeated, decodeJob, encodeJob, withInstanceId } from '../../../../shared/grpc/codecs/job-codec.js';
import { isId } from '../../../../shared/ids.js';
import { checkJob } from '../../../../shared/job/check-job.js';
import { groupForm } from '../../../../shared/job/job-names.js';
import { isTaskId } from '../../../../shared/job/names/name-rule.js';
import { isSchedule } from '../../../../shared/job/check-schedule.js';
import { jobFieldNamed } from '../../../../shared/job/job-fields.js';
import { unknownField } from '../../../../shared/job/unknown-field.js';
import { fixedPeriodOf } from '../../../../shared/calendar/data-period.js';
import { counted } from '../../../../shared/text/counted.js';
import type { Clock } from '../../../../shared/time/clock.js';
import { withLinkedTrace } from '../../../../shared/trace/job-bytes.js';
import type { Ownership } from '../../lead/ownership.js';
import { closesPeriod, periodOfRow } from '../../schedule/periods/run-periods.js';
import { isFinal, type FinalState } from '../../store/instance-state.js';
import { hasParts } from '../../queue/part-pages.js';
import type { ObstacleStore } from '../history/done-work.js';
import type { LockTask, RepairLocks } from '../history/repair-locks.js';
import type { Searches } from '../../status/searches.js';
import type { InstanceRow, WithStatus } from '../../store/status-store.js';
import type { ScheduleControl } from '../../manage/schedules/schedule-control.js';
import type { TriggerOrder } from '../../manage/schedules/trigger-order.js';
import type { Admission } from '../../admit/admission.js';
import { causeOf } from '../../status/failure-cause.js';
import { endedFilter } from '../../status/ended-filter.js';
import { FailureStates, type RepairStore } from '../../status/repairs/failure-states.js';
import { judgePlan } from './judge-plan.js';
import { LaterRuns } from './later-runs.js';
import { reviewRivals, RivalRuns, sampledWarning } from './rival-runs.js';
import type { PastReruns } from './past-reruns.js';
import { withExtent } from './rerun-extent.js';
import { choosesSteps } from './rerun-of.js';
import { rerunIdOf } from '../../store/rerun-id.js';
import { taskOfStep } from '../../../../shared/workflow/step-elsewhere.js';
import { enclosingRunOf, outermostRunOf } from '../../status/enclosing-run.js';
import { RerunOrder, tokenForm } from './rerun-order.js';
import { planRerun, type RerunPlan } from './rerun-plan.js';
import { currentJobOf, type HandlerEntries } from './undone-work.js';
import { hasDroppedWork } from '../history/withdrawn-rerun.js';
import { pageSize } from '../../../../shared/grpc/pages.js';
import { forceReasonsOf, type PlanRow } from '../../../../shared/rerun/plan.js';
import { jobOf } from '../../manage/run-state.js';

const failedStates: readonly FinalState[] = ['FAILED', 'LOST', 'CANCELLED'];

export interface RerunDeps {
  ownership: Pick<Ownership, 'require'>;
  store: ObstacleStore &
    RepairStore &
    WithStatus<'listInstances' | 'countMessages' | 'findSchedule' | 'findPastPeriods'>;
  admission: Pick<Admission, 'rerun'>;
  schedules: Pick<ScheduleControl, 'trigger'>;
  catalog: HandlerEntries;
  pastReruns: PastReruns;
  repairLocks: RepairLocks;
  searches: Searches;
  clock: Clock;
  /** The check of the jobs that the caller may start. */
  checkStart?: StartCheck | undefined;
}

/** An ended run with the result of its rerun. */
export interface RerunAnswer extends Omit<RetriedJob, 'instance'> {
  row: InstanceRow;
}

/** A page of rerun jobs. */
export interface RerunPage {
  answers: RerunAnswer[];
  nextToken: string;
  skipped: number;
  warnings?: string[];
}

const [maxRows, maxWarnings] = [1_000, 100];
/** Number of jobs whose bytes are in memory at once. */
const chunkRows = 50;
/** Approximate maximum duration of a step. Its caller waits for ten seconds. */
const stepMs = 2_000;
/** Size of the plans at which a page ends, in characters. A reply has room for 4 MiB. */
const maxPlansLength = 500_000;

/**
 * Runs one step of a rerun. Only the token holds the position, and the id of a new run depends on the ended one. So a
 * repeated step, here or at the next owner of the group, runs nothing twice.
 */
export async function rerunMany(deps: RerunDeps, request: RetryJobsRequest__Output): Promise<RerunPage> {
  check(request);
  deps.ownership.require(request.node_group);
  if (request.instance_id !== '') return rerunOne(deps, request);
  // The wait for the lock counts, so that concurrent steps still answer in time.
  const until = deps.clock.monotonic() + stepMs;
  const step = (lock: LockTask): Promise<RerunPage> => rerunByFilter(deps, request, until, lock);
  if (request.dry_run) return step(() => Promise.resolve());
  return deps.repairLocks.runForFilter({ nodeGroup: request.node_group, taskId: request.task_id }, step);
}

async function rerunByFilter(
  deps: RerunDeps,
  request: RetryJobsRequest__Output,
  until: number,
  lock: LockTask,
): Promise<RerunPage> {
  const { store, clock, searches } = deps;
  const filter = { ...endedFilter(request), nodeGroup: request.node_group, limit: maxRows };
  const max = pageSize(request.page_size, maxRows, maxRows);
  const [later, rivals] = [new LaterRuns(store), new RivalRuns(store)];
  const isStillOwed = async (row: InstanceRow): Promise<boolean> => {
    if ((await store.status.findInstance({ id: rerunIdOf(row) })) !== undefined) return false;
    return (await rivals.isOwed(row, filter.states)) ?? !(await later.has(row));
  };
  const warnings: string[] = [];
  const hasNoSample = async (row: InstanceRow): Promise<boolean> => {
    const sample = await rivals.sampleOf(row);
    if (sample && warnings.length < maxWarnings) warnings.push(sampledWarning(row, sample));
    return sample === undefined;
  };
  const done: RerunPage = { answers: [], skipped: 0, warnings, nextToken: request.page_token };
  const order = new RerunOrder(
    (before) => searches.run(() => store.status.listInstances({ ...filter, before })),
    request.page_token,
  );
  let [plansLength, dismissed] = [0, 0];
  do {
    const found = await order.next(Math.min(chunkRows, max - done.answers.length));
    const matching = found.filter((row) => request.cause === '' || causeOf(row) === request.cause);
    // A step or part runs again with its run.
    const runs = await where(matching, async (row) => (await enclosingRunOf(store, row)) === undefined);
    const outermost = runs.filter(({ dismissal }) => dismissal === undefined);
    dismissed += runs.length - outermost.length;
    await Promise.all(outermost.map(({ taskId }) => lock(taskId)));
    const owed = await where(outermost, isStillOwed);
    const states = await new FailureStates(store).add(owed);
    const repaired = request.with_repaired ? [] : owed.filter(({ id }) => states.of(id)?.state === 'REPAIRED');
    const rows = owed.filter((row) => !repaired.includes(row));
    warnings.push(...repaired.slice(0, Math.max(0, maxWarnings - 1 - warnings.length)).map(repairedWarning));
    done.skipped += outermost.length - rows.length;
    const answers = await rerunAll(deps, await where(rows, hasNoSample), request);
    done.answers.push(...answers);
    done.nextToken = order.token;
    if ((plansLength += JSON.stringify(answers.map(({ plan }) => plan)).length) > maxPlansLength) break;
  } while (done.nextToken !== '' && done.answers.length < max && clock.monotonic() < until && !isExhausted(done));
  if (dismissed > 0) warnings.push(dismissedWarning(dismissed));
  return done;
}

function dismissedWarning(count: number): string {
  return `${counted(count, 'dismissed failure was', 'dismissed failures were')} left out; to retry a dismissed run, give its instance id`;
}

function repairedWarning({ id, taskId }: InstanceRow): string {
  return `skipped run ${id} of ${taskId}, because its schedule has succeeded since; to run it: lts job retry ${id}`;
}

async function where(rows: InstanceRow[], test: (row: InstanceRow) => Promise<boolean>): Promise<InstanceRow[]> {
  const passes = await Promise.all(rows.map(test));
  return rows.filter((_row, i) => passes[i]);
}

/** Whether further jobs would be refused as well. */
function isExhausted({ answers }: RerunPage): boolean {
  return answers.some(
    ({ reason }) => reason !== undefined && reasons[reason as Reason].code === reasons.BACKLOG_FULL.code,
  );
}

/** Reruns the named run, even if its task has run since. A refusal becomes the error of the call. */
async function rerunOne(deps: RerunDeps, request: RetryJobsRequest__Output): Promise<RerunPage> {
  const { instance_id: id, node_group: nodeGroup } = request;
  const row = await deps.store.status.findInstance({ id });
  if (row === undefined || row.nodeGroup !== nodeGroup)
    throw new LtsError(
      'INSTANCE_NOT_FOUND',
      `group ${nodeGroup} has no instance ${id}; check the id and the group, or it ended too long ago to be kept (--retention, --retention-size)`,
    );
  if (!isFinal(row.state))
    throw new LtsError('NOT_ENDED', `instance ${id} is ${row.state}; only ended jobs can run again`);
  if (
    request.only_failed &&
    !choosesSteps(request) &&
    row.state === 'SUCCEEDED' &&
    !(await hasParts(deps.store, row, failedStates))
  )
    throw new LtsError(
      'INVALID_ARGUMENT',
      `run ${id} succeeded, and no part of it failed; retry a failure inside a succeeded step by its own id`,
    );
  const outermost = await outermostRunOf(deps.store, row);
  const answer = await deps.repairLocks.run(outermost, async () =>
    rerunEnded(deps, row, outermost, await withExtent(deps.store, row, request)),
  );
  if (answer?.outcome === 'RETRY_OUTCOME_REJECTED') {
    const options = answer.plan && { forceReasons: forceReasonsOf(answer.plan) };
    throw new LtsError((answer.reason ?? 'INTERNAL') as Reason, answer.message ?? '', options);
  }
  return { answers: answer === undefined ? [] : [answer], nextToken: '', skipped: 0 };
}

async function rerunEnded(
  deps: RerunDeps,
  row: InstanceRow,
  outermost: InstanceRow,
  request: RetryJobsRequest__Output,
): Promise<RerunAnswer | undefined> {
  const { store } = deps;
  const rerun = await store.status.findInstance({ id: rerunIdOf(row) });
  const isDropped = rerun !== undefined && request.only_failed && (await hasDroppedWork(store, row, rerun));
  const known = isDropped ? await store.status.findInstance({ id: rerunIdOf(rerun) }) : rerun;
  if (known !== undefined) return { row, ...alreadyRerun(known.id) };
  const isRepeat = row.state === 'SUCCEEDED' && (!request.only_failed || choosesSteps(request));
  const rivals = isRepeat ? [] : await reviewRivals(new RivalRuns(store), row, outermost);
  const [answer] = await rerunAll(deps, [rerun ?? row], request, { row, outermost, rivals });
  return answer && { ...answer, row };
}

/**
 * Plans all reruns, then starts them in the order of the rows.
 *
 * @param named the run whose work a single rerun keeps, with the run around it and the rows about its period
 */
async function rerunAll(
  deps: RerunDeps,
  rows: readonly InstanceRow[],
  request: RetryJobsRequest__Output,
  named?: { row: InstanceRow; outermost: InstanceRow; rivals: PlanRow[] },
): Promise<RerunAnswer[]> {
  const planOf = async (row: InstanceRow): Promise<RerunPlan> => {
    if (request.dry_run && !named) deps.checkStart?.((await currentJobOf(deps.store, row)) ?? jobOf(row));
    const { again, rows: found } = await planRerun(
      deps,
      row,
      named ? request : await withExtent(deps.store, row, request),
    );
    return {
      again,
      rows: readable(deps, row, [...(named ? readable(deps, named.outermost, named.rivals) : []), ...found]),
    };
  };
  const planned = await Promise.all(
    rows.map(async (row) => {
      const stored = (await deps.store.status.findInstance({ id: row.id })) ?? row;
      const plan = await planOf(stored.erased ? stored : (named?.row ?? stored)).catch((error: unknown) =>
        toLtsError(error),
      );
      const job = stored.job ?? Buffer.alloc(0);
      return { row, job, plan, hasLedger: await deps.pastReruns.concerns(row, job) };
    }),
  );
  const start = async ({ row, job, plan, hasLedger }: (typeof planned)[number]): Promise<RerunAnswer> => {
    if (plan instanceof LtsError) return { row, ...refused(plan, rerunIdOf(row)) };
    const verdict = judgePlan(plan.rows, request.force);
    if (verdict.refusal) return { row, plan: verdict.plan, ...refused(verdict.refusal, rerunIdOf(row)) };
    const outcome = request.dry_run ? {} : await runAgain(deps, { row, job, hasLedger }, request.payload, plan.again);
    const runs = request.dry_run || outcome.outcome === 'RETRY_OUTCOME_ACCEPTED';
    const message = verdict.warnings.join('; ');
    return { row, ...(message && { message }), ...(runs && { plan: verdict.plan }), ...outcome };
  };
  const answers: Promise<RerunAnswer>[] = [];
  for (const each of planned) {
    answers.push(start(each));
    // A run of a schedule is stored only after reads, which the next run would overtake.
    if (each.row.scheduledAt > 0 || each.hasLedger) await Promise.all(answers);
  }
  return Promise.all(answers);
}

/** Hides the texts about a workflow from a caller without a role in all of its groups, since they name work there. */
function readable({ checkStart }: RerunDeps, run: InstanceRow, rows: PlanRow[]): PlanRow[] {
  try {
    checkStart?.({ workflow: { steps: [{ job: { node_group: run.nodeGroup, workflow: jobOf(run).workflow } }] } });
    return rows;
  } catch {
    const text = 'the details are hidden, because you need a role in all groups of the workflow';
    return rows.map((row) => (row.text && !row.subject ? { ...row, text } : row));
  }
}

type Outcome = Omit<RetriedJob, 'instance'>;

async function runAgain(
  deps: RerunDeps,
  { row, job, hasLedger }: { row: InstanceRow; job: Buffer; hasLedger: boolean },
  payload: Buffer | undefined,
  again: InheritedFields,
): Promise<Outcome> {
  const id = rerunIdOf(row);
  try {
    // Earlier releases stored bytes that decode as another job once fields are cut out of them.
    unknownField(job);
    if (row.scheduledAt > 0) {
      const { nodeGroup, taskId } = row;
      if ((await deps.store.status.findSchedule(nodeGroup, taskId)) !== undefined)
        return await trigger(deps, row, job, payload, again);
      if (job.length === 0)
        throw new LtsError(
          'NOT_FOUND',
          `the schedule of task ${taskId} has ended, and run ${row.id} has no copy of its job; submit the job again`,
        );
    }
    deps.checkStart?.(decodeJob(job));
    const now = deps.clock.now();
    const { bytes, dueAt } = oneShotOf(row, withTaskOfPart(row, job), id, payload, now);
    const admit = (): Promise<Outcome> => admitRerun(deps, asRepeated(withLinkedTrace(bytes), again), id, dueAt);
    return await (hasLedger ? deps.pastReruns.run(row, bytes, admit, hasNoRun) : admit());
  } catch (error) {
    return refused(toLtsError(error), id);
  }
}

async function admitRerun({ admission }: RerunDeps, job: Buffer, id: string, dueAt: number): Promise<Outcome> {
  try {
    return toOutcome(await admission.rerun(job, id, dueAt), id);
  } catch (error) {
    return refused(toLtsError(error), id);
  }
}

function hasNoRun({ new_instance_id: id }: Outcome): boolean {
  return id === undefined;
}

/** Fields that the new run inherits from the ended one. */
type InheritedFields = RerunPlan['again'];

/** Reruns a run of a live schedule as a manual run for the same scheduled time, under the rules of the schedule. */
async function trigger(
  { store, schedules, checkStart }: RerunDeps,
  row: InstanceRow,
  job: Buffer,
  payload: Buffer | undefined,
  again: InheritedFields,
): Promise<Outcome> {
  const { nodeGroup, taskId, scheduledAt: scheduledTime } = row;
  const instanceId = rerunIdOf(row);
  const { pin } = decodeJob(job);
  await schedules.trigger({
    pin: pin && { ...pin, process_id: '' },
    nodeGroup,
    taskId,
    instanceId,
    scheduledTime,
    payload,
    extParams: {},
    checkStart,
    mayBeEarly: !row.manual,
    isRepair: !(await closesPeriod(store, row)),
    // A scheduled time that never ran may have no stored job.
    nominal: job.length === 0 ? undefined : decodeJob(job).nominal_time || scheduledTime,
    given: job.length === 0 ? undefined : { ...givenIn(decodeJob(job), scheduledTime), ...again },
  });
  return { outcome: 'RETRY_OUTCOME_ACCEPTED', new_instance_id: instanceId };
}

/** Returns the fields that a rerun keeps, because the schedule may have changed since. */
function givenIn(
  job: Job__Output,
  scheduledAt: number,
): Omit<NonNullable<TriggerOrder['given']>, keyof InheritedFields> {
  const { payload, content_type, ext_params, data_period: period, time_zone: zone } = job;
  return {
    payload,
    content_type,
    ext_params,
    ...(job.sample && { sample: true }),
    ...(period && { data_period: fixedPeriodOf(period, zone, scheduledAt) }),
  };
}

/** Gives a part that is rerun alone a task of its own, because parts of different runs have the same names. */
function withTaskOfPart({ parent, taskId }: InstanceRow, job: Buffer): Buffer {
  return parent === undefined ? job : encodeJob({ ...decodeJob(job), task_id: taskOfStep(parent, taskId) });
}

/** Builds the one-time job of a rerun. Its runner sees the same scheduled time again. */
function oneShotOf(
  { scheduledAt, createdAt }: InstanceRow,
  stored: Buffer,
  id: string,
  payload: Buffer | undefined,
  now: number,
): { bytes: Buffer; dueAt: number } {
  const job = decodeJob(stored);
  const dueAt = scheduledAt > 0 ? scheduledAt : job.trigger_time > 0 ? Math.max(job.trigger_time, createdAt) : now;
  if (payload === undefined && !isSchedule(job) && !job.data_period)
    return { bytes: withInstanceId(stored, id), dueAt };
  // The period gets fixed bounds, because the rerun may lack the zone or the due time from which they follow.
  const { period = null, nominal, isGiven } = periodOfRow(job, { scheduledAt, createdAt });
  const time = period && !isGiven && { nominal_time: nominal };
  const changed = {
    ...job,
    instance_id: id,
    data_period: period,
    ...time,
    ...(payload === undefined ? {} : { payload }),
  };
  if (!isSchedule(job)) return { bytes: encodeJob(changed), dueAt };
  const oneShot = Object.entries(changed).filter(([field]) => jobFieldNamed(field)?.kind !== 'timetable');
  return { bytes: encodeJob({ ...Object.fromEntries(oneShot), trigger_time: dueAt }), dueAt };
}

function toOutcome(result: SubmitResult, id: string): Outcome {
  if (result.outcome === 'SUBMIT_OUTCOME_ACCEPTED' || result.outcome === 'SUBMIT_OUTCOME_REPLACED')
    return { outcome: 'RETRY_OUTCOME_ACCEPTED', new_instance_id: id };
  if (result.outcome === 'SUBMIT_OUTCOME_DUPLICATE_IGNORED')
    return {
      outcome: 'RETRY_OUTCOME_DUPLICATE_IGNORED',
      existing_instance_id: result.existing_instance_id ?? '',
    };
  const reason = (result.reason ?? '') in reasons ? (result.reason as Reason) : 'INTERNAL';
  return refused(new LtsError(reason, result.message ?? '', { owner: result.owner ?? '' }), id);
}

/**
 * Converts a refusal to an outcome. A transient error, such as a group that moves to another tracker, fails the whole
 * call, which may be repeated.
 */
function refused(error: LtsError, id: string): Outcome {
  const { reason, message } = error;
  // A concurrent call has rerun it first, with another payload.
  if (reason === 'INSTANCE_ID_CONFLICT') return alreadyRerun(id);
  if (reason === 'INTERNAL' || transientCodes.has(reasons[reason].code)) throw error;
  return { outcome: 'RETRY_OUTCOME_REJECTED', reason, message };
}

const transientCodes = new Set<number>([reasons.NOT_OWNER.code, reasons.STALE_EPOCH.code]);

function alreadyRerun(id: string): Outcome {
  return { outcome: 'RETRY_OUTCOME_ALREADY_RETRIED', new_instance_id: id };
}

/** Validates a request. Throws INVALID_ARGUMENT. */
function check(request: RetryJobsRequest__Output): void {
  const { node_group: nodeGroup, instance_id: id, task_id: taskId, page_size: size, page_token: token } = request;
  const { ended_from: from, ended_before: before, payload } = request;
  const refuse = (message: string): never => {
    throw new LtsError('INVALID_ARGUMENT', message);
  };
  if (!groupForm.test(nodeGroup)) refuse(`node_group is ${quoted(nodeGroup)}; name the group of the jobs`);
  if (id !== '' && !isId(id)) refuse(`instance_id is ${quoted(id)}; use the UUIDv7 that submit gave`);
  if (taskId !== '' && !isTaskId(taskId)) refuse(`task_id is ${quoted(taskId)}; use the task_id of the job`);
  const hasFilter =
    taskId + request.type + request.task_tracker + request.cause !== '' ||
    request.states.length > 0 ||
    from !== 0 ||
    before !== 0;
  if (id === '' && choosesSteps(request)) refuse('steps can be named only for a single run; give its instance_id');
  if (id !== '' && hasFilter) refuse('instance_id selects one job; leave out the filters');
  pageSize(size, maxRows, maxRows);
  if (!tokenForm.test(token)) refuse(`page_token is ${quoted(token)}; use next_page_token of the answer before`);
  if (request.from_start && (request.only_failed || choosesSteps(request)))
    refuse('from_start keeps nothing; leave it out, or leave out only_failed and the steps');
  if (request.with_repaired && request.skip_repaired) refuse('give only one of skip_repaired and with_repaired');
  if (payload !== undefined) checkJob({ task_id: 'retry', node_group: nodeGroup, payload });
  // An omitted id must not select all failed jobs.
  if (id === '' && !hasFilter)
    refuse('give instance_id, or say which jobs: states, such as FAILED, task_id, type, cause or a time');
}
