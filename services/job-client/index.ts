/*
 * The client library: everything that an application uses.
 */
export { LtsError } from '../../shared/errors/lts-error.ts';
export type { ForceReason } from '../../shared/errors/force-advice.ts';
export type { Reason } from '../../shared/errors/reasons.ts';
export type { CancelJobRequest } from '../../shared/grpc/generated/lts/v1/CancelJobRequest.ts';
export type { CancelJobResponse } from '../../shared/grpc/generated/lts/v1/CancelJobResponse.ts';
export type { SubmitResult } from '../../shared/grpc/generated/lts/v1/SubmitResult.ts';
export type { MasterListener, Mastership } from '../../shared/master/master-lease.ts';
export type { OpenTelemetryApi } from '../../shared/trace/open-telemetry.ts';
export { newId } from '../../shared/ids.ts';
export { joinMetrics } from '../../shared/metrics/scrape.ts';
export {
  type CancelledJobs,
  type Instance,
  JobClient,
  type ResultOptions,
  type SubmittedJob,
  type SubmittedTypedJob,
} from './job-client.ts';
export type { JobClientOptions } from './options.ts';
export type {
  JobCancel,
  JobFilter,
  JobName,
  JobRetry,
  RunCancel,
  RunErasure,
  RunName,
  RunRetry,
} from './jobs/check-requests.ts';
export type { MessageOptions } from './jobs/messages.ts';
export type { Attempt, Explanation, GroupCounts } from './jobs/read-runs.ts';
export type { FeedBeginItem, FeedEndItem, FeedItem, FeedValueItem } from '../../shared/feed/feed-item.ts';
export type { FollowFeedOptions } from './feeds/follow-feed.ts';
export type { FollowLogsOptions, LogLine } from './jobs/read-logs.ts';
export type { TypedJob } from '../../shared/job/library/typed-job.ts';
export type { GroupLimitChange, KeyFilter, KeyLimitChange } from './limits/limits.ts';
export { JobFailed, type RunOptions } from './jobs/run-job.ts';
export type { JobResult, ResultHandler, ResultSubscription } from './results/result-receiver.ts';
export type { AppliedDefinitions, Definitions } from './schedules/apply.ts';
export type { NewCalendar } from './schedules/calendars.ts';
export type { NewBackfill, NewPreview, NewTrigger, ScheduleChange, ScheduleFilter } from './schedules/schedules.ts';
export { outboxRow, outboxSchema } from './transactional/outbox-row.ts';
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
  Transaction,
} from './transactional/types.ts';
export type {
  Duration,
  NewEdge,
  NewForEach,
  NewSharding,
  NewStep,
  NewStepJob,
  NewWait,
  NewWorkflow,
} from '../../shared/job/new-fields.ts';
export type { ListedStep } from '../../shared/workflow/list-steps.ts';
export type { DecisionOptions, HoldOptions, StepRetry } from './workflows/workflows.ts';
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
} from '../../shared/job/new-job.ts';
export type { NewFailureHandler } from '../../shared/definitions/failure.ts';
export type * from './inferred-types.ts';
