import type { JsonValue } from '@bufbuild/protobuf';
import { LtsError, toLtsError } from '../../../shared/errors/lts-error.ts';
import type { Clock, Timer } from '../../../shared/time/clock.ts';
import { type Caller, mayCall } from '../login/callers.ts';
import { type Failure, toFailure } from '../../../shared/json-api/failure.ts';
import type { Gateway } from '../rpc/gateway.ts';
import type { UnaryMethod } from '../../../shared/json-api/methods.ts';
import { Answer } from './answer.ts';

/** Result of one poll. */
export type PollResult = { data: JsonValue } | { error: Failure };

/** Receives the latest answer at once, if there is one, and then each change. */
type Listener = (seen: Answer) => void;

/** Interval between the end of a poll and the next one. Large answers that rarely change are polled less often. */
const defaultIntervalMs = 1_000;
const slowIntervalsMs: Readonly<Record<string, number>> = {
  '/lts.v1.AdminService/GetCluster': 2_000,
  '/lts.v1.AdminService/ListKeys': 2_000,
  '/lts.v1.AdminService/ListNodes': 2_000,
  '/lts.v1.AlertService/ListProblems': 2_000,
  '/lts.v1.AlertService/ListNotices': 5_000,
  '/lts.v1.CatalogService/ListCatalog': 5_000,
  '/lts.v1.ScheduleService/GetSchedule': 2_000,
  '/lts.v1.ScheduleService/ListSchedules': 5_000,
  '/lts.v1.ScheduleService/ListScheduleVersions': 5_000,
  '/lts.v1.ScheduleService/ForecastSchedules': 30_000,
  '/lts.v1.ScheduleService/GetRunGrid': 5_000,
  '/lts.v1.StatisticsService/GetSeries': 10_000,
  '/lts.v1.StatisticsService/ListTypes': 10_000,
  '/lts.v1.StatisticsService/ListFailures': 5_000,
};
/** Minimum pause after a poll, as a multiple of its duration, so that slow calls cannot overload a tracker. */
const pauseFactor = 5;
const maxPauseMs = 30_000;
/** Poll interval after a change, for the lists that show it. */
const intervalAfterChangeMs = 200;
const showsChanges = /^\/lts\.v1\.(Admin|Alert|Catalog|Schedule)Service\/(Get|List)/;

const listRunsPath = '/lts.v1.AdminService/ListInstances';
/** Maximum length of a message in lists. A whole message can have 64 KiB. */
const maxMessageLength = 500;

function shorten(key: string, value: unknown): unknown {
  const isLong = key === 'message' && typeof value === 'string' && value.length > maxMessageLength;
  return isLong ? `${value.slice(0, maxMessageLength)}…` : value;
}

interface Poll {
  method: UnaryMethod;
  request: Buffer;
  listeners: Map<Listener, Caller>;
  last: Answer | undefined;
  /** Current pause: when the last call ended, and how long it took. Undefined during a call. */
  pause: { from: number; tookMs: number; timer?: Timer } | undefined;
  /** Whether something was changed since the last call began. */
  isStale: boolean;
}

/** Polls the calls that open pages watch. Pages whose callers have the same rights share one poll. */
export class Polls {
  readonly #gateway: Gateway;
  readonly #clock: Clock;
  readonly #polls = new Map<string, Poll>();

  constructor(gateway: Gateway, clock: Clock) {
    this.#gateway = gateway;
    this.#clock = clock;
  }

  /** Number of calls that are being polled. */
  get size(): number {
    return this.#polls.size;
  }

  /** Watches a call until the returned function is called. */
  watch(caller: Caller, method: UnaryMethod, request: Buffer, listener: Listener): () => void {
    if (!mayCall(caller, method.path)) {
      const refused = new LtsError('NOT_PERMITTED', `${caller.name} may not call ${method.path}`);
      listener(new Answer(JSON.stringify({ error: toFailure(refused).failure } satisfies PollResult)));
      return () => undefined;
    }
    // Answers about sessions depend on the user, not only on the rights.
    const who = method.path.startsWith('/lts.v1.UserService/') ? caller.token : caller.key;
    const key = JSON.stringify([who, method.path, request.toString('base64')]);
    const known = this.#polls.get(key);
    const poll = known ?? { method, request, listeners: new Map(), last: undefined, pause: undefined, isStale: false };
    poll.listeners.set(listener, caller);
    if (poll.last !== undefined) listener(poll.last);
    if (known === undefined) {
      this.#polls.set(key, poll);
      void this.#run(poll);
    }
    return () => {
      poll.listeners.delete(listener);
      if (poll.listeners.size > 0) return;
      poll.pause?.timer?.cancel();
      this.#polls.delete(key);
    };
  }

  /** Polls sooner, so that users see what they have just changed. */
  pollSoon(): void {
    for (const poll of this.#polls.values()) {
      if (poll.isStale || !showsChanges.test(poll.method.path)) continue;
      poll.isStale = true;
      this.#schedule(poll);
    }
  }

  async #run(poll: Poll): Promise<void> {
    poll.pause = undefined;
    poll.isStale = false;
    const began = this.#clock.monotonic();
    const seen = await this.#fetch(poll);
    if (poll.listeners.size === 0) return;
    if (seen !== poll.last?.text) {
      const answer = (poll.last = new Answer(seen));
      for (const listener of poll.listeners.keys()) listener(answer);
    }
    const from = this.#clock.monotonic();
    poll.pause = { from, tookMs: from - began };
    this.#schedule(poll);
  }

  /** Schedules the next call. A poll whose call is in flight is scheduled when that ends. */
  #schedule(poll: Poll): void {
    const { pause } = poll;
    if (pause === undefined) return;
    const everyMs = poll.isStale ? intervalAfterChangeMs : (slowIntervalsMs[poll.method.path] ?? defaultIntervalMs);
    const until = pause.from + Math.min(maxPauseMs, Math.max(everyMs, pauseFactor * pause.tookMs));
    pause.timer?.cancel();
    pause.timer = this.#clock.after(until - this.#clock.monotonic(), () => void this.#run(poll), { unref: true });
  }

  /** Makes the call with the token of one of the callers. If that token is no longer valid, it tries the next. */
  async #fetch({ method, request, listeners }: Poll): Promise<string> {
    const tokens = [...new Set([...listeners.values()].map(({ token }) => token))];
    const call = async (at: number): Promise<Buffer> => {
      try {
        return await this.#gateway.call(method.path, request, { token: tokens[at] });
      } catch (error) {
        if (toLtsError(error).reason === 'TOKEN_INVALID' && at + 1 < tokens.length) return call(at + 1);
        throw error;
      }
    };
    try {
      const seen: PollResult = { data: method.decode(await call(0)) };
      return JSON.stringify(seen, method.path === listRunsPath ? shorten : undefined);
    } catch (error) {
      return JSON.stringify({ error: toFailure(toLtsError(error)).failure } satisfies PollResult);
    }
  }
}
