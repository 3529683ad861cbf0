import type { AsyncResource } from 'node:async_hooks';
import type { JournalEntry } from '../../../shared/workflow/journal.js';
import type { StepPhases } from '../parts/frozen-wait/step-phases.js';
import type { PromiseUse } from './promise-use.js';
import type { Quota } from '../../../shared/workflow/durable/run-limits.js';
import type { StepPolicy } from './step-options.js';
import type { StepContext } from './types.js';
import type { WaitOrder } from '../../../shared/workflow/durable/step-ends.js';

export interface StepOrder extends StepPolicy {
  work: (step: StepContext) => unknown;
  /** The async context of the call. */
  scope: AsyncResource;
}

export type Order = StepOrder | WaitOrder;

/** A call of the runner that has not got its result. */
export interface Call {
  name: string;
  order: Order;
  /** Number of the entries that the runner had seen when it called. */
  seen: number;
  /** Number of the failures among them. */
  seenFailures: number;
  quota: Quota;
  isBusy: boolean;
  failedParts?: number;
  /** Set once the function of the step has added or awaited parts. */
  phases?: StepPhases;
  use: PromiseUse;
  settle: (entry: JournalEntry) => void;
}
