import type { Metadata, UntypedHandleCall } from '@grpc/grpc-js';
import { type SubmittedSchedule, submittedSchedules } from '../../../shared/access/schedule-submits.js';
import { LtsError } from '../../../shared/errors/lts-error.js';
import type { Raw } from '../../../shared/grpc/contract.js';
import type { ChangeWorkflowRequest__Output } from '../../../shared/grpc/generated/lts/v1/ChangeWorkflowRequest.js';
import type { ChangeWorkflowResponse } from '../../../shared/grpc/generated/lts/v1/ChangeWorkflowResponse.js';
import type { CancelJobRequest__Output } from '../../../shared/grpc/generated/lts/v1/CancelJobRequest.js';
import type { CancelJobResponse } from '../../../shared/grpc/generated/lts/v1/CancelJobResponse.js';
import type { CancelJobsRequest__Output } from '../../../shared/grpc/generated/lts/v1/CancelJobsRequest.js';
import type { CancelJobsResponse } from '../../../shared/grpc/generated/lts/v1/CancelJobsResponse.js';
import type { RetryJobsRequest__Output } from '../../../shared/grpc/generated/lts/v1/RetryJobsRequest.js';
import type { RetryJobsResponse } from '../../../shared/grpc/generated/lts/v1/RetryJobsResponse.js';
import type { SubmitJobRequest__Output } from '../../../shared/grpc/generated/lts/v1/SubmitJobRequest.js';
import type { SubmitJobResponse } from '../../../shared/grpc/generated/lts/v1/SubmitJobResponse.js';
import type { SubmitJobsRequest__Output } from '../../../shared/grpc/generated/lts/v1/SubmitJobsRequest.js';
import type { SubmitJobsResponse } from '../../../shared/grpc/generated/lts/v1/SubmitJobsResponse.js';
import type { SubmitResult } from '../../../shared/grpc/generated/lts/v1/SubmitResult.js';
import { requireAccepted } from '../../../shared/grpc/submit-refusal.js';
import type { SubmitStreams } from '../../../shared/grpc/submit-streams.js';
import type { Handlers, IncomingCall } from '../../../shared/grpc/handlers.js';
import type { ClientParts } from '../wire-client.js';
import { callOwner } from '../discover/call-owner.js';
import { stepWithinMs } from '../submit/canceller.js';
import { fromBytes } from '../submit/pending-job.js';
import { retryStep } from '../submit/retry-step.js';
import { refusedValue, ResultList } from '../submit/submitter.js';
import { passedMetadata } from './pass-through.js';

const maxJobs = 1_000;

/** JobService: jobs in as their bytes, checked, and on to the owner or into the FailStore. `accepting`: throws when the gateway leaves. */
export function jobService(
  handlers: Handlers,
  parts: ClientParts,
  accepting: () => void,
  streams: SubmitStreams,
  noteSchedules: (made: readonly SubmittedSchedule[]) => void,
): Record<string, UntypedHandleCall> {
  const submit = async (jobs: readonly Buffer[], late: boolean, call: IncomingCall): Promise<SubmitResult[]> => {
    if (jobs.length === 0 || jobs.length > maxJobs)
      throw new LtsError('INVALID_ARGUMENT', `jobs has ${jobs.length} entries; send 1 to ${maxJobs}`);
    accepting();
    parts.submitter.requireRoom();
    const list = new ResultList(jobs.length);
    jobs.forEach((bytes, index) => {
      try {
        parts.submitter.submit(fromBytes(bytes, list, index, late));
      } catch (error) {
        list.settle(index, refusedValue(error));
      }
    });
    const results = await list.all();
    noteSchedules(submittedSchedules(call, jobs, results));
    return results;
  };
  const metadataOf = (call: IncomingCall): Metadata => passedMetadata(call, parts.clients.hasToken);
  return {
    SubmitJob: handlers.unary<Raw<SubmitJobRequest__Output>, SubmitJobResponse>(async ({ job }, call) => ({
      result: requireAccepted((await submit([job], false, call))[0] ?? {}),
    })) as UntypedHandleCall,
    SubmitJobs: handlers.unary<Raw<SubmitJobsRequest__Output>, SubmitJobsResponse>(
      async ({ jobs, from_fail_store: late }, call) => ({ results: await submit(jobs, late, call) }),
    ) as UntypedHandleCall,
    SubmitStream: streams.handler(handlers, submit),
    CancelJob: handlers.unary<CancelJobRequest__Output, CancelJobResponse>((request, call) => {
      accepting();
      return parts.canceller.cancel(request, metadataOf(call));
    }) as UntypedHandleCall,
    CancelJobs: handlers.unary<CancelJobsRequest__Output, CancelJobsResponse>((request, call) => {
      accepting();
      return parts.canceller.cancelMany(request, metadataOf(call));
    }) as UntypedHandleCall,
    ChangeWorkflow: handlers.unary<ChangeWorkflowRequest__Output, ChangeWorkflowResponse>((request, call) => {
      accepting();
      return callOwner(parts, request.node_group, stepWithinMs, (clients, options, done) =>
        clients.job.changeWorkflow(request, metadataOf(call), options, done),
      );
    }) as UntypedHandleCall,
    RetryJobs: handlers.unary<RetryJobsRequest__Output, RetryJobsResponse>((request, call) => {
      accepting();
      return retryStep(parts, request, metadataOf(call));
    }) as UntypedHandleCall,
  };
}
