/* The worker library: what `light-task-scheduler/worker` exports. */
export { TaskTracker } from './task-tracker.ts';
export type { TaskTrackerOptions } from './options.ts';
export {
  type BatchOptions,
  type EndedParts,
  type JobPart,
  type NamedPart,
  type NewPart,
  type PartResult,
  RunAborted,
  type Runner,
  type RunnerContext,
  type RunnerJob,
  type RunnerLog,
  type Runners,
  type RunnerWithOptions,
  type Period,
  type Shard,
  type ShardAssignment,
  type Allocate,
  type TypedPart,
} from './run/runner.ts';
export { DoNotRetry, Outcome, Postpone, RetryLater, type RetryWhen } from './run/outcome.ts';
export { type AroundHook, type FailedTry, type Hooks, type StepErrorHook, withHooks } from './run/hooks.ts';
export { PartFailed } from './parts/one-part.ts';
export { durable } from './durable/durable.ts';
export {
  type AsJson,
  type DurableContext,
  type ReceivedMessage,
  type ReceivedSignal,
  type StepSettings,
  type StepContext,
  StepFailed,
  type StepOptions,
} from './durable/types.ts';
export { stream } from './streams/stream.ts';
export type { Fetched, FetchRequest, StreamKey, StreamOptions } from './streams/stream-options.ts';
export type { CronStreamWindow, DailyStreamWindow, StreamWindow } from '../../shared/stream/windows.ts';
export type { AbortReason, UndeliveredResult } from './session/messages.ts';
export type { MasterListener, Mastership } from '../../shared/master/master-lease.ts';
export type { OpenTelemetryApi } from '../../shared/trace/open-telemetry.ts';
export type { TraceContext } from '../../shared/trace/trace-context.ts';
export { LtsError } from '../../shared/errors/lts-error.ts';
export { joinMetrics } from '../../shared/metrics/scrape.ts';
export { createLogger, type Logger } from '../../shared/log/logger.ts';
export type * from '../../shared/job/inferred-types.ts';
