import type { UntypedHandleCall } from '@grpc/grpc-js';
import { submittedSchedules } from '../../../shared/access/schedule-submits.js';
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
import type { AuditTrail } from '../audit/audit-trail.js';
import type { Admission } from '../admit/admission.js';
import { cancelMany, type CancelManyParts } from '../manage/cancel-many.js';
import { type ChangeParts, changeWorkflow } from '../manage/change-workflow.js';
import { retryMany, type RetryParts } from '../manage/retry-many.js';
import type { Ownership } from '../lead/ownership.js';
import type { OwnedGroups } from '../queue/owned-groups.js';
import { toInstance } from '../status/instance-views.js';

/** What JobService works with. */
export interface JobParts extends RetryParts, CancelManyParts, ChangeParts {
  ownership: Ownership;
  store: RetryParts['store'] & CancelManyParts['store'] & ChangeParts['store'];
  cancellation: CancelManyParts['cancellation'] & ChangeParts['cancellation'];
  admission: Admission;
  groups: OwnedGroups;
  submitStreams: SubmitStreams;
  audit: Pick<AuditTrail, 'noteSchedules'>;
}

/** JobService: jobs in, as their bytes. */
export function jobService(handlers: Handlers, parts: JobParts): Record<string, UntypedHandleCall> {
  const { admission, cancellation, groups, audit } = parts;
  const submit = async (jobs: readonly Buffer[], late: boolean, call: IncomingCall): Promise<SubmitResult[]> => {
    const results = await admission.submit(jobs, late);
    // Tasks of the same commit leave first, so that no job begins later because its reply is being written.
    await new Promise<void>((resolve) => parts.clock.soon(resolve));
    audit.noteSchedules(submittedSchedules(call, jobs, results));
    return results;
  };
  return {
    SubmitJob: handlers.unary<Raw<SubmitJobRequest__Output>, SubmitJobResponse>(async ({ job }, call) => {
      const [result] = await submit([job], false, call);
      return { result: requireAccepted(result as SubmitResult) };
    }) as UntypedHandleCall,
    SubmitJobs: handlers.unary<Raw<SubmitJobsRequest__Output>, SubmitJobsResponse>(
      async ({ jobs, from_fail_store: late }, call) => ({ results: await submit(jobs, late, call) }),
    ) as UntypedHandleCall,
    SubmitStream: parts.submitStreams.handler(handlers, submit),
    CancelJob: handlers.unary<CancelJobRequest__Output, CancelJobResponse>((request) =>
      cancellation.cancel(request),
    ) as UntypedHandleCall,
    CancelJobs: handlers.unary<CancelJobsRequest__Output, CancelJobsResponse>(async (request) => {
      const { rows, nextToken } = await cancelMany(parts, request);
      return { instances: rows.map((row) => toInstance(row, groups)), next_page_token: nextToken };
    }) as UntypedHandleCall,
    ChangeWorkflow: handlers.unary<ChangeWorkflowRequest__Output, ChangeWorkflowResponse>(async (request) => {
      await changeWorkflow(parts, request);
      return {};
    }) as UntypedHandleCall,
    RetryJobs: handlers.unary<RetryJobsRequest__Output, RetryJobsResponse>(async (request) => {
      const at = parts.clock.now();
      const { retried, nextToken, skipped } = await retryMany(parts, request);
      return {
        jobs: retried.map(({ row, ...outcome }) => ({
          instance: toInstance({ ...row, job: undefined }, groups),
          ...outcome,
        })),
        next_page_token: nextToken,
        skipped,
        at,
      };
    }) as UntypedHandleCall,
  };
}
