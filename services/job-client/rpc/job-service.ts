import type { UntypedHandleCall } from '@grpc/grpc-js';
import { stepTimeoutMs } from '../../../shared/access/rpc-table.ts';
import { sendToOwner } from '../discover/call-owner.ts';
import { type SubmittedSchedule, submittedSchedules } from '../../../shared/access/schedule-submits.ts';
import { invalidField } from '../../../shared/errors/lts-error.ts';
import type { SubmitResult } from '../../../shared/grpc/generated/lts/v1/SubmitResult.ts';
import type { ReceivedOf } from '../../../shared/grpc/methods.ts';
import type { SubmitStreams } from '../../../shared/grpc/submit-streams.ts';
import { callerLeft, type Handlers, type IncomingCall } from '../../../shared/grpc/handlers.ts';
import type { ClientDeps } from '../wire-client.ts';
import { fromBytes, type PendingJob } from '../submit/pending-job.ts';
import { refusedValue, ResultList } from '../submit/submitter.ts';
import { msUntil } from '../submit/test-time.ts';
import { isWorkerCall, passedMetadata } from './passed-metadata.ts';

const maxJobs = 1_000;

/**
 * Implements JobService: checks jobs and forwards their bytes to the owner or into the FailStore. `accepting` throws
 * during shutdown.
 */
export function jobService(
  handlers: Handlers,
  deps: ClientDeps,
  accepting: () => void,
  streams: SubmitStreams,
  recordSchedules: (made: readonly SubmittedSchedule[]) => void,
): Record<string, UntypedHandleCall> {
  const submit = async (
    jobs: readonly Buffer[],
    late: boolean,
    call: IncomingCall,
    noFailStore: boolean,
  ): Promise<SubmitResult[]> => {
    if (jobs.length === 0 || jobs.length > maxJobs)
      throw invalidField('jobs', `jobs has ${jobs.length} entries; send 1 to ${maxJobs}`);
    accepting();
    deps.submitter.requireRoom();
    const list = new ResultList(jobs.length, deps.submitter.outcomes);
    const ofWorker: PendingJob[] | undefined = isWorkerCall(call) ? [] : undefined;
    const submitted: PendingJob[] = [];
    jobs.forEach((bytes, index) => {
      try {
        const read = fromBytes(bytes, list, index, late);
        const job = noFailStore ? { ...read, noFailStore, isKept: noFailStore } : read;
        if (ofWorker) return void ofWorker.push(job);
        deps.submitter.submit(job);
        submitted.push(job);
      } catch (error) {
        list.settle(index, refusedValue(error));
      }
    });
    if (ofWorker) await deps.submitter.submitAs(passedMetadata(call, true), ofWorker);
    const leftMs = msUntil(Number(call.getDeadline?.() ?? Infinity), deps.clock);
    const timer = Number.isFinite(leftMs) ? deps.submitter.answerWithin(leftMs, submitted) : undefined;
    const results = await list.all();
    timer?.cancel();
    if (!ofWorker) recordSchedules(submittedSchedules(call, jobs, results));
    return results;
  };
  return {
    ...streams.handlers(handlers, submit),
    SaveStream: streams.saveHandler(handlers, async (request, call) => {
      const passed = {
        name: 'JobService/SaveJournals',
        request,
        metadata: passedMetadata(call, deps.clients.hasToken),
      } as const;
      return (await sendToOwner(deps, request.node_group, passed, stepTimeoutMs)) as object;
    }),
    CancelJob: handlers.unary((request: ReceivedOf<'JobService/CancelJob'>, call) => {
      accepting();
      return deps.canceller.cancel(request, passedMetadata(call, deps.clients.hasToken), callerLeft(call));
    }) as UntypedHandleCall,
  };
}
