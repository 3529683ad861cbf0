import type { StartCheck } from '../../../../shared/access/job-rights.ts';
import { LtsError, toLtsError } from '../../../../shared/errors/lts-error.ts';
import { quoted } from '../../../../shared/errors/quoted.ts';
import { type Reason, reasons } from '../../../../shared/errors/reasons.ts';
import type { RetryJobsRequest__Output } from '../../../../shared/grpc/generated/lts/v1/RetryJobsRequest.ts';
import type { RetriedJob } from '../../../../shared/grpc/generated/lts/v1/RetriedJob.ts';
import { isId } from '../../../../shared/ids.ts';
import { checkJob } from '../../../../shared/job/check-job.ts';
import { groupForm } from '../../../../shared/job/job-names.ts';
import { isTaskId } from '../../../../shared/job/names/name-rule.ts';
import { counted } from '../../../../shared/text/counted.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import type { Ownership } from '../../core/ownership/ownership.ts';
import { isFinal, type FinalState } from '../../store/instance-state.ts';
import { hasParts } from '../../core/queue/part-pages.ts';
import type { ObstacleStore } from '../../core/history/done-work.ts';
import type { LockTask, RepairLocks } from '../../core/history/repair-locks.ts';
import type { Searches } from '../../core/reads/searches.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';
import type { ScheduleControl } from '../schedules/edits/schedule-control.ts';
import type { Admission } from '../../core/admit/admission.ts';
import { checkRowFilter, hasRowFilter, RowMatcher } from '../../core/reads/row-filter.ts';
import { endedFilter } from '../../core/reads/ended-filter.ts';
import { FailureStates, type RepairStore } from '../../core/reads/repairs/failure-states.ts';
import { judgePlan } from './judge-plan.ts';
import { LaterRuns } from './later-runs.ts';
import { reviewRivals, RivalRuns } from './rival-runs.ts';
import type { PastReruns } from './past-reruns.ts';
import { withExtent } from './rerun-extent.ts';
import { choosesSteps } from './rerun-of.ts';
import { rerunIdOf } from '../../store/rerun-id.ts';
import { enclosingRunOf, outermostRunOf } from '../../core/reads/enclosing-run.ts';
import { RerunOrder, tokenForm } from './rerun-order.ts';
import { planRerun, type RerunPlan } from './rerun-plan.ts';
import { currentJobOf, type HandlerEntries } from './undone-work.ts';
import { pageSize } from '../../../../shared/grpc/pages.ts';
import { forceReasonsOf, listed, type PlanRow, remark } from '../../../../shared/rerun/plan.ts';
import { jobOf } from '../waiting/run-state.ts';
import { isWithdrawn, type RerunTarget, targetOf } from './rerun-target.ts';
import { withReruns } from '../../store/find-runs.ts';
import { startRerun, alreadyRerun, refused, placeInTask, type TaskPlace } from './start-rerun.ts';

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
  const warnings: string[] = [];
  // A run that was cancelled has not done the work. If the filter selects it, its own rerun will.
  const counts = (run: InstanceRow): boolean => !isWithdrawn(run) || filter.states.includes(run.state);
  const [later, rivals] = [new LaterRuns(store, counts), new RivalRuns(store)];
  const isStillOwed = async (row: InstanceRow): Promise<boolean> => {
    if ((await withReruns(store, [row])).slice(1).some(counts)) return false;
    const ofPeriod = await rivals.isOwed(row, filter.states);
    if (ofPeriod !== undefined) return ofPeriod;
    const found = await later.find(row);
    if (found !== 'other' || request.with_repaired) return found !== 'same';
    if (warnings.length < maxWarnings - 1) warnings.push(resubmittedWarning(row));
    return false;
  };
  const done: RerunPage = { answers: [], skipped: 0, warnings, nextToken: request.page_token };
  const order = new RerunOrder(
    (before) => searches.run(() => store.status.listInstances({ ...filter, before })),
    request.page_token,
  );
  const matcher = new RowMatcher(store, request);
  let [plansLength, dismissed] = [0, 0];
  do {
    const found = await order.next(Math.min(chunkRows, max - done.answers.length));
    const matching = await matcher.all(found, clock.now());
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
    const answers = await rerunAll(deps, rows, request);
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

function resubmittedWarning({ id, taskId }: InstanceRow): string {
  return `skipped run ${id} of ${taskId}, because that task was submitted again with other data; if that was no correction of it, run it with: lts job retry ${id}`;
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
  const [answer] = await deps.repairLocks.run(outermost, () => rerunAll(deps, [row], request, outermost));
  if (answer?.outcome === 'RETRY_OUTCOME_REJECTED') {
    const options = answer.plan && { forceReasons: forceReasonsOf(answer.plan) };
    throw new LtsError((answer.reason ?? 'INTERNAL') as Reason, answer.message ?? '', options);
  }
  return { answers: answer === undefined ? [] : [answer], nextToken: '', skipped: 0 };
}

/**
 * Plans all reruns, then starts them in the order of the rows.
 *
 * @param outermost for the rerun of a named run: the run around it, or that run itself
 */
async function rerunAll(
  deps: RerunDeps,
  rows: readonly InstanceRow[],
  request: RetryJobsRequest__Output,
  outermost?: InstanceRow,
): Promise<RerunAnswer[]> {
  const planned = await Promise.all(
    rows.map(async (row) => ({
      row,
      rerun: await prepare(deps, row, request, outermost).catch((error: unknown) => toLtsError(error)),
    })),
  );
  const start = async ({ row, rerun }: (typeof planned)[number]): Promise<RerunAnswer> => {
    if (rerun instanceof LtsError) return { row, ...refused(rerun, rerunIdOf(row)) };
    if (rerun.known) return { row, ...alreadyRerun(rerun.id) };
    const verdict = judgePlan(rerun.rows, request);
    if (verdict.refusal) return { row, plan: verdict.plan, ...refused(verdict.refusal, rerun.id) };
    const outcome = request.dry_run ? {} : await startRerun(deps, rerun, request.payload, rerun.again);
    const runs = request.dry_run || outcome.outcome === 'RETRY_OUTCOME_ACCEPTED';
    const message = verdict.warnings.join('; ');
    return { row, ...(message && { message }), ...(runs && { plan: verdict.plan }), ...outcome };
  };
  const answers: Promise<RerunAnswer>[] = [];
  for (const each of planned) {
    answers.push(start(each));
    // A run of a schedule is stored only after reads, which the next run would overtake.
    if (each.row.scheduledAt > 0 || ('hasLedger' in each.rerun && each.rerun.hasLedger)) await Promise.all(answers);
  }
  return Promise.all(answers);
}

type PreparedRerun = RerunTarget & RerunPlan & TaskPlace & { hasLedger: boolean };

/** Makes all reads for the rerun of one run. */
async function prepare(
  deps: RerunDeps,
  listedRow: InstanceRow,
  asked: RetryJobsRequest__Output,
  outermost: InstanceRow | undefined,
): Promise<PreparedRerun> {
  const { store } = deps;
  const row = (await store.status.findInstance({ id: listedRow.id })) ?? listedRow;
  const target = await targetOf(store, row, asked);
  const { source, known, isSample } = target;
  const fresh = { ...target, again: { repeats: '', rerun: null }, rows: [], waitsInLine: true, hasLedger: false };
  if (known) return fresh;
  if (asked.dry_run && !outermost) deps.checkStart?.((await currentJobOf(store, row)) ?? jobOf(row));
  if (isSample && !row.erased) return { ...fresh, rows: listed('RUNS', 'new_run', [row.taskId]) };
  const request = await withExtent(store, source, asked);
  const { again, rows } = await planRerun(deps, source, request);
  const isRepeat = row.state === 'SUCCEEDED' && (!asked.only_failed || choosesSteps(request));
  const ofPeriod =
    outermost && !isRepeat ? readable(deps, outermost, await reviewRivals(new RivalRuns(store), row, outermost)) : [];
  const place = await placeInTask(deps, source, request.payload);
  const behind = remark('NOTE', place.behind && `it starts after run ${place.behind} of the same task`);
  const hasLedger = await deps.pastReruns.concerns(source, source.job ?? Buffer.alloc(0));
  return { ...target, ...place, hasLedger, again, rows: readable(deps, row, [...ofPeriod, ...rows, ...behind]) };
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
  checkRowFilter(request);
  const hasFilter =
    taskId + request.type + request.task_tracker + request.cause + request.text !== '' ||
    hasRowFilter(request) ||
    request.states.length > 0 ||
    from !== 0 ||
    before !== 0;
  if (id === '' && choosesSteps(request)) refuse('steps can be named only for a single run; give its instance_id');
  if (id !== '' && hasFilter) refuse('instance_id selects one job; leave out the filters');
  pageSize(size, maxRows, maxRows);
  if (!tokenForm.test(token)) refuse(`page_token is ${quoted(token)}; use next_page_token of the answer before`);
  if (request.from_start && (request.only_failed || choosesSteps(request)))
    refuse('from_start keeps nothing; leave it out, or leave out only_failed and the steps');
  if (request.sample && (request.only_failed || choosesSteps(request)))
    refuse('a sample keeps no work; leave out only_failed and the steps');
  if (request.with_repaired && request.skip_repaired) refuse('give only one of skip_repaired and with_repaired');
  if (payload !== undefined) checkJob({ task_id: 'retry', node_group: nodeGroup, payload });
  // An omitted id must not select all failed jobs.
  if (id === '' && !hasFilter)
    refuse('give instance_id, or say which jobs: states, such as FAILED, task_id, type, limit_key, cause or a time');
}
