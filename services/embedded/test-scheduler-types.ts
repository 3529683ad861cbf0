// Apart from the implementation, whose declarations would make applications need the types of `pg`.
import type { Attempt__Output } from '../../shared/grpc/generated/lts/v1/Attempt.ts';
import type { Duration } from '../../shared/job/new-fields.ts';
import type { JobClient } from '../job-client/index.ts';
import type { MemberOptions } from './members.ts';
import type { Moment } from '../../shared/time/given-time.ts';

/** Options of `testScheduler`. */
export interface TestSchedulerOptions extends MemberOptions {
  /** The time at the start: a Date, milliseconds since 1970 UTC, or a text such as "2027-03-01T00:00:00Z". Default: now. */
  now?: Moment | number | string | undefined;
  /** Settings of the tracker, such as `{ backlogLimit: 10 }`. */
  settings?: { backlogLimit?: number; maxParts?: number } | undefined;
}

/** Options of `settle` and `advance`. */
export interface AdvanceOptions {
  /** Whether time moves although runners are at work, as a test of a time limit needs. Default: they are waited for. */
  whileRunning?: boolean | undefined;
  /** Real milliseconds without progress after which a runner at work makes the call throw. Default 10,000. */
  busyTimeoutMs?: number | undefined;
}

/** A scheduler whose time a test moves. */
export interface TestScheduler extends AsyncDisposable {
  /** A client of this scheduler. */
  readonly client: JobClient;
  /** Address for the option `trackers` of the application's own clients and workers. They then share this time. */
  readonly address: string;
  /** The time of the scheduler. */
  readonly now: Date;
  /** Resolves when all that is due has run, and each run has ended or waits. Throws DEADLINE_PASSED, naming a busy runner. */
  settle(options?: AdvanceOptions): Promise<void>;
  /** Moves the time by a duration or to a Date, and stops to settle wherever something is due. */
  advance(by: Duration | Moment, options?: AdvanceOptions): Promise<void>;
  /** Returns the texts of a run's log. */
  logs(instanceId: string): Promise<string[]>;
  /** Returns the attempts of a run, oldest first. */
  attempts(instanceId: string): Promise<Attempt__Output[]>;
  /** Aborts the runners, stops all and deletes the store. */
  close(): Promise<void>;
}
