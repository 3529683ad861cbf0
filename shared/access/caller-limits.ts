import { int } from '../config/kinds.ts';
import { LtsError } from '../errors/lts-error.ts';
import type { Clock } from '../time/clock.ts';

/** The settings of the caller limits, for servers with an access folder. */
export const callerLimitSettings = {
  callerCalls: {
    schema: int({ min: 1 }),
    description:
      'Maximum number of calls that one caller has in progress at this node, by its token. Default: no limit.',
  },
  callerStreams: {
    schema: int({ min: 1 }),
    description: 'Maximum number of streams that one caller has open at this node. Default: no limit.',
  },
  callerJobsPerSecond: {
    schema: int({ min: 1 }),
    description: 'Maximum number of jobs per second that one caller submits to this node. Default: no limit.',
  },
} as const;

/** The limits of each caller. Undefined means no limit. */
export interface CallerLimitValues {
  callerCalls?: number | undefined;
  callerStreams?: number | undefined;
  callerJobsPerSecond?: number | undefined;
}

interface CallerUsage {
  calls: number;
  streams: number;
  /** Calls of WatchEnds, WatchResults, PollRuns and feeds. They count apart, so that waiting callers can still submit. */
  waits: number;
  /** Jobs that may still be submitted. Negative after a large batch, whose jobs count against the next seconds. */
  jobs: number;
  filledAt: number;
}

/** Enforces the limits of each caller on a server. */
export class CallerLimits {
  readonly #limits: CallerLimitValues;
  readonly #clock: Clock;
  readonly #usageByCaller = new Map<string, CallerUsage>();

  constructor(limits: CallerLimitValues, clock: Clock) {
    this.#limits = limits;
    this.#clock = clock;
  }

  /**
   * Begins a call with this number of jobs, or a stream. Returns a function for its end. Throws TOO_MANY_CALLS, with the
   * time to wait if it is known.
   */
  begin(name: string, kind: 'calls' | 'streams' | 'waits', jobs = 0): () => void {
    const { callerCalls, callerStreams } = this.#limits;
    const maxOpen = (kind === 'calls' ? callerCalls : callerStreams) ?? Number.POSITIVE_INFINITY;
    const use = this.#usageByCaller.get(name) ?? {
      calls: 0,
      streams: 0,
      waits: 0,
      jobs: 0,
      filledAt: Number.NEGATIVE_INFINITY,
    };
    if (use[kind] >= maxOpen)
      throw new LtsError(
        'TOO_MANY_CALLS',
        `${name} has ${use[kind]} ${kind} at this node, and its limit is ${maxOpen}; wait until one has ended`,
      );
    if (jobs > 0) this.#take(name, use, jobs);
    this.#usageByCaller.set(name, use);
    use[kind]++;
    return () => {
      use[kind]--;
      // The allowance is full again after a second without jobs.
      if (use.calls + use.streams + use.waits === 0 && this.#clock.monotonic() - use.filledAt > 1_000 && use.jobs >= 0)
        this.#usageByCaller.delete(name);
    };
  }

  #take(name: string, use: CallerUsage, jobs: number): void {
    const { callerJobsPerSecond: rate } = this.#limits;
    if (rate === undefined) return;
    const now = this.#clock.monotonic();
    const allowed = Math.min(rate, use.jobs + ((now - use.filledAt) / 1_000) * rate);
    if (allowed <= 0) {
      const retryAfterMs = Math.ceil((-allowed / rate) * 1_000) + 1;
      throw new LtsError(
        'TOO_MANY_CALLS',
        `${name} submits more than ${rate} jobs per second to this node; send the same ids again in ${retryAfterMs} ms`,
        { retryAfterMs },
      );
    }
    use.jobs = allowed - jobs;
    use.filledAt = now;
  }
}
