/* The worker library: what `light-task-scheduler/worker` exports. */
export { TaskTracker } from './task-tracker.js';
export type { TaskTrackerOptions } from './options.js';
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
} from './run/runner.js';
export { DoNotRetry, Outcome, Postpone, RetryLater, type RetryWhen } from './run/outcome.js';
export { type AroundHook, type FailedTry, type Hooks, type StepErrorHook, withHooks } from './run/hooks.js';
export { durable } from './durable/durable.js';
export {
  type AsJson,
  type DurableContext,
  type ReceivedMessage,
  type ReceivedSignal,
  type StepSettings,
  type StepContext,
  StepFailed,
  type StepOptions,
} from './durable/types.js';
export { stream } from './streams/stream.js';
export type { Fetched, FetchRequest, StreamKey, StreamOptions } from './streams/stream-options.js';
export type { CronStreamWindow, DailyStreamWindow, StreamWindow } from '../../shared/stream/windows.js';
export type { AbortReason, UndeliveredResult } from './session/messages.js';
export type { MasterListener, Mastership } from '../../shared/master/master-lease.js';
export type { OpenTelemetryApi } from '../../shared/trace/open-telemetry.js';
export type { TraceContext } from '../../shared/trace/trace-context.js';
export { LtsError } from '../../shared/errors/lts-error.js';
export { joinMetrics } from '../../shared/metrics/scrape.js';
export { createLogger, type Logger } from '../../shared/log/logger.js';
export type * from '../../shared/job/inferred-types.js';
