import type { TryFeed } from '../feed/try-feed.ts';
import type { AsyncResource } from 'node:async_hooks';
import type { JournalEntry } from '../../../shared/workflow/journal.ts';
import type { UnreadFailures } from '../parts/unread-failures.ts';
import type { PromiseUse } from './promise-use.ts';
import type { Quota } from '../../../shared/workflow/durable/run-limits.ts';
import type { StepPolicy } from './step-options.ts';
import type { StepContext } from './types.ts';
import type { WaitOrder } from '../../../shared/workflow/durable/step-ends.ts';

export interface StepOrder extends StepPolicy {
  work: (step: StepContext) => unknown;
  /** The async context of the call. */
  scope: AsyncResource;
}

export type Order = StepOrder | WaitOrder;

/** A call of the runner that has not got its result. */
export interface Call {
  /** The values of the running try. */
  feed?: TryFeed;
  name: string;
  order: Order;
  /** Number of the entries that the runner had seen when it called. */
  seen: number;
  /** Number of the failures among them. */
  seenFailures: number;
  quota: Quota;
  isBusy: boolean;
  /** Whether the present try of the step has called `markDone`. */
  isMarkedDone?: boolean;
  /** The failures that `runParts` has reported in the present try of the step. */
  batches?: UnreadFailures | undefined;
  /** The batch that the step waits for, if it has failures that the code has not read. */
  unreadBatch?: string;
  use: PromiseUse;
  settle: (entry: JournalEntry) => void;
}
