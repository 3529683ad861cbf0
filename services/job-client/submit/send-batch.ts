import { status } from '@grpc/grpc-js';
import { LtsError } from '../../../shared/errors/lts-error.ts';
import { mayRepeat, type Reason, reasons } from '../../../shared/errors/reasons.ts';
import type { SubmitJobsResponse__Output } from '../../../shared/grpc/generated/lts/v1/SubmitJobsResponse.ts';
import type { SubmitResult__Output } from '../../../shared/grpc/generated/lts/v1/SubmitResult.ts';
import { rejectedResult } from '../../../shared/grpc/submit-refusal.ts';
import type { CallDeps } from '../discover/call-owner.ts';
import { isTransient, OwnerSearch, toCallError } from '../discover/owner-search.ts';
import { isAwaited, type PendingJob } from './pending-job.ts';
import { mayCallHaveStored, mayResultBeStored } from './unknown-outcome.ts';

/** Jobs that no tracker accepted in time. Those with `mayBeStored` may have been accepted after all. */
export interface Unsent {
  jobs: PendingJob[];
  /** The last error. */
  why: LtsError;
}

/** Shared error, because capturing a stack costs as much as sending a job. */
const noTracker = new LtsError('NO_TRACKER', 'no JobTracker is known; start one, or check the addresses');

/** Status codes that a single job of the call may have caused. */
const singleJobCodes = new Set([status.INVALID_ARGUMENT, status.INTERNAL]);

/** Reasons caused by the token of this process. The job is not lost: it can be stored, and sent with a new token. */
const tokenReasons = new Set<Reason>(['TOKEN_INVALID', 'NOT_PERMITTED']);

/** Remainder of one call: the jobs to send again, and whether their next address is known. */
interface Remainder {
  jobs: PendingJob[];
  progress: boolean;
  /** Whether a retry would fail as well. */
  isFinal?: boolean;
  why?: LtsError;
}

/** Creates the result of an unconfirmed job. */
export function rejected(job: PendingJob, error: LtsError): SubmitResult__Output {
  return rejectedResult(job.instanceId, error, job.mayBeStored === true || error.mayBeStored);
}

/**
 * Sends a batch, split by owner, until each job has its answer or the timeout passes. Follows NOT_OWNER and tries other
 * trackers, always with the same ids. Either all or none of the jobs are `late`, or `isKept`. A refusal is an answer; only transient
 * errors are retried.
 */
export async function sendBatch(deps: CallDeps, jobs: PendingJob[], timeoutMs: number): Promise<Unsent> {
  const search = new OwnerSearch(deps.router, deps.clock, timeoutMs);
  let open = jobs;
  let why = noTracker;
  for (;;) {
    const rounds = [...byAddress(open, search)].map(([address, group]) => sendTo(deps, search, address, group));
    const remainders = rounds.length === 1 && rounds[0] !== undefined ? [await rounds[0]] : await Promise.all(rounds);
    open =
      remainders.length === 1 && remainders[0] !== undefined
        ? remainders[0].jobs
        : remainders.flatMap((left) => left.jobs);
    if (open.length === 0) return { jobs: open, why };
    why = remainders.findLast((left) => left.why !== undefined)?.why ?? why;
    if (deps.cutoff?.isOver || remainders.some((left) => left.isFinal === true)) return { jobs: open, why };
    const progress = remainders.every((left) => left.progress || left.jobs.length === 0);
    if (!(await search.next(progress))) return { jobs: open, why };
    open = stillToSend(open);
  }
}

/**
 * Leaves out the jobs that were answered at their callers' deadlines. One that was stored stays while a later job of its
 * order key is sent, which would otherwise overtake it.
 */
function stillToSend(jobs: readonly PendingJob[]): PendingJob[] {
  const lastAwaited = new Map<string | undefined, number>();
  for (const [at, job] of jobs.entries())
    if (job.orderKey !== undefined && isAwaited(job)) lastAwaited.set(job.orderKey, at);
  return jobs.filter((job, at) => isAwaited(job) || (!job.noFailStore && at < (lastAwaited.get(job.orderKey) ?? 0)));
}

function byAddress(jobs: PendingJob[], search: OwnerSearch): Map<string, PendingJob[]> {
  const addressOf = new Map<string, string>();
  const groups = new Map<string, PendingJob[]>();
  for (const job of jobs) {
    const address = addressOf.getOrInsertComputed(job.nodeGroup, () => search.pick(job.nodeGroup) ?? '');
    groups.getOrInsert(address, []).push(job);
  }
  return groups;
}

async function sendTo(deps: CallDeps, search: OwnerSearch, address: string, jobs: PendingJob[]): Promise<Remainder> {
  if (address === '') return { jobs, progress: false };
  let response: SubmitJobsResponse__Output;
  try {
    const send = (): Promise<SubmitJobsResponse__Output> => submitJobs(deps, address, jobs, search.tryTimeoutMs);
    response = await (deps.cutoff?.run(send) ?? send());
  } catch (error) {
    if (mayCallHaveStored(error)) for (const job of jobs) job.mayBeStored = true;
    const known = error instanceof LtsError ? error : toCallError(error, address, deps.router.advice);
    return onCallError(deps, search, address, jobs, known);
  }
  for (const { reason, message } of response.results) if (message && !reason) deps.warn?.(message);
  return onAnswer(search, address, jobs, response);
}

async function submitJobs(
  deps: CallDeps,
  address: string,
  jobs: PendingJob[],
  limitMs: number,
): Promise<SubmitJobsResponse__Output> {
  const { late = false, isKept = false } = jobs[0] ?? {};
  const request = { jobs: jobs.map((job) => job.bytes), from_fail_store: late, no_fail_store: isKept };
  const clients = deps.clients.at(address);
  const call =
    deps.submitAs && ({ name: 'JobService/SubmitJobs', request, hasRawJobs: true, metadata: deps.submitAs } as const);
  const sent = call ? clients.send(call, deps.clock.now() + limitMs, false) : clients.submits.send(request, limitMs);
  const response = (await sent) as SubmitJobsResponse__Output;
  if (response.results.length === jobs.length) return response;
  throw new LtsError('INTERNAL', `${address} returned ${response.results.length} results for ${jobs.length} jobs`);
}

async function onCallError(
  deps: CallDeps,
  search: OwnerSearch,
  address: string,
  jobs: PendingJob[],
  error: LtsError,
): Promise<Remainder> {
  if (tokenReasons.has(error.reason) || error.reason === 'OLDER_TRACKER')
    return { jobs, progress: false, isFinal: true, why: error };
  if (isTransient(error.reason)) {
    if (error.reason !== 'NOT_OWNER') search.failed(address, error.reason);
    const groups = error.reason === 'NOT_OWNER' ? new Set(jobs.map((job) => job.nodeGroup)) : new Set<string>();
    const followed = [...groups].map((nodeGroup) => search.follow(nodeGroup, address, error.owner ?? ''));
    return { jobs, progress: followed.length > 0 && followed.every(Boolean), why: error };
  }
  // The call is refused because of one of its jobs: only that one gets the error.
  if (jobs.length > 1 && singleJobCodes.has(reasons[error.reason].code)) {
    if (search.isOver) return { jobs, progress: false, why: error };
    const half = jobs.length >> 1;
    const first = await sendTo(deps, search, address, jobs.slice(0, half));
    // The second half must not overtake jobs that are sent again.
    if (first.jobs.length > 0) return { ...first, jobs: [...first.jobs, ...jobs.slice(half)] };
    return sendTo(deps, search, address, jobs.slice(half));
  }
  for (const job of jobs) job.sink.settle(job.index, rejected(job, error));
  return { jobs: [], progress: true };
}

function onAnswer(
  search: OwnerSearch,
  address: string,
  jobs: PendingJob[],
  response: SubmitJobsResponse__Output,
): Remainder {
  const left: Remainder = { jobs: [], progress: true };
  const followed = new Map<string, boolean>();
  let failed: Reason | undefined;
  response.results.forEach((result, at) => {
    const job = jobs[at];
    if (job === undefined) return;
    if (mayResultBeStored(result)) job.mayBeStored = true;
    job.needsUpdate = result.reason === 'OLDER_TRACKER';
    const again =
      result.outcome === 'SUBMIT_OUTCOME_NOT_OWNER' ||
      (result.outcome === 'SUBMIT_OUTCOME_REJECTED' && isTransient(result.reason) && !stopsWaitingForUpdate(job));
    if (!again) {
      if (result.instance_id === '') result.instance_id = job.instanceId;
      if (result.outcome === 'SUBMIT_OUTCOME_REJECTED') {
        result.may_be_stored = job.mayBeStored === true;
        result.may_repeat ||= mayRepeat(result.reason);
      }
      job.sink.settle(job.index, result);
      return;
    }
    left.jobs.push(job);
    if (result.outcome === 'SUBMIT_OUTCOME_NOT_OWNER') {
      const progress = followed.getOrInsertComputed(job.nodeGroup, () =>
        search.follow(job.nodeGroup, address, result.owner),
      );
      if (progress) return;
    } else failed = result.reason as Reason;
    left.progress = false;
    const message =
      result.message === '' ? `${address} does not own group ${job.nodeGroup} and knows no owner` : result.message;
    left.why = new LtsError(result.reason in reasons ? (result.reason as Reason) : 'NOT_OWNER', message);
  });
  if (failed !== undefined) search.failed(address, failed);
  return left;
}

/**
 * Whether the job stops waiting for the update of its tracker. A stored job waits for it in its FailStore. A field that
 * this process does not know either may never come, so its job is not stored, which would suggest success.
 */
function stopsWaitingForUpdate({ needsUpdate, late, isNewer }: PendingJob): boolean {
  return needsUpdate === true && (late || isNewer === true);
}
