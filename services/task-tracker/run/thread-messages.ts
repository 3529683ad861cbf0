import type { Mastership } from '../../../shared/master/master-lease.ts';
import type { Flushed } from '../feed/thread-feed.ts';
import type { AbortReason } from '../session/messages.ts';
import type { TaskFacts } from './run.ts';

/** Messages to a runner's own thread. It answers through the ReportBuffer. */
export type ToRunnerThread =
  | { kind: 'run'; type: string; facts: TaskFacts; job: Uint8Array; mastership: Mastership }
  | { kind: 'abort'; why: AbortReason }
  | Flushed
  /** Runs the `stop` hooks, and ends the thread. */
  | { kind: 'stop' };

/** Startup data of a runner's own thread. */
export interface RunnerThreadSettings {
  /** URL of the module that exports the runners. */
  url: string;
  namespace: string | undefined;
  logLines: number | undefined;
}
