import type { UntypedHandleCall } from '@grpc/grpc-js';
import { listMessages, type MessageDeps, sendMessage } from '../features/waiting/messages.ts';
import { type JournalDeps, readChunks, saveJournals } from '../features/durable-steps/journals.ts';
import type { ReceivedOf, ReplyOf } from '../../../shared/grpc/methods.ts';
import { withListedPeriods } from '../core/reads/repairs/listed-periods.ts';
import { originOf, startCheckOf } from '../../../shared/access/passed-caller.ts';
import { submittedSchedules } from '../../../shared/access/schedule-submits.ts';
import type { SubmitResult } from '../../../shared/grpc/generated/lts/v1/SubmitResult.ts';
import type { SubmitStreams } from '../../../shared/grpc/submit-streams.ts';
import { callerLeft, type Handlers, type IncomingCall } from '../../../shared/grpc/handlers.ts';
import { unaryHandlers } from '../../../shared/grpc/unary-handlers.ts';
import type { RequestIds } from '../core/admit/request-ids.ts';
import type { AuditTrail } from '../access/audit/audit-trail.ts';
import type { FailureHandlers } from '../features/failure-handlers/failure-handlers.ts';
import type { Admission } from '../core/admit/admission.ts';
import { cancelMany, type CancelManyDeps } from '../operations/status/cancel-many.ts';
import { type ChangeDeps, changeWorkflow, requireNoRelease } from '../features/reruns/change-workflow.ts';
import { rerunMany, type RerunDeps } from '../features/reruns/rerun-many.ts';
import { type BackoffDeps, runBackoffsNow } from '../operations/status/run-backoffs-now.ts';
import { runNow } from '../operations/status/run-now.ts';
import { dismissFailures, type DismissFailuresDeps } from '../operations/problems/dismiss-failures.ts';
import { saveCheckpoint, signalJob } from '../features/waiting/run-state.ts';
import { toInstance } from '../core/reads/instance-views.ts';
import { readFeed, readFeeds, type ReadFeedsDeps } from '../features/feeds/read-feeds.ts';
import type { FeedIntake } from '../features/feeds/take-values.ts';
import { restKey } from '../features/waiting/rest-key.ts';
import type { ShardLoads } from '../features/shards/shard-loads.ts';
import { type BatchDeps, readBatch } from '../core/admit/parts/read-batch.ts';
import { eraseJobs, type EraseRequestDeps } from '../features/erasure/erase-request.ts';
import { EarlierRuns } from '../features/waiting/earlier-runs.ts';

export type JobDeps = RerunDeps &
  CancelManyDeps &
  ChangeDeps &
  JournalDeps &
  MessageDeps &
  BatchDeps &
  EraseRequestDeps &
  DismissFailuresDeps &
  ReadFeedsDeps &
  BackoffDeps & {
    feedIntake: FeedIntake;
    admission: Admission;
    requestIds: RequestIds;
    shardLoads: ShardLoads;
    failureHandlers: Pick<FailureHandlers, 'pass'>;
    submitStreams: SubmitStreams;
    audit: Pick<AuditTrail, 'recordSchedules'>;
  };

/** Serves JobService. Jobs arrive as their bytes. */
export function jobService(handlers: Handlers, deps: JobDeps): Record<string, UntypedHandleCall> {
  const { requestIds, cancellation, groups, audit } = deps;
  const earlierRuns = new EarlierRuns(deps);
  const submit = async (
    jobs: readonly Buffer[],
    late: boolean,
    call: IncomingCall,
    isKept: boolean,
  ): Promise<SubmitResult[]> => {
    const results = await requestIds.submit(jobs, late, isKept ? 'caller' : undefined);
    // Tasks of the same commit leave first, so that no job begins later because its reply is being written.
    await new Promise<void>((resolve) => deps.clock.soon(resolve));
    audit.recordSchedules(submittedSchedules(call, jobs, results));
    return results;
  };
  const changes = unaryHandlers<'JobService', 'SubmitJob' | 'SubmitJobs'>(handlers, {
    CancelJob: async (given, call) => {
      const request = await requestIds.resolve(given);
      const checkStart = startCheckOf(call);
      if (checkStart !== undefined) await requireNoRelease({ ...deps, checkStart }, request.instance_id);
      return cancellation.cancel(request);
    },
    CancelJobs: async (request) => {
      const { rows, nextToken } = await cancelMany(deps, request);
      return { instances: rows.map((row) => toInstance(row, groups)), next_page_token: nextToken };
    },
    ChangeWorkflow: (request, call) =>
      changeWorkflow({ ...deps, checkStart: startCheckOf(call) }, request, originOf(call).caller),
    PreviewStepRetry: (request, call) => {
      const change = { ...request, change: 'WORKFLOW_CHANGE_RUN_STEP', until: 0, comment: '', isDryRun: true } as const;
      return changeWorkflow({ ...deps, checkStart: startCheckOf(call) }, change, '');
    },
    SaveCheckpoint: (request) => saveCheckpoint(deps, request).then(() => ({})),
    RestKey: (request) => restKey(deps, request).then(() => ({})),
    PlaceShards: async (request) => ({ shards: await deps.shardLoads.place(request) }),
    ReadBatch: (request) => readBatch(deps, request),
    SignalJob: async (request, call) => ({
      instance_id: await signalJob({ ...deps, checkStart: startCheckOf(call) }, request),
    }),
    SendMessage: (request, call) => sendMessage({ ...deps, earlierRuns, checkStart: startCheckOf(call) }, request),
    ListMessages: (request) => listMessages(deps, request),
    Emit: (request) => deps.feedIntake.take(request),
    ReadFeed: (request, call) => readFeed(deps, request, callerLeft(call)),
    ReadFeeds: async (request, call) => ({ pages: await readFeeds(deps, request, callerLeft(call)) }),
    SaveJournals: (request) => saveJournals(deps, request),
    ReadJournal: (request) => readChunks(deps, request),
    EraseJobs: (request, call) => eraseJobs(deps, request, startCheckOf(call)),
    RunNow: (request, call) => runNow(deps, request, startCheckOf(call)),
    RunBackoffsNow: (request, call) => runBackoffsNow(deps, request, startCheckOf(call)),
    DismissFailures: (request, call) => dismissFailures(deps, request, originOf(call).caller),
    RetryJobs: (request, call) => retryJobs(deps, request, call),
  });
  const saveStream = deps.submitStreams.saveHandler(handlers, (request) => saveJournals(deps, request));
  return { ...deps.submitStreams.handlers(handlers, submit), ...changes, SaveStream: saveStream };
}

async function retryJobs(
  deps: JobDeps,
  request: ReceivedOf<'JobService/RetryJobs'>,
  call: IncomingCall,
): Promise<ReplyOf<'JobService/RetryJobs'>> {
  const at = deps.clock.now();
  // The plan looks for a failure handler, so none may start after it.
  if (!request.from_start) await deps.failureHandlers.pass();
  const {
    answers,
    nextToken,
    skipped,
    warnings = [],
  } = await rerunMany({ ...deps, checkStart: startCheckOf(call) }, request);
  const runs = await withListedPeriods(
    deps.store,
    answers.map(({ row }) => row),
  );
  return {
    warnings,
    jobs: answers.map(({ row, ...outcome }, i) => ({
      instance: toInstance({ ...(runs[i] ?? row), job: undefined }, deps.groups),
      ...outcome,
    })),
    next_page_token: nextToken,
    skipped,
    at,
  };
}
