import type { RootRun } from '../../../shared/grpc/generated/lts/v1/RootRun.ts';
import type { FixedPeriod } from '../../../shared/calendar/data-period.ts';
import type { TraceContext } from '../../../shared/trace/trace-context.ts';

/** The run that has the parts. */
export interface PartsOwner {
  instanceId: string;
  fencingToken: number;
  /** If it is given, a wait ends only while the tracker has this attempt as the current one. */
  attempt?: number;
  nodeGroup: string;
  /** Whether the run is itself a part. The parts that it adds then belong to its parent. */
  isPart: boolean;
  /** An earlier run whose succeeded parts do not run again. Empty if there is none. */
  repeats: string;
  /** The outermost run, which may be this one. */
  root: RootRun;
  /** The `limit_key` of the run, if it has one. */
  limitKey?: string | undefined;
  /** The data period, which the parts inherit. */
  period?: FixedPeriod | undefined;
  /** The trace that the parts continue. */
  trace?: TraceContext | undefined;
  signal: AbortSignal;
  /** Passes an error on to the runner's code. */
  rethrow?: (error: unknown) => never;
  /** Whether the run has `on_worker_loss: FAIL`. */
  isAtMostOnce?: boolean;
  /** Called once, before the runner adds parts. Rejects if it must not. Undefined if no parts can be stored yet. */
  checkStoredParts?(): Promise<void> | undefined;
  /** Called when the run no longer needs its slot, with whether another worker could go on with it. */
  onWaiting(canHandOver: boolean): void;
  /** Called when its last open wait is over, so that its own code goes on. */
  onWaited?(): void;
  /** Called before the first parts are added. Steps do not count, since a workflow adds again those that it misses. */
  onFirstAdd?(): void;
  /** Writes a line to the log of the run. */
  warn(text: string): void;
}
