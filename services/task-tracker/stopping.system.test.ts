import { type ChildProcess, spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterEach, beforeAll, describe, expect, it } from 'vitest';
import { LtsError } from '../../shared/errors/lts-error.ts';
import { toGrpcStatus } from '../../shared/errors/grpc-status.ts';
import { type Logger, silentLogger } from '../../shared/log/logger.ts';
import { systemClock } from '../../shared/time/clock.ts';
import { eventually } from '../../test/kit/eventually.ts';
import { taskOf } from '../../test/kit/fake-tracker-for-workers.ts';
import { cleanUp, fakeTracker, folder, gate, keepStreamThread, startWorker } from '../../test/kit/worker.ts';
import { RunAborted, type RunnerContext } from './index.ts';

beforeAll(keepStreamThread);
afterEach(cleanUp);

/** Runs until it is aborted, then throws the reason. */
function untilAborted({ signal }: RunnerContext): Promise<never> {
  return new Promise((_resolve, reject) => {
    signal.addEventListener('abort', () => reject(signal.reason as Error), { once: true });
  });
}

/** A worker in a process of its own, whose main thread may block. */
function startWorkerInProcess(address: string, runners: string, nodeFlags?: string[]): ChildProcess {
  const place = folder();
  writeFileSync(join(place, 'runners.mjs'), runners);
  const library = new URL('index.js', import.meta.url).href;
  const code = `import { TaskTracker } from ${JSON.stringify(library)};
    await new TaskTracker({ trackers: ['${address}'], nodeGroup: 'g', runners: './runners.mjs', workThreads: 1, dataDir: '.' }).start();`;
  writeFileSync(join(place, 'worker.mjs'), code);
  const args = nodeFlags === undefined ? ['--input-type=module', '-e', code] : [...nodeFlags, 'worker.mjs'];
  return spawn(process.execPath, args, { cwd: place, stdio: 'inherit' });
}

function block(ms: number): void {
  const until = systemClock.monotonic() + ms;
  while (systemClock.monotonic() < until);
}

describe('a cancel', () => {
  it('aborts the run and is confirmed when the runner has stopped', async () => {
    const tracker = await fakeTracker();
    const reasons: unknown[] = [];
    const held = gate();
    await startWorker(tracker, async (context) => {
      context.signal.addEventListener('abort', () => reasons.push(context.signal.reason), { once: true });
      await held.runner(context);
    });
    const task = taskOf({});
    tracker.session.tasks([task]);
    await eventually(() => held.started.length === 1);
    tracker.session.send({ cancels: { attempts: [{ instance_id: task.instance_id ?? '', attempt: 1 }] } });
    await eventually(() => reasons.length === 1);
    expect(reasons[0]).toBeInstanceOf(RunAborted);
    expect((reasons[0] as RunAborted).why).toBe('cancelled');
    expect(tracker.results).toEqual([]);
    held.open();
    await eventually(() => tracker.results.length === 1);
    expect(tracker.results).toMatchObject([{ outcome: 'ATTEMPT_OUTCOME_CANCELLED' }]);
  });

  it('reaches runs that have not started because another one blocks the thread', async () => {
    const tracker = await fakeTracker();
    const ran: string[] = [];
    const [first, second] = [taskOf({ type: 'blocks' }), taskOf({ type: 'second' })];
    const cancels = { attempts: [{ instance_id: second.instance_id ?? '', attempt: 1 }] };
    await startWorker(tracker, { blocks: () => block(400), second: () => void ran.push('second') });
    tracker.session.tasks([first, second]);
    tracker.session.send({ cancels });
    await eventually(() => tracker.results.length === 2);
    expect(ran).toEqual([]);
    expect(tracker.results.map(({ outcome }) => outcome)).toEqual([
      'ATTEMPT_OUTCOME_SUCCESS',
      'ATTEMPT_OUTCOME_CANCELLED',
    ]);
    expect(tracker.results.map(({ started_at }) => started_at > 0)).toEqual([true, false]);
  });

  it('is confirmed at once for an attempt that the worker does not have', async () => {
    const tracker = await fakeTracker();
    await startWorker(tracker, () => undefined);
    tracker.session.send({ cancels: { attempts: [{ instance_id: 'elsewhere', attempt: 4 }] } });
    await eventually(() => tracker.results.length === 1);
    expect(tracker.results).toMatchObject([
      { instance_id: 'elsewhere', attempt: 4, outcome: 'ATTEMPT_OUTCOME_CANCELLED' },
    ]);
  });
});

describe('a shutdown', () => {
  it('is announced before the results that follow it, so that the tracker sends no run back', async () => {
    const tracker = await fakeTracker();
    const held = gate();
    // On one thread, the shutdown and the end of the run are certain to arrive together.
    const worker = await startWorker(tracker, held.runner, { streamThread: false });
    tracker.session.tasks([taskOf({})]);
    await eventually(() => held.started.length === 1);
    const left = worker.drain(3_600_000);
    held.open();
    await left;
    const order = tracker.session.order.filter((kind) => kind === 'slots' || kind === 'results');
    expect([order.slice(-2), tracker.session.leaving]).toEqual([['slots', 'results'], true]);
  });

  it('does not wait for a run that waits for its parts, which goes on elsewhere', async () => {
    const tracker = await fakeTracker();
    const held = gate();
    const worker = await startWorker(tracker, {
      maps: async ({ runParts }) => {
        await runParts('all', []);
      },
      holds: held.runner,
    });
    const [maps, holds] = [taskOf({ type: 'maps' }), taskOf({ type: 'holds' })];
    tracker.session.tasks([maps, holds]);
    await eventually(() => held.started.length === 1);
    const left = worker.drain(3_600_000);
    await eventually(() => tracker.results.length === 1);
    expect(tracker.results).toMatchObject([
      { instance_id: maps.instance_id, outcome: 'ATTEMPT_OUTCOME_INTERRUPTED', message: 'the worker is shut down' },
    ]);
    held.open();
    await left;
    expect(tracker.results[1]).toMatchObject({ outcome: 'ATTEMPT_OUTCOME_SUCCESS' });
  });
});

describe('a time-out', () => {
  it('ends the attempt when its code has ended, and until then reports that the run is stopping', async () => {
    const tracker = await fakeTracker();
    const held = gate();
    await startWorker(tracker, held.runner, { workThreads: 1 });
    const task = taskOf({ execution_timeout: 100 });
    tracker.session.tasks([task]);
    const [stopping] = await eventually(() => tracker.session.stopping.length > 0 && tracker.session.stopping);
    expect(stopping).toMatchObject({ instance_id: task.instance_id, attempt: 1 });
    // As long again as its limit, at least a minute.
    expect((stopping?.since ?? 0) + (stopping?.within ?? 0)).toBe(60_000);
    expect(held.started[0]?.signal.reason).toMatchObject({ why: 'timeout' });
    expect([tracker.results, tracker.session.granted]).toEqual([[], 1]);
    held.open();
    await eventually(() => tracker.session.granted === 2);
    // A result returned after the timeout is no success.
    expect(tracker.results).toMatchObject([
      { outcome: 'ATTEMPT_OUTCOME_EXCEPTION', message: 'timed out after 100 ms' },
    ]);
  });

  it.each([
    ['a time-out', { execution_timeout: 50 }, 'ATTEMPT_OUTCOME_EXCEPTION', 'timed out after 50 ms'],
    ['a cancel', {}, 'ATTEMPT_OUTCOME_CANCELLED', 'cancelled'],
  ])('ends an attempt whose code never stops after %s; the code keeps its slot', async (_by, job, outcome, why) => {
    const tracker = await fakeTracker();
    const held = gate();
    await startWorker(tracker, held.runner, { workThreads: 1, stopWaitMs: 200 });
    const task = taskOf(job);
    tracker.session.tasks([task]);
    await eventually(() => held.started.length === 1);
    if (why === 'cancelled')
      tracker.session.send({ cancels: { attempts: [{ instance_id: task.instance_id ?? '', attempt: 1 }] } });
    await eventually(() => tracker.results.length === 1);
    expect(tracker.results).toMatchObject([
      { outcome, message: `${why}; its code did not stop within 200 ms and is still running` },
    ]);
    const pong = await eventually(() => {
      tracker.session.send({ ping: { nonce: 1 } });
      return tracker.session.pongs.find(({ given_up }) => given_up === 1);
    });
    expect([pong.running, tracker.session.granted]).toEqual([1, 1]);
    held.open();
    await eventually(() => tracker.session.granted === 2);
    expect(tracker.results.length).toBe(1);
  });
});

describe('a worker whose own thread loses its trackers', () => {
  it('continues its runs, and aborts them as lost after the grace time', async () => {
    const tracker = await fakeTracker({ graceMs: 300 });
    const reasons: unknown[] = [];
    await startWorker(tracker, async (context) => {
      try {
        await untilAborted(context);
      } catch (error) {
        reasons.push(error);
        throw error;
      }
    });
    tracker.session.tasks([taskOf({})]);
    await eventually(() => tracker.session.order.includes('slots'));
    const port = Number(tracker.address.split(':')[1]);
    tracker.stop();
    await eventually(() => reasons.length === 1);
    expect(reasons[0]).toMatchObject({ why: 'lost' });
    await eventually(() => tracker.start(port).then(() => true));
    await eventually(() => tracker.results.length === 1);
    expect(tracker.results[0]?.outcome).toBe('ATTEMPT_OUTCOME_INTERRUPTED');
  });

  it('disconnects from a tracker that is silent for three ping intervals', async () => {
    const tracker = await fakeTracker({ pingIntervalMs: 350 });
    await startWorker(tracker, () => undefined);
    await eventually(() => tracker.sessions.length >= 2);
    expect(tracker.sessions[0]?.closed).toBe(true);
    expect(tracker.sessions[0]?.goodbye).toBe(false);
  });

  it('stops for good when a newer process has its node id', async () => {
    const tracker = await fakeTracker();
    const worker = await startWorker(tracker, () => undefined);
    const error = new LtsError('INCARNATION_SUPERSEDED', 'a newer process of this node is at work');
    tracker.session.stream.emit(
      'error',
      toGrpcStatus(error, () => undefined),
    );
    await expect(worker.closed).rejects.toMatchObject({ reason: 'INCARNATION_SUPERSEDED' });
    expect(tracker.sessions.length).toBe(1);
  });
});

describe('a tracker that drains', () => {
  it('receives results until the next owner has the inventory, but no further slots', async () => {
    const [first, second] = [await fakeTracker(), await fakeTracker({ welcomes: false })];
    const held = gate();
    await startWorker(first, { default: () => 'quick', held: held.runner });
    const long = taskOf({ type: 'held' });
    first.session.tasks([long]);
    await eventually(() => held.started.length === 1);
    const { granted } = first.session;
    first.session.send({ drain: { owner: second.address } });
    await eventually(() => second.sessions.length === 1);
    held.open();
    await eventually(() => first.session.results.length === 1);
    expect(first.session.granted).toBe(granted);
    second.session.owns(2);
    await eventually(() => second.session.granted === 4);
    await eventually(() => first.session.closed);
    expect(first.session.goodbye).toBe(false);
  });
});

describe('a worker that drains', () => {
  it('lets runs finish, returns late tasks, delivers its results and says goodbye', async () => {
    const tracker = await fakeTracker();
    const held = gate();
    const worker = await startWorker(tracker, held.runner);
    tracker.session.tasks([taskOf({})]);
    await eventually(() => held.started.length === 1);
    const drained = worker.drain(10_000);
    // The runs that it aborts would come back at once otherwise.
    await eventually(() => tracker.session.leaving);
    const late = taskOf({});
    await eventually(() => {
      if (!tracker.results.some(({ outcome }) => outcome === 'ATTEMPT_OUTCOME_INTERRUPTED') && tracker.session.sent < 2)
        tracker.session.tasks([late]);
      return tracker.results.length === 1;
    });
    held.open();
    await drained;
    expect(tracker.results).toMatchObject([
      { instance_id: late.instance_id, outcome: 'ATTEMPT_OUTCOME_INTERRUPTED', started_at: 0 },
      { outcome: 'ATTEMPT_OUTCOME_SUCCESS', message: 'through' },
    ]);
    expect(tracker.session.goodbye).toBe(true);
    await expect(worker.closed).resolves.toBeUndefined();
  });

  it('does not warn of a task that crosses its goodbye', async () => {
    const tracker = await fakeTracker();
    const warnings: string[] = [];
    const log: Logger = { ...silentLogger, warn: (event) => void warnings.push(event) };
    const worker = await startWorker(tracker, () => 'ran', { log });
    const { session } = tracker;
    const late = taskOf({});
    session.stream.on('data', () => session.goodbye && session.tasks([late]));
    await worker.drain();
    await eventually(() => session.sent === 1);
    expect(warnings).not.toContain('failstore.left');
  });

  it('aborts runs that do not finish in time', async () => {
    const tracker = await fakeTracker();
    const worker = await startWorker(tracker, untilAborted);
    tracker.session.tasks([taskOf({})]);
    await eventually(() => worker.running === 1);
    await worker.drain(50);
    expect(tracker.results).toMatchObject([
      { outcome: 'ATTEMPT_OUTCOME_INTERRUPTED', message: expect.stringContaining('shut down') },
    ]);
    expect(tracker.session.goodbye).toBe(true);
  });

  it('has one deadline for all stop hooks that hang', async () => {
    const file = join(folder(), 'runners.mjs');
    writeFileSync(
      file,
      `import { withHooks } from ${JSON.stringify(new URL('index.js', import.meta.url).href)};
      export const runners = withHooks({ own: { thread: true, run: () => 1 } }, { stop: () => new Promise(() => {}) });`,
    );
    const errors: string[] = [];
    const log: Logger = { ...silentLogger, warn: (_event, fields) => void errors.push(String(fields?.error)) };
    const tracker = await fakeTracker();
    const worker = await startWorker(tracker, file, { log, deliverMs: 0 });
    tracker.session.tasks([taskOf({ type: 'own' })]);
    await eventually(() => tracker.results.length === 1);
    await worker.drain(0);
    expect(errors.at(-1)).toContain('the clean-up of the worker did not finish');
  });

  it('reports runs that do not stop', async () => {
    const tracker = await fakeTracker();
    const held = gate();
    const worker = await startWorker(tracker, held.runner);
    tracker.session.tasks([taskOf({})]);
    await eventually(() => held.started.length === 1);
    await worker.drain(0);
    expect(tracker.results).toMatchObject([
      { outcome: 'ATTEMPT_OUTCOME_INTERRUPTED', message: expect.stringContaining('did not stop') },
    ]);
    expect(tracker.results[0]?.started_at).toBeGreaterThan(0);
    held.open();
  });
});

describe('code that blocks its thread', () => {
  it('does not stop heartbeats or time limits', async () => {
    const tracker = await fakeTracker();
    const worker = startWorkerInProcess(
      tracker.address,
      'export const runners = { blocks: () => { const until = Date.now() + 4_000; while (Date.now() < until); } };',
    );
    try {
      await eventually(() => tracker.session.granted > 0);
      tracker.session.tasks([taskOf({ type: 'blocks', execution_timeout: 300 })]);
      const blocked = await eventually(() => {
        tracker.session.send({ ping: { nonce: 1 } });
        return tracker.session.pongs.find((pong) => pong.blocked > 1_000);
      });
      expect(blocked.running).toBe(1);
      expect(tracker.session.stopping).toHaveLength(1);
      // The slot is taken until the code has really ended.
      expect([tracker.results, tracker.session.granted]).toEqual([[], 1]);
      await eventually(() => tracker.session.granted === 2);
      expect(tracker.results).toMatchObject([
        { outcome: 'ATTEMPT_OUTCOME_EXCEPTION', message: 'timed out after 300 ms' },
      ]);
    } finally {
      worker.kill('SIGKILL');
    }
  });
});

describe('a runner with a thread of its own', () => {
  it('runs in a process with V8 flags, and gets its loaders', async () => {
    const tracker = await fakeTracker();
    const loader = 'data:text/javascript,globalThis.loaded="by the loader"';
    const worker = startWorkerInProcess(
      tracker.address,
      'export const runners = { default: { thread: true, run: () => globalThis.loaded } };',
      ['--max-old-space-size=512', '--import', loader],
    );
    try {
      await eventually(() => tracker.session.granted > 0);
      tracker.session.tasks([taskOf({})]);
      await eventually(() => tracker.results.length === 1);
      expect(tracker.results).toMatchObject([{ outcome: 'ATTEMPT_OUTCOME_SUCCESS', message: 'by the loader' }]);
    } finally {
      worker.kill('SIGKILL');
    }
  });

  it('is interrupted if it returns because its worker shuts down', async () => {
    const file = join(folder(), 'runners.mjs');
    const run = `({ signal, log }) => new Promise((resolve) => { signal.onabort = () => resolve('half'); log.info('runs'); })`;
    writeFileSync(file, `export const runners = { default: { thread: true, run: ${run} } };`);
    const tracker = await fakeTracker();
    const worker = await startWorker(tracker, file);
    tracker.session.tasks([taskOf({})]);
    await eventually(() => tracker.session.lines.length === 1);
    await worker.drain(0);
    expect(tracker.results).toMatchObject([{ outcome: 'ATTEMPT_OUTCOME_INTERRUPTED' }]);
  });

  it('may block, log and return, and is ended when it does not stop', async () => {
    const file = join(folder(), 'runners.mjs');
    writeFileSync(
      file,
      `export const runners = {
        blocks: { thread: true, run: ({ job, log, progress }) => { log.info('hi'); progress(0.5); const until = Date.now() + 300; while (Date.now() < until); return job.text(); } },
        forever: { thread: true, run: () => { for (;;); } },
        obeys: { thread: true, run: ({ signal }) => new Promise((_, reject) => { signal.onabort = () => reject(signal.reason); }) },
        throws: { thread: true, run: () => { throw new Error('in there'); } },
        dies: { thread: true, run: () => process.exit(3) },
        main: () => 'main',
      };`,
    );
    const tracker = await fakeTracker();
    const worker = await startWorker(tracker, pathToFileURL(file), { workThreads: 8 });
    const types = ['blocks', 'forever', 'obeys', 'throws', 'dies', 'main'];
    const tasks = Object.fromEntries(types.map((type) => [type, taskOf({ type, payload: Buffer.from('back') })]));
    const resultOf = (type: string): unknown =>
      tracker.results.find((result) => result.instance_id === tasks[type]?.instance_id);
    tracker.session.tasks(Object.values(tasks));
    await eventually(() => tracker.results.length === 4);
    expect(resultOf('main')).toMatchObject({ message: 'main' });
    expect(resultOf('blocks')).toMatchObject({ outcome: 'ATTEMPT_OUTCOME_SUCCESS', message: 'back' });
    expect(resultOf('throws')).toMatchObject({
      outcome: 'ATTEMPT_OUTCOME_EXCEPTION',
      message: expect.stringContaining('Error: in there'),
    });
    expect(resultOf('dies')).toMatchObject({
      outcome: 'ATTEMPT_OUTCOME_EXCEPTION',
      message: expect.stringContaining('thread ended with code 3'),
    });
    await eventually(() => tracker.session.lines.length === 1);
    expect(tracker.session.lines).toMatchObject([{ text: 'hi', instance_id: tasks['blocks']?.instance_id }]);
    tracker.session.send({
      cancels: {
        attempts: ['forever', 'obeys'].map((type) => ({ instance_id: tasks[type]?.instance_id ?? '', attempt: 1 })),
      },
    });
    await eventually(() => tracker.results.length === 6);
    expect(resultOf('forever')).toMatchObject({ outcome: 'ATTEMPT_OUTCOME_CANCELLED' });
    expect(resultOf('obeys')).toMatchObject({ outcome: 'ATTEMPT_OUTCOME_CANCELLED' });
    expect(worker.running).toBe(0);
  });
});
