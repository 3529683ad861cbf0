import type { UntypedHandleCall } from '@grpc/grpc-js';
import { startCheckOf } from '../../../shared/access/passed-caller.js';
import { submittedSchedules } from '../../../shared/access/schedule-submits.js';
import type { SubmitResult } from '../../../shared/grpc/generated/lts/v1/SubmitResult.js';
import type { SubmitStreams } from '../../../shared/grpc/submit-streams.js';
import type { Handlers, IncomingCall } from '../../../shared/grpc/handlers.js';
import { unaryHandlers } from '../../../shared/grpc/unary-handlers.js';
import type { AuditTrail } from '../audit/audit-trail.js';
import type { Admission } from '../admit/admission.js';
import { cancelMany, type CancelManyParts } from '../manage/cancel-many.js';
import { type ChangeParts, changeWorkflow, requireNoRelease } from '../manage/change-workflow.js';
import { retryMany, type RetryParts } from '../manage/retry-many.js';
import type { Ownership } from '../lead/ownership.js';
import type { OwnedGroups } from '../queue/owned-groups.js';
import { toInstance } from '../status/instance-views.js';

export interface JobParts extends RetryParts, CancelManyParts, ChangeParts {
  ownership: Ownership;
  store: RetryParts['store'] & CancelManyParts['store'] & ChangeParts['store'];
  cancellation: CancelManyParts['cancellation'] & ChangeParts['cancellation'];
  admission: Admission;
  groups: OwnedGroups;
  submitStreams: SubmitStreams;
  audit: Pick<AuditTrail, 'noteSchedules'>;
}

/** Serves JobService. Jobs arrive as their bytes. */
export function jobService(handlers: Handlers, parts: JobParts): Record<string, UntypedHandleCall> {
  const { admission, cancellation, groups, audit } = parts;
  const submit = async (jobs: readonly Buffer[], late: boolean, call: IncomingCall): Promise<SubmitResult[]> => {
    const results = await admission.submit(jobs, late);
    // Tasks of the same commit leave first, so that no job begins later because its reply is being written.
    await new Promise<void>((resolve) => parts.clock.soon(resolve));
    audit.noteSchedules(submittedSchedules(call, jobs, results));
    return results;
  };
  const changes = unaryHandlers<'JobService', 'SubmitJob' | 'SubmitJobs'>(handlers, {
    CancelJob: async (request, call) => {
      const checkStart = startCheckOf(call);
      if (checkStart !== undefined) await requireNoRelease({ ...parts, checkStart }, request.instance_id);
      return cancellation.cancel(request);
    },
    CancelJobs: async (request) => {
      const { rows, nextToken } = await cancelMany(parts, request);
      return { instances: rows.map((row) => toInstance(row, groups)), next_page_token: nextToken };
    },
    ChangeWorkflow: async (request, call) => {
      await changeWorkflow({ ...parts, checkStart: startCheckOf(call) }, request);
      return {};
    },
    RetryJobs: async (request, call) => {
      const at = parts.clock.now();
      const { retried, nextToken, skipped } = await retryMany({ ...parts, checkStart: startCheckOf(call) }, request);
      return {
        jobs: retried.map(({ row, ...outcome }) => ({
          instance: toInstance({ ...row, job: undefined }, groups),
          ...outcome,
        })),
        next_page_token: nextToken,
        skipped,
        at,
      };
    },
  });
  return { ...parts.submitStreams.handlers(handlers, submit), ...changes };
}
