/*
 * The client library: everything that an application uses.
 */
export { LtsError } from '../../shared/errors/lts-error.js';
export type { ForceReason } from '../../shared/errors/force-advice.js';
export type { Reason } from '../../shared/errors/reasons.js';
export type { CancelJobRequest } from '../../shared/grpc/generated/lts/v1/CancelJobRequest.js';
export type { CancelJobResponse } from '../../shared/grpc/generated/lts/v1/CancelJobResponse.js';
export type { SubmitResult } from '../../shared/grpc/generated/lts/v1/SubmitResult.js';
export type { MasterListener, Mastership } from '../../shared/master/master-lease.js';
export type { OpenTelemetryApi } from '../../shared/trace/open-telemetry.js';
export { newId } from '../../shared/ids.js';
export { joinMetrics } from '../../shared/metrics/scrape.js';
export {
  type CancelledJobs,
  type Instance,
  JobClient,
  type ResultOptions,
  type SubmittedJob,
  type SubmittedTypedJob,
} from './job-client.js';
export type { JobClientOptions } from './options.js';
export type { JobFilter, JobName, JobRetry, RunErasure, RunName, RunRetry } from './jobs/check-requests.js';
export type { MessageOptions } from './jobs/messages.js';
export type { Attempt, Explanation, GroupCounts } from './jobs/read-runs.js';
export type { FollowLogsOptions, LogLine } from './jobs/read-logs.js';
export type { TypedJob } from '../../shared/job/library/typed-job.js';
export type { GroupLimitChange, KeyFilter, KeyLimitChange } from './limits/limits.js';
export { JobFailed, type RunOptions } from './jobs/run-job.js';
export type { JobResult, ResultHandler, ResultSubscription } from './results/result-receiver.js';
export type { AppliedDefinitions, Definitions } from './schedules/apply.js';
export type { NewCalendar } from './schedules/calendars.js';
export type { NewBackfill, NewPreview, NewTrigger, ScheduleChange, ScheduleFilter } from './schedules/schedules.js';
export { outboxRow, outboxSchema } from './transactional/outbox-row.js';
export type {
  DuplicateRow,
  FlushResult,
  OutboxRow,
  OutboxStatus,
  RefusedRow,
  Relay,
  RelayOptions,
  SubmitRow,
  SubmitRowOptions,
} from './transactional/types.js';
export type {
  Duration,
  NewEdge,
  NewForEach,
  NewSharding,
  NewStep,
  NewStepJob,
  NewWait,
  NewWorkflow,
} from '../../shared/job/new-fields.js';
export type { ListedStep } from '../../shared/workflow/list-steps.js';
export type { DecisionOptions, HoldOptions, StepRetry } from './workflows/workflows.js';
export type {
  CronReading,
  NewBlockingPolicy,
  NewCalendarUse,
  NewDataPeriod,
  JobInput,
  NewJob,
  NewMisfirePolicy,
  NewPlacement,
  NewRetryPolicy,
} from '../../shared/job/new-job.js';
export type { NewFailureHandler } from '../../shared/definitions/failure.js';
export type * from './inferred-types.js';
