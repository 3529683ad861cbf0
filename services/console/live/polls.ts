import type { JsonValue } from '@bufbuild/protobuf';
import { LtsError, toLtsError } from '../../../shared/errors/lts-error.js';
import type { Clock, Timer } from '../../../shared/time/clock.js';
import { type Caller, mayCall } from '../login/callers.js';
import { type Failure, toFailure } from '../rpc/failure.js';
import type { Gateway } from '../rpc/gateway.js';
import type { UnaryMethod } from '../rpc/methods.js';
import { Answer } from './answer.js';

/** Result of one poll. */
export type Seen = { data: JsonValue } | { error: Failure };

/** Receives the latest answer at once, if there is one, and then each change. */
type Listener = (seen: Answer) => void;

/** Interval between the end of a poll and the next one. Large answers that rarely change are polled less often. */
const usualMs = 1_000;
const rarelyMs: Readonly<Record<string, number>> = {
  '/lts.v1.AdminService/GetCluster': 2_000,
  '/lts.v1.AdminService/ListNodes': 2_000,
  '/lts.v1.ScheduleService/GetSchedule': 2_000,
  '/lts.v1.ScheduleService/ListSchedules': 5_000,
  '/lts.v1.ScheduleService/ListScheduleVersions': 5_000,
  '/lts.v1.ScheduleService/ForecastSchedules': 30_000,
  '/lts.v1.StatisticsService/GetSeries': 10_000,
  '/lts.v1.StatisticsService/ListTypes': 10_000,
  '/lts.v1.StatisticsService/ListFailures': 5_000,
};
/** Minimum pause after a poll, as a multiple of its duration, so that slow calls cannot overload a tracker. */
const restShare = 5;
const longestRestMs = 30_000;
/** Poll interval after a change, for the lists that show it. */
const afterChangeMs = 200;
const showsChanges = /^\/lts\.v1\.(Admin|Schedule)Service\/(Get|List)/;

const runList = '/lts.v1.AdminService/ListInstances';
/** Maximum length of a message in lists. A whole message can have 64 KiB. */
const longestMessage = 500;

function shorten(key: string, value: unknown): unknown {
  const isLong = key === 'message' && typeof value === 'string' && value.length > longestMessage;
  return isLong ? `${value.slice(0, longestMessage)}…` : value;
}

interface Look {
  method: UnaryMethod;
  request: Buffer;
  listeners: Map<Listener, Caller>;
  last: Answer | undefined;
  /** Current pause: when the last call ended, and how long it took. Undefined during a call. */
  rest: { from: number; tookMs: number; timer?: Timer } | undefined;
  /** Whether something was changed since the last call began. */
  isStale: boolean;
}

/** Polls the calls that open pages watch. Pages whose callers have the same rights share one poll. */
export class Looks {
  readonly #gateway: Gateway;
  readonly #clock: Clock;
  readonly #looks = new Map<string, Look>();

  constructor(gateway: Gateway, clock: Clock) {
    this.#gateway = gateway;
    this.#clock = clock;
  }

  /** Number of calls that are being polled. */
  get size(): number {
    return this.#looks.size;
  }

  /** Watches a call until the returned function is called. */
  watch(caller: Caller, method: UnaryMethod, request: Buffer, listener: Listener): () => void {
    if (!mayCall(caller, method.path)) {
      const refused = new LtsError('NOT_PERMITTED', `${caller.name} may not call ${method.path}`);
      listener(new Answer(JSON.stringify({ error: toFailure(refused).failure } satisfies Seen)));
      return () => undefined;
    }
    // Answers about sessions depend on the user, not only on the rights.
    const who = method.path.startsWith('/lts.v1.UserService/') ? caller.token : caller.key;
    const key = JSON.stringify([who, method.path, request.toString('base64')]);
    const known = this.#looks.get(key);
    const look = known ?? { method, request, listeners: new Map(), last: undefined, rest: undefined, isStale: false };
    look.listeners.set(listener, caller);
    if (look.last !== undefined) listener(look.last);
    if (known === undefined) {
      this.#looks.set(key, look);
      void this.#repeat(look);
    }
    return () => {
      look.listeners.delete(listener);
      if (look.listeners.size > 0) return;
      look.rest?.timer?.cancel();
      this.#looks.delete(key);
    };
  }

  /** Polls sooner, so that users see what they have just changed. */
  noteChange(): void {
    for (const look of this.#looks.values()) {
      if (look.isStale || !showsChanges.test(look.method.path)) continue;
      look.isStale = true;
      this.#plan(look);
    }
  }

  async #repeat(look: Look): Promise<void> {
    look.rest = undefined;
    look.isStale = false;
    const began = this.#clock.monotonic();
    const seen = await this.#see(look);
    if (look.listeners.size === 0) return;
    if (seen !== look.last?.text) {
      const answer = (look.last = new Answer(seen));
      for (const listener of look.listeners.keys()) listener(answer);
    }
    const from = this.#clock.monotonic();
    look.rest = { from, tookMs: from - began };
    this.#plan(look);
  }

  /** Schedules the next call. A poll whose call is in flight is scheduled when that ends. */
  #plan(look: Look): void {
    const { rest } = look;
    if (rest === undefined) return;
    const everyMs = look.isStale ? afterChangeMs : (rarelyMs[look.method.path] ?? usualMs);
    const until = rest.from + Math.min(longestRestMs, Math.max(everyMs, restShare * rest.tookMs));
    rest.timer?.cancel();
    rest.timer = this.#clock.after(until - this.#clock.monotonic(), () => void this.#repeat(look), { unref: true });
  }

  /** Makes the call with the token of one of the callers. If that token is no longer valid, it tries the next. */
  async #see({ method, request, listeners }: Look): Promise<string> {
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
      const seen: Seen = { data: method.decode(await call(0)) };
      return JSON.stringify(seen, method.path === runList ? shorten : undefined);
    } catch (error) {
      return JSON.stringify({ error: toFailure(toLtsError(error)).failure } satisfies Seen);
    }
  }
}
