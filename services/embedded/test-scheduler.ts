import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Client } from '@grpc/grpc-js';
import { fromGrpcError } from '../../shared/errors/grpc-status.ts';
import { LtsError } from '../../shared/errors/lts-error.ts';
import { openClient } from '../../shared/grpc/channel.ts';
import type { Attempt__Output } from '../../shared/grpc/generated/lts/v1/Attempt.ts';
import type { RequestOf, ResponseOf, UnaryName } from '../../shared/grpc/methods.ts';
import { answerOf, startCall } from '../../shared/grpc/unary-call.ts';
import { maxTime, refuse } from '../../shared/job/field-checks.ts';
import type { Duration } from '../../shared/job/new-fields.ts';
import { loggerOf } from '../../shared/log/logger.ts';
import { parseInstant } from '../../shared/schedule/instant.ts';
import { Started } from '../../shared/started.ts';
import { systemClock } from '../../shared/time/clock.ts';
import { parseDuration } from '../../shared/time/duration.ts';
import { realMs, type TestClock } from '../../shared/time/test-clock.ts';
import type { JobClient } from '../job-client/index.ts';
import { type RunningJobTracker, startJobTracker } from '../job-tracker/app.ts';
import { jobTrackerSettings } from '../job-tracker/config.ts';
import { settingsFor } from '../standalone/config.ts';
import { memberOptions, startMembers } from './members.ts';
import { configOf } from './settings.ts';
import type { AdvanceOptions, TestScheduler, TestSchedulerOptions } from './test-scheduler-types.ts';
import { type Moment, momentMs, withoutTemporal } from '../../shared/time/given-time.ts';

const known = [...memberOptions, 'now', 'settings'] satisfies (keyof TestSchedulerOptions)[];

/** A time that no test plays, so that a leap neither cuts off a worker nor deletes a run. */
const foreverMs = 1_000 * 365 * 86_400_000;
/** Calls of the store that show that work goes on. */
const progressCalls: ReadonlySet<string> = new Set(['commit', 'appendLogs', 'settleFeedback']);
/** Rounds without progress after which nothing is on its way. A message waits for at most one timer on each side. */
const quietRounds = 3;

/** @param keptIn folder in which the store stays after `close`. Default: a temporary one */
export async function startTestScheduler(
  options: TestSchedulerOptions,
  Clock: typeof TestClock,
  keptIn?: string,
): Promise<PlayedScheduler> {
  const clock = new Clock(timeOf(options.now));
  const dataDir = keptIn ?? mkdtempSync(join(tmpdir(), 'lts-test-'));
  const started = new Started();
  started.add({
    drain: async () => {
      clock.release();
      if (keptIn === undefined) rmSync(dataDir, { recursive: true, force: true });
    },
  });
  try {
    const own = { lostAfter: foreverMs, pingInterval: foreverMs, retention: foreverMs, diskReserve: 0 };
    const settings = settingsFor(jobTrackerSettings, configOf(options, known, dataDir, options.settings), own);
    const progress = { calls: 0 };
    const tracker = started.add(
      await startJobTracker(settings, {
        log: loggerOf(options.log).child({ part: 'job-tracker' }),
        clock,
        inProcess: true,
        onInlineStoreCall: (name) => (progress.calls += Number(progressCalls.has(name))),
      }),
    );
    const { client, workers } = await startMembers(tracker.address, options, { dataDir: false, graceMs: 0 }, started);
    const scheduler = new PlayedScheduler(client, tracker, clock, progress, started);
    await scheduler.settle();
    await Promise.all(workers.map(({ connected }) => connected));
    return scheduler;
  } catch (error) {
    await started.drain();
    throw error;
  }
}

function timeOf(now: TestSchedulerOptions['now'] = systemClock.now()): number {
  const time = typeof now === 'string' ? parseInstant(now) : (momentMs(now) ?? Number(now));
  if (time === undefined || !Number.isInteger(time) || time <= 0 || time > maxTime)
    refuse('now', now, 'give a time after 1970, such as "2027-03-01T00:00:00Z"');
  return time;
}

export class PlayedScheduler implements TestScheduler {
  readonly client: JobClient;
  readonly address: string;
  readonly tracker: RunningJobTracker;
  readonly clock: TestClock;
  /** Called in each round of `settle`. Resolves with the names of what is at work in other processes. */
  checkOutside: (() => Promise<readonly string[]>) | undefined;
  readonly #progress: { calls: number };
  readonly #started: Started;
  #isAdvancing = false;
  #closed: Promise<void> | undefined;

  constructor(
    client: JobClient,
    tracker: RunningJobTracker,
    clock: TestClock,
    progress: { calls: number },
    started: Started,
  ) {
    this.client = client;
    this.address = tracker.address;
    this.tracker = tracker;
    this.clock = clock;
    this.#progress = progress;
    this.#started = started;
  }

  get now(): Date {
    return new Date(this.clock.now());
  }

  async settle({ whileRunning = false, busyTimeoutMs = 10_000 }: AdvanceOptions = {}): Promise<void> {
    const clock = this.clock;
    let progressAt = realMs();
    for (let quiet = 0; quiet < quietRounds;) {
      this.#requireOpen();
      const before = this.#progress.calls;
      await clock.quiet();
      clock.hurry();
      await this.tracker.handleFailures();
      const outside = (await this.checkOutside?.()) ?? [];
      await clock.quiet();
      const busy = whileRunning ? [] : [...clock.busy, ...outside];
      if (this.#progress.calls > before) progressAt = realMs();
      quiet = this.#progress.calls > before || busy.length > 0 ? 0 : quiet + 1;
      if (busy.length === 0) continue;
      if (realMs() - progressAt > busyTimeoutMs) throw stillBusy(busy, busyTimeoutMs);
      await clock.pause();
    }
  }

  async advance(by: Duration | Moment, options?: AdvanceOptions): Promise<void> {
    this.#requireOpen();
    const clock = this.clock;
    const byMs = typeof by === 'string' ? parseDuration(by) : withoutTemporal(by, 'by');
    const goal = momentMs(by) ?? clock.now() + (typeof byMs === 'number' ? byMs : Number.NaN);
    if (!Number.isInteger(goal) || goal < clock.now() || goal > maxTime)
      refuse('by', by, `give a duration such as "3d", or a Date from ${this.now.toISOString()} on`);
    if (this.#isAdvancing) throw new LtsError('INVALID_ARGUMENT', 'the time is being moved; await each advance');
    this.#isAdvancing = true;
    try {
      await this.settle(options);
      while (clock.now() < goal) {
        const next = Math.min((await this.tracker.nextDue(goal)) ?? goal, clock.nextExact);
        clock.moveTo(Math.max(next, clock.now() + 1));
        await this.settle(options);
      }
    } finally {
      this.#isAdvancing = false;
    }
  }

  async logs(instanceId: string): Promise<string[]> {
    await this.settle({ whileRunning: true });
    return (await this.client.logs(instanceId)).map(({ text }) => text);
  }

  attempts(instanceId: string): Promise<Attempt__Output[]> {
    return this.client.attempts(instanceId);
  }

  close(): Promise<void> {
    return (this.#closed ??= this.#started.drain());
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #requireOpen(): void {
    if (this.#closed !== undefined) throw new LtsError('CANCELLED', 'the test scheduler is closed');
  }

  async call<Name extends UnaryName>(name: Name, request: RequestOf<Name>): Promise<ResponseOf<Name>> {
    const client = openClient(Client, this.address);
    try {
      return (await answerOf((answer) => startCall(client, { name, request }, Infinity, answer))) as ResponseOf<Name>;
    } catch (error) {
      throw fromGrpcError(error);
    }
  }
}

function stillBusy([first, ...others]: readonly string[], timeoutMs: number): LtsError {
  const more = others.length === 0 ? '' : ` (and ${others.length} more)`;
  return new LtsError(
    'DEADLINE_PASSED',
    `${first}${more} is still at work after ${timeoutMs} ms of real time; to move the time anyway, pass { whileRunning: true }`,
  );
}
