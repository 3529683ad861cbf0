import { expect, it } from 'vitest';
import { CallFailed } from '../../shared/calls/call-failed.ts';
import { messageOf } from '../../shared/errors/lts-error.ts';
import { VirtualClock } from '../../test/kit/virtual-clock.ts';
import { Callbacks } from './callbacks.ts';
import { NoSuchPath, NotSent, Unreachable } from './executor-client.ts';
import { JobIds } from './job-ids.ts';
import type { Reply } from './protocol.ts';
import { RemoteRun } from './remote-run.ts';

const ok: Reply = { isOk: true, message: '', content: undefined };
const work = { executorHandler: 'bill', executorParams: '', glueType: 'BEAN', glueSource: '', glueUpdatetime: 0 };
const ignore = (): void => undefined;

/** A run in virtual time, whose executor gives `answer` to all calls after /run. */
class Played {
  readonly clock = new VirtualClock();
  readonly #callbacks = new Callbacks(this.clock);
  outcome: string | undefined;
  hasLeft = false;
  #logId = 0;

  constructor(answer: () => Promise<Reply>, executionTimeoutMs = 0) {
    const call = async (path: string, body: object): Promise<Reply> => {
      if (this.#logId > 0) return answer();
      if (path === 'run') this.#logId = (body as { logId: number }).logId;
      return ok;
    };
    const context = {
      job: { extParams: {}, executionTimeoutMs },
      log: { debug: ignore, info: ignore, warn: ignore, error: ignore },
      shard: { index: 0, count: 1, parameter: '' },
      signal: new AbortController().signal,
    };
    const endpoint = { app: 'shop', url: new URL('http://127.0.0.1/'), token: '', runPath: 'run' } as const;
    const run = new RemoteRun(context, {
      client: { call, endpoint, library: undefined },
      jobIds: new JobIds(),
      callbacks: this.#callbacks,
      takesRuns: () => true,
      isRefusing: () => false,
      hasLeft: () => this.hasLeft,
      onDown: ignore,
      stopWaitMs: 60_000,
      answerWaitMs: 600_000,
      clock: this.clock,
    });
    void run
      .run(work)
      .catch(messageOf)
      .then((outcome) => (this.outcome = outcome));
  }

  async after(seconds: number): Promise<string | undefined> {
    for (let second = 0; second < seconds; second++) await this.clock.advance(1_000);
    return this.outcome;
  }

  succeed(): void {
    this.#callbacks.take([{ logId: this.#logId, code: 200, message: 'billed' }], () => true);
  }
}

it.each([new CallFailed('no answer'), new NotSent('a full backlog')])('waits ten minutes after %s', async (error) => {
  const [late, never] = [new Played(() => Promise.reject(error)), new Played(() => Promise.reject(error))];
  expect(await late.after(590)).toBeUndefined();
  late.succeed();
  expect(await late.after(1)).toBe('billed');
  expect(await never.after(630)).toContain('--answer-wait');
});

it.each<[string, () => Promise<Reply>]>([
  ['is idle', () => Promise.resolve(ok)],
  ['refuses connections', () => Promise.reject(new Unreachable('refused'))],
])('loses a run after 35 s if the executor %s', async (_what, answer) => {
  const run = new Played(answer);
  expect([await run.after(34), await run.after(10)]).toEqual([undefined, expect.stringContaining('has lost the run')]);
});

it('does not count silence as time in which the executor was idle', async () => {
  let isBlocked = true;
  const run = new Played(() => (isBlocked ? Promise.reject(new CallFailed('no answer')) : Promise.resolve(ok)));
  await run.after(100);
  isBlocked = false;
  expect(await run.after(30)).toBeUndefined();
});

it('relies on the registration of an executor without /idleBeat', async () => {
  const run = new Played(() => Promise.reject(new NoSuchPath('404')));
  expect(await run.after(1_000)).toBeUndefined();
  run.hasLeft = true;
  expect(await run.after(630)).toContain('has lost the run');
});

it('reports a result before the timeout although its log does not come', async () => {
  const run = new Played(() => new Promise(ignore), 8_000);
  await run.after(1);
  run.succeed();
  expect(await run.after(6)).toBe('billed');
});
